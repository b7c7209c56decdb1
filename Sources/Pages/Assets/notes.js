// What the organisers record about an account: the tick for "contacted", the note, and the mark "do not contact".
// A change is saved as it is made. A colleague's text is never replaced unseen.

import { ask, call, idInPath, Problem, part, tell } from "./api.js";
import { element } from "./common.js";

/**
 * @typedef {{ contactedAt: string | null, contactedBy?: string, note: string }} Entry
 * @typedef {Entry & { revision?: number, doNotContact?: boolean, elsewhere?: (Entry & { dataset: string })[] }} Contact
 * The optional fields are absent while the cluster has nodes of an earlier release.
 * @typedef {{ name: string, text: string, seen: string, isChanged: boolean }} Draft
 * `seen` is the stored text from which its writer began.
 * @typedef {"contacted" | "doNotContact"} Box
 */

const noteLength = 2000;
const typingSeconds = 1;

/** @param {Entry} entry @returns {(Node | string)[]} */
const dayAndName = ({ contactedAt, contactedBy }) =>
  contactedAt ? [element("span", { className: "unbroken" }, contactedAt.slice(0, 10)), contactedBy ? ` by ${contactedBy}` : ""] : [];

/** The ways to settle two texts. Each returns the text that stays. @type {Record<string, (draft: Draft, theirs: string) => string>} */
const settlements = {
  "Keep both": ({ text, seen }, theirs) => {
    const addition = text.startsWith(seen) && theirs.includes(seen) ? text.slice(seen.length) : text;
    return [theirs, addition.trim()].filter(Boolean).join("\n");
  },
  "Keep mine": ({ text }) => text,
  "Keep theirs": (_, theirs) => theirs,
};

export class Notes {
  /** Resolves when every change so far has been saved, or has failed. They are sent in their order. */
  saving = Promise.resolve();
  /** What the node has, by account, and when it was asked. @type {Map<string, { contact: Contact, askedAt: number }>} */
  #stored = new Map();
  /** The texts that are being written or are not saved, by account. They outlast their fields. @type {Map<string, Draft>} */
  #drafts = new Map();
  /** The changes that wait for the node's answer, oldest first. @type {{ id: string, boxes: Partial<Record<Box, boolean>> }[]} */
  #requests = [];
  #timer = 0;
  #path;
  #draw;
  #onSaved;

  /** @param {string} path The dataset's. @param {HTMLElement} place Of the rows. @param {() => void} draw @param {() => void} onSaved */
  constructor(path, place, draw, onSaved) {
    this.#path = path;
    this.#draw = draw;
    this.#onSaved = onSaved;
    /** @type {<Kind extends HTMLElement>(event: string, kind: new () => Kind, handle: (control: Kind, id: string, name: string) => void) => void} */
    const listen = (event, kind, handle) =>
      place.addEventListener(event, ({ target }) => {
        if (target instanceof kind && target.dataset.id) handle(target, target.dataset.id, target.dataset.account ?? "");
      });
    listen("change", HTMLInputElement, (box, id, name) => this.#setBox(id, name, /** @type {Box} */ (box.dataset.box), box.checked));
    listen("focusin", HTMLTextAreaElement, (field, id, name) => this.#draftOf(id, name, field.value));
    listen("input", HTMLTextAreaElement, (field, id, name) => this.#write(id, name, field.value));
    // A field also loses the focus while the table is being drawn.
    listen("focusout", HTMLTextAreaElement, () => queueMicrotask(() => this.#saveTexts()));
    listen("click", HTMLButtonElement, (button, id) => this.#settle(id, button));
    document.addEventListener("visibilitychange", () => this.#saveTexts());
    addEventListener("beforeunload", event => {
      this.#saveTexts();
      if (this.#requests.length > 0 || [...this.#drafts.values()].some(draft => draft.isChanged)) event.preventDefault();
    });
  }

  /** Takes what the node has said, unless something newer is known. @param {string} id @param {Contact} contact @param {number} askedAt @returns {void} */
  learn(id, contact, askedAt) {
    const known = this.#stored.get(id);
    if (known && (known.askedAt > askedAt || this.#requests.some(request => request.id === id))) return;
    this.#stored.set(id, { contact, askedAt });
  }

  /** @param {string} id @returns {Contact} */
  #contact(id) {
    return this.#stored.get(id)?.contact ?? { contactedAt: null, note: "" };
  }

  /** @param {string} id @param {Box} box @returns {boolean} */
  isTicked(id, box) {
    const wanted = this.#requests.findLast(request => request.id === id && box in request.boxes)?.boxes[box];
    return wanted ?? Boolean(box === "contacted" ? this.#contact(id).contactedAt : this.#contact(id).doNotContact);
  }

  /** Whether a work list leaves the account out. @param {string} id @returns {boolean} */
  isDealtWith(id) {
    const isElsewhere = this.#contact(id).elsewhere?.some(entry => entry.contactedAt) ?? false;
    return isElsewhere || this.isTicked(id, "contacted") || this.isTicked(id, "doNotContact");
  }

  /** Whether a colleague has changed the text under its draft. @param {string} id @returns {boolean} */
  #hasTwoTexts(id) {
    const draft = this.#drafts.get(id);
    return draft !== undefined && ![draft.seen, draft.text].includes(this.#contact(id).note);
  }

  // The cells. Their controls get their values from `fill`, so that drawing them again leaves the typing alone.

  /** @param {string} tag @param {object} properties @param {Record<string, string>} data @returns {HTMLElement} */
  #control(tag, properties, data) {
    const control = element(tag, properties);
    Object.assign(control.dataset, data);
    return control;
  }

  /** @param {string} id @param {string} account @param {Box} box @param {string} label @param {(Node | string)[]} text @returns {HTMLElement} */
  #box(id, account, box, label, text) {
    const properties = { type: "checkbox", name: `${box} ${id}`, ariaLabel: `${label}: ${account}` };
    return element(
      "label",
      { className: "check" },
      this.#control("input", properties, { id, account, box }),
      element("small", {}, ...text),
    );
  }

  /** @param {string} id @param {string} account @returns {HTMLElement[]} */
  tickCell(id, account) {
    const contact = this.#contact(id);
    const others = (contact.elsewhere ?? []).filter(entry => entry.contactedAt);
    return [
      this.#box(id, account, "contacted", "Contacted", dayAndName(contact)),
      ...others.map(entry => element("small", { className: "elsewhere" }, `Contacted in ${entry.dataset}, `, ...dayAndName(entry))),
    ];
  }

  /** @param {string} id @param {string} account @returns {HTMLElement[]} */
  markCell(id, account) {
    return [this.#box(id, account, "doNotContact", "Do not contact", [])];
  }

  /** @param {string} id @param {string} account @returns {HTMLElement[]} */
  noteCell(id, account) {
    const properties = { name: `note ${id}`, rows: 1, maxLength: noteLength, placeholder: "Add a note" };
    const others = (this.#contact(id).elsewhere ?? []).filter(entry => entry.note);
    return [
      this.#control("textarea", { ...properties, ariaLabel: `Note about ${account}` }, { id, account }),
      ...(this.#hasTwoTexts(id) ? [this.#otherText(id)] : []),
      ...others.map(entry => element("small", { className: "other-note" }, `In ${entry.dataset}: `, element("bdi", {}, entry.note))),
    ];
  }

  /** @param {string} id @returns {HTMLElement} */
  #otherText(id) {
    const { note } = this.#contact(id);
    const box = element("div", { className: "two-texts", role: "alert" }, `A colleague has ${note ? "changed" : "erased"} this note.`);
    if (note) box.append(element("blockquote", {}, note));
    if (!this.#drafts.get(id)?.isChanged) return box;
    const buttons = Object.keys(settlements).map(textContent =>
      this.#control("button", { type: "button", className: "quiet", textContent }, { id }),
    );
    box.append(element("p", {}, "Yours, above, is not saved yet."), element("div", { className: "buttons" }, ...buttons));
    return box;
  }

  /** @param {HTMLElement} place @returns {void} */
  fill(place) {
    for (const box of place.querySelectorAll("input"))
      box.checked = this.isTicked(box.dataset.id ?? "", /** @type {Box} */ (box.dataset.box));
    for (const field of place.querySelectorAll("textarea")) {
      const id = field.dataset.id ?? "";
      const text = this.#drafts.get(id)?.text ?? this.#contact(id).note;
      if (field.value !== text) field.value = text;
    }
  }

  // Changes

  /** @param {string} id @param {string} name @param {Box} box @param {boolean} isOn @returns {Promise<void>} */
  async #setBox(id, name, box, isOn) {
    const isAllowing = box === "doNotContact" && !isOn;
    if (isAllowing && !(await ask(`Work lists will offer ${name} again, in every dataset.`, "Allow contact"))) return this.#draw();
    const boxes = { [box]: isOn };
    const what = box === "contacted" ? "The tick" : "“Do not contact”";
    this.#queue(id, boxes, `${what} for ${name} is not saved.`, () => this.#call("PUT", id, boxes));
  }

  /** @param {string} id @param {string} name @param {string} text @returns {Draft} */
  #draftOf(id, name, text) {
    const draft = this.#drafts.get(id) ?? { name, text, seen: this.#contact(id).note, isChanged: false };
    this.#drafts.set(id, draft);
    return draft;
  }

  /** @param {string} id @param {string} name @param {string} text @returns {void} */
  #write(id, name, text) {
    Object.assign(this.#draftOf(id, name, text), { text, isChanged: true });
    part("note-saved").textContent = "";
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#saveTexts(), 1000 * typingSeconds);
  }

  /** @param {string} id @param {HTMLElement} button @returns {void} */
  #settle(id, button) {
    const draft = this.#drafts.get(id);
    if (!draft) return;
    const theirs = this.#contact(id).note;
    Object.assign(draft, { text: settlements[button.textContent](draft, theirs), seen: theirs });
    button.closest("td")?.querySelector("textarea")?.focus();
    this.#saveTexts();
  }

  /** @returns {void} */
  #saveTexts() {
    clearTimeout(this.#timer);
    for (const [id, draft] of this.#drafts) {
      if (draft.isChanged) this.#queue(id, {}, `The note about ${draft.name} is not saved.`, () => this.#saveText(id, draft));
    }
    this.#dropSavedDrafts();
  }

  /** The field with the focus keeps its draft, so that a colleague's text does not appear under the cursor. @returns {void} */
  #dropSavedDrafts() {
    const focused = document.activeElement instanceof HTMLTextAreaElement ? document.activeElement.dataset.id : undefined;
    for (const [id, draft] of this.#drafts) if (!draft.isChanged && id !== focused) this.#drafts.delete(id);
    this.#draw();
  }

  /** @param {string} id @param {Draft} draft @returns {Promise<void>} */
  async #saveText(id, draft) {
    const note = draft.text;
    if (!draft.isChanged) return;
    const twoTexts = new Error("A colleague has changed it. Both texts are in its row.");
    if (this.#hasTwoTexts(id)) throw twoTexts;
    try {
      await this.#call("PUT", id, { note, revision: this.#contact(id).revision });
    } catch (error) {
      if (!(error instanceof Problem && error.status === 409)) throw error;
      await this.#call("GET", id);
      throw this.#hasTwoTexts(id) ? twoTexts : error;
    }
    Object.assign(draft, { seen: this.#contact(id).note, isChanged: draft.text !== note });
  }

  /** @param {string} method @param {string} id @param {object} [body] @returns {Promise<void>} */
  async #call(method, id, body) {
    const contact = await call(method, `${this.#path}/notes/${idInPath(id)}`, { body });
    this.#stored.set(id, { contact, askedAt: performance.now() });
  }

  /**
   * @param {string} id @param {Partial<Record<Box, boolean>>} boxes They are shown at once.
   * @param {string} failure What is told if it fails. @param {() => Promise<void>} save
   * @returns {void}
   */
  #queue(id, boxes, failure, save) {
    this.#requests.push({ id, boxes });
    this.#draw();
    this.saving = this.saving.then(async () => {
      part("note-saved").textContent = "Saving…";
      try {
        await save();
        part("note-saved").textContent = "Saved.";
        if (part("notice").textContent?.startsWith(failure)) tell("");
        this.#onSaved();
      } catch (error) {
        part("note-saved").textContent = "Not saved.";
        tell(`${failure} ${error instanceof Error ? error.message : ""}`);
      }
      this.#requests.shift();
      this.#dropSavedDrafts();
    });
  }
}

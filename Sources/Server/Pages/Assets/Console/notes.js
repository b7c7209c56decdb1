// The organisers' note about an account. It is saved as it is typed. A colleague's text is never replaced unseen.

import { Problem, part } from "./api.js";
import { element } from "./common.js";
import { control } from "./contacts.js";

/**
 * @typedef {{ name: string, text: string, seen: string, isChanged: boolean }} Draft
 * `seen` is the stored text from which its writer began.
 */

const noteLength = 2000;
const typingSeconds = 1;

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
  /** The texts that are being written or are not saved, by account. They outlast their fields. @type {Map<string, Draft>} */
  #drafts = new Map();
  #timer = 0;
  #contacts;

  /** @param {import("./contacts.js").Contacts} contacts @param {HTMLElement} place Of the rows. */
  constructor(contacts, place) {
    this.#contacts = contacts;
    /** @type {<Kind extends HTMLElement>(event: string, kind: new () => Kind, handle: (control: Kind, id: string, name: string) => void) => void} */
    const listen = (event, kind, handle) =>
      place.addEventListener(event, ({ target }) => {
        const found = target instanceof Element ? target.closest("[data-id]") : null;
        if (found instanceof kind) handle(found, found.dataset.id ?? "", found.dataset.account ?? "");
      });
    listen("focusin", HTMLTextAreaElement, (field, id, name) => this.#draftOf(id, name, field.value));
    listen("input", HTMLTextAreaElement, (field, id, name) => this.#write(id, name, field.value));
    // A field also loses the focus while the table is being drawn.
    listen("focusout", HTMLTextAreaElement, () => queueMicrotask(() => this.#saveTexts()));
    listen("click", HTMLButtonElement, (button, id) => button.closest(".two-texts") && this.#settle(id, button));
    contacts.onRetry(() => this.#saveTexts());
    document.addEventListener("visibilitychange", () => this.#saveTexts());
    addEventListener("beforeunload", event => {
      this.#saveTexts();
      if ([...this.#drafts.values()].some(draft => draft.isChanged)) event.preventDefault();
    });
  }

  /** Whether a colleague has changed the text under its draft. @param {string} id @returns {boolean} */
  #hasTwoTexts(id) {
    const draft = this.#drafts.get(id);
    return draft !== undefined && ![draft.seen, draft.text].includes(this.#contacts.of(id).note);
  }

  // The cells. Their controls get their values from `fill`, so that drawing them again leaves the typing alone.

  /** @param {string} id @param {string} account @returns {HTMLElement[]} */
  noteCell(id, account) {
    const properties = { name: `note ${id}`, rows: 1, dir: "auto", maxLength: noteLength, placeholder: "Add a note" };
    const others = (this.#contacts.of(id).elsewhere ?? []).filter(entry => entry.note);
    return [
      control("textarea", { ...properties, ariaLabel: `Note about ${account}` }, { id, account }),
      ...(this.#hasTwoTexts(id) ? [this.#otherText(id)] : []),
      ...others.map(entry => element("small", { className: "other-note" }, `In ${entry.dataset}: `, element("bdi", {}, entry.note))),
    ];
  }

  /** @param {string} id @returns {HTMLElement} */
  #otherText(id) {
    const { note } = this.#contacts.of(id);
    const box = element("div", { className: "two-texts", role: "alert" }, `A colleague has ${note ? "changed" : "erased"} this note.`);
    if (note) box.append(element("blockquote", { dir: "auto" }, note));
    if (!this.#drafts.get(id)?.isChanged) return box;
    const buttons = Object.keys(settlements).map(settlement =>
      control("button", { type: "button", className: "quiet", textContent: settlement }, { id, settlement }),
    );
    box.append(element("p", {}, "Yours, above, is not saved yet."), element("div", { className: "buttons" }, ...buttons));
    return box;
  }

  /** @param {HTMLElement} place @returns {void} */
  fill(place) {
    for (const field of place.querySelectorAll("textarea")) {
      const id = field.dataset.id ?? "";
      const text = this.#drafts.get(id)?.text ?? this.#contacts.of(id).note;
      if (field.value !== text) field.value = text;
    }
  }

  // Changes

  /** @param {string} id @param {string} name @param {string} text @returns {Draft} */
  #draftOf(id, name, text) {
    const draft = this.#drafts.get(id) ?? { name, text, seen: this.#contacts.of(id).note, isChanged: false };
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
    const theirs = this.#contacts.of(id).note;
    Object.assign(draft, { text: settlements[button.dataset.settlement ?? ""](draft, theirs), seen: theirs });
    button.closest("td")?.querySelector("textarea")?.focus();
    this.#saveTexts();
  }

  /** @returns {void} */
  #saveTexts() {
    clearTimeout(this.#timer);
    for (const [id, draft] of this.#drafts) {
      if (!draft.isChanged) continue;
      this.#contacts.save(id, `The note about ${draft.name}`, () => this.#saveText(id, draft)).then(() => this.#dropSavedDrafts());
    }
    this.#dropSavedDrafts();
  }

  /** The field with the focus keeps its draft, so that a colleague's text does not appear under the cursor. @returns {void} */
  #dropSavedDrafts() {
    const focused = document.activeElement instanceof HTMLTextAreaElement ? document.activeElement.dataset.id : undefined;
    for (const [id, draft] of this.#drafts) if (!draft.isChanged && id !== focused) this.#drafts.delete(id);
    this.#contacts.draw();
  }

  /** @param {string} id @param {Draft} draft @returns {Promise<void>} */
  async #saveText(id, draft) {
    const note = draft.text;
    if (!draft.isChanged) return;
    const twoTexts = new Error("A colleague has changed it. Both texts are in its row.");
    if (this.#hasTwoTexts(id)) throw twoTexts;
    try {
      await this.#contacts.change(id, { note, revision: this.#contacts.of(id).revision });
    } catch (error) {
      if (!(error instanceof Problem && error.status === 409)) throw error;
      await this.#contacts.read(id);
      throw this.#hasTwoTexts(id) ? twoTexts : error;
    }
    Object.assign(draft, { seen: this.#contacts.of(id).note, isChanged: draft.text !== note });
  }
}

// The button "Write", and the boxes "Contacted" and "Do not contact". A contact is only removed by somebody who has seen it.

import { ask, attempt, call, idInPath, messageOf, Problem, tell } from "./api.js";
import { element } from "./common.js";
import { control } from "./contacts.js";
import { profileAddress } from "./words.js";

/**
 * @typedef {import("./contacts.js").Contact} Contact
 * @typedef {"contacted" | "doNotContact"} Box
 * @typedef {{ id: string, name: string, box: Box, isOn: boolean, seen: string | null, hasFailed?: boolean }} Click
 * `seen` is the time of the contact that the row showed.
 */

/** @param {import("./contacts.js").Entry} entry @returns {(Node | string)[]} */
const dayAndName = ({ contactedAt, contactedBy }) =>
  contactedAt ? [element("span", { className: "unbroken" }, contactedAt.slice(0, 10)), contactedBy ? ` by ${contactedBy}` : ""] : [];

/** Why nobody should write to the account now; empty if there is no reason. @param {Contact} contact @returns {string} */
function obstacle(contact) {
  if (contact.doNotContact) return "A colleague has chosen “do not contact”.";
  const first = [contact, ...(contact.elsewhere ?? [])].find(entry => entry.contactedAt);
  return first ? `Already contacted: ${first.contactedBy ?? "a colleague"} was first.` : "";
}

export class Ticks {
  /** The last click on each box, until it is saved. @type {Map<string, Click>} */
  #clicks = new Map();
  /** The times of the contacts that this page has recorded, by account. @type {Map<string, string | null>} */
  #made = new Map();
  /** The accounts whose "Write" waits for the node. @type {Set<string>} */
  #opening = new Set();
  /** Why the last click in a row did not have its effect, by account. @type {Map<string, string>} */
  #warnings = new Map();
  #contacts;

  /** @param {import("./contacts.js").Contacts} contacts @param {HTMLElement} place Of the rows. */
  constructor(contacts, place) {
    this.#contacts = contacts;
    place.addEventListener("click", event => {
      const target = event.target instanceof Element ? event.target.closest("[data-id]") : null;
      if (!(target instanceof HTMLElement)) return;
      const { id = "", account = "", does, box, dataset = "" } = target.dataset;
      if (target instanceof HTMLInputElement) this.#setBox(id, account, /** @type {Box} */ (box), target.checked);
      // The button gives up the focus, because the next key must not press its successor.
      if (does === "write" || does === "undo") target.closest("td")?.focus({ preventScroll: true });
      if (does === "write") this.#write(id, account);
      if (does === "undo") this.#setBox(id, account, "contacted", false);
      if (does === "takeBack") attempt(() => this.#takeBack(id, account, dataset));
    });
    contacts.onRetry(() => {
      for (const click of this.#clicks.values()) this.#save(click);
    });
  }

  /** @param {string} id @param {Box} box @returns {boolean} */
  isTicked(id, box) {
    const { contactedAt, doNotContact } = this.#contacts.of(id);
    return this.#clicks.get(`${box} ${id}`)?.isOn ?? Boolean(box === "contacted" ? contactedAt : doNotContact);
  }

  /** Whether a work list leaves the account out. @param {string} id @returns {boolean} */
  isDealtWith(id) {
    return obstacle(this.#contacts.of(id)) !== "" || this.isTicked(id, "contacted") || this.isTicked(id, "doNotContact");
  }

  // The cells. Their boxes get their values from `fill`.

  /** Only the box itself removes a contact, so the word "Contacted" and the date are outside the label. @param {string} id @param {string} account @param {Box} box @param {string} label @param {(Node | string)[]} text @returns {HTMLElement} */
  #box(id, account, box, label, text) {
    const name = `${box} ${id}`;
    const field = control("input", { type: "checkbox", name, ariaLabel: `${label}: ${account}` }, { id, account, box });
    const words = this.#clicks.get(name)?.hasFailed ? [element("span", { className: "warning" }, "Not saved yet")] : text;
    const caption = element("span", { className: "box-name" }, label);
    const parts = box === "contacted" ? [element("label", {}, field), caption] : [element("label", {}, field, caption)];
    return element("div", { className: "check" }, ...parts, element("small", {}, ...words));
  }

  /** @param {string} id @param {string} account @param {boolean} mayWrite @param {boolean} accepts By its answer. @returns {HTMLElement[]} */
  writeCell(id, account, mayWrite, accepts) {
    /** @type {(does: string, textContent: string, className: string) => HTMLElement[]} */
    const button = (does, textContent, className) => {
      const properties = { type: "button", name: `${does} ${id}`, ariaLabel: `${textContent}: ${account}`, textContent, className };
      return [control("button", properties, { id, account, does })];
    };
    if (this.isTicked(id, "doNotContact")) return [];
    if (this.#made.get(id) === this.#contacts.of(id).contactedAt) return button("undo", "Undo", "quiet");
    return mayWrite && !this.isDealtWith(id) ? button("write", "Write", accepts ? "" : "quiet") : [];
  }

  /** @param {string} id @param {string} account @returns {HTMLElement[]} */
  tickCell(id, account) {
    const contact = this.#contacts.of(id);
    const others = (contact.elsewhere ?? [])
      .filter(entry => entry.contactedAt)
      .map(({ dataset, ...entry }) => {
        const properties = { type: "button", className: "plain", name: `takeBack ${dataset} ${id}`, textContent: "Take back" };
        const button = control("button", properties, { id, account, dataset, does: "takeBack" });
        return element("small", { className: "elsewhere" }, `Contacted in ${dataset}, `, ...dayAndName(entry), " ", button);
      });
    const warning = this.#warnings.get(id);
    return [
      this.#box(id, account, "contacted", "Contacted", dayAndName(contact)),
      ...others,
      ...(warning ? [element("small", { className: "warning", role: "alert" }, warning)] : []),
    ];
  }

  /** @param {string} id @param {string} account @returns {HTMLElement[]} */
  markCell(id, account) {
    return [this.#box(id, account, "doNotContact", "Do not contact", [])];
  }

  /** @param {HTMLElement} place @returns {void} */
  fill(place) {
    for (const box of place.querySelectorAll("input"))
      box.checked = this.isTicked(box.dataset.id ?? "", /** @type {Box} */ (box.dataset.box));
  }

  // Changes

  /**
   * A browser opens a tab only during the click. That tab gets the profile once the contact is recorded. Otherwise it is
   * closed, because it would hide the row's warning.
   * @param {string} id @param {string} name @returns {Promise<void>}
   */
  async #write(id, name) {
    if (this.#opening.has(id)) return;
    this.#opening.add(id);
    this.#warnings.delete(id);
    const tab = window.open();
    try {
      if (!tab) throw new Error("The browser does not let this page open a tab.");
      tab.opener = null;
      tab.document.body.textContent = "Recording the contact…";
      await this.#contacts.inTurn(id, async () => {
        const reason = obstacle(await this.#contacts.read(id));
        if (reason) this.#warnings.set(id, reason);
        else await this.#record(id);
      });
    } catch (error) {
      this.#warnings.set(id, `Recording failed, so the profile was not opened. ${messageOf(error)}`);
    }
    if (this.#warnings.has(id)) tab?.close();
    else if (!tab?.closed) tab?.location.replace(profileAddress(name, id));
    this.#opening.delete(id);
    this.#contacts.draw();
  }

  /** @param {string} id @returns {Promise<void>} */
  async #record(id) {
    const contact = await this.#contacts.change(id, { contacted: true });
    if (contact.isNewContact !== false) this.#made.set(id, contact.contactedAt);
    const isOwn = this.#made.get(id) === contact.contactedAt;
    const reason = obstacle(isOwn ? { ...contact, contactedAt: null } : contact);
    if (reason) this.#warnings.set(id, reason);
  }

  /** @param {Click} click @returns {Promise<void>} */
  async #remove({ id, seen }) {
    const { contactedAt, contactedBy } = await this.#contacts.read(id);
    if (!contactedAt) return;
    if ([seen, this.#made.get(id)].includes(contactedAt)) await this.#contacts.change(id, { contacted: false });
    else this.#warnings.set(id, `This contact stays, because ${contactedBy ?? "a colleague"} has recorded it since.`);
  }

  /** @param {string} id @param {string} name @param {Box} box @param {boolean} isOn @returns {Promise<void>} */
  async #setBox(id, name, box, isOn) {
    const isAllowing = box === "doNotContact" && !isOn;
    if (!isAllowing || (await ask(`Work lists will offer ${name} again, in every dataset.`, "Allow contact"))) {
      const click = { id, name, box, isOn, seen: this.#contacts.of(id).contactedAt };
      this.#clicks.set(`${box} ${id}`, click);
      this.#warnings.delete(id);
      this.#save(click);
    }
    this.#contacts.draw();
  }

  /** A click that fails is kept and sent again, unless its row is gone. @param {Click} click @returns {Promise<void>} */
  async #save(click) {
    const { id, name, box, isOn } = click;
    const key = `${box} ${id}`;
    const subject = `${box === "contacted" ? "“Contacted”" : "“Do not contact”"} for ${name}`;
    await this.#contacts.save(id, subject, async () => {
      if (this.#clicks.get(key) !== click) return;
      try {
        if (box === "doNotContact") await this.#contacts.change(id, { doNotContact: isOn });
        else await (isOn ? this.#record(id) : this.#remove(click));
      } catch (error) {
        click.hasFailed = true;
        if (!(error instanceof Problem && error.status === 404)) throw error;
        tell(`${subject} cannot be saved. ${error.message}`);
      }
      if (this.#clicks.get(key) === click) this.#clicks.delete(key);
    });
    this.#contacts.draw();
  }

  /** The other dataset may no longer have a row in which to do this. @param {string} id @param {string} name @param {string} dataset @returns {Promise<void>} */
  async #takeBack(id, name, dataset) {
    if (!(await ask(`${name} will no longer count as contacted in ${dataset}, so work lists may offer them again.`, "Take back"))) return;
    await this.#contacts.inTurn(id, async () => {
      await call("PUT", `/v1/datasets/${dataset}/notes/${idInPath(id)}`, { body: { contacted: false } });
      await this.#contacts.read(id);
    });
    this.#warnings.delete(id);
    this.#contacts.draw();
  }
}

// What the node has recorded about the accounts on the screen, and the changes that are on their way there.

import { call, idInPath, messageOf, part } from "./api.js";
import { element } from "./common.js";

/**
 * @typedef {{ contactedAt: string | null, contactedBy?: string, note: string }} Entry
 * @typedef {Entry & { revision?: number, doNotContact?: boolean, elsewhere?: (Entry & { dataset: string })[], isNewContact?: boolean }} Contact
 */

// Changes are sent one at a time, so a request without an answer must not hold up the others for good.
const requestSeconds = 20;

/** A field or a button of a row. @param {string} tag @param {object} properties @param {Record<string, string>} data @returns {HTMLElement} */
export function control(tag, properties, data) {
  const made = element(tag, properties);
  Object.assign(made.dataset, data);
  return made;
}

export class Contacts {
  /** Resolves when every change so far has been saved, or has failed. They are sent in their order. */
  saving = Promise.resolve();
  /** What the node has, by account, and when it was asked. @type {Map<string, { contact: Contact, askedAt: number }>} */
  #stored = new Map();
  /** The accounts of the changes that wait for the node's answer, oldest first. @type {string[]} */
  #waiting = [];
  /** Why a change is not saved, by its subject. @type {Map<string, string>} */
  #failures = new Map();
  #path;
  #onSaved;

  /** @param {string} path The dataset's. @param {() => void} draw Draws the rows again. @param {() => void} onSaved */
  constructor(path, draw, onSaved) {
    this.#path = path;
    this.draw = draw;
    this.#onSaved = onSaved;
    addEventListener("beforeunload", event => {
      if (this.#waiting.length + this.#failures.size > 0) event.preventDefault();
    });
  }

  /** Takes what the node has said, unless something newer is known. @param {string} id @param {Contact} contact @param {number} askedAt @returns {void} */
  learn(id, contact, askedAt) {
    const known = this.#stored.get(id);
    if (known && (known.askedAt > askedAt || this.#waiting.includes(id))) return;
    this.#stored.set(id, { contact, askedAt });
  }

  /** @param {string} id @returns {Contact} */
  of(id) {
    return this.#stored.get(id)?.contact ?? { contactedAt: null, note: "" };
  }

  /** Calls `retry` whenever the node has answered again, while changes are not saved. @param {() => void} retry @returns {void} */
  onRetry(retry) {
    document.addEventListener("refreshed", () => {
      if (this.#failures.size > 0 && this.#waiting.length === 0) setTimeout(retry);
    });
  }

  /** @param {string} id @param {object} body @returns {Promise<Contact>} */
  async change(id, body) {
    const signal = AbortSignal.timeout(1000 * requestSeconds);
    const contact = await call("PUT", `${this.#path}/notes/${idInPath(id)}`, { body, signal }).catch(error => {
      throw signal.aborted ? new Error("The node does not answer.") : error;
    });
    this.#stored.set(id, { contact, askedAt: performance.now() });
    return contact;
  }

  /** An empty change only reads. @param {string} id @returns {Promise<Contact>} */
  read(id) {
    return this.change(id, {});
  }

  /** Runs `steps` after all earlier changes. @param {string} id @param {() => Promise<void>} steps @returns {Promise<void>} */
  inTurn(id, steps) {
    this.#waiting.push(id);
    const done = this.saving.then(steps).finally(() => this.#waiting.shift());
    // The caller handles a failure.
    this.saving = done.then(
      () => void this.#onSaved(),
      () => {},
    );
    return done;
  }

  /**
   * Like `inTurn`, but a failure stays on the screen until a change with the same subject succeeds.
   * @param {string} id @param {string} subject Begins a sentence. @param {() => Promise<void>} steps
   * @returns {Promise<void>}
   */
  async save(id, subject, steps) {
    if (this.#failures.size === 0) part("note-saved").textContent = "Saving…";
    await this.inTurn(id, steps).then(
      () => this.#failures.delete(subject),
      error => this.#failures.set(subject, `${subject} is not saved yet. ${messageOf(error)}`),
    );
    const failures = [...this.#failures.values()];
    const warning = failures.length > 0 ? ["Please keep this page open until everything is saved.", ...failures].join("\n") : "";
    if (part("unsaved").textContent === warning && warning) return;
    part("unsaved").textContent = warning;
    part("note-saved").textContent = warning ? "Not saved." : "Saved.";
  }
}

// The organiser's own cells of a row: the tick for "contacted", and the note. They are saved as they are changed.

import { call, part, tell } from "./api.js";
import { element } from "./common.js";

const noteLength = 2000;
const typingSeconds = 1;

export class Notes {
  /** Counts the changes, so that a table which was read before one can be told from a current one. */
  changes = 0;
  /** Resolves when every change so far has been saved, or has failed. They are sent in their order. */
  saving = Promise.resolve();
  /** The texts that the node does not have yet, by account. They outlast their fields. @type {Map<string, string>} */
  #unsaved = new Map();
  #requests = 0;
  #timer = 0;
  #path;
  #onSaved;

  /** @param {string} path The dataset's. @param {() => void} onSaved */
  constructor(path, onSaved) {
    this.#path = path;
    this.#onSaved = onSaved;
    document.addEventListener("visibilitychange", () => this.#saveTexts());
    addEventListener("beforeunload", event => {
      this.#saveTexts();
      if (this.#requests > 0) event.preventDefault();
    });
  }

  /** @param {string} id @param {string} name @param {string} contactedAt Empty if it is not. @returns {HTMLElement} */
  tick(id, name, contactedAt) {
    const box = element("input", {
      type: "checkbox",
      name: `contacted ${id}`,
      checked: contactedAt !== "",
      ariaLabel: `Contacted: ${name}`,
    });
    const label = element("label", { className: "check" }, box, element("small", {}, contactedAt.slice(0, 10)));
    let savedAt = contactedAt;
    box.addEventListener("change", async () => {
      const contacted = box.checked;
      const saved = await this.#save(id, { contacted }, `The tick for ${name} is not saved.`);
      if (saved) savedAt = saved.contactedAt ?? "";
      // The box has been changed again, and that is saved next.
      if (box.checked !== contacted) return;
      // Several rows can have the same account.
      for (const same of /** @type {NodeListOf<HTMLInputElement>} */ (document.getElementsByName(box.name))) {
        same.checked = savedAt !== "";
        same.nextElementSibling?.replaceChildren(savedAt.slice(0, 10));
      }
    });
    return label;
  }

  /** @param {string} id @param {string} name @param {string} text @returns {HTMLElement} */
  field(id, name, text) {
    const value = this.#unsaved.get(id) ?? text;
    const field = element("textarea", { name: `note ${id}`, value, rows: 1, maxLength: noteLength, ariaLabel: `Note about ${name}` });
    field.placeholder = "Add a note";
    field.addEventListener("input", () => {
      for (const same of document.getElementsByName(field.name)) if (same !== field) Object.assign(same, { value: field.value });
      this.changes++;
      this.#unsaved.set(id, field.value);
      part("note-saved").textContent = "";
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#saveTexts(), 1000 * typingSeconds);
    });
    field.addEventListener("blur", () => this.#saveTexts());
    return field;
  }

  /** @returns {void} */
  #saveTexts() {
    clearTimeout(this.#timer);
    for (const [id, note] of this.#unsaved) {
      this.#save(id, { note }, "A note is not saved. It is sent again when you leave its field.").then(saved => {
        if (saved && this.#unsaved.get(id) === note) this.#unsaved.delete(id);
      });
    }
  }

  /**
   * @param {string} id @param {object} body @param {string} failure What is told if it fails.
   * @returns {Promise<{ contactedAt: string | null } | undefined>} Undefined after a failure.
   */
  #save(id, body, failure) {
    this.changes++;
    this.#requests++;
    const saved = this.saving.then(async () => {
      part("note-saved").textContent = "Saving…";
      try {
        const answer = await call("PUT", `${this.#path}/notes/${encodeURIComponent(id).replaceAll("%3A", ":")}`, { body });
        part("note-saved").textContent = "Saved.";
        if (part("notice").textContent?.startsWith(failure)) tell("");
        this.#onSaved();
        return answer;
      } catch (error) {
        part("note-saved").textContent = "Not saved.";
        tell(`${failure} ${error instanceof Error ? error.message : ""}`);
        return undefined;
      } finally {
        this.#requests--;
      }
    });
    this.saving = saved.then(() => {});
    return saved;
  }
}

// A dataset's answer table, with its search and its filters.

import { call, find, input, part, textTable } from "./api.js";
import { number } from "./common.js";

const pageRows = 25;
const typingSeconds = 0.25;
const answerColumns = ["verdict", "previousVerdict", "followings", "followers", "flags"];

class AnswerTable {
  /** Where each page up to the shown one begins. */
  #cursors = [""];
  /** Where the next page begins; null after the last. @type {string | null} */
  #next = null;
  /** @type {AbortController | null} */
  #search = null;
  /** Whether the reader waits for that search, and whether the rows have changed since it began. */
  #isAsked = false;
  #isOutdated = false;
  #shown = "";
  /** @type {{ columns: string[], accountColumn: string } | undefined} */
  #dataset;
  #path;

  /** @param {string} path */
  constructor(path) {
    this.#path = path;
  }

  /** The filters that a download takes too. @returns {URLSearchParams} */
  get #filters() {
    const filters = new URLSearchParams();
    if (!document.getElementById("only")) return filters;
    const only = find("only", HTMLSelectElement).value;
    if (only) filters.set("only", only);
    if (input("changed").checked) filters.set("changedSince", new Date(0).toISOString());
    return filters;
  }

  /** @returns {void} */
  restart() {
    this.#cursors = [""];
    for (const link of document.querySelectorAll("a[data-format]")) {
      link.setAttribute("href", `${this.#path}/export?format=${link.getAttribute("data-format")}&${this.#filters}`.replace(/&$/, ""));
    }
    this.#read(true);
  }

  /** @param {1 | -1} step @returns {void} */
  turn(step) {
    if ((this.#search && this.#isAsked) || (step > 0 ? !this.#next : this.#cursors.length === 1)) return;
    if (step > 0) this.#cursors.push(this.#next ?? "");
    else this.#cursors.pop();
    this.#read(true);
  }

  /** Reads the same page again, after the search that is under way. @returns {void} */
  update() {
    if (this.#search) this.#isOutdated = true;
    else this.#read(false);
  }

  /**
   * The node searches a part of the rows for each request, so a page can take many.
   * @param {boolean} showsSteps
   * @returns {Promise<void>}
   */
  async #read(showsSteps) {
    this.#search?.abort();
    this.#search = new AbortController();
    [this.#isAsked, this.#isOutdated] = [showsSteps, false];
    const { signal } = this.#search;
    const query = this.#filters;
    if (input("search").value.trim()) query.set("q", input("search").value.trim());
    /** @type {Record<string, unknown>[]} */
    const rows = [];
    /** @type {string | null} */
    let cursor = this.#cursors.at(-1) ?? "";
    try {
      this.#dataset ??= await call("GET", this.#path, { signal });
      do {
        if (showsSteps) this.#say(`Searching… ${number(rows.length)} found so far.`);
        query.set("limit", String(pageRows - rows.length));
        if (cursor) query.set("cursor", cursor);
        const page = await call("GET", `${this.#path}/rows?${query}`, { signal, keepsDigits: true });
        rows.push(...page.items);
        cursor = page.nextCursor;
        if (showsSteps) this.#show(rows);
      } while (cursor && rows.length < pageRows);
      this.#next = cursor;
      this.#show(rows);
      const first = (this.#cursors.length - 1) * pageRows;
      const range =
        rows.length > 0 ? `Rows ${number(first + 1)} to ${number(first + rows.length)}.` : `No ${first ? "further " : ""}row matches.`;
      this.#say(range + (query.has("q") ? " A download follows the filters, but not the search." : ""));
      part("earlier").ariaDisabled = String(this.#cursors.length === 1);
      part("later").ariaDisabled = String(!cursor);
    } catch (error) {
      if (signal.aborted) return;
      this.#say(error instanceof Error ? error.message : "");
    }
    this.#search = null;
    if (this.#isOutdated) setTimeout(() => this.update(), 1000);
  }

  /** Replacing the table would clear the reader's selection. @param {Record<string, unknown>[]} rows @returns {void} */
  #show(rows) {
    const json = JSON.stringify(rows);
    if (json === this.#shown) return;
    this.#shown = json;
    // The answers stand beside the account, so that a narrow window shows them.
    const keys = Object.keys(rows[0] ?? {});
    const { columns, accountColumn } = this.#dataset ?? { columns: [], accountColumn: "" };
    const answers = answerColumns.map(
      name => keys.findLast(key => key.replace(/^(dmcheck_)+/, "") === name && !columns.includes(key)) ?? "",
    );
    const headings = [...new Set([accountColumn, ...answers, ...columns, ...keys])].filter(heading => keys.includes(heading));
    const text = (/** @type {unknown} */ cell) => (cell && typeof cell === "object" ? JSON.stringify(cell) : String(cell ?? ""));
    const cells = rows.map(row => headings.map(heading => text(row[heading])));
    part("rows").replaceChildren(...(rows.length > 0 ? [textTable(headings, cells, headings.indexOf(answers[0]))] : []));
  }

  /** A screen reader announces every assignment. @param {string} text @returns {void} */
  #say(text) {
    if (part("found").textContent !== text) part("found").textContent = text;
  }
}

/** @param {HTMLElement} section @returns {void} */
export function enableAnswers(section) {
  const table = new AnswerTable(section.dataset.path ?? "");
  let timer = 0;
  part("filter").addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => table.restart(), typingSeconds * 1000);
  });
  part("filter").addEventListener("submit", event => event.preventDefault());
  part("earlier").addEventListener("click", () => table.turn(-1));
  part("later").addEventListener("click", () => table.turn(1));
  let progress = part("state").textContent;
  document.addEventListener("refreshed", () => {
    const { textContent, dataset } = part("state");
    if (textContent !== progress || dataset.waiting !== "0") table.update();
    progress = textContent;
  });
  table.restart();
}

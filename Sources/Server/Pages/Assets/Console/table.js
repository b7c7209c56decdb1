// The rows on the screen. They are read again every few seconds, and only what differs is changed.

import { enableAnchor, numberUnderPointer } from "./anchor.js";
import { call } from "./api.js";
import { ColumnChoice } from "./columns.js";
import { element } from "./common.js";
import { Contacts } from "./contacts.js";
import { keepFocusInSight, update } from "./live.js";
import { Notes } from "./notes.js";
import { furtherColumns, mainColumns, rowsOf } from "./rows.js";
import { Ticks } from "./ticks.js";

/**
 * @typedef {import("./rows.js").Table} Table
 * @typedef {{ sort: string | null, isDescending: boolean, isWorkList: boolean }} Layout
 */

/** What tells a link, a button or a field of the table from the others. @param {Element} control @returns {string | null} */
const keyOf = control => control.getAttribute("name") ?? control.getAttribute("href");

export class ShownRows {
  /** @type {Table | undefined} */
  #table;
  /** @type {Layout} */
  #layout = { sort: null, isDescending: false, isWorkList: false };
  #isReading = false;
  #path;
  #place;
  #contacts;
  #ticks;
  #notes;
  #columns;

  /**
   * @param {string} path The dataset's. @param {HTMLElement} place
   * @param {{ onSort: (heading: string, isDescending: boolean) => void, onSaved: () => void }} listener
   */
  constructor(path, place, { onSort, onSaved }) {
    this.#path = path;
    this.#place = place;
    this.#contacts = new Contacts(path, () => this.#draw(), onSaved);
    this.#ticks = new Ticks(this.#contacts, place);
    this.#notes = new Notes(this.#contacts, place);
    this.#columns = new ColumnChoice(path, () => this.#draw());
    place.addEventListener("click", ({ target }) => {
      const { heading, counts } = (target instanceof Element && target.closest("button")?.dataset) || {};
      if (heading !== undefined) onSort(heading, heading === this.#layout.sort ? !this.#layout.isDescending : counts === "true");
    });
    enableAnchor(place);
    // The table scrolls sideways in its own box, where `position: sticky` cannot follow the page.
    addEventListener("scroll", () => this.#keepHeadingsInSight(), { passive: true });
  }

  /** @returns {boolean} */
  get isDrawn() {
    return this.#table !== undefined;
  }

  /** The rows' numbers in the dataset, as they are shown. @returns {number[]} */
  get numbers() {
    return this.#table?.rows.map(row => row.number) ?? [];
  }

  /** @returns {boolean} */
  get isBeingWrittenIn() {
    return this.#place.querySelector("textarea:focus, .two-texts button") !== null;
  }

  /** Whether a row is shown that a work list leaves out. @returns {boolean} */
  get hasDealtWith() {
    return this.#table !== undefined && rowsOf(this.#table).some(({ added }) => this.#ticks.isDealtWith(added.accountID ?? ""));
  }

  /** Whether a row is shown that the view "Contacted" leaves out. @returns {boolean} */
  get hasUntouched() {
    return this.#table !== undefined && rowsOf(this.#table).some(({ added }) => !this.#ticks.isDealtWith(added.accountID ?? ""));
  }

  /** Resolves when every tick and note so far has been saved, or has failed. @returns {Promise<void>} */
  get saving() {
    return this.#contacts.saving;
  }

  /** @param {Table} table @param {number} askedAt When its reading began. @param {Layout} [layout] @returns {void} */
  show(table, askedAt, layout = this.#layout) {
    this.#table = table;
    this.#layout = layout;
    for (const { contact, added } of rowsOf(table)) {
      const inCells = { contactedAt: added.contactedAt || null, note: added.note ?? "" };
      if (added.accountID) this.#contacts.learn(added.accountID, contact ?? inCells, askedAt);
    }
    this.#draw();
  }

  /**
   * The table with the row under the pointer, even if that no longer belongs there. Otherwise another person's "Write" would
   * take the place of the one that the reader is about to press.
   * @param {Table} table @returns {Table}
   */
  withRowUnderPointer(table) {
    const shown = this.#table;
    const place = shown?.rows.findIndex(row => row.number === numberUnderPointer()) ?? -1;
    if (!shown || place < 0) return table;
    const held = shown.rows[place];
    const [before, after] = [shown, table].map(one => rowsOf(one).find(row => row.number === held.number));
    // A corrected file may give the number to somebody else.
    const isSamePerson = before?.added.accountID ? before.added.accountID === after?.added.accountID : before?.account === after?.account;
    if (after && isSamePerson) return table;
    const cells = table.headings.map(heading => before?.cells.get(heading) ?? "");
    const rows = table.rows.filter(row => row.number !== held.number);
    // The next page begins after the last row, so that must be one of the new ones.
    rows.splice(Math.max(0, Math.min(place, rows.length - 1)), 0, { ...held, cells });
    return { ...table, rows };
  }

  /** Reads the same rows again. That is quick, however large the dataset is. @returns {Promise<void>} */
  async readAgain() {
    const shown = this.#table;
    if (this.#isReading || !shown?.rows.length) return;
    this.#isReading = true;
    const askedAt = performance.now();
    const numbers = this.numbers;
    // The page as a whole says when it cannot be updated.
    /** @type {Table | undefined} */
    const fresh = await call("GET", `${this.#path}/view?rows=${numbers}`, { signal: AbortSignal.timeout(30_000) }).catch(() => undefined);
    this.#isReading = false;
    if (!fresh || this.#table !== shown) return;
    const rows = numbers.flatMap(number => fresh.rows.find(row => row.number === number) ?? []);
    this.show(this.withRowUnderPointer({ ...fresh, rows }), askedAt);
  }

  /** @param {import("./rows.js").Column} column @returns {HTMLElement} */
  #head({ key, label, heading, hasCounts = false }) {
    const cell = element("th", { id: `head-${key}`, scope: "col" });
    if (heading === undefined) return Object.assign(cell, { textContent: label });
    if (heading === this.#layout.sort) cell.ariaSort = this.#layout.isDescending ? "descending" : "ascending";
    const button = cell.appendChild(element("button", { type: "button", className: "plain", dir: "auto", name: `sort ${heading}` }, label));
    Object.assign(button.dataset, { heading, counts: hasCounts });
    return cell;
  }

  /** @returns {void} */
  #draw() {
    keepFocusInSight(() => this.#updateElements());
  }

  /** The ids let a row and a cell keep their elements, and so the focus and what is being typed. @returns {void} */
  #updateElements() {
    if (!this.#table) return;
    const rows = rowsOf(this.#table);
    const columns = [
      ...mainColumns(this.#table, rows, this.#ticks, this.#notes, this.#layout.isWorkList),
      ...this.#columns.offer(furtherColumns(this.#table, rows)),
    ];
    const body = rows.map(row => {
      const id = `row-${row.number}-${row.added.accountID ?? ""}`;
      const cells = columns.map(({ key, label, className, content }) => {
        const cell = element("td", { id: `${id}-${key}`, className }, ...content(row).filter(Boolean));
        // It takes the focus from its button.
        if (key === "write") cell.tabIndex = -1;
        // A phone shows the label before the cell.
        cell.dataset.label = label;
        return cell;
      });
      const line = element("tr", { id }, ...cells);
      line.dataset.number = String(row.number);
      return line;
    });
    const head = element("thead", {}, element("tr", {}, ...columns.map(column => this.#head(column))));
    const table = element("table", { className: this.#layout.isWorkList ? "worklist" : "" }, head, element("tbody", {}, ...body));
    const focused = this.#place.contains(document.activeElement) ? document.activeElement : null;
    if (rows.length > 0 && this.#place.firstChild) update(this.#place.firstChild, table);
    else this.#place.replaceChildren(...(rows.length > 0 ? [table] : []));
    this.#ticks.fill(this.#place);
    this.#notes.fill(this.#place);
    this.#keepHeadingsInSight();
    if (!focused || focused.isConnected) return;
    const same = [...this.#place.querySelectorAll("[name], a")].find(control => keyOf(control) === keyOf(focused));
    // The window does not follow a row that has moved among the others.
    (same instanceof HTMLElement ? same : this.#place).focus({ preventScroll: true });
  }

  /** @returns {void} */
  #keepHeadingsInSight() {
    const room = this.#place.querySelector("tbody")?.offsetHeight ?? 0;
    this.#place.style.setProperty("--scrolled", `${Math.max(0, Math.min(-this.#place.getBoundingClientRect().top, room))}px`);
  }
}

// Which of a table's further columns are switched on. The browser remembers that for each dataset.

import { part } from "./api.js";
import { element, stored } from "./common.js";
import { update } from "./live.js";

/** @typedef {import("./rows.js").Column} Column */

// So many of the owner's columns fit beside the main ones, in a window that is 1280 pixels wide.
const usualOwnColumns = 2;

export class ColumnChoice {
  /** What the reader has switched on or off, by heading. @type {Map<string | undefined, boolean>} */
  #switched;

  /** @param {string} path The dataset's. @param {() => void} draw */
  constructor(path, draw) {
    const remembered = stored("localStorage", `dmcheck.columns.${path}`);
    this.#switched = new Map(remembered.get() ?? []);
    part("columns").addEventListener("change", ({ target }) => {
      if (!(target instanceof HTMLInputElement)) return;
      remembered.set([...this.#switched.set(target.value, target.checked)]);
      draw();
    });
  }

  /** Offers a switch for each further column, and returns those that are on. @param {Column[]} further @returns {Column[]} */
  offer(further) {
    const usual = further.filter(column => column.isOwn).slice(0, usualOwnColumns);
    const shown = further.filter(column => this.#switched.get(column.heading) ?? usual.includes(column));
    const switches = further.map(({ heading, label }) =>
      element("label", { className: "check" }, element("input", { type: "checkbox", value: heading }), element("bdi", {}, label)),
    );
    update(part("columns"), element("div", { id: "columns" }, ...switches));
    for (const box of part("columns").querySelectorAll("input")) box.checked = shown.some(column => column.heading === box.value);
    part("more-columns").hidden = further.length === 0;
    return shown;
  }
}

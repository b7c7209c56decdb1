// The choosers "Who has refused?" and "Who was contacted?". Their places are the values of `--refused` and `--contacted-column`.

import { find, part } from "./api.js";
import { element } from "./common.js";
import { isolated } from "./words.js";

/** The node takes one place on each line, and ignores the spaces in it. @param {string} text @returns {string} */
const onOneLine = text => text.replace(/\s+/g, " ").trim();

export class RecordChooser {
  /** The places that have a box, with whether it is ticked. @type {Map<string, boolean>} */
  #places = new Map();
  /** The words for each place that the menu offers. @type {Map<string, string>} */
  #labels = new Map();
  #isAsked = false;
  #menu;

  /** @param {string} id @param {() => void} onChange */
  constructor(id, onChange) {
    this.#menu = find(id, HTMLSelectElement);
    this.#menu.addEventListener("change", () => {
      if (this.#menu.value) this.#choose(this.#menu.value, true);
      this.#draw();
      onChange();
    });
    part(`${id}-places`).addEventListener("change", ({ target }) => {
      if (target instanceof HTMLInputElement) this.#choose(target.value, target.checked);
      for (const box of part(`${id}-places`).querySelectorAll("input")) box.checked = this.#places.get(box.value) === true;
      this.#require();
      onChange();
    });
    this.reset(true);
  }

  /** The value of its parameter; empty if nothing is chosen. @returns {string} */
  get value() {
    return [...this.#places].flatMap(([place, isChosen]) => (isChosen ? place : [])).join("\n");
  }

  /** Whether she has yet to say what the suspect places mean. @returns {boolean} */
  get isOpen() {
    return this.#isAsked && !this.value;
  }

  /** Goes back to what the page came with. @param {boolean} isFile Links and names have no columns or sheets. @returns {void} */
  reset(isFile) {
    const chosen = (this.#menu.dataset.chosen ?? "").split("\n").filter(Boolean);
    this.#places = new Map(chosen.map(place => [isFile || place === "all" ? place : "none", true]));
    this.#isAsked = false;
    this.#draw();
  }

  /** @param {string[]} headings @param {string[][]} values Of each column. @param {string[]} [sheets] Only refusals can be on one. @returns {void} */
  offer(headings, values, sheets) {
    /** @type {[string, string][]} */
    const places = [["none", "Nobody, unless dmcheck's own columns say so"]];
    for (const [column, heading] of headings.map(onOneLine).entries()) {
      if (!heading) continue;
      const under = `under “${isolated(heading)}”`;
      places.push([heading, `A tick ${under}`], [`${heading}=*`, `Anything ${under}`]);
      for (const value of (values[column] ?? []).map(onOneLine)) places.push([`${heading}=${value}`, `“${isolated(value)}” ${under}`]);
    }
    for (const sheet of sheets ?? []) places.push([`sheet:${sheet}`, `Those on the sheet “${isolated(sheet)}”`]);
    if (sheets) places.push(["all", "Everybody in this list"]);
    this.#labels = new Map(places);
    this.#draw();
  }

  /** Only she knows what such a place means, so each gets an empty box. @param {string[]} places @param {boolean} mustChoose @returns {void} */
  ask(places, mustChoose) {
    for (const place of places.length > 0 ? [...places, "none"] : []) if (!this.#places.has(place)) this.#places.set(place, false);
    if (!this.value) this.#isAsked = mustChoose && places.length > 0;
    this.#draw();
  }

  /** "Nobody" and "Everybody" exclude the others. @param {string} place @param {boolean} isChosen @returns {void} */
  #choose(place, isChosen) {
    const isSole = (/** @type {string} */ name) => name === "none" || name === "all";
    for (const other of this.#places.keys()) if (isChosen && (isSole(place) || isSole(other))) this.#places.set(other, false);
    this.#places.set(place, isChosen);
  }

  /** @returns {void} */
  #require() {
    this.#menu.setCustomValidity(this.isOpen ? "Please tick the places that say so, or “Nobody”." : "");
    this.#menu.options[0].text = this.isOpen ? "Please tick below, or choose here" : "Choose a place in the file";
  }

  /** @returns {void} */
  #draw() {
    const others = [...this.#labels].map(([place, label]) => new Option(label, place));
    this.#menu.replaceChildren(new Option("", ""), ...others);
    const place = part(`${this.#menu.id}-places`);
    const boxes = [...place.querySelectorAll("input")];
    // A box that stays keeps the focus.
    const labels = [...this.#places].map(([value, checked]) => {
      const box = boxes.find(old => old.value === value) ?? element("input", { type: "checkbox", value });
      const label = box.parentElement ?? element("label", { className: "check" }, box, element("bdi", {}));
      box.checked = checked;
      if (label.lastChild) label.lastChild.textContent = this.#labels.get(value) ?? value;
      return label;
    });
    for (const old of [...place.children]) if (!labels.some(label => label === old)) old.remove();
    place.append(...labels.filter(label => !label.isConnected));
    this.#require();
  }
}

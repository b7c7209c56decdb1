// A dataset's answer table, with its filters and counts. The page's address holds the view, and the node does the work.

import { call, find, input, part, queryText } from "./api.js";
import { element, number } from "./common.js";
import { follow } from "./progress.js";
import { counted, flagWords, profileLink, verdictWords } from "./words.js";

/**
 * @typedef {{ value?: string, rows: number, byVerdict: Record<string, number> }} Group
 * @typedef {{ headings: string[], accountColumn: string, added: Record<string, string>, rows: { cells: string[], account?: string }[],
 *   matching: number, total: number, groups: Group[], choices: { heading: string, values: string[] }[],
 *   flags: Record<string, number>, outdatedSince?: string }} View
 */

const unsettledFlags = ["unconfirmed", "disputed", "conditional", "demo"];
const pageRows = 25;
const typingSeconds = 0.25;
// The node needs more than a moment to go through so many rows, so the first ones are shown meanwhile.
const manyRows = 20_000;
const filters = ["only", "flags", "changed", "q", "cells"];

/** The added columns in the order in which they are shown. The owner's stand after the second. @type {Record<string, string>} */
const addedWords = {
  verdict: "Answer",
  flags: "Remarks",
  displayName: "Display name",
  bio: "Bio",
  followersCount: "Followers",
  followingsCount: "Follows",
  postsCount: "Posts",
  createdAt: "Joined",
  followings: "Follows read",
  followers: "Followers read",
  currentName: "Name now",
  previousVerdict: "Earlier answer",
  changedAt: "Changed (UTC)",
  checkedAt: "Checked (UTC)",
  accountID: "Id",
};

/** @param {string} id @returns {HTMLSelectElement} */
const select = id => find(id, HTMLSelectElement);

/** @param {string | undefined} kind The plain heading of an added column. @param {string} text @returns {Node | string} */
function shownCell(kind, text) {
  if (!kind || !text) return text;
  if (kind === "verdict") return element("span", { className: text === "dm" ? "pill good" : "pill" }, verdictWords[text] ?? text);
  if (kind === "previousVerdict") return verdictWords[text] ?? text;
  if (kind === "flags")
    return text
      .split(" ")
      .map(flag => flagWords[flag] ?? flag)
      .join(", ");
  if (kind.endsWith("At")) return text.slice(0, kind === "createdAt" ? 10 : 16).replace("T", " ");
  return /^(follow|posts)/.test(kind) ? number(Number(text)) : text;
}

/** @param {HTMLElement[]} heads @param {HTMLElement[][]} rows @returns {HTMLTableElement} */
const tableOf = (heads, rows) =>
  element(
    "table",
    {},
    element("thead", {}, element("tr", {}, ...heads)),
    element("tbody", {}, ...rows.map(cells => element("tr", {}, ...cells))),
  );

class AnswerTable {
  #address = new URLSearchParams(location.search);
  #request = new AbortController();
  /** Readings that the reader waits for. An update must not push them aside. */
  #asked = 0;
  /** Whether the node has answered with an earlier state. */
  isBehind = false;
  #matching = 0;
  /** The column that is counted by until the reader chooses one. */
  #usualGroups = "";
  /** What each part shows. Replacing one needlessly would take the focus and the selection. @type {Map<string, string>} */
  #shown = new Map();
  #path;

  /** @param {string} path */
  constructor(path) {
    this.#path = path;
    this.#fillForm();
  }

  /** @returns {number} */
  get #page() {
    return Math.max(1, Number.parseInt(this.#address.get("page") ?? "1", 10) || 1);
  }

  /** @returns {Map<string, string>} */
  get #cells() {
    try {
      return new Map(Object.entries(JSON.parse(this.#address.get("cells") ?? "{}")));
    } catch {
      // The node says what is wrong with it.
      return new Map();
    }
  }

  /** What decides the rows and their order, for the page and for a download alike. @returns {URLSearchParams} */
  get #query() {
    const query = new URLSearchParams(this.#address);
    if (query.get("changed")) query.set("changedSince", part("state").dataset.checked ?? "");
    for (const name of ["changed", "page", "by"]) query.delete(name);
    return query;
  }

  /** @returns {void} */
  #fillForm() {
    input("search").value = this.#address.get("q") ?? "";
    select("only").value = this.#address.get("only") ?? "";
    input("changed").checked = this.#address.has("changed");
    if (["flags", "changed", "cells"].some(name => this.#address.has(name))) part("more-filters").setAttribute("open", "");
  }

  /** @param {Record<string, string>} values An empty one is removed. @returns {Promise<void>} */
  async change(values) {
    for (const [name, value] of Object.entries({ page: "", ...values })) {
      if (value) this.#address.set(name, value);
      else this.#address.delete(name);
    }
    history.replaceState(null, "", `${location.pathname}?${queryText(this.#address)}`.replace(/\?$/, ""));
    this.#asked++;
    part("rows").ariaBusy = "true";
    if (Number(part("state").dataset.rows) > manyRows) this.say("Going through the rows…");
    await this.#read().catch(error => error.name === "AbortError" || this.say(error.message));
    if (--this.#asked === 0) part("rows").ariaBusy = "false";
  }

  /** @returns {void} */
  clear() {
    // A view that cannot be read may have a wrong column in any place.
    const names = this.#shown.has("rows") ? filters : [...this.#address.keys()];
    this.change(Object.fromEntries(names.map(name => [name, ""])));
    this.#fillForm();
  }

  /** @param {1 | -1} step @returns {void} */
  turn(step) {
    const page = this.#page + step;
    if (page >= 1 && (page - 1) * pageRows < this.#matching) this.change({ page: page > 1 ? String(page) : "" });
  }

  /** @returns {Promise<void>} */
  async update() {
    // The reading that is under way may have begun before the change, so this one is to be repeated.
    if (this.#asked > 0) throw new DOMException("", "AbortError");
    if (!this.#shown.has("rows") && Number(part("state").dataset.rows) > manyRows) {
      this.say("Going through the rows…");
      if (this.#address.size === 0) this.#showRows(await call("GET", `${this.#path}/view?glimpse=true`, { signal: this.#request.signal }));
    }
    await this.#read();
  }

  /** @returns {Promise<void>} */
  async #read() {
    this.#request.abort();
    this.#request = new AbortController();
    const query = this.#query;
    for (const link of part("answers").querySelectorAll("a[data-format]")) {
      link.setAttribute(
        "href",
        `${this.#path}/view?${queryText(new URLSearchParams([...query, ["format", link.getAttribute("data-format") ?? ""]]))}`,
      );
    }
    const isFiltered = filters.some(name => this.#address.has(name));
    part("clear").hidden = this.#shown.has("rows") ? !isFiltered : this.#address.size === 0;
    const by = this.#address.get("by") ?? this.#usualGroups;
    if (by) query.set("by", by);
    const first = (this.#page - 1) * pageRows;
    query.set("offset", String(first));
    /** @type {View} */
    const view = await call("GET", `${this.#path}/view?${queryText(query)}`, { signal: this.#request.signal });
    [this.#matching, this.isBehind] = [view.matching, Boolean(view.outdatedSince)];
    if (first > 0 && first >= view.matching) return this.change({});
    this.#showRows(view);
    this.#showChoices(view);
    this.#showGroups(view, by);
    part("clear").hidden = !isFiltered;
    part("earlier").ariaDisabled = String(first === 0);
    part("later").ariaDisabled = String(first + pageRows >= view.matching);
    const all = counted(view.total, "row");
    const sentences = [
      isFiltered ? `${number(view.matching)} of ${all} ${view.matching === 1 ? "matches" : "match"}.` : `${all}.`,
      view.matching > pageRows ? `These are ${number(first + 1)} to ${number(first + view.rows.length)}.` : "",
      ...unsettledFlags.map(flag =>
        view.flags[flag] ? `${counted(view.flags[flag], "row")} with “${flagWords[flag]}”, counted like the others.` : "",
      ),
      view.outdatedSince ? `As of ${new Date(view.outdatedSince).toLocaleTimeString()}.` : "",
    ];
    this.say(sentences.filter(Boolean).join(" "));
    const fewest = view.choices.toSorted((one, other) => one.values.length - other.values.length)[0]?.heading;
    if (by || !fewest || !view.added.verdict) return;
    this.#usualGroups = fewest;
    await this.#read();
  }

  /** @param {string} name @param {unknown} contents @returns {boolean} */
  #isNew(name, contents) {
    const before = this.#shown.get(name);
    return before !== this.#shown.set(name, JSON.stringify(contents)).get(name);
  }

  /** The answer stands beside the account, so that a phone shows it. @param {View} view @returns {void} */
  #showRows({ headings, accountColumn, added, rows }) {
    const [sort, isDescending] = [this.#address.get("sort"), this.#address.has("descending")];
    if (!this.#isNew("rows", [headings, rows, sort, isDescending])) return;
    const kinds = new Map(Object.entries(added).map(([kind, heading]) => [heading, kind]));
    const ours = Object.keys(addedWords).flatMap(kind => added[kind] ?? []);
    const first = [accountColumn, ...["verdict", "flags"].flatMap(kind => added[kind] ?? [])];
    const order = [...new Set([...first, ...headings.filter(heading => !kinds.has(heading)), ...ours, ...headings])];
    const heads = order.map(heading => {
      const text = addedWords[kinds.get(heading) ?? ""] ?? (heading || `column ${headings.indexOf(heading) + 1}`);
      const onclick = () => this.change({ sort: heading, descending: heading === sort && !isDescending ? "true" : "" });
      const ariaSort = heading !== sort ? null : isDescending ? "descending" : "ascending";
      return element("th", { scope: "col", ariaSort }, element("button", { type: "button", className: "plain", onclick }, text));
    });
    const body = rows.map(({ cells, account }) =>
      order.map(heading => {
        const text = cells[headings.indexOf(heading)];
        const id = cells[headings.indexOf(added.accountID)];
        const content =
          heading === accountColumn && account ? profileLink(text || account, account, id) : shownCell(kinds.get(heading), text);
        return element("td", text.length > 40 ? { title: text } : {}, content);
      }),
    );
    const focused = [...part("rows").querySelectorAll("th button")].indexOf(document.activeElement ?? document.body);
    part("rows").replaceChildren(tableOf(heads, body));
    heads[focused]?.firstChild.focus({ preventScroll: true });
  }

  /** A filter for each own column with few values, and for each that the address names. @param {View} view @returns {void} */
  #showChoices({ flags, choices, headings, added, accountColumn }) {
    const [flag, cells] = [this.#address.get("flags") ?? "", this.#cells];
    const present = [...new Set([...Object.keys(flags), flag])].filter(Boolean).sort();
    if (this.#isNew("flags", present)) {
      select("flag").replaceChildren(new Option("Any", ""), ...present.map(name => new Option(flagWords[name] ?? name, name)));
    }
    select("flag").value = flag;

    const offered = new Map(choices.map(({ heading, values }) => [heading, values]));
    for (const [heading, value] of cells) offered.set(heading, [...new Set([...(offered.get(heading) ?? []), value])]);
    if (this.#isNew("choices", [...offered])) {
      const fields = [...offered].map(([heading, values], place) => {
        const options = values.map(value => new Option(value || "(empty)", `=${value}`));
        const field = element("select", { id: `choice-${place}`, name: heading }, new Option("Any", ""), ...options);
        field.addEventListener("change", () => this.#filterBy(heading, field.value ? field.value.slice(1) : undefined));
        return element("div", {}, element("label", { htmlFor: field.id }, heading || "(no heading)"), field);
      });
      part("choices").replaceChildren(part("choices").children[0], ...fields);
    }
    for (const [place, heading] of [...offered.keys()].entries())
      select(`choice-${place}`).value = cells.has(heading) ? `=${cells.get(heading)}` : "";

    const own = headings.filter(heading => heading && heading !== accountColumn && !Object.values(added).includes(heading));
    if (this.#isNew("by", own))
      select("by").replaceChildren(new Option("Choose a column", ""), ...own.map(heading => new Option(heading, heading)));
    part("counts").hidden = own.length === 0 || !added.verdict;
  }

  /** @param {string} heading @param {string} [value] @returns {void} */
  #filterBy(heading, value) {
    const cells = this.#cells;
    if (value === undefined) cells.delete(heading);
    else cells.set(heading, value);
    this.change({ cells: cells.size > 0 ? JSON.stringify(Object.fromEntries(cells)) : "" });
    this.#fillForm();
  }

  /** @param {View} view @param {string} by @returns {void} */
  #showGroups({ groups }, by) {
    select("by").value = by;
    if (!this.#isNew("groups", [groups, by])) return;
    const countOf = (/** @type {Group} */ { rows, byVerdict }, /** @type {string} */ verdict) =>
      verdict ? (byVerdict[verdict] ?? 0) : Object.values(byVerdict).reduce((rest, count) => rest - count, rows);
    const verdicts = Object.keys(verdictWords).filter(verdict => verdict === "dm" || groups.some(group => countOf(group, verdict) > 0));
    const heads = [by, "Rows", ...verdicts.map(verdict => verdictWords[verdict])].map(text => element("th", { scope: "col" }, text));
    const body = groups.map(group => {
      const onclick = () => {
        this.#filterBy(by, group.value);
        part("answers").scrollIntoView();
      };
      const name =
        group.value === undefined
          ? "All others"
          : element("button", { type: "button", className: "plain", onclick }, group.value || "(empty)");
      const cells = verdicts.map(verdict => {
        const count = countOf(group, verdict);
        return element("td", {}, number(count), element("small", {}, count > 0 ? ` (${Math.round((100 * count) / group.rows)}%)` : ""));
      });
      return [element("th", { scope: "row" }, name), element("td", {}, number(group.rows)), ...cells];
    });
    part("groups").replaceChildren(...(body.length > 0 ? [tableOf(heads, body)] : []));
  }

  /** A screen reader announces every assignment. @param {string} text @returns {void} */
  say(text) {
    if (part("found").textContent !== text) part("found").textContent = text;
  }
}

/** @param {HTMLElement} section @returns {void} */
export function enableAnswers(section) {
  const table = new AnswerTable(section.dataset.path ?? "");
  let timer = 0;
  input("search").addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(() => table.change({ q: input("search").value.trim() }), typingSeconds * 1000);
  });
  for (const [id, name] of Object.entries({ only: "only", flag: "flags", by: "by" })) {
    select(id).addEventListener("change", () => table.change({ [name]: select(id).value }));
  }
  input("changed").addEventListener("change", () => table.change({ changed: input("changed").checked ? "true" : "" }));
  part("filter").addEventListener("submit", event => event.preventDefault());
  part("clear").addEventListener("click", () => table.clear());
  part("earlier").addEventListener("click", () => table.turn(-1));
  part("later").addEventListener("click", () => table.turn(1));
  follow(
    () => table.update().then(() => table.isBehind && "behind"),
    text => table.say(text),
  );
}

// A dataset's answer table, with its filters and counts. The page's address holds the view, and the node does the work.

import { withoutAnchor } from "./anchor.js";
import { call, find, input, messageOf, Problem, part, queryText } from "./api.js";
import { element, number } from "./common.js";
import { keepFocusInSight } from "./live.js";
import { showMadeUpRows } from "./madeup.js";
import { endPreparing, showPreparing, whilePreparing } from "./preparing.js";
import { follow } from "./progress.js";
import { flagWords, senders, whyWords } from "./rows.js";
import { ShownRows } from "./table.js";
import { canWriteWords, counted, verdictWords } from "./words.js";

/**
 * @typedef {{ value?: string, rows: number, byVerdict: Record<string, number>, byCanWrite?: { yes: number, no: number } }} Group
 * @typedef {import("./rows.js").Table & { offset: number, matching: number, total: number, groups: Group[], choices: { heading: string, values: string[] }[],
 *   flags: Record<string, number>, leftOut?: Record<string, number>, outdatedSince?: string, groupTitles?: string[],
 *   byContact?: Record<string, number> }} View
 */

const pageRows = 25;
const typingSeconds = 0.25;
// The node needs more than a moment to go through so many rows, so the first ones are shown meanwhile.
const manyRows = 20_000;
const filters = ["only", "flags", "changed", "q", "cells", "via", "leftSince", "group"];
/** The parameters of the views “To write” and “Contacted”. “All” has none. The filters hold in all three. */
const views = ["worklist", "contacted"];
// Between two counts for a colleague's ticks, the page rests so many times as long as the last one took.
const restFactor = 10;
const leftOutWords = {
  contacted: "contacted",
  contactedElsewhere: "contacted in other datasets",
  doNotContact: "with “do not contact”",
  unknownWord: "with a word that may be a refusal (load the file again)",
  unconfirmed: "not confirmed yet",
  disputed: "on which volunteers disagree",
  demo: "with a made-up answer",
  doubtful: "that may name somebody else",
  conditional: "that may accept only the account that checked",
  repeated: "with the account of an earlier row",
};

/** The added columns by which the menu "Answer" filters a dataset with senders. */
const senderColumns = ["canWrite", "why"];
/** The choices of that menu that a work list can have. Any other one ends the work list. */
const writableAnswers = ["", "only=dm", "canWrite=yes", "why=open", "why=followsYou"];

/** @param {string} id @returns {HTMLSelectElement} */
const select = id => find(id, HTMLSelectElement);

/** @param {Map<string, string>} cells @returns {string} */
const cellsText = cells => (cells.size > 0 ? JSON.stringify(Object.fromEntries(cells)) : "");

/** @param {string} chosen A view, or "all". @returns {Record<string, string>} */
const parametersOf = chosen => Object.fromEntries(views.map(name => [name, name === chosen ? "true" : ""]));

/** The menu "Answer". A value names a parameter or an added column, and its text. @returns {HTMLElement[]} */
function answerOptions() {
  /** @type {(kind: string, words: Record<string, string>) => HTMLOptionElement[]} */
  const options = (kind, words) =>
    Object.entries(words).flatMap(([value, text]) => (value || kind === "canWrite" ? new Option(text, `${kind}=${value}`) : []));
  if (senders().length === 0) return options("only", verdictWords);
  return [...options("canWrite", canWriteWords), element("optgroup", { label: "Because" }, ...options("why", whyWords))];
}

class AnswerTable {
  #address = new URLSearchParams(location.search);
  #request = new AbortController();
  /** Readings that the reader waits for. An update must not push them aside. */
  #asked = 0;
  /** All readings that are under way. */
  #readings = 0;
  #restsUntil = 0;
  /** Whether the node has answered with an earlier state. */
  isBehind = false;
  /** How many matching rows come before those on the screen. */
  #offset = 0;
  /** The column that is counted by until the reader chooses one. */
  #usualGroups = "";
  /** What each part shows. Replacing one needlessly would take the focus and the selection. @type {Map<string, string>} */
  #shown = new Map();
  /** The headings of the added columns, by their plain names. @type {Record<string, string>} */
  #added = {};
  /** The time of the check from which the rows on the screen were chosen. @type {string | undefined} */
  #checkOfRows;
  #path;
  #rows;

  /** @param {string} path */
  constructor(path) {
    this.#path = path;
    this.#rows = new ShownRows(path, part("rows"), {
      onSort: (sort, isDescending) => this.change({ sort, descending: isDescending ? "true" : "" }),
      onSaved: () => this.#recount(),
    });
    if (String(this.#address) === "" && senders().length > 0) this.#address.set("worklist", "true");
    for (const name of views) if (this.#address.get(name) === "false") this.#address.delete(name);
    this.#fillForm();
  }

  /** A row stays on its page after a tick has moved it to another view, so that it can get a note, and the tick can be taken back. @returns {boolean} */
  get #showsTicked() {
    if (this.#address.has("contacted")) return this.#rows.hasUntouched;
    return this.#address.has("worklist") && this.#rows.hasDealtWith;
  }

  /** @returns {string} */
  get #chosenView() {
    return views.find(name => this.#address.has(name)) ?? "all";
  }

  /** An address may name a page by its number. The buttons name the row before it, in `after`. @returns {number} */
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
    if (query.has("q")) query.set("words", query.get("q") ?? "");
    for (const name of ["changed", "page", "after", "by", "q"]) query.delete(name);
    return query;
  }

  /** @returns {void} */
  #fillForm() {
    if (["only", "flags", "changed", "via"].some(name => this.#address.has(name))) part("more-filters").setAttribute("open", "");
    input("search").value = this.#address.get("q") ?? "";
    input("changed").checked = this.#address.has("changed");
    input(`view-${this.#chosenView}`).checked = true;
  }

  /** @param {Record<string, string>} values An empty one is removed. @returns {Promise<void>} */
  async change(values) {
    for (const [name, value] of Object.entries({ page: "", after: "", ...values })) {
      if (value) this.#address.set(name, value);
      else this.#address.delete(name);
    }
    input(`view-${this.#chosenView}`).checked = true;
    // With a sender, the bare address means the work list.
    const search = queryText(this.#address) || (senders().length > 0 ? "worklist=false" : "");
    history.replaceState(null, "", location.pathname + (search && `?${search}`) + location.hash);
    this.#asked++;
    part("rows").ariaBusy = "true";
    if (Number(part("state").dataset.rows) > manyRows) this.say("Going through the rows…");
    await this.#read().catch(error => error.name === "AbortError" || this.say(messageOf(error)));
    if (--this.#asked === 0) part("rows").ariaBusy = "false";
  }

  /** @param {Record<string, string>} [values] They take the place of all filters. @returns {Promise<void>} */
  async showOnly(values = {}) {
    // A view that cannot be read may have a wrong column in any place.
    const names = this.#rows.isDrawn ? filters : [...this.#address.keys()];
    const changing = this.change({ ...Object.fromEntries(names.map(name => [name, ""])), ...values });
    this.#fillForm();
    await changing;
  }

  /** @param {1 | -1} step @returns {Promise<void>} */
  async turn(step) {
    if (this.#asked > 0 || part(step === 1 ? "later" : "earlier").ariaDisabled === "true") return;
    const after = step === 1 ? this.#rows.numbers.at(-1) : await this.#numberAt(this.#offset - pageRows - 1);
    await this.change({ after: String(after ?? "") });
    part("rows").focus({ preventScroll: true });
    part("found").scrollIntoView();
  }

  /** The number of the matching row at this position. @param {number} position @returns {Promise<number | undefined>} */
  async #numberAt(position) {
    if (position < 0) return undefined;
    const query = new URLSearchParams([...this.#query, ["offset", String(position)], ["limit", "1"]]);
    return (await call("GET", `${this.#path}/view?${queryText(query)}`)).rows[0]?.number;
  }

  /** @param {string} choice A value of the menu "Answer". @returns {void} */
  filterByAnswer(choice) {
    const [kind, value] = choice.split("=");
    const cells = this.#cells;
    for (const column of senderColumns) cells.delete(this.#added[column]);
    if (senderColumns.includes(kind)) cells.set(this.#added[kind], value);
    const view = this.#chosenView === "worklist" && !writableAnswers.includes(choice) ? "all" : this.#chosenView;
    this.change({ cells: cellsText(cells), only: kind === "only" ? value : "", ...parametersOf(view) });
  }

  /** Counts again, because ticks and marks move rows between the views. @returns {Promise<void>} */
  async #recount() {
    if (this.#asked > 0 || !this.#rows.isDrawn) return;
    const start = performance.now();
    await this.#read(true).catch(error => error.name === "AbortError" || this.say(messageOf(error)));
    this.#restsUntil = performance.now() + restFactor * (performance.now() - start);
  }

  /** Shows what colleagues and volunteers have changed in the rows on the screen. @returns {Promise<void>} */
  async catchUp() {
    await this.#rows.readAgain();
    // Each count reads the whole table. Other people's ticks do not change which rows "All" has.
    if (this.#chosenView === "all" && Number(part("state").dataset.rows) > manyRows) return;
    if (this.#readings === 0 && performance.now() >= this.#restsUntil) await this.#recount();
  }

  /** @returns {Promise<void>} */
  async update() {
    // The reading that is under way may have begun before the change, so this one is to be repeated.
    if (this.#asked > 0) throw new DOMException("", "AbortError");
    const rows = Number(part("state").dataset.rows);
    if (this.#rows.isDrawn || rows <= manyRows) return this.#read();
    showPreparing(0);
    if ([...this.#address.keys()].every(name => name === "worklist")) await this.#showFirstRows(rows);
    else this.say(`Going through ${counted(rows, "row")}…`);
    await this.#read();
  }

  /** What needs no reading of the whole table. @param {number} total @returns {Promise<void>} */
  async #showFirstRows(total) {
    for (const name of views) part(`count-${name}`).textContent = "…";
    part("count-all").textContent = number(total);
    this.say(this.#chosenView === "all" ? `${counted(total, "row")}.` : `The first matches among ${counted(total, "row")}.`);
    const query = new URLSearchParams([...this.#query, ["glimpse", "true"]]);
    this.#showRows(await call("GET", `${this.#path}/view?${queryText(query)}`, { signal: this.#request.signal }), 0);
  }

  /** @param {boolean} [onlyCounts] Only the counts and the downloads are brought up to date. @returns {Promise<void>} */
  async #read(onlyCounts = false) {
    this.#request.abort();
    this.#request = new AbortController();
    const { signal } = this.#request;
    const query = this.#query;
    const hasFilters = filters.some(name => this.#address.has(name));
    const isFiltered = hasFilters || this.#chosenView !== "all";
    part("clear").hidden = this.#rows.isDrawn ? !hasFilters : [...this.#address.keys()].every(name => name === "worklist");
    const by = this.#address.get("by") ?? this.#usualGroups;
    if (by) query.set("by", by);
    if (this.#page > 1) query.set("offset", String((this.#page - 1) * pageRows));
    if (this.#address.has("after")) query.set("after", this.#address.get("after") ?? "");
    this.#readings++;
    await this.#rows.saving;
    const askedAt = performance.now();
    const reading = call("GET", `${this.#path}/view?${queryText(query)}`, { signal }).finally(() => this.#readings--);
    /** @type {View} */
    const view = await whilePreparing(this.#path, reading).catch(error => {
      if (error instanceof Problem && error.status === 409) this.#showNothing(askedAt);
      throw error;
    });
    const isWorkedOn = this.#asked === 0 && this.#showsTicked && this.#checkOfRows === part("state").dataset.checked;
    const keepsRows = onlyCounts || isWorkedOn;
    // Nobody has asked for other rows, so they wait until the note is written.
    const isHeldBack = !keepsRows && this.#asked === 0 && this.#rows.isBeingWrittenIn;
    this.#offset = view.offset;
    this.#added = view.added;
    this.isBehind = Boolean(view.outdatedSince) || isHeldBack;
    if (!keepsRows && !isHeldBack) {
      if (this.#page > 1 && view.offset >= view.matching) return this.change({});
      if (this.#asked > 0) withoutAnchor(() => this.#showRows(view, askedAt));
      else this.#updateRows(view, askedAt);
    }
    const showCounts = () => {
      showMadeUpRows(part("answers"), this.#path, view.flags.demo ?? 0);
      this.#showChoices(view);
      this.#showGroups(view, by);
      for (const [name, count] of Object.entries(view.byContact ?? {})) part(`count-${name}`).textContent = number(count);
      part("clear").hidden = !hasFilters;
      const hasMore = view.offset + pageRows < view.matching || !this.#rows.numbers.includes(view.rows.at(-1)?.number ?? -1);
      part("earlier").ariaDisabled = String(view.offset === 0);
      part("later").ariaDisabled = String(view.offset >= view.matching || !hasMore);
      this.#showDownloads(view, isFiltered);
      this.say(this.#summary(view, isFiltered));
    };
    keepFocusInSight(() => endPreparing(showCounts));
    const fewest = view.choices.toSorted((one, other) => one.values.length - other.values.length)[0]?.heading;
    const usual = view.added.groups ?? fewest;
    if (by || !usual || !view.added.verdict) return;
    this.#usualGroups = usual;
    await this.#read(keepsRows);
  }

  /** The rows of the view before must not pass for a view that the node refuses. @param {number} askedAt @returns {void} */
  #showNothing(askedAt) {
    this.#showRows({ headings: [], accountColumn: "", added: {}, rows: [] }, askedAt);
    this.#showDownloads({ matching: 0 }, true);
    part(`count-${this.#chosenView}`).textContent = "";
    for (const id of ["earlier", "later"]) part(id).ariaDisabled = "true";
  }

  /** The downloads of a filtered view, which must not be taken for the whole table. @param {Pick<View, "matching">} view @param {boolean} isFiltered @returns {void} */
  #showDownloads({ matching }, isFiltered) {
    for (const [format, label] of Object.entries({ xlsx: "Excel", csv: "CSV" })) {
      const link = part("answers").querySelector(`[data-format=${format}]`);
      if (!(link instanceof HTMLAnchorElement)) continue;
      link.hidden = !isFiltered || matching === 0;
      link.href = `${this.#path}/view?${queryText(new URLSearchParams([...this.#query, ["format", format]]))}`;
      link.download = `${part("answers").dataset.name}-filtered.${format}`;
      link.textContent = `Only the ${counted(matching, "filtered row")} (${label})`;
    }
  }

  /** @param {View} view @param {boolean} isFiltered @returns {string} */
  #summary({ offset, matching, total, rows, leftOut = {}, outdatedSince }, isFiltered) {
    const range = rows.length > 0 ? `These are ${number(offset + 1)} to ${number(offset + rows.length)}.` : "They are on earlier pages.";
    const all = counted(total, "row");
    const omitted = Object.entries(leftOutWords).flatMap(([kind, words]) => (leftOut[kind] ? `${number(leftOut[kind])} ${words}` : []));
    const sentences = [
      isFiltered ? `${number(matching)} of ${all} ${matching === 1 ? "matches" : "match"}.` : `${all}.`,
      (matching > pageRows || offset > 0) && !this.#showsTicked ? range : "",
      matching === 0 && part("state").dataset.waiting !== "0" ? "Some answers are still to come." : "",
      omitted.length > 0 ? `Left out: ${omitted.join(", ")}.` : "",
      outdatedSince ? `Counted and sorted at ${new Date(outdatedSince).toLocaleTimeString()}; each row shows its latest answer.` : "",
    ];
    return sentences.filter(Boolean).join(" ");
  }

  /** @param {string} name @param {unknown} contents @returns {boolean} */
  #isNew(name, contents) {
    const before = this.#shown.get(name);
    return before !== this.#shown.set(name, JSON.stringify(contents)).get(name);
  }

  /** Shows rows that nobody has asked for. One that stays only for the pointer goes with a later update. @param {View} view @param {number} askedAt @returns {void} */
  #updateRows(view, askedAt) {
    const table = this.#rows.withRowUnderPointer(view);
    if (table !== view) this.isBehind = true;
    this.#showRows(table, askedAt);
  }

  /** @param {import("./rows.js").Table} table @param {number} askedAt @returns {void} */
  #showRows(table, askedAt) {
    this.#checkOfRows = part("state").dataset.checked;
    const order = { sort: this.#address.get("sort"), isDescending: this.#address.has("descending") };
    this.#rows.show(table, askedAt, { ...order, isWorkList: this.#chosenView === "worklist" });
  }

  /** A filter for each own column with few values, and for each that the address names. @param {View} view @returns {void} */
  #showChoices({ flags, choices, headings, added, accountColumn, groupTitles = [] }) {
    const [flag, cells] = [this.#address.get("flags") ?? "", this.#cells];
    const present = [...new Set([...Object.keys(flags), flag])].filter(Boolean).sort();
    if (this.#isNew("flags", present)) {
      select("flag").replaceChildren(new Option("Any", ""), ...present.map(name => new Option(flagWords[name] ?? name, name)));
    }
    select("flag").value = flag;
    if (this.#isNew("senders", senders()))
      select("via").replaceChildren(new Option("Any", ""), ...senders().map(name => new Option(name, name)));
    select("via").value = this.#address.get("via") ?? "";
    const group = this.#address.get("group") ?? "";
    const titles = [...new Set([...groupTitles, group])].filter(Boolean);
    if (this.#isNew("titles", titles))
      select("in-group").replaceChildren(new Option("Any", ""), ...titles.map(title => new Option(title, title)));
    select("in-group").value = group;
    if (this.#isNew("group", group) && group) part("more-filters").setAttribute("open", "");
    part("group-filter").hidden = titles.length === 0;

    if (cells.size > 0 && this.#isNew("cells", [...cells])) part("more-filters").setAttribute("open", "");
    const answer = senderColumns.findLast(kind => cells.has(added[kind]));
    const only = this.#address.has("only") ? `only=${this.#address.get("only")}` : "";
    select("answer").value = answer ? `${answer}=${cells.get(added[answer])}` : only;
    if (answer) cells.delete(added[answer]);

    const offered = new Map(choices.map(({ heading, values }) => [heading, values]));
    for (const [heading, value] of cells) offered.set(heading, [...new Set([...(offered.get(heading) ?? []), value])]);
    if (this.#isNew("choices", [...offered])) {
      const fields = [...offered].map(([heading, values], place) => {
        const options = values.map(value => new Option(value || "(empty)", `=${value}`));
        const field = element("select", { id: `choice-${place}`, name: heading }, new Option("Any", ""), ...options);
        field.addEventListener("change", () => this.#filterBy(heading, field.value ? field.value.slice(1) : undefined));
        return element("div", {}, element("label", { htmlFor: field.id }, heading || "(no heading)"), field);
      });
      part("choices").replaceChildren(...fields);
    }
    for (const [place, heading] of [...offered.keys()].entries())
      select(`choice-${place}`).value = cells.has(heading) ? `=${cells.get(heading)}` : "";

    const own = headings.filter(heading => heading && heading !== accountColumn && !Object.values(added).includes(heading));
    const groupings = [...(added.groups ? [["Group", added.groups]] : []), ...own.map(heading => [heading, heading])];
    if (this.#isNew("by", groupings))
      select("by").replaceChildren(new Option("Choose a column", ""), ...groupings.map(([label, heading]) => new Option(label, heading)));
    part("counts").hidden = groupings.length === 0 || !added.verdict;
  }

  /** @param {string} heading @param {string} [value] @returns {void} */
  #filterBy(heading, value) {
    const cells = this.#cells;
    if (value === undefined) cells.delete(heading);
    else cells.set(heading, value);
    this.change({ cells: cellsText(cells) });
  }

  /** @param {View} view @param {string} by @returns {void} */
  #showGroups({ groups, added }, by) {
    select("by").value = by;
    if (!this.#isNew("groups", [groups, by, added.canWrite])) return;
    const words = added.canWrite ? canWriteWords : verdictWords;
    /** @type {(group: Group, answer: string) => number} */
    const countOf = ({ rows, byVerdict, byCanWrite }, answer) => {
      /** @type {Record<string, number>} */
      const counts = (added.canWrite ? byCanWrite : byVerdict) ?? {};
      return answer ? (counts[answer] ?? 0) : Object.values(counts).reduce((rest, count) => rest - count, rows);
    };
    const answers = Object.keys(words).filter((answer, place) => place === 0 || groups.some(group => countOf(group, answer) > 0));
    const isByGroup = by === added.groups;
    part("overlap").hidden = !isByGroup;
    const heads = [isByGroup ? "Group" : by, "Rows", ...answers.map(answer => words[answer])].map(text =>
      element("th", { scope: "col" }, text),
    );
    const body = groups.map(group => {
      const onclick = () => {
        if (isByGroup && group.value) this.change({ group: group.value });
        else this.#filterBy(by, group.value);
        part("answers").scrollIntoView();
      };
      const name =
        group.value === undefined
          ? "All others"
          : element(
              "button",
              { type: "button", className: "plain", dir: "auto", onclick },
              group.value || (isByGroup ? "(in no group)" : "(empty)"),
            );
      const cells = answers.map(answer => {
        const count = countOf(group, answer);
        return element("td", {}, number(count), element("small", {}, count > 0 ? ` (${Math.round((100 * count) / group.rows)}%)` : ""));
      });
      return element("tr", {}, element("th", { scope: "row" }, name), element("td", {}, number(group.rows)), ...cells);
    });
    const table = element("table", {}, element("thead", {}, element("tr", {}, ...heads)), element("tbody", {}, ...body));
    part("groups").replaceChildren(...(body.length > 0 ? [table] : []));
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
  for (const [id, name] of Object.entries({ flag: "flags", via: "via", "in-group": "group", by: "by" })) {
    select(id).addEventListener("change", () => table.change({ [name]: select(id).value }));
  }
  select("answer").append(new Option("Any", ""), ...answerOptions());
  select("answer").addEventListener("change", () => table.filterByAnswer(select("answer").value));
  input("changed").addEventListener("change", () => table.change({ changed: input("changed").checked ? "true" : "" }));
  // A click on the present view chooses its rows anew.
  for (const name of [...views, "all"]) input(`view-${name}`).addEventListener("click", () => table.change(parametersOf(name)));
  part("filter").addEventListener("submit", event => event.preventDefault());
  part("clear").addEventListener("click", () => table.showOnly());
  part("head").addEventListener("click", event => {
    const link = event.target instanceof Element ? event.target.closest("a[href^='?']") : null;
    if (!(link instanceof HTMLAnchorElement) || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    part("tab-people").click();
    table.showOnly({ ...parametersOf("all"), ...Object.fromEntries(new URL(link.href).searchParams) });
  });
  document.addEventListener("refreshed", () => table.catchUp());
  part("earlier").addEventListener("click", () => table.turn(-1).catch(error => table.say(messageOf(error))));
  part("later").addEventListener("click", () => table.turn(1));
  follow(
    () => table.update().then(() => table.isBehind && "behind"),
    text => table.say(text),
  );
}

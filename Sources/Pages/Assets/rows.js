// Draws the rows of an answer table for people: who it is, the answer, the tick and the note, and then the columns that say something.

import { element, number } from "./common.js";
import { canWriteWords, flagWords, outsideLink, profileLink, verdictWords, whyWords } from "./words.js";

/**
 * @typedef {{ headings: string[], accountColumn: string, added: Record<string, string>, rows: { cells: string[], account?: string }[] }} Table
 * @typedef {{ account?: string, cells: Map<string, string>, added: Record<string, string | undefined> }} Row
 * `cells` go by their headings, and `added` has dmcheck's by their plain names.
 * @typedef {{ label: string, heading?: string, className?: string, content: (row: Row) => (Node | string)[] }} Column
 * The rows can be sorted by a column that has a `heading`.
 * @typedef {{ sort: string | null, isDescending: boolean, onSort: (heading: string) => void }} Order
 */

/** The added columns that stand after the owner's, in this order. @type {Record<string, string>} */
const laterColumns = {
  via: "Write as",
  followsYou: "Follows you",
  youFollow: "You follow",
  followersCount: "Followers",
  followingsCount: "Follows",
  postsCount: "Posts",
  createdAt: "Joined",
  followings: "Follows read",
  followers: "Followers read",
  previousVerdict: "Earlier answer",
  changedAt: "Changed (UTC)",
  checkedAt: "Checked (UTC)",
};
/** Where there are senders, the reason for the answer says as much. */
const flagsInReason = ["followingOnly", "optedOut"];
/** A longer cell is cut, and shown whole under the pointer. */
const longCell = 40;

/** @param {HTMLElement[]} heads @param {HTMLElement[][]} rows @returns {HTMLTableElement} */
export const tableOf = (heads, rows) =>
  element(
    "table",
    {},
    element("thead", {}, element("tr", {}, ...heads)),
    element("tbody", {}, ...rows.map(cells => element("tr", {}, ...cells))),
  );

/** @param {string} text @param {boolean} isGood @returns {HTMLElement} */
const pill = (text, isGood) => element("span", { className: isGood ? "pill good" : "pill" }, text);

/** A line below a cell's first, if there is a text. @param {string | undefined} text @param {string} [className] @returns {HTMLElement[]} */
const line = (text, className = "") => (text ? [element("small", { className, title: text.length > longCell ? text : "" }, text)] : []);

/** @param {string} kind The plain name of an added column. @param {string} text @returns {string} */
function inWords(kind, text) {
  if (!text) return text;
  if (kind === "previousVerdict") return verdictWords[text] ?? text;
  if (kind.endsWith("At")) return text.slice(0, kind === "createdAt" ? 10 : 16).replace("T", " ");
  return /^\d+$/.test(text) ? number(Number(text)) : text;
}

/** @param {Row} row @param {string} written The owner's cell. @returns {(Node | string)[]} */
function accountCell({ account, added: { accountID, currentName = "", displayName, bio, flags = "" } }, written) {
  if (!account) return [written];
  const hasOtherName = currentName && (flags.split(" ").includes("renamed") || !written.toLowerCase().includes(currentName));
  return [
    profileLink(written || account, account, accountID),
    ...line(hasOtherName ? `now ${currentName}` : ""),
    ...line(displayName, "name"),
    ...line(bio, "bio"),
    // Bluesky has no such address. The profile has the button there.
    ...(/^\d+$/.test(accountID ?? "") ? [outsideLink("New conversation", `https://x.com/messages/compose?recipient_id=${accountID}`)] : []),
  ];
}

/** @param {Row} row @returns {(Node | string)[]} */
function answerCell({ account, added: { canWrite, why, verdict } }) {
  if (canWrite === undefined) return verdict ? [pill(verdictWords[verdict] ?? verdict, verdict === "dm")] : [];
  if (!account) return [];
  const reason = why ? (whyWords[why] ?? why) : verdict && `For a stranger: ${(verdictWords[verdict] ?? verdict).toLowerCase()}`;
  return [pill(canWriteWords[canWrite], canWrite === "yes"), ...line(reason)];
}

/** @param {Row} row @returns {string} */
const remarks = ({ added: { flags = "", canWrite, why } }) =>
  flags
    .split(" ")
    .filter(flag => canWrite === undefined || !why || !flagsInReason.includes(flag))
    .map(flag => flagWords[flag] ?? flag)
    .join(", ");

/** Whether a cell is empty, or only repeats the account of its row. @param {string} text @param {Row} row @returns {boolean} */
const saysNothing = (text, { account, added }) => ["", account, added.accountID].includes(text.trim().replace(/^@/, "").toLowerCase());

/** @param {Table} table @param {Row[]} rows @param {import("./notes.js").Notes} notes @param {boolean} hasSeveralSenders @returns {Column[]} */
function columnsOf({ headings, accountColumn, added }, rows, notes, hasSeveralSenders) {
  /** @type {(label: string, heading: string, text: (row: Row) => string, className?: string) => Column[]} */
  const unlessEmpty = (label, heading, text, className = "other") =>
    rows.some(row => !saysNothing(text(row), row)) ? [{ label, heading, className, content: row => [text(row)] }] : [];
  /** @type {(label: string, kind: string, control: (id: string, name: string, value: string) => HTMLElement) => Column} */
  const noteColumn = (label, kind, control) => ({
    label,
    heading: added[kind],
    className: kind === "note" ? "own-note" : "contacted",
    content: ({ account = "", added: { accountID, [kind]: value = "" } }) => (accountID ? [control(accountID, account, value)] : []),
  });
  const labelOf = (/** @type {string} */ heading) => heading || `column ${headings.indexOf(heading) + 1}`;
  const own = headings.filter(heading => heading !== accountColumn && !Object.values(added).includes(heading));
  const later = Object.keys(laterColumns).filter(kind => kind !== "via" || hasSeveralSenders);
  const content = (/** @type {Row} */ row) => accountCell(row, row.cells.get(accountColumn) ?? "");
  return [
    { label: labelOf(accountColumn), heading: accountColumn, className: "account", content },
    ...(added.verdict ? [{ label: "Answer", heading: added.canWrite ?? added.verdict, className: "answer", content: answerCell }] : []),
    ...unlessEmpty("Remarks", added.flags, remarks, "remarks"),
    ...(rows.some(row => row.added.accountID)
      ? [noteColumn("Contacted", "contactedAt", notes.tick.bind(notes)), noteColumn("Note", "note", notes.field.bind(notes))]
      : []),
    ...own.flatMap(heading => unlessEmpty(labelOf(heading), heading, row => row.cells.get(heading) ?? "")),
    ...later.flatMap(kind => unlessEmpty(laterColumns[kind], added[kind], row => inWords(kind, row.added[kind] ?? ""))),
  ];
}

/** What tells a link, a button or a field of the table from the others. @param {Element} control @returns {string | null} */
const keyOf = control => control.getAttribute("name") ?? control.getAttribute("href");

/**
 * Replaces the table in `place`. The focus stays with its account or its heading.
 * @param {HTMLElement} place @param {Table} table @param {Order} order @param {import("./notes.js").Notes} notes
 * @param {boolean} hasSeveralSenders
 * @returns {void}
 */
export function showRows(place, table, { sort, isDescending, onSort }, notes, hasSeveralSenders) {
  const rows = table.rows.map(({ account, cells: texts }) => {
    const cells = new Map(table.headings.map((heading, column) => [heading, texts[column]]));
    return { account, cells, added: Object.fromEntries(Object.entries(table.added).map(([kind, heading]) => [kind, cells.get(heading)])) };
  });
  const columns = columnsOf(table, rows, notes, hasSeveralSenders);
  const heads = columns.map(({ label, heading }) => {
    if (heading === undefined) return element("th", { scope: "col" }, label);
    const ariaSort = heading !== sort ? null : isDescending ? "descending" : "ascending";
    const button = element(
      "button",
      { type: "button", className: "plain", name: `sort ${heading}`, onclick: () => onSort(heading) },
      label,
    );
    return element("th", { scope: "col", ariaSort }, button);
  });
  const body = rows.map(row =>
    columns.map(({ label, className, content }) => {
      const cell = element("td", { className }, ...content(row).filter(Boolean));
      // A phone shows the label before the cell.
      cell.dataset.label = label;
      if (className === "other" && cell.textContent.length > longCell) cell.title = cell.textContent;
      return cell;
    }),
  );
  const focused = document.activeElement && place.contains(document.activeElement) && keyOf(document.activeElement);
  place.replaceChildren(...(rows.length > 0 ? [tableOf(heads, body)] : []));
  if (!focused) return;
  const same = [...place.querySelectorAll("[name], a")].find(control => keyOf(control) === focused);
  (same instanceof HTMLElement ? same : place).focus({ preventScroll: true });
}

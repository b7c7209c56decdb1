// The columns of an answer table for people: who it is, the answer, the tick and the note, and then those that say something.

import { part } from "./api.js";
import { element, number } from "./common.js";
import { canWriteWords, handle, outsideLink, profileLink, verdictWords } from "./words.js";

/**
 * @typedef {import("./notes.js").Notes} Notes
 * @typedef {{ number: number, account?: string, contact?: import("./notes.js").Contact }} RowFacts
 * @typedef {{ headings: string[], accountColumn: string, added: Record<string, string>, rows: (RowFacts & { cells: string[] })[] }} Table
 * @typedef {RowFacts & { cells: Map<string, string>, added: Record<string, string | undefined> }} Row
 * `cells` go by their headings, and `added` has dmcheck's by their plain names.
 * @typedef {{ key: string, label: string, heading?: string, hasCounts?: boolean, className: string, content: (row: Row) => (Node | string)[] }} Column
 * The rows can be sorted by a column that has a `heading`. Counts are sorted largest first.
 */

/** @type {Record<string, string>} */
export const whyWords = {
  open: "Open to anybody",
  followsYou: "Follows you",
  doNotContact: "Do not contact",
  notFollowing: "Only if they follow you",
  closed: "Accepts no messages",
  blocked: "Blocked, by you or by them",
  gone: "The account is gone",
  optedOut: "Hidden from logged-out visitors",
  self: "This is you",
  "": "No answer",
};

/** @type {Record<string, string>} */
export const flagWords = {
  invalid: "not an account",
  notChecked: "not checked yet",
  failed: "the check failed",
  renamed: "has a new name",
  protected: "not public",
  suspended: "suspended",
  nonexistent: "not found",
  followingOnly: "only from people they follow",
  conditional: "may accept only the account that checked",
  unconfirmed: "waits for a second volunteer",
  disputed: "volunteers disagree",
  optedOut: "hidden from logged-out visitors",
  listSkipped: "list too long, skipped",
  listShort: "list incomplete",
  demo: "made up for a demonstration",
  new: "new in the group",
  left: "has left the group",
  added: "added by hand",
  doubtful: "may not be meant as an account",
  contactedElsewhere: "contacted in another dataset",
  doNotContact: "do not contact",
};

/** The added columns that stand after the owner's, in this order. @type {Record<string, string>} */
const laterColumns = {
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
  joinedAt: "New on (UTC)",
  leftAt: "Left on (UTC)",
  checkedAt: "Checked (UTC)",
};
/** Where there are senders, the reason for the answer says as much. */
const flagsInReason = ["followingOnly", "optedOut"];
/** The cells of the ticks say as much. */
const flagsInTicks = ["contactedElsewhere", "doNotContact"];
/** A longer cell is cut, and shown whole under the pointer. */
export const longCell = 40;

/** The dataset's senders, by their present names. @returns {string[]} */
export const senders = () => (part("state").dataset.senders ?? "").split(" ").filter(Boolean);

/** @param {Table} table @returns {Row[]} */
export const rowsOf = table =>
  table.rows.map(row => {
    const cells = new Map(table.headings.map((heading, column) => [heading, row.cells[column]]));
    return { ...row, cells, added: Object.fromEntries(Object.entries(table.added).map(([kind, heading]) => [kind, cells.get(heading)])) };
  });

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
  const link = profileLink("", account, accountID);
  link.append(...handle(written || account));
  return [
    link,
    ...(hasOtherName ? [element("small", {}, "now ", ...handle(currentName))] : []),
    ...line(displayName, "name"),
    ...line(bio, "bio"),
    // Bluesky has no such address. The profile has the button there.
    ...(/^\d+$/.test(accountID ?? "") ? [outsideLink("New conversation", `https://x.com/messages/compose?recipient_id=${accountID}`)] : []),
  ];
}

/** @param {Row} row @param {Notes} notes @returns {(Node | string)[]} */
function answerCell({ account, added: { accountID = "", canWrite, why, via, verdict, flags = "" } }, notes) {
  if (!account) return [];
  if (notes.isTicked(accountID, "doNotContact")) return [element("span", { className: "pill bad" }, whyWords.doNotContact)];
  // A dataset has senders only on Bluesky.
  const isOnX = !/\.|^id:did:/.test(account);
  if (canWrite === undefined || isOnX) {
    const isConditional = flags.split(" ").includes("conditional");
    const doubt = isConditional ? "From the account that checked, which they follow or which is verified. Others may be refused." : "";
    return verdict ? [pill(verdictWords[verdict] ?? verdict, verdict === "dm"), ...line(doubt)] : [];
  }
  const reason = why ? (whyWords[why] ?? why) : verdict && `For a stranger: ${(verdictWords[verdict] ?? verdict).toLowerCase()}`;
  const names = via && senders().length > 1 ? via.split(" ").flatMap((name, place) => [place === 0 ? "As " : " or ", ...handle(name)]) : [];
  return [
    pill(canWriteWords[canWrite], canWrite === "yes"),
    ...(names.length > 0 ? [element("small", { className: "via" }, ...names)] : []),
    ...line(reason),
  ];
}

/** @param {Row} row @returns {string} */
const remarks = ({ added: { flags = "", canWrite, why } }) =>
  flags
    .split(" ")
    .filter(flag => flag !== "conditional" && !flagsInTicks.includes(flag))
    .filter(flag => canWrite === undefined || !why || !flagsInReason.includes(flag))
    .map(flag => flagWords[flag] ?? flag)
    .join(", ");

/** Whether a cell is empty, or only repeats the account of its row. @param {string} text @param {Row} row @returns {boolean} */
const saysNothing = (text, { account, added }) => ["", account, added.accountID].includes(text.trim().replace(/^@/, "").toLowerCase());

/** @param {Table} table @param {Row[]} rows @param {Notes} notes @returns {Column[]} */
export function columnsOf({ headings, accountColumn, added }, rows, notes) {
  /** @type {(key: string, label: string, heading: string, text: (row: Row) => string, className?: string) => Column[]} */
  const unlessEmpty = (key, label, heading, text, className = "other") => {
    if (rows.every(row => saysNothing(text(row), row))) return [];
    const hasCounts = rows.every(row => /^\d*$/.test(row.cells.get(heading) ?? ""));
    return [{ key, label, heading, hasCounts, className, content: row => [text(row)] }];
  };
  /** @type {(key: string, label: string, heading: string | undefined, cell: (id: string, account: string) => HTMLElement[]) => Column} */
  const noteColumn = (key, label, heading, cell) => ({
    key,
    label,
    heading,
    className: key,
    // A row without an id keeps the cells of its file until it has one.
    content: ({ account = "", added: { accountID }, cells }) =>
      accountID ? cell.call(notes, accountID, account) : line(heading && cells.get(heading)),
  });
  const noteColumns = [
    noteColumn("contacted", "Contacted", added.contactedAt, notes.tickCell),
    noteColumn("own-note", "Note", added.note, notes.noteCell),
    noteColumn("never", "Do not contact", undefined, notes.markCell),
  ];
  const labelOf = (/** @type {string} */ heading) => heading || `column ${headings.indexOf(heading) + 1}`;
  const own = headings.filter(heading => heading !== accountColumn && !Object.values(added).includes(heading));
  const account = (/** @type {Row} */ row) => accountCell(row, row.cells.get(accountColumn) ?? "");
  const answer = (/** @type {Row} */ row) => answerCell(row, notes);
  return [
    { key: "account", label: labelOf(accountColumn), heading: accountColumn, className: "account", content: account },
    ...(added.verdict
      ? [{ key: "answer", label: "Answer", heading: added.canWrite ?? added.verdict, className: "answer", content: answer }]
      : []),
    ...unlessEmpty("remarks", "Remarks", added.flags, remarks, "remarks"),
    ...(rows.some(row => row.added.accountID || row.added.contactedAt || row.added.note) ? noteColumns : []),
    ...unlessEmpty("groups", "Groups", added.groups, row => row.added.groups ?? "", "other groups"),
    ...own.flatMap((heading, place) => unlessEmpty(`own${place}`, labelOf(heading), heading, row => row.cells.get(heading) ?? "")),
    ...Object.entries(laterColumns).flatMap(([kind, label]) =>
      unlessEmpty(kind, label, added[kind], row => inWords(kind, row.added[kind] ?? "")),
    ),
  ];
}

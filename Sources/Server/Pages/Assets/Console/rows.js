// The columns of an answer table for people: who it is, the answer, the button, the tick and the note, and then the further ones.

import { part } from "./api.js";
import { element, number } from "./common.js";
import { canWriteWords, handle, outsideLink, profileLink, verdictWords } from "./words.js";

/**
 * @typedef {import("./notes.js").Notes} Notes
 * @typedef {import("./ticks.js").Ticks} Ticks
 * @typedef {{ number: number, account?: string, unknownWord?: boolean, contact?: import("./contacts.js").Contact }} RowFacts
 * @typedef {{ headings: string[], accountColumn: string, added: Record<string, string>, rows: (RowFacts & { cells: string[] })[] }} Table
 * @typedef {RowFacts & { cells: Map<string, string>, added: Record<string, string | undefined> }} Row
 * `cells` go by their headings, and `added` has dmcheck's by their plain names.
 * @typedef {{ key: string, label: string, heading?: string, hasCounts?: boolean, isOwn?: boolean, className: string, content: (row: Row) => (Node | string)[] }} Column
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
  doubtful: "may be the wrong account",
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
/** A longer cell may be cut, so it is shown whole under the pointer. */
const longCell = 20;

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
const line = (text, className = "") =>
  text ? [element("small", { className, dir: "auto", title: text.length > longCell ? text : "" }, text)] : [];

/** @param {string} kind The plain name of an added column. @param {string} text @returns {string} */
function inWords(kind, text) {
  if (!text) return text;
  if (kind === "previousVerdict") return verdictWords[text] ?? text;
  if (kind.endsWith("At")) return text.slice(0, kind === "createdAt" ? 10 : 16).replace("T", " ");
  return /^\d+$/.test(text) ? number(Number(text)) : text;
}

/** Whether the person has refused, or a work list leaves the row out as a possible refusal. @param {Row} row @param {Ticks} ticks @returns {boolean} */
const mayHaveRefused = ({ added: { accountID = "" }, unknownWord }, ticks) =>
  ticks.isTicked(accountID, "doNotContact") || unknownWord === true;

/** Whether the answer is that the reader's message is accepted. @param {Row} row @returns {boolean} */
const accepts = ({ added: { canWrite, verdict } }) => (canWrite ? canWrite === "yes" : verdict === "dm");

/** @param {Row} row @returns {boolean} */
const isDoubtful = ({ added: { flags = "" } }) => flags.split(" ").includes("doubtful");

/** @param {Row} row @param {string} written The owner's cell. @param {HTMLElement[]} answer Follows the name. @param {Ticks} ticks @returns {(Node | string)[]} */
function accountCell(row, written, answer, ticks) {
  const { account } = row;
  const { accountID = "", currentName = "", displayName, bio, flags = "" } = row.added;
  if (!account) return [element("bdi", {}, written), " ", ...answer];
  const hasOtherName = currentName && (flags.split(" ").includes("renamed") || !written.toLowerCase().includes(currentName));
  const link = profileLink("", account, accountID);
  link.append(...handle(written || account));
  // Bluesky has no such address. The profile has the button there.
  const hasConversation = /^\d+$/.test(accountID) && !mayHaveRefused(row, ticks);
  return [
    link,
    ...(hasOtherName ? [element("small", { className: "now" }, "now ", ...handle(currentName))] : []),
    ...line(displayName, "name"),
    ...answer,
    ...line(bio, "bio"),
    ...(hasConversation ? [outsideLink("New conversation", `https://x.com/messages/compose?recipient_id=${accountID}`)] : []),
  ];
}

/** @param {Row} row @param {Ticks} ticks @returns {HTMLElement[]} */
function answerCell({ account, added: { accountID = "", canWrite, why, via, verdict, flags = "" } }, ticks) {
  if (!account) return [];
  if (ticks.isTicked(accountID, "doNotContact")) return [element("span", { className: "pill bad" }, whyWords.doNotContact)];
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

/** What a row with a verdict still lacks. @param {Row} row @returns {string} */
function missingParts({ added: { canWrite, why, followings, followers } }) {
  const parts = [
    canWrite === "" && !why && "follows and blocks with you",
    followings === "" && "whom they follow",
    followers === "" && "their followers",
  ];
  return parts.filter(Boolean).join(" and ") || "a newer answer";
}

/** The flags about gaps do not say which question is open, so beside a verdict they would seem to deny it. @type {Record<string, string>} */
const gapWords = { notChecked: "still to read", failed: "could not read" };

/** @param {Row} row @returns {string} */
function remarks(row) {
  const { flags = "", canWrite, why, verdict } = row.added;
  return flags
    .split(" ")
    .filter(flag => flag !== "conditional" && !flagsInTicks.includes(flag))
    .filter(flag => canWrite === undefined || !why || !flagsInReason.includes(flag))
    .map(flag => (verdict && flag in gapWords ? `${gapWords[flag]}: ${missingParts(row)}` : (flagWords[flag] ?? flag)))
    .join(", ");
}

/** Whether a cell is empty, or only repeats the account of its row. @param {string} text @param {Row} row @returns {boolean} */
const saysNothing = (text, { account, added }) => ["", account, added.accountID].includes(text.trim().replace(/^@/, "").toLowerCase());

/**
 * Whether the reader's message may be accepted. `Tests/Fixtures/Rules/answers.json` holds this to `Reach.swift`.
 * @param {Pick<Row, "added">} row @returns {boolean}
 */
export function mayAccept({ added: { accountID = "", canWrite, why = "", verdict = "", flags = "" } }) {
  if (canWrite) return canWrite === "yes";
  const words = [verdict, why, ...flags.split(" ")];
  if (["suspended", "nonexistent", "optedOut", "self"].some(word => words.includes(word))) return false;
  // A verdict is for a stranger. Only Bluesky says whether its "no" holds for everybody.
  return verdict !== "non_dm" || !accountID.startsWith("did:") || words.includes("followingOnly");
}

/** @param {Table} table @param {string} heading @returns {string} */
const labelOf = ({ headings }, heading) => heading || `column ${headings.indexOf(heading) + 1}`;

/**
 * The columns that are always shown. In a work list the answer goes without saying, so it has no column, and only its reason is given.
 * @param {Table} table @param {Row[]} rows @param {Ticks} ticks @param {Notes} notes @param {boolean} isWorkList @returns {Column[]}
 */
export function mainColumns(table, rows, ticks, notes, isWorkList) {
  const { accountColumn, added } = table;
  /** @type {(key: string, label: string, heading: string | undefined, content: Column["content"]) => Column} */
  const column = (key, label, heading, content) => ({ key, label, heading, className: key, content });
  /**
   * A row without an id keeps the cells of its file until it has one.
   * @type {(key: string, label: string, heading: string | undefined, cell: (id: string, account: string, row: Row) => HTMLElement[]) => Column}
   */
  const contactColumn = (key, label, heading, cell) =>
    column(key, label, heading, row =>
      row.added.accountID ? cell(row.added.accountID, row.account ?? "", row) : line(heading && row.cells.get(heading)),
    );
  const contactColumns = [
    contactColumn("write", "Message", undefined, (id, account, row) =>
      ticks.writeCell(id, account, mayAccept(row) && !mayHaveRefused(row, ticks) && !isDoubtful(row), accepts(row)),
    ),
    contactColumn("contacted", "Contacted", added.contactedAt, (id, account) => ticks.tickCell(id, account)),
    contactColumn("own-note", "Note", added.note, (id, account) => notes.noteCell(id, account)),
    contactColumn("never", "Do not contact", undefined, (id, account) => ticks.markCell(id, account)),
  ];
  const answerOf = (/** @type {Row} */ row) => [...answerCell(row, ticks), ...line(remarks(row), "remarks")];
  const reasonOf = (/** @type {Row} */ row) =>
    isWorkList ? [element("span", { className: "answer" }, ...answerOf(row).filter(part => !part.matches(".pill.good")))] : [];
  const answer = column("answer", added.verdict ? "Answer" : "Remarks", added.canWrite ?? added.verdict ?? added.flags, answerOf);
  return [
    column("account", labelOf(table, accountColumn), accountColumn, row =>
      accountCell(row, row.cells.get(accountColumn) ?? "", reasonOf(row), ticks),
    ),
    ...(!isWorkList && (added.verdict || rows.some(remarks)) ? [answer] : []),
    ...(rows.some(row => row.added.accountID || row.added.contactedAt || row.added.note) ? contactColumns : []),
  ];
}

/** The other columns that say something about these rows. @param {Table} table @param {Row[]} rows @returns {Column[]} */
export function furtherColumns(table, rows) {
  const { headings, accountColumn, added } = table;
  /** @type {(key: string, label: string, heading: string, text: (row: Row) => string) => Column[]} */
  const unlessEmpty = (key, label, heading, text) => {
    if (rows.every(row => saysNothing(text(row), row))) return [];
    const hasCounts = rows.every(row => /^\d*$/.test(row.cells.get(heading) ?? ""));
    const content = (/** @type {Row} */ row) => [
      text(row) && element("span", { dir: "auto", title: text(row).length > longCell ? text(row) : "" }, text(row)),
    ];
    return [{ key, label, heading, hasCounts, isOwn: !(key in laterColumns), className: `other ${key}`, content }];
  };
  const own = headings.filter(heading => heading !== accountColumn && !Object.values(added).includes(heading));
  return [
    ...unlessEmpty("groups", "Groups", added.groups, row => row.added.groups ?? ""),
    ...own.flatMap((heading, place) => unlessEmpty(`own${place}`, labelOf(table, heading), heading, row => row.cells.get(heading) ?? "")),
    ...Object.entries(laterColumns).flatMap(([kind, label]) =>
      unlessEmpty(kind, label, added[kind], row => inWords(kind, row.added[kind] ?? "")),
    ),
  ];
}

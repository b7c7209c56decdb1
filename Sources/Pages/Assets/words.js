// Plain words for verdicts and flags, and the addresses of profiles. `PlainWords.swift` has the same words for verdicts.

/** @type {Record<string, string>} */
export const verdictWords = {
  dm: "Accepts messages",
  non_dm: "Does not accept",
  protected: "Not public",
  suspended: "Suspended",
  nonexistent: "Not found",
  unknown: "Unclear",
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
  conditional: "depends on who asks",
  unconfirmed: "waits for a second volunteer",
  disputed: "volunteers disagree",
  optedOut: "hidden from logged-out visitors",
  listSkipped: "list too long, skipped",
  listShort: "list incomplete",
  demo: "made up for a demonstration",
};

/**
 * The address of an account's page. An id is preferred, because a name can pass to somebody else.
 * @param {string} name A name, or `id:ID`.
 * @param {string} [id]
 * @returns {string}
 */
export function profileAddress(name, id) {
  const known = id || (name.startsWith("id:") ? name.slice(3) : "");
  const escaped = encodeURIComponent(known || name).replaceAll("%3A", ":");
  if (known ? known.startsWith("did:") : name.includes(".")) return `https://bsky.app/profile/${escaped}`;
  return `https://x.com/${known ? "i/user/" : ""}${escaped}`;
}

/** @param {string} text @param {string} name @param {string} [id] @returns {HTMLAnchorElement} */
export const profileLink = (text, name, id) =>
  Object.assign(document.createElement("a"), { textContent: text, href: profileAddress(name, id), target: "_blank", rel: "noreferrer" });

/** @param {number} count @param {string} one @param {string} [many] @returns {string} */
export const counted = (count, one, many = `${one}s`) => `${count.toLocaleString("en")} ${count === 1 ? one : many}`;

// Plain words for answers, and the addresses of profiles. `PlainWords.swift` has the same words for verdicts.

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
export const canWriteWords = { yes: "You can write", no: "You cannot write", "": "Not known" };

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

/** @param {string} textContent @param {string} href @returns {HTMLAnchorElement} */
export const outsideLink = (textContent, href) =>
  Object.assign(document.createElement("a"), { textContent, href, target: "_blank", rel: "noreferrer" });

/** @param {string} text @param {string} name @param {string} [id] @returns {HTMLAnchorElement} */
export const profileLink = (text, name, id) => outsideLink(text, profileAddress(name, id));

/** An account's name, which breaks only after a dot. `HTML.swift` does the same. @param {string} name @returns {HTMLElement[]} */
export const handle = name =>
  name
    .split(/(?<=\.)/)
    .flatMap(textContent => [
      document.createElement("wbr"),
      Object.assign(document.createElement("span"), { textContent, className: "unbroken", translate: false }),
    ])
    .slice(1);

/** @param {number} count @param {string} one @param {string} [many] @returns {string} */
export const counted = (count, one, many = `${one}s`) => `${count.toLocaleString("en")} ${count === 1 ? one : many}`;

/** Somebody's text as a part of a sentence. If it runs from right to left, the words and numbers around it stay in their places. @param {string} text @returns {string} */
export const isolated = text => (/[\u0590-\u08ff]/.test(text) ? `\u2068${text}\u2069` : text);

/** What others need for a link to this node to work; empty if nothing. @param {string} link @param {boolean} isLocal @returns {string} */
export function reachNote(link, isLocal) {
  if (isLocal) {
    return (
      "The link works on this computer only. For others, first set up a proxy or a tunnel that leads from a public address to " +
      `${location.origin}: dmcheck does not make one. Then start dmcheck with --public-url and that address.`
    );
  }
  const { origin } = new URL(link);
  return origin === location.origin ? "" : `The link works only if ${origin} leads to dmcheck. Open that address before you send it.`;
}

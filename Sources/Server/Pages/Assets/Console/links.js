// The links to groups, and the titles of groups. `AccountGroup.swift` and `GroupTitles.swift` have the same rules, and
// `Tests/Fixtures/Rules` has the cases for both languages.

import { nameOf } from "./bluesky.js";

/**
 * @typedef {"followers" | "follows" | "list" | "pack" | "shortLink" | "likes" | "reposts"} Kind
 * @typedef {{ platform: "bluesky" | "x", kind: Kind, owner?: string, key?: string }} Link
 * `owner` is a name or an id, and `key` tells the group from the owner's others.
 */

const longestTitle = 100;
// They look like profiles.
const ownPagesOfX =
  /^(account|compose|explore|hashtag|home|i|intent|login|logout|messages|notifications|privacy|search|settings|share|signup|tos)$/i;

/** The host and the path of a link; undefined for anything else. @param {string} text @returns {{ host: string, path: string[] } | undefined} */
export function partsOf(text) {
  const address = /^\[[^\]]*\]\((\S+)\)$|^<(http\S+)>$/.exec(text)?.slice(1).find(Boolean) ?? text;
  const [, host, path] = /^(?:https?:\/\/)?(?:www\.|mobile\.|m\.|staging\.)?([\w.-]+)(\/[^\s?#]*)\S*$/i.exec(address) ?? [];
  if (!host) return undefined;
  return { host: host.toLowerCase(), path: path.split("/").filter(Boolean) };
}

/** Restores the colons of a DID that a browser has escaped. @param {string} owner @returns {string} */
const withColons = owner => (owner.startsWith("did%3") ? owner.replace(/%3A/gi, ":").replaceAll("%25", "%") : owner);

/** @param {string | undefined} text @returns {boolean} */
const isRecordKey = text => /^[\w:~-][\w.:~-]{0,511}$/.test(text ?? "");

/** @param {string[]} path Of a page on bsky.app. @returns {Link | undefined} */
function groupOnBluesky([page, written = "", ...rest]) {
  const platform = "bluesky";
  if (page === "starter-pack-short")
    return rest.length === 0 && isRecordKey(written) ? { platform, kind: "shortLink", key: written } : undefined;
  const actor = withColons(written).replace(/^@/, "");
  const owner = /^did:[a-z]+:[\w.:%-]*[\w.-]$/.test(actor) ? actor : nameOf({ handle: actor })?.toLowerCase();
  if (!owner || !rest.every(isRecordKey)) return undefined;
  const [tab, key, audience] = rest;
  if (["start", "starter-pack"].includes(page)) return rest.length === 1 ? { platform, kind: "pack", owner, key: tab } : undefined;
  if (page !== "profile") return undefined;
  if (rest.length === 1 && (tab === "followers" || tab === "follows")) return { platform, kind: tab, owner };
  if (rest.length === 2 && tab === "lists") return { platform, kind: "list", owner, key };
  if (rest.length !== 3 || tab !== "post" || !["liked-by", "reposted-by"].includes(audience)) return undefined;
  return { platform, kind: audience === "liked-by" ? "likes" : "reposts", owner, key };
}

/** @param {string[]} path Of a page on X. @returns {Link | undefined} */
function groupOnX(path) {
  const [, key] = /^i\/lists\/(\d+)(?:\/members)?$/.exec(path.join("/")) ?? [];
  if (key) return { platform: "x", kind: "list", key };
  const [, owner, tab] = /^@?(\w{1,15})\/(followers|following)$/.exec(path.join("/")) ?? [];
  if (!owner || ownPagesOfX.test(owner)) return undefined;
  return { platform: "x", kind: tab === "followers" ? tab : "follows", owner: owner.toLowerCase() };
}

/** Undefined unless the text is the address of a group that dmcheck can read. @param {string} text @returns {Link | undefined} */
export function groupAt(text) {
  const [, owner, collection, record] = /^at:\/\/([^/]+)\/app\.bsky\.graph\.(list|starterpack)\/([^/]+)$/.exec(text) ?? [];
  if (owner) return groupOnBluesky(collection === "list" ? ["profile", owner, "lists", record] : ["starter-pack", owner, record]);
  const { host, path = [] } = partsOf(text) ?? {};
  if (host === "go.bsky.app") return groupOnBluesky(["starter-pack-short", ...path]);
  if (host === "bsky.app") return groupOnBluesky(path);
  return host === "x.com" || host === "twitter.com" ? groupOnX(path) : undefined;
}

/** The address that `groupAt` reads as this group. @param {Link} link @returns {string} */
export function addressOf({ platform, kind, owner, key }) {
  if (platform === "x")
    return `https://x.com/${kind === "list" ? `i/lists/${key}` : `${owner}/${kind === "follows" ? "following" : kind}`}`;
  const profile = `https://bsky.app/profile/${owner}`;
  return {
    followers: `${profile}/followers`,
    follows: `${profile}/follows`,
    list: `${profile}/lists/${key}`,
    pack: `https://bsky.app/starter-pack/${owner}/${key}`,
    shortLink: `https://go.bsky.app/${key}`,
    likes: `${profile}/post/${key}/liked-by`,
    reposts: `${profile}/post/${key}/reposted-by`,
  }[kind];
}

/** The title of a group that has none of its own. @param {Link} link @returns {string} */
export function labelOf({ kind, owner, key }) {
  if (kind === "list") return `list ${key}`;
  if (kind === "pack" || kind === "shortLink") return `starter pack ${key}`;
  return `${kind} of ${owner}${key ? `/${key}` : ""}`;
}

/** A node refuses text with half a letter in it. @param {string} text @param {number} length In code points. @returns {string} */
export const shortened = (text, length) => [...text.replace(/\p{Surrogate}/gu, "\uFFFD")].slice(0, length).join("");

/** @param {string} title @returns {string} One line without a semicolon. */
const cleaned = title =>
  shortened(title, longestTitle)
    .replaceAll(";", ",")
    .replace(/(?:(?![\u200c\u200d])[\s\p{Cc}\p{Cf}])+/gu, " ")
    .replace(/^[ \p{Cf}]+|[ \p{Cf}]+$/gu, "");

/** A stranger may have chosen a title, so each is made plain, and unlike the others. @param {{ link: Link, title: string }[]} groups @returns {string[]} */
export function plainTitles(groups) {
  const plain = groups.map(({ link, title }) => cleaned(title) || cleaned(labelOf(link)));
  /** @type {string[]} */
  const titles = [];
  for (const [place, { link }] of groups.entries()) {
    let title = plain[place];
    if (link.key && plain.indexOf(title) !== plain.lastIndexOf(title)) title += ` (${shortened(link.key, longestTitle)})`;
    while (titles.includes(title)) title += ` (${place + 1})`;
    titles.push(title);
  }
  return titles;
}

// Reads a group from Bluesky, and turns what was pasted into a file. A group is read by this page, never by the node.

import { Bluesky, hasOptedOut, isDID, nameOf } from "./bluesky.js";
import { fetchJSON, number } from "./common.js";
import { counted } from "./words.js";

/**
 * @typedef {{ file: File, title: string, remarks: string[], group?: string, optedOut?: number, isCutShort?: boolean }} Source
 * `group` is an address with its owner's DID. `optedOut` counts its members that the file lacks.
 * @typedef {{ method: string, query: Record<string, string>, members: (page: any) => any[] | undefined, title: string, size?: number,
 *   address: string }} Group
 * @typedef {{ accountID: string, currentName?: string }} Member
 * @typedef {{ bluesky: string, shortLinks: string, signal: AbortSignal, say: (text: string) => void }} Setting
 */

const workingKinds = "These links work: a Bluesky profile's followers or follows, a list, and a starter pack.";
// After this many pages in a row without a new member, the list goes in a circle or has no end.
const fruitlessPages = 100;

/** The host and the path of a link; undefined for anything else. @param {string} text @returns {{ host: string, path: string[] } | undefined} */
function partsOf(text) {
  const [, host, path] = /^(?:https?:\/\/)?(?:www\.|mobile\.|m\.)?([\w.-]+)(\/[^\s?#]*)\S*$/i.exec(text) ?? [];
  return host
    ? {
        host: host.toLowerCase(),
        path: path
          .split("/")
          .filter(Boolean)
          .map(piece => piece.replace(/%3A/gi, ":")),
      }
    : undefined;
}

/** X charges for every member, so the page reads none. @param {string[]} path @returns {string | undefined} */
function refusalOfX(path) {
  const isList = path[0] === "i" && path[1] === "lists" && /^\d+$/.test(path[2]);
  const isFollows = /^\w+$/.test(path[0]) && ["followers", "following"].includes(path[1]);
  if (isList || isFollows) {
    const link = `https://x.com/${path.slice(0, isList ? 3 : 2).join("/")}`;
    return (
      "X charges 0.01 USD for each member, so this page reads no group there. This command reads at most 500, for at most 5.00 USD: " +
      `dmcheck check ${link} --checker-token-file x.token --limit 500 -o members.csv`
    );
  }
  if (["verified_followers", "followers_you_follow"].includes(path[1])) {
    return `Only all followers can be read. ${refusalOfX([path[0], "followers"]) ?? ""}`;
  }
  const isGroup = path[0] === "search" || (path.length > 2 && ["likes", "retweets", "reposts", "quotes"].includes(path.at(-1) ?? ""));
  return isGroup ? `Likes, reposts and searches cannot be read. ${workingKinds}` : undefined;
}

/** The group cannot be read, and asking again would not change that. */
export class GroupRefusal extends Error {}

export class GroupReader {
  #bluesky;
  #shortLinks;
  #signal;

  /** @param {Bluesky} bluesky @param {string} shortLinks Their host. @param {AbortSignal} signal */
  constructor(bluesky, shortLinks, signal) {
    this.#bluesky = bluesky;
    this.#shortLinks = shortLinks;
    this.#signal = signal;
  }

  /** @param {string} method @param {Record<string, string>} query @param {string} what @param {(body: any) => unknown} isValid @returns {Promise<any>} */
  async #get(method, query, what, isValid) {
    const body = await this.#bluesky.ask(method, query, isValid);
    if (!body) throw new Error(`Bluesky fails to show ${what}. Please try again later.`);
    if (body.error) throw new GroupRefusal(`Bluesky does not have ${what}, or no longer shows it.`);
    return body;
  }

  /** @param {string} actor @returns {Promise<any>} */
  async #owner(actor) {
    const profile = await this.#get("actor.getProfile", { actor }, `the account ${actor}`, body => isDID(body.did));
    if (hasOptedOut(profile)) throw new GroupRefusal(`${actor} asks not to be shown to logged-out visitors, so this group is not read.`);
    return profile;
  }

  /** @param {string} uri @param {string} address @returns {Promise<Group>} */
  async #list(uri, address) {
    const { list } = await this.#get("graph.getList", { list: uri, limit: "1" }, "this list", body => body.list);
    const members = (/** @type {any} */ page) => page.items?.map((/** @type {any} */ item) => item.subject);
    return { method: "graph.getList", query: { list: uri }, members, title: list.name || "A list", size: list.listItemCount, address };
  }

  /** @param {string} code @returns {Promise<string[]>} */
  async #followShortLink(code) {
    const { status, body } = await fetchJSON(
      `${this.#shortLinks}/${encodeURIComponent(code)}`,
      /** @type {any} */ ({ signal: this.#signal, headers: { accept: "application/json" } }),
    );
    const target = status === 200 ? partsOf(String(body?.url)) : undefined;
    if (target?.host === "bsky.app" && ["start", "starter-pack"].includes(target.path[0])) return target.path;
    if ([200, 404].includes(status)) throw new GroupRefusal("This short link leads to no starter pack.");
    throw new Error("Bluesky's short links cannot be reached. Please paste the pack's full address.");
  }

  /** @param {string} link @returns {Promise<Group>} */
  async find(link) {
    const { host, path: given = [] } = partsOf(link) ?? {};
    const code = host === "go.bsky.app" ? given[0] : given[0] === "starter-pack-short" ? given[1] : undefined;
    const [kind, actor, tab, key, ...rest] = code ? await this.#followShortLink(code) : given;
    if (["start", "starter-pack"].includes(kind) && tab) {
      const { did } = await this.#owner(actor);
      const query = { starterPack: `at://${did}/app.bsky.graph.starterpack/${tab}` };
      const { starterPack } = await this.#get("graph.getStarterPack", query, "this starter pack", body => body.starterPack);
      if (!starterPack.list?.uri) throw new GroupRefusal("The list of this starter pack has been deleted.");
      return this.#list(starterPack.list.uri, `https://bsky.app/starter-pack/${did}/${tab}`);
    }
    if (kind === "profile" && tab === "lists" && key && rest.length === 0) {
      const { did } = await this.#owner(actor);
      return this.#list(`at://${did}/app.bsky.graph.list/${key}`, `https://bsky.app/profile/${did}/lists/${key}`);
    }
    if (kind !== "profile" || !["followers", "follows"].includes(tab))
      throw new GroupRefusal(`This kind of link cannot be read. ${workingKinds}`);
    const owner = await this.#owner(actor);
    const [method, title, size] =
      tab === "followers"
        ? ["graph.getFollowers", "Followers of", owner.followersCount]
        : ["graph.getFollows", "Followed by", owner.followsCount];
    const address = `https://bsky.app/profile/${owner.did}/${tab}`;
    return { method, query: { actor: owner.did }, members: page => page[tab], title: `${title} ${nameOf(owner) ?? actor}`, size, address };
  }

  /**
   * Passes on the members of each page: each of them once, and none that has opted out.
   * @param {Group} group
   * @param {(members: Member[], seen: number) => unknown} take The next page waits for it.
   * @returns {Promise<{ seen: number, optedOut: number, shortfall?: string }>} `shortfall` says why the group is cut short, if it is.
   */
  async read({ method, query, members, size = 0 }, take) {
    const seen = new Set();
    let cursor = "";
    let fruitless = 0;
    let optedOut = 0;
    do {
      const pageQuery = { ...query, limit: "100", ...(cursor && { cursor }) };
      const page = await this.#get(method, pageQuery, "all of this group", body => Array.isArray(members(body))).catch(error => {
        if (!(error instanceof GroupRefusal) || seen.size === 0) throw error;
      });
      if (!page) return { seen: seen.size, optedOut, shortfall: "Bluesky has refused a later page" };
      const fresh = (members(page) ?? []).filter(
        member => isDID(member?.did) && /^[\w.:%-]+$/.test(member.did) && seen.size < seen.add(member.did).size,
      );
      const shown = fresh.filter(member => !hasOptedOut(member)).map(member => ({ accountID: member.did, currentName: nameOf(member) }));
      optedOut += fresh.length - shown.length;
      await take(shown, seen.size);
      fruitless = fresh.length > 0 ? 0 : fruitless + 1;
      const isCircle = page.cursor && (page.cursor === cursor || fruitless === fruitlessPages);
      if (isCircle) return { seen: seen.size, optedOut, shortfall: "Bluesky does not come to its end" };
      cursor = page.cursor;
    } while (cursor);
    // Counts include accounts that are gone, so a few are always missing.
    const isShort = 4 * seen.size < 3 * size && size - seen.size >= 10;
    return {
      seen: seen.size,
      optedOut,
      shortfall: isShort ? `Bluesky counts ${number(size)}, and has shown ${number(seen.size)}` : undefined,
    };
  }
}

/** @param {Setting} setting @returns {GroupReader} */
export function groupReader({ bluesky, shortLinks, signal, say }) {
  const platform = new Bluesky(bluesky, signal, (/** @type {string} */ _, /** @type {string} */ text) => text && say(text));
  return new GroupReader(platform, shortLinks, signal);
}

/** @param {string} link @param {Setting} setting @returns {Promise<Source>} */
async function readGroup(link, setting) {
  const reader = groupReader(setting);
  const group = await reader.find(link);
  const { title, size = 0, address } = group;
  /** @type {string[]} */
  const lines = [];
  const { seen, optedOut, shortfall } = await reader.read(group, (members, count) => {
    lines.push(...members.map(({ accountID, currentName }) => `${currentName ?? accountID},${accountID}\n`));
    setting.say(`Reading from Bluesky: ${number(count)}${size > count ? ` of about ${number(size)}` : ""}…`);
  });
  if (seen === 0)
    throw new Error(size > 0 ? `Bluesky counts ${counted(size, "member")} in this group, but shows none.` : "This group is empty.");
  if (lines.length === 0) throw new Error("All members of this group ask not to be shown to logged-out visitors.");
  const remarks = [
    `${counted(lines.length, "member")} read from Bluesky.`,
    optedOut > 0 ? `${number(optedOut)} more left out, because they ask not to be shown to logged-out visitors.` : "",
    shortfall ? `The group seems cut short: ${shortfall}. Try again in a minute.` : "",
    !shortfall && size > seen ? `Bluesky counts ${number(size - seen)} more, which it does not show.` : "",
  ];
  const file = new File([`account,did\n${lines.join("")}`], "members.csv");
  return { file, title, remarks: remarks.filter(Boolean), group: address, optedOut, isCutShort: Boolean(shortfall) };
}

/** The handle or the DID in what was typed. @param {string} account A handle, a DID or a profile's link. @returns {string} */
export function actorIn(account) {
  const { host, path = [] } = partsOf(account) ?? {};
  const actor = host === "bsky.app" && path[0] === "profile" ? path[1] : account.replace(/^(@|at:\/\/)/, "");
  if (!/^[\w%-]+[.:][\w.:%-]+$/.test(actor ?? "")) throw new Error(`“${account}” is no account on Bluesky, such as you.bsky.social.`);
  return actor.startsWith("did:") ? actor : actor.toLowerCase();
}

/** @param {string} text A link, names, or cells that were copied from a spreadsheet. @param {Setting} setting @returns {Promise<Source>} */
export async function readPasted(text, setting) {
  const { host = "", path = [] } = partsOf(text.trim()) ?? {};
  const refusal = ["x.com", "twitter.com"].includes(host) ? refusalOfX(path) : undefined;
  if (refusal) throw new Error(refusal);
  const isProfile = path[0] === "profile" && (path.length === 2 || (path[2] === "post" && path.length === 4));
  if (host === "go.bsky.app" || (host === "bsky.app" && !isProfile)) return readGroup(text.trim(), setting);
  // “Anna Smith” must not become two accounts. Blanks part only what can be nothing but accounts.
  const cells = text.split(/[\n\r,;]+/).flatMap(cell => {
    const words = cell.trim().split(/\s+/);
    return words.every(word => /^@|\w[.:]\w/.test(word)) ? words : [cell.trim()];
  });
  const table = text.trim().includes("\t")
    ? text
    : ["account", ...cells.filter(Boolean).map(cell => `"${cell.replaceAll('"', '""')}"`)].join("\n");
  return { file: new File([`${table}\n`], "names.csv"), title: "Pasted names", remarks: [] };
}

// Turns what was pasted into a file. The members of a group are read from Bluesky by this page, never by the node.

import { Bluesky, hasOptedOut, isDID, nameOf } from "./bluesky.js";
import { fetchJSON, number } from "./common.js";
import { counted } from "./words.js";

/**
 * @typedef {{ file: File, title: string, remarks: string[] }} Source
 * @typedef {{ method: string, query: Record<string, string>, members: (page: any) => any[] | undefined, title: string, size?: number }} Group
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
  const isGroup = path[0] === "search" || (path.length > 2 && ["likes", "retweets", "reposts", "quotes"].includes(path.at(-1) ?? ""));
  return isGroup ? `Likes, reposts and searches cannot be read. ${workingKinds}` : undefined;
}

class GroupReader {
  #setting;
  #bluesky;

  /** @param {Setting} setting */
  constructor(setting) {
    this.#setting = setting;
    this.#bluesky = new Bluesky(
      setting.bluesky,
      setting.signal,
      (/** @type {string} */ _, /** @type {string} */ text) => text && setting.say(text),
    );
  }

  /** @param {string} method @param {Record<string, string>} query @param {string} what @param {(body: any) => unknown} isValid @returns {Promise<any>} */
  async #get(method, query, what, isValid) {
    const body = await this.#bluesky.ask(method, query, isValid);
    if (!body) throw new Error(`Bluesky fails to show ${what}. Please try again later.`);
    if (body.error) throw new Error(`Bluesky does not have ${what}, or no longer shows it.`);
    return body;
  }

  /** @param {string} actor @returns {Promise<any>} */
  async #owner(actor) {
    const profile = await this.#get("actor.getProfile", { actor }, `the account ${actor}`, body => isDID(body.did));
    if (hasOptedOut(profile)) throw new Error(`${actor} asks not to be shown to logged-out visitors, so this group is not read.`);
    return profile;
  }

  /** @param {string} uri @returns {Promise<Group>} */
  async #list(uri) {
    const { list } = await this.#get("graph.getList", { list: uri, limit: "1" }, "this list", body => body.list);
    const members = (/** @type {any} */ page) => page.items?.map((/** @type {any} */ item) => item.subject);
    return { method: "graph.getList", query: { list: uri }, members, title: list.name || "A list", size: list.listItemCount };
  }

  /** @param {string} code @returns {Promise<string[]>} */
  async #followShortLink(code) {
    const { signal, shortLinks } = this.#setting;
    const { status, body } = await fetchJSON(
      `${shortLinks}/${encodeURIComponent(code)}`,
      /** @type {any} */ ({ signal, headers: { accept: "application/json" } }),
    );
    const target = status === 200 ? partsOf(String(body?.url)) : undefined;
    if (target?.host === "bsky.app" && ["start", "starter-pack"].includes(target.path[0])) return target.path;
    throw new Error(
      [200, 404].includes(status)
        ? "This short link leads to no starter pack."
        : "Bluesky's short links cannot be reached. Please paste the pack's full address.",
    );
  }

  /** @param {string} host @param {string[]} given @returns {Promise<Group>} */
  async find(host, given) {
    const code = host === "go.bsky.app" ? given[0] : given[0] === "starter-pack-short" ? given[1] : undefined;
    const [kind, actor, tab, key, ...rest] = code ? await this.#followShortLink(code) : given;
    if (["start", "starter-pack"].includes(kind) && tab) {
      const query = { starterPack: `at://${(await this.#owner(actor)).did}/app.bsky.graph.starterpack/${tab}` };
      const { starterPack } = await this.#get("graph.getStarterPack", query, "this starter pack", body => body.starterPack);
      if (!starterPack.list?.uri) throw new Error("The list of this starter pack has been deleted.");
      return this.#list(starterPack.list.uri);
    }
    if (kind === "profile" && tab === "lists" && key && rest.length === 0) {
      return this.#list(`at://${(await this.#owner(actor)).did}/app.bsky.graph.list/${key}`);
    }
    if (kind !== "profile" || !["followers", "follows"].includes(tab)) throw new Error(`This kind of link cannot be read. ${workingKinds}`);
    const owner = await this.#owner(actor);
    const [method, title, size] =
      tab === "followers"
        ? ["graph.getFollowers", "Followers of", owner.followersCount]
        : ["graph.getFollows", "Followed by", owner.followsCount];
    return { method, query: { actor: owner.did }, members: page => page[tab], title: `${title} ${nameOf(owner) ?? actor}`, size };
  }

  /** @param {Group} group @returns {Promise<Source>} */
  async read({ method, query, members, title, size = 0 }) {
    const [seen, lines] = [new Set(), ["account,did"]];
    let [cursor, fruitless] = ["", 0];
    do {
      const page = await this.#get(method, { ...query, limit: "100", ...(cursor && { cursor }) }, "all of this group", body =>
        Array.isArray(members(body)),
      );
      const before = seen.size;
      for (const member of members(page) ?? []) {
        if (!/^did:[\w.:%-]+$/.test(member?.did) || seen.has(member.did)) continue;
        seen.add(member.did);
        if (!hasOptedOut(member)) lines.push(`${nameOf(member) ?? member.did},${member.did}`);
      }
      fruitless = seen.size > before ? 0 : fruitless + 1;
      if (fruitless === fruitlessPages) throw new Error("Bluesky does not come to the end of this group. Please try again later.");
      cursor = page.cursor;
      this.#setting.say(`Reading from Bluesky: ${number(seen.size)}${size > seen.size ? ` of about ${number(size)}` : ""}…`);
    } while (cursor);

    const hidden = seen.size - (lines.length - 1);
    if (seen.size === 0)
      throw new Error(size > 0 ? `Bluesky counts ${counted(size, "member")} in this group, but shows none.` : "This group is empty.");
    if (lines.length === 1) throw new Error("All members of this group ask not to be shown to logged-out visitors.");
    // Counts include accounts that are gone, so a few are always missing.
    const isShort = 4 * seen.size < 3 * size && size - seen.size >= 10;
    const remarks = [
      `${counted(lines.length - 1, "member")} read from Bluesky.`,
      hidden > 0 ? `${number(hidden)} more left out, because they ask not to be shown to logged-out visitors.` : "",
      isShort
        ? `The group seems cut short: Bluesky counts ${number(size)}, and has shown ${number(seen.size)}. Try again in a minute.`
        : "",
      !isShort && size > seen.size ? `Bluesky counts ${number(size - seen.size)} more, which it does not show.` : "",
    ];
    return { file: new File([`${lines.join("\n")}\n`], "members.csv"), title, remarks: remarks.filter(Boolean) };
  }
}

/** @param {string} text A link, names, or cells that were copied from a spreadsheet. @param {Setting} setting @returns {Promise<Source>} */
export async function readPasted(text, setting) {
  const { host = "", path = [] } = partsOf(text.trim()) ?? {};
  const refusal = ["x.com", "twitter.com"].includes(host) ? refusalOfX(path) : undefined;
  if (refusal) throw new Error(refusal);
  const isProfile = path[0] === "profile" && (path.length === 2 || (path[2] === "post" && path.length === 4));
  if (host === "go.bsky.app" || (host === "bsky.app" && !isProfile)) {
    const reader = new GroupReader(setting);
    return reader.read(await reader.find(host, path));
  }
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

// Reads groups from Bluesky, and turns what was pasted into a file. A group is read by this page, never by the node.

import { messageOf } from "./api.js";
import { Bluesky, hasOptedOut, isDID, nameOf } from "./bluesky.js";
import { fetchJSON } from "./cluster.js";
import { number } from "./common.js";
import { browserHost } from "./host.js";
import { addressOf, groupAt, labelOf, partsOf, plainTitles } from "./links.js";
import { isShort } from "./lists.js";
import { BlueskyRequests } from "./requests.js";
import { counted, isolated } from "./words.js";

/**
 * @typedef {import("./links.js").Link} Link
 * @typedef {{ file: File, title: string, remarks: string[], groups?: Group[], optedOut?: number, isCutShort?: boolean }} Source
 * `optedOut` counts the members of the groups that the file lacks.
 * @typedef {{ method: string, query: Record<string, string>, members: (page: any) => any[] | undefined, title: string, size?: number,
 *   link: Link, address: string }} Group
 * `link` and `address` have its owner's DID. A list's `title` can be any text, or empty.
 * @typedef {{ accountID: string, currentName?: string }} Member
 * @typedef {{ seen: number, optedOut: Set<string>, shortfall?: string }} Outcome
 * `shortfall` says why the group is cut short, if it is.
 * @typedef {{ bluesky: string, shortLinks: string, signal: AbortSignal, say: (text: string) => void }} Setting
 */

const workingKinds = "These links work: a Bluesky profile's followers or follows, a list, a starter pack, and a post's likes or reposts.";
// `GroupList` has the same limit.
const mostGroups = 20;
const partOfFollowers = /\/(verified_followers|followers_you_follow)\b/;
// After this many pages in a row without a new member, the list goes in a circle or has no end.
const fruitlessPages = 100;

/**
 * What a pasted word links to: a group on Bluesky, another page there that is no profile, or something like a group on X.
 * @param {string} word @returns {"group" | "page" | "x" | undefined}
 */
function kindOf(word) {
  const { host = "", path = [] } = partsOf(word) ?? {};
  if (["x.com", "twitter.com"].includes(host)) {
    const isAudience = path.length > 2 && ["likes", "retweets", "reposts", "quotes"].includes(path.at(-1) ?? "");
    const isLikeGroup = /^(search$|i\/lists\/|[^/]+\/(followers|following|verified_followers))/.test(path.join("/"));
    return isLikeGroup || isAudience ? "x" : undefined;
  }
  if (groupAt(word)) return "group";
  if (host !== "bsky.app") return host === "go.bsky.app" ? "group" : undefined;
  if (path[0] === "profile" && path.length === 2) return undefined;
  return /^(start|profile\/[^/]+\/(followers|follows|lists\/|post\/[^/]+\/(liked|reposted)-by))/.test(path.join("/")) ? "group" : "page";
}

/** The address by which `check` reads this group on X, or all followers for a part of them. @param {string} text @returns {string | undefined} */
function addressOnX(text) {
  const link = groupAt(text.replace(partOfFollowers, "/followers"));
  return link && addressOf(link);
}

/** X charges for every member, so the page reads none. @param {string[]} links @returns {string} */
function refusalOfX(links) {
  if (links.some(link => kindOf(link) !== "x")) return "The groups must all be on one platform, and these are on Bluesky and on X.";
  if (!links.every(addressOnX)) return `On X, only followers, follows and lists can be read, by their plain links. ${workingKinds}`;
  return (
    (links.some(link => partOfFollowers.test(link)) ? "Only all followers can be read. " : "") +
    "X charges 0.01 USD for each member, so this page reads no group there. This command reads at most 500, for at most 5.00 USD: " +
    `dmcheck check ${links.map(addressOnX).join(" ")} --checker-token-file x.token --limit 500 -o members.csv`
  );
}

/** Why a page of Bluesky is no group. @param {string} address @returns {string} */
function refusalOf(address) {
  const post = `https://bsky.app/${partsOf(address)?.path.join("/")}`;
  if (!groupAt(`${post}/liked-by`)) return `This kind of link cannot be read. ${workingKinds}`;
  return `A post has two groups. Please paste ${post}/liked-by or ${post}/reposted-by or both.`;
}

/** The group cannot be read, and asking again would not change that. */
export class GroupRefusal extends Error {}

/** Bluesky fails for this group, while it answers other requests. */
export class GroupFailure extends Error {}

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
    if (!body) throw new GroupFailure(`Bluesky fails to show ${what}. Please try again later.`);
    if (body.error) throw new GroupRefusal(`Bluesky does not have ${what}, or no longer shows it.`);
    return body;
  }

  /** @param {string} actor @returns {Promise<any>} */
  async #owner(actor) {
    const profile = await this.#get("actor.getProfile", { actor }, `the account ${actor}`, body => isDID(body.did));
    if (hasOptedOut(profile)) {
      const setting = "In Bluesky, that is under Settings, Privacy and security, Logged-out visibility.";
      throw new GroupRefusal(`${actor} asks not to be shown to logged-out visitors, so this group is not read. ${setting}`);
    }
    return profile;
  }

  /** @param {string} uri @param {Link} link @returns {Promise<Group>} */
  async #list(uri, link) {
    const { list } = await this.#get("graph.getList", { list: uri, limit: "1" }, "this list", body => body.list);
    const members = (/** @type {any} */ page) => page.items?.map((/** @type {any} */ item) => item.subject);
    const title = String(list.name ?? "");
    return { method: "graph.getList", query: { list: uri }, members, title, size: list.listItemCount, link, address: addressOf(link) };
  }

  /** @param {Link} link @param {string} title @returns {Promise<Group>} */
  async #audience(link, title) {
    // Bluesky gives an empty page, and no error, if the URI has a handle or the post is gone.
    const uri = `at://${link.owner}/app.bsky.feed.post/${link.key}`;
    const [post] = (await this.#get("feed.getPosts", { uris: uri }, "this post", body => Array.isArray(body.posts))).posts;
    if (!post) throw new GroupRefusal("Bluesky does not have this post, or no longer shows it.");
    const isLikes = link.kind === "likes";
    const [method, size] = isLikes ? ["feed.getLikes", post.likeCount] : ["feed.getRepostedBy", post.repostCount];
    const members = (/** @type {any} */ page) => (isLikes ? page.likes?.map((/** @type {any} */ like) => like.actor) : page.repostedBy);
    return { method, query: { uri }, members, title, size, link, address: addressOf(link) };
  }

  /** @param {string} code @returns {Promise<Link>} */
  async #followShortLink(code) {
    const request = { signal: this.#signal, headers: { accept: "application/json" } };
    const { status, body } = await fetchJSON(browserHost, `${this.#shortLinks}/${encodeURIComponent(code)}`, request);
    const target = status === 200 ? groupAt(String(body?.url)) : undefined;
    if (target?.kind === "pack") return target;
    if ([200, 404].includes(status)) throw new GroupRefusal("This short link leads to no starter pack.");
    throw new Error("Bluesky's short links cannot be reached. Please paste the pack's full address.");
  }

  /** @param {string} address @returns {Promise<Group>} */
  async find(address) {
    const written = groupAt(address);
    if (written?.platform !== "bluesky") throw new GroupRefusal(refusalOf(address));
    const given = written.kind === "shortLink" ? await this.#followShortLink(written.key ?? "") : written;
    const owner = await this.#owner(given.owner ?? "");
    const link = { ...given, owner: owner.did };
    const { kind, key } = link;
    if (kind === "list") return this.#list(`at://${owner.did}/app.bsky.graph.list/${key}`, link);
    if (kind === "pack") {
      const query = { starterPack: `at://${owner.did}/app.bsky.graph.starterpack/${key}` };
      const { starterPack } = await this.#get("graph.getStarterPack", query, "this starter pack", body => body.starterPack);
      if (!starterPack.list?.uri) throw new GroupRefusal("The list of this starter pack has been deleted.");
      return this.#list(starterPack.list.uri, link);
    }
    const title = labelOf({ ...link, owner: nameOf(owner) ?? owner.did });
    if (kind === "likes" || kind === "reposts") return this.#audience(link, title);
    const [method, size] = kind === "followers" ? ["graph.getFollowers", owner.followersCount] : ["graph.getFollows", owner.followsCount];
    return { method, query: { actor: owner.did }, members: page => page[kind], title, size, link, address: addressOf(link) };
  }

  /**
   * Passes on the members of each page: each of them once, and none that has opted out.
   * @param {Group} group
   * @param {(members: Member[], seen: number) => unknown} take The next page waits for it.
   * @returns {Promise<Outcome>}
   */
  async read({ method, query, members, size = 0 }, take) {
    const seen = new Set();
    let cursor = "";
    let fruitless = 0;
    const optedOut = new Set();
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
      for (const { did } of fresh.filter(hasOptedOut)) optedOut.add(did);
      await take(shown, seen.size);
      fruitless = fresh.length > 0 ? 0 : fruitless + 1;
      const isCircle = page.cursor && (page.cursor === cursor || fruitless === fruitlessPages);
      if (isCircle) return { seen: seen.size, optedOut, shortfall: "Bluesky does not come to its end" };
      cursor = page.cursor;
    } while (cursor);
    return {
      seen: seen.size,
      optedOut,
      shortfall: isShort(seen.size, size) ? `Bluesky counts ${number(size)}, and has shown ${number(seen.size)}` : undefined,
    };
  }
}

/** @param {Setting} setting @returns {GroupReader} */
export function groupReader({ bluesky, shortLinks, signal, say }) {
  const requests = new BlueskyRequests(browserHost, bluesky, notice => notice && say(notice));
  return new GroupReader(new Bluesky(requests, signal), shortLinks, signal);
}

/** The groups behind the links, each once. An error names every link that fails. @param {string[]} links @param {GroupReader} reader @returns {Promise<Group[]>} */
async function findGroups(links, reader) {
  const results = await Promise.allSettled(links.map(link => reader.find(link)));
  const faults = results.flatMap((result, place) =>
    result.status === "rejected" ? `${links.length > 1 ? `${links[place]}: ` : ""}${messageOf(result.reason)}` : [],
  );
  if (faults.length > 0) throw new Error(faults.join("\n"));
  const groups = results.flatMap(result => (result.status === "fulfilled" ? result.value : []));
  // A pack and its list have two addresses, but are read by the same request.
  const requests = groups.map(({ method, query }) => JSON.stringify([method, query]));
  const distinct = groups.filter((_, place) => requests.indexOf(requests[place]) === place);
  return plainTitles(distinct).map((title, place) => ({ ...distinct[place], title }));
}

/** @param {Group} group @param {Outcome} outcome @returns {string} Empty if all members were shown. */
function lackOf({ size = 0 }, { seen, shortfall }) {
  if (shortfall) return `The group seems cut short: ${shortfall}. Try again in a minute.`;
  return size > seen ? `Bluesky counts ${number(size - seen)} more, which it does not show.` : "";
}

/** Reads the groups side by side. Each account gets one row, in the order of the links. @param {string[]} links @param {Setting} setting @returns {Promise<Source>} */
async function readGroups(links, setting) {
  const reader = groupReader(setting);
  const groups = await findGroups(links, reader);
  const isOne = groups.length === 1;
  const size = groups.reduce((sum, group) => sum + (group.size ?? 0), 0);
  let seen = 0;
  const read = async (/** @type {Group} */ group) => {
    /** @type {Member[]} */
    const members = [];
    let before = 0;
    const reading = reader.read(group, (page, count) => {
      members.push(...page);
      [seen, before] = [seen + count - before, count];
      setting.say(`Reading from Bluesky: ${number(seen)}${size > seen ? ` of about ${number(size)}` : ""}…`);
    });
    const outcome = await reading.catch(error =>
      Promise.reject(isOne ? error : new Error(`“${isolated(group.title)}”: ${messageOf(error)}`)),
    );
    return { group, members, ...outcome };
  };
  const readings = await Promise.all(groups.map(read));

  const [these, empty] = isOne ? ["this group", "This group is empty."] : ["these groups", "These groups are empty."];
  if (seen === 0) throw new Error(size > 0 ? `Bluesky counts ${counted(size, "member")} in ${these}, but shows none.` : empty);
  /** @type {Map<string, { name: string, titles: string[] }>} */
  const rows = new Map();
  for (const { group, members } of readings) {
    for (const { accountID, currentName = accountID } of members) {
      rows.set(accountID, { name: currentName, titles: [...(rows.get(accountID)?.titles ?? []), group.title] });
    }
  }
  if (rows.size === 0) throw new Error(`All members of ${these} ask not to be shown to logged-out visitors.`);
  const optedOut = new Set(readings.flatMap(reading => [...reading.optedOut])).size;
  const shared = [...rows.values()].filter(row => row.titles.length > 1).length;
  const remarks = [
    `${counted(rows.size, "member")} read from Bluesky.`,
    shared > 0 ? `${counted(shared, "of them is", "of them are")} in more than one group. Each gets one row.` : "",
    optedOut > 0 ? `${number(optedOut)} more left out, because they ask not to be shown to logged-out visitors.` : "",
    ...readings.map(({ group, members, ...outcome }) =>
      `${isOne ? "" : `“${isolated(group.title)}”: ${counted(members.length, "member")}.`} ${lackOf(group, outcome)}`.trim(),
    ),
  ];
  // Only in an answer table is the column `groups` dmcheck's, so several groups become one without answers.
  const headings = isOne ? "account,did" : "account,accountID,currentName,verdict,checkedAt,changedAt,previousVerdict,flags,groups";
  const lines = [...rows].map(([id, { name, titles }]) => `${name},${id}${isOne ? "" : `,,,,,,,${quoted(titles.join("; "))}`}\n`);
  // The name of a deleted account is erased only at the beginning of a dataset's title.
  const title = groups[0].title + (isOne ? "" : ` and ${counted(groups.length - 1, "more group")}`);
  return {
    file: new File([`${headings}\n${lines.join("")}`], "members.csv"),
    // A list keeps the name that its owner gave it.
    title: groups[0].query.list ? title : title[0].toUpperCase() + title.slice(1),
    remarks: remarks.filter(Boolean),
    groups,
    optedOut,
    isCutShort: readings.some(reading => reading.shortfall),
  };
}

/** A cell of a CSV file. @param {string} text @returns {string} */
const quoted = text => `"${text.replaceAll('"', '""')}"`;

/** The handle or the DID in what was typed. @param {string} account A handle, a DID or a profile's link. @returns {string} */
export function actorIn(account) {
  const { host, path = [] } = partsOf(account) ?? {};
  const actor = host === "bsky.app" && path[0] === "profile" ? path[1] : account.replace(/^(@|at:\/\/)/, "");
  if (!/^[\w%-]+[.:][\w.:%-]+$/.test(actor ?? "")) throw new Error(`“${account}” is no account on Bluesky, such as you.bsky.social.`);
  return actor.startsWith("did:") ? actor : actor.toLowerCase();
}

/** @param {string} text Links, names, or cells that were copied from a spreadsheet. @param {Setting} setting @returns {Promise<Source>} */
export async function readPasted(text, setting) {
  // A link that is pasted directly behind another is parted from it too.
  const links = [...new Set(text.split(/\s+|[,;](?=\s|$|https?:|(?:go\.)?bsky\.app\/)|(?=https:\/\/)/).filter(Boolean))];
  const other = links.find(word => !kindOf(word));
  if (links.length > 0 && !other) {
    if (links.length > mostGroups) throw new Error(`These are ${links.length} links. A dataset can have at most ${mostGroups} groups.`);
    if (links.some(link => kindOf(link) === "x")) throw new Error(refusalOfX(links));
    return readGroups(links, setting);
  }
  // Among names, a page such as a post stands for its owner. A spreadsheet may have any links in its other columns.
  const group = links.find(word => kindOf(word) && kindOf(word) !== "page");
  if (group && !text.trim().includes("\t")) {
    throw new Error(`Please paste either links to groups or names. ${group} is such a link, and “${other}” is not.`);
  }
  // “Anna Smith” must not become two accounts. Blanks part only what can be nothing but accounts.
  const cells = text.split(/[\n\r,;]+/).flatMap(cell => {
    const words = cell.trim().split(/\s+/);
    return words.every(word => /^@|\w[.:]\w/.test(word)) ? words : [cell.trim()];
  });
  const table = text.trim().includes("\t") ? text : ["account", ...cells.filter(Boolean).map(quoted)].join("\n");
  return { file: new File([`${table}\n`], "names.csv"), title: "Pasted names", remarks: [] };
}

// A stand-in for Bluesky's public API, written from the lexicons of getProfile(s), getFollows, getFollowers, getList and getStarterPack.

import { readFileSync } from "node:fs";
import { createServer } from "node:http";

/** Every kind of answer, and its result. BlueskyAnswerTests puts the same table to the command line's checker. */
export const answers = JSON.parse(readFileSync(new URL("../../Tools/StandIns/bluesky-answers.json", import.meta.url)));

const usual = [
  { allowIncoming: "all", verdict: "dm" }, { allowIncoming: "none", verdict: "non_dm" },
  { allowIncoming: "following", verdict: "non_dm" }, { verdict: "non_dm" },
];
const odd = [
  { error: "AccountTakedown", message: "Account has been suspended", verdict: "suspended" },
  { error: "AccountDeactivated", message: "Account is deactivated", verdict: "nonexistent" },
  { error: "InvalidRequest", message: "Profile not found", verdict: "nonexistent" },
  { shownHandle: "renamed.example.com", isFoundOnlyByDID: true, allowIncoming: "all", verdict: "dm" },
  { shownHandle: "handle.invalid", isFoundOnlyByDID: true, allowIncoming: "all", verdict: "dm" },
  { shownHandle: "handle.invalid", allowIncoming: "all", verdict: "dm" },
];

const profile = ({ did, name, shownHandle, allowIncoming, follows, followers, labels, description }) =>
  ({ did, handle: shownHandle ?? name, labels, description, followsCount: follows?.length, followersCount: followers?.length, associated: allowIncoming && { chat: { allowIncoming } } });

export class BlueskyStandIn {
  /** Each has the verdict that a checker must report. */
  accounts = [];
  /** When the look-ups of browsers came. */
  times = [];
  /** Those of the one list, whose key is `list`. A starter pack has it, and has the short link `/go/Pack`. */
  members = [];
  #byActor = new Map();
  #gate = null;
  server = createServer((request, response) => this.#serve(request, response));

  /** Makes accounts, one in `oddEvery` an odd case, and returns them as rows for an import. */
  add(count, oddEvery) {
    return Array.from({ length: count }, () => {
      const index = this.accounts.length;
      const kind = index % oddEvery === 0 ? odd[index / oddEvery % odd.length] : usual[index % usual.length];
      const letters = String(index).padStart(24, "0").replace(/\d/g, digit => "abcdefghij"[digit]);
      const account = { name: `user${index}.example.com`, did: `did:plc:${letters}`, ...kind };
      this.accounts.push(account);
      this.#byActor.set(account.did, account);
      if (account.isFoundOnlyByDID) return { screenName: account.name, accountID: account.did };
      this.#byActor.set(account.name, account);
      return { screenName: account.name };
    });
  }

  /** Delays all answers until the returned function is called. */
  hold() {
    let release;
    this.#gate = new Promise(resolve => { release = resolve; });
    return release;
  }

  async #serve(request, response) {
    // Only look-ups are counted and held. A volunteer asks for the platform's health before its first lease.
    const isLookUp = request.url !== "/xrpc/_health" && !request.url.endsWith("?actors=bsky.app");
    if (isLookUp && "origin" in request.headers) this.times.push(Date.now());
    if (isLookUp) await this.#gate;
    const [status, body] = this.answer(new URL(request.url, "http://host"));
    response.writeHead(status, { "content-type": "application/json", "access-control-allow-origin": "*" })
      .end(typeof body === "string" ? body : JSON.stringify(body));
  }

  /** An account's lists are its `follows` and `followers`. While it has `cutShort`, that many readings end after one page. */
  #page(key, searchParams) {
    const account = this.#byActor.get(searchParams.get("actor"));
    const [all, start] = [account[key] ?? [], Number(searchParams.get("cursor"))];
    const end = start + Number(searchParams.get("limit"));
    const goesOn = end < all.length && !(account.cutShort-- > 0);
    return [200, { [key]: all.slice(start, end).map(profile), cursor: goesOn ? String(end) : undefined }];
  }

  #listPage(searchParams) {
    if (!/^at:\/\/did:.*\/list$/.test(searchParams.get("list"))) return [400, { error: "InvalidRequest", message: "List not found" }];
    const start = Number(searchParams.get("cursor"));
    const end = start + Number(searchParams.get("limit"));
    const items = this.members.slice(start, end).map(member => ({ subject: profile(member) }));
    return [200, { list: { name: "A pack", listItemCount: this.members.length }, items, cursor: end < this.members.length ? String(end) : undefined }];
  }

  /** Returns the status and the body. */
  answer({ pathname, searchParams }) {
    const owner = this.accounts[1]?.did;
    if (pathname === "/xrpc/_health") return [200, {}];
    if (pathname === "/go/Pack") return [200, { url: `https://bsky.app/start/${owner}/pack` }];
    if (pathname.endsWith("getStarterPack")) return [200, { starterPack: { list: { uri: `at://${owner}/app.bsky.graph.list/list` } } }];
    if (pathname.endsWith("getList")) return this.#listPage(searchParams);
    if (pathname.includes("graph.")) return this.#page(pathname.endsWith("getFollows") ? "follows" : "followers", searchParams);
    const asked = answers.filter(({ user }) => [...searchParams.values()].includes(user.toLowerCase()));
    const alone = asked.findLast(row => row.failsBatch || searchParams.has("actor"));
    if (alone) return [alone.status ?? 200, alone.profile ?? alone.refusal];
    if (asked.length > 0) return [200, { profiles: asked.flatMap(row => row.profile ?? []) }];
    if (pathname === "/xrpc/app.bsky.actor.getProfile") {
      const account = this.#byActor.get(searchParams.get("actor")) ?? odd[2];
      return account.error ? [400, { error: account.error, message: account.message }] : [200, profile(account)];
    }
    const actors = searchParams.getAll("actors");
    if (pathname !== "/xrpc/app.bsky.actor.getProfiles" || actors.length > 25) throw new Error(`a wrong request to ${pathname}`);
    const found = actors.map(actor => this.#byActor.get(actor)).filter(account => account && !account.error);
    return [200, { profiles: found.map(profile).reverse() }];
  }
}

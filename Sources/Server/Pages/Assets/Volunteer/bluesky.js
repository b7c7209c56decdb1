// Looks accounts up in Bluesky's public API, within its rate limit.

import { fetchJSON, sleep, stored } from "./common.js";

export const usersPerRequest = 25;
// Bluesky allows each address about ten requests a second. Half of that is left for the volunteer's own use.
const spacingSeconds = 0.2;
const longestPauseSeconds = 3600;
// With pauses that double, this is about two minutes.
const maximumFailures = 8;
// An account for which Bluesky fails this often, while it answers other requests, is left to other volunteers.
const strikesPerAccount = 3;
// Asking for this account shows whether Bluesky works. It need not exist.
const witness = "bsky.app";

// In milliseconds. All tabs share it, because they share the address.
const nextRequestAt = stored("localStorage", "dmcheck.nextRequestAt");

function pauseLeft() {
  const seconds = (nextRequestAt.get() - Date.now()) / 1000;
  // A longer pause means that the clock was set back.
  return seconds <= longestPauseSeconds ? seconds : 0;
}

function pause(seconds) {
  if (seconds > pauseLeft()) nextRequestAt.set(Date.now() + 1000 * Math.min(seconds, longestPauseSeconds));
}

/** The pause that the headers ask for; 0 if they do not, or if the browser hides them. */
function requestedPause(headers) {
  const untilReset = Number(headers.get("ratelimit-reset")) - Date.now() / 1000;
  return untilReset > 0 ? untilReset + 1 : Number(headers.get("retry-after")) || 0;
}

export const isDID = id => typeof id === "string" && id.startsWith("did:") && id.length <= 128;

/** Handles change, so a known DID is preferred. */
const actorOf = user => isDID(user.accountID) ? user.accountID : user.screenName.toLowerCase();

/** Undefined while the handle is broken. */
export const nameOf = ({ handle }) =>
  /^(?!handle\.invalid$)(?=.{1,253}$)[a-z0-9-]+(\.[a-z0-9-]+)+$/i.test(handle) ? handle : undefined;

/** Whether the account asks not to be shown to viewers who are logged out, as this page is. */
export const hasOptedOut = profile => profile.labels?.some(label => label.val === "!no-unauthenticated" && !label.neg);

/** What an account says about itself, if the node wants it. A node refuses text with half a letter in it. */
export function detailsOf(profile, user) {
  if (!user.wantsProfile || hasOptedOut(profile)) return undefined;
  const text = value => typeof value === "string" ? value.replace(/\p{Surrogate}/gu, "\uFFFD") : undefined;
  return {
    displayName: text(profile.displayName), bio: text(profile.description), followersCount: profile.followersCount,
    followingsCount: profile.followsCount, postsCount: profile.postsCount, createdAt: text(profile.createdAt),
  };
}

function resultOf(profile, user) {
  const result = isDID(profile.did) ? { accountID: profile.did } : {};
  if (nameOf(profile)) result.currentName = profile.handle;
  if (hasOptedOut(profile)) {
    return { ...result, verdict: "protected", flags: ["optedOut"] };
  }
  const senders = profile.associated?.chat?.allowIncoming ?? "following";
  if (senders === "following") result.flags = ["followingOnly"];
  if (user.wantsProfile) result.profile = detailsOf(profile, user);
  return { ...result, verdict: senders === "all" ? "dm" : "non_dm" };
}

/** The verdict in the body of a 400; undefined if it says nothing about the account. */
function verdictOf(refusal, actor) {
  if (refusal.error === "AccountTakedown") return "suspended";
  // The last label of a handle cannot begin with a digit, so no account has such a name.
  const isImpossible = !isDID(actor) && /\.\d[^.]*$/.test(actor);
  const isMissing = refusal.error === "InvalidRequest" && (isImpossible || /(profile|actor) not found/i.test(refusal.message));
  return isMissing || refusal.error === "AccountDeactivated" ? "nonexistent" : undefined;
}

const hasProfiles = body => Array.isArray(body.profiles);

export class Bluesky {
  // The turn of the request that has asked last.
  #lastTurn = Promise.resolve();

  constructor(base, signal, onStatus) {
    Object.assign(this, { base, signal, onStatus });
  }

  /**
   * Returns the results for at most `usersPerRequest` users, under the names that were leased. A user about whom Bluesky
   * says nothing gets none.
   */
  async check(users) {
    const found = await this.find(users);
    return found.map(({ user, profile, verdict }) => ({ screenName: user.screenName, ...profile ? resultOf(profile, user) : { verdict } }));
  }

  /** The same users, each with its profile, or else with the verdict that says why it has none. */
  async find(users) {
    const query = users.map(user => ["actors", actorOf(user)]);
    const body = await this.#get("actor.getProfiles", query, hasProfiles, users.length > 1 ? 1 : strikesPerAccount);
    if (!body) {
      // One account makes the request fail. Halving finds it.
      const half = users.length >> 1;
      return half === 0 ? [] : (await Promise.all([this.find(users.slice(0, half)), this.find(users.slice(half))])).flat();
    }
    // One malformed name makes Bluesky refuse the whole request. Then each user is looked up alone.
    const { profiles = [] } = body;
    const found = await Promise.all(users.map(async user => {
      const actor = actorOf(user);
      const profile = profiles.find(one => one?.did === actor || one?.handle?.toLowerCase() === actor);
      return { user, ...profile ? { profile } : await this.#lookUp(user) };
    }));
    return found.filter(({ profile, verdict }) => profile || verdict);
  }

  /** Returns the profile, or else why there is none, or neither. Only this call tells why an account is missing. */
  async #lookUp(user) {
    const body = await this.#get("actor.getProfile", { actor: actorOf(user) }, profile => profile.did, strikesPerAccount);
    return { profile: body?.did && body, verdict: body && verdictOf(body, actorOf(user)) };
  }

  /** The same for one page of a list, which has `profiles` and the next `cursor`. */
  async page(direction, actor, cursor, limit = 100) {
    const [method, key] = direction === "followers" ? ["graph.getFollowers", "followers"] : ["graph.getFollows", "follows"];
    const query = { actor, limit, ...cursor && { cursor } };
    const body = await this.#get(method, query, page => Array.isArray(page[key]), strikesPerAccount);
    return { profiles: body?.[key], cursor: body?.cursor, verdict: body && verdictOf(body, actor) };
  }

  /** Any other method's valid body, or the error body of a 400. Undefined if Bluesky keeps failing for it. */
  ask(method, query, isValid, strikes = strikesPerAccount) {
    return this.#get(method, query, isValid, strikes);
  }

  /**
   * Returns a valid body, or the error body of a 400. Anything else is tried again, and never becomes a verdict.
   * Returns undefined after `strikes` answers of 500 to this request alone.
   */
  async #get(method, query, isValid, strikes = Infinity) {
    const url = `${this.base}/xrpc/app.bsky.${method}?${new URLSearchParams(query)}`;
    for (let failures = 0, refusals = 0; ;) {
      await (this.#lastTurn = this.#lastTurn.then(() => this.#waitForTurn()));
      const { status, headers, body } = await fetchJSON(url, { signal: this.signal });
      if (headers.get("ratelimit-remaining") === "0") pause(requestedPause(headers));
      if (body && (status === 200 && isValid(body) || status === 400 && body.error)) {
        this.onStatus("working");
        return body;
      }
      if (status === 429) {
        // A stated time that was too short once is not believed again.
        const doubled = Math.min(10 * 2 ** refusals, 300);
        pause(Math.max(requestedPause(headers) || doubled, refusals++ > 0 ? doubled : 0));
      } else if (status === 500 && strikes < Infinity) {
        await this.#get("actor.getProfiles", { actors: witness }, hasProfiles);
        if (--strikes === 0) return undefined;
      } else {
        if (++failures === maximumFailures) throw new Error("This browser cannot reach Bluesky. Please try again later.");
        this.onStatus("waiting", "Bluesky does not answer. Trying again shortly.");
        await sleep(2 ** (failures - 1), this.signal);
      }
    }
  }

  async #waitForTurn() {
    for (let seconds; (seconds = pauseLeft()) > 0;) {
      if (seconds > 1) {
        this.onStatus("waiting", `Bluesky asked for a pause until ${new Date(nextRequestAt.get()).toLocaleTimeString()}.`);
      }
      // The random part gives every tab a chance to be first.
      await sleep(seconds + Math.random() * spacingSeconds / 20, this.signal);
    }
    pause(spacingSeconds);
  }
}

// Looks accounts up in Bluesky's public API, within its rate limit.

import { fetchJSON, sleep, stored } from "./common.js";

export const usersPerRequest = 25;
// Bluesky allows each address about ten requests a second. Half of that is left for the volunteer's own use.
const spacingSeconds = 0.2;
const longestPauseSeconds = 3600;
// With pauses that double, this is about two minutes.
const maximumFailures = 8;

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

const isDID = id => typeof id === "string" && id.startsWith("did:") && id.length <= 128;

/** Handles change, so a known DID is preferred. */
const actorOf = user => isDID(user.accountID) ? user.accountID : user.screenName.toLowerCase();

function resultOf(profile) {
  const senders = profile.associated?.chat?.allowIncoming ?? "following";
  const result = { verdict: senders === "all" ? "dm" : "non_dm" };
  if (isDID(profile.did)) result.accountID = profile.did;
  if (senders === "following") result.flags = ["followingOnly"];
  return result;
}

export class Bluesky {
  constructor(base, signal, onStatus) {
    Object.assign(this, { base, signal, onStatus });
  }

  /** Returns one result for each of at most `usersPerRequest` users, under the names that were leased. */
  async check(users) {
    const query = users.map(user => ["actors", actorOf(user)]);
    // One malformed name makes Bluesky refuse the whole request. Then each user is looked up alone.
    const { profiles = [] } = await this.#get("getProfiles", query, body => Array.isArray(body.profiles));
    const results = [];
    for (const user of users) {
      const actor = actorOf(user);
      const profile = profiles.find(found => found?.did === actor || found?.handle?.toLowerCase() === actor);
      results.push({ screenName: user.screenName, ...(profile ? resultOf(profile) : await this.#checkAlone(actor)) });
    }
    return results;
  }

  /** Only this call tells why an account is missing. */
  async #checkAlone(actor) {
    const body = await this.#get("getProfile", { actor }, profile => profile.did);
    if (body.did) return resultOf(body);
    if (body.error === "AccountTakedown") return { verdict: "suspended" };
    const isGone = body.error === "AccountDeactivated" || /not found/i.test(body.message);
    return { verdict: isGone ? "nonexistent" : "unknown" };
  }

  /** Returns a valid body, or the error body of a 400. Anything else is tried again, and never becomes a verdict. */
  async #get(method, query, isValid) {
    const url = `${this.base}/xrpc/app.bsky.actor.${method}?${new URLSearchParams(query)}`;
    for (let failures = 0, refusals = 0; ;) {
      await this.#waitForTurn();
      const { status, headers, body } = await fetchJSON(url, { signal: this.signal });
      if (headers.get("ratelimit-remaining") === "0") pause(requestedPause(headers));
      if (body && (status === 200 && isValid(body) || status === 400 && body.error)) {
        this.onStatus("working");
        return body;
      }
      if (status === 429) {
        pause(requestedPause(headers) || Math.min(10 * 2 ** refusals++, 300));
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
      await sleep(seconds + Math.random() * spacingSeconds / 2, this.signal);
    }
    pause(spacingSeconds);
  }
}

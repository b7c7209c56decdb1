// Looks accounts up in Bluesky's public API, and says what its answers mean.

export const usersPerRequest = 25;
// An account for which Bluesky fails this often, while it answers other requests, is left to other volunteers.
const strikesPerAccount = 3;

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
  #requests;
  #signal;

  /** @param {import("./requests.js").BlueskyRequests} requests @param {AbortSignal} signal */
  constructor(requests, signal) {
    this.#requests = requests;
    this.#signal = signal;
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
    const body = await this.ask("actor.getProfiles", query, hasProfiles, users.length > 1 ? 1 : strikesPerAccount);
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
    const body = await this.ask("actor.getProfile", { actor: actorOf(user) }, profile => profile.did);
    return { profile: body?.did && body, verdict: body && verdictOf(body, actorOf(user)) };
  }

  /** The same for one page of a list, which has `profiles` and the next `cursor`. */
  async page(direction, actor, cursor, limit = 100) {
    const [method, key] = direction === "followers" ? ["graph.getFollowers", "followers"] : ["graph.getFollows", "follows"];
    const query = { actor, limit, ...cursor && { cursor } };
    const body = await this.ask(method, query, page => Array.isArray(page[key]));
    return { profiles: body?.[key], cursor: body?.cursor, verdict: body && verdictOf(body, actor) };
  }

  /** Any method's valid body, or the error body of a 400. Undefined if Bluesky keeps failing for it. */
  ask(method, query, isValid, strikes = strikesPerAccount) {
    return this.#requests.get({ method, query, isValid }, strikes, this.#signal);
  }
}

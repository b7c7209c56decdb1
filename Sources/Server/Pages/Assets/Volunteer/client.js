// A dmcheck client: registers, takes as many leases as keep its pace, checks their users and reports.

import { Bluesky, usersPerRequest } from "./bluesky.js";
import { fetchFromCluster, otherNodes, sleep } from "./common.js";
import { readList, sizeOf } from "./lists.js";

const isForBrowsers = ({ name, platform, direction }) => name === "dmcheck-bluesky" || platform === "bluesky" && direction;
// What five full requests a second can check.
const capability = { usersPerWindow: 37500, windowSeconds: 300, maxBuckets: 4 };
// Requests that must be ready at a time to keep the pace, if an answer takes over half a second.
const neededStreams = 4;
// A tab that is killed holds its work for 90 seconds.
const leaseSeconds = 60;
// Half a minute of the tab's pace.
const requestsPerLease = 150;
// A call without a result for this long holds up no other work. It may need a shard that is lost.
const overdueSeconds = 10;

/** Returns a random client id (at most 19 digits) and secret. */
export function newCredential() {
  const [id, ...secret] = crypto.getRandomValues(new BigUint64Array(5));
  return { id: String((id >> 2n) + 1n), secret: secret.map(part => part.toString(16).padStart(16, "0")).join("") };
}

/** An answer of the node that repeating the call would not change. */
class Refusal extends Error {
  constructor(status, problem) {
    super(`The server refused: ${problem?.detail ?? `status ${status}`}`);
    this.slug = problem?.type?.split(":").pop();
  }
}

/** @param {number} milliseconds Since 1970. @returns {string} */
const clockTime = milliseconds => new Date(milliseconds).toLocaleString("en", { weekday: "long", hour: "numeric", minute: "2-digit" });

/** What to do while no node answers. @returns {string} */
function outageAdvice() {
  const pages = otherNodes().slice(0, 2).map(node => `${node}/thanks`).join(" or ");
  // A browser calls a node with the cluster's own certificate only after its user has accepted that certificate.
  return pages.startsWith("https:")
    ? `To go on at another server, open ${pages} in a new tab and accept its certificate, or ask the organisers for a new link.`
    : "If this lasts, check your connection, or ask the organisers for the address of another server.";
}

/** One run, from Start until Stop. */
export class Client {
  #abort = new AbortController();
  #leases = new Set();
  // The batches and lists that are being worked on. Each has one request under way at a time.
  #streams = 0;
  // For each lease with lists that wait for their second reading, oldest first: its service, and what ends the wait.
  #resting = new Map();
  // The lists that it has looked up, and their pages.
  #seen = { lists: 0, pages: 0 };
  // Leases in a row that had to be given back without a single result.
  #fruitless = 0;
  #isNodeOlder = false;
  #isLeasing = false;
  #isListing = false;
  #turn = 0;

  /** `identity` is `{id, secret, name, displayName, invite}`. `page` has `onRegistered`, `onStatus` and `onResults`. */
  constructor(identity, blueskyBase, page) {
    this.identity = identity;
    this.page = page;
    this.headers = { Authorization: `Bearer ${identity.id}.${identity.secret}` };
    this.bluesky = new Bluesky(blueskyBase, this.#abort.signal, page.onStatus);
  }

  /** Is aborted by `stop`. */
  get signal() {
    return this.#abort.signal;
  }

  /** Works until `stop` is called. Rejects if it cannot go on. */
  async run() {
    try {
      await this.#registerAndWork().catch(error => {
        // The `stop` of the previous run may have reached the node after this registration.
        if (error.slug !== "unauthenticated") throw error;
        return this.#registerAndWork();
      });
    } catch (error) {
      if (!this.#abort.signal.aborted) throw error;
    }
  }

  /** Ends the run and gives the leases back. The requests outlive the tab. If they are lost, the leases expire. */
  stop() {
    this.#abort.abort();
    // The id of a lease that is being granted is not known yet. Unregistering ends that lease too.
    const paths = this.#isLeasing ? [`clients/${this.identity.id}`] : [...this.#leases].map(id => `leases/${id}`);
    for (const path of paths) fetchFromCluster(`/v1/${path}`, { method: "DELETE", headers: this.headers, keepalive: true });
  }

  async #registerAndWork() {
    const { id, secret, name, displayName, invite } = this.identity;
    const register = more => this.call("PUT", `clients/${id}`, { screenName: name, secret, capability, invite, ...more });
    await register({ capability: { ...capability, byID: true }, displayName }).catch(error => {
      // During an upgrade, an older node refuses these fields.
      if (error.slug !== "invalid-fields") throw error;
      return register();
    });
    await this.page.onRegistered();
    let failure;
    for (;;) {
      while (!failure && this.#streams >= neededStreams) await sleep(0.1, this.#abort.signal);
      if (failure) throw failure;
      // A volunteer that is vouched for is offered again what it has given back.
      if (this.#fruitless > 0) await sleep(Math.min(2 ** this.#fruitless, 15), this.#abort.signal);
      for (const lease of await this.#nextLeases()) this.#finish(lease).catch(error => { failure ??= error; });
    }
  }

  /** The services take turns. After a reload or a lost answer the client already holds leases, so no key is needed. */
  async #nextLeases() {
    const services = (await this.call("GET", `clients/${this.identity.id}/services?limit=1000`)).items.filter(isForBrowsers);
    const wasBusy = this.#leases.size > 0;
    const answers = [];
    this.#isLeasing = true;
    let leases = await this.#unknownLeases();
    while (leases.length === 0 && answers.length < services.length) {
      const service = services[this.#turn++ % services.length];
      const answer = await this.#askForLease(service);
      if (answer.leases.length === 0 && answer.outstanding >= answer.cap) this.#makeRoom(service.name, answer.cap);
      answers.push(answer);
      leases = answer.leases;
    }
    this.#isLeasing = false;
    // The service may have got its own checker since the lease was taken.
    for (const { id } of leases.filter(lease => lease.ownChecker)) await this.call("DELETE", `leases/${id}`).catch(() => {});
    leases = leases.filter(lease => !lease.ownChecker);
    if (leases.length > 0) return leases;
    if (!wasBusy) this.#explainWait(answers);
    // The held leases may be the reason for a limit, so a busy tab asks again soon.
    const isAtLimit = answers.some(({ reason }) => reason !== "noWork" && reason !== "paused");
    const asked = answers.length > 0 ? Math.max(...answers.map(answer => answer.retryAfterSeconds ?? 0)) : 30;
    if (wasBusy) await this.#pauseBesideWork(isAtLimit ? 1 : asked);
    else await sleep(Math.max(asked, 2), this.#abort.signal);
    return [];
  }

  /** The last lease may end during a long pause, and the page should then say so. */
  async #pauseBesideWork(seconds) {
    await sleep(1, this.#abort.signal);
    for (let left = seconds - 1; left > 0; left--) {
      if (this.#leases.size === 0) this.page.onStatus("idle");
      await sleep(1, this.#abort.signal);
    }
  }

  /** The client's leases that this run does not work on. While one lease is in a lost shard, the node lists none. */
  async #unknownLeases() {
    if (this.#isListing) return [];
    this.#isListing = true;
    // A lease that ends during the call may still be listed.
    const held = new Set(this.#leases);
    const listing = this.call("GET", "leases").finally(() => { this.#isListing = false; });
    const page = await Promise.race([listing, sleep(overdueSeconds, this.#abort.signal)]);
    return page?.items.filter(lease => !held.has(lease.id)) ?? [];
  }

  /** Says why a tab without leases has got none. */
  #explainWait(answers) {
    const coolDownEnd = Math.min(...answers.filter(answer => answer.coolDownUntil).map(answer => Date.parse(answer.coolDownUntil)));
    if (answers.some(answer => answer.reason === "network")) {
      this.page.onStatus("waiting", "Your network holds as many unreported accounts as it may. This tab gets work when others there report theirs. "
        + "Leave it open. If this lasts for minutes, ask the organisers to raise unreportedUsersPerSource.");
    } else if (coolDownEnd < Infinity) {
      this.page.onStatus("waiting", `This tab has given the remaining accounts back, and a cool-down keeps it from them until ${clockTime(coolDownEnd)}. `
        + "Leave it open, or ask the organisers to vouch for you.");
    } else this.page.onStatus("idle");
  }

  /** Keeps half of the cap for other work: the oldest leases beyond that stop waiting for their second readings. */
  #makeRoom(service, cap) {
    const resting = [...this.#resting.values()].filter(lease => lease.service === service);
    for (const { hurry } of resting.slice(0, Math.max(0, resting.length - Math.floor(cap / 2)))) hurry.abort();
  }

  /** Waits before a second reading. Returns whether it has waited the whole time. */
  async #rest({ id, service }, seconds) {
    const resting = this.#resting.get(id) ?? { service, hurry: new AbortController(), lists: 0 };
    this.#resting.set(id, resting);
    resting.lists++;
    const signal = AbortSignal.any([this.#abort.signal, resting.hurry.signal]);
    const isWhole = await this.#asStreams(-1, () => sleep(seconds, signal)).then(() => true, () => false);
    if (--resting.lists === 0) this.#resting.delete(id);
    this.#abort.signal.throwIfAborted();
    return isWhole;
  }

  /** Waits for a call of a stream. Once it is overdue, other work takes the stream's place. */
  async #withoutBlocking(call) {
    await Promise.race([call, sleep(overdueSeconds, this.#abort.signal)]);
    return this.#asStreams(-1, () => call);
  }

  async #askForLease({ name: service, direction }) {
    if (this.#isNodeOlder) return this.call("POST", "leases", { service });
    const { lists, pages } = this.#seen;
    const maxUsers = direction && lists > 0 ? Math.ceil(requestsPerLease * lists / pages) : undefined;
    return this.call("POST", "leases", { service, leaseSeconds, maxUsers }).catch(error => {
      if (error.slug !== "invalid-fields") throw error;
      this.#isNodeOlder = true;
      return this.call("POST", "leases", { service });
    });
  }

  /** Counts `work` as so many streams while it lasts. */
  async #asStreams(count, work) {
    this.#streams += count;
    try {
      return await work();
    } finally {
      this.#streams -= count;
    }
  }

  /** Reads the lists of some users side by side, the longest first. */
  async #readLists(users, lease, report) {
    const found = await this.#asStreams(users.length, () => this.bluesky.find(users));
    const size = ({ profile }) => Math.min(sizeOf(profile, lease) ?? 0, lease.maxConnections);
    this.#seen.lists += found.length;
    this.#seen.pages += found.reduce((sum, one) => sum + Math.floor(size(one) / 100) + 1, 0);
    const rest = seconds => this.#rest(lease, seconds);
    await Promise.all(found.sort((one, other) => size(other) - size(one)).map(one => this.#asStreams(1, async () => {
      for await (const row of readList(this.bluesky, one, lease, rest)) await report([row]);
    })));
  }

  async #finish(lease) {
    const finished = new AbortController();
    let [isOpen, accepted] = [true, 0];
    // Failed reports are repeated one at a time, because a browser has only six connections to a node.
    let repeated = Promise.resolve();
    const repeatInTurn = send => this.#withoutBlocking(repeated = repeated.then(send));
    const report = async results => {
      if (results.length === 0) return;
      // An older node rejects a row with a field that it does not know.
      if (!lease.takesFlags) for (const result of results) delete result.flags;
      if (!lease.takesIDs) for (const result of results) result.currentName = result.listSize = undefined;
      const receipt = await this.call("POST", `leases/${lease.id}/results`, { results }, repeatInTurn);
      if (receipt.state !== "open") isOpen = false;
      if (results[0].complete === false) return;
      this.page.onResults(results, receipt.accepted + receipt.replayed);
      accepted += receipt.accepted;
    };
    const check = users => this.#asStreams(1, async () => report(await this.bluesky.check(users)));
    this.#leases.add(lease.id);
    // Renewing ends with the lease, or when the node refuses it. The next report shows whether the lease is gone.
    this.#keepRenewing(lease, finished.signal).catch(() => {});
    this.page.onStatus("working");
    try {
      const batches = [];
      for (const users = [...lease.users]; users.length > 0;) batches.push(users.splice(0, usersPerRequest));
      await Promise.all(batches.map(users => lease.schema === "users" ? this.#readLists(users, lease, report) : check(users)));
      this.#fruitless = isOpen && accepted === 0 ? this.#fruitless + 1 : 0;
      // Some users have no result, or the node rejected it. Another volunteer gets those users.
      if (isOpen) await this.call("DELETE", `leases/${lease.id}`);
    } catch (error) {
      if (error.slug !== "lease-gone") throw error;
    } finally {
      finished.abort();
      this.#leases.delete(lease.id);
    }
  }

  async #keepRenewing({ id, grantedAt, deadline }, signal) {
    // Only the node's times are compared: the clock of this machine may be wrong.
    const seconds = (Date.parse(deadline) - Date.parse(grantedAt)) / 1000;
    // A longer lease may have been renewed before a reload, and be near its end.
    if (seconds <= leaseSeconds) await sleep(Math.max(seconds / 4, 1), signal);
    for (;;) {
      await this.call("POST", `leases/${id}/renew`);
      await sleep(Math.max(Math.min(seconds, leaseSeconds) / 4, 1), signal);
    }
  }

  /** Returns the body of the answer. Repeats the call while the node is unreachable or busy, through `repeat` if that is given. */
  async call(method, path, json, repeat) {
    const { signal } = this.#abort;
    const headers = json ? { ...this.headers, "Content-Type": "application/json" } : this.headers;
    for (let failures = 0; ; failures++) {
      const { status, body } = await fetchFromCluster(`/v1/${path}`, { method, headers, signal, body: JSON.stringify(json) });
      if (status === 204 || status < 300 && body) return body;
      if (status >= 400 && status < 500 && status !== 408 && status !== 429) throw new Refusal(status, body);
      if (status === 429 && body?.detail?.includes("throttled")) {
        this.page.onStatus("waiting", `This tab is throttled, and gets no work until ${clockTime(Date.now() + body.retryAfterSeconds * 1000)}. `
          + "Leave it open, or ask the organisers to reinstate you.");
        await sleep(Math.min(body.retryAfterSeconds, 15), signal);
        continue;
      }
      this.page.onStatus("waiting", status === 0
        ? `The server cannot be reached, and this tab keeps trying. ${outageAdvice()}`
        : "The server is busy or cannot be reached. This tab keeps trying.");
      await sleep(Math.max(body?.retryAfterSeconds ?? 0, Math.min(2 ** failures, 30)) + Math.random(), signal);
      if (repeat) return repeat(() => this.call(method, path, json));
    }
  }
}

// A dmcheck client: it registers, and takes as many leases as keep its pace. The volunteer's page and the console both use it.

import { Bluesky } from "./bluesky.js";
import { Calls, isRefusal } from "./calls.js";
import { leaseSeconds } from "./lease.js";
import { Leases } from "./leases.js";
import { capabilityNotice, coolDownNotice, networkNotice } from "./notices.js";
import { BlueskyRequests } from "./requests.js";
import { Schedule } from "./schedule.js";
import { childOf, untilAborted } from "./waiting.js";
import { Workload } from "./workload.js";

/**
 * @typedef {import("./schedule.js").Service} Service
 * @typedef {object} Page
 * @property {() => unknown} onRegistered The work begins when its promise, if it returns one, has resolved.
 * @property {(state: "working" | "waiting" | "idle", notice?: string) => void} onStatus A waiting client gives the reason. An idle one has no work.
 * @property {(results: import("./lease.js").Result[], accepted: number) => void} onResults
 */

// What five full requests a second can check.
const capability = { usersPerWindow: 37500, windowSeconds: 300, maxBuckets: 4 };
// An answer names a new service as soon as that has work, so the list of services is rarely needed.
const [servicesSeconds, noServiceSeconds] = [600, 30];
const longestFruitlessPauseSeconds = 15;
// How long the search for leases may delay the first request, or the end. It lasts as long as a shard is lost.
const searchSeconds = 5;

/** One run, from Start until Stop. */
export class Client {
  #host;
  #cluster;
  #identity;
  #page;
  #abort = new AbortController();
  #calls;
  #requests;
  #workload;
  #leases;
  #schedule = new Schedule();
  /** What keeps the client from working. @type {{ node?: string, bluesky?: string }} */
  #trouble = {};
  /** Ends the present wait of the loop. */
  #alarm = new AbortController();
  #servicesExpireAt = -Infinity;
  // Requests for a lease that have failed in a row, and leases in a row that were given back without a result.
  #failures = 0;
  #fruitless = 0;
  #isAsking = false;
  // The node may have granted a lease whose answer was not awaited.
  #wasStoppedWhileAsking = false;
  // Until then, it may hold leases of the previous page.
  #hasBegunSearch = false;
  #isFinishing = false;
  #isSearchOverdue = false;
  /** @type {{ error: unknown } | undefined} */
  #failure;

  /**
   * @param {import("./host.js").Host} host
   * @param {import("./cluster.js").Cluster} cluster
   * @param {string} blueskyBase
   * @param {import("./identity.js").Identity} identity
   * @param {Page} page
   */
  constructor(host, cluster, blueskyBase, identity, page) {
    this.#host = host;
    this.#cluster = cluster;
    this.#identity = identity;
    this.#page = page;
    this.headers = { Authorization: `Bearer ${identity.id}.${identity.secret}` };
    /** Is aborted when the run ends. */
    this.signal = this.#abort.signal;

    this.#calls = new Calls(host, cluster, { headers: this.headers, signal: this.signal }, node => this.#noteTrouble({ node }));
    this.#requests = new BlueskyRequests(host, blueskyBase, bluesky => this.#noteTrouble({ bluesky }));
    this.bluesky = new Bluesky(this.#requests, this.signal);
    this.#workload = new Workload(host, () => this.#alarm.abort("room"));
    const context = { host, signal: this.signal, calls: this.#calls, requests: this.#requests, workload: this.#workload };
    this.#leases = new Leases(
      { ...context, onResults: page.onResults },
      {
        onEnded: (lease, ending) => this.#noteEnded(lease, ending),
        onChange: () => this.#noteChange(),
        onFailure: error => this.#fail(error),
      },
    );
  }

  /** Whether it has no lease, and Bluesky or a throttle keeps it from learning if there is work. @returns {boolean} */
  get isHeldUp() {
    return this.#leases.ids.length === 0 && (this.#trouble.bluesky !== undefined || this.#calls.isThrottled);
  }

  /** Works until it is stopped, or has finished. Rejects if it cannot go on. @returns {Promise<void>} */
  async run() {
    this.#work().catch(error => this.#fail(error));
    await untilAborted(this.signal);
    if (this.#failure) throw this.#failure.error;
  }

  /** Takes no further lease, and ends the run when those that it holds are done. @returns {void} */
  finish() {
    const stopAwaitingSearch = () => {
      this.#isSearchOverdue = true;
      this.#noteChange();
    };
    this.#isFinishing = true;
    this.#host.sleep(searchSeconds, this.signal).then(stopAwaitingSearch, () => {});
    this.#noteChange();
  }

  /** Ends the run at once. The next run finds the leases again, unless they have expired by then. @returns {void} */
  stop() {
    this.#wasStoppedWhileAsking ||= this.#isAsking;
    this.#abort.abort();
  }

  /**
   * Stops, and frees the leases for others. A cool-down then keeps this client from their users, unless it is vouched for.
   * The requests outlive the tab. If they are lost, the leases expire.
   * @returns {void}
   */
  giveBack() {
    this.stop();
    // Unregistering also ends the leases whose ids are not known yet.
    const mayHoldOthers = this.#wasStoppedWhileAsking || !this.#hasBegunSearch || this.#leases.isSearching;
    const paths = mayHoldOthers ? [`clients/${this.#identity.id}`] : this.#leases.ids.map(id => `leases/${id}`);
    for (const path of paths) this.#cluster.sendLast(`/v1/${path}`, { method: "DELETE", headers: this.headers });
  }

  /**
   * Makes a call as this client, and repeats it until a node answers.
   * @param {string} method
   * @param {string} path
   * @param {object} [json]
   * @returns {Promise<any>}
   */
  call(method, path, json) {
    return this.#calls.call(method, path, json);
  }

  /** @returns {Promise<void>} */
  async #work() {
    try {
      await this.#registerAndLease();
    } catch (error) {
      // The `giveBack` of the previous run may have reached the node after this registration.
      if (!isRefusal(error, "unauthenticated")) throw error;
      await this.#registerAndLease();
    }
  }

  /** @returns {Promise<void>} */
  async #registerAndLease() {
    await this.#register();
    await this.#page.onRegistered();

    // After a reload, the leases of the previous page come first.
    this.#leases.search();
    this.#hasBegunSearch = true;
    await this.#updateServices();
    if (this.#leases.isSearching) await this.#wait(searchSeconds);

    while (!this.#isFinishing) await this.#step();
  }

  /** @returns {Promise<void>} */
  async #register() {
    const { id, secret, name, displayName, invite } = this.#identity;
    await this.call("PUT", `clients/${id}`, { screenName: name, secret, capability: { ...capability, byID: true }, invite, displayName });
  }

  /** Does the next thing that leads to a lease. @returns {Promise<void>} */
  async #step() {
    const now = this.#host.uptime();
    if (this.#workload.isFull) return this.#wait(servicesSeconds);
    if (!this.#requests.isReachable) return this.#requests.untilReachable(this.signal);
    if (this.#schedule.hasNewService || now >= this.#servicesExpireAt) return this.#updateServices();

    const next = this.#schedule.next(now, this.#leases.ids.length > 0);
    if (next && next.at <= now) return this.#ask(next.service);
    if (next) return this.#wait(next.at - now);
    await this.#host.sleep(noServiceSeconds, this.signal);
    return this.#updateServices();
  }

  /** Ends early if something changes. @param {number} seconds @returns {Promise<void>} */
  async #wait(seconds) {
    const alarm = childOf(this.signal);
    this.#alarm = alarm;
    await this.#host.sleep(seconds, alarm.signal).catch(() => {});
    alarm.abort("ended");
    this.signal.throwIfAborted();
  }

  /** @returns {Promise<void>} */
  async #updateServices() {
    const { items } = await this.call("GET", `clients/${this.#identity.id}/services?limit=1000`);
    this.#schedule.setServices(items);
    this.#servicesExpireAt = this.#host.uptime() + servicesSeconds;
    this.#showStatus();
  }

  /** @param {Service} service @returns {Promise<void>} */
  async #ask({ name: service, direction }) {
    const maxUsers = direction ? this.#workload.listsPerLease : undefined;
    const known = this.#leases.countOf(service);
    this.#isAsking = true;
    try {
      const attempt = await this.#calls.attempt("POST", "leases", { service, leaseSeconds, maxUsers });
      if (attempt.hasLostAnswer) this.#leases.search();
      if (attempt.isAnswered) this.#noteGrant(service, attempt.body, known);
      else this.#noteUnanswered(service, attempt);
    } catch (error) {
      // The service is gone or revoked since it was listed.
      if (isRefusal(error, "not-found", "conflict")) this.#forgetService(service);
      else throw error;
    } finally {
      this.#isAsking = false;
    }
    this.#noteChange();
  }

  /** @param {string} service @param {import("./calls.js").Attempt} attempt @returns {void} */
  #noteUnanswered(service, attempt) {
    // A grant that is still being decided is in no list yet, but the next answer counts it. So the first repetition is prompt.
    const isFirstLoss = attempt.hasLostAnswer && this.#failures === 0;
    const seconds = isFirstLoss ? attempt.retryAfterSeconds : this.#calls.pauseAfter(attempt, this.#failures);
    this.#failures++;
    this.#schedule.pauseAfter(service, this.#host.uptime() + seconds);
  }

  /** @param {string} service @returns {void} */
  #forgetService(service) {
    this.#servicesExpireAt = -Infinity;
    this.#schedule.pauseAfter(service, this.#host.uptime() + 1);
  }

  /**
   * @param {string} service
   * @param {import("./schedule.js").Grant} grant
   * @param {number} known Its leases before the request.
   * @returns {void}
   */
  #noteGrant(service, grant, known) {
    const now = this.#host.uptime();
    this.#failures = 0;
    this.#schedule.noteAnswer(service, grant, now);
    if (grant.outstanding > known) {
      this.#leases.search();
      this.#schedule.noteUnknownLease(service, now);
    }
    if (grant.leases.length === 0 && grant.outstanding >= grant.cap) this.#leases.makeRoom(service, grant.cap);
    for (const lease of grant.leases) this.#leases.take(lease, true);
  }

  /** @param {import("./lease.js").Lease} lease @param {import("./lease.js").Ending} ending @returns {void} */
  #noteEnded(lease, ending) {
    const now = this.#host.uptime();
    this.#schedule.noteEndedLease(now);
    this.#workload.noteEndedLease(ending === "lost");
    if (lease.ownChecker) this.#servicesExpireAt = -Infinity;
    if (ending === "abandoned") this.#schedule.noteUnknownLease(lease.service, now);
    // A volunteer that is vouched for is offered again what it has given back.
    this.#fruitless = ending === "fruitless" ? this.#fruitless + 1 : 0;
    if (this.#fruitless > 0) this.#schedule.pauseAfter(lease.service, now + Math.min(2 ** this.#fruitless, longestFruitlessPauseSeconds));
  }

  /** @param {{ node?: string, bluesky?: string }} change @returns {void} */
  #noteTrouble(change) {
    Object.assign(this.#trouble, change);
    this.#showStatus();
  }

  /** @returns {void} */
  #noteChange() {
    this.#alarm.abort("changed");
    this.#showStatus();
    if (!this.#isFinishing) return;
    this.#leases.hurry();
    const awaitsSearch = this.#leases.isSearching && !this.#isSearchOverdue;
    if (!this.#isAsking && !awaitsSearch && this.#leases.ids.length === 0) this.stop();
  }

  /** @param {unknown} error @returns {void} */
  #fail(error) {
    if (this.signal.aborted) return;
    this.#failure = { error };
    this.stop();
  }

  /** @returns {void} */
  #showStatus() {
    if (this.signal.aborted) return;
    const answers = this.#leases.ids.length === 0 && this.#servicesExpireAt > -Infinity ? this.#schedule.emptyAnswers : undefined;
    const notice = this.#trouble.node ?? this.#trouble.bluesky ?? (answers && limitNotice(answers));
    if (notice) this.#page.onStatus("waiting", notice);
    else this.#page.onStatus(answers ? "idle" : "working");
  }
}

/** Why the client gets no lease, although there is work. @param {import("./schedule.js").Grant[]} answers @returns {string | undefined} */
function limitNotice(answers) {
  if (answers.some(({ reason }) => reason === "network")) return networkNotice;
  if (answers.some(({ reason }) => reason === "capability")) return capabilityNotice;
  const coolDownEnds = answers.flatMap(({ coolDownUntil }) => (coolDownUntil ? Date.parse(coolDownUntil) : []));
  return coolDownEnds.length > 0 ? coolDownNotice(Math.min(...coolDownEnds)) : undefined;
}

// The work on one lease: look its users up, report them, and renew it meanwhile.

import { Bluesky, usersPerRequest } from "./bluesky.js";
import { isRefusal } from "./calls.js";
import { readList, sizeOf } from "./lists.js";
import { BlueskyOutage } from "./requests.js";
import { childOf } from "./waiting.js";

/**
 * @typedef {import("./lists.js").User} User
 * @typedef {import("./lists.js").Row & { verdict?: string }} Result
 * @typedef {import("./lists.js").Lease & { id: string, service: string, schema?: string, users: User[], grantedAt: string,
 *   deadline: string, ownChecker?: boolean }} Lease
 * @typedef {object} LeaseContext What the leases of a client share.
 * @property {import("./host.js").Host} host
 * @property {AbortSignal} signal
 * @property {import("./calls.js").Calls} calls
 * @property {import("./requests.js").BlueskyRequests} requests
 * @property {import("./workload.js").Workload} workload
 * @property {(results: Result[], accepted: number) => void} onResults
 * @typedef {"ended" | "lost" | "fruitless" | "abandoned"} Ending The node has taken a lost lease away. A fruitless one was given back
 *   without a result. An abandoned one is left to expire.
 */

// A tab that is killed holds its work for half as long again.
export const leaseSeconds = 60;
const renewalsPerLease = 4;

export class LeaseWork {
  #context;
  #abort;
  #bluesky;
  #isOpen = true;
  #accepted = 0;
  /**
   * The last failed report. They are repeated one at a time, because a browser has only six connections to a node.
   * @type {Promise<unknown>}
   */
  #repeated = Promise.resolve();
  /** The reports that have no answer yet. @type {Set<Promise<unknown>>} */
  #reports = new Set();
  /** Ends the waits before second readings. */
  #hurry;
  /** The lists that wait for their second reading. */
  restingLists = 0;

  /** @param {Lease} lease @param {LeaseContext} context */
  constructor(lease, context) {
    this.lease = lease;
    this.#context = context;
    this.#abort = childOf(context.signal);
    this.#hurry = childOf(this.#abort.signal);
    this.#bluesky = new Bluesky(context.requests, this.#abort.signal);
  }

  /** @param {boolean} isNew False for a lease that was found again, which may be near its end. @returns {Promise<Ending>} */
  async run(isNew) {
    try {
      // The service may have got its own checker since the lease was taken.
      if (!this.lease.ownChecker) await Promise.race([this.#checkAll(), this.#keepRenewing(isNew)]);
      if (!this.#isOpen) return "ended";
      // Some users have no result, or the node rejected it. Another volunteer gets those users.
      await this.#call("DELETE", "");
      return this.#accepted > 0 ? "ended" : "fruitless";
    } catch (error) {
      // Giving the lease back would keep this tab from its users for an hour.
      if (error instanceof BlueskyOutage) return "abandoned";
      // A client's leases end with its registration.
      if (isRefusal(error, "lease-gone", "unauthenticated")) return this.#isOpen ? "lost" : "ended";
      throw error;
    } finally {
      this.#abort.abort("ended");
      // The node may still take a result that was found, or has taken it and must be asked for the receipt.
      await Promise.allSettled(this.#reports);
    }
  }

  /** Reads the short lists again without waiting for Bluesky's cache. @returns {void} */
  hurry() {
    this.#hurry.abort("hurried");
  }

  /**
   * @param {string} method
   * @param {string} action
   * @param {object} [json]
   * @param {import("./calls.js").Repetition} [repetition]
   * @returns {Promise<any>}
   */
  #call(method, action, json, repetition) {
    return this.#context.calls.call(method, `leases/${this.lease.id}${action}`, json, {
      signal: this.#abort.signal,
      isUrgent: true,
      ...repetition,
    });
  }

  /** @returns {Promise<void>} */
  async #checkAll() {
    const { users, schema } = this.lease;
    const batches = [];
    for (let start = 0; start < users.length; start += usersPerRequest) batches.push(users.slice(start, start + usersPerRequest));
    await Promise.all(batches.map(batch => (schema === "users" ? this.#readLists(batch) : this.#check(batch))));
  }

  /** @param {User[]} users @returns {Promise<void>} */
  #check(users) {
    return this.#context.workload.during(1, async () => this.#report(await this.#bluesky.check(users)));
  }

  /** Reads the lists of some users side by side, the longest first. @param {User[]} users @returns {Promise<void>} */
  async #readLists(users) {
    const { workload } = this.#context;
    /** @type {Parameters<typeof readList>[1][]} */
    const found = await workload.during(users.length, () => this.#bluesky.find(users));
    const size = (/** @type {(typeof found)[0]} */ { profile }) => Math.min(sizeOf(profile, this.lease) ?? 0, this.lease.maxConnections);
    workload.noteLists(found.map(size));
    const read = async (/** @type {(typeof found)[0]} */ one) => {
      for await (const row of readList(this.#bluesky, one, this.lease, seconds => this.#rest(seconds))) await this.#report([row]);
    };
    await Promise.all(found.sort((one, other) => size(other) - size(one)).map(one => workload.during(1, () => read(one))));
  }

  /** Waits before a second reading. Returns whether it has waited the whole time. @param {number} seconds @returns {Promise<boolean>} */
  async #rest(seconds) {
    this.restingLists++;
    await this.#context.workload.during(-1, () => this.#context.host.sleep(seconds, this.#hurry.signal)).catch(() => {});
    this.restingLists--;
    this.#abort.signal.throwIfAborted();
    return !this.#hurry.signal.aborted;
  }

  /** @param {Result[]} results @returns {Promise<void>} */
  async #report(results) {
    if (results.length === 0) return;

    const { workload, signal } = this.#context;
    const inTurn = (/** @type {() => Promise<unknown>} */ repeat) => {
      this.#repeated = this.#repeated.then(repeat);
      return workload.unlessOverdue(this.#repeated, signal);
    };
    const report = this.#call("POST", "/results", { results }, { inTurn, signal });
    this.#reports.add(report);
    const receipt = await report.finally(() => this.#reports.delete(report));

    if (receipt.state !== "open") this.#isOpen = false;
    if (results[0].complete === false) return;
    this.#accepted += receipt.accepted + receipt.replayed;
    this.#context.onResults(results, receipt.accepted + receipt.replayed);
  }

  /** Rejects if the lease is gone before its last report. @param {boolean} isNew @returns {Promise<never>} */
  async #keepRenewing(isNew) {
    // Only the node's times are compared: the clock of this machine may be wrong.
    const seconds = Math.min((Date.parse(this.lease.deadline) - Date.parse(this.lease.grantedAt)) / 1000, leaseSeconds);
    const pause = () => this.#context.host.sleep(Math.max(seconds / renewalsPerLease, 1), this.#abort.signal);
    if (isNew) await pause();
    for (;;) {
      // A conflict says that the deadline cannot move now.
      await this.#call("POST", "/renew").catch(error => {
        if (!isRefusal(error, "conflict")) throw error;
      });
      await pause();
    }
  }
}

// The work that only a vouched volunteer gets: senders, ties and groups. `PrivateWorker.swift` does the same.
// Who wants to write to whom is private, so the page for volunteers never loads this file.

import { sleep } from "./common.js";
import { GroupFailure, GroupReader, GroupRefusal } from "./group.js";
import { browserHost } from "./host.js";
import { shortened } from "./links.js";
import { errorNotice } from "./notices.js";
import { TieReader } from "./ties.js";
import { childOf } from "./waiting.js";

/**
 * @typedef {import("./ties.js").TieLease & { id: string, kind: string, source?: string, sources?: string[] }} PrivateLease
 * @typedef {{ source?: string, title?: string, ending?: string, fault?: string, optedOut?: Set<string> }} GroupReport
 * @typedef {{ onBusy: (isBusy: boolean) => void, onFailure: (text: string) => void }} Listener
 */

// While one lease is being reported, the requests of the other keep the pace.
const leasesAtOnce = 2;
const firstPauseSeconds = 0.1;
const longestPauseSeconds = 30;
// After any other failure than a lost registration, it asks again after this time.
const failurePauseSeconds = 60;
// A third of a lease's time.
const renewalSeconds = 20;
const [faultLength, titleLength] = [300, 200];
// After this many failed readings in a row, a group is not read again until the next recheck.
const groupAttempts = 3;
// How long a page waits for the node's answers before it leaves.
const answerSeconds = 3;
// If the page is still there after this time, it has stayed after all, and asks for leases again.
const leavingSeconds = 10;

/** The requests for a lease that have no answer yet. @type {Set<Promise<unknown>>} */
const requests = new Set();
/** No lease is requested before this has ended. @type {Promise<unknown>} */
let leaving = Promise.resolve();

/**
 * For a page that has created work and is about to leave. If a lease were granted as it goes, nobody could give that
 * lease back, and the work would wait until it expires.
 * @returns {Promise<void>}
 */
export async function prepareToLeave() {
  leaving = sleep(leavingSeconds);
  await Promise.race([Promise.allSettled(requests), sleep(answerSeconds)]);
}

/** It runs beside a client and makes its requests through that, so both keep to one pace and stop together. */
export class PrivateWorker {
  #client;
  #ties;
  #groups;
  #listener;
  /** @type {Set<string>} */
  #leases = new Set();
  /** How often the reading of each group has failed in a row. @type {Map<string, number>} */
  #groupFailures = new Map();

  /** @param {import("./client.js").Client} client @param {string} shortLinks The host of short links. @param {Listener} listener */
  constructor(client, shortLinks, listener) {
    this.#client = client;
    this.#ties = new TieReader(client.bluesky);
    this.#groups = new GroupReader(client.bluesky, shortLinks, client.signal);
    this.#listener = listener;
  }

  /** Works until the client is stopped. @returns {Promise<void>} */
  async run() {
    try {
      await Promise.all(Array.from({ length: leasesAtOnce }, (_, number) => this.#loop(number === 0)));
    } catch (error) {
      if (!this.#client.signal.aborted) throw error;
    }
  }

  /** Frees its work for others. The requests outlive the tab. If they are lost, the leases expire. @returns {void} */
  giveBack() {
    const headers = { ...this.#client.headers, "Content-Type": "application/json" };
    for (const id of this.#leases) {
      browserHost.sendLast(`/v1/private-leases/${id}/results`, { method: "POST", headers, body: "{}" });
    }
    this.#leases.clear();
  }

  /** @param {boolean} isFirst Only one loop asks as often as the node allows while there is no work. @returns {Promise<never>} */
  async #loop(isFirst) {
    for (let pause = 0; ; await sleep(pause, this.#client.signal)) {
      const longer = Math.max(firstPauseSeconds, Math.min(2 * pause, longestPauseSeconds));
      try {
        const { lease, retryAfterSeconds = 1 } = await this.#askForLease();
        if (lease) pause = (await this.#work(lease)) ? 0 : longer;
        else pause = Math.min(longer, retryAfterSeconds * (isFirst ? 1 : 3));
      } catch (error) {
        // The client registers again by itself.
        pause = /** @type {any} */ (error).slug === "unauthenticated" ? longer : failurePauseSeconds;
      }
    }
  }

  /** @returns {Promise<{ lease?: PrivateLease, retryAfterSeconds?: number }>} */
  async #askForLease() {
    await leaving;
    const request = this.#client.call("POST", "private-leases?allGroups=true");
    requests.add(request);
    return request.finally(() => requests.delete(request));
  }

  /** Ends the lease with whatever could be read. Returns whether that was anything. @param {PrivateLease} lease @returns {Promise<boolean>} */
  async #work(lease) {
    this.#leases.add(lease.id);
    this.#listener.onBusy(true);
    let { failure, ...results } = await this.#read(lease).catch(error => ({ failure: error }));
    this.#client.signal.throwIfAborted();
    let hasProgressed = !failure || ("ties" in results && results.ties.length > 0);
    await this.#report(lease, results).catch(error => {
      hasProgressed = false;
      failure ??= error;
    });
    this.#client.signal.throwIfAborted();
    this.#leases.delete(lease.id);
    this.#listener.onBusy(this.#leases.size > 0);
    // The work of a lease that has ended is handed out again.
    if (failure && failure.slug !== "lease-gone") this.#listener.onFailure(errorNotice(failure));
    return hasProgressed;
  }

  /** Returns the report that ends the lease, perhaps with a `failure`. @param {PrivateLease} lease @returns {Promise<any>} */
  async #read(lease) {
    if (lease.kind === "senders") return { senders: await this.#ties.senders(lease.senders) };
    if (lease.kind === "ties") return this.#ties.read(lease);
    if (lease.kind === "source" || lease.kind === "members") return this.#readGroups(lease);
    throw new Error("The cluster has a kind of work that this page does not know. Please reload it.");
  }

  /** @param {PrivateLease} lease @param {object} results @returns {Promise<unknown>} */
  #report(lease, results) {
    return this.#client.call("POST", `private-leases/${lease.id}/results`, results);
  }

  /** Reads side by side, but reports group after group, because new rows get that order. @param {PrivateLease} lease @returns {Promise<object>} */
  async #readGroups(lease) {
    const finished = childOf(this.#client.signal);
    const hasMembers = lease.kind === "members";
    // If the lease cannot be renewed, the next report fails too.
    if (hasMembers) this.#keepRenewing(lease, finished.signal).catch(() => {});
    const links = lease.sources ?? [lease.source ?? ""];
    /** @type {Promise<GroupReport>[]} */
    const readings = [];
    for (const [position, link] of links.entries()) {
      /** @type {Promise<unknown>} */
      let sent = readings.at(-1) ?? Promise.resolve();
      const take = (/** @type {object[]} */ members) => {
        finished.signal.throwIfAborted();
        sent = sent.then(() => finished.signal.aborted || this.#report(lease, { members, group: lease.sources && position }));
        sent.catch(error => finished.abort(error));
      };
      readings.push(this.#readGroup(link, hasMembers ? take : undefined).then(report => sent.then(() => report)));
    }
    const reports = await Promise.all(readings).finally(() => finished.abort());
    const hidden = reports.flatMap(report => report.optedOut ?? []);
    const optedOut = hidden.length > 0 ? new Set(hidden.flatMap(ids => [...ids])).size : undefined;
    const groups = reports.map(report => ({ ...report, optedOut: undefined }));
    for (const link of links) this.#groupFailures.delete(link);
    return lease.sources ? { groups, optedOut } : { ...groups[0], title: undefined, optedOut };
  }

  /** @param {string} link @param {(members: object[]) => void} [take] Without it, the group is only found. @returns {Promise<GroupReport>} */
  async #readGroup(link, take) {
    try {
      const group = await this.#groups.find(link);
      const found = { source: group.address, title: shortened(group.title, titleLength) };
      if (!take) return found;
      const { shortfall, optedOut } = await this.#groups.read(group, take);
      return { ...found, ending: shortfall ? "cutShort" : "whole", fault: shortfall, optedOut };
    } catch (error) {
      if (!(error instanceof GroupRefusal || error instanceof GroupFailure)) throw error;
      // One group that keeps failing must not hold back the others.
      const failures = (this.#groupFailures.get(link) ?? 0) + 1;
      this.#groupFailures.set(link, failures);
      if (error instanceof GroupFailure && failures < groupAttempts) throw error;
      // The node puts it into a sentence of its own.
      return { ending: "refused", fault: shortened(error.message.replace(/\.( Please try again later\.)?$/, ""), faultLength) };
    }
  }

  /** A wait for Bluesky can be longer than the lease. @param {PrivateLease} lease @param {AbortSignal} signal @returns {Promise<never>} */
  async #keepRenewing(lease, signal) {
    for (;;) {
      await sleep(renewalSeconds, signal);
      await this.#report(lease, { members: [] });
    }
  }
}

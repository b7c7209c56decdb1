// The work that only a vouched volunteer gets: senders, ties and groups. `PrivateWorker.swift` does the same.
// Who wants to write to whom is private, so the page for volunteers never loads this file.

import { fetchJSON, sleep } from "./common.js";
import { GroupReader, GroupRefusal } from "./group.js";
import { TieReader } from "./ties.js";

/**
 * @typedef {import("./ties.js").TieLease & { id: string, kind: string, source?: string }} PrivateLease
 * @typedef {{ onBusy: (isBusy: boolean) => void, onFailure: (text: string) => void }} Listener
 */

// While one lease is being reported, the requests of the other keep the pace.
const leasesAtOnce = 2;
const firstPauseSeconds = 0.1;
const longestPauseSeconds = 30;
// A node of an earlier release has no such work, and is asked again after this time.
const oldNodeSeconds = 60;
// A third of a lease's time.
const renewalSeconds = 20;
const faultLength = 300;

/** It runs beside a client and makes its requests through that, so both keep to one pace and stop together. */
export class PrivateWorker {
  #client;
  #ties;
  #groups;
  #listener;
  /** @type {Set<string>} */
  #leases = new Set();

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
      fetchJSON(`/v1/private-leases/${id}/results`, /** @type {any} */ ({ method: "POST", headers, body: "{}", keepalive: true }));
    }
    this.#leases.clear();
  }

  /** @param {boolean} isFirst Only one loop asks as often as the node allows while there is no work. @returns {Promise<never>} */
  async #loop(isFirst) {
    for (let pause = 0; ; await sleep(pause, this.#client.signal)) {
      const longer = Math.max(firstPauseSeconds, Math.min(2 * pause, longestPauseSeconds));
      try {
        const { lease, retryAfterSeconds = 1 } = await this.#client.call("POST", "private-leases");
        if (lease) pause = (await this.#work(lease)) ? 0 : longer;
        else pause = Math.min(longer, retryAfterSeconds * (isFirst ? 1 : 3));
      } catch (error) {
        // The client registers again by itself.
        pause = /** @type {any} */ (error).slug === "unauthenticated" ? longer : oldNodeSeconds;
      }
    }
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
    if (failure && failure.slug !== "lease-gone") this.#listener.onFailure(failure.message);
    return hasProgressed;
  }

  /** Returns the report that ends the lease, perhaps with a `failure`. @param {PrivateLease} lease @returns {Promise<any>} */
  async #read(lease) {
    if (lease.kind === "senders") return { senders: await this.#ties.senders(lease.senders) };
    if (lease.kind === "ties") return this.#ties.read(lease);
    if (lease.kind === "source" || lease.kind === "members") return this.#readGroup(lease);
    throw new Error("The cluster has a kind of work that this page does not know. Please reload it.");
  }

  /** @param {PrivateLease} lease @param {object} results @returns {Promise<unknown>} */
  #report(lease, results) {
    return this.#client.call("POST", `private-leases/${lease.id}/results`, results);
  }

  /** Reports each page as it comes. @param {PrivateLease} lease @returns {Promise<object>} */
  async #readGroup(lease) {
    const finished = new AbortController();
    // If the lease cannot be renewed, the next report fails too.
    if (lease.kind === "members") this.#keepRenewing(lease, AbortSignal.any([finished.signal, this.#client.signal])).catch(() => {});
    const shortened = (/** @type {string} */ text) => [...text].slice(0, faultLength).join("");
    try {
      const group = await this.#groups.find(lease.source ?? "");
      if (lease.kind === "source") return { source: group.address };
      const { shortfall, optedOut } = await this.#groups.read(group, members => this.#report(lease, { members }));
      return { source: group.address, ending: shortfall ? "cutShort" : "whole", optedOut, fault: shortfall && shortened(shortfall) };
    } catch (error) {
      if (!(error instanceof GroupRefusal)) throw error;
      // The node puts it into a sentence of its own.
      return { ending: "refused", fault: shortened(error.message.replace(/\.$/, "")) };
    } finally {
      finished.abort();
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

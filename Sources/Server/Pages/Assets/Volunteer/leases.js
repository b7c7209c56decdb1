// The leases that a client holds. It works on each, also on one whose grant it has never heard of.

import { isRefusal } from "./calls.js";
import { LeaseWork } from "./lease.js";

/**
 * @typedef {import("./lease.js").Lease} Lease
 * @typedef {object} Listener
 * @property {(lease: Lease, ending: import("./lease.js").Ending) => void} onEnded
 * @property {() => void} onChange Is called when a lease or a search begins or ends.
 * @property {(error: unknown) => void} onFailure
 */

export class Leases {
  #context;
  #listener;
  /** The oldest first. @type {Map<string, LeaseWork>} */
  #held = new Map();
  /** While the node is asked for its list, the leases that have ended since. It may still name them. @type {Set<string> | undefined} */
  #endedInSearch;
  #isSearchWanted = false;

  /** @param {import("./lease.js").LeaseContext} context @param {Listener} listener */
  constructor(context, listener) {
    this.#context = context;
    this.#listener = listener;
  }

  /** @returns {string[]} */
  get ids() {
    return [...this.#held.keys()];
  }

  /** Whether the client may hold leases that it does not know yet. @returns {boolean} */
  get isSearching() {
    return this.#endedInSearch !== undefined;
  }

  /** @param {string} service @returns {number} */
  countOf(service) {
    return this.#workOf(service).length;
  }

  /** Begins to work on a lease. @param {Lease} lease @param {boolean} isNew @returns {void} */
  take(lease, isNew) {
    if (this.#held.has(lease.id)) return;
    const work = new LeaseWork(lease, this.#context);
    this.#held.set(lease.id, work);
    work.run(isNew).then(ending => {
      this.#held.delete(lease.id);
      this.#endedInSearch?.add(lease.id);
      this.#listener.onEnded(lease, ending);
      this.#listener.onChange();
    }, this.#listener.onFailure);
    this.#listener.onChange();
  }

  /** Asks the node for the client's leases, beside all other work. While one is in a lost shard, the node lists none. @returns {void} */
  search() {
    // A list that is on its way may be older than the reason for this search.
    this.#isSearchWanted = true;
    if (!this.isSearching) this.#searchWhileWanted().catch(this.#listener.onFailure);
  }

  /**
   * Keeps half of the cap for other work: the oldest leases beyond that stop waiting for their second readings.
   * @param {string} service
   * @param {number} cap
   * @returns {void}
   */
  makeRoom(service, cap) {
    const resting = this.#workOf(service).filter(work => work.restingLists > 0);
    for (const work of resting.slice(0, Math.max(0, resting.length - Math.floor(cap / 2)))) work.hurry();
  }

  /** @returns {void} */
  hurry() {
    for (const work of this.#held.values()) work.hurry();
  }

  /** @param {string} service @returns {LeaseWork[]} */
  #workOf(service) {
    return [...this.#held.values()].filter(({ lease }) => lease.service === service);
  }

  /** @returns {Promise<void>} */
  async #searchWhileWanted() {
    while (this.#isSearchWanted) {
      const ended = new Set();
      [this.#isSearchWanted, this.#endedInSearch] = [false, ended];
      const { items } = await this.#context.calls.call("GET", "leases", undefined, { isUrgent: true }).catch(error => {
        if (isRefusal(error, "unauthenticated")) return { items: [] };
        throw error;
      });
      for (const lease of items) if (!ended.has(lease.id)) this.take(lease, false);
    }
    this.#endedInSearch = undefined;
    this.#listener.onChange();
  }
}

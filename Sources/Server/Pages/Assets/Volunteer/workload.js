// How much work a client has under way, and how much more keeps its pace.

import { untilAborted, withTimeLimit } from "./waiting.js";

/** @typedef {import("./host.js").Host} Host */

// Requests that must be ready at a time to keep the pace, if an answer takes over half a second.
const neededStreams = 4;
// Ten seconds of the tab's pace. Stop then ends soon, and a phone that often locks its screen still finishes most of its leases.
const mostRequestsPerLease = 50;
// After a lost lease. A phone that is awake for seconds at a time must finish more leases than it loses, or it is throttled.
const fewestRequestsPerLease = 4;
const usersPerPage = 100;
// A call without a result for this long holds up no other work. It may need a shard that is lost.
const overdueSeconds = 10;

export class Workload {
  #host;
  #onRoom;
  // A stream is a batch or a list that is being worked on. Each has one request under way at a time.
  #streams = 0;
  // The lists that the client has looked up, and their pages.
  #seen = { lists: 0, pages: 0 };
  #requestsPerLease = mostRequestsPerLease;

  /** @param {Host} host @param {() => void} onRoom Is called when the client may need another lease. */
  constructor(host, onRoom) {
    this.#host = host;
    this.#onRoom = onRoom;
  }

  /** @returns {boolean} */
  get isFull() {
    return this.#streams >= neededStreams;
  }

  /** The lists to ask for in one lease. Undefined until the client has seen how long they are. @returns {number | undefined} */
  get listsPerLease() {
    const { lists, pages } = this.#seen;
    return lists > 0 ? Math.ceil((this.#requestsPerLease * lists) / pages) : undefined;
  }

  /** Leases are small after a loss, and grow again with each that is not lost. @param {boolean} isLost @returns {void} */
  noteEndedLease(isLost) {
    this.#requestsPerLease = isLost ? fewestRequestsPerLease : Math.min(this.#requestsPerLease + 1, mostRequestsPerLease);
  }

  /** @param {number[]} sizes @returns {void} */
  noteLists(sizes) {
    this.#seen.lists += sizes.length;
    this.#seen.pages += sizes.reduce((sum, size) => sum + Math.floor(size / usersPerPage) + 1, 0);
  }

  /**
   * Counts `work` as so many streams while it lasts. A stream that only waits counts itself as -1.
   * @template Value
   * @param {number} streams
   * @param {() => Promise<Value>} work
   * @returns {Promise<Value>}
   */
  async during(streams, work) {
    this.#add(streams);
    try {
      return await work();
    } finally {
      this.#add(-streams);
    }
  }

  /**
   * Waits for a call of a stream. Once the call is overdue, other work takes the stream's place.
   * @template Value
   * @param {Promise<Value>} call
   * @param {AbortSignal} signal
   * @returns {Promise<Value>}
   */
  async unlessOverdue(call, signal) {
    const settled = call.catch(() => {});
    await withTimeLimit(this.#host, overdueSeconds, signal, limit => Promise.race([settled, untilAborted(limit)]));
    return this.during(-1, () => call);
  }

  /** @param {number} streams @returns {void} */
  #add(streams) {
    const wasFull = this.isFull;
    this.#streams += streams;
    if (wasFull && !this.isFull) this.#onRoom();
  }
}

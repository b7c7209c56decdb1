// Decides when a tab asks for a lease, and for which service.
//
// Each service has its own delay, so a crowd that waits for one does not keep the tab from another. A tab without work asks
// for one service at a time. That is enough, because an empty answer names the other services that have work.

/**
 * @typedef {{ name: string, platform?: string, direction?: string }} Service
 * @typedef {{ leases: import("./lease.js").Lease[], cap: number, outstanding: number, retryAfterSeconds?: number, reason?: string,
 *   coolDownUntil?: string, servicesWithWork?: string[] }} Grant
 * @typedef {object} Entry
 * @property {Service} service
 * @property {number} dueAt
 * @property {Grant} [empty] The last answer, unless that had a lease, or something has changed since.
 * @property {boolean} [isSaidToHaveWork] Whether the answers for other services name this one.
 */

// The time from an empty answer to the next request that is likely to get one. It keeps a tab without work below 3 MB an hour.
const [idleGapSeconds, busyGapSeconds] = [2, 1];
// The node's delay for these reasons ends with one of the tab's own leases.
const limitsOfHeldLeases = ["cap", "network"];
const limits = [...limitsOfHeldLeases, "capability"];

/** @param {Service} service @returns {boolean} */
const isForBrowsers = ({ name, platform, direction }) => name === "dmcheck-bluesky" || (platform === "bluesky" && Boolean(direction));

/** Times are seconds of the host's `uptime`. */
export class Schedule {
  /** @type {Entry[]} */
  #entries = [];
  /** The services that the node has listed, or named before that, also those that a tab cannot check. @type {string[]} */
  #known = [];
  /** @type {string[]} */
  #withWork = [];
  #lastEmptyAt = -Infinity;
  #pausedUntil = -Infinity;
  /** Whether an answer has named a service that the last list lacked. */
  hasNewService = false;

  /** @param {Service[]} services @returns {void} */
  setServices(services) {
    this.#known = [...services.map(({ name }) => name), ...this.#withWork];
    this.#entries = services.filter(isForBrowsers).map(service => ({ dueAt: -Infinity, ...this.#find(service.name), service }));
    this.hasNewService = false;
  }

  /** The last answers, if no service is expected to have a lease for the tab. @returns {Grant[] | undefined} */
  get emptyAnswers() {
    const answers = this.#entries.flatMap(({ empty }) => empty ?? []);
    return answers.length === this.#entries.length ? answers : undefined;
  }

  /**
   * The service to ask for next, and when. There is none if the cluster has no service for browsers.
   * @param {number} now
   * @param {boolean} isBusy Whether the tab holds a lease.
   * @returns {{ service: Service, at: number } | undefined}
   */
  next(now, isBusy) {
    const gapEnd = this.#lastEmptyAt + (isBusy ? busyGapSeconds : idleGapSeconds);
    const choices = this.#entries.map(entry => ({
      ...entry,
      at: Math.max(now, this.#pausedUntil, entry.dueAt, entry.empty ? gapEnd : now),
    }));
    const rank = (/** @type {Entry} */ entry) => (entry.empty && entry.isSaidToHaveWork ? 0 : 1);
    // Among services that are ready at the same time, the one that has waited longest is asked, so they take turns.
    return choices.sort((one, other) => one.at - other.at || rank(one) - rank(other) || (one.dueAt < other.dueAt ? -1 : 1))[0];
  }

  /** @param {string} name @param {Grant} grant @param {number} now @returns {void} */
  noteAnswer(name, grant, now) {
    const entry = this.#find(name);
    if (!entry) return;
    if (grant.leases.length > 0) {
      Object.assign(entry, { dueAt: now, empty: undefined, isSaidToHaveWork: false });
      return;
    }
    Object.assign(entry, { dueAt: now + (grant.retryAfterSeconds ?? 0), empty: grant });
    this.#lastEmptyAt = now;

    this.#withWork = grant.servicesWithWork ?? [];
    this.hasNewService ||= this.#withWork.some(other => !this.#known.includes(other));
    for (const other of this.#entries.filter(one => one !== entry)) {
      const hasWork = this.#withWork.includes(other.service.name);
      // Only news ends a delay. Work that stays may be none that this tab can get.
      const isNews = hasWork && !other.isSaidToHaveWork && !limits.includes(other.empty?.reason ?? "");
      if (isNews) Object.assign(other, { dueAt: Math.min(other.dueAt, now), empty: undefined });
      other.isSaidToHaveWork = hasWork;
    }
  }

  /**
   * The node counts a lease that the tab does not know. If it is still being granted, only the next answer tells.
   * @param {string} name
   * @param {number} now
   * @returns {void}
   */
  noteUnknownLease(name, now) {
    const entry = this.#find(name);
    // Asking beyond the capability counts against a client.
    if (entry && entry.empty?.reason !== "capability") entry.dueAt = Math.min(entry.dueAt, now);
  }

  /** @param {number} now @returns {void} */
  noteEndedLease(now) {
    for (const entry of this.#entries) {
      if (limitsOfHeldLeases.includes(entry.empty?.reason ?? ""))
        Object.assign(entry, { dueAt: Math.min(entry.dueAt, now), empty: undefined });
    }
  }

  /** Asks for nothing until `end`, and then for this service last. @param {string} name @param {number} end @returns {void} */
  pauseAfter(name, end) {
    this.#pausedUntil = Math.max(this.#pausedUntil, end);
    const entry = this.#find(name);
    if (entry) entry.dueAt = Math.max(entry.dueAt, end);
  }

  /** @param {string} name @returns {Entry | undefined} */
  #find(name) {
    return this.#entries.find(({ service }) => service.name === name);
  }
}

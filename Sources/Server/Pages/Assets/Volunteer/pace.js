// The pace of the requests to Bluesky. All tabs of a browser keep it together, because they share an address.
//
// A tab holds a Web Lock from one request until the next may be sent. The storage has the time of that next request too, for
// browsers without locks. It reaches other tabs too late to keep the pace alone.

import { takeLock, withTimeLimit } from "./waiting.js";

/** @typedef {import("./host.js").Host} Host */

// Bluesky allows each address about ten requests a second. Half of that is left for the volunteer's own use.
const spacingSeconds = 0.2;
const longestPauseSeconds = 3600;
// A tab that keeps the lock for this long is frozen, and loses it.
const lockSeconds = 3;
const lockName = "dmcheck.pace";
// The host's timers are punctual in the background only for a sleep that has a signal.
const neverAborted = new AbortController().signal;

export class Pace {
  #host;
  #onPause;
  // Both are in milliseconds. They are stored apart, so that a tab which has not yet heard of a pause does not overwrite it.
  #nextRequestAt;
  #pausedUntil;
  /** The turn of the request that has asked last. @type {Promise<unknown>} */
  #lastTurn = Promise.resolve();

  /** @param {Host} host @param {(end: number) => void} onPause */
  constructor(host, onPause) {
    this.#host = host;
    this.#onPause = onPause;
    this.#nextRequestAt = host.stored("localStorage", "dmcheck.nextRequestAt");
    this.#pausedUntil = host.stored("localStorage", "dmcheck.pausedUntil");
  }

  /** Whether Bluesky has asked for a pause that still lasts. @returns {boolean} */
  get isPaused() {
    return this.#secondsUntil(this.#pausedUntil, longestPauseSeconds) > 0;
  }

  /** Lets no tab send a request for this long. @param {number} seconds @returns {void} */
  pause(seconds) {
    const isLonger = seconds > this.#secondsUntil(this.#pausedUntil, longestPauseSeconds);
    if (isLonger) this.#pausedUntil.set(this.#host.now() + 1000 * Math.min(seconds, longestPauseSeconds));
  }

  /** Resolves when one request may be sent. @param {AbortSignal} signal @returns {Promise<void>} */
  turn(signal) {
    const turn = this.#lastTurn.then(() => this.#takeTurn(signal));
    this.#lastTurn = turn.catch(() => {});
    return turn;
  }

  /**
   * A time that is further away than `longest` means that the clock was set back.
   * @param {import("./host.js").Stored} time
   * @param {number} longest
   * @returns {number}
   */
  #secondsUntil(time, longest) {
    const seconds = (time.get() - this.#host.now()) / 1000;
    return seconds > 0 && seconds <= longest ? seconds : 0;
  }

  /** @param {AbortSignal} signal @returns {Promise<void>} */
  async #takeTurn(signal) {
    const gap = () => this.#secondsUntil(this.#nextRequestAt, 2 * spacingSeconds);
    for (;;) {
      signal.throwIfAborted();
      if (this.isPaused) {
        this.#onPause(this.#pausedUntil.get());
        await this.#host.sleep(this.#secondsUntil(this.#pausedUntil, longestPauseSeconds), signal);
      }

      const release = await this.#lock(signal);
      // Without locks, the random part gives every tab a chance to be first.
      if (gap() > 0) await this.#host.sleep(gap() + (this.#host.random() * spacingSeconds) / 20, neverAborted);
      if (gap() === 0 && !this.isPaused) {
        this.#nextRequestAt.set(this.#host.now() + 1000 * spacingSeconds);
        this.#host.sleep(spacingSeconds, neverAborted).then(release);
        return;
      }
      release?.();
    }
  }

  /**
   * Returns what releases the lock, or null if the browser gives none.
   * @param {AbortSignal} signal
   * @returns {Promise<(() => void) | null>}
   */
  async #lock(signal) {
    const locks = this.#host.locks();
    if (!locks) return null;
    for (;;) {
      const askedAt = this.#host.uptime();
      const take = (/** @type {AbortSignal} */ limit) => takeLock(locks, lockName, { signal: limit });
      const release = await withTimeLimit(this.#host, lockSeconds, signal, take).catch(() => null);
      if (release && this.#host.uptime() - askedAt < lockSeconds) return release;

      // Either the holder is frozen, or this tab was, and cannot know who has the lock now. The holder may just have sent a request.
      release?.();
      signal.throwIfAborted();
      const releaseStolen = await takeLock(locks, lockName, { steal: true }).catch(() => null);
      // A browser that blocks storage refuses all locks.
      if (!releaseStolen) return null;
      await this.#host.sleep(spacingSeconds, neverAborted);
      releaseStolen();
    }
  }
}

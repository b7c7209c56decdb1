// Virtual time, and random numbers that a seed decides.

import { setImmediate as settle } from "node:timers/promises";

/** The time of day at the second 0. */
export const epoch = Date.UTC(2026, 0, 1);

export class Clock {
  /** In seconds. */
  now = 0;
  // The next is the last.
  #timers = [];

  get date() {
    return new Date(epoch + 1000 * this.now);
  }

  /** Returns a function that cancels the timer. */
  after(seconds, action) {
    const timer = { at: this.now + Math.max(seconds, 0.001), action };
    this.#timers.splice(this.#timers.findLastIndex(other => other.at > timer.at) + 1, 0, timer);
    return () => {
      const place = this.#timers.indexOf(timer);
      if (place >= 0) this.#timers.splice(place, 1);
    };
  }

  every(seconds, action) {
    this.after(seconds, () => {
      action();
      this.every(seconds, action);
    });
  }

  /** Lets so many seconds pass, or fewer if `isDone` says so. Returns whether it did. */
  async run(seconds, isDone = () => false) {
    const end = this.now + seconds;
    for (await settle(); !isDone(); await settle()) {
      if (!(this.#timers.at(-1)?.at <= end)) {
        this.now = end;
        return false;
      }
      const timer = this.#timers.pop();
      this.now = timer.at;
      timer.action();
    }
    return true;
  }
}

export class Dice {
  #state;

  constructor(seed) {
    this.#state = seed >>> 0;
  }

  /** From 0 to below 1: a counter that is mixed by the last step of MurmurHash3. */
  next() {
    this.#state = (this.#state + 0x9e3779b9) >>> 0;
    let bits = Math.imul(this.#state ^ (this.#state >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
  }

  between(low, high) {
    return low + this.next() * (high - low);
  }

  chance(share) {
    return this.next() < share;
  }

  pick(choices) {
    return choices[Math.floor(this.next() * choices.length)];
  }
}

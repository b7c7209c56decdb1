// The identities of this browser. Each tab works under one of its own, and the next tab that opens takes a free one.

import { takeLock, withTimeLimit } from "./waiting.js";

/**
 * @typedef {import("./host.js").Host} Host
 * @typedef {{ id: string, secret: string, name: string, displayName?: string, invite?: string }} Identity
 */

export class Identities {
  #host;
  #all;

  /** @param {Host} host @param {string} key Where the browser keeps them. */
  constructor(host, key) {
    this.#host = host;
    this.#all = host.stored("localStorage", key);
  }

  /** Makes and claims one with a random id, of at most 19 digits, and a secret. @param {string} name @returns {Promise<Identity>} */
  async create(name) {
    const hex = (/** @type {number} */ count) =>
      Array.from(this.#host.secretBytes(count), byte => byte.toString(16).padStart(2, "0")).join("");
    const id = String((BigInt(`0x${hex(8)}`) >> 2n) + 1n);
    await this.claim(id);
    return { id, secret: hex(32), name };
  }

  /**
   * Locks `id` for the life of this page. Returns false if another tab holds it.
   * @param {string} id
   * @param {number} [seconds] How long to wait for it.
   * @returns {Promise<boolean>}
   */
  async claim(id, seconds = 0) {
    const locks = this.#host.locks();
    if (!locks) return true;
    // A browser that blocks storage refuses all locks. No other tab can have this identity then.
    const take = (/** @type {LockOptions} */ options) =>
      takeLock(locks, `dmcheck.${id}`, options).then(Boolean, () => !options.signal?.aborted);
    return seconds > 0 ? withTimeLimit(this.#host, seconds, undefined, signal => take({ signal })) : take({ ifAvailable: true });
  }

  /** Claims the first that no tab uses. @returns {Promise<Identity | undefined>} */
  async takeFree() {
    for (const identity of this.#all.get() ?? []) if (await this.claim(identity.id)) return identity;
    return undefined;
  }

  /** @param {Identity} identity @returns {void} */
  keep({ id, secret, name, displayName }) {
    const all = new Map(this.#others("").map(identity => [identity.id, identity]));
    this.#all.set([...all.set(id, { id, secret, name, displayName }).values()]);
  }

  /** @param {string} id @returns {void} */
  forget(id) {
    this.#all.set(this.#others(id));
  }

  /** @param {string} id @returns {Identity[]} */
  #others(id) {
    return (this.#all.get() ?? []).filter((/** @type {Identity} */ identity) => identity.id !== id);
  }
}

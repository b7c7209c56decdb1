// The identities of this browser. Each tab works under one of its own, and the next tab that opens takes a free one.

import { stored } from "./common.js";

/** @typedef {{ id: string, secret: string, name: string, displayName?: string }} Identity */

/**
 * Locks `id` for the life of this page. Returns false if another tab holds it.
 * @param {string} id
 * @param {number} [seconds] How long to wait for it.
 * @returns {Promise<boolean>}
 */
export function claim(id, seconds = 0) {
  return new Promise(resolve => {
    if (!navigator.locks) return resolve(true);
    const signal = seconds > 0 ? AbortSignal.timeout(seconds * 1000) : undefined;
    const hold = (/** @type {Lock | null} */ lock) => (lock ? new Promise(() => resolve(true)) : resolve(false));
    navigator.locks.request(`dmcheck.${id}`, signal ? { signal } : { ifAvailable: true }, hold).catch(() => resolve(!signal?.aborted));
  });
}

export class Identities {
  #all;

  /** @param {string} key Where the browser keeps them. */
  constructor(key) {
    this.#all = stored("localStorage", key);
  }

  /** Claims the first that no tab uses. @returns {Promise<Identity | undefined>} */
  async takeFree() {
    for (const identity of this.#all.get() ?? []) if (await claim(identity.id)) return identity;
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

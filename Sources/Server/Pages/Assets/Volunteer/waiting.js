// Ways to wait, and to end a wait. Safari before 17.4 lacks `AbortSignal.any`, and before 16 also `AbortSignal.timeout`.

/** @typedef {import("./host.js").Host} Host */

/**
 * A controller that is also aborted with `parent`. Abort it after its use, so that the parent forgets it.
 * @param {AbortSignal} [parent]
 * @returns {AbortController}
 */
export function childOf(parent) {
  const child = new AbortController();
  const follow = () => child.abort(parent?.reason);
  parent?.addEventListener("abort", follow);
  child.signal.addEventListener("abort", () => parent?.removeEventListener("abort", follow));
  if (parent?.aborted) follow();
  return child;
}

/** @param {AbortSignal} signal @returns {Promise<unknown>} */
export const untilAborted = signal => new Promise(resolve => (signal.aborted ? resolve(null) : signal.addEventListener("abort", resolve)));

/**
 * Runs `work` with a signal that is aborted after `seconds`, or with `parent`.
 * @template Value
 * @param {Host} host
 * @param {number} seconds
 * @param {AbortSignal | undefined} parent
 * @param {(signal: AbortSignal) => Promise<Value>} work
 * @returns {Promise<Value>}
 */
export async function withTimeLimit(host, seconds, parent, work) {
  const limit = childOf(parent);
  const end = () => limit.abort("ended");
  host.sleep(seconds, limit.signal).then(end, end);
  try {
    return await work(limit.signal);
  } finally {
    end();
  }
}

/**
 * Takes a Web Lock, which all tabs of the browser share.
 * @param {LockManager} locks
 * @param {string} name
 * @param {LockOptions} options
 * @returns {Promise<(() => void) | null>} What releases the lock, or null if `ifAvailable` has found it taken.
 */
export function takeLock(locks, name, options) {
  return new Promise((resolve, reject) => {
    const hold = (/** @type {Lock | null} */ lock) => (lock ? new Promise(release => resolve(() => release(null))) : resolve(null));
    locks.request(name, options, hold).catch(reject);
  });
}

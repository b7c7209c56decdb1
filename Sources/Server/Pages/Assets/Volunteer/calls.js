// The calls of the API, and their repetition.

import { isSuccess, slugOf } from "./cluster.js";
import { busyNotice, outageNotice, throttleNotice } from "./notices.js";

/**
 * @typedef {import("./host.js").Host} Host
 * @typedef {import("./cluster.js").Cluster} Cluster
 * @typedef {{ isAnswered: boolean, body: any, hasLostAnswer: boolean, retryAfterSeconds: number }} Attempt
 * @typedef {object} Repetition
 * @property {AbortSignal} [signal] Ends the call, in place of the caller's signal.
 * @property {boolean} [isUrgent] Whether a lease waits for the call.
 * @property {(repeat: () => Promise<any>) => Promise<any>} [inTurn] Decides when the repetitions begin.
 */

const longestPauseSeconds = 30;
// A call that a lease waits for has short pauses. After so many, the lease has expired, and there is no hurry.
const [urgentPauseSeconds, urgentPauses] = [4, 20];
// An operator may end a throttle at any time.
const throttledPauseSeconds = 15;

/** An answer of a node that repeating the call would not change. */
export class Refusal extends Error {
  /** @param {import("./cluster.js").Answer} answer */
  constructor(answer) {
    super(`The server refused: ${answer.body.detail ?? answer.body.title}`);
    this.slug = slugOf(answer);
  }
}

/** @param {unknown} error @param {string[]} slugs @returns {boolean} */
export const isRefusal = (error, ...slugs) => error instanceof Refusal && slugs.includes(error.slug ?? "");

export class Calls {
  #host;
  #cluster;
  #caller;
  #onTrouble;
  /** Whether the last call was turned away because the client is throttled. */
  isThrottled = false;

  /**
   * @param {Host} host
   * @param {Cluster} cluster
   * @param {{ signal: AbortSignal, headers?: Record<string, string>, credentials?: RequestCredentials }} caller
   * @param {(notice?: string) => void} onTrouble Gets the reason for each repetition, and nothing when a node has answered.
   */
  constructor(host, cluster, caller, onTrouble) {
    this.#host = host;
    this.#cluster = cluster;
    this.#caller = caller;
    this.#onTrouble = onTrouble;
  }

  /**
   * Returns the body of the answer, or throws a `Refusal`. Repeats the call while the cluster is unreachable or busy.
   * @param {string} method
   * @param {string} path
   * @param {object} [json]
   * @param {Repetition} [repetition]
   * @returns {Promise<any>}
   */
  async call(method, path, json, { signal = this.#caller.signal, isUrgent = false, inTurn } = {}) {
    for (let failures = 0; ; failures++) {
      const attempt = await this.attempt(method, path, json, signal);
      if (attempt.isAnswered) return attempt.body;
      await this.#host.sleep(this.pauseAfter(attempt, failures, isUrgent), signal);
      if (inTurn) return inTurn(() => this.call(method, path, json, { signal, isUrgent }));
    }
  }

  /**
   * Makes the call once.
   * @param {string} method
   * @param {string} path
   * @param {object} [json]
   * @param {AbortSignal} [signal]
   * @returns {Promise<Attempt>}
   */
  async attempt(method, path, json, signal = this.#caller.signal) {
    const headers = { ...this.#caller.headers, ...(json && { "Content-Type": "application/json" }) };
    const answer = await this.#cluster.send(`/v1/${path}`, { ...this.#caller, method, headers, signal, body: JSON.stringify(json) });
    const { status, body, hasLostAnswer } = answer;
    const attempt = { isAnswered: isSuccess(answer), body, hasLostAnswer, retryAfterSeconds: Number(body?.retryAfterSeconds) || 0 };
    const isPassing = slugOf(answer) === undefined || status >= 500 || status === 408 || status === 429;
    this.isThrottled = status === 429 && body?.throttled === true;

    if (attempt.isAnswered || !isPassing) {
      this.#onTrouble();
      if (!attempt.isAnswered) throw new Refusal(answer);
    } else if (this.isThrottled) {
      this.#onTrouble(throttleNotice(this.#host.now() + 1000 * attempt.retryAfterSeconds));
      attempt.retryAfterSeconds = Math.min(attempt.retryAfterSeconds, throttledPauseSeconds);
    } else {
      this.#onTrouble(status === 0 ? outageNotice(this.#host.otherNodes()) : busyNotice);
    }
    return attempt;
  }

  /**
   * The seconds until a failed attempt is repeated. The random part keeps a crowd from returning together.
   * @param {Attempt} attempt
   * @param {number} earlierFailures
   * @param {boolean} [isUrgent]
   * @returns {number}
   */
  pauseAfter(attempt, earlierFailures, isUrgent = false) {
    const longest = isUrgent && earlierFailures < urgentPauses ? urgentPauseSeconds : longestPauseSeconds;
    return Math.max(attempt.retryAfterSeconds, Math.min(2 ** earlierFailures, longest)) + this.#host.random();
  }
}

// The requests to Bluesky's public API, and what follows when they fail.

import { fetchJSON } from "./cluster.js";
import { blockedNotice, blueskyFaultNotice, pauseNotice } from "./notices.js";
import { Pace } from "./pace.js";

/**
 * @typedef {import("./host.js").Host} Host
 * @typedef {{ method: string, query: string[][] | Record<string, string>, isValid: (body: any) => boolean }} Question
 * @typedef {{ status: number, body?: any }} Reply The status is 0 without an answer.
 */

// The pauses double up to this length, so that these failures take two minutes.
const [maximumFailures, longestPauseSeconds] = [12, 15];
// The pause after a 429 that names none. It doubles with each further one.
const [firstRefusalSeconds, longestRefusalSeconds] = [10, 300];
// A content blocker may be turned on while a tab has no work. So long does an answer count, and so often does such a tab ask.
const answerCountsSeconds = 180;

/** @param {number} earlierFailures @returns {number} */
const pauseAfter = earlierFailures => Math.min(2 ** earlierFailures, longestPauseSeconds);

/** Shows whether Bluesky works. The account need not exist. @type {Question} */
const witness = { method: "actor.getProfiles", query: { actors: "bsky.app" }, isValid: body => Array.isArray(body.profiles) };

/** Bluesky has answered no request for minutes. */
export class BlueskyOutage extends Error {
  constructor() {
    super("This browser cannot reach Bluesky. Check your connection and your content blockers, or try again later.");
  }
}

export class BlueskyRequests {
  #host;
  #base;
  #onTrouble;
  #pace;
  /** Until when the last request shows that Bluesky can be reached. */
  #reachableUntil = -Infinity;
  /** Whether the last request has had no answer that the page may read. A refusal without the header for CORS looks like that. */
  #isSilent = false;
  /** The probes since the last look-up that was answered. An answer for the witness may come from a cache, and does not count. */
  #probes = 0;
  /** Says whether the probe that is under way has had no answer either. @type {Promise<boolean> | undefined} */
  #probe;

  /** @param {Host} host @param {string} base @param {(notice?: string) => void} onTrouble Gets nothing when Bluesky has answered. */
  constructor(host, base, onTrouble) {
    this.#host = host;
    this.#base = base;
    this.#onTrouble = onTrouble;
    this.#pace = new Pace(host, end => onTrouble(pauseNotice(end)));
  }

  /** Whether Bluesky has answered the last request, not long ago, and takes more. @returns {boolean} */
  get isReachable() {
    return this.#host.uptime() < this.#reachableUntil && !this.#pace.isPaused;
  }

  /** Asks for as long as it takes. @param {AbortSignal} signal @returns {Promise<void>} */
  async untilReachable(signal) {
    for (let failures = 0, refusals = 0; !this.isReachable; ) {
      const { status, body } = await this.#send(witness, refusals, signal);
      if (status === 429) refusals++;
      else if (!body && status !== 0) await this.#host.sleep(pauseAfter(failures++), signal);
    }
  }

  /**
   * Returns a valid body, or the error body of a 400. Anything else is tried again, and never becomes a verdict.
   * Returns undefined if Bluesky keeps failing for this question alone, and throws a `BlueskyOutage` if it fails for all.
   * @param {Question} question
   * @param {number} strikes How many answers of 500 are enough to give up.
   * @param {AbortSignal} signal
   * @returns {Promise<any>}
   */
  async get(question, strikes, signal) {
    for (let failures = 0, refusals = 0; ; ) {
      const { status, body } = await this.#send(question, refusals, signal);
      if (body) return body;
      if (status === 429) {
        refusals++;
      } else if (status === 500 && question !== witness) {
        await this.get(witness, Infinity, signal);
        if (--strikes === 0) return undefined;
      } else if (++failures < maximumFailures) {
        if (status !== 0) await this.#host.sleep(pauseAfter(failures - 1), signal);
      } else {
        if (question !== witness && (await this.#send(witness, 0, signal)).body) return undefined;
        throw new BlueskyOutage();
      }
    }
  }

  /**
   * Sends one request in its turn. The result has a body only if that can be used.
   * While Bluesky is silent, one request probes after a pause. The others wait, and fail with it without being sent.
   * @param {Question} question
   * @param {number} earlierRefusals
   * @param {AbortSignal} signal
   * @returns {Promise<Reply>}
   */
  async #send(question, earlierRefusals, signal) {
    for (;;) {
      signal.throwIfAborted();
      if (!this.#isSilent) {
        await this.#pace.turn(signal);
        if (!this.#isSilent) return this.#exchange(question, earlierRefusals, signal);
      } else if (!this.#probe) {
        return this.#sendProbe(question, earlierRefusals, signal);
      } else if (await this.#probe) {
        return { status: 0 };
      }
    }
  }

  /** @param {Question} question @param {number} earlierRefusals @param {AbortSignal} signal @returns {Promise<Reply>} */
  async #sendProbe(question, earlierRefusals, signal) {
    const sending = this.#host
      .sleep(pauseAfter(this.#probes++), signal)
      .then(() => this.#pace.turn(signal))
      .then(() => this.#exchange(question, earlierRefusals, signal));
    const hasFailed = sending.then(({ status }) => status === 0).catch(() => false);
    this.#probe = hasFailed.finally(() => {
      this.#probe = undefined;
    });
    // Another request is the next probe, because this one may fail for a reason of its own.
    if (await this.#probe) await this.#host.sleep(0, signal);
    return sending;
  }

  /** @param {Question} question @param {number} earlierRefusals @param {AbortSignal} signal @returns {Promise<Reply>} */
  async #exchange(question, earlierRefusals, signal) {
    const { method, query, isValid } = question;
    const url = `${this.#base}/xrpc/app.bsky.${method}?${new URLSearchParams(query)}`;
    const { status, headers, body } = await fetchJSON(this.#host, url, { signal });
    this.#isSilent = status === 0;
    if (!this.#isSilent && question !== witness) this.#probes = 0;
    if (headers.get("ratelimit-remaining") === "0") this.#pace.pause(this.#requestedPause(headers));

    const isAnswered = Boolean(body && (status === 400 ? body.error : status === 200 && isValid(body)));
    this.#reachableUntil = isAnswered ? this.#host.uptime() + answerCountsSeconds : -Infinity;
    if (isAnswered) {
      this.#onTrouble();
      return { status, body };
    }
    if (status === 429) {
      // A stated time that was too short once is not believed again.
      const doubled = Math.min(firstRefusalSeconds * 2 ** earlierRefusals, longestRefusalSeconds);
      this.#pace.pause(Math.max(this.#requestedPause(headers) || doubled, earlierRefusals > 0 ? doubled : 0));
    } else if (status === 0) {
      this.#onTrouble(blockedNotice(this.#base));
    } else if (status !== 500 || question === witness) {
      // A 500 for other questions usually concerns one account.
      this.#onTrouble(blueskyFaultNotice);
    }
    return { status };
  }

  /** The pause that the headers ask for; 0 if they do not, or if the browser hides them. @param {Headers} headers @returns {number} */
  #requestedPause(headers) {
    const untilReset = Number(headers.get("ratelimit-reset")) - this.#host.now() / 1000;
    return untilReset > 0 ? untilReset + 1 : Number(headers.get("retry-after")) || 0;
  }
}

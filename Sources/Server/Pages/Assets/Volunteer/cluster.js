// Sends one request to the cluster, and tells a node's answer from that of a proxy.

import { withTimeLimit } from "./waiting.js";

/**
 * @typedef {import("./host.js").Host} Host
 * @typedef {{ status: number, headers: Headers, body: any }} Answer The status is 0 without an answer. The body is null unless it is JSON.
 */

const requestSeconds = 30;
const problemPrefix = "urn:dmcheck:problem:";

/**
 * Rejects only if the request's signal is aborted.
 * @param {Host} host
 * @param {string} url
 * @param {RequestInit} [request]
 * @returns {Promise<Answer>}
 */
export async function fetchJSON(host, url, request = {}) {
  const answer = await withTimeLimit(host, requestSeconds, request.signal ?? undefined, async signal => {
    const response = await host.fetch(url, { credentials: "omit", ...request, signal }).catch(() => null);
    const body = await response?.json().catch(() => null);
    return { status: response?.status ?? 0, headers: response?.headers ?? new Headers(), body: body ?? null };
  });
  request.signal?.throwIfAborted();
  return answer;
}

/** The kind of a node's problem document. Undefined for any other answer. @param {Answer} answer @returns {string | undefined} */
export function slugOf({ body }) {
  const type = String(body?.type);
  return type.startsWith(problemPrefix) ? type.slice(problemPrefix.length) : undefined;
}

/** A proxy or a hotel's network may answer 200 too, but with a page. @param {Answer} answer @returns {boolean} */
export const isSuccess = ({ status, body }) => status === 204 || (status >= 200 && status < 300 && body !== null);

/**
 * Whether a node has decided the request. A proxy's 404, while the node restarts, is no decision.
 * @param {Answer} answer
 * @returns {boolean}
 */
const isDecision = answer => isSuccess(answer) || (answer.status < 500 && slugOf(answer) !== undefined);

export class Cluster {
  #host;
  // The origin of the node that answered last. It is empty for the page's own node.
  #current = "";

  /** @param {Host} host */
  constructor(host) {
    this.#host = host;
  }

  /**
   * Tries the other nodes if the current one is down or cut off. If all fail, it returns the answer that says most.
   * @param {string} path
   * @param {RequestInit} request
   * @returns {Promise<Answer & { hasLostAnswer: boolean }>} With `hasLostAnswer`, a try may have had an effect that nobody was told of.
   */
  async send(path, request) {
    /** @type {Answer[]} */
    const failures = [];
    const hasLostAnswer = () => failures.some(({ body }) => body?.outcome !== "notApplied");
    for (const node of new Set([this.#current, "", ...this.#host.otherNodes()])) {
      const answer = await fetchJSON(this.#host, node + path, request);
      if (isDecision(answer)) {
        this.#current = node;
        return { ...answer, hasLostAnswer: hasLostAnswer() };
      }
      failures.push(answer);
    }
    const clearest = failures.find(slugOf) ?? failures.find(({ status }) => status > 0) ?? failures[0];
    return { ...clearest, hasLostAnswer: hasLostAnswer() };
  }

  /** Sends a request that outlives the page. @param {string} path @param {import("./host.js").LastRequest} request @returns {void} */
  sendLast(path, request) {
    this.#host.sendLast(this.#current + path, request);
  }
}

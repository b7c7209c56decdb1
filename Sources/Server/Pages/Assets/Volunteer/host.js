// All that a volunteer's parts need from a browser. A simulation gives them another host, with virtual time.

import { sleep, stored } from "./common.js";

/**
 * @typedef {object} Host
 * @property {() => number} now The time of day, in milliseconds since 1970.
 * @property {() => number} uptime Seconds on a clock that nobody sets.
 * @property {(seconds: number, signal?: AbortSignal) => Promise<void>} sleep
 * @property {() => number} random From 0 to below 1.
 * @property {(count: number) => Uint8Array} secretBytes
 * @property {(url: string, request: RequestInit) => Promise<Response>} fetch
 * @property {(url: string, request: LastRequest) => void} sendLast Sends a request that outlives the page.
 * @property {(storage: "localStorage" | "sessionStorage", key: string) => Stored} stored
 * @property {() => LockManager | undefined} locks A page without TLS has none, except on loopback.
 * @property {() => string[]} otherNodes The origins of the cluster's other nodes, if the page may call them.
 * @typedef {{ get: () => any, set: (value: any) => void }} Stored
 * @typedef {{ method: string, headers?: Record<string, string>, body?: string, credentials?: RequestCredentials }} LastRequest
 */

/** @param {string} url @param {LastRequest} request @returns {void} */
function sendLast(url, request) {
  if ("keepalive" in Request.prototype || window.event?.type !== "pagehide") {
    fetch(url, { credentials: "omit", ...request, keepalive: true }).catch(() => {});
    return;
  }
  // Firefox before 133 ends all requests with their page, but it usually waits for a synchronous one.
  const blocking = new XMLHttpRequest();
  blocking.open(request.method, url, false);
  for (const [name, value] of Object.entries(request.headers ?? {})) blocking.setRequestHeader(name, value);
  try {
    blocking.send(request.body);
  } catch {
    // The page is gone before anybody could be told.
  }
}

/** @type {Host} */
export const browserHost = {
  now: () => Date.now(),
  uptime: () => performance.now() / 1000,
  sleep,
  random: () => Math.random(),
  secretBytes: count => crypto.getRandomValues(new Uint8Array(count)),
  fetch: (url, request) => fetch(url, request),
  sendLast,
  stored,
  locks: () => navigator.locks,
  otherNodes: () => document.body.dataset.nodes?.split(" ").filter(Boolean) ?? [],
};

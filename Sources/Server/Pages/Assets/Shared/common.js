// What both pages use: timers, storage, elements and the public figures.

const refreshSeconds = 5;
const requestSeconds = 30;

// The sleepers by their numbers, and the worker that wakes them in a background tab.
const sleepers = new Map();
let lastSleeper = 0;
let alarm;

function startAlarm() {
  try {
    return Object.assign(new Worker(new URL("./timer.js", import.meta.url)), { onmessage: ({ data }) => sleepers.get(data)?.() });
  } catch {
    return null; // The page's own timers still work.
  }
}

/** Resolves after `seconds`. Rejects as soon as `signal` is aborted. */
export function sleep(seconds, signal) {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const id = ++lastSleeper;
    const end = () => { clearTimeout(timer); sleepers.delete(id); signal?.removeEventListener("abort", abort); };
    const abort = () => { end(); reject(signal.reason); };
    sleepers.set(id, () => { end(); resolve(); });
    const timer = setTimeout(sleepers.get(id), seconds * 1000);
    signal?.addEventListener("abort", abort, { once: true });
    if (!signal) return;
    // Only work has a signal. What merely updates the page may be late.
    if (alarm === undefined) alarm = startAlarm();
    alarm?.postMessage({ id, milliseconds: seconds * 1000 });
  });
}

/** Returns `{status, headers, body}`. The status is 0 without an answer, and the body is null if it is not JSON. */
export async function fetchJSON(url, { signal, ...options } = {}) {
  const limit = AbortSignal.any([AbortSignal.timeout(requestSeconds * 1000), signal].filter(Boolean));
  const response = await fetch(url, { ...options, signal: limit, credentials: "omit" }).catch(() => null);
  const body = await response?.json().catch(() => null) ?? null;
  signal?.throwIfAborted();
  return { status: response?.status ?? 0, headers: response?.headers ?? new Headers(), body };
}

/** The origins of the cluster's other nodes, if the page may call them. @returns {string[]} */
export const otherNodes = () => document.body.dataset.nodes?.split(" ").filter(Boolean) ?? [];
// The origin of the node that answered last. It is empty for the page's own node.
let currentNode = "";

/**
 * Like `fetchJSON`, but tries the other nodes if the current one is down or cut off from the cluster.
 * @param {string} path
 * @param {RequestInit} [options]
 * @returns {Promise<{ status: number, headers: Headers, body: any }>}
 */
export async function fetchFromCluster(path, options) {
  let failure;
  for (const node of new Set([currentNode, "", ...otherNodes()])) {
    const answer = await fetchJSON(node + path, options);
    if (answer.status > 0 && answer.status < 500) {
      currentNode = node;
      return answer;
    }
    if (!failure?.status) failure = answer;
  }
  return failure;
}

/** A JSON value in "localStorage" or "sessionStorage". It stays in memory if the browser blocks storage. */
export function stored(storage, key) {
  let copy = null;
  return {
    get() {
      try { return JSON.parse(window[storage].getItem(key)) ?? copy; } catch { return copy; }
    },
    set(value) {
      copy = value;
      try { window[storage].setItem(key, JSON.stringify(value)); } catch { /* The copy is used. */ }
    },
  };
}

export const chosenName = stored("localStorage", "dmcheck.name");
export const byID = id => document.getElementById(id);
export const number = value => Math.round(value).toLocaleString("en");

/** Makes an element. Strings become text nodes, so text from others is never parsed as HTML. */
export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

export function timeLeft({ finished, remaining, timeLeftSeconds: seconds }) {
  if (remaining === 0) return finished > 0 ? "Done" : "–";
  if (seconds === undefined) return "Unknown";
  if (seconds < 60) return "< 1 min";
  if (seconds < 2 * 3600) return `≈ ${number(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `≈ ${number(seconds / 3600)} hours`;
  return `≈ ${number(seconds / 86400)} days`;
}

function showProgress(figures) {
  const total = figures.finished + figures.remaining;
  const thousandths = total && Math.floor(1000 * figures.finished / total);
  byID("percent").textContent = `${thousandths / 10}%`;
  byID("totals").textContent = !total ? "The list is empty."
    // An account counts once for each question that is asked about it.
    : total > figures.accounts ? `of the answers about ${number(figures.accounts)} accounts`
    : `${number(figures.finished)} of ${number(total)} accounts`;
  byID("progress").value = thousandths / 1000;
  byID("time-left").textContent = timeLeft(figures);
  byID("rate").textContent = figures.remaining ? number(figures.resultsPerSecond * 60) : "–";
  byID("volunteer-count").textContent = number(figures.volunteerCount) + (figures.allVolunteersCounted ? "" : "+");
}

/** Keeps the progress card up to date while the page is visible, and passes the figures to `onFigures`. */
export async function watchFigures(onFigures) {
  for (;;) {
    const { status, body } = await fetchFromCluster("/volunteer/figures");
    const isCurrent = status === 200 && body !== null;
    byID("outdated").hidden = isCurrent;
    if (isCurrent) {
      showProgress(body);
      onFigures(body);
    }
    await sleep(refreshSeconds);
    if (document.hidden) await new Promise(resolve => addEventListener("visibilitychange", resolve, { once: true }));
  }
}

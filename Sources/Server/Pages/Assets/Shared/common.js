// What all pages use: timers, storage and elements.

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

/** @param {string} id Of an element that the page has. @returns {HTMLElement} */
export const byID = id => document.getElementById(id);
export const number = value => Math.round(value).toLocaleString("en");

/** Makes an element. Strings become text nodes, so text from others is never parsed as HTML. */
export function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

/**
 * Lets a double click on these controls count once. Its second half would repeat a change, or press what has taken the control's place.
 * @param {string} selector
 * @returns {void}
 */
export function ignoreSecondClicks(selector) {
  const ignore = (/** @type {MouseEvent} */ event) => {
    if (event.detail < 2 || !(event.target instanceof Element && event.target.closest(selector))) return;
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener("click", ignore, { capture: true });
}

// Keeps a page up to date. It reads the page again and changes only what differs, so the focus and selections stay.

import { holdAnchor } from "./anchor.js";
import { part } from "./api.js";
import { sleep } from "./common.js";

const refreshSeconds = 3;
// A node that hangs refuses nothing, so a page also counts as old while its reading takes this long.
const patienceSeconds = 10;
let latestRequest = 0;
let readAt = new Date();
let isLeaving = false;
addEventListener("pageshow", () => (isLeaving = false));

/** @param {Node} one @param {Node} other @returns {boolean} */
const isSamePlace = (one, other) =>
  one.nodeName === other.nodeName && (!(one instanceof Element && other instanceof Element) || one.id === other.id);

/** What translated elements said before their translation. @type {WeakMap<Element, string>} */
const originals = new WeakMap();

/**
 * A browser's translator puts each text into a `font` element. That stays until the text itself changes.
 * @param {Element} shown @param {Element} fresh @returns {boolean}
 */
function keepsTranslation(shown, fresh) {
  if (![...shown.children].some(child => child.localName === "font")) return false;
  const before = originals.get(shown);
  originals.set(shown, fresh.innerHTML);
  return before === fresh.innerHTML;
}

/** Makes `shown` equal to `fresh`, and takes nodes from that. @param {Node} shown @param {Node} fresh @returns {void} */
export function update(shown, fresh) {
  if (!(shown instanceof Element && fresh instanceof Element)) {
    if (shown.nodeValue !== fresh.nodeValue) shown.nodeValue = fresh.nodeValue;
    return;
  }
  if (shown.hasAttribute("data-own") || shown.isEqualNode(fresh)) return;
  for (const name of shown.getAttributeNames()) if (!fresh.hasAttribute(name)) shown.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  if (keepsTranslation(shown, fresh)) return;
  // A node that stays is never moved, because that would take its focus.
  const rest = [...shown.childNodes];
  const wanted = [...fresh.childNodes];
  for (const [index, child] of wanted.entries()) {
    const isNeededLater = (/** @type {Node} */ node) =>
      node instanceof Element && node.id !== "" && wanted.slice(index + 1).some(later => isSamePlace(node, later));
    const position = rest.findIndex(node => isSamePlace(node, child) || isNeededLater(node));
    if (position < 0 || !isSamePlace(rest[position], child)) {
      shown.insertBefore(child, rest[0] ?? null);
      continue;
    }
    for (const passed of rest.splice(0, position)) passed.remove();
    update(rest.splice(0, 1)[0], child);
  }
  for (const node of rest) node.remove();
}

/** The buttons and boxes that change a record. They ignore the space bar while they are out of sight. */
export const guardedControls = "td :is(button, [type=checkbox]), [data-call]";

/** Whether some of the element's height is in the window. @param {Element} control @returns {boolean} */
export function isInSight(control) {
  const { top, bottom } = control.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

/** Scrolls if `change` pushes a guarded control with the keyboard's focus out of the window. @param {() => void} change @returns {void} */
export function keepFocusInSight(change) {
  const focused = document.querySelector(`:is(${guardedControls}):focus-visible`);
  const wasInSight = focused !== null && isInSight(focused);
  change();
  holdAnchor();
  if (wasInSight && !isInSight(focused)) focused.scrollIntoView({ block: "nearest" });
}

/** Says since when the page is old, and links to the same page on the other nodes. The next update takes that back. @returns {void} */
function markStale() {
  if (!document.getElementById("stale")?.hidden) return;
  const time = readAt.toISOString().slice(0, 19).replace("T", " ");
  part("stale-since").textContent = `This page cannot be updated. It shows the state of ${time} UTC.`;
  for (const link of part("stale").querySelectorAll("a")) link.href = link.origin + location.pathname + location.search;
  part("stale").hidden = false;
}

/** Reads the page once. Afterwards the document gets the event `refreshed`. @returns {Promise<void>} */
export async function refresh() {
  const request = ++latestRequest;
  const options = { headers: { Accept: "text/html" }, signal: AbortSignal.timeout(30_000) };
  const late = setTimeout(() => request === latestRequest && markStale(), 1000 * patienceSeconds);
  const response = await fetch(location.href, options).catch(() => null);
  const text = response?.ok ? await response.text().catch(() => "") : "";
  clearTimeout(late);
  if (request !== latestRequest || isLeaving) return;
  const shown = document.querySelector("main");
  // The session has ended, or what the page was about is gone.
  if (response && [401, 404].includes(response.status)) return location.reload();
  const fresh = new DOMParser().parseFromString(text, "text/html").querySelector("main");
  if (!shown || !fresh) return markStale();
  readAt = new Date();
  keepFocusInSight(() => update(shown, fresh));
  document.dispatchEvent(new Event("refreshed"));
}

/**
 * Removes what the page needs, and goes to another. An update in between would find it gone, and reload the page instead.
 * @param {() => Promise<unknown>} remove @param {string} address @returns {Promise<void>}
 */
export async function leaveAfter(remove, address) {
  isLeaving = true;
  try {
    await remove();
  } catch (error) {
    isLeaving = false;
    throw error;
  }
  location.assign(address);
}

/** @returns {Promise<never>} */
export async function keepUpToDate() {
  for (;;) {
    await sleep(refreshSeconds);
    if (!document.hidden) await refresh();
  }
}

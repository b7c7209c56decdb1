// What `leaving.js` makes of the events with which browsers end a page.

import assert from "node:assert/strict";
import { test } from "node:test";
import { script } from "./scripts.mjs";

const { watchLeaving } = await script("leaving");

/** Plays the steps to a page in front, and returns what it has concluded. A step is an event, "hide" or "wait". */
function play(context, steps, { hasPageSwap, vendor = "" }) {
  const window = Object.assign(new EventTarget(), { navigator: { vendor } }, hasPageSwap ? { onpageswap: null } : {});
  const timers = new Set();
  let hasFocus = true;
  const document = { hidden: false, hasFocus: () => hasFocus };
  const globals = { window, document, addEventListener: window.addEventListener.bind(window) };
  Object.assign(globalThis, globals);
  context.after(() => {
    for (const name of Object.keys(globals)) delete globalThis[name];
  });
  context.mock.method(globalThis, "setTimeout", action => timers.add(action).size);

  const seen = [];
  watchLeaving(
    isForGood => seen.push(isForGood ? "for good" : "for now"),
    () => seen.push("back"),
  );
  for (const step of steps) {
    if (step === "blur") hasFocus = false;
    if (step === "hide") document.hidden = true;
    else if (step === "wait") for (const action of timers) action();
    else window.dispatchEvent(new Event(step));
  }
  return seen;
}

for (const [situation, steps, expected] of [
  ["closing", ["pagehide"], ["for good"]],
  ["a next page", ["pageswap", "pagehide"], ["for now"]],
  ["closing after a return", ["pageswap", "pagehide", "pageshow", "pagehide"], ["for now", "for good"]],
]) {
  test(`with pageswap: ${situation}`, context => assert.deepEqual(play(context, steps, { hasPageSwap: true }), expected));
}

for (const [situation, steps, expected] of [
  ["another site", ["pagehide", "hide"], ["for now"]],
  ["a reload", ["beforeunload", "pageswap", "pagehide"], ["for now"]],
  ["another site after a return", ["beforeunload", "pageswap", "pagehide", "pageshow", "pagehide"], ["for now", "for now"]],
  ["closing", ["beforeunload", "pagehide"], ["for good"]],
  ["closing a tab in the background", ["hide", "pagehide"], ["for good"]],
]) {
  const webKit = { hasPageSwap: true, vendor: "Apple Computer, Inc." };
  test(`in WebKit: ${situation}`, context => assert.deepEqual(play(context, steps, webKit), expected));
}

for (const [situation, steps, expected] of [
  ["closing, with the scripts ended before pagehide", ["beforeunload", "blur"], ["for good"]],
  ["closing a tab in the background", ["blur", "hide", "beforeunload"], ["for good"]],
  ["a reload", ["beforeunload", "pagehide"], ["for now"]],
  ["another window comes to the front", ["blur"], []],
  ["the page is not closed after all", ["beforeunload", "blur", "wait"], ["for good", "back"]],
  ["another window, long after a download", ["beforeunload", "wait", "blur"], []],
]) {
  test(`without pageswap: ${situation}`, context => assert.deepEqual(play(context, steps, { hasPageSwap: false }), expected));
}

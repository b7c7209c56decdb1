// The ways of a volunteer and of an organiser in Chromium, without the parts that one of the oldest supported browsers lacks.

import assert from "node:assert/strict";
import { until } from "./chromium.mjs";
import { openBrowser, step } from "./rig.mjs";
import { walk } from "./walks.mjs";

// The console works in Safari 16.4, Firefox 128 and Chrome 116.
const newerThanConsole = {
  window: "onpageswap navigation requestIdleCallback scheduler Iterator Temporal CloseWatcher cookieStore Float16Array URLPattern",
  AbortSignal: "any",
  Array: "fromAsync",
  Error: "isError",
  Map: "groupBy",
  Math: "sumPrecise",
  Object: "groupBy",
  Promise: "withResolvers try",
  RegExp: "escape",
  Response: "json",
  URL: "canParse parse",
  Uint8Array: "fromBase64 fromHex",
  "Blob.prototype": "bytes",
  "Document.prototype": "startViewTransition",
  "Element.prototype": "checkVisibility setHTMLUnsafe getHTML moveBefore scrollIntoViewIfNeeded computedStyleMap",
  "HTMLElement.prototype": "popover showPopover hidePopover togglePopover",
  "Map.prototype": "getOrInsert getOrInsertComputed",
  "Response.prototype": "bytes",
  "Set.prototype": "union intersection difference symmetricDifference isSubsetOf isSupersetOf isDisjointFrom",
  "URLSearchParams.prototype": "size",
  "Uint8Array.prototype": "toBase64 toHex",
  "Object.getPrototypeOf(Object.getPrototypeOf([].keys()))": "map filter take drop flatMap reduce toArray forEach some every find",
};
// The public pages work in Safari 15.4, Firefox 115 and Chrome 109.
const newerThanPublicPages = {
  window: "CompressionStream DecompressionStream OffscreenCanvas",
  AbortSignal: "timeout",
  Intl: "Segmenter DurationFormat",
  "Array.prototype": "toSorted toReversed toSpliced with",
  "Element.prototype": "role ariaLabel ariaHidden ariaBusy ariaCurrent ariaDisabled ariaExpanded ariaLive ariaSelected",
  "HTMLElement.prototype": "inert",
  "HTMLFormElement.prototype": "requestSubmit",
  "Navigator.prototype": "wakeLock userActivation permissions",
  "String.prototype": "isWellFormed toWellFormed",
};
const removal = parts =>
  Object.entries(parts)
    .flatMap(([owner, names]) => names.split(" ").map(name => `delete ${owner}.${name};`))
    .join("");
const preparation = `${removal(newerThanConsole)}
  if (["/volunteer", "/thanks"].includes(location.pathname)) { ${removal(newerThanPublicPages)} }
  addEventListener("pageswap", event => event.stopImmediatePropagation(), true);`;

/** A browser with windows hides a tab before it closes it, and a headless one does not. */
async function hideAndClose(tab) {
  const { windowId } = await tab.send("Browser.getWindowForTarget");
  await tab.send("Browser.setWindowBounds", { windowId, bounds: { windowState: "minimized" } });
  await until("the tab is hidden", () => tab.evaluate("document.hidden"));
  await tab.close();
}

const browser = openBrowser();
await walk({ open: url => browser.open(url, preparation) }, hideAndClose);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

// Tells a reload from the closing of a tab. A reload must keep the leases, because the node withholds users from the client
// that gave them back.

/**
 * Calls `onLeave` when the page goes away. In doubt, it is not for good: the leases then expire, which costs others a minute
 * or two, where giving them back would cost a lone volunteer an hour.
 * @param {(isForGood: boolean) => void} onLeave
 * @returns {void}
 */
export function watchLeaving(onLeave) {
  const isClosing = "onpageswap" in window ? watchNextPage() : watchFocus();
  // A page that goes into the browser's cache may come back.
  addEventListener("pagehide", ({ persisted }) => onLeave(!persisted && isClosing()));
}

/** The browser names the next page only if it has the same origin, and none if the tab is closed. @returns {() => boolean} */
function watchNextPage() {
  let isReloading = false;
  addEventListener("pageswap", event => {
    isReloading = /** @type {any} */ (event).activation?.entry?.url === location.href;
  });
  return () => !isReloading;
}

/** A page that is reloaded stays in front to its end. One that is closed is hidden first, or loses the focus. @returns {() => boolean} */
function watchFocus() {
  let hadFocus = false;
  addEventListener("beforeunload", () => {
    hadFocus = document.hasFocus();
  });
  return () => document.hidden || (hadFocus && !document.hasFocus());
}

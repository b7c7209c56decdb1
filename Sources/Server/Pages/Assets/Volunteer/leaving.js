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

/**
 * `pageswap` comes before every next page, and not before closing. Its `activation` is of no use: that may be null for a reload
 * too, and she may come back from another site.
 * @returns {() => boolean}
 */
function watchNextPage() {
  let hasNextPage = false;
  addEventListener("pageswap", () => {
    hasNextPage = true;
  });
  addEventListener("pageshow", () => {
    hasNextPage = false;
  });
  return () => !hasNextPage;
}

/** A page that is reloaded stays in front to its end. One that is closed is hidden first, or loses the focus. @returns {() => boolean} */
function watchFocus() {
  let hadFocus = false;
  addEventListener("beforeunload", () => {
    hadFocus = document.hasFocus();
  });
  return () => document.hidden || (hadFocus && !document.hasFocus());
}

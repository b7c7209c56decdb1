// Tells a reload from the closing of a tab. A reload must keep the leases, because the node withholds users from the client
// that gave them back.

// A page that still lives so long after `beforeunload` has not been closed.
const closingSeconds = 5;

/**
 * Calls `onLeave` when the page goes away. In doubt, it is not for good: the leases then expire, which costs others a minute
 * or two, where giving them back would cost a lone volunteer an hour.
 * @param {(isForGood: boolean) => void} onLeave It may be called twice.
 * @param {() => void} onReturn The page is back from the browser's cache, or was not closed after all.
 * @returns {void}
 */
export function watchLeaving(onLeave, onReturn) {
  const isClosing = "onpageswap" in window ? watchNextPage() : watchFocus(() => onLeave(true), onReturn);
  addEventListener("pageshow", ({ persisted }) => persisted && onReturn());
  // A page that goes into the browser's cache may come back.
  addEventListener("pagehide", ({ persisted }) => onLeave(!persisted && isClosing()));
}

/**
 * `pageswap` comes before every next page, and not before closing. Its `activation` is of no use: that may be null for a reload
 * too, and she may come back from another site.
 *
 * WebKit omits it before a page of another site, and `beforeunload` too. So there, closing needs a sign of its own.
 * @returns {() => boolean}
 */
function watchNextPage() {
  const isWebKit = window.navigator.vendor.startsWith("Apple");
  let hasNextPage = false;
  let wasWarned = false;
  addEventListener("pageswap", () => {
    hasNextPage = true;
  });
  if (isWebKit) {
    addEventListener("beforeunload", () => {
      wasWarned = true;
    });
  }
  addEventListener("pageshow", () => {
    [hasNextPage, wasWarned] = [false, false];
  });
  return () => !hasNextPage && (!isWebKit || wasWarned || document.hidden);
}

/**
 * A page that is reloaded stays in front to its end. One that is closed is hidden first, or loses the focus. Firefox may end its
 * scripts before `pagehide`, so `onClosing` is called at the first sign.
 * @param {() => void} onClosing
 * @param {() => void} onReturn
 * @returns {() => boolean}
 */
function watchFocus(onClosing, onReturn) {
  let hadFocus = false;
  let hasLeft = false;
  let timer = 0;
  const isClosing = () => document.hidden || (hadFocus && !document.hasFocus());
  function leaveIfClosing() {
    if (timer === 0 || !isClosing()) return;
    hasLeft = true;
    onClosing();
  }
  function stay() {
    if (hasLeft) onReturn();
    [hasLeft, timer] = [false, 0];
  }

  addEventListener("beforeunload", () => {
    hadFocus = document.hasFocus();
    clearTimeout(timer);
    timer = setTimeout(stay, 1000 * closingSeconds);
    leaveIfClosing();
  });
  addEventListener("blur", leaveIfClosing);
  return isClosing;
}

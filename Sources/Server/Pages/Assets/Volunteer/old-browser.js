// Tells the user of an old browser that the public pages cannot work there. This is no module, and has only old syntax, so
// that every browser runs it. Safari has had these parts since 15.4, together with all else that the pages need.

if (!(window.AbortSignal && "throwIfAborted" in AbortSignal.prototype && "at" in Array.prototype && "BigInt" in window)) {
  document.getElementsByTagName("main")[0].textContent =
    "This browser is too old for this page, which needs at least Safari 15.4, Firefox 115 or Chrome 109.";
}

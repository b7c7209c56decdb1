// Tells the reader of an old browser why the console does nothing. This is no module and has no newer syntax, so it runs there.

// As a literal, it would keep an old Safari from reading this file.
const lookBehind = "(?<=a)b";

/** @returns {boolean} */
function hasWhatConsoleNeeds() {
  try {
    return (
      new RegExp(lookBehind).test("ab") &&
      "toSorted" in Array.prototype &&
      "timeout" in AbortSignal &&
      "ariaLabel" in Element.prototype &&
      CSS.supports("selector(:has(a))")
    );
  } catch (_unsupported) {
    return false;
  }
}

if (!hasWhatConsoleNeeds()) {
  document.body.textContent = "This browser is too old for the console, which needs Safari 16.4, Firefox 128, Chrome 116, or a later one.";
}

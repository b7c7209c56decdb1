// The tabs of a dataset's page. The chosen one is named in the address, and on the body, which updates of the page leave alone.

/** Resolves when the tab with this element is shown. @param {HTMLElement} place @returns {Promise<void>} */
export async function untilShown(place) {
  while (!place.closest(`#panel-${document.body.dataset.tab}`)) {
    await new Promise(resolve => document.addEventListener("tabchosen", resolve, { once: true }));
  }
}

/** @param {HTMLElement} list @returns {void} */
export function enableTabs(list) {
  const tabs = [...list.querySelectorAll("button")];
  /** @returns {void} */
  function show() {
    const chosen = tabs.find(tab => `#${tab.value}` === location.hash) ?? tabs[0];
    for (const tab of tabs) {
      tab.ariaSelected = String(tab === chosen);
      tab.tabIndex = tab === chosen ? 0 : -1;
    }
    document.body.dataset.tab = chosen.value;
    document.dispatchEvent(new Event("tabchosen"));
  }
  for (const [place, tab] of tabs.entries()) {
    tab.addEventListener("click", () => {
      history.replaceState(null, "", location.pathname + location.search + (place > 0 ? `#${tab.value}` : ""));
      show();
    });
    tab.addEventListener("keydown", ({ key }) => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[key];
      if (!step) return;
      const next = tabs[(place + step + tabs.length) % tabs.length];
      next.focus();
      next.click();
    });
  }
  addEventListener("hashchange", show);
  show();
}

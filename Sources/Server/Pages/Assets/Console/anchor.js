// Keeps the row under the pointer in its place while the page changes, so that a click never reaches another person.
//
// A browser's own scroll anchoring is not enough. Safari has none, it holds the first row in sight and not this one, and it
// does nothing at the top of the page. Without a pointer, as on a phone, this holds the first row in sight.

/** The pointer's distance from the edge of a row that has shrunk away from under it, in pixels. */
const margin = 4;
const page = document.documentElement;

/** @type {HTMLElement | undefined} */
let table;
/** @type {{ x: number, y: number } | undefined} */
let pointer;
/** `top` is measured from the top of the page. @type {{ number: string, top: number, isPointedAt: boolean } | undefined} */
let anchor;
/** The room above the table that stands in for scrolling up from the top of the page. */
let gap = 0;

/** @returns {HTMLElement[]} */
const rows = () => [...(table?.querySelector("tbody")?.rows ?? [])];

/** @param {HTMLElement} row @returns {boolean} */
function isUnderPointer(row) {
  const { top, bottom, left, right } = row.getBoundingClientRect();
  return pointer !== undefined && top <= pointer.y && pointer.y < bottom && left <= pointer.x && pointer.x < right;
}

/** @returns {void} */
function chooseAnchor() {
  const pointedAt = rows().find(isUnderPointer);
  const isScrolledInto = (table?.getBoundingClientRect().top ?? 0) < 0;
  const row = pointedAt ?? (isScrolledInto ? rows().find(one => one.getBoundingClientRect().top >= 0) : undefined);
  anchor = row && { number: row.dataset.number ?? "", top: row.getBoundingClientRect().top + scrollY, isPointedAt: row === pointedAt };
  // The browser must neither correct the same shift again, nor scroll up because the page has become shorter.
  page.style.setProperty("overflow-anchor", anchor ? "none" : "");
  page.style.minHeight = anchor ? `${Math.min(page.scrollHeight, Math.ceil(scrollY) + page.clientHeight)}px` : "";
}

/** @param {number} pixels @returns {void} */
function setGap(pixels) {
  if (table && pixels !== gap) table.style.paddingTop = `${pixels}px`;
  gap = pixels;
}

/** Takes back the shift that changes of the page have caused. It is called by itself before the page is drawn. @returns {void} */
export function holdAnchor() {
  const row = rows().find(one => one.dataset.number === anchor?.number);
  if (anchor && row?.offsetHeight) {
    const { top, height } = row.getBoundingClientRect();
    let wantedTop = anchor.top - scrollY;
    if (anchor.isPointedAt && pointer && pointer.y >= wantedTop + height) wantedTop = pointer.y - height + margin;
    if (Math.abs(top - wantedTop) >= 0.5) scrollWithoutGapTo(scrollY + top - wantedTop - gap);
  }
  chooseAnchor();
}

/** @param {number} position It may be above the top of the page, or below its end. @returns {void} */
function scrollWithoutGapTo(position) {
  setGap(Math.max(0, -position));
  page.style.minHeight = `${Math.ceil(Math.max(0, position)) + page.clientHeight}px`;
  scrollTo({ top: Math.max(0, position), behavior: "instant" });
}

/** For rows that the reader has asked for. They may stand anywhere. @param {() => void} change @returns {void} */
export function withoutAnchor(change) {
  anchor = undefined;
  setGap(0);
  change();
  chooseAnchor();
}

/** The number of the row under the pointer. @returns {number | undefined} */
export const numberUnderPointer = () => (anchor?.isPointedAt ? Number(anchor.number) : undefined);

/** @param {HTMLElement} place Of the rows. Each has its number in `data-number`. @returns {void} */
export function enableAnchor(place) {
  table = place;
  /** @param {{ x: number, y: number } | undefined} position @returns {void} */
  function movePointer(position) {
    pointer = position;
    chooseAnchor();
  }
  document.addEventListener("pointermove", ({ clientX: x, clientY: y, pointerType }) =>
    movePointer(pointerType === "touch" ? undefined : { x, y }),
  );
  page.addEventListener("pointerleave", () => movePointer(undefined));
  addEventListener("scroll", chooseAnchor, { passive: true });
  addEventListener("resize", chooseAnchor);
  const main = place.closest("main") ?? place;
  new MutationObserver(holdAnchor).observe(main, { subtree: true, childList: true, characterData: true, attributeFilter: ["hidden"] });
  new ResizeObserver(holdAnchor).observe(main);
}

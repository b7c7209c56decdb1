// Says how far the node is while it reads a large dataset for sorting, search and filters.

import { holdAnchor } from "./anchor.js";
import { call, part } from "./api.js";
import { sleep } from "./common.js";

const pollSeconds = 1;

/**
 * Shows the progress until `reading` has ended.
 * @template Result @param {string} path The dataset's. @param {Promise<Result>} reading @returns {Promise<Result>}
 */
export async function whilePreparing(path, reading) {
  let isOver = false;
  async function poll() {
    for (await sleep(pollSeconds); !isOver; await sleep(pollSeconds)) {
      const view = await call("GET", `${path}/view?glimpse=true&limit=0`).catch(() => undefined);
      if (!isOver && view?.preparedRows !== undefined) showPreparing(view.preparedRows);
    }
  }
  poll();
  try {
    return await reading;
  } catch (error) {
    // Another reading has taken the place of an aborted one.
    if (error instanceof Error && error.name !== "AbortError") part("preparing").textContent = "";
    throw error;
  } finally {
    isOver = true;
  }
}

/** @param {number} rows How many are read. @returns {void} */
export function showPreparing(rows) {
  const percent = Math.min(99, Math.floor((100 * rows) / Number(part("state").dataset.rows)));
  keepRowsInPlace(() => (part("preparing").textContent = `Preparing sorting, search and filters: ${percent}%`));
}

/** Shows the result of a reading, in place of the progress if there is any. @param {() => void} show @returns {void} */
export function endPreparing(show) {
  if (part("preparing").textContent === "") return show();
  keepRowsInPlace(() => {
    part("preparing").textContent = "";
    show();
  });
}

/** @returns {void} */
function releaseSummary() {
  part("summary").style.minHeight = "";
}

/**
 * Keeps the table where it is in the window, whatever `change` does above it. The summary keeps its height, because a page
 * cannot scroll up from its top.
 * @param {() => void} change @returns {void}
 */
function keepRowsInPlace(change) {
  const [rows, summary] = [part("rows"), part("summary")];
  if (!rows.firstChild || rows.offsetHeight === 0) return change();
  const before = rows.getBoundingClientRect().top;
  summary.style.minHeight = `${summary.getBoundingClientRect().height}px`;
  addEventListener("resize", releaseSummary);
  change();
  holdAnchor();
  scrollBy({ top: rows.getBoundingClientRect().top - before, behavior: "instant" });
}

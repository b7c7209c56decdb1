// Keeps what a dataset's page shows in step with its progress.

import { messageOf, part } from "./api.js";
import { element } from "./common.js";
import { untilShown } from "./tabs.js";

// While work goes on, a part rests so many times as long as its reading took. Then a large dataset leaves the node time to work.
const restFactor = 4;
// Above this, a part that reads every list or every history waits to be asked for.
const [manyRows, manyFollows] = [20_000, 500_000];

// Removing a person who is only in lists changes no figure of the page.
let removals = 0;
document.addEventListener("removed", () => removals++);

/**
 * Runs `read` now, and again whenever the dataset has changed. A reading that fails is repeated.
 * @param {() => Promise<unknown>} read Returns "behind" if it has shown an earlier state, and is then repeated too.
 * @param {(text: string) => void} say Is told why a reading has failed.
 * @param {number} [restSeconds] The least rest while work goes on.
 * @returns {void}
 */
export function follow(read, say, restSeconds = 0) {
  let [shown, isReading, restsUntil] = ["", false, 0];
  async function update() {
    const { textContent, dataset } = part("state");
    const state = JSON.stringify([
      textContent,
      part("waiting").textContent,
      document.getElementById("sentence")?.textContent,
      { ...dataset },
      removals,
    ]);
    if (isReading || state === shown || (dataset.waiting !== "0" && performance.now() < restsUntil)) return;
    const start = performance.now();
    isReading = true;
    try {
      if ((await read()) !== "behind") shown = state;
    } catch (error) {
      if (error instanceof Error && error.name !== "AbortError") say(messageOf(error));
    }
    isReading = false;
    restsUntil = performance.now() + Math.max(restFactor * (performance.now() - start), 1000 * restSeconds);
  }
  document.addEventListener("refreshed", update);
  update();
}

/** Runs `begin` when its tab is first shown, or for a large dataset when a button is pressed. @param {HTMLElement} place @param {string} label @param {() => void} begin @returns {Promise<void>} */
export async function beginUnlessLarge(place, label, begin) {
  await untilShown(place);
  const { rows, follows } = part("state").dataset;
  if (Number(rows) <= manyRows && Number(follows) <= manyFollows) begin();
  else place.replaceChildren(element("div", { className: "buttons" }, element("button", { type: "button", onclick: begin }, label)));
}

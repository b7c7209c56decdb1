// The thanks page: the curve and the ranking.

import { Cluster } from "./cluster.js";
import { byID, element, number, sleep, stored } from "./common.js";
import { showCurve } from "./curve.js";
import { readFigures, showFigures } from "./figures.js";
import { browserHost } from "./host.js";

const refreshSeconds = 5;
const chosenName = stored("localStorage", "dmcheck.name");
let shownRanking = "";

function row({ name, results, active }, _, all) {
  const tags = [];
  if (name.toLowerCase() === chosenName.get()?.toLowerCase()) tags.push(" ", element("span", { className: "tag" }, "you"));
  if (active) tags.push(" ", element("span", { className: "tag good" }, "active"));
  const bar = element("td", { className: "bar" }, element("progress", { value: results / all[0].results }));
  bar.setAttribute("aria-hidden", "true");
  return element("tr", {},
    element("td", {}, number(1 + all.findIndex(other => other.results === results))),
    element("th", { scope: "row" }, element("bdi", {}, name), ...tags),
    bar,
    element("td", {}, number(results)));
}

function showRanking({ volunteers, volunteerCount, rounded }) {
  const others = volunteerCount - volunteers.length;
  byID("ranking").hidden = volunteers.length === 0;
  const nobody = rounded ? "Nobody is counted yet. A new volunteer appears here after some minutes." : "Nobody yet. You can be the first.";
  byID("ranking-note").textContent = volunteers.length === 0 ? nobody
    : `${others > 0 ? `And ${number(others)} more. ` : ""}Tabs and machines with the same name count together. Names are not verified.`;
  // Replacing the rows clears the reader's selection.
  const ranking = JSON.stringify(volunteers);
  if (ranking !== shownRanking) byID("volunteers").replaceChildren(...volunteers.map(row));
  shownRanking = ranking;
}

/** Keeps the page up to date while it is visible, until the organisers close it. */
async function watch(cluster) {
  for (;;) {
    const reading = await readFigures(browserHost, cluster);
    showFigures(reading);
    if (reading.isClosed) return;
    if (reading.figures) {
      showCurve(reading.figures.curve);
      showRanking(reading.figures);
    }
    await sleep(refreshSeconds);
    if (document.hidden) await new Promise(resolve => addEventListener("visibilitychange", resolve, { once: true }));
  }
}

watch(new Cluster(browserHost));

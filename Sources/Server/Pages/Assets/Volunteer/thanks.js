// The thanks page: the curve and the ranking.

import { byID, chosenName, element, number, watchFigures } from "./common.js";
import { showCurve } from "./curve.js";

let shownRanking = "";

function row({ name, results, active }, _, all) {
  const tags = [];
  if (name.toLowerCase() === chosenName.get()?.toLowerCase()) tags.push(" ", element("span", { className: "tag" }, "you"));
  if (active) tags.push(" ", element("span", { className: "tag good" }, "active"));
  return element("tr", {},
    element("td", {}, number(1 + all.findIndex(other => other.results === results))),
    element("th", { scope: "row" }, element("bdi", {}, name), ...tags),
    element("td", { className: "bar", ariaHidden: "true" }, element("progress", { value: results / all[0].results })),
    element("td", {}, number(results)));
}

function showRanking({ volunteers, volunteerCount }) {
  const others = volunteerCount - volunteers.length;
  byID("ranking").hidden = volunteers.length === 0;
  byID("ranking-note").textContent = volunteers.length === 0 ? "Nobody yet. You can be the first."
    : `${others > 0 ? `And ${number(others)} more. ` : ""}Tabs and machines with the same name count together. Names are not verified.`;
  // Replacing the rows clears the reader's selection.
  const ranking = JSON.stringify(volunteers);
  if (ranking !== shownRanking) byID("volunteers").replaceChildren(...volunteers.map(row));
  shownRanking = ranking;
}

watchFigures(figures => {
  showCurve(figures.curve);
  showRanking(figures);
});

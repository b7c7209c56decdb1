// The thanks page: the curve and the ranking.

import { byID, chosenName, element, number, watchFigures } from "./common.js";

const compact = new Intl.NumberFormat("en", { notation: "compact" });
const dateAndTime = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });
let shownRanking = "";

function showCurve({ curve }) {
  byID("curve").hidden = curve.length === 0;
  byID("no-curve").hidden = curve.length > 0;
  if (curve.length === 0) return;
  const total = curve.at(-1).results;
  // The middle of the axis is a number with one significant digit.
  const half = Math.max(total / 2, 1);
  const unit = 10 ** Math.floor(Math.log10(half));
  const middle = Math.ceil(half / unit) * unit;
  const points = curve.map(({ results }, index) => `${100 * index / (curve.length - 1)},${100 - 50 * results / middle}`).join(" ");
  const [start, end] = [curve[0], curve.at(-1)].map(point => dateAndTime.format(new Date(point.at)));
  byID("curve-line").setAttribute("points", points);
  byID("curve-area").setAttribute("points", `0,100 ${points} 100,100`);
  byID("curve-top").textContent = compact.format(2 * middle);
  byID("curve-middle").textContent = compact.format(middle);
  byID("curve-start").textContent = start;
  byID("curve-end").textContent = end;
  byID("curve").ariaLabel = `A curve that rises to ${number(total)} checks between ${start} and ${end}.`;
}

function row({ name, results, active }, _, all) {
  const tags = [];
  if (name.toLowerCase() === chosenName.get()?.toLowerCase()) tags.push(" ", element("span", { className: "tag" }, "you"));
  if (active) tags.push(" ", element("span", { className: "tag good" }, "active"));
  return element("tr", {},
    element("td", {}, number(1 + all.findIndex(other => other.results === results))),
    element("th", { scope: "row" }, name, ...tags),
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
  showCurve(figures);
  showRanking(figures);
});

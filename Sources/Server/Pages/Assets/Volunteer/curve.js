// The curve of all results over time.

import { byID, number } from "./common.js";

const compact = new Intl.NumberFormat("en", { notation: "compact" });
const dateAndTime = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

/** @param {{ at: string, results: number }[]} curve @returns {void} */
export function showCurve(curve) {
  byID("curve").hidden = curve.length === 0;
  byID("no-curve").hidden = curve.length > 0;
  if (curve.length === 0) return;
  const total = curve[curve.length - 1].results;
  // The middle of the axis is a number with one significant digit.
  const half = Math.max(total / 2, 1);
  const unit = 10 ** Math.floor(Math.log10(half));
  const middle = Math.ceil(half / unit) * unit;
  const points = curve.map(({ results }, index) => `${(100 * index) / (curve.length - 1)},${100 - (50 * results) / middle}`).join(" ");
  const [start, end] = [curve[0], curve[curve.length - 1]].map(point => dateAndTime.format(new Date(point.at)));
  byID("curve-line").setAttribute("points", points);
  byID("curve-area").setAttribute("points", `0,100 ${points} 100,100`);
  byID("curve-top").textContent = compact.format(2 * middle);
  byID("curve-middle").textContent = compact.format(middle);
  byID("curve-start").textContent = start;
  byID("curve-end").textContent = end;
  byID("curve").setAttribute("aria-label", `A curve that rises to ${number(total)} checks between ${start} and ${end}.`);
}

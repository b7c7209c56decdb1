// The curve of all results over time.

import { find, part } from "./api.js";
import { number } from "./common.js";

const compact = new Intl.NumberFormat("en", { notation: "compact" });
const dateAndTime = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric", hour: "numeric", minute: "2-digit" });

/** @param {{ at: string, results: number }[]} curve @returns {void} */
export function showCurve(curve) {
  part("curve").hidden = curve.length === 0;
  part("no-curve").hidden = curve.length > 0;
  if (curve.length === 0) return;
  const total = curve[curve.length - 1].results;
  // The middle of the axis is a number with one significant digit.
  const half = Math.max(total / 2, 1);
  const unit = 10 ** Math.floor(Math.log10(half));
  const middle = Math.ceil(half / unit) * unit;
  const points = curve.map(({ results }, index) => `${(100 * index) / (curve.length - 1)},${100 - (50 * results) / middle}`).join(" ");
  const [start, end] = [curve[0], curve[curve.length - 1]].map(point => dateAndTime.format(new Date(point.at)));
  find("curve-line", SVGElement).setAttribute("points", points);
  find("curve-area", SVGElement).setAttribute("points", `0,100 ${points} 100,100`);
  part("curve-top").textContent = compact.format(2 * middle);
  part("curve-middle").textContent = compact.format(middle);
  part("curve-start").textContent = start;
  part("curve-end").textContent = end;
  part("curve").ariaLabel = `A curve that rises to ${number(total)} checks between ${start} and ${end}.`;
}

// The public figures, and their card on both public pages.

import { isSuccess, slugOf } from "./cluster.js";
import { byID, number } from "./common.js";

/**
 * @typedef {{ name: string, results: number, active: boolean }} Volunteer
 * @typedef {{ at: string, rounded?: boolean, accounts: number, finished: number, remaining: number, remainingForBrowsers: number,
 *   resultsPerSecond: number, timeLeftSeconds?: number, curve: { at: string, results: number }[], volunteerCount: number,
 *   allVolunteersCounted: boolean, volunteers: Volunteer[] }} Figures
 * @typedef {{ figures?: Figures, ageSeconds: number, isClosed: boolean }} Reading The operator closes the public pages with `publicPage`.
 */

// Exact figures that are younger than this count as current.
const currentSeconds = 60;

/** @param {import("./host.js").Host} host @param {import("./cluster.js").Cluster} cluster @returns {Promise<Reading>} */
export async function readFigures(host, cluster) {
  const answer = await cluster.send("/volunteer/figures", {});
  if (!isSuccess(answer)) return { ageSeconds: 0, isClosed: slugOf(answer) === "not-found" };
  // The clock of this machine may be wrong. The browser shows that of the node only for the page's own.
  const now = Date.parse(answer.headers.get("date") ?? "") || host.now();
  return { figures: answer.body, ageSeconds: (now - Date.parse(answer.body.at)) / 1000, isClosed: false };
}

/** @param {Figures} figures @returns {string} */
function timeLeft({ finished, remaining, timeLeftSeconds: seconds }) {
  if (remaining === 0) return finished > 0 ? "Done" : "–";
  if (seconds === undefined) return "Unknown";
  if (seconds < 60) return "< 1 min";
  if (seconds < 2 * 3600) return `≈ ${number(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `≈ ${number(seconds / 3600)} hours`;
  return `≈ ${number(seconds / 86400)} days`;
}

/** @param {Figures} figures @returns {string} */
function totals({ finished, remaining, accounts, rounded }) {
  const total = finished + remaining;
  // Rounded figures are some minutes late, so the work may have begun since.
  if (total === 0) return rounded ? "No figures yet." : "The list is empty.";
  // An account counts once for each question that is asked about it.
  return total > accounts ? `of the answers about ${number(accounts)} accounts` : `${number(finished)} of ${number(total)} accounts`;
}

/** Says why the figures may differ from what she knows. Empty if they are exact and current. @param {Reading} reading @returns {string} */
export function caveat({ figures, ageSeconds, isClosed }) {
  if (isClosed) return "The organisers have closed this page, so the figures are no longer updated.";
  if (!figures) return "The figures cannot be updated right now.";
  const minutes = Math.floor(ageSeconds / 60);
  const age = minutes < 1 ? "less than a minute" : `${number(minutes)} minute${minutes === 1 ? "" : "s"}`;
  if (figures.rounded) return `These figures are rounded, and ${age} old. They are shown some minutes late, to protect the spot checks.`;
  return ageSeconds < currentSeconds ? "" : `These figures are ${age} old.`;
}

/** @param {Reading} reading @returns {void} */
export function showFigures(reading) {
  const { figures } = reading;
  byID("outdated").textContent = caveat(reading);
  byID("outdated").hidden = byID("outdated").textContent === "";
  if (!figures) return;

  const total = figures.finished + figures.remaining;
  const thousandths = total && Math.floor((1000 * figures.finished) / total);
  byID("percent").textContent = total === 0 && figures.rounded ? "–" : `${thousandths / 10}%`;
  byID("totals").textContent = totals(figures);
  byID("progress").setAttribute("value", String(thousandths / 1000));
  byID("time-left").textContent = timeLeft(figures);
  byID("rate").textContent = figures.remaining ? number(figures.resultsPerSecond * 60) : "–";
  byID("volunteer-count").textContent = number(figures.volunteerCount) + (figures.allVolunteersCounted ? "" : "+");
}

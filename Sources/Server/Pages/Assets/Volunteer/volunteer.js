// The page for volunteers. It shows what its `Tab` does, and passes on what she does.

import { byID, element, ignoreSecondClicks, number } from "./common.js";
import { showFigures } from "./figures.js";
import { browserHost } from "./host.js";
import { watchLeaving } from "./leaving.js";
import { ScreenLock } from "./screen.js";
import { Tab } from "./tab.js";

const resultsShown = 6;
/** @type {Record<string, string>} */
const verdictLabels = {
  dm: "open to messages",
  non_dm: "not open",
  nonexistent: "not found",
  suspended: "suspended",
  unknown: "unknown",
  protected: "not public",
  listed: "list read",
  skipped: "list too long",
};
const buttonLabels = { stopped: "Start checking", running: "Stop", finishing: "Keep checking" };

const title = document.title;
const nameField = /** @type {HTMLInputElement} */ (byID("name"));
// Tablets suspend a page in the background too.
const isPhone = matchMedia("(pointer: coarse)").matches;
const screenLock = new ScreenLock();

/**
 * A screen reader announces every assignment, and a translation is lost by it.
 * @param {HTMLElement} place
 * @param {string} text
 * @returns {void}
 */
function write(place, text) {
  if (place.dataset.text !== text) place.textContent = place.dataset.text = text;
}

/** @param {import("./tab.js").Phase} phase @param {import("./tab.js").Status} status @param {number} checked @returns {void} */
function show(phase, status, checked) {
  const card = byID("own");
  const before = card.dataset.phase;
  const hadFocus = card.contains(document.activeElement);
  card.dataset.phase = phase;
  nameField.readOnly = phase !== "stopped";
  write(byID("button"), buttonLabels[phase]);
  byID("stop-now").hidden = phase !== "finishing";
  byID("status").dataset.state = status.state;
  write(byID("status"), status.text);
  byID("count").hidden = phase === "stopped" && checked === 0;
  write(byID("checked"), number(checked));
  document.title = phase === "stopped" ? title : `${number(checked)} checked · ${title}`;
  screenLock.keepOn(isPhone && phase !== "stopped" && status.state !== "done");

  if (phase === before) return;
  // "Stop now" takes the place of Stop, for the pointer and for the keyboard.
  if (hadFocus && [phase, before].includes("finishing")) byID(phase === "finishing" ? "stop-now" : "button").focus();
  // A long title may have pushed the status below the screen.
  if (phase === "running") card.scrollIntoView({ block: "nearest" });
}

/** @param {import("./lease.js").Result[]} results @returns {void} */
function showResults(results) {
  const rows = results.slice(0, resultsShown).map(({ screenName, outcome = "listed", verdict = outcome }) => {
    const tag = element("span", { className: verdict === "dm" ? "tag good" : "tag" }, verdictLabels[verdict]);
    return element("li", {}, element("span", { className: "name" }, screenName), tag);
  });
  byID("activity").hidden = false;
  byID("recent").replaceChildren(...[...rows, ...byID("recent").children].slice(0, resultsShown));
}

/** The fragment is never sent to a server. Its other fields are for the command line. @returns {string | undefined} */
const inviteInLink = () => /[#,&]invite=([\w-]+)/.exec(location.hash)?.[1];

const view = { isPhone, isVisible: () => !document.hidden, show, showResults, showFigures };
const tab = new Tab(browserHost, document.body.dataset.bluesky ?? "", view);
/** Presses are carried out in their order, once the tab knows its identity. */
let lastPress = tab.open(inviteInLink()).then(() => {
  nameField.value ||= tab.name;
});

byID("form").addEventListener("submit", event => {
  event.preventDefault();
  lastPress = lastPress.then(() => (tab.phase === "running" ? tab.stop() : tab.start(nameField.value)));
});
ignoreSecondClicks("#button");
byID("stop-now").addEventListener("click", () => tab.stop());
addEventListener("hashchange", () => tab.noteInvite(inviteInLink()));
watchLeaving(
  isForGood => tab.leave(isForGood),
  () => tab.resume(),
);

// What the last check of a dataset has found changed, and the schedule of further checks.

import { find, on, Problem, tell, textTable } from "./api.js";
import { element } from "./common.js";
import { asJob, callAsJob, fetchFile } from "./jobs.js";
import { refresh } from "./live.js";
import { beginUnlessLarge, follow } from "./progress.js";
import { counted, verdictWords } from "./words.js";

/** @typedef {{ at: string, account: string, change: string, from: string, to: string }} Change */

// Of each kind. The download has all.
const changesShown = 25;
const restSeconds = 10;

/** @type {Record<string, { count: [string, string], row: (change: Change) => string[] }>} */
const kinds = {
  joined: { count: ["new member", "new members"], row: ({ account }) => [account, "Has joined the group"] },
  left: { count: ["member has left", "members have left"], row: ({ account }) => [account, "Has left the group"] },
  canWrite: {
    count: ["change in whom you can write to", "changes in whom you can write to"],
    row: ({ account, to }) => [account, to === "yes" ? "You can now write" : "You can no longer write"],
  },
  verdict: {
    count: ["changed answer", "changed answers"],
    row: ({ account, from, to }) => [account, `${verdictWords[to]}; before: ${verdictWords[from]}`],
  },
  name: { count: ["new name", "new names"], row: ({ from, to }) => [to, `New name; before: ${from}`] },
  follow: { count: ["new follow", "new follows"], row: ({ from, to }) => [from, `Now follows ${to}`] },
  unfollow: { count: ["unfollow", "unfollows"], row: ({ from, to }) => [from, `No longer follows ${to}`] },
};

/**
 * Reads line by line, since there can be millions.
 * @param {string} path @param {((text: string) => void)} say @param {(change: Change) => void} take @returns {Promise<void>}
 */
async function readChanges(path, say, take) {
  const failure = new Problem(0, "The changes cannot be read right now.");
  const response = await asJob(`${path}/changes?format=ndjson`, fetchFile, "Looking for changes", say).catch(() => null);
  if (!response?.body) throw failure;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    const { done, value } = await reader.read().catch(() => Promise.reject(failure));
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) take(JSON.parse(line));
  }
}

/** @param {HTMLElement} place @returns {void} */
export function enableChanges(place) {
  const { path = "", name } = place.dataset;
  const say = (/** @type {string} */ text) => place.replaceChildren(element("p", {}, text));
  async function read() {
    const found = Object.entries(kinds).map(([kind, words]) => ({ kind, words, count: 0, rows: /** @type {string[][]} */ ([]) }));
    // What was found before stays until the next reading has ended.
    const sayProgress = (/** @type {string} */ text) => place.querySelector("table") ?? say(text);
    await readChanges(path, sayProgress, change => {
      const group = found.find(({ kind }) => kind === change.change);
      if (group && group.count++ < changesShown) group.rows.push(group.words.row(change));
    });
    const some = found.filter(({ count }) => count > 0);
    if (some.length === 0) return say("No change has been found between the checks that were made here.");
    const isCut = some.some(({ count }) => count > changesShown);
    say(
      `${some.map(({ count, words }) => counted(count, ...words.count)).join(", ")}.${isCut ? ` The first ${changesShown} of each are shown.` : ""}`,
    );
    const table = textTable(
      ["account", "change"],
      some.flatMap(({ rows }) => rows),
    );
    const link = element("a", { href: `${path}/changes?format=csv`, download: `${name}-changes.csv` }, "Download all changes (CSV)");
    place.append(element("div", { className: "wide", tabIndex: 0 }, table), element("p", { className: "links" }, link));
  }
  beginUnlessLarge(place, "Find the changes", () => {
    say("Looking for changes…");
    follow(read, say, restSeconds);
  });
}

/** @param {HTMLElement} form @returns {void} */
export function enableSchedule(form) {
  on(form, "submit", async () => {
    const everySeconds = Number(find("every", HTMLSelectElement).value);
    await callAsJob("PATCH", form.dataset.path ?? "", { everySeconds }, "Changing the schedule");
    tell(everySeconds > 0 ? "The checks are scheduled." : "No check is scheduled.", "done");
    await refresh();
  });
}

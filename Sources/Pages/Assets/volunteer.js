// The page for volunteers: the form, the status line, and the identity of this tab.

import { Client, newCredential } from "./client.js";
import { byID, chosenName, element, number, stored, watchFigures } from "./common.js";

const resultsShown = 6;
const verdictLabels = {
  dm: "open to messages", non_dm: "not open", nonexistent: "not found", suspended: "suspended", unknown: "unknown",
};
const refusalTexts = {
  "invite-required": "You need a valid invite link to take part. Each tab uses an invite once. Please ask the organisers.",
  "invalid-fields": "The name or the invite link is not valid. Please check both.",
};

// Session storage belongs to one tab and survives a reload.
const storedTab = stored("sessionStorage", "dmcheck.tab");
/** `{id, secret, name, invite, checked, isRegistered, isRunning}` */
let tab = storedTab.get() ?? {};
let client = null;
let figures = null;
let isReloading = false;

function update(changes) {
  storedTab.set(Object.assign(tab, changes));
  // The node binds a client to the name that it registered.
  byID("name").readOnly = Boolean(tab.isRegistered || tab.isRunning);
  byID("button").textContent = tab.isRunning ? "Stop" : "Start checking";
  byID("button").className = tab.isRunning ? "running" : "";
  byID("activity").hidden = !tab.checked;
  byID("checked").textContent = number(tab.checked ?? 0);
  document.title = `${tab.isRunning ? `${number(tab.checked)} checked` : "Volunteer"} · dmcheck`;
}

function showStatus(state, text = "Checking accounts. You can leave this tab in the background.") {
  if (state === "idle") {
    [state, text] = figures?.remainingForBrowsers === 0
      ? ["done", "No Bluesky accounts are left to check. Thank you! This tab goes on if more are added."]
      : ["waiting", "No accounts are free for this tab right now. It keeps asking."];
  }
  byID("status").dataset.state = state;
  // A screen reader announces every assignment.
  if (byID("status").textContent !== text) byID("status").textContent = text;
}

function showResults(results, accepted) {
  update({ checked: tab.checked + accepted });
  const rows = results.slice(0, resultsShown).map(({ screenName, verdict }) => element("li", {},
    element("span", { className: "name" }, screenName),
    element("span", { className: verdict === "dm" ? "tag good" : "tag" }, verdictLabels[verdict])));
  byID("recent").replaceChildren(...[...rows, ...byID("recent").children].slice(0, resultsShown));
}

/** Locks `id` for the life of this page. Returns false if another tab holds it: a duplicated tab copies the storage. */
function claim(id) {
  return new Promise(resolve => {
    if (!navigator.locks) return resolve(true);
    const hold = () => new Promise(() => resolve(true));
    // After a reload the previous page may hold the lock for another moment.
    const signal = AbortSignal.timeout(3000);
    navigator.locks.request(`dmcheck.${id}`, { signal }, hold).catch(() => resolve(!signal.aborted));
  });
}

function start() {
  update({ isRunning: true });
  showStatus("working", "Starting…");
  client = new Client(tab, document.body.dataset.bluesky, {
    onRegistered: () => update({ isRegistered: true }), onStatus: showStatus, onResults: showResults,
  });
  client.run().catch(error => {
    stop();
    if (error.slug === "identity-taken") update({ id: null, isRegistered: false });
    showStatus("failed", refusalTexts[error.slug] ?? error.message);
  });
}

function stop() {
  client?.stop();
  client = null;
  update({ isRunning: false });
  showStatus("stopped", "Stopped. Thank you for your help.");
}

/** The fragment is never sent to a server. Its other fields are for the command line. */
function readInvite() {
  update({ invite: /[#,&]invite=([\w-]+)/.exec(location.hash)?.[1] || tab.invite });
}

async function restore() {
  if (tab.id && !await claim(tab.id)) tab = { invite: tab.invite };
  byID("name").value ||= tab.name ?? chosenName.get() ?? "";
  readInvite();
  if (tab.isRunning) start();
}

const restored = restore();

byID("form").addEventListener("submit", async event => {
  event.preventDefault();
  await restored;
  if (client) return stop();
  if (!tab.isRegistered) {
    const typed = byID("name").value.trim().replace(/^@/, "");
    const name = typed || "anonymous";
    chosenName.set(typed);
    if (!tab.id || name !== tab.name) {
      update({ ...newCredential(), name, checked: 0 });
      claim(tab.id);
    }
  }
  start();
});

// A reload keeps the lease, because the node withholds users from the client that gave them back. A browser without
// `pageswap` cannot tell a reload from closing. It gives the lease back and goes on with other users.
addEventListener("pageswap", event => { isReloading = event.activation?.entry?.url === location.href; });
addEventListener("pagehide", () => { if (!isReloading) client?.stop(); });
addEventListener("pageshow", event => { if (event.persisted && tab.isRunning) start(); });
addEventListener("hashchange", readInvite);
watchFigures(latest => { figures = latest; });

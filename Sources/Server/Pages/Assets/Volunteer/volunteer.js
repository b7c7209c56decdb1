// The page for volunteers: the form, the status line, and the identity of this tab.

import { Client, newCredential } from "./client.js";
import { byID, chosenName, element, number, stored, watchFigures } from "./common.js";
import { claim, Identities } from "./identity.js";

const resultsShown = 6;
const verdictLabels = {
  dm: "open to messages", non_dm: "not open", nonexistent: "not found", suspended: "suspended", unknown: "unknown",
  protected: "not public", listed: "list read", skipped: "list too long",
};
const refusalTexts = {
  "invite-required": "You need a valid invite link to take part. This one may have ended or be used up: tabs that work at the same time count separately. Please ask the organisers.",
  "invalid-fields": "The name or the invite link is not valid. Please check both.",
};

// Session storage belongs to one tab and survives a reload.
const storedTab = stored("sessionStorage", "dmcheck.tab");
const identities = new Identities("dmcheck.identities");
/** `{id, secret, name, displayName, invite, checked, isRegistered, isRunning}` */
let tab = storedTab.get() ?? {};
let client = null;
let figures = null;
let isReloading = false;

function update(changes) {
  storedTab.set(Object.assign(tab, changes));
  if (tab.isRegistered) identities.keep(tab);
  byID("name").readOnly = Boolean(tab.isRunning);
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
  const rows = results.slice(0, resultsShown).map(({ screenName, outcome = "listed", verdict = outcome }) => element("li", {},
    element("span", { className: "name" }, screenName),
    element("span", { className: verdict === "dm" ? "tag good" : "tag" }, verdictLabels[verdict])));
  byID("recent").replaceChildren(...[...rows, ...byID("recent").children].slice(0, resultsShown));
}

function start() {
  update({ isRunning: true });
  showStatus("working", "Starting…");
  client = new Client(tab, document.body.dataset.bluesky, {
    onRegistered: () => update({ isRegistered: true }), onStatus: showStatus, onResults: showResults,
  });
  client.run().catch(error => {
    stop();
    if (error.slug === "identity-taken") {
      identities.forget(tab.id);
      update({ id: null, isRegistered: false });
    }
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
  // A duplicated tab copies the storage. After a reload the previous page may hold the lock for another moment.
  if (tab.id && !await claim(tab.id, 3)) tab = { invite: tab.invite };
  const free = !tab.id && await identities.takeFree();
  if (free) tab = { ...free, invite: tab.invite, checked: 0, isRegistered: true };
  byID("name").value ||= tab.displayName || (tab.name ?? chosenName.get() ?? "");
  readInvite();
  if (tab.isRunning) start();
}

const restored = restore();

byID("form").addEventListener("submit", async event => {
  event.preventDefault();
  await restored;
  if (client) return stop();
  const typed = byID("name").value.trim().replace(/^@/, "");
  chosenName.set(typed);
  if (!tab.isRegistered) {
    const name = /^(\w{1,15}|[a-z0-9-]+(\.[a-z0-9-]+)+)$/i.test(typed) ? typed : "anonymous";
    if (!tab.id || name !== tab.name) {
      update({ ...newCredential(), name, checked: 0 });
      claim(tab.id);
    }
  }
  // The node binds a client to its screen name, so any other name is its display name.
  const shown = typed || "anonymous";
  update({ displayName: shown === tab.name ? "" : shown });
  start();
});

// A reload keeps the lease, because the node withholds users from the client that gave them back. A browser without
// `pageswap` cannot tell a reload from closing. It gives the lease back and goes on with other users.
addEventListener("pageswap", event => { isReloading = event.activation?.entry?.url === location.href; });
addEventListener("pagehide", () => { if (!isReloading) client?.stop(); });
addEventListener("pageshow", event => { if (event.persisted && tab.isRunning) start(); });
addEventListener("hashchange", readInvite);
watchFigures(latest => { figures = latest; });

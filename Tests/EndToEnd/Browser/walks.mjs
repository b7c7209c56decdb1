// The ways of a volunteer and of an organiser, with the default settings, for any browser.
// The journeys oldest, firefox and webkit run this.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, bluesky, folder, freePorts, run, signIn, step, takePart, untilDone } from "./rig.mjs";

const service = "dmcheck-bluesky";
const [http, peer] = (await freePorts(2)).map(port => `127.0.0.1:${port}`);
const base = `http://${http}`;
const startNode = () =>
  run("node", binary, ["start", "--data", `${folder}/data`, "--shards", "1", "--http", http, "--peer", peer, "--insecure-http"]);
const untilReady = () => until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
const firstNode = startNode();
const token = () => readFileSync(`${folder}/data/operator.token`, "utf8").trim();

async function call(method, path, body) {
  const headers = { authorization: `Bearer ${token()}`, "content-type": "application/json" };
  const answer = await fetchPatiently(`${base}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  const text = await answer.text();
  assert.ok(answer.ok, `${method} ${path} answers ${answer.status}: ${text}`);
  return text;
}
const get = async path => JSON.parse(await call("GET", path));
const lines = async path => (await call("GET", path)).trim().split("\n").map(JSON.parse);
const statistics = async (name = "Zoë") =>
  (await get("clients")).items.find(client => (client.displayName ?? client.screenName) === name).statistics;

/** Adds accounts, and waits until a tab asks for them. Bluesky answers only when the returned function is called. */
async function addAndHold(count) {
  const [release, requests] = [bluesky.hold(), bluesky.times.length];
  await call("POST", "users", { users: bluesky.add(count, 1000), mark: { service } });
  await until("the tab asks Bluesky", () => bluesky.times.length > requests);
  return release;
}

async function volunteer(browser, close) {
  step("a volunteer opens her invitation, and starts");
  await call("PATCH", "settings", { publicPage: true });
  await until("the page is served", async () => (await fetch(`${base}/volunteer`)).ok);
  const { link } = JSON.parse(await call("POST", "invites", { uses: 1, expiresInSeconds: 3600 }));
  const tab = await takePart(await browser.open(link), "Zoë");
  let release = await addAndHold(250);

  step("she reloads, presses Stop and later Start, and still finishes the list");
  await tab.reload();
  const hasRenewed = "performance.getEntriesByType('resource').some(({ name }) => name.endsWith('/renew'))";
  await until("the tab has found its lease", () => tab.evaluate(hasRenewed));
  await tab.click("#button");
  await tab.shows("#status", /^Finishing/);
  release();
  await tab.shows("#status", /^Stopped/);
  assert.equal((await statistics()).bucketsHeld, 0);
  await tab.click("#button");
  await tab.shows("#checked", /^250$/);

  step("the node confirms her results");
  await until("all are done", async () => (await get(`counts?service=${service}`)).done === 250);
  assert.ok((await statistics("dmcheck_node")).bucketsDone > 0);
  const found = new Map((await lines(`export?service=${service}`)).map(row => [row.screenName, row.verdict]));
  assert.deepEqual(found, new Map(bluesky.accounts.map(({ name, verdict }) => [name, verdict])));

  step("a second press stops at once, and closing gives the lease back");
  release = await addAndHold(5);
  await tab.click("#button");
  await tab.click("#stop-now");
  await tab.shows("#status", /^Stopped/);
  await close(tab);
  await until("the lease has ended", async () => (await statistics()).bucketsReleased > 0);
  assert.equal((await statistics()).bucketsDead, 0);
  release();

  step("she is thanked");
  // With spot checks, a node keeps the public figures for minutes. A restarted one reads them anew.
  firstNode.kill("SIGKILL");
  await once(firstNode, "exit");
  startNode();
  await untilReady();
  const thanks = await browser.open(`${base}/thanks`);
  await thanks.shows("#volunteers", /Zoë\s+you/);
  await thanks.shows("#outdated", /^These figures are rounded/);
  assert.match(await thanks.evaluate("document.querySelector('#curve').getAttribute('aria-label')"), /^A curve/);
  return thanks;
}

async function organiser(tab) {
  step("an organiser signs in, and her tab checks a file");
  const people = bluesky.add(13, 1000).map(({ screenName }) => bluesky.accounts.find(({ name }) => name === screenName));
  for (const person of people) person.follows = people.slice(0, 2).filter(other => other !== person);
  writeFileSync(`${folder}/club.csv`, ["Bluesky", ...people.map(({ name }) => name)].join("\n"));
  await tab.go(`${base}/signin`);
  await signIn(tab, token());
  await tab.choose("#file", `${folder}/club.csv`);
  await tab.shows("#reading", /13 accounts/);
  await tab.click("[value=followings]");
  await tab.click("#start");
  await tab.shows("#sentence", new RegExp(`^${people.filter(({ verdict }) => verdict === "dm").length} of 13 accept`));
  await untilDone(tab);

  step("she ticks a row, and looks at the network");
  await tab.click("#rows input[data-box=contacted]");
  await until("the tick is saved", async () => (await get("datasets/club")).contacted === 1);
  await tab.click("#tab-graph");
  await tab.shows("#network-summary", /with 24 follows among them/);

  step("her tab reads a group, although a proxy answers 404 for a while");
  await tab.click("#check");
  await tab.evaluate(`void (window.isDown = true, window.realFetch = fetch.bind(window), window.fetch = (url, request) =>
    isDown && /v1.(clients|leases)/.test(url) ? Promise.resolve(new Response("404 page not found", { status: 404 })) : realFetch(url, request))`);
  bluesky.members = people;
  const source = encodeURIComponent(`https://bsky.app/profile/${bluesky.accounts[1].did}/lists/list`);
  await call("PUT", `datasets/pack?source=${source}`, [{ handle: people[0].name }]);
  await call("POST", "datasets/pack/rechecks");
  await tab.evaluate("document.querySelector('#check').click()");
  await tab.shows("#status", /keeps trying/);
  await tab.evaluate("window.isDown = false");
  await until("the group is read", async () => (await get("datasets/pack")).rows === 13);

  step("she makes a backup, and signs out");
  await tab.go(`${base}/dashboard/duties`);
  await tab.click("#download-backup");
  await tab.shows("#backup-state", /is verified/);
  await tab.click("[data-action=leave]");
  await tab.shows("h1", /Sign in/);
}

export async function walk(browser, close = tab => tab.close()) {
  await untilReady();
  await organiser(await volunteer(browser, close));
}

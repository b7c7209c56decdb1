// The public pages and the dashboard in a real browser. Scripts/dev/test-browser runs this. Each step builds on the ones before it.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { BlueskyStandIn } from "./bluesky.mjs";
import { Chromium, until } from "./chromium.mjs";
import { checkDashboard } from "./dashboard.mjs";
import { freePorts } from "./ports.mjs";
import { patiently } from "./retries.mjs";

const [binary, chromium, screenshots] = process.argv.slice(2);
const service = "dmcheck-bluesky";
const folder = mkdtempSync(`${tmpdir()}/dmcheck-browser-`);
const authority = `${folder}/data/certs/ca.pem`;
if (screenshots) mkdirSync(screenshots, { recursive: true });

const browser = new Chromium(chromium, `${folder}/chromium`);
const children = [browser.process];
process.on("exit", status => {
  for (const child of children) child.kill("SIGKILL");
  if (status === 0) rmSync(folder, { recursive: true, maxRetries: 5 });
  else console.error(`FAILED; the logs are in ${folder}`, browser.errors);
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${server.address().port}`;
}

const bluesky = new BlueskyStandIn();
const platform = await listen(bluesky.server);
const [http, peer] = (await freePorts(2)).map(port => `127.0.0.1:${port}`);
const base = `https://${http}`;

function dmcheck(command, ...options) {
  const log = openSync(`${folder}/${command}.log`, "a");
  const env = { ...process.env, DMCHECK_BLUESKY_URL: `http://${platform}`, DMCHECK_BLUESKY_RATE: "1000" };
  children.push(spawn(binary, [command, ...options], { env, stdio: ["ignore", log, log] }));
  return children.at(-1);
}

/** A call, by default of the operator. Throws unless it succeeds. */
async function call(method, path, json, token) {
  token ??= readFileSync(`${folder}/data/operator.token`, "utf8").trim();
  const headers = { authorization: `Bearer ${token}`, ...(json && { "content-type": "application/json" }) };
  const send = () => request(base + path, { method, headers, ca: readFileSync(authority) }).end(JSON.stringify(json));
  const response = await patiently(async () => (await once(send(), "response"))[0]);
  const body = await text(response);
  assert.ok(response.statusCode < 300, `${method} ${path}: ${body}`);
  return response.headers["content-type"] === "application/json" ? JSON.parse(body) : body;
}

async function startNode() {
  const started = dmcheck("start", "--playground", "--data", `${folder}/data`, "--http", http, "--peer", peer, "--shards", "2");
  await until("the node is ready", () => call("GET", "/readyz"));
  return started;
}

const clients = async () => (await call("GET", "/v1/clients")).items;
const statistics = async name => (await clients()).find(client => (client.displayName ?? client.screenName) === name).statistics;
const results = async name => Object.values((await statistics(name)).usersByVerdict).reduce((sum, count) => sum + count, 0);
// A tab takes as many leases as keep its pace.
const holds = (name, least) => until(`${name} holds ${least} leases`, async () => {
  const { bucketsHeld } = await statistics(name);
  return least === 0 ? bucketsHeld === 0 : bucketsHeld >= least;
});
const addUsers = (count, oddEvery) => call("POST", "/v1/users", { users: bluesky.add(count, oddEvery), mark: { service } });
const press = tab => tab.evaluate("document.querySelector('#button').click()");
const checkLayout = (tab, name) => tab.checkLayout(screenshots && `${screenshots}/${name}`);
const step = title => console.log(`${process.uptime().toFixed().padStart(4)} s  ${title}`);

async function takePart(tab, name) {
  await tab.evaluate(`document.querySelector("input").value = "${name}"`);
  await press(tab);
  return tab;
}

async function expectAllChecked() {
  await until("all are checked", async () => (await call("GET", `/v1/counts?service=${service}`)).done === bluesky.accounts.length);
  const rows = (await call("GET", `/v1/export?service=${service}`)).trim().split("\n").map(line => JSON.parse(line));
  assert.deepEqual(
    new Map(rows.map(row => [row.screenName, row.verdict])), new Map(bluesky.accounts.map(({ name, verdict }) => [name, verdict])));
}

step("the pages are off until the operator turns them on");
const node = await startNode();
for (const path of ["/volunteer", "/thanks", "/volunteer/figures"]) await assert.rejects(call("GET", path), /not-found/);
await call("PATCH", "/v1/settings", { publicPage: true, enrollment: "invite" });
await until("the page is served", () => call("GET", "/volunteer"));
// A tab then has four requests under way, which leaves two of the browser's six connections while the stand-in holds them.
await call("PUT", `/v1/services/${service}`, { bucketSize: 25 });
const { invite, link } = await call("POST", "/v1/invites", { uses: 4, expiresInSeconds: 3600 });
await addUsers(240, 19);

step("without an invite the page asks for one");
const ada = await browser.open(`${base}/volunteer`);
await ada.shows("#totals", /0 of 240/);
await checkLayout(ada, "volunteer");
await takePart(ada, "Ada");
await ada.shows("#status", /need a valid invite/);
assert.equal(bluesky.times.length, 0);

step("a reloaded tab keeps its identity and its lease");
let release = bluesky.hold();
await ada.send("Page.navigate", { url: link });
await until("the page has the invite", () => ada.evaluate("JSON.parse(sessionStorage['dmcheck.tab']).invite"));
await press(ada);
await holds("Ada", 1);
await ada.reload();
await ada.shows("#status", /Checking/);
assert.deepEqual((await clients()).map(({ statistics }) => [statistics.bucketsReleased, statistics.bucketsHeld > 0]), [[0, true]]);

step("a duplicated tab is a client of its own, and gives its lease back when it is closed");
const copied = JSON.stringify(await ada.evaluate("sessionStorage['dmcheck.tab']"));
const copy = await takePart(await browser.open(link, `sessionStorage["dmcheck.tab"] = ${copied}`), "copy");
await holds("copy", 1);
await copy.close();
await holds("copy", 0);

step("one tab finds the verdict of every kind of account");
release();
await expectAllChecked();
await ada.shows("#checked", /^240$/);

step("on a phone, the status, her count and Stop are in sight, and the screen stays on");
const publicTitle = "Help the Association of Amateur Astronomers to find out which of its members can be reached on Bluesky";
await call("PATCH", "/v1/settings", { publicTitle, publicAbout: "We plan a night of observation, and want to invite everybody. ".repeat(5) });
const grace = await browser.open(link, `window.locks = 0;
  navigator.wakeLock.request = async () => (locks++, { released: false, release: () => locks-- })`);
await grace.send("Emulation.setTouchEmulationEnabled", { enabled: true });
await grace.resize(390, 664);
await until("the page has the title", async () => (await grace.reload(), grace.evaluate(`document.title.startsWith("${publicTitle}")`)));
await grace.shows("#form", /about 300 MB of data an hour/);
release = bluesky.hold();
await addUsers(760, 97);
await grace.fill("#name", "grace.example.com");
// The second half of a double click must not press Stop.
await grace.point("#button", 2);
await grace.shows("#status", /Keep this page in front/);
for (const part of ["#status", "#count", "#button"]) assert.ok(await grace.isInSight(part), part);
assert.equal(await grace.evaluate("locks"), 1);
if (screenshots) writeFileSync(`${screenshots}/phone.png`, (await grace.send("Page.captureScreenshot")).data, "base64");

step("two tabs keep one pace, and check one list with a command-line volunteer");
await holds("grace.example.com", 1);
await ada.shows("#totals", /of 1,000/);
await checkLayout(ada, "working");
const thanks = await browser.open(`${base}/thanks`);
await thanks.shows("#time-left", /min/);
// The stand-in cannot count them: a browser with six open connections sends further requests late, and together.
for (const tab of [ada, grace]) await tab.evaluate(`{
  const send = fetch;
  window.sent = 0;
  void (window.fetch = (url, request) => (sent += url.includes("/xrpc/"), send(url, request)));
}`);
const sent = async () => await ada.evaluate("sent") + await grace.evaluate("sent");
const [began, sentBefore] = [Date.now(), await sent()];
release();
await until("the tabs have sent fifteen requests", async () => await sent() >= sentBefore + 15);
release = bluesky.hold();
assert.ok(await sent() - sentBefore <= 2 + 5 * (Date.now() - began) / 1000, "five requests a second at most");
await addUsers(400, 1000);
const worker = dmcheck(
  "work", "--url", base, "--ca", authority, "--profile", `${folder}/terminal.json`, "--checker", "bluesky", `--invite=${invite}`);
await until("the command line has a lease", async () => (await statistics("terminal")).bucketsHeld > 0);
release();
await expectAllChecked();
for (const tab of [ada, grace]) await tab.shows("#status", /No Bluesky accounts are left/);
assert.equal(await grace.evaluate("locks"), 0);
await grace.close();
worker.kill();

step("the thanks page ranks the volunteers, and shows no user and no client id");
await thanks.shows("#percent", /100%/);
for (const name of ["Ada", "grace.example.com", "terminal"]) {
  const count = (await results(name)).toLocaleString("en");
  await thanks.shows("#volunteers", new RegExp(`${name}\\D+${count}\\b`));
  console.log(`        ${name}: ${count}`);
}
await checkLayout(thanks, "thanks");
const figures = await call("GET", "/volunteer/figures");
assert.equal(figures.curve.at(-1).results, bluesky.accounts.length);
assert.doesNotMatch(JSON.stringify(figures), new RegExp(["user\\d", "did:", ...(await clients()).map(({ id }) => id)].join("|")));

step("the curve and the tab survive a crash of the node");
node.kill("SIGKILL");
await ada.shows("#status", /cannot be reached/);
await startNode();
assert.deepEqual((await until("there are figures", () => call("GET", "/volunteer/figures"))).curve, figures.curve);
for (const [ask, account] of [["dm", bluesky.accounts[1]], ["followings", bluesky.accounts[2]]]) {
  // The tab brings the details with either question. Half a letter would make the node refuse the whole report.
  Object.assign(account, { description: "<b>\n\ud83d", follows: [] });
  await call("PUT", `/v1/datasets/details?ask=${ask}&details=true&replace=true`, [{ handle: account.name }]);
  await until("the details have come", async () => (await call("GET", "/v1/datasets/details/rows")).items[0].bio === "<b>\n\ufffd");
}
await call("DELETE", "/v1/datasets/details");
await press(ada);
await ada.shows("#status", /Stopped/);

step("the dashboard leads from a group to a client, and from a search to relations");
await checkDashboard(browser, base, call, checkLayout);

step("a name is never parsed as HTML, and the policy blocks other addresses");
const hostile = JSON.stringify({ ...figures, volunteers: [{ name: `<b>${"x".repeat(250)}`, results: 1 }] });
await thanks.evaluate(`void (window.fetch = async () => Response.json(${hostile}))`);
await thanks.shows("#volunteers", /<b>x/);
await thanks.checkLayout();
assert.deepEqual(browser.errors, []);
await assert.rejects(ada.evaluate(`fetch("http://${peer}/")`));
await until("the browser reports the violation", () => browser.errors.length > 0);

step("the volunteer's page says that the browser is too old");
for (const path of ["/volunteer", "/thanks"]) {
  await (await browser.open(base + path, "delete AbortSignal.prototype.throwIfAborted")).shows("main", /^This browser is too old[^\n]*$/);
}

await browser.close();
step("passed");
process.exit(0);

// An organiser's whole way in a real browser, against three nodes with the default settings. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, bluesky, checkLayout, folder, freePorts, listen, openBrowser, run, signIn, step, takePart, untilDone } from "./rig.mjs";
import { writeWorkbook } from "./workbook.mjs";

const hostile = "<img src=x onerror=alert(1)>";
const ports = await freePorts(6);
const bases = [0, 1, 2].map(index => `http://127.0.0.1:${ports[index]}`);
const command = (...words) => execFileSync(binary, [...words, "--data", `${folder}/n0`], { encoding: "utf8" }).trim();

async function startNode(index, ...options) {
  const addresses = ["--http", `127.0.0.1:${ports[index]}`, "--peer", `127.0.0.1:${ports[3 + index]}`, "--insecure-http"];
  const node = run(`n${index}`, binary, ["start", "--data", `${folder}/n${index}`, "--name", `n${index}`, ...addresses, ...options]);
  await until("the node is ready", async () => (await fetch(`${bases[index]}/readyz`)).ok);
  return node;
}

step("three nodes start");
const nodes = [await startNode(0, "--shards", "4")];
writeFileSync(`${folder}/join`, command("join-token", "create", "--uses", "2"), { mode: 0o600 });
const joining = ["--join", `127.0.0.1:${ports[3]}`, "--join-token-file", `${folder}/join`];
// The last node will be killed. If it confirmed too, the journey would wait a minute for its leases to expire.
nodes.push(await startNode(1, ...joining), await startNode(2, ...joining, "--no-work"));
const token = readFileSync(`${folder}/n0/operator.token`, "utf8").trim();

bluesky.add(420, 41);
const everybody = bluesky.accounts.filter(account => !account.error && !account.shownHandle);
const people = bluesky.accounts.slice(0, 160).filter(account => !account.shownHandle);
for (const [index, account] of people.entries()) {
  const others = everybody.filter(other => other !== account);
  account.follows = account.error ? [] : others.slice(index, index + (index % 20 === 1 ? 230 : index % 4));
}
const rows = people.map(({ name }, index) => [index === 2 ? hostile : `Person ${index}`, `@${name}`, `@office${index}.example.com`]);
writeWorkbook(`${folder}/Members of parliament.xlsx`, { People: [["Name", "Handle", "Office"], ...rows, ["Nobody", "n/a", ""]] });

step("a wrong token is refused, the right one signs in, and scripts cannot read the session");
const browser = openBrowser();
await browser.send("Browser.setDownloadBehavior", { behavior: "allow", downloadPath: `${folder}/downloads` });
const tab = await browser.open(`${bases[0]}/dashboard/datasets`);
await checkLayout(tab, "sign-in");
await signIn(tab, `${token}x`);
await tab.shows("#notice", /not the token/);
await signIn(tab, token);
await tab.shows("h1", /Datasets/);
assert.equal(await tab.evaluate("document.cookie"), "");

step("a workbook is shown, its column is corrected, and the work starts");
await tab.choose("#file", `${folder}/Members of parliament.xlsx`);
await tab.shows("#first-rows", /user1\.example\.com/);
await tab.fill("#column", "3");
await tab.shows("#first-rows tbody td", /^office0/);
await tab.fill("#column", "2");
await tab.shows("#reading", new RegExp(`“Handle” names ${people.length} accounts on Bluesky`));
await tab.click("[value=followings]");
await checkLayout(tab, "upload");
const release = bluesky.hold();
await tab.click("#start");
await tab.shows("#status", /Checking accounts/);
assert.doesNotMatch(await tab.evaluate("document.body.innerText"), /nobody is checking/);
await tab.shows("#workers", /^Working in the cluster: organiser$/);
const datasetPage = await tab.evaluate("location.href");
for (const address of [`${bases[0]}/dashboard/duties`, datasetPage]) {
  await tab.go(address);
  await tab.shows("#status", /Checking accounts/);
}
await tab.click("#check");
await tab.shows("#waiting", /nobody is checking them/);
release();
await tab.shows("#state", new RegExp(`Accepts messages\\?\\s+0 of ${people.length}\\s+Follows whom\\?\\s+0 of`));

step("the organiser says who asks, and makes a link");
const volunteers = await browser.open(`${bases[1]}/dashboard/clients`);
await volunteers.fill("#public-title", "Open Parliament <b>asks</b>");
await volunteers.fill("#public-about", "We want to write to our members.\nThank you!");
assert.ok(await volunteers.evaluate("document.querySelector('#by-invite').checked"));
await volunteers.click("#rules-form button");
await volunteers.shows("#saved", /Saved/);
await tab.click("#tab-friends");
await tab.fill("#asker", "Open Parliament <b>asks</b>");
await tab.fill("#uses", "4");
await tab.click("#invite-form button");
await tab.shows("#invite-notes", /this computer only[\s\S]*Nobody can join without/);
const link = await tab.evaluate("document.querySelector('#link').value");
const cluster = await browser.open(`${bases[2]}/dashboard/cluster`);
await cluster.shows("main", /\sbalanced[\s\S]*\s1\s+failures that it survives/);
await until("the replicas are in place", () => cluster.evaluate("!/not balanced|under-replicated/.test(document.body.innerText)"));
await cluster.shows("#ring", /healthy:[\s\S]*3 of 3 nodes up/);
await checkLayout(cluster, "cluster");
await cluster.resize(1366, 680);
for (const part of [".diagnosis", "#nodes", ".ring"]) assert.ok(await cluster.isInSight(part), part);

step("two tabs and a terminal check it, a node is killed, and the page keeps its focus");
await tab.click("#tab-people");
await tab.fill("#search", "");
const anna = await browser.open(link);
await anna.shows("main", /Open Parliament <b>asks<\/b>\s+We want to write to our members\.\s+Thank you!/);
await checkLayout(anna, "invited");
await takePart(anna, "Anna Müller");
const ben = await takePart(await browser.open(link, "", true), "ben");
for (const friend of [anna, ben]) await friend.shows("#recent", /list read/);
nodes[2].kill("SIGKILL");
await tab.shows("#time-left", /min/);
await tab.shows("#workers", /Anna Müller|ben/);
const terminal = run("work", binary, ["work", link, "--display-name", "Carla at home"]);
await checkLayout(tab, "dataset-running");
await untilDone(tab);
assert.equal(await tab.evaluate("document.activeElement.id"), "search");
await anna.shows("#totals", new RegExp(`about ${Math.ceil(people.length / 100) * 100} accounts`));
await anna.shows("#outdated", /^These figures are rounded/);
terminal.kill();
await until("the terminal sums up", () => /thank you for .* of work[\s\S]*users checked/.test(readFileSync(`${folder}/work.log`, "utf8")));

step("the dead node's page says that it is old, and leads to a node that says since when it is down");
await cluster.shows("#stale", /the state of [-\d]+ [:\d]+ UTC\. Open it on another node: n0 n1$/);
assert.doesNotMatch(await cluster.evaluate("document.body.innerText"), /healthy/);
await checkLayout(cluster, "cluster-stale");
await cluster.click("#stale a");
await cluster.shows("#nodes", /n2\s+dead since [-\d]+ [:\d]+/);
await cluster.close();

step("the downloads equal the truth");
async function download(name) {
  await tab.click(`a[download="members-of-parliament${name}"]`);
  return until(`${name} is there`, () => readFileSync(`${folder}/downloads/members-of-parliament${name}`, "utf8"));
}
const lines = text => text.trim().split(/\r?\n/).slice(1);
const table = lines(await download("-answers.csv")).map(line => line.split(","));
assert.deepEqual(
  table.map(cells => [cells[1], cells[5], cells[6]]),
  [...people.map(({ name, verdict, follows, error }) => [`@${name}`, verdict, error ? "" : String(follows.length)]), ["n/a", "", ""]],
);
await tab.click("#tab-graph");
const edges = people.flatMap(({ name, follows }) => follows.map(other => `${name},${other.name}`));
assert.deepEqual(lines(await download("-follows.csv")).sort(), edges.sort());
assert.equal((await download(".graphml")).match(/<edge /g).length, edges.length);
await tab.click("#tab-people");
assert.match(await download("-answers.xlsx"), /^PK/);

step("the answers can be searched and filtered, and every cell stays text");
await tab.shows("#rows", new RegExp(hostile.replace(/[()]/g, "\\$&")));
await untilDone(tab);
const among = people.flatMap(({ follows }) => follows.filter(other => people.includes(other)));
await tab.shows("#network-summary", new RegExp(`with ${among.length} follows among them\\.$`));
await tab.shows("#sentence", new RegExp(`^${people.filter(({ verdict }) => verdict === "dm").length} of ${people.length} accept`));
await checkLayout(tab, "dataset");
await tab.click("#later");
await tab.shows("#found", /These are 26 to 50/);
await tab.fill("#search", "person 15");
await tab.fill("#answer", "only=dm");
const matching = people.filter(({ verdict }, index) => verdict === "dm" && String(index).startsWith("15"));
await tab.shows("#found", new RegExp(`^${matching.length} of ${people.length + 1} rows match`));
await tab.fill("#search", "");
await tab.fill("#answer", "");

step("a browser comes back without its link, and a withdrawn invite admits nobody");
await anna.close();
// A closed tab may or may not get to unregister. The quarantine below needs a volunteer who is still registered.
ben.kill();
await volunteers.shows("#invites", /open\s+3 of 4/);
await volunteers.click("#invites button");
await volunteers.shows("#invites", /revoked\s+3 of 4/);
const late = await takePart(await browser.open(link, "", true), "late");
await late.shows("#status", /need a valid invite/);
const again = await browser.open(`${bases[0]}/volunteer`);
await until("the name is remembered", async () => (await again.evaluate("document.querySelector('#name').value")) === "Anna Müller");
await again.click("#button");
// The public figures say whether accounts are left, and spot checks delay them.
await again.shows("#status", /^No accounts are free|^No Bluesky accounts are left/);
await again.close();

step("a volunteer is vouched for, another is quarantined and reverted after a preview");
await volunteers.click('[aria-label="Vouch: Anna Müller"]');
await volunteers.shows("#clients", /Anna Müller\s*\d+\s+\w+\s+vouched for/);
await volunteers.click('[aria-label="Quarantine: ben"]');
await volunteers.fill("dialog input", "a test");
await volunteers.click("dialog button");
await volunteers.shows("#clients", /ben\s*\d+\s+quarantined[\s\S]*Reinstate/);
await volunteers.click('[aria-label="Revert: ben"]');
await volunteers.shows("dialog", /takes back [1-9]\d* results of ben/);
await checkLayout(volunteers, "revert");
await volunteers.click("dialog button");
await checkLayout(volunteers, "volunteers");
await tab.shows("#state", /[1-9]\d* waiting/);

step("the organiser's own tab checks again, and the change is shown");
// A reverted verdict is no previous one, so the account is first given an answer that counts.
await tab.click("[data-starts-checking]");
await untilDone(tab);
const changed = people.find(({ verdict }) => verdict === "dm");
changed.allowIncoming = "none";
await tab.click("[data-action=recheck]");
await tab.click("dialog button");
await tab.shows("#notice", /wait for a new check/);
await tab.click("#more-filters summary");
await tab.click("#changed");
await tab.click("#more-columns summary");
await tab.click("#columns [value=previousVerdict]");
await tab.shows("#rows tbody", new RegExp(`^@${changed.name}\\s+Does not accept\\s[^]*Accepts messages`));
await tab.shows("#found", /^1 of \d+ rows matches/);
await volunteers.shows("#clients", /organiser\s*\d+\s+active\s+vouched for/);
await tab.click("#check");
await volunteers.shows("#clients", /organiser\s*\d+\s+(active|unregistered)\s+0/);

step("a number keeps its digits");
const upload = { method: "PUT", headers: { authorization: `Bearer ${token}` } };
await fetchPatiently(`${bases[0]}/v1/datasets/numbers`, {
  ...upload,
  body: '[{"handle":"@a1","ticket":1234567890123456789,"price":1.50,"note":"\\" 7"}]',
});
const numbers = await browser.open(`${bases[0]}/dashboard/datasets/numbers`);
await numbers.click("#more-columns summary");
await numbers.click("#columns [value=note]");
await numbers.shows("#rows", /1234567890123456789\s+1\.50\s+" 7/);
await numbers.close();
await fetchPatiently(`${bases[0]}/v1/datasets/numbers`, { ...upload, method: "DELETE" });

step("nobody confirms the answers of a lone friend on X");
async function call(method, path, body, bearer = token) {
  const headers = { authorization: `Bearer ${bearer}`, "content-type": "application/json" };
  const answer = await fetchPatiently(`${bases[0]}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${method} ${path} answers ${answer.status}`);
  return answer.json();
}
const secret = "s".repeat(43);
const { invite } = await call("POST", "invites", { uses: 1, expiresInSeconds: 600 });
await call("PUT", "clients/7", { screenName: "dora", secret, invite }, invite);
await call("PUT", "datasets/friends", [{ handle: "@ann" }, { handle: "@bo" }, { handle: "@cy" }]);
const answers = async () => (await call("GET", "datasets/friends/rows")).items.map(({ verdict, flags }) => `${verdict} ${flags ?? ""}`);
await until("she has answered all", async () => {
  for (const { id, users } of (await call("POST", "leases", { service: "dmcheck", waitSeconds: 1 }, `7.${secret}`)).leases) {
    await call("POST", `leases/${id}/results`, { results: users.map(({ screenName }) => ({ screenName, verdict: "dm" })) }, `7.${secret}`);
  }
  return (await answers()).every(answer => answer === "dm unconfirmed");
});

step("without a token, only the Cluster page is open, and it names nobody");
const stranger = await browser.open(`${bases[0]}/dashboard/cluster`, "", true);
await stranger.shows("main", /\sdmcheck\s/);
const clients = (await call("GET", "clients")).items.filter(({ id }) => id !== "7").map(({ id }) => id);
const names = ["dora", "client 7", "Anna", "Carla", "parliament", "friends", "user\\d", "playground", ...clients];
assert.doesNotMatch(await stranger.evaluate("document.documentElement.outerHTML"), new RegExp(names.join("|"), "i"));
await stranger.click("nav a");
await stranger.shows("h1", /^Sign in$/);
for (const page of ["datasets/friends", "do-not-contact", "duties", "users", "users/ann", "clients", "clients/7"]) {
  assert.equal((await fetch(`${bases[0]}/dashboard/${page}`)).status, 401, page);
}
await stranger.close();

step("the organiser reads why the answers wait, and vouches for her friend");
const lone = await browser.open(`${bases[0]}/dashboard/datasets/friends`);
await lone.shows("#unconfirmed-x", /^3 accounts on X wait for a second volunteer.*If you trust “dora”.*client vouch 7\b/);
await checkLayout(lone, "unconfirmed");
await lone.click('#unconfirmed-x [aria-label="Vouch: dora"]');
await lone.click("dialog button");
await untilDone(lone);
await lone.shows("#sentence", /^3 of 3 accept/);
assert.deepEqual(await answers(), ["dm ", "dm ", "dm "]);
assert.deepEqual((await call("GET", "clients/7")).statistics.usersByVerdict, { dm: 3 });
await lone.close();
await fetchPatiently(`${bases[0]}/v1/datasets/friends`, { ...upload, method: "DELETE" });

step("another site cannot use the session");
const site = await listen(createServer((_, response) => response.end("<title>Another site</title>")));
const other = await browser.open(`http://127.0.0.1:${site}/`);
await other.evaluate(
  `fetch("${bases[0]}/v1/services/dmcheck/pause", { method: "POST", mode: "no-cors", credentials: "include" }).then(() => 0)`,
);
assert.equal(await tab.evaluate("fetch('/v1/services/dmcheck').then(answer => answer.json()).then(found => found.state)"), "active");

step("the dataset is deleted; a link signs in once; signing out ends the session");
await tab.send("Page.navigate", { url: bases[0] });
await tab.shows("#datasets", /Members of parliament/);
await until("the styles are loaded", () => tab.evaluate("document.readyState === 'complete'"));
await checkLayout(tab, "first-page");
await tab.click('a[href$="members-of-parliament"]');
await tab.click("#tab-corrections");
await tab.click("[data-action=delete]");
await tab.click("dialog button");
await tab.shows("#datasets", /none/);
const door = command("open");
await (await browser.open(door, "", true)).shows("nav", /Sign out/);
await (await browser.open(door.replace(bases[0], bases[1]), "", true)).shows("main", /used already/);
await tab.click("[data-action=leave]");
await tab.shows("h1", /Sign in/);
await volunteers.shows("h1", /Sign in/);
assert.deepEqual(browser.errors, []);

await browser.close();
await sleep(100);
step("passed");
process.exit(0);

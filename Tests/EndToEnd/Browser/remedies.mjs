// A job with gaps, which the console's buttons fill. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, bluesky, checkLayout, folder, freePorts, openBrowser, run, signIn, step } from "./rig.mjs";
import { writeWorkbook } from "./workbook.mjs";

const [http, peer] = await freePorts(2);
const base = `http://127.0.0.1:${http}`;
const addresses = ["--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--insecure-http"];
run("node", binary, ["start", "--playground", "--data", `${folder}/data`, "--shards", "1", ...addresses]);
await until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
const operator = readFileSync(`${folder}/data/operator.token`, "utf8").trim();

async function call(method, path, body, token = operator) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = await fetchPatiently(`${base}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${method} ${path} answers ${answer.status}`);
  return answer.json();
}

// Most lists are short, and one has most of the follows.
bluesky.add(6000, 10_000);
const people = bluesky.accounts.slice(1, 41);
for (const [index, person] of people.entries()) person.follows = bluesky.accounts.slice(index + 2, index === 0 ? undefined : 12 * index);
const among = people.flatMap(({ follows }) => follows).filter(other => people.includes(other)).length;
const follows = people.flatMap(({ follows }) => follows).length.toLocaleString("en");

step("an encoding and another sheet are chosen");
writeFileSync(`${folder}/western.csv`, `Name,Handle\nMüller,${people[0].name}\n`, "latin1");
const table = accounts => [["Handle"], ...accounts.map(({ name }) => [name])];
writeWorkbook(`${folder}/people.xlsx`, { Former: table(bluesky.accounts.slice(100, 103)), Present: table(people) });
const service = "dmcheck-bluesky";
await call("PUT", `services/${service}`, { bucketSize: 5, graceSeconds: 0, maxAttempts: 1 });
await call("POST", `services/${service}/pause`);
const browser = openBrowser();
let tab = await browser.open(`${base}/dashboard/datasets`);
await signIn(tab, operator);
await tab.choose("#file", `${folder}/western.csv`);
await tab.shows("#upload", /line 2 is not valid UTF-8.*set the field “Encoding of the file” to/);
assert.equal(await tab.evaluate("document.querySelector('#encodings').hidden"), false);
await tab.fill("#encoding", "Windows-1252");
await tab.shows("#first-rows", /Müller/);
await tab.choose("#file", `${folder}/people.xlsx`);
await tab.shows("#upload", /Only the sheet “Former” is read/);
await tab.fill("#sheet", "Present");
await tab.shows("#upload", /Only the sheet “Present” is read/);
await tab.click("#start");
await tab.shows("#waiting", /40 accounts on Bluesky wait, because .* is paused/);
// A tab that is closing could still take a lease, so its volunteer is stopped first.
await tab.click("#check");
await tab.close();

step("accounts that a volunteer has let fail are tried again");
await call("POST", `services/${service}/resume`);
const secret = "s".repeat(43);
await call("PUT", "clients/7", { screenName: "leaver", secret });
const take = () => until("there is a lease", async () => (await call("POST", "leases", { service }, `7.${secret}`)).leases[0]);
const lease = await take();
const results = lease.users.map(({ screenName }) => {
  const { verdict, did } = people.find(({ name }) => name === screenName);
  return { screenName, verdict, accountID: did };
});
await call("POST", `leases/${lease.id}/results`, { results }, `7.${secret}`);
await until("its work is counted", async () => (await call("GET", "clients/7")).statistics.bucketsDone === 1);
await call("PUT", `services/${service}`, { leaseSeconds: 3 });
await take();
await call("PUT", `services/${service}`, { leaseSeconds: 60 });
tab = await browser.open(`${base}/dashboard/datasets/people`);
await tab.shows("#failures", /5 accounts could not be checked/);
run("volunteer", binary, ["work", "--url", base, "--checker", "bluesky", "--profile", `${folder}/profile.json`]);
await tab.shows("#sentence", / of 35 accept.* 5 more have no answer yet/);
await tab.click("#failures button");
await tab.shows("#sentence", /^10 of 40 accept messages from anybody\.$/);

step("a skipped list is read");
await call("PATCH", "datasets/people", { ask: "followings", maxConnections: 1000 });
await tab.shows("#skipped", /1 list was skipped as longer than 1,000/);
await tab.click("#tab-friends");
await checkLayout(tab, "skipped");
await tab.click("#skipped button");
await tab.click("dialog button");
await tab.click("#tab-graph");
await tab.shows("#coverage", new RegExp(`${follows} of ${follows} follows read`));
await tab.shows("#network-summary", new RegExp(`^40 accounts, with ${among} follows among them\\.$`));
assert.equal(await tab.evaluate("document.querySelector('#skipped, #failures')"), null);

step("the picture zooms in and out");
const width = () => tab.evaluate("document.querySelector('.canvas').viewBox.baseVal.width");
const whole = await width();
await tab.click("#zoom-in");
assert.ok((await width()) < whole);
await tab.click("#zoom-out");
assert.equal(await width(), whole);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

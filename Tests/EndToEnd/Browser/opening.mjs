// A large dataset shows its first rows before the node has read all, and they stay where they are when it has.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { binary, checkLayout, folder, freePorts, openBrowser, run, signIn, step } from "./rig.mjs";

const rows = 24_000;
const [http, peer] = await freePorts(2);
const base = `http://127.0.0.1:${http}`;
run("node", binary, ["start", "--data", `${folder}/data`, "--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--insecure-http"]);
await until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
const token = readFileSync(`${folder}/data/operator.token`, "utf8").trim();

async function call(method, path, body, bearer = token) {
  const headers = { authorization: `Bearer ${bearer}`, "content-type": typeof body === "string" ? "text/csv" : "application/json" };
  const answer = await fetch(base + path, { method, headers, body: typeof body === "string" ? body : JSON.stringify(body) });
  assert.ok(answer.ok, `${method} ${path}: ${answer.status}`);
  return answer.json();
}

step("some rows get made-up answers, so that a notice will appear above the table");
const lines = Array.from({ length: rows }, (_, index) => `Person ${index},user${index}.example.com,did:plc:u${index},Town ${index % 7}`);
await call("PUT", "/v1/datasets/large", `Name,Handle,DID,Town\n${lines.join("\n")}`);
const secret = "s".repeat(43);
const { invite } = await call("POST", "/v1/invites", { uses: 1, expiresInSeconds: 600, vouch: true });
await call("PUT", "/v1/clients/7", { screenName: "demo", secret, invite });
const { leases } = await call("POST", "/v1/leases", { service: "dmcheck-bluesky", waitSeconds: 20 }, `7.${secret}`);
const results = leases[0].users.map(({ screenName }, place) => ({ screenName, verdict: "dm", flags: place < 2 ? ["demo"] : [] }));
await call("POST", `/v1/leases/${leases[0].id}/results`, { results }, `7.${secret}`);

step("a glimpse says how far the node is");
const glimpse = async () => (await call("GET", "/v1/datasets/large/view?glimpse=true&limit=0")).preparedRows;
let attempts = 0;
// A fast node may finish between two glimpses. Any write makes it read the rows again.
const prepared = await until("a glimpse comes while the rows are read", async () => {
  await call("POST", "/v1/users", { users: [{ screenName: `other${attempts++}` }] });
  let [seen, isWhole] = [0, false];
  const whole = call("GET", "/v1/datasets/large/view").finally(() => (isWhole = true));
  while (!isWhole && !seen) seen = await glimpse();
  await whole;
  return seen;
});
assert.ok(prepared > 0 && prepared <= rows, `${prepared} rows`);
await until("the reading has ended", async () => (await glimpse()) === undefined);

// The page's readings of the whole table wait for `release`, and meanwhile its glimpses say that a quarter is read.
const slowNode = `{
  const [plain, released] = [fetch, new Promise(resolve => (window.release = resolve))];
  window.fetch = async (address, options) => {
    if (!String(address).includes("/view") || String(address).includes("rows=")) return plain(address, options);
    if (!String(address).includes("glimpse")) return released.then(() => plain(address, options));
    return Response.json({ ...(await (await plain(address, options)).json()), preparedRows: window.preparedRows ?? ${rows / 4} });
  };
}`;
const browser = openBrowser();
const tab = await browser.open(`${base}/dashboard/datasets/large`, slowNode);
await signIn(tab, token);
const places = `[...document.querySelectorAll("#rows tbody td")].map(cell => cell.getBoundingClientRect()).map(({ x, y }) => [x, y])`;

for (const [width, scroll] of [
  [1280, 0],
  [900, 0],
  [360, 0],
  [1280, 500],
]) {
  step(`the rows stay in place in a window of ${width} pixels that is scrolled by ${scroll}`);
  await tab.shows("#rows", /Person 24/);
  await tab.resize(width, 800);
  await tab.reload();
  await tab.shows("#rows", /Person 24/);
  await tab.shows("#count-all", /^24,000$/);
  await tab.shows("#preparing", /sorting, search and filters: 25%/);
  if (width === 900) await checkLayout(tab, "opening").then(() => tab.resize(width, 800));
  await tab.evaluate(`scrollTo({ top: ${scroll}, behavior: "instant" })`);
  const before = await tab.evaluate(places);
  await tab.evaluate("release()");
  await tab.shows("#made-up", /made-up answers/);
  await until("the rows are counted by a column", () => tab.evaluate("document.querySelector('#groups').textContent.includes('Town 6')"));
  await tab.shows("#count-worklist", new RegExp(`^${results.length - 2}$`));
  assert.equal(await tab.evaluate("document.querySelector('#preparing').textContent"), "");
  const after = await tab.evaluate(places);
  assert.equal(after.length, before.length);
  const moved = Math.max(...before.flatMap(([x, y], place) => [Math.abs(x - after[place][0]), Math.abs(y - after[place][1])]));
  assert.ok(moved <= 1, `a cell has moved by ${moved} pixels`);
}

step("the progress goes on after a tick, which replaces the reading");
await tab.reload();
await tab.shows("#preparing", /25%/);
await tab.click("#rows .contacted input");
await until("the tick is saved", async () => (await call("GET", "/v1/datasets/large")).contacted === 1);
await tab.evaluate(`window.preparedRows = ${rows / 2}`);
await tab.shows("#preparing", /50%/);
await tab.evaluate("release()");
await tab.shows("#count-contacted", /^1$/);
await browser.close();
process.exit(0);

// A volunteer's tab goes on at another node when its own dies. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, bluesky, folder, freePorts, openBrowser, run, step, takePart } from "./rig.mjs";

const ports = await freePorts(6);
const bases = [0, 1, 2].map(index => `http://127.0.0.1:${ports[index]}`);

/** @param {number} index @param {string[]} options @returns {Promise<import("node:child_process").ChildProcess>} */
async function startNode(index, ...options) {
  const addresses = ["--http", `127.0.0.1:${ports[index]}`, "--peer", `127.0.0.1:${ports[3 + index]}`, "--insecure-http"];
  const node = run(`n${index}`, binary, ["start", "--data", `${folder}/n${index}`, "--name", `n${index}`, ...addresses, ...options]);
  await until("the node is ready", async () => (await fetch(`${bases[index]}/readyz`)).ok);
  return node;
}

/** @param {string} method @param {string} path @param {object} [body] @returns {Promise<any>} */
async function call(method, path, body) {
  const token = readFileSync(`${folder}/n0/operator.token`, "utf8").trim();
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = await fetchPatiently(`${bases[0]}/v1/${path}`, { method, headers, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${method} ${path} answers ${answer.status}`);
  return answer.json();
}

step("three nodes start");
const nodes = [await startNode(0, "--playground", "--shards", "1")];
writeFileSync(`${folder}/join`, execFileSync(binary, ["join-token", "create", "--uses", "2", "--data", `${folder}/n0`]), { mode: 0o600 });
for (const index of [1, 2]) nodes.push(await startNode(index, "--join", `127.0.0.1:${ports[3]}`, "--join-token-file", `${folder}/join`));
await until("all nodes vote", async () => {
  const { balanced, shards } = await call("GET", "cluster");
  return balanced && shards[0].replicas.filter(({ role }) => role === "voter").length === 3;
});
await call("PATCH", "settings", { publicPage: true });
for (const base of bases) await until("the page is served", async () => (await fetch(`${base}/volunteer`)).ok);

step("only a member's page may call another node, and only as a volunteer");
for (const [origin, path, allowed] of [
  [bases[2], "leases", bases[2]],
  [bases[2], "datasets", null],
  ["http://other.example", "leases", null],
]) {
  const { headers } = await fetch(`${bases[0]}/v1/${path}`, { method: "OPTIONS", headers: { origin } });
  assert.equal(headers.get("access-control-allow-origin"), allowed);
  assert.equal(headers.get("access-control-allow-credentials"), null);
}

step("the tab's node dies during a lease, and the tab finishes the job");
const mark = { service: "dmcheck-bluesky" };
await call("POST", "users", { users: bluesky.add(50, 1000), mark });
const release = bluesky.hold();
const browser = openBrowser();
const tab = await takePart(await browser.open(`${bases[2]}/volunteer`), "ada");
await until("the tab asks Bluesky", () => bluesky.times.length > 0);
nodes[2].kill("SIGKILL");
release();
await tab.shows("#checked", /^50$/);
await tab.shows("#percent", /100%/);

step("without any node, the tab says what to do");
for (const node of nodes) node.kill("SIGKILL");
await tab.shows("#status", /cannot be reached.*ask the organisers/);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

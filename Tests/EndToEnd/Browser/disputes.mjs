// Two friends on X disagree, under the default settings. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, checkLayout, folder, freePorts, openBrowser, run, signIn, step } from "./rig.mjs";

const [http, peer] = await freePorts(2);
const base = `http://127.0.0.1:${http}`;
const addresses = ["--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--insecure-http"];
run("node", binary, ["start", "--work", "--data", `${folder}/data`, "--shards", "1", ...addresses]);
await until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
const operator = readFileSync(`${folder}/data/operator.token`, "utf8").trim();

async function call(method, path, body, token = operator) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = await fetchPatiently(`${base}/v1/${path}`, {
    method,
    headers,
    body: typeof body === "string" ? body : JSON.stringify(body),
  });
  assert.ok(answer.ok, `${method} ${path} answers ${answer.status}`);
  return answer.json();
}

step("the public figures are some minutes late, so they call no list empty");
await call("PATCH", "settings", { publicPage: true });
const browser = openBrowser();
const friend = await browser.open(`${base}/volunteer`, "", true);
await friend.shows("#totals", /^No figures yet\.$/);
await friend.close();

step("both check the whole list");
// They are in one network here.
await call("PUT", "services/dmcheck", { distinctNetworks: false });
await call("PUT", "datasets/people", "handle\nann\nbob\ncem\ndia");
const { invite } = await call("POST", "invites", { uses: 2, expiresInSeconds: 600 });
const secret = "s".repeat(43);
for (const [id, screenName, verdict] of [
  ["700000000000000001", "honest", "non_dm"],
  ["700000000000000002", "mistaken", "dm"],
]) {
  await call("PUT", `clients/${id}`, { screenName, secret, invite });
  const token = `${id}.${secret}`;
  for (let left = 4; left > 0; ) {
    const lease = await until("there is a lease", async () => (await call("POST", "leases", { service: "dmcheck" }, token)).leases[0]);
    await call(
      "POST",
      `leases/${lease.id}/results`,
      { results: lease.users.map(user => ({ screenName: user.screenName, verdict })) },
      token,
    );
    left -= lease.users.length;
  }
}

step("the dataset names the dispute and a way out");
const tab = await browser.open(`${base}/dashboard/datasets/people`);
await signIn(tab, operator);
await tab.shows("#waiting", /4 accounts on X wait for a third volunteer.*Invite a volunteer.*dmcheck work --checker x .*--limit 4/s);
await checkLayout(tab, "dispute");

step("neither friend looks perfect, and all buttons are in sight");
await tab.click('#waiting a[href$="#inviting"]');
await tab.shows("#clients", /4 in dispute.*4 in dispute/s);
await checkLayout(tab, "disputing-volunteers");
assert.ok(
  await tab.evaluate(
    "{ const { parentElement: frame } = document.querySelector('#clients table'); frame.scrollWidth <= frame.clientWidth }",
  ),
);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

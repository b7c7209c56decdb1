// A check for any browser: the row under the pointer stays the same person, in the same place, while new checks change the table.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, folder, freePorts, run, signIn } from "./rig.mjs";

const secret = "s".repeat(43);
const people = Array.from({ length: 30 }, (_, number) => `p${number}.example`);
export const idOf = name =>
  `did:plc:${name
    .replace(/\D/g, "")
    .replace(/\d/g, digit => "abcdefghij"[digit])
    .padStart(24, "z")}`;

/** Starts a playground with a dataset whose people all accept messages. `check(closed)` checks them again. */
export async function startCampaign() {
  const [http, peer] = await freePorts(2);
  const base = `http://127.0.0.1:${http}`;
  const addresses = ["--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--insecure-http"];
  run("node", binary, ["start", "--playground", "--data", `${folder}/data`, "--shards", "1", ...addresses]);
  await until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
  const token = readFileSync(`${folder}/data/operator.token`, "utf8").trim();

  async function call(method, path, body, caller = token) {
    const isFile = typeof body === "string";
    const headers = { authorization: `Bearer ${caller}`, "content-type": isFile ? "text/csv" : "application/json" };
    const answer = await fetchPatiently(`${base}/v1/${path}`, { method, headers, body: isFile ? body : JSON.stringify(body) });
    assert.ok(answer.ok, `${method} ${path} answers ${answer.status}`);
    return answer.json();
  }

  async function check(closed) {
    await call("POST", "datasets/people/rechecks", {});
    await until("all are checked", async () => {
      for (const { id, users } of (await call("POST", "leases", { service: "dmcheck-bluesky", waitSeconds: 1 }, `1.${secret}`)).leases) {
        const results = users.map(({ screenName }) => ({
          screenName,
          accountID: idOf(screenName),
          verdict: closed.includes(screenName) ? "non_dm" : "dm",
        }));
        await call("POST", `leases/${id}/results`, { results }, `1.${secret}`);
      }
      return (await call("GET", "datasets/people")).waiting === 0;
    });
  }

  await call("PUT", "clients/1", { screenName: "ann", secret, capability: { usersPerWindow: 10_000, byID: true } });
  await call("PUT", "datasets/people", `handle\n${people.join("\n")}\n`);
  await check([]);
  return { base, token, call, check };
}

/** `pointAt(selector)` moves the pointer there. */
export async function checkRowUnderPointer(tab, { base, token, check }, pointAt) {
  await tab.go(`${base}/dashboard/datasets/people?worklist=true`);
  await signIn(tab, token);
  await tab.shows("#found", /30 of 30/);
  await tab.evaluate(`addEventListener("pointermove", ({ clientX, clientY }) => (window.place = [clientX, clientY]))`);
  const seen = `(() => {
    const found = document.elementFromPoint(...window.place);
    return [found.closest("tr")?.querySelector("a")?.textContent, found.name?.split(" ")[0]].join(" ");
  })()`;
  const refreshed = () => tab.evaluate(`import("/assets/live.js").then(({ refresh }) => refresh())`);
  async function expectAfterCheck(closed, person) {
    await check(closed);
    await refreshed();
    await tab.shows("#found", new RegExp(`${people.length - closed.length} of 30`));
    assert.deepEqual(await tab.evaluate("[...window.seen]"), [`${person} write`]);
  }
  async function watch(person) {
    await pointAt(`[name="write ${idOf(person)}"]`);
    await until("the pointer has arrived", async () => (await tab.evaluate(seen)) === `${person} write`);
    await tab.evaluate(`(window.seen = new Set(), window.timer ??= setInterval(() => window.seen.add(${seen}), 10), 0)`);
  }

  // Rows above it leave, and then return.
  await watch(people[12]);
  await expectAfterCheck(people.slice(0, 3), people[12]);
  await expectAfterCheck([], people[12]);
  // The page cannot scroll up from its top.
  await watch(people[2]);
  await expectAfterCheck(people.slice(0, 2), people[2]);

  // The person herself leaves the list, but only when the pointer has left her.
  await check(people.slice(0, 3));
  await refreshed();
  await tab.shows("#found", /27 of 30/);
  assert.match(await tab.evaluate(seen), /^p2\.example /);
  await pointAt("#search");
  await until("she has left the list", async () => {
    await refreshed();
    return tab.evaluate(`!document.querySelector("#rows").textContent.includes("p2.example")`);
  });
}

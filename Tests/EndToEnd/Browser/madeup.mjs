// A dataset's page says how many rows are made up, and leads to the client that made them up.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { binary, checkLayout, folder, freePorts, openBrowser, run, signIn, step } from "./rig.mjs";

const [http, peer] = (await freePorts(2)).map(port => `127.0.0.1:${port}`);
const data = ["--data", `${folder}/data`];
/** @param {...string} words @returns {any} */
const command = (...words) => JSON.parse(execFileSync(binary, [...words, ...data, "--json"], { encoding: "utf8" }));
run("node", binary, ["start", "--playground", ...data, "--shards", "1", "--http", http, "--peer", peer, "--insecure-http"]);
await until("the node is ready", async () => (await fetch(`http://${http}/readyz`)).ok);
writeFileSync(`${folder}/people.csv`, "handle\nann\nbo\nann\n");
command("dataset", "add", `${folder}/people.csv`);

step("the demo checker answers a list");
const checker = ["--checker", "builtin:demo", "--speed", "1000"];
run("volunteer", binary, ["work", "--url", `http://${http}`, "--profile", `${folder}/profile.json`, ...checker]);
const browser = openBrowser();
const tab = await browser.open(`http://${http}/dashboard/datasets/people`);
await signIn(tab, readFileSync(`${folder}/data/operator.token`, "utf8").trim());
await tab.shows("#made-up", /^3 rows have made-up answers\./);
await tab.shows(".title", /playground/);
const [{ id }] = command("client", "list").items;
await tab.shows(`#made-up a[href='/dashboard/clients/${id}']`, /volunteer’s page/);
await checkLayout(tab, "made-up");

step("a revert removes the notice");
command("service", "pause", "dmcheck");
command("client", "revert", id);
await until("the notice is gone", () => tab.evaluate("document.querySelector('#made-up') === null"));
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

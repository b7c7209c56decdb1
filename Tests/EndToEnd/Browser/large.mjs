// Measures the console with a dataset of a million rows, while a filter searches. Scripts/dev/test-browser --large runs this.

import { readFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { binary, folder, freePorts, openBrowser, run, signIn, step } from "./rig.mjs";

const rows = 1_000_000;
const [http, peer] = await freePorts(2);
const base = `http://127.0.0.1:${http}`;
run("node", binary, ["start", "--data", `${folder}/data`, "--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--insecure-http"]);
await until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
const token = readFileSync(`${folder}/data/operator.token`, "utf8").trim();
const headers = { authorization: `Bearer ${token}` };

step("the rows are added");
const lines = Array.from({ length: rows }, (_, index) => `Person ${index},user${index}.example.com,Town ${index % 997}`);
await fetch(`${base}/v1/datasets/large`, { method: "PUT", headers, body: `Name,Handle,Town\n${lines.join("\n")}` });

step("a filter searches for the last row");
const browser = openBrowser();
const tab = await browser.open(`${base}/dashboard/datasets/large`);
await signIn(tab, token);
await tab.shows("#rows", /Person 24/);
await tab.shows("#count-all", /1,000,000/);
const shownAt = await tab.evaluate("performance.now()");
step(`the first rows and the counts are shown, at most ${shownAt.toFixed()} ms after the page was asked for`);
await tab.shows("#preparing", /: [1-9]\d?%/);
step("the page says how far the node is");
await tab.shows("#found", /These are 1 to 25/);
step("the rows can be filtered and counted by a column");
await tab.evaluate("performance.clearResourceTimings()");
await tab.fill("#search", `person ${rows - 1}`);
await tab.shows("#found", /Going through/);
const pages = ["", "/datasets", "/datasets/large", "/clients", "/users", "/users/user7.example.com", "/cluster"];
const slowest = new Map(pages.map(page => [page ? `/dashboard${page}` : "/", 0]));
while (await tab.evaluate("document.querySelector('#found').innerText.startsWith('Going through')")) {
  for (const [path, before] of slowest) {
    const start = performance.now();
    const answer = await fetch(base + path, { headers });
    if (!(await answer.text()).includes("</html>") || !answer.ok) throw new Error(`${path} answers ${answer.status}`);
    slowest.set(path, Math.max(before, performance.now() - start));
  }
}
await tab.shows("#rows", new RegExp(`Person ${rows - 1}`));
step("it is found");
const steps = "performance.getEntriesByType('resource').filter(({ name }) => name.includes('/view')).map(({ duration }) => duration)";
slowest.set("the search", Math.max(...(await tab.evaluate(steps))));
for (const [what, milliseconds] of slowest) console.log(`${milliseconds.toFixed().padStart(6)} ms at most  ${what}`);
await browser.close();
process.exit(0);

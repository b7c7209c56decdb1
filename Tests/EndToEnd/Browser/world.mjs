// A playground that checks nothing by itself, the random world of Tests/Tools/StandIns/world.py, and an organiser's browser.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { until } from "./chromium.mjs";
import { fetchPatiently } from "./retries.mjs";
import { binary, folder, freePorts, openBrowser, run, signIn } from "./rig.mjs";

const reachColumns = ["canWrite", "why", "via", "followsYou", "youFollow"];

export async function startWorld(seed, people) {
  const [port, http, peer] = await freePorts(3);
  const platform = `http://127.0.0.1:${port}`;
  const base = `http://127.0.0.1:${http}`;
  run("world", "python3", [fileURLToPath(new URL("../../Tools/StandIns/world.py", import.meta.url)), port, seed, people]);
  const addresses = ["--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--insecure-http"];
  run("node", binary, ["start", "--playground", "--data", `${folder}/data`, "--shards", "2", ...addresses], {
    DMCHECK_BLUESKY_URL: platform,
  });
  const browser = openBrowser();
  const steer = async path => (await fetch(`${platform}/${path}`, { method: "POST" })).json();
  await until("the world is there", () => steer("log"));
  await until("the node is ready", async () => (await fetch(`${base}/readyz`)).ok);
  const token = readFileSync(`${folder}/data/operator.token`, "utf8").trim();
  const tab = await browser.open(`${base}/signin`);
  await signIn(tab, token);
  await tab.shows("nav", /Sign out/);

  /** Calls the API as the operator or as a volunteer, and returns the answer's text. A body that is a string is sent as a file. */
  async function call(method, path, body, caller = token) {
    const isFile = typeof body === "string";
    const headers = { authorization: `Bearer ${caller}`, "content-type": isFile ? "text/csv" : "application/json" };
    const answer = await fetchPatiently(`${base}/v1/${path}`, { method, headers, body: isFile ? body : JSON.stringify(body) });
    const text = await answer.text();
    assert.ok(answer.ok, `${method} ${path} answers ${answer.status}: ${text}`);
    return text;
  }
  return { base, platform, browser, tab, steer, call };
}

export const objects = ndjson =>
  ndjson
    .split("\n")
    .filter(Boolean)
    .map(line => JSON.parse(line));

/** The columns about senders, in one text for each row of an answer table or of the truth. */
export const reachOf = row => reachColumns.map(column => row[column] ?? "").join("|");

export const count = (rows, column, value) => rows.filter(row => row[column] === value).length;

/** The sentence that a finished dataset of these accounts leads with. */
export function sentenceAbout(rows) {
  const yes = count(rows, "canWrite", "yes");
  const known = yes + count(rows, "canWrite", "no");
  const rest = known < rows.length ? ` For ${rows.length - known} more it is not known\\.` : "";
  return new RegExp(`^You can write to ${yes} of ${known}\\.${rest}$`);
}

export const texts = (tab, selector) =>
  tab.evaluate(`[...document.querySelectorAll(${JSON.stringify(selector)})].map(found => found.textContent)`);

export const shownIDs = tab =>
  tab.evaluate("[...document.querySelectorAll('#rows .account a')].map(link => link.pathname.split('/').pop())");

/** Waits for the first page of these accounts. When a check ends, the page may show the final counts before the final rows. */
export const showsFirstPage = (tab, ids) => until("the rows are final", async () => `${await shownIDs(tab)}` === `${ids.slice(0, 25)}`);

/** Keeps the page from reading its rows. It reads them one request at a time, so none is on its way once one has failed. */
export async function blockRows(tab) {
  await tab.send("Network.setBlockedURLs", { urls: ["*/view?*"] });
  await tab.evaluate(`new Promise(resolve => {
    const send = fetch;
    fetch = (address, options) => {
      const answer = send(address, options);
      if (/view[?]rows=/.test(address)) answer.catch(() => resolve());
      return answer;
    };
  })`);
}

// What the tests of the console share: a scratch folder, processes on loopback, and a stand-in for Bluesky.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { BlueskyStandIn } from "./bluesky.mjs";
import { Chromium, until } from "./chromium.mjs";

export { freePorts } from "./ports.mjs";
export const [binary, chromium, screenshots] = process.argv.slice(2);
export const folder = mkdtempSync(`${tmpdir()}/dmcheck-console-`);
export const bluesky = new BlueskyStandIn();
const children = [];
if (screenshots) mkdirSync(screenshots, { recursive: true });
process.on("exit", status => {
  for (const child of children) child.kill("SIGKILL");
  if (status === 0) rmSync(folder, { recursive: true, maxRetries: 5 });
  else console.error(`FAILED; the logs are in ${folder}`);
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

export async function listen(server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

const platform = `http://127.0.0.1:${await listen(bluesky.server)}`;

/** Starts a program, whose output goes to `NAME.log`. */
export function run(name, program, options, variables = {}) {
  const log = openSync(`${folder}/${name}.log`, "a");
  const own = {
    DMCHECK_BLUESKY_URL: platform,
    DMCHECK_BLUESKY_LINK_URL: `${platform}/go`,
    DMCHECK_X_URL: platform,
    DMCHECK_BLUESKY_RATE: "1000",
    XDG_DATA_HOME: folder,
    XDG_STATE_HOME: folder,
  };
  children.push(spawn(program, options, { env: { ...process.env, ...own, ...variables }, stdio: ["ignore", log, log] }));
  return children.at(-1);
}

export function openBrowser(checks) {
  const browser = new Chromium(chromium, `${folder}/chromium`, checks);
  children.push(browser.process);
  return browser;
}

export const step = title => console.log(`${process.uptime().toFixed().padStart(4)} s  ${title}`);
export const checkLayout = (tab, name) => tab.checkLayout(screenshots && `${screenshots}/${name}`);

/** A dataset's page has its line of progress only while work runs. */
export const untilDone = tab => until("the work is done", () => tab.evaluate("document.querySelector('#state').hidden"));

export async function signIn(tab, token) {
  await tab.fill("#token", token);
  await tab.click("#sign-in button");
}

export async function takePart(tab, name) {
  await tab.fill("#name", name);
  await tab.click("#button");
  return tab;
}

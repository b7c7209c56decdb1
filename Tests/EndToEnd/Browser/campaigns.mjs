// The steps of "A second campaign" in the manual: from a table of dmcheck check to the console. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { binary, checkLayout, folder, step, untilDone } from "./rig.mjs";
import { startWorld, texts } from "./world.mjs";

const { base, platform, browser, tab, steer } = await startWorld(3, 40);
const truth = await steer("truth?from=me.example");
const reachable = isFollower => truth.filter(one => one.isShown && one.isFollower === isFollower && one.canWrite === "yes");
const followers = reachable(true).map(one => one.accountID);
const [written, refused, untouched] = followers;
const stranger = reachable(false)[0].accountID;

async function add(file) {
  await tab.fill("#senders", "me.example");
  await tab.choose("#file", `${folder}/${file}`);
  await tab.click("#start");
  await tab.shows("#sentence", /You can write to/);
  await untilDone(tab);
}

const checkView = ids =>
  until(`the view has ${ids}`, async () => {
    const shown = await tab.evaluate("[...document.querySelectorAll('#rows tbody tr')].map(row => row.id.replace(/^.*did:/, 'did:'))");
    assert.deepEqual(shown.sort(), [...ids].sort());
    return true;
  });

/** Runs in the page. The answer to the upload comes while a private lease for its work is on its way to the page. */
function delayFirstGrant() {
  const send = window.fetch;
  let onGrant;
  const granted = new Promise(resolve => {
    onGrant = resolve;
  });
  window.fetch = async (url, options) => {
    if (sessionStorage.granted && url.includes(sessionStorage.granted)) sessionStorage.ended = sessionStorage.granted;
    const answer = await send(url, options);
    if (url.includes("/v1/datasets/") && options.method === "PUT") await granted;
    const lease = url.includes("/v1/private-leases?") && (await answer.clone().json()).lease;
    if (lease && !sessionStorage.granted) {
      sessionStorage.granted = lease.id;
      onGrant();
      await new Promise(resolve => setTimeout(resolve, 1000));
    }
    return answer;
  };
}

step("a contact and a refusal are typed into followers.csv");
const env = { ...process.env, DMCHECK_BLUESKY_URL: platform, DMCHECK_X_URL: platform, XDG_STATE_HOME: folder };
execFileSync(binary, ["check", "--from", "me.example", "-o", "followers.csv"], { cwd: folder, env, stdio: "pipe", timeout: 120_000 });
const [headings, ...rows] = readFileSync(`${folder}/followers.csv`, "utf8")
  .trim()
  .split(/\r?\n/)
  .map(line => line.split(","));
const rowOf = id => rows.find(row => row[headings.indexOf("accountID")] === id);
rowOf(refused)[headings.indexOf("flags")] += " doNotContact";
for (const row of rows) row.push(row === rowOf(written) ? "2020-01-30" : "");
writeFileSync(`${folder}/followers.csv`, [[...headings, "contactedAt"], ...rows].join("\n"));

step("the console imports both");
await tab.go(base);
await add("followers.csv");
await checkView(followers.slice(2));

step("in the next list, both are under “Contacted”");
writeFileSync(`${folder}/guests.csv`, ["Bluesky", written, refused, untouched, stranger, "ask Ann for it"].join("\n"));
await tab.go(base);
await until("the tab goes on checking", () => tab.evaluate("document.body.classList.contains('checking')"));
await tab.evaluate(`(${delayFirstGrant})()`);
await add("guests.csv");
await checkView([untouched, stranger]);
await tab.click("#view-contacted");
await checkView([written, refused]);

step("the form's page has ended the lease that it got as it left");
const [granted, ended] = await tab.evaluate("[sessionStorage.granted, sessionStorage.ended]");
assert.ok(granted);
assert.equal(ended, granted);

step("the headline leads to the row that cannot be read");
await tab.shows("#sentence", /^You can write to 3 of 4\. 1 row has no readable account\.$/);
await checkLayout(tab, "unreadable");
await tab.click("#unreadable");
await tab.shows("#rows tbody", /^ask Ann for it\s+not an account\s*$/);

step("an unknown word in flags makes her choose, and the preview marks the row that she selects");
rowOf(untouched)[headings.indexOf("flags")] += " refused";
writeFileSync(`${folder}/typed.csv`, [[...headings, "contactedAt"], ...rows].join("\n"));
await tab.go(base);
await tab.fill("#senders", "me.example");
await tab.choose("#file", `${folder}/typed.csv`);
await tab.shows("#findings", /The file may say who has refused/);
assert.equal(await tab.evaluate(`document.querySelector("#upload-form :invalid")?.id`), "refused");
await checkLayout(tab, "records");
await tab.click("#refused-places [value='flags=refused']");
await tab.shows("#findings", /refusals: 1 row by "flags=refused", 1 row by the word doNotContact/);
assert.equal((await texts(tab, "#first-rows tr.marked")).filter(text => text.includes("(has refused)")).length, 2);
await tab.click("#start");
await tab.shows("#sentence", /You can write to/);
await untilDone(tab);
await checkView(followers.slice(3));

step("a file of refusals marks its people, and no view offers them");
const others = followers.slice(3, 5);
writeFileSync(`${folder}/refusals.csv`, ["account", ...others].join("\n"));
await tab.go(`${base}/dashboard/do-not-contact`);
await tab.choose("#file", `${folder}/refusals.csv`);
await tab.shows("#findings", /refusals: 2 rows by "all"/);
await tab.click("#start");
await tab.shows("h1", /^refusals$/);
await untilDone(tab);
await checkView(others);
await tab.shows("#views", /^To write 0\s+Contacted 2\s+All 2$/);
assert.deepEqual(await texts(tab, "[data-does=write]"), []);

step("somebody who has refused is blocked when they are removed");
await tab.click("#tab-corrections");
await tab.fill("#person", others[0]);
await tab.click("#removal button");
await tab.shows("dialog", /they are blocked too/);
assert.deepEqual(await texts(tab, "dialog input"), []);
await tab.click("dialog button");
await tab.shows("#notice", /is removed and blocked/);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

// One person's way in a real browser, from `dmcheck start --open` and no other command. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { binary, bluesky, checkLayout, folder, freePorts, openBrowser, run, step, untilDone } from "./rig.mjs";

const hostile = "</script><img src=x onerror=alert(1)>";
const [http, peer] = await freePorts(2);
const options = ["--data", `${folder}/data`, "--http", `127.0.0.1:${http}`, "--peer", `127.0.0.1:${peer}`, "--shards", "2"];
run("node", binary, ["start", "--open", ...options], { BROWSER: "true" });

bluesky.add(132, 1000);
const [star, shy, ...people] = bluesky.accounts.slice(1);
shy.labels = [{ val: "!no-unauthenticated" }];
for (const [index, person] of people.entries()) person.follows = [star, ...people.slice(0, index % 5).filter(other => other !== person)];
bluesky.members = [shy, ...people, people[0]];
const partyOf = person => ["Amber", "Teal & Co", hostile][people.indexOf(person) % 3];
const open = people.filter(({ verdict }) => verdict === "dm");

const browser = openBrowser();
await browser.send("Browser.setDownloadBehavior", { behavior: "allow", downloadPath: `${folder}/downloads` });
const tab = await browser.open(
  await until("there is a link", () => /http\S+signin\S+/.exec(readFileSync(`${folder}/node.log`, "utf8"))[0]),
);
const saved = ending => {
  const name = () => readdirSync(`${folder}/downloads`).find(file => file.endsWith(ending));
  const path = () => `${folder}/downloads/${name()}`;
  // Chromium first makes an empty file of that name, and then moves the download over it.
  return until(`${ending} is saved`, () => name() && statSync(path()).size > 0 && path());
};
const texts = (selector, page = tab) => page.evaluate(`[...document.querySelectorAll('${selector}')].map(found => found.textContent)`);
async function paste(text, answer) {
  await tab.fill("#pasted", text);
  await tab.click("#read");
  await tab.shows("#upload", answer);
}

step("a new console says so, and names its folder");
assert.ok(readFileSync(`${folder}/node.log`, "utf8").includes(`is new and empty. It keeps its data in ${folder}/data`));
await tab.shows("#no-datasets", new RegExp(`this console is new.* ${folder}/data`));

step("a crawl is listed with its downloads, and can be stopped");
const command = words => execFileSync(binary, [...words.split(" "), "--data", `${folder}/data`], { encoding: "utf8" });
command("service set walk --schema users --platform x direction=followings");
command("users add --user ann --service walk");
await tab.shows("#crawl-walk", /runs; 1 list waits/);
assert.doesNotMatch((await texts("#no-datasets"))[0], /is new/);
await checkLayout(tab, "crawl");
const downloads = await tab.evaluate(
  "Promise.all([...document.querySelectorAll('#crawl-walk a')].map(link => fetch(link.href).then(answer => answer.text())))",
);
assert.deepEqual(downloads.slice(0, 2), ["Source,Target\n", "screenName,accountID,depth,list\nann,,0,waiting\n"]);
await tab.click("#crawl-walk button");
await tab.click("dialog button");
await tab.shows("#crawl-walk", /was stopped, but 1 list waits .*; to continue it, run dmcheck service discover walk/);
command("users delete ann");

step("what cannot be read is refused, and X is priced first");
await paste(`https://bsky.app/profile/${star.name}/post/3k/quotes`, /cannot be read\. These links work/);
await paste(`https://bsky.app/profile/${shy.name}/followers`, /asks not to be shown/);
await paste(`https://bsky.app/profile/${star.name}/follows`, /group is empty/);
await paste(`https://bsky.app/profile/${star.name}/lists/gone`, /does not have this list/);
await paste("https://x.com/i/lists/12", /dmcheck check https:\/\/x\.com\/i\/lists\/12 .*--limit 500/);
await paste("@ann @bob\nAnna Smith", /names 2 accounts on X[\s\S]*“Anna Smith”[\s\S]*0\.02 USD for these[\s\S]*developer policy/);
assert.equal(await tab.evaluate("document.querySelector('#upload-form').checkValidity()"), false);

step("a starter pack's short link becomes a dataset, which is checked");
await paste("https://go.bsky.app/Pack", new RegExp(`${people.length} members read[\\s\\S]*1 more left out`));
await tab.click("#start");
await tab.shows("#sentence", new RegExp(`^${open.length} of ${people.length} accept messages from anybody\\.$`));
assert.doesNotMatch(await tab.evaluate("document.body.innerText"), /this tab|Time left|Who follows whom|Invite friends/i);

step("a corrected file adds a column and a question");
writeFileSync(`${folder}/corrected.csv`, `Bluesky,party\n${people.map(person => `${person.name},${partyOf(person)}`).join("\n")}`);
await tab.click("a[href*=replace]");
await tab.shows("#upload", /corrected file/);
await tab.choose("#file", `${folder}/corrected.csv`);
await tab.click("[value=followings]");
await tab.click("#start");
const among = people.reduce((sum, { follows }) => sum + follows.length - 1, 0);
await untilDone(tab);
await tab.click("#tab-history");
await tab.shows("#group", /Each check reads the group again/);
await tab.shows("#checks", /^The last check began on/);

step("the view is counted, is in the address, and is what a download has");
const teal = open.filter(person => partyOf(person) === "Teal & Co").map(({ name }) => name);
await tab.click("#tab-people");
await tab.click("#counts summary");
await tab.shows("#groups", new RegExp(`Teal & Co\\s+43\\s+${teal.length} `));
await tab.fill("#answer", "only=dm");
await tab.fill("#choice-0", "=Teal & Co");
for (const order of ["ascending", "descending"]) {
  await tab.click("#rows th button");
  await tab.shows(`#rows [aria-sort=${order}]`, /Bluesky/);
}
await tab.reload();
await tab.shows("#found", new RegExp(`^${teal.length} of ${people.length} rows match`));
assert.deepEqual(await texts("#rows td:first-child a"), teal.sort().reverse());
await tab.click("[data-format=csv]");
const lines = readFileSync(await saved("filtered.csv"), "utf8")
  .trim()
  .split(/\r?\n/);
assert.deepEqual(
  lines.slice(1).map(line => line.split(",")[0]),
  teal,
);
await tab.click("#clear");

step("the network is drawn and saved, and every cell stays text");
async function checkPicture(page) {
  await page.shows("#network-summary", new RegExp(`^${people.length} accounts, with ${among} follows among them\\.$`));
  await page.shows("#inside li", new RegExp(`${people[0].name}\\s+${people.filter(one => one.follows.includes(people[0])).length}`));
  await page.shows("#outside li", new RegExp(`${star.name}\\s+${people.length}`));
  await page.fill("#network-colour", "0");
  assert.ok((await texts("#network-legend li", page)).includes(`${hostile} (43)`));
  const colours = await page.evaluate("[...document.querySelectorAll('#network-legend circle')].map(dot => dot.getAttribute('fill'))");
  const parties = (await texts("#network-legend li", page)).map(label => label.replace(/ \(\d+\)$/, ""));
  assert.equal(colours[parties.indexOf("Amber")], "#e69f00");
  assert.equal(colours[parties.indexOf("Teal & Co")], "#009e73");
  assert.equal(await page.evaluate("document.querySelectorAll('main img').length"), 0);
}
await tab.click("#tab-graph");
await tab.reload();
await tab.shows("#network-colour", /^Answer$/);
await tab.click("#graph-columns [value=party]");
await tab.shows("#network-colour", /party/);
await checkPicture(tab);
await tab.click("#save-picture");
const picture = readFileSync(await saved(".svg"), "utf8");
assert.equal(picture.match(/M[-\d. ]+L/g).length, among);
assert.ok(picture.includes("&lt;/script&gt;&lt;img") && !picture.includes("<img"));
await tab.fill("#network-search", people[7].name);
await tab.shows("#network-found", /Followed by 0 in this list/);

step("a recheck shows what has changed, and can be scheduled");
const [turned, leaver] = [open.at(-1), people[9]];
turned.allowIncoming = "none";
const left = leaver.follows.pop();
await tab.click("[data-action=recheck]");
await tab.click("dialog button");
await tab.click("#tab-history");
await tab.shows("#changed-rows", new RegExp(`^1 changed answer, 1 unfollow[\\s\\S]*${leaver.name}\\s+No longer follows ${left.name}`));
leaver.follows.push(left);
await tab.click("#tab-people");
await tab.click("#more-filters summary");
await tab.click("#changed");
await tab.shows("#rows tbody", new RegExp(`^${turned.name}\\s+Does not accept`));
assert.deepEqual(await texts("#rows .account a"), [turned.name]);
await tab.click("#tab-history");
await tab.fill("#every", "604800");
await tab.click("#schedule button");
await tab.shows("#checks", /The next begins on/);

step("a person is removed, after seeing who it is");
await tab.click("#tab-corrections");
await tab.fill("#person", `https://bsky.app/profile/${turned.name}`);
await tab.click("#removal button");
await tab.shows("dialog", new RegExp(`It is ${turned.name}, with the id ${turned.did}`));
await tab.click("dialog button");
await tab.shows("#found", new RegExp(`^0 of ${people.length - 1} rows match`));

step("a backup is whole although a dataset is replaced meanwhile, and a second organiser signs in");
await tab.click("#more summary");
await tab.click("a[href$=duties]");
await tab.shows("h1", /Duties/);
await tab.evaluate(`(async () => {
  const send = fetch;
  const file = { method: "PUT", headers: { "Content-Type": "text/csv" }, body: "handle\\n${star.name}\\n" };
  const upload = () => send("/v1/datasets/replaced?replace=true", file);
  await upload();
  window.copies = 0;
  window.fetch = async (path, options) => {
    if (path === "/v1/backup/shards/2" && window.copies++ === 0) window.isReplaced = (await upload()).ok;
    return send(path, options);
  };
})()`);
await tab.click("#download-backup");
const restore = ["restore", await saved(".backup"), "--data", `${folder}/restored`, "--json"];
assert.deepEqual(JSON.parse(execFileSync(binary, restore, { stdio: "pipe" })).droppedDatasets, []);
assert.ok(await tab.evaluate("isReplaced && copies > 1"));
await tab.evaluate("fetch('/v1/datasets/replaced', { method: 'DELETE' })");
await tab.fill("#organiser", "ben");
await tab.click("#new-organiser button");
const shownLink = () => tab.evaluate("document.querySelector('#organiser-link').value");
const link = await until("there is a link", shownLink);
await tab.shows("#reach", /this computer only.*proxy or a tunnel/);
const colleague = await browser.open(link, "", true);
// Both presses come before the node's answer, as on a slow connection.
await colleague.send("Fetch.enable", { patterns: [{ urlPattern: "*/signin?offer=*", requestStage: "Response" }] });
const sent = await colleague.evaluate(`new Promise(resolve => {
  const sent = [];
  addEventListener("submit", event => sent.push(!event.defaultPrevented) === 2 && resolve(sent));
  for (const milliseconds of [0, 100]) setTimeout(() => document.querySelector("form button").click(), milliseconds);
})`);
assert.deepEqual(sent, [true, false]);
await colleague.send("Fetch.disable");
await colleague.shows("main", /A pack/);

step("a colleague whose session has ended is told to ask for a new link, and gets one");
await colleague.send("Network.clearBrowserCookies");
await colleague.go(`http://127.0.0.1:${http}/dashboard/duties`);
await colleague.shows("#ask", /ask them for a new link/);
await tab.point("#organiser-ben [data-action=renew]", 2);
await tab.shows("dialog", /The earlier token stops working/);
await tab.click("dialog button");
await colleague.go(await until("there is a new link", async () => (await shownLink()) !== link && shownLink()));
await colleague.point("form button", 2);
await colleague.shows("main", /A pack/);
await colleague.go(`http://127.0.0.1:${http}/dashboard/duties`);
assert.deepEqual(await texts("#organiser-ben button", colleague), ["Remove"]);
await tab.shows("#organisers", /ben/);
await checkLayout(tab, "duties");

step("check writes the same picture into a file that needs no network");
const check = run("check", binary, [
  "check",
  `${folder}/corrected.csv`,
  "--ask",
  "dm,followings",
  "--graph",
  `${folder}/follows.html`,
  "--columns",
  "party",
]);
await until("check has ended", () => check.exitCode !== null);
assert.equal(check.exitCode, 0);
const file = await browser.open(`file://${folder}/follows.html`);
await checkPicture(file);
assert.deepEqual(await file.evaluate("performance.getEntriesByType('resource')"), []);
await checkLayout(file, "network-file");
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

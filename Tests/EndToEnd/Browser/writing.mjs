// One person writes to twenty, beside a colleague and through an outage, and loses no record. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { checkLayout, folder, step, untilDone } from "./rig.mjs";
import { blockRows, objects, sentenceAbout, showsFirstPage, startWorld, texts } from "./world.mjs";

const { base, browser, tab, steer, call } = await startWorld(3, 70);
const dataset = "datasets/followers-of-me-example";
const ben = JSON.parse(await call("POST", "operators", { name: "ben" })).token;
const control = (kind, id) => `[name="${kind} ${id}"]`;
const row = id => `tr[id$='${id}']`;
const stored = async id => JSON.parse(await call("GET", `${dataset}/notes/${id}`));
const asBen = (id, change) => call("PUT", `${dataset}/notes/${id}`, change, ben);
const table = async () => objects(await call("GET", `${dataset}/export?format=ndjson`));
const contacted = async () => (await table()).filter(one => one.contactedAt).map(one => one.accountID);
const block = (...urls) => tab.send("Network.setBlockedURLs", { urls });
const download = selector => tab.evaluate(`fetch(document.querySelector('${selector}').href).then(answer => answer.text())`);
const targets = async () => (await browser.send("Target.getTargets")).targetInfos;
const openProfiles = async () => (await targets()).filter(({ url }) => url.includes("bsky.app"));

/** The browser resolves no name, so the profile's tab has only its address. */
async function closeProfile(id) {
  const { targetId } = await until("the profile opens", async () => (await openProfiles()).find(({ url }) => url.endsWith(`/${id}`)));
  await browser.send("Target.closeTarget", { targetId });
  // A tab that is closed while it loads has no address for a moment, and then has it again.
  await until("the profile has closed", async () => (await targets()).every(open => open.targetId !== targetId));
  await tab.send("Page.bringToFront");
}

/** It has six rows, and needs no sideways scrolling. */
async function checkFirstScreen() {
  assert.ok((await tab.evaluate("document.querySelectorAll('#rows tbody tr')[5].getBoundingClientRect().bottom")) <= 800);
  assert.equal(await tab.evaluate("{ const rows = document.querySelector('#rows'); rows.scrollWidth - rows.clientWidth }"), 0);
}

/** Makes an element taller for a moment. Returns how many pixels that moves a row, in the page and in the window. */
const shiftOfRow = (id, growing) =>
  tab.evaluate(`(async () => {
    const row = document.querySelector("${row(id)}");
    const style = new CSSStyleSheet();
    const untilDrawn = () => new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(resolve)));
    const topWith = async rule => {
      style.replaceSync(rule);
      await untilDrawn();
      const { top } = row.getBoundingClientRect();
      return { inPage: top + scrollY, inWindow: top };
    };
    document.adoptedStyleSheets = [style];
    row.scrollIntoView({ block: "center" });
    // After a small step, as of a wheel, the headings are in sight when the browser chooses its anchor.
    await untilDrawn();
    scrollBy(0, 10);
    const before = await topWith("");
    const after = await topWith("${growing} { height: 300px; }");
    await topWith("");
    return { inPage: after.inPage - before.inPage, inWindow: after.inWindow - before.inWindow };
  })()`);

step("the page opens on those to write to, with six rows on its first screen");
const followers = (await steer("truth?from=me.example")).filter(one => one.isFollower);
const people = followers.filter(one => one.canWrite === "yes").map(one => one.accountID);
await tab.resize(1280, 800);
await tab.send("Emulation.setFocusEmulationEnabled", { enabled: true });
await tab.send("Network.enable");
await tab.fill("#senders", "me.example");
await tab.click("#followers");
await untilDone(tab);
await tab.shows("#found", new RegExp(`^${people.length} of ${followers.length} rows match`));
await showsFirstPage(tab, people);
await checkFirstScreen();

step("a row stays under the pointer when the status or another row grows above the window");
for (const width of [390, 1280]) {
  await tab.resize(width, 800);
  for (const growing of ["#status", row(people[0])]) {
    const { inPage, inWindow } = await shiftOfRow(people[15], growing);
    assert.ok(inPage > 50 && Math.abs(inWindow) <= 1, `${growing} at ${width}: ${inPage} in the page, ${inWindow} in the window`);
  }
}

step("the name records nothing, and “Write” records each of twenty");
// The first rows share the window with the status, so they move when its height changes.
await tab.shows("#status", /waits for work/);
await tab.point(`${row(people[0])} .account a`);
await closeProfile(people[0]);
assert.deepEqual(await contacted(), []);
for (const id of people.slice(0, 20)) {
  await tab.point(control("write", id), id === people[0] ? 2 : 1);
  await closeProfile(id);
}
assert.deepEqual(await contacted(), people.slice(0, 20));

step("the space bar scrolls, and erases no contact");
const last = people[19];
const showsUndo = () => tab.shows(row(last), /Undo/);
async function scrollWithSpaceBar() {
  const before = await tab.evaluate("scrollBy(0, -200), scrollY");
  // A key that comes while the profile's tab closes can be lost.
  await until("the page has scrolled", () => tab.press(" ", 32, " ").then(() => tab.evaluate(`scrollY > ${before}`)));
  assert.ok(await tab.evaluate(`document.querySelector('${control("contacted", last)}').checked`));
}
await showsUndo();
await scrollWithSpaceBar();
await tab.point(control("undo", last));
await tab.shows(row(last), /Write/);
await tab.point(control("contacted", last));
await showsUndo();
await scrollWithSpaceBar();

step("“Do not contact” is within reach at 200 % zoom, on half a screen and on a phone, and a note runs from right to left");
for (const [width, height] of [
  [683, 340],
  [1025, 680],
  [390, 844],
]) {
  await tab.resize(width, height);
  await tab.evaluate(`scrollBy(0, document.querySelector("${row(last)} .never").getBoundingClientRect().top - 150)`);
  assert.ok(await tab.isInSight(`${row(last)} .never label`), `${width} by ${height}`);
}
await tab.resize(1280, 800);
// Saving a note reads its row's contact again, so this is no row of the next step.
const noteField = control("note", people[17]);
await tab.fill(noteField, "שלום, dmcheck!");
assert.ok(await tab.evaluate(`document.querySelector('${noteField}').matches(":dir(rtl)")`));

step("a colleague was first, and “Undo” removes only one's own contact");
const [undone, renewed, taken, marked, failed, ticked] = people.slice(18);
// The page does not hear of the colleague's changes before the clicks.
await blockRows(tab);
await tab.shows("#found", /cannot be reached/);
for (const change of [{ contacted: false }, { contacted: true }]) await asBen(renewed, change);
await asBen(taken, { contacted: true });
await asBen(marked, { doNotContact: true });
for (const [button, id, words] of [
  ["undo", undone, /Write/],
  ["undo", renewed, /stays, because ben has recorded it/],
  ["write", taken, /ben was first/],
  ["write", marked, /A colleague has chosen “do not contact”/],
]) {
  await tab.point(control(button, id));
  await tab.shows(row(id), words);
}
for (const id of [renewed, taken, marked]) assert.deepEqual(await texts(tab, `${row(id)} button`), []);
await tab.point(`${row(taken)} .contacted .unbroken`);

step("while the node is away, “Write” says that it has failed, and a tick and a note wait");
await block("*/v1/*", "*/dashboard/*");
await tab.point(control("write", failed));
await tab.shows(row(failed), /Recording failed/);
await tab.point(control("contacted", ticked));
await tab.fill(control("note", ticked), "By mail");
await tab.shows("#stale", /cannot be updated/);
await tab.shows("#unsaved", /“Contacted” for \S+ is not saved yet[\s\S]*The note about/);
await tab.shows(row(ticked), /Not saved yet/);
await checkLayout(tab, "writing");
await block();
await tab.shows("#unsaved", /^$/);
assert.equal((await stored(ticked)).note, "By mail");
assert.deepEqual(await contacted(), [...people.slice(0, 18), renewed, taken, ticked]);
assert.deepEqual(await openProfiles(), []);

step("“Next” repeats no row");
await tab.click("#later");
await tab.shows("#found", /These are 4 to/);
const offered = await tab.evaluate("[...document.querySelectorAll('[data-does=write]')].map(button => button.dataset.id)");
assert.deepEqual(offered, people.slice(25, 50));

step("a filtered download says so, and as a corrected file it removes rows only after saying how many");
const left = people.length - 22;
await tab.shows("[download$='filtered.csv']", new RegExp(`^Only the ${left} filtered rows`));
writeFileSync(`${folder}/part.csv`, await download("[data-format=csv]"));
writeFileSync(`${folder}/whole.csv`, await download("#all-rows a + a"));
await tab.click("a[href*=replace]");
await tab.choose("#file", `${folder}/part.csv`);
await tab.click("#start");
await tab.shows("dialog", new RegExp(`removes ${followers.length - left} of the dataset's ${followers.length} rows`));
await tab.click("dialog .quiet");
await tab.shows("#reading", /stays as it is/);
assert.equal((await table()).length, followers.length);
await tab.click("#start");
await tab.click("dialog button");
await tab.shows("#found", new RegExp(` of ${left} rows match`));

step("the main download has all rows and brings its sender, and a contact whose row is gone is taken back");
await tab.go(base);
await tab.fill("#senders", "");
await tab.choose("#file", `${folder}/whole.csv`);
await tab.shows("#findings", /was checked for me\.example/);
await tab.click("#start");
await tab.shows("#sentence", sentenceAbout(followers.map(one => (one.accountID === marked ? { canWrite: "no" } : one))));
await tab.click("#view-all");
await tab.click(`${row(people[0])} .elsewhere button`);
await tab.click("dialog button");
await until("it is taken back", async () => JSON.parse(await call("GET", `datasets/whole/notes/${people[0]}`)).elsewhere.length === 0);

step("long cells fit too, and without a sender, only those who accept no messages have no button");
const closed = followers.find(one => one.why === "closed").accountID;
const lines = [closed, ...people.slice(25, 31)].map(
  id => `${id},${"A long name ".repeat(9)},https://example.com/${"page/".repeat(20)},more`,
);
await call("PUT", "datasets/wide?column=account", `account,Organisation or employer,Web,Third\n${lines.join("\n")}`);
await tab.go(`${base}/dashboard/datasets/wide`);
await tab.shows(row(closed), /Does not accept/);
assert.deepEqual(await texts(tab, "#rows .write"), ["", ...Array(6).fill("Write")]);
await checkFirstScreen();
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

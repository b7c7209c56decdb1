// Three months of one organiser, who works through their followers in the console. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { until } from "./chromium.mjs";
import { checkLayout, step } from "./rig.mjs";
import { objects, reachOf, sentenceAbout, shownIDs, showsFirstPage, startWorld, texts } from "./world.mjs";

const { base, browser, tab, steer, call } = await startWorld(3, 90);
const dataset = "datasets/followers-of-me-example";
const table = async () => objects(await call("GET", `${dataset}/export?format=ndjson`));
const ids = rows => rows.map(({ accountID }) => accountID).sort();
const note = '<img src=x onerror=alert(1)> "asked" for a call';

/** The truth about everybody who has ever been among the followers, in the order in which they came. */
let members = [];
async function readTruth() {
  const world = await steer("truth?from=me.example");
  const known = members.map(({ accountID }) => world.find(one => one.accountID === accountID));
  members = [...known, ...world.filter(one => one.isFollower && !known.includes(one))];
}
const contacted = new Set();
const toWrite = () => members.filter(({ canWrite, accountID }) => canWrite === "yes" && !contacted.has(accountID));
const showsWorklist = () => tab.shows("#found", new RegExp(`^${toWrite().length} of ${members.length} rows match`));

step("the first month: the followers are checked, and the table has no column that says nothing");
await readTruth();
await tab.fill("#senders", "me.example");
await tab.click("#followers");
await tab.shows("#sentence", sentenceAbout(members));
await tab.shows("#group", /Each check reads the group again/);
assert.equal(JSON.parse(await call("GET", dataset)).source, "https://bsky.app/profile/did:plc:me/followers");
await showsWorklist();
const offered = toWrite().map(({ accountID }) => accountID);
await showsFirstPage(tab, offered);
await tab.shows("#rows .account", /^friend\.example\s*FRIEND\s*(Follows you|Open to anybody)\s+The bio of friend$/);
const headings = "account|Message|Contacted|Note|Do not contact";
const further = "Follows you|You follow|Followers|Follows|Posts|Checked (UTC)";
assert.deepEqual(await texts(tab, "#columns label"), further.split("|"));
assert.deepEqual(await texts(tab, "#rows th"), headings.split("|"));

step("three people are ticked by keyboard, faster than the node saves, and one gets a note");
await tab.evaluate(`{
  const [send, held] = [fetch, new Promise(resolve => (window.letSavesPass = resolve))];
  fetch = (address, options) => (/[/]notes[/]/.test(address) ? held.then(() => send(address, options)) : send(address, options));
}`);
await tab.send("Emulation.setFocusEmulationEnabled", { enabled: true });
await tab.evaluate("document.querySelector('#rows .account a').focus()");
for (const [place, { accountID }] of toWrite().slice(0, 3).entries()) {
  await tab.press("Tab", 9);
  await tab.press("Tab", 9);
  if (place === 2) {
    // The rows above grow by their dates. A box that they push out of the window would ignore the space bar.
    await tab.evaluate("scrollBy(0, document.activeElement.getBoundingClientRect().top - innerHeight + 3)");
    const before = await tab.evaluate("letSavesPass(); scrollY");
    await showsWorklist();
    assert.ok(await tab.evaluate("document.activeElement.getBoundingClientRect().top < innerHeight"), "the box has left the window");
    assert.ok((await tab.evaluate("scrollY")) > before, "nothing has pushed the box");
  }
  await tab.press(" ", 32, " ");
  await tab.press("Tab", 9);
  if (place === 1) await tab.send("Input.insertText", { text: note });
  await tab.press("Tab", 9);
  await tab.press("Tab", 9);
  contacted.add(accountID);
}
const [, noted] = contacted;
await showsWorklist();
assert.deepEqual((await shownIDs(tab)).slice(0, 3), [...contacted]);

step("an update does not pull back somebody who has scrolled away from the focus");
for (let key = 0; key < 2; key++) await tab.press("Tab", 9);
assert.ok(await tab.evaluate("document.activeElement.matches('td [type=checkbox]:focus-visible')"));
await tab.evaluate("scrollTo(0, 0); new Promise(resolve => document.addEventListener('refreshed', () => resolve()))");
assert.ok(await tab.evaluate("document.activeElement.getBoundingClientRect().top > innerHeight"));
await checkLayout(tab, "worklist");

step("the next page neither repeats nor skips anybody, and the filtered download is the worklist");
const expected = toWrite().map(({ accountID }) => accountID);
await tab.click("#later");
await tab.shows("#found", /These are 23 to/);
assert.deepEqual(await shownIDs(tab), expected.slice(22, 47));
await tab.click("#earlier");
await tab.shows("#found", /These are 1 to 25/);
assert.deepEqual(await shownIDs(tab), expected.slice(0, 25));
const download = await tab.evaluate("fetch(document.querySelector('[data-format=csv]').href).then(answer => answer.text())");
assert.deepEqual(download.match(/(?<=^[^,\n]*,)did:[^,]*/gm), expected);

for (const month of ["second", "third"]) {
  step(`the ${month} month: who is new, who has left, and whom I still have to write to`);
  const before = new Map(members.map(member => [member.accountID, member]));
  const hadLeft = ids((await table()).filter(({ flags }) => flags?.includes("left")));
  await steer("month");
  await steer(`set?actor=${noted}&handle=${month}.example&status=active&is_hidden=false`);
  await readTruth();
  const { recheckedAt, sourceReadAt } = JSON.parse(await call("GET", dataset));
  await tab.click("[data-action=recheck]");
  await tab.click("dialog button");
  await until("the check has ended", async () => {
    const now = JSON.parse(await call("GET", dataset));
    return now.recheckedAt !== recheckedAt && now.sourceReadAt !== sourceReadAt && now.waiting === 0;
  });
  await tab.shows("#sentence", sentenceAbout(members));
  const rows = await table();
  assert.deepEqual(rows.map(reachOf), members.map(reachOf));
  assert.deepEqual(ids(rows.filter(({ contactedAt }) => contactedAt)), [...contacted].sort());
  await showsWorklist();

  const joined = members.filter(({ accountID }) => !before.has(accountID));
  const left = members.filter(({ isShown, isFollower }) => isShown && !isFollower);
  const turned = members.filter(({ accountID, canWrite }) => `${before.get(accountID)?.canWrite}${canWrite}` === "yesno");
  const expectedChanges = [
    [joined, "Has joined the group"],
    [left.filter(({ accountID }) => !hadLeft.includes(accountID)), "Has left the group"],
    [turned, "You can no longer write"],
  ];
  await tab.click("#tab-history");
  for (const [accounts, words] of expectedChanges) {
    assert.ok(accounts.length > 0, `the seed has no case of: ${words}`);
    // One that is gone is shown under the last name that was seen.
    for (const { handle } of accounts.filter(({ isShown }) => isShown))
      await tab.shows("#changed-rows", new RegExp(`\\b${handle}\\s+${words}`));
  }

  await tab.click("#tab-people");
  await tab.click("#view-all");
  for (const [flag, accounts, words] of [
    ["new", joined, /new in the group/],
    ["left", left, /has left the group/],
  ]) {
    await tab.fill("#flag", flag);
    await tab.shows("#rows .remarks", words);
    assert.deepEqual((await shownIDs(tab)).sort(), ids(accounts));
  }
  await tab.click("#clear");
  await tab.fill("#search", "for a call");
  await tab.shows("#rows tbody", new RegExp(`^\\S+\\s+now ${month}\\.example`));
  assert.equal(await tab.evaluate("document.querySelector('#rows textarea').value"), note);
  await tab.click("#clear");
  await tab.click("#view-worklist");
  await showsWorklist();
  contacted.add(toWrite()[0].accountID);
  await tab.click("#rows [type=checkbox]");
  await showsWorklist();
}
assert.equal(await tab.evaluate("document.querySelectorAll('main img').length"), 0);
await tab.click("#tab-history");
await checkLayout(tab, "third-month");

step("a row on X links to a new conversation");
await call("PUT", "datasets/on-x?idColumn=id", "handle,id\n@ann,1234567890123456789\n");
await tab.send("Page.navigate", { url: `${base}/dashboard/datasets/on-x` });
await tab.shows("#rows .account", /New conversation/);
assert.deepEqual(await tab.evaluate("[...document.querySelectorAll('#rows a')].map(link => link.href)"), [
  "https://x.com/i/user/1234567890123456789",
  "https://x.com/messages/compose?recipient_id=1234567890123456789",
]);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

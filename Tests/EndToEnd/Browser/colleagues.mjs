// Two colleagues through two campaigns and two months. Nobody is offered twice. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { until } from "./chromium.mjs";
import { checkLayout, folder, signIn, step, untilDone } from "./rig.mjs";
import { blockRows, sentenceAbout, showsFirstPage, startWorld, texts } from "./world.mjs";

const { base, browser, tab: ann, steer, call } = await startWorld(3, 50);
const dataset = "datasets/followers-of-me-example";
const ids = people => people.map(({ accountID }) => accountID);
const control = (kind, { accountID }) => `[name="${kind} ${accountID}"]`;
const row = ({ accountID }) => `tr[id$='${accountID}']`;
const stored = async ({ accountID }) => JSON.parse(await call("GET", `${dataset}/notes/${accountID}`));
const showsOnly = (tab, expected) =>
  until(`the rows are ${expected}`, async () => {
    const shown = await tab.evaluate(
      "[...document.querySelectorAll('#rows .account a:first-child')].map(link => link.pathname.split('/').pop())",
    );
    assert.deepEqual(shown, expected);
    return true;
  });
async function type(tab, person, text) {
  await tab.click(control("note", person));
  await tab.send("Input.insertText", { text });
}

step("the first campaign begins with one click, and its first row is on the first screen");
const before = await steer("truth?from=me.example");
const followers = before.filter(({ isFollower }) => isFollower);
const [written, disputed, refusing, ...untouched] = followers.filter(({ canWrite }) => canWrite === "yes");
await ann.send("Emulation.setFocusEmulationEnabled", { enabled: true });
await ann.fill("#senders", "me.example");
await ann.click("#followers");
await ann.shows("#sentence", sentenceAbout(followers));
await ann.shows("#opted-out", /^[1-9]\d* members are left out/);
await untilDone(ann);
const writable = ids([written, disputed, refusing, ...untouched]);
await ann.shows("#found", new RegExp(`^${writable.length} of ${followers.length} rows match`));
await showsFirstPage(ann, writable);
await ann.shows(row(written), /Write/);
assert.deepEqual(await texts(ann, "#rows .pill"), []);
assert.deepEqual(await texts(ann, "#state svg"), []);
assert.deepEqual(await texts(ann, "nav > a, nav summary"), ["Datasets", "Do not contact", "More"]);
const place = selector => ann.evaluate(`document.querySelector("${selector}").getBoundingClientRect().toJSON()`);
for (const [width, height] of [
  [360, 640],
  [1280, 800],
]) {
  await ann.resize(width, height);
  assert.ok((await place("#rows .answer")).bottom < height, `the first row is below the screen at ${width} by ${height}`);
}
await ann.evaluate("scrollTo(0, 800)");
await until("the headings are in sight", async () => Math.abs((await place("#rows th")).top) < 2);
await ann.click("#later");
await until("the next page shows its top", async () => (await place("#found")).top >= 0);
await ann.click("#more-columns summary");
await ann.click("#columns [value=followingsCount]");
await ann.click("[name='sort followingsCount']");
await ann.shows("#rows [aria-sort=descending]", /Follows/);

step("a colleague's tick and note appear, and leave the typing alone");
const ben = await browser.open(`${base}/dashboard/${dataset}?worklist=true`, "", true);
await ben.send("Emulation.setFocusEmulationEnabled", { enabled: true });
await signIn(ben, JSON.parse(await call("POST", "operators", { name: "ben" })).token);
await ann.go(`${base}/dashboard/${dataset}?worklist=true`);
await type(ann, disputed, "Ann: not before");
await ben.click(control("contacted", written));
await type(ben, written, "Sent the <b>release</b>");
await ben.click(control("doNotContact", refusing));
await ann.shows(`${row(written)} .contacted`, /^\s*\d{4}-\d\d-\d\d\s+by ben/);
await ann.shows(`${row(refusing)} .answer`, /^Do not contact/);
await ann.shows("#found", /Left out: 1 contacted, 1 with “do not contact”\.$/);
const hisNote = `document.querySelector('${control("note", written)}').value`;
await until("Ben's note appears", async () => (await ann.evaluate(hisNote)) === "Sent the <b>release</b>");

step("two notes at once are both shown, and both kept");
await ben.send("Network.enable");
await blockRows(ben);
await ann.send("Input.insertText", { text: " March" });
await until("Ann's note is saved", async () => (await stored(disputed)).note === "Ann: not before March");
await ben.fill(control("note", disputed), "Ben: call her");
await ben.shows(".two-texts", /Ann: not before March\s+Yours, above, is not saved/);
assert.equal((await stored(disputed)).note, "Ann: not before March");
await ben.send("Network.setBlockedURLs", { urls: [] });
await checkLayout(ben, "two-notes");
await ben.click(".two-texts button");
await until("both are saved", async () => (await stored(disputed)).note === "Ann: not before March\nBen: call her");
// Until the page has the node's answer, it would ask before it is left, and nobody would reply.
await until("Ben may leave the page", () => ben.evaluate("dispatchEvent(new Event('beforeunload', { cancelable: true }))"));

step("the second campaign knows the first, takes ticks from its file, and has an account on X");
const both = await steer("truth?from=me.example,friend.example");
const onlyFriend = both.find(({ via }) => via === "friend.example");
const [inFile, fresh] = untouched.filter(({ why }) => why === "followsYou").slice(-2);
const people = [written, refusing, inFile, fresh, onlyFriend];
const lines = people.map(
  one => `${one.handle},${one === fresh ? "Climate and energy journalist" : "Journalist"},${one === inFile ? "yes" : ""}`,
);
writeFileSync(`${folder}/press.csv`, `account,beat,Messaged?\n${lines.join("\n")}\n@on_x,Editor,\n`);
await ben.go(base);
await ben.fill("#senders", "me.example, friend.example");
await ben.choose("#file", `${folder}/press.csv`);
await ben.shows("#findings", /The file may say who was contacted/);
await ben.click("#agreed");
await until("only the column is missing", () => ben.evaluate(`document.querySelector("#upload-form :invalid")?.id === "contacted-column"`));
await ben.fill("#contacted-column", "Messaged?");
await ben.shows("#findings", /contacts: 1 row by "Messaged\?"/);
await ben.click("#start");
await ben.shows("#noVolunteer-x", /dmcheck work --checker x .*--data \//);
const secret = "s".repeat(43);
await call("PUT", "clients/7", { screenName: "organiser", secret });
const take = async () => JSON.parse(await call("POST", "leases", { service: "dmcheck" }, `7.${secret}`)).leases[0];
const results = [{ screenName: "on_x", accountID: "12", verdict: "dm", followsChecker: true }];
await call("POST", `leases/${(await until("there is a lease", take)).id}/results`, { results }, `7.${secret}`);
await ben.shows("#sentence", /^You can write to 4 of 5\. 1 more is on X/);
await ben.click("#view-all");
await ben.shows(row(written), /Contacted in followers-of-me-example, \S+ by ben[\s\S]*Sent the <b>release<\/b>/);
await ben.shows(row(onlyFriend), /You can write\s+As friend\.example/);
await ben.shows(row({ accountID: "-12" }), /Accepts messages\s+From the account that checked/);
await checkLayout(ben, "second-campaign");
await ben.click("#view-worklist");
await showsOnly(ben, ids([fresh, onlyFriend]));
await ben.shows("#found", /Left out: 1 contacted, 1 contacted in other datasets, 1 with “do not contact”, 1 that may accept only/);
await ben.fill("#via", "me.example");
await showsOnly(ben, [fresh.accountID]);
await ben.click("#clear");
await ben.fill("#search", '"climate journalist"');
await ben.shows("#found", /^0 of 6 rows match/);
await ben.fill("#search", "journalist climate");
await showsOnly(ben, [fresh.accountID]);

step("a profile's address finds somebody who has refused, and the search stays when the view changes");
await ben.fill("#search", `https://bsky.app/profile/${refusing.accountID}`);
await ben.shows("#views", /^To write 0\s+Contacted 1\s+All 1$/);
await ben.click("#view-contacted");
await showsOnly(ben, [refusing.accountID]);
await ben.click("#clear");
await showsOnly(ben, ids([written, refusing, inFile]));
await ben.shows("#views", /^To write 2\s+Contacted 3\s+All 6$/);

step("next month, the same button leads to the same dataset, which says who is new and who has left");
await steer("month");
const now = await steer("truth?from=me.example");
const joined = now.filter(one => one.isFollower && !ids(followers).includes(one.accountID));
const left = now.filter(one => one.isShown && !one.isFollower && ids(followers).includes(one.accountID));
await ann.go(base);
await ann.shows("main .card", /^Your datasets[\s\S]*Followers of me\.example/);
await checkLayout(ann, "second-visit");
await ann.click("#followers");
await ann.shows("#news", new RegExp(`^${joined.length} new, ${left.length} left since \\d+ [A-Z]`));
assert.equal(await ann.evaluate("location.pathname"), `/dashboard/${dataset}`);
await untilDone(ann);
await ann.click("#tab-corrections");
await checkLayout(ann, "second-month");
await ann.click("#news a");
await showsOnly(ann, ids(joined));
await ann.click("#news a + a");
await showsOnly(ann, ids(left));
await ann.click("#clear");
await ann.click("#view-worklist");
const members = [...ids(followers), ...ids(joined)].map(id => now.find(({ accountID }) => accountID === id));
const offered = members.filter(({ canWrite, accountID }) => canWrite === "yes" && !ids([written, refusing, inFile]).includes(accountID));
await ann.shows("#found", new RegExp(`^${offered.length} of ${members.length} rows match`));
await showsOnly(ann, ids(offered).slice(0, 25));

step("deleting says what is forgotten, and “do not contact” outlives the dataset");
await ann.click("#tab-corrections");
await ann.click("[data-action=delete]");
await ann.click("dialog button");
await ann.shows("dialog", /^Nothing is deleted yet, because .* has 1 contact and 2 notes, which would be lost/);
await ann.click("dialog button");
await ann.shows("h1", /^Datasets/);
await ann.click("nav a[href$=do-not-contact]");
await ann.shows("#people tbody", /^\S+\.example\s.*\sben\s+Allow contact$/);
await checkLayout(ann, "do-not-contact");
await ann.click("#people button");
await ann.click("dialog button");
await ann.shows("#people", /none/);
await call("POST", "invites", { uses: 5, expiresInSeconds: 600 });
await ann.reload();
assert.deepEqual(await texts(ann, "nav summary"), []);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

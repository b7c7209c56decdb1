// Whom the organiser can write to, found out by the console's tab alone, and compared with the truth. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { until } from "./chromium.mjs";
import { checkLayout, step, takePart, untilDone } from "./rig.mjs";
import { count, objects, reachOf, sentenceAbout, startWorld, texts } from "./world.mjs";

const { base, browser, tab, steer, call } = await startWorld(7, 110);
const table = async name => objects(await call("GET", `datasets/${name}/export?format=ndjson`));

step("the sender is remembered, and its followers are checked without a file");
await tab.resize(683, 340);
await tab.click("#followers");
await tab.shows("#reading", /enter your account/);
assert.ok(await tab.isInSight("#reading"));
await tab.resize(1280, 800);
await tab.fill("#senders", "@me.example");
await tab.reload();
await until("the sender is remembered", () => tab.evaluate("document.querySelector('#senders').value === '@me.example'"));
await tab.click("#followers");
const followers = (await steer("truth?from=me.example")).filter(({ isFollower }) => isFollower);
await tab.shows("#sentence", sentenceAbout(followers));
assert.deepEqual((await table("followers-of-me-example")).map(reachOf), followers.map(reachOf));
await tab.click("#check");

step("an ordinary volunteer checks the verdicts of a list, and learns no sender");
const people = async senders => (await steer(`truth?from=${senders}`)).filter(({ handle }) => /^p\d/.test(handle));
const written = await people("me.example");
const renamed = written.find(({ isShown, isFollower }) => isShown && !isFollower);
await steer(`set?actor=${renamed.accountID}&handle=p0.example`);
const file = `account,did,team\n${written.map(({ handle, accountID }, index) => `${handle},${accountID},Team ${index % 2}`).join("\n")}`;
await call("PUT", "datasets/people?from=me.example,friend.example", file);
await call("PATCH", "settings", { publicPage: true });
const recorder = `window.heard = [];
  const realFetch = fetch;
  fetch = (address, options) => realFetch(address, options).then(async answer => (heard.push(address, await answer.clone().text()), answer));`;
const volunteer = await takePart(await browser.open(`${base}/volunteer`, recorder, true), "ann");
await tab.send("Page.navigate", { url: `${base}/dashboard/datasets/people` });
await volunteer.shows("#status", /No Bluesky accounts are left|No accounts are free/);
const heard = await volunteer.evaluate("heard.join()");
assert.match(heard, /p0\.example/);
assert.doesNotMatch(heard, /\b(me|friend)\.example|did(:|%3A)plc(:|%3A)(me|friend)|private-leases/);
await volunteer.close();
await tab.shows("#noVouchedVolunteer-bluesky", /Only this tab, or a volunteer that you vouch for/);
await tab.click("#view-all");
await tab.shows("#rows", /still to read: follows and blocks with you/);
assert.doesNotMatch(await tab.evaluate("document.querySelector('#rows').innerText"), /not checked yet/);
await tab.click("#view-worklist");

step("the tab reads the ties with two senders, and one that cannot be read is not a no");
const truth = await people("me.example,friend.example");
const unlucky = truth.find(({ why }) => why === "followsYou");
await steer(`fail?text=${encodeURIComponent(`others=${unlucky.accountID}&`)}`);
await tab.click("#noVouchedVolunteer-bluesky button");
await tab.shows("#failures", /^1 account could not be checked/);
const withGap = truth.map(row => (row === unlucky ? {} : row));
await tab.shows("#sentence", sentenceAbout(withGap));
assert.deepEqual((await table("people")).map(reachOf), withGap.map(reachOf));
await steer("fail");
await tab.click("#failures button");
await tab.shows("#sentence", sentenceAbout(truth));
assert.deepEqual((await table("people")).map(reachOf), truth.map(reachOf));

step("the answers are counted and filtered in plain words");
const reasons = {
  open: "Open to anybody",
  followsYou: "Follows you",
  notFollowing: "Only if they follow you",
  closed: "Accepts no messages",
  blocked: "Blocked, by you or by them",
  gone: "The account is gone",
  optedOut: "Hidden from logged-out visitors",
};
await tab.click("#view-all");
await tab.click("#more-filters summary");
for (const [why, words] of Object.entries(reasons)) {
  await tab.fill("#answer", `why=${why}`);
  await tab.shows("#rows .answer", new RegExp(words));
  await tab.shows("#found", new RegExp(`^${count(truth, "why", why)} of`));
}
await tab.click("#clear");
await tab.click("#counts summary");
await checkLayout(tab, "senders");
await tab.fill("#by", "team");
const team = truth.filter((_, index) => index % 2 === 1);
await tab.shows(
  "#groups",
  new RegExp(`Team 1\\s+${team.length}\\s+${count(team, "canWrite", "yes")} \\S+\\s+${count(team, "canWrite", "no")} `),
);
await tab.fill("#answer", "canWrite=no");
await tab.shows("#found", new RegExp(`^${count(truth, "canWrite", "no")} of ${truth.length} rows match`));
await tab.fill("#answer", "why=blocked");
await tab.reload();
await tab.shows("#rows .answer", /You cannot write\s+Blocked/);
const blocked = written.filter((_, index) => truth[index].why === "blocked").map(({ handle }) => handle);
assert.deepEqual(await texts(tab, "#rows .account a"), blocked);
await tab.click("#clear");
await tab.fill("#search", "p0.example");
await tab.shows("#rows tbody", new RegExp(`^${renamed.handle}\\s+now p0\\.example`));

step("a sender that does not exist is named, and can be corrected");
await tab.click("#writer summary");
await tab.fill("#senders", "nobody.example");
await tab.click("#senders-form button");
await tab.shows("#writer summary", /Writing as nobody\.example/);
await tab.shows("#sender-bluesky", /the sender nobody\.example does not exist[^"]*Change who will write$/);
await tab.click("#sender-bluesky button");
await tab.fill("#senders", "https://bsky.app/profile/friend.example");
await tab.click("#senders-form button");
await tab.shows("#writer summary", /Writing as friend\.example/);
await tab.shows("#sentence", sentenceAbout(await people("friend.example")));

step("the tab goes on checking on another page, and the network is coloured by the answer");
const few = truth.slice(0, 8);
await call("PUT", "datasets/few?from=me.example,friend.example&ask=followings", few.map(({ accountID }) => accountID).join("\n"));
await tab.send("Page.navigate", { url: `${base}/dashboard/datasets/few` });
await tab.shows("h1", /few/);
await untilDone(tab);
await tab.click("#tab-graph");
await tab.shows("#network-legend", new RegExp(`^You can write \\(${count(few, "canWrite", "yes")}\\)\\s+You cannot write`));
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

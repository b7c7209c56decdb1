// A list, a post's likers and reposters, and somebody's followers as one dataset, over three checks. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { until } from "./chromium.mjs";
import { checkLayout, step, untilDone } from "./rig.mjs";
import { count, objects, sentenceAbout, startWorld, texts } from "./world.mjs";

const { base, browser, tab, steer, call } = await startWorld(3, 48);
const me = "https://bsky.app/profile/me.example";
const [list, post] = [`${me}/lists/members`, `${me}/post/news`];
const links = [list, `${post}/liked-by`, `${post}/reposted-by`, "bsky.app/profile/friend.example/followers"];
// A stranger's title: it has markup, the separator of titles, and a line break.
await steer(`group?name=members&title=${encodeURIComponent('<img src=x onerror=alert(1)> "Sun";\nwind')}`);
const titles = [
  '<img src=x onerror=alert(1)> "Sun", wind',
  "likes of me.example/news",
  "reposts of me.example/news",
  "followers of friend.example",
];
const path = "datasets/field";
const table = async () => objects(await call("GET", `${path}/export?format=ndjson`));
const has = (row, flag) => (row.flags ?? "").split(" ").includes(flag);
const download = selector => tab.evaluate(`fetch(document.querySelector('${selector}').href).then(answer => answer.text())`);

/** The shown members of each group, and all of them once, with the cell `groups`. */
async function readTruth() {
  const world = new Map((await steer("truth?from=me.example")).map(one => [one.accountID, one]));
  const listed = await Promise.all(["", "?group=likes", "?group=reposts", "?of=friend.example"].map(query => steer(`members${query}`)));
  const groups = listed.map(group => group.map(id => world.get(id)).filter(one => one.isShown));
  const cellOf = one => titles.filter((_, place) => groups[place].includes(one)).join("; ");
  return { world, groups, members: [...new Set(groups.flat())].map(one => ({ ...one, groups: cellOf(one) })) };
}
const ids = rows => rows.map(row => row.accountID).sort();
const cells = rows => rows.map(({ accountID, groups }) => `${accountID} ${groups}`);

async function paste(text, answer) {
  await tab.fill("#pasted", text);
  await tab.click("#read");
  await tab.shows("#upload", answer);
}

async function checkAgain() {
  const before = JSON.parse(await call("GET", path));
  await tab.click("[data-action=recheck]");
  await tab.click("dialog button");
  await tab.shows("#notice", /wait for a new check/);
  // An idle volunteer rests for up to half a minute, and after a reload it asks at once.
  await tab.reload();
  await until("the check has ended", async () => {
    const now = JSON.parse(await call("GET", path));
    return now.recheckedAt !== before.recheckedAt && now.sourceReadAt !== before.sourceReadAt && now.waiting === 0;
  });
}

step("links that make no list are refused, and the one at fault is named");
await paste(post, /paste \S+\/post\/news\/liked-by or \S+\/post\/news\/reposted-by/);
await paste(`${list} ${me}/post/gone/liked-by`, /post\/gone\/liked-by: Bluesky does not have this post/);
await checkLayout(tab, "groups-refused");
await paste(`${list}\np1.example`, /either links to groups or names.*“p1\.example” is not/);
await paste(`${list}\nhttps://x.com/i/lists/12`, /must all be on one platform/);
await paste("https://x.com/i/lists/12/followers", /only followers, follows and lists can be read/);
await paste("x.com/i/lists/12 x.com/ann/followers", /dmcheck check https:\/\/x\.com\/i\/lists\/12 https:\/\/x\.com\/ann\/followers /);
await paste(Array.from({ length: 21 }, (_, number) => `${list}${number}`).join("\n"), /21 links.*at most 20/);

step("four links, one of them given twice, become one row for each account");
const first = await readTruth();
await tab.fill("#senders", "me.example");
await paste(
  `${links[0]}\n${links[1]}, ${links[2]}${list.replace("me.example", "did:plc:me")} ${links[3]}\n`,
  new RegExp(`names ${first.members.length} accounts[\\s\\S]*“${titles[1]}”: ${first.groups[1].length} members`),
);
await checkLayout(tab, "groups-pasted");
await tab.fill("#title", "Field");
await tab.click("[value=followings]");
await tab.click("#start");
await tab.shows("#sentence", sentenceAbout(first.members));
assert.deepEqual(cells(await table()), cells(first.members));
assert.deepEqual(await texts(tab, "#sources a"), titles);
await tab.click("#view-all");
await tab.shows("#found", /^\d+ rows\./);
await tab.shows("#rows .groups", /"Sun", wind/);
assert.deepEqual(
  await texts(tab, "#rows .groups"),
  first.members.slice(0, 25).map(one => one.groups),
);

step("an account is counted in each of its groups, and a group filters the rows and their download");
await tab.click("#counts summary");
for (const [place, group] of first.groups.entries()) {
  await tab.shows(
    "#groups",
    new RegExp(`${titles[place].slice(-14).replace(/[()]/g, ".")}\\s+${group.length}\\s+${count(group, "canWrite", "yes")} `),
  );
}
await tab.evaluate("[...document.querySelectorAll('#groups button')].find(button => button.textContent.includes('Sun')).click()");
await tab.shows("#found", new RegExp(`^${first.groups[0].length} of ${first.members.length} rows match`));
assert.equal(await tab.evaluate("document.querySelector('#in-group').value"), titles[0]);
await tab.fill("#in-group", titles[1]);
await tab.reload();
await tab.shows("#found", new RegExp(`^${first.groups[1].length} of ${first.members.length} rows match`));
const likers = first.members.filter(one => one.groups.includes(titles[1])).map(one => one.accountID);
assert.deepEqual((await download("[data-format=csv]")).match(/did:plc:\w+/g), likers);
await tab.click("#clear");

step("the graph's download can leave out the accounts that are only followed");
await untilDone(tab);
const nodesIn = async selector => [...(await download(selector)).matchAll(/<node id="([^"]+)"/g)].map(([, name]) => name).sort();
assert.deepEqual(await nodesIn("#own-follows a"), first.members.map(one => one.handle).sort());
assert.ok((await nodesIn("#all-follows a")).includes("me.example"));

step("next month this tab reads all groups again");
await steer("month");
const second = await readTruth();
await checkAgain();
const rows = await table();
const isIn = (members, row) => members.some(one => one.accountID === row.accountID);
const joined = second.members.filter(one => !isIn(first.members, one));
const left = first.members.filter(one => second.world.get(one.accountID).isShown && !isIn(second.members, one));
assert.ok(joined.length > 0 && left.length > 0, "the seed has nobody who joins, or nobody who leaves");
assert.deepEqual(cells(rows.slice(first.members.length)), cells(joined));
assert.deepEqual(cells(rows.filter(row => isIn(second.members, row))).sort(), cells(second.members).sort());
const idsWith = (rows, flag) => rows.filter(row => has(row, flag)).map(row => row.accountID);
assert.deepEqual(
  idsWith(rows, "left"),
  left.map(one => one.accountID),
);

step("then the list is gone, the likes end early and the reposts fail: each is named, the followers are read, and nobody has left");
await steer("month");
const third = await readTruth();
for (const fault of ["group?name=members&exists=false", "end?after=1&only=likes", "fail?text=getRepostedBy"]) await steer(fault);
await checkAgain();
await tab.click("#tab-history");
await tab.shows("#sources", /wind could not be read\s+likes of \S+ cut short\s+reposts of \S+ could not be read\s+followers of \S+$/);
await tab.shows("#waiting", /"Sun", wind.*does not have this list[\s\S]*likes of .*cut short[\s\S]*reposts of .*Bluesky fails/);
const later = await table();
const idsIn = (rows, title) => ids(rows.filter(row => row.groups?.includes(title)));
assert.deepEqual(idsIn(later, titles[3]), ids(third.groups[3]));
for (const title of [titles[0], titles[2]]) assert.deepEqual(idsIn(later, title), idsIn(rows, title));
assert.ok(
  second.members.some(one => third.world.get(one.accountID).isShown && !isIn(third.members, one)),
  "the seed has nobody who leaves",
);
assert.deepEqual(
  idsWith(later, "left").filter(id => !idsWith(rows, "left").includes(id)),
  [],
);
assert.equal(await tab.evaluate("document.querySelectorAll('main img').length"), 0);
await checkLayout(tab, "groups-missing");

step("a dataset that has my followers among other groups is not that of “my followers”");
await call("PATCH", path, { source: `https://bsky.app/profile/did:plc:me/followers ${list}` });
await tab.go(base);
await tab.fill("#senders", "me.example");
await tab.click("#followers");
await tab.shows("h1", /^Followers of me\.example$/);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

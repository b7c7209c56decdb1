// What the pages' scripts make of Bluesky's answers. The Swift tests put the same tables to the command line's checker.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { answers, BlueskyStandIn } from "../../EndToEnd/Browser/bluesky.mjs";
import { script } from "./scripts.mjs";
import { World } from "./world.mjs";

const [{ Bluesky }, { BlueskyRequests }, { readList }, { TieReader }] = await Promise.all(
  ["bluesky", "requests", "lists", "ties"].map(script),
);

/** Returns what `work` finds at a Bluesky that gives `answer` to each request. */
async function withBluesky(answer, work) {
  const world = new World();
  world.fault = request => (request.to === "bluesky" ? answer(request) : undefined);
  const requests = new BlueskyRequests(world.browser.open().host, "https://sky.example", () => {});
  let isDone = false;
  const result = work(new Bluesky(requests, new AbortController().signal)).finally(() => {
    isDone = true;
  });
  assert.ok(await world.clock.run(3600, () => isDone));
  return result;
}

const answerOf = standIn => request => {
  const [status, body] = standIn.answer({ pathname: request.path, searchParams: request.query });
  return { status, body };
};

test("every kind of answer gets the result that the command line gives it", async () => {
  const users = answers.map(({ user }) => ({ screenName: user }));
  const found = await withBluesky(answerOf(new BlueskyStandIn()), bluesky => bluesky.check(users));
  for (const { user, expected } of answers) {
    const result = found.find(({ screenName }) => screenName === user);
    assert.equal(result ? [result.verdict, ...(result.flags ?? [])].join(" ") : "no result", expected, user);
  }
});

/** The rows for a list of 250 followers, of which Bluesky cuts so many readings short. Every `hiddenEvery`th has opted out. */
function readFollowers(cutShort, lease, hiddenEvery = Infinity) {
  const standIn = new BlueskyStandIn();
  standIn.add(252, 1000);
  const [, owner, ...others] = standIn.accounts;
  const labels = [{ val: "!no-unauthenticated" }];
  Object.assign(owner, { cutShort, followers: others.map((one, index) => ((index + 1) % hiddenEvery ? one : { ...one, labels })) });
  return withBluesky(answerOf(standIn), async bluesky => {
    const [found] = await bluesky.find([{ screenName: owner.name }]);
    const rows = [];
    const whole = { direction: "followers", maxConnections: 1000, ...lease };
    for await (const row of readList(bluesky, found, whole, async () => true)) rows.push(row);
    return rows;
  });
}

test("a list that Bluesky cuts short is read again, and flagged if that happens twice", async () => {
  const summary = rows => [rows.flatMap(row => row.related ?? []).length, rows.at(-1).flags ?? rows.at(-1).outcome ?? rows.at(-1).complete];
  assert.deepEqual(summary(await readFollowers(1)), [250, true]);
  assert.deepEqual(summary(await readFollowers(2)), [100, ["listShort"]]);
  assert.deepEqual(summary(await readFollowers(0, { maxConnections: 249 })), [0, "skipped"]);
});

test("the last part of a list has its counts", async () => {
  const counts = rows => rows.map(({ listSize, hidden }) => JSON.stringify({ listSize, hidden })).join("");
  assert.equal(counts(await readFollowers(1, {}, 10)), '{}{}{"listSize":250,"hidden":25}');
  assert.equal(counts(await readFollowers(0)), '{}{}{"listSize":250}');
});

const { sender, lists, accounts } = JSON.parse(readFileSync(new URL("../../Tools/StandIns/bluesky-ties.json", import.meta.url)));

async function readTies(fault) {
  function answer({ query }) {
    if (query.has("list")) return { status: 200, ...lists[query.get("list")] };
    if (query.has("actors")) return { status: 200, body: { profiles: [] } };
    const asked = query.getAll("others").map(did => accounts.find(({ account }) => account === did) ?? { entry: { did } });
    // Bluesky answers about the sender itself without its database.
    const isDown = fault === "database" && query.getAll("others").join() !== sender;
    if (isDown || asked.some(({ failsBatch }) => failsBatch)) return { status: 500, body: { error: "InternalServerError" } };
    return {
      status: 200,
      body: { relationships: asked.flatMap(({ entry }) => (fault === "sender" ? { notFound: true } : (entry ?? []))) },
    };
  }
  const lease = { senders: [sender], accounts: accounts.map(({ account }) => account), unknownSettings: [] };
  const { ties, failed, failure } = await withBluesky(answer, bluesky => new TieReader(bluesky).read(lease));
  const words = tie => ["follows", "followedBy", "blocked"].filter(kind => tie[kind].includes(0)).join(" ");
  const found = Object.fromEntries([...ties.map(tie => [tie.accountID, words(tie)]), ...failed.map(account => [account, "failed"])]);
  return { found, hasFailed: Boolean(failure) };
}

test("every kind of answer about ties is read as the command line does", async () => {
  const expected = Object.fromEntries(accounts.map(({ account, expected }) => [account, expected]));
  assert.deepEqual(await readTies(), { found: expected, hasFailed: false });
  for (const fault of ["sender", "database"]) assert.deepEqual(await readTies(fault), { found: {}, hasFailed: true });
});

// What a volunteer's tab does in each situation that it may meet.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { followers, followings, problem, verdicts } from "./node.mjs";
import { assets, script } from "./scripts.mjs";
import { World } from "./world.mjs";

const gaps = requests => requests.slice(1).map(({ at }, place) => at - requests[place].at);
const endings = world => new Set([...world.node.leases.values()].map(lease => lease.ending));

/** A tab in the middle of a list of a thousand. */
async function busyTab() {
  const world = new World();
  world.add(verdicts, 1000, 100);
  const page = await world.volunteer();
  await world.clock.run(2);
  assert.ok(world.node.heldBy().length > 0);
  return { world, page };
}

/** A tab without work. In a crowd, the node sends it away for `delay` seconds. */
async function idleTab(delay = 1) {
  const world = new World();
  for (const service of [verdicts, followings, followers]) world.node.emptyAnswers[service] = { retryAfterSeconds: delay };
  const page = await world.volunteer();
  await world.clock.run(5);
  return { world, page };
}

test("Stop finishes the leases and says so, and Start goes on with the rest", async () => {
  const { world, page } = await busyTab();
  const granted = world.node.leases.size;
  page.tab.stop();
  assert.match(page.status.text, /^Finishing/);
  await world.clock.run(3);
  assert.match(page.status.text, /^Stopped/);
  assert.deepEqual([world.node.leases.size, endings(world)], [granted, new Set(["done"])]);

  await world.clock.run(600);
  page.start();
  await world.finishWithin(10);
  await world.clock.run(1);
  assert.equal(page.checked, 1000);
});

for (const seconds of [2, 80, 600]) {
  test(`a second press stops at once, and she finishes the list if she starts ${seconds} s later`, async () => {
    const { world, page } = await busyTab();
    page.tab.stop();
    page.tab.stop();
    const sent = world.to("bluesky").length;
    await world.clock.run(seconds);
    assert.match(page.status.text, /^Stopped/);
    assert.equal(world.to("bluesky").length, sent);
    page.start();
    await world.finishWithin(10);
  });
}

test("a reloaded tab goes on with its leases", async () => {
  const { world, page } = await busyTab();
  page.reload();
  await world.finishWithin(10);
  assert.deepEqual(endings(world), new Set(["done"]));
});

for (const isStopped of [false, true]) {
  test(`closing gives the leases back at once${isStopped ? ", also after a second press of Stop" : ""}`, async () => {
    const { world, page } = await busyTab();
    for (let presses = isStopped ? 2 : 0; presses > 0; presses--) page.tab.stop();
    await world.clock.run(0);
    page.close();
    await world.clock.run(0.1);
    assert.deepEqual(world.node.heldBy(), []);

    const again = await world.volunteer();
    await world.clock.run(20);
    assert.match(again.status.text, /cool-down \(coolDownSeconds\) keeps it from them until .*\d:\d\d.*vouch/);
  });
}

test("closing just after a reload gives back the leases of the page before", async () => {
  const { world, page } = await busyTab();
  // The node registers the new page at once, but its answer is slow.
  world.fault = ({ method }) => (method === "PUT" ? { status: 200, body: {}, isApplied: true, seconds: 2 } : undefined);
  const next = page.reload();
  await world.clock.run(1);
  next.close();
  await world.clock.run(0.1);
  assert.deepEqual(world.node.heldBy(), []);
});

test("closing also gives back a lease whose grant is on its way", async () => {
  const { world, page } = await idleTab();
  world.add(verdicts, 10, 10);
  await world.clock.run(5, () => world.node.heldBy().length > 0);
  page.close();
  await world.clock.run(0.1);
  assert.deepEqual(endings(world), new Set(["givenBack"]));
});

for (const [who, lost] of [
  ["the node", problem(504, "timeout", { outcome: "unknown" })],
  // As when the browser repeats a request by itself, on a new connection.
  ["nobody", { status: 200, body: { leases: [], cap: 4, outstanding: 1, reason: "noWork", retryAfterSeconds: 30 } }],
]) {
  test(`a lease whose grant is lost is checked at once, in a crowd, if ${who} says so`, async () => {
    const { world } = await idleTab(30);
    world.add(verdicts, 1, 1);
    world.fault = ({ json }) => (json?.service === verdicts && world.node.leases.size === 0 ? { ...lost, isApplied: true } : undefined);
    await world.clock.run(40, () => world.node.leases.size > 0);
    await world.finishWithin(1);
  });
}

for (const answer of [{ status: 404 }, { status: 200 }, { status: 401, body: { error: "Sign in to this network" } }]) {
  test(`a proxy's ${answer.status} is no refusal, and no end of the campaign`, async () => {
    const { world, page } = await busyTab();
    world.fault = ({ to }) => (to === "node" ? answer : undefined);
    await world.clock.run(40);
    assert.match(page.status.text, /keeps trying/);
    world.fault = () => undefined;
    await world.finishWithin(15);
    await world.clock.run(20);
    assert.match(page.status.text, /^No Bluesky accounts are left/);
  });
}

test("the node's own refusal ends the work, with its reason", async () => {
  const { world, page } = await idleTab();
  world.fault = ({ method }) => (method === "POST" ? problem(403, "quarantined", { detail: "An operator has stopped it." }) : undefined);
  await world.clock.run(5);
  assert.deepEqual([page.phase, page.status.text], ["stopped", "The server refused: An operator has stopped it."]);
});

test("the text of an exception goes to the browser's log, and not to the page", async context => {
  const log = context.mock.method(console, "error", () => {});
  const { world, page } = await idleTab();
  world.fault = ({ method }) => (method === "POST" ? { status: 200, body: {} } : undefined);
  await world.clock.run(5);
  assert.equal(page.status.text, "Something has gone wrong in this page. Please reload it.");
  assert.equal(log.mock.calls[0].arguments[0].name, "TypeError");
});

test("behind a content blocker, it names the causes at once and takes no lease", async () => {
  const world = new World();
  world.add(verdicts, 1000, 100);
  world.fault = ({ to }) => (to === "bluesky" ? { status: 0 } : undefined);
  const page = await world.volunteer();
  await world.clock.run(1);
  assert.match(page.status.text, /connection.*content blocker stops sky\.example/);
  await world.clock.run(600);
  assert.equal(world.node.leases.size, 0);
  world.fault = () => undefined;
  await world.finishWithin(25);
});

test("a tab without work notices a content blocker within minutes, and then takes no lease", async () => {
  const { world, page } = await idleTab();
  world.fault = ({ to }) => (to === "bluesky" ? { status: 0 } : undefined);
  await world.clock.run(180);
  world.add(verdicts, 100, 100);
  await world.clock.run(60);
  assert.equal(world.node.leases.size, 0);
  assert.match(page.status.text, /content blocker/);
  world.fault = () => undefined;
  await world.finishWithin(20);
});

test("if Bluesky fails for long, the leases expire and no further one is taken", async () => {
  const { world } = await busyTab();
  world.fault = ({ to }) => (to === "bluesky" ? { status: 0 } : undefined);
  await world.clock.run(1);
  const granted = world.node.leases.size;
  await world.clock.run(240);
  assert.deepEqual([world.node.heldBy(), world.node.leases.size], [[], granted]);
  world.fault = () => undefined;
  await world.finishWithin(25);
});

for (const [refused, isRefused, most] of [
  ["all requests", () => true, 7],
  ["the look-ups, while a cache answers the witness", ({ query }) => query.get("actors") !== "bsky.app", 15],
]) {
  test(`if the browser may not read why Bluesky refuses ${refused}, one request probes while the others wait`, async () => {
    const world = new World();
    world.add(verdicts, 1000, 100, () => ({ isGone: true }));
    await world.volunteer();
    await world.clock.run(5);
    const sent = world.to("bluesky").length;
    world.fault = request => (request.to === "bluesky" && isRefused(request) ? { status: 0 } : undefined);
    await world.clock.run(40);
    assert.ok(world.to("bluesky").length - sent <= most, `${world.to("bluesky").length - sent} requests`);
    world.fault = () => undefined;
    await world.finishWithin(230);
    await world.clock.run(1);
    assert.deepEqual(endings(world), new Set(["done"]));
  });
}

for (const status of [0, 500, 502]) {
  test(`an account for which Bluesky answers ${status} is given back, and the others are answered`, async () => {
    const world = new World();
    world.add(verdicts, 100, 50);
    world.fault = ({ query }) => (query.getAll("actors").includes("u7.example") ? { status } : undefined);
    await world.volunteer();
    await world.clock.run(status === 500 ? 30 : 900);
    assert.deepEqual([world.node.results.size, endings(world)], [99, new Set(["done", "givenBack"])]);
  });
}

test("it waits for the time that a 429 names, says so, and renews its leases meanwhile", async () => {
  const { world, page } = await busyTab();
  const reset = Math.ceil(world.clock.date / 1000) + 200;
  world.fault = ({ to }) => (to === "bluesky" ? { status: 429, headers: { "ratelimit-reset": reset } } : undefined);
  await world.clock.run(1);
  world.fault = () => undefined;
  const sent = world.to("bluesky").length;
  await world.clock.run(199);
  assert.equal(world.to("bluesky").length, sent);
  assert.match(page.status.text, /asked for a pause/);
  await world.finishWithin(15);
  assert.deepEqual(endings(world), new Set(["done"]));
});

for (const tabs of [1, 3]) {
  test(`${tabs} tabs together send five requests a second, and each gets its share`, async () => {
    const world = new World();
    world.add(verdicts, 5000, 100);
    for (let count = 0; count < tabs; count++) await world.volunteer();
    await world.finishWithin(42);
    assert.equal(world.highestPace, 5);
    for (const page of world.browser.pages) assert.ok(page.checked > 4000 / tabs, `${page.checked}`);
  });
}

test("a frozen tab holds up no other, and goes on by itself", async () => {
  const { world, page } = await busyTab();
  page.isFrozen = true;
  const other = await world.volunteer();
  await world.clock.run(15);
  assert.ok(other.checked >= 600, `${other.checked}`);
  other.close();
  await world.clock.run(3600);
  page.thaw();
  await world.finishWithin(5);
});

for (const [awake, away, times] of [
  [30, 120, 3],
  [5, 90, 10],
]) {
  test(`a phone that locks its screen every ${awake} s lets less than half of its leases expire, so it is not throttled`, async () => {
    const world = new World();
    world.add(followings, 200, 100, () => ({ size: 300 }));
    const page = await world.volunteer();
    for (let locks = 0; locks < times; locks++) {
      await world.clock.run(awake);
      page.isFrozen = true;
      await world.clock.run(away);
      page.thaw();
    }
    const count = ending => [...world.node.leases.values()].filter(lease => lease.ending === ending).length;
    assert.ok(count("expired") >= 3 && count("done") > count("expired"), `${count("expired")} expired, ${count("done")} done`);
  });
}

test("a tab without work moves less than 5 MB an hour, and begins new work within two seconds", async () => {
  const { world } = await idleTab();
  await world.clock.run(3595);
  assert.ok(world.bytes < 5e6, `${world.bytes} bytes`);
  for (const service of [followers, verdicts, verdicts, followings]) {
    const granted = world.node.leases.size;
    world.add(service, 1, 1);
    assert.ok(await world.clock.run(2.2, () => world.node.leases.size > granted), service);
    await world.clock.run(1.3);
  }
});

for (const isVisible of [true, false]) {
  test(`a tab ${isVisible ? "in front" : "in the background"} finishes the work of a closed campaign, thanks her and stops asking`, async () => {
    const world = new World();
    world.add(verdicts, 6000, 180);
    const page = await world.volunteer();
    [page.isVisible, world.node.isPublic] = [isVisible, false];
    await world.finishWithin(55);
    await world.clock.run(40);
    assert.match(page.status.text, /campaign is over\. Thank you/);
    const sent = world.requests.length;
    await world.clock.run(3600);
    assert.equal(world.requests.length, sent);
  });
}

const throttle = fields => {
  const answer = problem(429, "rate-limited", { ...fields, retryAfterSeconds: 900 });
  return ({ method }) => (method === "POST" ? answer : undefined);
};
for (const [cause, fault] of [
  ["a content blocker", ({ to }) => (to === "bluesky" ? { status: 0 } : undefined)],
  ["a throttle", throttle({ detail: "Please wait.", throttled: true })],
]) {
  test(`a tab that ${cause} holds up learns that the campaign is over`, async () => {
    const world = new World();
    world.fault = fault;
    const page = await world.volunteer();
    await world.clock.run(100);
    assert.equal(page.status.state, "waiting");
    world.node.isPublic = false;
    await world.clock.run(35);
    assert.match(page.status.text, /campaign is over/);
    const sent = world.requests.length;
    await world.clock.run(600);
    assert.equal(world.requests.length, sent);
  });
}

test("a short failure of Bluesky does not end a tab in a closed campaign that has work", async () => {
  const world = new World();
  world.add(verdicts, 2000, 100);
  world.fault = ({ to, at }) => (to === "bluesky" && at > 0 && at < 6 ? { status: 502 } : undefined);
  const page = world.browser.open();
  await world.clock.run(4);
  page.start();
  await world.clock.run(0.5);
  world.node.isPublic = false;
  await world.finishWithin(30);
});

test("a tab at the limit of its capability does not take a closed campaign for finished", async () => {
  const { world } = await idleTab();
  world.node.emptyAnswers[verdicts] = { reason: "capability", retryAfterSeconds: 20, isClosed: true };
  world.add(verdicts, 25, 25);
  await world.clock.run(10);
  world.node.isPublic = false;
  await world.clock.run(100);
  world.node.emptyAnswers[verdicts] = {};
  await world.finishWithin(25);
});

for (const isPhone of [false, true]) {
  test(`when nothing is left, ${isPhone ? "a phone asks her to come back" : "a computer says that it goes on"}`, async () => {
    const world = new World();
    world.browser.isPhone = isPhone;
    const page = await world.volunteer();
    await world.clock.run(10);
    assert.match(page.status.text, isPhone ? /^No Bluesky accounts are left.*Come back/ : /^No Bluesky accounts are left.*goes on/);
  });
}

test("the long delays of other services do not keep it from the one that has a short delay", async () => {
  const { world } = await idleTab(50);
  world.node.emptyAnswers[verdicts] = { retryAfterSeconds: 1 };
  await world.clock.run(60);
  for (let job = 0; job < 4; job++) {
    world.add(verdicts, 25, 25);
    await world.finishWithin(3);
    await world.clock.run(7);
  }
  const forLists = world.leaseRequests.filter(({ json }) => json.service === followers);
  assert.ok(Math.min(...gaps(forLists)) >= 50);
});

for (const [reason, text] of [
  ["noWork", /^No accounts are free/],
  ["capability", /usersPerWindow/],
  ["network", /^Your network/],
]) {
  test(`it obeys the delay of a service whose work it cannot get: ${reason}`, async () => {
    const { world, page } = await idleTab();
    world.node.emptyAnswers[verdicts] = { reason, retryAfterSeconds: 20, isClosed: true };
    world.add(verdicts, 25, 25);
    await world.clock.run(100);
    assert.ok(Math.min(...gaps(world.leaseRequests.filter(({ at, json }) => at > 5 && json.service === verdicts))) >= 20);
    assert.match(page.status.text, text);
  });
}

test("it obeys the delay of an empty answer also while it holds a lease", async () => {
  const { world } = await idleTab(20);
  world.add(followings, 4, 4, () => ({ claimedSize: 40 }));
  await world.finishWithin(60);
  const afterGrant = world.leaseRequests.filter(({ json }) => json.service === followings).slice(2);
  assert.ok(afterGrant.length > 1 && Math.min(...gaps(afterGrant)) >= 20, `${gaps(afterGrant)}`);
});

test("it finds a service that is new, and leaves one that has got its own checker", async () => {
  const { world } = await idleTab();
  const crawl = { name: "crawl", platform: "bluesky", direction: "followings" };
  world.node.services = [...world.node.services, crawl];
  world.add("crawl", 4, 4);
  await world.finishWithin(4);

  crawl.ownChecker = true;
  world.fault = ({ path }) => (path.endsWith("/services") ? { status: 200, body: { items: world.node.services.slice(0, -1) } } : undefined);
  world.add("crawl", 40, 4);
  await world.clock.run(60);
  assert.equal(world.node.results.size, 4);
  assert.ok(world.node.leases.size <= 5 && world.node.heldBy().length === 0, `${world.node.leases.size} leases`);
});

for (const isReloaded of [false, true]) {
  test(`a tab with a lease in a lost shard goes on with the others${isReloaded ? ", also after a reload" : ""}`, async () => {
    const world = new World();
    world.add(followings, 40, 4);
    const page = await world.volunteer();
    await world.clock.run(5, () => world.node.leases.size > 0);
    world.node.lostShards.add(0);
    if (isReloaded) page.reload();
    await world.clock.run(60);
    // Three of the ten buckets are in that shard.
    assert.equal(world.node.results.size, 28);
  });
}

test("lists that wait for their second reading do not fill the cap", async () => {
  const world = new World();
  world.add(followings, 80, 4, position => ({ claimedSize: position % 4 === 0 ? 40 : 1 }));
  await world.volunteer();
  await world.finishWithin(90);
  const pages = world.to("bluesky").filter(({ query }) => query.has("actor"));
  const readings = [...world.accounts.keys()].map(name => pages.filter(({ query }) => query.get("actor") === `did:plc:${name}`));
  assert.ok(Math.max(...gaps(readings.map(([first]) => first))) < 5);
  const repeated = readings.filter(([, second]) => second);
  assert.equal(repeated.length, 20);
  assert.ok(repeated.every(([first, second]) => second.query.get("limit") !== first.query.get("limit") || second.at > first.at + 30));
});

test("it reads the figures as often as the tabs of the crowd's benchmark do", async () => {
  const imitation = readFileSync(new URL("../../Tools/Crowd/tabs.py", import.meta.url), "utf8");
  const [often, rarely, lively] = /^LIVELY_FIGURES_SECONDS.* = (.*)$/m.exec(imitation)[1].split(",").map(Number);
  const { world } = await idleTab();
  await world.clock.run(295);
  world.add(verdicts, 1, 1);
  await world.clock.run(300);
  const readings = world.requests.filter(({ path }) => path === "/volunteer/figures");
  const pauses = (from, until) => new Set(gaps(readings.filter(({ at }) => at >= from && at < until)).map(Math.floor));
  for (const start of [0, 300]) {
    assert.deepEqual(pauses(start, start + lively), new Set([often]));
    assert.deepEqual(pauses(start + lively, start + 300), new Set([rarely]));
  }
});

for (const step of ["find", "read"]) {
  test(`the text of an exception does not reach the console when it fails to ${step} one of several groups`, async context => {
    const { GroupReader, readPasted } = await script("group");
    context.mock.method(console, "warn", () => {});
    context.mock.method(GroupReader.prototype, "find", async address => ({ title: address, link: {}, address, method: address }));
    context.mock.method(GroupReader.prototype, step, () => Promise.reject(new TypeError("x is undefined")));
    const links = ["one", "two"].map(key => `https://bsky.app/profile/ann.example/lists/${key}`);
    const setting = { bluesky: "https://sky.example", signal: new AbortController().signal, say() {} };
    await assert.rejects(readPasted(links.join("\n"), setting), { message: /lists.one.*: That has not worked/ });
  });
}

test("figures that are rounded or old say so, with their age", async () => {
  const { caveat } = await script("figures");
  assert.match(caveat({ figures: { rounded: true }, ageSeconds: 250 }), /rounded, and 4 minutes old/);
  assert.match(caveat({ figures: { rounded: true }, ageSeconds: 3 }), /rounded, and less than a minute old/);
  assert.equal(caveat({ figures: {}, ageSeconds: 70 }), "These figures are 1 minute old.");
  assert.equal(caveat({ figures: {}, ageSeconds: 6 }), "");
});

// A browser can be made to lack a method, but not a part of the syntax.
test("the public pages have no regular expression that Safari 15.4 cannot read, and no static block", () => {
  for (const folder of ["Shared/", "Volunteer/"].map(name => new URL(name, assets))) {
    for (const name of readdirSync(folder)) assert.doesNotMatch(readFileSync(new URL(name, folder), "utf8"), /\(\?<[=!]|static \{/, name);
  }
});

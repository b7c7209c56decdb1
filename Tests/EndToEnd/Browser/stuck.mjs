// Nothing holds up the volunteer of a tab. It runs in virtual time, against stand-ins for the node and for Bluesky, so it
// needs no browser. Scripts/test-browser runs this.

import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { setImmediate as settle } from "node:timers/promises";

// Node.js takes the scripts for modules only beside such a file.
const folder = mkdtempSync(`${tmpdir()}/dmcheck-tab-`);
for (const part of ["Shared", "Volunteer"]) {
  cpSync(new URL(`../../../Sources/Server/Pages/Assets/${part}`, import.meta.url), folder, { recursive: true });
}
writeFileSync(`${folder}/package.json`, '{"type": "module"}');
const { Client } = await import(`${folder}/client.js`);
rmSync(folder, { recursive: true });

// Every sleeper listens for the stop.
setMaxListeners(0);

let now = 0;
const timers = new Set();
Date.now = () => 1000 * now;
globalThis.document = { body: { dataset: {} } };
globalThis.clearTimeout = timer => timers.delete(timer);
globalThis.setTimeout = (action, milliseconds) => {
  const timer = { action, at: now + Math.max(milliseconds, 1) / 1000 };
  timers.add(timer);
  return timer;
};
// Node.js 18 lacks it.
AbortSignal.any ??= signals => {
  const any = new AbortController();
  for (const signal of signals) signal.addEventListener("abort", () => any.abort(signal.reason));
  return any.signal;
};

const service = "followings-bluesky";

/** A node with leases of four lists, and a Bluesky on which everybody follows one account. */
class World {
  open = new Map();
  lost = new Set();
  done = 0;
  requestTimes = [];
  readings = new Map();
  statuses = [];
  empty = { reason: "noWork", retryAfterSeconds: 1 };
  claimedSize = () => 1;

  constructor(leases) {
    this.waiting = Array.from({ length: leases }, (_, number) => this.lease(number));
  }

  lease(number) {
    const users = [0, 1, 2, 3].map(place => ({ screenName: `u${4 * number + place}.example` }));
    const times = { grantedAt: new Date(0), deadline: new Date(60_000) };
    return { id: `lease${number}`, service, schema: "users", direction: "followings", maxConnections: 100, users, ...times };
  }

  bluesky({ searchParams: query }) {
    const profile = handle => ({ handle, did: `did:plc:${handle}`, followsCount: this.claimedSize(Number(/\d+/.exec(handle))) });
    if (query.has("actors")) return { profiles: query.getAll("actors").map(profile) };
    const actor = query.get("actor");
    this.readings.set(actor, [...(this.readings.get(actor) ?? []), { at: now, limit: query.get("limit") }]);
    return { follows: [profile("star.example")] };
  }

  grant() {
    this.requestTimes.push(now);
    const counts = { cap: 4, outstanding: this.open.size };
    if (this.open.size === counts.cap) return { ...counts, leases: [], reason: "cap", retryAfterSeconds: 5 };
    const lease = this.waiting.shift();
    if (!lease) return { ...counts, leases: [], ...this.empty };
    this.open.set(lease.id, { lease, left: lease.users.length });
    return { ...counts, leases: [lease] };
  }

  report(id, { results }) {
    const complete = results.filter(row => row.complete).length;
    this.done += complete;
    this.open.get(id).left -= complete;
    if (this.open.get(id).left === 0) this.open.delete(id);
    return { accepted: results.length, replayed: 0, state: this.open.has(id) ? "open" : "done" };
  }

  /** Returns nothing if the call needs a lost shard. */
  node(method, path, body) {
    const [kind, id, action] = path.split("/").slice(2);
    if (kind === "clients") return { items: [{ name: service, platform: "bluesky", direction: "followings" }] };
    if (!id && method === "POST") return this.grant();
    if (id ? this.lost.has(id) : [...this.open.keys()].some(held => this.lost.has(held))) return undefined;
    if (!id) return { items: [...this.open.values()].map(({ lease }) => lease) };
    return action === "results" ? this.report(id, JSON.parse(body)) : {};
  }

  async fetch(address, { method, body }) {
    const url = new URL(address, "http://node.example");
    const answer = url.host === "sky.example" ? this.bluesky(url) : this.node(method, url.pathname, body);
    await new Promise(resolve => setTimeout(resolve, answer ? 50 : 8000));
    return { status: answer ? 200 : 503, headers: new Headers(), json: async () => answer ?? { retryAfterSeconds: 1 } };
  }

  /** Lets a new tab work for so many seconds. */
  async run(seconds) {
    globalThis.fetch = (address, options) => this.fetch(address, options);
    const page = { onRegistered() {}, onResults() {}, onStatus: (state, text) => this.statuses.push(text ?? state) };
    const client = new Client({ id: "1", secret: "s", name: "ann" }, "http://sky.example", page);
    const running = client.run();
    for (const end = now + seconds; now < end; ) {
      await settle();
      const next = [...timers].reduce((first, timer) => (timer.at < first.at ? timer : first));
      timers.delete(next);
      now = next.at;
      next.action();
    }
    await settle();
    client.stop();
    for (const timer of timers) timer.action();
    timers.clear();
    await running;
  }
}

const gaps = times => times.slice(1).map((time, place) => time - times[place]);

for (const isReloaded of [false, true]) {
  console.log(`a tab with a lease in a lost shard goes on with the others${isReloaded ? ", also after a reload" : ""}`);
  const world = new World(10);
  world.lost.add("lease0");
  if (isReloaded) world.grant();
  await world.run(60);
  assert.equal(world.done, 36);
}

{
  console.log("lists that wait for their second reading do not fill the cap");
  const world = new World(20);
  world.claimedSize = number => (number % 4 === 0 ? 40 : 1);
  await world.run(90);
  assert.equal(world.done, 80);
  const readings = [...world.readings.values()];
  assert.ok(Math.max(...gaps(readings.map(([first]) => first.at))) < 5);
  const repeated = readings.filter(([, second]) => second);
  assert.equal(repeated.length, 20);
  assert.ok(repeated.every(([first, second]) => second.limit !== first.limit || second.at > first.at + 30));
}

{
  console.log("a tab obeys the pause of an empty answer, also while it holds a lease");
  const world = new World(1);
  world.claimedSize = () => 40;
  world.empty.retryAfterSeconds = 20;
  await world.run(90);
  const pauses = gaps(world.requestTimes.slice(1));
  assert.equal(pauses.length, 4);
  assert.ok(Math.min(...pauses) >= 20);
}

for (const reason of ["noWork", "network"]) {
  console.log(`an idle tab names its network only for that reason: ${reason}`);
  const world = new World(0);
  world.empty = { reason, retryAfterSeconds: 30 };
  await world.run(5);
  assert.match(world.statuses.at(-1), reason === "network" ? /Your network/ : /^idle$/);
}
console.log("passed");

// One seed's story: a lone volunteer, a few jobs, and faults at random. It checks that a tab is as good a volunteer as `work` (I27).

import assert from "node:assert/strict";
import { storageSeconds } from "./browser.mjs";
import { followers, followings, problem, verdicts } from "./node.mjs";
import { World } from "./world.mjs";

// A tab with a lease sends something this often, once the faults have had their time.
const idleSeconds = 4;
// After a failure, a call that a lease waits for is repeated within this time.
const repetitionSeconds = 5;
// The time limit of a request, and also the longest pause after a call that no lease waits for.
const requestSeconds = 31;
// The pause after a few answers of 429 that name none.
const longestRefusalSeconds = 40;
// A lease expires only if its tab was kept from renewing it for a good part of its 90 seconds.
const harmlessSeconds = 30;

const proxyAnswers = [{ status: 404 }, { status: 502 }, { status: 200 }, { status: 403, body: { message: "Forbidden" } }, { status: 0 }];
const lostAnswers = [problem(504, "timeout", { outcome: "unknown" }), { status: 504 }, { status: 0 }, { status: 0, seconds: 100 }];
const blueskyErrors = [{ status: 0 }, { status: 500, body: { error: "InternalServerError" } }, { status: 502 }, { status: 200, body: {} }];

export class Scenario {
  /** Until when a tab may rest with a lease. */
  restExcusedUntil = 0;
  /** Until when a lease may expire. */
  expiryExcusedUntil = 0;
  /** The reloads and starts so far. Each begins with the accounts that the node has no result for. */
  starts = 0;
  /** The clients whose tab was closed. Only they may give a lease back. */
  closed = new Set();
  /** When the last fault ends, and the last job has come. */
  end = 0;
  story = [];
  #faults = new Set();
  #lookUps = new Set();
  #blueskyPauses = [];

  constructor(seed) {
    this.world = new World(seed);
    [this.clock, this.dice, this.node] = [this.world.clock, this.world.dice, this.world.node];
    this.world.fault = request => [...this.#faults].map(fault => fault(request)).find(Boolean);
    this.world.onRead = (request, answer) => this.#noteRead(request, answer);
    this.node.onExpiry = ({ id }) => assert.ok(this.clock.now < this.expiryExcusedUntil, `${id} has expired at ${this.clock.now} s`);
    this.clock.every(1, () => this.#checkNoLeaseLiesIdle());
  }

  /** Returns a fingerprint of the run. */
  async run() {
    const { world, dice } = this;
    world.latency = { node: dice.pick([0.005, 0.05, 0.3]), bluesky: dice.pick([0.02, 0.2, 0.8]) };
    // In a crowd, the node sends a client away for long.
    for (const service of [verdicts, followings, followers])
      this.node.emptyAnswers[service] = { retryAfterSeconds: dice.pick([1, 20, 50]) };
    this.page = await world.volunteer();

    // The faults of each job begin while the tab has its leases, or is about to take them.
    for (let job = 0; job < 3; job++) {
      this.#addJob();
      const asked = world.leaseRequests.length;
      if (dice.chance(0.7)) await this.clock.run(60, () => world.leaseRequests.length > asked && this.node.heldBy().length > 0);
      for (let count = dice.pick([1, 2, 3]); count > 0; count--) this.#later(dice.between(0, 3), () => this.#begin(dice.pick(faults)));
      await this.clock.run(dice.between(5, 40));
    }
    await this.clock.run(400, () => this.clock.now > this.end);
    await world.finishWithin(300);

    assert.ok(world.highestPace <= 5, `${world.highestPace} requests in a second`);
    for (const [from, until] of this.#blueskyPauses) {
      assert.ok(!world.to("bluesky").some(({ at }) => at > from && at < until), `a request in the pause from ${from} s`);
    }
    for (const { id, client, ending } of this.node.leases.values()) {
      assert.ok(ending !== "givenBack" || this.closed.has(client), `${id} was given back`);
    }
    for (const page of world.browser.pages) assert.equal(page.phase, "running", page.status.text);
    return world.requests.map(({ at, path }) => `${at} ${path}`).join();
  }

  #addJob() {
    const { dice } = this;
    const isGone = () => dice.chance(0.02);
    if (dice.chance(0.6)) return this.world.add(verdicts, dice.pick([1, 100, 500]), dice.pick([10, 60, 180]), () => ({ isGone: isGone() }));
    const describe = () => ({ size: dice.pick([0, 3, 3, 250]), isGone: isGone() });
    this.world.add(dice.pick([followings, followers]), dice.pick([1, 12]), dice.pick([1, 4, 12]), describe);
  }

  #begin(fault) {
    this.story.push(`${fault.name} at ${this.clock.now.toFixed(1)} s`);
    fault(this);
  }

  #later(seconds, action) {
    this.end = Math.max(this.end, this.clock.now + seconds);
    this.clock.after(seconds, action);
  }

  /** Calls `end` after `seconds`. Until then and a little longer, the tab may be unable to work. */
  disturb(seconds, end) {
    this.excuseRest(seconds + repetitionSeconds);
    // Disturbances in a row add up.
    this.disturbedSince = this.clock.now < this.disturbedUntil + harmlessSeconds ? this.disturbedSince : this.clock.now;
    this.disturbedUntil = Math.max(this.disturbedUntil ?? 0, this.clock.now + seconds);
    if (this.disturbedUntil - this.disturbedSince > harmlessSeconds) this.excuseExpiry(seconds);
    this.#later(seconds, end);
  }

  excuseRest(seconds) {
    this.restExcusedUntil = Math.max(this.restExcusedUntil, this.clock.now + seconds);
  }

  excuseExpiry(seconds) {
    this.expiryExcusedUntil = Math.max(this.expiryExcusedUntil, this.clock.now + seconds + 100);
  }

  /** For so many seconds, `fault` may replace the answers of "node" or "bluesky". */
  replaceAnswers(target, seconds, fault) {
    const forTarget = request => (request.to === target ? fault(request) : undefined);
    this.#faults.add(forTarget);
    this.#later(seconds, () => this.#faults.delete(forTarget));
  }

  /** A page that has just begun may be repeating its registration, which has longer pauses. */
  noteNewClient() {
    this.starts++;
    this.excuseRest(this.clock.now < this.restExcusedUntil || this.#faults.size > 0 ? this.end - this.clock.now + 2 * requestSeconds : 2);
  }

  #checkNoLeaseLiesIdle() {
    const { now } = this.clock;
    for (const page of this.world.browser.pages) {
      const since = Math.min(...this.node.heldBy(page.client).map(lease => lease.grantedAt));
      const isWork = request => request.page === page && (request.to === "bluesky" || request.path.endsWith("/results"));
      if (!page.client || page.phase === "stopped" || now - Math.max(since, this.restExcusedUntil) < idleSeconds) continue;
      const rest = now - (this.world.requests.findLast(isWork)?.at ?? 0);
      assert.ok(rest < idleSeconds, `at ${now} s, a tab with a lease has rested for ${rest} s. It says: ${page.status.text}`);
    }
  }

  #noteRead({ page }, { status, headers, body }) {
    const { now } = this.clock;
    if (status === 429) this.excuseRest(Math.max(Number(headers?.["retry-after"] ?? 0), longestRefusalSeconds) + repetitionSeconds);
    if (status === 429 && headers) this.#blueskyPauses.push([now + storageSeconds, now + Number(headers["retry-after"]) - 0.01]);
    for (const { handle } of body?.profiles ?? []) this.#checkNothingWasDropped(page, handle);
  }

  /** An account that is looked up twice for one lease has lost its first result. */
  #checkNothingWasDropped(page, name) {
    const leases = [...this.node.leases.values()].filter(({ client, bucket }) => client === page.client && bucket.waiting.has(name));
    // With an earlier lease, it is not known which of the two the look-up is for.
    if (leases.length !== 1) return;
    const lookUp = `${name} for ${leases[0].id}, after ${this.starts} starts`;
    // The scripts would catch an exception here.
    if (this.#lookUps.has(lookUp)) this.clock.after(0, () => assert.fail(`a second look-up of ${lookUp}`));
    this.#lookUps.add(lookUp);
  }
}

/** Each begins one fault. */
const faults = [
  function loseAnswers(scenario) {
    const { dice } = scenario;
    const answer = { ...dice.pick(lostAnswers), isApplied: true };
    const isAffected = dice.pick([() => dice.chance(0.3), ({ path }) => path === "/v1/leases" && dice.chance(0.6)]);
    scenario.replaceAnswers("node", dice.between(1, 20), request => {
      if (!isAffected(request)) return undefined;
      scenario.disturb(answer.seconds ? requestSeconds : 0, () => {});
      return answer;
    });
  },

  function restartNode(scenario) {
    const [answer, seconds] = [scenario.dice.pick(proxyAnswers), scenario.dice.pick([2, 15, 60])];
    scenario.replaceAnswers("node", seconds, () => answer);
    scenario.disturb(seconds, () => {});
  },

  function loseShard(scenario) {
    const shard = scenario.dice.pick([0, 1, 2, 3]);
    scenario.node.lostShards.add(shard);
    // A call that has reached the lost shard is refused only after some seconds.
    scenario.disturb(scenario.dice.pick([5, 60]), () => {
      scenario.node.lostShards.delete(shard);
      scenario.excuseRest(8 + repetitionSeconds);
    });
  },

  function freeze(scenario) {
    const page = scenario.dice.pick(scenario.world.browser.pages);
    page.isFrozen = true;
    scenario.disturb(scenario.dice.pick([1, 20, 150]), () => page.thaw());
  },

  function reload(scenario) {
    if (scenario.page.isFrozen || scenario.page.phase !== "running") return;
    scenario.page = scenario.page.reload();
    scenario.noteNewClient();
  },

  function stopAndStart(scenario) {
    const { page, dice } = scenario;
    if (page.isFrozen || page.phase !== "running") return;
    page.tab.stop();
    if (dice.chance(0.5)) page.tab.stop();
    scenario.disturb(dice.pick([0.5, 10, 150]), () =>
      page.deliver(() => {
        page.start();
        scenario.noteNewClient();
      }),
    );
  },

  function openSecondTab(scenario) {
    const page = scenario.world.browser.open();
    page.start();
    if (scenario.dice.chance(0.5)) return;
    // Closing gives the leases back, unless a fault loses those requests.
    scenario.disturb(scenario.dice.between(1, 10), () =>
      page.deliver(() => {
        scenario.closed.add(page.client);
        page.close();
        scenario.excuseExpiry(0);
      }),
    );
  },

  function failAtBluesky(scenario) {
    const [answer, seconds] = [scenario.dice.pick(blueskyErrors), scenario.dice.pick([1, 10, 200])];
    scenario.replaceAnswers("bluesky", seconds, () => answer);
    // The pauses double, up to 15 seconds.
    scenario.disturb(seconds + Math.min(seconds, 15), () => {});
    // After two minutes the tab abandons a lease, and it begins anew if it finds the lease again.
    if (seconds > 120) scenario.clock.after(seconds, () => scenario.starts++);
  },

  function limitRate(scenario) {
    const seconds = scenario.dice.pick([3, 100]);
    const headers = scenario.dice.chance(0.5) ? { "retry-after": String(seconds) } : undefined;
    scenario.replaceAnswers("bluesky", 2, () => ({ status: 429, headers }));
  },
];

// A model of the cluster, as a volunteer sees it. "A client's calls" in the manual's page API has its rules.

export const [verdicts, followings, followers] = ["dmcheck-bluesky", "followings-bluesky", "followers-bluesky"];
const cap = 4;
const [leaseSeconds, graceSeconds, coolDownSeconds] = [60, 30, 3600];
// A client's home shard hears a little later that a lease has ended.
const settlementSeconds = 0.2;

export const problem = (status, slug, more = {}) => ({ status, body: { type: `urn:dmcheck:problem:${slug}`, detail: slug, ...more } });
const lostShard = { ...problem(503, "unavailable", { outcome: "notApplied", retryAfterSeconds: 1 }), seconds: 8 };
const ok = body => ({ status: body ? 200 : 204, body });

export class Node {
  services = [
    { name: "dmcheck", platform: "x" },
    { name: verdicts, platform: "bluesky" },
    { name: followings, platform: "bluesky", direction: "followings" },
    { name: followers, platform: "bluesky", direction: "followers" },
  ];
  /** What an empty answer has for each service, besides the usual. */
  emptyAnswers = {};
  isPublic = true;
  lostShards = new Set();
  buckets = [];
  /** All that were ever granted. */
  leases = new Map();
  /** By name: the verdict, or the names in the list. */
  results = new Map();
  onExpiry = () => {};
  #clock;
  #registered = new Set();
  #parts = new Map();

  constructor(clock) {
    this.#clock = clock;
    clock.every(1, () => this.#expire());
  }

  add(service, names, bucketSize) {
    for (let start = 0; start < names.length; start += bucketSize) {
      const waiting = new Set(names.slice(start, start + bucketSize));
      this.buckets.push({ service, waiting, shard: this.buckets.length % 4, coolDowns: new Map() });
    }
  }

  get isDone() {
    return this.buckets.every(({ waiting }) => waiting.size === 0);
  }

  heldBy(client) {
    return this.buckets.flatMap(({ lease }) => (lease && (!client || lease.client === client) ? lease : []));
  }

  answer(method, path, headers, json) {
    if (path === "/volunteer/figures") return this.isPublic ? ok(this.#figures()) : problem(404, "not-found");
    const [kind, id, action] = path.split("/").slice(2);
    if (method === "PUT") return ok({ count: this.#registered.add(id).size });
    const client = /\d+/.exec(headers.Authorization)[0];
    if (!this.#registered.has(client)) return problem(401, "unauthenticated");

    if (kind === "clients") return method === "DELETE" ? this.#unregister(client) : ok({ items: this.services });
    if (!id) return method === "POST" ? this.#grant(client, json) : this.#list(client);
    const lease = this.leases.get(id);
    if (this.lostShards.has(lease.bucket.shard)) return lostShard;
    if (action === "results") return this.#report(lease, json.results);
    if (method === "DELETE" && lease.ending === "givenBack") return ok();
    if (lease.ending) return problem(410, "lease-gone");
    if (method === "DELETE") return ok(this.#end(lease, "givenBack"));
    lease.deadline = this.#clock.now + leaseSeconds;
    return ok({});
  }

  #time(seconds) {
    return new Date(this.#clock.date.getTime() + 1000 * (seconds - this.#clock.now)).toISOString();
  }

  /** As large as they get: with a whole curve, and a hundred volunteers. */
  #figures() {
    const at = this.#clock.date.toISOString();
    const curve = Array(61).fill({ at, results: 1_000_000 });
    const volunteers = Array(100).fill({ name: "somebody.bsky.social", results: 10_000, active: false });
    return { at, remainingForBrowsers: this.isDone ? 0 : 1, curve, volunteers };
  }

  #isFree(bucket) {
    return bucket.waiting.size > 0 && !bucket.lease && !this.lostShards.has(bucket.shard);
  }

  #grant(client, { service, maxUsers }) {
    const { now } = this.#clock;
    const isCounted = lease =>
      lease.client === client && lease.bucket.service === service && (!lease.ending || now < lease.endedAt + settlementSeconds);
    const counts = { cap, outstanding: [...this.leases.values()].filter(isCounted).length };
    const free = this.buckets.filter(bucket => this.#isFree(bucket));
    const own = free.filter(bucket => bucket.service === service);
    const bucket = own.find(({ coolDowns }) => !(coolDowns.get(client) > now));
    const { isClosed, ...special } = this.emptyAnswers[service] ?? {};
    const isAtCap = this.heldBy(client).filter(lease => lease.bucket.service === service).length >= cap;

    if (bucket && !isAtCap && !isClosed) {
      const rest = [...bucket.waiting].slice(maxUsers ?? Infinity);
      for (const name of rest) bucket.waiting.delete(name);
      this.add(service, rest, Infinity);
      bucket.lease = { id: `lease${this.leases.size}`, client, bucket, grantedAt: now, deadline: now + leaseSeconds, reported: new Set() };
      this.leases.set(bucket.lease.id, bucket.lease);
      return ok({ ...counts, leases: [this.#shown(bucket.lease)] });
    }
    const servicesWithWork = [...new Set(free.map(other => other.service))].filter(other => other !== service);
    const coolDownUntil = own.length > 0 && !bucket ? this.#time(own[0].coolDowns.get(client)) : undefined;
    const why = isAtCap ? { reason: "cap", retryAfterSeconds: 5 } : { reason: "noWork", retryAfterSeconds: 1, ...special };
    return ok({ ...counts, leases: [], servicesWithWork, coolDownUntil, ...why });
  }

  #shown({ id, bucket, grantedAt, deadline }) {
    const { name, direction, ownChecker } = this.services.find(service => service.name === bucket.service);
    const users = [...bucket.waiting].map(screenName => ({ screenName, nextPart: this.#parts.get(screenName)?.length }));
    const kind = direction ? { schema: "users", direction, maxConnections: 1000 } : { schema: "verdict" };
    return { id, service: name, users, ownChecker, grantedAt: this.#time(grantedAt), deadline: this.#time(deadline), ...kind };
  }

  #list(client) {
    const held = this.heldBy(client);
    return held.some(({ bucket }) => this.lostShards.has(bucket.shard)) ? lostShard : ok({ items: held.map(lease => this.#shown(lease)) });
  }

  #report(lease, rows) {
    if (lease.ending && lease.ending !== "done") return problem(410, "lease-gone");
    const receipt = { accepted: 0, replayed: 0 };
    for (const { screenName, verdict, outcome, related, part, complete } of rows) {
      const parts = this.#parts.get(screenName) ?? [];
      if (lease.reported.has(screenName) || part < parts.length) {
        receipt.replayed++;
        continue;
      }
      if (part > parts.length) continue;
      receipt.accepted++;
      if (related) this.#parts.set(screenName, [...parts, related.map(entry => entry.screenName)]);
      if (complete === false) continue;
      this.results.set(screenName, verdict ?? outcome ?? [...new Set(this.#parts.get(screenName).flat())].sort());
      lease.reported.add(screenName);
      lease.bucket.waiting.delete(screenName);
    }
    if (!lease.ending && lease.bucket.waiting.size === 0) this.#end(lease, "done");
    return ok({ ...receipt, state: lease.ending ?? "open" });
  }

  #unregister(client) {
    for (const lease of this.heldBy(client)) this.#end(lease, "givenBack");
    this.#registered.delete(client);
    return ok();
  }

  #end(lease, ending) {
    Object.assign(lease, { ending, endedAt: this.#clock.now });
    lease.bucket.lease = undefined;
    for (const name of lease.bucket.waiting) this.#parts.delete(name);
    if (ending === "givenBack") lease.bucket.coolDowns.set(lease.client, this.#clock.now + coolDownSeconds);
  }

  #expire() {
    for (const lease of this.heldBy()) {
      // A shard that comes back gives its clients time to reach it.
      if (this.lostShards.has(lease.bucket.shard)) lease.deadline = Math.max(lease.deadline, this.#clock.now);
      if (this.#clock.now < lease.deadline + graceSeconds) continue;
      this.#end(lease, "expired");
      this.onExpiry(lease);
    }
  }
}

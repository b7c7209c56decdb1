// A browser, the cluster and Bluesky, with the network between them. The world records what a test wants to check.

import assert from "node:assert/strict";
import { Browser, blueskyBase } from "./browser.mjs";
import { Node, verdicts } from "./node.mjs";
import { Clock, Dice } from "./time.mjs";

// The headers of a request and of its answer, with TLS and TCP. Chromium's are about 650 and 350 bytes.
const overheadBytes = 1300;
const profileOf = ({ name, allowIncoming, claimedSize }) => {
  const counts = { followsCount: claimedSize, followersCount: claimedSize };
  return { handle: name, did: `did:plc:${name}`, associated: { chat: { allowIncoming } }, ...counts };
};

export class World {
  clock = new Clock();
  node = new Node(this.clock);
  /** By name, each with the result that the node must get. */
  accounts = new Map();
  /** All requests, each as `{at, page, to, method, path, query, json}`. `to` is "node" or "bluesky". */
  requests = [];
  bytes = 0;
  /** The time that a request takes in one direction. */
  latency = { node: 0.025, bluesky: 0.1 };
  /**
   * May return another answer for a request, as `{status, body, headers, seconds}`. The status 0 is a broken connection.
   * With `isApplied`, the request has its effect, and only its answer is replaced.
   */
  fault = () => undefined;
  /** Is called when a page has read an answer. */
  onRead = () => {};

  constructor(seed = 1) {
    this.dice = new Dice(seed);
    this.browser = new Browser(this.clock, this.dice, this);
  }

  /** Adds accounts to Bluesky and to a service. `describe` gives the special properties of each, by its position. */
  add(service, count, bucketSize, describe = () => ({})) {
    const names = Array.from({ length: count }, (_, position) => {
      const name = `u${this.accounts.size}.example`;
      const { size = 1, ...special } = describe(position);
      const list = Array.from({ length: size }, (_, number) => `f${number}.example`).sort();
      const allowIncoming = position % 3 === 0 ? "all" : "none";
      const verdict = allowIncoming === "all" ? "dm" : "non_dm";
      const result = service === verdicts ? verdict : list;
      this.accounts.set(name, {
        name,
        list,
        allowIncoming,
        claimedSize: size,
        ...special,
        result: special.isGone ? "nonexistent" : result,
      });
      return name;
    });
    this.node.add(service, names, bucketSize);
  }

  /** Opens a tab, and presses Start. */
  async volunteer() {
    const page = this.browser.open();
    page.start();
    await this.clock.run(0);
    return page;
  }

  /** Runs until every account has a result, which must be the right one. */
  async finishWithin(seconds) {
    const isDone = await this.clock.run(seconds, () => this.node.results.size === this.accounts.size);
    const said = this.browser.pages.map(page => page.status.text);
    assert.ok(isDone, `${this.accounts.size - this.node.results.size} accounts wait after ${seconds} s; the tabs say: ${said}`);
    for (const { name, result } of this.accounts.values()) assert.deepEqual(this.node.results.get(name), result, name);
  }

  to(target) {
    return this.requests.filter(({ to }) => to === target);
  }

  get leaseRequests() {
    return this.requests.filter(({ method, path }) => method === "POST" && path === "/v1/leases");
  }

  /** The most requests that Bluesky was sent within one second. A page that goes away cannot keep its lock after its last one. */
  get highestPace() {
    const requests = this.to("bluesky");
    const last = new Set(new Map(requests.map(request => [request.page, request])).values());
    const times = requests.filter(request => !(request.page.isGone && last.has(request))).map(({ at }) => at);
    return Math.max(0, ...times.map((at, first) => times.slice(first, first + 20).filter(later => later < at + 0.99).length));
  }

  send(page, address, { method = "GET", headers, body, signal }, onAnswer, onFailure) {
    const { pathname: path, searchParams: query, origin } = new URL(address, "https://node.example");
    const to = origin === blueskyBase ? "bluesky" : "node";
    const request = { at: this.clock.now, page, to, method, path, query, json: body && JSON.parse(body) };
    this.requests.push(request);

    const delay = () => this.latency[to] * this.dice.between(0.5, 1.5);
    this.clock.after(delay(), () => {
      const real = () => (to === "node" ? this.node.answer(method, path, headers, request.json) : this.#bluesky(path, query));
      const answer = this.fault(request) ?? real();
      if (answer.isApplied) real();
      const text = JSON.stringify(answer.body) ?? "";
      this.bytes += overheadBytes + address.length + (body?.length ?? 0) + text.length;

      const json = async () => {
        this.onRead(request, signal.aborted ? { ...answer, body: undefined } : answer);
        signal.throwIfAborted();
        return JSON.parse(text);
      };
      const response = { status: answer.status, headers: new Map(Object.entries(answer.headers ?? {})), json };
      this.clock.after(delay() + (answer.seconds ?? 0), () =>
        answer.status ? onAnswer?.(response) : onFailure?.(new TypeError("no answer")),
      );
    });
  }

  #bluesky(path, query) {
    const find = actor => this.accounts.get(actor.replace("did:plc:", ""));
    if (path.endsWith("getProfiles")) {
      const accounts = query.getAll("actors").flatMap(actor => find(actor) ?? []);
      return { status: 200, body: { profiles: accounts.filter(({ isGone }) => !isGone).map(profileOf) } };
    }
    const { isGone, list } = find(query.get("actor"));
    if (isGone) return { status: 400, body: { error: "InvalidRequest", message: "Profile not found" } };
    const start = Number(query.get("cursor"));
    const end = start + Number(query.get("limit"));
    const page = list.slice(start, end).map(name => ({ handle: name, did: `did:plc:${name}` }));
    return {
      status: 200,
      body: { [path.endsWith("getFollows") ? "follows" : "followers"]: page, cursor: end < list.length ? `${end}` : undefined },
    };
  }
}

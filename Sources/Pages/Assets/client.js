// A dmcheck client: registers, takes one lease at a time, checks its users and reports.

import { Bluesky, usersPerRequest } from "./bluesky.js";
import { fetchJSON, sleep } from "./common.js";
import { readList } from "./lists.js";

const isForBrowsers = ({ name, platform, direction }) => name === "dmcheck-bluesky" || platform === "bluesky" && direction;
// What five full requests a second can check.
const capability = { usersPerWindow: 37500, windowSeconds: 300, maxBuckets: 1 };

/** Returns a random client id (at most 19 digits) and secret. */
export function newCredential() {
  const [id, ...secret] = crypto.getRandomValues(new BigUint64Array(5));
  return { id: String((id >> 2n) + 1n), secret: secret.map(part => part.toString(16).padStart(16, "0")).join("") };
}

/** An answer of the node that repeating the call would not change. */
class Refusal extends Error {
  constructor(status, problem) {
    super(`The server refused: ${problem?.detail ?? `status ${status}`}`);
    this.slug = problem?.type?.split(":").pop();
  }
}

/** One run, from Start until Stop. */
export class Client {
  #abort = new AbortController();
  #lease = null;
  #isLeasing = false;
  #turn = 0;

  /** `identity` is `{id, secret, name, displayName, invite}`. `page` has `onRegistered`, `onStatus` and `onResults`. */
  constructor(identity, blueskyBase, page) {
    this.identity = identity;
    this.page = page;
    this.headers = { Authorization: `Bearer ${identity.id}.${identity.secret}` };
    this.bluesky = new Bluesky(blueskyBase, this.#abort.signal, page.onStatus);
  }

  /** Works until `stop` is called. Rejects if it cannot go on. */
  async run() {
    try {
      await this.#registerAndWork().catch(error => {
        // The `stop` of the previous run may have reached the node after this registration.
        if (error.slug !== "unauthenticated") throw error;
        return this.#registerAndWork();
      });
    } catch (error) {
      if (!this.#abort.signal.aborted) throw error;
    }
  }

  /** Ends the run and gives the lease back. The request outlives the tab. If it is lost, the lease expires. */
  stop() {
    this.#abort.abort();
    if (!this.#lease && !this.#isLeasing) return;
    // The id of a lease that is being granted is not known yet. Unregistering ends that lease too.
    const path = this.#lease ? `leases/${this.#lease.id}` : `clients/${this.identity.id}`;
    fetchJSON(`/v1/${path}`, { method: "DELETE", headers: this.headers, keepalive: true });
  }

  async #registerAndWork() {
    const { id, secret, name, displayName, invite } = this.identity;
    const register = more => this.#call("PUT", `clients/${id}`, { screenName: name, secret, capability, invite, ...more });
    await register({ capability: { ...capability, byID: true }, displayName }).catch(error => {
      // During an upgrade, an older node refuses these fields.
      if (error.slug !== "invalid-fields") throw error;
      return register();
    });
    await this.page.onRegistered();
    for (;;) {
      this.#lease = await this.#nextLease();
      await this.#finish(this.#lease);
      this.#lease = null;
    }
  }

  /** The services take turns. After a reload or a lost answer the client already holds a lease, so no key is needed. */
  async #nextLease() {
    for (;;) {
      const services = (await this.#call("GET", `clients/${this.identity.id}/services?limit=1000`)).items.filter(isForBrowsers);
      let seconds = 30;
      this.#isLeasing = true;
      let [lease] = (await this.#call("GET", "leases")).items;
      for (let left = services.length; !lease && left > 0; left--) {
        const answer = await this.#call("POST", "leases", { service: services[this.#turn++ % services.length].name });
        [lease] = answer.granted === 0 && answer.outstanding > 0 ? (await this.#call("GET", "leases")).items : answer.leases;
        seconds = Math.min(seconds, answer.retryAfterSeconds ?? 0);
      }
      this.#isLeasing = false;
      if (lease) return lease;
      this.page.onStatus("idle");
      await sleep(Math.max(seconds, 2), this.#abort.signal);
    }
  }

  /** Yields the rows of each report. */
  async* #results(lease) {
    const users = [...lease.users];
    while (users.length > 0) {
      if (lease.schema !== "users") yield await this.bluesky.check(users.splice(0, usersPerRequest));
      else for await (const row of readList(this.bluesky, users.shift(), lease)) yield [row];
    }
  }

  async #finish(lease) {
    const finished = new AbortController();
    // Renewing ends with the lease, or when the node refuses it. The next report shows whether the lease is gone.
    this.#keepRenewing(lease, finished.signal).catch(() => {});
    this.page.onStatus("working");
    try {
      for await (const results of this.#results(lease)) {
        if (results.length === 0) continue;
        // An older node rejects a row with a field that it does not know.
        if (!lease.takesFlags) for (const result of results) delete result.flags;
        if (!lease.takesIDs) for (const result of results) result.currentName = result.listSize = undefined;
        const receipt = await this.#call("POST", `leases/${lease.id}/results`, { results });
        if (results[0].complete !== false) this.page.onResults(results, receipt.accepted + receipt.replayed);
        if (receipt.state !== "open") return;
      }
      // Some users have no result, or the node rejected it. Another volunteer gets those users.
      await this.#call("DELETE", `leases/${lease.id}`);
    } catch (error) {
      if (error.slug !== "lease-gone") throw error;
    } finally {
      finished.abort();
    }
  }

  async #keepRenewing({ id, grantedAt, deadline }, signal) {
    // Only the node's times are compared: the clock of this machine may be wrong.
    const seconds = (Date.parse(deadline) - Date.parse(grantedAt)) / 1000;
    for (;;) {
      await sleep(Math.min(Math.max(seconds / 4, 1), 60), signal);
      await this.#call("POST", `leases/${id}/renew`);
    }
  }

  /** Returns the body of the answer. Repeats the call while the node is unreachable or busy. */
  async #call(method, path, json) {
    const { signal } = this.#abort;
    const headers = json ? { ...this.headers, "Content-Type": "application/json" } : this.headers;
    for (let failures = 0; ; failures++) {
      const { status, body } = await fetchJSON(`/v1/${path}`, { method, headers, signal, body: JSON.stringify(json) });
      if (status === 204 || status < 300 && body) return body;
      if (status >= 400 && status < 500 && status !== 408 && status !== 429) throw new Refusal(status, body);
      this.page.onStatus("waiting", "The server is busy or cannot be reached. This tab keeps trying.");
      await sleep(Math.max(body?.retryAfterSeconds ?? 0, Math.min(2 ** failures, 30)) + Math.random(), signal);
    }
  }
}

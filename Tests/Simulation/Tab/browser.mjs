// A model of a browser: tabs that share storage and locks, and that can be frozen, reloaded and closed.

import { script } from "./scripts.mjs";

const { Tab } = await script("tab");
export const blueskyBase = "https://sky.example";
// A change of the local storage reaches other tabs after this time.
export const storageSeconds = 0.3;

/** Web Locks. A page that is frozen keeps its locks, and is even granted more. */
class Locks {
  #holders = new Map();
  #queue = [];

  request(page, name, { signal, ifAvailable, steal }, use) {
    return new Promise((resolve, reject) => {
      const request = { page, name, use, resolve, reject };
      if (ifAvailable && this.#holders.has(name)) return resolve(use(null));
      if (steal) {
        const holder = this.#holders.get(name);
        holder?.page.deliver(() => holder.reject(new Error("stolen")));
        return this.#grant(request);
      }
      signal?.addEventListener("abort", () => {
        if (!this.#queue.includes(request)) return;
        this.#queue = this.#queue.filter(other => other !== request);
        reject(signal.reason);
      });
      this.#queue.push(request);
      this.#advance(name);
    });
  }

  forget(page) {
    this.#queue = this.#queue.filter(request => request.page !== page);
    for (const holder of [...this.#holders.values()]) if (holder.page === page) this.#release(holder);
  }

  #advance(name) {
    const place = this.#queue.findIndex(request => request.name === name);
    if (place >= 0 && !this.#holders.has(name)) this.#grant(...this.#queue.splice(place, 1));
  }

  #grant(request) {
    this.#holders.set(request.name, request);
    request.page.deliver(async () => {
      request.resolve(await request.use({}));
      this.#release(request);
    });
  }

  #release(request) {
    if (this.#holders.get(request.name) !== request) return;
    this.#holders.delete(request.name);
    this.#advance(request.name);
  }
}

/** One load of the page for volunteers. Its `host` is what the scripts know of the browser. */
class Page {
  isVisible = true;
  isFrozen = false;
  isGone = false;
  /** Every text of the status line, in its order. */
  statuses = [];
  #browser;
  #delayed = [];

  constructor(browser, local, session) {
    Object.assign(this, { local, session });
    this.#browser = browser;
    const { clock, dice, network } = browser;
    this.host = {
      now: () => clock.date.getTime(),
      uptime: () => clock.now,
      sleep: (seconds, signal) => this.#promise(signal, done => clock.after(seconds, done)),
      random: () => dice.next(),
      secretBytes: count => Uint8Array.from({ length: count }, () => 256 * dice.next()),
      fetch: (url, request) => this.#promise(request.signal, (done, fail) => network.send(this, url, request, done, fail)),
      sendLast: (url, request) => network.send(this, url, request),
      stored: (storage, key) => this.#stored(storage, key),
      locks: () => ({ request: (...parameters) => browser.locks.request(this, ...parameters) }),
      otherNodes: () => [],
    };
    const show = (phase, status, checked) => {
      Object.assign(this, { phase, status, checked });
      if (this.statuses.at(-1) !== status.text) this.statuses.push(status.text);
    };
    const view = { isPhone: browser.isPhone, isVisible: () => this.isVisible, show, showResults() {}, showFigures() {} };
    this.tab = new Tab(this.host, blueskyBase, view);
    this.opened = this.tab.open();
  }

  get client() {
    return JSON.parse(this.session.get("dmcheck.tab") ?? "{}").id;
  }

  /** Runs a timer, or passes an answer on, as soon as the page can. */
  deliver(action) {
    if (this.isFrozen) this.#delayed.push(action);
    else if (!this.isGone) action();
  }

  async start() {
    await this.opened;
    if (this.tab.phase !== "running" && !this.isGone) await this.tab.start("ann");
    return this;
  }

  thaw() {
    this.isFrozen = false;
    for (const action of this.#delayed.splice(0)) this.deliver(action);
  }

  /** Returns the new page. */
  reload() {
    this.#leave(false);
    return this.#browser.open(this.session);
  }

  close() {
    this.#leave(true);
  }

  #leave(isForGood) {
    this.tab.leave(isForGood);
    this.isGone = true;
    this.#browser.locks.forget(this);
  }

  /** `begin` gets the functions that settle the promise, and may return one that cancels its work. */
  #promise(signal, begin) {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.isGone) return;
      const abort = () => {
        cancel?.();
        reject(signal.reason);
      };
      const settle = outcome => value =>
        this.deliver(() => {
          signal?.removeEventListener("abort", abort);
          outcome(value);
        });
      const cancel = begin(settle(resolve), settle(reject));
      signal?.addEventListener("abort", abort);
    });
  }

  #stored(storage, key) {
    const values = storage === "localStorage" ? this.local : this.session;
    const set = value => {
      if (this.isGone) return;
      values.set(key, JSON.stringify(value));
      if (values === this.local) this.#browser.spread(this, key, values.get(key));
    };
    return { get: () => JSON.parse(values.get(key) ?? "null"), set };
  }
}

export class Browser {
  locks = new Locks();
  isPhone = false;
  #pages = [];
  #local = new Map();

  constructor(clock, dice, network) {
    Object.assign(this, { clock, dice, network });
  }

  get pages() {
    return this.#pages.filter(page => !page.isGone);
  }

  open(session = new Map()) {
    this.#pages.push(new Page(this, new Map(this.#local), session));
    return this.#pages.at(-1);
  }

  /** The last change wins in every tab. */
  spread(writer, key, text) {
    this.#local.set(key, text);
    const others = this.pages.filter(page => page !== writer);
    if (others.length === 0) return;
    this.clock.after(storageSeconds, () => {
      if (this.#local.get(key) === text) for (const page of others) page.local.set(key, text);
    });
  }
}

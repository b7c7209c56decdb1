// A volunteer's tab, without its elements: who she is, Start and Stop, a reload, and the end of the campaign.

import { isRefusal } from "./calls.js";
import { Client } from "./client.js";
import { Cluster } from "./cluster.js";
import { readFigures } from "./figures.js";
import { Identities } from "./identity.js";
import { errorNotice } from "./notices.js";

/**
 * @typedef {import("./identity.js").Identity} Identity
 * @typedef {"stopped" | "running" | "finishing"} Phase
 * @typedef {{ state: "stopped" | "working" | "waiting" | "done" | "failed", text: string }} Status
 * @typedef {object} View
 * @property {boolean} isPhone
 * @property {() => boolean} isVisible
 * @property {(phase: Phase, status: Status, checked: number) => void} show
 * @property {(results: import("./lease.js").Result[]) => void} showResults
 * @property {(reading: import("./figures.js").Reading) => void} showFigures
 */

// The figures take up to 10 kB. They are read often only while somebody may be looking at what her tab does.
const [livelyFiguresSeconds, quietFiguresSeconds] = [5, 30];
const livelySeconds = 60;
// After a reload, the previous page may hold the identity's lock for another moment.
const claimSeconds = 3;

/** @type {Record<string, Status>} */
const statuses = {
  new: { state: "stopped", text: "Nothing is checked until you start." },
  starting: { state: "working", text: "Starting…" },
  working: { state: "working", text: "Checking accounts. You can leave this tab in the background." },
  workingOnPhone: { state: "working", text: "Checking accounts. Keep this page in front: a phone pauses it in the background." },
  noneFree: { state: "waiting", text: "No accounts are free for this tab right now. It keeps asking." },
  noneLeft: { state: "done", text: "No Bluesky accounts are left to check. Thank you! This tab goes on if more are added." },
  // The page lets the screen lock now, which pauses the tab.
  noneLeftOnPhone: {
    state: "done",
    text: "No Bluesky accounts are left to check. Thank you! Your screen may lock now. Come back to this page to help with new ones.",
  },
  finishing: { state: "waiting", text: "Finishing the accounts that this tab has taken. Press “Stop now” if you do not want to wait." },
  stopped: { state: "stopped", text: "Stopped. Thank you for your help." },
  over: { state: "done", text: "This campaign is over. Thank you for your help! You can close this tab." },
};

/** @param {unknown} error @returns {string} */
function failureText(error) {
  if (isRefusal(error, "invalid-fields")) return "The name or the invite link is not valid. Please check both.";
  if (!isRefusal(error, "invite-required")) return errorNotice(error);
  return (
    "You need a valid invite link to take part. This one may have ended or be used up: tabs that work at the same time count " +
    "separately. Please ask the organisers."
  );
}

export class Tab {
  #host;
  #blueskyBase;
  #view;
  #cluster;
  #identities;
  #chosenName;
  // Session storage belongs to one tab, and survives a reload.
  #storage;
  /** @type {Partial<Identity> & { checked?: number, isRegistered?: boolean, isRunning?: boolean }} */
  #saved;
  /** @type {Phase} */
  #phase = "stopped";
  /** The last client. After "Stop now" it still has the leases that closing gives back. @type {Client | undefined} */
  #client;
  #status = statuses.new;
  #isIdle = false;
  /** @type {import("./figures.js").Figures | undefined} */
  #figures;
  #isWatching = false;
  #livelyUntil = 0;
  #figuresReadAt = -Infinity;
  #wasHeldUpAtLastReading = false;
  #isCampaignOver = false;

  /** @param {import("./host.js").Host} host @param {string} blueskyBase @param {View} view */
  constructor(host, blueskyBase, view) {
    this.#host = host;
    this.#blueskyBase = blueskyBase;
    this.#view = view;
    this.#cluster = new Cluster(host);
    this.#identities = new Identities(host, "dmcheck.identities");
    this.#chosenName = host.stored("localStorage", "dmcheck.name");
    this.#storage = host.stored("sessionStorage", "dmcheck.tab");
    this.#saved = this.#storage.get() ?? {};
  }

  /** @returns {Phase} */
  get phase() {
    return this.#phase;
  }

  /** The name that she has used before. @returns {string} */
  get name() {
    return this.#saved.displayName || (this.#saved.name ?? this.#chosenName.get() ?? "");
  }

  /** Takes an identity that the browser has, and goes on after a reload. @param {string} [invite] @returns {Promise<void>} */
  async open(invite) {
    // A duplicated tab copies the storage.
    const isOwn = this.#saved.id && (await this.#identities.claim(this.#saved.id, claimSeconds));
    if (!isOwn) {
      const free = await this.#identities.takeFree();
      this.#saved = { ...free, invite: this.#saved.invite, isRegistered: Boolean(free) };
    }
    this.noteInvite(invite);
    this.#watchFigures();
    this.resume();
  }

  /** @param {string} [invite] @returns {void} */
  noteInvite(invite) {
    this.#save({ invite: invite || this.#saved.invite });
  }

  /** @param {string} typedName @returns {Promise<void>} */
  async start(typedName) {
    const typed = typedName.trim().replace(/^@/, "");
    this.#chosenName.set(typed);
    if (!this.#saved.isRegistered) {
      const name = /^(\w{1,15}|[a-z0-9-]+(\.[a-z0-9-]+)+)$/i.test(typed) ? typed : "anonymous";
      if (!this.#saved.id || name !== this.#saved.name) this.#save({ ...(await this.#identities.create(name)), checked: 0 });
    }
    // The node binds a client to its screen name, so any other name is its display name.
    const shown = typed || "anonymous";
    this.#save({ displayName: shown === this.#saved.name ? "" : shown });
    this.#run();
  }

  /**
   * The first press lets the tab finish its leases, and the second ends that. Neither gives a lease back, because a cool-down
   * would keep her from its accounts if she starts again.
   * @returns {void}
   */
  stop() {
    if (this.#phase === "running") {
      this.#phase = "finishing";
      this.#save({ isRunning: false });
      this.#client?.finish();
    } else {
      this.#client?.stop();
    }
  }

  /** The page goes away. A reloaded one takes the leases over. @param {boolean} isForGood @returns {void} */
  leave(isForGood) {
    const client = this.#client;
    this.#client = undefined;
    if (isForGood) client?.giveBack();
    else client?.stop();
  }

  /** The page has been reloaded, or is back from the browser's cache. @returns {void} */
  resume() {
    if (this.#saved.isRunning) this.#run();
    else if (this.#phase !== "stopped") this.#end(statuses.stopped);
  }

  /** @returns {void} */
  #run() {
    this.#client?.stop();
    const client = new Client(this.#host, this.#cluster, this.#blueskyBase, /** @type {Identity} */ (this.#saved), {
      onRegistered: () => this.#save({ isRegistered: true }),
      onStatus: (state, notice) => this.#noteStatus(state, notice),
      onResults: (results, accepted) => {
        this.#livelyUntil = this.#host.uptime() + livelySeconds;
        this.#save({ checked: (this.#saved.checked ?? 0) + accepted });
        this.#view.showResults(results);
      },
    });
    [this.#client, this.#phase, this.#status, this.#isIdle] = [client, "running", statuses.starting, false];
    this.#save({ isRunning: true });
    this.#watchFigures();
    client.run().then(
      () => client === this.#client && this.#end(this.#isCampaignOver ? statuses.over : statuses.stopped),
      error => client === this.#client && this.#fail(error),
    );
  }

  /** @param {"working" | "waiting" | "idle"} state @param {string} [notice] @returns {void} */
  #noteStatus(state, notice = "") {
    this.#isIdle = state === "idle";
    if (state === "waiting") this.#status = { state, text: notice };
    else this.#status = this.#view.isPhone ? statuses.workingOnPhone : statuses.working;
    this.#show();
  }

  /** @param {Status} status @returns {void} */
  #end(status) {
    [this.#phase, this.#status, this.#isIdle] = ["stopped", status, false];
    this.#save({ isRunning: false });
  }

  /** @param {unknown} error @returns {void} */
  #fail(error) {
    this.leave(true);
    if (isRefusal(error, "identity-taken")) {
      this.#identities.forget(this.#saved.id ?? "");
      this.#save({ id: undefined, isRegistered: false });
    }
    this.#end({ state: "failed", text: failureText(error) });
  }

  /** Goes on until the campaign is over. A tab in the background learns of that too. @returns {Promise<void>} */
  async #watchFigures() {
    this.#livelyUntil = this.#host.uptime() + livelySeconds;
    if (this.#isWatching) return;
    [this.#isWatching, this.#isCampaignOver, this.#figuresReadAt] = [true, false, -Infinity];
    while (!this.#isCampaignOver) {
      if (this.#areFiguresDue) await this.#updateFigures();
      if (!this.#isCampaignOver) await this.#host.sleep(livelyFiguresSeconds);
    }
    this.#isWatching = false;
    if (this.#phase === "stopped") this.#end(statuses.over);
    else if (this.#phase === "running") this.stop();
  }

  /** @returns {boolean} */
  get #areFiguresDue() {
    const now = this.#host.uptime();
    const isLively = this.#view.isVisible() && now < this.#livelyUntil;
    const isWanted = this.#view.isVisible() || this.#phase === "running";
    return isLively || (isWanted && now >= this.#figuresReadAt + quietFiguresSeconds);
  }

  /** @returns {Promise<void>} */
  async #updateFigures() {
    this.#figuresReadAt = this.#host.uptime();
    const reading = await readFigures(this.#host, this.#cluster);
    this.#figures = reading.figures ?? this.#figures;
    this.#view.showFigures(reading);
    this.#show();

    // A closed campaign may still have work, so a failure of a moment must not end the tab.
    const isHeldUp = this.#client?.isHeldUp ?? false;
    const staysHeldUp = isHeldUp && this.#wasHeldUpAtLastReading;
    this.#wasHeldUpAtLastReading = isHeldUp;
    this.#isCampaignOver = reading.isClosed && (this.#isIdle || staysHeldUp || this.#phase === "stopped");
  }

  /** @param {object} changes @returns {void} */
  #save(changes) {
    this.#storage.set(Object.assign(this.#saved, changes));
    if (this.#saved.isRegistered) this.#identities.keep(/** @type {Identity} */ (this.#saved));
    this.#show();
  }

  /** @returns {void} */
  #show() {
    const noneLeft = this.#view.isPhone ? statuses.noneLeftOnPhone : statuses.noneLeft;
    const idle = this.#figures?.remainingForBrowsers === 0 ? noneLeft : statuses.noneFree;
    const running = this.#isIdle ? idle : this.#status;
    this.#view.show(this.#phase, this.#phase === "finishing" ? statuses.finishing : running, this.#saved.checked ?? 0);
  }
}

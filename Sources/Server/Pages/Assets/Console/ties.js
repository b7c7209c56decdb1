// Looks senders up, and reads the follows and blocks between them and other accounts. `BlueskyTies.swift` does the same.

import { isDID, usersPerRequest } from "./bluesky.js";

/**
 * @typedef {import("./bluesky.js").Bluesky} Bluesky
 * @typedef {{ senders: string[], accounts: string[], unknownSettings: string[], freshSince?: string }} TieLease
 * @typedef {{ accountID: string, follows: number[], followedBy: number[], blocked: number[], acceptsFollowed?: boolean }} Ties
 * @typedef {{ state: string, accountID?: string, currentName?: string }} Sender
 * @typedef {{ screenName: string, verdict: string, flags?: string[], accountID?: string, currentName?: string }} Result
 * @typedef {{ follows: boolean, followedBy: boolean, blocked: boolean }} Tie Told from the side of the account, not of the sender.
 * @typedef {Record<string, string | undefined>} Relationship An entry of `getRelationships`, told from the side of the sender.
 */

const tiesPerRequest = 30;
// After this time, a batch that fails is not split any further, so that its lease does not expire.
const splittingSeconds = 25;
// An id that no account has. Bluesky asks its database about it, which it does not do about the sender itself.
const probeAccount = "did:plc:aaaaaaaaaaaaaaaaaaaaaaaa";
/** By the verdict. With any other, the sender is active. @type {Record<string, string>} */
const senderStates = { nonexistent: "missing", suspended: "suspended", protected: "optedOut" };

/** @param {string[]} items @param {number} size @returns {string[][]} */
const batchesOf = (items, size) =>
  Array.from({ length: Math.ceil(items.length / size) }, (_, number) => items.slice(number * size, (number + 1) * size));

export class TieReader {
  #bluesky;
  /** Whether each list that was met blocks its members. @type {Map<string, Promise<boolean | undefined>>} */
  #lists = new Map();
  /** @type {string | undefined} */
  #listsFreshSince;

  /** @param {Bluesky} bluesky */
  constructor(bluesky) {
    this.#bluesky = bluesky;
  }

  /** @param {string[]} actors Handles or DIDs. @returns {Promise<Sender[]>} */
  async senders(actors) {
    const results = await this.#lookUp(actors);
    return actors.map(actor => {
      const result = results.get(actor);
      if (!result) throw new Error("Bluesky keeps failing for a sender.");
      const state = senderStates[result.verdict];
      return state ? { state } : { state: "active", accountID: result.accountID, currentName: result.currentName };
    });
  }

  /**
   * `failed` has the accounts for which alone Bluesky fails. After a `failure` of Bluesky as a whole, some are in neither list.
   * @param {TieLease} lease
   * @returns {Promise<{ ties: Ties[], failed: string[], failure?: unknown }>}
   */
  async read({ senders, accounts, unknownSettings, freshSince }) {
    if (freshSince !== this.#listsFreshSince) this.#lists = new Map();
    this.#listsFreshSince = freshSince;
    const end = performance.now() + 1000 * splittingSeconds;
    /** For each sender, by account. @type {Map<string, Tie | undefined>[]} */
    const found = senders.map(() => new Map());
    /** @type {unknown} */
    let failure;
    const noteFailure = (/** @type {unknown} */ error) => {
      failure ??= error;
    };
    const readBatch = async (/** @type {string[]} */ batch, /** @type {number} */ position) => {
      const entries = await this.#relationshipsOrHalves(senders[position], batch, end);
      const ties = await Promise.all(batch.map(account => this.#tie(entries.find(({ did }) => did === account))));
      for (const [place, account] of batch.entries()) found[position].set(account, ties[place]);
    };
    const batches = batchesOf(accounts, tiesPerRequest);
    await Promise.all(batches.flatMap(batch => senders.map((_, position) => readBatch(batch, position).catch(noteFailure))));
    const settings = await this.#lookUp(unknownSettings).catch(noteFailure);

    const asked = accounts.filter(account => found.every(ties => ties.has(account)) && (settings || !unknownSettings.includes(account)));
    const isRead = (/** @type {string} */ account) => found.every(ties => ties.get(account));
    const ties = asked.filter(isRead).map(accountID => {
      const positions = (/** @type {keyof Tie} */ kind) => [...found.keys()].filter(position => found[position].get(accountID)?.[kind]);
      const setting = settings?.get(accountID);
      const acceptsFollowed = setting && Boolean(setting.flags?.includes("followingOnly"));
      return {
        accountID,
        follows: positions("follows"),
        followedBy: positions("followedBy"),
        blocked: positions("blocked"),
        acceptsFollowed,
      };
    });
    return { ties, failed: asked.filter(account => !isRead(account)), failure };
  }

  /** An account that Bluesky tells nothing about has no result. @param {string[]} actors @returns {Promise<Map<string, Result>>} */
  async #lookUp(actors) {
    const userOf = (/** @type {string} */ actor) => ({ screenName: actor, accountID: isDID(actor) ? actor : undefined });
    const results = await Promise.all(batchesOf(actors, usersPerRequest).map(batch => this.#bluesky.check(batch.map(userOf))));
    return new Map(results.flat().map(result => [result.screenName, result]));
  }

  /** Undefined if the request fails. @param {string} sender @param {string[]} others @returns {Promise<Relationship[] | undefined>} */
  async #relationships(sender, others) {
    const query = [["actor", sender], ...others.map(other => ["others", other])];
    const body = await this.#bluesky.ask("graph.getRelationships", query, () => true, 1);
    const entries = Array.isArray(body?.relationships) ? body.relationships.filter((/** @type {any} */ entry) => entry?.did) : [];
    // Without entries, and with status 200, Bluesky says that it does not know the sender.
    return entries.length > 0 ? entries : undefined;
  }

  /**
   * Asks for the halves of a batch that fails, so that one account does not cost the others their answers.
   * @param {string} sender @param {string[]} batch @param {number} end When the splitting ends.
   * @returns {Promise<Relationship[]>}
   */
  async #relationshipsOrHalves(sender, batch, end) {
    /** @type {(failing: string[]) => Promise<Relationship[]>} */
    const split = async failing => {
      const entries = [];
      const middle = failing.length >> 1;
      for (const half of middle > 0 ? [failing.slice(0, middle), failing.slice(middle)] : []) {
        if (performance.now() < end) entries.push(...((await this.#relationships(sender, half)) ?? (await split(half))));
      }
      return entries;
    };
    const entries = await this.#relationships(sender, batch);
    if (entries) return entries;
    // If this request fails too, Bluesky is at fault, and not an account of the batch.
    if (!(await this.#relationships(sender, [probeAccount]))) throw new Error("Bluesky does not tell who follows or blocks the sender.");
    return split(batch);
  }

  /** Undefined if it is not known. @param {Relationship | undefined} entry @returns {Promise<Tie | undefined>} */
  async #tie(entry) {
    if (!entry) return undefined;
    const tie = { follows: Boolean(entry.followedBy), followedBy: Boolean(entry.following), blocked: true };
    if (entry.blocking || entry.blockedBy) return tie;
    const blocks = await Promise.all([entry.blockingByList, entry.blockedByList].flatMap(list => (list ? this.#blocks(list) : [])));
    if (blocks.includes(true)) return tie;
    return blocks.includes(undefined) ? undefined : { ...tie, blocked: false };
  }

  /**
   * Bluesky goes on naming a list that was deleted, has another purpose now, or whose owner is gone.
   * @param {string} list
   * @returns {Promise<boolean | undefined>} Undefined if the list cannot be read.
   */
  async #blocks(list) {
    const lists = this.#lists;
    const read = async () => {
      const body = await this.#bluesky.ask("graph.getList", { list, limit: "1" }, () => true, 1);
      if (typeof body?.list?.purpose === "string") return body.list.purpose === "app.bsky.graph.defs#modlist";
      return /list not found/i.test(body?.message ?? "") ? false : undefined;
    };
    const reading = lists.get(list) ?? read();
    lists.set(list, reading);
    /** @type {boolean | undefined} */
    let blocks;
    try {
      blocks = await reading;
    } finally {
      if (blocks === undefined && lists.get(list) === reading) lists.delete(list);
    }
    return blocks;
  }
}

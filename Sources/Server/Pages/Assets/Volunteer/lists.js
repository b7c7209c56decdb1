// Reads whom an account follows, or who follows it, and makes the rows of a report of that.

import { detailsOf, hasOptedOut, isDID, nameOf } from "./bluesky.js";

/**
 * @typedef {import("./bluesky.js").Bluesky} Bluesky
 * @typedef {{ screenName: string, accountID?: string, nextPart?: number, wantsProfile?: boolean }} User
 * @typedef {{ direction: string, maxConnections: number }} Lease
 * @typedef {{ screenName?: string, accountID?: string }} Entry
 * @typedef {Entry & { currentName?: string, outcome?: string, flags?: string[], listSize?: number, hidden?: number, profile?: object }} Finding
 * @typedef {Finding & { related?: Entry[], part?: number, complete?: boolean }} Row
 */

// After this many empty pages in a row, the list is left to another volunteer.
const emptyPages = 100;

const usersPerPage = 100;

// Bluesky gives the same answer to the same request for half a minute.
const cacheSeconds = 31;

/** The length of a list by the profile. @param {any} profile @param {Lease} lease @returns {number | undefined} */
export const sizeOf = (profile, lease) => (lease.direction === "followers" ? profile?.followersCount : profile?.followsCount);

/**
 * Counts include accounts that are gone, so a few per cent are always missing. `ListLength.swift` has the same rule.
 * @param {number} read @param {number} size @returns {boolean}
 */
export const isShort = (read, size) => 4 * read < 3 * size && size - read >= 10;

/** @param {{ did: string, handle: string }[]} profiles @returns {Entry[]} */
function entries(profiles) {
  return profiles
    .filter(profile => !hasOptedOut(profile))
    .map(profile => ({ screenName: nameOf(profile), accountID: isDID(profile.did) ? profile.did : undefined }))
    .filter(entry => entry.screenName || entry.accountID);
}

/**
 * Yields a row for each page. Unless the last one is complete or has an outcome, the list could not be read.
 * @param {Bluesky} bluesky
 * @param {{ user: User, profile?: any, verdict?: string }} found What the look-up of the account has found.
 * @param {Lease} lease
 * @param {(seconds: number) => Promise<boolean>} rest Waits, while other work goes on. It gives false if it ends early.
 * @returns {AsyncGenerator<Row, void>}
 */
export async function* readList(bluesky, { user, profile, verdict }, lease, rest) {
  const { screenName } = user;
  if (!profile) return verdict && (yield { screenName, outcome: verdict });
  const owner = { screenName, accountID: isDID(profile.did) ? profile.did : undefined, currentName: nameOf(profile) };
  if (hasOptedOut(profile)) return yield { ...owner, outcome: "protected", flags: ["optedOut"] };
  const details = user.wantsProfile ? { profile: detailsOf(profile, user) } : {};
  const listSize = sizeOf(profile, lease);
  const size = listSize ?? 0;
  if (size > lease.maxConnections) return yield { ...owner, ...details, outcome: "skipped", listSize: size };

  const seen = new Set([profile.did]);
  /** @type {Set<string>} The accounts of both readings that have opted out. */
  const hidden = new Set();
  let part = user.nextPart ?? 0;
  // Bluesky sometimes ends a list early. A second reading adds to the first, because the node ignores repeated names.
  for (const isRepeated of [false, true]) {
    // Pages of another size are not in the cache.
    const limit = isRepeated && !(await rest(cacheSeconds)) ? usersPerPage - 1 : usersPerPage;
    const pages = new Set();
    for (let cursor = "", read = 0, empty = 0, isLast = false; !isLast; ) {
      const page = await bluesky.page(lease.direction, profile.did, cursor, limit);
      if (!page.profiles) return page.verdict && (yield { screenName, outcome: page.verdict });
      const key = page.profiles.map((/** @type {{ did: string }} */ other) => other.did).join();
      const isCircle = key !== "" && pages.has(key);
      pages.add(key);
      if (!isCircle) read += page.profiles.length;
      empty = key === "" ? empty + 1 : 0;
      if (page.cursor && (page.cursor === cursor || empty === emptyPages)) return;
      [cursor, isLast] = [page.cursor, !page.cursor || isCircle];
      for (const other of page.profiles) if (hasOptedOut(other)) hidden.add(other.did);
      const related = entries(page.profiles).filter(entry => seen.size < seen.add(entry.accountID ?? entry.screenName).size);
      if (seen.size - 1 > lease.maxConnections)
        return yield { ...owner, ...details, outcome: "skipped", listSize: Math.max(size, seen.size - 1) };
      const complete = isLast && (isRepeated || !isShort(read, size));
      const flags = complete && isShort(read, size) ? ["listShort"] : undefined;
      // The node keeps only the counts of the last part.
      const counts = complete ? { listSize: listSize ?? undefined, hidden: hidden.size || undefined } : {};
      if (complete || related.length > 0) yield { ...owner, related, part: part++, complete, flags, ...counts, ...(complete && details) };
      if (complete) return;
    }
  }
}

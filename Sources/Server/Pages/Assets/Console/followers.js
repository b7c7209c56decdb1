// "Check my followers" on a later visit: it finds the dataset of the earlier one, and checks that again.

import { ask, call } from "./api.js";
import { callAsJob } from "./jobs.js";
import { counted, isolated } from "./words.js";

/** @typedef {{ name: string, title: string, source?: string, sources?: string[], from?: string[], fromIDs?: string[], contacted?: number }} Dataset */

/** @returns {Promise<Dataset[]>} */
export async function allDatasets() {
  const datasets = [];
  for (let cursor = ""; ; ) {
    const { items, nextCursor } = await call("GET", `/v1/datasets?limit=1000${cursor && `&cursor=${cursor}`}`);
    datasets.push(...items);
    if (!nextCursor) return datasets;
    cursor = nextCursor;
  }
}

/**
 * Begins a new check of the dataset whose only group is these followers, and that has their owner as a sender. It gets the other senders too.
 * @param {string} address Of the followers, with their owner's DID.
 * @param {string[]} senders Handles or DIDs. The first is the owner.
 * @returns {Promise<string | undefined>} The dataset's name; undefined if there is none.
 */
export async function checkFollowersAgain(address, [owner, ...others]) {
  const has = (/** @type {Dataset} */ { from = [], fromIDs = [] }, /** @type {string} */ sender) => [...from, ...fromIDs].includes(sender);
  const lacking = (/** @type {Dataset} */ dataset) => others.filter(sender => !has(dataset, sender));
  const did = address.split("/").at(-2) ?? "";
  // Of several, the one that has all these senders comes first, and then the one with the most ticks.
  const [dataset] = (await allDatasets())
    .filter(one => (one.sources ?? [one.source]).join(" ") === address && (has(one, did) || has(one, owner)))
    .sort((one, other) => lacking(one).length - lacking(other).length || (other.contacted ?? 0) - (one.contacted ?? 0));
  if (!dataset) return undefined;
  const path = `/v1/datasets/${dataset.name}`;
  if (lacking(dataset).length > 0) {
    // A name may have passed to somebody else.
    const present = (dataset.fromIDs?.length === dataset.from?.length ? dataset.fromIDs : dataset.from) ?? [];
    await callAsJob("PATCH", path, { from: [...present, ...lacking(dataset)].join(",") }, "Changing the senders");
  }
  const onX = (await call("GET", `${path}/waits`)).byPlatform.x;
  const isWanted =
    !onX ||
    (await ask(`“${isolated(dataset.title)}” also has ${counted(onX, "account")} on X, where each check costs money.`, "Check again"));
  if (isWanted) await callAsJob("POST", `${path}/rechecks`, {}, "Queueing the checks");
  return dataset.name;
}

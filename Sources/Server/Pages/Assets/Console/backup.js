// Makes the file that `dmcheck backup` makes, from the same calls. `BackupWriter.swift` describes the format.

import { call } from "./api.js";
import { sleep } from "./common.js";

// A browser can only hash what it holds whole.
const largestBytes = 1 << 30;
// With the pauses, they outlast an election.
const attempts = 20;
// How often a backup begins, if datasets are replaced meanwhile.
const starts = 3;

/** @param {Blob} data @returns {Promise<string>} */
async function digest(data) {
  const bytes = new Uint8Array(await crypto.subtle.digest("SHA-256", await data.arrayBuffer()));
  return Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join("");
}

/** @param {string} name @param {Blob} data @param {string} sha256 @returns {Blob} */
function backupPart(name, data, sha256) {
  const header = new Blob([JSON.stringify({ name, bytes: data.size, sha256 })]);
  const length = new DataView(new ArrayBuffer(4));
  length.setUint32(0, header.size);
  return new Blob([length, header, data]);
}

/** @param {number} shard @param {number} room In bytes. @returns {Promise<Blob>} */
async function copyShard(shard, room) {
  const path = `/v1/backup/shards/${shard}`;
  const { snapshot, bytes, sha256 } = await call("POST", path);
  if (bytes > room) throw new RangeError("The backup is too large for a browser. The command “dmcheck backup --out FILE” makes it.");
  let data = new Blob();
  while (data.size < bytes) {
    const response = await fetch(`${path}/${snapshot}?offset=${data.size}`);
    const piece = await response.blob();
    if (!response.ok || piece.size === 0) break;
    data = new Blob([data, piece]);
  }
  if ((await digest(data)) !== sha256) throw new Error("A part of the backup did not arrive whole. Nothing was saved.");
  return backupPart(`shard-${shard}`, data, sha256);
}

/**
 * @template Value
 * @param {() => Promise<Value>} attempt
 * @returns {Promise<Value>}
 */
async function retrying(attempt) {
  for (let count = 1; ; count++) {
    try {
      return await attempt();
    } catch (error) {
      const isFinal = error instanceof RangeError || [401, 403, 409].includes(/** @type {any} */ (error).status);
      if (isFinal || count === attempts) throw error;
      await sleep(1);
    }
  }
}

/**
 * The name of a dataset that was replaced since the manifest. The copied shards hold neither of its forms whole.
 * @param {{ datasets: Record<string, number> }} manifest
 * @returns {Promise<string | undefined>}
 */
async function replacedSince({ datasets: before }) {
  const { datasets: after } = await retrying(() => call("GET", "/v1/backup"));
  return Object.keys(before).find(name => Object.hasOwn(after, name) && after[name] !== before[name]);
}

/** @param {(text: string) => void} say @param {number} [startsLeft] @returns {Promise<File>} */
export async function makeBackup(say, startsLeft = starts) {
  if (!crypto.subtle) throw new Error("A browser can verify a backup only over HTTPS, or on the node's own machine.");
  const manifest = await retrying(() => call("GET", "/v1/backup"));
  const text = new Blob([JSON.stringify(manifest)]);
  let file = new Blob(["dmcheck-backup\n", backupPart("manifest", text, await digest(text))]);
  for (let shard = 1; shard <= manifest.shards; shard++) {
    say(`Copying part ${shard} of ${manifest.shards}…`);
    file = new Blob([file, await retrying(() => copyShard(shard, largestBytes - file.size))]);
  }

  const replaced = await replacedSince(manifest);
  if (replaced && startsLeft > 1) return makeBackup(say, startsLeft - 1);
  if (replaced) throw new Error(`The dataset “${replaced}” was replaced during the backup. Nothing was saved. Please try again.`);
  const name = `dmcheck-${manifest.takenAt.slice(0, 19).replaceAll(":", "")}.backup`;
  return new File([file, backupPart("end", new Blob(), await digest(file))], name);
}

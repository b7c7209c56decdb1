// A node may refuse any call for a moment, such as during an election or after a pause of its process.

import { setTimeout as sleep } from "node:timers/promises";

/** Repeats a call for up to a minute while it is refused so. `send` returns an answer of `fetch` or of `node:https`. */
export async function patiently(send, isSafe = () => true) {
  for (const deadline = Date.now() + 60_000; ; await sleep(200)) {
    const answer = await send();
    if (![503, 504].includes(answer.status ?? answer.statusCode) || Date.now() > deadline || !(await isSafe(answer))) return answer;
  }
}

/** A change that may have been applied is not repeated, since an upload or a recheck would then have another result. */
export function fetchPatiently(url, options) {
  const isSafe = async answer => !["POST", "PUT"].includes(options.method) || (await answer.clone().text()).includes('"notApplied"');
  return patiently(() => fetch(url, options), isSafe);
}

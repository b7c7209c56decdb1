// Calls and downloads that go through a whole dataset. They show their progress, and outlast a proxy's timeout.

import { attempt, call, Problem, problemOf, tell } from "./api.js";
import { element, sleep } from "./common.js";

const pollSeconds = 1;

/** @typedef {{ state: string, percent: number, timeLeftSeconds?: number }} Job */
/** @typedef {(text: string) => void} Say */

/** @param {string} activity @param {Job} job @returns {string} */
function progressText(activity, { percent, timeLeftSeconds: seconds }) {
  if (seconds === undefined) return `${activity}…`;
  return `${activity}: ${percent}%, about ${seconds < 100 ? `${seconds} s` : `${Math.round(seconds / 60)} min`} left`;
}

/**
 * Makes a call with a job's id, and repeats it for as long as the node works on it.
 * @template Result
 * @param {string} path
 * @param {(path: string, isRepeat: boolean) => Promise<Result>} perform
 * @param {string} activity
 * @param {Say} [say] By default, the progress stands in the page's notice.
 * @returns {Promise<Result>}
 */
export async function asJob(path, perform, activity, say) {
  const id = crypto.getRandomValues(new BigUint64Array(1))[0].toString(16);
  const status = () => /** @type {Promise<Job | undefined>} */ (call("GET", `/v1/jobs/${id}`).catch(() => undefined));
  let [isOver, hasTold] = [false, false];
  async function poll() {
    for (await sleep(pollSeconds); !isOver; await sleep(pollSeconds)) {
      const job = await status();
      if (isOver || job?.state !== "running") continue;
      hasTold = !say;
      if (say) say(progressText(activity, job));
      else tell(progressText(activity, job), "waiting");
    }
  }
  poll();
  try {
    for (let last = /** @type {Job | undefined} */ (undefined); ; await sleep(pollSeconds)) {
      try {
        return await perform(`${path}${path.includes("?") ? "&" : "?"}job=${id}`, last !== undefined);
      } catch (error) {
        const isCutOff = error instanceof Problem && (error.status === 0 || error.status >= 500);
        last = isCutOff && last?.state !== "done" ? await status() : undefined;
        if (!last) throw error;
      }
    }
  } finally {
    isOver = true;
    if (hasTold) tell("");
  }
}

/**
 * `call` as a job. A file is sent only once.
 * @param {string} method @param {string} path @param {object | undefined} body @param {string} activity @param {Say} [say]
 * @returns {Promise<any>}
 */
export const callAsJob = (method, path, body, activity, say) =>
  asJob(path, (named, isRepeat) => call(method, named, { body: isRepeat && body instanceof Blob ? new Blob() : body }), activity, say);

/** @param {string} path A file's. @returns {Promise<Response>} Its body is still to be read. */
export async function fetchFile(path) {
  const response = await fetch(path).catch(() => Promise.reject(new Problem(0, "The node cannot be reached.")));
  if (!response.ok) throw problemOf(response, await response.json().catch(() => null));
  return response;
}

/** The browser's own download begins when the node has the whole file. @returns {void} */
export function enableDownloads() {
  document.addEventListener("click", event => {
    const link = event.target instanceof Element ? event.target.closest("a[download][href^='/v1/']") : null;
    if (!(link instanceof HTMLAnchorElement) || event.defaultPrevented) return;
    event.preventDefault();
    const { href, download } = link;
    attempt(async () => {
      const { body, url } = await asJob(href, fetchFile, `Preparing ${download}`);
      await body?.cancel();
      element("a", { href: url, download }).click();
    });
  });
}

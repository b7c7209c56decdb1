// The organiser's own volunteer, in the console's tab. It goes on from page to page, until it is stopped.

import { on, part, tell } from "./api.js";
import { Calls, isRefusal } from "./calls.js";
import { Client } from "./client.js";
import { Cluster } from "./cluster.js";
import { number, stored } from "./common.js";
import { browserHost } from "./host.js";
import { Identities } from "./identity.js";
import { errorNotice } from "./notices.js";
import { PrivateWorker } from "./private.js";

/** Set by the form for a new dataset, so that its page begins to check. */
export const isAskedToCheck = stored("sessionStorage", "dmcheck.organiser.starts");

/** @typedef {(method: string, path: string, json?: object) => Promise<any>} Caller */

/**
 * Makes calls with the organiser's session. Like the client's own, they are repeated while the node restarts.
 * @param {Cluster} cluster
 * @param {AbortSignal} signal
 * @param {(notice?: string) => void} onTrouble
 * @returns {Caller}
 */
function operatorCaller(cluster, signal, onTrouble) {
  const calls = new Calls(browserHost, cluster, { signal, credentials: "same-origin" }, onTrouble);
  return (method, path, json) =>
    calls.call(method, path, json).catch(error => {
      throw isRefusal(error, "unauthenticated") ? new Error("Your session has ended. Please sign in again.") : error;
    });
}

/** @param {import("./identity.js").Identity} identity @param {Caller} call @returns {Promise<void>} */
async function inviteIfNeeded(identity, call) {
  const isNew = await call("GET", `clients/${identity.id}`).then(
    () => false,
    () => true,
  );
  if (isNew && (await call("GET", "settings")).enrollment === "invite") {
    identity.invite = (await call("POST", "invites", { uses: 1, expiresInSeconds: 600 })).invite;
  }
}

/** @param {HTMLElement} section @returns {void} */
export function enableChecking(section) {
  const identities = new Identities(browserHost, "dmcheck.organiser");
  const cluster = new Cluster(browserHost);
  /** @type {import("./identity.js").Identity | undefined} */
  let identity;
  /** @type {Client | null} */
  let client = null;
  /** @type {PrivateWorker | null} */
  let worker = null;
  let isWorkerBusy = false;
  let checked = 0;
  // The identity under which this tab works. The next page takes it over, with its leases.
  const working = stored("sessionStorage", "dmcheck.organiser.working");
  let isStayingInConsole = false;

  /** @param {string} state @param {string} [text] @returns {void} */
  function show(state, text) {
    section.hidden = !client;
    // The style then hides the advice to start it.
    document.body.classList.toggle("checking", Boolean(client));
    part("status").dataset.state = state === "idle" ? "done" : state;
    const usual = state === "idle" ? "This tab waits for work." : "Checking accounts in this tab.";
    const whole = (text ?? usual) + (checked > 0 ? ` ${number(checked)} checked here.` : "");
    if (part("status").textContent !== whole) part("status").textContent = whole;
  }

  /** Gives all work back. @returns {void} */
  function pause() {
    worker?.giveBack();
    worker = null;
    isWorkerBusy = false;
    // The browser keeps its identity, which must not keep an operator's word for longer than it works.
    if (client) cluster.sendLast(`/v1/clients/${identity?.id}/vouch`, { method: "DELETE", credentials: "same-origin" });
    client?.giveBack();
    client = null;
  }

  /** @param {string} state @param {string} text @returns {void} */
  function stop(state, text) {
    pause();
    working.set(null);
    show(state, text);
  }

  /** This section is hidden once the work has stopped. @param {unknown} error @returns {void} */
  function fail(error) {
    const text = errorNotice(error);
    stop("failed", text);
    tell(text);
  }

  /** @param {Client} vouched @returns {void} */
  function startWorker(vouched) {
    worker = new PrivateWorker(vouched, section.dataset.shortLinks ?? "", {
      onBusy(isBusy) {
        isWorkerBusy = isBusy;
        if (isBusy) show("working");
      },
      onFailure: text => show("waiting", `${text} This tab keeps trying.`),
    });
    worker.run().catch(fail);
  }

  /** @returns {Promise<void>} */
  async function start() {
    identity ??= (await identities.takeFree()) ?? (await identities.create("organiser"));
    const own = identity;
    const started = new Client(browserHost, cluster, section.dataset.bluesky ?? "", own, {
      async onRegistered() {
        identities.keep(own);
        await callAsOperator("POST", `clients/${own.id}/vouch`);
        if (client === started && !worker) startWorker(started);
      },
      onStatus: (state, notice) => show(state === "idle" && isWorkerBusy ? "working" : state, notice),
      onResults(_, count) {
        checked += count;
        show("working");
      },
    });
    const callAsOperator = operatorCaller(cluster, started.signal, notice => notice && show("waiting", notice));
    client = started;
    show("working", "Starting…");
    working.set(own);
    inviteIfNeeded(own, callAsOperator)
      .then(() => started.run())
      .catch(error => client === started && fail(error));
  }

  /** @returns {Promise<void>} */
  async function resume() {
    const isAsked = isAskedToCheck.get();
    isAskedToCheck.set(false);
    const earlier = working.get();
    // The page before this one may hold the lock for another moment. A copy of a working tab never gets it.
    if (earlier && (await identities.claim(earlier.id, 3))) identity ??= earlier;
    if (client) return;
    if (identity || isAsked) await start();
    else working.set(null);
  }

  on(part("check"), "click", async () => (client ? stop("stopped", "Stopped.") : start()));
  document.addEventListener("click", ({ target }) => {
    if (!client && target instanceof Element && target.closest("[data-starts-checking]")) part("check").click();
  });
  document.addEventListener("signingout", () => stop("stopped", "Stopped."));
  addEventListener("pageswap", event => {
    // The browser names the next page only if it has the same origin.
    const next = /** @type {any} */ (event).activation?.entry?.url;
    isStayingInConsole = Boolean(next) && /^\/(dashboard\/|$)/.test(new URL(next).pathname);
  });
  // On the next page the client finds its leases again, but not the private ones.
  addEventListener("pagehide", () => (isStayingInConsole ? worker?.giveBack() : pause()));
  // A page from the browser's cache does not know what the pages after it have done.
  addEventListener("pageshow", ({ persisted }) => persisted && (identity || working.get()) && location.reload());
  resume().catch(fail);
}

// The console's script. It brings to life the parts that the page has.

import { enableButtons, enableInvites, enableRules, enableSignIn } from "./actions.js";
import { enableAnswers } from "./answers.js";
import { call, on, part } from "./api.js";
import { Client, newCredential } from "./client.js";
import { number, stored, timeLeft } from "./common.js";
import { showCurve } from "./curve.js";
import { claim, Identities } from "./identity.js";
import { keepUpToDate } from "./live.js";
import { enableUpload } from "./upload.js";

/** @param {HTMLElement} section @returns {void} */
function enableHistory(section) {
  async function show() {
    // The page as a whole says when it cannot be updated.
    const figures = await call("GET", `/v1/progress?since=${section.dataset.since}`).catch(() => null);
    if (!figures) return;
    showCurve(figures.curve);
    const { waiting, seconds } = part("state").dataset;
    part("time-left").textContent = timeLeft({
      finished: 1,
      remaining: Number(waiting),
      timeLeftSeconds: seconds ? Number(seconds) : undefined,
    });
  }
  document.addEventListener("refreshed", show);
  show();
}

/** The organiser's own volunteer. @param {HTMLElement} section @returns {void} */
function enableChecking(section) {
  const identities = new Identities("dmcheck.organiser");
  /** @type {import("./identity.js").Identity & { invite?: string } | undefined} */
  let identity;
  /** @type {Client | null} */
  let client = null;
  let checked = 0;
  // The identity under which this tab works. It survives a reload, and so do the leases.
  const working = stored("sessionStorage", "dmcheck.organiser.working");
  let isReloading = false;

  /** @param {string} state @param {string} [text] @returns {void} */
  function show(state, text) {
    part("check").textContent = client ? "Stop" : "Start checking";
    part("status").dataset.state = state === "idle" ? "done" : state;
    const usual = state === "idle" ? "Nothing is free for this tab now. It keeps asking." : "Checking accounts.";
    const whole = (text ?? usual) + (checked > 0 ? ` ${number(checked)} checked here.` : "");
    if (part("status").textContent !== whole) part("status").textContent = whole;
  }

  /** @param {string} state @param {string} text @returns {void} */
  function stop(state, text) {
    // The browser keeps its identity, which must not keep an operator's word for longer than it works.
    if (client) fetch(`/v1/clients/${identity?.id}/vouch`, { method: "DELETE", keepalive: true }).catch(() => {});
    client?.stop();
    client = null;
    working.set(null);
    show(state, text);
  }

  /** @returns {Promise<void>} */
  async function start() {
    identity ??= await identities.takeFree();
    if (!identity) {
      identity = { ...newCredential(), name: "organiser" };
      await claim(identity.id);
    }
    const own = identity;
    const isNew = await call("GET", `/v1/clients/${own.id}`).then(
      () => false,
      () => true,
    );
    if (isNew && (await call("GET", "/v1/settings")).enrollment === "invite") {
      own.invite = (await call("POST", "/v1/invites", { body: { uses: 1, expiresInSeconds: 600 } })).invite;
    }
    client = new Client(own, section.dataset.bluesky, {
      async onRegistered() {
        identities.keep(own);
        await call("POST", `/v1/clients/${own.id}/vouch`);
      },
      onStatus: show,
      onResults(/** @type {unknown} */ _, /** @type {number} */ count) {
        checked += count;
        show("working");
      },
    });
    show("working", "Starting…");
    working.set(own);
    client.run().catch(error => stop("failed", error.message));
  }

  /** @returns {Promise<void>} */
  async function resume() {
    // The page before the reload may hold the lock for another moment.
    const earlier = working.get();
    if (!earlier || !(await claim(earlier.id, 3)) || client) return;
    identity = earlier;
    await start();
  }

  on(part("check"), "click", async () => (client ? stop("stopped", "Stopped.") : start()));
  addEventListener("pageswap", event => {
    isReloading = /** @type {any} */ (event).activation?.entry?.url === location.href;
  });
  addEventListener("pagehide", () => isReloading || stop("stopped", "Stopped."));
  resume().catch(error => stop("failed", error.message));
}

const parts = {
  "sign-in": enableSignIn,
  upload: enableUpload,
  history: enableHistory,
  checking: enableChecking,
  "invite-form": enableInvites,
  "rules-form": enableRules,
  answers: enableAnswers,
};
for (const [id, enable] of Object.entries(parts)) if (document.getElementById(id)) enable(part(id));
for (const link of document.querySelectorAll("nav a")) if (link.getAttribute("href") === location.pathname) link.ariaCurrent = "page";
enableButtons();
if (document.querySelector("[data-live]")) keepUpToDate();

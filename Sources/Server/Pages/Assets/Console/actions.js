// The console's buttons and forms that change something.

import { ask, attempt, call, find, input, on, part, reveal, tell } from "./api.js";
import { element, number } from "./common.js";
import { renewOrganiser } from "./duties.js";
import { callAsJob } from "./jobs.js";
import { guardedControls, isInSight, leaveAfter, refresh } from "./live.js";
import { isolated, reachNote } from "./words.js";

/** @type {Record<string, (send: (body?: object) => Promise<any>, subject: string, path: string) => Promise<void>>} */
const actions = {
  async leave(send) {
    // The organiser's own volunteer ends first, while there is a session.
    document.dispatchEvent(new Event("signingout"));
    await leaveAfter(send, "/signin");
  },
  async quarantine(send, name) {
    const reason = element("input", { type: "text", required: true, maxLength: 500 });
    const field = element("label", {}, "Reason, which they can read", reason);
    if (await ask(`${name} gets no more work. Their results stay until you revert them.`, "Quarantine", field))
      await send({ reason: reason.value });
  },
  async withdraw(send) {
    const isOpen = (await call("GET", "/v1/settings")).enrollment === "open";
    const closes = element("input", { type: "checkbox", checked: true });
    const question = "Anybody who has the link can still join, because no invite is required now. Those who have joined stay.";
    if (isOpen && !(await ask(question, "Withdraw", element("label", { className: "check" }, closes, "Require an invite from now on"))))
      return;
    await send();
    if (!isOpen || !closes.checked) return;
    await call("PATCH", "/v1/settings", { body: { enrollment: "invite" } });
    input("by-invite").checked = input("by-invite").defaultChecked = true;
  },
  async revert(send, name) {
    const { observations, users, verdicts, unconfirmed } = await send({ dryRun: true });
    const preview =
      `This takes back ${number(observations)} results of ${name}, about ${number(users)} accounts. ` +
      `${number(verdicts)} answers rest on them, ${number(unconfirmed)} on nobody else. Those are checked again. You can undo it.`;
    if (!(await ask(preview, "Revert"))) return;
    await send({});
    tell(`The results of ${name} are being taken back.`, "done");
  },
  renew: (send, _, path) => renewOrganiser(send, path.slice(path.lastIndexOf("/") + 1)),
  async recheck(send) {
    tell(`${number((await send({})).requeued)} answers wait for a new check.`, "done");
  },
  async delete(_, title, path) {
    const rows = `The rows and columns of “${title}” are erased for good, and its checking stops.`;
    const stays = "What is known about the accounts stays, and so does “do not contact” for those that were found.";
    if (!(await ask(`${rows} ${stays}`, "Delete"))) return;
    const erase = (/** @type {boolean} */ isForced) =>
      leaveAfter(() => callAsJob("DELETE", `${path}?force=${isForced}`, undefined, "Erasing"), "/");
    await erase(false).catch(async error => {
      // Only the node can count all that would be lost, such as the refusals of rows that have no id yet.
      if (error.status !== 409) throw error;
      if (await ask(`Nothing is deleted yet, because ${error.reasons?.[0] ?? error.message}.`, "Delete anyway")) await erase(true);
    });
  },
};

/** Buttons come and go as the page is updated, so the document listens for all. @returns {void} */
export function enableButtons() {
  document.addEventListener("click", ({ target }) => {
    const button = target instanceof Element ? target.closest("[data-call]") : null;
    if (!(button instanceof HTMLElement)) return;
    const { call: line = "", action = "", subject = "", body: usual, question } = button.dataset;
    const [method, path] = line.split(" ");
    const isLong = /^\/v1\/datasets\/[^/]+(\/rechecks)?$/.test(path);
    const send = (/** @type {object | undefined} */ body = usual ? JSON.parse(usual) : undefined) =>
      isLong ? callAsJob(method, path, body, "Queueing the checks") : call(method, path, { body });
    attempt(async () => {
      if (question && !(await ask(question, button.textContent ?? ""))) return;
      await (action ? actions[action](send, isolated(subject), path) : send());
      if (action !== "leave" && action !== "delete") await refresh();
    });
  });
}

/**
 * People scroll with the space bar, and a browser would press whatever they clicked last. So it presses a button or a box
 * that changes a record only if that was reached with the Tab key, and is in sight.
 * @returns {void}
 */
export function guardAgainstSpaceBar() {
  let isTabbing = true;
  document.addEventListener("pointerdown", () => (isTabbing = false));
  document.addEventListener("keydown", ({ key, target }) => {
    isTabbing ||= key === "Tab";
    if (key !== " " || !(target instanceof HTMLElement) || !target.matches(guardedControls)) return;
    if (!isTabbing || !isInSight(target)) target.blur();
  });
}

/** @param {HTMLElement} form @returns {void} */
export function enableSignIn(form) {
  on(form, "submit", async () => {
    const token = input("token").value.trim();
    const refusal = "This is not the token of an operator of this cluster.";
    if (!/^[\w.-]+$/.test(token)) return tell(refusal);
    await call("POST", "/v1/sessions", { token }).catch(error => {
      throw [401, 403].includes(error.status) ? new Error(refusal) : error;
    });
    if (location.pathname === "/signin") location.replace("/");
    else location.reload();
  });
}

/** @param {HTMLElement} form @returns {void} */
export function enableInvites(form) {
  on(form, "submit", async () => {
    const vouch = input("vouch").checked;
    const publicTitle = input("asker").value.trim();
    const settings = await call("PATCH", "/v1/settings", { body: { publicPage: true, publicTitle } });
    const body = { uses: input("uses").valueAsNumber, expiresInSeconds: 86_400 * input("days").valueAsNumber, vouch };
    const invite = await call("POST", "/v1/invites", { body });
    const { services } = await call("GET", "/v1/trust").catch(() => ({ services: [] }));
    const notes = [
      ...(invite.warnings ?? []).map((/** @type {string} */ warning) => `Warning: ${warning}.`),
      reachNote(invite.link, invite.localOnly),
      invite.browsersWarn &&
        "Browsers warn about the node's certificate. To end that, set up a proxy with a public certificate, and name it with --public-url.",
      settings.enrollment === "open"
        ? "Anybody who finds the page can join without it, also after it has ended. You can change that under Volunteers."
        : "Nobody can join without an invite.",
      !vouch && services.length === 0 && "Their word is final. For strangers, turn on the checking of samples under Volunteers.",
    ];
    part("invite-notes").replaceChildren(...notes.filter(Boolean).map(note => element("li", {}, note)));
    form.querySelector(".note")?.remove();
    if (document.getElementById("rules-form")) {
      input("public-page").checked = input("public-page").defaultChecked = true;
      input("public-title").value = input("public-title").defaultValue = publicTitle;
    }
    part("invite").hidden = false;
    part("copy").textContent = "Copy";
    input("link").value = invite.link;
    input("link").select();
    reveal("invite");
    await refresh();
  });
  on(part("copy"), "click", async () => {
    input("link").select();
    await navigator.clipboard.writeText(input("link").value);
    part("copy").textContent = "Copied";
  });
}

/** Sends only what was changed here, so that another operator's change stays. @param {HTMLElement} form @returns {void} */
export function enableRules(form) {
  const texts = { publicTitle: input("public-title"), publicAbout: find("public-about", HTMLTextAreaElement) };
  const [page, byInvite, sampling] = ["public-page", "by-invite", "sampling"].map(input);
  const isChanged = (/** @type {HTMLInputElement} */ box) => box.checked !== box.defaultChecked;
  form.addEventListener("input", () => part("saved").replaceChildren());
  on(form, "submit", async () => {
    /** @type {Record<string, string | boolean>} */
    const body = {};
    for (const [name, field] of Object.entries(texts)) if (field.value !== field.defaultValue) body[name] = field.value.trim();
    if (isChanged(page)) body.publicPage = page.checked;
    if (isChanged(byInvite)) body.enrollment = byInvite.checked ? "invite" : "open";
    await call("PATCH", "/v1/settings", { body });
    for (const service of isChanged(sampling) ? (form.dataset.services ?? "").split(" ") : []) {
      await call("PUT", `/v1/services/${service}`, { body: { trust: sampling.checked ? "sampled" : "off" } });
    }
    for (const field of Object.values(texts)) field.defaultValue = field.value;
    for (const box of [page, byInvite, sampling]) box.defaultChecked = box.checked;
    input("asker").value = texts.publicTitle.value;
    part("saved").textContent = "Saved.";
    await refresh();
  });
}

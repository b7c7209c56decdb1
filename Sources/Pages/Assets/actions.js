// The console's buttons and forms that change something.

import { attempt, call, find, input, on, part, tell } from "./api.js";
import { element, number } from "./common.js";
import { refresh } from "./live.js";

/**
 * Asks in a dialog. Returns what was typed, or true if there is no field; false if the person has cancelled.
 * @param {string} question
 * @param {string} yes
 * @param {string} [fieldLabel]
 * @returns {Promise<string | boolean>}
 */
function ask(question, yes, fieldLabel) {
  const field = fieldLabel && element("input", { type: "text", required: true, maxLength: 500 });
  const cancel = element("button", { type: "button", className: "quiet", autofocus: !field }, "Cancel");
  const buttons = element("div", { className: "buttons" }, element("button", { value: "yes" }, yes), cancel);
  const fields = field ? [element("label", {}, fieldLabel, field)] : [];
  const form = element("form", { method: "dialog" }, element("p", {}, question), ...fields, buttons);
  const dialog = document.body.appendChild(element("dialog", { ariaLabel: yes }, form));
  cancel.addEventListener("click", () => dialog.close());
  dialog.showModal();
  return new Promise(resolve => {
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue === "yes" && (field ? field.value : true));
    });
  });
}

/** @type {Record<string, (send: (body?: object) => Promise<any>, subject: string) => Promise<void>>} */
const actions = {
  async leave(send) {
    // The organiser's own volunteer ends first, while there is a session.
    dispatchEvent(new Event("pagehide"));
    await send();
    location.assign("/signin");
  },
  async quarantine(send, name) {
    const reason = await ask(
      `${name} gets no more work. Their results stay until you revert them.`,
      "Quarantine",
      "Reason, which they can read",
    );
    if (reason) await send({ reason });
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
  async recheck(send, title) {
    if (!(await ask(`Every account of “${title}” is looked up again. The answers stay until new ones come.`, "Check again"))) return;
    tell(`${number((await send({})).requeued)} accounts wait for a new check.`, "done");
  },
  async delete(send, title) {
    if (
      !(await ask(
        `The rows and columns of “${title}” are erased for good. The accounts and their results stay, and those that wait are still checked.`,
        "Delete",
      ))
    )
      return;
    await send();
    location.assign("/dashboard/datasets");
  },
};

/** Buttons come and go as the page is updated, so the document listens for all. @returns {void} */
export function enableButtons() {
  document.addEventListener("click", ({ target }) => {
    const button = target instanceof Element ? target.closest("[data-call]") : null;
    if (!(button instanceof HTMLElement)) return;
    const { call: line = "", action = "", subject = "" } = button.dataset;
    const [method, path] = line.split(" ");
    const send = (/** @type {object | undefined} */ body = undefined) => call(method, path, { body });
    attempt(async () => {
      await (action ? actions[action](send, subject) : send());
      if (action !== "leave" && action !== "delete") await refresh();
    });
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
    let settings = await call("GET", "/v1/settings");
    if (!settings.publicPage) settings = await call("PATCH", "/v1/settings", { body: { publicPage: true } });
    const body = { uses: input("uses").valueAsNumber, expiresInSeconds: 86_400 * input("days").valueAsNumber, vouch };
    const invite = await call("POST", "/v1/invites", { body });
    const { services } = await call("GET", "/v1/trust").catch(() => ({ services: [] }));
    const notes = [
      invite.localOnly && "It works on the node's own machine only. For others, start the node with --public-url.",
      invite.browsersWarn && "Browsers warn about the node's certificate. A proxy with --public-url ends that.",
      settings.enrollment === "open"
        ? "Anybody who finds the page can join without it, also after it has ended. You can change that under Volunteers."
        : "Nobody can join without an invite.",
      !vouch && services.length === 0 && "Their word is final. For strangers, turn on the checking of samples under Volunteers.",
    ];
    part("invite-notes").replaceChildren(...notes.filter(Boolean).map(note => element("li", {}, note)));
    form.querySelector(".note")?.remove();
    const pageSwitch = document.getElementById("public-page");
    if (pageSwitch instanceof HTMLInputElement) pageSwitch.checked = pageSwitch.defaultChecked = true;
    part("invite").hidden = false;
    part("copy").textContent = "Copy";
    input("link").value = invite.link;
    input("link").select();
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
    part("saved").textContent = "Saved.";
    await refresh();
  });
}

// The question "Who will write?": its answer is remembered in the browser, and can be changed on a dataset's page.

import { input, on, part } from "./api.js";
import { stored } from "./common.js";
import { callAsJob } from "./jobs.js";
import { prepareToLeave } from "./private.js";

const remembered = stored("localStorage", "dmcheck.senders");

/** The accounts in the field, as they were written. @returns {string[]} */
export const typedSenders = () =>
  input("senders")
    .value.split(/[\s,;]+/)
    .filter(Boolean);

/** Fills the field with what was typed the last time, and remembers what is typed now. @returns {void} */
export function rememberSenders() {
  input("senders").value ||= remembered.get() ?? "";
  input("senders").addEventListener("input", () => remembered.set(input("senders").value.trim()));
}

/** @param {HTMLElement} form @returns {void} */
export function enableSenders(form) {
  if (!input("senders").defaultValue) rememberSenders();
  document.addEventListener("click", ({ target }) => {
    if (!(target instanceof Element && target.closest("[data-changes-senders]"))) return;
    part("writer").setAttribute("open", "");
    input("senders").focus();
  });
  on(form, "submit", async () => {
    await callAsJob("PATCH", form.dataset.path ?? "", { from: typedSenders().join(",") || "none" }, "Changing the senders");
    await prepareToLeave();
    // The view in the address may name columns that are gone now. A reload lets the tab go on checking.
    history.replaceState(null, "", location.pathname);
    location.reload();
  });
}

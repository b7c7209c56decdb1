// Removing a person, downloading a backup, and letting organisers in.

import { ask, call, input, on, part, reveal, tell } from "./api.js";
import { makeBackup } from "./backup.js";
import { element, number } from "./common.js";
import { refresh } from "./live.js";
import { profileLink, reachNote } from "./words.js";

/** The name in what was typed, or `id:ID`. The node judges whether it is valid. @param {string} typed @returns {string} */
function nameIn(typed) {
  const profile =
    /^(?:https?:\/\/)?(?:(?:www\.)?bsky\.app\/profile|(?:\w+\.)?(?:x|twitter)\.com(\/i\/user)?)\/([^/?#]+)\/?(?:[?#].*)?$/i.exec(typed);
  const name = (profile?.[2] ?? typed).replace(/^@/, "");
  return name.startsWith("did:") || profile?.[1] ? `id:${name}` : name;
}

/** @param {HTMLElement} form @returns {void} */
export function enableRemoval(form) {
  on(form, "submit", async () => {
    const name = nameIn(input("person").value.trim());
    const path = `/v1/users/${encodeURIComponent(name)}`;
    const owner = await call("GET", `${path}/owner`).catch(error => {
      throw error.status === 404 ? new Error("This is neither a name nor the link to a profile.") : error;
    });
    if (!owner.isKnown) return tell(`Nothing is stored about ${name}.`, "waiting");
    const shown = owner.screenName ?? name;
    const facts = [
      owner.accountID ? `, with the id ${owner.accountID}` : ", who has not been looked up yet",
      owner.lastSeenAt ? `, last seen under this name on ${owner.lastSeenAt.slice(0, 10)}` : "",
    ];
    const block = element("input", { type: "checkbox", checked: true });
    const isAgreed = await ask(
      "This erases the person's rows in all datasets, their answers and their follows, for good. Earlier downloads and backups still have them.",
      "Remove",
      element("p", {}, "It is ", profileLink(shown, shown, owner.accountID), `${facts.join("")}.`),
      owner.doNotContact
        ? element("p", {}, "Because of their “do not contact”, they are blocked too: later lists leave them out.")
        : element("label", { className: "check" }, block, "Keep them out of later lists too"),
    );
    if (!isAgreed) return;
    await call("DELETE", `${path}?block=${block.checked}`);
    input("person").value = "";
    tell(`${shown} is removed${block.checked ? " and blocked" : ""}.`, "done");
    document.dispatchEvent(new Event("removed"));
    await refresh();
  });
}

/** @param {HTMLElement} button @returns {void} */
export function enableBackup(button) {
  const say = (/** @type {string} */ text) => part("backup-state").replaceChildren(text);
  on(button, "click", async () => {
    const file = await makeBackup(say).finally(() => say(""));
    const href = URL.createObjectURL(file);
    element("a", { href, download: file.name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 600_000);
    say(`${file.name} is verified, and has ${number(file.size / 1000)} kB. The command “dmcheck restore” brings it back.`);
    reveal("backup-state");
    // The backup is whole without it. It only feeds the metric of the last backup's age.
    await call("POST", "/v1/backup/done").catch(() => {});
  });
}

/** Adds the organiser that the form names, and shows their link and token. @returns {Promise<void>} */
async function addOrganiser() {
  const { name, token } = await call("POST", "/v1/operators", { body: { name: input("organiser").value } });
  part("invited").textContent = name;
  input("organiser-token").value = token;
  input("organiser-link").value = "";
  part("keys").hidden = false;
  reveal("keys");
  const { linkToSend: link } = await call("POST", "/v1/sign-in-links", { token });
  input("organiser-link").value = link;
  input("organiser-link").select();
  part("reach").textContent = reachNote(link, /^(localhost|127\.[\d.]+|\[::1\])$/.test(new URL(link).hostname));
}

/**
 * A link holds a token, and the cluster keeps only hashes of those. So the organiser is added anew, under the name that their contacts have.
 * @param {() => Promise<unknown>} revoke
 * @param {string} name
 * @returns {Promise<void>}
 */
export async function renewOrganiser(revoke, name) {
  // If a call fails, "Add" does the rest.
  input("organiser").value = name;
  await revoke();
  await addOrganiser();
}

/** @param {HTMLElement} form @returns {void} */
export function enableNewOrganiser(form) {
  on(form, "submit", () => addOrganiser().then(refresh));
}

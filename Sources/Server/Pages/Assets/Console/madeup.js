// The notice about rows whose answers the demo checker has made up.

import { call } from "./api.js";
import { element } from "./common.js";
import { counted } from "./words.js";

/** @param {string} path The dataset's. @returns {Promise<string | undefined>} The client that made up the first such row. */
async function findClient(path) {
  const { rows } = await call("GET", `${path}/view?flags=demo&limit=1`);
  /** @type {{ items: { client?: string, flags?: string }[] }} */
  const { items } = await call("GET", `/v1/users/${encodeURIComponent(rows[0].account)}/events?limit=1000`);
  return items.findLast(event => event.flags?.split(" ").includes("demo"))?.client;
}

/**
 * Shows, updates or removes the notice at the top of a section.
 * @param {HTMLElement} section @param {string} path The dataset's. @param {number} count @returns {Promise<void>}
 */
export async function showMadeUpRows(section, path, count) {
  const shown = document.getElementById("made-up");
  if (shown?.dataset.count === String(count)) return;
  shown?.remove();
  if (count === 0) return;
  const link = element("a", { href: "/dashboard/clients" }, "that volunteer’s page");
  const text = element(
    "p",
    {},
    element("strong", {}, `${counted(count, "row has a made-up answer", "rows have made-up answers")}.`),
    " A volunteer ran the demo checker, which asks no platform. To take its answers back, stop it and choose Revert on ",
    link,
    ". The accounts are then checked again.",
  );
  const notice = element("div", { id: "made-up", className: "advice" }, text);
  notice.dataset.count = String(count);
  section.prepend(notice);
  // If the client cannot be found, the link leads to the list of all.
  const client = await findClient(path).catch(() => undefined);
  if (client) link.href = `/dashboard/clients/${client}`;
}

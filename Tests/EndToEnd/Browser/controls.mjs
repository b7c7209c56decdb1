// The console's controls under a resting pointer, in a translated page, on a phone and in an old browser. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { until } from "./chromium.mjs";
import { openBrowser, step } from "./rig.mjs";
import { checkRowUnderPointer, idOf, startCampaign } from "./steadiness.mjs";

const browser = openBrowser();
const campaign = await startCampaign();
const { base, call } = campaign;
const tab = await browser.open(`${base}/signin`);

step("the row under the pointer stays the same person");
await checkRowUnderPointer(tab, campaign, selector => tab.point(selector, 0));

step("a translated page works");
// As in Chrome's translator, each text is replaced by another, inside two `font` elements.
const translate = () =>
  tab.evaluate(`for (const found of document.querySelectorAll("#rows button, #rows .check span")) {
    if (!found.firstElementChild) found.innerHTML = "<font><font>anders</font></font>";
  }`);
async function pressTranslated(selector) {
  await until(`${selector} is there`, () => tab.evaluate(`document.querySelector('${selector}') !== null`));
  await translate();
  await tab.evaluate(`document.querySelector('${selector} font font').click()`);
}
const id = idOf("p9.example");
const stored = () => call("GET", `datasets/people/notes/${id}`);
await pressTranslated('[name="sort handle"]');
await until("the rows are sorted", () =>
  tab.evaluate("location.search.includes('sort=handle') && document.querySelector('#rows').ariaBusy === 'false'"),
);
await tab.go(`${base}/dashboard/datasets/people`);
await tab.evaluate("window.open = () => ({ document: document.implementation.createHTMLDocument(), location: { replace() {} } })");
await pressTranslated(`[name="write ${id}"]`);
await until("the contact is recorded", async () => (await stored()).contactedAt);
await tab.evaluate(`document.querySelector('[name="note ${id}"]').focus()`);
await call("PUT", `datasets/people/notes/${id}`, { note: "theirs" });
await tab.fill(`[name="note ${id}"]`, "mine");
await pressTranslated(".two-texts button");
await until("both texts are kept", async () => (await stored()).note === "theirs\nmine");

step("a crawl's Stop is in sight on a phone");
await call("POST", "users", { users: [{ screenName: "seed.example" }], mark: { service: "followings-bluesky" } });
await tab.resize(390, 664);
await tab.go(`${base}/`);
await tab.shows("#crawl-followings-bluesky", /Stop/);
assert.ok((await tab.evaluate("document.querySelector('#crawl-followings-bluesky button').getBoundingClientRect().right")) <= 390);

step("withdrawing an invite in a playground offers to require invites");
await tab.go(`${base}/dashboard/clients`);
await tab.fill("#asker", "The Daily Example");
await tab.click("#invite-form button");
await tab.click("[data-action=withdraw]");
await tab.shows("dialog", /Require an invite/);
await tab.click("dialog button");
await until("invites are required", async () => (await call("GET", "settings")).enrollment === "invite");

step("the console says that the browser is too old");
await (await browser.open(`${base}/signin`, "delete Array.prototype.toSorted")).shows("body", /^This browser is too old/);
await browser.close();
process.exit(0);

// The pages' copies of rules that the program has too. `SharedRuleTests` puts the same cases to the program.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { script } from "./scripts.mjs";

const [{ detailsOf }, links, { isShort }, rows, { verdictWords }] = await Promise.all(
  ["bluesky", "links", "lists", "rows", "words"].map(script),
);
const cases = name => JSON.parse(readFileSync(new URL(`../../Fixtures/Rules/${name}.json`, import.meta.url)));

test("when a list is cut short", () => {
  for (const one of cases("short-lists")) assert.equal(isShort(one.shown, one.counted), one.isShort, JSON.stringify(one));
});

test("the links to groups", () => {
  for (const { text, platform, label, address } of cases("group-links")) {
    const link = links.groupAt(text);
    assert.deepEqual([link?.platform, link && links.labelOf(link)], [platform, label], text);
    if (address) assert.equal(links.addressOf(link), address);
    if (link) assert.deepEqual(links.groupAt(links.addressOf(link)), link);
  }
});

test("the titles of groups", () => {
  for (const { groups, titles } of cases("group-titles")) {
    assert.deepEqual(links.plainTitles(groups.map(({ address, title }) => ({ link: links.groupAt(address), title }))), titles);
  }
});

test("what an answer means", () => {
  const { verdicts, reasons, flags, rows: answers } = cases("answers");
  assert.deepEqual(verdictWords, { ...verdicts, "": "No answer" });
  assert.deepEqual(Object.keys(rows.whyWords).sort(), ["", ...reasons].sort());
  assert.deepEqual(Object.keys(rows.flagWords).sort(), [...flags].sort());
  for (const added of answers) assert.equal(rows.mayAccept({ added }), added.mayAccept, JSON.stringify(added));
});

test("the tab reports every field that a profile has on Bluesky", () => {
  const { cells, bluesky } = cases("profile");
  const textsIn = part => (typeof part === "object" ? Object.values(part).flatMap(textsIn) : [String(part)]);
  const reported = detailsOf(bluesky, { wantsProfile: true });
  const onBluesky = Object.keys(cells).filter(field => textsIn(bluesky).includes(cells[field]));
  const missing = onBluesky.filter(field => String(reported[field]) !== cells[field]);
  assert.deepEqual(missing, [], `detailsOf in bluesky.js must report ${missing}`);
  assert.deepEqual(Object.keys(reported).sort(), onBluesky.sort());
});

test("the console shows every field of a profile", () => {
  const { cells } = cases("profile");
  const fields = Object.keys(cells);
  const added = Object.fromEntries(fields.map(field => [field, field]));
  const table = { headings: ["account", ...fields], accountColumn: "account", added, rows: [{ cells: ["ann", ...Object.values(cells)] }] };
  // The account's own cell has these two.
  const shown = ["displayName", "bio", ...rows.furtherColumns(table, rows.rowsOf(table)).map(({ key }) => key)];
  for (const field of fields) assert.ok(shown.includes(field), `laterColumns in rows.js needs a label for ${field}`);
});

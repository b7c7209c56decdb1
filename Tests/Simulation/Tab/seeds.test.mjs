// Runs the scenarios of many seeds. DMCHECK_FIRST_SEED and DMCHECK_SEEDS choose them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Scenario } from "./scenario.mjs";

const first = Number(process.env.DMCHECK_FIRST_SEED || 1);
const count = Number(process.env.DMCHECK_SEEDS || 40);

test("the list ends, no result is dropped, no lease lies idle, and the pace holds", async () => {
  const failures = [];
  for (let seed = first; seed < first + count; seed++) {
    const repetition = `to repeat: DMCHECK_FIRST_SEED=${seed} DMCHECK_SEEDS=1 node --test Tests/Simulation/Tab/seeds.test.mjs`;
    const scenario = new Scenario(seed);
    await scenario.run().catch(error => failures.push(`${error.message}\n  after ${scenario.story.join(", ")}\n  ${repetition}`));
  }
  assert.ok(failures.length === 0, `${failures.length} of ${count} seeds fail:\n${failures.slice(0, 10).join("\n")}`);
});

test("the seed decides the run", async () => {
  assert.equal(await new Scenario(first).run(), await new Scenario(first).run());
});

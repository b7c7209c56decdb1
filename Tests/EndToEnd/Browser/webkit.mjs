// The ways of a volunteer and of an organiser in WebKit, the engine of Safari.

import { folder, step } from "./rig.mjs";
import { walk } from "./walks.mjs";
import { openWebKit } from "./webdriver.mjs";

await walk(await openWebKit(`${folder}/webkit`));
step("passed");
process.exit(0);

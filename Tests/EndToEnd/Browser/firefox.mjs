// The ways of a volunteer and of an organiser in Firefox.

import { folder, step } from "./rig.mjs";
import { walk } from "./walks.mjs";
import { openFirefox } from "./webdriver.mjs";

await walk(await openFirefox(process.env.FIREFOX, `${folder}/firefox`));
step("passed");
process.exit(0);

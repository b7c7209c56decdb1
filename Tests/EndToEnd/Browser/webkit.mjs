// The ways of a volunteer and of an organiser in WebKit, the engine of Safari.

import { folder, step } from "./rig.mjs";
import { walk } from "./walks.mjs";
import { openWebKit } from "./webdriver.mjs";

// A tab that a person closes gets `beforeunload`. The driver omits that.
const close = tab => tab.evaluate("dispatchEvent(new Event('beforeunload'))").then(() => tab.close());

await walk(await openWebKit(`${folder}/webkit`), close);
step("passed");
process.exit(0);

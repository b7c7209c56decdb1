// The row under the pointer in WebKit, which has no scroll anchoring. Scripts/dev/test-browser runs this.

import { folder, step } from "./rig.mjs";
import { checkRowUnderPointer, startCampaign } from "./steadiness.mjs";
import { openWebKit } from "./webdriver.mjs";

const [campaign, browser] = await Promise.all([startCampaign(), openWebKit(`${folder}/webkit`)]);
const tab = await browser.open(`${campaign.base}/signin`);

step("the row under the pointer stays the same person");
await checkRowUnderPointer(tab, campaign, selector => tab.hover(selector));
process.exit(0);

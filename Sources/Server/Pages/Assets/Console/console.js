// The console's script. It brings to life the parts that the page has.

import { enableButtons, enableInvites, enableRules, enableSignIn, guardAgainstSpaceBar } from "./actions.js";
import { enableAnswers } from "./answers.js";
import { enableChanges, enableSchedule } from "./changes.js";
import { enableChecking } from "./checking.js";
import { ignoreSecondClicks } from "./common.js";
import { enableBackup, enableNewOrganiser, enableRemoval } from "./duties.js";
import { enableDownloads } from "./jobs.js";
import { keepUpToDate } from "./live.js";
import { enableNetwork } from "./network.js";
import { enableSenders } from "./senders.js";
import { enableTabs } from "./tabs.js";
import { enableUpload } from "./upload.js";

const parts = {
  "sign-in": enableSignIn,
  upload: enableUpload,
  "senders-form": enableSenders,
  answers: enableAnswers,
  tabs: enableTabs,
  picture: enableNetwork,
  "changed-rows": enableChanges,
  schedule: enableSchedule,
  checking: enableChecking,
  "invite-form": enableInvites,
  "rules-form": enableRules,
  removal: enableRemoval,
  "download-backup": enableBackup,
  "new-organiser": enableNewOrganiser,
};
const enabled = new WeakSet();

/** A part can come with an update, as the picture does when a question is added. @returns {void} */
function enableParts() {
  for (const [id, enable] of Object.entries(parts)) {
    const found = document.getElementById(id);
    if (!found || enabled.has(found)) continue;
    enabled.add(found);
    enable(found);
  }
}

enableParts();
document.addEventListener("refreshed", enableParts);
for (const link of document.querySelectorAll("nav a")) if (link.getAttribute("href") === location.pathname) link.ariaCurrent = "page";
enableButtons();
enableDownloads();
// People press the excepted ones several times on purpose.
ignoreSecondClicks("button:not(#earlier, #later, #zoom-in, #zoom-out, th button), input[data-id], #rows a");
guardAgainstSpaceBar();
if (document.querySelector("[data-live]")) keepUpToDate();

// Feeds the picture of a dataset's network.

import { attempt, part } from "./api.js";
import { callAsJob } from "./jobs.js";
import { Picture } from "./picture.js";
import { beginUnlessLarge, follow } from "./progress.js";

// Every new follow moves the whole picture, which nobody could read if it happened all the time.
const restSeconds = 20;

/** Her chosen columns, as a query's last part. Commas separate the headings, so those are named without theirs. @returns {string} */
function chosenColumns() {
  const chosen = [...part("graph-columns").querySelectorAll("input")].filter(box => box.checked);
  return chosen.length > 0 ? `columns=${encodeURIComponent(chosen.map(box => box.value.replaceAll(",", "")).join(","))}` : "";
}

/** @param {HTMLElement} place @returns {void} */
export function enableNetwork(place) {
  function updateLinks() {
    for (const link of part("network").querySelectorAll(".links a")) {
      const plain = (link.getAttribute("href") ?? "").replace(/&columns=.*/, "");
      link.setAttribute("href", [plain, chosenColumns()].filter(Boolean).join("&"));
    }
  }
  part("graph-columns").addEventListener("change", updateLinks);
  // A browser may keep the ticks when the page is reloaded.
  updateLinks();
  beginUnlessLarge(place, "Draw the network", () => {
    const picture = new Picture(place, `${place.dataset.name}-follows`);
    picture.say("Drawing…");
    const say = (/** @type {string} */ text) => picture.say(text);
    async function read() {
      const columns = chosenColumns();
      const network = await callAsJob("GET", `${place.dataset.path}/network${columns && `?${columns}`}`, undefined, "Drawing", say);
      if (columns === chosenColumns()) await picture.show(network);
    }
    part("graph-columns").addEventListener("change", () => attempt(read));
    follow(read, say, restSeconds);
  });
}

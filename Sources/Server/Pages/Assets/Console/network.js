// Feeds the picture of a dataset's network.

import { callAsJob } from "./jobs.js";
import { Picture } from "./picture.js";
import { beginUnlessLarge, follow } from "./progress.js";

// Every new follow moves the whole picture, which nobody could read if it happened all the time.
const restSeconds = 20;

/** @param {HTMLElement} place @returns {void} */
export function enableNetwork(place) {
  beginUnlessLarge(place, "Draw the network", () => {
    const picture = new Picture(place, `${place.dataset.name}-follows`);
    picture.say("Drawing…");
    const say = (/** @type {string} */ text) => picture.say(text);
    const read = async () => picture.show(await callAsJob("GET", `${place.dataset.path}/network`, undefined, "Drawing", say));
    follow(read, say, restSeconds);
  });
}

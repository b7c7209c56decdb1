// Feeds the picture of a dataset's network.

import { call } from "./api.js";
import { Picture } from "./picture.js";
import { beginUnlessLarge, follow } from "./progress.js";

// Every new follow moves the whole picture, which nobody could read if it happened all the time.
const restSeconds = 20;

/** @param {HTMLElement} place @returns {void} */
export function enableNetwork(place) {
  beginUnlessLarge(place, "Draw the network", () => {
    const picture = new Picture(place, `${place.dataset.name}-follows`);
    picture.say("Drawing…");
    const read = async () => picture.show(await call("GET", `${place.dataset.path}/network`));
    follow(read, text => picture.say(text), restSeconds);
  });
}

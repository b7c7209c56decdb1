// A worker that answers each message after the milliseconds that it names. A browser slows down the timers of a tab in the
// background, but not those of its workers.

addEventListener("message", ({ data }) => setTimeout(() => postMessage(data.id), data.milliseconds));

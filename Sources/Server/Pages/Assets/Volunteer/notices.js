// What a tab says while something keeps it from working.

/** @param {number} milliseconds Since 1970. @returns {string} */
const clockTime = milliseconds => new Date(milliseconds).toLocaleString("en", { weekday: "long", hour: "numeric", minute: "2-digit" });

export const busyNotice = "The server is busy or cannot be reached. This tab keeps trying.";

/** @param {string[]} otherNodes @returns {string} */
export function outageNotice(otherNodes) {
  const pages = otherNodes.slice(0, 2).map(node => `${node}/thanks`);
  // A browser calls a node with the cluster's own certificate only after its user has accepted that certificate.
  const advice = pages[0]?.startsWith("https:")
    ? `To go on at another server, open ${pages.join(" or ")} in a new tab and accept its certificate, or ask the organisers for a new link.`
    : "If this lasts, check your connection, or ask the organisers for the address of another server.";
  return `The server cannot be reached, and this tab keeps trying. ${advice}`;
}

/** @param {number} end @returns {string} */
export const throttleNotice = end =>
  `This tab is throttled, and gets no work until ${clockTime(end)}. Leave it open, or ask the organisers to reinstate you.`;

export const networkNotice =
  "Your network holds as many unreported accounts as it may. This tab gets work when others there report theirs. " +
  "Leave it open. If this lasts for minutes, ask the organisers to raise unreportedUsersPerSource.";

export const capabilityNotice =
  "This tab has taken as many accounts as it may in a few minutes (its usersPerWindow). Leave it open: it goes on by itself.";

/** @param {number} end @returns {string} */
export const coolDownNotice = end =>
  `This tab has given the remaining accounts back, and a cool-down (coolDownSeconds) keeps it from them until ${clockTime(end)}. ` +
  "Leave it open, or ask the organisers to vouch for you.";

/** @param {string} base Bluesky's address. @returns {string} */
export const blockedNotice = base =>
  `Bluesky cannot be reached. Check your connection, and whether a content blocker stops ${new URL(base).hostname}. This tab keeps trying.`;

export const blueskyFaultNotice = "Bluesky answers with errors. This tab keeps trying.";

/** @param {number} end @returns {string} */
export const pauseNotice = end => `Bluesky asked for a pause until ${new Date(end).toLocaleTimeString()}.`;

/**
 * The words for an error that has ended some work. The text of a script's own exception goes only to the browser's log.
 * @param {unknown} error
 * @returns {string}
 */
export function errorNotice(error) {
  // The browser's exceptions all have a more special name, such as TypeError.
  if (error instanceof Error && error.name === "Error") return error.message;
  console.error(error);
  return "Something has gone wrong in this page. Please reload it.";
}

// Keeps a phone's screen on. A phone that locks its screen suspends the tab.

export class ScreenLock {
  #isWanted = false;
  /** The lock that is held or asked for. @type {Promise<WakeLockSentinel | undefined> | undefined} */
  #lock;

  constructor() {
    // The browser ends the lock whenever the page is hidden.
    document.addEventListener("visibilitychange", () => this.#renew());
    // Safari may grant it only after a touch, which a reloaded page has not had.
    document.addEventListener("click", () => this.#lock?.then(lock => lock?.released === false || this.#renew()));
  }

  /** @param {boolean} isWanted @returns {void} */
  keepOn(isWanted) {
    if (isWanted === this.#isWanted) return;
    this.#isWanted = isWanted;
    this.#renew();
  }

  /** @returns {void} */
  #renew() {
    this.#lock?.then(lock => lock?.release());
    // Older browsers have no such lock, and a phone refuses it while its battery is low.
    this.#lock = this.#isWanted && !document.hidden ? navigator.wakeLock?.request("screen").catch(() => undefined) : undefined;
  }
}

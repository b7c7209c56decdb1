// Drives headless Chromium through the DevTools protocol on a pipe.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Polls until `probe` returns something true, and returns it. */
export async function until(what, probe) {
  let cause;
  for (const deadline = Date.now() + 120_000; Date.now() < deadline; await sleep(200)) {
    try {
      const value = await probe();
      if (value) return value;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`timed out waiting until ${what}`, { cause });
}

// Chromium draws parts of its own window as web pages, also without a screen. They cost a second of processor time for each tab.
const unusedFeatures = ["WebUIOmniboxPopup", "WebUIOmniboxAimPopup", "WebUIOmniboxFullPopup", "PreloadTopChromeWebUI",
  "SpareRendererForSitePerProcess", "InitialWebUI", "WebUIReloadButton"];

export class Chromium {
  /** Uncaught exceptions and violations of the content security policy, in any tab. */
  errors = [];
  #calls = new Map();
  #lastID = 0;

  /** `checks` say which certificates it accepts. */
  constructor(program, profile, checks = ["--ignore-certificate-errors"]) {
    this.process = spawn(program, [
      "--headless", "--remote-debugging-pipe", `--user-data-dir=${profile}`, "--no-sandbox", "--disable-gpu",
      "--disable-dev-shm-usage", "--hide-scrollbars", "--disable-smooth-scrolling", ...checks, "--no-proxy-server",
      "--no-first-run", "--disable-extensions", "--disable-component-extensions-with-background-pages", "--disable-component-update",
      `--disable-features=${unusedFeatures}`,
      "--disable-background-networking", "--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "about:blank",
    ], { stdio: ["ignore", "ignore", "ignore", "pipe", "pipe"] });
    let rest = "";
    this.process.stdio[4].setEncoding("utf8").on("data", text => {
      const messages = (rest + text).split("\0");
      rest = messages.pop();
      for (const message of messages) this.#receive(JSON.parse(message));
    });
  }

  #receive({ id, method, params, result, error }) {
    if (method === "Runtime.exceptionThrown") this.errors.push(params.exceptionDetails);
    if (method === "Log.entryAdded" && /Content.Security.Policy/.test(params.entry.text)) this.errors.push(params.entry.text);
    if (error) this.#calls.get(id)?.reject(new Error(error.message));
    else this.#calls.get(id)?.resolve(result);
    this.#calls.delete(id);
  }

  send(method, params = {}, sessionId = undefined) {
    const id = ++this.#lastID;
    this.process.stdio[3].write(`${JSON.stringify({ id, method, params, sessionId })}\0`);
    return new Promise((resolve, reject) => {
      this.#calls.set(id, { resolve, reject });
      setTimeout(reject, 120_000, new Error(`Chromium did not answer ${method}`)).unref();
    });
  }

  /** Opens `url` in a new tab. `preparation` is a script that runs before the page's own. A `stranger` shares no cookie or storage. */
  async open(url, preparation = "", stranger = false) {
    const context = stranger ? await this.send("Target.createBrowserContext") : {};
    const { targetId } = await this.send("Target.createTarget", { url: "about:blank", newWindow: true, ...context });
    const { sessionId } = await this.send("Target.attachToTarget", { targetId, flatten: true });
    const tab = new Tab((method, params) => this.send(method, params, sessionId));
    for (const domain of ["Runtime", "Log", "Page"]) await tab.send(`${domain}.enable`);
    await tab.send("Page.addScriptToEvaluateOnNewDocument", { source: preparation });
    await tab.send("Page.navigate", { url });
    await until(`${url} is loaded`, () => tab.evaluate("location.href !== 'about:blank' && document.readyState === 'complete'"));
    return tab;
  }

  async close() {
    this.send("Browser.close").catch(() => this.process.kill("SIGKILL"));
    await once(this.process, "exit");
  }
}

class Tab {
  constructor(send) {
    this.send = send;
  }

  async evaluate(expression) {
    const { result, exceptionDetails } = await this.send("Runtime.evaluate", { expression, returnByValue: true, awaitPromise: true });
    if (exceptionDetails) throw new Error(result.description);
    return result.value;
  }

  /** A page that is still loading does not count, because its styles have yet to hide some of its text. */
  shows(selector, pattern) {
    return until(`${selector} shows ${pattern}`, async () => {
      assert.match(await this.evaluate(`document.readyState === "complete" && document.querySelector("${selector}").innerText`), pattern);
      return true;
    });
  }

  /** A page shows its controls before its scripts have run. */
  #waitFor(selector) {
    const found = `document.querySelector(${JSON.stringify(selector)})`;
    const probe = `document.readyState === "complete" && (${found}.checkVisibility?.() ?? ${found}.getClientRects().length)`;
    return until(`${selector} is there`, () => this.evaluate(probe));
  }

  /** Clicks as a mouse would, so the element also gets the focus. */
  async click(selector) {
    await this.#waitFor(selector);
    await this.evaluate(`{ const found = document.querySelector(${JSON.stringify(selector)}); found.focus(); found.click(); }`);
  }

  /** Clicks with the pointer itself, `count` times in a row. Only such a click may open a tab. */
  async point(selector, count = 1) {
    await this.#waitFor(selector);
    const found = `document.querySelector(${JSON.stringify(selector)})`;
    // The page may still scroll, because of a key that was pressed before.
    const place = await until(`the pointer is over ${selector}`, async () => {
      const middle = await this.evaluate(`{
        ${found}.scrollIntoView({ block: "center" });
        const { x, y, width, height } = ${found}.getBoundingClientRect();
        ({ x: x + width / 2, y: y + height / 2 });
      }`);
      await this.send("Input.dispatchMouseEvent", { type: "mouseMoved", ...middle });
      return (await this.evaluate(`${found}.contains(document.elementFromPoint(${middle.x}, ${middle.y}))`)) && middle;
    });
    for (let clickCount = 1; clickCount <= count; clickCount++) {
      for (const type of ["mousePressed", "mouseReleased"]) await this.send("Input.dispatchMouseEvent", { type, ...place, button: "left", clickCount });
    }
  }

  async press(key, windowsVirtualKeyCode, text) {
    await this.send("Input.dispatchKeyEvent", { type: "keyDown", key, windowsVirtualKeyCode, text });
    await this.send("Input.dispatchKeyEvent", { type: "keyUp", key, windowsVirtualKeyCode });
  }

  resize(width, height) {
    return this.send("Emulation.setDeviceMetricsOverride", { width, height, deviceScaleFactor: 1, mobile: false });
  }

  /** Whether the whole element is in the window, and a click on its middle would reach it. */
  isInSight(selector) {
    return this.evaluate(`{
      const found = document.querySelector(${JSON.stringify(selector)});
      const { left, top, right, bottom } = found.getBoundingClientRect();
      left >= 0 && top >= 0 && right <= innerWidth && bottom <= innerHeight
        && found.contains(document.elementFromPoint((left + right) / 2, (top + bottom) / 2));
    }`);
  }

  async fill(selector, text) {
    await until(`${selector} is there`, () => this.evaluate(`document.readyState === "complete" && !!document.querySelector(${JSON.stringify(selector)})`));
    await this.evaluate(`{
      const field = document.querySelector(${JSON.stringify(selector)});
      field.focus();
      field.value = ${JSON.stringify(text)};
      for (const kind of ["input", "change"]) field.dispatchEvent(new Event(kind, { bubbles: true }));
    }`);
  }

  async choose(selector, file) {
    await this.#waitFor(selector);
    const { result } = await this.send("Runtime.evaluate", { expression: `document.querySelector(${JSON.stringify(selector)})` });
    await this.send("DOM.setFileInputFiles", { objectId: result.objectId, files: [file] });
  }

  async #load(method, params) {
    await this.evaluate("window.isOld = true");
    await this.send(method, params);
    await until("the page is loaded", () => this.evaluate("!window.isOld && document.readyState === 'complete'"));
  }

  go(url) {
    return this.#load("Page.navigate", { url });
  }

  reload() {
    return this.#load("Page.reload");
  }

  close() {
    return this.send("Page.close");
  }

  /** Crashes the tab's process, so that no handler of the page runs. The call is never answered. */
  kill() {
    this.send("Page.crash").catch(() => {});
  }

  async #checkAccessibility() {
    if (!await this.evaluate("'axe' in window")) await this.evaluate(`${readFileSync(process.env.AXE, "utf8")}\n; 0`);
    assert.deepEqual(await this.evaluate(
      "axe.run({ preload: false, resultTypes: ['violations'] }).then(found => found.violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`))"), []);
  }

  /**
   * Checks that the page fits a wide and a narrow window, and that axe finds nothing. Each width has one of the colour schemes,
   * because axe is slow. If `prefix` is a path, each has both, and their pictures are saved.
   */
  async checkLayout(prefix) {
    // A page has its text before its styles.
    await this.#waitFor("body");
    for (const [size, width, scheme] of [["narrow", 360, "light"], ["wide", 1280, "dark"]]) {
      await this.resize(width, 800);
      const tooWide = `[...document.querySelectorAll("body *")].filter(part => part.getBoundingClientRect().right > ${width})`;
      const culprits = await this.evaluate(`${tooWide}.filter(part => !part.closest(".wide > *")).map(part => part.outerHTML.slice(0, 200))`);
      assert.equal(await this.evaluate("document.documentElement.scrollWidth"), width, `too wide: ${culprits.slice(0, 5)}`);
      assert.deepEqual(await this.evaluate(
        "[...document.querySelectorAll('.card')].filter(card => card.scrollWidth > card.clientWidth).map(card => card.innerText)"), []);
      for (const value of prefix ? ["light", "dark"] : [scheme]) {
        await this.send("Emulation.setEmulatedMedia", { features: [{ name: "prefers-color-scheme", value }] });
        // Scripts/dev/test-browser has said so if it has no axe.
        if (process.env.AXE !== "") await this.#checkAccessibility();
        if (!prefix) continue;
        const { data } = await this.send("Page.captureScreenshot", { captureBeyondViewport: true });
        writeFileSync(`${prefix}-${size}-${value}.png`, data, "base64");
      }
    }
  }
}

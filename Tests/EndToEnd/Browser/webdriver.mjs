// Drives Firefox and WebKit with the commands of WebDriver. Their tabs have the most used methods of those in chromium.mjs.
// Firefox takes the commands itself, through its Marionette protocol. WebKit needs WebKitWebDriver, and Xvfb for a screen.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { until } from "./chromium.mjs";
import { freePorts } from "./ports.mjs";

// Each command by its name in Marionette, with its method and path in HTTP.
const routes = {
  NewSession: "POST /session",
  Navigate: "POST /url",
  Refresh: "POST /refresh",
  ExecuteScript: "POST /execute/sync",
  FindElement: "POST /element",
  ElementClick: "POST /element/ID/click",
  ElementSendKeys: "POST /element/ID/value",
  PerformActions: "POST /actions",
  NewWindow: "POST /window/new",
  SwitchToWindow: "POST /window",
  CloseWindow: "DELETE /window",
  GetWindowHandle: "GET /window",
  SetWindowRect: "POST /window/rect",
  TakeScreenshot: "GET /screenshot",
};

/** The browser's proxy for everything but loopback. It hangs up, so no request leaves this machine. */
async function startDeadEnd() {
  const server = createServer(socket => socket.destroy()).unref();
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.address().port;
}

/** Starts programs whose home and log are in `home`. They end with this process, and so do their children. */
function launcher(home) {
  mkdirSync(home, { recursive: true });
  const log = openSync(`${home}/log`, "a");
  const groups = [];
  const end = () => {
    for (const pid of groups.splice(0)) if (existsSync(`/proc/${pid}`)) process.kill(-pid, "SIGKILL");
  };
  process.prependListener("exit", end);
  const launch = (program, options, variables = {}, output = log) => {
    const env = { ...process.env, HOME: home, TMPDIR: home, ...variables };
    const child = spawn(program, options, { env, detached: true, stdio: ["ignore", output, log] });
    groups.push(child.pid);
    return child;
  };
  return { launch, end };
}

/** Returns a function that sends a command. A message is its length in bytes, a colon, and JSON. */
async function connectMarionette(port) {
  const socket = await until("Firefox listens", async () => {
    const attempt = connect(port, "127.0.0.1");
    await once(attempt, "connect");
    return attempt;
  });
  const calls = new Map();
  let [received, lastID] = [Buffer.alloc(0), 0];
  socket.on("error", () => {});
  socket.on("close", () => {
    for (const answer of calls.values()) answer({ message: "Firefox has ended" });
  });
  socket.on("data", bytes => {
    received = Buffer.concat([received, bytes]);
    for (let colon = received.indexOf(":"); colon > 0; colon = received.indexOf(":")) {
      const end = colon + 1 + Number(received.subarray(0, colon));
      if (received.length < end) return;
      const { 1: id, 2: error, 3: result } = JSON.parse(received.subarray(colon + 1, end));
      received = received.subarray(end);
      calls.get(id)?.(error, result);
      calls.delete(id);
    }
  });
  return (command, parameters = {}) =>
    new Promise((resolve, reject) => {
      const text = JSON.stringify([0, ++lastID, `WebDriver:${command}`, parameters]);
      const unwrap = result => (result && "value" in result ? result.value : result);
      calls.set(lastID, (error, result) => (error ? reject(new Error(`${command}: ${error.message}`)) : resolve(unwrap(result))));
      socket.write(`${Buffer.byteLength(text)}:${text}`);
    });
}

export async function openFirefox(program, home) {
  const { launch, end } = launcher(home);
  const [[port], deadEnd] = await Promise.all([freePorts(1), startDeadEnd()]);
  const preferences = {
    "marionette.port": port,
    "network.proxy.type": 1,
    "network.proxy.http": "127.0.0.1",
    "network.proxy.http_port": deadEnd,
    "network.proxy.ssl": "127.0.0.1",
    "network.proxy.ssl_port": deadEnd,
    "network.proxy.failover_direct": false,
    "network.proxy.allow_bypass": false,
    "network.trr.mode": 5,
    "network.dns.forceResolve": "127.0.0.1",
    "network.captive-portal-service.enabled": false,
    "network.connectivity-service.enabled": false,
    // Spare processes only cost time.
    "dom.ipc.processPrelaunch.enabled": false,
    "browser.newtabpage.enabled": false,
  };
  const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`);
  writeFileSync(`${home}/user.js`, lines.join(""));
  launch(program, ["--headless", "--marionette", "--no-remote", "--profile", home]);

  const send = await connectMarionette(port);
  await send("NewSession", { acceptInsecureCerts: true });
  return new Browser(send, end, "tab");
}

export async function openWebKit(home) {
  const { launch, end } = launcher(home);
  const [[port, inspector], deadEnd] = await Promise.all([freePorts(2), startDeadEnd()]);
  const screen = launch("Xvfb", ["-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1400x1000x24"], {}, "pipe");
  const variables = {
    DISPLAY: `:${Number.parseInt(String(await once(screen.stdout, "data")), 10)}`,
    WEBKIT_INSPECTOR_SERVER: `127.0.0.1:${inspector}`,
    WEBKIT_DISABLE_COMPOSITING_MODE: "1",
    NO_AT_BRIDGE: "1",
  };
  const folders = ["/usr/libexec", ...readdirSync("/usr/lib").map(name => `/usr/lib/${name}`)];
  const program = folders.flatMap(folder => ["4.1", "4.0"].map(api => `${folder}/webkit2gtk-${api}/MiniBrowser`)).find(existsSync);
  assert.ok(program, "WebKit's MiniBrowser is not installed");
  launch(program, ["--automation", `--proxy=http://127.0.0.1:${deadEnd}`, "--ignore-host=127.0.0.1"], variables);
  // The driver tries only once to connect.
  const listening = `0100007F:${inspector.toString(16).toUpperCase()} 00000000:0000 0A`;
  await until("WebKit listens", () => readFileSync("/proc/net/tcp", "utf8").includes(listening));
  launch("WebKitWebDriver", [`--port=${port}`, "--host=127.0.0.1", `--target=127.0.0.1:${inspector}`], variables);

  let base = `http://127.0.0.1:${port}`;
  async function send(command, { id, ...parameters } = {}) {
    const [method, path] = routes[command].replace("ID", id).split(" ");
    const answer = await fetch(base + path, { method, body: method === "POST" ? JSON.stringify(parameters) : undefined });
    const { value } = await answer.json();
    if (!answer.ok) throw new Error(`${command}: ${value.error}: ${value.message}`);
    return value;
  }
  await until("WebKit's driver answers", async () => (await fetch(`${base}/status`)).ok);
  const address = `127.0.0.1:${deadEnd}`;
  const proxy = { proxyType: "manual", httpProxy: address, sslProxy: address, noProxy: ["127.0.0.1"] };
  const { sessionId } = await send("NewSession", { capabilities: { alwaysMatch: { acceptInsecureCerts: true, proxy } } });
  base += `/session/${sessionId}`;
  return new Browser(send, end, "window");
}

/** WebDriver talks to one tab at a time, so a test must await each call. */
class Browser {
  #send;
  #kind;
  #first;
  #current;

  /** `kind` says whether a new page gets a "tab" or a "window". */
  constructor(send, close, kind) {
    [this.#send, this.close, this.#kind] = [send, close, kind];
  }

  async #sendTo(handle, command, parameters) {
    if (this.#current !== handle) await this.#send("SwitchToWindow", { handle });
    this.#current = handle;
    return this.#send(command, parameters);
  }

  /** Opens `url` in a new tab. The first tab stays empty, because closing the last would end the session. */
  async open(url) {
    this.#first ??= await this.#send("GetWindowHandle");
    const { handle } = await this.#sendTo(this.#first, "NewWindow", { type: this.#kind });
    const tab = new Tab((command, parameters) => this.#sendTo(handle, command, parameters));
    await tab.resize(1280, 900);
    await tab.go(url);
    return tab;
  }
}

class Tab {
  constructor(send) {
    this.send = send;
  }

  /** Takes one expression, and no statements. A promise is awaited. */
  evaluate(expression) {
    return this.send("ExecuteScript", { script: `return (${expression});`, args: [], sandbox: null });
  }

  shows(selector, pattern) {
    return until(`${selector} shows ${pattern}`, async () => {
      assert.match(await this.evaluate(`document.readyState === "complete" && document.querySelector("${selector}").innerText`), pattern);
      return true;
    });
  }

  /** Waits for the element, scrolls to it, and returns its reference. */
  async #find(selector) {
    const found = `document.querySelector(${JSON.stringify(selector)})`;
    await until(`${selector} is there`, () => this.evaluate(`document.readyState === "complete" && ${found}.getClientRects().length`));
    await this.evaluate(`${found}.scrollIntoView({ block: "center" })`);
    return this.send("FindElement", { using: "css selector", value: selector });
  }

  /** Clicks with the pointer. */
  async click(selector) {
    await this.send("ElementClick", { id: Object.values(await this.#find(selector))[0] });
  }

  /** Moves the pointer over the element, and leaves it there. */
  async hover(selector) {
    const move = { type: "pointerMove", origin: await this.#find(selector), x: 0, y: 0 };
    await this.send("PerformActions", { actions: [{ type: "pointer", id: "mouse", actions: [move] }] });
  }

  /** Types the text, after what the field has already. */
  async fill(selector, text) {
    await this.send("ElementSendKeys", { id: Object.values(await this.#find(selector))[0], text });
  }

  choose(selector, file) {
    return this.fill(selector, file);
  }

  /** The size is that of the window, with its bars. */
  resize(width, height) {
    return this.send("SetWindowRect", { width, height });
  }

  async #load(command, parameters) {
    await this.evaluate("window.isOld = true");
    await this.send(command, parameters);
    await until("the page is loaded", () => this.evaluate("!window.isOld && document.readyState === 'complete'"));
  }

  go(url) {
    return this.#load("Navigate", { url });
  }

  reload() {
    return this.#load("Refresh");
  }

  close() {
    return this.send("CloseWindow");
  }

  async saveScreenshot(file) {
    writeFileSync(file, await this.send("TakeScreenshot", { full: false }), "base64");
  }
}

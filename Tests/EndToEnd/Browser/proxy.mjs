// A node behind Caddy with the shipped configuration. Pebble is the certificate authority. Scripts/dev/test-browser runs this.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { text } from "node:stream/consumers";
import { until } from "./chromium.mjs";
import { binary, bluesky, folder, freePorts, openBrowser, run, signIn, step, takePart, untilDone } from "./rig.mjs";

const [http, peer, plain, secure, acme, management] = await freePorts(6);
// The name resolves on every machine. Caddy is told to treat it as a public one.
const base = `https://localhost:${secure}`;
const shipped = name => readFileSync(new URL(`../../../cluster/${name}`, import.meta.url), "utf8");

async function send(url, authority, { json, ...options } = {}) {
  const [response] = await once(request(url, { ca: readFileSync(authority), family: 4, ...options }).end(JSON.stringify(json)), "response");
  return { status: response.statusCode, body: await text(response) };
}

step("Caddy gets a certificate from Pebble");
const [certificate, privateKey, root] = ["pebble.pem", "pebble.key", "root.pem"].map(name => `${folder}/${name}`);
const subject = ["-subj", "/CN=pebble", "-addext", "subjectAltName=IP:127.0.0.1"];
execFileSync("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", privateKey, "-out", certificate, ...subject], {
  stdio: "ignore",
});
const addresses = { listenAddress: `127.0.0.1:${acme}`, managementListenAddress: `127.0.0.1:${management}` };
writeFileSync(
  `${folder}/pebble.json`,
  JSON.stringify({ pebble: { ...addresses, certificate, privateKey, httpPort: plain, tlsPort: secure } }),
);
run("pebble", "pebble", ["-config", `${folder}/pebble.json`], { PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0" });
const fromPebble = async path => (await until("Pebble answers", () => send(`https://127.0.0.1:${management}/${path}`, certificate))).body;
writeFileSync(root, await fromPebble("roots/0"));
const local = [`http_port ${plain}`, `https_port ${secure}`, "default_bind 127.0.0.1", "skip_install_trust"];
const issuer = `tls {\nissuer acme {\ndir https://127.0.0.1:${acme}/dir\ntrusted_roots ${certificate}\n}\n}\n`;
writeFileSync(
  `${folder}/Caddyfile`,
  shipped("Caddyfile")
    .replace("admin off", `$&\n${local.join("\n")}`)
    .replace("reverse_proxy", `${issuer}$&`),
);
const variables = Object.fromEntries([...shipped("compose.yml").matchAll(/^ +(DMCHECK_\w+): "?([^"\n]*)/gm)].map(found => found.slice(1)));
Object.assign(variables, { DMCHECK_PUBLIC_URL: base, DMCHECK_HTTP: `127.0.0.1:${http}` });
run("node", binary, ["start", "--data", `${folder}/data`, "--peer", `127.0.0.1:${peer}`], variables);
run("caddy", "caddy", ["run", "--config", `${folder}/Caddyfile`], {
  ...variables,
  DOMAIN: "localhost",
  XDG_DATA_HOME: folder,
  XDG_CONFIG_HOME: folder,
});
await until("the node answers through Caddy", async () => (await send(`${base}/readyz`, root)).status === 200);

step("loopback grants nothing, with the proxy or without");
for (const path of ["/", "/metrics"]) {
  assert.deepEqual([(await send(base + path, root)).status, (await fetch(`http://127.0.0.1:${http}${path}`)).status], [401, 401]);
}

step("a browser signs in and invites; a tab and a terminal take part");
const key = new X509Certificate(await fromPebble("intermediates/0")).publicKey.export({ type: "spki", format: "der" });
const browser = openBrowser([`--ignore-certificate-errors-spki-list=${createHash("sha256").update(key).digest("base64")}`]);
const tab = await browser.open(`${base}/dashboard/datasets`);
const token = readFileSync(`${folder}/data/operator.token`, "utf8").trim();
await signIn(tab, token);
await tab.shows("h1", /Datasets/);
writeFileSync(
  `${folder}/list.csv`,
  bluesky
    .add(3000, 5000)
    .slice(1)
    .map(row => row.screenName)
    .join("\n"),
);
await tab.choose("#file", `${folder}/list.csv`);
await tab.click("#start");
await tab.shows("#status", /Checking|Starting/);
await tab.click("#check");
await tab.click("#tab-friends");
await tab.fill("#asker", "The organiser");
await tab.click("#invite-form button");
const link = await until("there is a link", () => tab.evaluate("document.querySelector('#link').value"));
assert.match(link, new RegExp(`^${base}/volunteer#invite=[\\w-]+,ca=public$`));
const friend = await takePart(await browser.open(link, "", true), "friend");
await friend.shows("#checked", /[1-9]/);
const [status] = await once(run("distrust", binary, ["work", link, "--limit", "1"]), "exit");
assert.equal(status, 1, "a terminal must not accept a certificate that its system does not trust");
run("work", binary, ["work", link], { SSL_CERT_FILE: root });
await untilDone(tab);
await tab.shows("#sentence", / of 2,999 accept/);
const operator = { authorization: `Bearer ${token}`, "content-type": "application/json" };
const { items } = JSON.parse((await send(`${base}/v1/clients`, root, { headers: operator })).body);
assert.deepEqual(
  items.filter(client => client.screenName !== "organiser").map(client => client.statistics.bucketsAssigned > 0),
  [true, true, true],
  "the tab, the terminal and the node, which confirms",
);

step("the node sees each caller's own address, whatever the caller claims");
await send(`${base}/v1/settings`, root, { method: "PATCH", headers: operator, json: { registrationsPerMinutePerSource: 1 } });
const [, invite] = /invite=([\w-]+)/.exec(link);
const statuses = [];
for (const [id, localAddress] of ["127.1.0.1", "127.1.0.1", "127.2.0.1"].entries()) {
  const headers = { "content-type": "application/json", "x-forwarded-for": `198.51.100.${id}` };
  const json = { screenName: "caller", secret: "s".repeat(43), invite };
  statuses.push((await send(`${base}/v1/clients/${id + 1}`, root, { method: "PUT", localAddress, headers, json })).status);
}
assert.deepEqual(statuses, [201, 429, 201]);
assert.deepEqual(browser.errors, []);

await browser.close();
step("passed");
process.exit(0);

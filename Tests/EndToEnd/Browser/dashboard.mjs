// The dashboard in a real browser, with relations and with clients that collude. pages.mjs runs this.

import { until } from "./chromium.mjs";

const secret = "s".repeat(43);
const [honest, liars] = [[101, 102, 103, 104, 105], [201, 202]];
const users = (prefix, count) => Array.from({ length: count }, (_, number) => ({ screenName: prefix + number }));

async function prepare(call) {
  async function work(id, service, result) {
    const token = `${id}.${secret}`;
    for (const lease of (await call("POST", "/v1/leases", { service, waitSeconds: 1 }, token)).leases) {
      const results = lease.users.map(({ screenName }) => ({ screenName, ...result }));
      await call("POST", `/v1/leases/${lease.id}/results`, { results }, token);
    }
  }

  const { invite } = await call("POST", "/v1/invites", { uses: 2, expiresInSeconds: 600 });
  for (const id of [...honest, ...liars]) {
    await call("PATCH", "/v1/settings", { enrollment: liars.includes(id) ? "invite" : "open" });
    const registration = { screenName: `helper${id}`, secret, capability: { usersPerWindow: 100_000 } };
    await call("PUT", `/v1/clients/${id}`, liars.includes(id) ? { ...registration, invite } : registration);
  }
  await call("PUT", "/v1/services/followings", { maxDepth: 1, dailyBudget: 20 });
  await call("POST", "/v1/users", { users: users("seed", 1), mark: { service: "followings" } });
  await work(101, "followings", { related: users("friend", 40), note: "<b>not bold</b>" });
  await work(102, "followings", { related: users("seed", 3) });

  await call("PUT", "/v1/services/dmcheck", { trust: "sampled", distinctNetworks: false, trustAfter: 10, minimumAgreement: 0.01 });
  // Each team checks its own users, so it is certain who is compared with whom.
  for (const [round, team] of [[101, 102], [103, 104], [201, 202], [105, 201, 101], [202, 103, 102]].entries()) {
    await call("POST", "/v1/users", { users: users(`round${round}_`, round < 2 ? 20 : 4), mark: { service: "dmcheck" } });
    for (const id of team.flatMap(id => [id, id])) await work(id, "dmcheck", { verdict: liars.includes(id) ? "protected" : "dm" });
  }
  await until("the group is found", async () => (await call("GET", "/v1/trust/groups")).items.length > 0);
  await call("POST", "/v1/clients/201/quarantine", { reason: "agrees only with client 202" });
  await call("POST", "/v1/clients/201/revert", {});
}

export async function checkDashboard(browser, base, call, checkLayout) {
  await prepare(call);
  const tab = await browser.open(base);
  const click = selector => tab.evaluate(`document.querySelector('${selector}').click()`);
  await tab.shows("main", /Sign in to see and add datasets/);
  await checkLayout(tab, "overview");
  await click('nav a[href$="/cluster"]');
  await tab.shows("main", /over dailyBudget.*\s+followings\s+[1-9]/);

  await click('a[href$="/clients"]');
  await tab.shows("main", /helper201\s+helper202\s+\d of 2[^(]+\(2 volunteers\)/);
  await tab.shows("#client-201", /[1-9]\d* assigned\s+[1-9]\d* done, 0 dead/);
  await checkLayout(tab, "clients");
  await click('a[href$="/201"]');
  await tab.shows("main", /compared with[^]+202\s+100\.0%/i);
  await checkLayout(tab, "client");

  await click('a[href$="/users"]');
  await tab.shows("h1", /Accounts/);
  await tab.evaluate("document.querySelector('input').value = ' @See'");
  await click("button");
  await tab.shows("#users", /seed0/);
  await checkLayout(tab, "search");
  await click('a[href$="/seed0"]');
  await tab.shows("main", /<b>not bold<\/b>/);
  await tab.shows("#in", /friend/);
  await checkLayout(tab, "user");
  await click("#out a[rel=next]");
  await tab.shows("#out", /First page/);
  await tab.close();
}

"""A node that cannot or may not confirm holds nobody up."""

import json
import shutil

from campaign import Campaign
from nodes import dmcheck, wait_until


class Confirmers(Campaign):
    def confirmers(self):
        return [client for client in self.node.items("/v1/clients") if client["screenName"] == "dmcheck_node"]

    def test_a_rate_limit_is_like_an_outage(self):
        self.bluesky.serve = lambda _: (429, {"error": "RateLimitExceeded"})
        self.start()
        self.add("people", 30)
        wait_until(self.confirmers, "the node is ready to confirm")
        self.finish("people", [self.volunteer(1), self.volunteer(2)])
        wait_until(lambda: "cannot reach Bluesky" in self.said("node", "list"), "the status names the limit")

    def test_a_node_that_works_leaves_too_if_the_limit_lasts(self):
        self.bluesky.serve = lambda _: (429, {"error": "RateLimitExceeded"})
        self.start("--work")
        wait_until(lambda: self.node.items("/v1/clients"), "the node is ready to work")
        self.add("people", 30)
        self.finish("people", [self.volunteer(1), self.volunteer(2)])

    def test_its_quarantine_outlasts_a_restart(self):
        self.start()
        self.add("first", 10)
        self.finish("first", [self.volunteer(1)])
        self.said("client", "quarantine", self.confirmers()[0]["id"], "--reason", "a wrong proxy")
        self.node.__exit__()
        self.start()
        self.bluesky.requests.clear()
        self.add("second", 10)
        self.finish("second", [self.volunteer(2), self.volunteer(3)])
        self.assertEqual(self.bluesky.requests, [])

    def test_nobody_waits_for_the_only_one_after_it_has_died(self):
        founder = self.start(name="n1")
        token = self.folder / "join.token"
        self.said("join-token", "create", "--uses", "2", "--out", token)
        peer = json.loads((founder.data / "node.json").read_text())["peer"]
        for name in ("n2", "n3"):
            self.start("--no-work", "--join", peer, "--join-token-file", token, name=name)
        shutil.copy(founder.data / "operator.token", self.node.data)
        wait_until(lambda: self.node.call("GET", "/v1/cluster").get("survivesFailures") == 1, "the cluster survives a loss")
        self.add("first", 10)
        self.finish("first", [self.volunteer(1)])

        founder.__exit__()
        self.add("second", 10)
        self.finish("second", [self.volunteer(2), self.volunteer(3)])

    def test_a_playground_never_becomes_public(self):
        self.start("--playground")
        self.said("settings", "set", "enrollment=invite")
        self.node.__exit__()
        options = [word for word in self.node.command[1:] if word != "--playground"]
        refused = dmcheck(*options, "--public-url", "https://dm.example", **self.variables)
        self.assertEqual(refused.returncode, 1, refused.stderr)
        self.assertRegex(refused.stderr, "playground.* --public-url is refused")

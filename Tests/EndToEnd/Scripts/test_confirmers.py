"""A node that cannot or may not confirm holds nobody up."""

import json
import shutil

from campaign import BLUESKY, X, Campaign
from nodes import dmcheck, succeed, wait_until


class Confirmers(Campaign):
    def confirmers(self):
        return [client for client in self.node.items("/v1/clients") if client["screenName"] == "dmcheck_node"]

    def test_it_obeys_a_long_rate_limit_and_stands_aside(self):
        refusal = (429, {"error": "RateLimitExceeded"}, ("Retry-After", "600"))
        for option in ((), ("--work",)):
            with self.subTest(option):
                name, asked = f"limited{len(option)}", []
                self.bluesky.serve = lambda address, asked=asked: asked.append(address) or refusal
                self.start(*option, name=name)
                self.add(name, 30)
                self.finish(name, [self.volunteer(1), self.volunteer(2)])
                wait_until(lambda: "cannot reach Bluesky" in self.said("node", "list"), "the status names the limit")
                self.assertLessEqual(len(asked), 2)

    def test_two_liars_gain_nothing_from_a_short_rate_limit(self):
        serve, refusals = self.bluesky.serve, [(429, {"error": "RateLimitExceeded"}, ("Retry-After", "2"))]
        self.bluesky.serve = lambda address: refusals.pop() if refusals else serve(address)
        self.start()
        self.said("service", "set", BLUESKY, "bucketSize=10")
        liars = [self.volunteer(network, lambda _: "suspended") for network in (1, 2)]
        self.add("people", 60)
        self.work_until(lambda: self.has_ended("people"), liars)
        self.assertEqual({row["handle"]: row["verdict"] for row in self.rows("people")}, self.truth)

        wait_until(lambda: "most volunteers disagree with node" in self.said("node", "list"), "the status names the node")
        self.assertIn(f"dmcheck client revert {self.confirmers()[0]['id']}", self.said("node", "list"))
        self.said("client", "revert", "helper1")
        wait_until(lambda: "disagree" not in self.said("node", "list"), "the operator has taken a side")

    def test_an_operators_order_outlasts_a_restart(self):
        for order in (("quarantine", "--reason", "a wrong proxy"), ("unvouch",)):
            with self.subTest(order[0]):
                self.start(name=order[0])
                self.add(f"first{order[0]}", 10)
                self.finish(f"first{order[0]}", [self.volunteer(1)])
                self.said("client", order[0], "dmcheck_node", *order[1:])
                self.node.__exit__()
                self.start(name=order[0])
                self.bluesky.requests.clear()
                self.add(f"second{order[0]}", 10)
                self.finish(f"second{order[0]}", [self.volunteer(2), self.volunteer(3)])
                self.assertEqual(self.bluesky.requests, [])

    def test_it_goes_on_after_a_reset_and_uses_no_budget(self):
        self.start()
        self.add("first", 10)
        self.finish("first", [self.volunteer(1)])
        self.assertIn("dmcheck_node (node)", self.said("client", "list"))
        self.said("client", "reset", "dmcheck_node")

        # A client in the node's own network keeps all that the network may have.
        self.node.call("PATCH", "/v1/settings", {"unreportedUsersPerSource": 5})
        self.add("hoarded", 100, X)
        hoarder = self.volunteer(0)
        wait_until(lambda: hoarder.call("POST", "/v1/leases", {"service": X})[1].get("reason") == "network", "the budget is used up")
        self.add("second", 5)
        self.finish("second", [self.volunteer(2)])

    def test_it_leaves_a_service_of_the_organisers_own_alone(self):
        self.start()
        self.said("service", "set", "chats", "--platform", "bluesky")
        self.said("service", "set", "chats", "ownChecker=false")
        self.node.call("POST", "/v1/users", {"users": [{"screenName": "ann.example"}], "mark": {"service": "chats"}})
        crew = [self.volunteer(network, lambda _: "dm") for network in (1, 2)]
        self.work_until(lambda: self.node.call("GET", "/v1/counts?service=chats")["done"] == 1, crew, "chats")
        self.assertEqual(self.bluesky.requests, [])

    def test_it_is_gone_with_its_node_after_a_restore(self):
        self.start(name="old")
        self.add("first", 10)
        self.finish("first", [self.volunteer(1)])
        self.said("backup", "--out", self.folder / "backup")
        self.node.__exit__()
        succeed("restore", self.folder / "backup", "--data", self.folder / "new", **self.variables)
        self.start("--no-work", name="new")
        self.add("second", 10)
        self.finish("second", [self.volunteer(2), self.volunteer(3)])
        wait_until(lambda: self.confirmers()[0]["state"] == "unregistered", "its volunteer is gone")
        self.assertEqual([(client["node"], client.get("vouched")) for client in self.confirmers()], [("old", None)])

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
        refused = dmcheck(*options, "--open", BROWSER="true", **self.variables)
        self.assertEqual(refused.returncode, 1, refused.stderr)
        self.assertRegex(refused.stderr, "playground.* --open is refused")

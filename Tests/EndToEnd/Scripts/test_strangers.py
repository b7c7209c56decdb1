"""With the default settings, only the invited see or answer a list, and a volunteer counts alone only when it is trusted."""

import json
import shutil
import subprocess
import time
import unittest

from campaign import BLUESKY, X, Campaign, Volunteer
from nodes import Node, dmcheck, succeed, wait_until

OPPOSITE = {"dm": "non_dm", "non_dm": "dm"}
# A node that would confirm notices work within a fifth of a second.
NOTICE_SECONDS = 1


class Admission(Campaign):
    def test_only_a_valid_invite_admits(self):
        self.start()
        self.add("people", 3)
        invite = self.invite()
        self.assertEqual(Volunteer(self.node, 1, self.truth.get, invite["invite"]).status, 201)
        self.node.call("DELETE", f"/v1/invites/{invite['id']}")
        for network, given in ((2, None), (3, invite["invite"])):
            stranger = Volunteer(self.node, network, self.truth.get, given)
            self.assertEqual(stranger.status, 403, stranger.answer)
            self.assertEqual(stranger.call("POST", "/v1/leases", {"service": BLUESKY})[0], 401)

    def test_a_page_without_a_token_names_nobody(self):
        self.start()
        self.add("guests", 30)
        volunteer = self.volunteer(1)
        self.finish("guests", [volunteer])
        operator = {"Authorization": "Bearer " + (self.node.data / "operator.token").read_text().strip()}
        names = f"guests|{volunteer.id}|{volunteer.name}"

        def page(path, headers):
            answer, content = self.node.exchange("GET", path, None, headers)
            return answer.status, content.decode()

        wait_until(lambda: volunteer.id in page("/metrics", operator)[1], "the operator's metrics name the client")
        for path in ("/metrics", "/dashboard/cluster"):
            status, text = page(path, {})
            self.assertEqual(status, 200, path)
            self.assertNotRegex(text, names)
        for path in ("/", "/dashboard/datasets", "/dashboard/datasets/guests", "/dashboard/users", "/dashboard/users/guests0.example",
                     "/dashboard/clients", f"/dashboard/clients/{volunteer.id}", "/dashboard/do-not-contact", "/dashboard/duties"):
            with self.subTest(path):
                self.assertEqual(page(path, operator)[0], 200)
                status, text = page(path, {})
                self.assertEqual(status, 401)
                self.assertNotRegex(text.replace(path, ""), names)

    def test_a_new_service_has_spot_checks_and_its_own_checker(self):
        self.start()
        self.said("service", "set", "chats", "--platform", "bluesky")
        services = {service["name"]: service for service in self.node.items("/v1/services")}
        self.assertIs(services["chats"]["ownChecker"], True)
        self.assertEqual({service["trust"] for service in services.values()}, {"sampled"})

    @unittest.skipUnless(shutil.which("openssl"), "needs the program openssl")
    def test_a_given_authority_is_the_only_one(self):
        command = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=other -keyout other.key -out other.pem"
        subprocess.run(["openssl", *command.split()], cwd=self.folder, check=True, capture_output=True)
        with Node(self.folder / "node", "--shards", "1", "--advertise", "localhost", **self.variables) as node:
            access = ["counts", "--url", f"https://localhost:{node.address.split(':')[1]}", "--token-file", node.data / "operator.token"]
            system, other = {"SSL_CERT_FILE": str(node.data / "certs/ca.pem")}, str(self.folder / "other.pem")
            succeed(*access, **system)
            for refused in (dmcheck(*access, "--ca", other, **system), dmcheck(*access, DMCHECK_CA=other, **system)):
                self.assertEqual(refused.returncode, 1)
                self.assertIn("certificate", refused.stderr)


class NodeConfirms(Campaign):
    def test_it_confirms_a_lone_volunteer_and_asks_for_nothing_else(self):
        self.start()
        self.add("people", 150)
        time.sleep(NOTICE_SECONDS)
        self.assertEqual(self.bluesky.requests, [])
        volunteer = self.volunteer(1)
        self.finish("people", [volunteer])
        self.assertCountEqual(volunteer.seen, self.truth)
        self.assertNotEqual(self.bluesky.requests, [])
        self.assertIn("dmcheck_node", self.said("client", "list"))

    def test_a_wrong_volunteer_leaves_no_wrong_verdict_without_a_flag(self):
        self.start()
        self.add("people", 60)
        self.work_until(lambda: self.has_ended("people"), [self.volunteer(1, lambda name: OPPOSITE[self.truth[name]])])
        self.assertEqual({row["handle"]: row["verdict"] for row in self.rows("people")}, self.truth)

    def test_it_sends_nothing_with_no_work_or_in_a_playground(self):
        for option in ("--no-work", "--playground"):
            with self.subTest(option):
                name = option.replace("-", "")
                self.start(option, name=name)
                # So the playground has results to confirm too.
                self.node.call("PUT", f"/v1/services/{BLUESKY}", {"trust": "sampled"})
                self.add(name, 10)
                volunteer = self.volunteer(1)
                self.work_until(lambda: len(volunteer.seen) == 10, [volunteer])
                time.sleep(NOTICE_SECONDS)
                self.assertEqual({row["flags"] for row in self.rows(name)}, {"unconfirmed"})
                self.assertEqual(self.bluesky.requests, [])

    def test_it_holds_nobody_up_while_it_cannot_reach_bluesky(self):
        self.bluesky.is_down = True
        self.start()
        # The others wait for the node for half of this time, if that is less than two minutes.
        self.node.call("PUT", f"/v1/services/{BLUESKY}", {"maxWaitSeconds": 40})
        self.add("first", 60)
        self.finish("first", [self.volunteer(1), self.volunteer(2)])
        wait_until(lambda: "node cannot reach Bluesky" in self.said("node", "list"), "the status names the outage")

        self.bluesky.is_down = False
        self.node.call("PUT", f"/v1/services/{BLUESKY}", {"maxWaitSeconds": 600})
        self.add("second", 10)
        self.finish("second", [self.volunteer(3)])
        # A node passes its warnings on once a second.
        wait_until(lambda: "cannot reach" not in self.said("node", "list"), "the status no longer names the outage")

    def test_the_other_nodes_go_on_when_one_is_killed(self):
        founder = self.start(name="n1")
        token = self.folder / "join.token"
        self.said("join-token", "create", "--uses", "2", "--out", token)
        peer = json.loads((founder.data / "node.json").read_text())["peer"]
        for name in ("n2", "n3"):
            self.start("--join", peer, "--join-token-file", token, name=name)
        shutil.copy(founder.data / "operator.token", self.node.data)
        wait_until(lambda: self.node.call("GET", "/v1/cluster").get("survivesFailures") == 1, "the cluster survives a loss")

        self.add("first", 10)
        self.finish("first", [self.volunteer(1)])
        founder.process.kill()
        founder.process.wait()
        self.add("second", 60)
        self.finish("second", [self.volunteer(2)])


class NobodyConfirms(Campaign):
    def test_everything_names_the_lone_friend_on_x_and_vouching_needs_no_look_up(self):
        self.start()
        self.add("people", 10, X)
        token = self.folder / "x.token"
        token.write_text("made-up")
        token.chmod(0o600)
        worked = succeed("work", self.invite()["link"], "--checker", "x", "--checker-token-file", token, "--limit", "10", **self.variables)
        (client,) = self.node.items("/v1/clients")
        self.assertEqual({row["flags"] for row in self.rows("people")}, {"unconfirmed"})
        for text in (worked.stdout + worked.stderr, self.said("dataset", "show", "people"), self.said("counts")):
            self.assertIn(f"dmcheck client vouch {client['id']}", text)

        requests = list(self.x.log)
        self.said("client", "vouch", client["id"])
        self.finish("people", [], X)
        self.assertEqual((self.x.log, self.bluesky.requests), (requests, []))

    def test_a_node_that_works_on_bluesky_is_not_waited_for_on_x(self):
        self.start("--work")
        wait_until(lambda: any(client.get("vouched") for client in self.node.items("/v1/clients")), "the node's volunteer is there")
        self.add("people", 30, X)
        self.finish("people", [self.volunteer(1), self.volunteer(2)], X)


class MadeUpVerdicts(Campaign):
    def test_they_must_be_asked_for_and_replace_no_real_one(self):
        self.start("--playground")
        self.add("people", 10)
        succeed("work", "--url", f"http://{self.node.address}", "--limit", "10", **self.variables)
        self.finish("people", [])

        self.said("dataset", "recheck", "people")
        demo, rejected = self.volunteer(1, lambda name: OPPOSITE[self.truth[name]]), []
        wait_until(lambda: rejected.extend(demo.work(BLUESKY, flags=["demo"])) or len(demo.seen) == 10, "the demo has reported")
        self.assertEqual([row["reason"] for row in rejected], ["conflictsWithEarlier"] * 10)
        self.assertEqual({row["handle"]: row["verdict"] for row in self.rows("people")}, self.truth)
        self.assertNotIn("demo", str(self.rows("people")))


class Playground(Campaign):
    def test_it_is_refused_where_other_machines_could_reach_it(self):
        data = self.folder / "node"
        for option, value in (("--public-url", "https://dm.example"), ("--http", "0.0.0.0:0"), ("--peer", "0.0.0.0:0")):
            with self.subTest(option):
                addresses = {"--http": "127.0.0.1:0", "--peer": "127.0.0.1:0", option: value}
                refused = dmcheck("start", "--playground", "--data", data, *sum(addresses.items(), ()), **self.variables)
                self.assertEqual(refused.returncode, 2)
                self.assertRegex(refused.stderr, f"--playground .* {option}")
                self.assertFalse(data.exists())

    def test_it_says_so_and_admits_anybody(self):
        self.start("--playground")
        wait_until(lambda: "playground" in self.node.log.read_text(), "the log says so")
        self.assertIn("playground", self.said("node", "list"))
        self.assertIn(b"playground", self.node.exchange("GET", "/", None, {})[1])
        for trace in {"X-Forwarded-For": "192.0.2.7"}, {"Via": "1.1 Caddy"}, {"Host": "dm.example"}:
            for path in "/", "/check", "/v1/services":
                answer, body = self.node.exchange("GET", path, None, trace)
                self.assertEqual((answer.status, b"behind a proxy" in body), (403, True), (trace, path))
        self.assertEqual(Volunteer(self.node, 1, self.truth.get, None).status, 201)

    def test_it_changes_nothing_on_an_existing_folder(self):
        self.start().__exit__()
        self.start("--playground")
        self.assertNotIn("playground", self.said("node", "list"))
        self.assertEqual(Volunteer(self.node, 1, self.truth.get, None).status, 403)
        self.assertEqual({service["trust"] for service in self.node.items("/v1/services")}, {"sampled"})
        self.assertEqual(self.node.exchange("GET", "/", None, {})[0].status, 401)

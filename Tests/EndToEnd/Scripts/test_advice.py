"""A dataset that waits names the cause, and a command that ends the wait as it is printed."""

import re
import shlex
import subprocess

from campaign import BLUESKY, X, Campaign
from machine import built_program
from nodes import ENVIRONMENT, dmcheck, succeed, wait_until


class Advice(Campaign):
    def setUp(self):
        super().setUp()
        # What dmcheck login writes.
        token = self.folder / "x.token"
        token.write_text("made-up")
        token.chmod(0o600)

    def follow(self, dataset, command):
        """Runs the advice that begins with these words, and returns all that the dataset has said."""
        wait_until(lambda: f'"dmcheck {command}' in self.said("dataset", "show", dataset), f"the dataset advises {command}")
        shown = self.said("dataset", "show", dataset)
        words = shlex.split(re.search(f'"dmcheck ({command}[^"]*)"', shown)[1])
        process = subprocess.Popen(
            [built_program(), *words], cwd=self.folder, env=ENVIRONMENT | self.variables | {"XDG_CONFIG_HOME": str(self.folder)},
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_until(lambda: self.has_ended(dataset) or process.poll() == 0, f"{words} ends the wait, or reaches its limit")
        process.terminate()
        return shown

    def test_without_a_volunteer(self):
        for service in (BLUESKY, X):
            with self.subTest(service):
                name = service.replace("dmcheck", "d").replace("-", "")
                self.start("--no-work", name=name)
                self.add(name, 10, service)
                self.follow(name, "work")
                self.finish(name, [], service)

    def test_with_a_lone_volunteer(self):
        for service, command in ((BLUESKY, "client vouch"), (X, "work")):
            with self.subTest(command):
                name = command[:4]
                self.start("--no-work", name=name)
                self.add(name, 10, service)
                lone = self.volunteer(1)
                self.work_until(lambda lone=lone: len(lone.seen) == 10, [lone], service)
                self.follow(name, command)
                self.finish(name, [], service)

    def test_when_the_node_cannot_reach_bluesky(self):
        reachable = self.variables["DMCHECK_BLUESKY_URL"]
        self.variables["DMCHECK_BLUESKY_URL"] = "http://127.0.0.1:9"
        self.start("--work")
        self.variables["DMCHECK_BLUESKY_URL"] = reachable
        self.add("people", 9)
        self.said("dataset", "set", "people", "--from", self.bluesky.world.add("me", "all").handle)
        self.assertIn("cannot reach Bluesky", self.follow("people", "work"))
        self.assertIn("You can write to 3 of 9 accounts", self.said("dataset", "show", "people"))

    def test_when_two_disagree(self):
        self.start()
        self.add("people", 9, X)
        crew = [self.volunteer(1), self.volunteer(2, lambda _: "dm")]
        self.work_until(lambda: all(len(friend.seen) == 9 for friend in crew), crew, X)
        wait_until(lambda: self.said("client", "list").count("33.33 % (3 of 9 agreed, 6 in dispute)") == 2, "neither looks perfect")
        shown = self.follow("people", "work")
        self.assertIn(f"6 accounts wait for a third volunteer, because the volunteers {crew[0].id} and {crew[1].id} disagree", shown)
        self.assertNotIn("vouch", shown)
        wait_until(lambda: "3 accounts on X wait" in self.said("dataset", "show", "people"), "what the liar has confirmed is asked again")
        self.follow("people", "work")
        self.finish("people", [], X)

    def test_when_a_dispute_has_failed(self):
        self.start()
        self.said("service", "set", X, "maxWaitSeconds=5")
        self.add("people", 3, X)
        crew = [self.volunteer(1), self.volunteer(2, lambda _: "dm")]
        self.work_until(lambda: self.has_ended("people"), crew, X)
        advice = re.search(r'ask them again, run "dmcheck ([^"]*)"', self.said("dataset", "show", "people"))
        succeed(*shlex.split(advice[1]))
        self.assertFalse(self.has_ended("people"))

    def test_when_the_only_volunteer_is_quarantined(self):
        self.start()
        self.add("people", 9, X)
        liar = self.volunteer(1, lambda _: "dm")
        self.work_until(lambda: len(liar.seen) == 9, [liar], X)
        self.said("client", "quarantine", liar.name, "--reason", "all are open")
        wait_until(lambda: "vouch" not in self.said("dataset", "show", "people"), "all shards know it")
        self.assertIn("1 volunteer was quarantined", self.follow("people", "work"))
        self.finish("people", [], X)

    def test_an_organiser_with_premium_gets_her_work_list(self):
        self.x.world.is_verified = True
        self.start()
        self.add("people", 9, X)
        self.follow("people", "work")
        wait_until(lambda: self.has_ended("people"), "her results count")
        offered = self.said("dataset", "export", "people", "--only", "dm")
        self.assertEqual(re.findall(r"(people_\d),\d+,people_\d,dm,\S*,conditional", offered), ["people_0", "people_3", "people_6"])

    def test_a_name_stands_for_a_client_only_if_it_is_unique(self):
        self.start()
        first, second = self.volunteer(1), self.volunteer(2)
        self.assertIn(f"{first.id} is vouched for", self.said("client", "vouch", "Helper1"))
        second.call("PUT", f"/v1/clients/{second.id}", {"screenName": second.name, "secret": "s" * 43, "displayName": first.name})
        for name, cause in ((first.name, "2 clients have the name"), ("nobody", "no client has the id or name")):
            refused = dmcheck("client", "unvouch", name, "--data", self.node.data)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(cause, refused.stderr)

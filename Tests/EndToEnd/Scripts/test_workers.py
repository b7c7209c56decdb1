"""A real node keeps the wrong workers from a service, and tells the operator what keeps the right ones from it."""

import csv
import io
import os
import pty
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from machine import built_program
from nodes import ENVIRONMENT, PATIENCE_SECONDS, Node, dmcheck, succeed, wait_until

SECRET = "s" * 43
CHECKER = """import json, sys
for line in sys.stdin:
    print(json.dumps({"screenName": json.loads(line)["screenName"], "verdict": "non_dm"}), flush=True)
"""


class Workers(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.enterContext(Node(self.folder / "data", "--shards", "1", "--insecure-http"))
        self.place = ["--data", self.node.data]

    def operate(self, *words):
        return succeed(*words, *self.place).stdout

    def register(self, number, **capability):
        body = {"screenName": "ann", "secret": SECRET, "capability": {"usersPerWindow": 10_000, "windowSeconds": 900, **capability}}
        self.node.call("PUT", f"/v1/clients/{number}", body, token=f"{number}.{SECRET}")
        return lambda method, path, body=None: self.node.call(method, path, body, token=f"{number}.{SECRET}")

    def add_service(self):
        said = self.operate("service", "set", "chats", "--platform", "bluesky", "ownChecker=true")
        self.operate("users", "add", "--user", "ann.example", "--user", "zoe.example")
        self.operate("users", "mark", "--unmarked", "--service", "chats")
        return said

    def test_a_service_with_its_own_checker_is_offered_only_to_a_client_that_names_it(self):
        self.add_service()
        usual, special = self.register(1), self.register(2, services=["chats"])
        self.assertNotIn("chats", [service["name"] for service in usual("GET", "/v1/clients/1/services")["items"]])
        self.assertNotIn("chats", usual("POST", "/v1/leases", {}).get("servicesWithWork", []))
        self.assertEqual([service["name"] for service in special("GET", "/v1/clients/2/services")["items"]], ["chats"])
        watching, mixed = {"watchOthers": True}, self.register(3, services=["dmcheck", "chats"])
        wait_until(lambda: mixed("POST", "/v1/leases", watching).get("servicesWithWork") == ["chats"], "the work is announced")
        self.assertNotIn("servicesWithWork", usual("POST", "/v1/leases", watching))
        [lease] = special("POST", "/v1/leases", {"service": "chats", "waitSeconds": 5})["leases"]
        self.assertIs(lease["ownChecker"], True)

    def test_a_client_that_waits_is_told_whether_it_is_vouched_for(self):
        client, waiting = self.register(1), {"waitSeconds": 1}
        self.assertIs(client("POST", "/v1/leases", waiting)["vouched"], False)
        self.operate("client", "vouch", "1")
        wait_until(lambda: client("POST", "/v1/leases", waiting)["vouched"], "the vouching is told")

    def test_the_advice_for_such_a_service_gets_it_answered(self):
        self.assertNotIn("direct messages", self.add_service())
        advice = self.operate("stats")
        self.assertIn("dmcheck work --service chats --checker exec:COMMAND", advice)
        self.assertNotIn("--checker bluesky", advice)
        succeed(*self.work_with(CHECKER))
        self.assertEqual([row["verdict"] for row in self.node.lines("GET", "/v1/export?service=chats")], ["non_dm"] * 2)

    def work_with(self, program):
        """The words of a worker that makes two look-ups for the service."""
        (self.folder / "checker.py").write_text(program)
        checker = f"exec:{sys.executable} {self.folder}/checker.py"
        return ["work", "--service", "chats", "--checker", checker, "--limit", "2", "--profile", self.folder / "ann.json", *self.place]

    def test_such_a_service_exports_its_notes_and_has_words_of_its_own(self):
        self.add_service()
        note = '=1+1, "ü"\nmore'
        succeed(*self.work_with(CHECKER.replace('"non_dm"', f'"dm", "note": {note!r}')))
        self.assertEqual([row["note"] for row in self.node.lines("GET", "/v1/export?service=chats")], [note] * 2)
        rows = csv.DictReader(io.StringIO(self.operate("export", "--service", "chats", "--format", "csv")))
        self.assertEqual([row["note"] for row in rows], ["'" + note] * 2)
        self.assertNotIn("note", self.operate("export", "--service", "dmcheck-bluesky", "--format", "csv"))
        token = (self.node.data / "operator.token").read_text().strip()
        page = self.node.exchange("GET", "/dashboard/users/ann.example", None, {"Authorization": f"Bearer {token}"})[1].decode()
        self.assertIn("<b>Yes</b>", page)
        self.assertIn("verdict: Yes", page)
        self.assertNotRegex(page, r"Accepts messages(?!\?)")

    def test_a_result_that_the_node_would_refuse_is_a_failure_of_the_checker(self):
        self.add_service()
        run = dmcheck(*self.work_with(CHECKER.replace('"non_dm"', '"dm", "accountID": ""')))
        self.assertEqual(run.returncode, 1)
        self.assertIn("invalid result (accountID must be an id on Bluesky", run.stderr)

    def test_a_checker_that_asks_at_the_terminal_fails(self):
        self.add_service()
        for program in ["import getpass; getpass.getpass()", "open('/dev/tty').readline()"]:
            screen, terminal = pty.openpty()
            self.addCleanup(os.close, screen)
            self.addCleanup(os.close, terminal)
            words = ["setsid", "--ctty", built_program(), *self.work_with(program)]
            run = subprocess.run(words, env=ENVIRONMENT, stdin=terminal, capture_output=True, text=True, timeout=PATIENCE_SECONDS)
            self.assertEqual(run.returncode, 1)
            self.assertIn("asks at the terminal", run.stderr)

    def test_a_new_service_without_the_setting_gets_a_warning_and_a_built_in_one_refuses_it(self):
        self.assertIn("service set plain ownChecker=true", self.operate("service", "set", "plain", "--platform", "bluesky"))
        refused = dmcheck("service", "set", "dmcheck-bluesky", "ownChecker=true", *self.place)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("built-in", refused.stderr)

    def test_the_operator_learns_that_a_network_has_spent_its_budget(self):
        self.operate("settings", "set", "unreportedUsersPerSource=180")
        self.node.call("PUT", "/v1/datasets/people", "\n".join(["handle", *(f"user{number}.example" for number in range(400))]))
        self.assertNotIn("unreportedUsersPerSource", self.operate("stats"))
        client = self.register(1)
        [lease] = client("POST", "/v1/leases", {"service": "dmcheck-bluesky", "waitSeconds": 5})["leases"]
        client("DELETE", f"/v1/leases/{lease['id']}")
        self.assertEqual(client("POST", "/v1/leases", {"service": "dmcheck-bluesky"})["reason"], "network")
        remedy = "settings set unreportedUsersPerSource=360"
        wait_until(lambda: remedy in self.operate("stats"), "stats names the setting")
        self.assertIn(remedy, self.operate("dataset", "show", "people"))

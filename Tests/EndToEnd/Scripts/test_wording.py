"""What the commands say where silence, or the usual sentence, would mislead."""

import contextlib
import csv
import datetime
import json
import tempfile
import unittest
from pathlib import Path

from nodes import succeed, wait_until
from office import PLAIN, SECRET, VOUCHED, Office, account, did, number_of, table


class ChangingWorld(Office):
    """Its `outcomes` replace the lists of some accounts."""

    outcomes = {}

    def result(self, service, name):
        outcome = self.outcomes.get(number_of(name))
        return {"screenName": name, **outcome} if outcome else super().result(service, name)


class Wording(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.node = stack.enter_context(ChangingWorld(folder / "node", "--shards", "2"))
        for client in (VOUCHED, PLAIN):
            self.node.register(client)

    def run_command(self, line):
        return succeed(*line.split(), "--data", self.node.data)

    def test_users_without_a_name(self):
        self.node.call("POST", "/v1/users", {"users": [{"screenName": name} for name in ("ann.example", f"id:{did(1)}", f"id:{did(2)}")]})
        listed = [line.split()[0] for line in self.run_command("users list").stdout.splitlines()[1:]]
        self.assertCountEqual(listed, ["ann.example", f"id:{did(1)}", f"id:{did(2)}"])
        self.assertEqual(len(self.run_command("users list --limit 2").stdout.splitlines()), 3)
        for line in ("users list --json", "export"):
            run = self.run_command(line)
            self.assertNotIn("id:", run.stdout)
            self.assertIn("left out: 2 accounts", run.stderr)
        self.assertEqual(len(json.loads(self.run_command("users list --prefix id: --json").stdout)["items"]), 2)

    def test_recheck_of_follows(self):
        self.node.call("PUT", "/v1/services/followings", {"maxDepth": 0})
        self.node.call("POST", "/v1/users", {"users": [{"screenName": "owner1"}], "mark": {"service": "followings"}})
        (lease,) = self.node.lease("followings", PLAIN)
        headers = {"Authorization": f"Bearer {PLAIN}.{SECRET}", "Content-Type": "application/json"}
        misspelt = json.dumps({"results": [{"screenName": "owner1", "follows": []}]})
        answer, content = self.node.exchange("POST", f"/v1/leases/{lease['id']}/results", misspelt, headers)
        self.assertEqual(answer.status, 422)
        self.assertRegex(content.decode(), r"results\[0\]\.follows, which is an unknown field.*related")
        self.node.call_as(PLAIN, "POST", f"/v1/leases/{lease['id']}/results", {"results": [{"screenName": "owner1", "related": []}]})

        run = self.run_command("users recheck owner1")
        self.assertIn("1 check for direct messages", run.stdout)
        self.assertRegex(run.stderr, "(?s)first check of direct messages for owner1; X charges.*--ask followings")
        self.assertEqual(self.run_command("users recheck owner1 --ask followings").stderr, "")

    def test_a_dataset_of_follows(self):
        def changes_after(outcomes):
            self.node.outcomes = outcomes
            self.node.call("POST", "/v1/datasets/people/rechecks", {})
            self.node.work("followings-bluesky")
            rows = csv.DictReader(self.run_command("dataset changes people").stdout.lstrip("\ufeff").splitlines())
            return [(number_of(row["account"]), row["change"], row["from"], row["to"]) for row in rows]

        self.node.call("PUT", "/v1/datasets/people?ask=followings", table(range(3)))
        self.node.work("followings-bluesky")
        created = self.node.call("GET", "/v1/datasets/people")["createdAt"]
        day = created[:10]
        later = datetime.date.fromisoformat(day) + datetime.timedelta(days=2)
        for command in ("dataset graph people", "export --format graphml", "export --what follows --format csv", "export --what relations"):
            self.assertRegex(self.run_command(f"{command} --as-of {day}").stderr, "(?s)warning: no (follows|relations) were known.*first moment")
            self.assertNotIn("warning", self.run_command(f"{command} --as-of {later}").stderr)

        absent = {1: {"outcome": "nonexistent"}, 2: {"outcome": "protected", "flags": ["optedOut"], **account(2)}}
        self.assertCountEqual(changes_after(absent), [(1, "verdict", "listed", "nonexistent"), (2, "verdict", "listed", "protected")])
        self.assertEqual(changes_after({2: absent[2]}), [(1, "verdict", "nonexistent", "listed")])

    def test_revert_and_reset(self):
        self.node.call("PUT", "/v1/datasets/people", table(range(3)))
        self.node.work("dmcheck-bluesky", PLAIN)
        self.run_command(f"client revert {PLAIN}")
        self.node.await_revert(PLAIN)
        shown = self.run_command("dataset show people").stdout
        self.assertIn(f"The results of the client {PLAIN} were reverted", shown)
        self.assertNotIn("vouch", shown)

        self.node.work("dmcheck-bluesky", VOUCHED)
        self.run_command(f"client reset {PLAIN}")
        self.node.call("PATCH", "/v1/settings", {"publicPage": True})
        wait_until(lambda: self.node.call("GET", f"/v1/clients/{VOUCHED}")["statistics"]["bucketsHeld"] == 0, "the results are counted")
        self.assertEqual([volunteer["name"] for volunteer in self.node.call("GET", "/volunteer/figures")["volunteers"]], [f"client{VOUCHED}"])


if __name__ == "__main__":
    unittest.main()

"""I21: a backup that succeeds is whole, whatever happens between two of its copies."""

import gzip
import json
import random
import re
import shutil
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from isolation import SAMPLE_SEED
from machine import ROOT
from nodes import PATIENCE_SECONDS, back_up, dmcheck, succeed, wait_until
from office import LIST, PLAIN, QUARANTINED, REVERTED, VOUCHED, Office, did, names, table

SHARDS = 3


def call(method, path, body=None):
    return lambda node: node.call(method, path, {} if body is None and method == "POST" else body)


def on_leases(method, ending="", body=None):
    def change(node):
        leases = node.call_as(PLAIN, "GET", "/v1/leases")["items"]
        assert leases
        for lease in leases:
            node.call_as(PLAIN, method, f"/v1/leases/{lease['id']}{ending}", body)
    return change


def replace(node):
    node.call("PUT", "/v1/datasets/members?replace=true", table(range(1, 20)))


def delete_and_add(node):
    node.call("DELETE", "/v1/datasets/members?force=true")
    node.call("PUT", "/v1/datasets/members", table(range(1, 20)))


def pause(node):
    node.call("POST", "/v1/services/extra/pause", {})


def schedule(node):
    node.call("PATCH", "/v1/datasets/members", {"everySeconds": 1})
    wait_until(lambda: node.call("GET", "/v1/datasets/members")["waiting"] == 15, "the scheduled recheck begins")


def new_service(node):
    node.call("PUT", "/v1/services/new", {"bucketSize": 7})
    node.add("new", "new")


def discover(node):
    node.call("PUT", "/v1/services/followings", {"maxDepth": 1})
    node.call("POST", "/v1/services/followings/discover", {})
    wait_until(lambda: len(node.items("/v1/users?prefix=found")) == 15, "the users are discovered")


def stop(node):
    discover(node)
    node.remember_state()
    node.call("POST", "/v1/services/followings/stop", {})
    wait_until(lambda: node.call("GET", "/v1/counts?service=followings")["discovery"]["stopped"] == 15, "the tasks are withdrawn")


def revert(node):
    node.call("POST", f"/v1/clients/{PLAIN}/revert", {})
    node.await_revert(PLAIN)


def undo(node):
    node.call("POST", f"/v1/reverts/{node.items(f'/v1/clients/{REVERTED}/reverts')[0]['id']}/undo", {})
    node.await_revert(REVERTED)


def register_by_invite(node):
    node.call("PATCH", "/v1/settings", {"enrollment": "invite"})
    node.register(5, invite=node.call("POST", "/v1/invites", {"uses": 1, "expiresInSeconds": 600})["invite"])


def take_private_lease(node):
    node.call("POST", "/v1/datasets/fans/rechecks", {})
    wait_until(lambda: node.call_as(VOUCHED, "POST", "/v1/private-leases?allGroups=true", {}).get("lease"), "there is private work")


def next_month(node):
    node.verdict, node.group = "non_dm", range(33, 48)
    for dataset in ("members", "fans", "listed"):
        node.call("POST", f"/v1/datasets/{dataset}/rechecks", {})
    # A restore may have the rechecks without their results.
    node.remember_state()
    node.finish(only="-bluesky")


def read_another_group(node):
    node.call("PATCH", "/v1/datasets/listed", {"source": LIST + "2"})
    node.remember_state()
    next_month(node)


# The ways in which each operation is tried. CI draws a sample of them, so run this file alone after adding one.
CHANGES = {
    "PUT /v1/datasets/{}": [call("PUT", "/v1/datasets/added", table(range(10, 25))), replace, delete_and_add],
    "PATCH /v1/datasets/{}": [call("PATCH", "/v1/datasets/members", {"ask": "followers", "maxConnections": 50}), schedule],
    "DELETE /v1/datasets/{}": [call("DELETE", "/v1/datasets/members?force=true")],
    "POST /v1/datasets/{}/rechecks": [call("POST", "/v1/datasets/members/rechecks")],
    "PUT /v1/datasets/{}/notes/{}": [call("PUT", f"/v1/datasets/fans/notes/{did(31)}", {"note": "new", "doNotContact": True})],
    "DELETE /v1/do-not-contact/{}": [call("DELETE", f"/v1/do-not-contact/{did(1)}")],
    "PUT /v1/services/{}": [call("PUT", "/v1/services/extra", {"bucketSize": 7}), new_service],
    "POST /v1/services/{}/pause": [pause],
    "POST /v1/services/{}/resume": [call("POST", "/v1/services/resting/resume")],
    "POST /v1/services/{}/revoke": [call("POST", "/v1/services/extra/revoke")],
    "POST /v1/services/{}/discover": [discover],
    "POST /v1/services/{}/stop": [stop],
    "PATCH /v1/settings": [call("PATCH", "/v1/settings", {"enrollment": "invite", "publicTitle": "New"})],
    "POST /v1/users": [lambda node: node.add("more", "dmcheck")],
    "DELETE /v1/users/{}": [call("DELETE", "/v1/users/p1.example.org?block=true")],
    "DELETE /v1/blocks/{}": [call("DELETE", "/v1/blocks/checked0")],
    "POST /v1/marks": [call("POST", "/v1/marks", {"users": "unmarked"})],
    "POST /v1/rechecks": [call("POST", "/v1/rechecks", {"olderThanSeconds": 0})],
    "POST /v1/known": [
        call("POST", "/v1/known", {"service": "sampled", "users": [{"screenName": name, "verdict": "dm"} for name in names("known")]})],
    "PUT /v1/clients/{}": [register_by_invite],
    "DELETE /v1/clients/{}": [call("DELETE", f"/v1/clients/{PLAIN}")],
    "POST /v1/clients/{}/quarantine": [call("POST", f"/v1/clients/{PLAIN}/quarantine", {"reason": "a test"})],
    "POST /v1/clients/{}/reinstate": [call("POST", f"/v1/clients/{QUARANTINED}/reinstate")],
    "POST /v1/clients/{}/reset": [call("POST", f"/v1/clients/{PLAIN}/reset")],
    "POST /v1/clients/{}/vouch": [call("POST", f"/v1/clients/{PLAIN}/vouch")],
    "DELETE /v1/clients/{}/vouch": [call("DELETE", f"/v1/clients/{VOUCHED}/vouch")],
    "POST /v1/clients/{}/revert": [revert],
    "POST /v1/reverts/{}/undo": [undo],
    "POST /v1/leases": [lambda node: node.lease("extra", PLAIN)],
    "DELETE /v1/leases/{}": [on_leases("DELETE")],
    "POST /v1/leases/{}/renew": [on_leases("POST", "/renew", {})],
    "POST /v1/leases/{}/results": [lambda node: node.work("extra")],
    "POST /v1/private-leases": [take_private_lease],
    "POST /v1/private-leases/{}/results": [next_month, read_another_group],
}
# Each way starts seven nodes. So Scripts/test --all tries only those that once failed, and some that the seed draws.
FAILED_ONCE = [replace, delete_and_add, pause, next_month, read_another_group]
DRAWN = 5
CHANGE_NO_SHARD = {
    # They store nothing.
    "POST /v1/backup/shards/{}", "POST /v1/dataset-previews", "POST /v1/sign-in-links",
    # They change only the registry, which is copied in one piece.
    "POST /v1/backup/done", "POST /v1/invites", "DELETE /v1/invites/{}", "POST /v1/join-tokens", "POST /v1/operators",
    "DELETE /v1/operators/{}", "POST /v1/sessions", "DELETE /v1/sessions", "POST /signin",
    # They move replicas, and leave their contents as they are.
    "DELETE /v1/nodes/{}", "POST /v1/nodes/{}/drain", "POST /v1/nodes/{}/undrain", "POST /v1/shards/{}/move",
}


def once(action):
    """Returns a function that performs the action at its first call."""
    actions = [action]
    return lambda: actions and actions.pop()()


class BackupTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.start = cls.new_path()
        with Office(cls.new_path(), "--shards", str(SHARDS)) as node:
            node.fill()
            succeed("backup", "--data", node.data, "--out", cls.start)

    @classmethod
    def new_path(cls):
        return Path(tempfile.mkdtemp(dir=cls.folder)) / "new"

    def restored(self, file):
        data = self.new_path()
        succeed("restore", file, "--data", data)
        return Office(data)


class EveryOperation(BackupTest):
    def test_none_is_forgotten(self):
        with self.restored(self.start) as node:
            paths = json.loads(node.exchange("GET", "/openapi.json", None, {})[1])["paths"]
        described = [f"{method.upper()} {re.sub('{[^}]*}', '{}', path)}" for path in paths for method in paths[path] if method != "get"]
        self.assertCountEqual([*CHANGES, *CHANGE_NO_SHARD], described)

    def test_between_any_two_copies(self):
        ways = [(operation, number, change) for operation, changes in CHANGES.items() for number, change in enumerate(changes)]
        others = [change for _, _, change in ways if change not in FAILED_ONCE]
        chosen = FAILED_ONCE + (random.Random(SAMPLE_SEED).sample(others, DRAWN) if SAMPLE_SEED else others)
        for operation, number, change in (way for way in ways if way[2] in chosen):
            with self.subTest(operation, number=number), self.restored(self.start) as node:
                self.check_backups_around(change, node)

    def check_backups_around(self, change, node):
        """One backup waits before each shard. They go on when the change is made."""
        node.remember_state()
        meeting = threading.Barrier(SHARDS, action=lambda: change(node), timeout=PATIENCE_SECONDS)

        def check(shard):
            file = self.new_path()
            backup = back_up(node, file, shard, once(meeting.wait))
            self.assertFalse(meeting.broken)
            self.assertEqual(backup.returncode, 0, backup.stderr)
            if change not in (replace, delete_and_add):
                self.assertNotIn("starting again", backup.stderr)
            with self.restored(file) as copy:
                self.expect_old_or_new(copy, node, f"changed before shard {shard}")
            copy.group = node.group
            # The leases in the backup have expired by then.
            with copy.later(3600):
                self.expect_to_work(copy)

        with ThreadPoolExecutor(SHARDS) as pool:
            list(pool.map(check, range(1, SHARDS + 1)))

    def expect_old_or_new(self, copy, original, place):
        # Both nodes may still be carrying the change out.
        deadline = time.monotonic() + PATIENCE_SECONDS / 4
        while True:
            restored, states = copy.state(), [*original.earlier_states, original.state()]
            forms = {key: [state.get(key) for state in states] for key in set(restored).union(*states)}
            wrong = {key: f"{restored.get(key)} is none of {forms[key]}" for key in forms if restored.get(key) not in forms[key]}
            if not wrong or time.monotonic() > deadline:
                return self.assertEqual(wrong, {}, place)
            time.sleep(0.2)

    def expect_to_work(self, node):
        """All that waits is handed out, a new job gets the true answers, and the groups have their true members."""
        node.register(9, invite=node.call("POST", "/v1/invites", {"uses": 1, "expiresInSeconds": 600})["invite"])
        node.call("POST", "/v1/clients/9/vouch", {})
        for dataset in node.items("/v1/datasets"):
            if dataset.get("everySeconds"):
                node.call("PATCH", f"/v1/datasets/{dataset['name']}", {"everySeconds": 0})
        node.call("PUT", "/v1/datasets/job", table(range(60, 75)))
        node.finish(9)
        answers = [(row["accountID"], row["verdict"]) for row in node.items("/v1/datasets/job/rows")]
        self.assertEqual(answers, [(did(number), "dm") for number in range(60, 75)])
        for dataset in ("fans", "listed"):
            members = [row["accountID"] for row in node.items(f"/v1/datasets/{dataset}/rows") if "left" not in row["flags"].split()]
            self.assertCountEqual(members, map(did, node.group), dataset)

        # This comes last, because a change of the registry would also correct the shards' copies of it.
        for service in node.items("/v1/services"):
            if service["state"] == "paused":
                node.call("POST", f"/v1/services/{service['name']}/resume", {})
                node.work(service["name"], 9)


class ReplacedDataset(BackupTest):
    def test_a_pipe_fails_with_the_reason_and_its_output_is_refused(self):
        file = self.new_path()
        with self.restored(self.start) as node:
            backup = back_up(node, file, 2, once(lambda: replace(node)), into_pipe=True)
        self.assertEqual(backup.returncode, 1)
        self.assertIn("the dataset members was replaced during the backup", backup.stderr)
        self.assertEqual(dmcheck("restore", "--check", file).returncode, 1)

    def test_a_file_does_not_start_again_for_ever(self):
        file = self.new_path()
        with self.restored(self.start) as node:
            backup = back_up(node, file, 2, lambda: replace(node))
        self.assertEqual(backup.returncode, 1)
        self.assertIn("nothing was saved", backup.stderr)
        self.assertEqual(list(file.parent.iterdir()), [])

    def test_an_earlier_backup_opens_and_names_what_it_lacks(self):
        file, data, scratch = self.new_path(), self.new_path(), self.new_path().parent
        with self.restored(self.start) as node:
            backup = back_up(node, file, SHARDS, lambda: replace(node), into_pipe=True, as_before_0_7=True)
        self.assertEqual(backup.returncode, 0, backup.stderr)
        for words in ((file, "--check"), ("-", "--check"), (file, "--data", data)):
            with self.subTest(words), file.open() as content:
                run = succeed("restore", *words, "--json", stdin=content, TMPDIR=str(scratch))
                self.assertIn("the dataset members cannot be restored", run.stderr)
                self.assertEqual(json.loads(run.stdout)["droppedDatasets"], ["members"])
        self.assertEqual(list(scratch.iterdir()), [])
        with Office(data) as node:
            self.assertEqual([dataset["name"] for dataset in node.items("/v1/datasets")], ["fans", "listed"])

    def test_the_backups_of_all_releases_lack_nothing(self):
        recordings = list(ROOT.glob("Tests/Fixtures/Releases/*/backup.gz"))
        self.assertGreater(len(recordings), 7)
        for recording in recordings:
            with self.subTest(recording.parent.name):
                file = self.new_path()
                file.write_bytes(gzip.decompress(recording.read_bytes()))
                self.assertEqual(json.loads(succeed("restore", "--check", file, "--json").stdout)["droppedDatasets"], [])

    def test_the_check_says_if_it_could_not_look_for_lost_datasets(self):
        self.assertEqual(succeed("restore", "--check", self.start).stderr, "")
        run = succeed("restore", "--check", self.start, "--json", TMPDIR="/proc")
        self.assertIn("the backup may lack a dataset", run.stderr)
        self.assertNotIn("droppedDatasets", json.loads(run.stdout))

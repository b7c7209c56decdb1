"""What the commands say about made-up and left-out rows, also when the node answers from an outdated copy of a large dataset."""

import contextlib
import json
import tempfile
import unittest
from pathlib import Path

from nodes import Node, relayed, succeed

SECRET = "s" * 43


def make_up_bucket(node, client):
    node.call("PUT", f"/v1/clients/{client}", {"screenName": f"client{client}", "secret": SECRET})
    token = f"{client}.{SECRET}"
    (lease,) = node.call("POST", "/v1/leases", {"service": "dmcheck-bluesky", "waitSeconds": 20}, token)["leases"]
    results = [{"screenName": user["screenName"], "verdict": "dm", "flags": ["demo"]} for user in lease["users"]]
    node.call("POST", f"/v1/leases/{lease['id']}/results", {"results": results}, token)


class OutdatedCopy:
    """Repeats the last view, until a download makes the node read the table again."""

    def __init__(self):
        self.view = None
        self.downloads = 0

    def answer(self, path, content):
        if "/view?" not in path:
            return content
        if "format=" in path:
            self.view = None
            self.downloads += 1
        elif self.view:
            return json.dumps(self.view | {"outdatedSince": "2025-01-15T00:00:00.000Z"}).encode()
        else:
            self.view = json.loads(content)
        return content


class MadeUpRows(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.folder = folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.node = stack.enter_context(Node(folder / "node", "--insecure-http", "--shards", "1"))
        self.node.call("PUT", "/v1/services/dmcheck-bluesky", {"bucketSize": 20})
        people = folder / "people.csv"
        people.write_text("handle\n" + "".join(f"user{number}.example\n" for number in range(40)))
        succeed("dataset", "add", people, "--data", self.node.data)
        self.copy = OutdatedCopy()
        self.access = stack.enter_context(relayed(self.node, lambda _: None, self.copy.answer))

    def show(self):
        return succeed("dataset", "show", "people", *self.access).stdout

    def test_reverted_rows_are_not_counted_and_the_next_client_is_named(self):
        make_up_bucket(self.node, 7)
        self.assertRegex(self.show(), "(?s)20 rows are made up.*client revert 7")
        make_up_bucket(self.node, 8)
        succeed("client", "revert", "7", *self.access)
        shown = self.show()
        self.assertRegex(shown, "(?s)20 rows are made up.*client revert 8")
        self.assertNotIn("client revert 7", shown)
        succeed("client", "revert", "8", *self.access)
        self.assertNotIn("made up", self.show())

    def test_an_export_has_the_present_count_although_the_copy_has_no_made_up_rows(self):
        for _ in range(2):
            self.assertNotIn("made up", self.show())
        self.assertEqual(self.copy.downloads, 0)
        make_up_bucket(self.node, 7)
        exported = succeed("dataset", "export", "people", *self.access)
        self.assertRegex(exported.stderr, "(?s)20 exported rows are made up.*client revert 7")

    def test_a_download_reads_the_rows_once_and_leaves_the_counts_out_of_the_file(self):
        make_up_bucket(self.node, 7)
        paths = []
        with relayed(self.node, paths.append, lambda _, content: content) as access:
            for words in (["export"], ["export", "-o", self.folder / "a.xlsx"], ["graph"]):
                self.assertRegex(succeed("dataset", words[0], "people", *words[1:], *access).stderr, "20 (exported )?rows are made up")
            self.assertIn("20 rows flagged demo", succeed("dataset", "export", "people", "--not-contacted", *access).stderr)
        self.assertEqual([path for path in paths if "/view" in path], [])
        exported = succeed("dataset", "export", "people", "--format", "ndjson", *self.access).stdout
        self.assertEqual(list(map(json.loads, exported.splitlines())), self.node.lines("GET", "/v1/datasets/people/export?format=ndjson"))

    def test_an_export_counts_the_rows_that_it_leaves_out_as_the_view_does(self):
        rows = "".join(f"@name_{number},{number + 1000}\n" for number in range(12))
        for name in ("first", "second"):
            self.node.call("PUT", f"/v1/datasets/{name}?column=1&idColumn=2", f"who_is,number\n{rows}Scientists,\n")
        self.node.call("PUT", "/v1/clients/9", {"screenName": "honest", "secret": SECRET})
        (lease,) = self.node.call("POST", "/v1/leases", {"waitSeconds": 20}, f"9.{SECRET}")["leases"]
        results = [{"screenName": user["screenName"], "verdict": "dm"} for user in lease["users"]]
        self.node.call("POST", f"/v1/leases/{lease['id']}/results", {"results": results}, f"9.{SECRET}")
        for name, ids, edit in [("first", range(4), "contacted"), ("second", range(3, 7), "contacted"), ("first", (0, 8), "doNotContact")]:
            for number in ids:
                self.node.call("PUT", f"/v1/datasets/{name}/notes/{number + 1000}", {edit: True})

        query = "only=dm&notContacted=true"
        *kept, counts = self.node.lines("GET", f"/v1/datasets/first/export?format=ndjson&counts=true&{query}")
        self.assertEqual([row["accountID"] for row in kept], ["1007", "1009", "1010", "1011"])
        self.assertEqual(counts["leftOut"], {"contacted": 3, "contactedElsewhere": 3, "doNotContact": 2, "doubtful": 1})
        self.assertEqual(counts["leftOut"], self.node.call("GET", f"/v1/datasets/first/view?{query}")["leftOut"])
        said = succeed("dataset", "export", "first", "--only", "dm", "--not-contacted", *self.access).stderr
        self.assertIn("3 rows contacted, 3 rows contacted in another dataset, 2 rows flagged doNotContact, 1 row flagged doubtful", said)

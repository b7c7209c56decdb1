"""What dataset show says about made-up rows when the node answers from an outdated copy, as it does for a large dataset."""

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

    def answer(self, path, content):
        if "/view?" not in path:
            return content
        if "format=" in path:
            self.view = None
        elif self.view:
            return json.dumps(self.view | {"outdatedSince": "2025-01-15T00:00:00.000Z"}).encode()
        else:
            self.view = json.loads(content)
        return content


class MadeUpRows(unittest.TestCase):
    def test_reverted_rows_are_not_counted_and_the_next_client_is_named(self):
        with tempfile.TemporaryDirectory() as folder, Node(Path(folder) / "node", "--insecure-http", "--shards", "1") as node:
            node.call("PUT", "/v1/services/dmcheck-bluesky", {"bucketSize": 20})
            people = Path(folder) / "people.csv"
            people.write_text("handle\n" + "".join(f"user{number}.example\n" for number in range(40)))
            succeed("dataset", "add", people, "--data", node.data)
            make_up_bucket(node, 7)
            with relayed(node, lambda _: None, OutdatedCopy().answer) as access:
                self.assertRegex(succeed("dataset", "show", "people", *access).stdout, "(?s)20 rows are made up.*client revert 7")
                make_up_bucket(node, 8)
                succeed("client", "revert", "7", *access)
                shown = succeed("dataset", "show", "people", *access).stdout
                self.assertRegex(shown, "(?s)20 rows are made up.*client revert 8")
                self.assertNotIn("client revert 7", shown)
                succeed("client", "revert", "8", *access)
                self.assertNotIn("made up", succeed("dataset", "show", "people", *access).stdout)

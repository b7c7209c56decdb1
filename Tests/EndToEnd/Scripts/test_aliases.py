"""The answer of an alias reaches a row a moment later. That needs a running clock, which CanWriteChangeTests lacks."""

import tempfile
import unittest
from pathlib import Path

from nodes import wait_until
from office import SENDER, VOUCHED, Office, table

# Enough that some have their aliases in another shard.
ACCOUNTS = range(12)


class Aliases(unittest.TestCase):
    def test_a_change_that_another_dataset_finds_under_a_former_handle_is_listed_for_one_period(self):
        with tempfile.TemporaryDirectory() as folder, Office(Path(folder) / "data", "--shards", "4") as office:

            def answers():
                return {row["verdict"] for row in office.lines("GET", "/v1/datasets/press/export?format=ndjson")}

            def changes_after_recheck(dataset):
                office.call("POST", f"/v1/datasets/{dataset}/rechecks", {})
                office.finish()
                wait_until(lambda: answers() == {office.verdict}, "all rows have the verdict")
                changes = office.lines("GET", "/v1/datasets/press/changes?format=ndjson")
                return [change["to"] for change in changes if change["change"] == "canWrite"]

            office.call("PATCH", "/v1/settings", {"requestsPerSecondPerClient": 10_000})
            office.register(VOUCHED)
            office.call("POST", f"/v1/clients/{VOUCHED}/vouch", {})
            office.call("PUT", "/v1/datasets/other", table(ACCOUNTS).replace(".org", ".net"))
            office.call("PUT", f"/v1/datasets/press?from=p{SENDER}.example.org", table(ACCOUNTS))
            office.finish()
            self.assertEqual(changes_after_recheck("press"), [])

            office.verdict = "non_dm"
            self.assertEqual(changes_after_recheck("other"), [])
            self.assertEqual(changes_after_recheck("press"), ["no"] * len(ACCOUNTS))
            self.assertEqual(changes_after_recheck("press"), [])

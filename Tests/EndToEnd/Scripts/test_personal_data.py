"""`users show --all` and `users delete` agree: whatever is shown is gone afterwards, and whatever is erased was shown."""

import contextlib
import json
import sqlite3
import tempfile
import unittest
from pathlib import Path

from nodes import dmcheck, succeed
from office import GROUP, SENDER, VOUCHED, Office, did, number_of

SHARDS = 2
HER, ONLY_LISTED, NAMELESS = 31, 70, 71


def follows(shown, direction):
    return sorted(follow["screenName"] for follow in shown["follows"] if follow["direction"] == direction)


def in_rows(field):
    return lambda shown: any(row.get(field) for row in shown["rows"] + shown["tiesOfOthers"])


# What `--all` must have shown if a deletion changes a row of the table. A new table belongs here, or below.
SHOWN_FOR = {
    "users": lambda shown: shown["names"] and shown["events"],
    "tasks": lambda shown: shown["tasks"],
    "observations": lambda shown: any(event["kind"] == "reported" for event in shown["events"]),
    "known": lambda shown: shown["knownAnswers"],
    "profiles": lambda shown: shown["profiles"],
    "dataset_rows": in_rows("cells"),
    "ties": in_rows("ties"),
    "row_events": in_rows("changes"),
    "group_members": lambda shown: shown["rows"] or any(role["role"] == "groupOwner" for role in shown["roles"]),
    "dataset_notes": lambda shown: shown["contacts"],
    "contact_marks": lambda shown: shown["doNotContact"],
    "dataset_catalog": lambda shown: shown["roles"] or shown["contacts"],
    "list_chunks": lambda shown: shown["follows"],
}
# These hold only counts, keys, and copies of what the tables above hold.
DERIVED = {
    "buckets", "account_pointers", "lists", "list_keys", "list_owners", "dataset_parts", "dataset_accounts", "dataset_members",
    "dataset_figures", "note_edits", "note_counts", "contact_changes", "deleted_names", "deleted_accounts",
}
# These are about no account, and change by themselves.
UNRELATED = {"position", "state", "channels", "outbox", "jobs", "graph_jobs", "clients", "slots", "leases", "sources", "activity", "reputations"}


class Campaign(Office):
    def result(self, service, name):
        row, number = super().result(service, name), number_of(name)
        if "verdict" in row:
            return {**row, "note": f"Remark{number}", "profile": {"displayName": f"Person{number}", "bio": f"Bio{number}"}}
        if number == HER:
            row["related"] += [{"accountID": did(NAMELESS)}]
        elif service.endswith("-bluesky"):
            row["related"] += [{"screenName": f"p{other}.example.org", "accountID": did(other)} for other in (HER, ONLY_LISTED)]
        return row

    def fill(self):
        self.group = range(30, 33)
        self.register(VOUCHED)
        self.call("POST", f"/v1/clients/{VOUCHED}/vouch", {})
        self.call("PUT", "/v1/services/followings", {"maxDepth": 0})
        self.call("POST", "/v1/users", {"users": [{"screenName": "owner1"}], "mark": {"service": "followings"}})
        people = "handle,city\np30.example.org,City30\nformer31.example.org,City31\np32.example.org,City32\n"
        terms = f"ask=dm,followings&details=true&from=p{SENDER}.example.org&source={GROUP}&title=followers%20of%20p{SENDER}.example.org"
        self.call("PUT", f"/v1/datasets/fans?{terms}", people)
        self.finish()
        self.call("PUT", f"/v1/datasets/fans/notes/{did(HER)}", {"note": "Note31", "contacted": True, "doNotContact": True})
        self.call("POST", "/v1/known", {"users": [{"screenName": "tested", "verdict": "dm"}]})

    def stored(self):
        """The rows of each table in all shards. A shard gives its snapshot when it has finished erasing."""
        tables, file = {}, self.data.with_suffix(".db")
        headers = {"Authorization": "Bearer " + (self.data / "operator.token").read_text().strip()}
        for shard in range(1, SHARDS + 1):
            snapshot, content = self.call("POST", f"/v1/backup/shards/{shard}"), b""
            while len(content) < snapshot["bytes"]:
                path = f"/v1/backup/shards/{shard}/{snapshot['snapshot']}?offset={len(content)}"
                answer, piece = self.exchange("GET", path, None, headers)
                assert answer.status == 200, piece
                content += piece
            file.write_bytes(content)
            with contextlib.closing(sqlite3.connect(f"file:{file}?immutable=1", uri=True)) as database:
                for (table,) in database.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall():
                    tables.setdefault(table, set()).update((shard, row) for row in database.execute(f"SELECT * FROM {table}"))
        return tables


class PersonalData(unittest.TestCase):
    def show_and_delete(self, name, texts=()):
        """Returns what was shown. `texts` must be stored and shown before, and be nowhere afterwards."""
        show = ("users", "show", name, "--all", "--data", self.node.data)
        for_people, shown, before = succeed(*show).stdout, json.loads(succeed(*show, "--json").stdout), self.node.stored()
        self.assertNotIn("no account is known", succeed("users", "delete", name, "--dry-run", "--data", self.node.data).stdout)
        succeed("users", "delete", name, "--data", self.node.data)
        after = self.node.stored()

        for table in {table for table in before if before[table] - after[table]} - DERIVED - UNRELATED:
            with self.subTest(name=name, table=table):
                self.assertTrue(SHOWN_FOR[table](shown), "it was erased, and not shown")
        for text in texts:
            self.assertIn(text, for_people)
            self.assertIn(text, json.dumps(shown))
            self.assertIn(text, repr(before))
            self.assertNotIn(text, repr(after))
        for label in shown["names"] + ([f"id:{shown['accountID']}"] if "accountID" in shown else []):
            again = dmcheck("users", "show", label, "--all", "--data", self.node.data)
            self.assertEqual((again.returncode, again.stdout), (1, ""), label)
            self.assertIn("nothing is stored", again.stderr)
        return shown

    def test_what_is_shown_is_what_is_erased(self):
        with tempfile.TemporaryDirectory() as folder, Campaign(Path(folder, "node"), "--shards", str(SHARDS)) as self.node:
            self.node.fill()

            for name, followers in ((f"p{ONLY_LISTED}.example.org", ["p30.example.org", "p32.example.org"]), ("found2", ["owner1"])):
                refusal = dmcheck("users", "show", name, "--data", self.node.data).stderr
                self.assertRegex(refusal, f"follows of others name it.*users show {name} --all")
                shown = self.show_and_delete(name)
                self.assertEqual(follows(shown, "in"), followers)
                self.assertEqual(shown.get("accountID"), did(ONLY_LISTED) if name != "found2" else None)

            paged, cursor = [], ""
            while cursor is not None:
                page = self.node.call("GET", f"/v1/users/p{HER}.example.org/all/follows?limit=1" + (cursor and f"&cursor={cursor}"))
                paged, cursor = paged + page["items"], page["nextCursor"]
            texts = ("former31.example.org", did(HER), "City31", "Person31", "Bio31", "Remark31", "Note31")
            her = self.show_and_delete(f"p{HER}.example.org", texts)
            self.assertEqual(her["names"], ["former31.example.org", "p31.example.org"])
            self.assertEqual(follows(her, "out"), [f"id:{did(NAMELESS)}", "p2.example.org"])
            self.assertEqual(follows(her, "in"), ["p30.example.org", "p32.example.org"])
            self.assertEqual(her["follows"], paged)
            self.assertTrue(her["rows"][0]["ties"][0]["followsSender"])

            self.show_and_delete("tested", ["tested"])
            sender = self.show_and_delete(f"p{SENDER}.example.org", [f"p{SENDER}.example.org", did(SENDER)])
            self.assertEqual([role["role"] for role in sender["roles"]], ["sender", "groupOwner", "title"])
            self.assertEqual([row["screenName"] for row in sender["tiesOfOthers"]], ["p30.example.org", "p32.example.org"])


if __name__ == "__main__":
    unittest.main()

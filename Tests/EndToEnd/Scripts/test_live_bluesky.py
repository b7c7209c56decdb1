"""Scripts/dev/test-bluesky, with a stand-in on loopback in the place of the real Bluesky."""

import json
import os
import subprocess
import sys
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from machine import ROOT, built_program

sys.path.append(str(ROOT / "Tests/Tools/LiveBluesky"))
import compare  # noqa: E402

# Fields of Bluesky's profiles, some of which bluesky.py leaves out, and one that no stand-in has.
DETAILS = {"displayName": "A", "description": "B", "createdAt": "2024-01-01T00:00:00.000Z", "postsCount": 1, "avatar": "C"}


class Platform(BaseHTTPRequestHandler):
    """Passes on what bluesky.py answers, after the test's change to the text."""

    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        answer = compare.ask(self.server.stand_in, url.path.removeprefix("/xrpc/app.bsky."), **parse_qs(url.query))
        status = answer.pop("status")
        for profile in [value for _, value in compare.fields(answer) if isinstance(value, dict) and "handle" in value]:
            profile.update(DETAILS, labels=[{"val": "bot"}])
        data = self.server.change(json.dumps(answer)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


class LiveBluesky(unittest.TestCase):
    def findings(self, old="", new="", count=20, program=None, status=1):
        """Runs the script against a platform that has `count` of the organisations, and says `new` for `old`."""
        names = (ROOT / "cluster/bluesky-organisations.csv").read_text().split()[1 : count + 1]
        settings = ["all", "none", "following", "unset"]
        accounts = [
            {"handle": name, "did": "did:plc:" + chr(97 + index) * 24, "setting": settings[index % 4], "follows": follows}
            for index, name in enumerate(names)
            for follows in [[other for other in names[:4] if other != name]]
        ]
        with tempfile.TemporaryDirectory() as folder, ThreadingHTTPServer(("127.0.0.1", 0), Platform) as server:
            Path(folder, "accounts.json").write_text(json.dumps(accounts))
            server.change = lambda text: text.replace(old, new)
            threading.Thread(target=server.serve_forever, daemon=True).start()
            url = f"http://127.0.0.1:{server.server_port}"
            variables = {"DMCHECK_BIN": program or built_program(), "DMCHECK_BLUESKY_URL": url, "DMCHECK_X_URL": url}
            with compare.stand_in("bluesky.py", Path(folder, "accounts.json")) as server.stand_in:
                run = subprocess.run([ROOT / "Scripts/dev/test-bluesky"], env=os.environ | variables, capture_output=True, text=True)
            server.shutdown()
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        return run.stdout + run.stderr

    def test_further_fields_and_a_few_missing_accounts_pass(self):
        self.assertIn("answers like the stand-ins", self.findings(count=18, status=0))

    def test_a_renamed_setting_fails_although_check_succeeds(self):
        self.assertIn("getProfiles: profiles[].associated.chat.allowIncoming is missing", self.findings("allowIncoming", "incoming"))

    def test_a_new_value_of_the_setting_fails(self):
        self.assertIn("allowIncoming has the new value 'mutuals'", self.findings('"none"', '"mutuals"'))

    def test_another_type_fails(self):
        self.assertIn("getFollows: follows[].displayName is NoneType, not str", self.findings('"A"', "null"))

    def test_another_refusal_fails(self):
        self.assertIn("message is 'Unknown', not 'Profile not found'", self.findings("Profile not found", "Unknown"))

    def test_a_renamed_relationship_fails(self):
        self.assertIn("getRelationships: relationships[].followedBy is missing", self.findings("followedBy", "follower"))

    def test_a_platform_without_the_organisations_fails(self):
        self.assertIn("only 5 of 20 accounts were found", self.findings(count=5))

    def test_a_failed_check_fails(self):
        self.assertIn("dmcheck check has failed", self.findings(program="/bin/false"))

    def test_a_verdict_must_fit_its_profile(self):
        answers = [{"profiles": [{"did": "did:plc:a"}]}]
        rows = [{"accountID": "did:plc:a", "currentName": "a.example", "verdict": verdict} for verdict in ("dm", "non_dm")]
        self.assertEqual(list(compare.wrong_verdicts(rows, answers)), ["check: a.example is dm, but its setting is 'following'"])

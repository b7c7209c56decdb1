"""The commands repeat an upload that a node has refused for a moment, if that is safe, and say what is wrong with a file."""

import json
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from nodes import Node, dmcheck


class RefusingRelay(BaseHTTPRequestHandler):
    """Refuses an upload for each of the server's `outcomes`. The node gets those whose outcome is unknown."""

    def chunks(self):
        while size := int(self.rfile.readline(), 16):
            yield self.rfile.read(size)
            self.rfile.readline()
        self.rfile.readline()

    def forward(self):
        is_upload = "Transfer-Encoding" in self.headers
        del self.headers["Transfer-Encoding"]
        body = b"".join(self.chunks()) if is_upload else None
        outcome = self.server.outcomes.pop() if is_upload and self.server.outcomes else None
        if outcome != "notApplied":
            answer, content = self.server.node.exchange(self.command, self.path, body, dict(self.headers))
        if outcome:
            content = json.dumps({"type": "urn:dmcheck:problem:unavailable", "status": 503, "detail": "busy", "outcome": outcome}).encode()
        self.send_response_only(503 if outcome else answer.status)
        self.send_header("Content-Length", len(content))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = forward


class RefusedUploads(unittest.TestCase):
    def upload(self, outcome, *words):
        with (
            tempfile.TemporaryDirectory() as folder, Node(Path(folder, "node"), "--insecure-http", "--shards", "1") as node,
            ThreadingHTTPServer(("127.0.0.1", 0), RefusingRelay) as relay,
        ):
            relay.node, relay.outcomes = node, [outcome]
            threading.Thread(target=relay.serve_forever, args=(0.02,), daemon=True).start()
            file = Path(folder, "people.csv")
            file.write_text("handle\nann.example\nbo.example\n")
            run = dmcheck(*words, file, "--json", "--url", f"http://127.0.0.1:{relay.server_port}", "--token-file", node.data / "operator.token")
            relay.shutdown()
            self.assertEqual(relay.outcomes, [], run.stderr)
            return run

    def test_a_safe_upload_is_repeated(self):
        for outcome, words, field in (
            ("notApplied", "dataset add", "accounts"), ("unknown", "dataset add --replace", "accounts"), ("notApplied", "users add", "added"),
        ):
            with self.subTest(words):
                run = self.upload(outcome, *words.split())
                self.assertEqual(run.returncode, 0, run.stderr)
                self.assertEqual(json.loads(run.stdout)[field], 2)

    def test_one_that_may_have_been_applied_is_not(self):
        for command in "dataset", "users":
            run = self.upload("unknown", command, "add")
            self.assertEqual(run.returncode, 1)
            self.assertIn("busy", run.stderr)


class WordsAboutTheFile(unittest.TestCase):
    def add(self, text):
        with tempfile.TemporaryDirectory() as folder, Node(Path(folder, "node"), "--insecure-http", "--shards", "1") as node:
            file = Path(folder, "people.csv")
            file.write_text(text)
            return dmcheck("dataset", "add", file, "--data", node.data)

    def test_an_empty_file_is_refused_with_only_the_cause(self):
        errors = self.add("").stderr
        self.assertIn("it is empty", errors)
        self.assertNotIn("screenName", errors)

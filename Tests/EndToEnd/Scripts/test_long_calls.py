"""A call over a whole dataset outlasts its connection and is done once, and a download is whole or fails (I31)."""

import contextlib
import http.client
import json
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from nodes import Node, succeed


class ImpatientProxy(BaseHTTPRequestHandler):
    """Passes every call on. But it answers the first call of each job with 504, like a proxy whose time is up."""

    def body(self):
        if "Transfer-Encoding" not in self.headers:
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        del self.headers["Transfer-Encoding"]
        pieces = []
        while size := int(self.rfile.readline(), 16):
            pieces.append(self.rfile.read(size + 2)[:-2])
        self.rfile.readline()
        return b"".join(pieces)

    def forward(self):
        body = self.body()
        answer, content = self.server.node.exchange(self.command, self.path, body, dict(self.headers))
        if "job=" in self.path and self.path not in self.server.cut:
            self.server.cut.add(self.path)
            return self.send_error(504)
        self.send_response_only(answer.status)
        self.send_header("Content-Length", len(content))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        pass

    do_DELETE = do_GET = do_PATCH = do_POST = do_PUT = forward


class LongCalls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.node = cls.enterClassContext(Node(cls.folder / "node", "--insecure-http", "--playground", "--shards", "2"))
        cls.token = {"Authorization": "Bearer " + (cls.node.data / "operator.token").read_text().strip()}

    def get(self, path, headers=None):
        return self.node.exchange("GET", path, None, self.token if headers is None else headers)

    def test_commands_succeed_behind_a_proxy_that_gives_up(self):
        proxy = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), ImpatientProxy))
        proxy.node, proxy.cut = self.node, set()
        threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(proxy.shutdown)
        file = self.folder / "people.csv"
        file.write_text("handle\nann\nbo\n")

        def dataset(*words):
            return succeed("dataset", *words, "--url", f"http://127.0.0.1:{proxy.server_port}", "--token-file", self.node.data / "operator.token").stdout

        self.assertEqual(json.loads(dataset("add", file, "--json"))["accounts"], 2)
        self.assertEqual(json.loads(dataset("recheck", "people", "--json"))["running"], 2)
        self.assertEqual([line.split(",")[0] for line in dataset("export", "people").splitlines()[1:]], ["ann", "bo"])
        self.assertIn("erased", dataset("delete", "people"))
        self.assertEqual(len(proxy.cut), 4)

    def test_a_repeat_gets_the_first_answer(self):
        self.node.call("PUT", "/v1/datasets/once", "handle\ncy\n")
        _, first = self.get("/v1/datasets/once/export?job=a1")
        self.node.call("DELETE", "/v1/datasets/once")
        self.assertEqual(self.get("/v1/datasets/once/export?job=a1")[1], first)
        self.assertIn(b"cy,", first)
        self.assertEqual(self.node.call("GET", "/v1/jobs/a1")["percent"], 100)
        self.assertEqual(self.get("/v1/datasets/once/export?job=a1&only=dm")[0].status, 409)
        self.assertEqual(self.get("/v1/datasets/once/export?job=a1", {})[0].status, 401)
        self.assertEqual(self.get("/v1/datasets/once/export?job=a2")[0].status, 404)
        self.assertEqual(self.get("/v1/jobs/a2")[0].status, 404)

    def test_a_repeat_gets_the_first_refusal(self):
        answers = [self.node.exchange("PUT", "/v1/datasets/bad?job=b1&column=none", file, self.token | {"Content-Type": "text/csv"})
                   for file in ("handle\nann\n", "")]
        self.assertIn(b"none", answers[0][1])
        self.assertEqual(answers[1][1], answers[0][1])

    def test_a_prepared_file_has_the_end_mark(self):
        self.node.call("PUT", "/v1/datasets/marked", "handle\ned\n")
        _, plain = self.get("/v1/datasets/marked/export")
        _, marked = self.get("/v1/datasets/marked/export?job=c1", self.token | {"Dmcheck-End-Mark": "x" * 16})
        self.assertEqual(marked, plain + b"x" * 16)

    def test_a_download_without_room_says_so(self):
        self.node.call("PUT", "/v1/datasets/large", "handle\ndee\n")
        scratch = self.node.data / "transfers/scratch"
        scratch.rmdir()
        self.addCleanup(scratch.mkdir)
        with contextlib.closing(http.client.HTTPConnection(self.node.address)) as connection:
            connection.request("GET", "/v1/datasets/large/export", headers=self.token)
            answer = json.load(connection.getresponse())
        self.assertEqual(answer["status"], 503)
        self.assertIn("check the folder and its free space", answer["detail"])

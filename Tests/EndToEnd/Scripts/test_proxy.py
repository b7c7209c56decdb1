"""A volunteer waits while a proxy answers for a node that restarts."""

import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from nodes import Node, succeed


class Gateway(BaseHTTPRequestHandler):
    """Answers one registration with each of the server's `statuses`, for longer than a single call is repeated."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "PUT" and self.server.statuses:
            return self.send_error(self.server.statuses.pop())
        answer, content = self.server.node.exchange(self.command, self.path, body, dict(self.headers))
        self.send_response(answer.status)
        self.send_header("Content-Length", len(content))
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        pass

    do_DELETE = do_GET = do_POST = do_PUT = forward


class RestartBehindProxy(unittest.TestCase):
    def test_work_waits(self):
        with (
            tempfile.TemporaryDirectory() as folder, Node(Path(folder, "node"), "--insecure-http", "--shards", "1") as node,
            ThreadingHTTPServer(("127.0.0.1", 0), Gateway) as proxy,
        ):
            proxy.node, proxy.statuses = node, [502, 503, 521, 502, 503] * 2
            threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
            self.addCleanup(proxy.shutdown)
            node.call("POST", "/v1/users", {"users": [{"screenName": "ada"}], "mark": {}})
            invite = node.call("POST", "/v1/invites", {"uses": 1, "expiresInSeconds": 600})["invite"]
            link = f"http://127.0.0.1:{proxy.server_port}/volunteer#invite={invite}"

            run = succeed("work", link, "--checker", "builtin:demo", "--limit", "1", "--speed", "1000")
            self.assertIn("a proxy in front of the node answers 5", run.stdout + run.stderr)
            self.assertEqual(node.call("GET", "/v1/counts")["done"], 1)

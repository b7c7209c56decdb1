"""A volunteer and a backup wait while a proxy answers for a node that restarts."""

import hashlib
import json
import ssl
import tempfile
import threading
import time
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from nodes import Node, succeed


class Gateway(BaseHTTPRequestHandler):
    """Answers the first calls of each method with the server's `statuses`."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if statuses := self.server.statuses.get(self.command):
            return self.send_error(statuses.pop())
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
            proxy.node, proxy.statuses = node, {"GET": [502, 404], "PUT": [502, 404, 521, 404, 503]}
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(node.data / "certs/node.pem", node.data / "certs/node.key")
            proxy.socket = tls.wrap_socket(proxy.socket, server_side=True)
            threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
            self.addCleanup(proxy.shutdown)
            node.call("POST", "/v1/users", {"users": [{"screenName": "ada"}], "mark": {}})
            invite = node.call("POST", "/v1/invites", {"uses": 1, "expiresInSeconds": 600})["invite"]
            fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert((node.data / "certs/ca.pem").read_text())).hexdigest()
            link = f"https://127.0.0.1:{proxy.server_port}/volunteer#invite={invite},ca={fingerprint}"

            run = succeed("work", link, "--checker", "builtin:demo", "--limit", "1", "--speed", "1000")
            self.assertIn("a proxy in front of the node answers 5", run.stdout + run.stderr)
            self.assertEqual(node.call("GET", "/v1/counts")["done"], 1)


class ProblemGateway(Gateway):
    """Answers the calls for snapshots as Cloudflare does, for twelve seconds from the first one."""

    def do_POST(self):
        self.server.back_at = self.server.back_at or time.monotonic() + 12
        if time.monotonic() > self.server.back_at:
            return self.forward()
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        problem = json.dumps({"type": "https://proxy.example/errors/502", "title": "Bad gateway", "status": 502, "retry_after": 60})
        self.send_response(502)
        self.send_header("Content-Type", "application/problem+json")
        self.send_header("Content-Length", len(problem))
        self.end_headers()
        self.wfile.write(problem.encode())


class ProxysOwnProblem(unittest.TestCase):
    def test_backup_waits(self):
        with (
            tempfile.TemporaryDirectory() as folder, Node(Path(folder, "node"), "--insecure-http", "--shards", "1") as node,
            ThreadingHTTPServer(("127.0.0.1", 0), ProblemGateway) as proxy,
        ):
            proxy.node, proxy.statuses, proxy.back_at = node, {"GET": [404, 404]}, None
            threading.Thread(target=proxy.serve_forever, args=(0.02,), daemon=True).start()
            self.addCleanup(proxy.shutdown)
            access = ["--url", f"http://127.0.0.1:{proxy.server_port}", "--token-file", node.data / "operator.token"]
            succeed("backup", "--out", Path(folder, "backup"), *access)
            self.assertIsNotNone(proxy.back_at)
            self.assertEqual(proxy.statuses["GET"], [])
            succeed("restore", "--check", Path(folder, "backup"))

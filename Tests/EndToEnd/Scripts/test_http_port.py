"""The operator hears of an expiring public certificate, and of a proxy that is missing or names no clients."""

import json
import re
import shutil
import ssl
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

from nodes import Node, succeed, wait_until

NGINX_LINE = "proxy_set_header X-Forwarded-For $remote_addr;"
SECRET = "s" * 43


class Warnings(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.data = self.folder / "node"

    def said(self, *words):
        run = succeed(*words, "--data", self.data)
        return run.stdout + run.stderr

    def issue(self, days):
        for command in (
            "req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=dm.example -keyout key.pem -out request.pem",
            f"x509 -req -in request.pem -key key.pem -days {days} -extfile names.txt -out certificate.pem",
        ):
            (self.folder / "names.txt").write_text("subjectAltName=DNS:dm.example\n")
            subprocess.run(["openssl", *command.split()], cwd=self.folder, check=True, capture_output=True)

    def first_page(self, node):
        secure = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.data / "certs/ca.pem"))
        with urllib.request.build_opener(urllib.request.ProxyHandler({}), secure).open(f"https://{node.address}/") as page:
            return page.read().decode()

    @unittest.skipUnless(shutil.which("openssl"), "needs the program openssl")
    def test_public_certificate(self):
        self.issue(days=13)
        with Node(self.data, "--shards", "1", "--http-certificate", self.folder / "certificate.pem", "--http-key", self.folder / "key.pem") as node:
            for days, warning, is_usable in ((13, "expires at", True), (0, "expired at", False)):
                self.issue(days)
                wait_until(lambda warning=warning: warning in self.said("node", "list"), f"node list says {warning}")
                self.assertTrue(self.said("node", "list").endswith("healthy, balanced\n"))
                self.assertIn(warning, self.first_page(node))
                invitation = self.said("invite", "create")
                self.assertIn(warning, invitation)
                self.assertEqual("works for everybody" in invitation, is_usable)

            self.issue(days=15)
            wait_until(lambda: "certificate" not in self.said("node", "list"), "the warning has ended")

    def test_proxy_without_clients(self):
        def register(client, name, **headers):
            invite = node.call("POST", "/v1/invites", {"uses": 1, "expiresInSeconds": 600})["invite"]
            body = json.dumps({"screenName": name, "secret": SECRET, "invite": invite})
            answer, _ = node.exchange("PUT", f"/v1/clients/{client}", body, {"Content-Type": "application/json", **headers})
            self.assertEqual(answer.status, 201)

        behind_proxy = ["--insecure-http", "--public-url", "https://dm.example", "--trusted-proxy", "127.0.0.1"]
        with Node(self.data, "--shards", "1", *behind_proxy, DMCHECK_PLAYGROUND="false") as node:
            register(1, "organiser")
            self.assertNotIn("proxy", self.said("invite", "create"))

            register(2, "ann")
            self.assertIn(NGINX_LINE, self.said("invite", "create"))
            wait_until(lambda: NGINX_LINE in self.said("node", "list") and NGINX_LINE in node.log.read_text(), "the node warns")

            node.call("PUT", "/v1/datasets/people", "handle\n@someone\n")
            (lease,) = node.call("POST", "/v1/leases", {"waitSeconds": 20}, f"2.{SECRET}")["leases"]
            node.call("POST", f"/v1/leases/{lease['id']}/results", {"results": [{"screenName": "someone", "verdict": "dm"}]}, f"2.{SECRET}")
            advice = self.said("dataset", "show", "people")
            self.assertIn(NGINX_LINE, advice)
            self.assertNotIn("distinctNetworks", advice)

            # Once the proxy works, a volunteer on its machine is no reason for a warning.
            register(3, "bo", **{"X-Forwarded-For": "192.0.2.7"})
            register(4, "cy")
            self.assertNotIn("proxy", self.said("invite", "create"))

    def test_open_before_the_proxy_exists(self):
        options = ["--open", "--no-work", "--shards", "1", "--public-url", "https://dm.example"]
        with Node(self.data, *options, DMCHECK_PLAYGROUND="false", BROWSER="true") as node:
            page = f"http://{node.address}"
            wait_until(lambda: f"proxy or tunnel leads from there to {page};" in node.log.read_text(), "it says what is needed")
            path = re.search(rf"{page}(/signin\S+)", node.log.read_text())[1]
            cookie = node.exchange("GET", path, None, {})[0].getheader("Set-Cookie")
            # WebKit would drop such a cookie.
            self.assertNotIn("; Secure", cookie)
            self.assertEqual(node.exchange("GET", "/", None, {"Cookie": cookie.split(";")[0]})[0].status, 200)
            self.assertEqual(node.exchange("GET", path, None, {})[0].status, 401)

            path = node.call("POST", "/v1/sign-in-links")["link"].removeprefix("https://dm.example")
            self.assertIn("; Secure", node.exchange("GET", path, None, {})[0].getheader("Set-Cookie"))


if __name__ == "__main__":
    unittest.main()

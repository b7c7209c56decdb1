"""A real node with TLS that is started under wrong dates. Its callers always have the right one."""

import contextlib
import http.client
import json
import os
import secrets
import ssl
import subprocess
import tempfile
import time
import unittest
from datetime import datetime, timezone
from pathlib import Path

from machine import ROOT, built_program
from nodes import exchange_patiently

PORT = 9290
YEAR = 400 * 86400
PATIENCE_SECONDS = 120
ENVIRONMENT = {**os.environ, "DMCHECK_BLUESKY_URL": "http://127.0.0.1:9", "DMCHECK_X_URL": "http://127.0.0.1:9"}


def now():
    return datetime.now(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class WrongDateTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.data = Path(folder.name, "node")
        self.log = Path(folder.name, "log")
        self.clients = 0

    def call(self, path, body=None, token=None, verifies=True, method=None):
        context = ssl.create_default_context(cafile=self.data / "certs/ca.pem")
        if not verifies:
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        headers = {"Content-Type": "application/json"}
        if token != "":
            headers["Authorization"] = f"Bearer {token or (self.data / 'operator.token').read_text().strip()}"
        connection = http.client.HTTPSConnection("127.0.0.1", PORT, context=context, timeout=PATIENCE_SECONDS)
        answer, content = exchange_patiently(connection, method or ("POST" if body else "GET"), path, body and json.dumps(body), headers)
        self.assertLess(answer.status, 300, content)
        return json.loads(content)

    @contextlib.contextmanager
    def node(self, error, verifies=True):
        command = [ROOT / "Tests/Tools/ShiftedClock/run", str(error), built_program(), "start", "--data", self.data,
                   "--shards", "2", "--http", f"127.0.0.1:{PORT}", "--peer", f"127.0.0.1:{PORT + 1}"]
        with self.log.open("w") as log, subprocess.Popen(command, env=ENVIRONMENT, stdout=log, stderr=log) as process:
            try:
                deadline = time.monotonic() + PATIENCE_SECONDS
                while True:
                    try:
                        self.call("/readyz", token="", verifies=verifies)
                        break
                    except OSError as failure:
                        self.assertLess(time.monotonic(), deadline, f"{failure}\n{self.log.read_text()}")
                        time.sleep(0.1)
                yield
            finally:
                process.terminate()

    def check(self, verdict):
        """Has a new client check the one user again."""
        self.call("/v1/users", {"users": [{"screenName": "ada"}], "mark": {"service": "dmcheck"}})
        self.call("/v1/rechecks", {"users": ["ada"]})
        self.clients += 1
        secret = secrets.token_urlsafe(32)
        self.call(f"/v1/clients/{self.clients}", {"screenName": "volunteer", "secret": secret}, token="", method="PUT")
        token = f"{self.clients}.{secret}"
        (lease,) = self.call("/v1/leases", {"waitSeconds": 20}, token)["leases"]
        self.call(f"/v1/leases/{lease['id']}/results", {"results": [{"screenName": "ada", "verdict": verdict}]}, token)

    def verdict(self, date):
        (found,) = self.call(f"/v1/users/ada?asOf={date}")["verdicts"]
        return found

    def test_wrong_dates_leave_no_lasting_harm(self):
        # The authority is made under the wrong date too.
        with self.node(YEAR, verifies=False):
            pass
        truths = {}
        for error, verdict in [(0, "dm"), (YEAR, "suspended"), (0, "non_dm"), (-YEAR, "protected"), (0, "dm")]:
            with self.node(error):
                began = now()
                self.check(verdict)
                if error == 0:
                    truths[now()] = verdict
                    self.assertTrue(began <= self.verdict(now())["validFrom"] <= now())
                    self.assertEqual({date: self.verdict(date)["verdict"] for date in truths}, truths)

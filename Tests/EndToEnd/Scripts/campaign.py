"""An organiser's cluster with the real defaults, stand-ins for both platforms, and volunteers in networks of their own."""

import csv
import http.client
import json
import sys
import tempfile
import threading
import unittest
from pathlib import Path

from machine import ROOT
from nodes import PATIENCE_SECONDS, Node, exchange_patiently, succeed, wait_until

sys.path.append(str(ROOT / "Tests/Tools/StandIns"))
import world  # noqa: E402
import world_x  # noqa: E402
from networks import address_in  # noqa: E402

BLUESKY, X = "dmcheck-bluesky", "dmcheck"
SECRET = "s" * 43


class Bluesky(world.Server):
    """It notes every request, and hangs up while it is down."""

    def __init__(self):
        super().__init__(0, world.World(seed=1, count=0))
        self.requests, self.is_down = [], False

    def serve(self, address):
        self.requests.append(address)
        if self.is_down:
            raise ConnectionError
        return super().serve(address)


class Volunteer:
    """A client of the API. `check` gives its verdict on a name."""

    def __init__(self, node, network, check, invite):
        self.node, self.network, self.check, self.id = node, network, check, str(7_000_000_000 + network)
        self.name, self.seen = f"helper{network}", []
        capability = {"usersPerWindow": 30_000, "windowSeconds": 300}
        body = {"screenName": self.name, "secret": SECRET, "capability": capability} | ({"invite": invite} if invite else {})
        self.status, self.answer = self.call("PUT", f"/v1/clients/{self.id}", body)

    def call(self, method, path, body):
        connection = http.client.HTTPConnection(self.node.address, timeout=PATIENCE_SECONDS, source_address=(address_in(self.network), 0))
        headers = {"Authorization": f"Bearer {self.id}.{SECRET}", "Content-Type": "application/json"}
        answer, content = exchange_patiently(connection, method, path, json.dumps(body), headers)
        return answer.status, json.loads(content)

    def work(self, service, **more):
        """Reports one lease, if it gets one. Returns the rejected rows."""
        rejected = []
        for lease in self.call("POST", "/v1/leases", {"service": service})[1].get("leases", []):
            names = [user["screenName"] for user in lease["users"]]
            self.seen += names
            results = [{"screenName": name, "verdict": self.check(name), **more} for name in names]
            rejected += self.call("POST", f"/v1/leases/{lease['id']}/results", {"results": results})[1].get("rejected", [])
        return rejected


class Campaign(unittest.TestCase):
    """The helpers act on `node`, which is the node that was started last."""

    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.bluesky, self.x = Bluesky(), world_x.Server(0, world_x.World(seed=1, count=0))
        self.variables = {"DMCHECK_PLAYGROUND": "false", "DMCHECK_BLUESKY_RATE": "1000", "XDG_STATE_HOME": str(self.folder)}
        for name, server in (("DMCHECK_BLUESKY_URL", self.bluesky), ("DMCHECK_X_URL", self.x)):
            self.enterContext(server)
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            self.addCleanup(server.shutdown)
            self.variables[name] = f"http://127.0.0.1:{server.server_port}"
        self.truth, self.datasets = {}, {}

    def start(self, *options, name="node"):
        self.node = self.enterContext(Node(self.folder / name, "--name", name, "--shards", "1", "--insecure-http", *options, **self.variables))
        return self.node

    def said(self, *words):
        run = succeed(*words, "--data", self.node.data, **self.variables)
        return " ".join((run.stdout + run.stderr).split())

    def add(self, dataset, count, service=BLUESKY):
        """Every third account is open."""
        platform = (self.bluesky if service == BLUESKY else self.x).world
        accounts = [platform.add(f"{dataset}_{n}" if service == X else f"{dataset}{n}", "none" if n % 3 else "all") for n in range(count)]
        self.datasets[dataset] = {account.handle: platform.verdict(account) for account in accounts}
        self.truth |= self.datasets[dataset]
        self.node.call("PUT", f"/v1/datasets/{dataset}", "\n".join(["handle", *self.datasets[dataset]]))

    def invite(self):
        return self.node.call("POST", "/v1/invites", {"uses": 10, "expiresInSeconds": 600})

    def volunteer(self, network, check=None):
        volunteer = Volunteer(self.node, network, check or self.truth.get, self.invite()["invite"])
        self.assertEqual(volunteer.status, 201, volunteer.answer)
        return volunteer

    def rows(self, dataset):
        token = (self.node.data / "operator.token").read_text().strip()
        _, content = self.node.exchange("GET", f"/v1/datasets/{dataset}/export?format=csv", None, {"Authorization": f"Bearer {token}"})
        return list(csv.DictReader(content.decode("utf-8-sig").splitlines()))

    def has_ended(self, dataset):
        return self.node.call("GET", f"/v1/datasets/{dataset}")["waiting"] == 0

    def work_until(self, condition, volunteers, service=BLUESKY):
        def has_worked_enough():
            for volunteer in volunteers:
                volunteer.work(service)
            return condition()

        wait_until(has_worked_enough, "the volunteers have worked enough")

    def finish(self, dataset, volunteers, service=BLUESKY):
        """The job must end with the truth, and without a flag."""
        self.work_until(lambda: self.has_ended(dataset), volunteers, service)
        found = {row["handle"]: (row["verdict"], row["flags"]) for row in self.rows(dataset)}
        self.assertEqual(found, {name: (verdict, "") for name, verdict in self.datasets[dataset].items()})

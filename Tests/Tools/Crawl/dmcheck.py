"""The crawl on a local cluster of dmcheck, over TLS. It is a playground with raised limits: PostgreSQL makes no spot checks either."""

import csv
import http.client
import io
import json
import os
import secrets
import ssl
import subprocess
import time
from contextlib import closing
from pathlib import Path
from typing import Any

from measurement import PATIENCE_SECONDS, Failure, Page, Stored, wait_until
from workload import Account

SERVICE = "followings-bluesky"
# No limit may slow the crawl down or cut it short.
SETTINGS = {"requestsPerSecondPerClient": 100_000, "registrationsPerMinutePerSource": 1000, "unreportedUsersPerSource": 1_000_000}
SERVICE_SETTINGS = {"maxDepth": 1000, "dailyBudget": 10**9}
CAPABILITY = {"usersPerWindow": 1_000_000, "windowSeconds": 900, "maxBuckets": 10, "byID": True}
FIRST_CLIENT_ID = 7000
# Every shard's file is checkpointed once in ten seconds.
CHECKPOINT_SECONDS = 10.5
# With these statuses, a node asks for the call to be repeated.
BUSY_STATUSES, ATTEMPTS = (429, 503, 504), 60


class Connection:
    def __init__(self, port: int, tls: ssl.SSLContext, token: str) -> None:
        self.https = http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=PATIENCE_SECONDS)
        self.token = token

    def close(self) -> None:
        self.https.close()

    def call(self, method: str, path: str, body: dict[str, Any] | str | None = None, headers: dict[str, str] | None = None) -> Any:
        """A body that is a text is sent as CSV. An answer that is not JSON is returned as a text."""
        kind = "text/csv" if isinstance(body, str) else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind, **(headers or {})}
        content = json.dumps(body, separators=(",", ":")) if isinstance(body, dict) else body
        for _ in range(ATTEMPTS):
            self.https.request(method, path, content, headers)
            answer = self.https.getresponse()
            text = answer.read().decode()
            if answer.status not in BUSY_STATUSES:
                break
            time.sleep(float(answer.getheader("Retry-After", "1")))

        if answer.status >= 300:
            raise Failure(f"{method} {path} was answered with {answer.status}: {text}")
        return json.loads(text) if answer.getheader("Content-Type", "").startswith("application/json") else text


class DmcheckVolunteer:
    def __init__(self, connection: Connection) -> None:
        self.connection = connection
        self.lease_id = ""

    def lease(self) -> list[str]:
        answer = self.connection.call("POST", "/v1/leases", {"service": SERVICE}, {"Idempotency-Key": secrets.token_hex(12)})
        if not answer["leases"]:
            return []
        lease = answer["leases"][0]
        self.lease_id = lease["id"]
        return [user["screenName"] for user in lease["users"]]

    def report(self, page: Page) -> None:
        result = {
            "screenName": page.owner.handle,
            "accountID": page.owner.did,
            "currentName": page.owner.handle,
            "part": page.number,
            "complete": page.is_last,
            "related": [{"screenName": account.handle, "accountID": account.did} for account in page.followed],
        }
        answer = self.connection.call("POST", f"/v1/leases/{self.lease_id}/results", {"results": [result]})
        if answer["rejected"]:
            raise Failure(f"a page was rejected: {answer['rejected']}")

    def close(self) -> None:
        self.connection.close()


class Dmcheck:
    """A measurement.System. `dmcheck local` starts and stops the nodes, as it does for Scripts/cluster-up."""

    def __init__(self, program: Path, folder: Path, port: int, servers: int) -> None:
        self.program, self.folder = program, folder
        self.ports = [port + 10 * number for number in range(servers)]

    def start(self) -> None:
        self.manage("cluster-up", "--count", str(len(self.ports)), "--base-port", str(self.ports[0] - 10))
        self.tls = ssl.create_default_context(cafile=self.folder / "ca.pem")
        self.token = (self.folder / "operator.token").read_text().strip()
        self.operate("PATCH", "/v1/settings", SETTINGS)
        self.operate("PUT", f"/v1/services/{SERVICE}", SERVICE_SETTINGS)

    def stop(self) -> None:
        if self.folder.exists():
            self.manage("cluster-down", "--wipe")

    def process_ids(self) -> list[int]:
        pids = [int(word) for word in self.manage("pids").split()]
        if len(pids) != len(self.ports):
            raise Failure(f"only {len(pids)} of {len(self.ports)} nodes run")
        return pids

    def add(self, accounts: list[Account]) -> None:
        self.operate("POST", f"/v1/users?service={SERVICE}", "\n".join(["screenName,accountID", *map(",".join, accounts)]))

    def volunteer(self, number: int) -> DmcheckVolunteer:
        client_id, secret = FIRST_CLIENT_ID + number, secrets.token_urlsafe(32)
        self.operate("PUT", f"/v1/clients/{client_id}", {"screenName": f"bench_{number}", "secret": secret, "capability": CAPABILITY})
        return DmcheckVolunteer(Connection(self.ports[number % len(self.ports)], self.tls, f"{client_id}.{secret}"))

    def settle(self) -> None:
        # The nodes' time for these calls is measured too, so they are rare.
        wait_until("discovery ends", lambda: not self.counts().get("discovery", {}).get("underWay"), pause_seconds=1)
        time.sleep(CHECKPOINT_SECONDS)

    def stored(self) -> Stored:
        counts = self.counts()
        tasks = sum(counts[state] for state in ("pending", "bucketed", "leased", "done"))
        table = self.operate("GET", f"/v1/export?what=relations&format=csv&service={SERVICE}")
        follows = [(row["from"], row["to"]) for row in csv.DictReader(io.StringIO(table))]
        return Stored(accounts=tasks + counts["unmarked"] + counts["failed"], tasks=tasks, follows=follows)

    def counts(self) -> dict[str, Any]:
        return self.operate("GET", f"/v1/counts?service={SERVICE}")

    def operate(self, method: str, path: str, body: dict[str, Any] | str | None = None) -> Any:
        with closing(Connection(self.ports[0], self.tls, self.token)) as connection:
            return connection.call(method, path, body)

    def manage(self, action: str, *options: str) -> str:
        """The nodes see none of the user's settings, and reach no platform."""
        environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
        environment |= dict.fromkeys(["DMCHECK_BLUESKY_URL", "DMCHECK_BLUESKY_LINK_URL", "DMCHECK_X_URL"], "http://127.0.0.1:9")
        environment |= {"DMCHECK_BIN": str(self.program), "XDG_STATE_HOME": str(self.folder.parent)}
        environment |= {"XDG_DATA_HOME": str(self.folder.parent / "share")}
        command = [self.program, "local", action, "--dir", self.folder, *options]
        result = subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if result.returncode:
            raise Failure(f"{action} has failed: {result.stderr.strip()}")
        return result.stdout

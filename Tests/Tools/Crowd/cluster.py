"""The crowd's cluster: nodes with TLS and their default settings, which confirm results at a stand-in for Bluesky."""

import asyncio
import csv
import os
import re
import ssl
import subprocess
import threading
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

from dmcheck import Connection
from measurement import Failure, processor_seconds, wait_until
from tabs import SERVICES, verdict_on
from world import Server

ACCOUNTS_PER_IMPORT = 100_000


class Accounts:
    """Takes the place of a world.World. Every handle exists, and has the verdict that the tabs report."""

    def __init__(self) -> None:
        self.look_ups = 0

    def answer(self, _method: str, query: dict[str, list[str]]) -> dict[str, Any]:
        names = [actor.removeprefix("did:plc:") for actor in query["actors"]]
        self.look_ups += len(names)
        return {"profiles": [self.profile(name if "." in name else f"{name}.example") for name in names]}

    @staticmethod
    def profile(handle: str) -> dict[str, Any]:
        chat = {"allowIncoming": "all" if verdict_on(handle) == "dm" else "none"}
        return {"did": f"did:plc:{handle.partition('.')[0]}", "handle": handle, "associated": {"chat": chat}}


class Cluster(ExitStack):
    """The operator calls the last node, so the first has only the crowd's connections."""

    def __init__(self, program: Path, folder: Path, port: int, servers: int) -> None:
        super().__init__()
        self.program, self.folder = program, folder
        self.ports = [port + 10 * number for number in range(servers)]
        self.bluesky, self.accounts = Accounts(), 0

    def start(self) -> None:
        self.folder.mkdir()
        stand_in = self.enter_context(Server(0, self.bluesky))
        threading.Thread(target=stand_in.serve_forever, daemon=True).start()
        self.callback(stand_in.shutdown)
        self.environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
        self.environment |= dict.fromkeys(["DMCHECK_BLUESKY_URL", "DMCHECK_BLUESKY_LINK_URL", "DMCHECK_X_URL"], f"http://127.0.0.1:{stand_in.server_port}")
        self.environment |= {"XDG_STATE_HOME": str(self.folder), "XDG_DATA_HOME": str(self.folder / "share"), "no_proxy": "*"}

        if self.launch("secret", "cluster-secret", "create", "--out", "cluster.secret", "--operator-token-out", "operator.token").wait():
            raise Failure(f"cluster-secret create has failed: {(self.folder / 'secret.log').read_text()}")
        self.token = (self.folder / "operator.token").read_text().strip()
        self.nodes = [self.start_node(f"n{number}", port) for number, port in enumerate(self.ports, 1)]
        self.pids = [node.pid for node in self.nodes]
        wait_until("the nodes serve", self.is_serving)
        self.tls = ssl.create_default_context(cafile=self.folder / "n1/certs/ca.pem")
        wait_until("the cluster is balanced", self.is_balanced)

    def launch(self, name: str, *arguments: str) -> subprocess.Popen[bytes]:
        with (self.folder / f"{name}.log").open("w") as log:
            process = subprocess.Popen([self.program, *arguments], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def start_node(self, name: str, port: int) -> subprocess.Popen[bytes]:
        return self.launch(
            name, "start", "--data", name, "--name", name, "--http", f"127.0.0.1:{port}", "--peer", f"127.0.0.1:{port + 1}",
            "--expect", str(len(self.ports)), "--join", ",".join(f"127.0.0.1:{other + 1}" for other in self.ports),
            "--cluster-secret-file", "cluster.secret", "--operator-token-file", "operator.token")

    def is_serving(self) -> bool:
        logs = [(self.folder / f"n{number}.log").read_text() for number in range(1, len(self.nodes) + 1)]
        for node, log in zip(self.nodes, logs):
            if node.poll() is not None:
                raise Failure(f"a node has exited: {log}")
        return all("serving" in log for log in logs)

    def is_balanced(self) -> bool:
        view = self.operate("GET", "/v1/cluster")
        return bool(view["healthy"] and view["balanced"] and view["survivesFailures"] == len(self.ports) // 2)

    def operate(self, method: str, path: str, body: dict[str, Any] | str | None = None) -> Any:
        with closing(Connection(self.ports[-1], self.tls, self.token)) as connection:
            return connection.call(method, path, body)

    async def get(self, path: str) -> Any:
        return await asyncio.to_thread(self.operate, "GET", path)

    async def add_accounts(self, count: int) -> None:
        end = self.accounts + count
        for first in range(self.accounts, end, ACCOUNTS_PER_IMPORT):
            names = [f"u{number}.example" for number in range(first, min(end, first + ACCOUNTS_PER_IMPORT))]
            await asyncio.to_thread(self.operate, "POST", f"/v1/users?service={SERVICES[0]}", "\n".join(["screenName", *names]))
        self.accounts = end

    async def done(self) -> int:
        """A result that waits for a confirmation is not done."""
        return int((await self.get(f"/v1/counts?service={SERVICES[0]}"))["done"])

    async def compare_with_truth(self) -> None:
        rows = list(csv.DictReader((await self.get(f"/v1/export?service={SERVICES[0]}&format=csv")).splitlines()))
        right = sum(row["verdict"] == verdict_on(row["screenName"]) and not row["flags"] for row in rows)
        if not right == len(rows) == self.accounts:
            raise Failure(f"only {right:,} of {self.accounts:,} accounts have the right verdict without a flag")

    async def terms(self) -> int:
        return sum(int(shard["term"]) for shard in (await self.get("/v1/cluster"))["shards"])

    async def log_entries(self) -> float:
        """Each of three nodes has every shard."""
        return sum(map(float, re.findall(r"(?m)^dmcheck_log_entries_total\S* (\S+)$", await self.get("/metrics"))))

    async def cores(self, seconds: float) -> list[float]:
        before, began = list(map(processor_seconds, self.pids)), time.monotonic()
        await asyncio.sleep(seconds)
        return [(processor_seconds(pid) - used) / (time.monotonic() - began) for pid, used in zip(self.pids, before)]

    def kibibytes(self) -> int:
        """The memory of the first node."""
        return int(Path(f"/proc/{self.pids[0]}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") // 1024

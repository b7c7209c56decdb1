#!/usr/bin/env python3
"""Damages the files of real nodes, once for each seed, and checks every answer. DMCHECK_BIN names the program.

Of three nodes, the damaged one must heal by itself, and calls may fail only during an election. On one node, each damage
must be harmless, or give an error that names the file and the way back. The seed fixes the choices but not the timing.
"""

import argparse
import csv
import http.client
import io
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PAGE = 4096
PATIENCE_SECONDS = 120
ENVIRONMENT = {**os.environ, "DMCHECK_BLUESKY_URL": "http://127.0.0.1:9", "DMCHECK_X_URL": "http://127.0.0.1:9"}
PROGRAM = os.environ.get("DMCHECK_BIN", ".build/release/dmcheck")
KINDS = ["flipped bit", "changed letter", "zeroed page", "stale page", "cut file"]
STOPS = {"stopped": signal.SIGTERM, "killed": signal.SIGKILL, "running": None}


class Violation(Exception):
    pass


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Violation(problem)


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        require(time.monotonic() < deadline, f"waited {PATIENCE_SECONDS} s until {what}")
        time.sleep(0.1)


class Node:
    def __init__(self, folder: Path, name: str, port: int) -> None:
        self.data = folder / name
        self.log = folder / f"{name}.log"
        self.token = folder / "n1/operator.token"
        self.port = port
        self.process: subprocess.Popen[bytes] | None = None

    def launch(self, *options: str) -> None:
        addresses = ["--http", f"127.0.0.1:{self.port}", "--peer", f"127.0.0.1:{self.port + 1}", "--insecure-http"]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([PROGRAM, "start", "--data", self.data, "--name", self.data.name, *addresses, *options],
                                            env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start(self, *options: str) -> None:
        """Returns when the node is ready or has exited."""
        self.launch(*options)
        wait_until(lambda: not self.is_running() or self.call("/readyz")[0] == 200, f"{self.data.name} is ready")

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def stop(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)
            status = self.process.wait(PATIENCE_SECONDS)
            require(status in (0, 1, -number), f"{self.data.name} crashed with status {status}")

    def call(self, path: str, body: object = None) -> tuple[int, str]:
        """The status is 0 if no whole answer came."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS)
        try:
            headers = {"Authorization": f"Bearer {self.token.read_text().strip()}", "Content-Type": "application/json"}
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            require(not isinstance(error, TimeoutError), f"{path} hangs")
            return 0, repr(error)
        finally:
            connection.close()

    def command(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PROGRAM, *words, "--url", f"http://127.0.0.1:{self.port}", "--token-file", self.token], env=ENVIRONMENT,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE_SECONDS)

    def files(self) -> dict[Path, bytes]:
        paths = sorted(path for ending in ("db", "db-wal", "db-sums") for path in self.data.glob(f"**/[n0]*.{ending}"))
        return {path: contents for path in paths if (contents := path.read_bytes())}

    def findings(self) -> int:
        return self.log.read_text().count("found damage")


def inflict(node: Node, earlier: dict[Path, bytes], chance: random.Random) -> tuple[Path, str]:
    """Changes one file in place. `earlier` has the contents from which stale pages are taken."""
    files = node.files()
    is_log = chance.random() < 0.35
    candidates = [path for path in files if (path.parent == node.data) == is_log]
    while True:
        path = chance.choices(candidates, [1 if path.suffix == ".db-sums" else 4 for path in candidates])[0]
        kind = chance.choice(KINDS)
        contents = files[path]
        place = chance.randrange(len(contents))
        if kind.endswith("page"):
            place -= place % PAGE
            new = (bytes(len(contents)) if kind == "zeroed page" else earlier.get(path, b""))[place:place + PAGE]
        elif kind == "changed letter":
            place = contents.find(b"Amber", place)
            new = b"E" if place >= 0 else b""
        else:
            new = bytes([contents[place] ^ 1 << chance.randrange(8)])
        if new != contents[place:place + len(new)]:
            break
    with path.open("r+b") as file:
        file.seek(place)
        if kind == "cut file":
            file.truncate()
        else:
            file.write(new)
    return path, f"{kind} at {place} of {path.name}"


class Trial:
    """A cluster with a dataset, and what it has acknowledged."""

    def __init__(self, options: argparse.Namespace, job: int) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="dmcheck-damage-"))
        self.nodes = [Node(self.folder, f"n{n + 1}", options.port + 10 * job + 2 * n) for n in range(options.nodes)]
        self.election_seconds: float = options.election_seconds
        self.rows = [[f"p{n}.test", f"Amber party {n}"] for n in range(300)]
        self.users = len(self.rows)
        self.description = "setting up"

    def set_up(self) -> None:
        first = self.nodes[0]
        first.start("--shards", "3")
        require(first.is_running(), first.log.read_text())
        self.earlier = first.files()
        for node in self.nodes[1:]:
            token = self.folder / "join.token"
            token.write_text(json.loads(first.call("/v1/join-tokens", {"uses": 1, "expiresInSeconds": 600})[1])["token"])
            node.start("--join", f"127.0.0.1:{first.port + 1}", "--join-token-file", str(token))
        wait_until(self.is_healthy, "the cluster is balanced")
        table = self.folder / "people.csv"
        table.write_text("".join(",".join(row) + "\n" for row in [["handle", "party"], *self.rows]))
        added = first.command("dataset", "add", table)
        require(added.returncode == 0, added.stderr)
        if len(self.nodes) == 1:
            first.stop(signal.SIGTERM)
            shutil.copytree(first.data, self.folder / "intact", ignore=shutil.ignore_patterns("*.sock"))

    def is_healthy(self, query: str = "") -> bool:
        require(all(node.is_running() for node in self.nodes), "a node has exited")
        status, text = self.nodes[0].call("/v1/cluster" + query)
        if status != 200:
            return False
        view = json.loads(text)
        digests = [{replica.get("digest") for replica in shard["replicas"]} for shard in view["shards"]]
        require(all(len(found - {None}) <= 1 for found in digests), "the digests differ")
        is_whole = view["healthy"] and view["balanced"] and view["survivesFailures"] == len(self.nodes) // 2
        return is_whole and not (query and any(None in found for found in digests))

    def check_table(self, text: str) -> None:
        require([row[:2] for row in csv.reader(io.StringIO(text))][1:] == self.rows, "WRONG ROWS in an export")

    def write_and_count(self, node: Node) -> tuple[int, str]:
        """Adds ten users, the same ones after a failure, and checks that no earlier one is lost."""
        status, text = node.call("/v1/users", {"users": [{"screenName": f"u{self.users + n}"} for n in range(10)]})
        if status == 200:
            self.users += 10
            status, text = node.call("/v1/stats")
        require(status != 200 or json.loads(text)["users"] == self.users, f"WRONG COUNT, not {self.users}: {text}")
        return status, text

    def keep_calling(self, node: Node, done: threading.Event) -> None:
        failing_since = None
        while not done.wait(0.2) or failing_since:
            began = time.monotonic()
            status, text = self.write_and_count(node)
            if status == 200:
                status, text = node.call("/v1/datasets/people/export?format=csv")
            if status == 200:
                self.check_table(text)
            require(status in (0, 200, 503, 504), f"a call failed with {status}: {text}")
            failing_since = None if status == 200 else failing_since or began
            require(began - (failing_since or began) < self.election_seconds, f"calls fail for too long: {text}")

    def damage(self, victim: Node, earlier: dict[Path, bytes], chance: random.Random) -> tuple[Path, str]:
        state = chance.choice(list(STOPS))
        if number := STOPS[state]:
            victim.stop(number)
        path, change = inflict(victim, earlier, chance)
        self.description = f"{victim.data.name}, {state}: {change}"
        if number:
            victim.start()
        return path, state

    def run_on_three(self, chance: random.Random) -> str:
        victim, entry, other = chance.sample(self.nodes, 3)
        before = [node.findings() for node in (victim, entry, other)]
        earlier = victim.files()
        done = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            calls = pool.submit(self.keep_calling, entry, done)
            try:
                time.sleep(0.3)
                if self.damage(victim, earlier, chance)[1] == "running":
                    self.check_backup(entry, lambda error: require(False, f"the backup failed: {error}"))
                    wait_until(self.is_healthy, "the cluster is healthy")
                    # A start verifies the files, so that no damage is left for the next seed.
                    victim.stop(signal.SIGKILL)
                    victim.start()
                status, text = victim.call("/v1/datasets/people/export?format=csv&consistency=stale")
                if status == 200:
                    self.check_table(text)
                wait_until(lambda: self.is_healthy() and self.is_healthy("?digest=true"), "the cluster has healed")
            finally:
                done.set()
            calls.result()
        require([entry.findings(), other.findings()] == before[1:], "an intact node reports damage")
        return "replaced" if victim.findings() > before[0] else "harmless"

    def check_backup(self, node: Node, on_error: Callable[[str], None]) -> None:
        backup = self.folder / "backup"
        backup.unlink(missing_ok=True)
        result = node.command("backup", "--out", backup)
        if result.returncode:
            return on_error(result.stderr)
        require(b"Ember" not in backup.read_bytes(), "WRONG ROWS in a backup")
        shutil.rmtree(self.folder / "restored", ignore_errors=True)
        result = subprocess.run([PROGRAM, "restore", backup, "--data", self.folder / "restored"], capture_output=True, text=True)
        require(result.returncode == 0, f"the backup cannot be restored: {result.stderr}")

    def run_on_one(self, chance: random.Random) -> str:
        node = self.nodes[0]
        shutil.rmtree(node.data)
        shutil.copytree(self.folder / "intact", node.data)
        self.users = len(self.rows)
        earlier = chance.choice([self.earlier, node.files()])
        node.start()
        require(self.write_and_count(node)[0] == 200, "the intact node does not serve")
        path, _ = self.damage(node, earlier, chance)
        errors: list[str] = []
        if node.is_running():
            export = node.command("dataset", "export", "people")
            if export.returncode:
                errors.append(export.stderr)
            else:
                self.check_table(export.stdout)
        if node.is_running():
            self.check_backup(node, errors.append)
            status, text = self.write_and_count(node)
            errors += [text] if status != 200 else []
        node.stop(signal.SIGTERM)
        has_exited = node.process is not None and node.process.returncode == 1
        for error in node.log.read_text().splitlines()[-1:] if has_exited else errors:
            require(f"{path.stem}.db" in error and "backup" in error, f"an unclear error: {error}")
        return "clear exit" if has_exited else "clear error" if errors else "harmless"


def run_job(options: argparse.Namespace, job: int) -> Counter[str]:
    """Runs this job's share of the seeds. After a violation it stops, and keeps its folder."""
    outcomes: Counter[str] = Counter()
    trial = Trial(options, job)
    seed = None
    try:
        trial.set_up()
        for seed in range(options.first_seed + job, options.first_seed + options.seeds, options.jobs):
            outcome = (trial.run_on_one if options.nodes == 1 else trial.run_on_three)(random.Random(seed))
            outcomes[outcome] += 1
            print(f"seed {seed}: {trial.description}: {outcome}", flush=True)
    except (Violation, subprocess.TimeoutExpired) as problem:
        outcomes["VIOLATION"] += 1
        print(f"seed {seed}: {trial.description}: VIOLATION: {problem} (files in {trial.folder})", flush=True)
    finally:
        for node in filter(Node.is_running, trial.nodes):
            node.stop(signal.SIGKILL)
    if not outcomes["VIOLATION"]:
        shutil.rmtree(trial.folder)
    return outcomes


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, choices=[1, 3], default=3)
    parser.add_argument("--seeds", type=int, default=500)
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=5, help="clusters that run at the same time")
    parser.add_argument("--port", type=int, default=9300, help="the first port; each job uses ten")
    parser.add_argument("--election-seconds", type=float, default=5, help="how long calls may fail in a row")
    options = parser.parse_args()
    with ThreadPoolExecutor(options.jobs) as pool:
        outcomes = sum(pool.map(lambda job: run_job(options, job), range(options.jobs)), Counter())
    print(", ".join(f"{count} {outcome}" for outcome, count in outcomes.most_common()))
    return 1 if outcomes["VIOLATION"] else 0


if __name__ == "__main__":
    sys.exit(main())

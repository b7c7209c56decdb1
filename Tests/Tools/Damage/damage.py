#!/usr/bin/env python3
"""Damages the files of real nodes, once for each seed, and checks every answer. DMCHECK_BIN names the program.

Of three nodes, the damaged one must heal by itself, and calls may fail only during an election. Where a node cannot heal,
the advice of its message is followed as it is written, and the data is compared afterwards. An advice may lose data only
if the damaged file held it. After each repair, new users and a new dataset must be right too. The seed fixes the choices
but not the timing.
"""

import argparse
import contextlib
import csv
import http.client
import io
import json
import os
import random
import re
import shlex
import shutil
import signal
import sqlite3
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
PROGRAM = os.environ.get("DMCHECK_BIN", "dmcheck")
KINDS = ["flipped bit", "changed letter", "zeroed page", "stale page", "cut file", "emptied file", "deleted file"]
STOPS = {"stopped": signal.SIGTERM, "killed": signal.SIGKILL, "running": None}
SMALL_FILES = ["node.json", "node.peers", "operator.token", "certs/ca.pem", "certs/node.pem", "certs/node.key"]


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


def run(*words: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, *words], env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE_SECONDS)


def succeed(result: subprocess.CompletedProcess[str]) -> str:
    require(result.returncode == 0, f"{result.args[1:]} fails: {result.stderr}")
    return result.stdout


class Node:
    def __init__(self, folder: Path, name: str, port: int) -> None:
        self.data = folder / name
        self.name = name
        self.log = folder / f"{name}.log"
        self.token = folder / "operator.token"
        self.port = port
        self.process: subprocess.Popen[bytes] | None = None

    def launch(self, *options: str) -> None:
        addresses = ["--http", f"127.0.0.1:{self.port}", "--peer", f"127.0.0.1:{self.port + 1}", "--insecure-http"]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([PROGRAM, "start", "--data", self.data, "--name", self.name, *addresses, *options],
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
            headers = {"Content-Type": "application/json"}
            if path != "/readyz":
                headers["Authorization"] = f"Bearer {self.token.read_text().strip()}"
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()
        except (OSError, http.client.HTTPException) as error:
            require(not isinstance(error, TimeoutError), f"{path} hangs")
            return 0, repr(error)
        finally:
            connection.close()

    def command(self, *words: str | Path) -> subprocess.CompletedProcess[str]:
        return run(*words, "--url", f"http://127.0.0.1:{self.port}", "--token-file", self.token)

    def files(self) -> dict[Path, bytes]:
        paths = sorted(path for ending in ("db", "db-wal", "db-sums") for path in self.data.glob(f"**/[n0]*.{ending}"))
        paths += [self.data / name for name in SMALL_FILES if (self.data / name).exists()]
        return {path: contents for path in paths if (contents := path.read_bytes())}

    def last_line(self) -> str:
        return self.log.read_text().splitlines()[-1]

    def findings(self) -> int:
        return self.log.read_text().count("found damage")


def inflict(node: Node, earlier: dict[Path, bytes], chance: random.Random) -> tuple[Path, str]:
    """Changes one file in place. `earlier` has the contents from which stale pages are taken."""
    files = node.files()
    logs, shards = ([path for path in files if path.name.startswith(start)] for start in ("node.db", "0"))
    candidates = chance.choices([logs, shards, [path for path in files if path not in logs + shards]], [3, 4, 3])[0]
    while True:
        path = chance.choices(candidates, [1 if path.suffix == ".db-sums" else 4 for path in candidates])[0]
        kind = chance.choice(KINDS)
        contents = files[path]
        place = chance.randrange(len(contents))
        if kind == "emptied file":
            place = 0
        if kind == "deleted file" and (".db" in path.name and node.is_running() or path.name == "operator.token"):
            # A node goes on with a file that it has open, and most nodes have no token.
            continue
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
        if kind.endswith("file"):
            file.truncate()
        else:
            file.write(new)
    if kind == "deleted file":
        path.unlink()
    return path, f"{kind} at {place} of {path.name}"


def read_with_shell(node: Node) -> None:
    """Opens every database as the sqlite3 shell does. That copies its write-ahead file into it, and deletes that file."""
    for path in node.data.glob("**/*.db"):
        with contextlib.closing(sqlite3.connect(path)) as database:
            database.execute("SELECT count(*) FROM sqlite_master").fetchall()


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
        shutil.copy(first.data / "operator.token", first.token)
        self.earlier = first.files()
        for node in self.nodes[1:]:
            self.join(node, first)
        wait_until(self.is_healthy, "the cluster is balanced")
        self.add_dataset(first, "people", self.rows)
        if len(self.nodes) > 1:
            # The first operator is revoked if the founding node is removed.
            succeed(first.command("operator", "create", "tester", "--out", first.token))
        else:
            succeed(first.command("backup", "--out", self.folder / "yesterday"))
            first.stop(signal.SIGTERM)
            shutil.copytree(first.data, self.folder / "intact", ignore=shutil.ignore_patterns("*.sock"))

    def add_dataset(self, node: Node, name: str, rows: list[list[str]]) -> None:
        table = self.folder / f"{name}.csv"
        table.write_text("".join(",".join(row) + "\n" for row in [["handle", "party"], *rows]))
        succeed(node.command("dataset", "add", table))

    def join(self, node: Node, member: Node) -> None:
        token = self.folder / "join.token"
        token.write_text(json.loads(member.call("/v1/join-tokens", {"uses": 1, "expiresInSeconds": 600})[1])["token"])
        node.start("--join", f"127.0.0.1:{member.port + 1}", "--join-token-file", str(token))

    def restore(self, node: Node, backup: Path) -> None:
        node.stop(signal.SIGTERM)
        shutil.rmtree(node.data)
        succeed(run("restore", backup, "--data", node.data))
        shutil.copy(node.data / "operator.token", node.token)
        node.start()

    def follow(self, message: str, node: Node) -> str:
        """Does what a message about `node` advises first, and returns the name of that way."""
        if found := re.search(r"(?:([^\s(]+)(?: is damaged|: the checksum| was written).*delete that file|delete (\S+) and start again)", message):
            node.stop(signal.SIGTERM)
            Path(found[1] or found[2]).unlink()
            node.start()
            return "deleted"
        if found := re.search(r"dmcheck (operator create .*)", message):
            succeed(run(*shlex.split(found[1].replace("NAME", "second"))))
            return "new token"
        if found := re.search(r"start it with an empty folder; .* a new --name, and then run dmcheck (node remove \S+ --wait)", message):
            member = next(other for other in self.nodes if other is not node)
            shutil.rmtree(node.data)
            node.name += "x"
            self.join(node, member)
            wait_until(lambda: member.command(*found[1].split()).returncode == 0, "the old member is removed")
            return "joined again"
        if found := re.search(r"stop (\S+), run dmcheck (shard recover .*) DIR with the folder of \1, and start \1 again", message):
            intact = next(other for other in self.nodes if other.name == found[1])
            intact.stop(signal.SIGTERM)
            succeed(run(*found[2].split(), intact.data))
            intact.start()
            return "recovered one shard"
        if found := re.search(r"run dmcheck (shard recover [^,]*), .*if that fails, (.*)", message):
            if run(*found[1].split()).returncode:
                return self.follow(found[2], node)
            node.start()
            return "recovered"
        require("restore a backup" in message, f"no advice in: {message}")
        self.restore(node, self.folder / "yesterday")
        return "restored"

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

    def check_table(self, text: str, rows: list[list[str]] | None = None) -> None:
        require([row[:2] for row in csv.reader(io.StringIO(text))][1:] == (rows or self.rows), "WRONG ROWS in an export")

    def write_and_count(self, node: Node) -> tuple[int, str]:
        """Adds ten users, the same ones after a failure, and checks that no earlier one is lost."""
        status, text = node.call("/v1/users", {"users": [{"screenName": f"u{self.users + n}"} for n in range(10)]})
        if status == 200:
            self.users += 10
            status, text = node.call("/v1/stats")
        require(status != 200 or json.loads(text)["users"] == self.users, f"WRONG COUNT, not {self.users}: {text}")
        return status, text

    def check_new_work(self, node: Node) -> None:
        """Adds users, and a dataset of old and new accounts. Neither it nor its deletion may change the first dataset."""
        name = f"later{self.users}"
        accounts = [f"{name}-{n}.test" for n in range(20)]
        rows = [[handle, f"{handle} in {name}"] for handle in accounts + [row[0] for row in self.rows[:10]]]
        self.add_dataset(node, name, rows)
        self.users += len(accounts)
        self.check_table(succeed(node.command("dataset", "export", name)), rows)
        status, text = self.write_and_count(node)
        require(status == 200, f"the repaired cluster does not serve: {text}")
        succeed(node.command("dataset", "delete", name))
        self.check_table(succeed(node.command("dataset", "export", "people")))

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
        if state == "killed" and chance.random() < 0.2:
            read_with_shell(victim)
            path, change = victim.data, "read with the sqlite3 shell"
        else:
            path, change = inflict(victim, earlier, chance)
        self.description = f"{victim.data.name}, {state}: {change}"
        if number:
            victim.start()
        return path, state

    def cut_two_replicas(self, chance: random.Random) -> str:
        """Leaves a shard without a majority. The export must name the way back, and that must lose nothing."""
        *victims, intact = chance.sample(self.nodes, 3)
        shard = chance.randint(1, 3)
        self.description = f"shard {shard} is cut short on {victims[0].name} and {victims[1].name}"
        require(self.write_and_count(intact)[0] == 200, "the intact cluster does not serve")
        wait_until(lambda: self.is_healthy("?digest=true"), "all replicas are equal")
        for victim in victims:
            victim.stop(signal.SIGTERM)
        for victim in victims:
            # The file of a replaced replica can lie beside the current one until the next start.
            for file in victim.data.glob(f"shards/{shard:04}-*.db"):
                os.truncate(file, PAGE)
            victim.launch()
        wait_until(lambda: intact.command("node", "list").stdout.count("has a good copy") == 2, "node list names the way back")
        export = intact.command("dataset", "export", "people")
        require(export.returncode == 1, "a shard without a majority answers")
        way = self.follow(export.stderr, intact)
        wait_until(lambda: self.is_healthy() and self.is_healthy("?digest=true"), "the cluster has healed")
        self.check_table(succeed(victims[0].command("dataset", "export", "people")))
        self.check_new_work(victims[1])
        return way

    def run_on_three(self, chance: random.Random) -> str:
        victim, entry, other = chance.sample(self.nodes, 3)
        if chance.random() < 0.05:
            return self.cut_two_replicas(chance)
        way = None
        before = [node.findings() for node in (victim, entry, other)]
        earlier = victim.files()
        done = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            calls = pool.submit(self.keep_calling, entry, done)
            try:
                time.sleep(0.3)
                path, state = self.damage(victim, earlier, chance)
                if state == "running":
                    self.check_backup(entry, lambda error: require(False, f"the backup failed: {error}"))
                    wait_until(self.is_healthy, "the cluster is healthy")
                    # A start verifies the files, so that no damage is left for the next seed.
                    victim.stop(signal.SIGKILL)
                    victim.start()
                if not victim.is_running():
                    require(path.name in ("node.json", "node.key"), f"the node does not heal: {victim.last_line()}")
                    way = self.follow(victim.last_line(), victim)
                status, text = victim.call("/v1/datasets/people/export?format=csv&consistency=stale")
                if status == 200:
                    self.check_table(text)
                wait_until(lambda: self.is_healthy() and self.is_healthy("?digest=true"), "the cluster has healed")
            finally:
                done.set()
            calls.result()
        require([entry.findings(), other.findings()] == before[1:], "an intact node reports damage")
        if not way and victim.findings() == before[0]:
            return "harmless"
        self.check_new_work(victim)
        return way or "replaced"

    def check_backup(self, node: Node, on_error: Callable[[str], None]) -> None:
        backup = self.folder / "backup"
        backup.unlink(missing_ok=True)
        result = node.command("backup", "--out", backup)
        if result.returncode:
            return on_error(result.stderr)
        require(b"Ember" not in backup.read_bytes(), "WRONG ROWS in a backup")
        shutil.rmtree(self.folder / "restored", ignore_errors=True)
        succeed(run("restore", backup, "--data", self.folder / "restored"))

    def run_on_one(self, chance: random.Random) -> str:
        node = self.nodes[0]
        shutil.rmtree(node.data)
        shutil.copytree(self.folder / "intact", node.data)
        shutil.copy(node.data / "operator.token", node.token)
        self.users = len(self.rows)
        earlier = chance.choice([self.earlier, node.files()])
        node.start()
        # A stop makes a checkpoint, so the first write must survive any loss of a write-ahead file.
        for write in range(4):
            require(self.write_and_count(node)[0] == 200, "the intact node does not serve")
            if write == 0:
                node.stop(signal.SIGTERM)
                node.start()
                checkpointed = self.users
        path, state = self.damage(node, earlier, chance)
        ways: list[str] = []
        while error := self.first_error(node):
            require(len(ways) < 2, f"the advice does not help: {ways}, then {error}")
            require(ways or path.name.partition("-wal")[0].partition("-sums")[0] in error, f"the file is not named: {error}")
            ways.append(self.follow(error, node))
            if ways[-1] in ("recovered", "restored"):
                self.check_loss(node, ways[-1], path, state, checkpointed)
        if ways:
            self.check_new_work(node)
        node.stop(signal.SIGTERM)
        return ", ".join(ways) or "harmless"

    def first_error(self, node: Node) -> str | None:
        """Reads and writes everything, before and after a restart. Any answer must be right."""
        for is_restarted in (False, True):
            errors: list[str] = []
            if is_restarted:
                node.stop(signal.SIGTERM)
                if node.process and node.process.returncode == 0:
                    node.start()
            if node.is_running():
                # A running node writes its node.json again only at its next start.
                export = run("dataset", "export", "people", "--data", node.data) if is_restarted else node.command("dataset", "export", "people")
                if export.returncode:
                    errors.append(export.stderr)
                else:
                    self.check_table(export.stdout)
            if node.is_running() and not errors:
                self.check_backup(node, errors.append)
            if node.is_running() and not errors:
                status, text = self.write_and_count(node)
                errors += [text] if status != 200 else []
            if errors and "dmcheck operator create" not in errors[0]:
                node.stop(signal.SIGTERM)
            if node.process and node.process.poll() == 1:
                return node.last_line()
            if errors:
                return errors[0]
        return None

    def check_loss(self, node: Node, way: str, path: Path, state: str, checkpointed: int) -> None:
        """A way may lose writes only if the damaged file held them, or if nothing shows whether it is right."""
        is_stale_checksum = path.suffix == ".db-sums" and "stale page" in self.description
        if way == "restored":
            # A running node has begun to copy its damaged write-ahead file into the database.
            is_allowed = path.suffix == ".db" or is_stale_checksum or path.suffix == ".db-wal" and state == "running"
            require(is_allowed, "the advice to restore loses data that is still there")
            self.users = len(self.rows)
        elif path.name == "node.db-wal" and node.is_running():
            users = json.loads(node.call("/v1/stats")[1])["users"]
            require(checkpointed <= users <= self.users, f"{users} users are left, and the last checkpoint had {checkpointed}")
            lost = [{"screenName": f"u{n}"} for n in range(checkpointed, self.users)]
            require(node.call("/v1/users", {"users": lost})[0] == 200, "the lost writes cannot be repeated")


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

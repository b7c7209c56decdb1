"""The crawl on PostgreSQL, with one prepared statement for a lease and one for a page.

With three servers, a commit waits until the primary and one of the two standbys have synced it.
"""

import os
import shutil
import signal
import stat
import subprocess
from contextlib import ExitStack, closing
from pathlib import Path

from measurement import Failure, Page, Stored, wait_until
from postgres_connection import USER, Connection
from workload import Account

# PostgreSQL refuses to run as root.
ACCOUNT = {"user": "postgres", "group": "postgres", "extra_groups": []} if os.getuid() == 0 else {}

SCHEMA = """
    CREATE TABLE accounts (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text NOT NULL UNIQUE, did text, depth int NOT NULL);
    CREATE TABLE queue (
        account bigint PRIMARY KEY, client int, done bool NOT NULL DEFAULT false, free_at timestamptz NOT NULL DEFAULT now());
    CREATE INDEX ON queue (free_at) WHERE NOT done;
    CREATE TABLE follows (follower bigint, followed bigint, PRIMARY KEY (follower, followed));
    CREATE INDEX ON follows (followed, follower)"""

IMPORT = """
    WITH added AS (INSERT INTO accounts (name, did, depth) SELECT name, did, 0 FROM upload ON CONFLICT DO NOTHING RETURNING id)
    INSERT INTO queue SELECT id FROM added"""

# $1 is the volunteer. A lease has four accounts, like one of dmcheck.
LEASE = """
    PREPARE lease(int) AS WITH free AS MATERIALIZED (
        SELECT account FROM queue WHERE NOT done AND free_at <= now() ORDER BY free_at LIMIT 4 FOR UPDATE SKIP LOCKED)
    UPDATE queue q SET client = $1, free_at = now() + interval '20 min' FROM free WHERE q.account = free.account
    RETURNING (SELECT name FROM accounts WHERE id = q.account) || ' ' || q.account"""

# The arguments are the volunteer, the list's owner, whether the page is the last, and its handles and DIDs.
# Known names are only read. New ones are inserted in order, so that two pages cannot deadlock. DO UPDATE returns the id of
# one that another page has just added, and xmax is 0 only for a row that was inserted.
REPORT = """
    PREPARE report(int, bigint, bool, text[], text[]) AS WITH
    mine AS (
        UPDATE queue SET done = $3 WHERE account = $2 AND client = $1 AND NOT done
        RETURNING (SELECT depth + 1 FROM accounts WHERE id = $2) AS depth),
    page AS MATERIALIZED (
        SELECT p.name, p.did, mine.depth, (SELECT id FROM accounts WHERE name = p.name) FROM mine, unnest($4, $5) p(name, did)),
    added AS (
        INSERT INTO accounts (name, did, depth) SELECT name, did, depth FROM page WHERE id IS NULL ORDER BY name
        ON CONFLICT (name) DO UPDATE SET depth = least(accounts.depth, excluded.depth) RETURNING id, xmax = 0 AS is_new),
    queued AS (INSERT INTO queue SELECT id FROM added WHERE is_new)
    INSERT INTO follows SELECT $2, id FROM page WHERE id IS NOT NULL UNION ALL SELECT $2, id FROM added ON CONFLICT DO NOTHING"""

ALL_FOLLOWS = "SELECT a.name || ' ' || b.name FROM follows JOIN accounts a ON a.id = follower JOIN accounts b ON b.id = followed"


def prepare_folder(folder: Path) -> bool:
    """Makes the folder for the servers. Returns whether the account that runs them can write there."""
    folder.mkdir()
    if not ACCOUNT:
        return True
    try:
        shutil.chown(folder, ACCOUNT["user"], ACCOUNT["group"])
    except LookupError:
        return False
    folder.parent.chmod(folder.parent.stat().st_mode | stat.S_IXOTH)
    return subprocess.run(["test", "-w", folder], **ACCOUNT).returncode == 0


class PostgresVolunteer:
    def __init__(self, connection: Connection, number: int) -> None:
        self.connection, self.number = connection, number
        self.leased_ids: dict[str, str] = {}
        for sql in ("SET plan_cache_mode = force_generic_plan", LEASE, REPORT):
            connection.query(sql)
        [self.backend_pid] = connection.query("SELECT pg_backend_pid()")

    def lease(self) -> list[str]:
        self.leased_ids = dict(row.split() for row in self.connection.execute("lease", self.number))
        return list(self.leased_ids)

    def report(self, page: Page) -> None:
        handles = "{" + ",".join(account.handle for account in page.followed) + "}"
        dids = "{" + ",".join(account.did for account in page.followed) + "}"
        self.connection.execute("report", self.number, self.leased_ids[page.owner.handle], page.is_last, handles, dids)

    def close(self) -> None:
        """Waits for the connection's process. If it ended while the times are added up, its time could be missed."""
        self.connection.close()
        wait_until("a connection's process ends", lambda: not Path(f"/proc/{self.backend_pid}").exists())


class Postgres:
    """A measurement.System, in a folder from `prepare_folder`. Server 0 is the primary."""

    def __init__(self, programs: Path, folder: Path, port: int, servers: int) -> None:
        self.programs, self.folder = programs, folder
        self.ports = [port + 10 * number for number in range(servers)]
        self.processes: list[subprocess.Popen[bytes]] = []
        # One for each server.
        self.connections: list[Connection] = []
        self.cleanup = ExitStack()

    @property
    def primary(self) -> Connection:
        return self.connections[0]

    def start(self) -> None:
        for number, port in enumerate(self.ports):
            data = self.folder / f"n{number}"
            self.create(data, is_standby=number > 0)
            self.launch(data, port)
            self.connections.append(self.cleanup.enter_context(closing(Connection(port))))

        in_quorum = ["quorum"] * (len(self.ports) - 1)
        wait_until("the standbys follow", lambda: self.primary.query("SELECT sync_state FROM pg_stat_replication") == in_quorum)
        self.primary.query(SCHEMA)

    def stop(self) -> None:
        self.cleanup.close()

    def process_ids(self) -> list[int]:
        return [process.pid for process in self.processes]

    def add(self, accounts: list[Account]) -> None:
        self.primary.query("CREATE TEMP TABLE upload (name text, did text)")
        self.primary.copy("upload", "\n".join(map(",".join, accounts)))
        self.primary.query(IMPORT)
        self.primary.query("ANALYZE accounts, queue")

    def volunteer(self, number: int) -> PostgresVolunteer:
        return PostgresVolunteer(Connection(self.ports[0]), number)

    def settle(self) -> None:
        self.primary.query("CHECKPOINT")
        [end] = self.primary.query("SELECT pg_current_wal_flush_lsn()")
        for standby in self.connections[1:]:
            wait_until("a standby has replayed the log", lambda: standby.query(f"SELECT pg_last_wal_replay_lsn() >= '{end}'") == ["t"])
            standby.query("CHECKPOINT")

    def stored(self) -> Stored:
        """It asks a standby if there is one, to show that the data was replicated."""
        server = self.connections[-1]
        accounts, tasks = server.query("SELECT count(*) FROM accounts; SELECT count(*) FROM queue")
        return Stored(int(accounts), int(tasks), [tuple(row.split()) for row in server.query(ALL_FOLLOWS)])

    def create(self, data: Path, is_standby: bool) -> None:
        if is_standby:
            primary = ["--host=127.0.0.1", f"--port={self.ports[0]}"]
            program, options = "pg_basebackup", ["--write-recovery-conf", "--checkpoint=fast", *primary]
        else:
            program, options = "initdb", ["--auth=trust", "--no-locale", "--encoding=UTF8"]
        self.cleanup.callback(shutil.rmtree, data, ignore_errors=True)
        command = [self.programs / program, *options, f"--pgdata={data}", f"--username={USER}", "--no-sync"]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, **ACCOUNT)
        if result.returncode:
            raise Failure(f"{program} has failed: {result.stderr.strip()}")

    def launch(self, data: Path, port: int) -> None:
        settings = ["listen_addresses=127.0.0.1", f"port={port}", "unix_socket_directories=", "max_wal_size=4GB", "jit=off"]
        if len(self.ports) > 1:
            settings += [f"cluster_name={data.name}", "synchronous_standby_names=ANY 1 (n1, n2)"]
        command = [self.programs / "postgres", "-D", data, *(f"--{setting}" for setting in settings)]
        log = data.with_suffix(".log")
        with log.open("wb") as output:
            process = subprocess.Popen(command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=output, stderr=output, **ACCOUNT)
        self.processes.append(process)
        self.cleanup.callback(process.wait)
        # A killed server would leave its children running.
        self.cleanup.callback(process.send_signal, signal.SIGQUIT)

        def is_ready() -> bool:
            if process.poll() is not None:
                raise Failure(f"a server has ended: {log.read_text().strip()}")
            return subprocess.run([self.programs / "pg_isready", "--quiet", "--host=127.0.0.1", f"--port={port}"]).returncode == 0

        wait_until("a server is ready", is_ready)

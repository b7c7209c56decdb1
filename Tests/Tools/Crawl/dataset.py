"""Measures the processor time of a dataset on one dmcheck node and on PostgreSQL. Scripts/bench --dataset-cost calls this.

A CSV file is added, so that each of its accounts is stored and queued. The accounts then get ids and verdicts, which is not
measured. The rows are exported with these answers, and a first view shows 25 of them, the counts by verdict, and the values of
the columns that repeat. Then the accounts' follows are queued and reported, ten for each on average. The same rows
replace the dataset in another order. Its table, its graph, its network and all follows are read, and it is rechecked and deleted.
The time is that of the server and its command, and after a change also that of the next checkpoint.

PostgreSQL has the advantage: it is told which column has the accounts, validates nothing, keeps no history, knows no renamed
account, and writes the follows in any order.
"""

import argparse
import csv
import io
import os
import random
import statistics
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "Answers"))
from comparison import begin  # noqa: E402
from dmcheck import Dmcheck  # noqa: E402
from figures import Figure, print_figures  # noqa: E402
from measurement import Failure, processor_seconds  # noqa: E402
from postgres import Postgres  # noqa: E402
from postgres_connection import USER  # noqa: E402
from workload import SEED, invent_account  # noqa: E402

ROWS = 200_000
# With fewer, PostgreSQL's time would be a few ticks of the kernel's clock.
FEWEST_ROWS = 50_000
UNIT = "processor seconds per million rows"
# dmcheck may take so many times the processor time of PostgreSQL.
GOALS = {
    "add": 1.4, "export": 7, "first view": 18, "set --ask": 2.5, "replace": 3, "export in another order": 4, "graph": 6, "network": 5,
    "all follows": 5, "recheck": 2, "delete": 6, "all steps": 4,
}
COLUMNS = ["handle", "person", "party", "town", "email", "score", "joined", "remark"]
OWN, TYPED = ", ".join(COLUMNS), ", ".join(f"{column} text" for column in COLUMNS)
JOINED = "FROM dataset_rows JOIN accounts ON id = account WHERE dataset = 1"
TABLE = f'SELECT {OWN}, did AS "accountID", name AS "currentName", verdict, checked AS "checkedAt" {JOINED} ORDER BY number'
EDGES = 'SELECT a.name AS "Source", b.name AS "Target" FROM follows JOIN accounts a ON a.id = follower JOIN accounts b ON b.id = followed'
IN_DATASET = "IN (SELECT account FROM dataset_rows)"

# The DID and the verdict of each handle.
Answers = dict[str, tuple[str, str]]
# The handles that each handle follows.
Lists = dict[str, list[str]]


def run(*command: str | Path, text: str = "") -> str:
    environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
    environment |= dict.fromkeys(["DMCHECK_BLUESKY_URL", "DMCHECK_X_URL"], "http://127.0.0.1:9")
    result = subprocess.run(command, input=text, env=environment, capture_output=True, text=True)
    if result.returncode:
        raise Failure(f"{command[0]} has failed: {result.stderr.strip()}")
    return result.stdout


class DmcheckDataset(Dmcheck):
    def command(self, *words: str | Path) -> str:
        access = ["--url", f"https://127.0.0.1:{self.ports[0]}", "--ca", str(self.folder / "ca.pem")]
        return run(self.program, *words, *access, "--token-file", self.folder / "operator.token")

    def upload(self, file: Path) -> None:
        self.command("dataset", "add", file, "--name", "people")

    def answer_all(self, client: int, service: str, answers: Answers, fields: Callable[[str], dict[str, Any]]) -> None:
        with closing(self.volunteer(client)) as volunteer:
            call = volunteer.connection.call
            while self.operate("GET", "/v1/datasets/people")["waiting"]:
                while leases := call("POST", "/v1/leases", {"service": service, "waitSeconds": 1})["leases"]:
                    names = [user["screenName"] for user in leases[0]["users"]]
                    results = [{"screenName": name, "currentName": name, "accountID": answers[name][0], **fields(name)} for name in names]
                    call("POST", f"/v1/leases/{leases[0]['id']}/results", {"results": results})

    def check(self, answers: Answers) -> None:
        self.answer_all(0, "dmcheck-bluesky", answers, lambda name: {"verdict": answers[name][1]})

    def read_lists(self, answers: Answers, lists: Lists) -> None:
        def fields(name: str) -> dict[str, Any]:
            return {"related": [{"screenName": other, "accountID": answers[other][0]} for other in lists[name]]}

        self.answer_all(1, "followings-bluesky", answers, fields)

    def export(self) -> str:
        return self.command("dataset", "export", "people")

    def ask(self) -> None:
        self.command("dataset", "set", "people", "--ask", "followings")

    def replace(self, file: Path) -> None:
        self.command("dataset", "add", file, "--name", "people", "--ask", "dm,followings", "--replace")

    def graph(self) -> str:
        return self.command("dataset", "graph", "people", "--format", "csv")

    def follows(self) -> str:
        return self.command("export", "--what", "follows", "--format", "csv")

    def network(self) -> list[tuple[str, int]]:
        return [(account["name"], account["followedBy"]) for account in self.operate("GET", "/v1/datasets/people/network")["inside"]]

    def recheck(self) -> None:
        self.command("dataset", "recheck", "people")

    def delete(self) -> None:
        self.command("dataset", "delete", "people")

    def waiting(self) -> int:
        counts = [self.operate("GET", f"/v1/counts?service={service}-bluesky") for service in ("dmcheck", "followings")]
        return sum(int(count["pending"] + count["bucketed"]) for count in counts)

    def view(self) -> dict[str, int]:
        return {group["value"]: group["rows"] for group in self.operate("GET", "/v1/datasets/people/view?by=verdict")["groups"]}


class PostgresDataset(Postgres):
    def psql(self, script: str) -> str:
        options = ["--no-psqlrc", "--quiet", "--csv", "--set=ON_ERROR_STOP=1", "--host=127.0.0.1", f"--port={self.ports[0]}"]
        return run(self.programs / "psql", *options, "postgres", USER, text=script)

    def start(self) -> None:
        super().start()
        self.psql(f"""CREATE TABLE dataset_rows (dataset int, number int, account bigint, {TYPED}, PRIMARY KEY (dataset, number));
            CREATE INDEX ON dataset_rows (account); ALTER TABLE accounts ADD verdict text, ADD checked timestamptz;
            ALTER TABLE queue ADD question int NOT NULL DEFAULT 0, DROP CONSTRAINT queue_pkey, ADD PRIMARY KEY (account, question);""")

    def upload(self, file: Path) -> None:
        self.psql(f"""BEGIN; CREATE TEMP TABLE upload (number serial, {TYPED});
            \\copy upload ({OWN}) FROM '{file}' CSV HEADER
            WITH added AS (INSERT INTO accounts (name, depth) SELECT lower(handle), 0 FROM upload ON CONFLICT DO NOTHING RETURNING id)
                INSERT INTO queue SELECT id FROM added;
            DELETE FROM dataset_rows WHERE dataset = 1;
            INSERT INTO dataset_rows SELECT 1, number, id, {OWN} FROM upload JOIN accounts ON name = lower(handle) ORDER BY number;
            COMMIT; ANALYZE accounts, dataset_rows;""")

    def check(self, answers: Answers) -> None:
        self.primary.query("CREATE TEMP TABLE found (name text, did text, verdict text)")
        self.primary.copy("found", "\n".join(",".join([name, *answer]) for name, answer in answers.items()))
        self.primary.query("UPDATE accounts a SET did = f.did, verdict = f.verdict, checked = now() FROM found f WHERE f.name = a.name")
        self.end_tasks()

    def read_lists(self, _answers: Answers, lists: Lists) -> None:
        self.primary.query("CREATE TEMP TABLE listed (owner text, name text)")
        self.primary.copy("listed", "\n".join(f"{owner},{name}" for owner, names in lists.items() for name in names))
        self.primary.query("INSERT INTO follows SELECT a.id, b.id FROM listed JOIN accounts a ON a.name = owner JOIN accounts b ON b.name = listed.name")
        self.end_tasks()

    def end_tasks(self) -> None:
        self.primary.query("DELETE FROM queue")
        self.primary.query("VACUUM ANALYZE")

    def queue(self, *questions: int) -> None:
        self.psql(f"""INSERT INTO queue (account, question) SELECT account, unnest(ARRAY{list(questions)}) FROM dataset_rows
            WHERE dataset = 1 ON CONFLICT DO NOTHING""")

    def ask(self) -> None:
        self.queue(1)

    def recheck(self) -> None:
        self.queue(0, 1)

    def replace(self, file: Path) -> None:
        self.upload(file)

    def delete(self) -> None:
        self.psql("""BEGIN; DELETE FROM dataset_rows WHERE dataset = 1;
            DELETE FROM queue WHERE NOT EXISTS (SELECT FROM dataset_rows WHERE account = queue.account); COMMIT;""")

    def waiting(self) -> int:
        return int(self.primary.query("SELECT count(*) FROM queue")[0])

    def graph(self) -> str:
        return self.psql(f"COPY ({EDGES} WHERE follower {IN_DATASET}) TO STDOUT CSV HEADER")

    def follows(self) -> str:
        return self.psql(f"COPY ({EDGES}) TO STDOUT CSV HEADER")

    def network(self) -> list[tuple[str, int]]:
        """Like dmcheck, it also reads what a picture of the 2,000 best connected accounts needs."""
        text = self.psql(f"""
            CREATE TEMP TABLE own AS SELECT * FROM follows WHERE follower {IN_DATASET} AND followed {IN_DATASET};
            CREATE TEMP TABLE shown AS SELECT id FROM own, LATERAL (VALUES (follower), (followed)) ends(id)
                GROUP BY id ORDER BY count(*) DESC LIMIT 2000;
            ANALYZE shown;
            SELECT name, did, verdict, party, town {JOINED} AND id IN (TABLE shown);
            SELECT * FROM own WHERE follower IN (TABLE shown) AND followed IN (TABLE shown);
            SELECT 'top', name, followers FROM accounts JOIN (SELECT followed, count(*) followers FROM own GROUP BY 1) counted
                ON id = followed ORDER BY followers DESC, name LIMIT 15;""")
        return [(row[1], int(row[2])) for row in csv.reader(io.StringIO(text)) if row[0] == "top"]

    def export(self) -> str:
        return self.psql(f"COPY ({TABLE}) TO STDOUT CSV HEADER")

    def view(self) -> dict[str, int]:
        text = self.psql(f"""{TABLE} LIMIT 25; SELECT DISTINCT party FROM dataset_rows; SELECT DISTINCT town FROM dataset_rows;
            SELECT 'count', verdict, count(*) {JOINED} GROUP BY verdict;""")
        return {row[1]: int(row[2]) for row in csv.reader(io.StringIO(text)) if row[0] == "count"}


def invent_people(count: int) -> tuple[list[list[str]], Answers]:
    chance = random.Random(SEED)
    rows, answers = [], {}
    for number in range(count):
        handle, did = invent_account(chance, number)
        remark = chance.choice(["", "for democracy", "write again, but not before May"])
        rows.append([handle, f"Zoë {handle[:6].title()}", f"Party {number % 7}", f"Town {number % 40}", f"zoe{number}@example.org",
                     str(chance.randrange(100_000)), f"{2010 + number % 15}-03-1{number % 10}", remark])
        answers[handle] = (did, "dm" if chance.random() < 0.2 else "non_dm")
    return rows, answers


def invent_lists(handles: list[str]) -> Lists:
    """A few accounts have most of the followers."""
    chance = random.Random(SEED)
    popular = chance.sample(handles, len(handles))
    return {
        owner: sorted({popular[int(len(popular) * chance.random() ** 4)] for _ in range(chance.randrange(21))} - {owner})
        for owner in handles
    }


class Job:
    """The files, and the truth about them."""

    def __init__(self, count: int, folder: Path) -> None:
        self.rows, self.answers = invent_people(count)
        self.shuffled = random.Random(SEED).sample(self.rows, count)
        self.lists = invent_lists(list(self.answers))
        self.file, self.replacement = folder / "people.csv", folder / "shuffled.csv"
        for file, rows in (self.file, self.rows), (self.replacement, self.shuffled):
            with file.open("w", newline="") as output:
                csv.writer(output).writerows([COLUMNS, *rows])

    def is_table(self, text: str, rows: list[list[str]]) -> bool:
        found = [[row[column] for column in (*COLUMNS, "accountID", "verdict")] for row in csv.DictReader(io.StringIO(text))]
        return found == [[*row, *self.answers[row[0]]] for row in rows]

    def is_graph(self, text: str) -> bool:
        return sorted(text.split()[1:]) == sorted(f"{owner},{name}" for owner, names in self.lists.items() for name in names)

    def most_followed(self) -> list[tuple[str, int]]:
        followers = Counter(name for names in self.lists.values() for name in names)
        return sorted(followers.items(), key=lambda pair: (-pair[1], pair[0]))[:15]


def measure(system: DmcheckDataset | PostgresDataset, job: Job) -> dict[str, float]:
    """The processor seconds of each step, for a million rows. Raises a Failure if a result is wrong."""
    costs: dict[str, float] = {}

    def used() -> float:
        return processor_seconds(server) + os.times().children_user + os.times().children_system

    def read(step: str, action: Callable[[], Any], is_right: Callable[[Any], bool]) -> None:
        before = used()
        result = action()
        costs[step] = (used() - before) * 1e6 / len(job.rows)
        if not is_right(result):
            raise Failure(f"the result of {step} is wrong")

    def change(step: str, action: Callable[[], None], tasks_per_row: int) -> None:
        def settled() -> None:
            action()
            system.settle()

        read(step, settled, lambda _: system.waiting() == tasks_per_row * len(job.rows))

    try:
        system.start()
        [server] = system.process_ids()
        change("add", lambda: system.upload(job.file), tasks_per_row=1)
        system.check(job.answers)
        system.settle()
        read("export", system.export, lambda text: job.is_table(text, job.rows))
        read("first view", system.view, lambda counts: counts == Counter(verdict for _, verdict in job.answers.values()))
        change("set --ask", system.ask, tasks_per_row=1)
        system.read_lists(job.answers, job.lists)
        system.settle()
        change("replace", lambda: system.replace(job.replacement), tasks_per_row=0)
        read("export in another order", system.export, lambda text: job.is_table(text, job.shuffled))
        read("graph", system.graph, job.is_graph)
        read("network", system.network, lambda top: top == job.most_followed())
        read("all follows", system.follows, job.is_graph)
        change("recheck", system.recheck, tasks_per_row=2)
        change("delete", system.delete, tasks_per_row=0)
    finally:
        system.stop()
    return costs | {"all steps": sum(costs.values())}


def compare(options: argparse.Namespace) -> Iterator[Figure]:
    job = Job(options.users, options.folder)
    ours = measure(DmcheckDataset(options.program, options.folder / "dmcheck", options.port, 1), job)
    runs = [
        measure(PostgresDataset(options.postgres, options.folder / "postgres", options.port, 1), job)
        for _ in range(options.postgres_runs if options.postgres else 0)
    ]
    for step, goal in GOALS.items():
        yield f"{step}: dmcheck", ours[step], UNIT, None
        if runs:
            theirs = statistics.median(costs[step] for costs in runs)
            yield f"{step}: PostgreSQL", theirs, UNIT, None
            yield f"{step}: ratio to PostgreSQL", ours[step] / theirs, "times", goal


def main() -> None:
    options = begin(__doc__, ROWS, quick_size=FEWEST_ROWS, smallest=FEWEST_ROWS)
    try:
        print_figures(compare(options), options.json)
    except Failure as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main()

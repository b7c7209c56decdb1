"""Measures the processor time of a dataset on one dmcheck node and on PostgreSQL. Scripts/bench --dataset-cost calls this.

A CSV file is added, so that each of its accounts is stored and queued. The accounts then get ids and verdicts, which is not
measured. The rows are exported with these answers, and a first view shows 25 of them, the counts by verdict, and the values of
the columns that repeat. The time is that of the server and its command, and for adding also that of the next checkpoint.

PostgreSQL has the advantage: it is told which column has the accounts, validates nothing, and keeps no history.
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
GOALS = {"add": 1.4, "export": 7, "first view": 18}
COLUMNS = ["handle", "person", "party", "town", "email", "score", "joined", "remark"]
OWN, TYPED = ", ".join(COLUMNS), ", ".join(f"{column} text" for column in COLUMNS)
JOINED = "FROM dataset_rows JOIN accounts ON id = account WHERE dataset = 1"
TABLE = f'SELECT {OWN}, did AS "accountID", name AS "currentName", verdict, checked AS "checkedAt" {JOINED} ORDER BY number'

# The DID and the verdict of each handle.
Answers = dict[str, tuple[str, str]]


def run(*command: str | Path, text: str = "") -> str:
    environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
    environment |= dict.fromkeys(["DMCHECK_BLUESKY_URL", "DMCHECK_X_URL"], "http://127.0.0.1:9")
    result = subprocess.run(command, input=text, env=environment, capture_output=True, text=True)
    if result.returncode:
        raise Failure(f"{command[0]} has failed: {result.stderr.strip()}")
    return result.stdout


class DmcheckDataset(Dmcheck):
    def dataset(self, *words: str | Path) -> str:
        access = ["--url", f"https://127.0.0.1:{self.ports[0]}", "--ca", str(self.folder / "ca.pem")]
        return run(self.program, "dataset", *words, *access, "--token-file", self.folder / "operator.token")

    def upload(self, file: Path) -> None:
        self.dataset("add", file, "--name", "people")

    def check(self, answers: Answers) -> None:
        with closing(self.volunteer(0)) as volunteer:
            call = volunteer.connection.call
            while self.operate("GET", "/v1/datasets/people")["waiting"]:
                while leases := call("POST", "/v1/leases", {"service": "dmcheck-bluesky", "waitSeconds": 1})["leases"]:
                    names = [user["screenName"] for user in leases[0]["users"]]
                    results = [
                        {"screenName": name, "currentName": name, "accountID": answers[name][0], "verdict": answers[name][1]}
                        for name in names
                    ]
                    call("POST", f"/v1/leases/{leases[0]['id']}/results", {"results": results})

    def export(self) -> str:
        return self.dataset("export", "people")

    def view(self) -> dict[str, int]:
        return {group["value"]: group["rows"] for group in self.operate("GET", "/v1/datasets/people/view?by=verdict")["groups"]}


class PostgresDataset(Postgres):
    def psql(self, script: str) -> str:
        options = ["--no-psqlrc", "--quiet", "--csv", "--set=ON_ERROR_STOP=1", "--host=127.0.0.1", f"--port={self.ports[0]}"]
        return run(self.programs / "psql", *options, "postgres", USER, text=script)

    def start(self) -> None:
        super().start()
        self.psql(f"""CREATE TABLE dataset_rows (dataset int, number int, account bigint, {TYPED}, PRIMARY KEY (dataset, number));
            CREATE INDEX ON dataset_rows (account); ALTER TABLE accounts ADD verdict text, ADD checked timestamptz;""")

    def upload(self, file: Path) -> None:
        self.psql(f"""BEGIN; CREATE TEMP TABLE upload (number serial, {TYPED});
            \\copy upload ({OWN}) FROM '{file}' CSV HEADER
            WITH added AS (INSERT INTO accounts (name, depth) SELECT lower(handle), 0 FROM upload ON CONFLICT DO NOTHING RETURNING id)
                INSERT INTO queue SELECT id FROM added;
            INSERT INTO dataset_rows SELECT 1, number, id, {OWN} FROM upload JOIN accounts ON name = lower(handle) ORDER BY number;
            COMMIT; ANALYZE accounts, dataset_rows;""")

    def check(self, answers: Answers) -> None:
        self.primary.query("CREATE TEMP TABLE found (name text, did text, verdict text)")
        self.primary.copy("found", "\n".join(",".join([name, *answer]) for name, answer in answers.items()))
        self.primary.query("UPDATE accounts a SET did = f.did, verdict = f.verdict, checked = now() FROM found f WHERE f.name = a.name")
        self.primary.query("VACUUM ANALYZE")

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


def measure(system: DmcheckDataset | PostgresDataset, file: Path, rows: list[list[str]], answers: Answers) -> dict[str, float]:
    """The processor seconds of each step, for a million rows. Raises a Failure if the export or the view is wrong."""
    costs: dict[str, float] = {}

    def timed(step: str, *parts: Callable[[], Any]) -> Any:
        [server] = system.process_ids()

        def used() -> float:
            return processor_seconds(server) + os.times().children_user + os.times().children_system

        before = used()
        results = [part() for part in parts]
        costs[step] = (used() - before) * 1e6 / len(rows)
        return results[0]

    try:
        system.start()
        timed("add", lambda: system.upload(file), system.settle)
        system.check(answers)
        system.settle()
        exported = csv.DictReader(io.StringIO(timed("export", system.export)))
        counts = timed("first view", system.view)
    finally:
        system.stop()
    if [[row[column] for column in (*COLUMNS, "accountID", "verdict")] for row in exported] != [[*row, *answers[row[0]]] for row in rows]:
        raise Failure("the export is wrong")
    if counts != Counter(verdict for _, verdict in answers.values()):
        raise Failure(f"the counts are wrong: {counts}")
    return costs


def compare(options: argparse.Namespace) -> Iterator[Figure]:
    rows, answers = invent_people(options.users)
    file = options.folder / "people.csv"
    with file.open("w", newline="") as output:
        csv.writer(output).writerows([COLUMNS, *rows])

    ours = measure(DmcheckDataset(options.program, options.folder / "dmcheck", options.port, 1), file, rows, answers)
    runs = [
        measure(PostgresDataset(options.postgres, options.folder / "postgres", options.port, 1), file, rows, answers)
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

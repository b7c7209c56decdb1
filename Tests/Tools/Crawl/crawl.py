"""Measures the processor time of a crawl on dmcheck and on PostgreSQL. Scripts/bench --crawl calls this.

Some accounts are imported and queued. Then volunteers lease them, and report whom each one follows. Every account in a
list that is not known yet must be added and queued. What is acknowledged is synced to disk, with three servers on two of
them. The time is that of the servers, up to the end of their next checkpoint. It includes what they use at rest, so a
small crawl is dearer for each follow.

PostgreSQL has the advantage: it has no TLS, authentication, daily budget, history of lists, or search by DID.
"""

import argparse
import statistics
import sys
from collections.abc import Iterator
from http.client import HTTPException
from pathlib import Path
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "Answers"))
from comparison import begin  # noqa: E402
from dmcheck import Dmcheck  # noqa: E402
from figures import Figure, print_figures  # noqa: E402
from measurement import Failure, System, seconds_per_million  # noqa: E402
from postgres import Postgres  # noqa: E402
from workload import Workload, make_workload  # noqa: E402

FOLLOWS, QUICK_FOLLOWS = 500_000, 50_000
# With fewer, PostgreSQL's time would be a few ticks of the kernel's clock.
FEWEST_FOLLOWS = 5000
UNIT = "processor seconds per million follows"


class Case(NamedTuple):
    servers: int
    # The share of the follows that name an account for the first time.
    new_percent: int
    # dmcheck may take so many times the processor time of PostgreSQL.
    goal: float

    @property
    def name(self) -> str:
        return f"{self.servers} {'server' if self.servers == 1 else 'servers'}, {self.new_percent} % new"


# A crawl begins with nearly all names new. Over a whole community, one or two in a hundred are.
CASES = [Case(1, 20, goal=1.5), Case(3, 20, goal=2.6), Case(3, 1, goal=2.0)]


def measure(name: str, system: System, workload: Workload) -> float:
    try:
        return seconds_per_million(system, workload)
    except (Failure, HTTPException, OSError) as failure:
        sys.exit(f"{name}: {failure}")


def compare(case: Case, options: argparse.Namespace) -> Iterator[Figure]:
    workload = make_workload(options.users, case.new_percent / 100)

    name = f"{case.name}: dmcheck"
    ours = measure(name, Dmcheck(options.program, options.folder / "dmcheck", options.port, case.servers), workload)
    yield name, ours, UNIT, None
    if not options.postgres:
        return

    name, runs = f"{case.name}: PostgreSQL", []
    for _ in range(options.postgres_runs):
        runs.append(measure(name, Postgres(options.postgres, options.folder / "postgres", options.port, case.servers), workload))
    theirs = statistics.median(runs)
    yield name, theirs, UNIT, None
    yield f"{case.name}: ratio to PostgreSQL", ours / theirs, "times", case.goal


def main() -> None:
    options = begin(__doc__, FOLLOWS, QUICK_FOLLOWS, FEWEST_FOLLOWS)
    print_figures((figure for case in CASES for figure in compare(case, options)), options.json)


if __name__ == "__main__":
    main()

"""What the comparisons with PostgreSQL share: their options, and the way they end."""

import argparse
import signal
import sys
from pathlib import Path

from postgres import prepare_folder

# PostgreSQL's time varies by a quarter from run to run, so the median of several runs counts.
POSTGRES_RUNS = 3


def begin(description: str | None, size: int, quick_size: int, smallest: int) -> argparse.Namespace:
    """Reads the options, and prepares the folder. `postgres` is None if it cannot be run."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path, help="the dmcheck program")
    parser.add_argument("folder", type=Path, help="a folder for temporary files")
    parser.add_argument("port", type=int, help="the first server's port; the others follow in steps of ten")
    parser.add_argument("--postgres", type=Path, help="the folder of PostgreSQL's programs")
    parser.add_argument("--users", type=int, help=f"the number of follows or rows ({size:,})")
    parser.add_argument("--quick", action="store_true", help=f"only {quick_size:,}, and one run of PostgreSQL")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()

    options.program, options.folder = options.program.absolute(), options.folder.absolute()
    options.postgres_runs = 1 if options.quick else POSTGRES_RUNS
    if options.users is None:
        options.users = quick_size if options.quick else size
    if options.users < smallest:
        parser.error(f"--users must be at least {smallest}")

    signal.signal(signal.SIGTERM, end_in_order)
    if options.postgres and not prepare_folder(options.folder / "postgres"):
        print(f"the account postgres cannot reach {options.folder}, so PostgreSQL is left out; choose another folder with --dir",
              file=sys.stderr)
        options.postgres = None
    return options


def end_in_order(number: int, _: object) -> None:
    """Exits through the code that stops the servers. A second signal must not interrupt that."""
    signal.signal(number, signal.SIG_IGN)
    sys.exit(128 + number)

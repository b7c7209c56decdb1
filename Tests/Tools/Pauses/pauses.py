"""Usage: python3 pauses.py SECONDS COMMAND ...

Runs a command, and pauses its processes at random, as a very busy machine does. About every ten seconds, it stops one of
the command's nodes, clients, stand-ins or programs of tests for up to SECONDS. Each pause is a line on standard error.
"""

import contextlib
import os
import random
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

# Shells are left out, because one with job control takes a stopped child for ended.
PROGRAMS: tuple[str, ...] = ("dmcheck", "python", "node")


def candidates(root: int) -> Iterator[tuple[int, str]]:
    """The descendants that may be paused, with their names. One that a test has stopped must stay so."""
    children: dict[int, list[tuple[int, str, str]]] = {}
    for process in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            name, _, fields = Path(f"/proc/{process}/stat").read_text().partition("(")[2].rpartition(") ")
            state, parent = fields.split()[:2]
            children.setdefault(int(parent), []).append((int(process), name, state))

    parents = [root]
    while parents:
        for child, name, state in children.get(parents.pop(), []):
            parents.append(child)
            if name.startswith(PROGRAMS) and state not in "TZ":
                yield child, name


def pause(process: int, name: str, seconds: float) -> None:
    print(f"{time.strftime('%T')} pausing {name} ({process}) for {seconds:.1f} s", file=sys.stderr, flush=True)
    with contextlib.suppress(ProcessLookupError):
        os.kill(process, signal.SIGSTOP)
        try:
            time.sleep(seconds)
        finally:
            os.kill(process, signal.SIGCONT)


def main(longest: str, *command: str) -> int:
    run = subprocess.Popen(command)
    while True:
        with contextlib.suppress(subprocess.TimeoutExpired):
            return run.wait(random.uniform(2, 15))
        if found := list(candidates(run.pid)):
            pause(*random.choice(found), random.uniform(0, float(longest)))


sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 2 else __doc__)

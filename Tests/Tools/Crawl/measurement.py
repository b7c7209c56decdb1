"""Runs one crawl on one system, measures the processor time of its servers, and verifies what they have stored."""

import os
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import closing, suppress
from pathlib import Path
from typing import NamedTuple, Protocol

from workload import Account, Workload

VOLUNTEERS = 16
# dmcheck's volunteer reports each page that it gets from Bluesky.
PAGE_SIZE = 100
# It only ends what hangs.
PATIENCE_SECONDS = 600

# The handles of the follower and of the followed account.
Follow = tuple[str, str]


class Failure(Exception):
    """A system does not work, or its result is wrong."""


class Page(NamedTuple):
    owner: Account
    number: int
    is_last: bool
    followed: list[Account]


class Stored(NamedTuple):
    accounts: int
    tasks: int
    follows: list[Follow]


class Volunteer(Protocol):
    def lease(self) -> list[str]:
        """Returns the handles of the accounts whose lists are wanted. There may be none."""

    def report(self, page: Page) -> None:
        """Sends a page for an account of the last lease."""

    def close(self) -> None:
        """Disconnects. What that costs the servers is measured too."""


class System(Protocol):
    def start(self) -> None:
        """Returns when all servers are ready."""

    def stop(self) -> None:
        """Ends the servers and removes their data, also after a start that has failed."""

    def process_ids(self) -> list[int]:
        """One for each server."""

    def add(self, accounts: list[Account]) -> None:
        """Imports the accounts, and queues them."""

    def volunteer(self, number: int) -> Volunteer:
        """Connects a new volunteer."""

    def settle(self) -> None:
        """Waits for the work that the servers have put off, including a checkpoint."""

    def stored(self) -> Stored:
        """Reads the result."""


class Crawl:
    """The volunteers' side: each account that is leased gets the next list."""

    def __init__(self, system: System, workload: Workload) -> None:
        self.system = system
        self.accounts = {account.handle: account for account in workload.accounts}
        self.lock = threading.Lock()
        self.waiting = list(workload.lists)
        self.sent: set[Follow] = set()

    def run(self) -> None:
        with ThreadPoolExecutor(VOLUNTEERS) as pool:
            try:
                for finished in as_completed([pool.submit(self.work, number) for number in range(VOLUNTEERS)]):
                    finished.result()
            finally:
                # After a failure, this ends the other volunteers.
                with self.lock:
                    self.waiting.clear()

    def work(self, number: int) -> None:
        with closing(self.system.volunteer(number)) as volunteer:
            while self.waiting:
                handles = volunteer.lease()
                if not handles:
                    time.sleep(0.1)
                for handle in handles:
                    self.report_list(volunteer, handle)

    def report_list(self, volunteer: Volunteer, handle: str) -> None:
        if handle not in self.accounts:
            raise Failure(f"the result is wrong: {handle} was leased, but never sent")
        owner = self.accounts[handle]
        followed = self.take_list(owner)
        for start in range(0, len(followed), PAGE_SIZE):
            end = start + PAGE_SIZE
            volunteer.report(Page(owner, start // PAGE_SIZE, end >= len(followed), followed[start:end]))

    def take_list(self, owner: Account) -> list[Account]:
        """Nobody follows themselves, so an account skips the lists that name it. The result is empty if none is left."""
        with self.lock:
            for place, followed in enumerate(self.waiting):
                if owner not in followed:
                    self.sent.update((owner.handle, account.handle) for account in followed)
                    return self.waiting.pop(place)
            return []


def seconds_per_million(system: System, workload: Workload) -> float:
    """The servers' processor time for a million follows. Raises a Failure if they have not stored exactly what was sent."""
    try:
        system.start()
        system.add(workload.imported)
        system.settle()

        crawl = Crawl(system, workload)
        before = sum(map(processor_seconds, system.process_ids()))
        crawl.run()
        system.settle()
        used = sum(map(processor_seconds, system.process_ids())) - before

        verify(system.stored(), workload, crawl.sent)
        return used * 1e6 / workload.follows
    finally:
        system.stop()


def verify(stored: Stored, workload: Workload, sent: set[Follow]) -> None:
    counts = [
        ("accounts", stored.accounts, len(workload.accounts)),
        ("tasks", stored.tasks, len(workload.accounts)),
        ("follows", len(stored.follows), workload.follows),
    ]
    problems = [f"{found:,} {what} instead of {wanted:,}" for what, found, wanted in counts if found != wanted]

    follows = set(stored.follows)
    for what, wrong in [("missing follows", sent - follows), ("follows that were not sent", follows - sent)]:
        if wrong:
            problems.append(f"{what}: {len(wrong):,}, such as {' -> '.join(min(wrong))}")
    if problems:
        raise Failure(f"the result is wrong: {'; '.join(problems)}")


def processor_seconds(pid: int) -> float:
    """The time of a process and of its children, whether they still run or have ended."""
    # After the program's name, proc(5) has utime, stime, cutime and cstime at these places.
    ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
    seconds = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        # A helper of PostgreSQL may end at any moment.
        with suppress(FileNotFoundError, ProcessLookupError):
            seconds += processor_seconds(int(child))
    return seconds


def wait_until(what: str, condition: Callable[[], bool], pause_seconds: float = 0.1) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"timed out after {PATIENCE_SECONDS} s while waiting until {what}")
        time.sleep(pause_seconds)

"""Measures a crowd of tabs that all call one of three nodes: at rest, in a large job, and when that node is killed.

Scripts/bench --crowd calls this. The nodes have TLS and their default settings, so the tabs join by an invite and are spot-checked.
They run beside the nodes, at a lower priority.
"""

import argparse
import asyncio
import gc
import os
import signal
import sys
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).parent.parent / folder) for folder in ("Answers", "Crawl", "StandIns")]
from cluster import Cluster  # noqa: E402
from figures import Figure, print_figures  # noqa: E402
from measurement import PATIENCE_SECONDS, Failure  # noqa: E402
from tabs import Crowd, Tab  # noqa: E402

# What `dmcheck limits` allows a node.
CLIENTS, QUICK_CLIENTS = 4096, 200
ARRIVALS_PER_SECOND = 150
# The longest delay that a node gives, so that every tab asks at least once.
WAITING_SECONDS = 50
ACCOUNTS_PER_CLIENT, FEW_ACCOUNTS = 250, 200


async def seconds_until(what: str, condition: Callable[[], bool]) -> float:
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > PATIENCE_SECONDS:
            raise Failure(f"timed out after {PATIENCE_SECONDS} s while waiting until {what}")
        await asyncio.sleep(0.05)
    return time.monotonic() - began


class Measurement:
    def __init__(self, cluster: Cluster, clients: int) -> None:
        cluster.operate("PATCH", "/v1/settings", {"publicPage": True})
        invite = cluster.operate("POST", "/v1/invites", {"uses": clients, "expiresInSeconds": 86_400})["invite"]
        self.cluster, self.crowd = cluster, Crowd(cluster.ports, cluster.tls, invite)
        self.tabs = [Tab(number, self.crowd) for number in range(clients)]
        self.tasks: list[asyncio.Task[None]] = []

    async def figures(self) -> list[Figure]:
        try:
            return [figure for phase in (self.at_rest, self.in_large_job, self.after_kill) async for figure in phase()]
        finally:
            for task, tab in zip(self.tasks, self.tabs):
                task.cancel()
                tab.hang_up()

    async def at_rest(self) -> AsyncIterator[Figure]:
        cluster, events = self.cluster, self.crowd.events
        alone, memory = await cluster.cores(5), cluster.kibibytes()
        began = time.monotonic()
        for number, tab in enumerate(self.tabs):
            await asyncio.sleep(began + number / ARRIVALS_PER_SECOND - time.monotonic())
            self.tasks.append(asyncio.create_task(tab.run()))
        await seconds_until("all have registered", lambda: all(tab.answered_at for tab in self.tabs))
        await asyncio.sleep(5)

        entries, before = await cluster.log_entries(), events.copy()
        used = await cluster.cores(WAITING_SECONDS)
        entries, seen = await cluster.log_entries() - entries, events - before
        yield "waiting: their node", used[0] - alone[0], "cores", 0.25
        yield "waiting: the cluster", sum(used) - sum(alone), "cores", None
        # They record when each client was last seen.
        yield "waiting: log entries", entries / WAITING_SECONDS, "a second", None
        yield "waiting: empty answers", seen["empty"] / WAITING_SECONDS, "a second", None
        yield "waiting: connections opened again", seen["handshakes"], "", 0
        yield "waiting: memory for each client", (cluster.kibibytes() - memory) / len(self.tabs), "KiB", None

    async def in_large_job(self) -> AsyncIterator[Figure]:
        cluster, events, count = self.cluster, self.crowd.events, ACCOUNTS_PER_CLIENT * len(self.tabs)
        terms, began = await cluster.terms(), time.monotonic()
        adding = asyncio.create_task(cluster.add_accounts(count))
        yield "job: until the first lease", await seconds_until("work is begun", lambda: events["leases"] > 0), "s", 2

        slowest, done, nearly_done_at = 0.0, 0, 0.0
        while done < count:
            if time.monotonic() - began > PATIENCE_SECONDS:
                raise Failure(f"only {done:,} of {count:,} accounts were checked in {PATIENCE_SECONDS} s")
            await asyncio.sleep(1)
            asked = time.monotonic()
            done = await cluster.done()
            slowest = max(slowest, time.monotonic() - asked)
            if not nearly_done_at and done >= 0.99 * count:
                nearly_done_at = asked
        yield "job: from 99 % to the end", time.monotonic() - nearly_done_at, "s", 10
        await adding
        yield "job: accounts, with their import", count / (time.monotonic() - began), "a second", None
        yield "job: slowest call of the operator", slowest, "s", None
        yield "job: answers of 504", events[504], "", 0
        yield "job: calls on a lease that has ended", events[410], "", None
        yield "job: elections", await cluster.terms() - terms, "", 0
        states = (await cluster.get("/v1/stats"))["clientsByState"]
        yield "job: clients that are punished", states.get("throttled", 0) + states.get("quarantined", 0), "", 0
        yield "job: accounts that two tabs held at once", events["held twice"], "", 0
        yield "job: accounts that one tab got twice", events["shown again"], "", 0
        yield "job: look-ups per account", (events["look-ups"] + cluster.bluesky.look_ups) / count, "", None
        yield "job: look-ups of the nodes", cluster.bluesky.look_ups, "", None

    async def after_kill(self) -> AsyncIterator[Figure]:
        cluster = self.cluster
        await asyncio.sleep(5)
        killed_at = time.monotonic()
        os.kill(cluster.pids[0], signal.SIGKILL)
        await cluster.add_accounts(FEW_ACCOUNTS)
        while await cluster.done() < cluster.accounts:
            if time.monotonic() - killed_at > PATIENCE_SECONDS:
                raise Failure(f"the new accounts were not checked in {PATIENCE_SECONDS} s")
            await asyncio.sleep(0.2)
        yield f"kill: until {FEW_ACCOUNTS} new accounts are done", time.monotonic() - killed_at, "s", None

        terms = await cluster.terms()
        await seconds_until("all have moved", lambda: all(tab.answered_at > killed_at for tab in self.tabs))
        yield "kill: until all are at another node", time.monotonic() - killed_at, "s", None
        yield "kill: further elections", await cluster.terms() - terms, "", 0
        await cluster.compare_with_truth()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=Path, help="the dmcheck program")
    parser.add_argument("folder", type=Path, help="a folder for temporary files")
    parser.add_argument("port", type=int, help="the first node's port; the others follow in steps of ten")
    parser.add_argument("--users", type=int, help=f"the number of tabs ({CLIENTS:,})")
    parser.add_argument("--quick", action="store_true", help=f"{QUICK_CLIENTS} tabs")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()

    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    cluster = Cluster(options.program.absolute(), options.folder.absolute() / "dmcheck", options.port, servers=3)
    try:
        cluster.start()
        # Real tabs take none of the nodes' time, and do not all pause together for a collection.
        os.nice(10)
        gc.disable()
        measurement = Measurement(cluster, options.users or (QUICK_CLIENTS if options.quick else CLIENTS))
        print_figures(asyncio.run(measurement.figures()), options.json)
    except Failure as failure:
        sys.exit(str(failure))
    finally:
        cluster.close()


if __name__ == "__main__":
    main()

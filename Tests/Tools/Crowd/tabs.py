"""Thousands of volunteers in one process. Each makes the calls of a browser's tab, and answers at its pace without a look-up.

The rhythm is that of schedule.js, client.js, calls.js and tab.js for a page in front, but a tab here has one connection and works on
one lease at a time. With the real scripts, each would have several connections, and their look-ups would take the processors
from the nodes.
"""

import asyncio
import asyncio.sslproto
import json
import random
import secrets
import ssl
import time
import zlib
from collections import Counter
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Any

SERVICES = ["dmcheck-bluesky", "followers-bluesky", "followings-bluesky"]
CAPABILITY = {"usersPerWindow": 37_500, "windowSeconds": 300, "maxBuckets": 4, "byID": True}
USERS_PER_REPORT, USERS_PER_SECOND = 25, 125
IDLE_GAP_SECONDS, SERVICES_SECONDS = 2, 600
# The figures are read more often for a minute after the start, and after each result.
LIVELY_FIGURES_SECONDS, QUIET_FIGURES_SECONDS, LIVELY_SECONDS = 5, 30, 60
LONGEST_BACKOFF_SECONDS, URGENT_BACKOFF_SECONDS, URGENT_FAILURES = 30, 4, 20
LIMITS = ("cap", "network", "capability")
CALL_SECONDS, LEASE_SECONDS = 30, 60
# asyncio would keep 256 KiB for each connection.
asyncio.sslproto.SSLProtocol.max_size = 16 * 1024  # type: ignore[attr-defined]


def verdict_on(handle: str) -> str:
    """One account in five is open."""
    return "non_dm" if zlib.crc32(handle.encode()) % 5 else "dm"


@dataclass
class Crowd:
    """What the tabs share, and what they have seen."""

    ports: list[int]
    tls: ssl.SSLContext
    invite: str
    # Handshakes, empty answers, leases, look-ups, accounts that were leased wrongly, and the answers of each status.
    events: Counter[str | int] = field(default_factory=Counter)
    # The accounts that a tab has leased and not yet reported.
    held: set[str] = field(default_factory=set)


@dataclass
class Turn:
    """When a tab asks for a service."""

    service: str
    due_at: float = 0
    # The reason of the last answer, unless that had a lease or something has changed since.
    reason: str | None = None
    is_said_to_have_work: bool = False


class Schedule:
    def __init__(self) -> None:
        self.turns = [Turn(service) for service in SERVICES]
        self.gap_end = 0.0

    def time_of(self, turn: Turn) -> float:
        return max(turn.due_at, self.gap_end if turn.reason else 0)

    def next(self) -> Turn:
        now = time.monotonic()
        return min(self.turns, key=lambda turn: (max(now, self.time_of(turn)), not (turn.reason and turn.is_said_to_have_work), turn.due_at))

    def note(self, turn: Turn, answer: dict[str, Any]) -> None:
        now = time.monotonic()
        if answer["leases"]:
            turn.due_at, turn.reason, turn.is_said_to_have_work = now, None, False
            return
        is_short = answer["outstanding"] > 0 and answer["reason"] != "capability"
        turn.due_at, turn.reason = now + (0 if is_short else answer["retryAfterSeconds"]), answer["reason"]
        self.gap_end = now + IDLE_GAP_SECONDS
        for other in self.turns:
            if other is turn:
                continue
            has_work = other.service in answer.get("servicesWithWork", [])
            if has_work and not other.is_said_to_have_work and other.reason not in LIMITS:
                other.due_at, other.reason = min(other.due_at, now), None
            other.is_said_to_have_work = has_work


def backoff(answer: dict[str, Any], failures: int, is_urgent: bool = False) -> float:
    longest = URGENT_BACKOFF_SECONDS if is_urgent and failures < URGENT_FAILURES else LONGEST_BACKOFF_SECONDS
    return float(max(answer.get("retryAfterSeconds", 0), min(2**failures, longest))) + random.random()


class Tab:
    def __init__(self, number: int, crowd: Crowd) -> None:
        self.id, self.secret, self.crowd = str(10**18 + number), secrets.token_hex(32), crowd
        # Each has a network of its own.
        self.address = f"127.{1 + number // 250}.{number % 250}.1"
        self.ports = list(crowd.ports)
        self.connection: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None
        self.answered_at = 0.0
        self.schedule = Schedule()
        # Requests for a lease that have failed in a row.
        self.failures = 0
        self.lively_until = 0.0
        self.shown: set[str] = set()

    async def run(self) -> None:
        self.lively_until = time.monotonic() + LIVELY_SECONDS
        registration = {"screenName": f"tab{self.id[-8:]}", "secret": self.secret, "capability": CAPABILITY, "invite": self.crowd.invite}
        await self.call("PUT", f"clients/{self.id}", registration)
        await self.search()
        services_at, figures_read_at = 0.0, -float(QUIET_FIGURES_SECONDS)
        while True:
            now, turn = time.monotonic(), self.schedule.next()
            figures_at = figures_read_at + (LIVELY_FIGURES_SECONDS if now < self.lively_until else QUIET_FIGURES_SECONDS)
            if now >= services_at:
                services_at = now + SERVICES_SECONDS
                await self.call("GET", f"clients/{self.id}/services?limit=1000")
            elif now >= figures_at:
                figures_read_at = now
                await self.attempt("GET", "/volunteer/figures")
            elif now < self.schedule.time_of(turn):
                await asyncio.sleep(min(self.schedule.time_of(turn), figures_at) - now)
            else:
                await self.ask(turn)

    async def ask(self, turn: Turn) -> None:
        is_answered, answer, has_lost_answer = await self.attempt("POST", "/v1/leases", {"service": turn.service, "leaseSeconds": LEASE_SECONDS})
        if is_answered and "leases" in answer:
            self.failures = 0
            self.crowd.events["leases" if answer["leases"] else "empty"] += 1
            self.schedule.note(turn, answer)
            for lease in answer["leases"]:
                await self.finish(lease)
        else:
            is_first_loss = has_lost_answer and self.failures == 0
            pause_end = time.monotonic() + (answer.get("retryAfterSeconds", 0) if is_first_loss else backoff(answer, self.failures))
            for other in self.schedule.turns:
                other.due_at = max(other.due_at, pause_end)
            self.failures += 1
        if has_lost_answer or answer.get("outstanding"):
            await self.search()

    async def search(self) -> None:
        for lease in (await self.call("GET", "leases")).get("items", []):
            await self.finish(lease)

    async def finish(self, lease: dict[str, Any]) -> None:
        names, renewed_at = [user["screenName"] for user in lease["users"]], time.monotonic()

        async def keep_lease() -> None:
            nonlocal renewed_at
            if time.monotonic() - renewed_at > LEASE_SECONDS / 4:
                renewed_at = time.monotonic()
                await self.call("POST", f"leases/{lease['id']}/renew")

        self.crowd.events["held twice"] += len(self.crowd.held.intersection(names))
        self.crowd.events["shown again"] += len(self.shown.intersection(names))
        self.crowd.held.update(names)
        self.shown.update(names)
        for start in range(0, len(names), USERS_PER_REPORT):
            results = [{"screenName": name, "verdict": verdict_on(name)} for name in names[start:start + USERS_PER_REPORT]]
            await asyncio.sleep(len(results) / USERS_PER_SECOND)
            # Another tab may get these accounts for a confirmation before the receipt arrives.
            self.crowd.held.difference_update(result["screenName"] for result in results)
            await self.call("POST", f"leases/{lease['id']}/results", {"results": results}, before_each_try=keep_lease)
            self.lively_until = time.monotonic() + LIVELY_SECONDS
            self.crowd.events["look-ups"] += len(results)

    async def call(
        self, method: str, path: str, body: dict[str, Any] | None = None, before_each_try: Callable[[], Awaitable[None]] | None = None
    ) -> dict[str, Any]:
        """Repeats the call until it is answered or refused."""
        failures = 0
        while True:
            if before_each_try:
                await before_each_try()
            is_answered, answer, _ = await self.attempt(method, f"/v1/{path}", body)
            if is_answered:
                return answer
            await asyncio.sleep(backoff(answer, failures, is_urgent=path.startswith("leases")))
            failures += 1

    async def attempt(self, method: str, path: str, body: dict[str, Any] | None = None) -> tuple[bool, dict[str, Any], bool]:
        """Returns whether a node has decided the call, its answer, and whether an answer was lost. Without one, it tries the next node."""
        for tries in range(len(self.ports)):
            try:
                status, answer = await asyncio.wait_for(self.send(method, path, body), CALL_SECONDS)
            except (OSError, asyncio.IncompleteReadError, asyncio.TimeoutError):
                self.hang_up()
                self.ports.append(self.ports.pop(0))
                continue
            self.crowd.events[status] += 1
            if is_answered := status < 500 and status != 429:
                self.answered_at = time.monotonic()
            return is_answered, answer, tries > 0 or answer.get("outcome") == "unknown"
        return False, {}, True

    async def send(self, method: str, path: str, body: dict[str, Any] | None) -> tuple[int, dict[str, Any]]:
        if self.connection is None or self.connection[0].at_eof():
            self.hang_up()
            self.connection = await asyncio.open_connection("127.0.0.1", self.ports[0], ssl=self.crowd.tls, local_addr=(self.address, 0))
            self.crowd.events["handshakes"] += 1
        reader, writer = self.connection
        content = b"" if body is None else json.dumps(body).encode()
        head = f"{method} {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {self.id}.{self.secret}\r\n"
        writer.write(f"{head}Content-Type: application/json\r\nContent-Length: {len(content)}\r\n\r\n".encode() + content)

        first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().lower().splitlines()
        headers = dict(line.partition(": ")[::2] for line in lines)
        content = await reader.readexactly(int(headers.get("content-length", 0)))
        return int(first.split()[1]), json.loads(content or "{}")

    def hang_up(self) -> None:
        if self.connection:
            self.connection[1].transport.abort()
        self.connection = None

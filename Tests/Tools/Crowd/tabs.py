"""Thousands of volunteers in one process. Each makes the calls of a browser's tab, and answers at its pace without a look-up."""

import asyncio
import asyncio.sslproto
import json
import random
import secrets
import ssl
import time
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

SERVICES = ["dmcheck-bluesky", "followers-bluesky", "followings-bluesky"]
CAPABILITY = {"usersPerWindow": 37_500, "windowSeconds": 300, "maxBuckets": 4, "byID": True}
USERS_PER_REPORT, USERS_PER_SECOND = 25, 125
SHORTEST_PAUSE_SECONDS, LONGEST_BACKOFF_SECONDS = 2, 30
CALL_SECONDS, LEASE_SECONDS = 30, 60
# asyncio would keep 256 KiB for each connection.
asyncio.sslproto.SSLProtocol.max_size = 16 * 1024  # type: ignore[attr-defined]


@dataclass
class Crowd:
    """What the tabs share, and what they have seen."""

    ports: list[int]
    tls: ssl.SSLContext
    invite: str
    # Handshakes, empty answers, leases, accepted results, and the answers of each status.
    events: Counter[str | int] = field(default_factory=Counter)
    # How many leases have had each account.
    shown: Counter[str] = field(default_factory=Counter)


class Tab:
    def __init__(self, number: int, crowd: Crowd) -> None:
        self.id, self.secret, self.crowd = str(10**18 + number), secrets.token_hex(32), crowd
        # Each has a network of its own.
        self.address = f"127.{1 + number // 250}.{number % 250}.1"
        self.ports = list(crowd.ports)
        self.connection: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None
        self.answered_at = 0.0

    async def run(self) -> None:
        registration = {"screenName": f"tab{self.id[-8:]}", "secret": self.secret, "capability": CAPABILITY, "invite": self.crowd.invite}
        await self.call("PUT", f"clients/{self.id}", registration)
        while True:
            await self.call("GET", f"clients/{self.id}/services?limit=1000")
            leases, seconds = (await self.call("GET", "leases")).get("items", []), SHORTEST_PAUSE_SECONDS
            for service in SERVICES:
                if leases:
                    break
                answer = await self.call("POST", "leases", {"service": service, "leaseSeconds": LEASE_SECONDS})
                leases, seconds = answer.get("leases", []), max(seconds, answer.get("retryAfterSeconds", 0))
                self.crowd.events["leases" if leases else "empty"] += 1
            for lease in leases:
                await self.finish(lease)
            if not leases:
                await asyncio.sleep(seconds)

    async def finish(self, lease: dict[str, Any]) -> None:
        names, renewed_at = [user["screenName"] for user in lease["users"]], time.monotonic()
        self.crowd.shown.update(names)
        for start in range(0, len(names), USERS_PER_REPORT):
            results = [{"screenName": name, "verdict": "dm"} for name in names[start:start + USERS_PER_REPORT]]
            await asyncio.sleep(len(results) / USERS_PER_SECOND)
            if time.monotonic() - renewed_at > LEASE_SECONDS / 4:
                renewed_at = time.monotonic()
                await self.call("POST", f"leases/{lease['id']}/renew")
            receipt = await self.call("POST", f"leases/{lease['id']}/results", {"results": results})
            self.crowd.events["accepted"] += receipt.get("accepted", 0)

    async def call(self, method: str, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        """Repeats the call until it is answered or refused. Without an answer, it goes on at the next node."""
        failures = 0
        while True:
            try:
                status, answer = await asyncio.wait_for(self.send(method, path, body), CALL_SECONDS)
            except (OSError, asyncio.IncompleteReadError, asyncio.TimeoutError):
                status, answer = 0, {}
                self.hang_up()
                self.ports.append(self.ports.pop(0))
            self.crowd.events[status] += 1
            if 0 < status < 500 and status != 429:
                self.answered_at = time.monotonic()
                return answer
            await asyncio.sleep(max(answer.get("retryAfterSeconds", 0), min(2**failures - 1, LONGEST_BACKOFF_SECONDS)) + random.random())
            failures += 1

    async def send(self, method: str, path: str, body: dict[str, Any] | None) -> tuple[int, dict[str, Any]]:
        if self.connection is None or self.connection[0].at_eof():
            self.hang_up()
            self.connection = await asyncio.open_connection("127.0.0.1", self.ports[0], ssl=self.crowd.tls, local_addr=(self.address, 0))
            self.crowd.events["handshakes"] += 1
        reader, writer = self.connection
        content = b"" if body is None else json.dumps(body).encode()
        head = f"{method} /v1/{path} HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {self.id}.{self.secret}\r\n"
        writer.write(f"{head}Content-Type: application/json\r\nContent-Length: {len(content)}\r\n\r\n".encode() + content)

        first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().lower().splitlines()
        headers = dict(line.partition(": ")[::2] for line in lines)
        content = await reader.readexactly(int(headers.get("content-length", 0)))
        return int(first.split()[1]), json.loads(content or "{}")

    def hang_up(self) -> None:
        if self.connection:
            self.connection[1].transport.abort()
        self.connection = None

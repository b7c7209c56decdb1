"""A stand-in for the groups of Bluesky and X on loopback: python3 groups.py PORT [PAUSE]

Every group of the owner sizeN.example, or sizeN on X, and X's list N have the members 0 to N - 1. The owner short.example
counts 1,000 and gives 30, and hidden.example has opted out. Of the members, every third accepts messages, every seventh on
Bluesky has opted out, and every tenth is gone. A group's second page is empty, and its third repeats a member.

Every request is logged when it arrives. While the file PAUSE exists, pages from the fourth on get no answer. While
the file "hiding" is beside it, a look-up finds that the member has opted out, though the pages still show it.
On X, the token "poor" has credit for a first page only, "broke" has none, and "blind" never sees receives_your_dm.
"""

import json
import re
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

OPTED_OUT = [{"val": "!no-unauthenticated"}]
MISSING = 400, {"error": "InvalidRequest", "message": "Profile not found"}


def log(line):
    # One write, or the lines of two threads could run together.
    print(line + "\n", end="", flush=True)


def size_of(owner):
    found = re.search(r"size(\d+)", owner)
    return int(found[1]) if found else 30


def page(size, cursor, limit):
    """The members of a page, and the next cursor. That is the page's number and its first member."""
    number, first = map(int, (cursor or "0+0").split("+"))
    while number >= 3 and len(sys.argv) > 2 and Path(sys.argv[2]).exists():
        time.sleep(0.05)
    first -= number == 2
    end = first if number == 1 else min(size, first + limit)
    return [n for n in range(first, end) if n % 10 != 9], f"{number + 1}+{end}" if end < size else None


def bio(n):
    return f'=1+{n}\n"<b>\x1b[31m{"words " * 20}'


def actor(n, has_counts=False):
    return {
        "did": f"did:plc:m{n}",
        "handle": "handle.invalid" if n == 5 else f"m{n}.example",
        "displayName": f"Member {n}",
        "description": bio(n),
        "createdAt": "0001-01-01T00:00:00.000Z" if n == 1 else "2024-01-01T00:00:00.000Z",
        "labels": OPTED_OUT if n % 7 == 6 else [],
        "associated": {"chat": {"allowIncoming": "none" if n % 3 else "all"}},
        **({"followersCount": 10 * n, "followsCount": 0, "postsCount": n} if has_counts else {}),
    }


def profile(name):
    name = re.sub(r"^did:plc:|\.example$", "", name)
    if re.fullmatch(r"m\d+", name):
        is_hiding = len(sys.argv) > 2 and Path(sys.argv[2]).with_name("hiding").exists()
        return actor(int(name[1:]), has_counts=True) | ({"labels": OPTED_OUT} if is_hiding else {})
    if not re.fullmatch(r"size\d+|short|hidden", name):
        return None
    count = 1000 if name == "short" else size_of(name)
    labels = OPTED_OUT if name == "hidden" else []
    shown = {"did": f"did:plc:{name}", "handle": f"{name}.example", "labels": labels}
    return {**shown, "followersCount": count, "followsCount": count}


def bluesky(method, query):
    if method == "actor.getProfiles":
        return 200, {"profiles": list(filter(None, map(profile, query["actors"])))}
    subject = next(query[key][0] for key in ("actor", "list", "starterPack") if key in query)
    if method == "actor.getProfile":
        return (200, profile(subject)) if profile(subject) else MISSING
    if "/gone" in subject or method == "graph.getList" and not subject.startswith("at://did:"):
        return 400, {"error": "InvalidRequest", "message": "List not found"}
    size = 0 if subject.startswith("did:plc:m") else size_of(subject)
    listing = {"uri": subject.replace("starterpack", "list"), "name": "Writers", "listItemCount": size}
    if method == "graph.getStarterPack":
        return 200, {"starterPack": {"list": listing, "listItemsSample": []}}
    members, cursor = page(size, query.get("cursor", [None])[0], int(query["limit"][0]))
    more = {"cursor": cursor} if cursor else {}
    if method == "graph.getList":
        return 200, {"list": listing, "items": [{"subject": actor(n)} for n in members], **more}
    return 200, {method.removeprefix("graph.get").lower(): [actor(n) for n in members], **more}


def x_user(n: int, token: str) -> dict[str, object]:
    counts = {"followers_count": 10 * n, "following_count": 0, "tweet_count": n}
    shown = {"id": str(1000 + n), "username": "None" if n == 5 else f"m{n}", "name": f"Member {n}"}
    verdict = {} if token == "blind" else {"receives_your_dm": n % 3 == 0}
    return {**shown, **verdict, "description": bio(n), "public_metrics": counts}


def x(path, query, token):
    if token == "broke" or token == "poor" and "pagination_token" in query:
        return 402, {"title": "CreditsDepleted"}
    if path == "users":
        return 200, {"data": [x_user(int(one) - 1000, token) for one in query["ids"][0].split(",")]}
    if path == "users/me":
        log("charged 1")
        return 200, {"data": {"id": "1", "username": "me", "verified": False}}
    if path == "users/by":
        name = query["usernames"][0]
        counts = {"followers_count": size_of(name), "following_count": size_of(name)}
        owner = {"id": str(size_of(name)), "username": name, "protected": name == "locked", "public_metrics": counts}
        return 200, {"data": [owner]}
    kind, size, *rest = path.split("/")
    if kind == "lists" and token == "old":
        return 403, {"title": "Forbidden", "detail": "Forbidden"}
    if not rest:
        return 200, {"data": {"id": size, "name": "Writers", "member_count": int(size)}}
    members, cursor = page(int(size), query.get("pagination_token", [None])[0], min(100, int(query["max_results"][0])))
    log(f"charged {len(members)}")
    meta = {"result_count": len(members), **({"next_token": cursor} if cursor else {})}
    return 200, {**({"data": [x_user(n, token) for n in members]} if members else {}), "meta": meta}


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def do_GET(self):
        log(self.path)
        url = urlsplit(self.path)
        query = parse_qs(url.query)
        if url.path.startswith("/2/"):
            status, body = x(url.path[3:], query, self.headers["authorization"].removeprefix("Bearer "))
        elif url.path == "/xrpc/_health":
            status, body = 200, {}
        elif url.path.startswith("/go/"):
            is_known = url.path == "/go/Pack250"
            status, body = (200, {"url": "https://bsky.app/start/did:plc:size250/key"}) if is_known else (404, {})
        else:
            status, body = bluesky(url.path.removeprefix("/xrpc/app.bsky."), query)
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
server.handle_error = lambda *_: None
server.serve_forever()

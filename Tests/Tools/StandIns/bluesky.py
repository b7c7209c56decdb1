"""A stand-in for Bluesky's public API on loopback: python3 bluesky.py ACCOUNTS PORT

ACCOUNTS is a JSON list of {handle, did, setting, follows}, read again for every request. The setting is a value of
allowIncoming, or "unset", or "takenDown". A request that names a "broken" account fails, and one that names a "silent"
account gets no answer. Any other account does not exist. Every request is logged when it arrives.

It also answers X's look-ups by names and ids, for the same accounts. There, a "friend" follows the checker and lets it write.
"""

import json
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

# Short pages, so that short lists need a cursor too.
PAGE = 2


def relationship(sender, text, other):
    """It knows follows only. world.py has blocks and lists too."""
    if sender is None or not text.startswith("did:"):
        return {"$type": "app.bsky.graph.defs#notFoundActor", "actor": text, "notFound": True}
    entry = {"$type": "app.bsky.graph.defs#relationship", "did": text}
    for key, follower, followed in (("following", sender, other), ("followedBy", other, sender)):
        if other and followed["handle"] in follower["follows"]:
            entry[key] = f"at://{follower['did']}/app.bsky.graph.follow/1"
    return entry


def answer(method, query, accounts):
    def find(actor):
        return next((one for one in accounts if actor.lower() in (one["handle"], one["did"])), None)

    def followers(account):
        return [one for one in accounts if account["handle"] in one["follows"]]

    def profile(account):
        shown = {"did": account["did"], "handle": account["handle"]}
        if account["setting"] != "unset":
            shown["associated"] = {"chat": {"allowIncoming": account["setting"]}}
        return shown | {"followsCount": len(account["follows"]), "followersCount": len(followers(account))}

    if method == "actor.getProfiles":
        found = filter(None, map(find, query["actors"]))
        return 200, {"profiles": [profile(one) for one in found if one["setting"] != "takenDown"]}
    account = find(query["actor"][0])
    if method == "graph.getRelationships":
        return 200, {"relationships": [relationship(account, other, find(other)) for other in query.get("others", [])]}
    if account is None:
        return 400, {"error": "InvalidRequest", "message": "Profile not found"}
    if account["setting"] == "takenDown":
        return 400, {"error": "AccountTakedown", "message": "Account has been suspended"}
    if method == "actor.getProfile":
        return 200, profile(account)
    key = {"graph.getFollows": "follows", "graph.getFollowers": "followers"}[method]
    listed = [find(name) for name in account["follows"]] if key == "follows" else followers(account)
    start = int(query.get("cursor", ["0"])[0])
    page = {"subject": profile(account), key: [profile(one) for one in listed[start : start + PAGE]]}
    if start + PAGE < len(listed):
        page["cursor"] = str(start + PAGE)
    return 200, page


def answer_as_x(query, accounts):
    def user(number, account):
        return {
            "id": str(1000 + number),
            "username": account["handle"],
            "receives_your_dm": account["setting"] in ("all", "friend"),
            "connection_status": ["followed_by"] if account["setting"] == "friend" else [],
        }

    wanted = query.get("usernames", query.get("ids"))[0].split(",")
    users = [user(number, one) for number, one in enumerate(sorted(accounts, key=lambda one: one["handle"]))]
    return 200, {"data": [one for one in users if one["username"] in wanted or one["id"] in wanted]}


class Handler(BaseHTTPRequestHandler):
    def log_request(self, *_):
        pass

    def do_GET(self):
        # One write, or the lines of two threads could run together.
        print(self.path + "\n", end="", flush=True)
        url = urlsplit(self.path)
        with open(sys.argv[1], encoding="utf-8") as file:
            accounts = json.load(file)
        query = parse_qs(url.query)
        named = {name for names in query.values() for name in names}
        settings = {one["setting"] for one in accounts if named & {one["handle"], one["did"]}}
        if "silent" in settings:
            threading.Event().wait()
        if "broken" in settings:
            status, body = 500, {"error": "InternalServerError"}
        elif url.path == "/xrpc/_health":
            status, body = 200, {}
        elif url.path == "/2/users/me":
            status, body = 200, {"data": {"id": "1", "username": "me", "verified": False}}
        elif url.path in ("/2/users", "/2/users/by"):
            status, body = answer_as_x(query, accounts)
        else:
            status, body = answer(url.path.removeprefix("/xrpc/app.bsky."), query, accounts)
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)


ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler).serve_forever()

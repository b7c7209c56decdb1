"""A stand-in for Bluesky with a random world of follows, blocks and lists: python3 world.py PORT SEED COUNT

The world has the senders me.example and friend.example, and p1.example to pCOUNT.example. Most of them follow
me.example. Settings and opt-outs have about their real shares. Blocks, block lists and gone accounts are more common
than in reality. The list "members" of me.example has every second account. Its post "news" (/profile/me.example/post/news)
is liked by every third account, and reposted by every fifth.

Tests steer it by these calls:

    GET  /truth?from=A,B   every account, with the right cells for these senders
    GET  /members?of=A     the ids on a whole list of A's followers, in its order; without A, those on the list "members"
                           With ?group=likes or reposts, those of the post.
    GET  /log              the requests to the platform since the last such call
    POST /month            lets a month pass: accounts come, go, and change their names, settings, follows and blocks
    POST /set?actor=A&...  sets handle, setting, status, is_hidden or follows_count of an account; follows=B and unfollows=B
    POST /group?name=G&... for G members or news: sets exists=false or true, and for the list title=T
    POST /fail?text=T      requests whose address has the text T get status 500 from now on; without a text, none do
    POST /end?after=N      lists end without an error after N accounts; without N, they are whole again
                           With &only=followers, follows, items, likes or repostedBy, the other kinds of list stay whole.
    POST /hang?after=N     of the next requests for ties, those after the first N get no answer; without N, all do again
                           With &text=T, this holds for the requests whose address has the text T.
"""

import json
import random
import sys
import threading
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit

MODLIST, CURATELIST = "app.bsky.graph.defs#modlist", "app.bsky.graph.defs#curatelist"
REFUSALS = {"suspended": "AccountTakedown", "deactivated": "AccountDeactivated"}


@dataclass(eq=False)
class Account:
    did: str
    handle: str
    setting: str = "unset"
    status: str = "active"
    is_hidden: bool = False
    # What the profile says in place of the true count.
    follows_count: str = ""
    follows: set = field(default_factory=set)
    blocks: set = field(default_factory=set)
    block_lists: list = field(default_factory=list)


@dataclass(eq=False)
class AccountList:
    owner: Account
    key: str
    purpose: str
    members: set
    exists: bool = True
    title: str = ""

    @property
    def uri(self):
        return f"at://{self.owner.did}/app.bsky.graph.list/{self.key}"

    @property
    def is_shown(self):
        return self.exists and self.owner.status == "active"


@dataclass(eq=False)
class Post:
    uri: str
    likes: set = field(default_factory=set)
    reposts: set = field(default_factory=set)
    exists: bool = True


class RefusalError(Exception):
    def __init__(self, message, error="InvalidRequest"):
        super().__init__(message)
        self.body = {"error": error, "message": message}


class World:
    def __init__(self, seed, count):
        self.seed, self.random = seed, random.Random(seed)
        self.accounts, self.by_actor, self.months = [], {}, 0
        self.me, self.friend = self.add("me", "none"), self.add("friend", "following")
        self.senders = [self.me, self.friend]
        self.friend.follows.add(self.me)
        absent = self.add("moderator", "all")
        absent.status = "deactivated"
        # Only the first of them blocks.
        self.block_lists = [
            AccountList(self.friend, "blocking", MODLIST, set()),
            AccountList(self.friend, "deleted", MODLIST, set(), exists=False),
            AccountList(self.friend, "curated", CURATELIST, set()),
            AccountList(absent, "orphaned", MODLIST, set()),
        ]
        self.me.block_lists = list(self.block_lists)
        # The same four kinds for the other direction. They have the senders as members.
        self.lists_of_senders = [
            AccountList(one.owner, f"{one.key}-senders", one.purpose, set(self.senders), one.exists)
            for one in self.block_lists
        ]
        self.members = AccountList(self.me, "members", CURATELIST, set())
        self.post = Post(f"at://{self.me.did}/app.bsky.feed.post/news")
        self.people, self.other_lists, self.list_ends = [], [], {}
        for _ in range(count):
            self.add_person()

    def add(self, name, setting):
        account = Account(f"did:plc:{name}", f"{name}.example", setting)
        self.accounts.append(account)
        self.by_actor[account.did] = self.by_actor[account.handle] = account
        return account

    def chance(self, share):
        return self.random.random() < share

    def any_setting(self):
        return self.random.choices(["all", "following", "none", "unset"], [19, 28, 5, 48])[0]

    def add_person(self):
        person = self.add(f"p{len(self.people) + 1}", self.any_setting())
        self.people.append(person)
        person.is_hidden = self.chance(0.14)
        if self.chance(0.06):
            person.status = self.random.choice(list(REFUSALS))
        for sender, share in ((self.me, 0.8), (self.friend, 0.3)):
            if self.chance(share):
                person.follows.add(sender)
            if self.chance(0.2):
                sender.follows.add(person)
            if self.chance(0.04):
                person.blocks.add(sender)
            if self.chance(0.04):
                sender.blocks.add(person)
        if self.chance(0.12):
            self.random.choice(self.block_lists).members.add(person)
        if self.chance(0.12):
            person.block_lists.append(self.random.choice(self.lists_of_senders))
        if len(self.people) % 2 == 0:
            self.members.members.add(person)
        if len(self.people) % 3 == 0:
            self.post.likes.add(person)
        if len(self.people) % 5 == 0:
            self.post.reposts.add(person)

    def rename(self, account, handle):
        del self.by_actor[account.handle]
        account.handle = handle
        self.by_actor[handle] = account

    def pass_month(self):
        self.months += 1
        for person in self.people:
            if self.chance(0.1):
                person.follows ^= {self.me}
            if self.chance(0.1):
                person.setting = self.any_setting()
            if self.chance(0.03):
                person.blocks ^= {self.me}
            if self.chance(0.05):
                self.rename(person, f"{person.did.removeprefix('did:plc:')}-{self.months}.example")
            if self.chance(0.03 if person.status == "active" else 0.5):
                person.status = "deactivated" if person.status == "active" else "active"
            if self.chance(0.02):
                person.is_hidden = not person.is_hidden
        for _ in range(len(self.people) // 10):
            self.add_person()
        self.change_other_groups()

    def change_other_groups(self):
        draw = random.Random(f"{self.seed} {self.months}").random
        for person in self.people:
            if draw() < 0.15:
                person.follows ^= {self.friend}
            if draw() < 0.15:
                self.members.members ^= {person}
            if draw() < 0.05:
                self.me.follows ^= {person}
            if draw() < 0.03:
                self.friend.blocks ^= {person}
        draw = random.Random(f"{self.seed} {self.months} likes").random
        self.post.likes ^= {person for person in self.people if draw() < 0.15}

    # The truth

    def has_block(self, one, other):
        def blocks(author, subject):
            lists = [named for named in author.block_lists if named.is_shown and named.purpose == MODLIST]
            return subject in author.blocks or any(subject in named.members for named in lists)

        return one is not other and (blocks(one, other) or blocks(other, one))

    def followers(self, owner):
        return [one for one in self.accounts if owner in one.follows]

    def shown(self, accounts, owner):
        return [one for one in accounts if one.status == "active" and not self.has_block(one, owner)]

    def followings(self, owner):
        return [one for one in self.accounts if one in owner.follows]

    def items(self, named):
        return self.shown([one for one in self.accounts if one in named.members], named.owner)

    def audience(self, kind):
        return self.shown([one for one in self.accounts if one in getattr(self.post, kind)], self.me)

    def verdict(self, account):
        if account.status != "active":
            return "suspended" if account.status == "suspended" else "nonexistent"
        return "protected" if account.is_hidden else "dm" if account.setting == "all" else "non_dm"

    def reach(self, account, senders):
        """The cells canWrite, why, via, followsYou and youFollow."""
        if account.status != "active":
            return "no", "gone", "", "", ""
        if account.is_hidden:
            return "", "optedOut", "", "", ""
        others = [sender for sender in senders if sender is not account]
        if not others:
            return "", "self", "", "no", "no"
        unblocked = [sender for sender in others if not self.has_block(sender, account)]
        takes_followed = account.setting in ("following", "unset")
        allowed = [one for one in others if account.setting == "all" or takes_followed and one in account.follows]
        via = [sender.handle for sender in allowed if sender in unblocked]
        if via:
            why = "open" if account.setting == "all" else "followsYou"
        else:
            why = "closed" if account.setting == "none" else "blocked" if allowed else "notFollowing"
        follows_you = any(sender in account.follows for sender in unblocked)
        you_follow = any(account in sender.follows for sender in unblocked)
        words = {True: "yes", False: "no"}
        return words[bool(via)], why, " ".join(via), words[follows_you], words[you_follow]

    def truth(self, senders):
        listed = set(self.shown(self.followers(self.me), self.me))
        return [
            {
                "accountID": one.did,
                "handle": one.handle,
                "verdict": self.verdict(one),
                "isShown": one.status == "active" and not one.is_hidden,
                "isFollower": one in listed and not one.is_hidden,
                **dict(
                    zip(("canWrite", "why", "via", "followsYou", "youFollow"), self.reach(one, senders), strict=True)
                ),
            }
            for one in self.accounts
        ]

    # The platform

    def view(self, account, has_counts=False):
        shown = {"did": account.did, "handle": account.handle, "displayName": account.did[8:].upper()}
        shown["description"] = f"The bio of {account.did[8:]}"
        if account.setting != "unset":
            shown["associated"] = {"chat": {"allowIncoming": account.setting}}
        shown["labels"] = [{"val": "!no-unauthenticated"}] if account.is_hidden else []
        if has_counts:
            # The real count also has accounts that the pages leave out, but far fewer than this world.
            followers = self.shown(self.followers(account), account) if account in self.senders else []
            follows = int(account.follows_count or len(self.shown(account.follows, account)))
            shown |= {"followersCount": len(followers), "followsCount": follows, "postsCount": 1}
        return shown

    def active(self, actor):
        account = self.by_actor.get(actor.lower())
        if account is None:
            raise RefusalError("Profile not found")
        if account.status != "active":
            raise RefusalError(f"Account is {account.status}", REFUSALS[account.status])
        return account

    def relationships(self, actor, others):
        """An unknown actor is no error, a handle among the others is not found, every DID gets an entry, a follow is
        told beside a block, and a list is named although it no longer blocks."""
        if len(others) > 30:
            raise RefusalError("Error: others must not have more than 30 elements")
        sender = self.by_actor.get(actor)

        def by_list(author, subject):
            return next((named.uri for named in author.block_lists if subject in named.members), None)

        def entry(text):
            if not text.startswith("did:") or sender is None and not actor.startswith("did:"):
                return {"$type": "app.bsky.graph.defs#notFoundActor", "actor": text, "notFound": True}
            other, ties = self.by_actor.get(text), {}
            if sender and other and other is not sender:
                ties = {
                    "following": other in sender.follows and f"at://{sender.did}/app.bsky.graph.follow/1",
                    "followedBy": sender in other.follows and f"at://{other.did}/app.bsky.graph.follow/1",
                    "blocking": other in sender.blocks and f"at://{sender.did}/app.bsky.graph.block/1",
                    "blockedBy": sender in other.blocks and f"at://{other.did}/app.bsky.graph.block/1",
                    "blockingByList": by_list(sender, other),
                    "blockedByList": by_list(other, sender),
                }
            return {"$type": "app.bsky.graph.defs#relationship", "did": text} | {k: v for k, v in ties.items() if v}

        return {"relationships": [entry(text) for text in others]}

    def page(self, key, accounts, query, item=lambda view: view):
        accounts = accounts[: self.list_ends.get(key)]
        start, limit = int(query.get("cursor", ["0"])[0]), int(query.get("limit", ["50"])[0])
        more = {"cursor": str(start + limit)} if start + limit < len(accounts) else {}
        return {key: [item(self.view(one)) for one in accounts[start : start + limit]]} | more

    def about_post(self, method, query):
        """A post that is gone, or whose URI has a handle, is no error."""
        is_found = self.post.exists and self.post.uri in query.get("uris", query.get("uri"))
        likes, reposts = (self.audience(kind) if is_found else [] for kind in ("likes", "reposts"))
        if method == "feed.getLikes":
            return self.page("likes", likes, query, lambda view: {"actor": view})
        if method == "feed.getRepostedBy":
            return self.page("repostedBy", reposts, query)
        post = {"uri": self.post.uri, "author": self.view(self.me), "likeCount": len(likes), "repostCount": len(reposts)}
        return {"posts": [post] if is_found else []}

    def answer(self, method, query):
        if method == "actor.getProfiles":
            found = [self.by_actor.get(actor.lower()) for actor in query["actors"]]
            return {"profiles": [self.view(one, True) for one in found if one and one.status == "active"]}
        if method == "graph.getRelationships":
            return self.relationships(query["actor"][0], query.get("others", []))
        if method.startswith("feed."):
            return self.about_post(method, query)
        if method == "graph.getList":
            lists = [*self.block_lists, *self.lists_of_senders, self.members, *self.other_lists]
            named = next((one for one in lists if one.uri == query["list"][0] and one.is_shown), None)
            if named is None:
                raise RefusalError("List not found")
            members = self.items(named)
            title = named.title or named.key
            about = {"uri": named.uri, "name": title, "purpose": named.purpose, "listItemCount": len(members)}
            return {"list": about} | self.page("items", members, query, lambda view: {"subject": view})
        owner = self.active(query["actor"][0])
        if method == "graph.getFollowers":
            return self.page("followers", self.shown(self.followers(owner), owner), query)
        if method == "graph.getFollows":
            return self.page("follows", self.shown(self.followings(owner), owner), query)
        return self.view(owner, True)

    def change(self, query):
        account = self.by_actor[query.pop("actor")[0]]
        for name, (value,) in query.items():
            if name == "handle":
                self.rename(account, value)
            elif name == "follows":
                account.follows.add(self.by_actor[value])
            elif name == "unfollows":
                account.follows.discard(self.by_actor[value])
            else:
                setattr(account, name, value == "true" if name == "is_hidden" else value)


class Server(ThreadingHTTPServer):
    daemon_threads, request_queue_size = True, 128

    def __init__(self, port, world):
        super().__init__(("127.0.0.1", port), Handler)
        self.world, self.lock = world, threading.Lock()
        self.log, self.failing, self.hanging, self.answers_left = [], None, None, 0

    def handle_error(self, *_):
        """A client that is killed is no fault of the stand-in."""

    def steer(self, path, query):
        if path == "/truth":
            return self.world.truth([self.world.by_actor[actor] for actor in query["from"][0].split(",")])
        if path == "/members":
            world = self.world
            if "group" in query:
                return [one.did for one in world.audience(query["group"][0])]
            owner = world.by_actor[query["of"][0]] if "of" in query else None
            return [one.did for one in (world.shown(world.followers(owner), owner) if owner else world.items(world.members))]
        if path == "/log":
            log, self.log = self.log, []
            return log
        if path == "/month":
            self.world.pass_month()
        elif path == "/set":
            self.world.change(query)
        elif path == "/group":
            group = self.world.post if query.pop("name") == ["news"] else self.world.members
            for name, (value,) in query.items():
                setattr(group, name, value == "true" if name == "exists" else value)
        elif path == "/fail":
            self.failing = query.get("text", [None])[0]
        elif path == "/end":
            kinds = query.get("only", ["followers", "follows", "items", "likes", "repostedBy"])
            self.world.list_ends = dict.fromkeys(kinds, int(query["after"][0])) if "after" in query else {}
        elif path == "/hang":
            self.hanging = query.get("text", ["getRelationships"])[0] if "after" in query else None
            self.answers_left = int(query.get("after", ["0"])[0])
        return {}

    def serve(self, address):
        """The status and the body; None for no answer."""
        url = urlsplit(address)
        query = parse_qs(url.query)
        if not url.path.startswith("/xrpc/"):
            return 200, self.steer(url.path, query)
        if url.path == "/xrpc/_health":
            return 200, {}
        self.log.append(unquote(address))
        if self.failing and self.failing in unquote(address) + "&":
            return 500, {"error": "InternalServerError"}
        if self.hanging and self.hanging in unquote(address):
            self.answers_left -= 1
            if self.answers_left < 0:
                return None
        try:
            return 200, self.world.answer(url.path.removeprefix("/xrpc/app.bsky."), query)
        except RefusalError as refusal:
            return 400, refusal.body


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with self.server.lock:
            answer = self.server.serve(self.path)
        if answer is None:
            threading.Event().wait()
        data = json.dumps(answer[1]).encode()
        self.send_response(answer[0])
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.send_header("Access-Control-Allow-Origin", "*")
        for name, value in answer[2:]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_GET


if __name__ == "__main__":
    Server(int(sys.argv[1]), World(int(sys.argv[2]), int(sys.argv[3]))).serve_forever()

"""Measures how long jobs take against what Bluesky's pace allows: answers.py PROGRAM FOLDER PORT [--json] [--job JOB ...]

The limit of a job is its fewest requests at ten a second for each volunteer, or the pages of its longest list one after the
other if that takes longer. Every answer table is compared with what the stand-in knows.

A crew joins by an invite, and each volunteer is in a network of its own. The node's requests count like a volunteer's.
"""

import csv
import json
import math
import os
import random
import re
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).parent.parent / "StandIns"))
from figures import Figure, print_figures  # noqa: E402
from networks import gateway  # noqa: E402
from world import CURATELIST, AccountList, World  # noqa: E402

ROUND_TRIP, PACE, PAGE, BATCH, TIES = 0.3, 10, 100, 25, 30
# A job may take so many times its limit, and so many seconds more.
GOAL, START = 1.3, 5
# With a sender, the start is part of the goal.
GOAL_WITH_SENDER = 1.2
# The same holds for groups that are read side by side.
GOAL_FOR_GROUPS = 1.2
# A job on a group may take so many times its fewest requests.
GOAL_FOR_GROUP_REQUESTS = 1.15
# Four invited volunteers may take so many times as long as with trust=off.
GOAL_FOR_SPOT_CHECKS = 1.3
# In MB: how much the memory of equal runs differs.
MEMORY_NOISE = 2
CREWS, ACCOUNTS_EACH = (1, 4, 16, 64), 5000
LATE, LOSS, PATIENCE = 10, 90, 600
SERVICES = ("dmcheck-bluesky", "followings-bluesky")
UNITS = {"d": 86400, "h": 3600, "min": 60, "s": 1}


def profile(name, **more):
    return {"did": f"did:plc:{name}", "handle": f"{name}.example", **more}


class StandIn(ThreadingHTTPServer):
    """Answers after a round trip, and notes when each volunteer has asked."""

    daemon_threads, request_queue_size = True, 512

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.times, self.round_trip = {}, ROUND_TRIP
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """A volunteer that is killed hangs up."""

    def requests(self):
        """Each volunteer may start a second's worth at once, and then keeps the pace."""
        for times in self.times.values():
            if any(late - early <= 10 for early, late in zip(times, times[11 * PACE + 2 :])):
                sys.exit("a volunteer has exceeded the pace")
        return sum(map(len, self.times.values()))


class Sky(StandIn):
    """Accounts as recordings show them: one in five is open, one in seven follows over 1,000, one in seven opts out."""

    def __init__(self, count, has_lists, has_sender):
        super().__init__()
        chance = random.Random(count)
        self.is_open = {f"writer{n}": chance.random() < 0.2 for n in range(count)}
        self.sizes = {name: min(5000, int(chance.lognormvariate(5.6, 1.2))) * has_lists for name in self.is_open}
        hidden = [{"val": "!no-unauthenticated"}]
        self.entries = [json.dumps(profile(f"reader{n}", labels=[] if n % 7 else hidden)) for n in range(5000)]
        pages = [max(1, math.ceil(size / PAGE)) for size in self.sizes.values()] if has_lists else [0]
        self.fewest, self.longest = math.ceil(count / BATCH) + sum(pages), max(pages)
        # A sender is looked up once, and four in five accounts follow it.
        self.followers = {name for name in self.is_open if chance.random() < 0.8} if has_sender else None
        self.fewest += (1 + math.ceil(count / TIES)) * has_sender
        # A list's profile is read too, so a job with lists counts those that were begun.
        self.look_ups, self.counted = [], "app.bsky.graph.getFollows" if has_lists else "app.bsky.actor.getProfiles"

    def answer(self, method, query):
        names = [re.sub(r"^did:plc:|\.example$", "", actor) for actor in query.get("actors") or query["actor"]]
        if method == "app.bsky.graph.getRelationships":
            tie = {True: {"followedBy": "at://follow"}, False: {}}
            entries = [{"did": did, **tie[did.removeprefix("did:plc:") in self.followers]} for did in query["others"]]
            return json.dumps({"relationships": entries})
        if names in (["me"], ["bsky.app"]):
            return json.dumps({"profiles": [profile("me") if names == ["me"] else profile("bsky", handle="bsky.app")]})
        if method == self.counted and "cursor" not in query:
            self.look_ups.extend(names)
        if method == "app.bsky.graph.getFollows":
            first = int(query.get("cursor", ["0"])[0])
            end = min(first + int(query["limit"][0]), self.sizes[names[0]])
            cursor = f',"cursor":"{end}"' if end < self.sizes[names[0]] else ""
            return '{"follows":[' + ",".join(self.entries[first:end]) + "]" + cursor + "}"
        chat = {True: {"chat": {"allowIncoming": "all"}}, False: {}}
        found = [profile(name, followsCount=self.sizes[name], associated=chat[self.is_open[name]]) for name in names]
        return json.dumps({"profiles": found} if "actors" in query else found[0])

    def compare(self, table):
        with open(table, encoding="utf-8") as file:
            rows = list(csv.DictReader(file))
        found = [(row["verdict"] == "dm", int(row.get("followings", 0))) for row in rows]
        if self.followers is not None:
            truth = ["yes" if is_open or name in self.followers else "no" for name, is_open in self.is_open.items()]
            if [row["canWrite"] for row in rows] != truth:
                sys.exit(f"canWrite in {table} differs from the truth")
        if found != [(self.is_open[name], size - math.ceil(size / 7)) for name, size in self.sizes.items()]:
            sys.exit(f"{table} differs from the truth")


class GroupSky(StandIn):
    """The sender me.example with its followers, its follows and its list."""

    def __init__(self):
        super().__init__()
        self.world = World(seed=1, count=0)
        self.me = self.world.me

    def add_people(self, count, follow_me=False):
        people = [self.world.add(f"p{len(self.world.accounts)}", self.world.any_setting()) for _ in range(count)]
        for person in people:
            person.is_hidden = self.world.chance(0.14)
            if follow_me:
                person.follows.add(self.me)
        return people

    def answer(self, method, query):
        return json.dumps(self.world.answer(method.removeprefix("app.bsky."), query))

    def compare(self, table, members):
        with open(table, encoding="utf-8") as file:
            columns = ("accountID", "verdict", "canWrite", "why", "via", "followsYou", "youFollow")
            found = [tuple(row[column] for column in columns) for row in csv.DictReader(file)]
        shown = [one for one in members if not one.is_hidden]
        if found != [(one.did, self.world.verdict(one), *self.world.reach(one, [self.me])) for one in shown]:
            sys.exit(f"{table} differs from the truth")


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        _, volunteer, _, method = url.path.split("/")
        arrived = time.monotonic()
        self.server.times.setdefault(volunteer, []).append(arrived)
        body = b"{}" if method == "_health" else self.server.answer(method, parse_qs(url.query)).encode()
        time.sleep(max(0, arrived + self.server.round_trip - time.monotonic()))
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Job(ExitStack):
    """A folder, a stand-in and the processes of one measurement."""

    def __init__(self, name, sky):
        super().__init__()
        self.name, self.folder, self.sky = name, FOLDER / name, sky
        self.callback(self.sky.shutdown)
        self.folder.mkdir()

    def start(self, *arguments, name="operator", folder=None, **streams):
        address = f"http://127.0.0.1:{self.sky.server_port}/{name}"
        environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
        environment.update(DMCHECK_BLUESKY_URL=address, DMCHECK_X_URL=address, XDG_STATE_HOME=str(self.folder))
        environment.update(XDG_DATA_HOME=str(self.folder / "share"))
        streams = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, **streams}
        process = subprocess.Popen([PROGRAM, *arguments], cwd=folder or self.folder, env=environment, text=True, **streams)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def output(self, *arguments, **streams):
        process = self.start(*arguments, stdout=subprocess.PIPE, **streams)
        text = process.communicate(timeout=PATIENCE)[0]
        return None if process.returncode else text


class FileJob(Job):
    """A job on a file of accounts."""

    def __init__(self, name, count, has_lists, has_sender=False):
        super().__init__(name, Sky(count, has_lists, has_sender))
        (self.folder / "people.csv").write_text("handle\n" + "".join(f"{name}.example\n" for name in self.sky.sizes))
        self.source = ["people.csv", "--ask", "dm,followings" if has_lists else "dm", *["--from", "me.example"] * has_sender]
        # When a time left was stated, and which.
        self.estimates = []

    def show(self):
        text = self.output("dataset", "show", "people", "--json", stderr=sys.stderr)
        return json.loads(text or sys.exit(f"{self.name}: dmcheck dataset show has failed"))

    def figures(self, took, crew=1, late=0, lost=0, requests_goal=None):
        self.sky.compare(self.folder / "answers.csv")
        limit = max((self.sky.fewest / PACE + late * LATE) / (crew - lost), self.sky.longest * ROUND_TRIP)
        yield f"{self.name}: time", took, "s", GOAL * limit + START + lost * LOSS
        yield f"{self.name}: time to the limit", took / limit, "times", None if self.sky.followers is None else GOAL_WITH_SENDER
        yield f"{self.name}: requests to the fewest", self.sky.requests() / self.sky.fewest, "times", requests_goal
        stated = next(((at, seconds) for at, seconds in self.estimates if at >= took / 5), None)
        if not late + lost:
            if not stated:
                sys.exit(f"{self.name}: no time left was stated")
            yield f"{self.name}: error of the time left", 100 * abs(stated[1] / (took - stated[0]) - 1), "%", 30


class GroupJob(Job):
    """A job on a group, with a sender."""

    def check(self, *arguments):
        if self.output("check", "--from", "me.example", *arguments) is None:
            sys.exit(f"{self.name}: dmcheck check has failed")

    def figures(self, arguments, members, in_turn, beside):
        """in_turn requests must wait for each other, and the others can be sent beside them."""
        self.sky.times.clear()
        began = time.monotonic()
        self.check(*arguments)
        took, requests, fewest = time.monotonic() - began, self.sky.requests(), in_turn + beside
        self.sky.compare(self.folder / "answers.csv", members)
        limit = max(fewest / PACE, in_turn * ROUND_TRIP)
        return [
            (f"{self.name}: time", took, "s", None),
            (f"{self.name}: time to the limit", took / limit, "times", GOAL_WITH_SENDER),
            (f"{self.name}: requests", requests, "", None),
            (f"{self.name}: requests to the fewest", requests / fewest, "times", GOAL_FOR_GROUP_REQUESTS),
        ]


def own_followers(name, is_update=False):
    """6,000 followers and 800 follows. Before the update, 100 more follow."""
    with GroupJob(name, GroupSky()) as job:
        sky, world, me = job.sky, job.sky.world, job.sky.me
        people = sky.add_people(6000, follow_me=True)
        me.follows.update(people[::15] + sky.add_people(400))
        for person in people[5::500]:
            person.blocks.add(me)
        if is_update:
            sky.round_trip = 0
            job.check("-o", "answers.csv")
            sky.round_trip = ROUND_TRIP
            sky.add_people(100, follow_me=True)
        members = world.shown(world.followers(me), me)
        # The sender is looked up, and then the owner of the group.
        in_turn, beside = 2 + math.ceil(len(members) / PAGE), math.ceil(len(me.follows) / PAGE)
        return job.figures(["--update" if is_update else "-o", "answers.csv"], members, in_turn, beside)


def list_with_sender(name):
    """A list of 3,000, of whom one in four follows the sender."""
    with GroupJob(name, GroupSky()) as job:
        members = job.sky.add_people(3000)
        job.sky.world.members.members.update(members)
        for person in members[::4]:
            person.follows.add(job.sky.me)
        # The sender, the owner of the list and the list are looked up.
        in_turn, beside = 3 + math.ceil(len(members) / PAGE), math.ceil(sum(not one.is_hidden for one in members) / TIES)
        return job.figures(["https://bsky.app/profile/me.example/lists/members", "-o", "answers.csv"], members, in_turn, beside)


def lists_as_one(name, count, size):
    """Lists of this size, each with a tenth of the members of the one before. Returns the figures and the most memory."""
    with Job(name, GroupSky()) as job:
        sky, step = job.sky, size - size // 10
        people = sky.add_people(size + step * (count - 1))
        lists = [AccountList(sky.me, f"list{n}", CURATELIST, set(people[n * step :][:size])) for n in range(count)]
        sky.world.other_lists = lists
        addresses = [f"https://bsky.app/profile/me.example/lists/{one.key}" for one in lists]
        began = time.monotonic()
        _, status, usage = os.wait4(job.start("check", *addresses, "-o", "answers.csv").pid, 0)
        took = time.monotonic() - began
        if status:
            sys.exit(f"{name}: dmcheck check has failed")
        with open(job.folder / "answers.csv", encoding="utf-8") as file:
            found = [(row["accountID"], row["verdict"], row.get("groups", "list0")) for row in csv.DictReader(file)]
        shown = [one for one in people if not one.is_hidden]
        if found != [(one.did, sky.world.verdict(one), "; ".join(g.key for g in lists if one in g.members)) for one in shown]:
            sys.exit(f"the table of {name} differs from the truth")
        # The owner and each list are looked up.
        pages = math.ceil(size / PAGE)
        fewest = 1 + count * (1 + pages)
        limit = max(fewest / PACE, (2 + pages) * ROUND_TRIP)
        figures = [
            (f"{name}: time", took, "s", None),
            (f"{name}: time until the last page", sky.times["operator"][-1] + ROUND_TRIP - began, "s", None),
            (f"{name}: time to the limit", took / limit, "times", GOAL_FOR_GROUPS),
            (f"{name}: requests to the fewest", sky.requests() / fewest, "times", GOAL_FOR_GROUP_REQUESTS),
        ]
        return figures, usage.ru_maxrss / 1024


def five_groups(name):
    """Five lists of 2,000 may take no more memory than one of 10,000."""
    one = lists_as_one(f"{name}-one", 1, 10_000)[1]
    figures, five = lists_as_one(name, 5, 2000)
    return [*figures, (f"{name}: memory of one group", one, "MB", None), (f"{name}: memory", five, "MB", one + MEMORY_NOISE)]


def check(name, count, has_lists, has_sender=False):
    with FileJob(name, count, has_lists, has_sender) as job:
        began = time.monotonic()
        process = job.start("check", *job.source, "-o", "answers.csv", stderr=subprocess.PIPE)
        for line in process.stderr:
            if spans := re.findall(r"([\d.]+) ?(d|h|min|s)\b", line.partition("about")[2]):
                job.estimates.append((time.monotonic() - began, sum(float(n) * UNITS[unit] for n, unit in spans)))
        if process.wait():
            sys.exit(f"{name}: dmcheck check has failed")
        return list(job.figures(time.monotonic() - began, requests_goal=1.1))


class CrewJob(FileJob):
    """A job on a node. Only its addresses differ from the defaults."""

    def set_up(self, *settings: str) -> None:
        self.start("start", "--http", f"127.0.0.1:{PORT}", "--peer", f"127.0.0.1:{PORT + 1}", name="node")
        self.end = time.monotonic() + PATIENCE
        while self.output("dataset", "list") is None and time.monotonic() < self.end:
            time.sleep(1)
        for service in SERVICES if settings else ():
            self.operate("service", "set", service, *settings)
        self.operate("dataset", "add", *self.source)

    def operate(self, *arguments: str) -> str:
        text = self.output(*arguments)
        return sys.exit(f"{self.name}: dmcheck {' '.join(arguments)} has failed") if text is None else text

    def invite(self, size: int) -> list[list[str]]:
        """Returns the arguments with which each volunteer joins."""
        link = self.operate("invite", "create", "--uses", str(size)).split()[0]
        ports = [self.enter_context(gateway(PORT, network)) for network in range(1, size + 1)]
        return [[link.replace(f":{PORT}", f":{port}")] for port in ports]

    def work(self, volunteers: list[list[str]], late: int = 0, lost: int = 0) -> float:
        """Returns the seconds until nothing waits, also for a confirmation."""
        began, processes = time.monotonic(), []
        for number, arguments in enumerate(volunteers):
            time.sleep(LATE if number == len(volunteers) - late else 0)
            # Beside the node's folder, a volunteer would have the operator's access, and be vouched for.
            folder = self.folder / f"v{number}" if arguments else self.folder
            folder.mkdir(exist_ok=True)
            processes.append(self.start("work", *arguments, "--profile", "profile.json", name=f"v{number}", folder=folder))
        if lost:
            time.sleep(LATE)
            processes[0].kill()
        while (state := self.show())["waiting"]:
            if time.monotonic() > self.end:
                sys.exit(f"{self.name}: the job does not end")
            if "timeLeftSeconds" in state:
                self.estimates.append((time.monotonic() - began, state["timeLeftSeconds"]))
            time.sleep(0.5)
        took = time.monotonic() - began
        self.operate("dataset", "export", "people", "-o", "answers.csv")
        return took

    def look_ups(self, may_repeat: bool = True) -> Iterator[Figure]:
        yield f"{self.name}: look-ups per account", len(self.sky.look_ups) / len(self.sky.sizes), "", None if may_repeat else 1
        yield f"{self.name}: requests of the node", len(self.sky.times.get("node", [])), "", None if may_repeat else 0


def alone(name: str) -> list[Figure]:
    """The operator works for her own node, and so is vouched for."""
    with CrewJob(name, 60, True) as job:
        job.set_up()
        return [*job.figures(job.work([[]])), *job.look_ups(may_repeat=False)]


def crew(name: str, size: int, late: int = 0, lost: int = 0, each: int = 60, has_lists: bool = True) -> list[Figure]:
    with CrewJob(name, each * size, has_lists) as job:
        job.set_up()
        took = job.work(job.invite(size), late, lost)
        clients = json.loads(job.operate("client", "list", "--json"))["items"]
        if any(client.get("vouched") and client["screenName"] != "dmcheck_node" for client in clients):
            sys.exit(f"{name}: a volunteer is vouched for")
        return [*job.figures(took, size, late, lost), *job.look_ups()]


def crew_of_four(name: str, each: int, has_lists: bool) -> Iterator[Figure]:
    """The same job with the defaults, and with trust=off."""
    figures = crew(name, 4, each=each, has_lists=has_lists)
    yield from figures
    seconds = next(value for label, value, *_ in figures if label == f"{name}: time")
    with CrewJob(f"{name}-off", each * 4, has_lists) as job:
        job.set_up("trust=off")
        took = job.work(job.invite(4))
        yield from [*job.figures(took, 4), *job.look_ups()]
    yield f"{name}: time to that with trust=off", seconds / took, "times", GOAL_FOR_SPOT_CHECKS


def speed_up(name: str) -> Iterator[Figure]:
    """The verdicts a second of growing crews, compared with one volunteer's. The list grows with the crew."""
    rates: dict[int, float] = {}
    for size in CREWS:
        with CrewJob(f"{name}-{size}", ACCOUNTS_EACH * size, False) as job:
            job.set_up()
            rates[size] = ACCOUNTS_EACH * size / job.work(job.invite(size))
            job.sky.compare(job.folder / "answers.csv")
            yield f"{job.name}: verdicts", rates[size], "a second", None
            yield f"{job.name}: speed-up", rates[size] / rates[1], "times", None
            yield from job.look_ups()


JOBS = {
    "verdicts": lambda name: check(name, 5000, False),
    "sender": lambda name: check(name, 5000, False, has_sender=True),
    "lists": lambda name: check(name, 60, True),
    "own-followers": own_followers,
    "own-update": lambda name: own_followers(name, is_update=True),
    "list-sender": list_with_sender,
    "five-groups": five_groups,
    "crew-1": alone,
    "crew-4": lambda name: crew_of_four(name, 60, True),
    "verdicts-4": lambda name: crew_of_four(name, 5000, False),
    "crew-20": lambda name: crew(name, 20),
    "speed-up": speed_up,
    "late-4": lambda name: crew(name, 4, late=3),
    "late-20": lambda name: crew(name, 20, late=19),
    "loss-4": lambda name: crew(name, 4, lost=1),
}
PROGRAM, FOLDER, PORT = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
for option, word in zip(sys.argv, sys.argv[1:]):
    if option == "--job" and word not in JOBS:
        sys.exit(f"there is no job '{word}'; the jobs are {', '.join(JOBS)}")
chosen = [job for job in JOBS if job in sys.argv[4:]] or JOBS
print_figures((figure for job in chosen for figure in JOBS[job](job)), "--json" in sys.argv)

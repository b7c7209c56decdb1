"""Measures how long jobs take against what Bluesky's pace allows: answers.py PROGRAM FOLDER PORT [--json] [JOB ...]

The limit of a job is its fewest requests at ten a second for each volunteer, or the pages of its longest list one after the
other if that takes longer. Every answer table is compared with what the stand-in knows.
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
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

ROUND_TRIP, PACE, PAGE, BATCH, TIES = 0.3, 10, 100, 25, 30
# A job may take so many times its limit, and so many seconds more.
GOAL, START = 1.3, 5
# With a sender, the start is part of the goal.
GOAL_WITH_SENDER = 1.2
LATE, LOSS, PATIENCE = 10, 90, 600
UNITS = {"d": 86400, "h": 3600, "min": 60, "s": 1}


def profile(name, **more):
    return {"did": f"did:plc:{name}", "handle": f"{name}.example", **more}


class Sky(ThreadingHTTPServer):
    """Accounts as recordings show them: one in five is open, one in seven follows over 1,000, one in seven opts out."""

    daemon_threads, request_queue_size = True, 512

    def __init__(self, count, has_lists, has_sender):
        super().__init__(("127.0.0.1", 0), Handler)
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
        self.times = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """A volunteer that is killed hangs up."""

    def answer(self, method, query):
        names = [re.sub(r"^did:plc:|\.example$", "", actor) for actor in query.get("actors") or query["actor"]]
        if method == "app.bsky.graph.getRelationships":
            tie = {True: {"followedBy": "at://follow"}, False: {}}
            entries = [{"did": did, **tie[did.removeprefix("did:plc:") in self.followers]} for did in query["others"]]
            return json.dumps({"relationships": entries})
        if names == ["me"]:
            return json.dumps({"profiles": [profile("me")]})
        if method == "app.bsky.graph.getFollows":
            first = int(query.get("cursor", ["0"])[0])
            end = min(first + int(query["limit"][0]), self.sizes[names[0]])
            cursor = f',"cursor":"{end}"' if end < self.sizes[names[0]] else ""
            return '{"follows":[' + ",".join(self.entries[first:end]) + "]" + cursor + "}"
        chat = {True: {"chat": {"allowIncoming": "all"}}, False: {}}
        found = [profile(name, followsCount=self.sizes[name], associated=chat[self.is_open[name]]) for name in names]
        return json.dumps({"profiles": found} if "actors" in query else found[0])

    def requests(self):
        """Each volunteer may start a second's worth at once, and then keeps the pace."""
        for times in self.times.values():
            if any(late - early <= 10 for early, late in zip(times, times[11 * PACE + 2 :])):
                sys.exit("a volunteer has exceeded the pace")
        return sum(map(len, self.times.values()))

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


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def log_message(self, *_):
        pass

    def do_GET(self):
        url = urlsplit(self.path)
        _, volunteer, _, method = url.path.split("/")
        self.server.times.setdefault(volunteer, []).append(time.monotonic())
        time.sleep(ROUND_TRIP)
        body = self.server.answer(method, parse_qs(url.query)).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Job(ExitStack):
    """A folder, a stand-in and the processes of one measurement."""

    def __init__(self, name, count, has_lists, has_sender=False):
        super().__init__()
        self.name, self.folder, self.sky = name, FOLDER / name, Sky(count, has_lists, has_sender)
        self.callback(self.sky.shutdown)
        self.folder.mkdir()
        (self.folder / "people.csv").write_text("handle\n" + "".join(f"{name}.example\n" for name in self.sky.sizes))
        self.source = ["people.csv", "--ask", "dm,followings" if has_lists else "dm", *["--from", "me.example"] * has_sender]
        # When a time left was stated, and which.
        self.estimates = []

    def start(self, *arguments, name="operator", **streams):
        address = f"http://127.0.0.1:{self.sky.server_port}/{name}"
        environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
        environment.update(DMCHECK_BLUESKY_URL=address, DMCHECK_X_URL=address, XDG_STATE_HOME=str(self.folder))
        streams = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, **streams}
        process = subprocess.Popen([PROGRAM, *arguments], cwd=self.folder, env=environment, text=True, **streams)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def output(self, *arguments):
        process = self.start(*arguments, stdout=subprocess.PIPE)
        text = process.communicate(timeout=PATIENCE)[0]
        return None if process.returncode else text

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


def check(name, count, has_lists, has_sender=False):
    with Job(name, count, has_lists, has_sender) as job:
        began = time.monotonic()
        process = job.start("check", *job.source, "-o", "answers.csv", stderr=subprocess.PIPE)
        for line in process.stderr:
            if spans := re.findall(r"([\d.]+) ?(d|h|min|s)\b", line.partition("about")[2]):
                job.estimates.append((time.monotonic() - began, sum(float(n) * UNITS[unit] for n, unit in spans)))
        if process.wait():
            sys.exit(f"{name}: dmcheck check has failed")
        return list(job.figures(time.monotonic() - began, requests_goal=1.1))


def crew(name, size, late=0, lost=0):
    with Job(name, 60 * size, True) as job:
        job.start("start", "--http", f"127.0.0.1:{PORT}", "--peer", f"127.0.0.1:{PORT + 1}")
        end = time.monotonic() + PATIENCE
        while job.output("dataset", "add", *job.source, "--replace") is None and time.monotonic() < end:
            time.sleep(1)
        began, volunteers = time.monotonic(), []
        for number in range(size):
            time.sleep(LATE if number == size - late else 0)
            volunteers.append(job.start("work", "--profile", f"v{number}.json", name=f"v{number}"))
        if lost:
            time.sleep(LATE)
            volunteers[0].kill()
        while (state := json.loads(job.output("dataset", "show", "people", "--json")))["waiting"]:
            if time.monotonic() > end:
                sys.exit(f"{name}: the job does not end")
            if "timeLeftSeconds" in state:
                job.estimates.append((time.monotonic() - began, state["timeLeftSeconds"]))
            time.sleep(0.5)
        took = time.monotonic() - began
        job.output("dataset", "export", "people", "-o", "answers.csv")
        return list(job.figures(took, size, late, lost))


JOBS = {
    "verdicts": lambda name: check(name, 5000, False),
    "sender": lambda name: check(name, 5000, False, has_sender=True),
    "lists": lambda name: check(name, 60, True),
    "crew-1": lambda name: crew(name, 1),
    "crew-4": lambda name: crew(name, 4),
    "crew-20": lambda name: crew(name, 20),
    "late-4": lambda name: crew(name, 4, late=3),
    "late-20": lambda name: crew(name, 20, late=19),
    "loss-4": lambda name: crew(name, 4, lost=1),
}
PROGRAM, FOLDER, PORT = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
is_json, figures = "--json" in sys.argv, []
for chosen in [word for word in sys.argv[4:] if word in JOBS] or JOBS:
    for title, value, unit, goal in JOBS[chosen](chosen):
        limit = {} if goal is None else {"goal": f"at most {goal:.1f}", "holds": value <= goal}
        figures.append({"name": title, "value": round(value, 2), "unit": unit, **limit})
        if not is_json:
            remark = f"{limit['goal']}: {'holds' if limit['holds'] else 'MISSED'}" if limit else ""
            print(f"{title:40} {value:7.2f} {unit:6} {remark}", flush=True)
if is_json:
    print(json.dumps({"figures": figures}))

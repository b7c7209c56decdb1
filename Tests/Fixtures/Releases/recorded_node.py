"""For `record`: its arguments, what the program can do, and a node of that program."""

import json
import os
import re
import signal
import subprocess
import sys
import tarfile
import time
import urllib.request
from pathlib import Path

SECRET = "recording-recording-recording-recording-recording"
YEAR = 365 * 86400
# ReleaseTests opens the recording before and after this period.
SCHEDULE = 90 * 86400
# A wrong clock is this far ahead. ReleaseTests opens the recording before the middle of these days.
CLOCK_ERROR = 400 * 86400
SHIFTED_CLOCK = Path(__file__).resolve().parents[2] / "Tools/ShiftedClock/run"
program, out = os.path.abspath(sys.argv[1]), Path(sys.argv[2])
first_port = int(sys.argv[3]) if len(sys.argv) > 3 else 26000
os.environ.update(DMCHECK_BLUESKY_URL="http://127.0.0.1:9", DMCHECK_X_URL="http://127.0.0.1:9", no_proxy="127.0.0.1")
# Whether the program has state version 8.
has_jobs = "cluster-secret" in subprocess.run([program, "--help"], capture_output=True, text=True).stdout
# Whether it has state version 9.
has_senders = "--from" in subprocess.run([program, "dataset", "add", "--help"], capture_output=True, text=True).stdout
# Whether it has state version 10.
has_contacts: bool = "--contacted-column" in subprocess.run([program, "dataset", "add", "--help"], capture_output=True, text=True).stdout
# Whether it has state version 11.
has_eras: bool = "--shard" in subprocess.run([program, "shard", "recover", "--help"], capture_output=True, text=True).stdout
# Whether it keeps the addresses of its peers' names, as it does since 0.6.0. That release also added this option.
has_addresses: bool = "--state" in subprocess.run([program, "client", "list", "--help"], capture_output=True, text=True).stdout
version: list[int] = list(map(int, re.findall(r"\d+", subprocess.run([program, "--version"], capture_output=True, text=True).stdout)))
# Whether it has state version 13.
has_shared_deliveries: bool = version >= [0, 8]
# Whether it has state version 14.
has_stops: bool = version >= [0, 9]
# Whether it has state version 15.
has_reasons: bool = version >= [0, 10]
# Whether it has state version 16.
has_safe_defaults: bool = version >= [0, 11]


def until(condition):
    for _ in range(600):
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(0.1)
    sys.exit("record: gave up waiting")


class Node:
    running = []

    def __init__(self, work, number, *options, clock_error=0, crash_at="", playground=True):
        self.data, self.port = work / f"n{number}", first_port + 10 * number
        self.url = f"http://127.0.0.1:{self.port}"
        clock = [SHIFTED_CLOCK, str(clock_error)] if clock_error else []
        if has_safe_defaults:
            options = (*options, "--playground" if playground else "--no-work")
        self.process = subprocess.Popen(
            [*clock, program, "start", "--data", self.data, "--name", f"n{number}", "--insecure-http", "--http",
             f"127.0.0.1:{self.port}", "--peer", f"127.0.0.1:{self.port + 1}", *options], stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL, env={**os.environ, "DMCHECK_CRASH_AT": crash_at})
        Node.running.append(self.process)
        until(lambda: self.call("GET", "/readyz", token=""))

    def call(self, method, path, body=None, token=None, kind="application/json"):
        token = (self.data / "operator.token").read_text().strip() if token is None else token
        request = urllib.request.Request(
            self.url + path, body if body is None or isinstance(body, bytes) else json.dumps(body).encode(),
            {"content-type": kind, "authorization": "Bearer " + token}, method=method)
        with urllib.request.urlopen(request) as answer:
            text = answer.read().decode()
        if not text.startswith("{"):
            return text
        # Several lines of JSON become an array.
        return [json.loads(line) for line in text.splitlines()] if "}\n{" in text else json.loads(text)

    def tool(self, *words):
        run = subprocess.run([program, *words, "--data", self.data], capture_output=True, text=True)
        if run.returncode:
            sys.exit(f"record: {run.stderr}")
        return run.stdout

    def register(self, client, **capability):
        self.call("PUT", f"/v1/clients/{client}",
                  {"screenName": f"tester{client}", "secret": SECRET, "capability": {"usersPerWindow": 100000, **capability}})

    def lease(self, client, service, user, **request):
        self.call("POST", "/v1/users", {"users": [{"screenName": user}]})
        self.call("POST", "/v1/rechecks", {"service": service, "users": [user]})
        request.update(service=service, waitSeconds=20)
        return self.call("POST", "/v1/leases", request, f"{client}.{SECRET}")["leases"][0]["id"]

    def report(self, client, lease, user, **fields):
        results = [{"screenName": user, **fields}]
        return self.call("POST", f"/v1/leases/{lease}/results", {"results": results}, f"{client}.{SECRET}")

    def check(self, client, service, user, **fields):
        self.report(client, self.lease(client, service, user), user, **fields)

    def stop(self, how=signal.SIGTERM):
        self.process.send_signal(how)
        self.process.wait()

    def keep(self, name, how=signal.SIGTERM):
        self.stop(how)
        with tarfile.open(out / name, "w:gz") as archive:
            for entry in sorted(self.data.iterdir()):
                archive.add(entry, entry.name)

"""Counts the requests and the memory of dmcheck check on groups: groups.py PROGRAM FOLDER PORT [--json]

Every answer table is compared with what the stand-in knows.
"""

import csv
import json
import os
import socket
import subprocess
import sys
import time
from pathlib import Path

PROGRAM, FOLDER, PORT = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
LOG, TABLE = FOLDER / "requests", FOLDER / "answers.csv"


def shown(size):
    """The stand-in leaves out the members that are gone, and the program those that have opted out."""
    return (n for n in range(size) if n % 10 != 9 and n % 7 != 6)


def check(size, *arguments, output="-o"):
    """Returns the number of requests and the most memory, in MB."""
    before, address = len(LOG.read_text().splitlines()), f"http://127.0.0.1:{PORT}"
    environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
    environment.update(DMCHECK_BLUESKY_URL=address, DMCHECK_BLUESKY_LINK_URL=address, DMCHECK_X_URL=address)
    environment.update(DMCHECK_BLUESKY_RATE="10000", XDG_STATE_HOME=str(FOLDER))
    command = [PROGRAM, "check", *arguments, output, TABLE, *(["--force"] if output == "-o" else [])]
    _, status, usage = os.wait4(subprocess.Popen(command, env=environment, stderr=subprocess.DEVNULL).pid, 0)
    if status:
        sys.exit(f"dmcheck check {arguments[0]} has failed")
    with open(TABLE, encoding="utf-8", newline="") as file:
        for n, row in zip(shown(size), csv.DictReader(file), strict=True):
            truth = {"accountID": f"did:plc:m{n}", "verdict": "non_dm" if n % 3 else "dm"}
            if "--details" in arguments:
                truth.update(displayName=f"Member {n}", followersCount=str(10 * n))
            if not truth.items() <= row.items():
                sys.exit(f"the table of {arguments[0]} differs from the truth")
    return len(LOG.read_text().splitlines()) - before, usage.ru_maxrss / 1024


def measure():
    pack = "https://bsky.app/starter-pack/size10000.example/key"
    yield "a pack of 10,000: requests", check(10_000, pack)[0], "", 105
    yield "the same with --details: requests", check(10_000, pack, "--details")[0], "", 505
    people = FOLDER / "people.csv"
    people.write_text("did\n" + "".join(f"did:plc:m{n}\n" for n in shown(10_000)))
    yield "a file with --details: further requests", check(10_000, people, "--details")[0] - check(10_000, people)[0], "", 0
    requests, memory = check(500_000, "https://bsky.app/profile/size500000.example/followers")
    yield "500,000 followers: memory", memory, "MB", 200
    update = check(501_000, "https://bsky.app/profile/size501000.example/followers", output="--update")
    yield "their --update, with 1,000 new: memory", update[1], "MB", round(1.1 * memory)
    yield "the same: requests", update[0], "", requests + 10


with open(LOG, "w", encoding="utf-8") as log:
    stand_in = subprocess.Popen([sys.executable, Path(__file__).parent.parent / "StandIns/groups.py", str(PORT)], stdout=log)
try:
    while stand_in.poll() is None:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", PORT)) == 0:
                break
        time.sleep(0.05)
    figures = [
        {"name": name, "value": round(value), "unit": unit, "goal": f"at most {goal}", "holds": value <= goal}
        for name, value, unit, goal in measure()
    ]
finally:
    stand_in.kill()
if "--json" in sys.argv:
    print(json.dumps({"figures": figures}))
else:
    for one in figures:
        print(f"{one['name']:42} {one['value']:5} {one['unit']:3} {one['goal']}: {'holds' if one['holds'] else 'MISSED'}")

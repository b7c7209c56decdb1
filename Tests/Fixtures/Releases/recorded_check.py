"""For `record`: the work that an interrupted `check` keeps. ReleaseTests continues it in the same world."""

import json
import os
import signal
import subprocess
import sys
import tarfile
import time
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any

from recorded_node import Node, first_port, out, program, until

WORLD = Path(__file__).resolve().parents[2] / "Tools/StandIns/world.py"
PORT = first_port + 110
URL = f"http://127.0.0.1:{PORT}"
SEED, ACCOUNTS = 9, 300
# So many requests for profiles get an answer. The first is for the sender.
ANSWERED = 8


def steer(path: str) -> Any:
    with urllib.request.urlopen(URL + path) as answer:
        return json.load(answer)


def values(parameter: str, addresses: list[str]) -> list[list[str]]:
    """The parameter's values in each request that has it."""
    queries = (urllib.parse.parse_qs(urllib.parse.urlsplit(address).query) for address in addresses)
    return [query[parameter] for query in queries if parameter in query]


def record_check(work: Path) -> None:
    """Ctrl-C ends a check of a file when it has some verdicts and some ties, and awaits the other profiles."""
    Node.running.append(subprocess.Popen([sys.executable, WORLD, str(PORT), str(SEED), str(ACCOUNTS)]))
    until(lambda: steer(f"/hang?after={ANSWERED}&text=getProfiles") == {})
    (work / "people.csv").write_text("handle\n" + "".join(f"p{number + 1}.example\n" for number in range(ACCOUNTS)))
    environment = {**os.environ, "DMCHECK_BLUESKY_URL": URL, "DMCHECK_BLUESKY_RATE": "1000", "XDG_STATE_HOME": str(work / "state")}
    check = subprocess.Popen([program, "check", "people.csv", "--from", "me.example", "--json"], cwd=work, env=environment,
                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    Node.running.append(check)
    requests: list[str] = []

    def is_stuck() -> bool:
        time.sleep(3)
        new = steer("/log")
        requests.extend(new)
        return not new and bool(values("others", requests))

    until(is_stuck)
    check.send_signal(signal.SIGINT)
    check.wait()
    with tarfile.open(out / "check.tar.gz", "w:gz") as archive:
        for name in ("people.csv", "state"):
            archive.add(work / name, name)
    finished = (values("actors", requests)[1:ANSWERED], values("others", requests))
    (out / "check.tsv").write_text("".join("\t".join(name for batch in batches for name in batch) + "\n" for batches in finished))

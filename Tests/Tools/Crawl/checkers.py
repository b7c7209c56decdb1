"""Compares the processor time of dmcheck work for the same lists from a command and from a server.

Scripts/bench --checkers calls this. The time is that of the volunteer's process, without its checker and the node.
"""

import argparse
import json
import os
import shlex
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "Answers"))
from comparison import begin  # noqa: E402
from dmcheck import SERVICE, Dmcheck  # noqa: E402
from figures import Figure, print_figures  # noqa: E402
from workload import Account  # noqa: E402

FOLLOWS, QUICK_FOLLOWS, LIST_SIZE = 1_000_000, 50_000, 1000
# The command may cost so many times what the server costs.
GOAL = 1.5
UNIT = "processor seconds per million follows"
# Everybody follows the same accounts, which keeps the node's work small.
RELATED = json.dumps([{"screenName": f"star{n}.example", "accountID": f"did:plc:{n:024}"} for n in range(LIST_SIZE)])
COMMAND = """import json, sys
related = open(sys.argv[1]).read()
for line in sys.stdin:
    print('{"screenName": "%s", "related": %s}' % (json.loads(line)["screenName"], related))
"""


class Checker(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        name = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["screenName"]
        answer = f'{{"screenName": "{name}", "related": {RELATED}}}'.encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, format: str, *args: object) -> None:
        pass


def own_seconds(command: list[str], environment: dict[str, str], log: Path) -> float:
    """Runs a command. The usage that wait4 gives would include its children."""
    with (
        log.open("w") as output,
        subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as process,
    ):
        try:
            os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
            fields = Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
        finally:
            process.kill()
    if process.returncode:
        sys.exit(f"dmcheck work has failed:\n{log.read_text()}")
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def seconds_per_million(checker: str, options: argparse.Namespace) -> float:
    lists = options.users // LIST_SIZE
    cluster = Dmcheck(options.program, options.folder / "dmcheck", options.port, servers=1)
    environment = {key: value for key, value in os.environ.items() if not key.startswith("DMCHECK_")}
    environment |= dict.fromkeys(["DMCHECK_BLUESKY_URL", "DMCHECK_X_URL"], "http://127.0.0.1:9") | {"no_proxy": "*"}
    try:
        cluster.start()
        cluster.operate("PUT", f"/v1/services/{SERVICE}", {"maxDepth": 0})
        cluster.add([Account(f"fan{n}.example", f"did:plc:f{n:023}") for n in range(lists)])
        command = [
            options.program, "work", "--url", f"https://127.0.0.1:{options.port}", "--ca", cluster.folder / "ca.pem",
            "--token-file", cluster.folder / "operator.token", "--profile", cluster.folder / "volunteer.json",
            "--service", SERVICE, "--checker", checker, "--speed", "100000", "--limit", lists,
        ]
        seconds = own_seconds(list(map(str, command)), environment, options.folder / "work.log")
        if len(cluster.stored().follows) != lists * LIST_SIZE:
            sys.exit(f"the node lacks follows from {checker}")
    finally:
        cluster.stop()
    return seconds * 1e6 / (lists * LIST_SIZE)


def compare(options: argparse.Namespace) -> Iterator[Figure]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Checker) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        of_server = seconds_per_million(f"http://127.0.0.1:{server.server_port}/", options)
        server.shutdown()
    yield "work with http:", of_server, UNIT, None

    related = options.folder / "related.json"
    related.write_text(RELATED)
    of_command = seconds_per_million("exec:" + shlex.join([sys.executable, "-S", "-c", COMMAND, str(related)]), options)
    yield "work with exec:", of_command, UNIT, None
    yield "exec: in relation to http:", of_command / of_server, "times", GOAL


if __name__ == "__main__":
    given = begin(__doc__, FOLLOWS, QUICK_FOLLOWS, smallest=LIST_SIZE)
    print_figures(compare(given), given.json)

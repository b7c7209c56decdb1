"""A real node on free ports, a relay in front of it, and a real backup that can be held between two copies."""

import contextlib
import http.client
import json
import os
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from machine import ROOT, built_program

sys.path.append(str(ROOT / "Tests/Tools/Damage"))
from damage import PATIENCE_SECONDS, wait_until  # noqa: E402

ENVIRONMENT = {**os.environ, "DMCHECK_BLUESKY_URL": "http://127.0.0.1:9", "DMCHECK_X_URL": "http://127.0.0.1:9", "no_proxy": "*"}


def dmcheck(*words, stdin=subprocess.DEVNULL, **variables):
    return subprocess.run(
        [built_program(), *words], env=ENVIRONMENT | variables, stdin=stdin, capture_output=True, text=True, timeout=PATIENCE_SECONDS)


def succeed(*words, **options):
    run = dmcheck(*words, **options)
    assert run.returncode == 0, f"{words}: {run.stderr}"
    return run


def exchange_patiently(connection, method, path, body, headers):
    """Returns the answer and its content. It repeats a call that the node refuses for a moment, such as after a pause."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while True:
        with contextlib.closing(connection):
            connection.request(method, path, body, headers)
            answer = connection.getresponse()
            content = answer.read()
        is_safe = method != "POST" or b'"notApplied"' in content
        if answer.status not in (503, 504) or not is_safe or time.monotonic() > deadline:
            return answer, content
        time.sleep(0.2)


class Node:
    """It runs within a `with` statement. Its calls need --insecure-http."""

    def __init__(self, data, *options, host="127.0.0.1", **variables):
        self.data, self.log, self.environment = data, data.with_suffix(".log"), ENVIRONMENT | variables
        self.command = [built_program(), "start", "--data", data, "--http", f"{host}:0", "--peer", "127.0.0.1:0", *options]

    def __enter__(self):
        with self.log.open("w") as log:
            self.process = subprocess.Popen(self.command, env=self.environment, stdout=log, stderr=log)
        try:
            wait_until(lambda: "serving" in self.log.read_text() or self.process.poll() is not None, "the node serves")
            assert self.process.poll() is None, self.log.read_text()
            self.address = json.loads((self.data / "node.json").read_text())["http"]
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def later(self, seconds):
        """Moves the clock ahead for the next start."""
        self.command = [ROOT / "Tests/Tools/ShiftedClock/run", str(seconds), *self.command]
        return self

    def exchange(self, method, path, body, headers):
        return exchange_patiently(http.client.HTTPConnection(self.address, timeout=PATIENCE_SECONDS), method, path, body, headers)

    def lines(self, method, path, body=None, token=None):
        """The JSON values in the answer. A body that is a text is sent as a file."""
        headers = {
            "Authorization": "Bearer " + (token or (self.data / "operator.token").read_text().strip()),
            "Content-Type": "text/csv" if isinstance(body, str) else "application/json",
        }
        answer, content = self.exchange(method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
        assert answer.status < 300, f"{method} {path}: {answer.status} {content}"
        return [json.loads(line) for line in content.splitlines()]

    def call(self, method, path, body=None, token=None):
        return next(iter(self.lines(method, path, body, token)), None)

    def items(self, path):
        return self.call("GET", path)["items"]


@contextlib.contextmanager
def relayed(node, before, edit):
    """Yields the options with which a command reaches the node through a relay.

    The relay calls `before(path)` for each request, and answers with `edit(path, content)`.
    """

    class Relay(BaseHTTPRequestHandler):
        def forward(self):
            before(self.path)
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            answer, content = node.exchange(self.command, self.path, body, dict(self.headers))
            content = edit(self.path, content)
            self.send_response_only(answer.status)
            for name in ("Content-Type", "Dmcheck-End-Mark"):
                if value := answer.getheader(name):
                    self.send_header(name, value)
            self.send_header("Content-Length", len(content))
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_POST = forward

    with ThreadingHTTPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield ["--url", f"http://127.0.0.1:{relay.server_port}", "--token-file", node.data / "operator.token"]
        finally:
            relay.shutdown()


def back_up(node, file, shard, meanwhile, into_pipe=False, as_before_0_7=False):
    """Runs dmcheck backup, and calls `meanwhile` whenever the copy of that shard is due."""

    def before(path):
        if path == f"/v1/backup/shards/{shard}":
            meanwhile()

    def edit(path, content):
        if as_before_0_7 and path == "/v1/backup":
            return json.dumps({key: value for key, value in json.loads(content).items() if key != "datasets"}).encode()
        return content

    with relayed(node, before, edit) as access, open(file if into_pipe else os.devnull, "wb") as output:
        return subprocess.run(
            [built_program(), "backup", "--out", "-" if into_pipe else file, *access], env=ENVIRONMENT, stdout=output,
            stderr=subprocess.PIPE, text=True, timeout=PATIENCE_SECONDS)

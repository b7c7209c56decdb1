"""For `record`: the crawls of each release. ReleaseTests computes the expected follows with the same formula."""

import gzip
import signal
import time
from pathlib import Path
from typing import Any

from recorded_datasets import upload
from recorded_node import SECRET, Node, has_stops, out, until


def take_leases(node: Node, service: str = "followings") -> list[dict[str, Any]]:
    return node.call("POST", "/v1/leases", {"service": service, "waitSeconds": 2}, f"1.{SECRET}")["leases"]


def report_lists(node: Node, leases: list[dict[str, Any]]) -> list[str]:
    """Returns the owners of the lists."""
    owners: list[str] = []
    for lease in leases:
        numbers = [int(user["screenName"].removeprefix("c")) for user in lease["users"]]
        results = [
            {"screenName": f"c{number}", "related": [{"screenName": f"c{(7 * number + step * step) % 997}"} for step in range(1, 7)]}
            for number in numbers]
        node.call("POST", f"/v1/leases/{lease['id']}/results", {"results": results}, f"1.{SECRET}")
        owners += [result["screenName"] for result in results]
    return owners


def read_lists(node: Node, service: str = "followings") -> list[str]:
    return report_lists(node, take_leases(node, service))


def add_seed(node: Node, name: str, service: str = "followings") -> None:
    node.call("POST", "/v1/users", {"users": [{"screenName": name}], "mark": {"service": service}})


def wait_for_discovery(node: Node, service: str = "followings") -> None:
    until(lambda: node.call("GET", f"/v1/counts?service={service}")["discovery"]["underWay"] == 0)


def keep_backup(node: Node, work: Path, name: str) -> None:
    node.tool("backup", "--out", work / name)
    (out / f"{name}.backup.gz").write_bytes(gzip.compress((work / name).read_bytes()))


def fill_stopped_crawl(node: Node) -> list[str]:
    """A service of its own that was stopped after its seed's list. Returns the paths that show this."""
    node.call("PUT", "/v1/services/halted", {"schema": "users", "direction": "followings", "maxDepth": 1})
    add_seed(node, "c0", "halted")
    until(lambda: read_lists(node, "halted"))
    wait_for_discovery(node, "halted")
    node.tool("service", "stop", "halted")
    return ["counts?service=halted", "export?service=halted&what=accounts&format=ndjson"]


def fill_forgotten_seed(node: Node) -> list[str]:
    """A service of its own whose crawl went on without one of two seeds. Returns the paths that show this."""
    node.call("PUT", "/v1/services/pruned", {"schema": "users", "direction": "followings", "maxDepth": 0})
    for seed in ("c50", "c60"):
        add_seed(node, seed, "pruned")
        until(lambda: read_lists(node, "pruned"))
    wait_for_discovery(node, "pruned")
    node.tool("service", "stop", "pruned", "--forget-seed", "c60")
    node.tool("service", "discover", "pruned")
    wait_for_discovery(node, "pruned")
    return ["counts?service=pruned", "export?service=pruned&what=accounts&format=ndjson"]


def record_crawl(work: Path) -> None:
    """A crawl of three steps on a node with a zone: an early backup, and the folder after a crash amid found names."""
    options = ["--shards", "4", "--zone", "east"]
    node = Node(work, 8, *options)
    node.register(1)
    node.call("PATCH", "/v1/settings", {"malfunction": {"enabled": False}})
    node.call("PUT", "/v1/services/followings", {"maxDepth": 3, "coolDownSeconds": 0, "leaseSeconds": 60})
    add_seed(node, "c0")
    for _ in range(3):
        read_lists(node)
    keep_backup(node, work, "crawl")
    node.stop()

    # Since state version 14, found names travel in the entries of a pass.
    node = Node(work, 8, *options, crash_at="applied:discovery:5" if has_stops else "applied:inbox:6")
    until(lambda: node.process.poll() is not None or read_lists(node))
    node.keep("crawl.tar.gz")


def record_stopped_crawl(work: Path) -> None:
    """A crawl that was stopped during a lease, and has a later seed whose list names accounts of the stopped crawl."""
    node = Node(work, 9, "--shards", "4")
    node.register(1)
    node.call("PATCH", "/v1/settings", {"malfunction": {"enabled": False}})
    node.call("PUT", "/v1/services/followings", {"maxDepth": 3, "coolDownSeconds": 0, "bucketSize": 8})
    owners: list[str] = []

    def read_at_least(count: int) -> None:
        goal = len(owners) + count
        until(lambda: owners.extend(read_lists(node)) or len(owners) >= goal)

    add_seed(node, "c0")
    read_at_least(24)
    wait_for_discovery(node)
    held = take_leases(node)
    node.tool("service", "stop", "followings")
    owners.extend(report_lists(node, held))

    add_seed(node, "c143")
    read_at_least(4)
    keep_backup(node, work, "stopped")
    in_backup = " ".join(owners)
    read_at_least(8)
    node.keep("stopped.tar.gz", signal.SIGKILL)
    (out / "stopped.tsv").write_text(f"stopped.backup.gz\t{in_backup}\nstopped.tar.gz\t{' '.join(owners)}\n")


def record_next_month(work: Path) -> None:
    """Next month's crawl under way, without a forgotten seed, beside tasks that wait for each other reason."""
    node = Node(work, 10, "--shards", "4")
    node.register(1)
    node.call("PATCH", "/v1/settings", {"malfunction": {"enabled": False}})
    node.call("PUT", "/v1/services/followings", {"maxDepth": 2, "coolDownSeconds": 0, "bucketSize": 8})
    for seed in ("c0", "c143"):
        add_seed(node, seed)
    until(lambda: not read_lists(node) and not node.call("GET", "/v1/counts?service=followings")["discovery"]["running"])

    node.tool("service", "stop", "followings", "--forget-seed", "c143")
    time.sleep(2)
    node.tool("service", "discover", "followings", "--older-than", "1s")
    owners: list[str] = []
    until(lambda: owners.extend(read_lists(node)) or len(owners) >= 4)
    wait_for_discovery(node)

    # No seed leads to these accounts. The datasets share one, and an operator orders another.
    upload(node, "kept", ["screenName", "c900", "c901"], ask="followings")
    upload(node, "doomed", ["screenName", "c901", "c902", "c903"], ask="followings")
    node.call("POST", "/v1/rechecks", {"service": "followings", "users": ["c143", "c903"]})
    keep_backup(node, work, "month")
    node.keep("month.tar.gz", signal.SIGKILL)
    (out / "month.tsv").write_text("\t".join(owners) + "\n")

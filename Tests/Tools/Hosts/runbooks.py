"""Follows each section of Runbooks.md on three nodes from one file. The commands are read from the manual."""

import json
import os
import re
import shutil
import signal
import subprocess
from collections.abc import Callable
from pathlib import Path

from network import PROGRAM, ROOT, People, add_ipv6, connect, dmcheck, expect, fail, firewall, log, members, publish, run, start, use

MANUAL: Path = ROOT / "Sources/Manual"
DAY: int = 86400


def sections(page: str) -> dict[str, str]:
    return dict(part.split("\n", 1) for part in re.split(r"^##? ", (MANUAL / page).read_text(), flags=re.M)[1:])


class Runbook:
    """One section. Its test fails unless it has used every dmcheck and kubectl command in it."""

    def __init__(self, title: str) -> None:
        self.title: str = title
        self.spans: set[str] = set(re.findall(r"`([^`]+)`", sections("Runbooks.md")[title]))
        self.unused: set[str] = {span for span in self.spans if re.search(r"\b(dmcheck|kubectl) ", span)}

    def quote(self, words: str, **values: str) -> str:
        """The one piece of code that has these words, with values for its placeholders."""
        found = [span for span in self.spans if words in span]
        if len(found) != 1:
            fail(f'"{self.title}" has {len(found)} pieces of code with "{words}"')
        self.unused.discard(found[0])
        return re.sub(r"\b[A-Z]+\b", lambda placeholder: values[placeholder[0]], found[0])

    def run(self, words: str, **values: str) -> str:
        return run("sh", "-c", self.quote(words, **values)).stdout

    def expect_followed(self) -> None:
        if self.unused:
            fail(f'the test of "{self.title}" does not run {self.unused}')
        print(f'followed: "{self.title}"', flush=True)


def folder(host: str) -> str:
    return f"{host}-disk/node"


def on(host: str) -> list[str]:
    """Unlike ip netns exec, this shares the test's mounts."""
    return ["nsenter", f"--net=/run/netns/{host}"]


def shifted_clock(seconds: int) -> list[str]:
    return [str(ROOT / "Tests/Tools/ShiftedClock/run"), str(seconds)]


class Cluster:
    """The nodes a, b and c, started as Operating.md says, and a spare host d. Each name has both kinds of address."""

    def __init__(self) -> None:
        ipv4, ipv6 = connect("abcd"), add_ipv6(list("abcd"))
        # Otherwise the C library may take only a name's first line from /etc/hosts.
        os.environ["RESOLV_MULTI"] = "on"
        for host in "abcd":
            for addresses in (ipv6, ipv4):
                publish(addresses[host], f"check-{host}1.example.org")
            os.mkdir(f"{host}-disk")
            run("mount", "-t", "tmpfs", "-o", "size=200m", "none", f"{host}-disk")
        block = sections("Operating.md")["Three nodes from one file"].split("```")[1]
        _, create, self.start_line, self.authority_line = block.replace("\\\n", "").splitlines()
        run("sh", "-c", create)
        use([f"check-{host}1.example.org" for host in "abc"], "operator.token")
        self.processes: dict[str, subprocess.Popen] = {}
        self.people = People(1000)
        self.start("abc")
        self.settle()
        self.work()

    def start(self, hosts: str, *options: str, wrapper: list[str] | None = None, peer_port: int = 7481) -> None:
        for host in hosts:
            Path(f"{host}.log").write_text("")
            line = self.start_line.replace("/var/lib/dmcheck", folder(host)).replace("--advertise check-a", f"--advertise check-{host}")
            line = line.replace("--peer 0.0.0.0:7481", f"--peer 0.0.0.0:{peer_port}")
            self.processes[host] = start(host, *on(host), *(wrapper or []), *line.split(), "--name", host, "--shards", "2", *options)

    def add(self, host: str) -> None:
        Path("join.token").unlink(missing_ok=True)
        dmcheck("join-token", "create", "--out", "join.token")
        self.start(host, "--join-token-file", "join.token")

    def stop(self, hosts: str, number: int = signal.SIGTERM) -> None:
        for host in hosts:
            self.processes[host].send_signal(number)
        for host in hosts:
            self.processes[host].wait()

    def lose(self, hosts: str) -> None:
        self.stop(hosts, signal.SIGKILL)
        for host in hosts:
            shutil.rmtree(folder(host))

    def settle(self, hosts: str = "abc") -> None:
        def is_settled() -> bool:
            files = {host: Path(folder(host), "node.json") for host in hosts}
            if not all(map(Path.exists, files.values())) or run("sh", "-c", self.authority_line, check=False).returncode:
                return False
            return members() == {host: json.loads(file.read_text())["node"] for host, file in files.items()}

        expect(f"{', '.join(hosts)} are healthy and balanced", is_settled, 180)

    def work(self, link: str = "") -> None:
        self.people.add(20)
        link = (link or dmcheck("invite", "create").stdout).strip()
        volunteer = start("volunteer", PROGRAM, "work", link, "--profile", "volunteer.json")
        expect("a volunteer answers a new list", self.people.are_answered, 120)
        volunteer.terminate()
        volunteer.wait()


def first_look(cluster: Cluster, book: Runbook) -> None:
    expect("the nodes are listed", lambda: book.run("node list").count(" active ") == 3)
    expect("the shards are listed", lambda: book.run("shard list").count("voter@") == 6)
    run("curl", "-fsk", "https://check-a1.example.org:7480" + book.quote("readyz"))


def node_does_not_start(cluster: Cluster, book: Runbook) -> None:
    cluster.stop("c")
    Path(folder("c"), "certs/node.key").write_text("")
    cluster.start("c")
    expect("the node exits with 1", lambda: cluster.processes["c"].poll() == 1, 30)
    expect("its last line says why", lambda: "node.key" in log("c").splitlines()[-1])
    cluster.lose("c")
    cluster.start("c")
    cluster.settle()
    cluster.add("d")
    expect("a join begins", lambda: "\nd " in dmcheck("node", "list").stdout, 60)
    cluster.lose("d")
    book.run("node remove", NAME="d")


def file_is_damaged(cluster: Cluster, book: Runbook) -> None:
    cluster.stop("c")
    file = next(Path(folder("c"), "shards").glob("*.db"))
    file.write_bytes(bytes(file.stat().st_size))
    for write_ahead_log in file.parent.glob(file.name + "-wal"):
        write_ahead_log.unlink()
    cluster.start("c")
    expect("the file is named", lambda: file.name in book.run("node list"), 60)
    cluster.settle()
    run(*book.quote("operator create").split(), "second", "--data", folder("c"), "--out", "second.token")
    cluster.stop("c")
    refusal = run(*on("c"), *book.quote("shard recover").split(), "--accept-data-loss", "--data", folder("c"), check=False)
    expect("a healthy majority is not overwritten", lambda: "nothing was changed" in refusal.stderr)
    cluster.start("c")


def one_node_is_lost(cluster: Cluster, book: Runbook) -> None:
    cluster.lose("c")
    cluster.add("d")
    dmcheck("node", "wait", "d")
    book.run("node remove", OLD="c")
    expect("the list ends as the runbook says", lambda: book.run("node list").endswith("\n" + book.quote("balanced") + "\n"), 60)
    cluster.add("c")
    cluster.settle("abcd")
    book.run("node remove", OLD="d")
    cluster.lose("db")
    # The used token is still among the node's options.
    cluster.start("b", "--join-token-file", "join.token")


def majority_is_lost(cluster: Cluster, book: Runbook) -> None:
    def recover() -> str:
        expect("the survivor's position is shown", lambda: "a:voter@" in book.run("shard list"))
        cluster.stop("a")
        advice = book.run("shard recover", DIR=folder("a"))
        cluster.start("a")
        return advice

    cluster.lose("bc")
    cluster.start("bc")
    expect("node list names the recovery", lambda: "shard recover" in dmcheck("node", "list").stdout, 60)
    expect("so do the waiting nodes", lambda: all("shard recover" in log(host) for host in "bc"), 60)
    expect("the advice removes no replacement", lambda: "node remove" not in recover())
    cluster.settle()
    cluster.work()
    # This time the machines do not return by themselves.
    cluster.lose("bc")
    recover()
    expect("the survivor serves", lambda: "serving" in log("a"), 60)
    for host in "bc":
        book.run("node remove", OLD=host)
    cluster.add("b")
    cluster.settle("ab")
    cluster.add("c")


def after_recovery(cluster: Cluster, book: Runbook) -> None:
    expect("the datasets are listed", lambda: all(name in book.run("dataset list") for name in cluster.people.datasets))
    book.run("dataset recheck", NAME="list0")
    book.run("client list")
    cluster.work()


def move_makes_no_progress(cluster: Cluster, book: Runbook) -> None:
    """It runs after a recovery, which shortens the logs. So a new replica needs a snapshot."""
    for host in "ab":
        run("mount", "-t", "tmpfs", "-o", "size=4k", "none", f"{folder(host)}/transfers")
    cluster.lose("c")
    cluster.start("c")
    expect("a leader's log has the cause", lambda: book.quote("be taken") in log("a") + log("b"), 120)
    expect("shard list names the node", lambda: "to c: copying" in book.run("shard list"), 30)
    for host in "ab":
        run("umount", "--lazy", f"{folder(host)}/transfers")


def scheduled_backup(host: str) -> subprocess.CompletedProcess:
    line = re.search(r"^ExecStart=\S+ (.*)", (ROOT / "cluster/dmcheck-backup.service").read_text(), re.M)[1]
    clean = ["env", "-u", "DMCHECK_URL", "-u", "DMCHECK_CA", "-u", "DMCHECK_TOKEN_FILE"]
    return run(*on(host), *clean, PROGRAM, *line.replace("/var/lib/dmcheck", folder(host)).split(), check=False)


def all_disks_are_lost(cluster: Cluster, book: Runbook) -> None:
    dmcheck("backup", "--out", "last.backup")
    book.run("--check", FILE="last.backup")
    cluster.lose("abc")
    book.run("dmcheck restore F", FILE="last.backup", DIR=folder("b"))
    cluster.start("bac")
    cluster.settle()
    expect("the scheduled backup works", lambda: scheduled_backup("b").returncode == 0)
    expect("the answers are back", cluster.people.are_answered)
    cluster.work(book.run("invite create"))


def nodes_do_not_find_each_other(cluster: Cluster, book: Runbook) -> None:
    for host in "ab":
        firewall(host, "iif eth0 ip saddr != 10.77.0.1", "iif eth0 ip6 saddr fd77::11-fd77::14")
    expect("a minority is named", lambda: "in a minority" in book.run("node list"), 60)
    firewall("a")
    firewall("b", "meta l4proto udp")
    expect("blocked UDP is named", lambda: "b gets no UDP" in book.run("node list"), 90)
    firewall("b")
    # All peer addresses change, twice. The hosts in --join get the port of --peer.
    for port in (7581, 7481):
        cluster.stop("abc")
        cluster.start("abc", peer_port=port)
        expect("the nodes find their new addresses", lambda: members() and book.run("node list").count(f":{port} ") == 3, 90)


def backups_do_not_happen(cluster: Cluster, book: Runbook) -> None:
    dmcheck("operator", "create", "former", "--out", f"{folder('c')}/operator.token")
    dmcheck("operator", "revoke", "former")
    expect("a revoked token fails the backup", lambda: scheduled_backup("c").returncode == 1, 30)
    run("env", "-u", "DMCHECK_URL", "-u", "DMCHECK_TOKEN_FILE", "sh", "-c", book.quote("operator create", DIR=folder("c")))
    expect("the new one works", lambda: scheduled_backup("c").returncode == 0)


def disk_is_full(cluster: Cluster, _: Runbook) -> None:
    def has_exited() -> bool:
        names = "screenName\n" + "".join(f"u{os.urandom(6).hex()}\n" for _ in range(500))
        added = dmcheck("users", "add", "-", input=names, check=False)
        # If the node that exits leads a shard, the import is cut off, and must say so.
        if added.returncode and "adds nobody twice" not in added.stderr:
            fail(f"an import failed in another way: {added.stderr}")
        return cluster.processes["c"].poll() == 1

    run("cp", "--sparse=never", "/dev/zero", "c-disk/filler", check=False)
    expect("the node exits", has_exited, 120)
    os.remove("c-disk/filler")
    cluster.start("c")


def node_is_slow(cluster: Cluster, book: Runbook) -> None:
    """A stopped process stands for a node whose disk does not recover."""
    cluster.processes["c"].send_signal(signal.SIGSTOP)
    expect("the node is named", lambda: re.search("c is (suspect|dead)", book.run("node list")), 60)
    cluster.lose("c")
    cluster.start("c")


def clock_is_wrong(cluster: Cluster, book: Runbook) -> None:
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    Path("offset").write_text("+5\n")
    cluster.stop("c")
    faked = ["DONT_FAKE_MONOTONIC=1", "FAKETIME_TIMESTAMP_FILE=offset", "FAKETIME_CACHE_DURATION=1", f"LD_PRELOAD={library}"]
    # Swift finds no arguments if libfaketime adds its variable in the same process, so a shell comes first. That leaks shared memory.
    run("mount", "-t", "tmpfs", "none", "/dev/shm")
    cluster.start("c", wrapper=["env", "FAKETIME_DONT_FAKE_MONOTONIC=1", *faked, "bash", "-c", 'exec "$@"', "-"])
    expect("the offset is shown", lambda: "c's clock is" in book.run("node list"), 90)
    Path("offset").write_text("+0\n")
    expect("it ends without a restart", lambda: "clock is" not in book.run("node list"), 120)
    cluster.stop("c")
    cluster.start("c")


def nobody_gets_work(cluster: Cluster, book: Runbook) -> None:
    client = json.loads(Path("volunteer.json").read_text())["id"]
    dmcheck("client", "quarantine", client, "--reason", "a test")
    cluster.people.add(20)
    expect("the dataset says that it waits", lambda: "wait" in book.run("dataset show", NAME=list(cluster.people.datasets)[-1]), 30)
    expect("the work is counted", lambda: "pending" in book.run("counts").lower())
    expect("the client is listed", lambda: client in book.run("client list"))
    expect("its record says why", lambda: "a test" in book.run("client show", ID=client))
    dmcheck("service", "pause", "dmcheck-bluesky")
    expect("a paused service is named", lambda: "paused" in book.run("stats"), 30)
    dmcheck("service", "resume", "dmcheck-bluesky")
    book.run("client reinstate", ID=client)
    expect("every shard has a leader", lambda: "no leader" not in book.run("node list"))
    cluster.work()


def certificate_has_expired(cluster: Cluster, book: Runbook) -> None:
    """It runs last, because it leaves the clocks of all programs eleven years ahead."""
    def travel(days: int) -> None:
        cluster.stop("abc")
        variables = run(*shifted_clock(days * DAY), "printenv", "SHIFTED_CLOCK_SECONDS", "LD_PRELOAD").stdout.splitlines()
        os.environ.update(SHIFTED_CLOCK_SECONDS=variables[0], LD_PRELOAD=variables[1])

    travel(100)
    cluster.start("abc")
    cluster.settle()
    travel(4000)
    cluster.start("a", *book.quote("--insecure-http").split())
    cluster.start("bc")
    expect("the node says that the authority has expired", lambda: "authority has expired" in log("a") and "serving" in log("a"), 60)
    run(*on("a"), "sh", "-c", book.quote("dmcheck backup", FILE="expired.backup"))
    cluster.lose("abc")
    Runbook("All disks are lost").run("dmcheck restore F", FILE="expired.backup", DIR=folder("a"))
    cluster.start("abc")


TESTS: dict[str, Callable[[Cluster, Runbook], None]] = {
    "Runbooks": first_look,
    "A node does not start": node_does_not_start,
    "A file is damaged": file_is_damaged,
    "One node is lost": one_node_is_lost,
    "A majority is lost": majority_is_lost,
    "After a recovery": after_recovery,
    "A replica makes no progress": move_makes_no_progress,
    "All disks are lost": all_disks_are_lost,
    "Nodes do not find each other": nodes_do_not_find_each_other,
    "Backups do not happen": backups_do_not_happen,
    "A disk is full": disk_is_full,
    "A node is slow or fails calls": node_is_slow,
    "A clock is wrong": clock_is_wrong,
    "Nobody gets work": nobody_gets_work,
    "A certificate has expired": certificate_has_expired,
}


def runbooks(*titles: str) -> None:
    """Follows these sections, or all. After each, the three nodes must serve every answer."""
    expect("every section has a test", lambda: set(sections("Runbooks.md")) == {*TESTS, "On Kubernetes"})
    cluster = Cluster()
    for title in titles or TESTS:
        book = Runbook(title)
        TESTS[title](cluster, book)
        cluster.settle()
        expect("no answer is lost", cluster.people.are_answered, 30)
        book.expect_followed()

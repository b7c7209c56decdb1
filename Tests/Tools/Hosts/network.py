"""Hosts in network namespaces, and an operator's desk with a bridge to them. Scripts/dev/test-hosts gives it namespaces of its own."""

import csv
import json
import os
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = os.environ["DMCHECK_BIN"]
for variable in [name for name in os.environ if name.startswith(("DMCHECK_", "AWS_")) or name.lower().endswith("_proxy")]:
    del os.environ[variable]
STAND_IN = "http://127.0.0.1:25900"
os.environ.update(DMCHECK_BIN=PROGRAM, DMCHECK_BLUESKY_URL=STAND_IN, DMCHECK_X_URL=STAND_IN, XDG_STATE_HOME=os.getcwd())
os.environ.update(XDG_DATA_HOME=os.path.abspath("share"))
# The manual's commands call the program by its name.
os.mkdir("bin")
os.symlink(PROGRAM, "bin/dmcheck")
os.environ["PATH"] = f"{os.getcwd()}/bin:{os.environ['PATH']}"


def run(*command, check=True, **more):
    done = subprocess.run(list(map(str, command)), text=True, capture_output=True, timeout=400, check=False, **more)
    if check and done.returncode:
        fail(f"{command} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done


def start(log, *command, **more):
    with open(f"{log}.log", "a", encoding="utf-8") as file:
        return subprocess.Popen(list(map(str, command)), stdout=file, stderr=file, stdin=subprocess.DEVNULL, **more)


def log(name):
    return Path(f"{name}.log").read_text(encoding="utf-8")


def fail(reason):
    for file in sorted(Path().glob("*.log")):
        print(f"-- {file}", *(line[:200] for line in file.read_text(encoding="utf-8").splitlines()[-6:]), sep="\n")
    sys.exit(f"FAILED: {reason}")


def expect(what, holds, seconds=0):
    end = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > end:
            fail(what)
        time.sleep(0.5)
    print(f"ok: {what}", flush=True)


def connect(hosts):
    """Makes a namespace for each host. Their names resolve only after `publish`."""
    run("sh", "-ec", """
        ip link set lo up; mkdir -p /run/netns; mount -t tmpfs none /run/netns
        ip link add switch type bridge; ip address add 10.77.0.1/24 dev switch; ip link set switch up
        echo "127.0.0.1 localhost $(hostname)" >hosts; mount --bind hosts /etc/hosts""")
    addresses = {host: f"10.77.0.{number}" for number, host in enumerate(hosts, 11)}
    for host, address in addresses.items():
        run("sh", "-ec", f"""
            ip netns add {host}; ip link add to-{address[-2:]} type veth peer name eth0 netns {host}
            ip link set to-{address[-2:]} master switch up; ip -n {host} address add {address}/24 dev eth0
            ip -n {host} link set eth0 up; ip -n {host} link set lo up""")
    return addresses


def add_ipv6(hosts: list[str]) -> dict[str, str]:
    """Gives connected hosts and the desk an IPv6 address too."""
    run("ip", "address", "add", "fd77::1/64", "dev", "switch", "nodad")
    addresses = {host: f"fd77::{number}" for number, host in enumerate(hosts, 11)}
    for host, address in addresses.items():
        run("ip", "-n", host, "address", "add", f"{address}/64", "dev", "eth0", "nodad")
    return addresses


def publish(address, name):
    with open("hosts", "a", encoding="utf-8") as file:
        print(address, name, file=file)


def firewall(host, *rules):
    """Drops what arrives at the host and matches one of the rules."""
    drops = "".join(f"{rule} drop; " for rule in rules)
    table = f"table inet f {{ chain c {{ type filter hook input priority 0; {drops}}}; }}" if rules else ""
    run("ip", "netns", "exec", host, "nft", "-f", "-", input=f"flush ruleset\n{table}\n")


def dmcheck(*arguments, **more):
    return run(PROGRAM, *arguments, **more)


def make_secrets() -> None:
    os.mkdir("secrets")
    dmcheck("cluster-secret", "create", "--out", "secrets/cluster.secret", "--operator-token-out", "secrets/operator.token")


def use(names, token):
    """A volunteer inherits this access, and so is vouched for. It must be, because the nodes do not reach the stand-in."""
    urls = ",".join(f"https://{name}:7480" for name in names)
    os.environ.update(DMCHECK_URL=urls, DMCHECK_CA=os.path.abspath("ca.pem"), DMCHECK_TOKEN_FILE=os.path.abspath(token))


def members():
    """The members' ids by their names; empty unless the cluster is healthy and balanced."""
    view = json.loads(dmcheck("node", "list", "--json", check=False).stdout or "{}")
    is_settled = view.get("healthy") and view["balanced"] and not view["underReplicated"]
    return {member["name"]: member["id"] for member in view["members"]} if is_settled else {}


class People:
    """A stand-in for Bluesky, on which every third account accepts messages."""

    def __init__(self, count):
        self.count = count
        accounts = [
            {"handle": f"p{n}.example", "did": f"did:plc:p{n}", "setting": "none" if n % 3 else "all", "follows": []}
            for n in range(count)
        ]
        Path("accounts.json").write_text(json.dumps(accounts), encoding="utf-8")
        start("stand-in", "python3", ROOT / "Tests/Tools/StandIns/bluesky.py", "accounts.json", 25900)
        self.datasets = {}

    def add(self, size):
        first = sum(map(len, self.datasets.values()))
        name, numbers = f"list{first}", range(first, min(first + size, self.count))
        if numbers:
            dmcheck("dataset", "add", "-", "--name", name, input="handle\n" + "".join(f"p{n}.example\n" for n in numbers))
            self.datasets[name] = numbers

    def are_answered(self, *options):
        def verdicts(name):
            table = dmcheck("dataset", "export", name, *options, check=False).stdout
            return [row["verdict"] for row in csv.DictReader(table.splitlines())]

        return all(verdicts(name) == ["non_dm" if n % 3 else "dm" for n in ns] for name, ns in self.datasets.items())

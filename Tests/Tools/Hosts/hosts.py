"""The parts of Scripts/dev/test-hosts: hosts.py ssh|kubernetes|compose"""

import json
import os
import re
import shutil
import sys
import threading
from pathlib import Path

from network import PROGRAM, ROOT, People, connect, dmcheck, expect, firewall, log, members, publish, run, start, use


def ssh():
    """The founder a and the host b have a stand-in for systemd and a user with sudo. The host c has neither."""
    addresses = connect("abc")
    run("ssh-keygen", "-q", "-N", "", "-t", "ed25519", "-f", "key")
    Path("config").write_text(f"IdentityFile {Path.cwd()}/key\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel error\n")
    logins = {"a": "ann@a.example", "b": "ann@b.example", "c": "root@c.example"}
    for host, address in addresses.items():
        publish(address, f"{host}.example")
        run("cp", "-a", ROOT / ".build/host-system", host)
        shutil.copy("key.pub", f"{host}/etc/ssh/keys")
        if host != "c":
            shutil.copy(ROOT / "Tests/Tools/Hosts/systemctl", f"{host}/usr/local/bin")
        run("sh", "-ec", f"""
            touch {host}/etc/hosts; mount --bind hosts {host}/etc/hosts; mount -t proc none {host}/proc; mkdir -p {host}/run/sshd
            chroot {host} useradd -m -p '*' ann; echo 'ann ALL=(ALL) NOPASSWD: ALL' >{host}/etc/sudoers.d/ann""")
        start(host, "ip", "netns", "exec", host, "chroot", host, "/usr/sbin/sshd", "-De", "-oAuthorizedKeysFile=/etc/ssh/keys")

    def on(host, command, **more):
        return run("ssh", "-F", "config", logins[host], command, **more)

    def script(name, host, *options, **more):
        return run(ROOT / "Scripts" / name, "--host", logins[host], "--ssh-config", "config", *options, **more)

    expect("the hosts answer", lambda: all(on(host, "true", check=False).returncode == 0 for host in logins), 20)
    shutil.copy("../dmcheck.deb", "a")
    on("a", "sudo apt-get install -qy /dmcheck.deb")
    settings = {"data": "/var/lib/dmcheck", "name": "a", "http": "0.0.0.0:7480", "peer": "0.0.0.0:7481", "advertise": "a.example"}
    Path("a/etc/dmcheck/node.json").write_text(json.dumps({**settings, "shards": 4}))
    on("a", "sudo systemctl enable --now dmcheck")
    making = "sudo dmcheck operator create ann --data /var/lib/dmcheck"
    expect("a founds a cluster", lambda: Path("a/var/lib/dmcheck/dmcheck.sock").exists(), 30)
    Path("token").write_text(on("a", making).stdout)
    os.chmod("token", 0o600)
    shutil.copy("a/var/lib/dmcheck/certs/ca.pem", "ca.pem")
    use([f"{host}.example" for host in logins], "token")

    people, is_over = People(6000), threading.Event()
    link = dmcheck("invite", "create").stdout.strip()
    start("volunteer", PROGRAM, "work", link, "--profile", "early.json")

    def load():
        while not is_over.wait(3):
            people.add(100)

    loader = threading.Thread(target=load, daemon=True)
    loader.start()
    expect("without the package it says so", lambda: "give --package" in script("add-node", "b", check=False).stderr)
    refusal = script("add-node", "b", "--package", "../dmcheck.deb", "--advertise", "127.0.0.1", "b", check=False)
    expect("a node that advertises loopback is refused", lambda: refusal.returncode == 1 and list(members()) == ["a"])
    expect("with the reason", lambda: "advertises 127.0.0.1" in Path("b/var/log/dmcheck.log").read_text())
    script("add-node", "b", "--zone", "b")
    script("add-node", "c", "--package", "../dmcheck.deb")
    three = members()
    expect("b and c are members", lambda: sorted(three) == ["a", "b", "c"])
    script("add-node", "c", "--package", "../dmcheck.deb")
    expect("adding again changes nothing", lambda: members() == three)
    expect("no token is left", lambda: not list(Path().glob("?/etc/dmcheck/join.token")))

    starts = Path("b/var/log/dmcheck.log").read_text().count("starting")
    dmcheck("node", "remove", "b", "--wait")
    expect("a removed node ends", lambda: on("b", "sudo flock -n /run/supervised true", check=False).returncode == 0, 20)
    expect("and is not started again", lambda: Path("b/var/log/dmcheck.log").read_text().count("starting") == starts)
    script("add-node", "b")
    expect("its host returns as a new node", lambda: members().get("b") not in (None, three["b"]))
    is_over.set()
    loader.join()
    expect(f"{100 * len(people.datasets)} answers are true", people.are_answered, 120)

    on("a", "sudo systemctl start dmcheck-backup")
    Path("s3/bucket").mkdir(parents=True)
    start("s3", "rclone", "serve", "s3", "s3", "--addr", "127.0.0.1:9000", "--auth-key", "key,secret")
    remote = {"TYPE": "s3", "PROVIDER": "Rclone", "ENDPOINT": "http://127.0.0.1:9000", "ACCESS_KEY_ID": "key", "SECRET_ACCESS_KEY": "secret"}
    os.environ.update({f"RCLONE_CONFIG_S3_{key}": value for key, value in remote.items()})
    line = re.search(r"rclone copy [^`\n]*", (ROOT / "Sources/dmcheck/Manual/Operating.md").read_text())[0]
    line = line.replace("/var/lib", "a/var/lib").replace("BUCKET", "bucket")
    expect("the manual's line copies the backup to S3", lambda: run("sh", "-c", line, check=False).returncode == 0, 20)
    dmcheck("restore", *Path("s3/bucket").glob("*.backup"), "--data", "restored")
    restored = start("restored", PROGRAM, "start", "--data", "restored")
    access = ["--url", "https://127.0.0.1:7480", "--ca", "restored/certs/ca.pem", "--token-file", "restored/operator.token"]
    expect("the unit's backup, restored from S3, has them", lambda: people.are_answered(*access), 60)
    restored.kill()

    for _ in range(2):
        script("remove-node", "a")
    expect("the founder is removed and stopped", lambda: sorted(members()) == ["b", "c"] and not Path("a/run/enabled").exists(), 60)
    people.add(100)
    expect("the volunteer, whose link names only the founder, goes on", people.are_answered, 120)
    script("add-node", "a")
    firewall("c", "iif eth0")
    expect("a wrong name is refused", lambda: "is c, not b" in script("remove-node", "c", "b", check=False).stderr)
    for _ in range(2):
        script("remove-node", "c")
    expect("a dead host is removed", lambda: sorted(members()) == ["a", "b"], 60)


class Container:
    """A container's command line in a host's namespace, with folders in place of its mounts."""

    def __init__(self, host, arguments, environment, mounts):
        image = re.search(r"^ENV (.*)", (ROOT / "cluster/package/Containerfile").read_text(), re.MULTILINE)[1]
        environment = {**dict(pair.split("=") for pair in image.split() if pair.startswith("DMCHECK")), **environment}

        def place(text):
            text = re.sub(r"\$\((\w+)\)", lambda found: environment[found[1]], text)
            for path, folder in mounts.items():
                os.makedirs(folder, exist_ok=True)
                text = re.sub(rf"(^|=){path}(?=/|$)", rf"\1{folder}", text)
            return text

        self.host, self.arguments = host, list(map(place, arguments))
        self.environment = {name: value for name, value in os.environ.items() if not re.match("DMCHECK_(URL|CA|TOKEN)", name)}
        self.environment.update({name: place(value) for name, value in environment.items()})

    def start(self):
        return start(self.host, "ip", "netns", "exec", self.host, PROGRAM, *self.arguments, env=self.environment)

    def run(self, *arguments, **more):
        return run("ip", "netns", "exec", self.host, PROGRAM, *(arguments or self.arguments), env=self.environment, **more)


def make_secrets():
    os.mkdir("secrets")
    dmcheck("cluster-secret", "create", "--out", "secrets/cluster.secret", "--operator-token-out", "secrets/operator.token")


def dry_run():
    """The manifest's objects by kind and name, as the API server would store them."""
    run("openssl", "genrsa", "-out", "accounts.key")
    Path("tokens.csv").write_text("secret,admin,admin,system:masters\n")
    servers = [
        start("etcd", "etcd", "--data-dir", "etcd"),
        start(
            "api", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--cert-dir=api",
            "--advertise-address=10.77.0.1", "--token-auth-file=tokens.csv", "--service-account-issuer=test",
            "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
            "--service-cluster-ip-range=10.78.0.0/24",
        ),
    ]
    kubectl = ["kubectl", "--server=https://127.0.0.1:6443", "--token=secret", "--insecure-skip-tls-verify", "--cache-dir=cache"]
    strict = [*kubectl, "label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted"]
    expect("the API server runs", lambda: run(*strict, check=False).returncode == 0, 120)
    options = ["--dry-run=server", "--validate=strict", "--warnings-as-errors", "-o=json"]
    items = json.loads(run(*kubectl, "apply", *options, "-f", ROOT / "cluster/kubernetes.yml").stdout)["items"]
    expect("it takes all objects, under the restricted policy for pods", lambda: len(items) == 7)
    for server in servers:
        server.kill()
    return {(item["kind"], item["metadata"]["name"]): item for item in items}


def kubernetes():
    pods = [f"dmcheck-{number}" for number in range(3)]
    addresses = connect([*pods, "job"])
    objects = dry_run()
    make_secrets()

    def container(host, described):
        folders = {mount["mountPath"]: f"{host}-{mount['name']}" for mount in described["volumeMounts"]}
        variables = {**objects["ConfigMap", "dmcheck"]["data"], **{entry["name"]: host for entry in described.get("env", [])}}
        return Container(host, described["args"], variables, {**folders, "/etc/dmcheck": "secrets"})

    stateful = objects["StatefulSet", "dmcheck"]["spec"]
    described = stateful["template"]["spec"]["containers"][0]
    nodes = {pod: container(pod, described) for pod in pods}
    names = [f"{pod}.{stateful['serviceName']}" for pod in pods]
    processes = {pod: nodes[pod].start() for pod in reversed(pods)}
    expect("nodes say which names do not resolve", lambda: f"{names[2]}:7481: there is no host" in log(pods[0]), 40)
    for pod, name in zip(pods, names):
        publish(addresses[pod], name)
    authority = ["cluster-secret", "authority", "--out", "ca.pem"]
    expect("they found a cluster", lambda: nodes[pods[1]].run(*authority, check=False).returncode == 0, 60)
    use(names, "secrets/operator.token")
    expect("of three", lambda: sorted(members()) == pods, 90)
    expect("a command in a pod needs no options", lambda: "healthy" in nodes[pods[2]].run("node", "list").stdout)
    for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
        run("curl", "-fsk", f"https://{addresses[pods[1]]}:7480{described[probe]['httpGet']['path']}")

    people = People(400)
    link = dmcheck("invite", "create").stdout.strip()
    start("volunteer", PROGRAM, "work", link, "--profile", "early.json")
    people.add(100)
    firewall(pods[0], "iif eth0 ip saddr != 10.77.0.1")
    alone = ["node", "list", "--url", f"https://{names[0]}:7480"]
    expect("a node that is cut off says so", lambda: "in a minority" in dmcheck(*alone).stdout, 30)
    expect("node list asks another", lambda: dmcheck("node", "list").stdout.splitlines()[-1].startswith("healthy"), 30)
    people.add(100)
    expect("and so does dataset add", people.are_answered, 150)
    firewall(pods[0])
    firewall(pods[1], "meta l4proto udp")
    expect("blocked UDP is named", lambda: f"{pods[1]} gets no UDP" in dmcheck("node", "list").stdout, 60)
    firewall(pods[1])
    expect("until it is open", lambda: "UDP" not in dmcheck("node", "list").stdout and members(), 90)

    for pod in pods:
        before = members()
        processes[pod].kill()
        processes[pod].wait()
        shutil.rmtree(f"{pod}-data/node")
        processes[pod] = nodes[pod].start()
        expect(f"{pod} returns with an empty disk", lambda: members().get(pod) not in (None, before[pod]) and len(members()) == 3, 120)
    people.add(100)
    expect("no answer is lost, and the volunteer goes on", people.are_answered, 150)

    job = objects["CronJob", "dmcheck-backup"]["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    for _ in range(8):
        for step in job["initContainers"] + job["containers"]:
            container("job", step).run()
    expect("the CronJob keeps seven backups", lambda: len(os.listdir("job-backups")) == 7)

    dmcheck("node", "remove", pods[2], "--compromised", "--wait", "--timeout", "2m")
    expect("the removed node ends with 0", lambda: processes[pods[2]].poll() == 0, 20)
    newcomer = container("job", described).run(check=False)
    expect("--compromised ends the secret", lambda: newcomer.returncode == 1 and "secret ended" in newcomer.stderr)
    late = dmcheck("work", link, "--profile", "late.json", check=False)
    expect("and the invite links", lambda: late.returncode == 1 and "out of date" in late.stderr)


def compose():
    services = json.loads(run("docker-compose", "-f", ROOT / "cluster/compose-three.yml", "config", "--format=json").stdout)["services"]
    make_secrets()
    nodes = []
    for host, address in connect(services).items():
        publish(address, host)
        mounts = {"/data": f"{host}-data", "/run/secrets": "secrets"}
        nodes.append(Container(host, services[host]["command"], services[host]["environment"], mounts))
        nodes[-1].start()

    def is_formed():
        table = nodes[0].run("node", "list", check=False).stdout
        return table.count(" active ") == 3 and table.endswith("healthy, balanced\n")

    expect("the compose file's nodes form a cluster", is_formed, 90)


{"ssh": ssh, "kubernetes": kubernetes, "compose": compose}[sys.argv[1]]()

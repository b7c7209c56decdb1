"""The files for Kubernetes and Compose. Their command lines run without a container engine."""

import json
import os
import re
import shutil
import subprocess
from collections import Counter
from pathlib import Path

from network import PROGRAM, ROOT, People, connect, dmcheck, expect, firewall, log, make_secrets, members, publish, run, start, use
from runbooks import Runbook

ZONE_LABEL = "topology.kubernetes.io/zone"
# The shortest value of a label, a usual one, and the longest with every kind of character.
ZONES = ["0", "eu-central-1a", "us_West.1-".ljust(63, "x")]
PLACEMENTS = 30


class Container:
    """A container's command line in a host's namespace, with folders in place of its mounts."""

    def __init__(self, host, arguments, environment, mounts):
        image = re.search(r"^ENV (.*)", (ROOT / "cluster/Containerfile").read_text(), re.MULTILINE)[1]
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


def kubectl(*arguments: object, **more: object) -> subprocess.CompletedProcess:
    return run("kubectl", *arguments, **more)


def listed(kind: str) -> dict[str, dict]:
    return {item["metadata"]["name"]: item for item in json.loads(kubectl("get", kind, "-o=json").stdout)["items"]}


def start_api_server() -> list[subprocess.Popen]:
    run("openssl", "genrsa", "-out", "accounts.key")
    Path("tokens.csv").write_text("secret,admin,admin,system:masters\n")
    version = tuple(map(int, re.findall(r"\d+", run("kube-apiserver", "--version").stdout)))
    zone_labels = ["--feature-gates=PodTopologyLabelsAdmission=true"] if version < (1, 35) else []
    servers = [
        start("etcd", "etcd", "--data-dir", "etcd"),
        start(
            "api", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--cert-dir=api",
            "--advertise-address=10.77.0.1", "--token-auth-file=tokens.csv", "--service-account-issuer=test",
            "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
            "--service-cluster-ip-range=10.78.0.0/24", *zone_labels,
        ),
    ]
    Path("kubeconfig").write_text(json.dumps({
        "clusters": [{"name": "test", "cluster": {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}}],
        "users": [{"name": "test", "user": {"token": "secret"}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }))
    os.environ.update(KUBECONFIG=os.path.abspath("kubeconfig"), KUBECACHEDIR=os.path.abspath("cache"))
    strict = ["label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted"]
    expect("the API server runs", lambda: kubectl(*strict, check=False).returncode == 0, 120)
    kubectl("create", "serviceaccount", "default")
    return servers


def start_controller(program: str, *options: str) -> subprocess.Popen:
    return start(program, program, "--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0", *options)


def create(items: list[dict]) -> None:
    kubectl("create", "-f", "-", input="".join(json.dumps({"apiVersion": "v1", **item}) for item in items))


def machine(name: str, zone: str | None) -> dict:
    labels = {"kubernetes.io/hostname": name, **({ZONE_LABEL: zone} if zone else {})}
    # With this much room, the pods of one placement do not influence the next.
    room = {"cpu": "10000", "memory": "100Ti", "pods": "1000"}
    return {"kind": "Node", "metadata": {"name": name, "labels": labels}, "status": {"allocatable": room}}


class Scheduler:
    """Lets the real scheduler place the template's pods many times, because it chooses at random among equal machines."""

    def __init__(self, template: dict) -> None:
        self.metadata = template["metadata"]
        self.spec = {**template["spec"], "volumes": [*template["spec"]["volumes"], {"name": "data", "emptyDir": {}}]}
        # A constraint counts only the pods of its own namespace.
        self.namespaces = [f"placement-{number}" for number in range(PLACEMENTS)]
        create([{"kind": "Namespace", "metadata": {"name": name}} for name in self.namespaces])
        create([{"kind": "ServiceAccount", "metadata": {"name": "default", "namespace": name}} for name in self.namespaces])

    def place(self, count: int, workers: dict[str, str | None]) -> list[list[dict]]:
        """Returns the pods of each placement. `workers` has each machine's zone; a tainted control plane is added."""
        create([machine(name, zone) for name, zone in {"control": None, **workers}.items()])
        kubectl("taint", "node", "--all", "node.kubernetes.io/not-ready-")
        kubectl("taint", "node", "control", "node-role.kubernetes.io/control-plane:NoSchedule")
        create([
            {"kind": "Pod", "metadata": {**self.metadata, "name": f"dmcheck-{number}", "namespace": namespace}, "spec": self.spec}
            for namespace in self.namespaces
            for number in range(count)
        ])

        scheduler = start_controller("kube-scheduler")
        waiting = ["get", "pods", "--all-namespaces", "--field-selector=spec.nodeName=", "-o=name"]
        expect(f"{count} pods are placed on {len(workers)} machines, {PLACEMENTS} times", lambda: not kubectl(*waiting).stdout, 120)
        scheduler.kill()
        scheduler.wait()

        pods = json.loads(kubectl("get", "pods", "--all-namespaces", "-o=json").stdout)["items"]
        kubectl("delete", "pods,nodes", "--all", "--all-namespaces", "--force", "--wait=false")
        return [[pod for pod in pods if pod["metadata"]["namespace"] == namespace] for namespace in self.namespaces]

    def expect_spread(self, what: str, zones: list[str | None], per_zone: list[int], per_machine: list[int]) -> list[dict]:
        """`zones` has an entry for each machine. The wanted numbers of pods ascend. Returns the pods of one placement."""
        workers = {f"w{number}": zone for number, zone in enumerate(zones)}
        placements = self.place(sum(per_zone), workers)

        def is_spread(pods: list[dict]) -> bool:
            machines = [pod["spec"]["nodeName"] for pod in pods]
            by_zone, by_machine = Counter(map(workers.get, machines)), Counter(machines)
            return sorted(by_zone.values()) == per_zone and sorted(by_machine.values()) == per_machine

        def knows_zone(pod: dict) -> bool:
            variables = pod_variables(pod["metadata"], pod["spec"]["containers"][0])
            return variables.get("DMCHECK_ZONE") == (workers[pod["spec"]["nodeName"]] or "")

        spread = sum(map(is_spread, placements))
        expect(f"{what}: {spread} of {PLACEMENTS} placements", lambda: spread == PLACEMENTS)
        expect("DMCHECK_ZONE follows the machine's label", lambda: all(knows_zone(pod) for pods in placements for pod in pods))
        return placements[0]


def place_pods(template: dict) -> tuple[list[dict], list[dict]]:
    """Returns three pods on machines without zones, and three in different zones."""
    scheduler = Scheduler(template)
    with_zones = scheduler.expect_spread("three zones get one pod each", ZONES * 2, per_zone=[1, 1, 1], per_machine=[1, 1, 1])
    scheduler.expect_spread("two zones both get a pod", ZONES[:2] * 3, per_zone=[1, 2], per_machine=[1, 1, 1])
    scheduler.expect_spread("one zone gets all pods", ZONES[:1] * 3, per_zone=[3], per_machine=[1, 1, 1])
    scheduler.expect_spread("a machine without a zone is used too", [*ZONES[:2], None], per_zone=[1, 1, 1], per_machine=[1, 1, 1])
    without_zones = scheduler.expect_spread("without zones, no two pods share a machine", [None] * 6, per_zone=[3], per_machine=[1, 1, 1])
    scheduler.expect_spread("five pods share three machines", [None] * 3, per_zone=[5], per_machine=[1, 2, 2])
    return without_zones, with_zones


def dry_run() -> dict[tuple[str, str], dict]:
    """The manifest's objects by kind and name, as the API server would store them."""
    options = ["--dry-run=server", "--validate=strict", "--warnings-as-errors", "-o=json"]
    items = json.loads(kubectl("apply", *options, "-f", ROOT / "cluster/kubernetes.yml").stdout)["items"]
    expect("it takes all objects, under the restricted policy for pods", lambda: len(items) == 7)
    return {(item["kind"], item["metadata"]["name"]): item for item in items}


def pod_variables(metadata: dict, described: dict) -> dict[str, str]:
    """Fills a container's variables from its pod, as the kubelet does: a missing label gives an empty value."""

    def value(path: str) -> str:
        if label := re.fullmatch(r"metadata\.labels\['(.*)'\]", path):
            return metadata.get("labels", {}).get(label[1], "")
        return metadata[path.removeprefix("metadata.")]

    return {entry["name"]: value(entry["valueFrom"]["fieldRef"]["fieldPath"]) for entry in described.get("env", [])}


def pod_container(metadata: dict, described: dict, settings: dict[str, str]) -> Container:
    host = metadata["name"]
    folders = {mount["mountPath"]: f"{host}-{mount['name']}" for mount in described["volumeMounts"]}
    variables = {**settings, **pod_variables(metadata, described)}
    return Container(host, described["args"], variables, {**folders, "/etc/dmcheck": "secrets"})


def run_backup_job(cron_job: dict, settings: dict[str, str]) -> None:
    job = cron_job["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    for step in job["initContainers"] + job["containers"]:
        pod_container({"name": "job"}, step, settings).run()


def kubernetes():
    pods = [f"dmcheck-{number}" for number in range(3)]
    addresses = connect([*pods, "job"])
    servers = start_api_server()
    objects = dry_run()
    stateful = objects["StatefulSet", "dmcheck"]["spec"]
    without_zones, with_zones = place_pods(stateful["template"])
    for server in servers:
        server.kill()

    make_secrets()
    settings = objects["ConfigMap", "dmcheck"]["data"]
    described = stateful["template"]["spec"]["containers"][0]
    nodes = {pod: pod_container(placed["metadata"], described, settings) for pod, placed in zip(pods, without_zones)}
    names = [f"{pod}.{stateful['serviceName']}" for pod in pods]
    processes = {pod: nodes[pod].start() for pod in reversed(pods)}
    # These hosts reach no name server.
    expect("nodes say which names do not resolve", lambda: f"{names[2]}:7481: the name server gives no" in log(pods[0]), 40)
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
    expect("node list asks another", lambda: dmcheck("node", "list").stdout.splitlines()[-1].startswith("degraded"), 30)
    people.add(100)
    expect("and so does dataset add", people.are_answered, 150)
    firewall(pods[0])
    firewall(pods[1], "meta l4proto udp")
    expect("blocked UDP is named", lambda: f"{pods[1]} gets no UDP" in dmcheck("node", "list").stdout, 60)
    firewall(pods[1])
    expect("until it is open", lambda: "UDP" not in dmcheck("node", "list").stdout and members(), 90)

    expect("an empty DMCHECK_ZONE gives no zone", lambda: "zone" not in dmcheck("node", "list").stdout)
    before = members()
    for pod, placed in zip(pods, with_zones):
        processes[pod].terminate()
        processes[pod].wait()
        nodes[pod] = pod_container(placed["metadata"], described, settings)
        processes[pod] = nodes[pod].start()
        zone = placed["metadata"]["labels"][ZONE_LABEL]
        expect(f"{pod} restarts with a zone", lambda: f"zone {zone}" in dmcheck("node", "list").stdout and members() == before, 90)
    survival = "survives the loss of " + " or ".join(f"zone {zone}" for zone in ZONES)
    expect("any zone may fail", lambda: survival in dmcheck("node", "list").stdout.splitlines(), 30)

    for pod in pods:
        before = members()
        processes[pod].kill()
        processes[pod].wait()
        shutil.rmtree(f"{pod}-data/node")
        processes[pod] = nodes[pod].start()
        expect(f"{pod} returns with an empty disk", lambda: members().get(pod) not in (None, before[pod]) and len(members()) == 3, 120)
    people.add(100)
    expect("no answer is lost, and the volunteer goes on", people.are_answered, 150)

    for _ in range(8):
        run_backup_job(objects["CronJob", "dmcheck-backup"], settings)
    expect("the CronJob keeps seven backups", lambda: len(os.listdir("job-backups")) == 7)

    dmcheck("node", "remove", pods[2], "--compromised", "--wait", "--timeout", "2m")
    expect("the removed node ends with 0", lambda: processes[pods[2]].poll() == 0, 20)
    newcomer = pod_container({"name": "job"}, described, settings).run(check=False)
    expect("--compromised ends the secret", lambda: newcomer.returncode == 1 and "secret was revoked" in newcomer.stderr)
    late = dmcheck("work", link, "--profile", "late.json", check=False)
    expect("and the invite links", lambda: late.returncode == 1 and "out of date" in late.stderr)


class Kubelet:
    """Stands in for the kubelet: runs the pods that the real control plane has, with a folder for each volume claim."""

    def __init__(self, pods: list[str]) -> None:
        self.folders: dict[str, str] = {"dmcheck-backups": "job-backups", **{f"data-{pod}": f"{pod}-data" for pod in pods}}
        self.settings: dict[str, str] = listed("configmaps")["dmcheck"]["data"]
        self.processes: dict[str, subprocess.Popen] = {}
        self.rescued: str | None = None

    def sync(self) -> int:
        """Returns the number of nodes that run."""
        pods, claims = listed("pods"), listed("pvc")
        for name in set(self.processes) - set(pods):
            self.processes[name].terminate()
            self.processes.pop(name).wait()
        for claim in set(self.folders) - set(claims):
            shutil.rmtree(self.folders[claim], ignore_errors=True)
        self.rescued = None
        if pod := pods.pop("rescue", None):
            claim = claims[pod["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"]]
            self.rescued = self.folders[claim["metadata"]["name"]]
            os.makedirs(self.rescued, exist_ok=True)
            kubectl("patch", "pod", "rescue", "--subresource=status", "-p", '{"status":{"conditions":[{"type":"Ready","status":"True"}]}}')
        for name in set(pods) - set(self.processes):
            self.processes[name] = pod_container(pods[name]["metadata"], pods[name]["spec"]["containers"][0], self.settings).start()
        return len(self.processes)

    def run(self, line: str) -> str:
        """Runs a command of the runbook. As with kubectl exec, the program gets standard input only with -i."""
        if found := re.fullmatch(r"kubectl exec (-i )?rescue -- (.*)", line):
            return run("sh", "-c", found[2].replace(" /data", " " + self.rescued) + ("" if found[1] else " </dev/null")).stdout
        output = run("sh", "-c", line).stdout
        self.sync()
        return output


def rescue() -> None:
    """Follows the runbook "On Kubernetes" three times: to fetch a backup, to recover, and to restore."""
    pods = [f"dmcheck-{number}" for number in range(3)]
    for pod, address in connect([*pods, "job"]).items():
        publish(address, f"{pod}.dmcheck-peers")
    make_secrets()
    use([f"{pod}.dmcheck-peers" for pod in pods], "secrets/operator.token")
    start_api_server()
    start_controller("kube-controller-manager", "--controllers=statefulset,pvc-protection")
    shutil.copy(ROOT / "cluster/kubernetes-rescue.yml", ".")
    kubectl("apply", "-f", ROOT / "cluster/kubernetes.yml")
    kubelet, book, people = Kubelet(pods), Runbook("On Kubernetes"), People(90)

    def follow(*commands: str, **values: str) -> str:
        return [kubelet.run(book.quote(words, **values)) for words in commands][-1]

    def await_cluster() -> None:
        expect("three pods run", lambda: kubelet.sync() == 3, 60)
        authority = Container("job", ["cluster-secret", "authority", "--out=ca.pem"], kubelet.settings, {"/etc/dmcheck": "secrets"})
        expect("they serve", lambda: authority.run(check=False).returncode == 0 and sorted(members()) == pods, 180)

    def work_and_back_up() -> None:
        expect("the earlier answers are there", people.are_answered, 120)
        people.add(30)
        volunteer = start("volunteer", PROGRAM, "work", dmcheck("invite", "create").stdout.strip())
        expect("a new list is answered too", people.are_answered, 120)
        volunteer.kill()
        run_backup_job(listed("cronjobs")["dmcheck-backup"], kubelet.settings)

    await_cluster()
    work_and_back_up()
    stop, mount, resume = ["--replicas=0", "delete pod -l"], ["sed", "kubectl wait"], ["delete pod rescue", "--replicas=N"]
    file = follow(*mount, "busybox ls", VOLUME="dmcheck-backups").strip()
    follow("busybox cat", "delete pod rescue", FILE=file)

    follow(*stop, *mount, "busybox tar", "shard recover", VOLUME="data-dmcheck-1")
    expect("the copy has the node's files", lambda: "node/node.db" in run("tar", "-tf", "copy.tar").stdout)
    follow("pvc LOST", *resume, LOST="data-dmcheck-0 data-dmcheck-2", N="3")
    await_cluster()
    work_and_back_up()

    # The backup is older than the second list.
    people.datasets.popitem()
    follow(*stop, "--check", "pvc -l", "rescue=volume", *mount, "exec -i", *resume, VOLUME="data-dmcheck-0", FILE=file, N="3")
    await_cluster()
    work_and_back_up()
    book.expect_followed()


def compose() -> None:
    """The nodes run on one machine, and the volunteer on another."""
    os.environ["NODE_ADDRESS"] = connect(["machine"])["machine"]
    services = json.loads(run("docker-compose", "-f", ROOT / "cluster/compose-three.yml", "config", "--format=json").stdout)["services"]
    expect("they use the machine's network", lambda: all(service["network_mode"] == "host" for service in services.values()))
    make_secrets()
    nodes = [
        Container("machine", service["command"], service["environment"], {"/data": f"{name}-data", "/run/secrets": "secrets"})
        for name, service in services.items()
    ]
    processes = [node.start() for node in nodes]

    def is_formed() -> bool:
        table = nodes[0].run("node", "list", check=False).stdout
        return table.count(" active ") == 3 and table.endswith("healthy, balanced\n")

    expect("the compose file's nodes form a cluster", is_formed, 90)
    nodes[2].run("ready")
    link = nodes[2].run("invite", "create").stdout.strip()
    shutil.copy("a-data/node/certs/ca.pem", ".")
    use([os.environ["NODE_ADDRESS"]], "secrets/operator.token")
    people = People(30)
    people.add(30)
    processes[2].terminate()
    processes[2].wait()
    start("volunteer", PROGRAM, "work", link)
    expect("an invite link works outside, even without the node that made it", people.are_answered, 120)

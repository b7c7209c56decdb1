"""The parts of Scripts/dev/test-hosts: hosts.py ssh|kubernetes|rescue|compose|runbooks"""

import json
import os
import re
import shutil
import sys
import threading
from pathlib import Path

from containers import compose, kubernetes, rescue
from network import PROGRAM, ROOT, People, connect, dmcheck, expect, firewall, members, publish, run, start, use
from runbooks import runbooks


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
        start(host, "ip", "netns", "exec", host, "chroot", host, "/usr/sbin/sshd", "-De", "-oAuthorizedKeysFile=/etc/ssh/keys",
              "-oSetEnv=DMCHECK_BLUESKY_URL=http://127.0.0.1:9 DMCHECK_X_URL=http://127.0.0.1:9")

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
    line = re.search(r"rclone copy [^`\n]*", (ROOT / "Sources/Manual/Operating.md").read_text())[0]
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


{"ssh": ssh, "kubernetes": kubernetes, "rescue": rescue, "compose": compose, "runbooks": runbooks}[sys.argv[1]](*sys.argv[2:])

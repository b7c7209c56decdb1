"""A made-up machine for the scripts: a PATH with the basic commands, and with the programs that a test puts there."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from isolation import isolate

# Every test that starts the program imports this module.
isolate()

ROOT = Path(__file__).resolve().parents[3]
BASICS = """bash basename cat chmod cp date dirname env grep head ln ls mkdir mktemp nproc realpath rm sed sleep tail tee timeout
    xargs""".split()


class MachineTest(unittest.TestCase):
    """The scripts run in a copy, so that they neither find nor change the tools of this clone."""

    def setUp(self):
        self.clone = Path(tempfile.mkdtemp(prefix="dmcheck scripts "))
        self.addCleanup(shutil.rmtree, self.clone)
        for name in ("Scripts", "cluster", ".ci"):
            shutil.copytree(ROOT / name, self.clone / name)
        for name in ("Sources", "Tests"):
            (self.clone / name).symlink_to(ROOT / name)
        self.bin = self.clone / "bin"
        self.bin.mkdir()
        for name in BASICS:
            (self.bin / name).symlink_to(shutil.which(name))
        (self.clone / "calls").touch()
        self.add("id", "echo 1000")

    def add(self, name, body=""):
        """Adds a program that notes each call."""
        program = self.bin / name
        program.write_text(f'#!/usr/bin/env bash\necho "${{0##*/}} $*" >>"$HOME/calls"\n{body}\n')
        program.chmod(0o755)

    def add_apt(self, missing=""):
        """Makes this a Debian that has every package, or all but one."""
        self.add("apt-get")
        self.add("dpkg-query", f'[[ $3 != "{missing}" ]] && echo "install ok installed"')

    def add_swift(self, build_systems="native swiftbuild"):
        """Adds a SwiftPM that builds by copying the program `program`, and tests by running the program `tests`."""
        for name in ("find", "mv", "setsid", "stdbuf", "touch"):
            if not (self.bin / name).exists():
                (self.bin / name).symlink_to(shutil.which(name))
        (self.clone / "Package.swift").touch()
        self.add("swift", f"""
            case $* in *--scratch-path*) kind=quick ;; *release*) kind=optimised ;; *) kind=plain ;; esac
            folder=$HOME/.build/$kind-programs
            case $* in
                --version) echo "Swift version ${{SWIFT_VERSION:-6.3.1}} (made up)" ;;
                *--help) echo "  --build-system {build_systems} xcode" ;;
                *--show-bin-path) echo "$folder" ;;
                build*) echo "${{SWIFT_SAYS:-}}" && mkdir -p "$folder" && cp "$HOME/bin/program" "$folder/dmcheck" ;;
                test*) tests "$@" ;;
            esac""")

    def calls(self):
        return (self.clone / "calls").read_text()

    def shell(self, command, status=0, **variables):
        environment = {"PATH": str(self.bin), "HOME": str(self.clone), **variables}
        run = subprocess.run(
            [self.bin / "bash", "-c", command, "test"], cwd=self.clone, env=environment, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        )
        self.assertEqual(run.returncode, status, run.stdout)
        return run.stdout


def built_program():
    return os.environ.get("DMCHECK_BIN", "dmcheck")


def on_many_cores(folder):
    """The start of a command line that runs a program as on 224 cores, with the usual limit of open files."""
    library = folder / "many-cores.so"
    subprocess.run(["clang", "-shared", "-fPIC", "-o", library, ROOT / "Tests/Tools/ManyCores/many-cores.c"], check=True)
    return ["bash", "-c", 'ulimit -n 1024 && LD_PRELOAD=$0 exec "$@"', library]

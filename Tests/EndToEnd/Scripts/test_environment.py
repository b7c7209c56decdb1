"""No test sees the user's variables, profile or cluster, in whichever language it is written."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from machine import ROOT

SOURCE = ROOT / "Tests/Tools/TestEnvironment/test-environment.c"
USERS = ["DMCHECK_URL", "DMCHECK_CA", "DMCHECK_TOKEN_FILE", "DMCHECK_DATA", "DMCHECK_X_URL", "XDG_STATE_HOME", "XDG_DATA_HOME", "https_proxy", "ALL_PROXY"]


class Isolation(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def check(self, *command):
        """The command must print its variables. Returns them."""
        spaced = self.folder / "of the user"
        spaced.mkdir()
        given = dict.fromkeys([*USERS, "TMPDIR"], str(spaced)) | {"PATH": os.environ["PATH"], "DMCHECK_BIN": "/a/program"}
        output = subprocess.run(command, env=given, cwd=Path(__file__).parent, check=True, capture_output=True, text=True).stdout
        self.assertNotIn("of the user", output)

        seen = dict(line.split("=", 1) for line in output.splitlines())
        self.assertEqual(seen["DMCHECK_BIN"], "/a/program")
        self.assertEqual(seen["DMCHECK_BLUESKY_URL"], "http://127.0.0.1:9")
        self.assertFalse(Path(seen["XDG_STATE_HOME"]).exists())
        return seen

    def test_swift(self):
        library = self.folder / "environment.so"
        subprocess.run(["clang", "-shared", "-fPIC", "-o", library, SOURCE], check=True)
        seen = self.check("env", f"LD_PRELOAD={library}", "DMCHECK_SEEDS=2", "printenv")
        self.assertEqual(seen["DMCHECK_SEEDS"], "2")

    def test_python(self):
        seen = self.check(sys.executable, "-Bc", "import machine, os; os.system('printenv')")
        self.assertEqual(Path(seen["PWD"]).name, Path(seen["XDG_STATE_HOME"]).name)

    def test_shell(self):
        self.check("bash", "-c", 'source "$0"; isolated printenv', ROOT / "Scripts/lib/common.sh")

    def test_every_variable_that_a_swift_test_reads_is_kept(self):
        pattern = re.compile(r'(?:processInfo\.environment\[|number\()"DMCHECK_(\w+)"')
        read = {name for file in (ROOT / "Tests").rglob("*.swift") for name in pattern.findall(file.read_text())}
        self.assertIn("SEEDS", read)
        self.assertEqual(read - set(re.findall(r'"(\w+)"', SOURCE.read_text())), set())

"""A node is started again with other options."""

import re
import tempfile
import unittest
from pathlib import Path

from nodes import Node, dmcheck, succeed, wait_until


class Restart(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.data = self.folder / "data"

    def test_the_backup_of_a_folder_reaches_a_node_that_listens_on_one_address_and_advertises_a_name(self):
        for host in ("127.0.0.2", "127.0.0.3"):
            with self.subTest(host), Node(self.data, "--shards", "1", "--advertise", "localhost", host=host):
                # The certificate is renewed just after the start.
                wait_until(lambda: dmcheck("counts", "--data", self.data).returncode == 0, "a command trusts the node")
                succeed("backup", "--data", self.data, "--out", self.folder / "backups", "--keep", "7")

    def test_another_token_file_gets_a_warning(self):
        for name in ("first", "second"):
            succeed("cluster-secret", "create", "--out", self.folder / f"{name}.secret", "--operator-token-out", self.folder / name)
        warnings = []
        for name in ("first", "first", "second"):
            with Node(self.data, "--shards", "1", "--operator-token-file", self.folder / name) as node:
                succeed("counts", "--data", self.data, "--token-file", self.folder / "first")
            warnings.append("dmcheck operator create and dmcheck operator revoke" in node.log.read_text())
        self.assertEqual(warnings, [False, False, True])

    def test_other_numbers_of_shards_and_replicas_get_a_warning(self):
        founded = ["--shards", "2", "--replicas", "5"]
        for options, variables, expected in (
            (founded, {}, []), ([], {}, []),
            (["--shards", "16", "--replicas", "5"], {}, [("--shards 16", "2")]),
            (["--shards", "2"], {"DMCHECK_REPLICAS": "3"}, [("--replicas 3", "5")]),
        ):
            with self.subTest(options), Node(self.data, *options, **variables) as node:
                self.assertEqual(re.findall(r"(--\w+ \d+) is ignored: this cluster was founded with (\d+)", node.log.read_text()), expected)

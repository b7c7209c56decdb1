"""Damage with real nodes: a few seeds of Tests/Tools/Damage/damage.py, a replica that differs, and a damaged backup."""

import argparse
import contextlib
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import unittest

from machine import ROOT, built_program

sys.path.append(str(ROOT / "Tests/Tools/Damage"))
import damage  # noqa: E402

damage.PROGRAM = built_program()


class DamageTest(unittest.TestCase):
    def start(self, nodes: int) -> damage.Trial:
        trial = damage.Trial(argparse.Namespace(nodes=nodes, port=9200, election_seconds=60), job=nodes)
        self.addCleanup(shutil.rmtree, trial.folder)
        for node in trial.nodes:
            self.addCleanup(node.stop, signal.SIGKILL)
        trial.set_up()
        return trial

    def test_three_nodes_heal(self) -> None:
        trial = self.start(3)
        first, second, third = trial.nodes

        damage.wait_until(lambda: trial.is_healthy("?digest=true"), "all replicas have the dataset")
        second.stop(signal.SIGTERM)
        refused = damage.run("shard", "recover", "--accept-data-loss", "--shard", "2", "--data", second.data)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("a majority has good copies of shard 2, so nothing was changed", refused.stderr)

        # A change that no checksum shows, as in the data of an earlier release.
        file = next(second.data.glob("shards/0002-*.db"))
        with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as database:
            self.assertGreater(database.execute("UPDATE users SET added = 1").rowcount, 0)
        file.with_suffix(".db-sums").unlink()
        second.start()
        damage.wait_until(trial.is_healthy, "the node is back")
        warnings = [line for line in second.log.read_text().splitlines() if "has no checksums" in line]
        self.assertEqual([file.name in line for line in warnings], [True])
        result = first.command("shard", "list", "--digest")
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout + result.stderr, "shard 2 on n2 .*differs")
        damage.wait_until(lambda: "it was replaced" in first.command("node", "list").stdout, "the replica is replaced")
        damage.wait_until(trial.is_healthy, "the copy is complete")
        damage.wait_until(lambda: 'dmcheck_damaged_replicas{state="replaced"} 1' in first.call("/metrics")[1], "the metric counts it")

        # Without a majority the node waits. It never uses that log again, even if the log looks intact later.
        second.stop(signal.SIGTERM)
        third.stop(signal.SIGTERM)
        log = third.data / "node.db"
        intact = log.read_bytes()
        log.write_bytes(intact[:-1] + bytes([intact[-1] ^ 1]))
        third.launch()
        damage.wait_until(lambda: "waiting for a healthy majority" in third.log.read_text(), "the node waits")
        third.stop(signal.SIGTERM)
        self.assertEqual(len(list(third.data.glob("shards/*.db"))), 3)
        log.write_bytes(intact)
        second.start()
        third.start()
        damage.wait_until(lambda: trial.is_healthy("?digest=true"), "the node has new replicas")
        damage.wait_until(lambda: "damaged: the log on n3" in first.command("node", "list").stdout, "the damage is listed")

        for seed in (1, 2):
            trial.run_on_three(random.Random(seed))
        self.assertEqual(trial.cut_two_replicas(random.Random(1)), "recovered one shard")

    def test_one_node_names_the_damage(self) -> None:
        trial = self.start(1)
        node = trial.nodes[0]
        node.start()
        trial.check_backup(node, self.fail)
        node.stop(signal.SIGTERM)
        backup = trial.folder / "backup"
        check = [damage.PROGRAM, "restore", "--check", backup]
        self.assertIn("is intact", subprocess.run(check, capture_output=True, text=True, check=True).stdout)
        for file in (backup, node.data / "shards/0002-1.db"):
            file.write_bytes(file.read_bytes().replace(b"Amber", b"Ember"))
        result = subprocess.run(check, capture_output=True, text=True)
        self.assertEqual(result.returncode, 1)
        self.assertIn("is damaged", result.stderr)

        node.start()
        for words in (["dataset", "export", "people"], ["backup", "--out", trial.folder / "second"]):
            result = node.command(*words)
            self.assertEqual(result.returncode, 1)
            self.assertRegex(result.stderr, "0002-1.db.*restore a backup")
            self.assertNotIn("Ember", result.stdout)
        node.stop(signal.SIGTERM)

        for seed in (1, 3, 4, 5, 8):
            trial.run_on_one(random.Random(seed))

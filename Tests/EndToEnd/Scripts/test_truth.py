"""dmcheck check gives the answers that the stand-in for Bluesky knows to be true."""

import csv
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from machine import ROOT, built_program, on_many_cores

sys.path.append(str(ROOT / "Tests/Tools/Damage"))
from damage import PATIENCE_SECONDS, wait_until  # noqa: E402

COLUMNS = ("accountID", "verdict", "canWrite", "why", "via", "followsYou", "youFollow")


def cells(rows):
    return [tuple(row[column] for column in COLUMNS) for row in rows]


class Truth(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.launcher = Path(folder.name), []
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        self.url = f"http://127.0.0.1:{port}"
        world = subprocess.Popen([sys.executable, ROOT / "Tests/Tools/StandIns/world.py", str(port), "1", "300"])
        self.addCleanup(world.wait)
        self.addCleanup(world.kill)
        wait_until(self.truth, "the stand-in serves")

    def truth(self):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url + "/truth?from=me.example") as answer:
                return json.load(answer)
        except OSError:
            return None

    def run_check(self, *words, sender="me.example", stdout=subprocess.PIPE):
        environment = {
            **os.environ, "DMCHECK_BLUESKY_URL": self.url, "DMCHECK_X_URL": self.url, "DMCHECK_BLUESKY_RATE": "1000",
            "no_proxy": "*", "XDG_STATE_HOME": str(self.folder / "state"),
        }
        command = [*self.launcher, built_program(), "check", "--from", sender, *words]
        return subprocess.run(command, cwd=self.folder, env=environment, stdout=stdout, stderr=subprocess.PIPE, text=True, timeout=PATIENCE_SECONDS)

    def check(self, *words):
        run = self.run_check(*words, "-o", "answers.csv")
        self.assertEqual(run.returncode, 0, run.stderr)
        with (self.folder / "answers.csv").open(encoding="utf-8-sig") as table:
            return list(csv.DictReader(table))

    def test_your_followers(self):
        followers = [account for account in self.truth() if account["isFollower"]]
        self.assertGreater(len(followers), 100)
        self.assertCountEqual(cells(self.check()), cells(followers))

    def test_a_machine_with_many_cores(self):
        self.launcher = on_many_cores(self.folder)
        self.test_your_followers()

    def test_a_closed_pipe_leaves_no_old_answers(self):
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        self.assertEqual(self.run_check(stdout=writer).returncode, -signal.SIGPIPE)
        self.assertEqual(list(self.folder.glob("state/dmcheck/check-*")), [])

    def test_a_run_that_goes_on_names_the_age_of_its_work(self):
        with open("/dev/full", "w") as full:
            self.assertEqual(self.run_check(stdout=full).returncode, 1)
        for marker in self.folder.glob("state/dmcheck/check-*/begun"):
            os.utime(marker, (0, marker.stat().st_mtime - 3 * 86400))
        self.assertRegex(self.run_check().stderr, "going on: .* began 3 d.* ago; --fresh")

    def test_a_crawl_says_how_far_it_has_come_and_when_it_starts_again(self):
        def interrupted_crawl():
            with open("/dev/full", "w") as full:
                return self.run_check("seeds.csv", "--ask", "dm,followings", "--depth", "1", "--graph", "crawl.graphml", stdout=full).stderr

        seeds = [account["handle"] for account in self.truth() if account["isShown"]]
        (self.folder / "seeds.csv").write_text(f"handle\n{seeds[0]}\n")
        self.assertNotIn("again", interrupted_crawl().splitlines()[0])
        self.assertRegex(interrupted_crawl(), r"going on: 1 account is answered and \d+ lists? (is|are) read already")
        (self.folder / "seeds.csv").write_text(f"handle\n{seeds[0]}\n{seeds[1]}\n")
        self.assertIn("starting again: the file or the options have changed", interrupted_crawl())

    def test_a_hidden_sender_is_told_of_the_setting(self):
        hidden = next(account for account in self.truth() if account["why"] == "optedOut")
        self.assertIn("Logged-out visibility", self.run_check(sender=hidden["accountID"]).stderr)

    def test_a_file_with_accounts_as_people_type_them(self):
        accounts = self.truth()
        forms = ("@{handle}", " {handle} ", "https://bsky.app/profile/{handle}", "{accountID}")
        # The name of an account that is gone leads to no id, by which its row could be compared.
        typed = [forms[place % 4 if account["isShown"] else 3].format(**account) for place, account in enumerate(accounts)]
        lines = ["Name,Bluesky", *(f'"Müller, {place}",{cell}' for place, cell in enumerate(typed))]
        (self.folder / "people.csv").write_text("\r\n".join(lines), encoding="utf-8-sig")
        rows = self.check("people.csv")
        self.assertEqual(cells(rows), cells(accounts))
        self.assertEqual([row["Bluesky"] for row in rows], typed)

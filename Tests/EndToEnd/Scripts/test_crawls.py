"""I25 and I26 with the real commands and the real volunteer: a crawl can be stopped, continued and understood."""

import contextlib
import csv
import io
import json
import os
import pty
import random
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from collections import Counter
from pathlib import Path
from urllib.parse import parse_qs, urlsplit
from xml.etree import ElementTree

from machine import ROOT, built_program
from nodes import ENVIRONMENT, PATIENCE_SECONDS, Node, dmcheck, succeed, wait_until

SERVICE = "followings-bluesky"
GRAPHML = "{http://graphml.graphdrawing.org/xmlns}"


def handle(name):
    return f"{name}.example"


def did(name):
    return "did:plc:" + name.translate(str.maketrans("0123456789", "abcdefghij"))


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def rows_of(text):
    return list(csv.DictReader(io.StringIO(text.removeprefix("\ufeff"))))


def nodes_of(text):
    graph = ElementTree.fromstring(text)
    names = {key.get("id"): key.get("attr.name") for key in graph.iter(GRAPHML + "key")}
    return {node.get("id"): {names[data.get("key")]: data.text for data in node} for node in graph.iter(GRAPHML + "node")}


class WithStandIn(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.folder = Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        self.set_world({})
        self.spawn(sys.executable, ROOT / "Tests/Tools/StandIns/bluesky.py", self.folder / "world.json", str(port), log="requests")
        wait_until(lambda: is_listening(port), "the stand-in listens")
        self.variables = {"DMCHECK_BLUESKY_URL": f"http://127.0.0.1:{port}", "DMCHECK_BLUESKY_RATE": "1000", "HOME": str(self.folder)}
        self.variables["XDG_STATE_HOME"] = str(self.folder / "state")

    def spawn(self, *command, log, **variables):
        output = self.stack.enter_context((self.folder / log).open("a"))
        process = subprocess.Popen(command, env=ENVIRONMENT | variables, stdout=output, stderr=output)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def set_world(self, follows, taken_down=()):
        self.follows = {name: [] for names in follows.values() for name in names} | follows
        accounts = [
            {"handle": handle(name), "did": did(name), "setting": "takenDown" if name in taken_down else "all", "follows": list(map(handle, names))}
            for name, names in self.follows.items()]
        draft = self.folder / "draft.json"
        draft.write_text(json.dumps(accounts))
        draft.replace(self.folder / "world.json")

    def readings(self):
        """How often the list of each account was begun."""
        names = {form(name): name for name in self.follows for form in (handle, did)}
        queries = [parse_qs(urlsplit(line).query) for line in (self.folder / "requests").read_text().splitlines() if "getFollows?" in line]
        return Counter(names[query["actor"][0]] for query in queries if "cursor" not in query)


class Check(WithStandIn):
    def check(self, *words):
        return succeed("check", "@seed.example", "--ask", "followings", "--depth", "1", "-o", self.folder / "a.csv", *words, **self.variables)

    def test_depth_reads_no_list_that_reaches_no_output(self):
        self.set_world({"seed": ["ann"], "ann": ["bo"]})
        for words in ([], ["--graph", self.folder / "g.html"], ["--within", "--graph", self.folder / "g.csv"]):
            self.assertIn("--depth can have no effect", self.check(*words).stderr.splitlines()[0])
        self.assertEqual(self.readings(), {"seed": 3})

    def test_the_graph_and_the_summary_show_what_is_left_out(self):
        self.set_world({"seed": ["ann", "busy"], "ann": ["rim"], "busy": ["a", "b", "c", "d"]})
        graph = self.folder / "g.graphml"
        self.assertIn("lacks the lists of 1 found account", self.check("--max-connections", "3", "--graph", graph).stderr)
        places = {name: (node["depth"], node["list"]) for name, node in nodes_of(graph.read_text()).items()}
        expected = {"seed": ("0", "read"), "ann": ("1", "read"), "busy": ("1", "skipped"), "rim": ("2", "notRead")}
        self.assertEqual(places, {handle(name): place for name, place in expected.items()})
        summary = self.check("--max-connections", "3", "--graph", self.folder / "g.csv", "--json")
        self.assertEqual(json.loads(summary.stdout)["listSkipped"], 1)

    def test_a_column_of_the_file_keeps_its_name(self):
        self.set_world({"seed": ["ann"]})
        people, graph = self.folder / "people.csv", self.folder / "g.graphml"
        people.write_text("handle,depth,list\nseed.example,deep,press\n")
        succeed("check", people, "--ask", "followings", "--depth", "1", "--graph", graph, "--columns", "depth,list", **self.variables)
        node = nodes_of(graph.read_text())["seed.example"]
        self.assertEqual((node["depth"], node["list"]), ("deep", "press"))


class Steering(WithStandIn):
    def setUp(self):
        super().setUp()
        self.node = self.stack.enter_context(Node(self.folder / "node", "--insecure-http", "--shards", "3"))

    def run_command(self, *words):
        run = succeed(*words, "--data", self.node.data, **self.variables)
        return run.stdout + run.stderr

    def set(self, *settings):
        return self.run_command("service", "set", SERVICE, *settings)

    def add_seed(self, name):
        return self.run_command("users", "add", "--user", name, "--ask", "followings")

    def counts(self, service=SERVICE):
        return self.node.call("GET", f"/v1/counts?service={service}")

    def read_lists(self, limit):
        self.run_command("work", "--checker", "bluesky", "--service", SERVICE, "--limit", str(limit))

    def finish(self, service=SERVICE):
        worker = self.spawn(built_program(), "work", "--checker", "bluesky", "--data", self.node.data, log="worker", **self.variables)

        def has_ended():
            counts = self.counts(service)
            return not (counts["discovery"]["running"] or counts["pending"] or counts["bucketed"] or counts["leased"])

        wait_until(has_ended, "the crawl ends, and the datasets are done")
        worker.terminate()
        worker.wait()

    def places(self, *options):
        rows = rows_of(self.run_command("export", "--what", "accounts", *options))
        return {row["screenName"].removesuffix(".example"): (row["depth"], row["list"]) for row in rows}

    def expected_places(self, seeds, max_depth, max_connections):
        places, level = {}, set(seeds)
        for depth in range(max_depth + 2):
            for name in level:
                state = "skipped" if len(self.follows[name]) > max_connections else "read"
                places[name] = (str(depth), state if depth <= max_depth else "notRead")
            level = {other for name in level if places[name][1] == "read" for other in self.follows[name]} - places.keys()
        return places

    def test_every_limit_and_a_stop_can_be_lifted(self):
        chance, names = random.Random(1), [f"p{number}" for number in range(40)]
        follows = {name: chance.sample(sorted(set(names) - {name}), chance.choice([1, 2, 2, 3, 6])) for name in names}
        self.set_world(follows | {"seed": names[:4]})
        self.assertIn("no such service", self.set("maxDepth=1", "maxConnections=3", "dailyBudget=3", "discoverFor=followings-blusky"))
        self.add_seed(handle("seed"))
        for ending, remedy in (
            ("followings-blusky in discoverFor is no service", "maxConnections=5"),
            ("followings-blusky in discoverFor is no service", f"discoverFor={SERVICE}"),
            ("ended by dailyBudget", "dailyBudget=100"),
            ("ended by maxDepth", "maxDepth=2"),
        ):
            self.finish()
            self.assertRegex(self.run_command("counts", "--service", SERVICE), f"(?m)^crawl .*{ending}.*service discover {SERVICE}")
            self.set(remedy)
            self.run_command("service", "discover", SERVICE)
        self.assertIn("service stop", self.set("maxDepth=1"))
        self.set("maxDepth=2")
        self.assertRegex(self.run_command("service", "stop", SERVICE), "withdrawn +[1-9]")
        self.assertEqual(self.places(), self.expected_places(["seed"], 1, 5))

        self.assertIn("discovery continues", self.run_command("service", "discover", SERVICE))
        self.assertIn(("2", "waiting"), self.places().values())
        self.finish()
        expected = self.expected_places(["seed"], 2, 5)
        self.assertEqual(self.places(), expected)
        nodes = nodes_of(self.run_command("export", "--format", "graphml"))
        self.assertEqual({name: (node["depth"], node["list"]) for name, node in nodes.items()}, {handle(n): p for n, p in expected.items()})
        self.assertEqual({name for name, count in self.readings().items() if count > 1} - {"seed"}, set())
        self.assertEqual(self.counts()["discovery"]["discovered"], sum(depth in "12" for depth, _ in expected.values()))
        self.assertIn("nothing is left", self.run_command("service", "discover", SERVICE))
        self.assertRegex(self.add_seed(handle("seed")), "nothing will happen.*users recheck")

    def test_a_stop_holds_across_a_restart_and_a_backup(self):
        self.set_world({"wrong": [f"s{number}" for number in range(12)], "right": ["s1"]})
        self.add_seed(handle("wrong"))
        self.read_lists(1)
        self.assertRegex(self.counts()["discovery"]["status"], "runs; 12 lists wait, about .* left")
        self.run_command("service", "stop", SERVICE)
        self.run_command("backup", "--out", self.folder / "backup")
        self.node.__exit__()
        self.node.__enter__()
        self.assertIn("was stopped", self.counts()["discovery"]["status"])

        self.node.__exit__()
        succeed("restore", self.folder / "backup", "--data", self.folder / "restored")
        self.node = self.stack.enter_context(Node(self.folder / "restored", "--insecure-http"))
        self.assertEqual([self.counts()["discovery"][key] for key in ("running", "stopped")], [False, 12])
        self.assertNotIn("nothing will happen", self.add_seed(handle("right")))
        self.finish()
        self.assertEqual(self.readings(), {"wrong": 1, "right": 1, "s1": 1})

    def test_seeds_may_be_ids_and_the_accounts_can_be_checked(self):
        self.set_world({"ann": ["cy"], "bo": ["cy"], "cy": ["rim"]})
        self.set("maxDepth=1")
        seeds = self.folder / "seeds.txt"
        seeds.write_text(did("ann") + "\n")
        self.assertIn("1 row had only an id", self.run_command("users", "add", seeds, "--ask", "followings"))
        self.add_seed(did("bo"))
        self.finish()
        self.assertEqual(self.places(), self.expected_places(["ann", "bo"], 1, 1000))
        # An account that is known by its name gets no second task.
        self.assertRegex(self.add_seed(did("cy")), "existing +1")

        accounts = self.folder / "accounts.csv"
        accounts.write_text(self.run_command("export", "--what", "accounts"))
        answers = rows_of(succeed("check", accounts, **self.variables).stdout)
        self.assertEqual({row["screenName"]: row["verdict"] for row in answers}, {handle(name): "dm" for name in self.follows})
        self.assertEqual(json.loads(self.run_command("dataset", "add", accounts, "--json"))["accounts"], 4)

    def test_a_recheck_of_older_lists_outlasts_a_stop(self):
        self.set_world({"seed": ["ann"]})
        self.add_seed(handle("seed"))
        self.finish()
        self.set_world({"seed": ["ann", "new"]})
        # The lists must be older than the second that the recheck names.
        time.sleep(1.1)
        said = self.run_command("users", "recheck", "--older-than", "1s", "--service", SERVICE)
        self.assertIn(f"service discover {SERVICE} --older-than", said)
        self.assertRegex(self.run_command("service", "stop", SERVICE), "(?s)still waiting +2 lists.*service pause")
        self.assertIn("was stopped, but 2 lists wait", self.counts()["discovery"]["status"])
        self.run_command("service", "discover", SERVICE)
        self.finish()
        self.assertEqual(self.readings(), {"seed": 2, "ann": 2, "new": 1})

    def test_next_month_goes_from_the_seeds_that_are_not_forgotten(self):
        self.set_world({"seed": ["ann", "old"], "wrong": ["far"]})
        self.add_seed(handle("seed"))
        self.add_seed(did("wrong"))
        self.finish()
        refused = dmcheck(
            "service", "stop", SERVICE, "--forget-seed", handle("wrong"), "--forget-seed", handle("ann"), "--data", self.node.data)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("ann.example is no seed", refused.stderr)
        self.assertEqual((self.counts()["discovery"]["status"], self.places()["wrong"]), ("has ended", ("0", "read")))

        self.run_command("service", "stop", SERVICE, "--forget-seed", handle("wrong"))
        self.set_world(self.follows | {"seed": ["ann", "new"]})
        time.sleep(1.1)
        self.assertIn("discovery continues", self.run_command("service", "discover", SERVICE, "--older-than", "1s"))
        self.finish()
        self.assertEqual(self.readings(), {"seed": 2, "ann": 2, "new": 1, "old": 1, "wrong": 1, "far": 1})
        self.assertEqual({name: depth for name, (depth, _) in self.places().items() if depth}, {"seed": "0", "ann": "1", "new": "1"})

    def test_a_fed_service_of_its_own_has_depths_and_no_edges_of_a_suspended_account(self):
        self.set_world({"seed": ["ann", "gone"], "ann": ["bo", "gone"], "bo": ["rim"]})
        self.run_command("service", "set", "space", "--schema", "users", "--platform", "bluesky", "direction=followings")
        self.set("discoverFor=space")
        self.add_seed(handle("seed"))
        self.finish("space")
        self.set_world(self.follows, taken_down={"gone"})
        self.run_command("users", "recheck", handle("gone"), "--service", "space")
        self.finish("space")
        edges = rows_of(self.run_command("export", "--what", "follows", "--format", "csv"))
        self.assertNotIn(handle("gone"), [name for edge in edges for name in edge.values()])
        expected = {"ann": ("1", "read"), "gone": ("1", "unavailable"), "bo": ("2", "read"), "rim": ("3", "notRead")}
        self.assertEqual(self.places("--service", "space"), expected)

    def test_a_list_that_only_a_dataset_lacks_does_not_limit_the_crawl(self):
        self.set_world({"seed": ["ann"], "busy": ["a", "b", "c"]})
        self.set("maxConnections=2")
        self.assertIn("has had no crawl", self.run_command("service", "stop", "followers-bluesky"))
        self.add_seed(handle("seed"))
        (self.folder / "people.csv").write_text("handle\nbusy.example\n")
        self.run_command("dataset", "add", self.folder / "people.csv", "--ask", "followings")
        self.finish()
        self.assertEqual([self.counts()["discovery"][key] for key in ("skippedRelations", "status")], [3, "has ended"])

    def test_a_suspended_account_has_no_edges(self):
        self.set_world({"seed": ["ann"], "ann": ["bo"]})
        self.add_seed(handle("seed"))
        self.finish()
        self.set_world(self.follows, taken_down={"ann"})
        self.run_command("users", "recheck", handle("ann"), "--ask", "followings")
        self.finish()
        self.assertEqual(rows_of(self.run_command("export", "--what", "follows", "--format", "csv")), [])
        self.assertEqual(self.places(), {"seed": ("0", "read"), "ann": ("", "unavailable"), "bo": ("", "read")})

    def test_revoking_a_built_in_service_asks_on_a_terminal(self):
        own, other = pty.openpty()
        self.addCleanup(os.close, own)
        self.addCleanup(os.close, other)
        os.write(own, b"n\n")
        command = [built_program(), "service", "revoke", SERVICE, "--data", self.node.data]
        self.assertEqual(subprocess.run(command, env=ENVIRONMENT, stdin=other, stderr=other, timeout=PATIENCE_SECONDS).returncode, 1)
        self.assertRegex(os.read(own, 4096).decode(), "(?s)service pause.*service stop")
        self.assertEqual(self.node.call("GET", f"/v1/services/{SERVICE}")["state"], "active")
        self.assertIn("is revoked", self.run_command("service", "revoke", SERVICE))

    def test_a_service_without_lists_has_no_crawl(self):
        run = dmcheck("service", "stop", "dmcheck", "--data", self.node.data)
        self.assertEqual(run.returncode, 1)
        self.assertIn("reads no lists", run.stderr)

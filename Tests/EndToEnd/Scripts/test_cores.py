"""A node's open files do not grow with the machine's cores. test_truth.py shows the same for check."""

import os
import tempfile
import unittest
from pathlib import Path

from machine import on_many_cores
from nodes import Node


class ManyCores(unittest.TestCase):
    def test_a_node_has_few_event_loops(self):
        with tempfile.TemporaryDirectory() as folder:
            node = Node(Path(folder, "data"), "--shards", "1", "--insecure-http")
            node.command[:0] = on_many_cores(Path(folder))
            with node:
                self.assertTrue(node.call("GET", "/v1/cluster")["healthy"])
                files = [os.path.realpath(file) for file in Path(f"/proc/{node.process.pid}/fd").iterdir()]
        # Eight for HTTP, the coordinator's, the log's, four that apply, and up to four shared ones. Fewer would mean
        # that the node has seen the true number of cores.
        self.assertIn(sum("eventpoll" in file for file in files), range(14, 19))

"""What the commands do when a node says that it is at its capacity."""

import json
import tempfile
import unittest
from pathlib import Path

from nodes import Node, relayed, succeed


def at_capacity(path, content):
    if path != "/v1/cluster":
        return content
    cluster = json.loads(content)
    cluster["members"][0]["atCapacity"] = True
    return json.dumps(cluster).encode()


class Capacity(unittest.TestCase):
    def test_dataset_show_reads_no_rows_and_says_so(self):
        with tempfile.TemporaryDirectory() as folder, Node(Path(folder) / "data", "--shards", "1", "--insecure-http") as node:
            node.call("PUT", "/v1/datasets/press", "handle\nanna.example\n")
            for is_busy, edit in ((False, lambda _, content: content), (True, at_capacity)):
                paths = []
                with self.subTest(is_busy=is_busy), relayed(node, paths.append, edit) as access:
                    output = succeed("dataset", "show", "press", *access).stdout
                    self.assertEqual("only an export counts made-up rows" in output, is_busy, output)
                    self.assertEqual(any(path.startswith("/v1/datasets/press/") for path in paths), not is_busy, paths)

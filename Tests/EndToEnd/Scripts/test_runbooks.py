"""Scripts/dev/test-hosts runs the commands of Runbooks.md, but not in CI. This compares the two without running anything."""

import ast
import re
import unittest

from machine import ROOT


def quotations(function):
    """The words by which a test picks its pieces of code from a section."""
    calls = [node for node in ast.walk(function) if isinstance(node, ast.Call)]
    return {ast.literal_eval(call.args[0]) for call in calls if ast.unparse(call.func) in ("book.run", "book.quote")}


class Runbooks(unittest.TestCase):
    def test_each_section_and_its_test_have_the_same_commands(self):
        page = (ROOT / "Sources/Manual/Runbooks.md").read_text()
        sections = dict(part.split("\n", 1) for part in re.split(r"^##? ", page, flags=re.M)[1:])
        module = ast.parse((ROOT / "Tests/Tools/Hosts/runbooks.py").read_text()).body
        functions = {node.name: node for node in module if isinstance(node, ast.FunctionDef)}
        table = next(node.value for node in module if isinstance(node, ast.AnnAssign) and node.target.id == "TESTS")
        tests = {title.value: functions[name.id] for title, name in zip(table.keys, table.values)}
        self.assertCountEqual(sections, [*tests, "On Kubernetes"])

        for title, function in tests.items():
            with self.subTest(title):
                spans = set(re.findall(r"`([^`]+)`", sections[title]))
                unused = {span for span in spans if re.search(r"\b(dmcheck|kubectl) ", span)}
                for words in quotations(function):
                    found = {span for span in spans if words in span}
                    self.assertEqual(len(found), 1, f"{words}: {found}")
                    unused -= found
                self.assertEqual(unused, set())

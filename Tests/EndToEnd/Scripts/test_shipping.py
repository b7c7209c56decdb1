"""What is shipped can be built on macOS and Windows, and is what the workflows test."""

import re
import unittest

from machine import ROOT


def entries():
    return [path.relative_to(ROOT) for folder in ("Scripts", "Sources", "Tests", "cluster") for path in (ROOT / folder).rglob("*")]


class Clone(unittest.TestCase):
    def test_windows_can_check_out_every_file(self):
        reserved = re.compile(r'^(aux|con|nul|prn|com\d|lpt\d)(\.|$)|[<>:"|?*\\]|[. ]$', re.I)
        self.assertEqual([str(path) for path in entries() if reserved.search(path.name)], [])

    def test_no_two_names_differ_only_in_case(self):
        paths = [str(path).lower() for path in entries()]
        self.assertEqual(len(set(paths)), len(paths))

    def test_docker_gets_the_files_of_the_project_and_no_others(self):
        rules = [line for line in (ROOT / ".dockerignore").read_text().splitlines() if not line.startswith("#")]
        needed = {match for name in ("package", "lib/build.sh") for match in re.findall(r'\$root"?/(\w[\w.]*)', (ROOT / "Scripts" / name).read_text())}
        # The build writes it.
        needed.discard("Package.resolved")
        self.assertEqual(rules[0], "*")
        self.assertLessEqual({f"!{name}" for name in needed}, set(rules))


class Workflows(unittest.TestCase):
    def test_the_long_run_and_the_release_run_all_tests_on_the_optimised_build(self):
        for name in ("long", "release"):
            with self.subTest(name):
                workflow = (ROOT / f".github/workflows/{name}.yml").read_text()
                self.assertRegex(workflow, r'\nenv:\n(  #.*\n)*  DMCHECK_OPTIMISED: "yes"\n')
                self.assertIn("- run: Scripts/test --all\n", workflow)

    def test_the_long_run_starts_by_itself_only_weekly_and_in_a_public_repository(self):
        triggers, _, jobs = (ROOT / ".github/workflows/long.yml").read_text().partition("\njobs:\n")
        self.assertEqual(re.findall(r'cron: "\d+ \d+ (.*)"', triggers), ["* * 0"])
        condition = "    if: github.event_name == 'workflow_dispatch' || github.event.repository.visibility == 'public'"
        self.assertEqual(set(re.findall(r"^  [\w-]+:\n(.*)", jobs, re.M)), {condition})

"""What the scripts do on machines that lack something."""

import re
import shutil

from machine import ROOT, MachineTest


class Tools(MachineTest):
    def linters_run(self):
        return set(re.findall(r"^(biome|tsc|ruff|shellcheck) ", self.calls(), re.M))

    def test_a_bare_machine_names_every_check_that_it_leaves_out(self):
        self.shell("Scripts/dev/lint", DMCHECK_LEFT_OUT=str(self.clone / "left-out"))
        named = re.findall(r"^left out: .* \((\w+)\);", (self.clone / "left-out").read_text(), re.M)
        self.assertEqual(named, ["shellcheck", "biome", "ruff", "tsc"])

    def test_a_check_that_is_left_out_fails_only_under_ci(self):
        for script in ("lint", "check-configuration", "test-browser --short"):
            with self.subTest(script):
                self.assertIn("left out: ", self.shell(f"Scripts/dev/{script}", CI="false"))
                self.assertIn("left out: ", self.shell(f"Scripts/dev/{script}", status=1, CI="true"))

    def test_micromamba_and_apt_get_the_tools_once(self):
        self.add("tool")
        self.add("micromamba", 'mkdir -p "$5/bin"; for name in biome tsc ruff; do cp bin/tool "$5/bin/$name"; done')
        self.add_apt(missing="shellcheck")
        self.add("apt-get", "cp bin/tool bin/$3")
        self.add("id", "echo 0")
        for _ in range(2):
            self.shell("Scripts/dev/lint", CI="true")
        self.assertEqual(self.linters_run(), {"biome", "tsc", "ruff", "shellcheck"})
        self.assertEqual(re.findall(r"^(micromamba|apt-get) ", self.calls(), re.M), ["micromamba", "apt-get"])

    def test_each_tool_still_fails_the_lint_while_the_others_are_left_out(self):
        for tool, status in (("shellcheck", 1), ("biome", 1), ("ruff", 1), ("tsc", 2), ("clang", 1)):
            with self.subTest(tool):
                self.add(tool, f"echo 'new.js: a finding'; exit {status}")
                self.assertIn("a finding", self.shell("Scripts/dev/lint", status=1))
                (self.bin / tool).unlink()


class Journeys(MachineTest):
    def setUp(self):
        super().setUp()
        (self.clone / "Tests").unlink()
        shutil.copytree(ROOT / "Tests/EndToEnd/Browser", self.clone / "Tests/EndToEnd/Browser")
        (self.clone / "Tests/EndToEnd/Browser/added.mjs").touch()
        self.add("chromium", "echo Chromium 140")
        self.add("node")

    def journeys(self, options, status=0):
        self.shell(f"Scripts/dev/test-browser {options}", status, DMCHECK_BIN=str(self.bin / "node"), AXE="axe.js")
        return set(re.findall(r"(\w+)\.mjs", self.calls()))

    def test_a_new_file_runs_for_every_change(self):
        journeys = self.journeys("--short")
        self.assertLessEqual({"added", "pages", "alone"}, journeys)
        self.assertFalse(journeys & {"proxy", "large", "rig", "dashboard"})

    def test_a_failed_journey_fails_the_run_and_stops_no_other(self):
        self.add("node", "[[ $1 != *added.mjs ]]")
        self.assertIn("proxy", self.journeys("", status=1))

    def test_a_run_that_was_asked_for_fails_without_a_usable_browser(self):
        self.add("chromium", "echo Chromium 140 snap")
        self.assertEqual(self.journeys("", status=1), set())


class OtherSystems(MachineTest):
    def test_every_script_says_at_once_that_it_needs_linux(self):
        scripts = [file for file in ROOT.glob("Scripts/**/*") if file.is_file() and file.read_text().startswith("#!/usr/bin/env bash")]
        self.assertGreater(len(scripts), 20)
        # The bash of macOS fails on this file.
        (self.clone / "Scripts/lib/packages.sh").write_text("exit 3")
        for script in scripts:
            with self.subTest(script.name):
                self.assertRegex(self.shell(str(script.relative_to(ROOT)), status=1, OSTYPE="darwin24"), r"\A.*need Linux.*Docker.*\n\Z")


class Workflows(MachineTest):
    def test_a_tag_that_is_not_the_version_is_refused(self):
        self.assertIn("the tag is v0.0.0, but the program's version is", self.shell("Scripts/package --tag v0.0.0", status=1))

    def test_the_long_workflow_runs_every_testing_script(self):
        workflow = (ROOT / ".github/workflows/long.yml").read_text()
        commands = re.findall(r"^[^#\n]*Scripts/(?:dev/)?([\w-]+)", workflow, re.M)
        scripts = {script.name for script in ROOT.glob("Scripts/dev/test-*")} | {"chaos", "fuzz", "planted-faults", "sanitize"}
        self.assertEqual(scripts - set(commands), set())

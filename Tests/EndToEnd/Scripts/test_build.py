"""Which build the scripts take, what they tell SwiftPM, and what the user sees meanwhile. SwiftPM is made up."""

import os
import re

from machine import ROOT, MachineTest


class BuildTest(MachineTest):
    def setUp(self):
        super().setUp()
        self.add("program", '[[ $* != "local --help" ]] || echo free-base-port pids; [[ $1 == local ]] || echo "ran $0"')
        self.add_swift()

    def builds(self):
        return [call for call in self.calls().splitlines() if re.match(r"swift build .*--product", call)]

    def check(self, **variables):
        return self.shell("Scripts/check cluster/sample-list.csv", **variables)


class Choice(BuildTest):
    def built(self):
        return ["quick" if "-Onone" in call else "optimised" for call in self.builds()]

    def edit_a_source(self):
        for file in (self.clone / ".build").rglob("*dmcheck*"):
            os.utime(file, (0, 0))

    def test_the_first_answer_takes_the_quick_build_once(self):
        for _ in range(2):
            self.assertIn("/quick-programs/dmcheck", self.check())
        self.assertEqual(self.built(), ["quick"])

    def test_an_optimised_program_is_taken_while_it_is_current(self):
        self.check(DMCHECK_OPTIMISED="yes")
        self.assertIn("/optimised-programs/dmcheck", self.check())
        self.edit_a_source()
        self.assertIn("/quick-programs/dmcheck", self.check())
        self.assertEqual(self.built(), ["optimised", "quick"])

    def test_what_is_installed_or_measured_is_optimised(self):
        self.check()
        for script in ("install --prefix here", "bench --answers"):
            self.edit_a_source()
            self.shell(f"Scripts/{script} || true")
        self.assertEqual(self.built(), ["quick", "optimised", "optimised"])

    def test_updated_packages_are_built(self):
        for versions in ("old", "old", "new", "new"):
            (self.clone / "Package.resolved").write_text(versions)
            self.check()
        self.assertEqual(self.built(), ["quick", "quick"])

    def test_a_copy_of_the_clone_runs_its_own_program(self):
        self.check()
        self.shell("mkdir copy && cp -a .build Scripts Sources Package.swift cluster copy")
        self.assertIn("/copy/.build/", self.shell("copy/Scripts/check cluster/sample-list.csv"))

    def test_a_program_that_was_built_by_hand_is_taken(self):
        self.shell("swift build")
        self.assertIn("/plain-programs/dmcheck", self.check())
        self.assertEqual(self.built(), [])


class BuildSystem(BuildTest):
    def test_the_native_one_is_taken_while_it_is_offered(self):
        self.check()
        self.assertIn("--build-system native", self.builds()[0])

    def test_a_toolchain_without_it_takes_its_default(self):
        self.add_swift(build_systems="swiftbuild")
        self.assertIn("ran ", self.check())
        self.assertNotIn("--build-system", self.builds()[0])

    def edit_the_programs(self):
        """The made-up SwiftPM has one folder for both build systems. The real one would find no program."""
        os.utime(self.clone / ".build/quick-programs/dmcheck", (0, 0))

    def test_swift_build_can_be_chosen(self):
        self.check()
        self.edit_the_programs()
        self.check(DMCHECK_BUILD_SYSTEM="swiftbuild")
        self.assertIn("--build-system swiftbuild", self.builds()[1])

    def test_no_script_knows_where_swiftpm_puts_its_files(self):
        layout = re.compile(r"\.build\S*/(debug|release|checkouts)|\.xctest|SWIFT_EXEC")
        files = [file for folder in ("Scripts", "cluster", ".ci", ".github") for file in (ROOT / folder).rglob("*") if file.is_file()]
        self.assertEqual([str(file) for file in files if layout.search(file.read_text(errors="replace"))], [])


class Progress(BuildTest):
    def run_library(self, command):
        return self.shell(f"source Scripts/lib/common.sh; {command}")

    def test_it_counts_the_finished_modules_and_no_other_step(self):
        (self.clone / "output").write_text("[1/9] Compiling Shard A.swift\n[2/9] Compiling bio.cc\n[3/9] Compiling Node B.swift\n[4/9] Linking\n")
        # Outside a terminal it prints once a minute, so each line that it reads takes 15 seconds.
        shown = self.run_library('read() { SECONDS=$((SECONDS + 15)); builtin read "$@"; }; show_build dmcheck log <output')
        self.assertRegex(shown, r"\Abuilding dmcheck: 0:0\d so far\nbuilding dmcheck: 1:0\d so far, modules done: 2\n\Z")

    def test_every_module_that_the_quick_build_optimises_exists(self):
        names = self.run_library('echo "${hot_modules[@]}"').split()
        self.assertEqual([name for name in names if not any(ROOT.glob(f"Sources/*/{name}"))], [])

    def test_an_error_that_arrives_in_pieces_is_shown_and_kept_whole(self):
        build = "echo first; printf 'a.swift: err'; sleep 1.5; printf 'or: no such module'"
        self.assertIn("\na.swift: error: no such module\n", self.run_library(f"{{ {build}; }} | show_build dmcheck log"))
        self.assertEqual((self.clone / "log").read_text(), "first\na.swift: error: no such module\n")

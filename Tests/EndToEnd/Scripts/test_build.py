"""Which build the scripts take, how each module is compiled, and what the user sees meanwhile. The compiler is made up."""

import os
import shutil

from machine import MachineTest


class BuildTest(MachineTest):
    def setUp(self):
        super().setUp()
        for name in ("cmp", "find", "mv", "nproc", "touch", "wc"):
            (self.bin / name).symlink_to(shutil.which(name))
        self.add("curl")
        self.add("swiftc", """echo '"runtimeResourcePath": "/usr/lib/swift"'""")


class Choice(BuildTest):
    def setUp(self):
        super().setUp()
        (self.clone / "Package.swift").touch()
        self.add("program", 'echo "ran $0"')
        self.add("swift", 'mkdir -p ".build/$5"; cp bin/program ".build/$5/dmcheck"')

    def built(self):
        return [call.split(" -c ")[1].split()[0] for call in self.calls().splitlines() if call.startswith("swift build")]

    def check(self, **variables):
        return self.shell("Scripts/check cluster/sample-list.csv", **variables)

    def edit_a_source(self):
        for file in (self.clone / ".build").glob("*/*dmcheck"):
            os.utime(file, (0, 0))

    def test_the_first_answer_takes_the_quick_build_once(self):
        for _ in range(2):
            self.assertIn(".build/debug/dmcheck", self.check())
        self.assertEqual(self.built(), ["debug"])

    def test_an_optimised_program_is_taken_while_it_is_current(self):
        self.check(DMCHECK_OPTIMISED="yes")
        self.assertIn(".build/release/dmcheck", self.check())
        self.edit_a_source()
        self.assertIn(".build/debug/dmcheck", self.check())
        self.assertEqual(self.built(), ["release", "debug"])

    def test_what_is_installed_or_measured_is_optimised(self):
        self.check()
        for script in ("install --prefix here", "bench --answers"):
            self.edit_a_source()
            self.shell(f"Scripts/{script} || true")
        self.assertEqual(self.built(), ["debug", "release", "release"])


class Flags(BuildTest):
    def compile(self, module, configuration="debug", wishes="Values", package="."):
        folder = self.clone / ".build" / configuration / f"{module}.build"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "sources").write_text(f"{self.clone}/{package}/Sources/{module}/A.swift\n")
        (self.clone / "Scripts/lib/wishes").write_text(wishes)
        self.shell(f'Scripts/lib/swiftc -module-name {module} -output-file-map "{folder}/map" -incremental -c a.swift')
        return self.calls().splitlines()[-1].split(), (folder / "optimised").exists()

    def test_the_quick_build_optimises_only_what_is_wished(self):
        for module, flag, is_marked in (("Values", "-O", True), ("Node", "-Onone", False)):
            words, marked = self.compile(module)
            self.assertIn(flag, words)
            self.assertNotIn("-incremental", words)
            self.assertEqual(marked, is_marked)

    def test_a_suite_compiles_our_modules_file_by_file_and_forgets_their_optimisation(self):
        self.compile("Values")
        words, marked = self.compile("Values", wishes="Values incremental")
        self.assertIn("-incremental", words)
        self.assertFalse(marked)
        self.assertNotIn("-incremental", self.compile("NIO", wishes="incremental", package=".build/checkouts/nio")[0])

    def test_the_optimised_build_keeps_its_optimisation(self):
        self.assertNotIn("-Onone", self.compile("Node", "release")[0])


class Progress(BuildTest):
    def run_library(self, command):
        return self.shell(f"source Scripts/lib/common.sh; {command}")

    def test_the_time_left_follows_the_pace_of_this_machine(self):
        for seconds, percent, words in ((60, 5, ""), (60, 25, "3 minutes"), (240, 25, "12 minutes"), (600, 99, "a minute")):
            self.assertEqual(self.run_library(f"time_left {seconds} {percent}"), words and f", about {words} left\n")

    def test_progress_counts_the_finished_modules_and_objects(self):
        folder = self.clone / ".build/machine/debug"
        percents = [int(self.run_library("build_percent debug"))]
        for file in [f"CNIOBoringSSL.build/{number}.o" for number in range(100)], ["Modules/Shard.swiftmodule"]:
            for name in file:
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                (folder / name).touch()
            percents.append(int(self.run_library("build_percent debug")))
        self.assertEqual(percents[0], 0)
        self.assertEqual(percents, sorted(set(percents)))

    def test_every_module_that_progress_counts_exists(self):
        names = self.run_library('echo "${module_shares[@]%%:*}" "${hot_modules[@]}"').split()
        ours = [name for name in names if not name.startswith(("NIO", "ArgumentParser"))]
        self.assertEqual([name for name in ours if not (self.clone / "Sources" / name).is_dir()], [])

    def test_an_error_that_arrives_in_pieces_is_shown_and_kept_whole(self):
        build = "echo first; printf 'a.swift: err'; sleep 1.5; printf 'or: no such module'"
        self.assertIn("\na.swift: error: no such module\n", self.run_library(f"{{ {build}; }} | show_build dmcheck log"))
        self.assertEqual((self.clone / "log").read_text(), "first\na.swift: error: no such module\n")

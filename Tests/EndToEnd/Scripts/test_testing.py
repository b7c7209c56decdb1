"""Scripts/test on a machine without linters and browser. The build and the program's tests are made up."""

import functools
import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import sys

from machine import ROOT, MachineTest


def report(*lines):
    """A command for the program `tests`, which writes a report as Swift Testing does."""
    lines = ['<?xml version="1.0" encoding="UTF-8"?>', "<testsuites>", *lines]
    return f"""[[ $* =~ --xunit-output\\ ([^\\ ]+) ]] && printf '%s\\n' {shlex.join(lines)} >"${{BASH_REMATCH[1]}}" """


def totals(tests, failures=0, skipped=0):
    return f'  <testsuite name="TestResults" errors="0" tests="{tests}" failures="{failures}" skipped="{skipped}" time="0.5">'


def passing_design():
    """What Swift Testing prints if all tests in DesignTests pass."""
    sources = "".join(file.read_text() for file in (ROOT / "Tests/EndToEnd/DesignTests").glob("*.swift"))
    titles = re.findall(r'@Test\(\s*(".*?")', sources)
    return "".join(f"◇ Test {title} started.\n✔ Test {title} passed after 1 second.\n" for title in titles)


class ScriptTest(MachineTest):
    DESIGN = '[[ $* != *--filter*DesignTests* ]] || cat "$HOME/design"'
    PASSED = (
        f"{report(totals(7))}; {DESIGN}; echo '✔ Test good() passed after 1 second.'; echo '✔ Test run with 7 tests passed after 1 second.'"
    )

    def setUp(self):
        super().setUp()
        for name in ("awk", "cmp", "cut", "nice", "sha256sum", "shuf", "sort", "wc"):
            (self.bin / name).symlink_to(shutil.which(name))
        self.add_apt()
        self.add("program")
        self.add("tests", self.PASSED)
        (self.clone / "design").write_text(passing_design())
        self.add("python3", "[[ $2 != pip ]]")
        self.add_swift()
        (self.clone / "Scripts/run").write_text('#!/usr/bin/env bash\n"$DMCHECK_BIN" main job "$DMCHECK_BIN"\n')
        (self.clone / "Scripts/chaos").write_text('#!/usr/bin/env bash\n"$DMCHECK_BIN" chaos "$@"\n')
        (self.clone / "Scripts/dev/generate-sample-users").write_text("#!/usr/bin/env bash\ncat cluster/sample-users.csv\n")


class ShortRun(ScriptTest):
    def test_it_shows_a_line_for_each_step(self):
        steps, _, summary = self.shell("Scripts/test", CI="true").partition("\n== summary")
        names = [
            "build", "no warnings", "protocols and simulations", "cases of the design", "unit tests", "check against the truth", "main job",
            "chaos",
        ]
        self.assertCountEqual([re.sub(r" +passed +\d+ s, processor +\d+ s", "", line) for line in steps.splitlines()], names)
        self.assertIn("Scripts/test --all", summary)

    def test_it_shows_in_full_only_what_fails(self):
        self.add("tests", f"{self.PASSED}; echo '↳ 1 is not 2'; echo '✘ Test bad() failed after 1 second.'; exit 1")
        output = self.shell("Scripts/test", status=1)
        self.assertIn("1 is not 2", output)
        self.assertNotIn("good()", output)

    def test_it_hides_an_argument_of_several_lines_and_nothing_after_it(self):
        lines = [
            "◇ Test case passing 1 argument text → first line", "second line to good(text:) started.", "↳ 1 is not 2",
            "◇ Test case passing 1 argument text → only line to good(text:) started.", "↳ 3 is not 4",
        ]
        self.add("tests", f"printf '%s\\n' {shlex.join(lines)}; {self.PASSED}; exit 1")
        output = self.shell("Scripts/test", status=1)
        self.assertIn("\n↳ 1 is not 2\n↳ 3 is not 4\n", output)
        self.assertNotRegex(output, "(first|second|only) line")

    def test_it_installs_nothing_beyond_the_needs_of_the_program_and_python(self):
        self.add("id", "echo 0")
        for name in ("dpkg-query", "micromamba"):
            self.add(name)
        needed = self.shell('source Scripts/lib/common.sh; echo "${needed_packages[@]}"').strip()
        self.shell("Scripts/test")
        self.assertEqual(re.findall(r"install -y (.*) -q", self.calls()), [f"{needed} python3"])
        self.assertNotRegex(self.calls(), r"micromamba|pip|apt-get download")

    def test_it_builds_the_program_as_the_other_scripts_do(self):
        (self.bin / "swift").rename(self.bin / "swiftpm")
        self.add("swift", '[[ $* != *--@(product|build-tests)* ]] || echo "$DMCHECK_OPTIMISED_MODULES $*" >>builds; swiftpm "$@"')
        self.shell("(source Scripts/lib/common.sh; build) && Scripts/test --design && Scripts/test && Scripts/test --all")
        program, design, short, whole = re.sub(r"--(product|build-tests).*", "", (self.clone / "builds").read_text()).splitlines()
        self.assertEqual([design, short], [program] * 2)
        self.assertNotEqual(whole, program)


class DesignCases(ScriptTest):
    def outcomes(self, output):
        listed = output.partition("\n== cases of the design\n")[2]
        return dict(re.findall(r"^(7\.[\d.]+) +\w.*\.  +(\w[\w ]*)$", listed, re.M))

    def test_each_run_ends_with_a_line_for_each_case_and_runs_them_once(self):
        sections = {"7.1": 8, "7.2": 5, "7.3": 8, "7.4": 3, "7.5": 5}
        cases = [f"{section}.{number + 1}" for section, count in sections.items() for number in range(count)] + ["7.6"]
        for option in ("", "--design", "--all"):
            with self.subTest(option):
                output = self.shell(f": >calls; Scripts/test {option}")
                self.assertEqual(list(self.outcomes(output).items()), [(case, "passed") for case in cases])
                self.assertIn("30 of 30 cases passed", output.splitlines()[-4:])
                runs = re.findall(r"^tests .*", self.calls(), re.M)
                self.assertEqual(sum(self.selects_design(run) for run in runs), 1)
                self.assertEqual(len(runs) == 1, option == "--design")

    def selects_design(self, run):
        test = "DesignTests.LeasingTests/T_7_2_1_oneBucket()"
        filters, skips = ([bool(re.search(text, test)) for text in re.findall(rf"--{name} (\S+)", run)] for name in ("filter", "skip"))
        return all(filters) and not any(skips)

    def test_a_case_that_has_no_test_or_has_not_passed_fails_the_run(self):
        lines = [line for line in passing_design().splitlines() if not re.search(r"7\.1\.1|7\.2\.1|7\.4\.3", line)] + [
            '➜ Test "one (7.2.1)" skipped.',
            '◇ Test "two (7.4.3)" started.', '✔ Test "two (7.4.3)" with 10 test cases passed after 1 second.',
            '◇ Test "three (7.3.3, N1, 7.3.4)" started.', '✘ Test "three (7.3.3, N1, 7.3.4)" failed after 1 second with 1 issue.',
            '↳ it printed ✔ Test "four (7.1.1)" passed after 1 second.', '✔ Test "five (7.1.10)" passed after 1 second.',
        ]
        (self.clone / "design").write_text("\n".join(lines) + "\n")
        output = self.shell("Scripts/test --design", status=1)
        others = {case: outcome for case, outcome in self.outcomes(output).items() if outcome != "passed"}
        self.assertEqual(others, {"7.1.1": "NO TEST", "7.2.1": "SKIPPED", "7.3.3": "FAILED", "7.3.4": "FAILED"})
        self.assertTrue(output.endswith("26 of 30 cases passed\n\ntest: failed: cases of the design\n"), output)

    def test_the_report_stands_in_for_lost_lines_of_the_output(self):
        lost = r"7\.1\.1|7\.2\.1|7\.5\.5.*passed"
        (self.clone / "design").write_text("".join(line for line in passing_design().splitlines(True) if not re.search(lost, line)))
        case = '    <testcase classname="DesignTests.Some" name="{}()" time="1"{}>'.format
        cases = [case("T_7_1_1_first", " /"), case("T_7_5_3_and_T_7_5_5_both", " /"), case("T_7_2_1_bad", ""), "<failure />", "</testcase>"]
        self.add("tests", f"{report(totals(30), *cases)}; {self.DESIGN}")
        outcomes = self.outcomes(self.shell("Scripts/test --design", status=1))
        self.assertEqual([case for case, outcome in outcomes.items() if outcome != "passed"], ["7.2.1"])

    def test_after_a_crash_it_tells_the_running_case_from_those_that_never_began(self):
        self.add("tests", """echo '◇ Test "one (7.1.2)" started.'; exit 132""")
        outcomes = self.outcomes(self.shell("Scripts/test --design", status=1))
        self.assertEqual((outcomes["7.1.2"], outcomes["7.1.3"]), ("DID NOT END", "NOT RUN"))


class Counts(ScriptTest):
    def test_the_reports_of_all_groups_and_of_python_are_added_up(self):
        self.add("tests", f"{self.PASSED}; {report(totals(100, failures=4, skipped=10))}; exit 1")
        self.add("python3", "printf '%s\\n' 'Ran 9 tests in 0.1s' '' 'FAILED (failures=1, errors=2, skipped=3)'; exit 1")
        self.assertIn("\ntests: 339, skipped: 33, failures: 15\ntime: ", self.shell("Scripts/test", status=1))

    def test_a_group_that_has_crashed_is_named_as_not_counted(self):
        self.add("tests", f"{self.PASSED}; [[ $* == *--no-parallel* ]] || {{ {report()}; exit 1; }}")
        output = self.shell("Scripts/test", status=1)
        self.assertIn("\ntests: 14, skipped: 0, failures: 0\ngroups of tests that ended early, and are not counted: 1\n", output)

    def test_a_report_with_several_targets_is_counted_whole(self):
        self.add("tests", f"{self.PASSED}; [[ $* == *--no-parallel* ]] || {report(totals(3), totals(4))}")
        self.assertIn("\ntests: 21, skipped: 0, failures: 0\ntime: ", self.shell("Scripts/test"))

    def test_a_failed_build_still_has_a_summary(self):
        (self.bin / "program").unlink()
        self.assertRegex(self.shell("Scripts/test", status=1), r"\ntests: 0, skipped: 0, failures: 0\ntime: .*\ntest: failed: build\n")


class Seeds(ScriptTest):
    def seeds(self, command):
        self.add("tests", f'{self.PASSED}; program first seed "${{DMCHECK_FIRST_SEED:-1}}"')
        self.output = self.shell(f": >calls; {command}")
        return re.findall(r"seed (\d+)", self.calls())

    def test_they_are_fixed_in_the_short_run_and_can_be_chosen(self):
        self.assertEqual(self.seeds("Scripts/test"), ["1"] * 4)
        self.assertEqual(self.seeds("DMCHECK_FIRST_SEED=9 Scripts/test --all"), ["9"] * 5)

    def test_those_of_the_whole_run_follow_from_the_simulated_code_alone(self):
        before = self.seeds("Scripts/test --all")
        self.assertEqual(before, before[:1] * 5)
        (self.clone / "Sources").unlink()
        shutil.copytree(ROOT / "Sources", self.clone / "Sources")
        for files, is_kept in (
            ("Manual/API.md Client/dmcheck/Dmcheck.swift Core/Coordinator/Limits.swift~", True),
            ("Core/Coordinator/Limits.swift", False), ("Protocols/Consensus/Log.swift", False),
        ):
            with self.subTest(files):
                after = self.seeds(f"(cd Sources; echo | tee -a {files}); Scripts/test --all")
                self.assertEqual(after == before, is_kept)
                before = after

    def test_those_of_a_long_run_are_random_and_printed(self):
        first, second = self.seeds("Scripts/test --long 1"), self.seeds("Scripts/test --long 1")
        self.assertNotEqual(first, second)
        self.assertIn(f"DMCHECK_FIRST_SEED={second[0]}\n", self.output)
        self.assertRegex(self.calls(), "YearTests.*MonthsTests")

    def test_the_summary_says_how_to_repeat_a_failure_and_a_crash(self):
        self.add("tests", "printf '%s\\n' 'seed begins: one' '↳ to repeat: one' 'seed ends: one' 'seed begins: two'; exit 132")
        summary = self.shell("Scripts/test --filter Any", status=1).partition("== summary")[2]
        self.assertIn("\nto repeat: one\ndid not end: two\ntest: failed: tests\n", summary)

    def test_a_long_run_is_ended_only_by_silence(self):
        self.add("tests", "for seed in {1..30}; do echo seed $seed; sleep 0.3; done; sleep 600")
        output = self.shell("Scripts/test --long 1", status=1, DMCHECK_TEST_LIMIT="6")
        self.assertIn("seed 30\nstopped after 6 s without any output\n", output)


class Times(ScriptTest):
    def run_library(self, command):
        return self.shell(f"source Scripts/lib/steps.sh; log=$PWD; {command}")

    def test_a_step_counts_the_work_of_its_programs_and_not_their_waiting(self):
        busy = f"{shlex.quote(sys.executable)} -c 'import time\nwhile time.process_time() < 0.5: pass'"
        working, waiting = self.run_library(f"measured one {busy}; measured two sleep 0.5; cat one two").split()
        self.assertGreaterEqual(int(working), 500)
        self.assertLess(int(waiting), 250)

    def test_the_slowest_suites_come_from_all_lanes_but_the_simulations(self):
        lines = [
            '◇ Suite "Outer" started.', "◇ Suite Inner started.", "✔ Suite Inner passed after 70.5 seconds.",
            '✔ Suite "Outer" passed after 100.5 seconds.', *(f'✔ Suite "Small {number}" passed after {number}.0 seconds.' for number in range(9)),
        ]
        self.add("tests", f"[[ $* != *--filter*ChaosTests* ]] || printf '%s\\n' {shlex.join(lines)}; {self.PASSED}")
        listed = self.shell("Scripts/test --all").partition("the slowest suites:\n")[2]
        found = re.findall(r"^ +(\d+) s  (.*): (.*)", listed, re.M)
        self.assertEqual(found[:2], [("70", "tests with real nodes", "Inner"), ("30", "tests with real nodes", "Outer")])
        self.assertEqual(len(found), 10)

    def test_the_forecast_scales_the_work_and_keeps_the_waiting(self):
        # 300 s of waiting, and work that takes twice as long on the slowest machine, whose two cores share it.
        for processor_minutes, minutes in ((70, 75), (71, 76)):
            output = self.run_library(
                f"echo $((slowest_compilation_milliseconds / 2)) >samples; show_forecast 3000 10 {60_000 * processor_minutes}")
            self.assertIn(f"about {minutes} minutes", output)
            self.assertEqual("warning:" in output, minutes > 75)

    def test_a_slow_run_is_a_warning_and_no_failure(self):
        self.add("swiftc", "for _ in {1..2000}; do :; done")
        timing = self.clone / "Scripts/lib/timing.sh"
        timing.write_text(timing.read_text() + "warning_minutes=-1\n")
        summary = self.shell("Scripts/test --all", DMCHECK_OPTIMISED="yes").partition("== summary")[2]
        self.assertRegex(summary, r"\ntime: .*, processor .*; the cores idled \d+ % of it\non the slowest machine: .*\nwarning: ")


class Rules(ScriptTest):
    def test_the_check_of_the_pure_layers_finds_a_clock_and_a_module_that_has_moved(self):
        (self.clone / "Sources").unlink()
        shutil.copytree(ROOT / "Sources", self.clone / "Sources")
        module = self.clone / "Sources/Protocols/Consensus"
        (module / "Now.swift").write_text("let now = Date()\n")
        self.assertIn("failed: pure layers\n", self.shell("Scripts/test --all", status=1))
        shutil.rmtree(module)
        self.assertIn("failed: pure layers\n", self.shell("Scripts/test --all", status=1))


class Summary(ScriptTest):
    def test_the_tests_run_and_the_summary_names_what_was_left_out(self):
        summary = self.shell("Scripts/test --all").partition("== summary")[2]
        self.assertIn("\ntests: 28, skipped: 0, failures: 0\n", summary)
        self.assertIn("left out: types of JavaScript (tsc)", summary)
        self.assertIn("left out: the pages in a browser", summary)
        self.assertNotIn("everything passed", summary)

    def test_the_entry_point_of_ci_fails(self):
        self.assertIn("failed: lint and types configuration browser\n", self.shell(".ci/run", status=1))

    def test_a_failure_in_any_lane_fails_the_run(self):
        for pattern, step in (("ChaosTests", "tests with real nodes"), ("ConsensusTests", "protocols and simulations")):
            with self.subTest(step):
                self.add("tests", f"{self.PASSED}; [[ $* != *--filter*{pattern}* ]]")
                self.assertIn(f"failed: {step}\n", self.shell("Scripts/test --all", status=1))

    def test_ci_runs_the_tests_and_the_main_job_with_the_optimised_program(self):
        self.shell(".ci/run", status=1)
        runs = re.findall(r"^tests .*", self.calls(), re.M)
        self.assertEqual(["-c release" in run and "-Onone" not in run for run in runs], [True] * 4)
        self.assertRegex(self.calls(), r"main job .*/optimised-programs/dmcheck")

    def test_a_warning_fails_ci_unless_it_is_about_the_build_system_itself(self):
        notice = "warning: '--build-system native' has been deprecated and will be removed in a future release"
        noise = "Package.swift: Wire: clang: warning: argument unused during compilation: '-rdynamic'"
        self.shell("Scripts/test --filter Any", CI="true", SWIFT_SAYS=f"{notice}\n{noise}")
        output = self.shell("Scripts/test --filter Any", status=1, CI="true", SWIFT_SAYS="warning: a file is unhandled")
        self.assertIn("failed: no warnings", output)

    def test_a_warning_is_a_note_outside_ci(self):
        output = self.shell("Scripts/test --filter Any", SWIFT_SAYS="Sources/A.swift:1:1: warning: the task is not used")
        steps, _, summary = output.partition("== summary")
        self.assertIn("the task is not used", steps.partition("== no warnings")[2])
        self.assertRegex(summary, r"\nno warnings +note ")
        self.assertIn("note: see the findings of the compiler", summary)
        self.assertTrue(summary.endswith("\npassed, with notes\n"), summary)

    def test_findings_of_the_formatter_and_the_linters_fail_only_ci(self):
        (self.clone / "Scripts/dev/format").write_text("#!/usr/bin/env bash\nexit 1\n")
        for tool in ("shellcheck", "biome", "tsc", "promtool"):
            self.add(tool)
        for tool in ("ruff", "systemd-analyze"):
            self.add(tool, "echo a new rule; exit 1")
        summary = self.shell("Scripts/test --all").partition("== summary")[2]
        self.assertEqual(re.findall(r"^(\w.*?) +note +\d+ s, processor", summary, re.M), ["format", "lint and types", "configuration"])
        self.assertIn("failed: format lint and types configuration browser\n", self.shell(".ci/run", status=1))

    def test_a_wrong_alert_is_no_matter_of_style(self):
        self.add("promtool", "[[ $1 != test ]]")
        self.add("systemd-analyze", "exit 1")
        self.assertIn("failed: configuration\n", self.shell("Scripts/test --all", status=1))

    def test_no_test_outlives_a_run_that_is_stopped(self):
        # As SwiftPM does, it starts the tests in a process group of their own. They hold a pipe open while they live.
        self.add("tests", 'set -m; sleep 600 >"$HOME/alive" & wait')
        os.mkfifo(self.clone / "alive")
        for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            with self.subTest(stop.name):
                run = subprocess.Popen(
                    ["timeout", "60", "Scripts/test", "--filter", "Any"], cwd=self.clone, start_new_session=True,
                    # Under nohup or in the background, the signal would be ignored.
                    preexec_fn=functools.partial(signal.signal, stop, signal.SIG_DFL),
                    env={"PATH": str(self.bin), "HOME": str(self.clone)}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                )
                with open(self.clone / "alive") as alive:
                    os.killpg(run.pid, stop)
                    self.assertEqual(select.select([alive], [], [], 60)[0], [alive])
                run.wait()

    def test_a_run_fails_if_no_test_ran_or_a_slow_one_was_skipped(self):
        for output in ("Test run with 0 tests passed", "Test run with 7 tests passed. Skipped: Scripts/test --all runs it"):
            with self.subTest(output):
                self.add("tests", f"echo '{output}'")
                self.assertIn("failed: tests\n", self.shell("Scripts/test --filter Any", status=1))

"""Package.swift is the map of the modules. These tests compare it with the sources."""

import json
import re
import subprocess
import tempfile
import unittest

from machine import ROOT

IMPORT = re.compile(r"^\s*(?:@\w+ |public |package |internal |private )*import (?:(?:enum|struct|class|func|protocol|typealias) )?(\w+)", re.M)
TOOLCHAIN = {"Darwin", "Dispatch", "Foundation", "FoundationEssentials", "Glibc", "Musl", "Synchronization", "Testing"}
# Only a build with the trait of that name has this import.
PLANTED = ("Node", "PlantedFaults")
# The folders of Sources, from the bottom to the top.
LAYERS = ["Support", "Protocols", "Model", "Core", "Server", "Client"]


def folder(target):
    return ROOT / target["path"]


def declared(target):
    return {next(iter(dependency.values()))[0] for dependency in target["dependencies"]}


def imported(target):
    names = {name for file in folder(target).rglob("*.swift") for name in IMPORT.findall(file.read_text())}
    return {name.replace("_", "-") for name in names - TOOLCHAIN}


class Manifest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # With a folder of its own, SwiftPM does not wait for a build or for other tests.
        with tempfile.TemporaryDirectory() as scratch:
            command = ["swift", "package", "--package-path", ROOT, "--scratch-path", scratch, "dump-package"]
            cls.targets = json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)["targets"]

    def test_each_module_declares_exactly_what_it_imports(self):
        for target in self.targets:
            with self.subTest(target["name"]):
                linked = {"TestEnvironment"} if target["type"] == "test" else set()
                self.assertEqual(declared(target), imported(target) | linked)

    def test_each_module_imports_only_those_that_stand_earlier(self):
        names = [target["name"] for target in self.targets]
        later = [
            (target["name"], name) for position, target in enumerate(self.targets) for name in declared(target) if name in names[position:]
        ]
        self.assertEqual(later, [PLANTED])

    def test_the_folders_stand_in_the_order_of_the_layers(self):
        layers = [folder(target).parent.name for target in self.targets if target["path"].startswith("Sources/")]
        self.assertEqual(layers, sorted(layers, key=LAYERS.index))

    def test_sources_holds_only_the_layers_with_their_modules_and_the_manual(self):
        self.assertCountEqual([path.name for path in ROOT.glob("Sources/[!.]*")], [*LAYERS, "Manual"])
        found = {path for layer in LAYERS for path in ROOT.glob(f"Sources/{layer}/[!.]*")}
        self.assertEqual(found - {folder(target) for target in self.targets}, set())

    def test_only_the_client_library_passes_imports_on(self):
        files = [file for file in (ROOT / "Sources").rglob("*.swift") if "@_exported" in file.read_text()]
        self.assertEqual({file.relative_to(ROOT).parts[2] for file in files}, {"CheckClient"})

    def test_the_architecture_page_lists_the_modules_from_the_top_down(self):
        section = (ROOT / "Sources/Manual/Architecture.md").read_text().partition("\n## Modules\n")[2].partition("\n## ")[0]
        listed, layer = [], None
        for heading, cell in re.findall(r"^\|([\w ]+)\| (`.*?) \|", section, re.M):
            layer = heading.strip() or layer
            listed += [f"Sources/{layer}/{name}" for name in re.findall(r"`(\w+)`", cell)]
        modules = [target["path"] for target in self.targets if target["path"].startswith("Sources/") and target["type"] != "system"]
        self.assertEqual(listed, modules[::-1])

    def test_each_system_library_is_named_if_it_is_missing(self):
        for target in (target for target in self.targets if target["type"] == "system"):
            with self.subTest(target["name"]):
                [package] = target["providers"][0]["apt"][0]
                self.assertRegex((folder(target) / "shim.h").read_text(), f"#error .* install {package}")
                self.assertRegex((ROOT / "Scripts/lib/packages.sh").read_text(), rf"\nneeded_packages=\(.*{package}")

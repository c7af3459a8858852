"""Runs tests/run in a copy of its scripts, with a cargo that only prints."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

PASSED = "test result: ok. 1 passed"
LIBRARY = """
ROOT=$PWD BOLD='' PLAIN=''
say() { echo "$*"; }
fail() { echo "$*"; exit 1; }
prerequisites() { :; }
test_prerequisites() { :; }
without_incremental_compilation() { :; }
with_kafka() { export CLUSTER_FEATURES=kafka; }
build_environment() { CARGO_TARGET_DIR=$ROOT; }
"""


def run(arguments, printed=PASSED, **variables):
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        shutil.copytree(Path(__file__).parent, root / "tests/suite")
        shutil.copy(Path(__file__).parents[1] / "run", root / "tests")
        (root / "cluster").mkdir()
        (root / "cluster/lib.sh").write_text(LIBRARY)
        (root / "cargo").write_text(f"#!/bin/sh\necho cargo $*\necho '{printed}'\n")
        (root / "cargo").chmod(0o755)

        variables["PATH"] = f"{root}:{os.environ['PATH']}"
        command = ["tests/run", *arguments.split()]
        return subprocess.run(command, cwd=root, env=variables, capture_output=True, text=True, check=False)


def exit_code(arguments, printed=PASSED, **variables):
    return run(arguments, printed, **variables).returncode


class ExitCodes(unittest.TestCase):
    def test_no_selection_is_ignored(self):
        for arguments in ("--full --slice kafka", "--slice lint tidy", "tidy --list", "tidy --only units", "--only"):
            self.assertEqual(exit_code(arguments), 2, arguments)

    def test_a_run_passes_only_if_its_tests_have_run(self):
        for arguments in ("tidy", "--only tidy"):
            self.assertEqual(exit_code(arguments), 0)
            self.assertEqual(exit_code(arguments, "test result: ok. 0 passed"), 1)
            self.assertEqual(exit_code(arguments, f"skipped: no browser\n{PASSED}"), 0)
            self.assertEqual(exit_code(arguments, f"skipped: no browser\n{PASSED}", CI="1"), 1)

    def test_a_missing_binary_is_refused(self):
        self.assertEqual(exit_code("--only build", TRIVET_BINARY="/missing"), 2)


class FilteredClusterTests(unittest.TestCase):
    def commands(self, mark, name="orders::pay"):
        ran = run(f"cluster {name}", f"{name}: test\ntest {name} ... ignored, {mark}\n{PASSED}")
        self.assertEqual(ran.returncode, 0, ran)
        return [line for line in ran.stdout.splitlines() if line.startswith("cargo ")]

    def test_only_a_demanding_test_gets_the_optimised_binary(self):
        for mark, is_optimised in (("slice cluster", False), ("slice databases", False), ("slice timing", True)):
            self.assertEqual(any("--release" in command for command in self.commands(mark)), is_optimised, mark)
        self.assertIn("--release", " ".join(self.commands("slice cluster", "orders::pay_under_load")))

    def test_only_the_tests_of_kafka_are_compiled_with_it(self):
        self.assertIn("--features kafka", self.commands("slice kafka", "links::kafka")[-1])
        self.assertNotIn("kafka", self.commands("slice timing")[-1])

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
build_environment() { CARGO_TARGET_DIR=$ROOT; }
"""


def exit_code(arguments, printed=PASSED, **variables):
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        shutil.copytree(Path(__file__).parent, root / "tests/suite")
        shutil.copy(Path(__file__).parents[1] / "run", root / "tests")
        (root / "cluster").mkdir()
        (root / "cluster/lib.sh").write_text(LIBRARY)
        (root / "cargo").write_text(f"#!/bin/sh\necho '{printed}'\n")
        (root / "cargo").chmod(0o755)

        variables["PATH"] = f"{root}:{os.environ['PATH']}"
        command = ["tests/run", *arguments.split()]
        return subprocess.run(command, cwd=root, env=variables, capture_output=True, check=False).returncode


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

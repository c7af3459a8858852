"""Runs .ci/run with a simulated clock, and with parts that only advance it."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

MOCKS = {
    "bin/date": "cat clock",
    "bin/git": 'printf "%07x\\n" "$COMMIT"',
    "bin/timeout": """
        end=$(($(cat clock) + $3))
        shift 3
        "$@" || exit
        [ "$(cat clock)" -le $end ] || { echo $end >clock; exit 124; }
    """,
    "tests/run": """
        [ "$1" != --list ] || { printf 'check %s\\n' first lint shipped $(seq -f 's%g' "$SLICES"); exit; }
        [ $# = 0 ] && minutes=$FIRST_MINUTES || minutes=10
        [ "$2" != build ] || minutes=$BUILD_MINUTES
        echo $(($(cat clock) + 60 * minutes)) >clock
        [ -n "$CI" ] && [ "${2:-first}" != "$FAILING" ]
    """,
}


def run_ci(commit=0, slices=5, first_minutes=10, build_minutes=0, failing="none"):
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory)
        shutil.copytree(Path(__file__).parents[2] / ".ci", root / ".ci")
        (root / "clock").write_text("0")
        for name, script in MOCKS.items():
            (root / name).parent.mkdir(exist_ok=True)
            (root / name).write_text(f"#!/bin/sh\n{script}\n")
            (root / name).chmod(0o755)

        variables = {
            "PATH": f"{root}/bin:{os.environ['PATH']}",
            "COMMIT": str(commit),
            "SLICES": str(slices),
            "FIRST_MINUTES": str(first_minutes),
            "BUILD_MINUTES": str(build_minutes),
            "FAILING": failing,
        }
        return subprocess.run([root / ".ci/run"], env=variables, capture_output=True, text=True, check=False)


class Rotation(unittest.TestCase):
    def test_the_commit_selects_the_slices_and_the_others_are_named(self):
        ran = run_ci(commit=9)
        self.assertEqual(ran.returncode, 0)
        self.assertIn("passed: first lint shipped s5 s1\nleft out: s2 s3 s4 ", ran.stdout)

    def test_more_slices_take_no_more_time(self):
        for slices in (5, 50):
            self.assertIn("took 50 min", run_ci(slices=slices).stdout)

    def test_one_slice_runs_even_after_a_slow_build(self):
        self.assertIn("passed: first lint shipped s1\n", run_ci(first_minutes=35).stdout)

    def test_no_slice_begins_that_could_outlast_the_job(self):
        self.assertIn("passed: first lint shipped\nleft out: s1 s2 ", run_ci(first_minutes=55).stdout)

    def test_a_build_that_would_outlast_the_job_is_left_out(self):
        for first_minutes, took in ((50, 78), (70, 80)):
            ran = run_ci(first_minutes=first_minutes, build_minutes=35)
            self.assertEqual(ran.returncode, 0)
            self.assertIn("passed: first lint\nleft out: shipped s1 s2 ", ran.stdout)
            self.assertIn(f"took {took} min", ran.stdout)

    def test_a_build_that_fails_is_not_left_out(self):
        self.assertIn("==> shipped", run_ci(failing="build").stdout)

    def test_each_failed_part_fails_the_run(self):
        for part in ("first", "lint", "shipped", "s2"):
            ran = run_ci(failing=part)
            self.assertEqual(ran.returncode, 1)
            self.assertIn(f"failed: {part}\n", ran.stdout)

    def test_a_run_without_slices_fails(self):
        self.assertEqual(run_ci(slices=0).returncode, 1)

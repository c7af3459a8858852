"""Tests of the model itself: it notices wrong answers, and shrinks a day to the steps that matter."""

import os
import tempfile
import unittest
from collections import Counter
from pathlib import Path

import report
from clock import Window
from day import judge, may, must
from features.history import NoteTime
from features.rows import Delete, Put, Read
from features.tables import CreateTable, Table, Version
from runner import Finding, Script, Settings, replay
from shell import Answer, Fault
from shrink import shrink

DAY = Script(1, [CreateTable("stock"), Put("stock", "k1"), Delete("stock", "k1"), Read("scan", "stock", "k1")])


def answer(exit_code=0, output="", errors="", at=0):
    return Answer("scan", exit_code, output, errors, Window(at, at + 10))


class Judging(unittest.TestCase):
    def test_a_refusal_needs_a_reason_that_fits(self):
        refusal = answer(1, errors="trivet: HISTORY_TRIMMED: too old")
        self.assertFalse(judge(refusal, may(True, "old", "HISTORY_TRIMMED")))
        self.assertRaises(Fault, judge, refusal, may(False, "old", "HISTORY_TRIMMED"))
        self.assertRaises(Fault, judge, refusal, may(True, "unknown", "UNKNOWN_TABLE", 3))

    def test_only_a_certain_reason_forbids_success(self):
        self.assertTrue(judge(answer(), may(True, "old", 1)))
        self.assertRaises(Fault, judge, answer(), must(True, "old", 1))

    def test_a_row_may_be_present_or_absent_only_while_it_can_expire(self):
        table = Table("hash", 1_000)
        table.versions.append(Version("k", "v", Window(1_000, 2_000)))
        row = '{"key": "k", "value": "v", "expires": "1970-01-01T00:00:01.500Z"}'
        for output, at in ((row, 500), (row, 1_500), ("", 1_500), ("", 2_500)):
            table.compare(answer(output=output, at=at))
        for output, at in (("", 500), (row, 2_500), ('{"key": "k", "value": "v"}', 500)):
            self.assertRaises(Fault, table.compare, answer(output=output, at=at))

    def test_a_run_of_refusals_or_of_one_feature_is_vacuous(self):
        self.assertEqual(report.vacuous(Counter({("Put", "done"): 30, ("Put", "refused"): 10})), [])
        self.assertTrue(report.vacuous(Counter({("Put", "done"): 10, ("Put", "refused"): 30})))
        self.assertIn("no step of tables succeeded", report.vacuous(Counter({("Put", "done"): 1_000})))


class Shrinking(unittest.TestCase):
    def test_only_the_steps_and_options_that_cause_the_fault_remain(self):
        def fails(script):
            kinds = [type(step) for step in script.steps]
            has_ttl = any(isinstance(step, Put) and step.ttl_ms for step in script.steps)
            return Finding(Fault("kind"), script, []) if has_ttl and Delete in kinds else None

        noise = [NoteTime(f"t{number}") for number in range(9)]
        steps = [*noise, Put("a", "k1", "7", 300, "t9"), *noise, Delete("a", "k", prefix=True), *noise]
        shrunk = shrink(fails(Script(3, steps)), fails, 3_600)
        self.assertEqual(shrunk.script, Script(1, [Put("a", "k1", ttl_ms=300), Delete("a", "k")]))

    def test_a_saved_day_is_read_back_unchanged(self):
        self.assertEqual(Script.decode(DAY.encode()), DAY)


class WrongBinaries(unittest.TestCase):
    def faults(self, case):
        """The kinds of faults in `DAY` if a shell script handles some commands in place of the binary."""
        with tempfile.TemporaryDirectory() as directory:
            binary, real = Path(directory) / "trivet", Path(os.environ["TRIVET_BINARY"]).absolute()
            binary.write_text(f'#!/bin/sh\ncase "$*" in {case} ;; esac\nexec "{real}" "$@"\n')
            binary.chmod(0o755)
            return list(replay(Settings(binary, 120, long=False, keep_going=False), DAY).findings)

    def test_a_binary_that_refuses_writes_fails(self):
        self.assertEqual(self.faults("*' put '*) exit 1"), ["`put` is refused without a reason (exit code 1)"])

    def test_a_binary_that_only_pretends_to_delete_fails(self):
        self.assertEqual(self.faults("*' del '*) echo '{}'; exit 0"), ["`scan` returns wrong rows"])

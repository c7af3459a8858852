"""Tests of the model itself: it notices wrong answers, and shrinks a day to the steps that matter."""

import itertools
import json
import os
import tempfile
import unittest
from collections import Counter
from pathlib import Path

import clock
import report
from catalog import Catalog
from clock import Window
from day import judge, may, must
from features.backups import TakeBackup
from features.edits import Expire, Patch, SetDefaultTtl
from features.history import History, NoteTime, Rollback, compare_history
from features.links import CreateLink, DropLink, PauseLink, ResumeLink, replayed
from features.nodes import Restart
from features.restores import Restore
from features.rows import Delete, Import, Put, Read, Wait
from features.sources import ChangeSource, DropSource, FeedTable
from features.tables import CreateTable, RenameTable, Table, TruncateTable, Version
from features.views import CreateView, Definition, DropView, ReadView
from features.watches import ContinueWatch, Follower, StartWatch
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


def change(at, value=None):
    return {"key": "k", "version": str(at), "time": clock.show(at)} | ({"value": value} if value else {})


def printed(lines, at=0):
    return answer(output="\n".join(map(json.dumps, lines)), at=at)


def watch(table, changes, start=0, received=()):
    follower = Follower("stock", table.identity, Window(start, start), set(received), [])
    follower.receive(table, printed(changes), len(changes))


def history(table, changes):
    compare_history(table, "k", changes[::-1])


class ExpiredRows(unittest.TestCase):
    OLD, DELETION, NEW = change(700, "old"), change(2_000), change(3_000, "new")

    def table(self, view_ms=1):
        table = Table("hash", clock.HOUR)
        table.versions = [Version("k", "old", Window(1_000, 1_100)), Version("k", "new")]
        table.deletions.allowed_from_ms = view_ms
        return table

    def test_only_one_deletion_may_follow_an_expiry_and_only_with_a_view(self):
        old, deletion, new = self.OLD, self.DELETION, self.NEW
        for read in (watch, history):
            read(self.table(), [old, new])
            read(self.table(), [old, deletion, new])
            for view_ms, changes in (
                (None, [old, deletion, new]),
                (2_500, [old, deletion, new]),
                (1, [old, change(900), new]),
                (1, [old, deletion, deletion, new]),
                (1, [old, deletion, change(2_100), new]),
                (1, [old, new, change(4_000)]),
                (1, [deletion, new]),
            ):
                self.assertRaises(Fault, read, self.table(view_ms), changes)

    def test_all_answers_agree_on_a_deletion(self):
        courses = ([self.OLD, self.NEW], [self.OLD, self.DELETION, self.NEW], [self.OLD, change(2_100), self.NEW])
        for first, second in itertools.product((watch, history), repeat=2):
            for one, other in itertools.permutations(courses, 2):
                table = self.table()
                first(table, one)
                second(table, one)
                self.assertRaises(Fault, second, table, other)

    def test_a_watch_receives_a_deletion_only_if_it_starts_before_it(self):
        table = self.table()
        watch(table, [self.NEW], 2_500, [0])
        watch(table, [self.DELETION, self.NEW], 1_500, [0])
        self.assertRaises(Fault, watch, table, [self.NEW], 1_500, [0])
        self.assertRaises(Fault, watch, table, [self.DELETION], 2_500, [0])

    def test_a_deletion_by_the_operator_is_another_change(self):
        table = self.table()
        table.versions[1] = Version("k", None, number="3000")
        self.assertRaises(Fault, history, table, [self.OLD, self.DELETION])
        for read in (watch, history):
            read(table, [self.OLD, self.DELETION, change(3_000)])

    def test_a_view_has_a_row_at_least_until_its_expiry_and_at_most_until_its_deletion(self):
        table, catalog, document = self.table(), Catalog(), '{"user": "ana"}'
        table.versions, catalog.entries = [Version("k", document, Window(1_000, 1_100))], {"stock": table}
        view = Definition("rekeyed", (table.identity,), "user", "", "skip")
        rows = [{"key": "{ana}/k", "value": document}]
        self.assertRaises(Fault, view.compare, catalog, printed([], 800))
        self.assertTrue(view.compare(catalog, printed(rows, 800)))
        self.assertFalse(view.compare(catalog, printed(rows, 3_000)))
        self.assertTrue(view.compare(catalog, printed([], 3_000)))
        history(table, [change(700, document), self.DELETION])
        self.assertRaises(Fault, view.compare, catalog, printed(rows, 3_000))

    def test_the_binary_agrees_before_during_and_after_a_view(self):
        expire = [Put("carts", "k1", '{"user":"ana"}', 300), ReadView("by_user"), Wait(400)]
        read = [ContinueWatch("w1"), History("carts", "k1"), ReadView("by_user")]
        steps = [CreateTable("carts"), *expire, NoteTime("t1"), CreateView("by_user", ["carts"])]
        steps += [StartWatch("w1", "carts", "t1"), *expire, Delete("carts", "k1"), *read]
        steps += [*expire, Rollback("carts", "k1", "t1"), *read, DropView("by_user"), *expire, *read]
        steps += [TruncateTable("carts"), *expire, History("carts", "k1")]
        settings = Settings(Path(os.environ["TRIVET_BINARY"]).absolute(), 120, long=False, keep_going=False)
        self.assertEqual(replay(settings, Script(1, steps)).findings, {})


class LinkedTables(unittest.TestCase):
    def test_only_a_sweep_may_repeat_a_version_and_it_removes_older_rows(self):
        def put(key, version):
            return {"type": "put", "key": key, "value": "v", "version": version, "expires_ms": None}

        sweep = [{"type": "sweep_begin", "version": "2"}, put("b", "2"), {"type": "sweep_end", "version": "2"}]
        self.assertEqual(replayed([put("a", "1"), put("b", "2"), *sweep], 0), [{"key": "b", "value": "v"}])
        self.assertRaises(Fault, replayed, [*sweep, put("b", "2")], 0)

    def test_the_binary_agrees_during_and_after_a_link(self):
        replacements = [TruncateTable("carts"), Restore(replace=True), RenameTable("carts", "sales")]
        steps = [CreateTable("carts"), Put("carts", "k1"), TakeBackup("t1"), CreateLink("lake", "carts")]
        steps += [PauseLink("lake"), Import("carts"), Delete("carts", "k1"), *replacements, ResumeLink("lake")]
        steps += [Rollback("carts", "k1", "t1"), NoteTime("t2"), TakeBackup("t3"), Restart(), DropLink("lake")]
        steps += [*replacements, Restore(moment="t2", new_cluster=True), Restore(new_cluster=True)]
        steps += [TakeBackup("t4", tables=["carts"]), TakeBackup("t5", encrypted=True)]
        settings = Settings(Path(os.environ["TRIVET_BINARY"]).absolute(), 120, long=False, keep_going=False)
        self.assertEqual(replay(settings, Script(1, steps)).findings, {})

    def test_the_binary_agrees_during_and_after_a_link_from_a_database(self):
        replacements = [TruncateTable("carts"), Restore(replace=True), RenameTable("carts", "sales")]
        steps = [FeedTable("carts"), NoteTime("t1"), TakeBackup("t2"), *replacements, SetDefaultTtl("carts", clock.HOUR)]
        steps += [CreateView("by_user", ["carts"]), ChangeSource("k1"), Put("carts", "k1"), Import("carts"), Restart()]
        steps += [ChangeSource("k4", 7, cure="verify"), Rollback("carts", "k1", "t1"), StartWatch("w1", "carts", "t1")]
        steps += [ReadView("by_user"), DropView("by_user"), DropSource(), Put("carts", "k1"), *replacements]
        steps += [Patch("sales", "k2"), Expire("sales", "k3", clock.HOUR), FeedTable("sales"), History("sales", "k2")]
        settings = Settings(Path(os.environ["TRIVET_BINARY"]).absolute(), 120, long=False, keep_going=False)
        result = replay(settings, Script(1, steps))
        self.assertEqual(result.findings, {})
        self.assertEqual(result.counts["FeedTable", "done"], 2, "this test needs MariaDB")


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
        case = """*' del '*) echo '{"version": "1"}'; exit 0"""
        self.assertEqual(self.faults(case), ["`scan` returns wrong rows"])

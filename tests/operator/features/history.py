"""The past: snapshots and noted times, reads as of these moments, the versions of a key, and rollback."""

import time
from dataclasses import dataclass, replace
from random import Random
from typing import Any

import clock
from catalog import Catalog
from clock import Window
from day import Day, Moment, Reason, Skip, Step, expect, judge, may, must, pick
from shell import POLL_SECONDS, Fault, Variable

from features.rows import draw_key, draw_target, is_absent_key, read, record_deletion
from features.tables import Table, draw_table, existing, unwritable


def past(day: Day, name: str, moment: Moment) -> tuple[Table, list[Reason]]:
    """The table at a moment, and the reasons to refuse a read of it. Call this after the command has ended."""
    table, catalog = existing(day, name), moment.state[Catalog]
    reasons = may(table.may_have_trimmed(moment.window, clock.now()), "the history is too short", "HISTORY_TRIMMED")
    if then := catalog.find(table):
        return then, reasons
    # "No rows" is a true answer only if no other table had rows under this name.
    predecessor = catalog.all(Table).get(name)
    lasting = predecessor and any(row.expiry is None for row in predecessor.rows().values())
    reasons += (must if lasting else may)(True, "the table is newer than the moment", "HISTORY_TRIMMED")
    return Table(table.partitioning, table.history_ms), reasons


def compare_history(table: Table, key: str, lines: list[Any]) -> None:
    """Compares the output of `history` with the versions of a key, and records the deletions of expired rows."""
    versions = [(index, version) for index, version in enumerate(table.versions) if version.key == key][::-1]
    detail = f"expected {[version.value for _, version in versions]}, found {[line.get('value') for line in lines]}"
    wrong, left = Fault("`history` lists wrong versions", detail[:600]), list(lines)
    for index, version in versions:
        is_deleted = bool(left) and table.deletions.accept(index, version.expiry, left[0])
        if is_deleted:
            del left[0]
        if not left:
            may_be_left_out = index < table.restored_count and version.is_short_lived()
            # A short history loses the oldest versions.
            if table.shortest_history_ms < clock.HOUR or (may_be_left_out and not table.deletions.seen.get(index)):
                return
            raise wrong
        line = left.pop(0)
        if line.get("value") != version.value or version.number not in (None, line["version"]):
            raise wrong
        # The newest version can still get its deletion.
        if not is_deleted and (index != versions[0][0] or index in table.deletions.seen):
            table.deletions.record(index, None)
    if left:
        raise wrong


def read_history(day: Day, name: str, key: str) -> bool:
    """Runs and checks `history`. Returns false if the key rightly has no versions."""
    answer = day.attempt(["history", name, key], may(True, "it has no versions", 3))
    compare_history(existing(day, name), key, answer.lines() if answer else [])
    return answer is not None


def await_deletions(day: Day, name: str) -> None:
    """Waits until `history` shows the deletions that the table owes for its expired rows."""
    table = existing(day, name)

    def due() -> list[str]:
        return [row.key for row in table.undeleted().values() if table.deletions.is_due(row.expiry)]

    def are_deleted() -> bool:
        for key in due():
            read_history(day, name, key)
        return not due()

    # A short history can lose a deletion before the model has seen it.
    if table.shortest_history_ms >= clock.HOUR:
        with day.shell.quietly():
            day.eventually(are_deleted, "the source of a view never deletes an expired row")


def draw_moment(day: Day, random: Random) -> str:
    """The label of a moment."""
    return pick(random, day.moments)


@dataclass(frozen=True)
class NoteTime(Step):
    """Looks at the clock."""

    label: str
    weight = 3
    opening = 1

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(day.label())

    def run(self, day: Day) -> bool:
        now = clock.now()
        time.sleep(POLL_SECONDS)
        day.shell.transcript.append(f"{self.label}=$(date -u +%FT%T.%3NZ)")
        argument = Variable(clock.show(now), f"${self.label}")
        day.moments[self.label] = Moment(argument, Window(now, now), day.stored.frozen())
        return True


@dataclass(frozen=True)
class Snapshot(Step):
    """Takes a snapshot of all tables. It names the present, however long ago the last write was."""

    label: str
    weight = 2
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(day.label())

    def run(self, day: Day) -> bool:
        if not day.stored[Catalog].all(Table):
            raise Skip
        answer = day.demand("snapshot")
        snapshot = answer.json()
        version = day.shell.remember(self.label, snapshot["version"], ".[0].version")
        day.moments[self.label] = Moment(version, answer.window, day.stored.frozen())
        if clock.parse(snapshot["time"]) not in answer.window.later(0):
            detail = f"{snapshot['time']} at {clock.show(answer.window.end)}"
            raise Fault("`snapshot` does not name the present", detail)
        return True


@dataclass(frozen=True)
class ReadPast(Step):
    """Reads with `--as-of`."""

    command: str
    table: str
    key: str
    moment: str
    weight = 5
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        command, name = random.choice(("get", "scan", "export")), draw_table(day, random)
        return cls(command, name, draw_key(day, random, name), draw_moment(day, random))

    def run(self, day: Day) -> bool:
        moment, key = day.moment(self.moment), self.key if self.command == "get" else None
        existing(day, self.table)
        answer = read(day, self.command, self.table, key, "--as-of", moment.argument)
        then, reasons = past(day, self.table, moment)
        if not judge(replace(answer, exit_code=0) if is_absent_key(answer) else answer, reasons):
            return False
        then.compare(answer, moment.window, key)
        return True


@dataclass(frozen=True)
class History(Step):
    """Lists the versions of a key."""

    table: str
    key: str
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_table(day, random)
        return cls(name, draw_key(day, random, name))

    def run(self, day: Day) -> bool:
        await_deletions(day, self.table)
        return read_history(day, self.table, self.key)


@dataclass(frozen=True)
class Rollback(Step):
    """Writes the old state of a key as a new version, with the old expiry."""

    table: str
    key: str
    moment: str
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_target(day, random)
        return cls(name, draw_key(day, random, name), draw_moment(day, random))

    def run(self, day: Day) -> bool:
        moment, table = day.moment(self.moment), existing(day, self.table)
        row = past(day, self.table, moment)[0].rows().get(self.key)
        day.shell.wait_for([row.expiry] if row else [])
        words = ["rollback", self.table, self.key, "--to", moment.argument]
        # The dry run of an older binary shows expired values.
        if day.has_level_3():
            preview = day.shell.run(*words, "--dry-run")
            if judge(preview, past(day, self.table, moment)[1]):
                returns = row is not None and not (row.expiry and row.expiry.is_before(preview.window))
                expect(preview.json()["would_become"]["found"], returns, "`rollback --dry-run` shows a wrong state")
        answer = day.shell.run(*words)
        if not judge(answer, past(day, self.table, moment)[1] + unwritable(day, self.table)):
            return False
        if row and not (row.expiry and row.expiry.is_before(answer.window)):
            table.versions.append(row)
        else:
            record_deletion(day, self.table, self.key, answer)
        table.compare(read(day, "get", self.table, self.key), only_key=self.key)
        return True

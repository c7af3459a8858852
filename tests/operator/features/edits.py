"""Writes that depend on the stored row or on other keys: patches, bounds, times to live, transactions and rollbacks."""

import json
from dataclasses import dataclass, replace
from random import Random

import clock
from clock import HOUR, SECOND
from day import Day, Skip, Step, expect, judge, must, option

from features.history import draw_moment, past
from features.rows import (
    KEYS,
    USERS,
    current,
    draw_document,
    draw_key,
    draw_target,
    is_wide,
    read,
)
from features.tables import Table, Version, draw_table, existing, fed_table, unwritable


def require(day: Day) -> None:
    """Skips a step if the binary is older than the commands of this file."""
    if not day.has_level_3():
        raise Skip


def record(day: Day, name: str, row: Version) -> None:
    """Adds a version to the model, and compares it with the product."""
    table = existing(day, name)
    table.versions.append(row)
    table.compare(read(day, "get", name, row.key), only_key=row.key)


def live_rows(table: Table) -> dict[str, Version]:
    """The rows that have not expired. No timer of the table may end soon."""
    return {key: row for key, row in table.rows().items() if not row.expiry or clock.now() < row.expiry.start}


@dataclass(frozen=True)
class Patch(Step):
    """Takes from the amount of a document if enough is left, and sets or removes its user."""

    table: str
    key: str
    amount: int = 1
    user: str = ""
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require(day)
        name = draw_target(day, random)
        return cls(name, draw_key(day, random, name), random.randint(1, 30), random.choice((*USERS, "")))

    def run(self, day: Day) -> bool:
        existing(day, self.table)
        row = current(day, self.table, self.key) or Version(self.key, "null")
        document = json.loads(str(row.value))
        is_enough = isinstance(document, dict) and document.get("amount", 0) >= self.amount
        words = ["patch", self.table, self.key, "--add", f"amount=-{self.amount}", "--if", f"amount>={self.amount}"]
        words += ["--set", f'user="{self.user}"'] if self.user else ["--remove", "user"]
        if not day.attempt(words, must(not is_enough, "the condition does not hold", 3) + unwritable(day, self.table)):
            return False
        document["amount"] -= self.amount
        if self.user:
            document["user"] = self.user
        else:
            document.pop("user", None)
        record(day, self.table, replace(row, value=json.dumps(document, separators=(",", ":"))))
        return True


@dataclass(frozen=True)
class BoundedIncrement(Step):
    """Adds to a counter that must stay between 0 and a maximum. Only a new counter gets the time to live."""

    table: str
    key: str
    amount: int = 1
    maximum: int = 9
    ttl_ms: int = 0

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require(day)
        name, key = draw_target(day, random), random.choice(KEYS[-2:])
        return cls(name, key, random.randint(-2, 9), random.randint(5, 15), random.choice((0, SECOND, 2 * HOUR)))

    def run(self, day: Day) -> bool:
        table, row = existing(day, self.table), current(day, self.table, self.key)
        value = str(row.value) if row else "0"
        total = int(value) + self.amount if value.isdigit() else 0
        reasons = must(not value.isdigit(), "the value is no integer", "NOT_AN_INTEGER")
        reasons += must(not 0 <= total <= self.maximum, "the sum is out of bounds", 3) + unwritable(day, self.table)
        words = ["incr", self.table, self.key, str(self.amount), "--min", "0", "--max", str(self.maximum)]
        answer = day.attempt([*words, *option("--ttl", self.ttl_ms and clock.duration(self.ttl_ms))], reasons)
        if not answer:
            return False
        expect(answer.json()["integers"], [total], "`incr` prints a wrong sum")
        expiry = row.expiry if row else table.new_expiry(answer, self.ttl_ms)
        record(day, self.table, Version(self.key, str(total), expiry))
        return True


@dataclass(frozen=True)
class Expire(Step):
    """Sets or removes the time to live of a key."""

    table: str
    key: str
    ttl_ms: int = 0

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require(day)
        name = draw_target(day, random)
        return cls(name, draw_key(day, random, name), random.choice((0, 0, 300, 2 * HOUR)))

    def run(self, day: Day) -> bool:
        existing(day, self.table)
        row = current(day, self.table, self.key)
        words = ["expire", self.table, self.key, clock.duration(self.ttl_ms) if self.ttl_ms else "never"]
        answer = day.attempt(words, must(not row, "the key has no value", 3) + unwritable(day, self.table))
        if not answer or not row:
            return False
        record(day, self.table, replace(row, expiry=answer.window.later(self.ttl_ms) if self.ttl_ms else None))
        return True


@dataclass(frozen=True)
class SetDefaultTtl(Step):
    """Sets or removes the default time to live of a table."""

    table: str
    ttl_ms: int = 0

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require(day)
        return cls(draw_table(day, random), random.choice((0, 3 * HOUR, 3 * HOUR)))

    def run(self, day: Day) -> bool:
        table = existing(day, self.table)
        words = ["table", "alter", self.table, "--ttl", clock.duration(self.ttl_ms) if self.ttl_ms else "never"]
        reasons = must(self.ttl_ms and self.table == fed_table(day), "a link feeds the table", "TABLE_IN_USE")
        expires_sooner = self.ttl_ms and (not table.default_ttl_ms or self.ttl_ms < table.default_ttl_ms)
        if not day.confirm(words, reasons, loses=expires_sooner):
            return False
        table.default_ttl_ms = self.ttl_ms
        return True


@dataclass(frozen=True)
class Transact(Step):
    """Writes a value to two keys, often of two tables, if the first one is absent."""

    table: str
    key: str
    other_table: str
    other_key: str
    value: str = "1"
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require(day)
        key, other_key = random.sample(KEYS, 2)
        return cls(draw_target(day, random), key, draw_target(day, random), other_key, draw_document(random))

    def run(self, day: Day) -> bool:
        targets = [(self.table, self.key), (self.other_table, self.other_key)]
        tables = [existing(day, name) for name, _ in targets]
        lines: list[dict[str, object]] = [{"table": self.table, "if": self.key, "absent": True}]
        lines += [{"table": name, "put": key, "value": self.value} for name, key in targets]
        reasons = must(current(day, self.table, self.key), "the key has a value", 3)
        reasons += unwritable(day, self.table) + unwritable(day, self.other_table)
        file = day.shell.write("transaction.jsonl", "\n".join(map(json.dumps, lines)))
        answer = day.attempt(["transact", file], reasons)
        for table, (name, key) in zip(tables, targets, strict=True):
            if answer:
                table.versions.append(Version(key, self.value, table.new_expiry(answer)))
            table.compare(read(day, "get", name, key), only_key=key)
        return answer is not None


@dataclass(frozen=True)
class RollbackRows(Step):
    """Returns all keys of a table, or those with a prefix, to a moment. A dry run comes first."""

    table: str
    moment: str
    prefix: str = ""

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require(day)
        return cls(draw_target(day, random), draw_moment(day, random), random.choice(("", "k")))

    def run(self, day: Day) -> bool:
        moment, table = day.moment(self.moment), existing(day, self.table)
        # A short history can end while the rollback runs, and the model cannot tell after which key.
        if table.shortest_history_ms < HOUR:
            raise Skip
        earlier, reasons = past(day, self.table, moment)
        day.shell.wait_for([row.expiry for state in (table, earlier) for row in state.rows().values()])
        now, then = live_rows(table), live_rows(earlier)
        keys = sorted(key for key in now | then if key.startswith(self.prefix) and now.get(key) != then.get(key))
        words = ["rollback", self.table, *(option("--prefix", self.prefix) or ["--all"]), "--to", moment.argument]
        preview = day.shell.run(*words, "--dry-run")
        if not judge(preview, reasons):
            return False
        shown = sorted((line["now"] or line["would_become"])["key"] for line in preview.lines())
        expect(shown, keys, "`rollback --dry-run` shows wrong keys")
        lost = sum(key in now for key in keys)
        loses = is_wide(self.prefix, lost, len(now))
        answer = day.confirm(words, unwritable(day, self.table) if keys else [], loses=loses)
        if not answer:
            return False
        report = answer.json()
        restored = sum(key in then for key in keys)
        expect((report["restored"], report["deleted"]), (restored, len(keys) - restored), "`rollback` counts wrongly")
        table.versions += [then.get(key, Version(key, None)) for key in keys]
        table.compare(day.demand("scan", self.table))
        return True

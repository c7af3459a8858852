"""Reads and writes of the present: put, delete, compare-and-swap, increment, import, get, scan and export."""

import json
from dataclasses import dataclass
from random import Random

import clock
from catalog import Catalog
from clock import HOUR, SECOND
from day import Day, Moment, Step, expect, judge, must, option
from shell import Answer

from features.tables import QUIET, Table, Version, draw_table, existing, unwritable

KEYS = ("k1", "k2", "k3", "k4", "k5")
USERS = ("ana", "ben", "cem")
# The first two are the same moment.
TIMES = ("2025-12-31T23:30:00Z", "2026-01-01T01:30:00+02:00", "2026-03-01T09:00:00Z", "2025-06-01T09:00:00-05:00")
# More than one page of a scan, of changes and of a backup.
LARGE_ROWS = 5_000
LARGE_ROWS_LONG = 40_000
PADDING_BYTES_LONG = 1_000
UNCONFIRMED_ROWS_MAX = 100


def draw_document(random: Random) -> str:
    """A JSON document. Some lack the field `user`, which makes them bad documents for some views."""
    document = {"user": random.choice(USERS), "shop": random.randint(1, 2), "amount": random.randint(1, 99)}
    document["at"] = random.choice(TIMES)
    if random.random() < 0.15:
        del document["user"]
    return json.dumps(document, separators=(",", ":"))


def draw_target(day: Day, random: Random) -> str:
    """The name of a table to write to."""
    name = draw_table(day, random)
    quiet = day.stored[Catalog].all(Table).get(QUIET)
    return "stock" if name == QUIET and quiet and quiet.versions else name


def draw_key(day: Day, random: Random, name: str) -> str:
    """Mostly a key that the table has or had."""
    table = day.stored[Catalog].all(Table).get(name)
    written = sorted({version.key for version in table.versions if version.key in KEYS}) if table else []
    return random.choice(written if written and random.random() < 0.8 else KEYS)


def current(day: Day, name: str, key: str) -> Version | None:
    """The row of a key. If it expires soon, waits for that, so that the next command has only one right answer."""
    table = day.stored[Catalog].all(Table).get(name)
    row = table.rows().get(key) if table else None
    if row and row.expiry:
        day.shell.wait_for([row.expiry])
        return row if clock.now() < row.expiry.start else None
    return row


def is_wide(prefix: str, lost: int, rows: int) -> bool:
    """Whether a command needs `--yes` to delete or replace `lost` of a table's `rows`."""
    return lost > UNCONFIRMED_ROWS_MAX or (1 < lost == rows if prefix else lost > 0)


def record_deletion(day: Day, name: str, key: str, answer: Answer) -> None:
    """Records a write that leaves a key without a value. If the key had none, a new version is optional."""
    table = existing(day, name)
    row = table.rows().get(key)
    if not row or (row.expiry and not answer.window.is_before(row.expiry)):
        with day.shell.quietly():
            newest = [line["version"] for line in day.shell.run("history", name, key, "--limit", "1").lines()]
        if not newest or newest != [answer.json()["version"]]:
            return
    table.versions.append(Version(key, None, number=answer.json()["version"]))


@dataclass(frozen=True)
class Put(Step):
    """Writes a value, and notes its version as a moment if it has a label."""

    table: str
    key: str
    value: str = "1"
    ttl_ms: int = 0
    label: str = ""
    weight = 10
    opening = 4

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        ttl_ms = random.choice((0, 0, 0, 0, 0, 300, SECOND, HOUR))
        label = day.label() if random.random() < 0.2 else ""
        return cls(draw_target(day, random), random.choice(KEYS), draw_document(random), ttl_ms, label)

    def run(self, day: Day) -> bool:
        words = ["put", self.table, self.key, self.value, *option("--ttl", self.ttl_ms and clock.duration(self.ttl_ms))]
        answer = day.attempt(words, unwritable(day, self.table))
        if not answer:
            return False
        table = existing(day, self.table)
        table.versions.append(Version(self.key, self.value, table.new_expiry(answer, self.ttl_ms)))
        if self.label:
            version = day.shell.remember(self.label, answer.json()["version"], ".[0].version")
            day.moments[self.label] = Moment(version, answer.window, day.stored.frozen())
        return True


@dataclass(frozen=True)
class Delete(Step):
    """Deletes a key, or all keys that begin with it."""

    table: str
    key: str
    prefix: bool = False
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name, prefix = draw_target(day, random), random.random() < 0.2
        return cls(name, "k" if prefix else draw_key(day, random, name), prefix)

    def run(self, day: Day) -> bool:
        keys = [key for key in KEYS if self.prefix and key.startswith(self.key) and current(day, self.table, key)]
        words = ["del", self.table, self.key, *option("--prefix", self.prefix)]
        writes = keys or not self.prefix
        reasons = unwritable(day, self.table) if writes else day.stored[Catalog].unknown(self.table)
        # Some of the table's other rows may have expired.
        loses = keys and is_wide(self.key, len(keys), len(existing(day, self.table).rows()))
        answer = day.confirm(words, reasons, loses=loses, may_lose=len(keys) > 1)
        if not answer:
            return False
        if self.prefix:
            expect(answer.json()["deleted"], len(keys), "`del --prefix` prints a wrong count")
            existing(day, self.table).versions += [Version(key, None) for key in keys]
        else:
            record_deletion(day, self.table, self.key, answer)
        return True


@dataclass(frozen=True)
class PutIfAbsent(Step):
    """Writes a value with `cas --absent`."""

    table: str
    key: str
    value: str = "1"

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_target(day, random), random.choice(KEYS), draw_document(random))

    def run(self, day: Day) -> bool:
        reasons = unwritable(day, self.table)
        reasons += must(current(day, self.table, self.key), "the key has a value", 3)
        answer = day.attempt(["cas", self.table, self.key, self.value, "--absent"], reasons)
        if not answer:
            return False
        table = existing(day, self.table)
        table.versions.append(Version(self.key, self.value, table.new_expiry(answer)))
        return True


@dataclass(frozen=True)
class Increment(Step):
    """Adds to a counter, which keeps its expiry."""

    table: str
    key: str
    amount: int = 1

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_target(day, random), random.choice(KEYS[-2:]), random.randint(1, 9))

    def run(self, day: Day) -> bool:
        stored = current(day, self.table, self.key)
        row = stored or Version(self.key, "0")
        reasons = unwritable(day, self.table)
        reasons += must(not str(row.value).isdigit(), "the value is no integer", "NOT_AN_INTEGER")
        answer = day.attempt(["incr", self.table, self.key, str(self.amount)], reasons)
        if not answer:
            return False
        total = int(str(row.value)) + self.amount
        expect(answer.json()["integers"], [total], "`incr` prints a wrong sum")
        table = existing(day, self.table)
        table.versions.append(Version(self.key, str(total), row.expiry if stored else table.new_expiry(answer)))
        return True


@dataclass(frozen=True)
class Import(Step):
    """Imports documents. Some imports make the table large, and some files have two rows with one key."""

    table: str
    rows: int = 3
    padding_bytes: int = 0
    repeats_key: bool = False
    weight = 0.7

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_target(day, random)
        if random.random() < 0.7:
            return cls(name, random.randint(3, 40), repeats_key=random.random() < 0.2)
        return cls(name, LARGE_ROWS_LONG, PADDING_BYTES_LONG) if day.long else cls(name, LARGE_ROWS)

    def run(self, day: Day) -> bool:
        table = existing(day, self.table)
        form = f'{{"id":"i%d","user":"u%d","shop":1,"amount":7,"at":"{TIMES[2]}","text":"%0{self.padding_bytes + 1}d"}}'
        documents = {f"i{number}": form % (number, number % 50, 0) for number in range(1, self.rows + 1)}
        shown = f"seq {self.rows} | awk '{{ printf {json.dumps(form + chr(10))}, $1, $1 % 50, 0 }}'"
        lines = list(documents.values())
        repeats_key = self.repeats_key and day.shell.supports("del", "--yes")
        if repeats_key:
            lines.append('{"id":"i1"}')
            shown = f"{{ {shown}; echo '{lines[-1]}'; }}"
        file = day.shell.write("rows.jsonl", "\n".join(lines), shown)
        reasons = unwritable(day, self.table) + must(repeats_key, "different rows have one key", 1)
        answer = day.attempt(["import", self.table, file, "--key", "{id}"], reasons)
        if not answer:
            return False
        table.versions += [Version(key, value, table.new_expiry(answer)) for key, value in documents.items()]
        return True


@dataclass(frozen=True)
class Read(Step):
    """Reads one key with `get`, or all rows with `scan` or `export`."""

    command: str
    table: str
    key: str
    weight = 3
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_table(day, random)
        return cls(random.choice(("get", "scan", "export")), name, draw_key(day, random, name))

    def run(self, day: Day) -> bool:
        key = self.key if self.command == "get" else None
        answer = read(day, self.command, self.table, key)
        if not is_absent_key(answer) and not judge(answer, day.stored[Catalog].unknown(self.table)):
            return False
        existing(day, self.table).compare(answer, only_key=key)
        return True


def read(day: Day, command: str, name: str, key: str | None, *options: str) -> Answer:
    """Runs `get`, `scan` or `export`."""
    return day.shell.run(command, name, *([key] if key else []), *options)


def is_absent_key(answer: Answer) -> bool:
    """Whether `get` has read the table and found no value. That is an answer, although its exit code is 3."""
    return answer.exit_code == 3 and [line.get("found") for line in answer.lines()] == [False]


@dataclass(frozen=True)
class Wait(Step):
    """Lets time pass. Long days also wait until the shards have trimmed a short history."""

    milliseconds: int

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        if day.long and random.random() < 0.2:
            return cls(random.choice((4 * SECOND, 40 * SECOND)))
        return cls(random.choice((100, 400, 400, 1_100)))

    def run(self, day: Day) -> bool:
        day.shell.sleep(self.milliseconds)
        return True

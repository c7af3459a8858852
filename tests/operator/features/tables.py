"""Tables: create, alter, rename, truncate and drop. The model of a table is the list of all its versions."""

import copy
from dataclasses import dataclass, field, replace
from random import Random

import clock
from catalog import Catalog, Entry
from clock import HOUR, SECOND, Window
from day import Day, Reason, Skip, Step, expect, must, option, pick
from expiry import ExpiryDeletions
from shell import Answer, Fault

# Steps write to this table only while it is empty.
QUIET = "archive"
# Any valid name must work, also one that looks like a file of a backup.
NAMES = ("stock", "carts", "sales", QUIET, "stock_old", "manifest.json")
NAME_WEIGHTS = (8, 8, 8, 8, 2, 1)
SHORT_HISTORY_MS = 3 * SECOND
# The name of the link that feeds a table from a database.
SOURCE_LINK = "intake"


@dataclass(frozen=True)
class Version:
    """A write. Without a value, it is a deletion."""

    key: str
    value: str | None
    expiry: Window | None = None
    # The product's version of a deletion by key. It distinguishes this write from the deletion of an expired row.
    number: str | None = field(default=None, compare=False)

    def is_short_lived(self) -> bool:
        """Whether it has expired or expires soon. All other versions outlast the day."""
        return self.expiry is not None and self.expiry.start < clock.now() + clock.SOON_MS


class Table(Entry):
    """A table with its whole history."""

    def __init__(self, partitioning: str, history_ms: int) -> None:
        super().__init__()
        self.partitioning, self.history_ms = partitioning, history_ms
        self.shortest_history_ms = history_ms
        self.default_ttl_ms = 0
        self.versions: list[Version] = []
        # The first versions come from a restore, which leaves out those that have expired.
        self.restored_count = 0
        self.deletions = ExpiryDeletions()
        self.links: frozenset[str] = frozenset()
        self.owner = ""
        # Tables with the same label form a family.
        self.family = str(self.identity)
        # Whether a restore has created the table, and the model has yet to adopt its family and owner.
        self.awaits_locality = False

    def frozen(self) -> "Table":
        table = copy.copy(self)
        table.versions = list(self.versions)
        table.deletions = replace(self.deletions, seen=dict(self.deletions.seen))
        return table

    def emptied(self) -> "Table":
        """A new table with the same settings."""
        table = Table(self.partitioning, self.history_ms)
        table.default_ttl_ms = self.default_ttl_ms
        table.owner, table.family, table.awaits_locality = self.owner, self.family, self.awaits_locality
        return table

    def settings(self) -> tuple[int, int]:
        """The settings that `table alter` changes."""
        return self.history_ms, self.default_ttl_ms

    def new_expiry(self, write: Answer, ttl_ms: int = 0) -> Window | None:
        """The expiry of a row that this command has put, with or without a time to live of its own."""
        ttl_ms = ttl_ms or self.default_ttl_ms
        return write.window.later(ttl_ms) if ttl_ms else None

    def rows(self) -> dict[str, Version]:
        """The newest version of each key that is not deleted. It may have expired."""
        newest = {version.key: version for version in self.versions}
        return {key: version for key, version in newest.items() if version.value is not None}

    def undeleted(self) -> dict[int, Version]:
        """The rows by their index, without those whose deletion after their expiry is known."""
        newest = {version.key: index for index, version in enumerate(self.versions)}
        rows = ((index, self.versions[index]) for index in newest.values() if not self.deletions.seen.get(index))
        return {index: row for index, row in rows if row.value is not None}

    def may_have_trimmed(self, moment: Window, now: int) -> bool:
        """Whether the moment can lie before the history window."""
        return moment.start - clock.SLACK_MS < now - self.shortest_history_ms

    def restored(self, new_sources: dict[int, int], took_ms: int) -> list[Entry]:
        table = self.emptied()
        for row in self.rows().values():
            # A restore may write the time that is left, which then starts a little later.
            expiry = row.expiry and Window(row.expiry.start, row.expiry.end + took_ms)
            table.versions.append(replace(row, expiry=expiry))
        table.restored_count = len(table.versions)
        table.awaits_locality = True
        return [table]

    def check(self, day: Day, name: str) -> None:
        described = day.demand("table", "describe", name).json()
        found = (described["partitioning"], described["history_ms"], described.get("default_ttl_ms", 0))
        expect(found, (self.partitioning, self.history_ms, self.default_ttl_ms), "a table has wrong settings")
        self.compare(day.demand("scan", name))

    def compare(self, answer: Answer, moment: Window | None = None, only_key: str | None = None) -> None:
        """Compares the rows of an answer with this table. `moment` is given for a read of the past."""
        what = f"`{answer.command}{' --as-of' if moment else ''}`"
        rows = {key: row for key, row in self.rows().items() if only_key in (None, key)}
        found = [line for line in answer.lines() if line.get("found", True)]
        keys = [line["key"] for line in found]
        expect(len(set(keys)), len(keys), f"{what} repeats rows")
        if self.partitioning == "range":
            expect(keys, sorted(keys), f"{what} does not sort a range table")
        for line in found:
            row = rows.pop(line["key"], None)
            if row is None or row.value != line["value"]:
                raise Fault(f"{what} returns wrong rows", f"expected {row and row.value}, found {str(line)[:200]}")
            if row.expiry and row.expiry.is_before(moment or answer.window):
                raise Fault(f"{what} returns an expired row", line["key"])
            if ("expires" in line) != bool(row.expiry) or row.expiry and clock.parse(line["expires"]) not in row.expiry:
                raise Fault(f"{what} returns a wrong expiry", f"expected {row.expiry}, found {line}")
        missing = [key for key, row in rows.items() if not row.expiry or answer.window.is_before(row.expiry)]
        if missing:
            raise Fault(f"{what} returns wrong rows", f"{len(missing)} are missing, such as {missing[0]}")


def draw_table(day: Day, random: Random) -> str:
    """Mostly the name of a table."""
    return day.stored[Catalog].draw(random, Table, NAMES)


def existing(day: Day, name: str) -> Table:
    """The table with this name. Raises `Skip` if there is none."""
    table = day.stored[Catalog].all(Table).get(name)
    if table is None:
        raise Skip
    return table


def linked(catalog: Catalog, name: str) -> list[Reason]:
    """The reason to keep a table that has links, and its name."""
    table = catalog.all(Table).get(name)
    return must(table and table.links, "the table has links", "TABLE_IN_USE")


def fed_table(day: Day) -> str | None:
    """The name of the table that a database feeds."""
    return next((name for name, table in day.stored[Catalog].all(Table).items() if SOURCE_LINK in table.links), None)


def unwritable(day: Day, name: str) -> list[Reason]:
    """The reasons to refuse any write to a table."""
    return day.stored[Catalog].unknown(name) + must(name == fed_table(day), "a link feeds the table", "READ_ONLY_TABLE")


def in_use(catalog: Catalog, name: str) -> list[Reason]:
    """The reasons to keep a table that has views or links."""
    return must(catalog.derived_from(name), "views are derived from the table", "TABLE_IN_USE") + linked(catalog, name)


@dataclass(frozen=True)
class CreateTable(Step):
    """Creates a table, often under a name that another one had."""

    name: str
    partitioning: str = "hash"
    shards: int = 1
    history_ms: int = HOUR
    weight = 3
    opening = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        names = random.choices(NAMES, NAME_WEIGHTS, k=3)
        name = next((name for name in names if name not in day.stored[Catalog].entries), names[0])
        history_ms = random.choice((HOUR, HOUR, HOUR, 2 * HOUR, SHORT_HISTORY_MS))
        return cls(name, random.choice(("hash", "range")), random.choice((1, 1, 2, 3)), history_ms)

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        words = ["table", "create", self.name, f"--{self.partitioning}"]
        if self.partitioning == "hash":
            words += option("--shards", self.shards > 1 and self.shards)
        else:
            words += [word for shard in range(1, self.shards) for word in ("--split", f"k{2 * shard}")]
        words += option("--history", self.history_ms != HOUR and clock.duration(self.history_ms))
        if not day.attempt(words, catalog.taken(self.name)):
            return False
        catalog.entries[self.name] = Table(self.partitioning, self.history_ms)
        return True


@dataclass(frozen=True)
class AlterTable(Step):
    """Changes the history window."""

    name: str
    history_ms: int

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_table(day, random), random.choice((HOUR, 2 * HOUR, SHORT_HISTORY_MS)))

    def run(self, day: Day) -> bool:
        words = ["table", "alter", self.name, "--history", clock.duration(self.history_ms)]
        old = day.stored[Catalog].all(Table).get(self.name)
        loses = old is not None and self.history_ms < old.history_ms
        if not day.confirm(words, day.stored[Catalog].unknown(self.name), loses=loses):
            return False
        table = existing(day, self.name)
        table.history_ms = self.history_ms
        table.shortest_history_ms = min(table.shortest_history_ms, self.history_ms)
        return True


@dataclass(frozen=True)
class RenameTable(Step):
    """Renames a table. Its history and its views follow it."""

    name: str
    new_name: str
    weight = 1.5

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_table(day, random)
        return cls(name, pick(random, (other for other in random.choices(NAMES, NAME_WEIGHTS, k=4) if other != name)))

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        reasons = catalog.unknown(self.name) + catalog.taken(self.new_name) + linked(catalog, self.name)
        loses = catalog.derived_from(self.name) or any(part.protects(self.name) for part in day.parts())
        if not day.confirm(["table", "rename", self.name, self.new_name], reasons, loses=loses):
            return False
        catalog.entries[self.new_name] = catalog.entries.pop(self.name)
        catalog.check_names(day)
        return True


@dataclass(frozen=True)
class TruncateTable(Step):
    """Replaces a table by an empty one."""

    name: str
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_table(day, random))

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        reasons = catalog.unknown(self.name) + in_use(catalog, self.name)
        if not day.attempt(["table", "truncate", self.name, "--yes"], reasons):
            return False
        catalog.entries[self.name] = existing(day, self.name).emptied()
        return True


@dataclass(frozen=True)
class DropTable(Step):
    """Drops a table."""

    name: str
    weight = 1.5

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_table(day, random))

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        reasons = catalog.unknown(self.name) + in_use(catalog, self.name)
        if not day.attempt(["table", "drop", self.name, "--yes"], reasons):
            return False
        del catalog.entries[self.name]
        catalog.check_names(day)
        return True

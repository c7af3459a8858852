"""The names of a cluster. Tables, views and queues share them, so backups and renames treat all three alike."""

import copy
import itertools
from random import Random
from typing import Any, TypeVar

from day import Day, Part, Reason, expect, must, pick

# How often a step names something that may not exist.
MISTYPED_SHARE = 0.05
# Link runners create and write this table. It is no part of the model.
LINKS_TABLE = "trivet.links"

_identities = itertools.count(1)


class Entry:
    """A table, view or queue. Its identity survives a rename, but no truncation, rebuild or restore."""

    def __init__(self) -> None:
        self.identity = next(_identities)

    def frozen(self) -> "Entry":
        """A copy that later steps do not change."""
        return copy.deepcopy(self)

    def renew(self) -> None:
        """Makes this a new entry, without the history of the old one."""
        self.identity = next(_identities)

    def sources(self) -> list[int]:
        """The identities of the entries from which this one is derived."""
        return []

    def listed_as(self, name: str) -> list[str]:
        """The names that `table list` shows for it."""
        return [name]

    def is_stuck(self, catalog: "Catalog") -> bool:
        """Whether its background work cannot finish before the operator acts."""
        return False

    def may_be_stuck(self, catalog: "Catalog") -> bool:
        """Like `is_stuck`, but also true if the cause ends by itself."""
        return False

    def restored(self, new_sources: dict[int, int], took_ms: int) -> list["Entry"]:
        """What a restore may make of it. `new_sources` has the new identities of those sources that exist."""
        raise NotImplementedError

    def settle(self, day: Day, name: str) -> None:
        """Waits for its background work."""

    def check(self, day: Day, name: str) -> None:
        """Compares its settings and content with the product."""
        raise NotImplementedError


E = TypeVar("E", bound=Entry)


class Catalog(Part):
    """All entries by name."""

    def __init__(self) -> None:
        self.entries: dict[str, Entry] = {}

    def frozen(self) -> "Catalog":
        catalog = Catalog()
        catalog.entries = {name: entry.frozen() for name, entry in self.entries.items()}
        return catalog

    def all(self, kind: type[E]) -> dict[str, E]:
        """The entries of one kind."""
        return {name: entry for name, entry in self.entries.items() if isinstance(entry, kind)}

    def name_of(self, identity: int) -> str | None:
        """The name of an entry, if it exists."""
        return next((name for name, entry in self.entries.items() if entry.identity == identity), None)

    def find(self, like: E) -> E | None:
        """The entry with the same identity, under whatever name."""
        return self.all(type(like)).get(self.name_of(like.identity) or "")

    def derived_from(self, name: str) -> list[str]:
        """The names of the entries that have this one as a source."""
        source = self.entries.get(name)
        return [other for other, entry in self.entries.items() if source and source.identity in entry.sources()]

    def unknown(self, name: str) -> list[Reason]:
        """The reason to refuse a name that does not exist."""
        return must(name not in self.entries, "the name does not exist", "UNKNOWN_TABLE", 3)

    def taken(self, name: str) -> list[Reason]:
        """The reason to refuse a new name that exists."""
        return must(name in self.entries, "the name is taken", "TABLE_EXISTS")

    def draw(self, random: Random, kind: type[Entry], names: tuple[str, ...]) -> str:
        """Mostly the name of an entry of this kind, sometimes any of the names."""
        return pick(random, names if random.random() < MISTYPED_SHARE else self.all(kind))

    def settle(self, day: Day) -> None:
        for name, entry in list(self.entries.items()):
            entry.settle(day, name)

    def check_names(self, day: Day) -> None:
        """Compares only the names with the product."""
        expected = [listed for name, entry in self.entries.items() for listed in entry.listed_as(name)]
        with day.shell.quietly():
            expect(sorted(listing(day)), sorted(expected), "`table list` shows wrong names")

    def check(self, day: Day) -> None:
        self.check_names(day)
        for name, entry in self.entries.items():
            with day.shell.quietly():
                entry.check(day, name)


def listing(day: Day) -> dict[str, Any]:
    """The output of `table list`, by name."""
    return {table["name"]: table for table in day.demand("table", "list").json() if table["name"] != LINKS_TABLE}

"""Families and owners. They change no row, so the checks of all other features must hold with them too."""

import json
from dataclasses import dataclass
from random import Random

from catalog import Catalog
from day import Day, Part, Reason, Skip, State, Step, expect, may, must, option, pick

from features.tables import Table, draw_table, existing, fed_table
from features.views import View

# The documents have the first two fields. The last path is an expression.
PATHS = ("user", "shop", "", "usr", "doc.user + 1")
PATH_WEIGHTS = (10, 4, 2, 1, 1)
PARTITIONS_READ_MAX = 3


def members(catalog: Catalog, table: Table) -> list[str]:
    """The sorted names in a table's family. A table alone has none."""
    names = sorted(name for name, other in catalog.all(Table).items() if other.family == table.family)
    return names if len(names) > 1 else []


def described(day: Day, name: str) -> tuple[str, list[str]]:
    """The owner and the family that the product reports."""
    with day.shell.quietly():
        table = day.demand("table", "describe", name).json()
    return table["owner"] or "", table["family"]


class Localities(Part):
    """Compares the families and owners, which the tables of the model store, whenever they should have changed."""

    def __init__(self) -> None:
        # The identity, the owner and the family of each table after the last step.
        self.known: dict[str, tuple[int, str, list[str]]] = {}

    def after_restore(self, day: Day, saved: list[State], *, whole: bool, replace: bool) -> None:
        # Between two backups, the settings may come from any earlier one.
        if len(saved) > 1:
            return
        restored = {name: table for name, table in day.stored[Catalog].all(Table).items() if table.awaits_locality}
        for name, table in restored.items():
            owner, family = described(day, name)
            kept = self.known[name][1] if name in self.known and table.partitioning == "hash" else ""
            expect(owner, table.owner or kept, "a restored table has a wrong owner")
            # The family of a replaced table can take precedence.
            if not replace:
                together = {other for other in restored if restored[other].family == table.family}
                expect(together - {name, *family}, set(), "`restore` divides a family")

    def settle(self, day: Day) -> None:
        catalog = day.stored[Catalog]
        tables = catalog.all(Table)
        for name, table in tables.items():
            if table.awaits_locality:
                table.owner, family = described(day, name)
                settled = (tables[other].family for other in family if not tables[other].awaits_locality)
                table.family = next(settled, str(table.identity))
                table.awaits_locality = False

        now = {name: (table.identity, table.owner, members(catalog, table)) for name, table in tables.items()}
        for name, state in now.items():
            if state != self.known.get(name):
                expect(described(day, name), state[1:], "a table has a wrong owner or family")
        self.known = now

    def check(self, day: Day) -> None:
        self.known = {}
        self.settle(day)


def prepare(day: Day) -> Catalog:
    """Begins to compare localities. Raises `Skip` if the binary has none."""
    if not day.shell.supports("table alter", "--owner"):
        raise Skip
    day.stored[Localities].settle(day)
    return day.stored[Catalog]


def draw_hash_table(day: Day, random: Random, besides: str = "") -> str:
    """Mostly the name of a hash table."""
    tables = day.stored[Catalog].all(Table)
    hashed = (name for name, table in tables.items() if table.partitioning == "hash" and name != besides)
    return pick(random, hashed) if random.random() < 0.85 else draw_table(day, random)


def unsuitable(catalog: Catalog, name: str) -> list[Reason]:
    """The reasons why a table can have neither a family nor an owner."""
    table = catalog.all(Table).get(name)
    return catalog.unknown(name) + must(table and table.partitioning != "hash", "it has ranges", "INVALID_REQUEST")


def mistyped(table: Table, path: str) -> list[Reason]:
    """The reason to refuse a path that the sampled documents lack."""
    rows = ((row, json.loads(str(row.value))) for row in table.rows().values())
    lacking = [row for row, document in rows if isinstance(document, dict) and path not in document]
    return may(path and lacking, "documents lack the field", "INVALID_REQUEST")


@dataclass(frozen=True)
class SetOwner(Step):
    """Sets or removes an owner. It does not wait, so later steps meet the change in progress."""

    name: str
    path: str = PATHS[0]
    weight = 3
    opening = 1

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_hash_table(day, random), random.choices(PATHS, PATH_WEIGHTS)[0])

    def run(self, day: Day) -> bool:
        catalog = prepare(day)
        reasons = unsuitable(catalog, self.name) + must(" " in self.path, "it is an expression", "INVALID_REQUEST")
        if table := catalog.all(Table).get(self.name):
            reasons += mistyped(table, self.path)
        words = option("--owner", self.path) or ["--no-owner"]
        if not day.attempt(["table", "alter", self.name, *words, "--wait", "0s"], reasons):
            return False
        existing(day, self.name).owner = self.path
        return True


@dataclass(frozen=True)
class SetFamily(Step):
    """Joins the family of another table, or leaves the family."""

    name: str
    beside: str = ""
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_hash_table(day, random)
        return cls(name, draw_hash_table(day, random, name) if random.random() < 0.85 else "")

    def run(self, day: Day) -> bool:
        catalog = prepare(day)
        reasons = unsuitable(catalog, self.name) + (unsuitable(catalog, self.beside) if self.beside else [])
        reasons += must(self.name == self.beside, "it is the same table", "INVALID_REQUEST")
        words = option("--beside", self.beside) or ["--no-family"]
        if not day.attempt(["table", "alter", self.name, *words], reasons):
            return False
        existing(day, self.name).family = existing(day, self.beside).family if self.beside else day.label()
        return True


@dataclass(frozen=True)
class ReadLocalView(Step):
    """Gives a view's source the matching owner, waits until the view is local, and reads its partitions."""

    name: str
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(pick(random, day.stored[Catalog].all(View)))

    def run(self, day: Day) -> bool:
        catalog = prepare(day)
        view = catalog.all(View).get(self.name)
        if not view or not view.ready or view.paused or view.may_be_stuck(catalog):
            raise Skip
        definition = view.definition
        table, *others = definition.tables(catalog)
        source = str(catalog.name_of(table.identity))
        if others or table.partitioning != "hash" or source == fed_table(day) or definition.short_lived(catalog):
            raise Skip

        day.demand("table", "alter", source, "--owner", definition.field, "--wait", "0s")
        table.owner = definition.field
        day.eventually(lambda: day.demand("view", "describe", self.name).json()["local"], "a view never becomes local")

        rows = definition.rows(catalog)
        for tag in sorted({key[1 : key.index("}")] for key in rows})[:PARTITIONS_READ_MAX]:
            lines = day.demand("scan", self.name, "--tag", tag).lines()
            expected = {key: row for key, row in rows.items() if key.startswith(f"{{{tag}}}")}
            expect({line["key"]: json.loads(line["value"]) for line in lines}, expected, "a local view has wrong rows")
        return True

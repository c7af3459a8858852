"""Views: create, replace, rebuild, pause, stop at a bad document, rename and drop. The model recomputes every row."""

import itertools
import json
from collections import defaultdict
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from random import Random
from typing import Any

import clock
from catalog import Catalog, Entry, listing
from day import Day, Reason, Skip, Step, expect, judge, may, must, option, pick
from shell import Answer, Fault

from features.history import draw_moment
from features.tables import Table, Version, draw_table

NAMES = ("by_user", "totals", "pages")
# Each condition in CEL and in Python. A missing field makes the document bad.
CONDITIONS: dict[str, Callable[[Any], bool]] = {
    "": lambda document: True,
    "doc.amount > 40": lambda document: bool(document["amount"] > 40),
    "has(doc.user) && doc.user.matches('^[ab]')": lambda document: document.get("user", "").startswith(("a", "b")),
    "timestamp(doc.at).getFullYear() == 2025": lambda document: clock.show(clock.parse(document["at"])) < "2026",
}
# A read of a view that cannot catch up waits this long.
SHORT_DEADLINE = "200ms"

# The number of a source, and a key.
SourceKey = tuple[int, str]


@dataclass(frozen=True)
class Definition:
    """What a view derives from its sources, which are given by their identities."""

    kind: str
    sources: tuple[int, ...]
    field: str
    condition: str
    on_bad_document: str
    # Below feature level 3, a view leaves out all rows with a time to live.
    has_expiring_rows: bool = True

    def document(self, name: str, catalog: Catalog) -> dict[str, Any]:
        """The definition as `view create` reads it."""
        sources = [{"table": catalog.name_of(source), "partition_by": self.field} for source in self.sources]
        for number, source in enumerate(sources):
            source |= {"where": self.condition} if self.condition else {}
            source |= {"as": f"part{number}"} if self.kind == "merged" else {}
        aggregates = {"aggregates": {"rows": "count", "total": "sum(amount)"}} if self.kind == "aggregate" else {}
        settings = {"name": name, "kind": self.kind, "shards": 2, "on_bad_document": self.on_bad_document}
        return settings | {"sources": sources} | aggregates

    def tables(self, catalog: Catalog) -> list[Table]:
        """The sources."""
        return [catalog.all(Table)[str(catalog.name_of(source))] for source in self.sources]

    def short_lived(self, catalog: Catalog) -> dict[SourceKey, Version]:
        """The rows that expire soon or have expired. They stay in the view until their source deletes them."""
        tables = enumerate(self.tables(catalog) if self.has_expiring_rows else [])
        rows = ((number, row) for number, table in tables for row in table.undeleted().values())
        return {(number, row.key): row for number, row in rows if row.is_short_lived()}

    def documents(self, catalog: Catalog, kept: Collection[SourceKey] = ()) -> tuple[list[tuple[int, str, Any]], int]:
        """The source number, key and content of each document that belongs to the view, and the number of bad ones.

        A short-lived row counts only if it is in `kept`.
        """
        good, bad = [], 0
        for number, table in enumerate(self.tables(catalog)):
            for key, row in sorted(table.rows().items()):
                if (row.expiry and not self.has_expiring_rows) or (row.is_short_lived() and (number, key) not in kept):
                    continue
                document = json.loads(str(row.value))
                try:
                    if not isinstance(document, dict):
                        raise KeyError
                    if CONDITIONS[self.condition](document):
                        good.append((number, key, document))
                        bad += self.field not in document
                except KeyError:
                    bad += 1
        return [(number, key, document) for number, key, document in good if self.field in document], bad

    def is_stopped(self, catalog: Catalog, kept: Collection[SourceKey] = ()) -> bool:
        """Whether a bad document stops the view."""
        return self.on_bad_document == "stop" and self.documents(catalog, kept)[1] > 0

    def rows(self, catalog: Catalog, kept: Collection[SourceKey] = ()) -> dict[str, Any]:
        """The rows of the view."""
        rows: dict[str, Any] = defaultdict(dict)
        for number, key, document in self.documents(catalog, kept)[0]:
            tag = f"{{{document[self.field]}}}"
            if self.kind == "rekeyed":
                rows[f"{tag}/{key}"] = document
            elif self.kind == "merged":
                rows[tag].setdefault(f"part{number}", document)
            else:
                count, total = rows[tag].get("rows", 0) + 1, rows[tag].get("total", 0) + document["amount"]
                rows[tag] = {self.field: str(document[self.field]), "rows": count, "total": total}
        return dict(rows)

    def compare(self, catalog: Catalog, answer: Answer) -> bool:
        """Compares a scan with the model. Returns false if it is right only with rows that can have expired."""
        found = {line["key"]: json.loads(line["value"]) for line in answer.lines()}
        short_lived = self.short_lived(catalog)
        alive = {key for key, row in short_lived.items() if row.expiry and answer.window.is_before(row.expiry)}
        uncertain = sorted(short_lived.keys() - alive)
        for count in range(len(uncertain) + 1):
            if any(found == self.rows(catalog, {*alive, *kept}) for kept in itertools.combinations(uncertain, count)):
                return count == 0
        expected = self.rows(catalog, alive)
        key = min(key for key in found.keys() | expected.keys() if found.get(key) != expected.get(key))
        raise Fault("a view has wrong rows", f"{key}: expected {expected.get(key)}, found {found.get(key)}"[:600])


class View(Entry):
    """A view, and the definition that is being built to replace it."""

    def __init__(self, definition: Definition, following: Definition | None = None) -> None:
        super().__init__()
        self.definition, self.following = definition, following
        self.ready = False
        self.paused = False

    def definitions(self) -> list[Definition]:
        """The definition, and its replacement if there is one."""
        return [self.definition, self.following] if self.following else [self.definition]

    def sources(self) -> list[int]:
        return [source for definition in self.definitions() for source in definition.sources]

    def listed_as(self, name: str) -> list[str]:
        return [name, f"{name}.next"] if self.following else [name]

    def is_stuck(self, catalog: Catalog) -> bool:
        return any(definition.is_stopped(catalog) for definition in self.definitions())

    def may_be_stuck(self, catalog: Catalog) -> bool:
        return any(definition.is_stopped(catalog, definition.short_lived(catalog)) for definition in self.definitions())

    def restored(self, new_sources: dict[int, int], took_ms: int) -> list[Entry]:
        definitions = [
            replace(definition, sources=tuple(new_sources[source] for source in definition.sources))
            for definition in self.definitions()
            if all(source in new_sources for source in definition.sources)
        ]
        # A restore may leave out a replacement that was in progress, finish it, or continue it.
        views: list[Entry] = [View(definition) for definition in definitions]
        return views + ([View(*definitions)] if len(definitions) == 2 else [])

    def settle(self, day: Day, name: str) -> None:
        catalog = day.stored[Catalog]
        for definition in self.definitions():
            for table in definition.tables(catalog) if definition.has_expiring_rows else []:
                table.deletions.allowed_from_ms = table.deletions.allowed_from_ms or day.step_began_ms
        if self.following and not self.following.is_stopped(catalog):
            day.eventually(lambda: f"{name}.next" not in listing(day), "a replacement of a view never takes over")
            self.definition, self.following, self.ready = self.following, None, True
            self.renew()
        if not self.ready and not self.definition.is_stopped(catalog):
            day.eventually(lambda: describe(day, name)["state"] == "READY", "a view never becomes READY")
            self.ready = True
        if self.ready and self.definition.has_expiring_rows:
            for table in self.definition.tables(catalog):
                table.deletions.required_from_ms = table.deletions.required_from_ms or clock.now()

    def check(self, day: Day, name: str) -> None:
        catalog = day.stored[Catalog]
        found, expected = describe(day, name)["definition"], self.definition.document(name, catalog)
        expect({field: found.get(field) for field in expected}, expected, "a view has a wrong definition")
        expect(f"{name}.next" in listing(day), bool(self.following), "a view has a wrong replacement")
        self.read(day, name)

    def read(self, day: Day, name: str) -> bool:
        """Compares the rows with the model. Returns false if the view is rightly behind."""
        catalog = day.stored[Catalog]
        if self.paused or self.definition.is_stopped(catalog):
            behind = may(True, "the view is paused or stopped", 4)
            answer = day.attempt(["scan", name, "--deadline", SHORT_DEADLINE], behind)
            if answer:
                self.definition.compare(catalog, answer)
            return answer is not None
        day.eventually(lambda: self.definition.compare(catalog, scan(day, name)), "a view keeps an expired row")
        return True


def scan(day: Day, name: str) -> Answer:
    """All rows of a view, once it has caught up."""
    answers: list[Answer] = []

    def has_caught_up() -> bool:
        answers.append(day.shell.run("scan", name))
        return answers[-1].reason() != "VIEW_BEHIND"

    day.eventually(has_caught_up, "a view stays behind its sources")
    judge(answers[-1], [])
    return answers[-1]


def describe(day: Day, name: str) -> Any:
    """The output of `view describe`."""
    return day.demand("view", "describe", name).json()


def draw_view(day: Day, random: Random) -> str:
    """Mostly the name of a view."""
    return day.stored[Catalog].draw(random, View, NAMES)


def existing(day: Day, name: str) -> View:
    """The view with this name. Raises `Skip` if there is none."""
    view = day.stored[Catalog].all(View).get(name)
    if view is None:
        raise Skip
    return view


def replacement(day: Day, name: str) -> list[Reason]:
    """The reasons to refuse a replacement or a rebuild."""
    view = day.stored[Catalog].all(View).get(name)
    if view and view.paused:
        raise Skip
    reasons = must(view and view.following, "a replacement is in progress", 1, 4)
    return reasons + may(view and not view.ready, "the view is being built", 1, 4)


@dataclass(frozen=True)
class CreateView(Step):
    """Creates a view, or replaces its definition."""

    name: str
    tables: list[str]
    kind: str = "rekeyed"
    field: str = "user"
    condition: str = ""
    on_bad_document: str = "skip"
    replace: bool = False
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name, kind = random.choice(NAMES), random.choice(("rekeyed", "aggregate", "merged"))
        tables = sorted({draw_table(day, random) for _ in range(2 if kind == "merged" else 1)})
        field, condition = random.choice(("user", "user", "shop")), random.choice(("", *CONDITIONS))
        replacing = name in day.stored[Catalog].entries and random.random() < 0.9
        return cls(name, tables, kind, field, condition, random.choice(("skip", "stop")), replacing)

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        if any(name not in catalog.all(Table) for name in self.tables):
            raise Skip
        sources = tuple(catalog.entries[name].identity for name in self.tables)
        definition = Definition(self.kind, sources, self.field, self.condition, self.on_bad_document, day.has_level_3())
        old = existing(day, self.name) if self.replace else None
        reasons = replacement(day, self.name) if old else catalog.taken(self.name)
        reasons += may(old and old.definition != definition, "the view would lose its rows", 2)
        file = day.shell.write("view.json", json.dumps(definition.document(self.name, catalog)))
        if not day.attempt(["view", "create", file, *option("--replace", self.replace)], reasons):
            return False
        if old:
            old.following = definition
        else:
            catalog.entries[self.name] = View(definition)
        return True


@dataclass(frozen=True)
class RebuildView(Step):
    """Builds a view again beside the existing one."""

    name: str

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_view(day, random))

    def run(self, day: Day) -> bool:
        reasons = day.stored[Catalog].unknown(self.name) + replacement(day, self.name)
        if not day.attempt(["view", "rebuild", self.name], reasons):
            return False
        view = existing(day, self.name)
        view.following = view.definition
        return True


@dataclass(frozen=True)
class PauseOrResumeView(Step):
    """Pauses a view, or resumes it if it is paused."""

    name: str

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_view(day, random))

    def run(self, day: Day) -> bool:
        view = existing(day, self.name)
        if view.following or not view.ready:
            raise Skip
        day.demand("view", "resume" if view.paused else "pause", self.name)
        view.paused = not view.paused
        return True


@dataclass(frozen=True)
class RenameView(Step):
    """Renames a view."""

    name: str
    new_name: str
    weight = 0.5

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name = draw_view(day, random)
        return cls(name, pick(random, (other for other in NAMES if other != name)))

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        if existing(day, self.name).following:
            raise Skip
        words = ["table", "rename", self.name, self.new_name]
        is_protected = any(part.protects(self.name) for part in day.parts())
        if not day.confirm(words, catalog.taken(self.new_name), loses=is_protected):
            return False
        catalog.entries[self.new_name] = catalog.entries.pop(self.name)
        return True


@dataclass(frozen=True)
class DropView(Step):
    """Aborts the replacement of a view if there is one, and otherwise drops the view."""

    name: str
    weight = 0.7

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_view(day, random))

    def run(self, day: Day) -> bool:
        catalog = day.stored[Catalog]
        view = catalog.all(View).get(self.name)
        if view and view.following:
            day.demand("view", "drop", f"{self.name}.next")
            view.following = None
        elif day.attempt(["view", "drop", self.name], catalog.unknown(self.name)):
            del catalog.entries[self.name]
        else:
            return False
        catalog.check_names(day)
        return True


@dataclass(frozen=True)
class ReadView(Step):
    """Reads all rows of a view."""

    name: str
    weight = 3
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_view(day, random))

    def run(self, day: Day) -> bool:
        return existing(day, self.name).read(day, self.name)


@dataclass(frozen=True)
class ReadReplacedView(Step):
    """Reads a view as of a moment at which its name belonged to another view with rows."""

    name: str
    moment: str
    weight = 12
    always_refused = True
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        step = cls(draw_view(day, random), draw_moment(day, random))
        step.require_predecessor(day)
        return step

    def require_predecessor(self, day: Day) -> None:
        """Raises `Skip` in all other cases. There a view lags by an unknown time, so its past rows are unknown."""
        catalog = day.moment(self.moment).state[Catalog]
        then = catalog.all(View).get(self.name)
        if not then or catalog.find(existing(day, self.name)) or not (then.ready and then.definition.rows(catalog)):
            raise Skip

    def run(self, day: Day) -> bool:
        self.require_predecessor(day)
        words = ["scan", self.name, "--as-of", day.moment(self.moment).argument]
        return bool(day.attempt(words, must(True, "the view is newer than the moment", "HISTORY_TRIMMED")))

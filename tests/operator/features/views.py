"""Views: create, replace, rebuild, pause, stop at a bad document, rename and drop. The model recomputes every row."""

import json
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random
from typing import Any

import clock
from catalog import Catalog, Entry, listing
from day import Day, Reason, Skip, Step, expect, judge, may, must, option, pick
from shell import Answer

from features.history import draw_moment
from features.tables import Table, draw_table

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


@dataclass(frozen=True)
class Definition:
    """What a view derives from its sources, which are given by their identities."""

    kind: str
    sources: tuple[int, ...]
    field: str
    condition: str
    on_bad_document: str

    def document(self, name: str, catalog: Catalog) -> dict[str, Any]:
        """The definition as `view create` reads it."""
        sources = [{"table": catalog.name_of(source), "partition_by": self.field} for source in self.sources]
        for number, source in enumerate(sources):
            source |= {"where": self.condition} if self.condition else {}
            source |= {"as": f"part{number}"} if self.kind == "merged" else {}
        aggregates = {"aggregates": {"rows": "count", "total": "sum(amount)"}} if self.kind == "aggregate" else {}
        settings = {"name": name, "kind": self.kind, "shards": 2, "on_bad_document": self.on_bad_document}
        return settings | {"sources": sources} | aggregates

    def documents(self, catalog: Catalog) -> tuple[list[tuple[int, str, Any]], int]:
        """The source number, key and content of each document that belongs to the view, and the number of bad ones."""
        good, bad = [], 0
        for number, source in enumerate(self.sources):
            for key, row in sorted(catalog.all(Table)[str(catalog.name_of(source))].rows().items()):
                if row.expiry:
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

    def is_stopped(self, catalog: Catalog) -> bool:
        """Whether a bad document stops the view."""
        return self.on_bad_document == "stop" and self.documents(catalog)[1] > 0

    def rows(self, catalog: Catalog) -> dict[str, Any]:
        """The rows of the view."""
        rows: dict[str, Any] = defaultdict(dict)
        for number, key, document in self.documents(catalog)[0]:
            tag = f"{{{document[self.field]}}}"
            if self.kind == "rekeyed":
                rows[f"{tag}/{key}"] = document
            elif self.kind == "merged":
                rows[tag].setdefault(f"part{number}", document)
            else:
                count, total = rows[tag].get("rows", 0) + 1, rows[tag].get("total", 0) + document["amount"]
                rows[tag] = {self.field: str(document[self.field]), "rows": count, "total": total}
        return dict(rows)


class View(Entry):
    """A view, and the definition that is being built to replace it."""

    def __init__(self, definition: Definition, following: Definition | None = None) -> None:
        super().__init__()
        self.definition, self.following = definition, following
        self.ready = False
        self.paused = False

    def sources(self) -> list[int]:
        return [*self.definition.sources, *(self.following.sources if self.following else ())]

    def listed_as(self, name: str) -> list[str]:
        return [name, f"{name}.next"] if self.following else [name]

    def is_stuck(self, catalog: Catalog) -> bool:
        return self.definition.is_stopped(catalog) or bool(self.following and self.following.is_stopped(catalog))

    def restored(self, new_sources: dict[int, int], took_ms: int) -> list[Entry]:
        definitions = [
            replace(definition, sources=tuple(new_sources[source] for source in definition.sources))
            for definition in (self.definition, self.following)
            if definition and all(source in new_sources for source in definition.sources)
        ]
        # A restore may leave out a replacement that was in progress, finish it, or continue it.
        views: list[Entry] = [View(definition) for definition in definitions]
        return views + ([View(*definitions)] if len(definitions) == 2 else [])

    def settle(self, day: Day, name: str) -> None:
        catalog = day.stored[Catalog]
        if self.following and not self.following.is_stopped(catalog):
            day.eventually(lambda: f"{name}.next" not in listing(day), "a replacement of a view never takes over")
            self.definition, self.following, self.ready = self.following, None, True
            self.renew()
        if not self.ready and not self.definition.is_stopped(catalog):
            day.eventually(lambda: describe(day, name)["state"] == "READY", "a view never becomes READY")
            self.ready = True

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
            if not answer:
                return False
        else:
            answers: list[Answer] = []

            def has_caught_up() -> bool:
                answers.append(day.shell.run("scan", name))
                return answers[-1].reason() != "VIEW_BEHIND"

            day.eventually(has_caught_up, "a view stays behind its sources")
            answer = answers[-1]
            judge(answer, [])
        found = {line["key"]: json.loads(line["value"]) for line in answer.lines()}
        expected = self.definition.rows(catalog)
        for key in sorted(found.keys() | expected.keys()):
            expect((key, found.get(key)), (key, expected.get(key)), "a view has wrong rows")
        return True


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
        definition = Definition(self.kind, sources, self.field, self.condition, self.on_bad_document)
        old = existing(day, self.name) if self.replace else None
        reasons = replacement(day, self.name) if old else catalog.taken(self.name)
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
        if not day.attempt(["table", "rename", self.name, self.new_name], catalog.taken(self.new_name)):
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

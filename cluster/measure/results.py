"""Collects the results of one group of cluster/compare, for the terminal and for the performance page."""

import statistics
from collections.abc import Sequence

from . import charts, job, page, rounds
from .stores import helpers
from .tables import count, figure, markdown

DETAILS_HEAD = ("operation", "clients", "target", "operations/s", "p50 ms", "p99 ms", "per server-CPU-second", "failed",
                "÷ etcd", "CPU ÷ etcd", "p99 ÷ etcd")
NOT_MEASURED = "not measured"


class Results:
    """The rows of the tables, and the notes below them. `versions`, `notes` and `failed` cover the whole run."""

    def __init__(self, file: str | None) -> None:
        self.file = file
        self.versions: list[str] = []
        self.notes: list[str] = []
        self.failed = False
        self.begin_group()

    def begin_group(self) -> None:
        self.tables: dict[tuple[str, ...], list[Sequence[object]]] = {}
        self.jobs = self.table(*job.HEAD)
        self.details = self.table(*DETAILS_HEAD)
        self.counts = self.table(*rounds.HEAD)
        self.goals: list[Sequence[str]] = []
        self.first_note = len(self.notes)

        self.published: list[str] = []
        self.chart: list[charts.Panel] = []
        helpers.FAILURES.clear()

    def table(self, *head: str) -> list[Sequence[object]]:
        """The rows of the table with this head, to which the caller adds."""
        return self.tables.setdefault(head, [])

    def note(self, text: str) -> None:
        self.notes.append(helpers.note(text))

    def add_note_of(self, part: str, text: str | None) -> None:
        """Keeps a note that a part of the run has already printed."""
        if text:
            self.notes.append(f"{part}: {text}")

    def publish(self, *paragraphs: str, chart: Sequence[charts.Panel] = ()) -> None:
        """Adds Markdown that the page shows instead of the group's tables and notes."""
        self.published += paragraphs
        self.chart += chart

    def goal(self, name: str, values: Sequence[float], digits: int, unit: str, least: float | None = None,
             most: float | None = None, failed: int = 0, applies: bool = True) -> None:
        """Adds a row of the goals. Failed calls miss a goal. `applies` is false if the goal is stated for another size."""
        bound = most if least is None else least
        wanted = "–" if bound is None else f"{'≤' if least is None else '≥'} {bound:,}{unit}"
        measured, met = figure(values, digits, unit) if values else NOT_MEASURED, "–"
        if values and bound is not None and applies:
            middle = statistics.median(values)
            met = "yes" if not failed and (middle <= bound if least is None else middle >= bound) else "no"
        if failed:
            self.failed = True
            measured += f", {count(failed, 'failed call')}"

        self.goals.append((name, measured, wanted, met))
        helpers.keep(self.file, {"goal": name, "values": values, "measured": measured, "wanted": wanted, "met": met})

    def group_notes(self) -> list[str]:
        return list(dict.fromkeys(self.notes[self.first_note:]))

    def print(self) -> None:
        print("; ".join(dict.fromkeys(self.versions)))
        for paragraph in [markdown(head, rows) for head, rows in self.tables.items() if rows] or self.published:
            print(f"\n{paragraph}")
        if self.goals:
            print(f"\n{markdown(page.GOALS_HEAD, self.goals)}")

        print()
        for text in self.group_notes() + failure_notes():
            print(f"- {text}")
        print(flush=True)

    def section(self, group: str, command: str, problem: str | None = None) -> page.Section:
        paragraphs = (self.published or self.default_paragraphs()) + failure_notes()
        own, *others = dict.fromkeys(self.versions)
        peers = [version for version in others if version[0].isalpha() and version.split()[0] in "".join(paragraphs)]
        return page.Section(group, command, [own, *peers], page.machine(), paragraphs, self.chart, self.goals, problem)

    def default_paragraphs(self) -> list[str]:
        figures = [goal[:2] for goal in self.goals if goal[1] != NOT_MEASURED]
        tables = [without_empty_columns(head, rows) for head, rows in self.tables.items() if rows]
        if figures:
            tables.append(markdown(("figure", "measured"), figures))
        return tables + self.group_notes()


def failure_notes() -> list[str]:
    return [f"Failed calls, by reason: {helpers.reasons_of(helpers.FAILURES)}."] if helpers.FAILURES else []


def without_empty_columns(head: Sequence[str], rows: Sequence[Sequence[object]]) -> str:
    kept = [at for at in range(len(head)) if any(row[at] != "–" for row in rows)]
    return markdown([head[at] for at in kept], [[row[at] for at in kept] for row in rows])

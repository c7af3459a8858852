"""Links to files: create, pause, resume, sweep, wait and drop. The replayed files equal the table."""

import json
from dataclasses import dataclass, replace
from random import Random
from typing import Any

import clock
from catalog import LINKS_TABLE, MISTYPED_SHARE, Catalog
from clock import Window
from day import Day, Part, Reason, Skip, Step, expect, must, pick
from shell import Answer, Fault

from features.tables import NAMES as TABLE_NAMES
from features.tables import SOURCE_LINK, draw_table, existing, fed_table

NAMES = ("audit", "lake")
DIRECTORY = "linked"
RUNNER = "runner"


@dataclass
class Link:
    """A link. A table with links keeps its name."""

    table: str
    folder: str
    # The number of records in its files when it was paused.
    paused_at: int | None = None
    # A sweep must begin after this number of records.
    sweep_from: int = 0

    def records(self, day: Day) -> list[Any]:
        """The records of all files that a manifest names."""
        folder, records = day.shell.directory / DIRECTORY / self.folder, list[Any]()
        while (path := folder / "manifests" / f"{len(records):020}.json").exists():
            manifest = json.loads(path.read_bytes())
            lines = (folder / manifest["file"]).read_bytes().splitlines()
            records += map(json.loads, lines)
            if not lines or manifest["next"] != len(records):
                raise Fault("a manifest of a link miscounts its records", str(manifest))
        return records

    def check_pause(self, day: Day) -> None:
        """Fails if the link has written since its pause."""
        if self.paused_at is not None:
            expect(len(self.records(day)), self.paused_at, "a paused link writes files")

    def compare(self, day: Day, waited: Answer) -> None:
        """Compares the files with the table, after `link wait`."""
        records, now = self.records(day), clock.now()
        if not any(record["type"] == "sweep_begin" for record in records[self.sweep_from :]):
            raise Fault("a link leaves out a sweep", self.folder)
        output = "\n".join(map(json.dumps, replayed(records, now)))
        existing(day, self.table).compare(replace(waited, output=output, window=Window(now, now)))


def replayed(records: list[Any], now: int) -> list[dict[str, str]]:
    """The rows of a receiver after these records, as `scan` would print them."""
    newest: dict[str, Any] = {}
    sent: dict[str, int] = {}
    for record in records:
        version = int(record["version"])
        if record["type"] == "sweep_begin":
            sent.clear()
        elif record["type"] == "sweep_end":
            newest = {key: row for key, row in newest.items() if int(row["version"]) >= version}
        elif version <= sent.get(record["key"], 0):
            raise Fault("a link repeats a version, or goes back", str(record)[:200])
        else:
            newest[record["key"]], sent[record["key"]] = record, version
    return [
        {"key": key, "value": row["value"]} | ({"expires": clock.show(row["expires_ms"])} if row["expires_ms"] else {})
        for key, row in sorted(newest.items())
        if row["type"] == "put" and (row["expires_ms"] or now) >= now
    ]


class Links(Part):
    """The links by name. The model drops those that a restore brings back."""

    def __init__(self) -> None:
        self.named: dict[str, Link] = {}

    def unknown(self, name: str) -> list[Reason]:
        """The reason to refuse a name that does not exist."""
        return must(name not in self.named, "the link does not exist", 3)

    def inactive(self, name: str) -> list[Reason]:
        """The reasons to refuse a command that needs a running link."""
        link = self.named.get(name)
        return self.unknown(name) + must(link and link.paused_at is not None, "the link is paused", 1)

    def settle(self, day: Day) -> None:
        for link in self.named.values():
            link.check_pause(day)

    def check(self, day: Day) -> None:
        if not has_links(day):
            return
        listed = {one["name"]: (one["table"], one["state"] == "paused") for one in day.demand("link", "list").json()}
        expected = {name: (link.table, link.paused_at is not None) for name, link in self.named.items()}
        if fed := fed_table(day):
            expected[SOURCE_LINK] = (fed, False)
        expect(listed, expected, "`link list` shows wrong links")
        for name in self.named:
            WaitForLink(name).run(day)


def has_links(day: Day) -> bool:
    """Whether the binary has links."""
    return day.shell.supports("link run", "--connections")


def ensure_runner(day: Day) -> None:
    """Starts the cluster's runner if it has none, and waits for its offer."""
    if RUNNER in day.cluster.companions:
        return
    directory = day.shell.directory / DIRECTORY
    directory.mkdir(exist_ok=True)
    file = day.shell.write("connections.toml", f'[disk]\nurl = "{directory.as_uri()}"\ntables = {json.dumps(TABLE_NAMES)}')
    day.cluster.accompany(RUNNER, ["link", "run", "--connections", file, "--name", RUNNER])
    await_offer(day, "disk")


def await_offer(day: Day, connection: str) -> None:
    """Waits until the runner offers a connection."""
    with day.shell.quietly():
        offer = ("get", LINKS_TABLE, f"{{runners}}/{RUNNER}")
        day.eventually(lambda: connection in day.shell.run(*offer).output, "a runner never offers its connections")


def draw_link(day: Day, random: Random, *, paused: bool = False) -> str:
    """Mostly the name of a link, or of a paused one."""
    names = [name for name, link in day.stored[Links].named.items() if not paused or link.paused_at is not None]
    return pick(random, NAMES if random.random() < MISTYPED_SHARE and has_links(day) else names)


@dataclass(frozen=True)
class CreateLink(Step):
    """Creates a link with a new folder, or repeats a definition."""

    name: str
    table: str
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        if not has_links(day):
            raise Skip
        return cls(random.choice(NAMES), draw_table(day, random))

    def run(self, day: Day) -> bool:
        ensure_runner(day)
        links = day.stored[Links].named
        link = links.get(self.name) or Link(self.table, f"{self.name}/{day.label()}")
        target = f'{{ connection = "disk", path = "{link.folder}", interval = "100ms" }}'
        file = day.shell.write("link.toml", f'[links.{self.name}]\nfrom = {{ table = "{self.table}" }}\nto = {target}')
        reasons = day.stored[Catalog].unknown(self.table) + must(link.table != self.table, "the name is taken", 1)
        answer = day.attempt(["link", "create", file], reasons)
        if not answer:
            return False
        expect(answer.json()["created"], self.name not in links, "`link create` misreports whether the link is new")
        links[self.name] = link
        existing(day, self.table).links |= {self.name}
        return True


@dataclass(frozen=True)
class PauseLink(Step):
    """Pauses a link."""

    name: str

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_link(day, random))

    def run(self, day: Day) -> bool:
        links = day.stored[Links]
        if not day.attempt(["link", "pause", self.name], links.unknown(self.name)):
            return False
        links.named[self.name].paused_at = len(links.named[self.name].records(day))
        return True


@dataclass(frozen=True)
class ResumeLink(Step):
    """Resumes a link."""

    name: str
    weight = 5

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_link(day, random, paused=True))

    def run(self, day: Day) -> bool:
        links = day.stored[Links]
        if not day.attempt(["link", "resume", self.name], links.unknown(self.name)):
            return False
        links.named[self.name].paused_at = None
        return True


@dataclass(frozen=True)
class SweepLink(Step):
    """Makes a link send all rows again."""

    name: str
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_link(day, random))

    def run(self, day: Day) -> bool:
        links = day.stored[Links]
        before = len(links.named[self.name].records(day)) if self.name in links.named else 0
        if not day.attempt(["link", "sweep", self.name], links.inactive(self.name)):
            return False
        links.named[self.name].sweep_from = before
        return True


@dataclass(frozen=True)
class WaitForLink(Step):
    """Waits for a link, and compares its files with its table."""

    name: str
    weight = 3
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_link(day, random))

    def run(self, day: Day) -> bool:
        links = day.stored[Links]
        answer = day.attempt(["link", "wait", self.name], links.inactive(self.name))
        if answer:
            links.named[self.name].compare(day, answer)
        return bool(answer)


@dataclass(frozen=True)
class DropLink(Step):
    """Drops a link, which releases its table."""

    name: str
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_link(day, random))

    def run(self, day: Day) -> bool:
        links = day.stored[Links]
        if not day.attempt(["link", "drop", self.name, "--yes"], links.unknown(self.name)):
            return False
        existing(day, links.named.pop(self.name).table).links -= {self.name}
        return True

"""Backups: take them (full, encrypted, with retention, interrupted), list and verify them, and damage their folders.

The model of a backup is the whole state at its moment. It does not know which backups continue which. So damage may
affect every later backup that exists already, up to the next `--full`, but no backup that is taken afterwards.
"""

import shutil
from dataclasses import dataclass, field, replace
from pathlib import Path
from random import Random
from typing import Any

import clock
from catalog import LINKS_TABLE, Catalog
from clock import HOUR, SECOND
from day import (
    Day,
    Moment,
    Part,
    Reason,
    Skip,
    Step,
    expect,
    judge,
    may,
    must,
    option,
    pick,
)
from shell import Answer, Fault, Interruption, Variable

from features.tables import draw_table

PLACES = ("nightly", "manual")
KEY_FILE = "backup.key"
# A public test fixture, which protects nothing.
PUBLIC_KEY = "age1rq7m2rjc76sqpgjn20nmwmvzu9eew2qpxgykn2w8l2qev0c8vghs5djuqn"
PRIVATE_KEY = "AGE-SECRET-KEY-1FHCCMETSE4Y2ZT634ELEG07N2SACTXSRU4FT27FA469FXAMH2AHQNC0QDC"
# The exit code of a restore that has restored all rows.
VIEW_NOT_READY = 5
ZSTD_MAGIC = bytes.fromhex("28b52ffd")


@dataclass
class Backup:
    """A folder in a place. `names` are the entries of the moment's catalog that it contains."""

    folder: str
    moment: Moment
    names: list[str]
    whole: bool
    full: bool
    encrypted: bool
    # With retention, the command may start a new chain at any time.
    may_be_full: bool
    damaged: bool = False
    may_be_broken: bool = False


@dataclass
class Place:
    """The backups in a directory, in the order in which they were taken."""

    backups: list[Backup] = field(default_factory=list)
    unfinished: dict[str, Backup] = field(default_factory=dict)
    has_gaps: bool = False

    def refusals(self, begun: Backup) -> list[Reason]:
        """The reasons to refuse another selection or encryption. A damaged backup may no longer show its own."""

        def options(backup: Backup) -> tuple[list[str], bool]:
            return [] if backup.whole else backup.names, backup.encrypted

        others = [backup for backup in self.backups if options(backup) != options(begun)]
        is_certain = any(not backup.damaged for backup in others)
        return (must if is_certain else may)(others, "the place has other options", 1)

    def break_chain(self, index: int) -> None:
        """Marks a backup and all that can continue it."""
        self.has_gaps = True
        first = self.backups[index]
        first.may_be_broken = True
        # A full backup is independent, but later ones can continue tables that it lacks.
        for backup in self.backups[index + 1 :]:
            backup.may_be_broken |= not backup.full


class Places(Part):
    """The places by name."""

    def __init__(self) -> None:
        self.named = {name: Place() for name in PLACES}


def public_key(day: Day) -> str:
    """The public key. The private one lies in `KEY_FILE` afterwards."""
    if not (day.shell.directory / KEY_FILE).exists():
        day.shell.write(KEY_FILE, PRIVATE_KEY, "age-keygen")
    return Variable(PUBLIC_KEY, f"$(age-keygen -y {KEY_FILE})")


def key_options(day: Day, place: Place, *, forgotten: bool = False) -> list[str]:
    """The options to read the place's encrypted backups."""
    return option("--key", not forgotten and any(backup.encrypted for backup in place.backups) and KEY_FILE)


def folders(day: Day, place: str) -> list[str]:
    """The folders of a place, sorted."""
    directory = day.shell.directory / place
    return sorted(path.name for path in directory.iterdir() if path.is_dir()) if directory.exists() else []


def listed(day: Day, name: str) -> list[Any]:
    """The output of `backup list`. A damaged backup must not hide the others."""
    place = day.kept[Places].named[name]
    answer = day.shell.run("backup", "list", name)
    reasons = may(all(backup.damaged for backup in place.backups), "there is no sound backup", 1, 3, 6)
    reasons += may(any(backup.damaged for backup in place.backups) and answer.output, "a backup is damaged", 6)
    judge(answer, reasons)
    return list(answer.json()) if answer.output else []


def draw_place(day: Day, random: Random) -> str:
    """The name of a place with backups."""
    return pick(random, (name for name, place in day.kept[Places].named.items() for _ in place.backups))


def draw_tables(day: Day, random: Random) -> list[str]:
    """A table, often with its views."""
    name = draw_table(day, random)
    return [name, *(day.stored[Catalog].derived_from(name) if random.random() < 0.7 else [])]


@dataclass(frozen=True)
class TakeBackup(Step):
    """Takes a backup, and notes its time as a moment. A signal arrives `delay_ms` after its folder has appeared."""

    label: str
    place: str = PLACES[0]
    tables: list[str] | None = None
    full: bool = False
    encrypted: bool = False
    hold: bool = False
    keep_ms: int = 0
    signal: str = ""
    delay_ms: int = 0
    weight = 8

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        place = random.choices(PLACES, (5, 1))[0]
        tables = draw_tables(day, random) if place == PLACES[1] else None
        full, encrypted, hold = (random.random() < 0.2 for _ in range(3))
        earlier = day.kept[Places].named[place].backups
        if earlier and random.random() < 0.9:
            tables, encrypted = None if earlier[-1].whole else earlier[-1].names, earlier[-1].encrypted
        keep_ms = random.choice((0, 0, 0, SECOND, HOUR)) * day.shell.supports("backup", "--keep")
        signal = random.choice(("KILL", "INT")) if random.random() < 0.2 else ""
        return cls(day.label(), place, tables, full, encrypted, hold, keep_ms, signal, random.choice((0, 5, 30)))

    def run(self, day: Day) -> bool:
        catalog, place = day.stored[Catalog], day.kept[Places].named[self.place]
        before = folders(day, self.place)
        appeared = Interruption(self.signal, self.delay_ms, lambda: not set(folders(day, self.place)) <= set(before))
        answer = day.shell.run(*self.words(day), interruption=appeared if self.signal else None)
        names = sorted(self.tables or catalog.entries)
        moment = Moment("", answer.window, day.stored.frozen())
        may_be_full = self.full or bool(self.keep_ms)
        begun = Backup("", moment, names, not self.tables, self.full, self.encrypted, may_be_full)
        if answer.interrupted:
            for folder in set(folders(day, self.place)) - set(before):
                place.unfinished[folder] = begun
            # The signal may have come after the backup was complete.
            known = {backup.folder for backup in place.backups}
            summaries = [summary for summary in listed(day, self.place) if summary["name"] not in known]
        else:
            reasons = may(not catalog.entries, "there are no tables", 3)
            reasons += place.refusals(begun) if day.shell.supports("restore", "--yes") else []
            if not judge(answer, reasons + [reason for name in names for reason in catalog.unknown(name)]):
                return False
            summaries = [answer.json()]
        for summary in summaries:
            # A backup that continues an interrupted one has the moment of that one.
            origin = place.unfinished.pop(summary["name"], begun) if "continuing" in answer.errors else begun
            self.complete(day, origin, summary, answer)
        if self.keep_ms:
            self.forget_expired(day, answer)
        return True

    def words(self, day: Day) -> list[str]:
        """The command."""
        words = ["backup", self.place, *(word for name in self.tables or [] for word in ("--table", name))]
        words += option("--full", self.full) + option("--encrypt-to", self.encrypted and public_key(day))
        return (
            words
            + option("--hold", self.hold and "1h")
            + option("--keep", self.keep_ms and clock.duration(self.keep_ms))
        )

    def complete(self, day: Day, origin: Backup, summary: Any, answer: Answer) -> None:
        """Checks a finished backup, and adds it to its place."""
        time = summary["time"]
        if not answer.interrupted:
            time = day.shell.remember(self.label, time, ".[0].time")
        moment = replace(origin.moment, argument=time)
        backup = replace(origin, folder=summary["name"], moment=moment, full=origin.full or self.full)
        backup.encrypted |= self.encrypted
        backup.may_be_full |= self.full or bool(self.keep_ms)
        day.kept[Places].named[self.place].backups.append(backup)
        day.moments[self.label] = moment
        if clock.parse(time) not in moment.window.later(0):
            detail = f"{time} at {clock.show(moment.window.end)}"
            day.harmless.append(Fault("a backup is not dated by when it was taken", detail))
        found = sorted(name for name in summary["tables"] + summary["views"] if not name.endswith(".next"))
        expect([name for name in found if name != LINKS_TABLE], backup.names, "a backup has wrong tables")
        for file in files(day, self.place, backup) if self.encrypted else []:
            if file.read_bytes().startswith(ZSTD_MAGIC):
                day.harmless.append(Fault("an encrypted backup has a plain file", file.name))

    def forget_expired(self, day: Day, answer: Answer) -> None:
        """Removes from the model what retention has removed. All other backups must stay restorable."""
        place, left = day.kept[Places].named[self.place], folders(day, self.place)
        for backup in [backup for backup in place.backups if backup.folder not in left]:
            if backup is place.backups[-1] or answer.window.is_before(backup.moment.window.later(self.keep_ms)):
                raise Fault("`backup --keep` removes a backup that it must keep", backup.folder)
            if answer.interrupted:
                place.break_chain(place.backups.index(backup))
            place.backups.remove(backup)
            place.has_gaps = True
        if place.backups and self.full and not self.tables and not answer.interrupted:
            *older, newest = place.backups
            expired = all(backup.moment.window.later(self.keep_ms).is_before(newest.moment.window) for backup in older)
            if expired and any(not backup.damaged for backup in older):
                raise Fault("`backup --keep` keeps an old backup that nothing needs", older[0].folder)


def files(day: Day, place: str, backup: Backup) -> list[Path]:
    """The files of a finished backup."""
    paths = (day.shell.directory / place / backup.folder).rglob("*")
    return sorted(path for path in paths if path.is_file() and path.name != "progress.json" and "#" not in path.name)


@dataclass(frozen=True)
class DamageBackup(Step):
    """Removes the folder of a backup, or flips a bit in one of its files. The numbers count modulo what exists."""

    place: str = PLACES[0]
    backup: int = 0
    flip: bool = False
    file: int = 0
    position: int = 0
    weight = 2.5

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        step = cls(draw_place(day, random), random.choice((0, 0, 1, -1)))
        if random.random() < 0.5:
            return step
        return replace(step, flip=True, file=random.choice((-1, random.randrange(9))), position=random.randrange(999))

    def run(self, day: Day) -> bool:
        place = day.kept[Places].named[self.place]
        if not place.backups or place.backups[index := self.backup % len(place.backups)].damaged:
            raise Skip
        backup, directory = place.backups[index], day.shell.directory / self.place
        shown = f"{self.place}/$(ls {self.place} | sed -n {folders(day, self.place).index(backup.folder) + 1}p)"
        place.break_chain(index)
        if not self.flip:
            day.shell.transcript.append(f"rm -r {shown}")
            shutil.rmtree(directory / backup.folder)
            del place.backups[index]
            return True
        # The manifest is the last choice.
        choices = sorted(files(day, self.place, backup), key=lambda path: path.suffix == ".json")
        file = choices[self.file % len(choices)]
        content = bytearray(file.read_bytes())
        # Another digit leaves a JSON file readable, so that only a checksum can find the damage.
        offsets = [at for at, byte in enumerate(content) if file.suffix != ".json" or chr(byte).isdigit()]
        offset = offsets[self.position % len(offsets)]
        content[offset] ^= 1
        file.write_bytes(content)
        backup.damaged = True
        path = f"{shown}/{file.relative_to(directory / backup.folder)}"
        day.shell.transcript.append(f"""perl -0777 -i -pe 'substr($_, {offset}, 1) ^= "\\1"' {path}""")
        return True


@dataclass(frozen=True)
class ListBackups(Step):
    """Lists the backups of a place. They appear in the order in which they were taken."""

    place: str = PLACES[0]
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_place(day, random))

    def run(self, day: Day) -> bool:
        backups = day.kept[Places].named[self.place].backups
        damaged = {backup.folder for backup in backups if backup.damaged}
        found = [summary["name"] for summary in listed(day, self.place) if summary["name"] not in damaged]
        expected = [backup.folder for backup in backups if not backup.damaged]
        expect(found, expected, "`backup list` shows wrong backups, or a wrong order")
        return True


@dataclass(frozen=True)
class VerifyBackups(Step):
    """Verifies a place, perhaps with a restore into a temporary cluster."""

    place: str = PLACES[0]
    drill: bool = False
    weight = 1.5
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_place(day, random), random.random() < 0.2)

    def run(self, day: Day) -> bool:
        place = day.kept[Places].named[self.place]
        if not place.backups:
            raise Skip
        reasons = must(any(backup.damaged for backup in place.backups), "a backup is damaged", 1, 6)
        reasons += may(any(backup.may_be_broken for backup in place.backups), "a chain can be broken", 6)
        if self.drill:
            newest = place.backups[-1]
            catalog = newest.moment.state[Catalog]
            for entry in (catalog.entries[name] for name in newest.names):
                lacks_source = any(catalog.name_of(source) not in newest.names for source in entry.sources())
                reasons += may(lacks_source or entry.may_be_stuck(catalog), "a view cannot be built", VIEW_NOT_READY)
        words = ["backup", "verify", self.place, *key_options(day, place), *option("--restore", self.drill)]
        return bool(day.attempt(words, reasons))

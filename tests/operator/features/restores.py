"""Restores: of the newest backup or as of a moment, renamed, replacing, interrupted, and into a new cluster.

Where the manual leaves a choice, the model lists the right results for each name, and adopts the one that it finds.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from random import Random

import clock
from catalog import Catalog, Entry, listing
from clock import Window
from day import (
    Day,
    Moment,
    Reason,
    Skip,
    State,
    Step,
    expect,
    judge,
    may,
    must,
    option,
    pick,
)
from shell import Answer, Fault, Interruption

from features.backups import (
    PLACES,
    VIEW_NOT_READY,
    Backup,
    Place,
    Places,
    draw_place,
    key_options,
)
from features.tables import NAMES as TABLE_NAMES
from features.tables import Table, linked
from features.views import NAMES as VIEW_NAMES

REFUSALS = (1, 2, 3, 6)


@dataclass(frozen=True)
class Choice:
    """An entry that a restore may bring back, with the catalog that names its sources."""

    entry: Entry
    catalog: Catalog
    # Its settings are older than the moment, so the restore must say that.
    needs_note: bool = False

    def name(self) -> str:
        """Its name in the catalog."""
        return str(self.catalog.name_of(self.entry.identity))

    def sources(self) -> dict[int, str]:
        """The names of its sources, by identity."""
        return {source: str(self.catalog.name_of(source)) for source in self.entry.sources()}


@dataclass
class Plan:
    """What a restore may do. Its names are those in the backup."""

    backups: list[Backup]
    states: list[State]
    reasons: list[Reason] = field(default_factory=list)
    choices: dict[str, list[Choice]] = field(default_factory=dict)
    required: set[str] = field(default_factory=set)
    # The restore may leave these out, but must name them.
    expected: set[str] = field(default_factory=set)

    def select(self, names: Iterable[str], without: str) -> None:
        """Keeps only these names, except one and its views."""
        chosen = {name for name in names if name != without}
        self.choices = {name: choices for name, choices in self.choices.items() if name in chosen}
        for name, choices in self.choices.items():
            if any(without in choice.sources().values() for choice in choices):
                chosen.remove(name)
        self.required &= chosen
        self.expected &= chosen


def ids(day: Day) -> dict[str, int]:
    """The product's id of each table and view. A new id shows what a restore has created."""
    with day.shell.quietly():
        return {name: table["id"] for name, table in listing(day).items()}


def draw_names(day: Day, random: Random, backup: Backup, *, beside: bool) -> dict[str, str]:
    """A table of a backup and some of its views. With `beside`, those that exist get other names."""
    saved, catalog = backup.moment.state[Catalog], day.stored[Catalog]
    table = pick(random, (name for name in backup.names if name in saved.all(Table)))
    views = [name for name in saved.derived_from(table) if name in backup.names and random.random() < 0.7]
    names = {name: name for name in (table, *views)}
    for name in names:
        pool = TABLE_NAMES if name == table else VIEW_NAMES
        free = [other for other in pool if other not in catalog.entries and other not in names.values()]
        if beside and free and name in catalog.entries:
            names[name] = random.choice(free)
    return names


def plan_backup(backup: Backup) -> Plan:
    """The restore of one backup."""
    catalog = backup.moment.state[Catalog]
    choices = {name: [Choice(catalog.entries[name], catalog)] for name in backup.names}
    return Plan([backup], [backup.moment.state], [], choices, set(backup.names))


def with_earlier_settings(choices: list[Choice], first: Catalog, last: Catalog, *, has_gaps: bool) -> list[Choice]:
    """The same rows with the settings of an earlier backup. A change needs a note if the next backup shows it."""
    found = []
    for choice in choices:
        table = choice.entry
        if isinstance(table, Table) and (old := first.find(table)) and old.settings() != table.settings():
            new, restored = last.find(table), table.frozen()
            restored.history_ms, restored.default_ttl_ms = old.settings()
            is_visible = new is not None and new.settings() != old.settings() and not has_gaps
            found.append(Choice(restored, choice.catalog, needs_note=is_visible))
    return found


def plan_moment(place: Place, moment: Moment) -> Plan:
    """The restore of a moment between two backups. Tables that both contain under one name must be exact."""
    earlier = [backup for backup in place.backups if backup.moment.window.start < moment.window.start]
    if not earlier or len(earlier) == len(place.backups):
        return Plan(place.backups[:1], [], must(True, "no backups surround the moment", *REFUSALS))
    before, after = earlier[-1], place.backups[len(earlier)]
    plan = Plan([before, after], [before.moment.state, moment.state, after.moment.state])
    first, exact, last = (state[Catalog] for state in plan.states)

    def is_stable(name: str) -> bool:
        entry = exact.entries.get(name)
        if not entry or name not in before.names or name not in after.names:
            return False
        same = first.entries[name].identity == entry.identity == last.entries[name].identity
        return same and all(is_stable(str(exact.name_of(source))) for source in entry.sources())

    for name in sorted({*exact.entries, *after.names, *(name for backup in earlier for name in backup.names)}):
        choices = plan.choices[name] = [Choice(exact.entries[name], exact)] if name in exact.entries else []
        # Backups have the definitions of views only at their own moments.
        for catalog in (first, last):
            if name in catalog.entries and catalog.entries[name].sources():
                choices.append(Choice(catalog.entries[name], catalog))
        if not is_stable(name):
            for catalog in (first, last):
                if name in catalog.entries and (renamed := exact.find(catalog.entries[name])):
                    choices.append(Choice(renamed, exact))
        has_gaps = place.has_gaps or name not in before.names or name not in after.names
        for backup in earlier if has_gaps else [before]:
            choices += with_earlier_settings(choices, backup.moment.state[Catalog], last, has_gaps=has_gaps)
        if is_stable(name):
            plan.required |= set() if place.has_gaps else {name}
            continue
        if name in exact.entries and name in before.names and not place.has_gaps:
            plan.expected.add(name)
    short = any(table.shortest_history_ms < clock.HOUR for table in last.all(Table).values())
    may_be_full = after.may_be_full or after.encrypted != before.encrypted or short or place.has_gaps
    plan.reasons += may(may_be_full, "the later backup can lack the changes", *REFUSALS)
    saved = ((first, before), (last, after))
    tables = [name for catalog, backup in saved for name in backup.names if not catalog.entries[name].sources()]
    changed = any(not is_stable(name) for name in tables)
    plan.reasons += may(changed, "a table was created, replaced or dropped between the backups", *REFUSALS)
    return plan


@dataclass(frozen=True)
class Restore(Step):
    """Restores a place. `names` maps names in the backup to new ones. After a signal, the command runs again."""

    place: str = PLACES[0]
    names: dict[str, str] | None = None
    moment: str = ""
    without: str = ""
    new_cluster: bool = False
    replace: bool = False
    key_forgotten: bool = False
    signal: str = ""
    delay_ms: int = 0
    weight = 9

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        place = draw_place(day, random)
        backups = day.kept[Places].named[place].backups
        first, last = backups[0].moment.window.start, backups[-1].moment.window.start
        covered = [label for label, moment in day.moments.items() if first <= moment.window.start <= last]
        moment = random.choice(random.choices(([""], covered or [""], [*day.moments, ""]), (10, 9, 1))[0])
        backup = random.choice(backups) if moment else backups[-1]
        modes = ["beside", "beside", "beside", "new cluster", "all"]
        mode = random.choice(modes + ["replace"] * 2 * day.shell.supports("restore", "--replace"))
        step = cls(place, moment=moment, new_cluster=mode == "new cluster", replace=mode == "replace")
        if mode == "beside" or (mode == "replace" and random.random() < 0.5):
            step = replace(step, names=draw_names(day, random, backup, beside=mode == "beside"))
        elif random.random() < 0.3 and day.shell.supports("restore", "--without"):
            step = replace(step, without=pick(random, backup.names))
        if random.random() < 0.25:
            step = replace(step, signal=random.choice(("KILL", "INT")), delay_ms=random.choice((0, 5, 30)))
        return replace(step, key_forgotten=random.random() < 0.1)

    def run(self, day: Day) -> bool:
        place = day.kept[Places].named[self.place]
        moment = day.moment(self.moment) if self.moment else None
        if not place.backups:
            raise Skip
        if self.new_cluster:
            day.check()
            day.cluster.found()
            day.stored = State()
        plan, before = self.plan(day, place, moment), ids(day)
        answer = self.execute(day, self.words(day, place, moment), plan, before)
        finished = answer.interrupted or answer.exit_code == VIEW_NOT_READY
        if not judge(replace(answer, exit_code=0) if finished else answer, plan.reasons):
            if ids(day) != before:
                raise Fault("a refused `restore` changes the cluster", answer.message())
            return False
        created = self.adopt(day, plan, before, answer)
        if not answer.interrupted:
            self.check_report(day, plan, created, answer)
        return True

    def words(self, day: Day, place: Place, moment: Moment | None) -> list[str]:
        """The command."""
        words = ["restore", self.place, *key_options(day, place, forgotten=self.key_forgotten)]
        for old, new in (self.names or {}).items():
            words += ["--table", old if old == new else f"{old}={new}"]
        words += option("--without", self.without) + option("--replace", self.replace)
        return words + option("--as-of", moment and moment.argument)

    def execute(self, day: Day, words: list[str], plan: Plan, before: dict[str, int]) -> Answer:
        """Runs the command, and again if it was interrupted. The answer is interrupted only if the work was done."""
        if not self.signal or plan.reasons:
            return day.shell.run(*words)
        logged = day.cluster.logged_bytes()
        interruption = Interruption(self.signal, self.delay_ms, lambda: day.cluster.logged_bytes() > logged)
        first = day.shell.run(*words, interruption=interruption)
        after = ids(day)
        has_all = all(after.get(self.new_name(name)) not in (None, *before.values()) for name in plan.required)
        if not first.interrupted or (has_all and plan.required):
            return first
        second = day.shell.run(*words)
        window = Window(first.window.start, second.window.end)
        return replace(second, window=window, errors=first.errors + second.errors)

    def new_name(self, name: str) -> str:
        """The name under which an entry of the backup is restored."""
        return (self.names or {}).get(name, name)

    def plan(self, day: Day, place: Place, moment: Moment | None) -> Plan:
        """What this restore may do, and why it may be refused."""
        backup = next((backup for backup in place.backups if backup.moment is moment), None)
        plan = plan_moment(place, moment) if moment and not backup else plan_backup(backup or place.backups[-1])
        catalog = day.stored[Catalog]
        # The time of a damaged backup can be unknown, and then it is not clear which backup is meant.
        broken = any(backup.may_be_broken for backup in plan.backups)
        plan.reasons += may(broken or (moment and not backup and place.has_gaps), "a chain can be broken", *REFUSALS)
        locked = self.key_forgotten and any(backup.encrypted for backup in place.backups)
        plan.reasons += may(locked, "the key is missing", *REFUSALS)
        for name in self.names or {}:
            plan.reasons += must(not plan.choices.get(name), "the backup lacks the table", *REFUSALS)
            plan.reasons += may(name not in plan.required, "the backups can lack the table", *REFUSALS)
        if self.without:
            plan.reasons += may(self.without not in plan.required, "the backups can lack the table", *REFUSALS)
        plan.select(self.names or plan.choices, self.without)
        plan.reasons += may(not plan.required, "nothing is certain to be restored", *REFUSALS)
        for name, choices in plan.choices.items():
            if self.new_name(name) in catalog.entries and not self.replace:
                plan.reasons += (must if name in plan.required else may)(True, "the name is taken", *REFUSALS)
            if linked(catalog, self.new_name(name)):
                plan.reasons += (must if name in plan.required else may)(True, "the table has links", *REFUSALS)
            sources = (source for choice in choices for source in choice.sources().values())
            if any(source not in plan.required and source not in catalog.entries for source in sources):
                plan.reasons += may(True, "the source of a view can be missing", *REFUSALS)
                plan.required.discard(name)
        pending = any(len(entry.listed_as(name)) > 1 for name, entry in catalog.entries.items())
        plan.reasons += may(self.replace and pending, "a view is being replaced", *REFUSALS)
        return plan

    def adopt(self, day: Day, plan: Plan, before: dict[str, int], answer: Answer) -> list[str]:
        """Checks every name that the restore has changed, and updates the model. Returns the restored names."""
        catalog, after = day.stored[Catalog], ids(day)
        old = catalog.frozen()
        created = [name for name, number in after.items() if number not in before.values()]
        self.drop_restored_links(day, plan, created, answer)
        set_aside = self.follow_renames(day, before, after)
        for name in sorted(plan.required | plan.expected):
            if self.new_name(name) in created:
                continue
            if name in plan.required:
                raise Fault("`restore` leaves out a table or view", name)
            if name not in answer.errors:
                day.harmless.append(Fault("`restore --as-of` leaves out a table silently", name))
        choices = {self.new_name(name): list(found) for name, found in plan.choices.items()}
        for name, entry in old.entries.items():
            # The views of a replaced table must follow the new one, also if the backup lacks them.
            if self.replace and any(old.name_of(source) in created for source in entry.sources()):
                choices.setdefault(name, []).append(Choice(entry, old))
                if name not in created:
                    raise Fault("`restore --replace` leaves a view on the old table", name)
        # Sources come before their views. The check of all names finds what has no choice.
        restored = [name for name in created if choices.get(name)]
        for name in sorted(restored, key=lambda name: bool(choices[name][0].sources())):
            self.adopt_entry(day, name, choices[name], answer)
        for name in sorted(set_aside, key=lambda name: not catalog.entries[name].sources()):
            with day.shell.quietly():
                catalog.entries[name].check(day, name)
            day.demand("table", "drop", name, "--yes")
            del catalog.entries[name]
        catalog.check_names(day)
        whole = not self.names and all(backup.whole for backup in plan.backups)
        for kind in dict.fromkeys(kind for state in plan.states for kind in list(state.parts)):
            day.stored[kind].after_restore(day, plan.states, whole=whole, replace=self.replace)
        return restored

    def drop_restored_links(self, day: Day, plan: Plan, created: list[str], answer: Answer) -> None:
        """Checks that the links of the restored tables are back and paused. They cannot continue in their folders."""
        if not day.shell.supports("restore", "--yes"):
            return
        known = {link for table in day.stored[Catalog].all(Table).values() for link in table.links}

        def states() -> dict[str, str]:
            with day.shell.quietly():
                listed = day.demand("link", "list").json()
            return {one["name"]: one["state"] for one in listed if one["name"] not in known}

        # A new link counts as starting until a runner reports, or has been silent for some seconds.
        day.eventually(lambda: "starting" not in states().values(), "a restored link is not paused")
        found = states()

        base = plan.backups[0]
        tables = base.moment.state[Catalog].all(Table) if base.whole and not self.names else {}
        saved = {link for name, table in tables.items() if name in created for link in table.links} - known
        is_exact = not answer.interrupted and len(plan.backups) == 1
        expect(found, dict.fromkeys(saved if is_exact else found, "paused"), "`restore` brings back wrong links")
        for name in sorted(found):
            day.demand("link", "drop", name, "--yes")

    def follow_renames(self, day: Day, before: dict[str, int], after: dict[str, int]) -> list[str]:
        """Renames in the model what the restore has set aside, and returns these names."""
        catalog, name_of = day.stored[Catalog], {number: name for name, number in after.items()}
        moved = {name: name_of.get(before[name]) for name in catalog.entries if after.get(name) != before[name]}
        if moved and not (self.replace and all(moved.values())):
            raise Fault("`restore` changes or removes an existing table", str(moved))
        catalog.entries = {moved.get(name) or name: entry for name, entry in catalog.entries.items()}
        return [str(name) for name in moved.values()]

    def adopt_entry(self, day: Day, name: str, choices: list[Choice], answer: Answer) -> None:
        """Puts into the model the first choice that equals the product."""
        catalog, faults = day.stored[Catalog], []
        for choice in choices:
            if choice.needs_note and "the settings of" not in answer.errors:
                continue
            sources = {old: catalog.entries.get(self.new_name(source)) for old, source in choice.sources().items()}
            identities = {old: source.identity for old, source in sources.items() if source}
            for entry in choice.entry.restored(identities, answer.window.end - answer.window.start):
                catalog.entries[name] = entry
                try:
                    with day.shell.quietly():
                        entry.check(day, name)
                    return
                except Fault as fault:
                    faults.append(fault)
        if not faults:
            raise Fault("`restore` creates a table or view that did not exist at the moment", name)
        raise Fault(f"after `restore`, {faults[0].kind}", faults[0].detail)

    def check_report(self, day: Day, plan: Plan, restored: list[str], answer: Answer) -> None:
        """Checks the exit code and the number of rows. The rows of queues are not part of the model."""
        catalog, summary = day.stored[Catalog], answer.json()
        is_stuck = any(catalog.entries[name].is_stuck(catalog) for name in restored)
        views = [name for name, choices in plan.choices.items() if any(choice.sources() for choice in choices)]
        lacks_view = any(self.new_name(name) not in restored for name in views)
        may_fail = lacks_view or any(catalog.entries[name].may_be_stuck(catalog) for name in restored)
        has_failed = answer.exit_code == VIEW_NOT_READY
        if (has_failed and not may_fail) or (is_stuck and not has_failed):
            day.harmless.append(Fault("`restore` misreports whether its views are ready", answer.message()))
        tables = catalog.all(Table)
        if all(name in tables for name in summary["tables"]):
            rows = [row for name in summary["tables"] for row in tables[name].rows().values()]
            lasting = sum(not row.expiry or answer.window.is_before(row.expiry) for row in rows)
            if not lasting <= summary["rows"] <= len(rows):
                detail = f"{summary['rows']} of {len(rows)}"
                day.harmless.append(Fault("`restore` reports a wrong number of rows", detail))

"""Watches: from a moment, and continued from a cursor or a checkpoint file. Each change arrives once, and in order."""

from collections import defaultdict, deque
from dataclasses import dataclass, field
from random import Random
from typing import Any

import clock
from catalog import Catalog
from clock import Window
from day import Day, Part, Reason, Skip, Step, judge, may, must, option, pick
from shell import Answer, Fault

from features.history import await_deletions, draw_moment
from features.tables import Table, Version, draw_table, existing, fed_table

REFUSALS = ("CURSOR_TRIMMED", "INVALID_CURSOR", "WRONG_CLUSTER")


@dataclass
class Follower:
    """A program that follows a table by its name."""

    table: str
    identity: int
    # No undelivered change is older than this.
    position: Window
    # The indexes of the table's versions that it has received, or that lie before its start.
    received: set[int]
    # The options that make `watch` continue.
    options: list[str]
    # The indexes of the expired versions whose deletions it has received.
    received_deletions: set[int] = field(default_factory=set)

    def pending(self, table: Table) -> list[int]:
        """The indexes of the versions that it must still receive."""
        return [index for index in range(len(table.versions)) if index not in self.received]

    def pending_count(self, table: Table) -> int:
        """The number of changes that it is certain to receive. Unknown deletions of expired rows can add to them."""
        known = (index for index, deletion in table.deletions.seen.items() if deletion)
        return len(self.pending(table)) + sum(self.awaits_deletion(table, index) for index in known)

    def awaits_deletion(self, table: Table, index: int) -> bool:
        """Whether it must still receive the deletion of this version after its expiry, if there is one."""
        known = table.deletions.seen.get(index)
        time_ms = known.time_ms if known else table.deletions.earliest_ms(table.versions[index].expiry)
        return time_ms is not None and time_ms > self.position.later(0).end and index not in self.received_deletions

    def accept_deletion(self, table: Table, index: int, change: Any) -> bool:
        """Records a change if it can be the deletion of this version after its expiry. Returns whether it can."""
        is_new = index not in self.received_deletions and clock.parse(change["time"]) >= self.position.later(0).start
        if not is_new or not table.deletions.accept(index, table.versions[index].expiry, change):
            return False
        self.received_deletions.add(index)
        return True

    def receive(self, table: Table, answer: Answer, count: int) -> None:
        """Checks that an answer has the next `count` changes. Their order matters only within a key."""
        by_key: dict[str, deque[int]] = defaultdict(deque)
        for index in self.pending(table):
            by_key[table.versions[index].key].append(index)
        changes = [line for line in answer.lines() if "key" in line]
        last = {table.versions[index].key: index for index in sorted(self.received)}
        for change in changes:
            waiting, previous = by_key[change["key"]], last.get(change["key"])
            expected = table.versions[waiting[0]] if waiting else None
            if expected and expected.value == change.get("value") and expected.number in (None, change["version"]):
                if previous is not None and self.awaits_deletion(table, previous):
                    table.deletions.record(previous, None)
                last[expected.key] = waiting.popleft()
                self.received.add(last[expected.key])
            elif previous is None or not self.accept_deletion(table, previous, change):
                raise Fault("`watch` repeats, skips or invents a change", f"expected {expected}, found {change}"[:400])
        if len(changes) != count:
            raise Fault("`watch` ignores its limit", f"expected {count} changes, found {len(changes)}")

    def trimmed(self, table: Table) -> list[Reason]:
        """The reason to refuse a position before the history window."""
        return may(table.may_have_trimmed(self.position, clock.now()), "the history is too short", "CURSOR_TRIMMED")


class Followers(Part):
    """The followers by name."""

    def __init__(self) -> None:
        self.named: dict[str, Follower] = {}


def ensure_change(day: Day, name: str, table: Table, *, needed: bool) -> None:
    """Writes a row if no change is pending, because a watch ends only at its limit."""
    if needed:
        if name == fed_table(day):
            raise Skip
        answer = day.demand("put", name, "k1", "{}")
        table.versions.append(Version("k1", "{}", table.new_expiry(answer)))


def follow(day: Day, name: str, follower: Follower, limit: int) -> bool:
    """Runs `watch` for at most `limit` changes, or for all that are pending."""
    table = existing(day, follower.table)
    await_deletions(day, follower.table)
    ensure_change(day, follower.table, table, needed=not follower.pending_count(table))
    pending = follower.pending_count(table)
    count = min(limit or pending, pending)
    answer = day.shell.run("watch", follower.table, *follower.options, "--limit", str(count))
    # After a fault or a refusal, the follower's position is unknown.
    followers = day.kept[Followers].named
    followers.pop(name, None)
    if not judge(answer, follower.trimmed(table)):
        return False
    follower.receive(table, answer, count)
    if "--cursors" in follower.options:
        last = answer.lines()[-1]
        if "cursor" not in last:
            raise Fault("`watch --cursors` prints no cursor after its last change", str(last)[:200])
        follower.options = ["--cursors", "--resume", day.shell.remember(name, last["cursor"], ".[-1].cursor")]
    followers[name] = follower
    if not limit and follower.pending_count(table):
        # Unknown deletions of expired rows have used up a part of the count.
        return follow(day, name, follower, limit)
    return True


@dataclass(frozen=True)
class StartWatch(Step):
    """Watches from a moment, and keeps the position as a cursor or in a checkpoint file."""

    name: str
    table: str
    moment: str
    checkpoint: bool = False
    limit: int = 0
    weight = 3
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name, checkpoint = day.label().replace("t", "w"), random.random() < 0.5
        limit = random.choice((0, 1, 2)) if checkpoint else 0
        return cls(name, draw_table(day, random), draw_moment(day, random), checkpoint, limit)

    def run(self, day: Day) -> bool:
        moment, table = day.moment(self.moment), existing(day, self.table)
        then = moment.state[Catalog].find(table)
        if then is None:
            # The changes of the table that had the name are gone. If there was none, nothing is skipped.
            ensure_change(day, self.table, table, needed=True)
            refuse = must if self.table in moment.state[Catalog].entries else may
            words = ["watch", self.table, "--after", moment.argument, "--limit", "1"]
            return bool(day.attempt(words, refuse(True, "the table is newer than the moment", "CURSOR_TRIMMED")))
        options = option("--checkpoint", f"{self.name}.json") if self.checkpoint else ["--cursors"]
        options += ["--after", moment.argument]
        follower = Follower(self.table, table.identity, moment.window, set(range(len(then.versions))), options)
        return follow(day, self.name, follower, self.limit if self.checkpoint else 0)


@dataclass(frozen=True)
class ContinueWatch(Step):
    """Continues a watch. Its position is worthless if another table has taken the name, also in another cluster."""

    name: str
    limit: int = 0
    weight = 4
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(pick(random, day.kept[Followers].named), random.choice((0, 1, 2)))

    def run(self, day: Day) -> bool:
        follower = day.kept[Followers].named.get(self.name)
        if follower is None:
            raise Skip
        table = existing(day, follower.table)
        if table.identity == follower.identity:
            return follow(day, self.name, follower, self.limit if "--checkpoint" in follower.options else 0)
        del day.kept[Followers].named[self.name]
        ensure_change(day, follower.table, table, needed=True)
        words = ["watch", follower.table, *follower.options, "--limit", "1"]
        return bool(day.attempt(words, must(True, "the position belongs to another table", *REFUSALS)))

"""Guesses the shard of a key and its leader. Nodes forward calls, so a wrong guess costs only a hop."""

import math
from bisect import bisect_right

from trivet._core.options import Level
from trivet._core.slots import slot, slot_of_partition
from trivet._proto import admin, kv

# While a shard fails, one read in this time tries it again.
TRY_EVERY = 1.0
# The timeout of a read that has waited for less than this says nothing about the shard.
WAITED_MIN = 0.1
ENTRIES_MAX = 65_536
# The reasons that show a failed shard, and those that do so after a wait.
SHARD_FAILURES = ("NO_QUORUM", "NOT_READY", "NOT_LEADER", "TOO_STALE")
SLOW_FAILURES = ("DEADLINE_EXCEEDED", "WRONG_EPOCH", "SHARD_NOT_HERE")

Place = int | str
"""The id of a shard, or the name of a table that the map lacks."""
Need = tuple[Place, int]
"""A place and a group of read levels that fail together."""


class ShardMap:
    """The newest topology that the client has fetched, and the leaders that have answered since."""

    def __init__(self) -> None:
        self.outdated = False
        self.leaders: dict[Place, int] = {}
        self._revision = -1
        self._tables: dict[str, tuple[bool, list[bytes], list[int]]] = {}
        self._views: frozenset[str] = frozenset()

    def learn(self, topology: admin.TopologyResponse) -> None:
        """Replaces the map, unless it is newer."""
        self.outdated = False
        if topology.revision < self._revision:
            return
        self._revision = topology.revision
        # An encoded key starts with four bytes for the table. In a hash table, two bytes for the slot follow.
        self._tables = {
            table.name: (
                table.partitioning == admin.HASH,
                [shard.start[4:] for shard in table.shards],
                [shard.id for shard in table.shards],
            )
            for table in topology.tables
            if table.shards
        }
        self._views = frozenset(table.name for table in topology.tables if table.view)
        self.leaders = {s.id: s.leader for table in topology.tables for s in table.shards if s.HasField("leader")}

    def add_view(self, name: str) -> None:
        """Records a view that may be newer than the map."""
        self._views |= {name}

    def is_view(self, table: str) -> bool:
        """Whether the map knows this name as that of a view."""
        return table in self._views

    def locate(self, table: str, key: bytes | None) -> Place:
        """The place of a key. Without a key: that of the whole table."""
        entry = self._tables.get(table)
        if entry is None:
            return table
        hashed, starts, shards = entry
        if len(shards) == 1:
            return shards[0]
        # Views encode their tags, and scans cross shards.
        if key is None or table in self._views:
            return table
        if hashed:
            position = slot(key).to_bytes(2, "big")
        else:
            position = key.replace(b"\0", b"\0\xff") + b"\0\x01"
        return shards[max(bisect_right(starts, position) - 1, 0)]

    def locate_partition(self, table: str, text: str) -> Place:
        """The place of a view's rows for this value, or of the keys of a hash table that lie beside them."""
        entry = self._tables.get(table)
        if entry is None:
            return table
        _, starts, shards = entry
        return shards[max(bisect_right(starts, slot_of_partition(text).to_bytes(2, "big")) - 1, 0)]

    def note(self, place: Place, header: kv.Header) -> None:
        """Learns from the answer to a call for this place."""
        if header.shard != place and (isinstance(place, int) or place not in self._tables):
            self.outdated = True
        # Another shard can answer for an order, such as one of the archive.
        if isinstance(place, int):
            place = header.shard
        if header.role == kv.ROLE_LEADER and (len(self.leaders) < ENTRIES_MAX or place in self.leaders):
            self.leaders[place] = header.node


class Outages:
    """Remembers failed shards, so that reads with a fallback need not wait for them (a circuit breaker)."""

    def __init__(self) -> None:
        self._next_try: dict[Need, float] = {}

    def may_try(self, place: Place, level: Level, now: float) -> bool:
        """Whether a read should try the shard. During an outage, this is true for one caller at a time."""
        need = need_of(place, level)
        next_try = self._next_try.get(need)
        if next_try is not None:
            if now < next_try:
                return False
            self._next_try[need] = now + TRY_EVERY
        return True

    def note(self, place: Place, level: Level, reason: str | None, begun: float, now: float) -> bool:
        """Records the result of a read: the reason of its failure, or `None`. Returns whether the shard has failed."""
        has_failed = reason in SHARD_FAILURES or (reason in SLOW_FAILURES and now - begun >= WAITED_MIN)
        if reason is None:
            self.forget(place, level)
        elif has_failed:
            if len(self._next_try) >= ENTRIES_MAX:
                self._next_try.clear()
            self._next_try[need_of(place, level)] = now + TRY_EVERY
        return has_failed

    def forget(self, place: Place, level: Level) -> None:
        """Lets all reads try the shard again."""
        self._next_try.pop(need_of(place, level), None)


def need_of(place: Place, level: Level) -> Need:
    """Reads that need the leader can fail while others succeed. Reads with similar ages fail together."""
    if level.max_age is None:
        return place, -1
    return place, -2 if level.max_age == math.inf else int(level.max_age * 1000).bit_length()

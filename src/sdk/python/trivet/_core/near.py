"""Recent answers in the client's memory.

An entry contains every write that was acknowledged before a known time: the time at which its read was sent, minus
the age in the answer. So it answers `max_age` reads while it is young enough, and nothing needs to invalidate it.

A row with a time to live could return after its expiry. So only calls with `expiring` store and find such rows: those
of `get_or_load`, whose values contain their own expiry.
"""

import random
import threading
from collections import OrderedDict
from dataclasses import dataclass

from trivet._core.decode import age_of, found_row, source_age_of
from trivet._proto import kv
from trivet.results import Row

# Reads that allow a shorter age could rarely share an entry.
AGE_MIN = 0.02
# For this long, a key whose answer cannot be stored is read without the cache.
BYPASS_UNCACHEABLE = 10.0
# The same for a key that this client has written. By then, all replicas have probably applied the write.
BYPASS_WRITTEN = 1.0
# Memory of an entry besides its key and value.
ENTRY_BYTES = 512

Name = tuple[str, bytes]
"""A table and a key."""


@dataclass(slots=True)
class Copy:
    """A stored answer."""

    row: Row | None
    proven: float
    renewal: float
    """The share of the allowed age after which the key is read again. It is random, so entries expire apart."""
    source_time: float | None
    """The answer contains every change that the sources of links had committed at this time."""
    as_of: int

    def is_better_than(self, other: "Copy") -> bool:
        """Whether this copy is younger, or else nearer to the source. Reads can share a replica's proof of age."""
        is_nearer = self.source_time is not None and (other.source_time is None or self.source_time > other.source_time)
        return self.proven >= other.proven or (is_nearer and self.as_of >= other.as_of)

    def aged(self, now: float, *, degraded: bool = False) -> Row | None:
        """The row with its present age."""
        row, source_age = self.row, None if self.source_time is None else now - self.source_time
        return row and Row(row.key, row.value, row.version, row.expires, now - self.proven, degraded, source_age)


class NearCache:
    """A cache of limited size, which drops the least recently used entries. A float is the end of a bypass."""

    def __init__(self, bytes_max: int) -> None:
        self._entries: OrderedDict[Name, Copy | float] = OrderedDict()
        self._bytes, self._bytes_max = 0, bytes_max
        self._table_forgotten = float("-inf")
        self._lock = threading.Lock()

    def find(
        self, name: Name, max_age: float, now: float, max_source_age: float | None = None, expiring: bool = False
    ) -> Copy | None:
        """A copy that is at most this old."""
        with self._lock:
            entry = self._entries.get(name)
            if not isinstance(entry, Copy) or now - entry.proven > max_age:
                return None
            if entry.row and entry.row.expires and not expiring:
                return None
            if max_source_age is not None and (entry.source_time is None or now - entry.source_time > max_source_age):
                return None
            self._entries.move_to_end(name)
            return entry

    def claim_renewal(self, copy: Copy, max_age: float, now: float) -> bool:
        """True for one caller when the copy should be read again."""
        with self._lock:
            due = now - copy.proven > max_age * copy.renewal
            if due:
                copy.renewal = float("inf")
            return due

    def bypasses(self, name: Name, now: float) -> bool:
        """Whether the cache would not store an answer for this key."""
        entry = self._entries.get(name)
        return isinstance(entry, float) and now < entry

    def store(self, name: Name, answer: kv.GetResponse, asked: float, now: float, expiring: bool = False) -> None:
        """Stores the answer to a read that was sent at `asked`, unless the cache knows better."""
        age, source_age = age_of(answer.header), source_age_of(answer.header)
        with self._lock:
            old = self._entries.get(name)
            if answer.header.degraded or asked <= self._table_forgotten or (isinstance(old, float) and asked < old):
                return
            if age is None or (answer.found.HasField("expires_ms") and not expiring):
                self._put(name, now + BYPASS_UNCACHEABLE)
                return
            row, source_time = found_row(name[1], answer), None if source_age is None else asked - source_age
            new = Copy(row, asked - age, random.uniform(0.5, 1.0), source_time, answer.header.as_of)
            if not isinstance(old, Copy) or new.is_better_than(old):
                self._put(name, new)

    def forget(self, name: Name, now: float, *, being_read: bool) -> None:
        """Removes a key that this client has written. A read that has not seen the write cannot bring it back."""
        with self._lock:
            if being_read or name in self._entries:
                self._put(name, now + BYPASS_WRITTEN)

    def forget_table(self, table: str, now: float) -> None:
        """Removes all keys of a table. No read that is in progress stores its answer."""
        with self._lock:
            self._table_forgotten = now
            for name in [name for name in self._entries if name[0] == table]:
                self._bytes -= _size(name, self._entries.pop(name))

    def _put(self, name: Name, entry: Copy | float) -> None:
        old = self._entries.pop(name, None)
        if old is not None:
            self._bytes -= _size(name, old)
        if _size(name, entry) > self._bytes_max:
            return
        self._entries[name] = entry
        self._bytes += _size(name, entry)
        while self._bytes > self._bytes_max:
            self._bytes -= _size(*self._entries.popitem(last=False))


def _size(name: Name, entry: Copy | float) -> int:
    return ENTRY_BYTES + len(name[1]) + (len(entry.row.value) if isinstance(entry, Copy) and entry.row else 0)

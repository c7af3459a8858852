"""The options of `get_or_load`, and the form of its rows, which all libraries share."""

import math
import random
import re
from dataclasses import dataclass

from trivet._core import inputs
from trivet.errors import Invalid
from trivet.results import Row

ABSENT_TTL_MS = 30_000
_HEAD = re.compile(rb"trivet-cache/1 (value|absent|empty) (\d{1,19}) (\d{1,19})\n")


@dataclass(frozen=True)
class Policy:
    """The options, in milliseconds."""

    ttl: int
    absent_ttl: int
    stale_if_error: int
    load_timeout: int
    spread: float

    @staticmethod
    def of(ttl: object, absent_ttl: object, stale_if_error: object, load_timeout: object, spread: object) -> "Policy":
        """Checks the arguments."""
        life = inputs.millis("ttl", ttl, 0.001)
        if isinstance(spread, bool) or not isinstance(spread, (int, float)):
            raise inputs.wrong_type("spread", "a number", spread)
        if not 0 <= spread <= 1:
            raise ValueError(f"spread must be between 0 and 1, not {spread}")
        return Policy(
            life,
            min(life, ABSENT_TTL_MS) if absent_ttl is None else inputs.millis("absent_ttl", absent_ttl),
            life if stale_if_error is None else inputs.millis("stale_if_error", stale_if_error),
            inputs.millis("load_timeout", load_timeout, 0.001),
            spread,
        )

    def life(self, value: bytes | None) -> int:
        """How long a loaded value is fresh."""
        return math.ceil((self.absent_ttl if value is None else self.ttl) * (1 - self.spread * random.random()))


@dataclass(frozen=True)
class Entry:
    """A row of the cache. Times are milliseconds since 1970."""

    kind: bytes = b"empty"
    fresh_until: int = 0
    loading_until: int = 0
    value: bytes | None = None
    version: int | None = None
    """`None` if the row does not exist."""

    @staticmethod
    def of(row: Row | None) -> "Entry":
        """Reads a row."""
        if row is None:
            return Entry()
        head = _HEAD.match(row.value)
        if head is None or (head[1] != b"value" and head.end() < len(row.value)):
            raise Invalid(
                f"the key {row.key!r} was not written by get_or_load: use a table of its own, or delete the key"
            )
        value = row.value[head.end() :] if head[1] == b"value" else None
        return Entry(head[1], int(head[2]), int(head[3]), value, row.version)

    def encode(self, loading_until: int = 0) -> bytes:
        """The row's value, with a claim that ends at this time."""
        return b"trivet-cache/1 %s %d %d\n%s" % (self.kind, self.fresh_until, loading_until, self.value or b"")

    def left(self, now_ms: int, grace: int = 0) -> int:
        """How long the entry can still answer, if it may be stale for `grace`."""
        return 0 if self.kind == b"empty" else min(max(0, self.fresh_until + grace - now_ms), inputs.SECONDS_MAX * 500)

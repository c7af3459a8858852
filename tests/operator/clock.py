"""Wall time in milliseconds. The model never knows an exact time, only the window in which a command ran."""

import time
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

SECOND = 1_000
HOUR = 3_600 * SECOND
# Covers rounding to milliseconds, and a shard whose time is a little ahead of the clock.
SLACK_MS = 50
# A step waits for a timer that ends this soon. No day lasts until a longer timer ends.
SOON_MS = 60 * SECOND
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


@dataclass(frozen=True)
class Window:
    """The earliest and the latest time at which an event can have happened."""

    start: int
    end: int

    def later(self, milliseconds: int) -> "Window":
        """The window of a timer that was started in this window."""
        return Window(self.start + milliseconds - SLACK_MS, self.end + milliseconds + SLACK_MS)

    def is_before(self, other: "Window") -> bool:
        """Whether this event certainly happened first."""
        return self.end < other.start

    def __contains__(self, milliseconds: int) -> bool:
        return self.start <= milliseconds <= self.end


def now() -> int:
    """Milliseconds since 1970."""
    return time.time_ns() // 1_000_000


def parse(text: str) -> int:
    """Reads a time such as 2026-01-31T12:00:00.000Z."""
    return (datetime.fromisoformat(text) - EPOCH) // timedelta(milliseconds=1)


def show(milliseconds: int) -> str:
    """The inverse of `parse`."""
    return (EPOCH + timedelta(milliseconds=milliseconds)).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def duration(milliseconds: int) -> str:
    """A duration for the command line."""
    for unit, size in (("h", HOUR), ("s", SECOND)):
        if milliseconds % size == 0:
            return f"{milliseconds // size}{unit}"
    return f"{milliseconds}ms"

"""The deletions that a table writes for its expired rows if it has or had a view.

The model cannot know when such a deletion comes, or whether a write replaces the row first. So these deletions are not
among the versions of a table. The first answer that shows one, or shows that there is none, binds all later answers.
"""

from dataclasses import dataclass, field
from typing import Any

import clock
from clock import Window
from shell import Fault


@dataclass(frozen=True)
class Deletion:
    """The product's version of a deletion, and its time."""

    number: str
    time_ms: int


@dataclass
class ExpiryDeletions:
    """The deletions of one table. An index names the expired version in the table's list."""

    # The table had no view before this time.
    allowed_from_ms: int | None = None
    # A view was ready at this time, so the table must delete every row that expires later.
    required_from_ms: int | None = None
    # `None` means that the next write of the key came first.
    seen: dict[int, Deletion | None] = field(default_factory=dict)

    def earliest_ms(self, expiry: Window | None) -> int | None:
        """The time from which the table may delete a row with this expiry, if it may at all."""
        if expiry is None or self.allowed_from_ms is None:
            return None
        return max(expiry.start, self.allowed_from_ms - clock.SLACK_MS)

    def is_due(self, expiry: Window | None) -> bool:
        """Whether a row with this expiry has expired, and the table must delete it."""
        if expiry is None or self.required_from_ms is None:
            return False
        return self.required_from_ms < expiry.start and expiry.end < clock.now()

    def accept(self, index: int, expiry: Window | None, line: Any) -> bool:
        """Records a line of `watch` or `history` if it can be the deletion of this version. Returns whether it can."""
        earliest_ms = self.earliest_ms(expiry)
        if "value" in line or earliest_ms is None or clock.parse(line["time"]) < earliest_ms:
            return False
        self.record(index, Deletion(line["version"], clock.parse(line["time"])))
        return True

    def record(self, index: int, deletion: Deletion | None) -> None:
        """Records what follows a version. Fails if another answer has shown something else."""
        if self.seen.setdefault(index, deletion) != deletion:
            raise Fault("answers disagree on the deletion of an expired row", f"{self.seen[index]}, then {deletion}")

"""Remembers how parsed numbers were written, if Python would write them otherwise: `12.50` as `12.5`.

The application gets plain numbers in plain containers, because other serializers refuse subclasses. So this table
knows each such number by its identity, for as long as the application has it. All steps are safe without a lock.
"""

import sys
from typing import TypeVar

N = TypeVar("N")

Spelling = tuple[object, str, bool]
"""A number, its digits, and whether these apply only inside an object."""

# The table is swept when it has this many entries more than twice those that the last sweep has left.
SWEEP_AFTER = 256

KNOWN: dict[int, Spelling] = {}
_sweep_at = SWEEP_AFTER


def remember(number: N, digits: str, only_in_objects: bool) -> N:
    """Records the digits of a new number, and returns the number."""
    KNOWN[id(number)] = (number, digits, only_in_objects)
    if len(KNOWN) > _sweep_at:
        _sweep()
    return number


def digits_of(number: object, in_object: bool) -> str | None:
    """The recorded digits of a number."""
    _, digits, only_in_objects = KNOWN.get(id(number), (None, None, False))
    return digits if in_object or not only_in_objects else None


def _sweep() -> None:
    """Drops the numbers that only this table has. Floats allow no weak references."""
    global _sweep_at
    probe = (object(),)
    unused = sys.getrefcount(probe[0])
    for identity, spelling in KNOWN.copy().items():
        if sys.getrefcount(spelling[0]) <= unused:
            KNOWN.pop(identity, None)
    _sweep_at = 2 * len(KNOWN) + SWEEP_AFTER

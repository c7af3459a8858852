"""The two meanings of `row.json`, and the warning for programs that depend on one without choosing it."""

import logging
import os
import threading
import warnings
from collections.abc import Callable
from dataclasses import dataclass, fields
from typing import Any, Literal, TypeVar

from trivet._core import documents

T = TypeVar("T")

Meaning = Literal["shared", "copy"]
Parser = Callable[[bytes], Any]

VARIABLE = "TRIVET_ROW_JSON"
# A document is compared with its stored value at each of its first rereads, whatever its size.
REREADS_COMPARED = 16
# Each later reread pays for comparing this many bytes. Otherwise, a loop over a large document would be quadratic.
BYTES_PER_REREAD = 512
# The frames of `SharedDocument.reread`, `_Document._parsed` and the property lie above the application's.
_APPLICATION_FRAME = 4
_WARNING = (
    "row.json returns a document that this program has changed; version 0.4 returned the stored value instead. "
    f"Set {VARIABLE}=shared to keep such changes, or {VARIABLE}=copy to get the stored value at each use. "
    "The argument row_json of connect() does the same."
)

_warned = threading.Lock()
"""The thread that acquires this gives the only warning of the process."""


@dataclass(frozen=True)
class Choice:
    """The meaning of `json` in the results of one client."""

    meaning: Meaning | None
    """`None` if the program has not chosen. It acts as `shared`, with the warning."""

    def apply(self, result: T) -> T:
        """Gives this meaning to a new result that has `json`, and returns it. `None` passes through."""
        if result is not None:
            object.__setattr__(result, "_meaning", self.meaning)
        return result


def choose(argument: object = None) -> Meaning | None:
    """The meaning that the argument of `connect` names, or else the environment."""
    name = VARIABLE if argument is None else "row_json"
    given = (os.environ.get(VARIABLE) or None) if argument is None else argument
    if given is None:
        return None
    if given == "shared":
        return "shared"
    if given == "copy":
        return "copy"
    raise ValueError(f'{name} is {given!r}: use "shared" (one document for each row) or "copy" (a new one at each use)')


def copies_keep_meaning(cls: type[T]) -> type[T]:
    """Makes `copy` and `pickle` keep the meaning of a result. Python 3.10's `dataclass` replaces these methods."""
    for name, method in (("__getstate__", _state_of), ("__setstate__", _restore)):
        setattr(cls, name, method)
    return cls


def _state_of(result: Any) -> list[object]:
    # Older libraries ignore an item after the fields, so they can load these pickles too.
    state = [getattr(result, field.name) for field in fields(result)]
    meaning = getattr(result, "_meaning", None)
    return state if meaning is None else [*state, meaning]


def _restore(result: Any, state: list[object]) -> None:
    names = [field.name for field in fields(result)]
    for name, value in zip([*names, "_meaning"], state, strict=False):
        object.__setattr__(result, name, value)


class SharedDocument:
    """A document that a result returns at each use.

    Changes are found by comparison, because other serializers would refuse containers that report their changes.
    """

    __slots__ = ("_document", "_original", "_rereads", "_watched")

    def __init__(self, document: object, watched: bool) -> None:
        self._document = document
        self._watched = watched and isinstance(document, (dict, list))
        self._original: object = None
        self._rereads = 0

    def reread(self, parse: Parser, value: bytes) -> object:
        """Returns the document that `parse` has made of `value`. Warns if it is watched and has changed."""
        documents.REREAD.set((self._document, value))
        if not self._watched or _warned.locked():
            return self._document

        self._rereads += 1
        is_due = self._rereads <= REREADS_COMPARED or self._rereads % (len(value) // BYTES_PER_REREAD + 1) == 0
        if is_due and self._has_changed(parse, value) and _warned.acquire(blocking=False):
            try:
                warnings.warn(_WARNING, RuntimeWarning, stacklevel=_APPLICATION_FRAME)
            except RuntimeWarning:
                # The program turns warnings into errors. It works with version 0.5, so it must not fail here.
                logging.getLogger("trivet").warning(_WARNING)
        return self._document

    def _has_changed(self, parse: Parser, value: bytes) -> bool:
        try:
            if self._original is None:
                self._original = parse(value)
            # The parser returns one object for every NaN, and containers take identical members as equal.
            return self._document != self._original
        except RecursionError:
            self._watched = False
            return False
        except Exception:  # noqa: BLE001 (only an object of the application, such as an array, refuses a comparison)
            return True

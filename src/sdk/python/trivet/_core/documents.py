"""Reads and writes JSON without changing its numbers."""

import dataclasses
import json
import sys
from collections.abc import Mapping
from contextvars import ContextVar
from datetime import date, time
from decimal import Decimal
from enum import Enum
from functools import partial
from typing import Any
from uuid import UUID

from trivet._core import models, spellings

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_SCALARS = frozenset((str, int, float, bool, type(None)))

REREAD: ContextVar[tuple[object, bytes | None]] = ContextVar("trivet_reread", default=(None, None))
"""The latest document that a row has returned again, with the bytes of that row."""


class StoredFloat(float):
    """A float that `str` and `to_json` write with its stored digits. Arithmetic gives plain floats."""

    digits: str

    def __repr__(self) -> str:
        return self.digits


def _with_digits(digits: str) -> float:
    if repr(plain := float(digits)) == digits:
        return plain
    number = StoredFloat(plain)
    number.digits = digits
    return number


def _float(only_in_objects: bool, digits: str) -> float:
    if len(digits) > sys.float_info.dig or "e" in digits or "E" in digits:
        return _with_digits(digits)
    if (digits[-1] == "0" and digits[-2] != ".") or "0.0000" in digits:
        return spellings.remember(float(digits), digits, only_in_objects)
    return float(digits)


def _decimal(digits: str) -> Decimal:
    number = Decimal(digits)
    return number if str(number) == digits else spellings.remember(number, digits, False)


_OBJECT_DECODER = json.JSONDecoder(parse_float=partial(_float, True))
_OTHER_DECODER = json.JSONDecoder(parse_float=partial(_float, False))


def parse(document: str | bytes) -> Any:
    """Parses JSON. `to_json` gives each number its digits back.

    There is one exception: the `12.50` of an object becomes `12.5` outside of any object.
    """
    text = document if isinstance(document, str) else document.decode(json.detect_encoding(document), "surrogatepass")
    return (_OBJECT_DECODER if text.lstrip().startswith("{") else _OTHER_DECODER).decode(text)


def parse_verbatim(document: bytes) -> Any:
    """Like `parse`, but `str` gives the stored digits too."""
    return json.loads(document, parse_float=_with_digits)


def parse_decimals(document: bytes) -> Any:
    """Parses JSON, with a `Decimal` for each number that has a fraction or an exponent."""
    return json.loads(document, parse_float=_decimal)


def as_read(document: object) -> object:
    """The bytes of a row in place of its `json`, which the caller may have changed. Anything else stays as it is."""
    latest, stored = REREAD.get()
    return stored if document is latest and isinstance(document, (dict, list)) else document


def to_json(given: object) -> str:
    """Compact JSON. A `Decimal` becomes a number with exactly its digits."""
    try:
        return _ENCODER.encode(given) if _is_plain(given) else _encode(given)
    except RecursionError:
        raise ValueError("the value contains itself, or is nested too deeply") from None


def simplified(given: object) -> object:
    """The value of an enum, or the text of a date, time or UUID. Anything else stays as it is."""
    if isinstance(given, Enum):
        return simplified(given.value)
    if isinstance(given, (date, time)):
        return given.isoformat()
    return str(given) if isinstance(given, UUID) else given


def _is_plain(given: object) -> bool:
    """Whether the standard encoder, which is faster, writes the same as `_encode`."""
    if type(given) is dict:
        return all(type(name) is str for name in given) and all(map(_is_plain, given.values()))
    if type(given) is list:
        return all(map(_is_plain, given))
    return id(given) not in spellings.KNOWN if type(given) is float else type(given) in _SCALARS


def _encode(given: object, in_object: bool = False) -> str:
    if type(given) is int:
        return repr(given)
    if digits := spellings.digits_of(given, in_object):
        return digits
    if type(given) in _SCALARS:
        return _ENCODER.encode(given)
    if isinstance(given, StoredFloat):
        return given.digits
    if isinstance(given, Decimal):
        if not given.is_finite():
            raise ValueError(f"JSON has no number {given}")
        return str(given)

    if isinstance(given, Mapping):
        names = list(map(_name, given))
        if len(set(names)) < len(names):
            raise ValueError('two keys of a dict have the same name in JSON, as 1 and "1" do: use only str keys')
        fields = zip(names, given.values(), strict=True)
        return "{" + ",".join(f"{name}:{_encode(field, True)}" for name, field in fields) + "}"
    if isinstance(given, (list, tuple)):
        return "[" + ",".join(_encode(member, in_object) for member in given) + "]"

    if (simple := simplified(given)) is not given:
        return _encode(simple)
    if dataclasses.is_dataclass(given) and not isinstance(given, type):
        return _encode({field.name: getattr(given, field.name) for field in dataclasses.fields(given)})
    if isinstance(given, (str, int, float)):
        return _ENCODER.encode(given)
    if models.is_model(given):
        return _encode(models.document_of(given))
    raise TypeError(f"JSON has no form for a {type(given).__name__}: convert it to a dict, list, str or number")


def _name(given: object) -> str:
    # The encoder converts names that are not texts: {1: 0} gives '{"1":0}'.
    return _ENCODER.encode(given) if type(given) is str else _ENCODER.encode({simplified(given): 0})[1:-3]

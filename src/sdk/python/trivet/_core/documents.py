"""Reads and writes JSON without changing its numbers."""

import json
import sys
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

_ENCODER = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))
_SCALARS = frozenset((str, int, float, bool, type(None)))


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


def _with_value(digits: str) -> float:
    is_short = len(digits) <= sys.float_info.dig and "e" not in digits.lower()
    return float(digits) if is_short else _with_digits(digits)


def parse(document: str | bytes) -> Any:
    """Parses JSON. `to_json` gives each number its value back, though `12.50` becomes `12.5`."""
    return json.loads(document, parse_float=_with_value)


def parse_verbatim(document: bytes) -> Any:
    """Parses JSON. `to_json` gives each number its digits back."""
    return json.loads(document, parse_float=_with_digits)


def parse_decimals(document: bytes) -> Any:
    """Parses JSON, with a `Decimal` for each number that has a fraction or an exponent."""
    return json.loads(document, parse_float=Decimal)


def to_json(given: object) -> str:
    """Compact JSON. A `Decimal` becomes a number with exactly its digits."""
    try:
        return _ENCODER.encode(given) if _is_plain(given) else _encode(given)
    except RecursionError:
        raise ValueError("the value contains itself, or is nested too deeply") from None


def _is_plain(given: object) -> bool:
    """Whether the standard encoder, which is faster, writes the same as `_encode`."""
    if type(given) is dict:
        return all(type(name) is str for name in given) and all(map(_is_plain, given.values()))
    if type(given) is list:
        return all(map(_is_plain, given))
    return type(given) in _SCALARS


def _encode(given: object) -> str:
    if isinstance(given, StoredFloat):
        return given.digits
    if isinstance(given, Decimal):
        if not given.is_finite():
            raise ValueError(f"JSON has no number {given}")
        return str(given)
    if isinstance(given, Mapping):
        # The encoder converts names that are not texts: {1: 0} gives '{"1":0}'.
        fields = {_ENCODER.encode({name: 0})[1:-2]: field for name, field in given.items()}
        if len(fields) < len(given):
            raise ValueError('two keys of a dict have the same name in JSON, as 1 and "1" do: use only str keys')
        return "{" + ",".join(name + _encode(field) for name, field in fields.items()) + "}"
    if isinstance(given, (list, tuple)):
        return "[" + ",".join(map(_encode, given)) + "]"
    return _ENCODER.encode(given)

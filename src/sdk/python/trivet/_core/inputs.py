"""Checks the arguments of calls, and converts them to their form on the wire."""

import base64
import inspect
import json
import math
import re
from collections.abc import Iterable
from datetime import datetime, timedelta, timezone
from decimal import Decimal, InvalidOperation
from enum import Enum
from typing import Final, Literal, TypeVar

from trivet._core.documents import to_json
from trivet._proto import kv
from trivet.errors import Invalid

T = TypeVar("T")

Key = str | bytes
Seconds = float | timedelta
Money = Decimal | str | int
Where = Iterable[tuple[str, str, object]]

MESSAGE_BYTES_MAX = 64 << 20
INT64_MAX = 2**63 - 1
UINT64_MAX = 2**64 - 1
UINT32_MAX = 2**32 - 1
# A hundred years. Longer durations are mistakes, such as milliseconds since 1970.
SECONDS_MAX = 3_155_760_000
_TESTS = {
    "==": "equal",
    "!=": "not_equal",
    "<": "less",
    "<=": "less_or_equal",
    ">": "greater",
    ">=": "greater_or_equal",
}
_MEMBERSHIPS = {"in": "equal", "not in": "not_equal"}


class Omitted(Enum):
    """The default of a condition or filter. A `None` from a failed lookup must not turn one off."""

    OMITTED = "omitted"


OMITTED: Final = Omitted.OMITTED


def condition(name: str, given: T) -> T:
    """The operand of a condition."""
    if given is None:
        raise TypeError(
            f"the {name} of a condition is None: omit the argument to write in any case, or require an absent key "
            "with if_absent=True (absent=True in a batch)"
        )
    return given


def wrong_type(name: str, wanted: str, given: object) -> TypeError:
    """The error for an argument of the wrong type. It never contains the value."""
    return TypeError(f"{name} must be {wanted}, not {type(given).__name__}")


def text(name: str, given: object, *, empty: bool = False) -> str:
    """A text that UTF-8 can encode."""
    if not isinstance(given, str):
        raise wrong_type(name, "a str", given)
    if not given and not empty:
        raise ValueError(f"{name} is empty")
    if not given.isascii():
        given.encode()
    return given


def key(given: object, name: str = "the key", *, empty: bool = False) -> bytes:
    """A key, tag or prefix."""
    if isinstance(given, str):
        given = given.encode()
    elif not isinstance(given, bytes):
        raise wrong_type(name, "a str or bytes", given)
    if not given and not empty:
        raise ValueError(f"{name} is empty")
    return given


def many(name: str, given: Iterable[T]) -> list[T]:
    """A list of arguments. A single text would count as a list of its letters."""
    if isinstance(given, (str, bytes)):
        raise wrong_type(name, "a list", given)
    return list(given)


def function(name: str, given: object) -> None:
    """Checks a callback."""
    if not callable(given):
        raise wrong_type(name, "a function", given)
    if inspect.isgeneratorfunction(given) or inspect.isasyncgenfunction(given):
        raise TypeError(f"{name} is a generator, so a call would not run its body: remove `yield`")


def encoded(given: object) -> bytes:
    """Bytes as they are, a text as UTF-8, and anything else as JSON."""
    if isinstance(given, (bytes, bytearray, memoryview)):
        return bytes(given)
    return (given if isinstance(given, str) else to_json(given)).encode()


def value(given: object) -> bytes:
    """A value that fits into a message."""
    if given is None:
        raise TypeError("the value is None: use delete() to remove a key")
    stored = encoded(given)
    if len(stored) > MESSAGE_BYTES_MAX:
        raise ValueError(f"the value has {len(stored)} bytes, more than any node accepts: split it")
    return stored


def flag(name: str, given: object) -> bool:
    """A truth value. A text such as `"false"` must not count as true."""
    if not isinstance(given, bool):
        raise wrong_type(name, "a bool", given)
    return given


def integer(name: str, given: object, least: int = 0, most: int = UINT64_MAX) -> int:
    """An integer within bounds."""
    if isinstance(given, bool) or not isinstance(given, int):
        raise wrong_type(name, "an int", given)
    if not least <= given <= most:
        raise ValueError(f"{name} must be between {least} and {most}, not {given}")
    return given


def signed(name: str, given: object) -> int:
    """A signed 64-bit integer."""
    return integer(name, given, -INT64_MAX - 1, INT64_MAX)


def seconds(name: str, given: object, least: float = 0.0, most: float = SECONDS_MAX) -> float:
    """A duration within bounds."""
    if isinstance(given, timedelta):
        given = given.total_seconds()
    if isinstance(given, bool) or not isinstance(given, (int, float)):
        raise wrong_type(name, "a number of seconds or a timedelta", given)
    if not least <= given <= most:
        raise ValueError(f"{name} must be between {least:g} and {most:g} seconds, not {given}")
    return float(given)


def millis(name: str, given: object, least: float = 0.0, most: float = SECONDS_MAX) -> int:
    """A duration in milliseconds. Only 0 gives 0, which often has a meaning of its own."""
    duration = seconds(name, given, least, most)
    return max(1, round(duration * 1000)) if duration else 0


def ttl(given: object) -> int | None:
    """An optional time to live in milliseconds."""
    return None if given is None else millis("ttl", given, 0.001)


def age(name: str, given: object) -> float:
    """A maximum age. Infinity allows any age."""
    return math.inf if given == math.inf else seconds(name, given)


def moment(name: str, given: object) -> int:
    """A time in milliseconds since 1970."""
    if not isinstance(given, datetime):
        raise wrong_type(name, "a datetime", given)
    if given.utcoffset() is None:
        raise ValueError(f"{name} has no time zone: use for example datetime.now(timezone.utc)")
    if given.timestamp() < 0:
        raise ValueError(f"{name} is before 1970")
    return (given - datetime(1970, 1, 1, tzinfo=timezone.utc)) // timedelta(milliseconds=1)


def version(name: str, given: object) -> int:
    """A version, or the version of a time."""
    if isinstance(given, datetime):
        given = moment(name, given) << 16
    return integer(name, given)


def money(name: str, given: object) -> str:
    """An amount with at most two decimal places."""
    if isinstance(given, bool) or not isinstance(given, (Decimal, str, int)):
        raise wrong_type(name, "a Decimal, a str or an int", given)
    try:
        amount = Decimal(given)
        if amount.is_finite() and 0 <= amount < 10**12 and amount == round(amount, 2):
            return f"{abs(amount):.2f}"
    except InvalidOperation:
        pass
    raise ValueError(f"{name} must be an amount such as 12.50, with at most 12 digits and two decimal places")


def field_tests(where: Where, name: Literal["where", "filter"] = "where") -> list[kv.FieldTest]:
    """Tests of JSON fields, from tuples such as `("status", "==", "paid")`. Only a filter has `in` and `not in`."""
    tests = []
    for given in many(name, where):
        if not isinstance(given, (tuple, list)) or len(given) != 3:
            raise TypeError(f'{name} must be a list of tuples such as ("status", "==", "paid")')
        path, operator, operand = given
        test = kv.FieldTest(path=text("the field", path))
        if operator == "exists":
            if not isinstance(operand, bool):
                raise wrong_type("the operand of exists", "a bool", operand)
            test.present = operand
        elif operator in _TESTS:
            # A node would read the list as the operand of `in`.
            if name == "filter" and isinstance(operand, (list, tuple)):
                raise Invalid(f"{operator} takes one value: for several, use 'in' or 'not in'")
            setattr(test, _TESTS[operator], to_json(operand))
        elif name == "filter" and operator in _MEMBERSHIPS:
            if not isinstance(operand, Iterable):
                raise wrong_type(f"the operand of {operator}", "a list", operand)
            setattr(test, _MEMBERSHIPS[operator], to_json(many(f"the operand of {operator}", operand)))
        else:
            known = [*_TESTS, *_MEMBERSHIPS] if name == "filter" else _TESTS
            raise ValueError(f"unknown operator {operator!r}: use {', '.join(known)} or exists")
        tests.append(test)
    return tests


def set_bounds(
    request: kv.ScanRequest | kv.ChangesRequest,
    tag: Key | Omitted,
    prefix: Key | Omitted,
    start: Key | None,
    end: Key | None,
) -> None:
    """Selects the keys of a scan or a watch."""
    for name, given in (("tag", tag), ("prefix", prefix)):
        if given is None:
            raise TypeError(f"{name} is None: omit the argument to select the whole table")
    if (tag is not OMITTED) + (prefix is not OMITTED) + (start is not None or end is not None) > 1:
        raise ValueError("give only one of tag, prefix, and start with end")
    if tag is not OMITTED:
        request.tag = key(tag, "tag")
    if prefix is not OMITTED:
        request.prefix = key(prefix, "prefix", empty=True)
    if start is not None:
        setattr(request.range, "from", key(start, "start", empty=True))
    if end is not None:
        request.range.to = key(end, "end", empty=True)


def cursor_text(cursor: bytes) -> str:
    """A cursor in a form for URLs and JSON."""
    return base64.urlsafe_b64encode(cursor).rstrip(b"=").decode()


def cursor_bytes(given: object, name: str = "the cursor") -> bytes:
    """The inverse of `cursor_text`."""
    cursor = text(name, given)
    if not re.fullmatch(r"[\w-]+", cursor, re.ASCII) or len(cursor) % 4 == 1:
        raise ValueError(f"{name} is damaged: pass it exactly as the client has returned it")
    return base64.urlsafe_b64decode(cursor + "==")


def name_of_view(definition: str) -> str:
    """The name in a definition that the cluster has accepted. In TOML, it comes before the first section."""
    if definition.lstrip().startswith("{"):
        return str(json.loads(definition)["name"])
    found = re.search(r"""^\s*["']?name["']?\s*=\s*["']+([^"'\n]+)""", definition, re.MULTILINE)
    if found is None:
        raise ValueError('the definition has no line such as name = "orders_by_user"')
    return found[1]

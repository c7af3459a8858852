"""Compares the documents of a table with the rows that SELECT gives. It shares no code with the link."""

import json
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

Row = dict[str, Any]

DIFFERENCES_SHOWN_MAX = 3
VALUE_CHARACTERS_MAX = 80
ABSENT = "(absent)"


@dataclass(frozen=True)
class OneOf:
    """An expected value for which the manual permits several forms."""

    forms: tuple[Any, ...]


def parse(text: str) -> Any:
    """Reads JSON without rounding its numbers."""
    return json.loads(text, parse_float=Decimal)


def equal(expected: Any, found: Any) -> bool:
    """Whether a value of a document is the expected one. Only a `float` is compared as a double."""
    if isinstance(expected, OneOf):
        return any(equal(form, found) for form in expected.forms)
    if isinstance(expected, dict) and isinstance(found, dict):
        return all(
            equal(expected.get(name, ABSENT), found.get(name, ABSENT)) for name in expected.keys() | found.keys()
        )
    if isinstance(expected, list) and isinstance(found, list):
        return len(expected) == len(found) and all(map(equal, expected, found))
    if isinstance(expected, float) and isinstance(found, int | Decimal):
        return expected == float(found)
    return isinstance(expected, bool) == isinstance(found, bool) and bool(expected == found)


def differences(rows: list[Row], documents: list[tuple[str, Row]], primary: tuple[str, ...], template: str) -> str:
    """Describes how the documents with their keys differ from the rows. Empty if they are equal."""

    def identity(row: Row) -> str:
        return "/".join(str(row.get(column)) for column in primary)

    unseen, found = {identity(row): row for row in rows}, []
    for key, document in documents:
        row = unseen.pop(identity(document), None)
        if row is None:
            found.append(f"{key} is extra")
            continue
        # A key may have '_' for a '/' of base64.
        if key.replace("_", "/") != template.format_map(row):
            found.append(f"{key} should have the key {template.format_map(row)}")
        for name in sorted(row.keys() | document.keys()):
            expected, stored = row.get(name, ABSENT), document.get(name, ABSENT)
            if not equal(expected, stored):
                shown = [repr(value)[:VALUE_CHARACTERS_MAX] for value in (stored, expected)]
                found.append(f"{key} has {name} = {shown[0]} instead of {shown[1]}")

    found += [f"{name} is missing" for name in unseen]
    return "; ".join(found[:DIFFERENCES_SHOWN_MAX]) + (f" ({len(found)} differences)" if found else "")

"""How each view of views.toml is read, and how its rows are compared with DuckDB's."""

import json
import math
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from itertools import zip_longest
from typing import Any

Row = tuple[Any, ...]

# DuckDB computes averages and quotients in floating point. All other numbers must be equal in every digit.
FLOAT_TOLERANCE = 1e-12


@dataclass(frozen=True)
class Query:
    """The fields for DuckDB's columns, and the options of the lookup. `a/b` is the quotient of two fields."""

    columns: str
    options: tuple[str, ...] = ()

    def row(self, text: str) -> Row:
        """The columns of a view's row."""
        fields = innermost_fields(json.loads(text, parse_float=Decimal))
        values = []
        for column in self.columns.split():
            name, _, divisor = column.partition("/")
            values.append(Decimal(fields[name]) / fields[divisor] if divisor else fields.get(name))
        return tuple(values)


QUERIES = {
    1: Query("l_returnflag l_linestatus pieces listed net gross mean_pieces mean_price mean_discount lines"),
    2: Query("s_acctbal s_name n_name p_partkey p_mfgr s_address s_phone s_comment", ("--limit=100",)),
    3: Query("o_orderkey net o_orderdate o_shippriority", ("--limit=10",)),
    4: Query("o_orderpriority orders"),
    5: Query("n_name net"),
    6: Query("discounts"),
    7: Query("origin destination year net"),
    8: Query("year part/whole"),
    9: Query("n_name year profit"),
    10: Query("o_custkey c_name net c_acctbal n_name c_address c_phone c_comment", ("--limit=20",)),
    12: Query("l_shipmode urgent other"),
    13: Query("purchases buyers"),
    14: Query("part/whole"),
    15: Query("l_suppkey s_name s_address s_phone net", ("--limit=1",)),
    16: Query("p_brand p_type p_size sellers"),
    18: Query("c_name o_custkey o_orderkey o_orderdate o_totalprice pieces", ("--filter=pieces > 300", "--limit=100")),
    19: Query("net"),
    21: Query("s_name delays", ("--limit=100",)),
}


def innermost_fields(document: dict[str, Any]) -> dict[str, Any]:
    """The fields at all depths. No two tables of TPC-H share the name of a column."""
    fields: dict[str, Any] = {}
    for name, value in document.items():
        fields |= innermost_fields(value) if isinstance(value, dict) else {name: value}
    return fields


def is_equal(found: object, expected: object) -> bool:
    """Compares a value of a view with one of DuckDB."""
    if isinstance(expected, float):
        return isinstance(found, int | Decimal) and math.isclose(found, expected, rel_tol=FLOAT_TOLERANCE)
    return found == (expected.isoformat() if isinstance(expected, date) else expected)


def first_difference(found: list[Row], expected: list[Row]) -> str | None:
    """Describes the first row that differs. The order of the rows counts."""
    for number, (ours, theirs) in enumerate(zip_longest(found, expected, fillvalue=()), start=1):
        if len(ours) != len(theirs) or not all(map(is_equal, ours, theirs)):
            return f"row {number} is {ours}, but DuckDB has {theirs} ({len(found)} and {len(expected)} rows)"
    return None

"""Draws documents, expressions and filters. Each comes with its twin in DuckDB's SQL.

All numbers are multiples of a power of two, so DuckDB's floating point is exact.
"""

import json
from dataclasses import dataclass
from random import Random
from typing import Any

NUMBERS = [0, 1, 2, 3, 7, -2, 2.0, 2.5, -0.5, 80]
TIMES = [
    "2026-04-01",
    "2026-04-01T23:59:59.5Z",
    "2026-04-02",
    "2026-04-02 00:00:00",
    "2026-04-02T00:00:00.000Z",
    "2026-04-02T02:00:00+02:00",
    "2026-04-02 12:30",
    "2026-04-02T12:30:00Z",
]
# The values of each field, besides null. Each field can also be missing.
FIELDS: dict[str, list[Any]] = {
    "a": NUMBERS,
    "b": NUMBERS,
    "divisor": [0, 1, 2, 4, 0.5, 2.0],
    "s": ["ab", "Ab", "b", "", "Tür"],
    "t": ["ab", "b", "c"],
    "f": [True, False],
    "price": [20, 2.5, "2.50", "9.75", "120.00", "3", "007", "-2"],
    "postage": ["4.50", "10.00", "0.25", "120.00"],
    "code": [42, 42.0, "42", 7, "7", 2.5, "2.5"],
    "at": TIMES,
    "due": TIMES,
    "ms": [1774996215250, 315532800000, 315532799999, 1774996215],
    "mixed": [3, 2.5, "3", "1.50", "ab", True, [1]],
    "o": [{}, {"x": None}, {"x": 3}, {"x": 0.5}],
    "l": [[], [1], [3, None, 2], [None], [2, "2.5", 7]],
}
# The paths that filters test, each with its type in SQL and its operands.
FILTERED: list[tuple[str, str, list[Any]]] = [
    ("a", "DOUBLE", [*NUMBERS, "2.0", "7"]),
    ("price", "DOUBLE", [*NUMBERS, 20]),
    ("postage", "DOUBLE", [*NUMBERS, "4.50", "10.00"]),
    ("mixed", "DOUBLE", [3, 1.5, 7]),
    ("o.x", "DOUBLE", NUMBERS),
    ("s", "VARCHAR", FIELDS["s"]),
    ("at", "TIMESTAMPTZ", TIMES),
]
SIGNS = ["==", "!=", "<", "<=", ">", ">="]
LIST = "coalesce((j->>'$.l')::DOUBLE[], [])"
MILLIS_IN_1980 = 315532800000


@dataclass(frozen=True)
class Term:
    """An expression or a filter as Trivet takes it, and its twin in SQL over the column j, which holds the document."""

    written: str
    sql: str


def draw_document(random: Random) -> dict[str, Any]:
    """A document in which about a third of the fields are null or missing."""
    present = [name for name in FIELDS if random.random() > 0.15]
    return {name: random.choice(FIELDS[name]) if random.random() > 0.18 else None for name in present}


def column(path: str, sql_type: str) -> str:
    """The value of a field in SQL. It is null if it has no such type."""
    return f"try_cast(j->>'$.{path}' AS {sql_type})"


def draw_filter(random: Random) -> Term:
    """A test of a read's filter."""
    path, sql_type, operands = random.choice(FILTERED)
    field, values = column(path, sql_type), [random.choice(operands) for _ in range(2)]
    literals = [f"'{value}'::{sql_type}" for value in values]

    # A filter enters lists, and mixed has one.
    if path == "mixed":
        sign = random.choice(["=", "<", ">="])
        return Term(f"mixed {sign} {values[0]}", f"coalesce({field}, {column('mixed[0]', sql_type)}) {sign} {literals[0]}")

    sign = random.choice(["=", *SIGNS[1:]])
    return random.choice(
        [
            *[Term(f"{path} {sign} {json.dumps(values[0])}", f"{field} {sign} {literals[0]}")] * 6,
            *[Term(f"{path} {word} {json.dumps(values)}", f"{field} {word} ({', '.join(literals)})") for word in ("in", "not in")],
            Term(f"{path} {random.choice(['= null', 'absent'])}", f"{field} IS NULL"),
            Term(f"{path} {random.choice(['!= null', 'present'])}", f"{field} IS NOT NULL"),
        ]
    )


def _field(path: str, sql_type: str) -> Term:
    return Term(f"doc.{path}", column(path, sql_type))


def _call(cel: str, sql: str, *operands: Term) -> Term:
    return Term(cel.format(*(it.written for it in operands)), f"({sql.format(*(it.sql for it in operands))})")


def _operator(sign: str, left: Term, right: Term) -> Term:
    return _call(f"({{}} {sign} {{}})", f"{{}} {sign} {{}}", left, right)


class Drawer:
    """Draws expressions of a type, with at most `depth` levels of operators."""

    def __init__(self, random: Random, *, has_only_scalars: bool) -> None:
        self.random, self.has_only_scalars = random, has_only_scalars

    def number(self, depth: int) -> Term:
        """An expression that gives a number or null."""
        if depth == 0:
            return self.random.choice(self._number_leaves())
        one, other = self._number_or_text(depth - 1), self.number(self.random.randrange(depth))
        divisor = self.random.choice([_field("divisor", "DOUBLE"), Term("4", "4"), Term("2.0", "2")])

        return self.random.choice(
            [
                *[_operator(self.random.choice("+-*"), one, other)] * 3,
                *[_call("({} / {})", "{} / nullif({}, 0)", one, divisor)] * 2,
                _call("({} % {})", "{} % nullif({}, 0)", one, divisor),
                _call("abs({})", "abs({})", one),
                _call("int({})", "trunc({})", one),
                _call("round({})", "round({})", one),
                _call("size({})", "length({})::DOUBLE", self.text(depth - 1)),
                _call("coalesce({}, {})", "coalesce({}, {})", self.number(depth - 1), other),
                self._conditional(depth, self.number(depth - 1), other),
            ]
        )

    def text(self, depth: int) -> Term:
        """An expression that gives a text or null."""
        if depth == 0:
            millis = column("ms", "BIGINT")
            day = f"(CASE WHEN {millis} >= {MILLIS_IN_1980} THEN strftime(epoch_ms({millis}), '%Y-%m-%d') END)"
            plain = [_field("s", "VARCHAR"), _field("t", "VARCHAR"), Term("'ab'", "'ab'")]
            return self.random.choice([*plain * 2, Term("date(doc.ms)", day)])
        one, other = self.text(depth - 1), self.text(self.random.randrange(depth))

        return self.random.choice(
            [
                _call("lower({})", "lower({})", one),
                _call("upper({})", "upper({})", one),
                _call("substring({}, 1, 3)", "substring({}, 2, 2)", one),
                _call("coalesce({}, {})", "coalesce({}, {})", one, other),
                self._conditional(depth, one, other),
            ]
        )

    def test(self, depth: int) -> Term:
        """An expression that gives true, false or null."""
        if depth == 0:
            return self.random.choice(self._test_leaves())
        numbers = self._number_or_text(depth - 1), self.number(self.random.randrange(depth))
        texts = self.text(depth - 1), self.text(self.random.randrange(depth))
        time = self.random.choice(TIMES)
        times = _field("at", "TIMESTAMPTZ"), self.random.choice([_field("due", "TIMESTAMPTZ"), Term(f"'{time}'", f"'{time}'")])
        left, right = self.random.choice([numbers, numbers, texts, times])
        one, other = self.test(depth - 1), self.test(self.random.randrange(depth))

        return self.random.choice(
            [
                *[_operator(self.random.choice(SIGNS), left, right)] * 6,
                _call("({} && {})", "{} AND {}", one, other),
                _call("({} || {})", "{} OR {}", one, other),
                *[_call("(!{})", "NOT {}", one)] * 2,
                _call("({} == null)", "{} IS NULL", left),
                _call("({} in ['ab', 'c'])", "{} IN ('ab', 'c')", texts[0]),
                _call("({} in [3, {}])", "{} IN (3, {})", *numbers),
                _call("startsWith({}, 'a')", "starts_with({}, 'a')", texts[0]),
            ]
        )

    def _number_or_text(self, depth: int) -> Term:
        """An operand for a place that needs a number."""
        return _field("price", "DOUBLE") if self.random.random() < 0.25 else self.number(depth)

    def _conditional(self, depth: int, first: Term, second: Term) -> Term:
        return _call("({} ? {} : {})", "CASE WHEN {} THEN {} ELSE {} END", self.test(depth - 1), first, second)

    def _number_leaves(self) -> list[Term]:
        scalars = [_field("a", "DOUBLE"), _field("b", "DOUBLE"), Term("2", "2"), Term("1.5", "1.5")]
        if self.has_only_scalars:
            return scalars
        return [
            *scalars * 2,
            _field("o.x", "DOUBLE"),
            _operator("+", _field("price", "DOUBLE"), _field("postage", "DOUBLE")),
            Term("(doc.mixed * 1)", column("mixed", "DOUBLE")),
            Term("decimal(doc.mixed)", column("mixed", "DOUBLE")),
            Term("sum(doc.l)", f"list_sum({LIST})"),
            Term("decimal(max(doc.l))", f"list_max({LIST})"),
        ]

    def _test_leaves(self) -> list[Term]:
        scalars = [_field("f", "BOOLEAN"), _call("({} != null)", "{} IS NOT NULL", _field("a", "DOUBLE"))]
        if self.has_only_scalars:
            return scalars
        return [
            *scalars,
            _call("has({})", "{} IS NOT NULL", _field("o.x", "DOUBLE")),
            _call("has({})", "{} IS NOT NULL", _field("mixed", "VARCHAR")),
            _operator(self.random.choice(SIGNS), _field("mixed", "DOUBLE"), Term("3", "3")),
            _operator(self.random.choice(SIGNS[2:]), _field("price", "DOUBLE"), _field("postage", "DOUBLE")),
            Term("doc.l.exists(e, e > 1)", f"(len(list_filter({LIST}, lambda e: e > 1)) > 0)"),
        ]

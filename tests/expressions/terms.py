"""Draws documents and expressions. Each expression comes with its twin in DuckDB's SQL.

A twin exists under three sets of rules: those of plain SQL, and the two that docs/reference/views.md lists under
"Differences from SQL". All numbers are multiples of a power of two, so DuckDB's floating point is exact.
"""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum
from random import Random
from typing import Any

NUMBERS = [0, 1, 2, 3, 7, -2, 2.0, 2.5, -0.5, 80]
# The values of each field, besides null. Each field can also be missing.
FIELDS: dict[str, list[Any]] = {
    "a": NUMBERS,
    "b": NUMBERS,
    "divisor": [0, 1, 2, 4, 0.5, 2.0],
    "s": ["ab", "Ab", "b", "", "Tür"],
    "t": ["ab", "b", "c"],
    "f": [True, False],
    "mixed": [3, 2.5, "3", "1.50", "ab", True, [1]],
    "o": [{}, {"x": None}, {"x": 3}, {"x": 0.5}],
    "l": [[], [1], [3, None, 2], [None], [2, 2, 7]],
}
IS_NUMBER = "IN ('BIGINT', 'UBIGINT', 'DOUBLE')"
LIST = "coalesce((j->>'$.l')::DOUBLE[], [])"


class Rules(Enum):
    """The rules that a twin follows."""

    SQL = "plain SQL"
    CONDITION = "where and partition_by"
    FIELD = "fields and aggregates"


@dataclass(frozen=True)
class Twin:
    """An expression in SQL over the column j, which holds the document."""

    value: str
    # Whether the value is a null that the document holds, and whether it is a number without a point.
    is_written: str = "false"
    is_whole: str = "false"

    def is_unknown(self) -> str:
        """Whether the value is any other null."""
        return f"({self.value} IS NULL AND NOT {self.is_written})"


@dataclass(frozen=True)
class Term:
    """An expression in CEL with its twins."""

    cel: str
    twin: Callable[[Rules], Twin]


def draw_document(random: Random) -> dict[str, Any]:
    """A document in which about a third of the fields are null or missing."""
    present = [name for name in FIELDS if random.random() > 0.15]
    return {name: random.choice(FIELDS[name]) if random.random() > 0.18 else None for name in present}


def _field(path: str, sql_type: str) -> Term:
    kind = f"json_type(j, '$.{path}')"
    outer = f"json_type(j, '$.{path.split('.')[0]}')"

    def twin(rules: Rules) -> Twin:
        nulls = f"'NULL' IN ({kind}, {outer if rules is Rules.FIELD else kind})"
        return Twin(f"(j->>'$.{path}')::{sql_type}", f"coalesce({nulls}, false)", f"({kind} != 'DOUBLE')")

    return Term(f"doc.{path}", twin)


def _fixed(cel: str, sql: str, *, is_whole: bool = False) -> Term:
    return Term(cel, lambda _: Twin(sql, is_whole=str(is_whole)))


def _call(cel: str, sql: str, *operands: Term, is_whole: str = "false") -> Term:
    """An operator or function, which gives null for null. `{0}` in `is_whole` is that property of the first operand."""

    def twin(rules: Rules) -> Twin:
        twins = [operand.twin(rules) for operand in operands]
        has_written = " OR ".join(it.is_written for it in twins)
        has_unknown = " OR ".join(it.is_unknown() for it in twins)
        is_written = f"(({has_written}) AND NOT ({has_unknown}))" if rules is Rules.FIELD else "false"
        whole = is_whole.format(*(it.is_whole for it in twins))
        return Twin(f"({sql.format(*(it.value for it in twins))})", is_written, f"({whole})")

    return Term(cel.format(*(operand.cel for operand in operands)), twin)


def _divide(dividend: Term, divisor: Term) -> Term:
    exact = _call("({} / {})", "{} / nullif({}, 0)", dividend, divisor, is_whole="{0} AND {1}")

    def twin(rules: Rules) -> Twin:
        quotient = exact.twin(rules)
        truncated = f"(CASE WHEN {quotient.is_whole} THEN trunc({quotient.value}) ELSE {quotient.value} END)"
        return Twin(truncated, is_whole=quotient.is_whole) if rules is Rules.CONDITION else quotient

    return Term(exact.cel, twin)


def _compare(sign: str, left: Term, right: Term) -> Term:
    def twin(rules: Rules) -> Twin:
        one, other = left.twin(rules), right.twin(rules)
        plain = f"({one.value} {sign} {other.value})"
        if rules is Rules.SQL or (rules is Rules.CONDITION and sign not in ("==", "!=")):
            return Twin(plain)

        distinct = f"({one.value} IS DISTINCT FROM {other.value})"
        known = {"==": f"NOT {distinct}", "!=": distinct}.get(sign, f"coalesce({plain}, false)")
        return Twin(f"(CASE WHEN NOT ({one.is_unknown()} OR {other.is_unknown()}) THEN {known} END)")

    return Term(f"({left.cel} {sign} {right.cel})", twin)


def _is_in(text: Term) -> Term:
    def twin(rules: Rules) -> Twin:
        sought = text.twin(rules)
        plain = f"({sought.value} IN ('ab', 'c'))"
        return Twin(plain if rules is Rules.SQL else f"(CASE WHEN {sought.is_written} THEN false ELSE {plain} END)")

    return Term(f"({text.cel} in ['ab', 'c'])", twin)


def _combine(cel: str, sql: str, *operands: Term) -> Term:
    """An operator whose rules for null are those of its SQL."""
    return Term(
        cel.format(*(operand.cel for operand in operands)),
        lambda rules: Twin(f"({sql.format(*(operand.twin(rules).value for operand in operands))})"),
    )


def _choose(cel: str, test: Term, first: Term, second: Term) -> Term:
    def twin(rules: Rules) -> Twin:
        one, other = first.twin(rules), second.twin(rules)
        pairs = [(one.value, other.value), (one.is_written, other.is_written), (one.is_whole, other.is_whole)]
        return Twin(*(f"(CASE WHEN {test.twin(rules).value} THEN {yes} ELSE {no} END)" for yes, no in pairs))

    return Term(cel, twin)


def _coalesce(first: Term, second: Term) -> Term:
    return _choose(f"coalesce({first.cel}, {second.cel})", _combine("{}", "{} IS NOT NULL", first), first, second)


class Drawer:
    """Draws expressions of a type, with at most `depth` levels of operators."""

    def __init__(self, random: Random, *, has_only_scalars: bool) -> None:
        self.random, self.has_only_scalars = random, has_only_scalars

    def number(self, depth: int) -> Term:
        """An expression that gives a number or null."""
        if depth == 0:
            return self.random.choice(self._number_leaves())
        one, other = self.number(depth - 1), self.number(self.random.randrange(depth))
        divisor = self.random.choice([_field("divisor", "DOUBLE"), _fixed("4", "4", is_whole=True), _fixed("2.0", "2")])
        sign = self.random.choice("+-*")

        return self.random.choice(
            [
                *[_call(f"({{}} {sign} {{}})", f"{{}} {sign} {{}}", one, other, is_whole="{0} AND {1}")] * 3,
                *[_divide(one, divisor)] * 2,
                _call("({} % {})", "{} % nullif({}, 0)", one, divisor, is_whole="{0} AND {1}"),
                _call("abs({})", "abs({})", one, is_whole="{0}"),
                _call("int({})", "trunc({})", one, is_whole="true"),
                _call("round({})", "round({})", one),
                _call("size({})", "length({})::DOUBLE", self.text(depth - 1), is_whole="true"),
                _coalesce(one, other),
                self._conditional(depth, one, other),
            ]
        )

    def text(self, depth: int) -> Term:
        """An expression that gives a text or null."""
        if depth == 0:
            return self.random.choice([_field("s", "VARCHAR"), _field("t", "VARCHAR"), _fixed("'ab'", "'ab'")])
        one, other = self.text(depth - 1), self.text(self.random.randrange(depth))

        return self.random.choice(
            [
                _call("lower({})", "lower({})", one),
                _call("upper({})", "upper({})", one),
                _call("substring({}, 1, 3)", "substring({}, 2, 2)", one),
                _coalesce(one, other),
                self._conditional(depth, one, other),
            ]
        )

    def test(self, depth: int) -> Term:
        """An expression that gives true, false or null."""
        if depth == 0:
            return self.random.choice(self._test_leaves())
        operand = self.random.choice([self.number, self.number, self.text])
        left, right = operand(depth - 1), operand(self.random.randrange(depth))
        one, other = self.test(depth - 1), self.test(self.random.randrange(depth))

        return self.random.choice(
            [
                *[_compare(self.random.choice(["==", "!=", "<", "<=", ">", ">="]), left, right)] * 5,
                _combine("({} && {})", "{} AND {}", one, other),
                _combine("({} || {})", "{} OR {}", one, other),
                *[_call("(!{})", "NOT {}", one)] * 2,
                _combine("({} == null)", "{} IS NULL", left),
                _is_in(self.text(depth - 1)),
                _call("startsWith({}, 'a')", "starts_with({}, 'a')", self.text(depth - 1)),
            ]
        )

    def _conditional(self, depth: int, first: Term, second: Term) -> Term:
        test = self.test(depth - 1)
        return _choose(f"({test.cel} ? {first.cel} : {second.cel})", test, first, second)

    def _number_leaves(self) -> list[Term]:
        scalars = [_field("a", "DOUBLE"), _field("b", "DOUBLE"), _fixed("2", "2", is_whole=True), _fixed("1.5", "1.5")]
        if self.has_only_scalars:
            return scalars

        kind = "json_type(j, '$.mixed')"
        is_written = f"coalesce({kind} = 'NULL', false)"

        def mixed(cel: str, types: str, is_whole: str) -> Term:
            value = f"(CASE WHEN {kind} {types} THEN try_cast(j->>'$.mixed' AS DOUBLE) END)"
            return Term(cel, lambda rules: Twin(value, is_written if rules is Rules.FIELD else "false", is_whole))

        return [
            *scalars * 2,
            _field("o.x", "DOUBLE"),
            mixed("(doc.mixed * 1)", IS_NUMBER, f"({kind} != 'DOUBLE')"),
            mixed("decimal(doc.mixed)", "NOT IN ('BOOLEAN', 'ARRAY')", "false"),
            _fixed("sum(doc.l)", f"list_sum({LIST})", is_whole=True),
            _fixed("max(doc.l)", f"list_max({LIST})", is_whole=True),
        ]

    def _test_leaves(self) -> list[Term]:
        scalars = [_field("f", "BOOLEAN"), _combine("({} != null)", "{} IS NOT NULL", _field("a", "DOUBLE"))]
        if self.has_only_scalars:
            return scalars
        return [
            *scalars,
            _combine("has({})", "{} IS NOT NULL", _field("o.x", "DOUBLE")),
            _combine("has({})", "{} IS NOT NULL", _field("mixed", "VARCHAR")),
            _fixed("doc.l.exists(e, e > 1)", f"(len(list_filter({LIST}, lambda e: e > 1)) > 0)"),
        ]

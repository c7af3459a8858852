"""Puts random expressions into every place of a view that takes one, and compares the rows with DuckDB's results.

  TRIVET_BINARY=path/to/trivet tests/expressions/run [--seed N] [--rounds N]

It does the same for aggregates, groups, joins, lookups and the filters of reads. The documents have nulls, missing
fields, mixed types, numbers in texts, and times in several forms. Each result must be the one of SQL.
The last line is "expressions: N passed, N failed", and counts each expression in each place.
"""

import argparse
import json
import os
import signal
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from itertools import product
from pathlib import Path
from random import Random
from typing import Any
from urllib.parse import unquote

import duckdb  # type: ignore[import-not-found]
from local_cluster import Cluster
from shell import Answer, Fault, Shell
from terms import TIMES, Drawer, Term, column, draw_document, draw_filter

DOCUMENTS = 60
# A view has at most this many sources and joins, so it can test as many expressions.
BATCH = 8
DEPTH = 3
AGGREGATES_MAX = 16
CALCULATION_BYTES_MAX = 256
SCALAR_FIELDS = ["a", "b", "divisor", "s", "t", "f", "price", "at", "due", "ms"]
COMMAND_SECONDS = 120

# The result of an expression for each document, by its id.
Results = dict[int, Any]


def same(found: Any, expected: Any) -> bool:
    """Whether two results are equal. Unlike in Python, true is not 1."""
    return bool(found == expected) and isinstance(found, bool) == isinstance(expected, bool)


def number_of(value: Any) -> float | None:
    """The number in a value of a row, which shows a label, a minimum and a maximum as a document has written it."""
    return None if value is None else float(value)


def tag_text(value: Any) -> str | None:
    """The text of a value in a partition. Null and the empty text have no partition."""
    if isinstance(value, bool):
        return str(value).lower()
    if value is None or isinstance(value, str):
        return value or None
    return f"{float(value) + 0.0:.10f}".rstrip("0").rstrip(".")


class Comparison:
    """Creates views of the same documents in several tables, and counts the expressions that agree with DuckDB."""

    def __init__(self, shell: Shell, random: Random) -> None:
        self.shell, self.random = shell, random
        self.documents = [{"id": number, **draw_document(random)} for number in range(DOCUMENTS)]
        self.database = duckdb.connect()
        self.database.execute("SET TimeZone = 'UTC'")
        self.database.execute("CREATE TABLE documents (id INTEGER, j JSON)")
        rows = [(document["id"], json.dumps(document)) for document in self.documents]
        self.database.executemany("INSERT INTO documents VALUES (?, ?)", rows)
        self.passed = self.failed = 0

    def load(self) -> None:
        """Fills the tables t0 to t7 with the documents, and the table lists with one list of them."""
        tables = {f"t{copy}": [{**document, "copy": copy} for document in self.documents] for copy in range(BATCH)}
        for name, documents in {**tables, "lists": [{"id": 0, "all": self.documents}]}.items():
            self._succeed("table", "create", name, "--hash")
            file = self.shell.write(f"{name}.jsonl", "".join(f"{json.dumps(document)}\n" for document in documents))
            self._succeed("import", name, file, "--key", "{id}")

    def run_round(self) -> None:
        """Tests a batch of new expressions in each place."""
        drawer = Drawer(self.random, has_only_scalars=False)
        kinds = [drawer.number, drawer.number, drawer.text, drawer.test]
        values = [self.random.choice(kinds)(self.random.randint(1, DEPTH)) for _ in range(BATCH)]
        tests = [drawer.test(self.random.randint(1, DEPTH)) for _ in range(BATCH)]

        self._check_fields(values)
        self._check_aggregates(values)
        self._check_partitions(values)
        self._check_groups(values)
        self._check_conditions(tests)
        self._check_join_conditions(tests)
        self._check_join_values([drawer.number(self.random.randint(1, DEPTH)) for _ in range(BATCH)])
        self._check_formulas()
        self._check_totals([drawer.number(self.random.randint(0, 1)) for _ in range(BATCH)])
        self._check_filters([draw_filter(self.random) for _ in range(2 * BATCH)])

    def check_stored_values(self) -> None:
        """Tests the places that read a path, with numbers and times in several forms."""
        price, code = column("price", "DOUBLE"), column("code", "DOUBLE")
        aggregates = {name: f"{name}(price)" for name in ("sum", "min", "max")} | {"codes": "count_distinct(code)"}
        totals = f"sum({price}), min({price}), max({price}), count(DISTINCT {code})"
        for setting, path in [("partition_by", "code"), ("group_by", "code"), ("group_by", "a"), ("group_by", "id")]:
            rows = self._view("aggregate", [{"table": "t0", setting: path}], aggregates=aggregates)
            found = [tuple(number_of(row[name]) for name in (path, *aggregates)) for row in rows]
            having = "HAVING value IS NOT NULL" if setting == "partition_by" else ""
            query = f"SELECT {column(path, 'DOUBLE')} AS value, {totals} FROM documents GROUP BY value {having}"
            self._judge_rows(f"totals with {setting} = {path}", found, query)

        join = {"same": {"table": "t1", "on": {"code": "code"}, "many": True}}
        rows = self._view("rekeyed", [{"table": "t0", "join": join}])
        found = [(row["id"], match["id"]) for row in rows for match in row["same"]]
        codes = f"(SELECT id, {code} AS code FROM documents)"
        self._judge_rows("a join", found, f"SELECT one.id, other.id FROM {codes} one JOIN {codes} other USING (code)")

        self._create("rekeyed", [{"table": "t0", "partition_by": "code", "order_by": ["at"]}])
        for time, sign in product(TIMES, ["=", "<", "<=", ">", ">="]):
            lines = self._succeed("lookup", "v", "42", "--where", f"at {sign} {json.dumps(time)}").lines()
            found = [(json.loads(line["value"])["id"],) for line in lines]
            query = f"SELECT id FROM documents WHERE {code} = 42 AND {column('at', 'TIMESTAMPTZ')} {sign} '{time}'"
            self._judge_rows(f"a lookup with at {sign} {time}", found, query)
        self._succeed("view", "drop", "v")

    def _check_fields(self, terms: list[Term]) -> None:
        for place, table, variable, more in [("fields", "t0", "doc", {}), ("item", "lists", "item", {"for_each": "all"})]:
            fields = {f"x{number}": term.written.replace("doc.", f"{variable}.") for number, term in enumerate(terms)}
            fields["number"] = f"{variable}.id"
            rows = self._view("rekeyed", [{"table": table, "fields": fields, "include": list(fields), **more}])
            for number, term in enumerate(terms):
                found = {row["number"]: row[f"x{number}"] for row in rows}
                self._judge(place, term, found)

    def _check_aggregates(self, terms: list[Term]) -> None:
        terms = [term for term in terms if len(term.written) <= CALCULATION_BYTES_MAX and "doc." in term.written]
        aggregates = {f"x{number}": f"max({term.written})" for number, term in enumerate(terms)}
        rows = self._view("aggregate", [{"table": "t0", "group_by": "id"}], aggregates={**aggregates, "n": "count"})
        for number, term in enumerate(terms):
            found = {row["id"]: row[f"x{number}"] for row in rows}
            self._judge("an aggregate", term, found)

    def _check_partitions(self, terms: list[Term]) -> None:
        sources = [{"table": f"t{copy}", "partition_by": {"x": term.written}} for copy, term in enumerate(terms)]
        rows = self._view("rekeyed", sources)
        for copy, term in enumerate(terms):
            found = {row["id"]: row["$tag"] for row in rows if row["copy"] == copy}
            self._judge("partition_by", term, found, tag_text)

    def _check_groups(self, terms: list[Term]) -> None:
        sources = [{"table": f"t{copy}", "group_by": ["copy", "id", {"x": term.written}]} for copy, term in enumerate(terms)]
        rows = self._view("aggregate", sources, aggregates={"n": "count"})
        for copy, term in enumerate(terms):
            found = {row["id"]: row["x"] for row in rows if row["copy"] == copy}
            self._judge("group_by", term, found)

    def _check_conditions(self, terms: list[Term]) -> None:
        rows = self._view("rekeyed", [{"table": f"t{copy}", "where": term.written} for copy, term in enumerate(terms)])
        for copy, term in enumerate(terms):
            found = {row["id"]: True for row in rows if row["copy"] == copy}
            self._judge("where", term, found, lambda passes: passes or None)

    def _check_join_conditions(self, terms: list[Term]) -> None:
        joins = {f"j{number}": {"table": "t1", "on": {"id": "id"}, "where": it.written} for number, it in enumerate(terms)}
        rows = self._view("rekeyed", [{"table": "t0", "join": joins}])
        for name, term in zip(joins, terms, strict=True):
            found = {row["id"]: True for row in rows if row[name]}
            self._judge("a join's where", term, found, lambda passes: passes or None)

    def _check_join_values(self, terms: list[Term]) -> None:
        fields = {f"x{number}": term.written for number, term in enumerate(terms)}
        joins = {f"j{name}": {"table": "t1", "on": {"id": name}} for name in fields}
        rows = self._view("rekeyed", [{"table": "t0", "fields": fields, "join": joins}])
        for name, term in zip(fields, terms, strict=True):
            found = {row["id"]: row[f"j{name}"]["id"] for row in rows if row[f"j{name}"]}
            self._judge("on", term, found, lambda it: it if it in range(DOCUMENTS) else None)

    def _check_formulas(self) -> None:
        drawer = Drawer(self.random, has_only_scalars=True)
        drawn = [self.random.choice([drawer.number, drawer.text, drawer.test])(DEPTH) for _ in range(BATCH)]
        terms = [term for term in drawn if "doc." in term.written][: AGGREGATES_MAX - len(SCALAR_FIELDS)]

        aggregates = {name: f"max({name})" for name in SCALAR_FIELDS}
        aggregates |= {f"x{number}": term.written.replace("doc.", "") for number, term in enumerate(terms)}
        rows = self._view("aggregate", [{"table": "t0", "partition_by": "id"}], aggregates=aggregates)
        for number, term in enumerate(terms):
            self._judge("a formula", term, {int(row["id"]): row[f"x{number}"] for row in rows})

    def _check_totals(self, terms: list[Term]) -> None:
        terms = [term for term in terms if len(term.written) <= CALCULATION_BYTES_MAX and "doc." in term.written]
        aggregates = {f"x{number}": f"sum({term.written})" for number, term in enumerate(terms)}
        rows = self._view("aggregate", [{"table": "t0", "group_by": ["a", "t"]}], aggregates={**aggregates, "n": "count"})
        groups = f"{column('a', 'DOUBLE')}, {column('t', 'VARCHAR')}"
        for number, term in enumerate(terms):
            found = [(row["a"], row["t"], row[f"x{number}"]) for row in rows]
            self._judge_rows(f"sum({term.written})", found, f"SELECT {groups}, sum({term.sql}) FROM documents GROUP BY 1, 2")

    def _check_filters(self, terms: list[Term]) -> None:
        for term in terms:
            scan = ["scan", "t0", "--filter", term.written]

            # A bound refuses the values that it cannot order, until further tests exclude them.
            has_unordered = any(same(document.get("mixed"), value) for document in self.documents for value in (True, "ab"))
            if term.written.startswith(("mixed <", "mixed >")) and has_unordered:
                is_refused = self.shell.run(*scan).exit_code != 0
                self._count(f"a filter: {term.written}", None if is_refused else "it was not refused")
                scan += ["--filter", "mixed != true", "--filter", "mixed != ab"]

            lines = self._succeed(*scan).lines()
            found = {json.loads(line["value"])["id"]: True for line in lines if "key" in line}
            self._judge("a filter", term, found, lambda passes: passes or None)

    def _create(self, kind: str, sources: list[dict[str, Any]], **more: Any) -> None:
        sources = [{"partition_by": [], **source} for source in sources]
        definition = {"name": "v", "kind": kind, "shards": 1, "on_bad_document": "skip", "sources": sources, **more}
        self._succeed("view", "create", self.shell.write("v.json", json.dumps(definition)), "--wait")

    def _view(self, kind: str, sources: list[dict[str, Any]], **more: Any) -> list[dict[str, Any]]:
        """Creates a view, and drops it. Returns its rows, each with its tag."""
        self._create(kind, sources, **more)
        rows = self._succeed("scan", "v").lines()
        self._succeed("view", "drop", "v")
        return [{**json.loads(row["value"]), "$tag": unquote(row["key"][1:].split("}")[0])} for row in rows if "key" in row]

    def _judge(self, place: str, term: Term, found: Results, shown: Callable[[Any], Any] = lambda it: it) -> None:
        """Counts one expression. `shown` turns a result into what the view shows."""
        results = self.database.execute(f"SELECT id, {term.sql} FROM documents").fetchall()
        differences = (
            f"{found.get(number)!r} instead of {shown(value)!r} for {json.dumps(self.documents[number])}"
            for number, value in results
            if not same(found.get(number), shown(value))
        )
        self._count(f"{place}: {term.written}", next(differences, None))

    def _judge_rows(self, subject: str, found: list[tuple[Any, ...]], query: str) -> None:
        """Counts one comparison of rows, in any order, with those of a query."""
        ours, theirs = Counter(found), Counter(self.database.execute(query).fetchall())
        self._count(subject, None if ours == theirs else f"{list(ours - theirs)} instead of {list(theirs - ours)}")

    def _count(self, subject: str, failure: str | None) -> None:
        if failure is not None:
            print(f"FAILED in {subject}: {failure}", flush=True)
        self.failed += failure is not None
        self.passed += failure is None

    def _succeed(self, *words: str) -> Answer:
        answer = self.shell.run(*words)
        if answer.exit_code != 0:
            raise Fault(f"`{answer.command}` fails", f"{answer.message()}\n{self.shell.transcript[-2]}")
        return answer


def main() -> int:
    """Runs the test on one node, and stops that node when it ends for any reason."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS
    )
    parser.add_argument("--seed", type=int, default=1, metavar="N", help="fixes the documents and expressions [1]")
    parser.add_argument("--rounds", type=int, default=12, metavar="N", help="each has 40 expressions and 16 filters [12]")
    arguments = parser.parse_args()
    binary = Path(os.environ.get("TRIVET_BINARY", "")).absolute()
    if not binary.is_file():
        parser.error("set TRIVET_BINARY to the trivet binary")
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))

    with tempfile.TemporaryDirectory(prefix="trivet-expressions-") as directory:
        shell = Shell(binary, Path(directory), COMMAND_SECONDS)
        comparison = Comparison(shell, Random(arguments.seed))
        with closing(Cluster(shell, 1)) as cluster:
            try:
                cluster.found()
                comparison.load()
                comparison.check_stored_values()
                for _ in range(arguments.rounds):
                    comparison.run_round()
                cluster.check()
            except Fault as fault:
                print(f"FAILED: {fault.kind}: {fault.detail}")
                comparison.failed += 1

    print(f"expressions: {comparison.passed} passed, {comparison.failed} failed")
    return int(comparison.failed > 0)


if __name__ == "__main__":
    sys.exit(main())

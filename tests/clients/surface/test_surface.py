"""Tests of the comparison and the readers: one that overlooks names would find no gap."""

import tempfile
import unittest
from pathlib import Path

from comparison import Table
from declarations import Declaration
from python_source import Package
from rust_source import Crates

RUST = """
pub struct Counter {
    /// Smallest sum: inclusive.
    pub min: Option<i64>,
    secret: u8,
}

impl Table {
    pub async fn increment(
        &self,
        counter: Counter,
        ttl: Option<Duration>,
    ) -> Result<()> {
    }

    #[doc(hidden)]
    pub fn hidden(&self) {}

    pub(crate) fn private(&self) {}
}
"""
PYTHON = """
__all__ = ["Table"]
class Base:
    def within(self, timeout): ...
class Table(Base):
    async def increment(self, key, by=1, *, ttl): ...
    def _private(self): ...
"""


def gaps(table: str, **libraries: dict[str, list[str]]) -> list[str]:
    def declared(operations: dict[str, list[str]]) -> list[Declaration]:
        members = [Declaration(name, is_operation=True, options=options) for name, options in operations.items()]
        return [Declaration("T", members=members)]

    return Table(table).compare({name: declared(operations) for name, operations in libraries.items()})


class Comparisons(unittest.TestCase):
    def test_a_missing_operation_or_option_is_a_gap(self) -> None:
        found = gaps("", a={"getMany": ["maxAgeMs"], "put": ["ttl"]}, b={"get_many": ["max_age", "as_of"]})
        self.assertEqual(found, ["a lacks T.get_many(as_of) of b", "b lacks T.put of a"])

    def test_the_options_of_an_equivalent_are_compared(self) -> None:
        found = gaps("T.put = T.set\n*.*(ttl) = *.*(life)", a={"put": ["ttl"]}, b={"set": ["life", "sync"]})
        self.assertEqual(found, ["a lacks T.put(sync) of b"])

    def test_an_exception_holds_for_its_library_and_needs_a_reason(self) -> None:
        self.assertEqual(gaps("not in b: T.put\n  because it reads", a={"put": []}, b={}, c={}), ["c lacks T.put of a"])
        self.assertRaises(ValueError, Table, "not in b: T.put")

    def test_rows_without_an_effect_are_reported(self) -> None:
        found = gaps("T.put = T.set\nnot in b: T.put because it reads", a={"put": []}, b={"put": []})
        self.assertEqual(found, ["no library has T.set: correct its row", "b needs no exception for T.put"])


class Readers(unittest.TestCase):
    def test_rust_has_public_methods_and_fields(self) -> None:
        [table] = Crates([RUST]).declarations(["Table", "Counter"])
        self.assertEqual({it.name: it.options for it in table.members}, {"increment": ["min", "ttl"]})

    def test_python_has_public_and_inherited_methods(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "__init__.py").write_text(PYTHON, "utf-8")
            [table] = Package(Path(directory)).declarations()
        self.assertEqual({it.name: it.options for it in table.members}, {"increment": ["by", "ttl"], "within": []})

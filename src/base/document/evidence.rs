//! Collects the types that a scan meets at the paths of its filter, and warns of tests that no row could answer.

use super::FILTER_TESTS_MAX;
use super::filter::RowFilter;
use super::json_types::JsonTypes;
use super::predicate::Predicate;
use crate::types::Level;

/// In the byte of a test: at least one row was examined.
const EXAMINED: u8 = 1 << 6;
/// In the byte of a test: the path has met a list, which the filter may not enter.
const SKIPPED_LIST: u8 = 1 << 7;

/// What the examined rows have had at the path of each test. The default is that of a scan that begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    seen: [u8; FILTER_TESTS_MAX],
    /// One bit for each test with `!=` that has passed a row of this page without a value.
    passed_nulls: u16,
}

impl Evidence {
    /// The evidence of a scan in which every test has met every type, so that no further row can cause a doubt.
    pub fn settled() -> Evidence {
        Evidence::from_bytes([JsonTypes::ALL.bits(); FILTER_TESTS_MAX])
    }

    /// Reads [`Evidence::to_bytes`]. All bytes are valid.
    pub fn from_bytes(bytes: [u8; FILTER_TESTS_MAX]) -> Evidence {
        Evidence { seen: bytes, passed_nulls: 0 }
    }

    /// The form that a cursor carries.
    pub fn to_bytes(self) -> [u8; FILTER_TESTS_MAX] {
        self.seen
    }

    /// Ends the doubts about one test of the filter, which has a warning already.
    pub fn settle(&mut self, place: usize) {
        self.seen[place] |= JsonTypes::ALL.bits();
    }

    /// Whether each test has met its field with the types of its operands.
    pub fn is_settled(&self, filter: &RowFilter<'_>) -> bool {
        self.of_tests(filter).all(|(test, bits)| {
            let found = JsonTypes::from_bits(bits);
            !found.is_empty() && found.contains(test.operand_types - JsonTypes::NULL)
        })
    }

    /// The warnings that hold for the rows so far. A further row can disprove them.
    pub fn doubts(&self, filter: &RowFilter<'_>) -> Vec<String> {
        let examined = self.of_tests(filter).filter(|(_, bits)| bits & (EXAMINED | SKIPPED_LIST) == EXAMINED);
        let doubts = examined.filter_map(|(test, bits)| match JsonTypes::from_bits(bits) {
            found if found.is_empty() => {
                Some(format!("no examined row has the field {}: check its name in the filter", test.written.path))
            }
            found => found.mismatch(test.operand_types, &test.written.path, "the examined rows"),
        });
        doubts.collect()
    }

    /// A warning for each test that has met a list without entering it.
    pub fn skipped_lists(&self, filter: &RowFilter<'_>) -> Vec<String> {
        let warning = |(test, _): (&Predicate<'_>, u8)| {
            format!(
                "{} leads into a list, and filters test its elements only from feature level {}: name an element by \
                 its index, or finish the upgrade with `trivet cluster upgrade`",
                test.written.path,
                Level::LIST_FILTERS.0
            )
        };
        self.of_tests(filter).filter(|(_, bits)| bits & SKIPPED_LIST != 0).map(warning).collect()
    }

    /// A warning for each test with `!=` that has passed a row without a value.
    pub fn passed_nulls(&self, filter: &RowFilter<'_>) -> Vec<String> {
        let warning = |(_, test): (usize, &Predicate<'_>)| {
            let path = &test.written.path;
            format!(
                "rows without a value in {path} pass `!=` and `not in`, unlike in SQL: check the field's name, or add \
                 the filters `{path} present` and `{path} != null`"
            )
        };
        let tests = filter.tests().iter().enumerate();
        tests.filter(|(place, test)| self.passed_nulls >> place & 1 == 1 && !test.has_warning).map(warning).collect()
    }

    /// Notes the tests, one bit each, that have passed a row without a value. Their warning ends other doubts.
    pub(super) fn note_passed_nulls(&mut self, tests: u16) {
        if tests & !self.passed_nulls != 0 {
            self.passed_nulls |= tests;
            (0..FILTER_TESTS_MAX).filter(|place| tests >> place & 1 == 1).for_each(|place| self.settle(place));
        }
    }

    pub(super) fn note(&mut self, place: usize, found: JsonTypes, has_skipped_list: bool) {
        self.seen[place] |= found.bits() | EXAMINED | if has_skipped_list { SKIPPED_LIST } else { 0 };
    }

    fn of_tests<'f, 'a>(&self, filter: &'f RowFilter<'a>) -> impl Iterator<Item = (&'f Predicate<'a>, u8)> {
        filter.tests().iter().zip(self.seen)
    }
}

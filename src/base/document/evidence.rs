//! Collects the types that a scan meets at the paths of its filter, and warns of tests that no row could answer.

use super::FILTER_TESTS_MAX;
use super::filter::RowFilter;
use super::json_types::JsonTypes;
use super::predicate::Predicate;
use super::shared_lists::{self, places};

/// In the byte of a test: at least one row was examined.
const EXAMINED: u8 = 1 << 6;

/// What the examined rows have had at the path of each test. The default is that of a scan that begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    seen: [u8; FILTER_TESTS_MAX],
    /// One bit for each test that has shared a list with an earlier one in this page. A cursor does not carry them.
    shared_lists: u16,
}

impl Evidence {
    /// The evidence of a scan in which every test has met every type, so that no further row can cause a doubt.
    pub fn settled() -> Evidence {
        Evidence::from_bytes([JsonTypes::ALL.bits(); FILTER_TESTS_MAX])
    }

    /// Reads [`Evidence::to_bytes`]. All bytes are valid.
    pub fn from_bytes(bytes: [u8; FILTER_TESTS_MAX]) -> Evidence {
        Evidence { seen: bytes, shared_lists: 0 }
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
        let examined = self.of_tests(filter).filter(|(_, bits)| bits & EXAMINED != 0);
        let doubts = examined.filter_map(|(test, bits)| match JsonTypes::from_bits(bits) {
            found if found.is_empty() => {
                Some(format!("no examined row has the field {}: check its name in the filter", test.written.path))
            }
            found => found.mismatch(test.operand_types, &test.written.path, "the examined rows"),
        });
        doubts.collect()
    }

    /// A warning for each test that a row of this page may have passed by another element than an earlier test.
    pub fn shared_lists(&self, filter: &RowFilter<'_>) -> Vec<String> {
        let tests = places(self.shared_lists).map(|place| &filter.tests()[place]);
        tests.filter(|test| !test.has_warning).map(shared_lists::warning).collect()
    }

    /// Notes a row that has passed. `in_lists` has a bit for each test whose path has led through a list.
    pub(super) fn note_passed_row(&mut self, tests: &[Predicate<'_>], in_lists: u16) {
        self.shared_lists |= shared_lists::find(tests, in_lists);
    }

    pub(super) fn note(&mut self, place: usize, found: JsonTypes) {
        self.seen[place] |= found.bits() | EXAMINED;
    }

    fn of_tests<'f, 'a>(&self, filter: &'f RowFilter<'a>) -> impl Iterator<Item = (&'f Predicate<'a>, u8)> {
        filter.tests().iter().zip(self.seen)
    }
}

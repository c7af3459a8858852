//! Collects the types that a scan meets at the paths of its filter, and warns of tests that no row could answer.

use super::FILTER_TESTS_MAX;
use super::filter::RowFilter;
use super::json_types::JsonTypes;
use super::predicate::Predicate;
use super::surprises::{RowOutcome, Surprises, places};

/// In the byte of a test: at least one row was examined.
const EXAMINED: u8 = 1 << 6;

/// What the examined rows have had at the path of each test. The default is that of a scan that begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    seen: [u8; FILTER_TESTS_MAX],
    /// Those of the current page. A cursor does not carry them.
    surprises: Surprises,
}

impl Evidence {
    /// The evidence of a scan in which every test has met every type, so that no further row can cause a doubt.
    pub fn settled() -> Evidence {
        Evidence::from_bytes([JsonTypes::ALL.bits(); FILTER_TESTS_MAX])
    }

    /// Reads [`Evidence::to_bytes`]. All bytes are valid.
    pub fn from_bytes(bytes: [u8; FILTER_TESTS_MAX]) -> Evidence {
        Evidence { seen: bytes, surprises: Surprises::default() }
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

    /// A warning for each test whose SQL twin would have treated a row of this page differently.
    pub fn surprises(&self, filter: &RowFilter<'_>) -> Vec<String> {
        self.surprises.warnings(filter.tests())
    }

    /// Notes how the tests have treated a document. The warning of a surprise ends other doubts about its test.
    pub(super) fn note_row(&mut self, tests: &[Predicate<'_>], outcome: RowOutcome) {
        places(self.surprises.note(tests, outcome)).for_each(|place| self.settle(place));
    }

    pub(super) fn note(&mut self, place: usize, found: JsonTypes) {
        self.seen[place] |= found.bits() | EXAMINED;
    }

    fn of_tests<'f, 'a>(&self, filter: &'f RowFilter<'a>) -> impl Iterator<Item = (&'f Predicate<'a>, u8)> {
        filter.tests().iter().zip(self.seen)
    }
}

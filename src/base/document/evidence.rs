//! Collects the types that a scan meets at the paths of its filter, and finds the tests that no row could answer.

use super::FILTER_TESTS_MAX;
use super::filter::RowFilter;
use super::json_types::JsonTypes;
use super::predicate::Predicate;
use super::shared_lists::{self, SharedList};
use super::unordered_text::UnorderedText;
use crate::types::{Error, Result};

/// In the byte of a test: at least one row was examined.
const EXAMINED: u8 = 1 << 6;

/// What the examined rows have had at the path of each test. The default is that of a scan that begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    seen: [u8; FILTER_TESTS_MAX],
    /// Two tests that have met in one list in this page. A cursor does not carry them.
    pub(super) shared_list: Option<SharedList>,
    /// A bound, and what it could not order in a row of this page that no other test excludes.
    pub(super) unordered: Option<(usize, Unordered)>,
}

/// The values of a row that have no order with a bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unordered {
    Types(JsonTypes),
    Text(UnorderedText),
}

impl Evidence {
    /// The evidence of a scan in which every test has met every type, so that no further row can cause a doubt.
    pub fn settled() -> Evidence {
        Evidence::from_bytes([JsonTypes::ALL.bits(); FILTER_TESTS_MAX])
    }

    /// Reads [`Evidence::to_bytes`]. All bytes are valid.
    pub fn from_bytes(bytes: [u8; FILTER_TESTS_MAX]) -> Evidence {
        Evidence { seen: bytes, ..Evidence::default() }
    }

    /// The form that a cursor carries.
    pub fn to_bytes(self) -> [u8; FILTER_TESTS_MAX] {
        self.seen
    }

    /// Whether each test has met its field with a type that it can compare.
    pub fn is_settled(&self, filter: &RowFilter<'_>) -> bool {
        self.of_tests(filter).all(|(test, bits)| is_answered(test, JsonTypes::from_bits(bits)))
    }

    /// Refuses, with `INVALID_REQUEST`, a test whose field has had values, but none that it can compare. A further row
    /// can have one, so this is for the end of a scan.
    pub fn check_types(&self, filter: &RowFilter<'_>) -> Result<()> {
        let found = self.of_tests(filter).map(|(test, bits)| (test, JsonTypes::from_bits(bits)));
        let mut unanswered = found.filter(|(test, found)| !is_answered(test, *found));
        let cause = unanswered
            .find_map(|(test, found)| found.mismatch(test.operand_types, &test.written.path, "the examined rows"));
        cause.map_or(Ok(()), |cause| Err(Error::invalid(cause)))
    }

    /// A warning for each field that no row has had so far. Its name can be misspelt, or the field can be rare.
    pub fn missing_fields(&self, filter: &RowFilter<'_>) -> Vec<String> {
        let missing = self.of_tests(filter).filter(|(_, bits)| *bits == EXAMINED);
        let paths = missing.map(|(test, _)| &test.written.path);
        paths.map(|path| format!("no examined row has the field {path}: check its name in the filter")).collect()
    }

    /// Refuses, with `INVALID_REQUEST`, a page with a row for which the filter has no certain result: two tests could pass
    /// by different elements of a list, or a bound has met a value that it cannot order.
    pub fn check_page(&self, filter: &RowFilter<'_>) -> Result<()> {
        if let Some(pair) = self.shared_list {
            return Err(shared_lists::refusal(filter.tests(), pair));
        }

        let Some((place, unordered)) = self.unordered else { return Ok(()) };
        let test = &filter.tests()[place];
        let path = &test.written.path;
        let found = match unordered {
            Unordered::Types(found) => found,
            Unordered::Text(text) => return Err(Error::invalid(format!("{path} holds {}", text.description()))),
        };
        Err(Error::invalid(match is_answered(test, JsonTypes::from_bits(self.seen[place])) {
            true => format!(
                "{path} holds {} in some rows, which have no order with the bound: correct these rows, or exclude them \
                 with !=",
                found.held().names(true).join(" and ")
            ),
            false => found.mismatch(test.operand_types, path, "the examined rows").unwrap_or_default(),
        }))
    }

    pub(super) fn note(&mut self, place: usize, found: JsonTypes) {
        self.seen[place] |= found.bits() | EXAMINED;
    }

    fn of_tests<'f, 'a>(&self, filter: &'f RowFilter<'a>) -> impl Iterator<Item = (&'f Predicate<'a>, u8)> {
        filter.tests().iter().zip(self.seen)
    }
}

/// Whether a field with these types can be compared with an operand of the test.
fn is_answered(test: &Predicate<'_>, found: JsonTypes) -> bool {
    let operands = test.operand_types - JsonTypes::NULL;
    !found.is_empty() && (operands.is_empty() || operands - found != operands)
}

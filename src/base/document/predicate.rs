//! One test of a filter, parsed once for all rows.

use std::borrow::Cow;
use std::cmp::Ordering;

use serde_json::value::RawValue;

use super::compare::check_operand;
use super::json_types::JsonTypes;
use super::number::Number;
use super::{FILTER_VALUES_MAX, path, scan};
use crate::types::{Comparison, Error, FieldTest, Result};

/// Maps a text to the text by which it is compared. `None` compares the text itself.
pub type SortText = fn(&str) -> Option<String>;

/// A valid test of a filter.
pub struct Predicate<'a> {
    /// The test as the caller has written it.
    pub written: &'a FieldTest,
    /// The steps of its path; there is at least one.
    pub steps: Vec<String>,
    /// The types of its operands.
    pub operand_types: JsonTypes,
    /// Whether `present` and `absent` take a null for an absent field.
    pub null_is_absent: bool,
    /// Whether the definition of a view gives the test a warning, which makes those from rows needless.
    pub has_warning: bool,
    /// Sorted, and in the form in which they are compared.
    texts: Vec<Cow<'a, [u8]>>,
    /// Sorted.
    numbers: Vec<Number<'a>>,
    /// True, false and null.
    words: Vec<&'a [u8]>,
    sort_text: SortText,
}

/// Refuses, with `INVALID_REQUEST`, a test that no filter can have.
pub fn check_filter_test(test: &FieldTest) -> Result<()> {
    Predicate::parse(test, |_| None).map(drop)
}

impl<'a> Predicate<'a> {
    pub(super) fn parse(written: &'a FieldTest, sort_text: SortText) -> Result<Predicate<'a>> {
        let refuse = |cause: String| Error::invalid(format!("a condition on a field: {cause}"));
        let mut test = Predicate {
            written,
            steps: path::steps(&written.path).map_err(|cause| refuse(format!("the path {cause}")))?,
            operand_types: JsonTypes::default(),
            null_is_absent: false,
            has_warning: false,
            texts: Vec::new(),
            numbers: Vec::new(),
            words: Vec::new(),
            sort_text,
        };

        for operand in operands(written).map_err(refuse)? {
            test.operand_types = test.operand_types | JsonTypes::of(operand);
            match Number::parse(operand) {
                Some(number) => test.numbers.push(number),
                None if operand.starts_with(b"\"") => test.texts.push(compared_text(operand, sort_text)),
                None => test.words.push(operand),
            }
        }
        test.texts.sort_unstable();
        test.numbers.sort_unstable_by(|one, other| one.compare(*other));
        Ok(test)
    }

    /// Whether the test is `present` or `absent`.
    pub fn tests_presence(&self) -> bool {
        matches!(self.written.comparison, Comparison::Present | Comparison::Absent)
    }

    /// Whether a scalar relates to an operand as the test demands. For `!=`, whether it equals one.
    pub(super) fn matches(&self, scalar: &[u8]) -> bool {
        match JsonTypes::of(scalar) {
            found if !self.operand_types.contains(found) => false,
            JsonTypes::TEXT => {
                let text = compared_text(scalar, self.sort_text);
                self.matches_one_of(&self.texts, |operand| text.cmp(operand))
            }
            JsonTypes::NUMBER => Number::parse(scalar)
                .is_some_and(|number| self.matches_one_of(&self.numbers, |operand| number.compare(*operand))),
            _ => self.words.contains(&scalar),
        }
    }

    /// `order` compares the field with one of the sorted operands.
    fn matches_one_of<T>(&self, operands: &[T], order: impl Fn(&T) -> Ordering) -> bool {
        let is_wanted = match self.written.comparison {
            Comparison::Less => Ordering::is_lt,
            Comparison::LessOrEqual => Ordering::is_le,
            Comparison::Greater => Ordering::is_gt,
            Comparison::GreaterOrEqual => Ordering::is_ge,
            _ => return operands.binary_search_by(|operand| order(operand).reverse()).is_ok(),
        };
        operands.iter().any(|operand| is_wanted(order(operand)))
    }

    /// Whether a row passes, given the types that it has at the path, and whether one of these values has matched.
    pub(super) fn passes(&self, found: JsonTypes, has_matched: bool) -> bool {
        let has_matched = has_matched || (found.is_empty() && self.written.has_list() && self.takes_null());
        let present = if self.null_is_absent { found - JsonTypes::NULL } else { found };
        match self.written.comparison {
            Comparison::Present => !present.is_empty(),
            Comparison::Absent => present.is_empty(),
            Comparison::NotEqual => !has_matched,
            _ => has_matched,
        }
    }

    /// Whether null is an operand. In the list of `in`, it stands for a missing field too.
    pub(super) fn takes_null(&self) -> bool {
        self.operand_types.contains(JsonTypes::NULL)
    }
}

/// The scalars with which a test compares, without white space.
fn operands(test: &FieldTest) -> Result<Vec<&[u8]>, String> {
    if !test.has_list() {
        return Ok(check_operand(test.comparison, &test.operand)?.into_iter().collect());
    }
    if !matches!(test.comparison, Comparison::Equal | Comparison::NotEqual) {
        return Err("only `in` and `not in` take a list: give one value".to_owned());
    }

    let values: Vec<&RawValue> =
        serde_json::from_slice(&test.operand).map_err(|_| "the list is no JSON: write it like [\"paid\", 2]")?;
    if values.len() > FILTER_VALUES_MAX {
        return Err(format!("`in` takes at most {FILTER_VALUES_MAX} values: divide them among several scans"));
    }
    values.into_iter().filter_map(|value| check_operand(test.comparison, value.get().as_bytes()).transpose()).collect()
}

/// The bytes by which a JSON string is compared.
fn compared_text(string: &[u8], sort_text: SortText) -> Cow<'_, [u8]> {
    let text = scan::decode_string(string);
    let sorted = std::str::from_utf8(&text).ok().and_then(sort_text);
    sorted.map_or(text, |sorted| sorted.into_bytes().into())
}

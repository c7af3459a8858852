//! One test of a filter, parsed once for all rows.
//!
//! The results are those of SQL, as in the expressions of views. A stored null and a missing field are the same, and pass
//! only a test for null. A number and a decimal text compare as numbers. Other values of different types are unequal, and
//! have no order.

use std::borrow::Cow;
use std::cmp::Ordering;

use serde_json::value::RawValue;

use super::compare::check_operand;
use super::json_types::JsonTypes;
use super::number::Number;
use super::unordered_text::UnorderedText;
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
    /// Sorted, and in the form in which they are compared.
    texts: Vec<Cow<'a, [u8]>>,
    /// Sorted.
    numbers: Vec<Number<'a>>,
    /// The decimal texts among the operands, sorted by their numbers.
    decimal_texts: Vec<Cow<'a, [u8]>>,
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
            texts: Vec::new(),
            numbers: Vec::new(),
            decimal_texts: Vec::new(),
            words: Vec::new(),
            sort_text,
        };

        for operand in operands(written).map_err(refuse)? {
            test.operand_types = test.operand_types | JsonTypes::of(operand);
            match Number::parse(operand) {
                Some(number) => test.numbers.push(number),
                None if operand.starts_with(b"\"") => {
                    let text = scan::decode_string(operand);
                    if let Some(cause) = UnorderedText::refusal_of_bound(&text).filter(|_| is_bound(written.comparison))
                    {
                        return Err(refuse(cause));
                    }
                    test.decimal_texts.extend(Number::in_text(&text).is_some().then(|| text.clone()));
                    test.texts.push(compared_text(text, sort_text));
                }
                None => test.words.push(operand),
            }
        }
        test.texts.sort_unstable();
        test.numbers.sort_unstable_by(|one, other| one.compare(*other));
        test.decimal_texts.sort_unstable_by(|one, other| number_in(one).compare(number_in(other)));
        Ok(test)
    }

    /// Whether the test is `present` or `absent`.
    pub fn tests_presence(&self) -> bool {
        matches!(self.written.comparison, Comparison::Present | Comparison::Absent)
    }

    /// The types of the operands that no value of the `held` types can be compared with.
    pub fn operands_unlike(&self, held: JsonTypes) -> JsonTypes {
        let mut unlike = self.operand_types - held;
        if held.contains(JsonTypes::TEXT) {
            unlike = unlike - JsonTypes::NUMBER;
        }
        if held.contains(JsonTypes::NUMBER) && self.decimal_texts.len() == self.texts.len() {
            unlike = unlike - JsonTypes::TEXT;
        }
        unlike
    }

    /// Compares a scalar with the operands. Returns the types as which it counts, and whether it relates to an operand
    /// as the test demands. For `!=`, that is whether it equals one.
    pub(super) fn compare(&self, scalar: &[u8]) -> (JsonTypes, bool) {
        let among_numbers = |number: Number<'_>| self.matches_one_of(&self.numbers, |it| number.compare(*it));
        let found = JsonTypes::of(scalar);

        match found {
            JsonTypes::TEXT if !self.tests_presence() => {
                let text = scan::decode_string(scalar);
                let as_number = (!self.numbers.is_empty()).then(|| Number::in_text(&text).map(among_numbers)).flatten();
                let as_text = self.matches_amount(&text).unwrap_or_else(|| {
                    let text = compared_text(text, self.sort_text);
                    self.matches_one_of(&self.texts, |operand| text.cmp(operand))
                });
                as_number.map_or((found, as_text), |as_number| (found | JsonTypes::NUMBER, as_text || as_number))
            }
            JsonTypes::NUMBER => {
                let has_matched = Number::parse(scalar).is_some_and(|number| {
                    among_numbers(number)
                        || self.matches_one_of(&self.decimal_texts, |text| number.compare(number_in(text)))
                });
                (if self.decimal_texts.is_empty() { found } else { found | JsonTypes::TEXT }, has_matched)
            }
            _ => (found, self.words.contains(&scalar)),
        }
    }

    /// Whether a text lies within a bound, if both are [amounts](Number::in_amounts). Equality stays that of texts.
    fn matches_amount(&self, text: &[u8]) -> Option<bool> {
        if matches!(self.written.comparison, Comparison::Equal | Comparison::NotEqual) {
            return None;
        }
        let (amount, bound) = Number::in_amounts(text, self.decimal_texts.first()?)?;
        Some(self.matches_one_of(&[bound], |bound| amount.compare(*bound)))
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
    pub(super) fn passes(&self, found: JsonTypes, has_matched: bool, has_met_list: bool) -> bool {
        let has_matched = has_matched || (found.is_empty() && self.takes_null());
        let present = found - JsonTypes::NULL;
        let values = self.operand_types - JsonTypes::NULL;

        match self.written.comparison {
            Comparison::Present => !present.is_empty(),
            Comparison::Absent => present.is_empty(),
            // In a list, the test means `NOT EXISTS`, which is never unknown.
            Comparison::NotEqual if has_met_list || values.is_empty() => !has_matched,
            Comparison::NotEqual => !has_matched && !present.is_empty(),
            _ => has_matched,
        }
    }

    /// Whether the test is a bound, and a row has values at its path, but none that the bound can be compared with.
    pub(super) fn has_no_order_with(&self, found: JsonTypes) -> bool {
        let values = found.held();
        is_bound(self.written.comparison) && !values.is_empty() && self.operand_types - values == self.operand_types
    }

    /// The kind of a scalar, if it is a text that this bound would compare by its characters instead of its value.
    pub(super) fn unordered_text(&self, scalar: &[u8]) -> Option<UnorderedText> {
        let is_bound_on_value = is_bound(self.written.comparison)
            && self.texts.iter().all(|bound| UnorderedText::can_be_compared_with(bound));
        (is_bound_on_value && scalar.starts_with(b"\"")).then(|| UnorderedText::of(&scan::decode_string(scalar)))?
    }

    /// Whether null is an operand. It stands for a missing field too.
    pub(super) fn takes_null(&self) -> bool {
        self.operand_types.contains(JsonTypes::NULL)
    }
}

fn is_bound(comparison: Comparison) -> bool {
    matches!(comparison, Comparison::Less | Comparison::LessOrEqual | Comparison::Greater | Comparison::GreaterOrEqual)
}

fn number_in(decimal_text: &[u8]) -> Number<'_> {
    Number::in_text(decimal_text).expect("only decimal texts are listed as such")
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

/// The bytes by which a text is compared.
fn compared_text(text: Cow<'_, [u8]>, sort_text: SortText) -> Cow<'_, [u8]> {
    let sorted = std::str::from_utf8(&text).ok().and_then(sort_text);
    sorted.map_or(text, |sorted| sorted.into_bytes().into())
}

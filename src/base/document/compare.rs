//! Tests one field of a document.

use std::cmp::Ordering;

use super::number::{EXPONENT_MAX, Number};
use super::tree::Node;
use super::{path, scan};
use crate::types::{Comparison, Error, FieldTest, Result};

/// Refuses, with `INVALID_REQUEST`, a test whose path or operand is invalid.
pub fn check_test(test: &FieldTest) -> Result<()> {
    parse(test).map(drop).map_err(|cause| Error::invalid(format!("a condition on a field: {cause}")))
}

/// Whether the document passes the test. Never if it is no JSON object, or if [`check_test`] refuses the test.
///
/// Numbers are compared by value and texts by code points. A field of another type than the operand is not equal to it,
/// and neither less nor greater. The same holds for an absent field. A field with the value `null` is present.
pub fn holds(test: &FieldTest, document: &[u8]) -> bool {
    let (Ok((steps, operand)), Some(mut root)) = (parse(test), Node::document(document)) else { return false };
    let field = root.find(&steps);
    let order = match &field {
        Some(Node::Written(json)) => compare(json, operand),
        _ => None,
    };
    match test.comparison {
        Comparison::Present => field.is_some(),
        Comparison::Absent => field.is_none(),
        Comparison::Equal => order.is_some_and(Ordering::is_eq),
        Comparison::NotEqual => !order.is_some_and(Ordering::is_eq),
        Comparison::Less => order.is_some_and(Ordering::is_lt),
        Comparison::LessOrEqual => order.is_some_and(Ordering::is_le),
        Comparison::Greater => order.is_some_and(Ordering::is_gt),
        Comparison::GreaterOrEqual => order.is_some_and(Ordering::is_ge),
    }
}

/// The steps of the path, and the operand without white space.
fn parse(test: &FieldTest) -> Result<(Vec<String>, &[u8]), String> {
    let steps = path::steps(&test.path).map_err(|cause| format!("the path {cause}"))?;
    if matches!(test.comparison, Comparison::Present | Comparison::Absent) {
        if !test.operand.is_empty() {
            return Err("a test for presence or absence takes no operand".to_owned());
        }
        return Ok((steps, &[]));
    }
    let operand = scan::single_value(&test.operand, 0)
        .ok_or("the operand must be a JSON number, a text in quotes, true, false or null")?;
    let number = Number::parse(operand);
    if number.is_some_and(|number| !number.is_comparable()) {
        return Err(format!("the exponent of the operand is beyond {EXPONENT_MAX}"));
    }
    let has_order = number.is_some() || operand.starts_with(b"\"");
    if !has_order && !matches!(test.comparison, Comparison::Equal | Comparison::NotEqual) {
        return Err("true, false and null have no order: test them for equality".to_owned());
    }
    Ok((steps, operand))
}

/// `None` if the two values have no order.
fn compare(field: &[u8], operand: &[u8]) -> Option<Ordering> {
    if field.starts_with(b"\"") && operand.starts_with(b"\"") {
        return Some(scan::decode_string(field).cmp(&scan::decode_string(operand)));
    }
    match (Number::parse(field), Number::parse(operand)) {
        (Some(field), Some(operand)) => Some(field.compare(operand)),
        _ => (field == operand).then_some(Ordering::Equal),
    }
}

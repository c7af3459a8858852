//! Tests one field of a document, for the conditions of writes.

use std::cmp::Ordering;
use std::rc::Rc;

use bytes::Bytes;

use super::number::{EXPONENT_MAX, Number};
use super::path_tree::{PathTree, RemainingPath};
use super::tree::JsonNode;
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
    tested_fields(&[test], &Bytes::copy_from_slice(document)).iter().all(|field| passes(test, field))
}

/// What a document has at the path of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TestedField {
    /// The value is no JSON object.
    NoDocument,
    /// The document lacks the field.
    Absent,
    /// The field is an object or a list.
    Container,
    /// The JSON text of any other field.
    Scalar(Bytes),
}

/// Finds the field of each test, in one scan of the document.
pub fn tested_fields(tests: &[&FieldTest], document: &Bytes) -> Vec<TestedField> {
    let paths: Vec<_> = tests.iter().map(|test| path::steps(&test.path).unwrap_or_default()).collect();
    fields_at(&paths, &path_tree_of(&paths), document)
}

fn path_tree_of(paths: &[Vec<String>]) -> Rc<PathTree<'_>> {
    let remaining = paths.iter().enumerate().map(|(number, steps)| RemainingPath { number, steps, removes: false });
    PathTree::new(remaining.collect())
}

fn fields_at<'a>(paths: &'a [Vec<String>], path_tree: &Rc<PathTree<'a>>, document: &'a Bytes) -> Vec<TestedField> {
    let Some(mut root) = JsonNode::document(document, path_tree) else {
        return vec![TestedField::NoDocument; paths.len()];
    };

    let field = |steps: &Vec<String>| match root.find(steps) {
        None => TestedField::Absent,
        Some(JsonNode::Written(json)) if !matches!(json.first(), Some(b'{' | b'[')) => {
            TestedField::Scalar(document.slice_ref(json))
        }
        Some(_) => TestedField::Container,
    };
    paths.iter().map(field).collect()
}

/// Like [`holds`], for the field that [`tested_fields`] has found for this test.
pub fn passes(test: &FieldTest, field: &TestedField) -> bool {
    parse(test).is_ok_and(|operand| satisfies(field, test.comparison, operand))
}

fn satisfies(field: &TestedField, comparison: Comparison, operand: &[u8]) -> bool {
    let order = match field {
        TestedField::NoDocument => return false,
        TestedField::Absent | TestedField::Container => None,
        TestedField::Scalar(json) => compare(json, operand),
    };

    match comparison {
        Comparison::Present => *field != TestedField::Absent,
        Comparison::Absent => *field == TestedField::Absent,
        Comparison::Equal => order.is_some_and(Ordering::is_eq),
        Comparison::NotEqual => !order.is_some_and(Ordering::is_eq),
        Comparison::Less => order.is_some_and(Ordering::is_lt),
        Comparison::LessOrEqual => order.is_some_and(Ordering::is_le),
        Comparison::Greater => order.is_some_and(Ordering::is_gt),
        Comparison::GreaterOrEqual => order.is_some_and(Ordering::is_ge),
    }
}

/// Checks a test, and returns its operand without white space.
fn parse(test: &FieldTest) -> Result<&[u8], String> {
    path::steps(&test.path).map_err(|cause| format!("the path {cause}"))?;
    check_operand(test.comparison, &test.operand).map(Option::unwrap_or_default)
}

/// Checks an operand, and returns it without white space. `None` if the comparison takes none.
pub(super) fn check_operand(comparison: Comparison, operand: &[u8]) -> Result<Option<&[u8]>, String> {
    if matches!(comparison, Comparison::Present | Comparison::Absent) {
        if !operand.is_empty() {
            return Err("a test for presence or absence takes no operand".to_owned());
        }
        return Ok(None);
    }

    let operand = scan::single_value(operand, 0)
        .ok_or("the operand must be a JSON number, a text in quotes, true, false or null")?;
    let number = Number::parse(operand);
    if number.is_some_and(|number| !number.is_comparable()) {
        return Err(format!("the exponent of the operand is beyond {EXPONENT_MAX}"));
    }

    let has_order = number.is_some() || operand.starts_with(b"\"");
    if !has_order && !matches!(comparison, Comparison::Equal | Comparison::NotEqual) {
        return Err("true, false and null have no order: test them for equality".to_owned());
    }
    Ok(Some(operand))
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

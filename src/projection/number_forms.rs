//! Finds numbers whose form gives a view another order or other tags than its readers expect: `"9.90"` and `17850.0`.

use std::collections::{BTreeMap, BTreeSet};

use super::definition::{Definition, Function};
use super::document::{Scalar, scalar_of};
use super::elements::{DocumentFields, path_inside};
use super::key::text_of;
use super::source::Source;

/// Examines the fields that order or partition the documents of one source.
#[derive(Default)]
pub struct NumberForms {
    table: String,
    list: Option<String>,
    /// The paths in `order_by`, `min` and `max`, each with the length of its first text of digits.
    ordering: BTreeMap<String, Option<usize>>,
    partitioning: Vec<String>,
}

impl NumberForms {
    /// Selects the fields of one of the definition's sources.
    pub fn new(definition: &Definition, source: &Source) -> NumberForms {
        let extremes = definition.functions().unwrap_or_default().into_iter().filter_map(|it| match it.function {
            Function::Min(path) | Function::Max(path) => Some(path),
            _ => None,
        });
        let ordering = source.order_by.iter().map(|order| order.path.clone()).chain(extremes);
        let is_sort_key = |label: &str| definition.order_by.iter().any(|order| order.path == label);
        let groups = source.group_by.iter().zip(definition.group_labels()).filter(|(_, label)| is_sort_key(label));
        let ordering = ordering.chain(groups.map(|(path, _)| path.clone()));
        let is_stored = |path: &String| !source.fields.contains_key(path);

        NumberForms {
            table: source.table.clone(),
            list: source.for_each.clone(),
            ordering: ordering.filter(is_stored).map(|path| (path, None)).collect(),
            partitioning: source.partition_paths().into_iter().filter(is_stored).collect(),
        }
    }

    /// Adds the warnings about a document and its first element.
    pub fn examine(&mut self, document: &[u8], warnings: &mut BTreeSet<String>) {
        let table = &self.table;
        let list = self.list.as_deref();
        let Ok(fields) = DocumentFields::parse(document, list) else { return };
        let Some(element) = fields.elements().unwrap_or_default().into_iter().next() else { return };

        for (path, first_length) in &mut self.ordering {
            let Some(Scalar::Text(text)) = fields.raw(path, &element).and_then(scalar_of) else { continue };
            let Some(fraction) = fraction_of(&text) else { continue };
            // Digits of one length, such as postal codes, sort like numbers.
            if !fraction.is_empty() || *first_length.get_or_insert(text.len()) != text.len() {
                warnings.insert(format!(
                    "the field {path} of {table} holds numbers as texts, so order_by, min and max put \"9.90\" after \
                     \"120.00\"; to compare numbers, use {}",
                    conversion(path, list)
                ));
            }
        }

        for path in &self.partitioning {
            let Some(text) = fields.raw(path, &element).and_then(scalar_of).and_then(text_of) else { continue };
            if fraction_of(&text).is_some_and(|digits| !digits.is_empty() && digits.bytes().all(|it| it == b'0')) {
                warnings.insert(format!(
                    "the field {path} of {table} writes whole numbers with a point, and a read of 42 does not find \
                     42.0; to drop the point, partition by {}",
                    conversion(path, list)
                ));
            }
        }
    }
}

/// The digits after the point of a text such as `-24.90`. `None` if the text is no such number.
fn fraction_of(text: &str) -> Option<&str> {
    let unsigned = text.strip_prefix('-').unwrap_or(text);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    (!whole.is_empty() && whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit())).then_some(fraction)
}

/// Describes the computed field that converts the value at a path.
fn conversion(path: &str, list: Option<&str>) -> String {
    let (variable, rest) = list.and_then(|list| path_inside(list, path)).map_or(("doc", path), |rest| ("item", rest));
    let selection = |name: &str| match name.chars().all(|sign| sign.is_ascii_alphabetic() || sign == '_') {
        true => format!(".{name}"),
        false => format!("['{name}']"),
    };
    let selections: String = rest.split_terminator('.').map(selection).collect();
    format!("a computed field: fields.NAME = \"decimal({variable}{selections})\"")
}

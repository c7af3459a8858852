//! Finds numbers whose form gives a view another order, other tags or other groups than its readers expect: `"9.90"`,
//! `17850.0`, and `"42"` beside `42`.

use std::collections::{BTreeMap, BTreeSet};

use super::aggregates::Measure;
use super::definition::{Definition, Function};
use super::document::{Scalar, scalar_of, without_piece};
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
    /// The paths in `group_by` and `count_distinct`, each with whether its first number was written as a text.
    grouping: BTreeMap<String, Option<bool>>,
    element_joins: Vec<String>,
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
        let counted = definition.measures().unwrap_or_default().into_iter().filter_map(|(_, measure)| match measure {
            Measure::CountDistinct(path) => Some(path),
            _ => None,
        });
        let grouping = source.group_by.iter().cloned().chain(counted);
        let is_stored = |path: &String| !source.fields.contains_key(path);

        NumberForms {
            table: source.table.clone(),
            list: source.for_each.clone(),
            ordering: ordering.filter(is_stored).map(|path| (path, None)).collect(),
            partitioning: source.partition_paths().into_iter().filter(is_stored).collect(),
            grouping: grouping.filter(is_stored).map(|path| (path, None)).collect(),
            element_joins: source.joins_beside_elements(),
        }
    }

    /// Warns of a field that has numbers in some documents and their texts in others.
    pub fn examine_types(&mut self, document: &[u8], warnings: &mut BTreeSet<String>) {
        if self.grouping.is_empty() {
            return;
        }
        let list = self.list.as_deref();
        let Ok(mut fields) = DocumentFields::parse(without_piece(document).1, list) else { return };
        fields.element_joins = &self.element_joins;
        let elements = fields.elements().unwrap_or_default();

        for (path, first_is_text) in &mut self.grouping {
            for scalar in elements.iter().filter_map(|element| scalar_of(fields.raw(path, element)?)) {
                let is_text = match scalar {
                    Scalar::Number(_) => false,
                    Scalar::Text(text) if fraction_of(&text).is_some() => true,
                    _ => continue,
                };
                if *first_is_text.get_or_insert(is_text) != is_text {
                    warnings.insert(format!(
                        "the field {path} of {} holds numbers and texts, and 42 and \"42\" are different values in \
                         group_by and count_distinct; to make them one, use {}",
                        self.table,
                        conversion("string", path, list)
                    ));
                }
            }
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
                    conversion("decimal", path, list)
                ));
            }
        }

        for path in &self.partitioning {
            let Some(text) = fields.raw(path, &element).and_then(scalar_of).and_then(text_of) else { continue };
            if fraction_of(&text).is_some_and(|digits| !digits.is_empty() && digits.bytes().all(|it| it == b'0')) {
                warnings.insert(format!(
                    "the field {path} of {table} writes whole numbers with a point, and a read of 42 does not find \
                     42.0; to drop the point, partition by {}",
                    conversion("decimal", path, list)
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
fn conversion(function: &str, path: &str, list: Option<&str>) -> String {
    let (variable, rest) = list.and_then(|list| path_inside(list, path)).map_or(("doc", path), |rest| ("item", rest));
    let selection = |name: &str| match name.chars().all(|sign| sign.is_ascii_alphabetic() || sign == '_') {
        true => format!(".{name}"),
        false => format!("['{name}']"),
    };
    let selections: String = rest.split_terminator('.').map(selection).collect();
    format!("a computed field: fields.NAME = \"{function}({variable}{selections})\"")
}

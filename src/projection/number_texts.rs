//! Finds numbers and dates that a view would sort as texts, such as `"9.90"` after `"120.00"`.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::document::UnorderedText;

use super::definition::Definition;
use super::document::{Scalar, scalar_of};
use super::elements::{DocumentFields, path_inside};
use super::source::{OrderBy, Source};

/// Examines the fields that order the documents of one source.
#[derive(Default)]
pub struct NumberTexts {
    table: String,
    list: Option<String>,
    /// The paths whose values sort rows, each with the length of its first text of digits.
    ordering: BTreeMap<String, Option<usize>>,
}

impl NumberTexts {
    /// Selects the fields of one of the definition's sources.
    pub fn new(definition: &Definition, source: &Source) -> NumberTexts {
        let is_sort_key = |name: &str| definition.order_by.iter().any(|order| order.path == name);
        let groups = source.group_by.iter().zip(definition.group_labels()).filter(|(_, label)| is_sort_key(label));

        let paths = source.order_by.iter().map(|order| &order.path).chain(groups.map(|(path, _)| path)).cloned();
        let stored = paths.filter(|path| !source.fields.contains_key(path));
        NumberTexts {
            table: source.table.clone(),
            list: source.for_each.clone(),
            ordering: stored.map(|path| (path, None)).collect(),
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
                    "the field {path} of {table} holds numbers as texts, so order_by puts \"9.90\" after \
                     \"120.00\"; to sort by the numbers, use {}",
                    conversion(path, list)
                ));
            }
        }
    }
}

/// Why a stored value does not sort as meant, if it is a text such as `"9.90"` or `"31-12-2018"`. A text of only digits
/// can be a code.
pub fn unsorted_text(source: &Source, order: &OrderBy, value: &Scalar<'_>) -> Option<String> {
    let Scalar::Text(text) = value else { return None };
    let path = &order.path;
    if order.is_extreme || source.fields.contains_key(path) {
        return None;
    }

    if fraction_of(text).is_none_or(str::is_empty) {
        return unordered_text(path, value);
    }
    let remedy = conversion(path, source.for_each.as_deref());
    Some(format!(
        "the field {path} holds an amount as a text, which order_by would sort by its characters; use {remedy}"
    ))
}

/// Why a value has no order, if it is a text such as `"31-12-2018"` or `"$1,275"`.
pub fn unordered_text(path: &str, value: &Scalar<'_>) -> Option<String> {
    let Scalar::Text(text) = value else { return None };
    UnorderedText::of(text.as_bytes()).map(|text| format!("the field {path} holds {}", text.description()))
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

//! Finds the keys under which a fetched row may be stored.
//!
//! Most rows have the plain key of the template. But a link gives a row [another key](Template::unique_key) if a value
//! contains a separator. That key depends on the types of the columns, which a fetch does not know. So the fetch reads
//! each possible key, and recognises its row by the values in it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use trivet_base::types::{FieldKind, Template};

use crate::document::{Document, scalar_of};
use crate::order::key_text;

/// Marks a field with a fixed value: the field `\0de` always has the value `de`.
const CONSTANT_MARK: char = '\0';
/// A fetch tries at most this many constants of its template as values of columns.
const CONSTANTS_MAX: usize = 4;
/// A fetch tries at most this many values both as text and as base64. It takes further ones for base64.
const BINARY_GUESSES_MAX: usize = 3;

/// The field that links from databases add to each row.
const LINK_FIELD: &str = "_from";

/// The template of a fetch.
pub(super) struct FetchKey {
    pub template: Template,
    /// The templates that the link of the fetched table may have. For `{sku}/de`, one is like `{sku}/{language}`.
    link_templates: Vec<Template>,
    /// The fixed text of the template. A value without any of these characters contains no separator.
    fixed_text: String,
}

/// A row that a fetch looks for.
#[derive(PartialEq, Eq)]
pub(super) struct WantedRow {
    plain_key: Bytes,
    /// `None` if no other values give the plain key.
    ambiguity: Option<Box<Ambiguity>>,
}

#[derive(Default, PartialEq, Eq)]
struct Ambiguity {
    /// The values from which the key was built.
    values: Vec<String>,
    /// The keys that a link may have given the row.
    link_keys: BTreeSet<Bytes>,
    /// The other rows that a link would store under one of the row's keys, each as that key and its values.
    other_rows: BTreeSet<(Bytes, Vec<String>)>,
}

impl FetchKey {
    /// `text` is the text of `template`.
    pub fn new(template: Template, text: &str) -> FetchKey {
        let mut parts: Vec<String> = text.split('/').map(str::to_owned).collect();
        let is_constant = |part: &str| !part.is_empty() && !part.contains(['{', '}']);
        let constants: Vec<usize> = (0..parts.len()).filter(|&index| is_constant(&parts[index])).collect();

        // Turn the constants into fields from right to left. In `shop/{sku}/de`, `shop` is probably no column.
        let mut link_templates = vec![template.clone()];
        for &index in constants.iter().rev().take(CONSTANTS_MAX) {
            parts[index] = format!("{{{CONSTANT_MARK}{}}}", parts[index]);
            link_templates.extend(Template::parse(&parts.join("/")).ok());
        }

        let marked = template.key(|_| Ok(CONSTANT_MARK.to_string().into())).expect("no value is empty");
        let fixed_text = String::from_utf8_lossy(&marked).replace(CONSTANT_MARK, "");
        FetchKey { template, link_templates, fixed_text }
    }

    /// The row with these values of the template's fields. `None` if a field has no value.
    pub fn row<'t>(&self, text_at: impl Fn(&str) -> Option<Cow<'t, str>>) -> Option<WantedRow> {
        let plain_key = self.template.key(|path| text_at(path).ok_or_else(String::new)).ok()?;

        let may_have_separator = |path: &str| {
            !self.fixed_text.is_empty()
                && text_at(path).is_some_and(|text| text.contains(|letter| self.fixed_text.contains(letter)))
        };
        if self.template.is_reversible() && !self.template.fields().any(may_have_separator) {
            return Some(WantedRow { plain_key, ambiguity: None });
        }

        let value_of = |field: &str| match field.strip_prefix(CONSTANT_MARK) {
            Some(constant) => constant.to_owned(),
            None => text_at(field).unwrap_or_default().into_owned(),
        };
        let values = once_per_field(&self.template, self.template.fields().map(value_of));
        let mut ambiguity = Ambiguity { values, ..Ambiguity::default() };
        for template in &self.link_templates {
            let values: Vec<String> = template.fields().map(value_of).collect();
            for key in link_keys(template, &values).chain([plain_key.clone()]) {
                let split = std::str::from_utf8(&key).ok().and_then(|key| template.values(key));
                if let Some(others) = split.filter(|split| *split != values) {
                    let others = once_per_field(template, others.into_iter().map(str::to_owned));
                    ambiguity.other_rows.insert((key.clone(), others));
                }
                if key != plain_key {
                    ambiguity.link_keys.insert(key);
                }
            }
        }
        Some(WantedRow { plain_key, ambiguity: (!ambiguity.link_keys.is_empty()).then(|| Box::new(ambiguity)) })
    }
}

impl WantedRow {
    /// The key that the template gives.
    pub fn plain_key(&self) -> &Bytes {
        &self.plain_key
    }

    /// All keys that the row may have.
    pub fn keys(&self) -> impl Iterator<Item = &Bytes> {
        std::iter::once(&self.plain_key).chain(self.ambiguity.iter().flat_map(|ambiguity| &ambiguity.link_keys))
    }

    /// Whether the document under one of the [keys](Self::keys) is this row.
    pub fn is(&self, key: &[u8], document: &Document<'_>) -> bool {
        let Some(ambiguity) = &self.ambiguity else { return true };
        let texts: Vec<Cow<'_, str>> = document.entries().filter_map(|(_, raw)| key_text(scalar_of(raw)?)).collect();
        let has_all = |values: &[String]| {
            values.iter().all(|value| {
                texts.iter().filter(|text| *text == value).count() >= values.iter().filter(|it| *it == value).count()
            })
        };

        // An application may store any row under its plain key, so the values prove that it is the wanted one.
        if key == self.plain_key && document.field(LINK_FIELD).is_none() && has_all(&ambiguity.values) {
            return true;
        }
        let is_other_row = ambiguity.other_rows.iter().any(|(shared, values)| shared == key && has_all(values));

        // A link stores the columns of the key in each row, but an application need not.
        !is_other_row && (key == self.plain_key || has_all(&ambiguity.values))
    }
}

/// The values of a template's fields. A field that occurs twice is one column, so it gets one value.
fn once_per_field(template: &Template, values: impl Iterator<Item = String>) -> Vec<String> {
    template.fields().zip(values).collect::<BTreeMap<_, _>>().into_values().collect()
}

/// The keys that a link with this template gives these values, for each type that their columns may have.
fn link_keys(template: &Template, values: &[String]) -> impl Iterator<Item = Bytes> {
    let unclear: Vec<usize> = (0..values.len()).filter(|&index| may_be_base64_with_slash(&values[index])).collect();
    let guesses = 1_usize << unclear.len().min(BINARY_GUESSES_MAX);
    (0..guesses).filter_map(move |text_bits| {
        let mut typed: Vec<_> = values.iter().map(|value| (value.as_str(), FieldKind::Text)).collect();
        for (bit, &index) in unclear.iter().enumerate() {
            if bit >= BINARY_GUESSES_MAX || text_bits >> bit & 1 == 0 {
                typed[index].1 = FieldKind::Binary;
            }
        }
        template.unique_key(&typed).ok()
    })
}

fn may_be_base64_with_slash(text: &str) -> bool {
    let is_digit = |byte: u8| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte);
    text.len().is_multiple_of(4) && text.contains('/') && text.bytes().all(is_digit)
}

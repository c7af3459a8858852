//! A row of a file as named values. Each value knows its line and its column, for errors.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::{Deserializer, Error as _, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::expression::Expression;
use super::mapping::FieldOrigin;
use crate::common::text;

/// Maximum length of a value in a message, in characters.
const VALUE_WIDTH: usize = 60;
/// Maximum length of a list of names in a message, in characters.
const NAMES_WIDTH: usize = 200;
/// How databases, data frames and spreadsheets write a missing value into a CSV file.
const MISSING_CELLS: [&str; 7] = ["", "NULL", "null", "\\N", "NaN", "N/A", "#N/A"];
/// Maximum number of objects around a list that an error suggests for `--list`.
const LIST_DEPTH_MAX: usize = 4;

/// The number of a line in either file. The lines of `--items` sort after all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Line(pub u64);

impl Line {
    const IN_ITEMS: u64 = 1 << 63;

    /// A line in the file of `--items`.
    pub fn of_items(number: u64) -> Line {
        Line(number | Line::IN_ITEMS)
    }

    /// Whether it lies in the file of `--items`.
    pub fn is_of_items(self) -> bool {
        self.0 >= Line::IN_ITEMS
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.0 & !Line::IN_ITEMS, if self.is_of_items() { " of --items" } else { "" })
    }
}

/// A CSV line, a JSON document, or an item in a document.
pub struct FileRecord<'a> {
    /// The line on which the row starts.
    pub line: Line,
    /// The values as JSON, by name.
    pub fields: BTreeMap<String, &'a str>,
    /// The results of expressions as JSON, each with the number of its expression.
    pub computed: Vec<(usize, String)>,
}

/// The value for a field of an order or item.
#[derive(Clone, Copy)]
pub struct Value<'a> {
    /// The value as JSON.
    pub json: &'a str,
    /// The line of its row.
    pub line: Line,
    /// The field that it is for.
    pub field: &'a str,
    /// The column that it is from; `None` for a default or the result of an expression.
    pub column: Option<&'a str>,
    /// The expression that it is from.
    pub expression: Option<&'a Expression>,
}

impl<'a> FileRecord<'a> {
    /// Parses a JSON object.
    pub fn parse(json: &'a [u8], line: Line) -> Result<FileRecord<'a>, String> {
        let record = FileRecord { line, fields: BTreeMap::new(), computed: Vec::new() };
        let parsed = serde_json::Deserializer::from_slice(json).deserialize_map(record);
        parsed.map_err(|_| format!("line {line}: write each order and item as a JSON object that has no field twice"))
    }

    /// The value in the column of a field or the result of its expression, even if it is empty.
    pub fn value(&'a self, field: &'a str, origin: &'a FieldOrigin) -> Option<Value<'a>> {
        let Some(expression) = &origin.expression else { return self.cell(field, origin.column.as_deref()?) };
        let (_, json) = self.computed.iter().find(|(number, _)| *number == expression.number)?;
        Some(Value { json, line: self.line, field, column: None, expression: Some(expression) })
    }

    /// The value in a column, even if it is empty.
    pub fn cell(&self, field: &'a str, column: &'a str) -> Option<Value<'a>> {
        Some(Value { json: self.find(column)?, line: self.line, field, column: Some(column), expression: None })
    }

    /// Looks up a name, or a path such as `customer.id`. As in expressions, the path may begin with `doc`.
    fn find(&self, path: &str) -> Option<&'a str> {
        self.fields.get(path).copied().or_else(|| {
            let (name, rest) = path.split_once('.')?;
            match self.fields.get(name) {
                Some(json) => FileRecord::parse(json.as_bytes(), self.line).ok()?.find(rest),
                None => self.find(path.strip_prefix("doc.").filter(|rest| !rest.starts_with("doc."))?),
            }
        })
    }

    /// The path of the largest list of objects in the record.
    pub fn largest_list(&self) -> Option<String> {
        self.largest_list_within(LIST_DEPTH_MAX).map(|(_, path)| path)
    }

    fn largest_list_within(&self, depth: usize) -> Option<(usize, String)> {
        let lists = self.fields.iter().filter_map(|(name, json)| match json.strip_prefix('[') {
            Some(elements) => elements.trim_start().starts_with('{').then(|| (json.len(), name.clone())),
            None => {
                let inner = FileRecord::parse(json.as_bytes(), self.line).ok()?;
                let (bytes, path) = inner.largest_list_within(depth.checked_sub(1)?)?;
                Some((bytes, format!("{name}.{path}")))
            }
        });
        lists.max()
    }

    /// The error for a required field without a value.
    pub fn lacks(&self, field: &str, origin: &FieldOrigin) -> String {
        let default = match field {
            "order_id" | "business_key" | "items.order_id" => String::new(),
            "items" => {
                ", or --map product_id=COLUMN for a line for each item, or --items FILE, or --default 'items=[]'"
                    .to_owned()
            }
            _ => format!(", or give --default {field}=VALUE"),
        };
        if let Some(value) = self.value(field, origin) {
            return format!("{} is empty: fill it in{default}", value.place());
        }

        let names = self.fields.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
        let names = text::show_within(names.as_bytes(), Some(NAMES_WIDTH));
        let column = origin.column.as_deref().or(Some(field));
        let place = Value { json: "", line: self.line, field, column, expression: None }.place();
        format!("{place} is missing among [{names}]: give --map {field}=COLUMN{default}")
    }
}

impl<'a> Visitor<'a> for FileRecord<'a> {
    type Value = FileRecord<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'a>>(mut self, mut entries: A) -> Result<FileRecord<'a>, A::Error> {
        while let Some((name, value)) = entries.next_entry::<String, &RawValue>()? {
            if self.fields.insert(name, value.get()).is_some() {
                return Err(A::Error::custom("a field occurs twice"));
            }
        }
        Ok(self)
    }
}

impl<'a> Value<'a> {
    /// A text without its quotes, or the digits of a number; `None` for other types.
    pub fn text(&self) -> Option<Cow<'a, str>> {
        match self.json.as_bytes().first()? {
            b'"' if !self.json.contains('\\') => Some(self.json.trim_matches('"').into()),
            b'"' => serde_json::from_str(self.json).ok().map(Cow::Owned),
            b'-' | b'0'..=b'9' => Some(self.json.into()),
            _ => None,
        }
    }

    /// The elements of a list. Any other value is its only element.
    pub fn elements(self) -> Vec<Value<'a>> {
        match serde_json::from_str::<Vec<&'a RawValue>>(self.json) {
            Ok(list) => list.into_iter().map(|element| Value { json: element.get(), ..self }).collect(),
            Err(_) => vec![self],
        }
    }

    /// Whether the JSON is a string.
    pub fn is_text(&self) -> bool {
        self.json.starts_with('"')
    }

    /// Whether the value is that of `--default`.
    pub fn is_default(&self) -> bool {
        self.column.is_none() && self.expression.is_none()
    }

    /// Whether the file means "no value".
    pub fn is_empty(&self, is_cell: bool) -> bool {
        matches!(self.json, "null" | "\"\"")
            || (is_cell && self.text().is_some_and(|text| MISSING_CELLS.contains(&without_formula(text.trim()))))
    }

    /// Converts the text, or that within `="…"`. The error of `convert` continues a sentence that begins with the value.
    pub fn read<T>(&self, convert: impl FnOnce(&str) -> Result<T, String>) -> Result<T, String> {
        let text = self.text().ok_or_else(|| {
            format!(
                "{} is neither a text nor a number: choose one with --map, also by a path such as a.b",
                self.place()
            )
        })?;
        convert(without_formula(&text)).map_err(|why| self.error(&why))
    }

    /// A message with the line, the field and the value.
    pub fn error(&self, why: &str) -> String {
        format!("{}: {} {why}", self.place(), self.shown())
    }

    /// The value for a message.
    pub fn shown(&self) -> String {
        format!("'{}'", text::show_within(self.text().unwrap_or(self.json.into()).as_bytes(), Some(VALUE_WIDTH)))
    }

    /// The line and the field, for a message.
    pub fn place(&self) -> String {
        match self.column.unwrap_or(if self.is_default() { "--default" } else { "expression" }) {
            column if column == self.field => format!("line {}: {column}", self.line),
            column => format!("line {}: {} ({column})", self.line, self.field),
        }
    }
}

/// Exports write `="007"`, so that a spreadsheet keeps the text as it is.
pub fn without_formula(text: &str) -> &str {
    text.strip_prefix("=\"")
        .and_then(|rest| rest.strip_suffix('"'))
        .filter(|inner| !inner.contains('"'))
        .unwrap_or(text)
}

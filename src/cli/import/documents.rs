//! Turns the JSON documents that `splitter` finds into rows.
//!
//! A document on one line is stored unchanged. A document that spans several lines is stored without the whitespace
//! between its tokens. In both cases numbers keep their digits, also in keys.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::value::RawValue;

use super::decode::DecodedText;
use super::records::{LineCounter, RECORD_BYTES_MAX};
use super::rows::{LINE_FIELD, Row, Shape};
use super::splitter::JsonSplitter;
use crate::common::{text, time};

/// Maximum length of a list of field names in a message, in characters.
const NAMES_WIDTH: usize = 200;

/// The documents of a text.
pub struct Documents {
    splitter: JsonSplitter,
    /// The table that lines of changes have named.
    table: Option<String>,
}

type Fields<'a> = BTreeMap<String, &'a RawValue>;

impl Documents {
    /// Reads the documents of a text. `lines` contains the line number of the text's next byte.
    pub fn new(text: DecodedText, lines: LineCounter, shape: &Shape) -> Documents {
        let splitter = JsonSplitter::new(text, lines, RECORD_BYTES_MAX);
        Documents { splitter: splitter.unwrapping(shape.wrapper).within(shape.list.clone()), table: None }
    }

    /// Whether the documents so far are changes of a table.
    pub fn are_changes(&self) -> bool {
        self.table.is_some()
    }

    /// The next row; `None` at the end. Errors start with their line number. The boolean says whether more rows may
    /// follow.
    pub fn next(&mut self, shape: &Shape) -> Option<(Result<Row, String>, bool)> {
        Some(match self.splitter.next_document().transpose()? {
            Ok(found) => (row(found.json, shape, found.line, &mut self.table), found.is_whole),
            Err(error) => (Err(error), false),
        })
    }
}

fn row(document: &[u8], shape: &Shape, line: u64, table: &mut Option<String>) -> Result<Row, String> {
    let json = std::str::from_utf8(document).map_err(|_| format!("line {line}: not UTF-8"))?.trim_ascii_end();
    let fields: Fields<'_> = serde_json::from_str(json).map_err(|error| {
        format!(
            "line {}: expected one JSON object: {}",
            line + error.line().max(1) as u64 - 1,
            describe_error(json, &error)
        )
    })?;

    let row = match &shape.key {
        None => exported(&fields, line, table),
        Some(template) => template.key(|name| key_field(&fields, name, line)).map(|key| {
            let value = if json.contains(['\n', '\r']) { text::compact_json(json) } else { json.to_owned() };
            Row { line, key, value: value.into(), expires_ms: None }
        }),
    };
    row.map_err(|error| format!("line {line}: {error}"))
}

/// Returns a field of the document as text, for use in the key. A number keeps its digits.
fn key_field<'a>(fields: &Fields<'a>, name: &str, line: u64) -> Result<Cow<'a, str>, String> {
    let Some(value) = fields.get(name) else {
        if name == LINE_FIELD {
            return Ok(line.to_string().into());
        }

        let mut names = fields.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
        if names.is_empty() {
            names.push_str("no fields");
        }
        let names = text::show_within(names.as_bytes(), Some(NAMES_WIDTH));
        return Err(format!("the field '{name}' of the key is missing; the document has {names}"));
    };

    match value.get().as_bytes().first() {
        Some(b'"') => {
            serde_json::from_str(value.get()).map(Cow::Owned).map_err(|error| describe_error(value.get(), &error))
        }
        Some(b'-' | b'0'..=b'9' | b't' | b'f') => Ok(Cow::Borrowed(value.get())),
        _ => Err(format!("the field '{name}' of the key is neither text nor a number")),
    }
}

/// Describes a JSON error without quoting the document, which may contain secrets.
fn describe_error(json: &str, error: &serde_json::Error) -> String {
    let what = match error.classify() {
        serde_json::error::Category::Eof => "it ends early",
        serde_json::error::Category::Data => "found another type of value",
        serde_json::error::Category::Syntax | serde_json::error::Category::Io => {
            let line = json.lines().nth(error.line().saturating_sub(1)).unwrap_or_default();
            let around = line.as_bytes().iter().skip(error.column().saturating_sub(3)).take(10);
            let around: String = around.map(|&byte| char::from(byte)).collect();
            if ["NaN", "Infinity"].iter().any(|word| around.contains(word)) {
                "JSON has no NaN and no Infinity, write null instead;"
            } else {
                "the syntax is wrong"
            }
        }
    };
    format!("{what} at column {}", error.column())
}

/// Reads the key, value and expiry time from a line of `trivet export`, or from a change as links and
/// `mirror rejoin` write it.
fn exported(fields: &Fields<'_>, line: u64, table: &mut Option<String>) -> Result<Row, String> {
    let quoted = |name: &str| fields.get(name).and_then(|value| serde_json::from_str::<String>(value.get()).ok());
    let is_change = ["type", "table", "version", "expires_ms"].iter().all(|name| fields.contains_key(*name));
    let bytes = |name: &str| match (quoted(name), quoted(&format!("{name}_hex"))) {
        (Some(text), None) => Ok(Bytes::from(text)),
        (None, Some(digits)) => text::unhex(&digits),
        _ if is_change => Err("this change is no put of text: use `trivet del` or `trivet put` for it".to_owned()),
        _ => Err(format!(
            "expected a line of `trivet export` with '{name}' or '{name}_hex'; for other documents, define the \
             keys with --key"
        )),
    };

    let mut expires_ms = quoted("expires").map(|time| time::parse_time_ms(&time)).transpose()?;
    if is_change {
        expires_ms = expires_ms.or_else(|| fields.get("expires_ms")?.get().parse().ok());
        let named = quoted("table").unwrap_or_default();
        let first = table.get_or_insert_with(|| named.clone());
        if *first != named {
            return Err(format!(
                "the file has changes of several tables, such as {first:?} and {named:?}; select the lines of one table"
            ));
        }
    }
    Ok(Row { line, key: bytes("key")?, value: bytes("value")?, expires_ms })
}

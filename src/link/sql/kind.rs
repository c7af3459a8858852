//! Converts the fields of documents to the values of columns: the inverse of what sources do.
//!
//! The database checks ranges and lengths. A kind only has to spell a value, and to recognise it when it is read back.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;
use trivet_base::types::hex_bytes;

use super::numbers::{Rounding, parse_number, same_json, same_mysql_json, same_number};
use super::session::Value;

/// PostgreSQL's limit for arrays.
const DIMENSIONS_MAX: usize = 6;
const NOT_FINITE: [&str; 3] = ["NaN", "Infinity", "-Infinity"];

/// A group of column types that are converted alike.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ColumnKind {
    /// Integers, including MySQL's booleans, bits and years.
    Integer,
    /// Exact numbers, which are compared by value and keep all digits.
    Decimal,
    /// Floating-point numbers of 32 bits.
    Float,
    /// Floating-point numbers of 64 bits.
    Double,
    /// PostgreSQL's booleans, which it prints as `t` and `f`.
    Boolean,
    /// Texts, and all types that must be spelled as the database prints them.
    Text,
    /// Texts that are padded with spaces.
    Padded,
    /// UUIDs, which are sent in lower case.
    Uuid,
    /// Binary values, which documents have in base64.
    Bytes,
    /// JSON, which is compared by meaning and not by its text.
    Json,
    /// Dates and times without a zone.
    Local,
    /// Instants. The session's zone is UTC.
    Instant,
    /// PostgreSQL's arrays, with the kind of their elements.
    Array(Box<ColumnKind>),
}

impl ColumnKind {
    /// Converts the JSON of a field. The error says what the column needs.
    pub fn encode(&self, json: &str) -> Result<Value, &'static str> {
        match self {
            _ if json == "null" => Ok(Value::Null),
            ColumnKind::Json => Ok(Value::Text(json.to_owned())),
            // Sources write some arrays as the server's text.
            ColumnKind::Array(element) if !json.starts_with('"') => {
                element.array(json, DIMENSIONS_MAX).map(Value::Text)
            }
            _ if json.starts_with('"') => {
                self.parse(&serde_json::from_str::<String>(json).map_err(|_| "valid Unicode")?)
            }
            ColumnKind::Bytes => Err("a text in base64"),
            _ => self.parse(json),
        }
    }

    /// Converts the text of a field, or a part of a key.
    pub fn parse(&self, text: &str) -> Result<Value, &'static str> {
        Ok(Value::Text(match (self, text) {
            (ColumnKind::Integer, "true" | "false") => return Ok(Value::Integer((text == "true").into())),
            (ColumnKind::Integer, _) => {
                let number = text.parse().ok().or_else(|| parse_number(text)?.integer());
                return number.map(Value::Integer).ok_or("an integer");
            }
            (ColumnKind::Bytes, _) => return STANDARD.decode(text).map(Value::Bytes).map_err(|_| "a text in base64"),
            (ColumnKind::Decimal | ColumnKind::Float | ColumnKind::Double, _) if NOT_FINITE.contains(&text) => {
                text.to_owned()
            }
            (ColumnKind::Decimal, _) => parse_number(text).map(|_| text.to_owned()).ok_or("a number")?,
            (ColumnKind::Float | ColumnKind::Double, _) => {
                let fits = |number: &f64| number.is_finite() && (*number != 0.0 || same_number(text, "0"));
                format!("{:e}", self.float(text).filter(fits).ok_or("a number in its range")?)
            }
            (ColumnKind::Boolean, "true" | "1") => "t".to_owned(),
            (ColumnKind::Boolean, "false" | "0") => "f".to_owned(),
            (ColumnKind::Boolean, _) => return Err("true or false"),
            (ColumnKind::Uuid, _) => text.to_ascii_lowercase(),
            (ColumnKind::Local, _) if text.ends_with('Z') => return Err("a time without a zone"),
            (ColumnKind::Local, _) => plain_time(text),
            (ColumnKind::Instant, _) => match chrono::DateTime::parse_from_rfc3339(text) {
                _ if text.contains('Z') || text.starts_with("0000-00") || text.ends_with("infinity") => {
                    plain_time(&text.replacen('Z', "", 1))
                }
                Ok(instant) => plain_time(&instant.naive_utc().to_string()),
                Err(_) => return Err("a time with a zone, such as 2030-01-31T12:00:00Z"),
            },
            (ColumnKind::Text | ColumnKind::Padded | ColumnKind::Json | ColumnKind::Array(_), _) => text.to_owned(),
        }))
    }

    /// The value of a stored column of the primary key.
    pub fn stored(&self, cell: &[u8]) -> Value {
        let text = || String::from_utf8_lossy(cell).into_owned();
        match self {
            ColumnKind::Bytes => Value::Bytes(cell.to_vec()),
            ColumnKind::Integer => text().parse().map_or(Value::Null, Value::Integer),
            ColumnKind::Local | ColumnKind::Instant => Value::Text(stored_time(&text())),
            _ => Value::Text(text()),
        }
    }

    /// The only spelling that a value may have in a key. A time has at least this many decimals.
    pub fn in_key<'a>(&self, value: &'a Value, decimals: usize) -> Cow<'a, str> {
        match (self, value) {
            (_, Value::Null) => "".into(),
            (_, Value::Integer(number)) => number.to_string().into(),
            (_, Value::Bytes(bytes)) => STANDARD.encode(bytes).into(),
            (ColumnKind::Boolean, Value::Text(text)) => (text == "t").to_string().into(),
            (ColumnKind::Local, Value::Text(text)) => time_in_key(text, decimals, "").into(),
            (ColumnKind::Instant, Value::Text(text)) => time_in_key(text, decimals, "Z").into(),
            (_, Value::Text(text)) => text.into(),
        }
    }

    /// Whether a stored column has this value.
    pub fn holds(&self, cell: Option<&[u8]>, value: &Value, rounding: Rounding) -> bool {
        let same = |stored: &str, sent: &str| match rounding {
            _ if self.same(stored, sent) => true,
            Rounding::Decimals(decimals) => {
                self.float(stored).is_some_and(|stored| self.same(&format!("{stored:.decimals$}"), sent))
            }
            Rounding::MysqlJson => same_mysql_json(stored, sent),
            Rounding::None => false,
        };

        match (cell, value) {
            (None, _) => *value == Value::Null,
            (Some(cell), Value::Text(text)) => std::str::from_utf8(cell).is_ok_and(|stored| same(stored, text)),
            (Some(cell), _) => self.stored(cell) == *value,
        }
    }

    /// Whether two texts are the same value.
    pub fn same(&self, stored: &str, sent: &str) -> bool {
        match self {
            _ if stored == sent => true,
            ColumnKind::Decimal => same_number(stored, sent),
            ColumnKind::Float | ColumnKind::Double => {
                self.float(stored).is_some_and(|stored| Some(stored) == self.float(sent))
            }
            ColumnKind::Padded => stored.trim_end_matches(' ') == sent.trim_end_matches(' '),
            ColumnKind::Json => same_json(stored, sent),
            ColumnKind::Local | ColumnKind::Instant => stored_time(stored) == sent,
            ColumnKind::Array(element) => {
                let (outline, stored) = split_array(stored);
                let (sent_outline, sent) = split_array(sent);
                outline == sent_outline && stored.iter().zip(&sent).all(|(stored, sent)| element.same(stored, sent))
            }
            ColumnKind::Integer | ColumnKind::Boolean | ColumnKind::Text | ColumnKind::Uuid | ColumnKind::Bytes => {
                false
            }
        }
    }

    fn float(&self, text: &str) -> Option<f64> {
        if *self == ColumnKind::Float { text.parse::<f32>().ok().map(f64::from) } else { text.parse().ok() }
    }

    /// The literal of an array with elements of this kind.
    fn array(&self, json: &str, dimensions: usize) -> Result<String, &'static str> {
        let items: Vec<&RawValue> = serde_json::from_str(json).map_err(|_| "an array")?;
        let literal = |item: &RawValue| {
            if item.get().starts_with('[') && *self != ColumnKind::Json {
                return if dimensions > 1 { self.array(item.get(), dimensions - 1) } else { Err("fewer dimensions") };
            }
            Ok(match self.encode(item.get())? {
                Value::Null => "NULL".to_owned(),
                Value::Integer(number) => number.to_string(),
                Value::Text(text) => format!("\"{}\"", text.replace('\\', r"\\").replace('"', "\\\"")),
                Value::Bytes(bytes) => format!(r#""\\x{}""#, hex_bytes::encode(&bytes)),
            })
        };
        Ok(format!("{{{}}}", items.into_iter().map(literal).collect::<Result<Vec<_>, _>>()?.join(",")))
    }
}

/// A time with a space after its date, and without zeros at the end of its fraction.
fn plain_time(text: &str) -> String {
    let text = if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { text };
    text.replacen('T', " ", 1)
}

/// A plain time as sources spell it. An infinity and a date with a zero month or day have neither `T` nor a zone.
fn time_in_key(text: &str, decimals: usize, zone: &str) -> String {
    let (text, era) = text.strip_suffix(" BC").map_or((text, ""), |text| (text, " BC"));
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let padded = format!("{whole}.{fraction:0<decimals$}");
    let padded = padded.trim_end_matches('.');

    match padded.split_once(' ') {
        Some((date, time)) if !date.contains("-00") => format!("{date}T{time}{zone}{era}"),
        _ => format!("{padded}{era}"),
    }
}

fn stored_time(text: &str) -> String {
    plain_time(&text.replacen("+00", "", 1))
}

/// Splits the literal of an array into an outline, which has `?` for each element except NULL, and these elements.
fn split_array(literal: &str) -> (String, Vec<String>) {
    let mut outline = String::new();
    let mut elements = Vec::new();
    let mut chars = literal.chars().peekable();
    while let Some(first) = chars.next() {
        let mut text = String::new();
        if first == '"' {
            while let Some(next) = chars.next().filter(|next| *next != '"') {
                text.extend(if next == '\\' { chars.next() } else { Some(next) });
            }
        } else {
            let is_punctuation = "{,}".contains(first);
            text.push(first);
            text.extend(std::iter::from_fn(|| chars.next_if(|next| !is_punctuation && !",}".contains(*next))));
            // Only an unquoted NULL is the null value. A quoted one is ordinary text.
            if is_punctuation || text == "NULL" {
                outline += &text;
                continue;
            }
        }

        outline.push('?');
        elements.push(text);
    }
    (outline, elements)
}

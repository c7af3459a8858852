//! Converts the text of a value to JSON, and the JSON of a key back to text.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::IgnoredAny;
use trivet_base::types::{FEED_BYTES_MAX, hex_bytes};

use crate::source::{write_base64, write_text};

/// A longer text is not converted, because no table takes its row.
const TEXT_BYTES_MAX: usize = 2 * FEED_BYTES_MAX;
/// The server's limit for the dimensions of an array.
const DIMENSIONS_MAX: usize = 6;

/// How the values of a type become JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// `true` or `false`.
    Bool,
    /// A number with all its digits. NaN and infinity become text.
    Number,
    /// A number with this many decimals. The server prints the digits like dollars and cents.
    Money(u8),
    /// A string with the text that the server prints.
    Text,
    /// A string with the bytes in base64.
    Bytes,
    /// The value itself, without white space.
    Json,
    /// RFC 3339, with `Z` for an instant.
    Timestamp,
    /// Nested lists, without their bounds.
    Array(Box<Kind>),
}

/// Appends the JSON of a value, or says why it has none. A value that does not fit its kind becomes a text, and U+FFFD
/// replaces bytes that are not UTF-8.
pub fn write(kind: &Kind, value: Option<&[u8]>, out: &mut Vec<u8>) -> Result<(), String> {
    let Some(bytes) = value else {
        out.extend_from_slice(b"null");
        return Ok(());
    };
    if bytes.len() > TEXT_BYTES_MAX {
        return Err("the value is too large: shorten it, or add the column to `to.exclude`".into());
    }

    let text = String::from_utf8_lossy(bytes);
    let start = out.len();
    if kind.write(&text, out).is_none() {
        out.truncate(start);
        write_text(&text, out);
    }
    Ok(())
}

impl Kind {
    fn write(&self, text: &str, out: &mut Vec<u8>) -> Option<()> {
        match (self, text) {
            (Kind::Bool, "t") => out.extend_from_slice(b"true"),
            (Kind::Bool, "f") => out.extend_from_slice(b"false"),
            (Kind::Text, _) | (Kind::Number, "NaN" | "Infinity" | "-Infinity") => write_text(text, out),
            (Kind::Number, _) if is_json(text) => out.extend_from_slice(text.as_bytes()),
            (Kind::Json, _) if is_json(text) => write_compact(text, out),
            (Kind::Bool | Kind::Number | Kind::Json, _) => return None,
            (Kind::Money(scale), _) => out.extend_from_slice(with_scale(text, *scale)?.as_bytes()),
            (Kind::Bytes, _) => {
                let digit = |byte: &u8| char::from(*byte).to_digit(16).map(|digit| digit as u8);
                let byte = |pair: &[u8]| Some(digit(pair.first()?)? << 4 | digit(pair.get(1)?)?);
                let pairs = text.strip_prefix("\\x")?.as_bytes().chunks(2);
                write_base64(&pairs.map(byte).collect::<Option<Vec<u8>>>()?, out);
            }
            (Kind::Timestamp, _) => write_text(&text.replacen(' ', "T", 1).replacen("+00", "Z", 1), out),
            (Kind::Array(element), _) => {
                let list = if text.starts_with('[') { text.split_once('=')?.1 } else { text };
                return element.write_list(list, DIMENSIONS_MAX, out)?.is_empty().then_some(());
            }
        }
        Some(())
    }

    /// Converts the list of such elements at the start of `text`, and returns the rest.
    fn write_list<'a>(&self, text: &'a str, dimensions: usize, out: &mut Vec<u8>) -> Option<&'a str> {
        let mut rest = text.strip_prefix('{')?;
        let inner = dimensions.checked_sub(1)?;
        let start = out.len();

        out.push(b'[');
        while !rest.starts_with('}') {
            if out.len() > start + 1 {
                rest = rest.strip_prefix(',')?;
                out.push(b',');
            }
            rest =
                if rest.starts_with('{') { self.write_list(rest, inner, out)? } else { self.write_element(rest, out)? };
        }
        out.push(b']');
        rest.strip_prefix('}')
    }

    fn write_element<'a>(&self, text: &'a str, out: &mut Vec<u8>) -> Option<&'a str> {
        let Some(mut chars) = text.strip_prefix('"').map(str::chars) else {
            let (element, rest) = text.split_at(text.find([',', '}'])?);
            match element {
                "NULL" => out.extend_from_slice(b"null"),
                _ => self.write(element, out)?,
            }
            return Some(rest);
        };

        let mut element = String::new();
        loop {
            match chars.next()? {
                '"' => return self.write(&element, out).map(|()| chars.as_str()),
                '\\' => element.push(chars.next()?),
                other => element.push(other),
            }
        }
    }

    /// The text from which the server reads the value with this JSON. `None` if no key has that JSON.
    pub fn input(&self, json: &str) -> Option<String> {
        match (self, serde_json::from_str::<String>(json).ok()) {
            (Kind::Bool | Kind::Number, None) => Some(json.to_owned()),
            (Kind::Money(_), None) => with_scale(json, 2),
            (Kind::Number | Kind::Text | Kind::Timestamp, text) => text,
            (Kind::Bytes, text) => Some(format!("\\x{}", hex_bytes::encode(&STANDARD.decode(text?).ok()?))),
            _ => None,
        }
    }
}

fn is_json(text: &str) -> bool {
    serde_json::from_str::<IgnoredAny>(text).is_ok()
}

fn write_compact(json: &str, out: &mut Vec<u8>) {
    let mut in_string = false;
    let mut is_escaped = false;
    for byte in json.bytes() {
        if in_string || !byte.is_ascii_whitespace() {
            out.push(byte);
        }
        in_string ^= byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
    }
}

/// The sign and the digits of an amount, with the point before the last `scale` digits.
fn with_scale(amount: &str, scale: u8) -> Option<String> {
    let units: u64 = amount.replace(['-', '$', ',', '.'], "").parse().ok()?;
    let sign = if amount.starts_with('-') { "-" } else { "" };
    let scale = usize::from(scale);
    let mut text = format!("{sign}{units:0width$}", width = scale + 1);
    if scale > 0 {
        text.insert(text.len() - scale, '.');
    }
    Some(text)
}

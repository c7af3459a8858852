//! Converts texts between the encoding of a database and UTF-8, with the server's own table of characters.
//!
//! The server fails a whole query, or the log, at one character that Unicode lacks. Here, it costs only that character.

use std::borrow::Cow;
use std::collections::HashMap;

use serde::Deserialize;
use trivet_base::types::hex_bytes;

/// Replaces a character that Unicode lacks. It is not UTF-8, so it becomes U+FFFD in a value, and makes a key invalid.
const NOT_IN_UNICODE: &[u8] = b"\xff";
/// Replaces a character that the database lacks. It has no meaning in SQL, JSON or arrays.
const NOT_IN_DATABASE: &[u8] = b"\x7f";
/// A character of EUC_JIS_2004 can be a letter and a combining mark in Unicode.
const UTF8_BYTES_MAX: usize = 6;

/// An entry of the result of `charset.sql`.
#[derive(Deserialize)]
pub struct Character {
    #[serde(with = "hex_bytes")]
    code: Vec<u8>,
    #[serde(with = "hex_bytes")]
    utf8: Vec<u8>,
    is_reversible: bool,
}

/// The conversion of a session. The default one changes nothing.
#[derive(Default)]
pub struct Charset {
    /// The server's name of the encoding. Empty for the default.
    pub name: String,
    utf8_by_code: HashMap<Vec<u8>, Vec<u8>>,
    code_by_utf8: HashMap<Vec<u8>, Vec<u8>>,
}

impl Charset {
    /// The conversion for an encoding with these characters beyond ASCII.
    pub fn new(name: String, characters: Vec<Character>) -> Charset {
        let reversible = characters.iter().filter(|character| character.is_reversible);
        let code_by_utf8 = reversible.map(|character| (character.utf8.clone(), character.code.clone())).collect();
        let utf8_by_code = characters.into_iter().map(|character| (character.code, character.utf8)).collect();
        Charset { name, utf8_by_code, code_by_utf8 }
    }

    /// Converts a text of the server. The result is invalid UTF-8 where Unicode lacks a character.
    pub fn decode<'a>(&self, text: &'a [u8]) -> Cow<'a, [u8]> {
        self.convert(text, |rest| {
            let length = self.code_length(rest[0]).min(rest.len());
            (length, self.utf8_by_code.get(&rest[..length]).map_or(NOT_IN_UNICODE, Vec::as_slice))
        })
    }

    /// Converts a text of the server, with U+FFFD where Unicode lacks a character.
    pub fn decode_lossy(&self, text: &[u8]) -> String {
        String::from_utf8_lossy(&self.decode(text)).into_owned()
    }

    /// Converts a text for the server.
    pub fn encode<'a>(&self, text: &'a str) -> Cow<'a, [u8]> {
        self.convert(text.as_bytes(), |rest| {
            let code = |length: usize| Some((length, self.code_by_utf8.get(rest.get(..length)?)?.as_slice()));
            (1..=UTF8_BYTES_MAX).rev().find_map(code).unwrap_or((1, NOT_IN_DATABASE))
        })
    }

    /// Whether [`Charset::encode`] gives this text of the server again.
    pub fn converts_back(&self, text: &[u8]) -> bool {
        self.name.is_empty() || *self.encode(&self.decode_lossy(text)) == *text
    }

    /// Keeps ASCII. `replace` gives the length and the replacement of any other character at the start of its argument.
    fn convert<'a, 'table>(&self, text: &'a [u8], replace: impl Fn(&[u8]) -> (usize, &'table [u8])) -> Cow<'a, [u8]> {
        if self.name.is_empty() || text.is_ascii() {
            return Cow::Borrowed(text);
        }

        let mut converted = Vec::with_capacity(text.len());
        let mut rest = text;
        while let Some(first) = rest.first() {
            let (length, bytes) = if first.is_ascii() { (1, &rest[..1]) } else { replace(rest) };
            converted.extend_from_slice(bytes);
            rest = &rest[length..];
        }
        Cow::Owned(converted)
    }

    /// The length of the code that begins with a byte beyond ASCII.
    fn code_length(&self, first: u8) -> usize {
        match (self.name.as_str(), first) {
            ("EUC_TW", 0x8e) => 4,
            ("EUC_JP" | "EUC_JIS_2004", 0x8f) => 3,
            (name, _) if name.starts_with("EUC") => 2,
            _ => 1,
        }
    }
}

//! The characters of a set that is not Unicode, as a server converts them.
//!
//! The servers differ from the WHATWG Encoding Standard in hundreds of characters, so the link asks them for all codes.
//! The standard fills only the codes that the server can store but cannot convert.

use std::borrow::Cow;

use encoding_rs::{Encoding, GB18030};

/// The server's result for a code that it cannot convert.
const UNKNOWN: char = '?';

/// The codes of one character set.
#[derive(Debug, PartialEq, Eq)]
pub struct CharsetMapping {
    standard: Option<&'static Encoding>,
    /// The length of a code, by its first byte.
    lengths: [u8; 256],
    /// The character of each code, by its [`slot`].
    chars: Vec<Option<char>>,
    /// All characters with their codes, sorted. A character can have several codes.
    codes: Vec<(char, Vec<u8>)>,
    keeps_ascii: bool,
    /// Whether the standard has another character for some code.
    pub differs_from_standard: bool,
}

/// All codes of three bytes have the same first one.
fn slot(code: &[u8]) -> Option<usize> {
    match *code {
        [only] => Some(only.into()),
        [first, second] => Some(u16::from_be_bytes([first, second]).into()),
        [_, second, third] => Some((1 << 16) + usize::from(u16::from_be_bytes([second, third]))),
        _ => None,
    }
}

fn standard_char(standard: Option<&'static Encoding>, code: &[u8]) -> Option<char> {
    standard?.decode_without_bom_handling_and_without_replacement(code)?.parse().ok()
}

impl CharsetMapping {
    /// The mapping with these codes, each with the server's character.
    pub fn new(standard: Option<&'static Encoding>, converted: Vec<(Vec<u8>, char)>) -> CharsetMapping {
        let mut lengths = [1; 256];
        for (code, _) in &converted {
            if let [first, _, ..] = code[..] {
                lengths[usize::from(first)] = code.len() as u8;
            }
        }

        let mut chars = Vec::new();
        let mut codes = Vec::new();
        let mut differs_from_standard = false;
        for (code, of_server) in converted {
            // MySQL also converts the first byte of some longer codes by itself.
            let Some(slot) = slot(&code).filter(|_| usize::from(lengths[usize::from(code[0])]) == code.len()) else {
                continue;
            };
            let of_standard = standard_char(standard, &code);
            let found = if of_server == UNKNOWN && code != b"?" { of_standard } else { Some(of_server) };
            differs_from_standard |= found != of_standard;
            chars.resize(chars.len().max(slot + 1), None);
            chars[slot] = found;
            codes.extend(found.map(|found| (found, code)));
        }
        codes.sort_unstable();

        let keeps_ascii = (0..0x80_u8).all(|byte| chars.get(usize::from(byte)) == Some(&Some(byte.into())));
        CharsetMapping { standard, lengths, chars, codes, keeps_ascii, differs_from_standard }
    }

    /// The text of stored bytes, and whether it has a question mark in place of some code.
    pub fn decode<'a>(&self, mut bytes: &'a [u8]) -> (Cow<'a, str>, bool) {
        if self.keeps_ascii && bytes.is_ascii() {
            return (String::from_utf8_lossy(bytes), false);
        }

        let mut text = String::with_capacity(2 * bytes.len());
        let mut has_replaced = false;
        while let Some(first) = bytes.first() {
            let is_long = self.has_long_codes() && *first >= 0x80 && bytes.get(1).is_some_and(u8::is_ascii_digit);
            let length = if is_long { 4 } else { usize::from(self.lengths[usize::from(*first)]) };
            let found = bytes.get(..length).and_then(|code| self.char_of(code));
            has_replaced |= found.is_none();
            text.push(found.unwrap_or(UNKNOWN));
            bytes = bytes.get(length..).unwrap_or_default();
        }
        (text.into(), has_replaced)
    }

    /// All codes of a character.
    pub fn codes_of(&self, wanted: char) -> Vec<Vec<u8>> {
        let first = self.codes.partition_point(|(found, _)| *found < wanted);
        let listed = self.codes[first..].iter().take_while(|(found, _)| *found == wanted);
        let long = self.has_long_codes().then(|| GB18030.encode(&wanted.to_string()).0.into_owned());
        let long = long.filter(|code| code.len() == 4 && self.char_of(code) == Some(wanted));
        listed.map(|(_, code)| code.clone()).chain(long).collect()
    }

    /// GB 18030 has over a million codes of four bytes, which the standard computes.
    fn has_long_codes(&self) -> bool {
        self.standard == Some(GB18030)
    }

    fn char_of(&self, code: &[u8]) -> Option<char> {
        match slot(code) {
            Some(slot) => *self.chars.get(slot)?,
            None => standard_char(self.standard, code),
        }
    }
}

//! Converts between the server's character sets and UTF-8.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// A character set that links can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Charset {
    /// One of the WHATWG Encoding Standard.
    Standard(&'static Encoding),
    /// UTF-32, big-endian.
    Utf32,
}

impl Charset {
    /// The character set of a collation, such as `latin1_swedish_ci`. Binary labels of an ENUM count as UTF-8.
    pub fn of(collation: &str) -> Option<Charset> {
        let label = match collation.split('_').next()? {
            "utf32" => return Some(Charset::Utf32),
            "utf8" | "utf8mb3" | "utf8mb4" | "ascii" | "binary" => return Some(Charset::Standard(UTF_8)),
            "ucs2" | "utf16" => "utf-16be",
            "utf16le" => "utf-16le",
            "latin7" => "iso-8859-13",
            "koi8r" => "koi8-r",
            "koi8u" => "koi8-u",
            "tis620" => "tis-620",
            "macroman" => "macintosh",
            "cp932" => "sjis",
            "ujis" | "eucjpms" => "euc-jp",
            "euckr" => "euc-kr",
            // The other known names are labels of the standard. Its `latin1` is Windows-1252, like the server's.
            name => name,
        };
        Encoding::for_label_no_replacement(label.as_bytes()).map(Charset::Standard)
    }

    /// The text of stored bytes. `None` if they are invalid.
    pub fn decode(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        match self {
            Charset::Standard(encoding) => encoding.decode_without_bom_handling_and_without_replacement(bytes),
            Charset::Utf32 => {
                bytes.chunks(4).map(|unit| char::from_u32(u32::from_be_bytes(unit.try_into().ok()?))).collect()
            }
        }
    }

    /// The stored bytes of a text. `None` if the set lacks one of its characters.
    pub fn encode(self, text: &str) -> Option<Vec<u8>> {
        Some(match self {
            Charset::Utf32 => text.chars().flat_map(|c| u32::from(c).to_be_bytes()).collect(),
            Charset::Standard(it) if it == UTF_16BE => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            Charset::Standard(it) if it == UTF_16LE => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Charset::Standard(encoding) => match encoding.encode(text) {
                (bytes, _, false) => bytes.into_owned(),
                _ => return None,
            },
        })
    }
}

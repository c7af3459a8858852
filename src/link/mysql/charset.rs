//! Converts between the server's character sets and UTF-8.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Row, Value};
use parking_lot::Mutex;

use super::connect::quoted;
use super::mapping::CharsetMapping;

/// The sets besides Unicode whose codes can have several bytes.
const WIDE_SETS: [&str; 9] = ["big5", "cp932", "eucjpms", "euckr", "gb18030", "gb2312", "gbk", "sjis", "ujis"];
/// Maximum number of byte strings that a look-up tries for one key.
const SPELLINGS_MAX: usize = 64;

/// The sets that the process has read, by the version of the server and their name. A server has about 35 of them, and
/// each takes at most 2 MiB.
static LOADED: Mutex<BTreeMap<(String, String), Charset>> = Mutex::new(BTreeMap::new());

/// A character set that links can read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Charset {
    /// One of the WHATWG Encoding Standard.
    Standard(&'static Encoding),
    /// UTF-32 in big-endian order, which that standard lacks.
    Utf32,
    /// One that a server has described.
    Mapped(&'static CharsetMapping),
}

/// The character sets of one server.
#[derive(Clone, Default)]
pub struct Charsets {
    /// The version of the server.
    pub version: String,
    /// The name of each set, by the ids of its collations.
    pub names: HashMap<u64, String>,
}

impl Charsets {
    /// The set of a logged collation. The standard stands in for a set that no linked column has at present.
    pub fn get(&self, collation: u64) -> Option<Charset> {
        let name = self.names.get(&collation)?;
        let loaded = || LOADED.lock().get(&(self.version.clone(), name.clone())).copied();
        unicode(name).or_else(loaded).or_else(|| standard(name).map(Charset::Standard))
    }

    /// The set of a collation, such as `latin1_swedish_ci`. Reads its mapping from the server once.
    pub async fn load(&self, conn: &mut Conn, collation: &str) -> mysql_async::Result<Charset> {
        let name = collation.split('_').next().unwrap_or_default();
        let key = (self.version.clone(), name.to_owned());
        if let Some(known) = unicode(name).or_else(|| LOADED.lock().get(&key).copied()) {
            return Ok(known);
        }

        let is_wide = WIDE_SETS.contains(&name);
        let rows: Vec<Row> = conn.query(mapping_query(name, is_wide)).await?;
        let mapping = CharsetMapping::new(standard(name), rows.iter().filter_map(code_and_char).collect());
        let keep = || match standard(name) {
            Some(equal) if !is_wide && !mapping.differs_from_standard => Charset::Standard(equal),
            _ => Charset::Mapped(Box::leak(Box::new(mapping))),
        };
        Ok(*LOADED.lock().entry(key).or_insert_with(keep))
    }
}

/// Binary labels of an ENUM count as UTF-8.
fn unicode(name: &str) -> Option<Charset> {
    match name {
        "utf8" | "utf8mb3" | "utf8mb4" | "ascii" | "binary" => Some(Charset::Standard(UTF_8)),
        "ucs2" | "utf16" => Some(Charset::Standard(UTF_16BE)),
        "utf16le" => Some(Charset::Standard(UTF_16LE)),
        "utf32" => Some(Charset::Utf32),
        _ => None,
    }
}

/// The closest encoding of the standard.
fn standard(name: &str) -> Option<&'static Encoding> {
    let label = match name {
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
    Encoding::for_label_no_replacement(label.as_bytes())
}

/// Selects each code of up to three bytes that is one character, and that character in UTF-8.
fn mapping_query(name: &str, is_wide: bool) -> String {
    let digits = (0..16).map(|digit| format!("SELECT {digit} AS n")).collect::<Vec<_>>().join(" UNION ALL ");
    let wide = "UNION ALL SELECT CHAR(a.n, b.n) FROM bytes a, bytes b WHERE a.n >= 128 AND b.n >= 64 \
                UNION ALL SELECT CHAR(143, a.n, b.n) FROM bytes a, bytes b WHERE a.n > 160 AND b.n > 160";
    let text = format!("CONVERT(code USING {})", quoted(name));
    format!(
        "WITH digits AS ({digits}), bytes AS (SELECT 16 * a.n + b.n AS n FROM digits a, digits b), \
         codes AS (SELECT CHAR(n) AS code FROM bytes {}) \
         SELECT code, CONVERT({text} USING utf8mb4) FROM codes WHERE HEX({text}) = HEX(code) AND CHAR_LENGTH({text}) = 1",
        if is_wide { wide } else { "" }
    )
}

fn code_and_char(row: &Row) -> Option<(Vec<u8>, char)> {
    let (Value::Bytes(code), Value::Bytes(text)) = (row.as_ref(0)?, row.as_ref(1)?) else { return None };
    Some((code.clone(), str::from_utf8(text).ok()?.parse().ok()?))
}

impl Charset {
    /// The text of stored bytes. `None` if they are invalid.
    pub fn decode(self, bytes: &[u8]) -> Option<Cow<'_, str>> {
        let (text, has_replaced) = self.decode_or_replace(bytes);
        (!has_replaced).then_some(text)
    }

    /// The text of stored bytes, and whether it has a replacement for invalid ones.
    pub fn decode_or_replace(self, bytes: &[u8]) -> (Cow<'_, str>, bool) {
        match self {
            Charset::Standard(encoding) => encoding.decode_without_bom_handling(bytes),
            Charset::Mapped(mapping) => mapping.decode(bytes),
            Charset::Utf32 => {
                let chars = bytes.chunks(4).map(|unit| char::from_u32(u32::from_be_bytes(unit.try_into().ok()?)));
                let text = chars.clone().map(|found| found.unwrap_or(char::REPLACEMENT_CHARACTER)).collect();
                (text, chars.into_iter().any(|found| found.is_none()))
            }
        }
    }

    /// The byte strings that have this text.
    pub fn spellings(self, text: &str) -> Spellings<u8> {
        let only = match self {
            Charset::Mapped(mapping) => return Spellings::join(text.chars().map(|found| mapping.codes_of(found))),
            Charset::Utf32 => text.chars().flat_map(|c| u32::from(c).to_be_bytes()).collect(),
            Charset::Standard(it) if it == UTF_16BE => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            Charset::Standard(it) if it == UTF_16LE => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            Charset::Standard(encoding) => match encoding.encode(text) {
                (bytes, _, false) => bytes.into_owned(),
                _ => return Spellings::NONE,
            },
        };
        Spellings { list: vec![only], is_complete: true }
    }

    /// Whether the standard would give other texts.
    pub fn differs_from_standard(self) -> bool {
        matches!(self, Charset::Mapped(mapping) if mapping.differs_from_standard)
    }
}

/// The ways to store one text or one key. Some sets have several codes for a character.
pub struct Spellings<T> {
    /// At most [`SPELLINGS_MAX`] of them.
    pub list: Vec<Vec<T>>,
    /// Whether there are no others.
    pub is_complete: bool,
}

impl<T: Clone> Spellings<T> {
    /// For a value that cannot be stored.
    pub const NONE: Spellings<T> = Spellings { list: Vec::new(), is_complete: true };

    /// Joins one choice of each part, in all ways. An incomplete list has those with only first and only last choices.
    pub fn join(parts: impl IntoIterator<Item = Vec<Vec<T>>>) -> Spellings<T> {
        let mut list: Vec<Vec<T>> = vec![Vec::new()];
        let mut is_complete = true;
        for choices in parts {
            let count = list.len();
            if choices.is_empty() {
                return Spellings::NONE;
            } else if choices.len() == 1 || count * choices.len() > SPELLINGS_MAX {
                is_complete &= choices.len() == 1;
                for (index, start) in list.iter_mut().enumerate() {
                    start.extend_from_slice(&choices[index * choices.len() / count]);
                }
            } else {
                let extended =
                    |start: &Vec<T>| choices.iter().map(|it| [&start[..], &it[..]].concat()).collect::<Vec<_>>();
                list = list.iter().flat_map(extended).collect();
            }
        }
        Spellings { list, is_complete }
    }
}

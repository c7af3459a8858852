//! Collects the matches of one join value, and adds them to documents.

use bytes::Bytes;

use crate::document::{marked_bad, without_mark};
use crate::elements::ELEMENTS_MAX;

/// Largest joined document, in bytes. Another limit would change the rows of existing views.
const JOINED_BYTES_MAX: usize = 1 << 20;

/// The matches of one join value in one snapshot.
#[derive(Clone, PartialEq, Eq)]
pub struct Matches {
    name: String,
    many: bool,
    count: usize,
    /// The matches with commas between them, or why they make a document bad.
    list: Result<Vec<u8>, String>,
}

impl Matches {
    /// Begins without matches for the join of this name.
    pub fn new(name: &str, many: bool) -> Matches {
        Matches { name: name.to_owned(), many, count: 0, list: Ok(Vec::new()) }
    }

    /// Whether further matches make no difference.
    pub fn is_bad(&self) -> bool {
        self.list.is_err()
    }

    /// Adds the next stored match.
    pub fn add(&mut self, stored: &[u8]) {
        let Ok(list) = &mut self.list else { return };
        let name = &self.name;
        self.count += 1;

        let why = match without_mark(stored) {
            _ if !self.many && self.count > 1 => format!("join.{name} has several matches, but not many = true"),
            _ if self.count > ELEMENTS_MAX => format!("join.{name} has more than {ELEMENTS_MAX} matches"),
            (Some(why), _) => format!("a match of join.{name} is bad: {why}"),
            _ if list.len() + stored.len() > JOINED_BYTES_MAX => too_large(name),
            _ => {
                list.extend((self.count > 1).then_some(b','));
                return list.extend_from_slice(stored);
            }
        };
        self.list = Err(why);
    }

    /// A stored document with these matches. If it is bad, it has a mark instead.
    pub fn join(&self, stored: &Bytes) -> Bytes {
        if without_mark(stored).0.is_some() {
            return stored.clone();
        }
        let list = match &self.list {
            Ok(list) => list,
            Err(why) => return marked_bad(why, stored).into(),
        };

        let fields = stored.strip_suffix(b"}").unwrap_or(stored);
        let separator: &[u8] = if fields.len() > 1 { b",\"" } else { b"\"" };
        let [open, close]: [&[u8]; 2] = match (self.many, self.count) {
            (true, _) => [b"\":[", b"]}"],
            (false, 0) => [b"\":null", b"}"],
            (false, _) => [b"\":", b"}"],
        };
        let joined = [fields, separator, self.name.as_bytes(), open, list, close].concat();
        if joined.len() > JOINED_BYTES_MAX { marked_bad(&too_large(&self.name), stored).into() } else { joined.into() }
    }
}

fn too_large(name: &str) -> String {
    format!("with join.{name}, it has more than {} MiB; keep fewer fields with include", JOINED_BYTES_MAX >> 20)
}

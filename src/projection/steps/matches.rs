//! Collects the matches of one join value, and adds them to documents.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::value::RawValue;

use crate::document::{Document, elements_of, marked_bad, push_text, without_mark};
use crate::elements::ELEMENTS_MAX;
use crate::join_order::ElementJoin;

/// Largest joined document, in bytes. Another limit would change the rows of existing views.
pub const JOINED_BYTES_MAX: usize = 1 << 20;

/// How a join adds the matches to a document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum JoinForm {
    /// As one object, or null.
    One,
    /// As a list.
    Many,
    /// As a list that only `for_each` reads. If the matches fit into no list, each gives a document of its own.
    Unlimited,
    /// Each match is the result of one element of a list.
    Elements {
        /// Where the results go.
        target: ElementJoin,
        /// Whether an element without matches gets an empty list, instead of null.
        many: bool,
    },
}

/// The matches of one join value in one snapshot.
#[derive(Clone, PartialEq, Eq)]
pub struct Matches {
    name: String,
    form: JoinForm,
    count: usize,
    /// The matches with commas between them, or why they make a document bad.
    list: Result<Vec<u8>, String>,
}

impl Matches {
    /// Begins without matches for the join of this name.
    pub fn new(name: &str, form: &JoinForm) -> Matches {
        Matches { name: name.to_owned(), form: form.clone(), count: 0, list: Ok(Vec::new()) }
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

        // A list that could still be split leaves space for its document.
        let is_splittable = self.form == JoinForm::Unlimited && self.count > 1;
        let bytes_max = if is_splittable { JOINED_BYTES_MAX / 2 } else { JOINED_BYTES_MAX };
        let why = match without_mark(stored) {
            _ if self.form == JoinForm::One && self.count > 1 => {
                format!("join.{name} has several matches, but not many = true")
            }
            _ if self.count > ELEMENTS_MAX => format!("join.{name} has more than {ELEMENTS_MAX} matches"),
            (Some(why), _) if matches!(self.form, JoinForm::Elements { .. }) => why,
            (Some(why), _) => format!("a match of join.{name} is bad: {why}"),
            _ if list.len() + stored.len() > bytes_max => too_large(name),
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

        let joined = match (&self.form, self.count) {
            (JoinForm::One, 0) => with_field(stored, &self.name, [b"null", b"", b""]),
            (JoinForm::One, _) => with_field(stored, &self.name, [list, b"", b""]),
            (JoinForm::Many | JoinForm::Unlimited, _) => with_field(stored, &self.name, [b"[", list, b"]"]),
            (JoinForm::Elements { target, many }, _) => {
                self.join_elements(stored, list, target, *many).unwrap_or_else(|| stored.to_vec())
            }
        };
        if joined.len() > JOINED_BYTES_MAX { marked_bad(&too_large(&self.name), stored).into() } else { joined.into() }
    }

    /// Gives each element of the document's list its result. `None` if the document has no list.
    fn join_elements(&self, stored: &[u8], results: &[u8], target: &ElementJoin, many: bool) -> Option<Vec<u8>> {
        let list = Document::parse(stored).ok()?.raw(&target.list)?;
        let elements = elements_of(list)?;

        let results = [b"[", results, b"]"].concat();
        let results: BTreeMap<_, _> =
            serde_json::from_slice::<Vec<(usize, &RawValue)>>(&results).ok()?.into_iter().collect();
        let unmatched = if many { "[]" } else { "null" };
        let result_of = |index: usize| results.get(&index).map_or(unmatched, |result| result.get());

        let Some(field) = &target.field else {
            let beside = (0..elements.len()).map(result_of).collect::<Vec<_>>().join(",");
            return Some(with_field(stored, &self.name, [b"[", beside.as_bytes(), b"]"]));
        };
        let joined =
            elements.iter().enumerate().map(|(index, element)| replace_field(element, field, result_of(index)));
        let joined = joined.collect::<Vec<_>>().join(",");

        let start = list.as_ptr().addr() - stored.as_ptr().addr();
        Some([&stored[..start], b"[", joined.as_bytes(), b"]", &stored[start + list.len()..]].concat())
    }
}

/// Appends a field to a stored document, which has no white space at its end.
fn with_field(stored: &[u8], name: &str, value: [&[u8]; 3]) -> Vec<u8> {
    let fields = stored.strip_suffix(b"}").unwrap_or(stored);
    let separator: &[u8] = if fields.len() > 1 { b",\"" } else { b"\"" };
    [fields, separator, name.as_bytes(), b"\":", value[0], value[1], value[2], b"}"].concat()
}

/// Sets a field of an element. An element that is no object stays as it is.
fn replace_field(element: &str, name: &str, value: &str) -> String {
    let Ok(fields) = serde_json::from_str::<Document<'_>>(element) else { return element.to_owned() };
    let mut object = String::new();
    for (name, value) in fields.entries().filter(|(other, _)| *other != name).chain([(name, value)]) {
        object.push(if object.is_empty() { '{' } else { ',' });
        push_text(&mut object, name);
        object.extend([":", value]);
    }
    object + "}"
}

fn too_large(name: &str) -> String {
    format!("with join.{name}, it has more than {} MiB; keep fewer fields with include", JOINED_BYTES_MAX >> 20)
}

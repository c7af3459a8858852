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
    keeps_bad: bool,
    count: usize,
    /// The matches with commas between them.
    list: Vec<u8>,
    /// Why they make a document bad.
    bad: Option<String>,
    is_full: bool,
}

impl Matches {
    /// Begins without matches for the join of this name. With `keeps_bad`, a bad document gets the matches that fit,
    /// also bad ones, and a document with too many gets the first.
    pub fn new(name: &str, form: &JoinForm, keeps_bad: bool) -> Matches {
        let name = name.to_owned();
        Matches { name, form: form.clone(), keeps_bad, count: 0, list: Vec::new(), bad: None, is_full: false }
    }

    /// Whether the matches make a document bad.
    pub fn is_bad(&self) -> bool {
        self.bad.is_some()
    }

    /// Whether further matches make no difference.
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// Adds the next stored match.
    pub fn add(&mut self, stored: &[u8]) {
        if self.is_full {
            return;
        }
        let name = &self.name;
        self.count += 1;

        let excess = match self.form {
            JoinForm::One if self.count > 1 => Some(format!("join.{name} has several matches, but not many = true")),
            _ if self.count > ELEMENTS_MAX => Some(format!("join.{name} has more than {ELEMENTS_MAX} matches")),
            _ => None,
        };
        let (mark, fields) = without_mark(stored);
        let mark = mark.map(|why| match self.form {
            JoinForm::Elements { .. } => why,
            _ => format!("a match of join.{name} is bad: {why}"),
        });

        // A list that could still be split leaves space for its document.
        let is_splittable = self.form == JoinForm::Unlimited && self.count > 1;
        let bytes_max = if is_splittable { JOINED_BYTES_MAX / 2 } else { JOINED_BYTES_MAX };
        let is_too_large = self.list.len() + fields.len() > bytes_max;

        let fits = excess.is_none() && !is_too_large;
        if fits {
            self.list.extend((self.count > 1).then_some(b','));
            self.list.extend_from_slice(fields);
        }

        let Some(why) = excess.or(mark).or_else(|| is_too_large.then(|| too_large(name))) else { return };
        self.bad.get_or_insert(why);
        self.is_full = !(fits && self.keeps_bad && matches!(self.form, JoinForm::Many | JoinForm::Elements { .. }));
        if !self.keeps_bad {
            self.list.clear();
        }
    }

    /// A stored document with these matches. If it is bad, it has a mark.
    pub fn join(&self, stored: &Bytes) -> Bytes {
        let (mark, document) = without_mark(stored);
        let bad = mark.as_deref().or(self.bad.as_deref());
        if let Some(why) = bad.filter(|_| !self.keeps_bad) {
            return if mark.is_some() { stored.clone() } else { marked_bad(why, stored).into() };
        }

        let list = &self.list[..];
        let joined = match &self.form {
            JoinForm::One if list.is_empty() => with_field(document, &self.name, [b"null", b"", b""]),
            JoinForm::One => with_field(document, &self.name, [list, b"", b""]),
            JoinForm::Many | JoinForm::Unlimited => with_field(document, &self.name, [b"[", list, b"]"]),
            JoinForm::Elements { target, many } => {
                self.join_elements(document, list, target, *many).unwrap_or_else(|| document.to_vec())
            }
        };
        match bad {
            _ if joined.len() > JOINED_BYTES_MAX => marked_bad(bad.unwrap_or(&too_large(&self.name)), document).into(),
            Some(why) => marked_bad(why, &joined).into(),
            None => joined.into(),
        }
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

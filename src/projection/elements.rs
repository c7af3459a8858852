//! Reads the fields of a document for each element of its `for_each` list, within limits on the list and on the bytes
//! that it produces. A source without `for_each` has one element, which represents the whole document.
//!
//! The limits decide which documents are bad, so other limits would change the rows of existing views.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::fmt;

use serde::de::{Deserializer, Error, SeqAccess, Visitor};
use serde_json::value::RawValue;

use super::document::{Document, Scalar, object_of, scalar_of};

/// Maximum number of elements in the list of `for_each`. Keys have three digits for an element's index.
pub const ELEMENTS_MAX: usize = 1_000;
/// Maximum size of the keys and values that the elements of one document produce, in bytes.
pub const PRODUCED_BYTES_MAX: usize = 4 << 20;

/// An element of the list.
#[derive(Default)]
pub struct Element<'a> {
    /// The element's position in its list, from 0.
    pub index: usize,
    /// Its text, as written.
    pub raw: &'a str,
    /// Its fields, if it is an object.
    fields: Option<Document<'a>>,
}

impl<'a> Element<'a> {
    /// The text at a path inside the element. The empty path means the element itself.
    fn raw_at(&self, path: &str) -> Option<&'a str> {
        if path.is_empty() { Some(self.raw) } else { self.fields.as_ref()?.raw(path) }
    }
}

/// The values of a computed field for one document.
pub struct ComputedValues<'a> {
    /// The path that reads the field.
    pub name: &'a str,
    /// Whether the field depends on the element. If not, the last of the `texts` applies to all elements.
    pub is_per_element: bool,
    /// The JSON texts, by the index of the element.
    pub texts: Vec<String>,
}

/// Resolves the paths of a definition: to a computed field, into an element of the list, or into the document.
pub struct DocumentFields<'a> {
    document: Document<'a>,
    /// The path in `for_each`.
    list: Option<&'a str>,
    /// The fields outside the list that were read. Finding one can take as long as parsing the document.
    known: RefCell<HashMap<&'a str, Option<&'a str>>>,
    produced: Cell<usize>,
    /// The computed fields. They hide the document's fields of the same names.
    pub computed: &'a [ComputedValues<'a>],
}

impl<'a> DocumentFields<'a> {
    /// Parses a document; an error if it is not a JSON object. `list` is the path in `for_each`.
    pub fn parse(value: &'a [u8], list: Option<&'a str>) -> Result<DocumentFields<'a>, String> {
        let document = Document::parse(value)?;
        Ok(DocumentFields { document, list, known: RefCell::default(), produced: Cell::new(0), computed: &[] })
    }

    /// The document, without computed fields.
    pub fn document(&self) -> &Document<'a> {
        &self.document
    }

    fn computed_at(&self, path: &str) -> Option<&'a ComputedValues<'a>> {
        self.computed.iter().find(|values| values.name == path)
    }

    /// The elements; an error if the document has no such list, or if it is too long.
    pub fn elements(&self) -> Result<Vec<Element<'a>>, String> {
        let Some(path) = self.list else { return Ok(vec![Element::default()]) };
        let list = self.document.raw(path).filter(|raw| raw.starts_with('['));
        let list = list.ok_or_else(|| format!("the field {path}, which for_each needs, is missing or not a list"))?;
        // The list is valid JSON, so only its length can be refused.
        let listed = serde_json::Deserializer::from_str(list).deserialize_seq(ShortList).map_err(|_| {
            format!("the list {path} has more than {ELEMENTS_MAX} elements, which is the limit of for_each")
        })?;

        let element = |(index, raw): (usize, &'a RawValue)| {
            let raw = raw.get();
            Element { index, raw, fields: if raw.starts_with('{') { serde_json::from_str(raw).ok() } else { None } }
        };
        Ok(listed.into_iter().enumerate().map(element).collect())
    }

    /// If a path leads through the list, or to a field that is computed from `item`: its path inside an element.
    pub fn in_element<'p>(&self, path: &'p str) -> Option<&'p str> {
        match self.computed_at(path) {
            Some(values) => values.is_per_element.then_some(path),
            None => path_inside(self.list?, path),
        }
    }

    /// Whether the document, or one of these elements, has a field.
    pub fn has(&self, path: &str, elements: &[Element<'_>]) -> bool {
        match self.in_element(path).filter(|rest| !rest.is_empty()) {
            Some(rest) => elements.iter().any(|element| element.raw_at(rest).is_some()),
            None => self.document.raw(path).is_some(),
        }
    }

    /// The text of the value at a path, as written; `None` if there is no such field.
    pub fn raw(&self, path: &'a str, element: &Element<'a>) -> Option<&'a str> {
        if let Some(values) = self.computed_at(path) {
            let text = if values.is_per_element { values.texts.get(element.index) } else { values.texts.last() };
            return text.map(String::as_str);
        }

        match self.in_element(path) {
            Some(rest) => element.raw_at(rest),
            None if self.list.is_none() => self.document.raw(path),
            None => *self.known.borrow_mut().entry(path).or_insert_with(|| self.document.raw(path)),
        }
    }

    /// The scalar at a path; an error if it is a list or an object. Its text counts as produced.
    pub fn scalar(&self, path: &'a str, element: &Element<'a>) -> Result<Scalar<'a>, String> {
        let Some(raw) = self.raw(path, element) else { return Ok(Scalar::Nothing) };
        let scalar = scalar_of(raw);
        let scalar =
            scalar.ok_or_else(|| format!("the field {path} is neither a text nor a number nor true or false"))?;
        self.produce(raw.len())?;
        Ok(scalar)
    }

    /// An object with only these fields, in which one element takes the place of the list.
    pub fn including(&self, paths: &'a [String], element: &Element<'a>) -> String {
        object_of(paths.iter().filter_map(|path| Some((path.as_str(), self.raw(path, element)?))))
    }

    /// An object with only these fields, in which the list has only these elements.
    pub fn including_all(&self, paths: &'a [String], elements: &[Element<'a>]) -> String {
        let inside: Vec<_> = paths.iter().filter_map(|path| Some((path, self.in_element(path)?))).collect();
        let kept = elements.iter().map(|element| match inside[..] {
            [(_, "")] => element.raw.to_owned(),
            _ => object_of(inside.iter().filter_map(|&(path, rest)| Some((rest, self.raw(path, element)?)))),
        });
        let list = format!("[{}]", kept.collect::<Vec<_>>().join(","));

        // Several paths into the list give the same field, and an object takes it once.
        object_of(paths.iter().filter_map(|path| match self.in_element(path) {
            Some(_) => Some((self.list?, list.as_str())),
            None => Some((path.as_str(), self.raw(path, elements.first()?)?)),
        }))
    }

    /// Counts bytes of keys or values. Fails once the elements of the document have produced too many.
    pub fn produce(&self, bytes: usize) -> Result<(), String> {
        let Some(path) = self.list else { return Ok(()) };
        self.produced.set(self.produced.get() + bytes);
        if self.produced.get() > PRODUCED_BYTES_MAX {
            return Err(format!(
                "the rows for the elements of {path} would have more than {} MiB together; keep fewer fields with \
                 include",
                PRODUCED_BYTES_MAX >> 20
            ));
        }
        Ok(())
    }
}

/// If `path` leads to the field `outer` or into it: the rest of the path, which is empty for the field itself.
pub fn path_inside<'p>(outer: &str, path: &'p str) -> Option<&'p str> {
    let rest = path.strip_prefix(outer)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('.') }
}

/// The number in a counter; `None` if an increment would refuse the value.
pub fn counter_of(value: &[u8]) -> Option<i64> {
    std::str::from_utf8(value).ok()?.parse().ok()
}

/// The document that a view reads in the place of a counter.
pub fn counter_document(counter: i64) -> String {
    format!("{{\"value\":{counter}}}")
}

/// Reads a list, and stops at the first element beyond [`ELEMENTS_MAX`].
struct ShortList;

impl<'de> Visitor<'de> for ShortList {
    type Value = Vec<&'de RawValue>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut elements = Vec::new();
        while let Some(element) = list.next_element::<&'de RawValue>()? {
            if elements.len() == ELEMENTS_MAX {
                return Err(A::Error::custom("the list is too long"));
            }
            elements.push(element);
        }
        Ok(elements)
    }
}

//! Reads the fields of a document for each element of its `for_each` list, within limits on the list and on the bytes
//! that it produces. A source without `for_each` has one element, which represents the whole document.
//!
//! The limits decide which documents are bad, so other limits would change the rows of existing views.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, HashMap};
use std::fmt;

use compact_str::CompactString;
use serde::de::{Deserializer, Error, SeqAccess, Visitor};
use serde_json::value::RawValue;
use smallvec::SmallVec;

use super::document::{Document, Scalar, collect_values, elements_of, object_of, scalar_of};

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
    /// Its matches: the name of each join for the elements, and the text of its result.
    matches: Vec<(&'a str, &'a str)>,
}

/// The elements of a document. The only one of a source without `for_each` needs no allocation.
pub type Elements<'a> = SmallVec<Element<'a>, 1>;

/// The element for an expression that reads none.
pub static WHOLE_DOCUMENT: Element<'static> = Element { index: 0, raw: "null", fields: None, matches: Vec::new() };

impl<'a> Element<'a> {
    /// Takes the place of the elements of a list that cannot be read.
    pub fn unknown() -> Element<'a> {
        Element { raw: "null", ..Element::default() }
    }

    /// The text of what the join of this name has found for the element.
    pub fn matched(&self, join: &str) -> Option<&'a str> {
        self.matches.iter().find(|(name, _)| *name == join).map(|(_, raw)| *raw)
    }

    /// The text at a path that begins with the name of a join for the elements.
    fn raw_in_match(&self, path: &str) -> Option<&'a str> {
        let Some((join, rest)) = path.split_once('.') else { return self.matched(path) };
        serde_json::from_str::<Document<'a>>(self.matched(join)?).ok()?.raw(rest)
    }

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
    pub texts: SmallVec<CompactString, 1>,
}

impl ComputedValues<'_> {
    /// The JSON text for an element.
    pub fn text_for(&self, element: &Element<'_>) -> Option<&str> {
        if self.is_per_element { self.texts.get(element.index) } else { self.texts.last() }.map(CompactString::as_str)
    }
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
    /// The names of the joins that have a match for each element.
    pub element_joins: &'a [String],
    /// Why the first value that counts as null could not be used.
    flaw: RefCell<Option<String>>,
    /// The same for each element by its index, and under `None` for the fields that all elements share.
    flaws: RefCell<BTreeMap<Option<usize>, String>>,
    /// The index of the element that is being read.
    current: Cell<Option<usize>>,
}

impl<'a> DocumentFields<'a> {
    /// Parses a document; an error if it is not a JSON object. `list` is the path in `for_each`.
    pub fn parse(value: &'a [u8], list: Option<&'a str>) -> Result<DocumentFields<'a>, String> {
        let document = Document::parse(value)?;
        Ok(DocumentFields::of(document, list))
    }

    /// Takes a parsed document.
    pub fn of(document: Document<'a>, list: Option<&'a str>) -> DocumentFields<'a> {
        DocumentFields {
            document,
            list,
            known: RefCell::default(),
            produced: Cell::new(0),
            computed: &[],
            element_joins: &[],
            flaw: RefCell::default(),
            flaws: RefCell::default(),
            current: Cell::new(None),
        }
    }

    /// Whether the source has `for_each`.
    pub fn has_list(&self) -> bool {
        self.list.is_some()
    }

    /// Why the first value that counts as null could not be used.
    pub fn flaw(&self) -> Option<String> {
        self.flaw.borrow().clone()
    }

    /// Notes why a value counts as null.
    pub fn note_flaw(&self, why: String) {
        self.flaws.borrow_mut().entry(self.current.get()).or_insert_with(|| why.clone());
        self.flaw.borrow_mut().get_or_insert(why);
    }

    /// Assigns the next flaws to an element, or to the whole document.
    pub fn turn_to(&self, element: Option<&Element<'_>>) {
        self.current.set(element.map(|element| element.index));
    }

    /// Removes the first flaw of each element, and that of the whole document.
    pub fn take_flaws(&self) -> BTreeMap<Option<usize>, String> {
        self.flaws.take()
    }

    /// The document, without computed fields.
    pub fn document(&self) -> &Document<'a> {
        &self.document
    }

    fn computed_at(&self, path: &str) -> Option<&'a ComputedValues<'a>> {
        self.computed.iter().find(|values| values.name == path)
    }

    /// The elements. A missing list has none. An error if the field is no list, or if the list is too long.
    pub fn elements(&self) -> Result<Elements<'a>, String> {
        self.elements_up_to(ELEMENTS_MAX)
    }

    /// Like [`Self::elements`], with another limit.
    pub fn elements_up_to(&self, limit: usize) -> Result<Elements<'a>, String> {
        let Some(path) = self.list else { return Ok(Elements::from([Element::default()])) };
        let list = self.document.raw(path);
        if list.is_none_or(|list| list == "null") {
            return Ok(Elements::new());
        }
        let list = list.filter(|raw| raw.starts_with('['));
        let list = list.ok_or_else(|| format!("the field {path}, which for_each needs, is missing or not a list"))?;
        // The list is valid JSON, so only its length can be refused.
        let listed = serde_json::Deserializer::from_str(list)
            .deserialize_seq(ShortList(limit))
            .map_err(|_| format!("the list {path} has more than {limit} elements, which is the limit of for_each"))?;

        let results_of = |name: &'a String| Some((name.as_str(), elements_of(self.document.field(name)?)?));
        let results: Vec<_> = self.element_joins.iter().filter_map(results_of).collect();
        let element = |(index, raw): (usize, &'a RawValue)| {
            let raw = raw.get();
            let fields = if raw.starts_with('{') { serde_json::from_str(raw).ok() } else { None };
            let matches = results.iter().filter_map(|(name, results)| Some((*name, *results.get(index)?))).collect();
            Element { index, raw, fields, matches }
        };
        Ok(listed.into_iter().enumerate().map(element).collect())
    }

    fn is_in_match(&self, path: &str) -> bool {
        self.element_joins.iter().any(|name| path_inside(name, path).is_some())
    }

    /// If a path leads through the list, into the match of an element, or to a field that is computed from `item`: its
    /// path inside an element.
    pub fn in_element<'p>(&self, path: &'p str) -> Option<&'p str> {
        match self.computed_at(path) {
            Some(values) => values.is_per_element.then_some(path),
            None if self.is_in_match(path) => Some(path),
            None => path_inside(self.list?, path),
        }
    }

    /// Whether the document, or one of these elements, has a field.
    pub fn has(&self, path: &str, elements: &[Element<'_>]) -> bool {
        match self.in_element(path).filter(|rest| !rest.is_empty()) {
            Some(_) if self.is_in_match(path) => elements.iter().any(|element| element.raw_in_match(path).is_some()),
            Some(rest) => elements.iter().any(|element| element.raw_at(rest).is_some()),
            None => self.document.raw(path).is_some(),
        }
    }

    /// The text of the value at a path, as written; `None` if there is no such field.
    pub fn raw(&self, path: &'a str, element: &Element<'a>) -> Option<&'a str> {
        if let Some(values) = self.computed_at(path) {
            return values.text_for(element);
        }

        match self.in_element(path) {
            Some(_) if self.is_in_match(path) => element.raw_in_match(path),
            Some(rest) => element.raw_at(rest),
            None if self.list.is_none() => self.document.raw(path),
            None => *self.known.borrow_mut().entry(path).or_insert_with(|| self.document.raw(path)),
        }
    }

    /// The texts of the values that an aggregate reads at a path. A list on the path gives the values of all its
    /// elements.
    pub fn values(&self, path: &'a str, element: &Element<'a>) -> impl Iterator<Item = &'a str> + use<'a> {
        let raw = self.raw(path, element);
        let mut listed = Vec::new();
        let single = raw.filter(|raw| !raw.starts_with('['));

        if single.is_none() {
            // The longest beginning of the path that exists may be a list.
            let splits = path.rmatch_indices('.').map(|(dot, _)| (&path[..dot], &path[dot + 1..]));
            let found = splits.filter_map(|(outer, rest)| Some((self.raw(outer, element)?, rest)));
            if let Some((outer, rest)) = raw.map(|raw| (raw, "")).into_iter().chain(found).next() {
                collect_values(outer, rest, &mut listed);
            }
        }
        single.into_iter().chain(listed)
    }

    /// Whether a path names a computed field.
    pub fn is_computed(&self, path: &str) -> bool {
        self.computed_at(path).is_some()
    }

    /// The scalar at a path. A list or an object counts as null, and is noted as a flaw. The text counts as produced.
    pub fn scalar(&self, path: &'a str, element: &Element<'a>) -> Result<Scalar<'a>, String> {
        self.raw(path, element).map_or(Ok(Scalar::Nothing), |raw| self.scalar_in(raw, path))
    }

    /// Like [`Self::scalar`], for the text that was found at the path.
    pub fn scalar_in(&self, raw: &'a str, path: &str) -> Result<Scalar<'a>, String> {
        let Some(scalar) = scalar_of(raw) else {
            self.note_flaw(format!("the field {path} is neither a text nor a number nor true or false"));
            return Ok(Scalar::Nothing);
        };
        self.produce(raw.len())?;
        Ok(scalar)
    }

    /// An object with only these fields, in which one element takes the place of the list.
    pub fn including(&self, paths: &'a [String], element: &Element<'a>) -> String {
        let field_at = |path: &'a String| match self.raw(path, element) {
            Some(raw) => Some((path.as_str(), Cow::Borrowed(raw))),
            None => self.list_including(path, paths, element).map(|(list, raw)| (list, Cow::Owned(raw))),
        };
        let fields: Vec<_> = paths.iter().filter_map(field_at).collect();
        object_of(fields.iter().map(|(path, raw)| (*path, &**raw)))
    }

    /// If `path` leads into another list: the path of that list, and its elements with only the fields
    /// that are among the `paths`.
    fn list_including(&self, path: &'a str, paths: &[String], element: &Element<'a>) -> Option<(&'a str, String)> {
        let outer = path.match_indices('.').map(|(dot, _)| &path[..dot]);
        let (list, elements) = outer.filter_map(|list| Some((list, elements_of(self.raw(list, element)?)?))).next()?;

        let shorten = |raw: &str| {
            let fields = serde_json::from_str::<Document<'_>>(raw).unwrap_or_default();
            let inside = paths.iter().filter_map(|path| path_inside(list, path));
            object_of(inside.filter_map(|path| Some((path, fields.raw(path)?))))
        };
        Some((list, format!("[{}]", elements.into_iter().map(shorten).collect::<Vec<_>>().join(","))))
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

/// The value of a row. If `reads_counters`, a counter becomes its document.
pub fn read_counter(value: &[u8], reads_counters: bool) -> Cow<'_, [u8]> {
    let counter = (reads_counters && !value.starts_with(b"{")).then(|| counter_of(value)).flatten();
    counter.map_or(Cow::Borrowed(value), |counter| Cow::Owned(counter_document(counter).into()))
}

/// Reads a list, and stops at the first element beyond this number.
struct ShortList(usize);

impl<'de> Visitor<'de> for ShortList {
    type Value = Vec<&'de RawValue>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut elements = Vec::new();
        while let Some(element) = list.next_element::<&'de RawValue>()? {
            if elements.len() == self.0 {
                return Err(A::Error::custom("the list is too long"));
            }
            elements.push(element);
        }
        Ok(elements)
    }
}

//! Reads the values by which the documents of one side of a join find those of the other side.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use super::document::{Document, Scalar};
use super::elements::{DocumentFields, ELEMENTS_MAX, Element, PRODUCED_BYTES_MAX};
use super::order::{key_text, matching_text, without_zero_fraction};
use super::related::KEY_FIELD;
use super::source_expressions::{DocumentRun, EvaluatedDocument, SourceExpressions};
use super::time_zone::TimeZones;

/// The text of one side of each pair in `on`. `None` if one of them is null or missing, so that nothing matches.
pub type PairTexts = Option<Vec<String>>;

/// A document of the joined table under one join value.
pub struct MatchCopy {
    /// The text of its side of each pair in `on`.
    pub texts: Vec<String>,
    /// If `on` leads into a list: the document, with only those elements that have this value.
    pub shortened: Option<Vec<u8>>,
}

/// Reads one side of `on`.
#[derive(Clone, Default)]
pub struct JoinValueReader {
    pub name: String,
    pub on: Vec<(String, String)>,
    /// Whether it reads the fields of the joined table.
    pub is_theirs: bool,
    /// The list, if each of its elements has values of its own.
    pub list: Option<String>,
    /// The earlier joins for the elements of that list.
    pub element_joins: Vec<String>,
    /// The computed fields that `on` names.
    pub computed: SourceExpressions,
    pub zones: Arc<TimeZones>,
}

impl JoinValueReader {
    /// The values of a document, or of each element of its list. An error says why the document is bad. Sets `flaw` if
    /// a value cannot be used.
    pub fn read(
        &self,
        key: &[u8],
        document: &Document<'_>,
        flaw: &mut Option<String>,
    ) -> Result<Vec<PairTexts>, String> {
        let mut fields = DocumentFields::of(document.clone(), self.list.as_deref());
        fields.element_joins = &self.element_joins;
        if let Some(list) = self.list.as_ref().filter(|_| fields.elements().is_err()) {
            return Err(format!("join.{} needs a list of at most {ELEMENTS_MAX} elements in {list}", self.name));
        }

        let run = DocumentRun { key, fields: &fields, zones: &self.zones };
        let EvaluatedDocument { computed, elements } = self.computed.evaluate(run)?;
        fields.computed = &computed;

        let all = elements.iter().map(|element| self.texts_of(key, &fields, element)).collect();
        *flaw = flaw.take().or(fields.flaw());
        all
    }

    /// The values of a document of the joined table, which is parsed from `text`. It has several if `on` leads into a
    /// list. Sets `flaw` if a value cannot be used.
    pub fn read_match(
        &self,
        key: &[u8],
        text: &[u8],
        document: &Document<'_>,
        flaw: &mut Option<String>,
    ) -> Vec<MatchCopy> {
        let mut paths = self.on.iter().map(|(theirs, _)| theirs);
        let Some((path, list)) = paths.find_map(|path| document.first_list(path)) else {
            let texts = self.read(key, document, flaw).unwrap_or_default().pop().flatten();
            return Vec::from_iter(texts.map(|texts| MatchCopy { texts, shortened: None }));
        };

        let fields = DocumentFields::of(document.clone(), Some(path));
        let mut by_value: BTreeMap<Vec<String>, Vec<&str>> = BTreeMap::new();
        let elements = fields.elements();
        for element in elements.iter().flatten() {
            let texts = self.texts_of(key, &fields, element).ok().flatten();
            texts.into_iter().for_each(|texts| by_value.entry(texts).or_default().push(element.raw));
        }
        if elements.is_err() || by_value.len() * (text.len() - list.len()) > PRODUCED_BYTES_MAX {
            by_value.clear();
            fields.note_flaw(format!("the list {path} has too many elements for join.{}", self.name));
        }
        *flaw = flaw.take().or(fields.flaw());

        let start = list.as_ptr().addr() - text.as_ptr().addr();
        let copy = |(texts, elements): (Vec<String>, Vec<&str>)| {
            let shortened =
                [&text[..start], b"[", elements.join(",").as_bytes(), b"]", &text[start + list.len()..]].concat();
            MatchCopy { texts, shortened: Some(shortened) }
        };
        by_value.into_iter().map(copy).collect()
    }

    fn texts_of<'a>(
        &'a self,
        key: &'a [u8],
        fields: &DocumentFields<'a>,
        element: &Element<'a>,
    ) -> Result<PairTexts, String> {
        let mut texts = Vec::with_capacity(self.on.len());
        for pair in &self.on {
            let path = if self.is_theirs { &pair.0 } else { &pair.1 };
            let is_list = || fields.raw(path, element).is_none_or(|raw| raw.starts_with('['));
            if path != KEY_FIELD && is_list() && fields.values(path, element).next().is_some() {
                fields.note_flaw(format!(
                    "join.{} reads {path}, which has a value for each element of a list: add for_each, or name the \
                     join \"LIST.NAME\"",
                    self.name
                ));
            }

            let scalar = if path == KEY_FIELD { key_scalar(key) } else { fields.scalar(path, element)? };
            let Some(text) = text_in_pair(pair, scalar) else { return Ok(None) };
            texts.push(text.into_owned());
        }
        Ok(Some(texts))
    }
}

fn key_scalar(key: &[u8]) -> Scalar<'_> {
    std::str::from_utf8(key).map_or(Scalar::Nothing, |key| Scalar::Text(key.into()))
}

/// The text by which a value matches the other field of a pair in `on`. `None` if it matches nothing.
fn text_in_pair<'a>(pair: &(String, String), scalar: Scalar<'a>) -> Option<Cow<'a, str>> {
    let has_key = pair.0 == KEY_FIELD || pair.1 == KEY_FIELD;
    if has_key { key_text(scalar).map(without_zero_fraction) } else { matching_text(scalar) }
}

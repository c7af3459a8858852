//! Notices two rows of one source table that get the same key.
//!
//! A key is escaped only if it has several texts. That is enough unless a number can contain the separator: `{a}-{b}` gives
//! `("x-", 1)` and `("x", -1)` one key. Either row alone is ordinary and keeps its stored key, so only a real pair stops
//! the link.

use std::borrow::Cow;

use bytes::Bytes;
use trivet_base::types::Template;

use super::servers::fields;
use super::writer::FeedWriter;
use crate::context::Failure;

/// The characters of numbers in JSON.
const NUMBER_CHARACTERS: &[u8] = b"0123456789+-.eE";

/// A template with a separator that a number can contain.
pub struct AmbiguousTemplate {
    template: Template,
    /// Each such separator, with its count in a key whose values lack it.
    separators: Vec<(Vec<u8>, usize)>,
}

impl AmbiguousTemplate {
    /// `None` if the template gives each row its own key.
    pub fn new(text: &str) -> Option<AmbiguousTemplate> {
        let template = Template::parse(text).ok()?;
        let masked = template.key(|_| Ok(Cow::Borrowed("\0"))).ok()?;

        let between_fields = masked.split(|byte| *byte == 0).take(template.fields().count()).skip(1);
        let separators: Vec<_> = between_fields
            .filter(|text| !text.is_empty() && text.iter().all(|byte| NUMBER_CHARACTERS.contains(byte)))
            .map(|text| (text.to_vec(), occurrences(&masked, text)))
            .collect();
        (!separators.is_empty()).then_some(AmbiguousTemplate { template, separators })
    }

    /// The texts of the key's fields in a document. `None` if they give another key.
    fn texts(&self, key: &[u8], document: &[u8]) -> Option<Vec<String>> {
        let names: Vec<String> = self.template.fields().map(String::from).collect();
        let unquoted = |json: String| serde_json::from_str(&json).unwrap_or(json);
        let texts: Vec<String> = fields(document, &names)?.into_iter().map(unquoted).collect();

        let place = |field: &str| names.iter().position(|name| name == field).expect("a field of the template");
        let own_key = self.template.key(|field| Ok(Cow::Borrowed(&texts[place(field)]))).ok()?;
        (own_key == key).then_some(texts)
    }
}

fn occurrences(text: &[u8], part: &[u8]) -> usize {
    text.windows(part.len()).filter(|window| *window == part).count()
}

impl FeedWriter<'_> {
    /// Whether another row of the same source table could have this key.
    pub fn may_be_shared(&self, key: &[u8]) -> bool {
        let mut separators = self.ambiguous_template.iter().flat_map(|template| &template.separators);
        separators.any(|(separator, count)| occurrences(key, separator) > *count)
    }

    /// Stops the link if a document would replace that of another row.
    pub fn check_same_row(&self, key: &[u8], stored: Option<&Bytes>, new: Option<&Bytes>) -> Result<(), Failure> {
        let Some(template) = self.ambiguous_template.as_ref().filter(|_| self.may_be_shared(key)) else {
            return Ok(());
        };

        match [stored, new].map(|document| template.texts(key, document?)) {
            [Some(one), Some(other)] if one != other => Err(Failure::stop(format!(
                "the rows {one:?} and {other:?} both get the key '{}' in {}: separate the fields of the key by a \
                 character that numbers lack, such as '/', and run `trivet link alter`",
                String::from_utf8_lossy(key),
                self.table.name()
            ))),
            _ => Ok(()),
        }
    }
}

//! Finds the rows of Trivet's table that may refer to deleted parent rows. The database no longer knows them.
//!
//! The search may find too many rows, because each one is then looked up. It must miss none, although a collation makes
//! different texts equal. So texts are compared only as ASCII, without case and trailing spaces.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::keyspace::{self, Layout};
use trivet_base::types::{Partitioning, Template};

use super::servers::fields;
use crate::source::{FROM_FIELD, Reference};

/// Stands for the unknown fields of a key.
const UNKNOWN: &str = "\0";

/// The parents whose children in one table may have changed, by their foreign keys.
#[derive(Clone, Default)]
pub struct References(BTreeMap<ForeignKey, Parents>);

/// The values of each parent, and whether it has deleted its children.
pub type Parents = BTreeMap<Vec<String>, bool>;

/// The columns of a foreign key in its child table, and whether their values are exact.
pub type ForeignKey = (Arc<[String]>, bool);

impl References {
    /// Adds a parent. Returns false if any row may refer to it.
    pub fn add(&mut self, parent: &Reference) -> bool {
        let Some(values) = comparable(parent.values.clone(), parent.is_exact) else { return false };
        let parents = self.0.entry((parent.columns.clone(), parent.is_exact)).or_default();
        *parents.entry(values).or_default() |= parent.deletes_children;
        true
    }

    /// Adds further parents.
    pub fn extend(&mut self, other: References) {
        for (key, parents) in other.0 {
            let known = self.0.entry(key).or_default();
            parents.into_iter().for_each(|(values, deletes)| *known.entry(values).or_default() |= deletes);
        }
    }

    /// Each foreign key with the values of its parents.
    pub fn by_key(&self) -> impl Iterator<Item = (&ForeignKey, &Parents)> {
        self.0.iter()
    }

    /// Whether a document may refer to one of the parents. It may if it omits a column of the foreign key.
    pub fn may_match(&self, document: &[u8]) -> bool {
        self.0.iter().any(|(key, parents)| values_of(document, key).is_none_or(|values| parents.contains_key(&values)))
    }

    /// Whether a document refers to a parent that has deleted its children.
    pub fn imply_deletion(&self, document: &[u8]) -> bool {
        self.0.iter().any(|(key, parents)| values_of(document, key).is_some_and(|it| parents.get(&it) == Some(&true)))
    }

    /// Prefixes that cover the keys of all children, and that the table can read cheaply. `None` if there are none.
    pub fn prefixes(&self, template: &Template, origin: &str, layout: &Layout) -> Option<BTreeSet<Bytes>> {
        let mut prefixes = BTreeSet::new();
        for ((columns, is_exact), parents) in &self.0 {
            let first = template.fields().find(|field| *field != FROM_FIELD)?;
            if !is_exact || !columns.iter().any(|column| column == first) {
                return None;
            }

            for values in parents.keys() {
                let prefix = prefix(template, origin, columns, values)?;
                let is_cheap =
                    matches!(layout.partitioning, Partitioning::Range { .. }) || keyspace::tag(&prefix) != &prefix[..];
                prefixes.insert(is_cheap.then_some(prefix)?);
            }
        }
        Some(prefixes)
    }
}

/// The values by which a document refers to its parent. `None` if it may refer to any.
pub fn values_of(document: &[u8], (columns, is_exact): &ForeignKey) -> Option<Vec<String>> {
    comparable(fields(document, columns)?, *is_exact)
}

/// Normalizes values, so that they are equal whenever a database may call them equal. `None` if that is impossible.
fn comparable(values: Vec<String>, is_exact: bool) -> Option<Vec<String>> {
    if is_exact {
        return Some(values);
    }
    let fold = |json: String| match json.strip_prefix('"').and_then(|text| text.strip_suffix('"')) {
        Some(text) if text.is_ascii() && !text.contains('\\') => Some(text.trim_end().to_ascii_lowercase()),
        Some(_) => None,
        None => Some(json),
    };
    values.into_iter().map(fold).collect()
}

/// The start of the keys that have these values.
fn prefix(template: &Template, origin: &str, columns: &[String], values: &[String]) -> Option<Bytes> {
    let texts: Vec<String> =
        values.iter().map(|json| serde_json::from_str(json).unwrap_or_else(|_| json.clone())).collect();
    let value = |field: &str| columns.iter().position(|column| column == field).map_or(UNKNOWN, |index| &texts[index]);

    // A key escapes a value that contains its separator.
    let plain = template.key(|field| Ok(Cow::Borrowed(value(field)))).ok()?;
    if template.values(std::str::from_utf8(&plain).ok()?)? != template.fields().map(value).collect::<Vec<_>>() {
        return None;
    }

    let key = template.key(|field| Ok(Cow::Borrowed(if field == FROM_FIELD { origin } else { value(field) }))).ok()?;
    let length = key.iter().position(|byte| *byte == UNKNOWN.as_bytes()[0]).unwrap_or(key.len());
    Some(key.slice(..length))
}

#[cfg(test)]
mod tests {
    use trivet_base::types::TableId;

    use super::*;

    fn of(value: &str, is_exact: bool) -> Option<References> {
        let mut references = References::default();
        let columns = ["order".to_owned()].into();
        let parent = Reference { columns, values: vec![value.to_owned()], is_exact, deletes_children: true };
        references.add(&parent).then_some(references)
    }

    #[test]
    fn every_text_that_a_collation_may_call_equal_matches() {
        let references = of(r#""Ab""#, false).unwrap();
        for (document, may_match, is_deleted) in [
            (r#"{"order":"aB  "}"#, true, true),
            (r#"{"order":"äb"}"#, true, false),
            (r#"{"order":"a\u0000b"}"#, true, false),
            (r#"{"other":1}"#, true, false),
            (r#"{"order":"abc"}"#, false, false),
            (r#"{"order":null}"#, false, false),
        ] {
            assert_eq!(references.imply_deletion(document.as_bytes()), is_deleted, "{document}");
            assert_eq!(references.may_match(document.as_bytes()), may_match, "{document}");
        }
        assert!(of(r#""é""#, false).is_none());
    }

    #[test]
    fn only_a_key_that_begins_with_the_foreign_key_gives_a_prefix() {
        let range = Partitioning::Range { group_delimiter: None };
        for (template, value, partitioning, expected) in [
            ("{{{order}}}/{id}", "7", Partitioning::Hash, Some("{7}/")),
            ("{order}/{id}", "7", Partitioning::Hash, None),
            ("{_from}/{order}/{id}", "7", range.clone(), Some("db/s.t/7/")),
            ("{id}/{order}", "7", range.clone(), None),
            ("{order}/{id}", r#""a/b""#, range, None),
        ] {
            let layout = Layout { table: TableId(1), partitioning };
            let prefixes = of(value, true).unwrap().prefixes(&Template::parse(template).unwrap(), "db/s.t", &layout);
            assert_eq!(prefixes, expected.map(|prefix| [Bytes::from(prefix)].into()), "{template}");
        }
    }
}

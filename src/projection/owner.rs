//! The owner of a document: the field whose value is its tag in the local views of its table.
//!
//! Shards call [`OwnerPath::slot_of`] while they apply a write, so its results belong to the format of the log. It must
//! also give the slot of the tag that a view derives from the same path.

use trivet_base::keyspace::slot;
use trivet_base::types::{Error, Result, Slot};

use super::definition::Definition;
use super::document::{Document, scalar_of};
use super::excerpt::shortened;
use super::key::{tag_of_text, text_of};
use super::paths::check_path;

/// Characters of expressions, lists and JSONPath. A path with one of them is almost surely a mistake.
const NOT_IN_PATHS: &str = "$[](){}*+=!<>?|&,'\"";

/// The path of the field that names the owner of a document, such as `user_id`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnerPath(String);

impl OwnerPath {
    /// Checks a path that a user has written.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn parse(path: &str) -> Result<OwnerPath> {
        check_path("the owner", path)?;
        if path.contains(|sign: char| NOT_IN_PATHS.contains(sign) || sign.is_control()) || path.trim() != path {
            return Err(Error::invalid(format!(
                "the owner names one field like user.id, without expressions or lists, not '{}'",
                shortened(path)
            )));
        }
        Ok(OwnerPath(path.to_owned()))
    }

    /// A path that was checked before it was stored.
    pub fn stored(path: impl Into<String>) -> OwnerPath {
        OwnerPath(path.into())
    }

    /// The owner with which a view is local. `None` if one document can have rows under other tags, or if the view has
    /// cuts or several sources.
    pub fn of_view(definition: &Definition) -> Option<OwnerPath> {
        let [source] = &definition.sources[..] else { return None };
        let path = source.partition_by.as_str();

        let is_computed = path.split('.').next().is_some_and(|name| source.fields.contains_key(name));
        let is_plain = source.has_plain_tag() && !is_computed && !definition.whole_transactions;
        OwnerPath::parse(path).ok().filter(|_| is_plain)
    }

    /// The path as it was written.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The slot of the owner's rows in local views. `None` for a value without an owner, which has no such rows.
    pub fn slot_of(&self, value: &[u8]) -> Option<Slot> {
        let owner = text_of(scalar_of(Document::parse(value).ok()?.raw(&self.0)?)?)?;
        Some(slot(tag_of_text(&owner).as_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Edition;

    use super::*;
    use crate::Projector;

    fn view(source: &str) -> Definition {
        Definition::parse(&format!("name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\n{source}")).unwrap()
    }

    #[test]
    fn an_owner_has_the_slot_of_the_tag_that_a_view_gives() {
        let definition = view("partition_by = 'user.id'");
        let path = OwnerPath::of_view(&definition).unwrap();

        for (id, tag) in [
            (r#""ana""#, Some("ana")),
            (r#""Müller""#, Some("M%C3%BCller")),
            (r#""M\u00fcller""#, Some("M%C3%BCller")),
            (r#""a}b""#, Some("a%7Db")),
            (r#""{a}""#, Some("%7Ba%7D")),
            ("42", Some("42")),
            ("42.0", Some("42.0")),
            ("true", Some("true")),
            (r#""first","id":"last""#, Some("last")),
            (r#""""#, None),
            ("null", None),
            ("[1]", None),
            ("no JSON", None),
        ] {
            let value = format!(r#"{{"user":{{"id":{id}}}}}"#);
            let expected = tag.map(|tag| slot(tag.as_bytes()));
            assert_eq!(path.slot_of(value.as_bytes()), expected, "{value}");

            for edition in [Edition::Sixth, Edition::NEWEST] {
                let projector = Projector::compile(&definition, edition).unwrap();
                let effects = projector.effects(0, b"k", None, Some(value.as_bytes())).effects;
                let visible = effects.iter().find(|effect| !crate::hides(&effect.key()));
                assert_eq!(visible.map(|effect| slot(&effect.tag)), expected, "{value} in {edition:?}");
            }
        }
    }

    #[test]
    fn a_view_whose_tag_is_not_one_stored_field_has_no_owner() {
        for source in [
            "partition_by = ['a', 'b']",
            "partition_by = { a = 'doc.a' }",
            "partition_by = 'a'\nfields = { a = 'doc.b' }",
            "partition_by = 'items.a'\nfor_each = 'items'",
            "partition_by = 'a'\n[[sources]]\ntable = 'u'\npartition_by = 'a'",
        ] {
            assert_eq!(OwnerPath::of_view(&view(source)), None, "{source}");
        }
        for path in ["", "a..b", "$.a", "items[0].a", "a + b", "a,b", " a"] {
            assert!(OwnerPath::parse(path).unwrap_err().message.contains("like user.id"), "{path}");
        }
    }
}

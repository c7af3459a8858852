//! The owner of a document: the field whose value is its tag in the local views of its table.
//!
//! Shards call [`OwnerPath::slots_of`] while they apply a write, so its results belong to the format of the log. It must
//! also give the slot of the tag that a view derives from the same path. The owner `42.0` has the tag of 42
//! only with SQL's results, so the path in the log says whether it has that slot too.

use std::borrow::Cow;

use trivet_base::keyspace::slot;
use trivet_base::types::{Error, Level, Result, Slot};

use super::definition::Definition;
use super::document::{Document, Scalar, scalar_of};
use super::excerpt::shortened;
use super::key::{tag_of_text, text_of};
use super::order::matching_text;
use super::paths::check_path;

/// Characters of expressions, lists and JSONPath. A path with one of them is almost surely a mistake.
const NOT_IN_PATHS: &str = "$[](){}*+=!<>?|&,'\"";
/// Begins a stored path under which a number also belongs to the owner that its shortest form names.
const BY_VALUE: char = '=';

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

    /// The path that the shards of a cluster at this level check, for the owner that the catalog names.
    pub fn checked_at(level: Level, owner: &str) -> OwnerPath {
        OwnerPath(if level >= Level::SQL_RESULTS { format!("{BY_VALUE}{owner}") } else { owner.to_owned() })
    }

    /// The owner with which a view is local. `None` if one document can have rows under other tags, or if the view demands
    /// cuts or has several sources.
    pub fn of_view(definition: &Definition) -> Option<OwnerPath> {
        let [source] = &definition.sources[..] else { return None };
        let path = source.partition_by.as_str();

        let is_computed = path.split('.').next().is_some_and(|name| source.fields.contains_key(name));
        let is_plain = source.has_plain_tag() && !is_computed && !definition.demands_cuts();
        OwnerPath::parse(path).ok().filter(|_| is_plain)
    }

    /// The path as it was written or stored.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The slots in which local views can have rows of the owner. There is none for a value without an owner, and a second
    /// one only for a number that is not in its shortest form.
    pub fn slots_of(&self, value: &[u8]) -> impl Iterator<Item = Slot> + use<> {
        let by_value = self.0.strip_prefix(BY_VALUE);
        let path = by_value.unwrap_or(&self.0);
        let owner = Document::parse(value).ok().and_then(|document| scalar_of(document.raw(path)?));
        let slot_of = |text: Cow<'_, str>| slot(tag_of_text(&text).as_bytes());

        let number = owner.clone().filter(|owner| by_value.is_some() && matches!(owner, Scalar::Number(_)));
        let written = owner.and_then(text_of).map(slot_of);
        let shortest = number.and_then(matching_text).map(slot_of).filter(|slot| Some(*slot) != written);
        written.into_iter().chain(shortest)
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
            ("true", Some("true")),
            (r#""first","id":"last""#, Some("last")),
            (r#""""#, None),
            ("null", None),
            ("[1]", None),
            ("no JSON", None),
        ] {
            let value = format!(r#"{{"user":{{"id":{id}}}}}"#);
            let expected = tag.map(|tag| slot(tag.as_bytes()));
            assert_eq!(Vec::from_iter(path.slots_of(value.as_bytes())), Vec::from_iter(expected), "{value}");

            for edition in [Edition::Previous, Edition::Current] {
                let projector = Projector::compile(&definition, edition).unwrap();
                let effects = projector.effects(0, b"k", None, Some(value.as_bytes())).effects;
                let visible = effects.iter().find(|effect| !crate::hides(&effect.key()));
                assert_eq!(visible.map(|effect| slot(&effect.tag)), expected, "{value} in {edition:?}");
            }
        }
    }

    #[test]
    fn a_number_has_the_slot_of_its_shortest_form_only_under_a_path_that_says_so() {
        let slots = |level, value: &str| Vec::from_iter(OwnerPath::checked_at(level, "id").slots_of(value.as_bytes()));
        let [written, shortest] = [slot(b"42.0"), slot(b"42")];
        assert_eq!(slots(Level::PREVIOUS, r#"{"id":42.0}"#), [written]);
        assert_eq!(slots(Level::NEWEST, r#"{"id":42.0}"#), [written, shortest]);
        assert_eq!(slots(Level::NEWEST, r#"{"id":"42.0"}"#), [written]);
        assert_eq!(slots(Level::NEWEST, r#"{"id":42}"#), [shortest]);
        assert!(NOT_IN_PATHS.contains(BY_VALUE), "no path that a release has stored may begin so");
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

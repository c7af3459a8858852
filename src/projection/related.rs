//! The other tables that a source reads, as a definition declares them: joins and fetches.

use serde::{Deserialize, Serialize};
use trivet_base::types::{Error, Result, Template, check_table_name};

use super::elements::path_inside;
use super::excerpt::shortened;
use super::paths::{OrderBy, check_include, check_name, check_order_by, check_path, one_or_more};

/// In `on`, this name stands for the key of a row.
pub const KEY_FIELD: &str = "$key";
/// Maximum number of joins, and of fetches, in all sources together.
pub const RELATED_MAX: usize = 8;
/// Maximum number of pairs in `on`.
const JOIN_FIELDS_MAX: usize = 8;

/// Adds the matching documents of a table to each document, before the view filters, groups or sorts it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a join, with table and on")]
#[non_exhaustive]
pub struct Join {
    /// The joined table's name.
    pub table: String,
    /// The fields that must be equal: one of the joined table, and one of the document.
    #[serde(with = "by_name")]
    pub on: Vec<(String, String)>,
    /// Whether the result is a list. Otherwise a second match makes the document bad.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub many: bool,
    /// A CEL expression that is true for the documents that can match.
    #[serde(default, rename = "where", skip_serializing_if = "Option::is_none")]
    pub filter: Option<String>,
    /// The order of the list. The keys of the matches decide ties.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_more")]
    pub order_by: Vec<OrderBy>,
    /// The fields of a match that the document gets; `None` means all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub include: Option<Vec<String>>,
    /// The joins of the joined table, each with the name of its field.
    #[serde(default, rename = "join", with = "by_name", skip_serializing_if = "Vec::is_empty")]
    pub joins: Vec<(String, Join)>,
    /// The fetches of each match, each with the name of its field.
    #[serde(default, rename = "fetch", with = "by_name", skip_serializing_if = "Vec::is_empty")]
    pub fetches: Vec<(String, Fetch)>,
}

/// Adds fields of another table's row when a row of the view is read. The view does not store them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a fetch, with table, key and include")]
#[non_exhaustive]
pub struct Fetch {
    /// The fetched table's name.
    pub table: String,
    /// The template of the fetched row's key, such as `{product_id}`.
    pub key: String,
    /// The fetched fields. Every reader of the view sees them, so there is no default.
    pub include: Vec<String>,
    /// The fetches of the fetched row, each with the name of its field.
    #[serde(default, rename = "fetch", with = "by_name", skip_serializing_if = "Vec::is_empty")]
    pub fetches: Vec<(String, Fetch)>,
}

/// The joins and fetches of a definition at all depths.
#[derive(Default)]
pub(crate) struct Related<'a> {
    pub joins: Vec<&'a Join>,
    pub fetches: Vec<&'a Fetch>,
}

impl<'a> Related<'a> {
    /// Adds these joins and fetches, and those inside them.
    pub fn add(&mut self, joins: &'a [(String, Join)], fetches: &'a [(String, Fetch)]) {
        for (_, join) in joins {
            self.joins.push(join);
            self.add(&join.joins, &join.fetches);
        }
        for (_, fetch) in fetches {
            self.fetches.push(fetch);
            self.add(&[], &fetch.fetches);
        }
    }
}

/// Checks the joins and fetches of one table, and those inside them.
pub(crate) fn check_related(joins: &[(String, Join)], fetches: &[(String, Fetch)]) -> Result<()> {
    for (place, (name, join)) in joins.iter().enumerate() {
        check_related_name("join", name, join.on.iter().map(|(_, ours)| ours.as_str()))?;
        join.check(&joins[place + 1..]).map_err(|error| located("join", name, error))?;
    }

    for (name, fetch) in fetches {
        let template = fetch.template().map_err(|error| located("fetch", name, error))?;
        check_related_name("fetch", name, template.fields())?;
        if joins.iter().any(|(other, _)| other == name) {
            return Err(Error::invalid(format!("a join and a fetch are both called {name}: rename one of them")));
        }
        fetch.check().map_err(|error| located("fetch", name, error))?;
    }
    Ok(())
}

/// Checks the name of a join or a fetch that finds its rows by these fields. A name like `items.product` adds a field
/// to each element of a list.
fn check_related_name<'a>(kind: &str, name: &str, mut fields: impl Iterator<Item = &'a str>) -> Result<()> {
    let Some((list, field)) = name.rsplit_once('.') else { return check_name(kind, name) };
    check_path(kind, name)?;
    check_name(kind, field)?;
    if name.contains(['"', '\\']) || name.contains(char::is_control) {
        return check_name(kind, name);
    }
    if !fields.any(|path| path_inside(list, path).is_some_and(|rest| !rest.is_empty())) {
        let text =
            format!("{kind}.{name} adds a field to each element of {list}, so it needs a path like {list}.FIELD");
        return Err(Error::invalid(text));
    }
    Ok(())
}

/// Refuses a path into the list of a join, which would never find a value. Paths may lead through `for_each`.
pub(crate) fn check_path_in_joins(path: &str, joins: &[(String, Join)], for_each: Option<&str>) -> Result<()> {
    let Some((first, rest)) = path.split_once('.') else { return Ok(()) };
    let Some((name, join)) = joins.iter().find(|(name, _)| name == first) else { return Ok(()) };

    let for_each = for_each.and_then(|list| path_inside(name, list));
    if join.many && for_each != Some("") {
        return Err(Error::invalid(format!(
            "{path} leads into the list {name}: choose its fields with include in join.{name}, use for_each, or add \
             them up in a computed field, as in sum(doc.{path})"
        )));
    }
    check_path_in_joins(rest, &join.joins, for_each)
}

fn located(kind: &str, name: &str, error: Error) -> Error {
    Error::invalid(format!("{kind}.{name}: {}", error.message))
}

impl Join {
    fn check(&self, later: &[(String, Join)]) -> Result<()> {
        check_table_name(&self.table)?;
        if !(1..=JOIN_FIELDS_MAX).contains(&self.on.len()) {
            let text = format!("on takes 1 to {JOIN_FIELDS_MAX} pairs, like {{ THEIR_FIELD = \"OUR_FIELD\" }}");
            return Err(Error::invalid(text));
        }
        for (theirs, ours) in &self.on {
            check_path("on", theirs)?;
            check_path("on", ours)?;
            let leads_into = |name: &str| path_inside(name, ours).is_some_and(|rest| !rest.is_empty());
            if let Some((name, _)) = later.iter().find(|(name, _)| leads_into(name)) {
                return Err(Error::invalid(format!("on uses {ours}, but join.{name} needs this join")));
            }
        }

        if !self.many && !self.order_by.is_empty() {
            return Err(Error::invalid("order_by sorts a list: add many = true"));
        }
        check_order_by(&self.order_by)?;
        self.include.as_deref().map_or(Ok(()), check_include)?;

        let mut paths = self.paths().chain(self.include.iter().flatten());
        paths.try_for_each(|path| check_path_in_joins(path, &self.joins, None))?;
        check_our_fields(&self.joins, None)?;
        check_related(&self.joins, &self.fetches)
    }

    /// The fields of the joined table in `on` and `order_by`.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &String> {
        self.on.iter().map(|(theirs, _)| theirs).chain(self.order_by.iter().map(|order| &order.path))
    }
}

/// The fields of a document by which these joins find their matches.
pub(crate) fn our_fields(joins: &[(String, Join)]) -> impl Iterator<Item = &String> {
    joins.iter().flat_map(|(_, join)| &join.on).map(|(_, ours)| ours)
}

/// Refuses a field in `on` that leads into the list of another join, unless the join is one for each of its elements.
pub(crate) fn check_our_fields(joins: &[(String, Join)], for_each: Option<&str>) -> Result<()> {
    for (name, join) in joins {
        let list = name.rsplit_once('.').map(|(list, _)| list).or(for_each);
        join.on.iter().try_for_each(|(_, ours)| check_path_in_joins(ours, joins, list))?;
    }
    Ok(())
}

impl Fetch {
    /// Parses `key`. The error shows how to write a template.
    pub(crate) fn template(&self) -> Result<Template> {
        Template::parse(&self.key).map_err(|_| {
            let key = shortened(&self.key);
            Error::invalid(format!("key takes a template with fields in braces, like \"{{user_id}}\", not '{key}'"))
        })
    }

    fn check(&self) -> Result<()> {
        check_table_name(&self.table)?;
        self.template()?.fields().try_for_each(|field| check_path("key", field))?;
        if self.include.is_empty() {
            return Err(Error::invalid("include names no field: list those that readers of the view may see"));
        }
        check_include(&self.include)?;
        check_related(&[], &self.fetches)
    }
}

/// Reads and writes pairs as a table, in their order. Refuses a name that occurs twice, because the JSON parser would
/// silently drop one value.
pub(crate) mod by_name {
    use std::fmt;
    use std::marker::PhantomData;

    use serde::de::{Error, MapAccess, Visitor};
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use crate::excerpt::shortened;

    /// Writes each pair as a name and its value.
    pub fn serialize<T: Serialize, S: Serializer>(pairs: &[(String, T)], to: S) -> Result<S::Ok, S::Error> {
        to.collect_map(pairs.iter().map(|(name, value)| (name, value)))
    }

    /// Reads the pairs in the order of the text.
    pub fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(from: D) -> Result<Vec<(String, T)>, D::Error> {
        from.deserialize_map(PairsVisitor(PhantomData))
    }

    struct PairsVisitor<T>(PhantomData<T>);

    impl<'de, T: Deserialize<'de>> Visitor<'de> for PairsVisitor<T> {
        type Value = Vec<(String, T)>;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a table of names and values")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<Self::Value, A::Error> {
            let mut names = std::collections::BTreeSet::new();
            let mut pairs = Vec::new();
            while let Some((name, value)) = entries.next_entry::<String, T>()? {
                if !names.insert(name.clone()) {
                    return Err(A::Error::custom(format!("{} is named twice", shortened(&name))));
                }
                pairs.push((name, value));
            }
            Ok(pairs)
        }
    }
}

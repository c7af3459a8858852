//! Orders the joins of a table by what they need, and finds those that join each element of a list.
//!
//! A thread that serves calls parses definitions, so this file looks only at the words of computed fields.

use std::collections::{BTreeMap, BTreeSet};

use super::elements::path_inside;
use super::related::Join;

/// Where a join for each element of a list puts its matches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElementJoin {
    /// The path of the list.
    pub list: String,
    /// The field that each element gets, for a join with a name like `items.product`. Without one, the document gets a
    /// list with an entry for each element, and `for_each` reads both lists side by side.
    pub field: Option<String>,
}

impl ElementJoin {
    /// `None` if the join of this name is one of the whole document. `beside` are the [`joins_beside_elements`].
    pub fn of(name: &str, beside: &[String], for_each: Option<&str>) -> Option<ElementJoin> {
        if let Some((list, field)) = name.rsplit_once('.') {
            return Some(ElementJoin { list: list.to_owned(), field: Some(field.to_owned()) });
        }
        let list = for_each.filter(|_| beside.iter().any(|known| known == name))?;
        Some(ElementJoin { list: list.to_owned(), field: None })
    }
}

/// The words in the computed field of this name, and in the computed fields that it names.
fn words_of_field<'a>(name: &str, fields: &'a BTreeMap<String, String>) -> BTreeSet<&'a str> {
    let mut words = BTreeSet::new();
    let mut unread = Vec::from_iter(fields.get(name));
    while let Some(expression) = unread.pop() {
        for word in expression.split(|sign: char| !sign.is_alphanumeric() && sign != '_') {
            if words.insert(word) {
                unread.extend(fields.get(word));
            }
        }
    }
    words
}

/// The names of the joins whose `on` reads the element of `for_each`, or a match of that element.
pub fn joins_beside_elements(
    joins: &[(String, Join)],
    fields: &BTreeMap<String, String>,
    for_each: Option<&str>,
) -> Vec<String> {
    let mut beside: Vec<String> = Vec::new();
    let Some(list) = for_each else { return beside };

    for (name, join) in joins.iter().filter(|(name, _)| !name.contains('.') && path_inside(name, list).is_none()) {
        let reads_element = |path: &str| {
            let words = words_of_field(path, fields);
            let reads_match = |other: &String| path_inside(other, path).is_some() || words.contains(other.as_str());
            path_inside(list, path).is_some() || words.contains("item") || beside.iter().any(reads_match)
        };
        if join.on.iter().any(|(_, ours)| reads_element(ours)) {
            beside.push(name.clone());
        }
    }
    beside
}

/// Moves each join behind those whose matches it reads, also in the joins of the joined tables. The others keep their
/// order, and so do joins that need each other.
pub fn sort_joins(joins: &mut Vec<(String, Join)>, fields: &BTreeMap<String, String>) {
    let needs = |(name, join): &(String, Join), other: &str| {
        let leads_into = |path: &str| path_inside(other, path).is_some_and(|rest| !rest.is_empty());
        let reads = |path: &str| leads_into(path) || words_of_field(path, fields).contains(other);
        name != other && (leads_into(name) || join.on.iter().any(|(_, ours)| reads(ours)))
    };

    let mut waiting = std::mem::take(joins);
    while !waiting.is_empty() {
        let ready = waiting.iter().position(|join| !waiting.iter().any(|(other, _)| needs(join, other)));
        let mut next = waiting.remove(ready.unwrap_or(0));
        sort_joins(&mut next.1.joins, &BTreeMap::new());
        joins.push(next);
    }
}

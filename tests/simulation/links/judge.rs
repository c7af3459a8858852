//! Compares what Trivet has with the states of the modelled servers. It shares no code with the link.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde_json::{Value, json};
use trivet_base::types::{Row, Verification};
use trivet_link::DeadLetter;

use super::databases::{Databases, Defect, IDS, Order, PLACES, Place, key_of};

/// The tables of the second part have the same rows as those of the first.
fn as_orders(text: &[u8]) -> String {
    String::from_utf8_lossy(text).replace("shop.echo_", "shop.orders_")
}

fn parse(document: &Bytes) -> Value {
    serde_json::from_str(&as_orders(document)).expect("a document is JSON")
}

/// The documents of these rows.
pub fn documents(rows: &[Row]) -> Vec<Value> {
    rows.iter().filter_map(|row| row.value.as_ref()).map(parse).collect()
}

/// Whether a document shows a row, apart from the other tables that have its key.
fn shows(document: Option<&Bytes>, row: Option<Order>) -> bool {
    let found = document.map(parse).map(|mut found| {
        found.as_object_mut().expect("an object").remove("_also");
        found
    });
    let expected = |Order { place, id, user, w, .. }| json!({ "region": "eu", "id": id, "user": format!("u{user}"), "w": w, "_from": place.origin() });
    found == row.map(expected)
}

/// The states that a key may have once all commits up to a time are applied. Each table can be ahead of the others.
fn allowed(databases: &Databases, id: u64, at: u64) -> Vec<Option<Order>> {
    let states = PLACES.map(|place| databases.since(place, id, at));
    let absent = states.iter().all(|states| states.contains(&None)).then_some(None);
    states.into_iter().flatten().filter(Option::is_some).chain(absent).collect()
}

/// Checks that a document of the table is not older than a time.
pub fn row(databases: &Databases, id: u64, document: Option<&Bytes>, at: u64) -> Result<(), String> {
    let allowed = allowed(databases, id, at);
    if allowed.iter().any(|row| shows(document, *row)) {
        return Ok(());
    }
    Err(format!("order {id} is {document:?}, but since {at} us it was only {allowed:?}"))
}

/// Checks that the rows of a user in the view are not older than a time.
pub fn list(databases: &Databases, user: u64, rows: &[Value], at: u64) -> Result<(), String> {
    for id in IDS {
        let found: Vec<Value> = rows.iter().filter(|row| row["id"] == id).cloned().collect();
        let listed =
            |row: &Option<Order>| row.filter(|row| row.user == user).map(|row| json!({ "id": id, "w": row.w }));
        let allowed = allowed(databases, id, at);
        if !allowed.iter().any(|row| listed(row).as_slice() == found) {
            return Err(format!("user {user} has {found:?} of order {id}, but since {at} us it was only {allowed:?}"));
        }
    }
    Ok(())
}

/// Checks that a final document names exactly the tables that have its key.
pub fn origins(databases: &Databases, id: u64, document: &Bytes) -> Result<(), String> {
    let document = parse(document);
    let named = document["_also"].as_array().into_iter().flatten().chain([&document["_from"]]);
    let mut named: Vec<&str> = named.filter_map(Value::as_str).collect();
    named.sort_unstable();
    let places = PLACES.into_iter().filter(|place| databases.newest(*place, id).is_some());
    let expected: Vec<String> = places.map(Place::origin).collect();
    if named == expected { Ok(()) } else { Err(format!("{expected:?} have the key of {document}")) }
}

/// Checks a verification that began after this time, while the logs have all changes. It may miss only rows whose keys
/// several tables have had since.
pub fn verification(databases: &Databases, found: &Verification, at: u64) -> Result<(), String> {
    let tables =
        |id| PLACES.iter().filter(|place| databases.since(**place, id, at).iter().any(Option::is_some)).count();
    let hidden: Vec<String> = IDS.filter(|id| tables(*id) > 1).map(|id| format!("missing: {}", key_of(id))).collect();
    let is_true = found.differences() == found.missing
        && found.examples.iter().all(|example| hidden.iter().any(|it| example.ends_with(it)));
    if is_true { Ok(()) } else { Err(format!("a verification since {at} us finds false differences: {found:?}")) }
}

/// Checks that exactly the bad rows have dead letters.
pub fn letters(databases: &Databases, letters: &[DeadLetter]) -> Result<(), String> {
    let name = |row: Order| match row.defect? {
        Defect::Undecodable => Some(key_of(row.id)),
        Defect::NullInKey => Some(format!("{} region= id={}", row.place.origin(), row.id)),
    };
    let rows = PLACES.into_iter().flat_map(|place| IDS.filter_map(move |id| databases.newest(place, id)));
    let expected: BTreeSet<String> = rows.filter_map(name).collect();
    let found: BTreeSet<String> = letters.iter().map(|letter| as_orders(&letter.key)).collect();
    if found == expected { Ok(()) } else { Err(format!("the dead letters are {found:?} instead of {expected:?}")) }
}

/// Checks that the versions of a key that stays in its table, newest first, are states of its row in their order. A
/// deletion may follow a deletion, because it changes nothing.
pub fn history(databases: &Databases, id: u64, versions: &[Row]) -> Result<(), String> {
    let mut versions: Vec<&Row> = versions.iter().rev().collect();
    versions.dedup_by(|one, other| one.value.is_none() && other.value.is_none());
    let mut states = databases.since(Place::home(id), id, 0).into_iter();
    let wrong = versions.iter().position(|version| !states.any(|state| shows(version.value.as_ref(), state)));
    wrong.map_or(Ok(()), |at| {
        Err(format!("order {id} repeats or goes back: {:?}", &versions[at.saturating_sub(2)..=at]))
    })
}

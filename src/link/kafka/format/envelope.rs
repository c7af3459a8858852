//! Recognises change events that the format `json` stores whole, and removes the excluded fields from the rows in them.

use serde_json::Value;
use serde_json::value::RawValue;
use trivet_base::types::Link;

use super::object::{Object, text};

/// How many objects, arrays and texts of JSON may surround a field of a row, within a field of an event.
const DEPTH_MAX: usize = 3;

/// The kind of a change event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Envelope {
    /// An event of Debezium.
    Debezium,
    /// An event of Canal or Maxwell.
    Unsupported,
}

impl Envelope {
    /// `None` if the object is a plain row.
    pub fn recognise(object: &Object<'_>) -> Option<Envelope> {
        let has = |name: &str| object.get(name).is_some();
        let has_operation = matches!(object.get("op"), Some("\"c\"" | "\"r\"" | "\"u\"" | "\"d\"" | "\"t\""));
        if has_operation && (has("before") || has("after")) {
            return Some(Envelope::Debezium);
        }
        ["database", "table", "type", "ts", "data"].into_iter().all(has).then_some(Envelope::Unsupported)
    }
}

/// A stored row or event without its excluded fields. `None` if it has none.
pub fn document_without_excluded(json: &str, link: &Link) -> Option<String> {
    let event = Envelope::recognise(&Object::parse(json)?).and_then(|_| without_excluded(json, link));
    without_fields(event.as_deref().unwrap_or(json), link, 1).or(event)
}

/// An event without the excluded fields of its rows, and without the statement, which can have their values. `None` if
/// it has neither.
pub fn without_excluded(event: &str, link: &Link) -> Option<String> {
    if link.to.exclude.is_empty() {
        return None;
    }
    let statement = |json: &str| (!matches!(json, "null" | "\"\"")).then_some(FieldChange::Remove);
    edit_object(event, |name, json| match name {
        "sql" => statement(json),
        "source" => {
            edit_object(json, |name, json| statement(json).filter(|_| name == "query")).map(FieldChange::Replace)
        }
        _ => without_fields(json, link, DEPTH_MAX).map(FieldChange::Replace),
    })
}

/// A value without the excluded fields. `None` if it has none.
fn without_fields(json: &str, link: &Link, depth: usize) -> Option<String> {
    let depth = depth.checked_sub(1)?;
    let inner = |json: &str| without_fields(json, link, depth);
    match json.as_bytes() {
        [b'{', ..] => edit_object(json, |name, json| match link.excludes(name) {
            true => Some(FieldChange::Remove),
            false => inner(json).map(FieldChange::Replace),
        }),
        [b'[', ..] => {
            let items: Vec<&RawValue> = serde_json::from_str(json).ok()?;
            let changed: Vec<Option<String>> = items.iter().map(|item| inner(item.get())).collect();
            let all = items.iter().zip(&changed).map(|(item, changed)| changed.as_deref().unwrap_or(item.get()));
            changed.iter().any(Option::is_some).then(|| format!("[{}]", all.collect::<Vec<_>>().join(",")))
        }
        // Debezium sends the documents of MongoDB as text.
        [b'"', b'{', ..] => inner(&text(json)?).map(|json| Value::String(json).to_string()),
        _ => None,
    }
}

/// What happens to a field.
enum FieldChange {
    Remove,
    Replace(String),
}

/// An object after the changes of its fields. `None` if no field changes.
fn edit_object(json: &str, change: impl Fn(&str, &str) -> Option<FieldChange>) -> Option<String> {
    let fields = Object::parse(json)?.0;
    let changes: Vec<Option<FieldChange>> = fields.iter().map(|(name, json)| change(name, json)).collect();
    if changes.iter().all(Option::is_none) {
        return None;
    }

    let mut members = Vec::new();
    for ((name, json), change) in fields.into_iter().zip(changes) {
        match change {
            None => members.push(format!("{}:{json}", Value::String(name))),
            Some(FieldChange::Replace(json)) => members.push(format!("{}:{json}", Value::String(name))),
            Some(FieldChange::Remove) => {}
        }
    }
    Some(format!("{{{}}}", members.join(",")))
}

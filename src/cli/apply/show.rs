//! Describes the steps of a plan, as text and as JSON.

use serde::Serialize;
use serde_json::Value;

use super::exact::{ExactJson, toml_key};
use super::export::fields;
use super::plan::{ApplyStep, StepAction};
use crate::common::text::show;

/// What a step does to one object or row.
#[derive(Serialize)]
struct ObjectChange {
    action: &'static str,
    kind: &'static str,
    name: String,
    before: ExactJson,
    after: ExactJson,
}

/// A step in the JSON output.
#[derive(Serialize)]
pub struct StepReport<'a> {
    changes: Vec<ObjectChange>,
    costs: &'a [String],
    needs_yes: bool,
}

/// The fields of a row that does not exist.
const ABSENT: ExactJson = ExactJson::Object(Vec::new());

fn changes(step: &ApplyStep) -> Vec<ObjectChange> {
    let field = |value: &[u8]| {
        let document = ExactJson::parse(value).filter(|it| it.as_str().is_none());
        let shown = document.unwrap_or_else(|| ExactJson::Plain(show(value).into()));
        ExactJson::Object(vec![("value".to_owned(), shown)])
    };

    match &step.action {
        StepAction::UnreadRow(row) => {
            let name = format!("{} {}", row.table, row.key);
            let after = field(row.text().as_bytes());
            vec![ObjectChange { action: "set", kind: "row", name, before: ABSENT, after }]
        }
        StepAction::Row { table, key, old, value } => {
            let before = old.as_ref().map_or(ABSENT, |old| field(&old.value));
            let action = if old.is_some() { "change" } else { "create" };
            vec![ObjectChange { action, kind: "row", name: format!("{table} {key}"), before, after: field(value) }]
        }
        StepAction::Catalog(change) => {
            // The first object is the subject of the step. Other unchanged ones are the tables that it needs.
            let changed = change.expected.iter().enumerate().filter(|(index, it)| *index == 0 || it.before != it.after);
            let changes = changed.map(|(_, object)| {
                let action = match (object.before.as_str(), object.after.as_str()) {
                    ("", _) => "create",
                    (_, "") => "drop",
                    _ => "change",
                };
                let defined = [&object.before, &object.after].map(|it| Value::from(fields(object.kind(), it)));
                let [before, after] = step.shown.clone().unwrap_or(defined).map(Into::into);
                ObjectChange { action, kind: object.kind().noun(), name: object.name.clone(), before, after }
            });
            changes.collect()
        }
    }
}

/// A few words that name a step in an error.
pub fn title(step: &ApplyStep) -> String {
    match &changes(step)[..] {
        [ObjectChange { action, kind, name, .. }] => format!("{action} {kind} {name}"),
        several => format!("change {} {}s", several.len(), several.first().map_or("object", |first| first.kind)),
    }
}

/// The lines of a step: each object, its old and new fields, and the costs.
pub fn text(step: &ApplyStep) -> String {
    let mut text = String::new();
    for ObjectChange { action, kind, name, before, after } in changes(step) {
        text += &format!("{action} {kind} {name}\n");
        let before = shown_fields(&before);
        let after = shown_fields(&after);
        for (sign, own, other) in [('-', &before, &after), ('+', &after, &before)] {
            let differing = own.iter().filter(|field| !other.contains(field));
            text.extend(differing.map(|(field, value)| format!("  {sign} {field} = {}\n", value.to_toml())));
        }
    }

    if !step.costs.is_empty() {
        text += &format!("  {}: {}\n", if step.destroys { "loss" } else { "cost" }, step.costs.join("; "));
    }
    text
}

/// The fields that get a line each. A link's `tables` can have dozens of entries, so each entry counts as a field.
fn shown_fields(object: &ExactJson) -> Vec<(String, &ExactJson)> {
    let mut shown = Vec::new();
    for (name, value) in object.fields() {
        match value {
            ExactJson::Object(entries) if name == "tables" => {
                shown.extend(entries.iter().map(|(table, entry)| (format!("tables.{}", toml_key(table)), entry)));
            }
            _ => shown.push((name.clone(), value)),
        }
    }
    shown
}

/// Describes a step for the JSON output.
pub fn report(step: &ApplyStep) -> StepReport<'_> {
    StepReport { changes: changes(step), costs: &step.costs, needs_yes: step.destroys }
}

//! Formats definitions in the syntax of the file, for `--export` and for the lines of a plan.

use serde_json::{Map, Value, json};
use trivet_backup::is_leftover;
use trivet_base::types::{DeclaredLocalities, QUEUE_TABLE_PREFIX, Result};
use trivet_client::Admin;
use trivet_wire::admin::{SHARDS_MAX, rule_definition};
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

use super::exact::{ExactJson, toml_key};
use super::file::is_internal;
use crate::common::time::{parse_time_ms, show_duration_ms, show_time_ms};

/// Adds `afterwards` to each switch that is on for a time. Without it, the file's `until` would turn it on for all.
pub async fn complete_timed_switches(objects: &mut [CatalogObject], admin: &Admin) -> Result<()> {
    let exported: Vec<_> = objects.iter_mut().filter(|object| object.kind() == ObjectKind::Rule).collect();
    if exported.is_empty() {
        return Ok(());
    }

    let rules = admin.rules().await?.rules;
    for object in exported {
        if let Some(rule) = rules.get(&object.name).filter(|rule| rule.afterwards.is_some()) {
            let mut definition = rule_definition(rule);
            definition["afterwards"] = json!(rule.afterwards);
            object.definition = definition.to_string();
        }
    }
    Ok(())
}

/// A file with these objects, except the tables that the cluster, queues and restores create by themselves.
pub fn file(objects: &[CatalogObject], localities: &DeclaredLocalities) -> String {
    let mut text = String::new();
    for object in objects {
        let kind = object.kind();
        let name = &object.name;
        let mut fields = fields(kind, &object.definition);

        match kind {
            ObjectKind::Setting => {
                text += if text.is_empty() { "[settings]\n" } else { "" };
                text.extend(fields.values().map(|value| format!("{name} = {}\n", toml(value))));
                continue;
            }
            ObjectKind::Unspecified => continue,
            ObjectKind::Table | ObjectKind::View if is_internal(name) || is_leftover(name) => continue,
            ObjectKind::Table if name.starts_with(QUEUE_TABLE_PREFIX) => continue,
            ObjectKind::Table | ObjectKind::View if fields.get("partitioning") != Some(&json!("range")) => {
                // Splits can give a table more shards than a new table may start with.
                fields.insert("shards".into(), object.shards.min(SHARDS_MAX).into());
            }
            _ => {}
        }

        if let Some(locality) = localities.get(name).filter(|_| kind == ObjectKind::Table) {
            let is_exported =
                |name: &&String| !(is_internal(name) || is_leftover(name) || name.starts_with(QUEUE_TABLE_PREFIX));
            let first = locality.family.iter().find(is_exported).filter(|first| *first != name);
            fields.extend(first.map(|first| ("beside".to_owned(), json!(first))));
            fields.extend(locality.owner.as_ref().map(|owner| ("owner".to_owned(), json!(owner))));
        }

        text += &format!("\n[{}s.{}]\n", kind.noun(), toml_key(name));
        text.extend(fields.iter().map(|(field, value)| format!("{field} = {}\n", toml(value))));
    }
    text.trim_start().to_owned()
}

/// The fields of a canonical definition, as people write them. Empty for an object that does not exist.
pub fn fields(kind: ObjectKind, definition: &str) -> Map<String, Value> {
    let mut fields: Map<String, Value> = serde_json::from_str(definition).unwrap_or_default();
    match kind {
        ObjectKind::Rule => {
            if fields.contains_key("plan") {
                fields.shift_remove("on");
            }
            return with_units(fields);
        }
        ObjectKind::Link => drop(fields.shift_remove("paused")),
        ObjectKind::Setting => {
            for value in fields.values_mut() {
                let typed = value.as_str().and_then(|text| text.parse::<Value>().ok());
                *value = typed.filter(|typed| typed.is_i64() || typed.is_boolean()).unwrap_or_else(|| value.take());
            }
        }
        _ => {}
    }
    fields
}

/// Replaces the stored numbers of a rule by text with units.
fn with_units(fields: Map<String, Value>) -> Map<String, Value> {
    let convert = |(field, value): (String, Value)| {
        if let Value::Object(inner) = value {
            return (field, with_units(inner).into());
        }

        let Some(number) = value.as_u64() else { return (field, value) };
        let (name, text) = match (field.strip_suffix("_ms"), field.strip_suffix("_per_mille")) {
            (Some("until"), _) if parse_time_ms(&show_time_ms(number)) == Ok(number) => ("until", show_time_ms(number)),
            (Some("off_until"), _) | (None, None) => return (field, value),
            (Some(name), _) => (name, show_duration_ms(number)),
            (_, Some(name)) => (name, format!("{}%", number as f64 / 10.0)),
        };
        (name.to_owned(), text.into())
    };
    fields.into_iter().map(convert).collect()
}

fn toml(value: &Value) -> String {
    ExactJson::from(value.clone()).to_toml()
}

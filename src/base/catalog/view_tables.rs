//! Finds and renames the tables in the definition of a view: its sources, and the tables that they join or fetch.
//!
//! These functions work on the canonical JSON, so they keep unknown fields and the order of all fields.

use serde_json::Value;

/// The fields that hold named parts. Each part has a `table`, and may have these fields too.
const NESTING_FIELDS: [&str; 2] = ["join", "fetch"];

/// The names of all tables in a definition, with repetitions. The sources come first.
pub fn tables_of_view(definition: &Value) -> impl Iterator<Item = &str> {
    let mut parts: Vec<&Value> = definition["sources"].as_array().into_iter().flatten().collect();
    let mut visited = 0;
    while let Some(&part) = parts.get(visited) {
        parts.extend(NESTING_FIELDS.iter().filter_map(|field| part[field].as_object()).flat_map(|it| it.values()));
        visited += 1;
    }
    parts.into_iter().filter_map(|part| part["table"].as_str())
}

/// Renames each table of a definition for which `new_name` returns a name.
pub fn rename_tables_of_view<'a>(definition: &mut Value, new_name: impl Fn(&str) -> Option<&'a str>) {
    let sources = definition.get_mut("sources").and_then(Value::as_array_mut);
    let mut parts: Vec<&mut Value> = sources.into_iter().flatten().collect();

    while let Some(part) = parts.pop() {
        for (field, value) in part.as_object_mut().into_iter().flatten() {
            if NESTING_FIELDS.contains(&field.as_str()) {
                parts.extend(value.as_object_mut().into_iter().flat_map(|named| named.values_mut()));
            } else if field == "table"
                && let Some(new) = value.as_str().and_then(&new_name)
            {
                *value = new.into();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// A join and a field of a document are named `table` too.
    fn definition(one: &str, other: &str) -> Value {
        let join = json!({"table": other, "on": {"table": "a"}, "fetch": {"z": {"table": one}, "y": {"table": "c"}}});
        json!({"name": "a", "sources": [{"table": one, "fields": {"table": "a"}, "join": {"table": join}}]})
    }

    #[test]
    fn joined_and_fetched_tables_are_found_and_renamed_and_nothing_else_changes() {
        let mut renamed = definition("a", "b");
        assert_eq!(Vec::from_iter(tables_of_view(&renamed)), ["a", "b", "a", "c"]);

        rename_tables_of_view(&mut renamed, |old| match old {
            "a" => Some("b"),
            "b" => Some("a"),
            _ => None,
        });
        assert_eq!(renamed.to_string(), definition("b", "a").to_string());
    }
}

//! Compares an existing view with the definition that orders need under its name.
//!
//! A view fits if it has the rows and fields that orders read. So it may have more fields, more aggregates or another
//! number of shards.

use serde_json::{Map, Value};

use super::own_fields::{CREDIT_FIELD, FIXED};

/// The first difference that matters between a view and the `needed` definition, in words. `definition` is the view's
/// canonical JSON, and `sources` are the current names of its sources, which may have been renamed.
pub(super) fn difference(needed: &str, definition: &str, sources: &[String]) -> Option<String> {
    let needed = parse(needed);
    let found = serde_json::from_str::<Value>(definition).unwrap_or_default();
    let other = |field: &str| Some(format!("has another definition than orders need (`{field}` differs)"));
    if needed["kind"] != found["kind"] {
        return other("kind");
    }

    let needed_sources = needed["sources"].as_array().map_or(&[][..], Vec::as_slice);
    for source in needed_sources {
        let table = source["table"].as_str().unwrap_or_default();
        let Some(at) = sources.iter().position(|name| name == table) else {
            return Some(format!("is derived from {}, not from {table}", sources.join(", ")));
        };
        let found = &found["sources"][at];
        let mut fields = ["where", "partition_by", "group_by", "order_by", "as"].into_iter();
        if let Some(field) = fields.find(|field| source[*field] != found[*field]) {
            return other(field);
        }

        // Without `include`, rows contain the whole document.
        // A list of orders works without own fields, so it needs only the fixed ones.
        let fixed = (needed["kind"] == "rekeyed").then(|| FIXED.map(Value::from).to_vec());
        if let (Some(needed), Some(found)) =
            (source["include"].as_array().or(fixed.as_ref()), found["include"].as_array())
            && !needed.iter().all(|field| found.contains(field))
        {
            return other("include");
        }
    }

    // Further sources only add parts to a merged document, but they add rows to a list and numbers to a total.
    if needed["kind"] != "merged" && sources.len() > needed_sources.len() {
        return other("sources");
    }

    let mut aggregates = needed["aggregates"].as_object().into_iter().flatten();
    // A file of 0.4.0 declares the view without the sum of the credit notes. Totals then report it as unknown.
    let may_lack = |name: &str| name == CREDIT_FIELD && found["aggregates"][name].is_null();
    if aggregates.any(|(name, function)| found["aggregates"][name] != *function && !may_lack(name)) {
        return other("aggregates");
    }
    None
}

/// Whether the canonical `definition` has no [`difference`] from the `needed` one, if its tables keep their names.
pub(super) fn fits(needed: &str, definition: &str) -> bool {
    let found = serde_json::from_str::<Value>(definition).unwrap_or_default();
    let sources = found["sources"].as_array().into_iter().flatten();
    let tables: Vec<String> = sources.filter_map(|source| source["table"].as_str().map(str::to_owned)).collect();
    difference(needed, definition, &tables).is_none()
}

/// The canonical `definition` with the aggregates of the `needed` one that it lacks. `None` if it lacks none, or if it
/// differs in more than that.
pub(super) fn completed(needed: &str, definition: &str) -> Option<String> {
    if !fits(needed, definition) {
        return None;
    }

    let mut found: Value = serde_json::from_str(definition).ok()?;
    let aggregates = found.get_mut("aggregates")?.as_object_mut()?;
    let present = aggregates.len();
    for (name, function) in parse(needed)["aggregates"].as_object()? {
        aggregates.entry(name).or_insert_with(|| function.clone());
    }
    (aggregates.len() > present).then(|| found.to_string())
}

/// Reads one of the definitions in `schema`. They have one field on each line, with a value that is also valid JSON.
fn parse(definition: &str) -> Value {
    let fields = |section: &str| -> Map<String, Value> {
        let field = |(name, value): (&str, &str)| {
            (name.to_owned(), serde_json::from_str(value).expect("the definitions of orders have JSON values"))
        };
        section.lines().filter_map(|line| line.split_once(" = ")).map(field).collect()
    };

    let (head, aggregates) = definition.split_once("[aggregates]").unwrap_or((definition, ""));
    let mut sections = head.split("[[sources]]").map(fields);
    let mut all = sections.next().unwrap_or_default();
    all.insert("sources".to_owned(), sections.map(Value::Object).collect());
    all.insert("aggregates".to_owned(), Value::Object(fields(aggregates)));
    Value::Object(all)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::orders::schema::VIEWS;

    /// The difference after the view at this place of `VIEWS` got another value at the JSON pointer `path`.
    fn after(view: usize, path: &str, value: Value, sources: &[&str]) -> String {
        let mut found = parse(VIEWS[view].1);
        found["shards"] = Value::Null;
        found["sources"][0]["include"] = Value::Null;
        found["sources"][0]["group_by"] = Value::Null;
        *found.pointer_mut(path).expect("a field") = value;
        let sources: Vec<String> = sources.iter().map(|&name| name.to_owned()).collect();
        difference(VIEWS[view].1, &found.to_string(), &sources).unwrap_or_default()
    }

    #[test]
    fn totals_without_credit_notes_are_completed_and_keep_their_additions() {
        let mut old = parse(VIEWS[1].1);
        old["aggregates"].as_object_mut().expect("an object").remove(CREDIT_FIELD);
        old["aggregates"]["largest"] = "max(amount)".into();

        let new = completed(VIEWS[1].1, &old.to_string()).expect("completed");
        assert!(new.contains(r#""largest":"max(amount)","trivet_credit":"sum(trivet_credit)""#), "{new}");
        assert_eq!(completed(VIEWS[1].1, &new), None);

        old["sources"][0]["table"] = "sales".into();
        assert_eq!(completed(VIEWS[1].1, &old.to_string()), None, "the view of another program");
    }

    #[test]
    fn a_view_fits_if_it_has_the_rows_and_fields_that_orders_read() {
        assert_eq!(after(0, "/shards", json!(1), &["orders"]), "");
        assert_eq!(after(0, "/sources/0/include", json!(FIXED), &["orders"]), "");
        assert_eq!(after(0, "/sources/0/table", json!("orders_new"), &["orders"]), "", "the table was renamed");
        assert_eq!(after(2, "/name", json!("x"), &["product_base", "product_spec", "product_price", "stock"]), "");
        assert_eq!(after(1, "/aggregates/trivet_credit", Value::Null, &["orders"]), "", "0.4.0 has created it");
        for (view, path, value, field) in [
            (0, "/kind", json!("merged"), "`kind`"),
            (0, "/sources/0/include", json!(["amount"]), "`include`"),
            (0, "/sources/0/order_by", json!(["created_ms"]), "`order_by`"),
            (1, "/sources/0/where", Value::Null, "`where`"),
            (1, "/sources/0/group_by", json!(["status"]), "`group_by`"),
            (1, "/aggregates/spent", json!("max(amount)"), "`aggregates`"),
        ] {
            assert!(after(view, path, value, &["orders"]).contains(field), "{path}");
        }
        assert!(after(1, "/name", json!("x"), &["orders", "more"]).contains("`sources`"));
        assert_eq!(after(1, "/name", json!("x"), &["orders_old"]), "is derived from orders_old, not from orders");
    }
}

//! The definitions of the views of orders, and their comparison with the views that exist.
//!
//! A view *fits* if it has the rows and fields that the service reads. So it may have more fields, more aggregates or another
//! number of shards. Two views have a *previous form*, which earlier releases create, and which an upgrade replaces.

use serde_json::Value;
use serde_json::json;
use trivet_base::types::Level;
use trivet_wire::orders::own_fields::{CREDIT_FIELD, CURRENCY_FIELD, FIXED, LATE_PAYMENT_FIELD, REFUNDED_FIELD};
use trivet_wire::orders::tables::{
    ARCHIVE_BY_USER, ARCHIVE_STATS, INDEX_BY_CHANGE, INDEX_BY_STATUS, INDEX_BY_TIME, INDEX_OF_ARCHIVE, ORDERS,
    ORDERS_ARCHIVE, ORDERS_BY_USER, PRODUCT_BASE, PRODUCT_PRICE, PRODUCT_SPEC, PRODUCTS, USER_STATS,
};

use crate::merchant::index;

/// The views that setups can create.
pub const VIEWS: [&str; 9] = [
    ORDERS_BY_USER,
    USER_STATS,
    ARCHIVE_BY_USER,
    ARCHIVE_STATS,
    PRODUCTS,
    INDEX_BY_TIME,
    INDEX_BY_STATUS,
    INDEX_OF_ARCHIVE,
    INDEX_BY_CHANGE,
];
/// The filter with which views skip the rows of earlier releases that are no orders.
const ONLY_ORDERS: &str = "!key.startsWith('{')";

/// How a view compares with what the service needs under its name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fit {
    Current,
    Previous,
    /// The first difference that matters, in words.
    Differs(String),
}

/// The definition of one of the [`VIEWS`] in a cluster at this level.
pub fn definition_at(level: Level, name: &str) -> Value {
    let mut definition = if level >= Level::TABLE_SETS { current(name) } else { previous_form(name) };
    let source = &mut definition["sources"][0];
    if level >= Level::TABLE_SETS {
        definition["whole_transactions"] = false.into();
    } else if source["table"] == ORDERS {
        let filters: Vec<&str> = [ONLY_ORDERS].into_iter().chain(source["where"].as_str()).collect();
        source["where"] = filters.join(" && ").into();
    }
    definition
}

fn current(name: &str) -> Value {
    let (kind, sources) = match name {
        ORDERS_BY_USER => {
            ("rekeyed", json!([{"table": ORDERS, "partition_by": "user_id", "order_by": ["-created_ms"]}]))
        }
        ARCHIVE_BY_USER => {
            let include = ["order.order_id", "order.status", "order.amount", "order.created_ms"];
            let source = json!({"table": ORDERS_ARCHIVE, "partition_by": "order.user_id", "order_by": ["-order.created_ms"], "include": include});
            ("rekeyed", json!([source]))
        }
        USER_STATS => return totals(name, ORDERS, ""),
        ARCHIVE_STATS => return totals(name, ORDERS_ARCHIVE, "order."),
        INDEX_BY_TIME => ("rekeyed", index::sources(ORDERS, "", json!("part"))),
        INDEX_BY_STATUS => ("rekeyed", index::sources(ORDERS, "", json!(["status", "part"]))),
        INDEX_OF_ARCHIVE => ("rekeyed", index::sources(ORDERS_ARCHIVE, "order.", json!(["order.status", "part"]))),
        INDEX_BY_CHANGE => ("rekeyed", index::sources_by_change()),
        PRODUCTS => {
            let parts = [(PRODUCT_BASE, "base"), (PRODUCT_SPEC, "spec"), (PRODUCT_PRICE, "price")];
            let sources = parts.map(|(table, part)| json!({"table": table, "partition_by": "product_id", "as": part}));
            ("merged", json!(sources))
        }
        _ => unreachable!("{name} is no view of orders"),
    };
    json!({"name": name, "kind": kind, "on_bad_document": "skip", "sources": sources})
}

/// The totals of each user in each currency. `prefix` leads from a row of the table to its order.
///
/// One view has the refunds too, so that a reader sees each refund in `spent` and in `total_refunded`, or in neither.
fn totals(name: &str, table: &str, prefix: &str) -> Value {
    let is_void = is_void(prefix);
    let by_amount = format!("coalesce({prefix}{REFUNDED_FIELD}, 0)");
    let received = format!("coalesce({prefix}{LATE_PAYMENT_FIELD}, {prefix}amount + {by_amount})");
    json!({
        "name": name,
        "kind": "aggregate",
        "on_bad_document": "skip",
        "sources": [{
            "table": table,
            "where": format!("doc.{prefix}status != 'cancelled' || has(doc.{prefix}{REFUNDED_FIELD})"),
            "partition_by": format!("{prefix}user_id"),
            "group_by": [format!("{prefix}{CURRENCY_FIELD}")],
        }],
        "aggregates": {
            "orders": format!("sum({is_void} ? 0 : 1)"),
            "spent": format!("sum({is_void} ? 0 : {prefix}amount)"),
            "first": format!("min({is_void} ? null : {prefix}created_ms)"),
            "last": format!("max({is_void} ? null : {prefix}created_ms)"),
            CREDIT_FIELD: format!("sum({is_void} ? 0 : coalesce({prefix}{CREDIT_FIELD}, 0))"),
            "total_refunded": format!("sum({prefix}status == 'refunded' ? {received} : {by_amount})"),
        },
    })
}

/// The test for an order that adds only its refunds to the totals. One with a late payment is no sale while it is `refunding`.
fn is_void(prefix: &str) -> String {
    format!("{prefix}status in ['cancelled', 'refunded'] || coalesce({prefix}{LATE_PAYMENT_FIELD}, 0) > 0")
}

fn previous_form(name: &str) -> Value {
    let mut definition = current(name);
    let source = definition["sources"][0].as_object_mut().expect("a source is an object");
    match name {
        ARCHIVE_BY_USER => drop(source.remove("order_by")),
        USER_STATS => {
            source.remove("group_by");
            source.insert("where".to_owned(), "doc.status != 'cancelled' && doc.status != 'refunded'".into());
            definition["aggregates"] = json!({
                "orders": "count",
                "spent": "sum(amount)",
                "first": "min(created_ms)",
                "last": "max(created_ms)",
                CREDIT_FIELD: format!("sum({CREDIT_FIELD})"),
            });
        }
        _ => {}
    }
    definition
}

/// The tables that one of the [`VIEWS`] reads.
pub fn sources_of(name: &str) -> &'static [&'static str] {
    match name {
        PRODUCTS => &[PRODUCT_BASE, PRODUCT_SPEC, PRODUCT_PRICE],
        ARCHIVE_BY_USER | ARCHIVE_STATS | INDEX_OF_ARCHIVE => &[ORDERS_ARCHIVE],
        INDEX_BY_CHANGE => &[ORDERS, ORDERS_ARCHIVE],
        _ => &[ORDERS],
    }
}

/// Compares the canonical `definition` of one of the [`VIEWS`]. `sources` are the current names of its tables.
pub fn fit(name: &str, definition: &str, sources: &[&str]) -> Fit {
    let found = serde_json::from_str::<Value>(definition).unwrap_or_default();
    let Some(difference) = difference(&current(name), &found, sources) else { return Fit::Current };

    // Version 0.4 has no sum of the credit notes.
    let mut previous = previous_form(name);
    if let Some(aggregates) = previous.get_mut("aggregates").and_then(Value::as_object_mut) {
        aggregates.remove(CREDIT_FIELD);
    }
    if self::difference(&previous, &found, sources).is_none() { Fit::Previous } else { Fit::Differs(difference) }
}

fn difference(needed: &Value, found: &Value, sources: &[&str]) -> Option<String> {
    let other = |field: &str| Some(format!("has another definition than orders need (`{field}` differs)"));
    if needed["kind"] != found["kind"] {
        return other("kind");
    }

    let needed_sources = needed["sources"].as_array().map_or(&[][..], Vec::as_slice);
    for source in needed_sources {
        let table = source["table"].as_str().unwrap_or_default();
        let Some(at) = sources.iter().position(|name| *name == table) else {
            return Some(format!("is derived from {}, not from {table}", sources.join(", ")));
        };
        let found = &found["sources"][at];
        if filter_of(source) != filter_of(found) {
            return other("where");
        }
        let mut fields = ["partition_by", "group_by", "order_by", "as", "with_changed_ms"].into_iter();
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
    if aggregates.any(|(name, function)| found["aggregates"][name] != *function) {
        return other("aggregates");
    }
    None
}

/// The `where` of a source, without [`ONLY_ORDERS`].
fn filter_of(source: &Value) -> &str {
    let filter = source["where"].as_str().unwrap_or_default();
    filter.strip_prefix(ONLY_ORDERS).map_or(filter, |rest| rest.trim_start_matches(" && "))
}

/// Whether this is the name of a view that a setup can create.
pub fn is_view(name: &str) -> bool {
    VIEWS.contains(&name)
}

/// The name and the fit of a canonical definition whose tables keep their names. `None` if it has another name.
fn named_fit(definition: &str) -> Option<(&'static str, Fit)> {
    let found: Value = serde_json::from_str(definition).ok()?;
    let name = VIEWS.into_iter().find(|name| found["name"] == *name)?;
    let tables: Vec<&str> = found["sources"].as_array()?.iter().filter_map(|source| source["table"].as_str()).collect();
    Some((name, fit(name, definition, &tables)))
}

/// Whether orders read the view with this canonical definition: it has one of their names, and the rows that they need.
pub fn is_view_of_orders(definition: &str) -> bool {
    matches!(named_fit(definition), Some((_, Fit::Current | Fit::Previous)))
}

/// The current form of a view in its previous form, with the additions of its users. `None` for any other definition.
pub fn upgraded_view(definition: &str) -> Option<String> {
    let (name, Fit::Previous) = named_fit(definition)? else { return None };
    Some(in_current_form(name, definition))
}

/// Like [`upgraded_view`], for a definition that is known to be in its previous form.
pub fn in_current_form(name: &str, definition: &str) -> String {
    let needed = current(name);
    let mut found: Value = serde_json::from_str(definition).expect("the definition was read before");
    let settings: &[&str] = if name == USER_STATS { &["group_by", "where"] } else { &["order_by"] };
    for setting in settings {
        found["sources"][0][setting] = needed["sources"][0][setting].clone();
    }

    // The view now reads the refunded orders too. The aggregates of its users keep their meaning.
    let own_aggregates = found.get_mut("aggregates").and_then(Value::as_object_mut).into_iter().flatten();
    for (_, function) in own_aggregates {
        *function = without_void_orders(function.as_str().unwrap_or_default()).into();
    }

    found["whole_transactions"] = false.into();
    for (aggregate, function) in needed["aggregates"].as_object().into_iter().flatten() {
        found["aggregates"][aggregate] = function.clone();
    }
    found.to_string()
}

/// An aggregate that ignores cancelled and refunded orders. `? :` binds weakest, so the argument needs no parentheses.
fn without_void_orders(aggregate: &str) -> String {
    let unless_void = format!("({} ? null : ", is_void(""));
    let aggregate = if aggregate.trim() == "count" { "count(1)" } else { aggregate };
    let functions = ["count", "count_distinct", "sum", "avg", "min", "max"];
    functions
        .iter()
        .fold(aggregate.to_owned(), |text, name| text.replace(&format!("{name}("), &[name, &*unless_void].concat()))
}

#[cfg(test)]
mod tests {
    use trivet_projection::Definition;

    use super::*;

    fn canonical(definition: &Value) -> String {
        Definition::parse(&definition.to_string()).expect("a definition").to_json()
    }

    /// The fit after a view got another value at the JSON pointer `path`.
    fn after(name: &str, path: &str, value: Value, sources: &[&str]) -> Fit {
        let mut found = current(name);
        found["shards"] = Value::Null;
        found["sources"][0]["include"] = Value::Null;
        *found.pointer_mut(path).expect("a field") = value;
        fit(name, &found.to_string(), sources)
    }

    #[test]
    fn each_view_fits_as_it_is_created_and_after_its_upgrade() {
        for name in VIEWS {
            let created = canonical(&definition_at(Level::NEWEST, name));
            assert_eq!(fit(name, &created, sources_of(name)), Fit::Current, "{created}");
            assert_eq!(upgraded_view(&created), None);
        }

        let mut old = definition_at(Level::PREVIOUS, USER_STATS);
        old["aggregates"].as_object_mut().expect("an object").remove(CREDIT_FIELD);
        old["aggregates"]["largest"] = "max(amount)".into();
        for (name, old) in [(USER_STATS, old), (ARCHIVE_BY_USER, definition_at(Level::PREVIOUS, ARCHIVE_BY_USER))] {
            let new = upgraded_view(&canonical(&old)).expect("a previous form");
            assert_eq!(new.contains(&format!("max({} ? null : amount)", is_void(""))), name == USER_STATS, "{new}");
            assert_eq!(fit(name, &Definition::parse(&new).expect("valid").to_json(), sources_of(name)), Fit::Current);
        }
    }

    #[test]
    fn a_view_fits_if_it_has_the_rows_and_fields_that_orders_read() {
        assert_eq!(after(ORDERS_BY_USER, "/shards", json!(1), &[ORDERS]), Fit::Current);
        assert_eq!(after(ORDERS_BY_USER, "/sources/0/include", json!(FIXED), &[ORDERS]), Fit::Current);
        assert_eq!(after(ORDERS_BY_USER, "/sources/0/table", json!("renamed_since"), &[ORDERS]), Fit::Current);
        assert_eq!(
            after(PRODUCTS, "/name", json!("x"), &[PRODUCT_BASE, PRODUCT_SPEC, PRODUCT_PRICE, "stock"]),
            Fit::Current
        );

        for (name, path, value, sources, cause) in [
            (ORDERS_BY_USER, "/kind", json!("merged"), &[ORDERS][..], "`kind`"),
            (ORDERS_BY_USER, "/sources/0/include", json!(["amount"]), &[ORDERS], "`include`"),
            (ORDERS_BY_USER, "/sources/0/order_by", json!(["created_ms"]), &[ORDERS], "`order_by`"),
            (USER_STATS, "/sources/0/where", Value::Null, &[ORDERS], "`where`"),
            (USER_STATS, "/sources/0/group_by", json!(["status"]), &[ORDERS], "`group_by`"),
            (USER_STATS, "/aggregates/spent", json!("max(amount)"), &[ORDERS], "`aggregates`"),
            (USER_STATS, "/name", json!("x"), &[ORDERS, "more"], "`sources`"),
            (USER_STATS, "/name", json!("x"), &["orders_old"], "is derived from orders_old, not from orders"),
        ] {
            let fit = after(name, path, value, sources);
            assert!(matches!(&fit, Fit::Differs(why) if why.contains(cause)), "{path}: {fit:?}");
        }
    }
}

//! Tests samples against the whole view, and their findings about mistaken definitions.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use trivet_base::types::{Edition, Level, Timestamp};

use super::*;
use crate::{Definition, MemoryView, ReplacementRisks, ReplacementSample};

const ORDERS: &str = r#"
name = "v"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "user_id"
fetch.customer = { table = "users", key = "{user_id}", include = ["name"] }
[sources.join.lines]
table = "lines"
on = { order_id = "id" }
many = true
order_by = ["-position"]
fetch.product = { table = "products", key = "{product_id}", include = ["title"] }
"#;
const SELLERS: &str = r#"
name = "v"
kind = "aggregate"
order_by = ["-sold"]
aggregates = { sold = "count", buyers = "count_distinct(order.user_id)" }
[[sources]]
table = "lines"
join.order = { table = "orders", on = { "$key" = "order_id" } }
where = "doc.order != null"
partition_by = "order.status"
group_by = ["product_id"]
fetch.product = { table = "products", key = "{product_id}", include = ["title"] }
"#;
/// Joins its own table, and matches by a field of an inner join.
const NESTED: &str = r#"
name = "v"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "id"
[sources.join.bought]
table = "lines"
on = { "order.user_id" = "user_id" }
many = true
where = "doc.position > 0"
join.order = { table = "orders", on = { id = "order_id" } }
"#;
const AMPLE: SampleLimits = SampleLimits { source_rows: 1_000, joined_rows: 1_000, bytes: 1 << 20 };

/// Order 0 has no lines, order 12 does not exist, and neither do user 3 and product 4.
fn table(name: &str) -> BTreeMap<Bytes, Bytes> {
    let (rows, document): (u32, fn(u32) -> Value) = match name {
        "orders" => (12, |id| json!({"id": id, "user_id": id % 4, "status": "paid"})),
        "lines" => (36, |id| json!({"order_id": 1 + id % 12, "position": id / 12, "product_id": id % 5})),
        "visits" => (300, |id| json!({"id": id, "user_id": if id < 200 { 3 } else { 1 }})),
        "users" => (3, |id| json!({"name": format!("user {id}")})),
        _ => (4, |id| json!({"title": format!("product {id}")})),
    };
    (0..rows).map(|id| (id.to_string().into(), document(id).to_string().into())).collect()
}

fn run<S: Sampler>(mut sampler: S) -> S {
    while let Some(read) = sampler.next_read() {
        let mut rows = table(&read.table);
        rows.retain(|key, _| read.keys.as_ref().is_none_or(|keys| keys.contains(key)));
        let row = |(key, value)| Row { key, timestamp: Timestamp::ZERO, value: Some(value), expires_ms: None };
        let is_complete = rows.into_iter().map(row).all(|row| sampler.add_row(&row));
        sampler.end_read(is_complete, &|| false).expect("computed");
    }
    sampler
}

fn parse(text: &str) -> Definition {
    Definition::parse(text).expect("a definition")
}

fn sample(text: &str, limits: SampleLimits) -> ViewSample {
    run(ViewSample::compile(&parse(text), Edition::Current, limits).expect("compiled"))
}

fn whole_view(text: &str) -> Vec<(Bytes, Bytes)> {
    let definition = parse(text);
    let tables = definition.source_tables().into_iter().map(table).collect();
    MemoryView::compute(&definition, Edition::Current, tables).and_then(|view| view.rows()).expect("computed")
}

fn risks(old: &str, new: &str, limits: SampleLimits) -> ReplacementRisks {
    let sample = ReplacementSample::new(&parse(old), Edition::Current, &parse(new), Level::NEWEST, limits);
    run(sample.expect("compiled")).risks()
}

#[test]
fn a_sample_of_whole_tables_has_the_rows_of_the_view_and_no_warning() {
    let including = ORDERS.replace("fetch.customer", "include = ['user_id', 'customer', 'lines']\nfetch.customer");
    for (text, rows) in [(ORDERS, 12), (SELLERS, 5), (NESTED, 12), (&including, 12)] {
        let sample = sample(text, AMPLE);
        assert_eq!(sample.rows(), whole_view(text));
        assert_eq!((sample.rows().len(), sample.is_complete()), (rows, true));
        assert_eq!((sample.warnings(), sample.lacking(&[])), (Vec::new(), Ok(Vec::new())));
    }

    let expected = [
        "join.lines: 1 of 12 sampled documents unmatched in lines",
        "fetch.customer: 1 of 4 sampled keys unmatched in users",
        "join.lines.fetch.product: 1 of 5 sampled keys unmatched in products",
    ];
    assert_eq!(Vec::from_iter(sample(ORDERS, AMPLE).matches().map(MatchFindings::summary)), expected);
}

#[test]
fn a_limited_sample_shows_only_whole_rows() {
    let mut limits = vec![SampleLimits { source_rows: 3, ..AMPLE }];
    limits.extend([5, 20, 35].map(|joined_rows| SampleLimits { joined_rows, ..AMPLE }));
    limits.extend([500, 2_000, 4_000].map(|bytes| SampleLimits { bytes, ..AMPLE }));

    for text in [ORDERS, NESTED] {
        let expected = whole_view(text);
        assert_eq!(sample(text, limits[0]).rows().len(), 3);
        for &limits in &limits {
            let sample = sample(text, limits);
            assert!(sample.rows().iter().all(|row| expected.contains(row)), "{limits:?}: {:?}", sample.rows());
            assert!(!sample.is_complete() && sample.warnings().is_empty(), "{limits:?}: {:?}", sample.warnings());
        }
    }
}

#[test]
fn misspelt_fields_of_joins_and_fetches_are_reported() {
    for (right, wrong, words) in [
        (
            "order_id",
            "orderid",
            "join.lines: no sampled document of lines has the field orderid; did you mean order_id?",
        ),
        ("{product_id}", "{product_di}", "did you mean product_id?"),
        ("title", "titel", "join.lines.fetch.product: no sampled document of products has the field titel"),
        ("{user_id}", "u-{user_id}", "fetch.customer finds no row of users for any sampled key"),
    ] {
        let warnings = sample(&ORDERS.replace(right, wrong), AMPLE).warnings();
        assert!(warnings.concat().contains(words), "{warnings:?}");
    }

    for (text, field, meant) in [
        (ORDERS.replace("{user_id}", "{usr_id}"), "usr_id", "user_id"),
        (SELLERS.replace("order_id", "orderid").replace("\"$key\"", "id"), "orderid", "order_id"),
        (SELLERS.replace("status", "staus"), "order.staus", "order.status"),
    ] {
        assert_eq!(sample(&text, AMPLE).lacking(&[]), Ok(vec![(0, field.to_owned(), Some(meant.to_owned()))]));
    }
}

#[test]
fn a_fetch_that_fails_only_for_the_first_rows_gives_no_warning() {
    let text = "name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 'visits'\npartition_by = []\norder_by = ['id']\n\
                fetch.user = { table = 'users', key = '{user_id}', include = ['name'] }";
    let sample = sample(text, AMPLE);
    assert_eq!(sample.warnings(), Vec::<String>::new());
    assert_eq!(sample.rows(), whole_view(text)[..20]);
}

#[test]
fn a_replacement_is_judged_by_joined_documents() {
    let plain = "name = 'v'\nkind = 'rekeyed'\nsources = [{ table = 'lines', partition_by = 'product_id' }]";
    for (old, new) in [(plain, SELLERS), (SELLERS, plain), (SELLERS, ORDERS), (ORDERS, NESTED)] {
        let ReplacementRisks { losses, warnings, unchecked } = risks(old, new, AMPLE);
        assert_eq!([losses, warnings, unchecked].concat(), Vec::<String>::new());
    }

    for (old, right, wrong, words) in [
        (SELLERS, "status", "staus", "33 of its 33 sampled documents of lines would be bad"),
        (SELLERS, "order_id", "orderid", "accepts 0 of 36"),
        (ORDERS, "many = true\norder_by = [\"-position\"]", "", "several matches"),
        (ORDERS, "order_id", "orderid", "loses the fields of join.lines"),
        (ORDERS, "{user_id}", "{usr_id}", "loses the fields of fetch.customer"),
    ] {
        let losses = risks(old, &old.replace(right, wrong), AMPLE).losses;
        assert!(losses.concat().contains(words), "{wrong}: {losses:?}");
    }
}

#[test]
fn unread_matches_are_neither_a_loss_nor_a_proof() {
    let limits = SampleLimits { joined_rows: 5, ..AMPLE };
    for (added, unchecked) in [("order_by = ['id']", 0), ("where = 'size(doc.lines) == 3'", 1)] {
        let found = risks(ORDERS, &ORDERS.replace("fetch.customer", &format!("{added}\nfetch.customer")), limits);
        assert_eq!((found.losses, found.unchecked.len()), (Vec::new(), unchecked));
    }

    assert_eq!(risks(ORDERS, &ORDERS.replace("order_id", "orderid"), limits).losses.len(), 1);

    let selective = ORDERS.replace("fetch.customer", "where = 'doc.id == 9'\nfetch.customer");
    let widened = risks(ORDERS, &selective, SampleLimits { source_rows: 2, ..AMPLE });
    assert_eq!([widened.losses, widened.unchecked].concat(), Vec::<String>::new());
}

#[test]
fn the_order_of_groups_and_whole_transactions_count_as_differences() {
    let difference = parse(SELLERS).difference(&parse(&SELLERS.replace("-sold", "sold"))).expect("a difference");
    assert!(difference.contains(r#"order_by[0] is "-sold", not "sold""#), "{difference}");

    let plain = "name = 'v'\nkind = 'rekeyed'\nsources = [{ table = 't', partition_by = 'a' }]";
    let whole = |text: &str| parse(&format!("whole_transactions = true\n{text}"));
    assert!(parse(plain).difference(&whole(plain)).is_some());
    assert_eq!(parse(ORDERS).difference(&whole(ORDERS)), None);
}

#[test]
fn the_cost_of_a_change_follows_the_steps() {
    let cost = ViewCost::of(&parse(ORDERS), Edition::Current).expect("planned");
    let changes = cost.changes.iter().map(|it| (it.table.as_str(), it.versions, it.versions_per_match));
    assert_eq!(Vec::from_iter(changes), [("orders", 2, 0), ("lines", 1, 1), ("products", 0, 0), ("users", 0, 0)]);
    assert_eq!(cost.steps, ["join lines", "store the rows"]);
}

//! Tests the limits of the evaluator. tests/expressions compares it with DuckDB.

use serde_json::{Value, json};
use trivet_base::types::Edition;

use crate::{Definition, Projector};

fn view(mut source: Value) -> Definition {
    source["table"] = json!("t");
    source.as_object_mut().unwrap().entry("partition_by").or_insert(json!([]));
    Definition::parse(&json!({"name": "v", "kind": "rekeyed", "sources": [source]}).to_string()).unwrap()
}

/// The tags and rows of a document, or why it is bad.
fn rows(projector: &Projector, document: &str) -> Result<Vec<String>, String> {
    let parts = projector.contributions(0, b"k", document.as_bytes())?;
    Ok(parts.iter().map(|part| format!("{:?} {:?}", part.tag, part.rows)).collect())
}

/// The row of a document in a view with these fields, or why the document is bad.
fn row(fields: &Value, document: &Value) -> Result<Value, String> {
    let include: Vec<&String> = fields.as_object().unwrap().keys().collect();
    let projector = Projector::compile(&view(json!({"fields": fields, "include": include})), Edition::Current).unwrap();
    let parts = projector.contributions(0, b"k", document.to_string().as_bytes())?;
    Ok(serde_json::from_slice(&parts[0].rows[0].1).unwrap())
}

#[test]
fn a_failed_calculation_costs_only_its_value() {
    let fields = json!({
        "hours": "(timestamp(doc.shipped) - timestamp(doc.placed)).getHours()",
        "share": "doc.postage / doc.total",
        "double": "doc.text * 2",
        "long": "doc.text + doc.text",
        "net": "doc.total - coalesce(doc.discount, 1)",
        "mean": "avg([1, doc.text, null, 2])",
    });
    let order = json!({"placed": "2026-03-01", "shipped": null, "postage": 5, "total": 0, "text": "x".repeat(9_000)});
    let expected = json!({"hours": null, "share": null, "double": null, "long": null, "net": -1, "mean": 1.5});
    assert_eq!(row(&fields, &order), Ok(expected));
}

#[test]
fn computed_fields_read_each_other_in_any_order_and_stored_fields_first() {
    let fields = json!({
        "a_gross": "doc.net * 1.5",
        "net": "price * doc.quantity",
        "price": "decimal(doc.price)",
        "quantity": "100",
        "text": "doc.price + ' EUR'",
    });
    let expected = json!({"a_gross": 7.5, "net": 5, "price": 2.5, "quantity": 100, "text": "2.50 EUR"});
    assert_eq!(row(&fields, &json!({"price": "2.50", "quantity": 2})), Ok(expected));

    let large = view(json!({"fields": {"net": "doc.total - 10"}, "where": "net > 50 && doc.net < 90"}));
    let projector = Projector::compile(&large, Edition::Current).unwrap();
    let passes = |total: i32| !rows(&projector, &json!({"total": total}).to_string()).unwrap().is_empty();
    assert_eq!([60, 61, 100].map(passes), [false, true, false]);
    assert_eq!(large.warnings(), [""; 0]);
}

#[test]
fn an_expression_cannot_take_unbounded_time_or_memory() {
    let document = json!({"l": vec![1; 4_000], "s": "x".repeat(500_000)});
    for expression in [
        "doc.l.exists(a, doc.l.exists(b, a > b))",
        "coalesce(size(doc.l.map(a, doc.l.map(b, b))), 0)",
        "size(doc.l.map(a, doc.s + doc.s))",
        "doc.l.map(a, doc.l) == doc.l.map(b, doc.l)",
        "doc.l.all(a, lower(doc.s) != '')",
        "sum(doc.l.map(a, doc).l)",
    ] {
        let why = row(&json!({"x": expression}), &document).expect_err(expression);
        assert!(why.contains("steps"), "{expression}: {why}");
    }
    assert_eq!(row(&json!({"x": "doc.l.map(a, doc.s)"}), &document), Ok(json!({"x": null})));
}

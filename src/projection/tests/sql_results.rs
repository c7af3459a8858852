//! The cases in which SQL's results differ from those of the previous release, which a view keeps until it is rebuilt.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Value, json};
use trivet_base::types::{Edition, Lookup};

use crate::{Definition, KeyFormat, MemoryView};

const EDITIONS: [Edition; 2] = [Edition::Previous, Edition::Current];
const SALE: &str = r#"{"total":100,"refunded":80,"coupon":null,"zip":"10115","price":"19.90","id":42.0,"status":"paid",
    "at":"2026-04-02 00:00:00","seconds":1774996215}"#;

fn view(mut source: Value, aggregate: Option<&str>) -> Definition {
    source["table"] = json!("t");
    source.as_object_mut().expect("an object").entry("partition_by").or_insert(json!([]));
    let mut view = json!({"name": "v", "kind": "rekeyed", "sources": [source]});
    if let Some(aggregate) = aggregate {
        view["kind"] = json!("aggregate");
        view["aggregates"] = json!({"x": aggregate});
    }
    Definition::parse(&view.to_string()).expect("a definition")
}

fn rows(view: &Definition, edition: Edition, documents: &[impl AsRef<str>]) -> Vec<(Bytes, Bytes)> {
    let keys = (0..).map(|number: u32| Bytes::from(number.to_string()));
    let table: BTreeMap<_, _> = keys.zip(documents.iter().map(|it| Bytes::from(it.as_ref().to_owned()))).collect();
    MemoryView::compute(view, edition, vec![table]).expect("a view").stored_rows()
}

/// The values of the rows in both editions, each as one text.
fn values(view: &Definition, documents: &[impl AsRef<str>]) -> [String; 2] {
    EDITIONS.map(|edition| {
        let rows = rows(view, edition, documents);
        rows.iter().map(|(_, value)| String::from_utf8_lossy(value)).collect::<Vec<_>>().join(" ")
    })
}

fn with_values(values: &str) -> Vec<String> {
    values.split(' ').map(|value| format!(r#"{{"a":{value}}}"#)).collect()
}

#[test]
fn each_place_of_an_expression_gives_the_result_of_its_edition() {
    for (expression, previous_in_where, previous_in_fields, in_sql) in [
        ("doc.refunded / doc.total > 0.5", "false", "true", "true"),
        ("doc.coupon != 'A'", "true", "true", "null"),
        ("doc.coupon > 'A'", "null", "false", "null"),
        ("doc.coupon in ['A']", "false", "false", "null"),
        ("doc.total in [1, doc.coupon]", "false", "false", "null"),
        ("doc.zip == 10115", "false", "false", "true"),
        ("doc.zip in [10115]", "false", "false", "true"),
        ("doc.status != 5", "true", "true", "null"),
        ("doc.price * 2 > 39", "null", "null", "true"),
        ("sum([doc.price, 1]) > 20", "false", "false", "true"),
        ("max(doc.price, '5') == '5'", "true", "true", "false"),
        ("string(doc.zip + doc.price) == '10134.9'", "false", "false", "true"),
        ("doc.zip + '-' + doc.price == '10115-19.90' && doc.zip + '7' == '101157'", "true", "true", "true"),
        ("doc.price > '5'", "false", "false", "true"),
        ("doc.zip < '20' && doc.price != '19.9'", "true", "true", "true"),
        ("doc.price == '19.9'", "false", "false", "false"),
        ("doc.at <= '2026-04-02'", "false", "false", "true"),
        ("doc.at == '2026-04-02T02:00:00+02:00'", "false", "false", "true"),
        ("doc.at > '2026-04-02 00:00'", "true", "true", "false"),
        ("type(doc.id) == int", "false", "true", "true"),
        ("date(doc.seconds) == '1970-01-21'", "true", "true", "null"),
        ("date(timestamp(doc.seconds)) == '2026-03-31'", "true", "true", "true"),
    ] {
        let in_fields = view(json!({"fields": {"x": expression}, "include": ["x"]}), None);
        let expected = [previous_in_fields, in_sql].map(|result| format!(r#"{{"x":{result}}}"#));
        assert_eq!(values(&in_fields, &[SALE]), expected, "{expression}");

        for (edition, result) in EDITIONS.into_iter().zip([previous_in_where, in_sql]) {
            let condition = format!("({expression}) == {result}");
            assert_eq!(rows(&view(json!({"where": condition}), None), edition, &[SALE]).len(), 1, "{condition}");

            let join = json!({"join": {"same": {"table": "t", "on": {"id": "id"}, "where": condition}}, "where": "has(doc.same)"});
            assert_eq!(rows(&view(join, None), edition, &[SALE]).len(), 1, "{condition} in a join");
        }
    }
}

#[test]
fn aggregates_take_decimal_texts_for_numbers_and_the_sum_of_nothing_is_null() {
    for (aggregate, written, previous, in_sql) in [
        ("sum(a)", "null", "0", "null"),
        ("sum(a)", "5 -5", "0", "0"),
        ("sum(a) + 1", "null", "1", "null"),
        ("sum(coalesce(a, 0))", "null", "0", "0"),
        ("sum(trivet_credit)", "5", "0", "0"),
        ("sum(a)", r#"10 "19.90" "n/a""#, "10", "29.9"),
        ("avg(a)", r#"10 "20""#, "10", "15"),
        ("max(a)", r#"20 "9.90""#, r#""9.90""#, "20"),
        ("min(a)", r#""120.00" "9.90""#, r#""120.00""#, r#""9.90""#),
        ("max(a) + min(a)", r#""100.00" "9.50""#, r#""9.50100.00""#, "109.5"),
        ("count_distinct(a)", r#"42 42.0 "42" "042" "42.0""#, "4", "3"),
        ("count_distinct(a, a)", r#"42 42.0 "42""#, "2", "1"),
    ] {
        let expected = [previous, in_sql].map(|result| format!(r#"{{"x":{result}}}"#));
        assert_eq!(values(&view(json!({}), Some(aggregate)), &with_values(written)), expected, "{aggregate}");
    }
}

#[test]
fn a_number_has_one_partition_and_one_group_and_a_group_of_texts_keeps_its_type() {
    let documents = with_values(r#"42 42.0 4.2e1 "42" "7" "1.10""#);
    let partitions = view(json!({"partition_by": "a"}), Some("count"));
    let count_of_42 = |edition| rows(&partitions, edition, &documents).into_iter().find(|(key, _)| key == "{42}");
    let counts = EDITIONS.map(|edition| count_of_42(edition).expect("a row").1);
    assert_eq!(counts, [r#"{"a":"42","x":2}"#, r#"{"a":"42","x":4}"#]);

    assert_eq!(
        values(&view(json!({"group_by": "a"}), Some("count")), &documents),
        [
            r#"{"a":42,"x":3} {"a":"1.10","x":1} {"a":"42","x":1} {"a":"7","x":1}"#,
            r#"{"a":42,"x":4} {"a":"1.10","x":1} {"a":"7","x":1}"#
        ]
    );

    // A group of texts also keeps the key of its row.
    let groups = view(json!({"group_by": ["a", "b"]}), Some("count_distinct(a)"));
    let [previous, in_sql] = EDITIONS.map(|edition| rows(&groups, edition, &[r#"{"a":"7","b":7}"#]));
    assert_eq!(previous, in_sql);
}

#[test]
fn groups_sort_by_the_number_in_an_extreme() {
    let documents = with_values(r#""100.00" "3.00" 20"#);
    let mut groups = view(json!({"group_by": "a"}), Some("max(a)"));
    groups.order_by = vec!["-x".to_owned().into()];

    let format = KeyFormat::of(&groups);
    let (start, end) = format.range("v", &Lookup::all().above("x", 10)).expect("a range");
    let keys = rows(&groups, Edition::Current, &documents).into_iter().map(|(key, _)| key);
    let selected: Vec<Bytes> = keys.filter(|key| (&start..&end).contains(&key)).collect();
    let decoded = format.decode(selected.iter()).expect("keys of the view");
    let sorted_by: Vec<Bytes> = decoded.into_iter().map(|key| key.order_by).collect();
    assert_eq!(sorted_by, [r#"{"x":"100.00","a":"100.00"}"#, r#"{"x":20,"a":20}"#]);
}

#[test]
fn a_lookup_takes_a_day_for_its_midnight() {
    let times = r#""2026-04-01T23:59:59Z" "2026-04-02" "2026-04-02T02:00:00+02:00" "2026-04-02T00:00:00.5Z""#;
    let by_time = view(json!({"order_by": ["a"]}), None);

    for (lookup, expected) in [
        (Lookup::all().at_most("a", "2026-04-02"), [2, 3]),
        (Lookup::all().equal("a", "2026-04-02 00:00:00"), [1, 2]),
        (Lookup::all().above("a", "2026-04-02"), [2, 1]),
        (Lookup::all().at_least("a", "2026-04-02T00"), [2, 3]),
    ] {
        let found = EDITIONS.map(|edition| {
            let (start, end) = KeyFormat::of(&by_time).in_edition(edition).range("v", &lookup).expect("a range");
            rows(&by_time, edition, &with_values(times)).iter().filter(|(key, _)| start <= *key && *key < end).count()
        });
        assert_eq!(found, expected, "{lookup:?}");
    }
}

#[test]
fn replace_turns_an_amount_with_a_currency_into_a_number_once_all_nodes_know_it() {
    let sum = view(json!({}), Some("sum(decimal(doc.a.replace('$', '').replace(',', '')))"));
    let total = rows(&sum, Edition::Current, &with_values(r#""$1,275" "$9.50""#));
    assert_eq!(total[0].1, r#"{"x":1284.5}"#);

    assert!(sum.check_expressions(Edition::Current).is_ok());
    assert!(sum.check_expressions(Edition::Previous).is_err());
}

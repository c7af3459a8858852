//! Compares fetches by keys of two columns with a search by the values of these columns.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;
use serde_json::{Value, json};
use trivet_base::types::{Edition, FieldKind, Template};

use super::Fetcher;
use crate::Definition;

type Table = BTreeMap<Bytes, Bytes>;
type Columns = (&'static str, &'static str);

const TEXTS: [&str; 10] = ["a", "b", "a/a", "a/b", "b/a", "a/", "/", "a_b", "ab/c", "ab_c"];
const BASE64: [&str; 5] = ["abcd", "ab/c", "/b/c", "////", "a/=="];

/// Fetches a row for each pair of values, and returns the titles. A missing row gives null.
fn titles(key: &str, table: &Table, wanted: &[Columns]) -> Vec<Value> {
    let text = format!(
        "name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 'items'\npartition_by = []\n\
         fetch.product = {{ table = 'products', key = '{key}', include = ['title'] }}"
    );
    let fetcher = Fetcher::compile(&Definition::parse(&text).unwrap(), Edition::Current).unwrap();
    let rows: Vec<_> = wanted.iter().map(|(x, y)| (Bytes::new(), json!({"x": x, "y": y}).to_string().into())).collect();

    let mut page = fetcher.begin(&rows);
    while let Some((_, keys)) = page.next_keys() {
        keys.iter().for_each(|key| page.add(key, table.get(key)));
    }
    page.finish().iter().map(|row| serde_json::from_slice::<Value>(row).unwrap()["product"]["title"].clone()).collect()
}

fn title((first, second): Columns) -> Value {
    json!(format!("{first} and {second}"))
}

/// Stores the rows under the keys that a link would give them.
fn linked(template: &str, kinds: [FieldKind; 2], rows: &[Columns]) -> Table {
    let template = Template::parse(template).unwrap();
    let stored = |&(first, second): &Columns| {
        let key = template.unique_key(&[(first, kinds[0]), (second, kinds[1])]).unwrap();
        let row = json!({"first": first, "second": second, "title": title((first, second)), "_from": "db/shop.t"});
        (key, row.to_string().into())
    };
    rows.iter().map(stored).collect()
}

/// The types of two columns, the rows of their table, and the values to fetch.
fn tables() -> impl Strategy<Value = ([FieldKind; 2], Vec<Columns>, Vec<Columns>)> {
    let kind = || prop::sample::select(&[FieldKind::Text, FieldKind::Binary][..]);
    let value = |kind| prop::sample::select(if kind == FieldKind::Text { &TEXTS[..] } else { &BASE64[..] });
    [kind(), kind()].prop_flat_map(move |kinds| {
        let rows = || prop::collection::vec((value(kinds[0]), value(kinds[1])), 1..40);
        (Just(kinds), rows(), rows())
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 300,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_fetch_finds_the_row_of_a_link_that_has_its_values((kinds, rows, wanted) in tables()) {
        let expected = |wanted: &[Columns]| -> Vec<Value> {
            wanted.iter().map(|row| if rows.contains(row) { title(*row) } else { Value::Null }).collect()
        };
        for prefix in ["", "shop/"] {
            let table = linked(&format!("{prefix}{{first}}/{{second}}"), kinds, &rows);
            prop_assert_eq!(titles(&format!("{prefix}{{x}}/{{y}}"), &table, &wanted), expected(&wanted));

            // The template has a constant in place of the second column.
            if let Some(&(_, constant)) = wanted.iter().find(|(_, second)| !second.contains('/')) {
                let wanted: Vec<Columns> = wanted.iter().map(|&(first, _)| (first, constant)).collect();
                prop_assert_eq!(titles(&format!("{prefix}{{x}}/{constant}"), &table, &wanted), expected(&wanted));
            }
        }
    }
}

#[test]
fn a_row_of_an_application_is_found_by_its_plain_key_without_the_values_in_it() {
    let table = Table::from([
        ("ab/c/d".into(), r#"{"title":"wanted"}"#.into()),
        ("ab_c/d".into(), r#"{"title":"another row"}"#.into()),
        ("ab_c/e".into(), r#"{"title":"another row"}"#.into()),
    ]);

    let found = titles("{x}/{y}", &table, &[("ab/c", "d"), ("ab/c", "e")]);

    assert_eq!(found, [json!("wanted"), Value::Null]);
}

#[test]
fn a_row_of_an_application_is_found_if_its_key_also_splits_into_the_swapped_values() {
    let table = Table::from([("a/a/a".into(), r#"{"x":"a/a","y":"a","title":"wanted"}"#.into())]);

    assert_eq!(titles("{x}/{y}", &table, &[("a/a", "a")]), [json!("wanted")]);
}

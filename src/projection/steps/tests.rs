//! Compares views with steps with answers that were worked out separately, and rounds with a fresh evaluation.

mod combined;
mod gaps;
mod previous_release;

use std::collections::BTreeSet;

use bytes::Bytes;
use proptest::prelude::*;
use serde_json::{Value, json};
use trivet_base::types::{Edition, ViewDescriptor};

use super::evaluation::{LAYOUT, MemorySnapshots, Table};
use super::{InputReader, MemoryView, StepInput, ViewPlan};
use crate::recompute::MemoryRows;
use crate::{Definition, RowChange, apply};

const ORDERS: &str = r#"
name = "v"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "user"
join.lines = { table = "lines", on = { order = "id" }, many = true, order_by = ["-n"] }
"#;

const BEST_SELLERS: &str = r#"
name = "v"
kind = "aggregate"
order_by = ["-pieces"]
aggregates = { lines = "count", pieces = "sum(n)", most = "max(n)", buyers = "count_distinct(order.user)" }
[[sources]]
table = "lines"
join.order = { table = "orders", on = { id = "order" } }
where = "doc.order != null"
partition_by = []
group_by = ["product"]
"#;

const NESTED: &str = r#"
name = "v"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "user"
join.parent = { table = "orders", on = { "$key" = "n" }, include = ["user"] }
join.lines = { table = "lines", on = { order = "id" }, many = true, join.p = { table = "orders", on = { id = "product" } } }
"#;

fn table(rows: &[Value]) -> Table {
    rows.iter().enumerate().map(|(key, row)| (key.to_string().into(), row.to_string().into())).collect()
}

fn evaluate(definition: &str, tables: Vec<Table>) -> MemoryView {
    let definition = Definition::parse(definition).unwrap().for_edition(Edition::Current).unwrap();
    definition.check_expressions(Edition::Current).unwrap();
    MemoryView::compute(&definition, Edition::Current, tables).unwrap()
}

fn values(view: &MemoryView) -> Value {
    view.rows().unwrap().iter().map(|(_, row)| serde_json::from_slice::<Value>(row).unwrap()).collect()
}

fn bad_reasons(view: &MemoryView) -> Vec<String> {
    let main = &view.plan.steps[view.plan.main];
    let documents = view.documents(main.inputs[0]).unwrap();
    documents.iter().filter_map(|(key, value)| main.projector.contributions(0, key, value).err()).collect()
}

#[test]
fn a_join_matches_numbers_in_any_spelling_but_never_nulls() {
    let orders = table(&[json!({"id": 42, "user": "a"}), json!({"id": null, "user": "a", "lines": 1})]);
    let lines = table(&[json!({"order": 42.0, "n": 9}), json!({"order": "42", "n": 10}), json!({"order": null})]);

    let expected = json!([
        {"id": 42, "user": "a", "lines": [{"order": "42", "n": 10}, {"order": 42.0, "n": 9}]},
        {"id": null, "user": "a", "lines": []},
    ]);
    assert_eq!(values(&evaluate(ORDERS, vec![orders, lines])), expected);
}

#[test]
fn an_order_is_bad_instead_of_partial() {
    let long_key = Table::from([(vec![b'k'; 4_000].into(), r#"{"order":1}"#.into())]);
    for (lines, why) in [
        (table(&vec![json!({"order": 1}); 1_001]), "join.lines has more than 1000 matches"),
        (table(&[json!({"order": 1, "n": "x".repeat(600)})]), "a match of join.lines is bad: its values in order_by"),
        (table(&vec![json!({"order": 1, "text": "x".repeat(600_000)}); 2]), "more than 1 MiB"),
        (long_key, "its key has more than"),
    ] {
        let view = evaluate(ORDERS, vec![table(&[json!({"id": 1, "user": "a"})]), lines]);
        assert_eq!(values(&view), json!([]));
        assert!(bad_reasons(&view)[0].contains(why), "{:?}", bad_reasons(&view));
    }
}

#[test]
fn groups_keep_their_types_and_count_each_buyer_once() {
    let orders = table(&[json!({"id": 1, "user": "a"}), json!({"id": 2, "user": "a"}), json!({"id": 3})]);
    let line = |order: i32, product: Value, n: i32| json!({"order": order, "product": product, "n": n});
    let lines = table(&[
        line(1, json!(7), 2),
        line(2, json!(7.0), 3),
        line(3, json!("7,"), 9),
        line(1, json!(null), 1),
        line(4, json!(7), 50),
    ]);

    let expected = json!([
        {"product": "7,", "lines": 1, "pieces": 9, "most": 9, "buyers": 0},
        {"product": 7, "lines": 2, "pieces": 5, "most": 3, "buyers": 1},
        {"product": null, "lines": 1, "pieces": 1, "most": 1, "buyers": 1},
    ]);
    assert_eq!(values(&evaluate(BEST_SELLERS, vec![lines, orders])), expected);
}

#[test]
fn steps_store_no_unused_field() {
    let stored = |note: &str| {
        let tables = vec![table(&[json!({"order": 1, "note": note})]), table(&[json!({"id": 1, "note": note})])];
        evaluate(BEST_SELLERS, tables).stored.0
    };
    assert_eq!(stored("one"), stored("other"));
}

#[test]
fn fetches_fill_lists_and_each_other() {
    let fetch = r#"fetch.p = { table = "things", key = "{p}", include = ["up"], fetch.top = { table = "things", key = "{up}", include = ["name"] } } }"#;
    let definition = ORDERS.replace(r#"["-n"] }"#, &format!(r#"["-n"], {fetch}"#));
    let lines = table(&[json!({"order": 1, "p": 0}), json!({"order": 1, "p": 1}), json!({"order": 1})]);
    let things = table(&[json!({"up": 1, "secret": 1}), json!({"name": "all"})]);

    let view = evaluate(&definition, vec![table(&[json!({"id": 1, "user": "a"})]), lines, things]);
    let expected = json!([{"order": 1, "p": {"up": 1, "top": {"name": "all"}}}, {"order": 1, "p": {"top": null}}, {"order": 1, "p": null}]);
    assert_eq!(values(&view)[0]["lines"], expected);
}

#[test]
fn keys_are_found_as_imports_write_them() {
    let definition = "name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = []\n\
        join.joined = { table = 't', on = { '$key' = 'id' } }\nfetch.fetched = { table = 't', key = '{id}', include = ['id'] }";
    for (key, id, is_found) in
        [("17.0", "17.0", true), ("17", "17.0", true), ("1.50", "1.50", true), ("1.1", "\"1.10\"", false)]
    {
        let rows = values(&evaluate(definition, vec![Table::from([(key.into(), format!("{{\"id\":{id}}}").into())])]));
        assert_eq!([rows[0]["joined"].is_object(), rows[0]["fetched"].is_object()], [is_found; 2], "{key} {id}");
    }
}

#[test]
fn a_calculation_with_a_missing_match_leaves_the_other_aggregates_alone() {
    let definition = BEST_SELLERS
        .replace("doc.order != null", "true")
        .replace("sum(n)", "sum(n * order.rate + 0 * doc['order']['rate'])");
    let lines = table(&[json!({"order": 1, "n": 2}), json!({"order": 9, "n": 5})]);
    let view = evaluate(&definition, vec![lines, table(&[json!({"id": 1, "rate": 3})])]);
    assert_eq!(values(&view), json!([{"product": null, "lines": 2, "pieces": 6, "most": 5, "buyers": 0}]));
}

#[test]
fn filters_compare_times_as_lookups_do() {
    let rows = ["2030-01-01T12:00:00.5Z", "2030-01-01T13:00:00+02:00"].map(|at| json!({"at": at}).to_string().into());
    let tests = ["at > 2030-01-01T12:00:00Z".parse().unwrap()];
    assert_eq!(trivet_base::document::pass_all(&tests, &rows, crate::sort_text), [true, false]);
}

#[test]
fn definitions_that_cannot_work_are_refused() {
    let fetch = r#"fetch.c = { table = "users", key = "{user}", include = ["name"] }"#;
    for (definition, hint) in [
        (format!("{ORDERS}{fetch}\nwhere = \"doc.c.name == 'x'\""), "use join.c"),
        (format!("{ORDERS}{fetch}\ninclude = [\"id\"]"), "needs user in the rows"),
        (format!("{ORDERS}include = [\"lines.n\"]"), "leads into the list lines"),
        (format!("{NESTED}order_by = [\"parent.n\"]"), "add n to include of join.parent"),
        (format!("on_bad_document = \"stop\"{ORDERS}"), "whole transactions"),
        (format!("{ORDERS}join.'tags.p' = {{ table = 't', on = {{ id = 'id' }} }}"), "a path like tags.FIELD"),
        (ORDERS.replace("] }", "], include = ['n'] }\nwhere = 'doc.lines.all(l, has(l.x))'"), "add x to include"),
        (BEST_SELLERS.replace("-pieces", "n"), "the rows hold product, lines"),
    ] {
        let compiled = Definition::parse(&definition).and_then(|parsed| ViewPlan::compile(&parsed, Edition::Current));
        let message = compiled.err().expect(hint).message;
        assert!(message.contains(hint), "{message}");
    }
}

#[test]
fn the_canonical_form_shows_the_cuts_and_reads_back() {
    for text in [ORDERS, BEST_SELLERS, NESTED] {
        let definition = Definition::parse(text).unwrap();
        assert_eq!(Definition::parse(&definition.to_json()).unwrap(), definition);
        assert!(ViewDescriptor { definition: definition.to_json(), ..ViewDescriptor::default() }.has_cuts());
    }
}

#[test]
fn the_stored_rows_of_steps_keep_their_form() {
    let tables = vec![table(&[json!({"order": 1, "product": "p"}), json!({})]), table(&[json!({"id": 1, "user": 5})])];
    let rows = |edition| -> Vec<String> {
        let definition = Definition::parse(BEST_SELLERS).unwrap().for_edition(edition).unwrap();
        let stored = MemoryView::compute(&definition, edition, tables.clone()).unwrap().all_rows();
        let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).replace('\u{1}', "^");
        stored.iter().map(|(key, value)| format!("{} {}", text(key), text(value))).collect()
    };

    let previous = [
        r#"{^0:!af63ac4c86019afc}d1 {}"#,
        r#"{^0:=1}a/0 {"user":5}"#,
        r#"{^0:=1}d0 {"product":"p"}"#,
        r#"{^1:2/^2:"p"/5} {}"#,
        r#"{^1:2/^2:"p"/5}^t 1"#,
        r#"{^2:"p"} {"lines":1,"pieces":0,"most":null,"buyers":1}"#,
        r#"{^2:"p"}^t 2 1 0 1"#,
        r#"{all}:cffd:40700000/"p" {"product":"p","lines":1,"pieces":0,"most":null,"buyers":1}"#,
    ];
    assert_eq!(rows(Edition::Previous), previous);

    let with_sql_results = [
        r#"{^1:3/^2:"p"/5} {}"#,
        r#"{^1:3/^2:"p"/5}^t 1"#,
        r#"{^2:"p"} {"lines":1,"pieces":null,"most":null,"buyers":1,"":0}"#,
        r#"{^2:"p"}^t 2 1 0 0 1 0"#,
        r#"{all}:ef:40700000/"p" {"product":"p","lines":1,"pieces":null,"most":null,"buyers":1}"#,
    ];
    assert_eq!(rows(Edition::Current), [&previous[..3], &with_sql_results].concat());
}

/// Runs one round. Each page has a reader of its own, and the pages of an input arrive in reverse order.
fn run_round(plan: &ViewPlan, stored: &mut MemoryRows, old: &[Table], new: &[Table], page_steps: usize) {
    let at_cut = stored.0.clone();
    let mut written = BTreeSet::new();
    for input in plan.waves().concat() {
        let snapshots = match input {
            StepInput::Table(table) => MemorySnapshots::new(&old[table], &new[table]),
            StepInput::Step(_) => MemorySnapshots::new(&at_cut, &stored.0),
        };

        let mut pages = Vec::new();
        let mut next = Some(LAYOUT.table_range().0);
        while let Some(start) = next {
            let mut reader = InputReader::new(plan, input, LAYOUT, (start, LAYOUT.table_range().1), snapshots.clone());
            let documents = (0..page_steps).flat_map(|_| reader.advance().unwrap());
            pages.push(ViewPlan::fold(documents.flat_map(|document| plan.effects(input, &document).effects).collect()));
            next = reader.position().cloned();
        }

        for mut effects in pages.into_iter().rev() {
            effects.retain(|effect| {
                !matches!(effect.change, RowChange::Delete { .. }) || !written.contains(&effect.key())
            });
            for (key, value) in apply(&effects, stored).unwrap() {
                written.insert(key.clone());
                match value {
                    Some(value) => stored.0.insert(key, value),
                    None => stored.0.remove(&key),
                };
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn rounds_lead_to_the_rows_of_a_fresh_evaluation(
        definition in prop::sample::select(vec![ORDERS, BEST_SELLERS, NESTED]),
        rounds in prop::collection::vec(prop::collection::vec((0..2_usize, 0..7_u8, prop::option::weighted(0.8, [0..6_u8, 0..3, 0..3])), 1..12), 6),
        page_steps in 1..9_usize,
    ) {
        let mut tables = vec![Table::new(); 2];
        let MemoryView { plan, mut stored, .. } = evaluate(definition, tables.clone());
        for writes in rounds {
            let old = tables.clone();
            for (table, key, fields) in writes {
                let key = Bytes::from(key.to_string());
                let Some([id, user, n]) = fields else {
                    tables[table].remove(&key);
                    continue;
                };
                let document = json!({"id": id, "order": (id > 0).then_some(id / 2), "user": user, "product": user, "n": n});
                tables[table].insert(key, document.to_string().into());
            }

            run_round(&plan, &mut stored, &old, &tables, page_steps);
            prop_assert_eq!(&stored.0, &evaluate(definition, tables.clone()).stored.0);

            // Each order is in its user's list, or has a gap there.
            if definition == NESTED {
                let rows = stored.0.keys().filter(|key| !crate::hides(key)).count();
                prop_assert_eq!(rows + crate::tests::gaps_in(&stored.0).len(), tables[0].len());
            }
        }
    }
}

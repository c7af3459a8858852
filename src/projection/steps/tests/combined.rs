//! Steps that use each other: joins and fetches for the elements of a list, joins without a limit, and formulas. A naive
//! model computes the answers from the tables.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;
use serde_json::{Value, json};
use trivet_base::types::{Edition, Row, Timestamp};

use super::{MemoryView, Table, evaluate, run_round, table, values};
use crate::{Definition, Omissions, SampleLimits, Sampler, ViewSample};

fn definition(kind: &str, top: &str, source: &str) -> String {
    format!("name = 'v'\nkind = '{kind}'\n{top}\n[[sources]]\ntable = 'ours'\npartition_by = []\n{source}")
}

fn omissions(view: &MemoryView) -> Omissions {
    let rows = view.plan.steps.iter().filter_map(|step| view.stored.0.get(&step.projector.omissions_key()?));
    let mut all = Omissions::default();
    rows.for_each(|row| all += Omissions::parse(row).unwrap());
    all
}

/// The rows and the warnings of a sample that reads all rows.
fn sample(definition: &str, tables: &[Table]) -> (Vec<(Bytes, Bytes)>, Vec<String>) {
    let definition = Definition::parse(definition).unwrap();
    let limits = SampleLimits { source_rows: 10_000, joined_rows: 10_000, bytes: 1 << 24 };
    let mut sample = ViewSample::compile(&definition, Edition::Current, limits).unwrap();
    while let Some(read) = sample.next_read() {
        let place = definition.source_tables().iter().position(|name| *name == read.table).unwrap();
        for (key, value) in
            tables[place].iter().filter(|(key, _)| read.keys.as_ref().is_none_or(|keys| keys.contains(key)))
        {
            sample.add_row(&Row {
                key: key.clone(),
                timestamp: Timestamp(1),
                value: Some(value.clone()),
                expires_ms: None,
            });
        }
        sample.end_read(true, &|| false).unwrap();
    }

    let censuses = sample.censuses();
    let lacking =
        sample.lacking(&Vec::from_iter(&censuses)).unwrap().into_iter().map(|(_, field, _)| format!("lacks {field}"));
    let remarks = definition.remarks(&Vec::from_iter(&censuses), Edition::Current);
    let bad = censuses.iter().flat_map(|census| census.unfit.keys().cloned());
    (sample.rows(), sample.warnings().into_iter().chain(remarks).chain(lacking).chain(bad).collect())
}

/// The rows of a view, which a sample must show too, without a warning.
fn answer(definition: &str, tables: &[Table]) -> Value {
    let view = evaluate(definition, tables.to_vec());
    assert_eq!(sample(definition, tables), (view.rows().unwrap(), Vec::new()), "{definition}");
    assert_eq!(omissions(&view), Omissions::default(), "{definition}");
    values(&view)
}

fn shop() -> [Table; 2] {
    let item = |id: u8, n: u8| json!({"id": id, "n": n});
    let orders =
        [json!({"items": [item(0, 2), item(1, 1), item(0, 4)], "ids": [1, 9]}), json!({"items": [item(9, 5)]})];
    [table(&orders), table(&[json!({"id": 0, "kind": "food", "up": 1}), json!({"id": 1, "kind": "home"})])]
}

#[test]
fn each_element_of_a_stored_list_gets_its_match() {
    let by_kind = "for_each = 'items'\njoin.p = { table = 'theirs', on = { id = 'items.id' } }";
    let pieces = definition("aggregate", "aggregates.n = 'sum(items.n)'", &format!("{by_kind}\ngroup_by = 'p.kind'"));
    let expected = json!([{"kind": null, "n": 5}, {"kind": "food", "n": 6}, {"kind": "home", "n": 1}]);
    assert_eq!(answer(&pieces, &shop()), expected);

    // The second join is written first, and needs the match of each element.
    let parents = format!(
        "join.up = {{ table = 'theirs', on = {{ '$key' = 'p.up' }} }}\n{by_kind}\nwhere = \"doc.up.kind == 'home'\""
    );
    let expected = json!([{"items": {"n": 2}, "p": {"kind": "food"}}, {"items": {"n": 4}, "p": {"kind": "food"}}]);
    assert_eq!(
        answer(&definition("rekeyed", "", &format!("{parents}\ninclude = ['items.n', 'p.kind']")), &shop()),
        expected
    );

    let inside = "join.'items.p' = { table = 'theirs', on = { id = 'items.id' }, include = ['kind'] }\n\
                  fields.food = \"doc.items.filter(i, i.p.kind == 'food').sum(i, i.n)\"\ninclude = ['food', 'items.p']";
    let kinds = json!([{"p": {"kind": "food"}}, {"p": {"kind": "home"}}, {"p": {"kind": "food"}}]);
    let expected = json!([{"food": 6, "items": kinds}, {"food": null, "items": [{"p": null}]}]);
    assert_eq!(answer(&definition("rekeyed", "", inside), &shop()), expected);

    let of_ids = "for_each = 'ids'\njoin.p = { table = 'theirs', on = { id = 'ids' } }\ninclude = ['ids', 'p.kind']\norder_by = 'p.kind'";
    assert_eq!(
        answer(&definition("rekeyed", "", of_ids), &shop()),
        json!([{"ids": 9}, {"ids": 1, "p": {"kind": "home"}}])
    );
}

#[test]
fn each_element_of_a_stored_list_gets_its_fetched_fields() {
    let fetch = |name: &str, key: &str| {
        format!("fetch.'{name}' = {{ table = 'theirs', key = '{{{key}}}', include = ['kind'] }}")
    };
    let item = |id: u8, kind: &str| json!({"id": id, "p": {"kind": kind}});
    let expected =
        json!([{"items": [item(0, "food"), item(1, "home"), item(0, "food")]}, {"items": [{"id": 9, "p": null}]}]);
    for source in [
        fetch("p", "items.id"),
        fetch("items.p", "items.id"),
        format!("{}\nfor_each = 'items'\ndistinct = true", fetch("p", "items.id")),
    ] {
        assert_eq!(answer(&definition("rekeyed", "", &format!("{source}\ninclude = ['items.id']")), &shop()), expected);
    }

    let of_ids = definition("rekeyed", "", &format!("{}\ninclude = ['ids']", fetch("p", "ids")));
    assert_eq!(answer(&of_ids, &shop()), json!([{"ids": [1, 9], "p": [{"kind": "home"}, null]}, {"p": null}]));

    let ranked =
        format!("for_each = 'items'\ngroup_by = 'items.id'\nwhere = 'item.id == 1'\n{}", fetch("p", "items.id"));
    assert_eq!(
        answer(&definition("aggregate", "aggregates.n = 'count'", &ranked), &shop())[0]["p"],
        json!({"kind": "home"})
    );
}

#[test]
fn a_document_of_the_joined_table_matches_with_those_of_its_elements_that_have_the_value() {
    let [orders, products] = shop();
    let source = "join.sales = { table = 'theirs', on = { 'items.id' = 'id' }, many = true }\n\
                  fields = { orders = 'size(doc.sales)', n = 'sum(doc.sales.items.n)' }";
    let tables = [products, orders];
    let totals = definition("rekeyed", "", &format!("{source}\ninclude = ['orders', 'n']"));
    assert_eq!(answer(&totals, &tables), json!([{"orders": 1, "n": 6}, {"orders": 1, "n": 1}]));

    let by_ids =
        definition("rekeyed", "", "join.o = { table = 'theirs', on = { ids = 'id' }, many = true }\ninclude = ['o']");
    let shown = answer(&by_ids, &tables);
    assert_eq!((&shown[0]["o"], &shown[1]["o"][0]["ids"]), (&json!([]), &json!([1])));
}

#[test]
fn the_minimum_and_the_maximum_of_one_list_are_both_right() {
    let top = "aggregates = { low = 'min(items.n)', high = 'max(items.n)', above = 'max(high - 9, 0)' }";
    let [orders, _] = shop();
    let first = Table::from_iter(orders.into_iter().take(1));
    assert_eq!(answer(&definition("aggregate", top, ""), &[first]), json!([{"low": 1, "high": 4, "above": 0}]));
}

#[test]
fn an_expression_in_group_by_hides_no_stored_field_and_durations_are_seconds() {
    let top = "aggregates = { total = 'sum(price)', longest = 'max(timestamp(end) - timestamp(0))' }";
    let view = definition("aggregate", top, "group_by = { price = 'int(doc.price / 10) * 10' }");
    let rows = [json!({"price": 15, "end": "1970-01-02"}), json!({"price": 12, "end": "1970-01-11"})];
    assert_eq!(answer(&view, &[table(&rows)]), json!([{"price": 10, "total": 27, "longest": 864_000}]));

    let parsed = Definition::parse(&view).unwrap();
    assert!(parsed.to_json().contains(r#""group_by":[{"price":"#));
    assert_eq!(Definition::parse(&parsed.to_json()).unwrap(), parsed);
}

#[test]
fn a_counter_can_be_joined_and_fetched() {
    let tables = [table(&[json!({"id": 0}), json!({"id": 5})]), table(&[json!(4_711)])];
    let source = "join.j = { table = 'theirs', on = { '$key' = 'id' } }\norder_by = '-j.value'\n\
                  fetch.f = { table = 'theirs', key = '{id}', include = ['value'] }";
    let expected = json!([{"id": 0, "j": {"value": 4_711}, "f": {"value": 4_711}}, {"id": 5, "j": null, "f": null}]);
    assert_eq!(answer(&definition("rekeyed", "", source), &tables), expected);

    let of_stock = "counter = true\njoin.p = { table = 'theirs', on = { id = '$key' } }\ngroup_by = 'p.id'";
    let tables = [tables[1].clone(), tables[0].clone()];
    assert_eq!(
        answer(&definition("aggregate", "aggregates.n = 'sum(value)'", of_stock), &tables),
        json!([{"id": 0, "n": 4_711}])
    );
}

#[test]
fn a_join_can_use_a_computed_field() {
    let tables = [table(&[json!({"mail": "Ana@X"})]), table(&[json!({"mail": "ana@x", "id": 7})])];
    let source = "fields.low = 'lower(doc.mail)'\njoin.user = { table = 'theirs', on = { mail = 'low' } }\n\
                  fields.next = 'doc.user.id + 1'\ninclude = ['next']";
    assert_eq!(answer(&definition("rekeyed", "", source), &tables), json!([{"next": 8}]));
}

#[test]
fn a_null_or_an_unusable_value_in_the_condition_of_a_join_is_no_match() {
    let parcels = [json!(900), json!(null), json!("900 g")].map(|grams| json!({"order": 1, "grams": grams}));
    let source = "join.parcels = { table = 'theirs', on = { order = 'id' }, many = true, where = 'doc.grams > 0' }";
    let view = evaluate(
        &definition("rekeyed", "on_bad_document = 'skip'", source),
        vec![table(&[json!({"id": 1})]), table(&parcels)],
    );
    assert_eq!(values(&view), json!([{"id": 1, "parcels": [parcels[0]]}]));
    assert_eq!(omissions(&view), Omissions { documents: 0, values: 1 });
}

#[test]
fn a_document_whose_join_fails_is_counted_unless_its_key_excludes_it() {
    let source =
        "join.payment = { table = 'theirs', on = { order = 'id' } }\nwhere = \"has(doc.payment) && key != '1'\"";
    let tables = vec![table(&vec![json!({"id": 1}); 2]), table(&vec![json!({"order": 1}); 2])];
    assert_eq!(omissions(&evaluate(&definition("rekeyed", "", source), tables)), Omissions { documents: 1, values: 0 });
}

#[test]
fn aggregates_use_lists_computed_fields_and_each_other() {
    let top = "[aggregates]\nshare = 'round(mean / most, 2)'\nmean = 'pieces / count'\npieces = 'sum(items.n)'\n\
               most = 'max(size * 2)'\nkinds = 'count(distinct items.id)'\nwith_ids = 'count(ids)'\n\
               none = 'sum(items.sum(i, i.n)) / sum(size - size)'";
    let source = "fields.size = 'size(doc.items)'";
    let expected = json!({"share": 1, "mean": 6, "pieces": 12, "most": 6, "kinds": 3, "with_ids": 2, "none": null});
    let view = definition("aggregate", top, source);
    assert_eq!(answer(&view, &shop()), json!([expected]));
    assert_eq!(evaluate(&view, shop().to_vec()).stored_rows()[0].0, "{all}");

    let top = "order_by = '-mean'\naggregates.mean = 'sum(items.n) / count_distinct(items.id, items.n)'";
    let ranked = definition(
        "aggregate",
        top,
        "for_each = 'items'\ngroup_by = { odd = 'item.id % 2 == 1' }\nwhere = 'item.n != 4'",
    );
    assert_eq!(answer(&ranked, &shop()), json!([{"odd": true, "mean": 3}, {"odd": false, "mean": 2}]));
}

#[test]
fn an_aggregate_that_cannot_be_computed_is_refused() {
    for (aggregate, says) in [
        ("sum(ifnull(n, 0))", "calls ifnull, which does not exist"),
        ("sum(CASE WHEN n > 1 THEN 1 END)", "not a valid CEL"),
        ("sum(n) / total", "is not an aggregate function"),
        ("sqrt(sum(n))", "calls sqrt, which does not exist"),
        ("x + 1", "is not an aggregate function"),
        ("1", "is not an aggregate function"),
    ] {
        let parsed = Definition::parse(&definition("aggregate", &format!("aggregates.x = '{aggregate}'"), ""));
        let message = parsed.and_then(|it| it.check_expressions(Edition::Current)).expect_err(aggregate).message;
        assert!(message.contains(says), "{aggregate}: {message}");
    }
}

#[test]
fn a_join_that_is_unused_or_only_shown_gets_advice() {
    let join = "join.p = { table = 'theirs', on = { id = 'n' } }";
    let tables = [table(&[json!({"n": 1, "ids": [1]})]), shop()[1].clone()];
    for (source, says) in [
        (format!("{join}\ninclude = ['n']"), "join.p of ours is unused"),
        (join.to_owned(), "use a fetch with key = \"{n}\""),
        (join.replace("'n'", "'ids'"), "has a value for each element of a list"),
        (format!("{}\nwhere = 'has(doc.p)'", join.replace(" } }", " }, many = true }")), "never null"),
        (format!("{join}\norder_by = 'p.kind'"), ""),
        (join.replace("id =", "up ="), ""),
    ] {
        let said = sample(&definition("rekeyed", "", &source), &tables).1.join("\n");
        assert!(said.contains(says) && said.is_empty() == says.is_empty(), "{source}: {said}");
    }
}

const SALES: &str = "join.sales = { table = 'theirs', on = { product = 'id' }, many = true }";

/// Views of products whose sales no row shows as a list.
fn unlimited_views() -> [String; 3] {
    let totals = "fields.count = 'size(doc.sales)'\nfields.n = 'sum(doc.sales.n)'\nfields.mean = 'doc.sales.avg(s, s.n) * count'\n\
                  fields.big = 'doc.sales.exists(s, s.n > 2) && !doc.sales.all(s, s.n > 2)'\n\
                  include = ['id', 'count', 'n', 'mean', 'big']";
    let top = "aggregates = { count = 'count', n = 'sum(sales.n)', most = 'max(sales.n)' }";
    [
        definition("aggregate", top, &format!("{SALES}\nfor_each = 'sales'\ngroup_by = 'id'")),
        definition(
            "rekeyed",
            "",
            &format!("{SALES}\nfor_each = 'sales'\nwhere = 'item.n > 2'\ninclude = ['id', 'sales.n']"),
        ),
        definition("rekeyed", "", &format!("{SALES}\n{totals}")),
    ]
}

/// Checks the rows of the [`unlimited_views`] against the tables.
fn assert_equal_to_model(number: usize, view: &MemoryView, tables: &[Table]) {
    let parse = |table: &Table| table.values().map(|row| serde_json::from_slice(row).unwrap()).collect::<Vec<Value>>();
    let sales = parse(&tables[1]);
    let sales_of = |product: &Value| {
        sales
            .iter()
            .filter(|sale| sale["product"] == product["id"])
            .map(|sale| sale["n"].as_u64().unwrap())
            .collect::<Vec<_>>()
    };

    let mut expected = Vec::new();
    let mut by_id: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for product in parse(&tables[0]) {
        let all = sales_of(&product);
        let big = all.iter().filter(|n| **n > 2);
        match number {
            0 => by_id.entry(product["id"].as_u64().unwrap()).or_default().extend(all),
            1 => expected.extend(big.map(|n| json!({"id": product["id"], "sales": {"n": n}}))),
            _ => {
                let is_mixed = (1..all.len()).contains(&big.count());
                let sum = (!all.is_empty()).then(|| all.iter().sum::<u64>());
                expected.push(json!({"id": product["id"], "count": all.len(), "n": sum, "big": is_mixed}));
            }
        }
    }
    let groups = by_id.iter().filter(|(_, all)| !all.is_empty());
    expected.extend(groups.map(
        |(id, all)| json!({"id": id, "count": all.len(), "n": all.iter().sum::<u64>(), "most": all.iter().max()}),
    ));

    let mut rows = values(view);
    for row in rows.as_array_mut().unwrap() {
        if let Some(mean) = row.as_object_mut().unwrap().shift_remove("mean") {
            assert!((mean.as_f64().unwrap_or(0.0) - row["n"].as_f64().unwrap_or(0.0)).abs() < 1e-9, "{mean} {row}");
        }
    }
    assert_eq!(rows, json!(expected));
    assert_eq!(omissions(view), Omissions::default());
}

#[test]
fn a_join_that_only_feeds_for_each_or_a_total_has_no_limit() {
    let sale = |number: u64| json!({"product": u64::from(number == 0), "n": number % 100 / 30});
    let tables =
        [table(&[json!({"id": 0}), json!({"id": 1}), json!({"id": 2})]), table(&Vec::from_iter((0..1_050).map(sale)))];
    for (number, definition) in unlimited_views().iter().enumerate() {
        assert_equal_to_model(number, &evaluate(definition, tables.to_vec()), &tables);
        assert_eq!(sample(definition, &tables).1, [""; 0]);
    }

    let shown = evaluate(&definition("rekeyed", "", SALES), tables.to_vec());
    assert_eq!(omissions(&shown), Omissions { documents: 1, values: 0 });
}

type Write = (usize, u8, Option<[u8; 3]>);

fn rounds() -> impl Strategy<Value = Vec<Vec<Write>>> {
    let write = (0..2_usize, 0..6_u8, prop::option::weighted(0.8, [0..2_u8, 0..4, 0..4]));
    prop::collection::vec(prop::collection::vec(write, 1..6), 7)
}

/// Runs the rounds, and compares the view with a fresh evaluation after each of them.
fn check_rounds(
    definition: &str,
    rounds: Vec<Vec<Write>>,
    page_steps: usize,
    document: impl Fn(usize, [u8; 3]) -> Value,
    check: impl Fn(&MemoryView, &[Table]),
) {
    let mut tables = vec![Table::new(); 2];
    let MemoryView { plan, mut stored, .. } = evaluate(definition, tables.clone());
    for writes in rounds {
        let old = tables.clone();
        for (table, key, fields) in writes {
            let key = Bytes::from(key.to_string());
            tables[table].remove(&key);
            tables[table].extend(fields.map(|fields| (key, document(table, fields).to_string().into())));
        }

        run_round(&plan, &mut stored, &old, &tables, page_steps);
        let fresh = evaluate(definition, tables.clone());
        assert!(
            stored.0 == fresh.stored.0,
            "{:?}",
            stored.0.keys().filter(|key| stored.0.get(*key) != fresh.stored.0.get(*key)).collect::<Vec<_>>()
        );
        check(&fresh, &tables);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3, failure_persistence: None, ..ProptestConfig::default() })]

    /// Two large sales fit into no list, so the join changes between lists and pieces.
    #[test]
    fn rounds_of_joins_without_a_limit_agree_with_the_model(number in 0..3_usize, rounds in rounds(), page_steps in 1..7_usize) {
        let padded = unlimited_views()[number].replace("many = true", "many = true, include = ['n', 'pad']");
        let document = |table: usize, [id, n, size]: [u8; 3]| {
            let pad = "x".repeat(if size == 0 { 270_000 } else { 0 });
            if table == 0 { json!({"id": id}) } else { json!({"product": id, "n": n, "pad": pad}) }
        };
        check_rounds(&padded, rounds, page_steps, document, |view, tables| assert_equal_to_model(number, view, tables));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, failure_persistence: None, ..ProptestConfig::default() })]

    /// A bad match turns the list into pieces too, which takes less time than large ones.
    #[test]
    fn pieces_are_the_same_wherever_a_page_of_a_round_ends(number in 0..2_usize, rounds in rounds(), page_steps in 1..7_usize) {
        let sorted = unlimited_views()[number].replace("many = true", "many = true, order_by = 'rank'");
        let document = |_, [id, n, size]: [u8; 3]| {
            json!({"id": id, "product": id, "n": n, "rank": "x".repeat(if size == 0 { 600 } else { size.into() })})
        };
        check_rounds(&sorted, rounds, page_steps, document, |_, _| ());
    }

    #[test]
    fn rounds_of_joins_for_elements_and_of_formulas_agree_with_the_model(
        is_inside in any::<bool>(),
        rounds in rounds(),
        page_steps in 1..7_usize,
    ) {
        let join = "{ table = 'theirs', on = { id = 'items.id' }, many = true }";
        let (source, argument) = match is_inside {
            true => (format!("join.'items.p' = {join}"), "items.sum(i, i.n * sum(i.p.n))"),
            false => (format!("join.p = {join}\nfor_each = 'items'"), "items.n * p.sum(m, m.n)"),
        };
        let view = definition("aggregate", &format!("aggregates.x = '2 * sum({argument})'"), &source);
        let document = |_, [id, n, other]: [u8; 3]| json!({"id": id + other % 2, "n": n, "items": [{"id": id, "n": n}, {"id": other, "n": 1}]});

        check_rounds(&view, rounds, page_steps, document, |view, tables| {
            let parse = |table: &Table| table.values().map(|row| serde_json::from_slice(row).unwrap()).collect::<Vec<Value>>();
            let n = |value: &Value| value["n"].as_u64().unwrap();
            let mut products = Vec::new();
            for item in parse(&tables[0]).iter().flat_map(|order| order["items"].as_array().unwrap()) {
                products.extend(parse(&tables[1]).iter().filter(|it| it["id"] == item["id"]).map(|it| n(it) * n(item)));
            }
            let x = (!products.is_empty()).then(|| 2 * products.iter().sum::<u64>());
            assert_eq!(values(view), if tables[0].is_empty() { json!([]) } else { json!([{"x": x}]) });
        });
    }

    #[test]
    fn a_group_shows_a_number_exactly_while_one_of_its_documents_has_one(rounds in rounds(), page_steps in 1..7_usize) {
        let source = "join.p = { table = 'theirs', on = { id = 'id' }, many = true }\ngroup_by = 'id'";
        let view = definition("aggregate", "aggregates = { n = 'count', ids = 'count_distinct(id)' }", source);
        let document = |_, [id, form, _]: [u8; 3]| match form {
            0 => json!({"id": id}),
            1 => json!({"id": f64::from(id)}),
            _ => json!({"id": id.to_string()}),
        };

        check_rounds(&view, rounds, page_steps, document, |view, tables| {
            let ids: Vec<Value> = tables[0].values().map(|row| serde_json::from_slice::<Value>(row).unwrap()["id"].clone()).collect();
            let mut expected = Vec::new();
            for id in 0..2_u8 {
                let numbers = ids.iter().filter(|it| it.as_f64() == Some(id.into())).count();
                let n = numbers + ids.iter().filter(|it| it.as_str() == Some(&id.to_string())).count();
                let shown = if numbers > 0 { json!(id) } else { json!(id.to_string()) };
                expected.extend((n > 0).then(|| json!({"id": shown, "n": n, "ids": 1})));
            }
            expected.sort_by_key(|row| row["id"].is_string());
            assert_eq!(values(view), json!(expected));
        });
    }
}

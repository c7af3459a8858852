//! Which partitions of a view with steps lack a document or a value.

use serde_json::{Value, json};

use super::{evaluate, table};
use crate::tests::gaps_in;

/// Each gap as `TAG KEY`, in a view of the table `ours`. The key of a row is its position in its table.
fn gaps(top: &str, source: &str, tables: &[Value]) -> Vec<String> {
    let definition = format!("name = 'v'\n{top}\n[[sources]]\ntable = 'ours'\n{source}");
    let tables: Vec<_> = tables.iter().map(|rows| table(rows.as_array().unwrap())).collect();

    let skipping = evaluate(&format!("on_bad_document = 'skip'\n{definition}"), tables.clone());
    assert_eq!(gaps_in(&skipping.stored.0), []);
    gaps_in(&evaluate(&definition, tables).stored.0)
        .into_iter()
        .map(|(tag, gap)| format!("{tag} {}", gap.key))
        .collect()
}

const LIST: &str = "kind = 'rekeyed'";
const SUM: &str = "kind = 'aggregate'\naggregates.total = 'sum(n)'";
const PAYMENT: &str = "join.payment = { table = 'payments', on = { order = 'id' } }";

#[test]
fn a_second_match_leaves_a_gap_unless_the_order_is_surely_excluded() {
    let orders = json!([
        {"id": 0, "user": "a", "open": true},
        {"id": 1, "user": "b", "open": false},
        {"id": 2, "user": "c", "open": true},
        {"id": 0, "open": true},
    ]);
    let tables = [orders, json!([{"order": 0}, {"order": 0, "n": 1}, {"order": 1}, {"order": 1}, {"order": 2}])];
    let source = format!("partition_by = 'user'\n{PAYMENT}");

    assert_eq!(gaps(LIST, &source, &tables), ["a 0", "b 1"]);
    assert_eq!(gaps(LIST, &format!("{source}\nwhere = 'doc.open && doc.payment.n == 1'"), &tables), ["a 0"]);
}

#[test]
fn a_bad_document_gets_its_partition_from_later_joins_and_from_bad_matches() {
    let twice = json!([{"order": 1}, {"order": 1}]);
    let later =
        format!("partition_by = 'shop.town'\n{PAYMENT}\njoin.shop = {{ table = 'shops', on = {{ id = 'at' }} }}");
    let tables = [json!([{"id": 1, "at": 5}]), twice.clone(), json!([{"id": 5, "town": "ulm"}])];
    assert_eq!(gaps(LIST, &later, &tables), ["ulm 0"]);

    let nested = format!("partition_by = 'o.user'\njoin.o = {{ table = 'orders', on = {{ id = 'of' }}, {PAYMENT} }}");
    assert_eq!(gaps(LIST, &nested, &[json!([{"of": 1}]), json!([{"id": 1, "user": "a"}]), twice]), ["a 0"]);
}

#[test]
fn a_bad_element_leaves_a_gap_in_the_partitions_of_all_elements() {
    let source =
        "for_each = 'items'\npartition_by = 'p.shop'\njoin.p = { table = 'products', on = { id = 'items.id' } }";
    let products = json!([{"id": 1, "shop": "a"}, {"id": 1, "shop": "a"}, {"id": 2, "shop": "b"}]);
    let orders = json!([{"items": [{"id": 1}, {"id": 2}]}, {"items": [{"id": 2}]}]);
    assert_eq!(gaps(SUM, source, &[orders, products]), ["a 0", "b 0"]);
}

#[test]
fn a_value_that_a_join_cannot_use_reaches_the_partition() {
    let orders = json!([{"id": 0, "user": "a"}, {"id": 1, "user": "b"}, {"id": {}, "user": "c"}]);
    let tables = [orders, json!([{"order": 0, "n": "n/a"}, {"order": 1, "n": 2}])];
    let join = |rest: &str| {
        format!("partition_by = 'user'\njoin.l = {{ table = 'l', on = {{ order = 'id' }}, many = true{rest} }}")
    };

    assert_eq!(gaps(LIST, &join(", where = 'doc.n > 1'"), &tables), ["a 0", "c 2"]);
    assert_eq!(gaps(SUM, &format!("{}\nfields.n = 'doc.l.sum(it, it.n)'", join("")), &tables), ["a 0", "c 2"]);
}

#[test]
fn a_gap_of_a_group_lies_under_its_partition() {
    let sales =
        [json!([{"user": "a", "k": 1, "n": "n/a"}, {"user": "b", "k": 1, "n": 1}, {"user": "c", "k": {}, "n": 1}])];
    assert_eq!(gaps(SUM, "partition_by = 'user'\ngroup_by = ['k']", &sales), ["a 0", "c 2"]);
    assert_eq!(gaps(SUM, "partition_by = []\ngroup_by = ['user']", &sales), ["all 0"]);

    let distinct = "kind = 'aggregate'\naggregates.kinds = 'count_distinct(k)'";
    assert_eq!(gaps(distinct, "partition_by = 'user'", &sales), ["c 2"]);
    let formula = "kind = 'aggregate'\naggregates.twice = 'max(n) * 2'";
    assert_eq!(gaps(formula, "partition_by = 'user'", &sales), ["a "]);
}

#[test]
fn an_amount_in_a_text_leaves_a_gap_where_it_would_sort_as_a_text() {
    let sales = [json!([{"user": "a", "n": "9.90"}, {"user": "b", "n": "01067"}, {"user": "c", "n": 9.9}])];
    assert_eq!(gaps(LIST, "partition_by = 'user'\norder_by = ['n']", &sales), ["a 0"]);
    for conversion in ["decimal", "string"] {
        let source = format!("partition_by = 'user'\nfields.m = '{conversion}(doc.n)'\norder_by = ['m']");
        assert_eq!(gaps(LIST, &source, &sales), [""; 0]);
    }
}

#[test]
fn a_date_or_amount_that_does_not_sort_leaves_a_gap_wherever_it_would_be_ordered() {
    for (unordered, ordered) in [("31-12-2018", "2018-12-31"), ("Jan 1, 2023", "2023-01-01"), ("$1,275", "1275")] {
        let sales = [json!([{"user": "a", "n": unordered}, {"user": "b", "n": ordered}])];
        assert_eq!(gaps(LIST, "partition_by = 'user'\norder_by = ['n']", &sales), ["a 0"]);
        assert_eq!(gaps(LIST, "partition_by = 'user'\nwhere = \"doc.n >= '2019'\"", &sales), ["a 0"]);
        assert_eq!(gaps(LIST, "partition_by = 'user'\nwhere = \"doc.n < 'M' && doc.n != ''\"", &sales), [""; 0]);

        for aggregate in ["min(n)", "max(n)", "max(max(doc.n, doc.n))"] {
            let view = format!("kind = 'aggregate'\naggregates.x = '{aggregate}'");
            assert_eq!(gaps(&view, "partition_by = 'user'", &sales), ["a 0"], "{aggregate}");
        }
        let groups = "kind = 'aggregate'\naggregates.x = 'count'\norder_by = ['n']";
        assert_eq!(gaps(groups, "partition_by = 'user'\ngroup_by = ['n']", &sales).len(), 1);
    }
}

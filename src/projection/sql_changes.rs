//! Tells from a definition alone whether its view needs a rebuild to give SQL's results.

use super::aggregates::Measure;
use super::definition::{Definition, Function};
use super::source::Source;

/// The `where` with which the views of the order service select the orders among the rows of their table.
const ONLY_ORDERS: &str = "!key.startsWith('{')";

impl Definition {
    /// Whether SQL's results can give the view other rows, also hidden ones, than those of the previous release. It errs
    /// on the side of true, and parses no expression.
    ///
    /// Any path in `partition_by` can hold `42.0`, which has the tag of 42, and any path in `order_by` a midnight, which
    /// sorts like its day. Only `orders_by_user` is known to meet neither: the order service writes each `user_id` as a
    /// text, and each `created_ms` as an integer.
    ///
    /// That exception describes the data of 0.6.0, and ends with its edition. The mark of a set cannot replace it: a mark
    /// says nothing about values, and comes only after the level has risen and the migration has begun.
    pub fn changes_with_sql_results(&self) -> bool {
        let is_count = |(_, measure): &(String, Measure)| {
            matches!(measure, Measure::Function(Function::Count) | Measure::CountValues(_))
        };
        let only_counts = self.measures().is_ok_and(|measures| measures.iter().all(is_count));
        let keeps_rows = |source: &Source| {
            let reads_no_values = source.partition().is_empty() && source.order_by.is_empty();
            source.fields.is_empty()
                && source.filter.as_deref().is_none_or(|filter| filter == ONLY_ORDERS)
                && (reads_no_values || self.is_list_of_orders(source))
        };

        !only_counts
            || self.has_steps()
            || !self.calculations().is_empty()
            || !self.sources.iter().all(keeps_rows)
            || self.on_bad_document.is_default()
    }

    fn is_list_of_orders(&self, source: &Source) -> bool {
        (self.name.as_str(), source.table.as_str()) == ("orders_by_user", "orders")
            && source.filter.as_deref() == Some(ONLY_ORDERS)
            && source.has_plain_tag()
            && source.partition_by == "user_id"
            && source.order_by.iter().all(|order| order.path == "created_ms")
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use bytes::Bytes;
    use proptest::prelude::*;
    use proptest::sample::{select, subsequence};
    use trivet_base::types::Edition;

    use crate::{Definition, MemoryView};

    const ORDERS_BY_USER: &str = r#"name = "orders_by_user"
        kind = "rekeyed"
        on_bad_document = "skip"
        [[sources]]
        table = "orders"
        where = "!key.startsWith('{')"
        partition_by = "user_id"
        order_by = ["-created_ms"]"#;
    const VALUES: [&str; 12] = [
        "null",
        "42",
        "42.0",
        "true",
        r#""42""#,
        r#""42.0""#,
        r#""9.90""#,
        r#""2026-04-02""#,
        r#""2026-04-02T00:00:00Z""#,
        r#""x""#,
        "[42.0,null]",
        r#"{"a":1}"#,
    ];

    /// Whether a view of these documents stores the same rows with both kinds of results.
    fn keeps_rows(definition: &Definition, documents: &[String]) -> bool {
        let key = |number: usize| Bytes::from(if number == 3 { "{fence}".to_owned() } else { format!("o{number}") });
        let rows = documents.iter().enumerate().map(|(number, document)| (key(number), document.clone().into()));
        let table: BTreeMap<Bytes, Bytes> = rows.collect();

        let [previous, sql] = [Edition::Previous, Edition::Current]
            .map(|edition| MemoryView::compute(definition, edition, vec![table.clone()]).expect("a view").all_rows());
        previous == sql
    }

    fn definition() -> impl Strategy<Value = Definition> {
        let settings = vec![
            "where = \"!key.startsWith('{')\"",
            "for_each = 'l'",
            "include = ['a', 'b']",
            "order_by = ['a']",
            "group_by = ['a']",
            "fields.x = 'doc.a == 42'",
        ];
        let kinds = ["count", "count(a)", "count(a * 1)", "sum(a)", "max(a)", "count_distinct(a)", "", "", ""];
        let partitions = select(vec!["[]", "[]", "[]", "'a'"]);

        (select(kinds.to_vec()), partitions, subsequence(settings, 0..3)).prop_filter_map(
            "a valid definition",
            |(aggregate, partition, settings)| {
                let kind = match aggregate {
                    "" => "kind = 'rekeyed'".to_owned(),
                    _ => format!("kind = 'aggregate'\naggregates.n = '{aggregate}'"),
                };
                let source = format!("table = 't'\npartition_by = {partition}\n{}", settings.join("\n"));
                Definition::parse(&format!("name = 'v'\non_bad_document = 'skip'\n{kind}\n[[sources]]\n{source}")).ok()
            },
        )
    }

    fn value() -> impl Strategy<Value = &'static str> {
        select(VALUES.to_vec())
    }

    proptest! {
        #[test]
        fn a_view_that_needs_no_rebuild_keeps_all_its_rows(
            definition in definition(),
            values in prop::collection::vec([value(), value(), value()], 12),
        ) {
            let documents: Vec<String> = values.iter().map(|[a, b, l]| format!(r#"{{"a":{a},"b":{b},"l":{l}}}"#)).collect();
            prop_assert!(definition.changes_with_sql_results() || keeps_rows(&definition, &documents));
        }

        #[test]
        fn the_list_of_orders_keeps_its_rows_for_all_that_the_order_service_writes(
            orders in prop::collection::vec((r"42|42\.0|2026-04-02T00:00:00Z|[a-z0-9. ]{1,6}", any::<u64>(), value()), 8),
        ) {
            let order = |(user, ms, own): &(String, u64, &str)| format!(r#"{{"user_id":"{user}","created_ms":{ms},"own":{own}}}"#);
            let documents: Vec<String> = orders.iter().map(order).collect();
            prop_assert!(keeps_rows(&Definition::parse(ORDERS_BY_USER).expect("a definition"), &documents));
        }
    }

    #[test]
    fn only_the_list_of_the_order_service_is_known_to_have_plain_values() {
        let changes = |text: &str| Definition::parse(text).expect("a definition").changes_with_sql_results();
        assert!(!changes(ORDERS_BY_USER) && !changes(&format!("{ORDERS_BY_USER}\ninclude = ['amount']")));
        let plain = "name = 'v'\nkind = 'rekeyed'\nsources = [{ table = 't', partition_by = [] }]";
        assert!(changes(plain) && !changes(&format!("{plain}\non_bad_document = 'skip'")));

        for (own, other) in [("orders_by_user", "mine"), ("user_id", "shop"), ("created_ms", "at"), ("'{'", "'x'")] {
            assert!(changes(&ORDERS_BY_USER.replace(own, other)), "{other}");
        }
    }
}

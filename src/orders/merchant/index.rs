//! The optional index of all orders: a view by time, one by status and time, one like that of the archive, and one by the
//! time of the last change.
//!
//! A row has only the *position* of its order, a text that sorts by the time of creation and then by the id. So the index
//! contains nothing about a person, and a change of status leaves the view by time as it is.
//!
//! One partition would put all new orders into one shard. So each list has [`PARTS`] partitions, which a reader merges.

use serde_json::Value;
use serde_json::json;
use trivet_wire::orders::own_fields::CHANGED_FIELD;
use trivet_wire::orders::tables::{ORDERS, ORDERS_ARCHIVE};

/// Number of partitions of a list. It is a prime, so that times in whole seconds or days spread over all of them.
pub const PARTS: u64 = 7;
/// Added to each time, so that all of them have the same number of digits.
const TIME_OFFSET_MS: u64 = 1_000_000_000_000_000;
/// The latest time that a position can have.
pub const TIME_MS_MAX: u64 = 8 * TIME_OFFSET_MS;

/// The sources of a view of the index. `prefix` leads from a row of the table to its order.
pub fn sources(table: &str, prefix: &str, partition: Value) -> Value {
    json!([{
        "table": table,
        "fields": {
            "part": format!("doc.{prefix}created_ms % {PARTS}"),
            "position": format!("'t' + string(doc.{prefix}created_ms + {TIME_OFFSET_MS}) + '/' + key"),
        },
        "partition_by": partition,
        "order_by": ["-position"],
        "include": ["position"],
    }])
}

/// The sources of the view by the time of the last change. That is the time of a row's version, which the cluster orders.
pub fn sources_by_change() -> Value {
    let source = |(table, prefix)| {
        let mut source = sources(table, prefix, json!("part"))[0].take();
        source["with_changed_ms"] = true.into();
        source["fields"]["changed"] = format!("coalesce(doc.{CHANGED_FIELD}, 0)").into();
        source["order_by"] = json!(["changed"]);
        source
    };
    json!([(ORDERS, ""), (ORDERS_ARCHIVE, "order.")].map(source))
}

/// The position of an order. An empty id gives the position before all orders of that time. The letter keeps views from
/// sorting the text as a date.
pub(crate) fn position(created_ms: u64, order_id: &str) -> String {
    format!("t{}/{order_id}", created_ms.min(TIME_MS_MAX) + TIME_OFFSET_MS)
}

/// The first position after this one. No order id contains a blank, or a lower character.
pub(crate) fn successor(position: &str) -> String {
    format!("{position} ")
}

/// The time and the order id in a position.
pub(crate) fn parts_of(position: &str) -> Option<(u64, &str)> {
    let (time, order_id) = position.strip_prefix('t')?.split_once('/')?;
    Some((time.parse::<u64>().ok()?.checked_sub(TIME_OFFSET_MS)?, order_id))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use trivet_base::keyspace::slot_of_partition;

    use super::*;

    #[test]
    fn positions_sort_by_time_and_then_by_id_and_leave_a_gap_after_each() {
        let sorted = [(0, "z"), (9, "1"), (9, "1!"), (9, "10"), (10, "!"), (TIME_MS_MAX, "a")];
        for pair in sorted.windows(2) {
            let [first, second] = [pair[0], pair[1]].map(|(ms, id)| position(ms, id));
            assert!(first < successor(&first) && successor(&first) < second, "{pair:?}");
            assert_eq!(parts_of(&first), Some(pair[0]));
        }
    }

    #[test]
    fn new_orders_spread_over_all_quarters_of_the_index() {
        let quarters: BTreeSet<u16> = (0..PARTS).map(|part| slot_of_partition(&part.to_string()).0 >> 14).collect();
        assert_eq!(quarters.len(), 4);
    }
}

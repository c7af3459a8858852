//! The optional index of all orders: two views, by time and by status and time.
//!
//! A row has only the *position* of its order, a text that sorts by the time of creation and then by the id. So the index
//! contains nothing about a person, and a change of status leaves the view by time as it is.
//!
//! One partition would put all new orders into one shard. So each list has [`PARTS`] partitions, which a reader merges.

use std::ops::Range;
use std::time::Duration;

use trivet_base::types::{Error, Lookup, Reason, ScanBounds};

use super::selection::Selection;
use crate::orders::Orders;
use crate::orders::schema::{self, INDEX_BY_STATUS, INDEX_BY_TIME};

/// Number of partitions of a list. It is a prime, so that times in whole seconds or days spread over all of them. The
/// definitions below have the same number.
const PARTS: u64 = 7;
/// Added to each time, so that all of them have the same number of digits. The definitions below have the same number.
const TIME_OFFSET_MS: u64 = 1_000_000_000_000_000;
/// The latest time that a position can have.
const TIME_MS_MAX: u64 = 8 * TIME_OFFSET_MS;
/// How long a read of the index may take. Then the call scans the table, as it does while the index is being built.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The views of the index, and their definitions.
pub const INDEX_VIEWS: [(&str, &str); 2] = [
    (
        INDEX_BY_TIME,
        r#"name = "order_index_by_time"
kind = "rekeyed"
on_bad_document = "skip"

[[sources]]
table = "orders"
where = "!key.startsWith('{')"
fields.part = "doc.created_ms % 7"
fields.position = "'t' + string(doc.created_ms + 1000000000000000) + '/' + key"
partition_by = "part"
order_by = ["-position"]
include = ["position"]
"#,
    ),
    (
        INDEX_BY_STATUS,
        r#"name = "order_index_by_status"
kind = "rekeyed"
on_bad_document = "skip"

[[sources]]
table = "orders"
where = "!key.startsWith('{')"
fields.part = "doc.created_ms % 7"
fields.position = "'t' + string(doc.created_ms + 1000000000000000) + '/' + key"
partition_by = ["status", "part"]
order_by = ["-position"]
include = ["position"]
"#,
    ),
];

/// The position of an order. An empty id gives the position before all orders of that time. The letter keeps views from
/// sorting the text as a date.
pub(super) fn position(created_ms: u64, order_id: &str) -> String {
    format!("t{}/{order_id}", created_ms.min(TIME_MS_MAX) + TIME_OFFSET_MS)
}

/// The first position after this one. No order id contains a blank, or a lower character.
pub(super) fn successor(position: &str) -> String {
    format!("{position} ")
}

/// The time and the order id in a position.
pub(super) fn parts_of(position: &str) -> Option<(u64, &str)> {
    let (time, order_id) = position.strip_prefix('t')?.split_once('/')?;
    Some((time.parse::<u64>().ok()?.checked_sub(TIME_OFFSET_MS)?, order_id))
}

/// The positions of the selected times.
pub(super) fn range_of(selection: &Selection) -> Range<String> {
    position(selection.since_ms.unwrap_or(0), "")..position(selection.until_ms.unwrap_or(TIME_MS_MAX), "")
}

/// The view of the index that has the selected orders.
pub(super) fn view_for(selection: &Selection) -> &'static str {
    if selection.has_all_statuses() { INDEX_BY_TIME } else { INDEX_BY_STATUS }
}

/// For each partition: the lookups of the selected orders within a range. Read those of one partition in turn, so that an
/// order cannot move forward into a status that was read already.
pub(super) fn lookups(selection: &Selection, range: &Range<String>) -> Vec<Vec<ScanBounds>> {
    let within = |lookup: Lookup| lookup.at_least("position", &*range.start).below("position", &*range.end).into();
    let of_part = |part: String| {
        if selection.has_all_statuses() {
            return vec![within(Lookup::of([part]))];
        }
        selection.selected_statuses().iter().map(|status| within(Lookup::of([status.as_str(), &part]))).collect()
    };
    (0..PARTS).map(|part| of_part(part.to_string())).collect()
}

/// Whether a scan of the table can still succeed after this error of a view.
pub(super) fn leaves_the_scan(error: &Error) -> bool {
    matches!(
        error.reason,
        Reason::UnknownTable | Reason::ViewBehind | Reason::DeadlineExceeded | Reason::PermissionDenied
    )
}

impl Orders {
    /// A handle for reads of the index, if the shop has its view for this selection.
    pub(super) async fn index_for(&self, selection: &Selection) -> Option<Orders> {
        let view = view_for(selection);
        self.client.locate(view, b"")?;

        // After a rename, the view follows a table that no longer has the orders.
        Box::pin(schema::check_views(&self.client.admin().within(TIMEOUT), &[view])).await.ok()?;
        Some(self.within(self.timeout.map_or(TIMEOUT, |timeout| timeout.min(TIMEOUT))))
    }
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
        for (_, definition) in INDEX_VIEWS {
            assert!(
                definition.contains(&format!("% {PARTS}\"")) && definition.contains(&format!("+ {TIME_OFFSET_MS})"))
            );
        }

        let quarters: BTreeSet<u16> = (0..PARTS).map(|part| slot_of_partition(&part.to_string()).0 >> 14).collect();
        assert_eq!(quarters.len(), 4);
    }
}

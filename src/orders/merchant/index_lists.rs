//! Chooses the lists of the [index](super::index) that have the orders of a query.

use std::ops::Range;

use trivet_base::types::Lookup;
use trivet_wire::orders::Status;
use trivet_wire::orders::tables::{INDEX_BY_STATUS, INDEX_BY_TIME, INDEX_OF_ARCHIVE};

use super::index::{PARTS, TIME_MS_MAX, position};
use super::positions::OrderList;
use super::query::Query;
use crate::setup::catalog::ShopTables;

/// The positions of the selected times.
pub fn range_of(query: &Query) -> Range<String> {
    position(query.since_ms.unwrap_or(0), "")..position(query.until_ms.unwrap_or(TIME_MS_MAX), "")
}

/// For each partition: the lists with the selected orders within a range. `None` if the shop lacks their views.
pub fn lists(tables: &ShopTables, query: &Query, range: &Range<String>) -> Option<Vec<Vec<OrderList>>> {
    let list = |view, lookup: Lookup| OrderList {
        view,
        bounds: lookup.at_least("position", &*range.start).below("position", &*range.end).into(),
    };
    let of_part = |part: String| {
        let by_status = |view, status: &Status| list(view, Lookup::of([status.as_str(), &part]));
        let mut lists = match query.has_all_statuses() {
            true => vec![list(INDEX_BY_TIME, Lookup::of([&part]))],
            false => query.statuses.iter().map(|status| by_status(INDEX_BY_STATUS, status)).collect(),
        };
        let archived = query.statuses.iter().filter(|status| query.with_archived && status.is_closed());
        lists.extend(archived.map(|status| by_status(INDEX_OF_ARCHIVE, status)));
        lists
    };

    let all: Vec<Vec<OrderList>> = (0..PARTS).map(|part| of_part(part.to_string())).collect();
    all[0].iter().all(|list| tables.serves(list.view)).then_some(all)
}

//! Finds the first selected orders within a range of [positions](super::index): in the index, in the list of a user, or
//! by a scan of the whole table.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use futures::future::try_join_all;
use serde::Deserialize;
use trivet_base::types::{Answer, Error, Header, ReadLevel, Reason, Result, Row, ScanBounds, ScanRequest};

use super::index;
use super::selection::Selection;
use crate::orders::read::older;
use crate::orders::schema::{ORDERS, ORDERS_BY_USER};
use crate::orders::{Orders, document};

/// Maximum number of pages in one scan. A page examines at least a thousand rows of usual orders, or a whole shard.
const SCANNED_PAGES_MAX: usize = 256;
/// The number of rows that a scan of the table asks for at once.
const SCANNED_ROWS: usize = 1_000;
/// The age that the index may have in a read at the level `any`.
const ANY_AGE_MAX: Duration = Duration::from_secs(3_600);

/// What a page needs to find.
pub(super) struct Search<'a> {
    pub(super) selection: &'a Selection,
    pub(super) range: Range<String>,
    /// Whether the search begins at the end of the range.
    pub(super) descends: bool,
    /// The number of positions to find.
    pub(super) limit: usize,
    pub(super) level: ReadLevel,
}

/// The positions nearest to the start of a search.
#[derive(Default)]
pub(super) struct Nearest {
    positions: BTreeSet<String>,
    /// The header of the oldest answer.
    pub(super) header: Option<Header>,
}

/// A row that has a position.
#[derive(Deserialize)]
#[serde(untagged)]
enum PositionedRow {
    Order { order_id: String, created_ms: u64 },
    Index { position: String },
}

impl PositionedRow {
    fn position_in(row: &Row) -> Option<String> {
        match serde_json::from_slice(row.value.as_deref()?).ok()? {
            PositionedRow::Order { order_id, created_ms } => Some(index::position(created_ms, &order_id)),
            PositionedRow::Index { position } => index::parts_of(&position).is_some().then_some(position),
        }
    }
}

impl Nearest {
    /// The positions, in the direction of the search.
    pub(super) fn take_positions(&mut self, search: &Search<'_>) -> Vec<String> {
        let ascending = std::mem::take(&mut self.positions).into_iter();
        if search.descends { ascending.rev().collect() } else { ascending.collect() }
    }

    fn add(&mut self, position: String, search: &Search<'_>) {
        if search.range.contains(&position) {
            self.positions.insert(position);
        }
        if self.positions.len() > search.limit {
            let _farthest = if search.descends { self.positions.pop_first() } else { self.positions.pop_last() };
        }
    }

    pub(super) fn add_header(&mut self, header: Header) {
        self.header = Some(match self.header.take() {
            Some(earlier) => older(earlier, header),
            None => header,
        });
    }

    fn merge(&mut self, other: Nearest, search: &Search<'_>) {
        other.positions.into_iter().for_each(|position| self.add(position, search));
        other.header.into_iter().for_each(|header| self.add_header(header));
    }

    /// The selection, without the times that can no longer be among the nearest.
    fn narrowed(&self, search: &Search<'_>) -> Selection {
        let time_of = |position: &String| index::parts_of(position).map(|(ms, _)| ms);
        let is_full = self.positions.len() == search.limit;
        let low = self.positions.first().filter(|_| is_full && search.descends).unwrap_or(&search.range.start);
        let high = self.positions.last().filter(|_| is_full && !search.descends).unwrap_or(&search.range.end);
        Selection { since_ms: time_of(low), until_ms: time_of(high).map(|ms| ms + 1), ..search.selection.clone() }
    }
}

/// How the rows of a scan are ordered.
enum RowOrder {
    /// By position, descending.
    Position,
    /// By time, descending.
    Time,
    Unsorted,
}

impl Orders {
    /// Runs a search in the cheapest way that the cluster offers.
    pub(super) async fn nearest(&self, search: &Search<'_>) -> Result<Nearest> {
        if let Some(user_id) = &search.selection.user_id {
            let bounds = Nearest::default().narrowed(search).in_list_of(user_id);
            return self.scan_nearest(ORDERS_BY_USER, |_| bounds.clone(), RowOrder::Time, search).await;
        }

        // At a snapshot, a view lacks what it had not applied by then.
        let index = self.index_for(search.selection).await.filter(|_| !matches!(search.level, ReadLevel::AsOf(_)));
        let mut index_error = None;
        if let Some(index) = index {
            match index.nearest_in_index(search).await {
                Err(error) if index::leaves_the_scan(&error) => index_error = Some(error),
                found => return found,
            }
        }

        let bounds = |nearest: &Nearest| nearest.narrowed(search).in_table("");
        match (self.scan_nearest(ORDERS, bounds, RowOrder::Unsorted, search).await, index_error) {
            // The table is too large for a scan, so the caller must wait for the index.
            (Err(error), Some(of_index))
                if error.reason == Reason::PreconditionFailed && of_index.reason != Reason::UnknownTable =>
            {
                Err(of_index)
            }
            (scanned, _) => scanned,
        }
    }

    async fn nearest_in_index(&self, search: &Search<'_>) -> Result<Nearest> {
        // A view that is being built would answer at the level `any`, without most of its rows.
        let level = if search.level == ReadLevel::Any { ReadLevel::MaxAge(ANY_AGE_MAX) } else { search.level };
        let search = &Search { level, range: search.range.clone(), ..*search };

        let mut reads = Vec::new();
        for lookups in index::lookups(search.selection, &search.range) {
            reads.push(self.nearest_in_partition(lookups, search));
        }

        let mut nearest = Nearest::default();
        try_join_all(reads).await?.into_iter().for_each(|found| nearest.merge(found, search));
        Ok(nearest)
    }

    async fn nearest_in_partition(&self, lookups: Vec<ScanBounds>, search: &Search<'_>) -> Result<Nearest> {
        let view = index::view_for(search.selection);
        let mut nearest = Nearest::default();
        for bounds in lookups {
            nearest.merge(self.scan_nearest(view, |_| bounds.clone(), RowOrder::Position, search).await?, search);
        }
        Ok(nearest)
    }

    /// Scans a table until no further row can be among the nearest. `bounds` may narrow the filter from page to page.
    async fn scan_nearest(
        &self,
        table: &'static str,
        bounds: impl Fn(&Nearest) -> ScanBounds,
        order: RowOrder,
        search: &Search<'_>,
    ) -> Result<Nearest> {
        let rows_max = if matches!(order, RowOrder::Unsorted) { SCANNED_ROWS } else { search.limit + 1 };
        let mut nearest = Nearest::default();
        let mut cursor = None;

        for _ in 0..SCANNED_PAGES_MAX {
            let request = ScanRequest {
                bounds: bounds(&nearest),
                reverse: !search.descends,
                rows_max,
                cursor,
                level: search.level,
                ..ScanRequest::default()
            };
            let Answer { header, body: page } = Box::pin(self.table(table).scan_page(request)).await?;
            nearest.add_header(header);

            let mut last_ms = None;
            for row in &page.rows {
                let position = PositionedRow::position_in(row).ok_or_else(|| document::no_order(table, &row.key))?;
                last_ms = index::parts_of(&position).map(|(ms, _)| ms);
                nearest.add(position, search);
            }

            let Selection { since_ms, until_ms, .. } = nearest.narrowed(search);
            let is_complete = match order {
                RowOrder::Position => nearest.positions.len() == search.limit,
                RowOrder::Time => last_ms.is_some() && !(since_ms..until_ms).contains(&last_ms),
                RowOrder::Unsorted => false,
            };
            cursor = page.cursor;
            if is_complete || cursor.is_none() {
                return Ok(nearest);
            }
        }

        let text = match order {
            RowOrder::Unsorted => {
                "the shop has too many orders for a list without an index: run `trivet order setup --index`"
            }
            _ => "the page would have to examine too many orders: select a shorter time",
        };
        Err(Error::new(Reason::PreconditionFailed, text))
    }
}

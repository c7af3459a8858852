//! Finds the orders that have changed since a time, in the index by change.
//!
//! A selection by that time is read at one snapshot. Every later write has a later time, whatever the clocks say, so a sync
//! that continues from the greatest time it has seen misses nothing. The index is read after the snapshot was taken. A row of
//! it only moves to later times, so it names every selected order, and perhaps some that have changed since.
//!
//! A restore or a rollback also removes orders, and restored rows are older than the last writes that they replace. So a sync
//! from before it is refused, and all orders count as changed at that time. The same holds for a recovery from a lost quorum,
//! and when a mirror takes over.

use futures::future::try_join_all;
use trivet_base::catalog::Directory;
use trivet_base::types::{Answer, Error, Lookup, MirrorRole, Reason, Result, ScanRequest};
use trivet_wire::orders::tables::{INDEX_BY_CHANGE, ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};

use super::index::{PARTS, TIME_MS_MAX};
use super::positions::{INDEX_TIMEOUT, Nearest, Search, position_in};
use crate::rows::{document, keys};
use crate::{Shop, setup_hint};

/// Maximum number of rows that a search reads of one partition. With more changes, a scan of the tables is cheaper.
const ROWS_MAX: usize = 4_096;

/// When the cluster last took over from another cluster, or began to copy one under other times. Zero if it never has.
fn own_history_since_ms(directory: &Directory) -> u64 {
    let floor = directory.write_floor();
    let taken_over_ms = floor.requests_from_ms.max(floor.versions_after.millis());
    let copies_since_ms = directory.mirror().filter(|row| row.role == MirrorRole::Mirror).map_or(0, |row| row.since_ms);
    taken_over_ms.max(copies_since_ms)
}

impl Shop {
    /// Notes that the orders have gone back in time, at a time after every change that a sync can have seen.
    pub(crate) async fn note_rewind(&self) -> Result<()> {
        let snapshot = Box::pin(self.client.snapshot(&[ORDERS, ORDERS_ARCHIVE])).await?;
        self.table(ORDER_KEYS).put(keys::REWOUND, document::encode(&(snapshot.millis() + 1))?).await.map(drop)
    }

    /// The earliest time that counts as the last change of an order.
    ///
    /// Errors: `CURSOR_TRIMMED` if a sync continues from an earlier one.
    pub(crate) async fn earliest_change_ms(&self, since_ms: u64) -> Result<u64> {
        let noted = self.row(ORDER_KEYS, keys::REWOUND).await.map_err(setup_hint)?;
        let noted_ms = noted.map_or(Ok(0), |row| document::decode(ORDER_KEYS, &row.value))?;
        let replaced_ms = own_history_since_ms(&self.newest_tables().await?.directory);
        // A recovered node serves before the catalog records its recovery.
        let rewound_ms = noted_ms.max(replaced_ms).max(self.shared.node.recovered_ms());

        if (1..rewound_ms).contains(&since_ms) {
            let text = format!(
                "a restore, rollback, recovery or takeover has replaced the orders at {rewound_ms} ms: select the changes \
                 since 0, and drop from your copy the orders that this lacks"
            );
            return Err(Error::new(Reason::CursorTrimmed, text));
        }
        Ok(rewound_ms)
    }

    /// Like [`Shop::nearest_in_views`], for a selection by the time of the last change.
    pub(crate) async fn nearest_changed(&self, search: &Search<'_>, since_ms: u64) -> Result<Option<Nearest>> {
        if !self.tables().serves(INDEX_BY_CHANGE) {
            return Ok(None);
        }

        // An order that is being archived can be absent from one pass, because the view follows each table on its own.
        let impatient = self.with_client(self.client.within(INDEX_TIMEOUT));
        let mut nearest = Nearest::default();
        for _pass in 0..2 {
            for found in try_join_all((0..PARTS).map(|part| impatient.changed_in(part, since_ms, search))).await? {
                let Some(found) = found else { return Ok(None) };
                nearest.merge(found, search);
            }
        }
        Ok(Some(nearest))
    }

    /// `None` if the partition has too many such rows.
    async fn changed_in(&self, part: u64, since_ms: u64, search: &Search<'_>) -> Result<Option<Nearest>> {
        let bounds = Lookup::of([part.to_string()]).at_least("changed", since_ms.min(TIME_MS_MAX)).into();
        let mut request = ScanRequest { bounds, ..ScanRequest::default() };
        let mut nearest = Nearest::default();
        let mut rows = 0;

        while rows < ROWS_MAX {
            request.rows_max = ROWS_MAX - rows;
            let Answer { header, body: page } =
                Box::pin(self.table(INDEX_BY_CHANGE).scan_page(request.clone())).await?;
            nearest.add_header(header);
            for row in &page.rows {
                nearest.add(position_in(INDEX_BY_CHANGE, row)?, search);
            }

            rows += page.rows.len();
            request.cursor = page.cursor;
            if request.cursor.is_none() {
                return Ok(Some(nearest));
            }
        }
        Ok(None)
    }
}

//! Holds the timeouts of checkouts after the data has gone back in time, until an operator releases them.
//!
//! Such data lacks the newest payments. A timeout would cancel a paid order and sell its stock again, and a cancellation
//! is final. The hold is made of rows of the queue (`queue::hold`), so it stops all workers, and backups
//! and mirrors keep it. Later checkouts put their timeouts into the schedule as always.
//!
//! | event | hold |
//! |---|---|
//! | restore of the queue | The restore holds all timeouts as it writes the rows. |
//! | restore or rollback of `orders` | The command holds all timeouts before the older rows appear. |
//! | rollback of the queue | The command holds all timeouts, including the restored ones. |
//! | promotion | The promotion holds all timeouts before the cluster accepts writes. |
//! | recovery from a lost quorum | The first node or worker that notices it holds the earlier timeouts. |
//!
//! If only one of `orders` and the queue goes back, an unpaid checkout can lack its timeout. The command then adds a held
//! one. A release looks for such checkouts again, so it also covers an interrupted command and a renamed copy.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::types::{Reason, Result, ScanBounds, Timestamp};

use super::checkout::timeout_job;
use super::schema::{ORDERS, TIMEOUTS, TIMEOUTS_TABLE};
use super::{Order, Orders, document, keys};
use crate::queue::{self, Queue};
use crate::{Difference, Rollback};

/// Maximum number of held timeouts that are counted in one lane of the queue.
const COUNTED_MAX: u64 = 4_096;
/// Number of timeouts that are held or released at the same time.
const WRITES_MAX: usize = 32;
/// The row of the queue's table with the time of the last recovery whose timeouts were held, in milliseconds since 1970.
const RECOVERED: &str = "recovered";
/// How long a handle assumes that no recovery has happened since it asked. A recovery stops all nodes for longer.
const RECOVERY_CHECK_KEPT: Duration = Duration::from_secs(1);

/// Holds and releases the timeouts of one shop. After an error, repeat the call.
pub struct TimeoutHold<'a> {
    orders: &'a Orders,
    queue: Queue,
}

impl<'a> TimeoutHold<'a> {
    /// The hold of the timeouts of these orders.
    pub fn new(orders: &'a Orders) -> Result<TimeoutHold<'a>> {
        Ok(TimeoutHold { orders, queue: orders.queue(TIMEOUTS)?.existing() })
    }

    /// Holds all timeouts that have not run. A cluster without their queue has none.
    pub async fn hold_all(&self) -> Result<()> {
        match self.hold_until(None).await {
            Err(error) if error.reason == Reason::UnknownTable => Ok(()),
            held => held,
        }
    }

    /// Adds a held timeout for each unpaid checkout that has none. It scans the table `orders`. A cluster that lacks this
    /// table or the queue needs no timeouts.
    pub async fn add_missing(&self) -> Result<()> {
        let ids = match self.without_timeout().await {
            Err(error) if error.reason == Reason::UnknownTable => return Ok(()),
            ids => ids?,
        };
        let writes = stream::iter(ids).map(|id: String| self.queue.put_held(timeout_job(&id, Duration::ZERO)));
        writes.buffer_unordered(WRITES_MAX).try_collect().await
    }

    /// Holds the timeouts of the checkouts up to a recovery at this time, once for each recovery. 0 means no recovery.
    pub async fn hold_after_recovery(&self, recovered_ms: u64) -> Result<()> {
        if recovered_ms == 0 {
            return Ok(());
        }

        let table = self.orders.table(TIMEOUTS_TABLE);
        let row = table.get(RECOVERED).await?.body;
        let handled_ms = row.and_then(|row| std::str::from_utf8(&row.value).ok()?.parse::<u64>().ok());
        if handled_ms < Some(recovered_ms) {
            self.hold_until(Some(recovered_ms)).await?;
            table.put(RECOVERED, recovered_ms.to_string()).await?;
        }
        Ok(())
    }

    /// Asks the cluster for its last recovery, and holds its timeouts unless that is done.
    pub(super) async fn notice_recovery(&self) -> Result<()> {
        let now = self.orders.clock.now();
        if self.orders.without_recovery_until.lock().is_some_and(|until| now < until) {
            return Ok(());
        }

        let schema = self.orders.client.admin().mirror_schema(None).await?;
        self.hold_after_recovery(schema.recovered_ms).await?;
        *self.orders.without_recovery_until.lock() = Some(now + RECOVERY_CHECK_KEPT);
        Ok(())
    }

    /// The number of held timeouts. It stops at several thousands in each lane of the queue.
    pub async fn count(&self) -> Result<usize> {
        let table = self.orders.table(TIMEOUTS_TABLE);
        let mut count = 0;
        for bounds in queue::held_bounds() {
            count += Box::pin(table.scan(bounds).limit(COUNTED_MAX).collect()).await?.len();
        }
        Ok(count)
    }

    /// The sorted ids of the orders whose timeouts are held or missing, and that still have their stock to return.
    pub async fn unpaid(&self) -> Result<Vec<String>> {
        let mut unpaid = self.without_timeout().await?;
        for bounds in queue::held_bounds() {
            unpaid.extend(self.checked_out_until(self.jobs_within(bounds).await?, u64::MAX).await?);
        }
        unpaid.sort_unstable();
        unpaid.dedup();
        Ok(unpaid)
    }

    /// Lets all held timeouts run, and returns their number. Those that are overdue are due at once.
    pub async fn release(&self) -> Result<usize> {
        self.notice_recovery().await?;
        self.add_missing().await?;

        let mut released = 0;
        for bounds in queue::held_bounds() {
            let ids = self.jobs_within(bounds).await?;
            released += ids.len();
            let writes = stream::iter(ids).map(|id: String| async move { self.queue.end_hold(&id).await });
            writes.buffer_unordered(WRITES_MAX).try_collect::<()>().await?;
        }
        Ok(released)
    }

    /// Prepares the rollback of many keys of the timeouts' own table. The timeouts that it brings back are held at once,
    /// and it ends no hold.
    pub async fn plan_rollback(&self, bounds: ScanBounds, to: Timestamp) -> Result<Rollback> {
        let table = self.orders.table(TIMEOUTS_TABLE);
        let mut preview = table.plan_rollback(bounds.clone(), to).await?;
        self.hold_all().await?;

        while let Some(Difference { key, then, .. }) = preview.next_difference().await? {
            if let Some(held) = queue::held_key(&key).filter(|_| then.is_some()) {
                table.put(held, Bytes::new()).await?;
            }
        }

        let lets_run = |difference: &Difference| match difference.then {
            Some(_) => queue::held_key(&difference.key).is_some(),
            None => queue::is_held_key(&difference.key),
        };
        Ok(table.plan_rollback(bounds, to).await?.leaving_out(lets_run))
    }

    /// Holds all scheduled timeouts, or only those of the unpaid checkouts up to a time.
    async fn hold_until(&self, until_ms: Option<u64>) -> Result<()> {
        for bounds in queue::schedule_bounds() {
            let mut ids = self.jobs_within(bounds).await?;
            if let Some(until_ms) = until_ms {
                ids = self.checked_out_until(ids, until_ms).await?;
            }

            for some in ids.chunks(WRITES_MAX) {
                let mut writes = Vec::new();
                for id in some {
                    writes.push(self.queue.hold(id));
                }
                try_join_all(writes).await?;
            }
        }
        Ok(())
    }

    /// The ids of the unpaid checkouts that have no timeout.
    async fn without_timeout(&self) -> Result<Vec<String>> {
        let mut scan = self.orders.table(ORDERS).scan(ScanBounds::Prefix(Bytes::from_static(b"{")));
        let mut found = Vec::new();
        while let Some(page) = Box::pin(scan.next_page()).await? {
            let ids = page.body.rows.iter().filter_map(|row| keys::order_of_taken(&row.key));
            let ids: Vec<String> = ids.map(str::to_owned).collect();
            if ids.is_empty() {
                continue;
            }

            // A timeout that has ended since the scan has removed its row `taken` before.
            let lacking = self.queue.lacking(ids).await?;
            found.extend(self.checked_out_until(lacking, u64::MAX).await?);
        }
        Ok(found)
    }

    /// The ids of the orders that these rows of one lane refer to.
    async fn jobs_within(&self, bounds: ScanBounds) -> Result<Vec<String>> {
        let rows = Box::pin(self.orders.table(TIMEOUTS_TABLE).scan(bounds).collect()).await?;
        Ok(rows.iter().filter_map(|row| queue::indexed_job(&row.key)).map(str::to_owned).collect())
    }

    /// Those of these orders that can expire, and were checked out up to a time. Only the checkout writes the row `taken`.
    async fn checked_out_until(&self, ids: Vec<String>, until_ms: u64) -> Result<Vec<String>> {
        let taken_keys: Vec<Bytes> = ids.iter().map(|id| keys::taken(id)).collect();
        let found = Box::pin(self.orders.table(ORDERS).batch_get(&taken_keys)).await?;
        let order_keys: Vec<Bytes> = ids.iter().map(|id| keys::order(id)).collect();
        let orders = Box::pin(self.orders.table(ORDERS).batch_get(&order_keys)).await?;

        let mut selected = Vec::new();
        for ((id, taken), order) in ids.into_iter().zip(found).zip(orders) {
            let order = order.body.and_then(|row| document::decode::<Order>(ORDERS, &row.value).ok());
            let is_kept = order.is_some_and(|order| order.stock().is_some());
            if !is_kept && taken.body.is_some_and(|row| row.timestamp.millis() <= until_ms) {
                selected.push(id);
            }
        }
        Ok(selected)
    }
}

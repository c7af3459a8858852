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
//! | upgrade of a shop whose nodes ran no timeouts | `upgrade` holds those of the unpaid checkouts. |
//! | promotion | The promotion holds all timeouts before the cluster accepts writes. |
//! | recovery from a lost quorum | The first node that notices it holds the earlier timeouts. |
//!
//! If only one of `orders` and the queue goes back, an unpaid checkout can lack its timeout. The command then adds a held
//! one. A release looks for such checkouts again, so it also covers an interrupted command and a renamed copy.

use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::types::{Comparison, Error, Reason, Result, ScanBounds};
use trivet_client::queue;
use trivet_client::queue::Queue;
use trivet_wire::orders::tables::{ORDERS, TIMEOUTS, TIMEOUTS_TABLE};
use trivet_wire::orders::{Order, Status};

use crate::Shop;
use crate::reads::field_test;
use crate::rows::{document, keys};
use crate::timeouts::timeout_job;
use crate::upgrade::Format;

/// Number of timeouts that are held or released at the same time.
const WRITES_MAX: usize = 32;
/// The row of the queue's table with the time of the last recovery whose timeouts were held, in milliseconds since 1970.
const RECOVERED: &str = "recovered";
/// How long a node assumes that no recovery has happened since it asked. A recovery stops all nodes for longer.
const RECOVERY_CHECK_KEPT: Duration = Duration::from_secs(1);

impl Shop {
    /// Holds all timeouts that have not run. A cluster without their queue has none.
    pub async fn hold_timeouts(&self) -> Result<()> {
        without_checkouts(self.hold_until(None).await)
    }

    /// Adds a held timeout for each unpaid checkout that has none. It scans the table `orders`.
    pub async fn add_missing_timeouts(&self) -> Result<()> {
        let queue = self.timeouts()?;
        let ids = without_checkouts(self.without_timeout().await)?;
        let writes = stream::iter(ids).map(|id: String| queue.put_held(timeout_job(&id, Duration::ZERO)));
        writes.buffer_unordered(WRITES_MAX).try_collect().await
    }

    /// Holds the timeouts of the checkouts up to the last recovery from a lost quorum, once for each recovery.
    pub async fn notice_recovery(&self) -> Result<()> {
        let now = self.shared.clock.now();
        if self.shared.without_recovery_until.lock().is_some_and(|until| now < until) {
            return Ok(());
        }
        self.newest_tables().await?;

        let recovered_ms = self.shared.node.recovered_ms();
        if recovered_ms > 0 {
            let row = self.row(TIMEOUTS_TABLE, RECOVERED).await?;
            let handled_ms = row.and_then(|row| std::str::from_utf8(&row.value).ok()?.parse::<u64>().ok());
            if handled_ms < Some(recovered_ms) {
                self.hold_until(Some(recovered_ms)).await?;
                self.table(TIMEOUTS_TABLE).put(RECOVERED, recovered_ms.to_string()).await?;
            }
        }
        *self.shared.without_recovery_until.lock() = Some(now + RECOVERY_CHECK_KEPT);
        Ok(())
    }

    /// The number of held timeouts. It stops at several thousands in each lane of the queue.
    pub async fn held_timeouts(&self) -> Result<usize> {
        self.timeouts()?.held_count().await
    }

    /// The sorted ids of the orders whose timeouts are held or missing, and that still have their stock to return.
    pub async fn unpaid_while_held(&self) -> Result<Vec<String>> {
        let mut unpaid = self.without_timeout().await?;
        for bounds in queue::held_bounds() {
            unpaid.extend(self.checked_out_until(self.jobs_within(bounds).await?, u64::MAX).await?);
        }
        unpaid.sort_unstable();
        unpaid.dedup();
        Ok(unpaid)
    }

    /// Lets all held timeouts run, and returns their number. Those that are overdue are due at once.
    pub async fn release_timeouts(&self) -> Result<u64> {
        if self.format().await? == Format::Upgrading {
            let text = "the nodes are still upgrading the shop, and may hold more timeouts: try again later";
            return Err(Error::new(Reason::NotReady, text));
        }
        self.notice_recovery().await?;
        self.add_missing_timeouts().await?;

        let queue = &self.timeouts()?;
        let mut released = 0;
        for bounds in queue::held_bounds() {
            let ids = self.jobs_within(bounds).await?;
            released += ids.len() as u64;
            let writes = stream::iter(ids).map(|id: String| async move { queue.end_hold(&id).await });
            writes.buffer_unordered(WRITES_MAX).try_collect::<()>().await?;
        }
        Ok(released)
    }

    pub(crate) fn timeouts(&self) -> Result<Queue> {
        Ok(self.queue(TIMEOUTS)?.existing())
    }

    /// Holds all scheduled timeouts, or only those of the unpaid checkouts up to a time.
    async fn hold_until(&self, until_ms: Option<u64>) -> Result<()> {
        let queue = &self.timeouts()?;
        for bounds in queue::schedule_bounds() {
            let mut ids = self.jobs_within(bounds).await?;
            if let Some(until_ms) = until_ms {
                ids = self.checked_out_until(ids, until_ms).await?;
            }
            let writes = stream::iter(ids).map(|id: String| async move { queue.hold(&id).await });
            writes.buffer_unordered(WRITES_MAX).try_collect::<()>().await?;
        }
        Ok(())
    }

    /// The ids of the unpaid checkouts that have no timeout.
    async fn without_timeout(&self) -> Result<Vec<String>> {
        let is_unpaid = field_test("status", Comparison::Equal, &Status::AwaitingPayment.as_str().into());
        let mut scan = self.table(ORDERS).scan(ScanBounds::All.filter([is_unpaid]));
        let mut found = Vec::new();
        while let Some(page) = Box::pin(scan.next_page()).await? {
            let ids = page.body.rows.iter().map(|row| String::from_utf8_lossy(&row.key).into_owned());
            let ids: Vec<String> = ids.collect();
            if ids.is_empty() {
                continue;
            }

            // A timeout that has ended since the scan has cancelled its order before.
            let lacking = self.timeouts()?.lacking(ids).await?;
            found.extend(self.checked_out_until(lacking, u64::MAX).await?);
        }
        Ok(found)
    }

    /// The ids of the orders that these rows of one lane refer to.
    async fn jobs_within(&self, bounds: ScanBounds) -> Result<Vec<String>> {
        let rows = Box::pin(self.table(TIMEOUTS_TABLE).scan(bounds).collect()).await?;
        Ok(rows.iter().filter_map(|row| queue::indexed_job(&row.key)).map(str::to_owned).collect())
    }

    /// Those of these orders that can expire, and were checked out up to a time.
    async fn checked_out_until(&self, ids: Vec<String>, until_ms: u64) -> Result<Vec<String>> {
        let selected = |id: String| async move {
            let row = self.row(ORDERS, keys::order(&id)).await?;
            let Some(order) = row.and_then(|row| document::decode::<Order>(ORDERS, &row.value).ok()) else {
                return Ok(None);
            };
            Ok::<_, Error>(self.unpaid_since(&order).await?.filter(|since_ms| *since_ms <= until_ms).map(|_| id))
        };
        let found: Vec<Option<String>> = stream::iter(ids).map(selected).buffered(WRITES_MAX).try_collect().await?;
        Ok(found.into_iter().flatten().collect())
    }
}

/// A cluster that lacks the orders or the queue needs no timeouts.
fn without_checkouts<T: Default>(result: Result<T>) -> Result<T> {
    result.or_else(|error| if error.reason == Reason::UnknownTable { Ok(T::default()) } else { Err(error) })
}

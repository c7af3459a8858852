//! Writes rows that have fixed expiry times.
//!
//! A put names a time to live, not an expiry time. The writer computes it by the cluster's clock, and checks it against
//! the version of the write.

use std::time::Duration;

use bytes::Bytes;
use tokio::sync::OnceCell;
use trivet_base::runtime::Clock;
use trivet_base::types::{Result, ShardId};

use crate::{Client, Table};

/// A row whose expiry time is wrong by more than this many milliseconds is written again.
pub const EXPIRY_ERROR_MS_MAX: u64 = 1_000;
/// Maximum number of writes of a row with an expiry time.
const WRITES_MAX: usize = 3;

/// Writes rows to one table. Many puts may be in flight, but only one for each key.
pub struct RowWriter {
    client: Client,
    table: Table,
    clock: Clock,
    skips_default_ttl: bool,
    /// How far the cluster's clock is ahead of `clock`.
    ahead_ms: OnceCell<i64>,
}

impl RowWriter {
    /// A writer that computes times to live by `clock`. It uses `client` to compare that clock with the cluster's.
    pub fn new(client: &Client, table: Table, clock: Clock) -> RowWriter {
        RowWriter { client: client.clone(), table, clock, skips_default_ttl: false, ahead_ms: OnceCell::new() }
    }

    /// Sets whether rows without an expiry time stay, although the table has a default time to live.
    pub fn skipping_default_ttl(self, skips_default_ttl: bool) -> RowWriter {
        RowWriter { skips_default_ttl, ..self }
    }

    /// The table that receives the rows.
    pub fn table_name(&self) -> &str {
        self.table.name()
    }

    /// The time of the cluster, in milliseconds since 1970. Only the first call sends a request.
    pub async fn now_ms(&self) -> u64 {
        let ahead_ms = *self.ahead_ms.get_or_init(|| Box::pin(self.measure_clock())).await;
        self.clock.wall_ms().saturating_add_signed(ahead_ms)
    }

    /// Writes a row, and returns its shard. Returns `None` if the row has expired.
    pub async fn put(&self, key: Bytes, value: Bytes, expires_ms: Option<u64>) -> Result<Option<ShardId>> {
        let answer = match expires_ms {
            Some(end_ms) => return self.put_until(key, value, end_ms).await,
            None if self.skips_default_ttl => self.table.put_without_ttl(key, value).await?,
            None => self.table.put(key, value).await?,
        };
        Ok(Some(answer.header.shard))
    }

    async fn put_until(&self, key: Bytes, value: Bytes, end_ms: u64) -> Result<Option<ShardId>> {
        let mut now_ms = self.now_ms().await;
        let mut shard = None;
        for _ in 0..WRITES_MAX {
            if end_ms <= now_ms {
                // An earlier attempt has written the row with an expiry that is too late.
                if shard.is_some() {
                    self.table.delete(key).await?;
                }
                return Ok(None);
            }

            let answer = self.table.put_ttl(key.clone(), value.clone(), Duration::from_millis(end_ms - now_ms)).await?;
            shard = Some(answer.header.shard);

            let written_ms = answer.body.timestamp.millis();
            if written_ms.abs_diff(now_ms) <= EXPIRY_ERROR_MS_MAX {
                break;
            }
            now_ms = written_ms;
        }
        Ok(shard)
    }

    /// The smallest difference of the clocks that explains the version of a snapshot.
    async fn measure_clock(&self) -> i64 {
        let sent_ms = self.clock.wall_ms();
        // A snapshot needs all shards, but the rows may not. Without one, the versions of the writes show the difference.
        let Ok(present) = self.client.snapshot(&[self.table.name()]).await else { return 0 };
        let cluster_ms = present.millis();
        let local_ms = cluster_ms.max(sent_ms).min(self.clock.wall_ms());
        cluster_ms.cast_signed() - local_ms.cast_signed()
    }
}

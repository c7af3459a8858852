//! Reads one table as of one version: its rows, or the changes that led there.

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryFutureExt};
use trivet_base::keyspace::Layout;
use trivet_base::types::{Change, Result, Row, TableDescriptor, Timestamp};
use trivet_client::bulk::TableReader;
use trivet_client::{Client, Table};

/// A table as of a version.
#[derive(Clone)]
pub struct TableSnapshot {
    /// A client of the table's cluster.
    pub client: Client,
    /// The table, under its present name.
    pub table: TableDescriptor,
    /// The snapshot at which all reads take place.
    pub at: Timestamp,
}

impl TableSnapshot {
    /// The stored rows of a table as of `at`, whatever the role of its cluster is.
    pub fn new(client: &Client, table: &TableDescriptor, at: Timestamp) -> TableSnapshot {
        TableSnapshot { client: client.beyond_cut(), table: table.clone(), at }
    }

    /// The versions in `(after, at]`, page by page. Those of a key come in order.
    ///
    /// Errors: `CURSOR_TRIMMED`.
    pub fn changes(&self, after: Timestamp) -> BoxStream<'static, Result<Vec<Row>>> {
        let side = self.clone();
        let pages = async move {
            let changes = side.handle().await?.changes_between(after, side.at).of(&Layout::of(&side.table))?;
            Ok(stream::try_unfold(changes, |mut changes| async move {
                let row = |Change { key, timestamp, value, expires_ms, .. }| Row { key, timestamp, value, expires_ms };
                Ok(changes.next_page().await?.map(|page| (page.into_iter().map(row).collect(), changes)))
            }))
        };
        pages.try_flatten_stream().boxed()
    }

    /// The rows from an encoded key on, and the encoded key at which the next page begins.
    pub(super) async fn page(&self, next: Bytes) -> Result<(Vec<Row>, Option<Bytes>)> {
        self.reader().page(next).await
    }

    /// The reader of the rows.
    pub(super) fn reader(&self) -> TableReader {
        TableReader::as_of(self.client.table(self.table.name.as_str()), Layout::of(&self.table), self.at)
    }

    /// Encoded keys at which shards begin. They divide the table into at most `parts_max` parts.
    pub(super) async fn split_points(&self, parts_max: usize) -> Result<Vec<Bytes>> {
        let shards = self.client.admin().table(&self.table.name).await?.shards;
        let step = shards.len().div_ceil(parts_max).max(1);
        let (start, end) = Layout::of(&self.table).table_range();
        let starts = shards.iter().step_by(step).map(|shard| Bytes::copy_from_slice(&shard.start));
        Ok(starts.filter(|key| start < *key && *key < end).collect())
    }

    async fn handle(&self) -> Result<Table> {
        self.client.table_with_id(&self.table.name, self.table.id).await
    }
}

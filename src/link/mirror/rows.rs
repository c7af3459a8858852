//! Reads one table as of one version: its rows, or the changes that led there.
//!
//! Calls name a table, but a rename can give that name to another table at any time. So every request has a cursor, which
//! is valid only for the id of the table.

use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryFutureExt};
use trivet_base::keyspace::{Layout, ScanCursor};
use trivet_base::types::{Change, ReadLevel, Result, Row, ScanBounds, ScanRequest, TableDescriptor, Timestamp};
use trivet_client::{Client, Table};

/// The number of rows that a page may have.
const PAGE_ROWS_MAX: usize = 4_096;

/// A table as of a version.
#[derive(Clone)]
pub struct Side {
    /// A client of the table's cluster.
    pub client: Client,
    /// The table, under its present name.
    pub table: TableDescriptor,
    /// The version.
    pub at: Timestamp,
}

impl Side {
    /// The stored rows of a table as of `at`, whatever the role of its cluster is.
    pub fn new(client: &Client, table: &TableDescriptor, at: Timestamp) -> Side {
        Side { client: client.beyond_cut(), table: table.clone(), at }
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
        let layout = Layout::of(&self.table);
        let (cursor, level) = (ScanCursor { next }.encode(&layout, &ScanBounds::All, false), ReadLevel::AsOf(self.at));
        let request = ScanRequest { cursor: Some(cursor), level, rows_max: PAGE_ROWS_MAX, ..ScanRequest::default() };
        let page = self.handle().await?.scan_page(request).await?.body;
        let cursor = page.cursor.map(|cursor| ScanCursor::decode(&cursor, &layout, &ScanBounds::All, false));
        Ok((page.rows, cursor.transpose()?.map(|cursor| cursor.next)))
    }

    /// Encoded keys at which shards begin. They divide the table into at most `parts_max` parts.
    pub(super) async fn split_points(&self, parts_max: usize) -> Result<Vec<Bytes>> {
        let shards = self.client.admin().table(&self.table.name).await?.shards;
        let (step, (start, end)) = (shards.len().div_ceil(parts_max).max(1), Layout::of(&self.table).table_range());
        let starts = shards.iter().step_by(step).map(|shard| Bytes::copy_from_slice(&shard.start));
        Ok(starts.filter(|key| start < *key && *key < end).collect())
    }

    async fn handle(&self) -> Result<Table> {
        self.client.table_with_id(&self.table.name, self.table.id).await
    }
}

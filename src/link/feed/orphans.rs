//! Looks up the rows that other tables have under a key, within the batch that changes the key.
//!
//! A document shows only one of the rows with its key. If that row disappears, another one must replace it in the same
//! feed, because the key was never absent. The row that is read can be ahead of its log, which then repeats its changes.
//! So only keys of several tables come here.

use bytes::Bytes;
use trivet_base::types::FEED_BYTES_MAX;

use super::position::CopyCause;
use super::servers::LookedUp;
use super::writer::FeedWriter;
use crate::context::Failure;

impl FeedWriter<'_> {
    /// Completes the open batch with the rows that its orphans have now.
    pub async fn look_up_orphans(&mut self) -> Result<(), Failure> {
        let schemas = self.schemas.clone();
        for (table, keys) in std::mem::take(&mut self.batch.orphans) {
            let Some(schema) = &schemas[table] else { continue };
            let server = self.sources.server_of(table);
            let applied = self.position.cursors[server].union(&self.ahead[server]);
            let look_up = async {
                self.sources.wait_until_visible(server, &applied).await?;
                self.sources.look_up(table, schema, keys.values().collect()).await
            };

            // The batch cannot wait for a table, so a copy brings the rows that the link cannot read now.
            let LookedUp { mut rows, unknown } = match look_up.await {
                Err(failure) if failure.is_of_table => LookedUp { unknown: vec![0], ..LookedUp::default() },
                found => found?,
            };
            if !unknown.is_empty() {
                self.position.plan.make_stale(table, CopyCause::Other);
                self.batch.removes_marks = true;
            }

            for (key, reserved) in keys {
                self.batch.bytes -= reserved.len();
                // A row that has become bad gets its dead letter from the log.
                let document = rows.remove(&key).and_then(|mut row| {
                    self.screen(&mut row);
                    row.value.ok()
                });
                self.add_orphan(table, key, document.as_ref());
            }
        }
        Ok(())
    }

    fn add_orphan(&mut self, table: usize, key: Bytes, document: Option<&Bytes>) {
        let before = self.batch.rows[&key].as_ref();
        if self.origins.holders(before).first() == Some(&table) {
            // A later event of the batch has brought the row.
            return;
        }

        let Some(value) = self.origins.edit(before, table, document, false).value else { return };
        let plan = &mut self.position.plan;
        let bytes = self.batch.bytes + value.len() - before.map_or(0, Bytes::len);
        if bytes > FEED_BYTES_MAX {
            // The rows are much larger than those that they replace. A copy brings them.
            plan.make_stale(table, CopyCause::Other);
            self.batch.removes_marks = true;
            return;
        }

        plan.largest = plan.largest.max(value.len());
        self.batch.bytes = bytes;
        self.batch.rows.insert(key, Some(value));
    }
}

//! Notes in the catalog that a link has finished the first copy of a table, which then answers reads.
//!
//! The proof is a mark in each shard. A runner sends marks only for a table that has all rows, or that has reached the
//! end of its topic, and only after the cut that the table's views need.

use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::sleep;
use trivet_base::types::{FirstCopy, Result, Timestamp};
use trivet_node::Node;
use trivet_node::router::newest_of_shards;

use crate::catalog_writes::writer::CatalogWriter;

/// Interval between two checks while a first copy lasts.
const CHECK_WAIT: Duration = Duration::from_millis(200);

/// Ends the first copies while this node leads shard 0.
pub async fn keep_ending(writer: &CatalogWriter) {
    let node = writer.node();
    let mut changes = node.member().directory_changes();
    loop {
        changes.mark_unchanged();
        if node.directory().links().all(|(_, row)| row.uncopied_tables().next().is_none()) {
            if changes.changed().await.is_err() {
                return;
            }
            continue;
        }

        sleep(CHECK_WAIT).await;
        if node.member().leads_system()
            && let Err(error) = end_finished(writer).await
        {
            tracing::debug!(%error, "the end of a first copy could not be stored; retrying");
        }
    }
}

async fn end_finished(writer: &CatalogWriter) -> Result<()> {
    let node = writer.node();
    let directory = node.directory();
    let mut checks = Vec::new();
    for (_, row) in directory.links() {
        for (table, copy) in row.uncopied_tables() {
            let directory = &directory;
            checks.push(async move {
                let ended = Some(whole_since(node, directory, table, copy.began).await?);
                Some((row.id, table.to_owned(), FirstCopy { ended, ..copy }))
            });
        }
    }

    let ended: Vec<_> = join_all(checks).await.into_iter().flatten().collect();
    if !ended.is_empty() {
        writer.write_if_due(|directory| change::end_first_copies(directory, &ended)).await?;
    }
    Ok(())
}

/// A version at which a table has all rows. `None` unless all its shards answer with a mark from after `began`.
async fn whole_since(node: &Node, directory: &Directory, table: &str, began: Timestamp) -> Option<Timestamp> {
    // A table that returns to its link still has a former mark. But no mark would pass a clock that was far ahead.
    let began = if node.clock().is_near(began) { began } else { Timestamp::ZERO };
    let shards: Vec<_> = directory.table_by_name(table)?.shards.iter().cloned().collect();

    // The first shard alone shows that a copy still lasts.
    let (first, others) = shards.split_at_checked(1)?;
    let mut written = Timestamp::ZERO;
    for group in [first, others] {
        for answer in newest_of_shards(node.member(), group.iter(), false).await.ok()? {
            answer.link_mark.filter(|mark| *mark > began)?;
            written = written.max(answer.written.unwrap_or(answer.at));
        }
    }
    Some(written)
}

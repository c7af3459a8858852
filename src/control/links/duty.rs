//! Automatic work of the leader of shard 0 on links: releases the history that they have delivered, deletes the
//! rows of dropped links, and ends first copies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use trivet_base::catalog::{Directory, RowKey, change};
use trivet_base::runtime::sleep;
use trivet_base::types::{Action, LINKS_TABLE, LinkId, Operation, Result, ScanBounds, Timestamp};

use super::first_copies::keep_ending;
use super::reports::reports;
use super::table;
use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};

/// Interval between checks of the history that links need.
const RELEASE_WAIT: Duration = Duration::from_secs(10);
/// Interval between the pages of a search for rows of dropped links.
const PAGE_WAIT: Duration = Duration::from_millis(500);
/// How long the rows of a dropped link stay, so that its runner notices the drop before it misses them.
const DROP_WAIT: Duration = Duration::from_secs(3);
/// Interval between searches without a drop. They find the rows that a delayed runner has written.
const SEARCH_WAIT: Duration = Duration::from_secs(3_600);

/// Does the work until the node begins to stop.
pub async fn run(writer: Arc<CatalogWriter>) {
    let all = futures::future::join3(keep_releasing(&writer), keep_deleting(&writer), keep_ending(&writer));
    writer.node().member().life().run_until_stopping(all.map(drop)).await;
}

async fn keep_releasing(writer: &CatalogWriter) {
    loop {
        sleep(RELEASE_WAIT).await;
        if writer.node().member().leads_system()
            && let Err(error) = release_history(writer).await
        {
            tracing::debug!(%error, "the history of links could not be released; retrying");
        }
    }
}

/// Copies to the catalog from which version on each link needs its table's history.
pub async fn release_history(writer: &CatalogWriter) -> Result<()> {
    let node = writer.node();
    let reports = reports(node).await?;

    // The catalog's version never goes back, so one wrong status with a future version would end the hold for good.
    let now = Timestamp::from_millis(node.clock().wall_ms());
    // The links of a mirror sweep before they run again, so they need no history.
    let is_mirror = node.directory().mirror().is_some_and(|row| row.role.reads_at_cut());
    let from = |needed: Timestamp| if is_mirror { now } else { needed.min(now) };
    let needed = reports.iter().map(|report| (report.row.id, from(report.status.keep_from))).collect();

    if change::advance_links(&node.directory(), &needed)?.is_some() {
        writer.write_if_due(|directory| change::advance_links(directory, &needed)).await?;
    }
    Ok(())
}

async fn keep_deleting(writer: &CatalogWriter) {
    let node = writer.node();
    let mut known = None;
    let mut cursor = None;
    let mut due = node.clock().now();

    loop {
        sleep(PAGE_WAIT).await;
        let directory = node.directory();
        let now = node.clock().now();
        let Some(entry) = directory.table_by_name(LINKS_TABLE) else { continue };

        // Every new link changes this version, also one that was dropped again since the last check.
        let version = directory.version(&RowKey::Table(entry.descriptor.id));
        let links = Some((ids(&directory), version));
        if links != known {
            known = links;
            cursor = None;
            due = now + DROP_WAIT;
        }

        if now < due || !node.member().leads_system() {
            continue;
        }
        match delete_page(writer, cursor.clone()).await {
            Ok(None) => {
                cursor = None;
                due = now + SEARCH_WAIT;
            }
            Ok(next) => cursor = next,
            Err(error) => tracing::debug!(%error, "the rows of dropped links could not be deleted; retrying"),
        }
    }
}

/// Deletes the rows of dropped links in one page of the table. Returns the cursor of the next page.
async fn delete_page(writer: &CatalogWriter, cursor: Option<Bytes>) -> Result<Option<Bytes>> {
    let node = writer.node();
    let page = table::page(node, ScanBounds::All, cursor).await?;
    // A link is in the catalog before it has rows. So a catalog that is read after the page lacks only dropped links.
    let directory = writer.fresh_directory(node.clock().now() + STEP_TIMEOUT).await?;
    let links = ids(&directory);

    let mut batches: BTreeMap<LinkId, Vec<Operation>> = BTreeMap::new();
    for key in page.rows.into_iter().map(|row| row.key) {
        // Another spelling of an id is another tag, which would fail the batch.
        if let Some(id) = LinkId::of_key(&key).filter(|id| !links.contains(id) && key.starts_with(&id.key(""))) {
            batches.entry(id).or_default().push(Operation { key, action: Action::Delete });
        }
    }

    for batch in batches.into_values() {
        table::write(node, batch).await?;
    }
    Ok(page.cursor)
}

fn ids(directory: &Directory) -> BTreeSet<LinkId> {
    let of_mirror = directory.mirror().into_iter().flat_map(|row| row.kept_rows_ids());
    directory.links().map(|(_, row)| row.id).chain(of_mirror).collect()
}

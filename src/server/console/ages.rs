//! Measures how old the views are.
//!
//! The proof is that of a read (`router/freshness`), for all shards of a view: take the newest versions of the sources,
//! and wait until the view has applied them. If it does not, its positions in the sources give the age by the clock.

use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::future::try_join_all;
use serde::Serialize;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::{sleep, timeout_at};
use trivet_base::types::{Result, TableId, Timestamp};
use trivet_node::Node;

/// The pauses before each check of a view's positions. After the last check, the view counts as behind.
const PAUSES_MS: [u64; 4] = [0, 50, 200, 750];
/// Time limit for all views.
const MEASURE_TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of views that are measured at the same time.
const CONCURRENT_MAX: usize = 16;

/// How far a view lags behind its sources, for `/api/v1/tables`.
#[derive(Serialize)]
pub(super) struct ViewAge {
    id: TableId,
    /// Whether the view still lacked versions of its sources at the last check.
    behind: bool,
    /// The view contains every write that is older than this. `None` if it has not begun with some shard of a source.
    age_ms: Option<u64>,
}

/// The ages of the views whose shards and sources respond in time.
pub(super) async fn measure_views(node: &Node) -> Vec<ViewAge> {
    let directory = node.directory();
    let deadline = node.clock().now() + MEASURE_TIMEOUT;
    let views = directory.tables().filter(|entry| entry.descriptor.view.is_some());
    let measurements: Vec<_> = views.map(|view| timeout_at(deadline, measure(node, view))).collect();
    let ages: Vec<_> = futures::stream::iter(measurements).buffer_unordered(CONCURRENT_MAX).collect().await;
    ages.into_iter().flatten().flatten().collect()
}

async fn measure(node: &Node, view: &TableEntry) -> Result<ViewAge> {
    let id = view.descriptor.id;
    let started = node.clock().now();
    let proof = node.freshness().measure(view).await?;

    let mut oldest = Timestamp::ZERO;
    for pause in PAUSES_MS {
        sleep(Duration::from_millis(pause)).await;
        match proof.oldest_lagging(&sections(node, view).await?) {
            Some(position) => oldest = position,
            None => {
                return Ok(ViewAge {
                    id,
                    behind: false,
                    age_ms: Some((node.clock().now() - started).as_millis() as u64 + 1),
                });
            }
        }
    }

    // The view has not caught up, so only the wall clock gives its age.
    let age_ms = (oldest != Timestamp::ZERO).then(|| node.clock().wall_ms().saturating_sub(oldest.millis()));
    Ok(ViewAge { id, behind: true, age_ms })
}

async fn sections(node: &Node, view: &TableEntry) -> Result<Vec<Watermark>> {
    let requests = view.shards.iter().map(|shard| async move {
        let answer = node.views().shards.watermarks(view, &shard.start).await?;
        answer.sections(&Bytes::copy_from_slice(&shard.start), &Bytes::copy_from_slice(&shard.end))
    });
    Ok(try_join_all(requests).await?.into_iter().flatten().collect())
}

//! Builds this node's catalog cache from the local replica of shard 0, which contains the catalog.
//!
//! Whenever that replica has applied entries or a snapshot, all rows are read again and the cache is replaced as a
//! whole. The catalog is small and changes rarely, and reading all of it keeps the cache a pure function of the rows.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::Directory;
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{sleep, spawn_blocking};
use trivet_base::types::{Error, Result, ShardId, Timestamp};
use trivet_shard::Shard;
use trivet_storage::mvcc;

use super::member::Member;

/// Maximum number of rows read in one step.
const PAGE_ROWS: usize = 1_024;
/// Maximum number of bytes read in one step.
const PAGE_BYTES: usize = 4 << 20;
/// Wait after a failure to read the rows.
const RETRY_WAIT: Duration = Duration::from_millis(200);

/// Keeps the catalog cache up to date from the local replica of shard 0, or from a replica that replaces it, until the
/// node stops.
pub async fn run(member: Arc<Member>) {
    loop {
        let system = tokio::select! {
            system = member.replicas().wait_for(ShardId::SYSTEM) => system,
            () = member.life().stopped() => return,
        };
        tokio::select! {
            () = follow(&member, &system) => {}
            () = member.life().stopped() => return,
        }
        // The replica has stopped; its replacement may take a moment to start.
        sleep(RETRY_WAIT).await;
    }
}

/// Updates the catalog cache from one replica of shard 0 until that replica stops.
async fn follow(member: &Arc<Member>, system: &Shard) {
    let mut applied = system.applied();
    loop {
        let seen = *applied.borrow_and_update();
        match read(member, seen).await {
            // If the present cache is newer, keep it: a new replica may not have received all rows yet.
            Ok(directory) if directory.revision() < member.directory().revision() => {}
            Ok(directory) => member.set_directory(directory),
            Err(error) => {
                tracing::error!(%error, "cannot read the catalog; trying again");
                sleep(RETRY_WAIT).await;
                continue;
            }
        }
        if applied.changed().await.is_err() {
            return;
        }
    }
}

/// Reads all rows of the catalog at `revision`.
pub(super) async fn read(member: &Member, revision: Timestamp) -> Result<Directory> {
    let engine = member.engine().clone();
    let now_ms = member.clock().wall_ms();
    let rows = spawn_blocking(move || {
        let layout = Layout::system();
        let (mut start, end) = layout.table_range();
        let mut rows: Vec<(Bytes, Timestamp, Bytes)> = Vec::new();
        loop {
            let limits = mvcc::ScanLimits { rows_max: PAGE_ROWS, bytes_max: PAGE_BYTES, count_only: false };
            let page = mvcc::scan_ascending(&*engine, &start, &end, revision, now_ms, limits)?;
            for (encoded, version) in page.rows {
                let Some(value) = version.value else { continue };
                rows.push((layout.decode(&encoded)?, version.timestamp, value));
            }
            match page.next {
                Some(next) => start = next,
                None => return Ok::<_, Error>(rows),
            }
        }
    })
    .await
    .map_err(|_| Error::internal("reading the catalog was cancelled"))??;
    Directory::from_rows(revision, rows)
}

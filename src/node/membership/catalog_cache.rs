//! Builds this node's catalog cache from the local replica of shard 0, which contains the catalog.
//!
//! The cache reads all rows once for each replica, and then follows the changes of that replica. A large cluster has
//! both more rows and more changes, so reading all rows for each change would cost the square of its size on every
//! node. If the replica cannot return the changes promptly and in one page, the cache reads all rows again.
//!
//! Invariant: each state of the cache holds exactly the rows of one revision. Rows of the catalog never expire, so only
//! writes change them.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::{Directory, change};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{sleep, spawn_blocking, timeout};
use trivet_base::types::{Error, Position, Result, ShardId, Timestamp};
use trivet_shard::{FollowRequest, Shard};
use trivet_storage::changes::{ChangedVersion, PageLimits};
use trivet_storage::mvcc;

use super::member::Member;

/// Maximum number of rows read in one step.
const PAGE_ROWS: usize = 1_024;
/// Maximum number of bytes read in one step.
const PAGE_BYTES: usize = 4 << 20;
/// Maximum number of changed rows in one update: those of several of the largest writes.
const CHANGES_MAX: usize = 4 * change::CHANGE_MAX;
/// Longest wait for the changes. Recent changes are in memory. Others need a search, which may queue behind the
/// searches of views and clients.
const CHANGES_WAIT_MAX: Duration = Duration::from_millis(20);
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
    // The member's cache may come from another replica, so it is no base for the changes of this one.
    let mut known = None;
    loop {
        let seen = *applied.borrow_and_update();
        match update(member, system, known.take(), seen).await {
            Ok(directory) => {
                let directory = known.insert(Arc::new(directory));
                // If the present cache is newer, keep it: a new replica may not have received all rows yet.
                if directory.revision() >= member.directory().revision() {
                    member.set_directory(directory.clone());
                }
            }
            Err(error) => {
                tracing::error!(%error, "cannot read the catalog; trying again");
                sleep(RETRY_WAIT).await;
                continue;
            }
        }

        // Entries without a version, such as canaries, must not wake all tasks that follow the catalog.
        if applied.wait_for(|&newest| newest != seen).await.is_err() {
            return;
        }
    }
}

/// The catalog at `revision`. `known` is an earlier state of the same replica.
async fn update(
    member: &Member,
    system: &Shard,
    known: Option<Arc<Directory>>,
    revision: Timestamp,
) -> Result<Directory> {
    let Some(known) = known else { return read(member, revision).await };
    let Some(changes) = changes_between(member, system, known.revision(), revision).await else {
        return read(member, revision).await;
    };

    let layout = Layout::system();
    let row = |ChangedVersion { key, version, .. }| Ok((layout.decode(&key)?, version.timestamp, version.value));
    known.advance(revision, changes.into_iter().map(row).collect::<Result<Vec<_>>>()?)
}

/// All changes of the catalog in `(after, upto]`; `None` if the replica does not return them all in time.
async fn changes_between(
    member: &Member,
    system: &Shard,
    after: Timestamp,
    upto: Timestamp,
) -> Option<Vec<ChangedVersion>> {
    let (start, end) = Layout::system().table_range();
    let request = FollowRequest {
        start,
        end,
        position: Position::after(after),
        with_replaced: false,
        limits: PageLimits { changes_max: CHANGES_MAX, bytes_max: PAGE_BYTES },
        until: Some(upto),
        with_progress: true,
    };

    // With a deadline that has passed, the replica returns its first page and waits for no further write.
    let page = system.changes(system.epoch(), request, member.clock().now());
    let page = timeout(CHANGES_WAIT_MAX, page).await?.ok()?.body;
    (page.position == Position::after(upto)).then_some(page.changes)
}

/// Reads all rows of the catalog at `revision`.
pub(crate) async fn read(member: &Member, revision: Timestamp) -> Result<Directory> {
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

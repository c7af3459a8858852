//! Background work of a replica: it publishes changes of leadership and members, and trims the log when it has grown.
//!
//! One task per replica does both. It sleeps until there is something to do.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, OptionFuture};
use openraft::type_config::async_runtime::watch::WatchReceiver;
use trivet_base::runtime::{self, Task};

use super::group::{GroupInner, status_of};
use super::metrics;
use super::types::{Metrics, ServerMetrics};

/// Shortest pause between two trims of one log.
const TRIM_PAUSE: Duration = Duration::from_millis(250);
/// How long a trim waits until the applied state is durable. After this timeout, the trim removes nothing, and a later
/// trim tries again.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(30);

/// Starts the task. It ends when the replica stops.
pub fn spawn(inner: &Arc<GroupInner>) -> Task<()> {
    let inner = inner.clone();
    runtime::spawn(async move {
        let mut server = inner.raft.server_metrics();
        let mut trimming: OptionFuture<BoxFuture<'_, ()>> = None.into();
        let mut idle = true;

        // A trim is one branch of the loop, so a slow trim does not delay the status.
        loop {
            tokio::select! {
                changed = server.changed() => {
                    let report = server.borrow_and_update().clone();
                    publish(&inner, &report);
                    if changed.is_err() {
                        inner.log.promises().note_vote(None);
                        return;
                    }
                }
                () = inner.log.full(), if idle => {
                    idle = false;
                    let inner = &inner;
                    trimming = Some(async move {
                        trim(inner, false).await;
                        runtime::sleep(TRIM_PAUSE).await;
                    }.boxed()).into();
                }
                Some(()) = &mut trimming, if !idle => {
                    idle = true;
                    trimming = None.into();
                }
            }
        }
    })
}

/// Publishes the leader and the members to watchers.
fn publish(inner: &GroupInner, server: &ServerMetrics) {
    // openraft's full report may be older than `server`, which woke this task. So the fields of `server` take
    // precedence.
    let mut report = inner.raft.metrics().borrow_watched().clone();
    report.current_term = server.vote.leader_id.term;
    report.state = server.state;
    report.current_leader = server.current_leader;
    report.membership_config = server.membership_config.clone();
    let now = status_of(&inner.options, &report);

    inner.status.send_if_modified(|status| {
        if status.is_leader() != now.is_leader() || status.leader != now.leader {
            ::metrics::counter!(metrics::LEADER_CHANGES).increment(1);
            // Logged at debug level, because a node with a thousand shards would fill its log at each restart. The node
            // logs a summary (`membership::reach`).
            tracing::debug!(
                shard = %inner.options.shard, replica = %now.replica, part = now.part.as_str(), term = now.term,
                leader = ?now.leader, "leadership changed"
            );
        }

        let changed = *status != now;
        *status = now;
        changed
    });
}

/// Index of the last entry that every member holds. Only a leader knows it.
fn held_by_all(metrics: &Metrics) -> Option<u64> {
    let replication = metrics.replication.as_ref()?;
    let members = metrics.membership_config.membership().nodes();
    members.map(|(member, _)| replication.get(member)?.map(|id| id.index)).min()?
}

/// Makes the applied state durable, then removes the log entries before it, except for the newest ones. Entries that
/// some member lacks are removed only if the log is too large, or if `all` is set.
pub async fn trim(inner: &GroupInner, all: bool) {
    let (applied, held) = {
        let metrics = inner.raft.metrics();
        let report = metrics.borrow_watched();
        (report.last_applied.map(|id| id.index), held_by_all(&report))
    };

    // Followers learn this index with the next append request.
    held.into_iter().for_each(|index| inner.log.note_held(index));
    if let Some(upto) = applied.and_then(|applied| inner.log.purgeable(applied, all)) {
        purge(inner, upto).await;
    }
}

/// Makes the applied state durable, then removes the log up to and including the entry at `upto`.
pub async fn purge(inner: &GroupInner, upto: u64) {
    let mut report = inner.raft.metrics();
    if inner.raft.trigger().snapshot().await.is_err() {
        return;
    }

    // Wait for a snapshot that covers the entry at `upto`. A snapshot that was already being built may be of an older
    // state.
    let covered = runtime::timeout(SNAPSHOT_TIMEOUT, async {
        loop {
            if report.borrow_watched().snapshot.is_some_and(|id| id.index >= upto) {
                return true;
            }
            if report.changed().await.is_err() {
                return false;
            }
        }
    });
    if covered.await == Some(true) && inner.raft.trigger().purge_log(upto).await.is_ok() {
        ::metrics::counter!(metrics::LOG_TRIMMED).increment(1);
        tracing::debug!(shard = %inner.options.shard, upto, "trimmed the log");
    }
}

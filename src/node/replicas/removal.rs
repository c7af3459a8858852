//! Removes replicas from this node: those of dropped shards, those that are no longer members of their group, and those
//! that a merge has absorbed.
//!
//! Each removed replica leaves a tombstone, so that its id is never used again on this node.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::sync::oneshot;
use trivet_base::runtime::spawn_blocking;
use trivet_base::types::{Error, Result, ShardId};
use trivet_raft::Status;
use trivet_shard::{Record, Shard};
use trivet_storage::{LogChange, LogOp};

use super::hosting::Host;

/// Stops a replica and removes its data, leaving a tombstone. Does nothing while a merge may still need the replica,
/// because the replica of the merge's left shard on this node may have to absorb it.
pub async fn destroy(host: &Arc<Host>, shard: &Arc<Shard>) -> Result<()> {
    // Do nothing while a snapshot is being installed, because the snapshot may cover this range. The reconciler tries
    // again.
    let Ok(_alone) = host.ranges.try_write() else { return Ok(()) };
    let Some(record) = removable_record(host, shard)? else { return Ok(()) };

    host.replicas().remove(shard.id());
    shard.stop().await;
    erase(host, shard, &record).await
}

/// Destroys a replica that is no longer a member of its group. `members_at` is the log index of the configuration
/// without the replica. If the log of the replica itself contains a later configuration with the replica, the group has
/// added it again. In that case the replica is restarted instead.
pub async fn dissolve(host: &Arc<Host>, shard: &Arc<Shard>, members_at: u64) -> Result<()> {
    // A snapshot that is being installed relies on an earlier check of which replicas exist here. So wait until the
    // installation is done.
    let _alone = host.ranges.write().await;
    let Some(record) = removable_record(host, shard)? else { return Ok(()) };

    host.replicas().remove(shard.id());
    // From here on the replica acknowledges nothing, so its log does not change any more.
    shard.stop().await;

    if was_added_again(&shard.group().status(), members_at) {
        host.start(&record).await?;
        return Ok(());
    }
    erase(host, shard, &record).await
}

/// The record of a replica that may be removed now. `None` if a merge may still need the replica, or if it has ended.
fn removable_record(host: &Host, shard: &Arc<Shard>) -> Result<Option<Record>> {
    if host.is_awaited(shard)? {
        return Ok(None);
    }

    // Read the record only after the check above: a merge may have just absorbed the replica. In that case the record
    // is a tombstone, and the data belongs to the left shard of the merge.
    let record = Record::load(&**host.member.engine(), shard.id())?;

    // While the caller waited, the shard may have joined and left a carrier. Record and data then belong to its next
    // replica.
    let is_hosted = host.replicas().get(shard.id()).is_some_and(|hosted| Arc::ptr_eq(&hosted, shard));
    Ok(record.filter(|record| is_hosted && !record.tombstone && record.replica == shard.replica()))
}

/// Whether the replica's own log contains a configuration that includes the replica and is later than log index
/// `members_at`.
fn was_added_again(status: &Status, members_at: u64) -> bool {
    status.members_at > members_at && status.node_of(status.replica).is_some()
}

/// Removes the data of a stopped replica, leaving a tombstone.
async fn erase(host: &Arc<Host>, shard: &Arc<Shard>, record: &Record) -> Result<()> {
    assert_eq!(record.replica, shard.replica(), "the record of {} belongs to another replica", shard.id());
    tracing::info!(shard = %shard.id(), replica = %shard.replica(), "removing a replica and its data");

    // The current range of the replica. The range in `record` may be larger, because splits may have given parts of it
    // to other shards.
    let state = shard.state();
    if shard.is_carrier() {
        // A lagging replica of a carrier may still have guests.
        shard.remove_guests(|_| true)?;
        host.guests_changed.store(true, Ordering::Relaxed);
    }

    host.drain_log_of(shard.id()).await?;
    assert!(host.replicas().get(shard.id()).is_none(), "a replica of {} runs while its data is removed", shard.id());
    host.member.engine().horizons().clear(&state.start, &state.end);

    let engine = host.member.engine().clone();
    let record = record.clone();
    spawn_blocking(move || record.destroy(&*engine, &state.start, &state.end))
        .await
        .map_err(|_| Error::internal("removing a replica's data was cancelled"))??;

    host.garbage.notify_one();
    host.member.damage().clear(&shard.state().start, &shard.state().end)
}

/// If a merge has absorbed the replica of this shard on this node, stops the replica and removes its log, vote and
/// applied position. A tombstone remains, and so does the data, which now belongs to the left shard of the merge. Safe
/// to repeat. Returns whether the replica was absorbed, even if the removal fails.
pub async fn remove_absorbed(host: &Arc<Host>, shard: ShardId) -> bool {
    match try_remove_absorbed(host, shard).await {
        Ok(ended) => ended,
        Err(error) => {
            tracing::error!(%shard, %error, "cannot remove the log of a replica whose shard was merged into another shard");
            true
        }
    }
}

/// Like [`remove_absorbed`], but returns an error if the removal fails.
pub async fn try_remove_absorbed(host: &Arc<Host>, shard: ShardId) -> Result<bool> {
    let _one_at_a_time = host.succession.lock().await;
    remove_ended(host, shard).await
}

/// Like [`try_remove_absorbed`], for a caller that holds the lock `succession`. It also removes the former replica of a
/// shard that has joined a carrier.
pub(super) async fn remove_ended(host: &Arc<Host>, shard: ShardId) -> Result<bool> {
    let record = Record::load(&**host.member.engine(), shard)?.filter(|record| record.tombstone);
    let Some(record) = record else { return Ok(false) };

    if let Some(hosted) = host.replicas().get(shard).filter(|hosted| hosted.carrier().is_none()) {
        host.replicas().remove(shard);
        hosted.stop().await;
    }

    host.drain_log_of(shard).await?;
    if record.remove_traces(&**host.member.engine())? {
        tracing::info!(%shard, replica = %record.replica, "removed the log of a replica that has ended");
    }
    Ok(true)
}

impl Host {
    /// Whether a sealed replica must stay, because the replica of the merge's left shard on this node may still have to
    /// absorb it.
    fn is_awaited(&self, shard: &Shard) -> Result<bool> {
        let state = shard.state();
        let Some(left) = state.sealed_for else { return Ok(false) };
        let lives = Record::load(&**self.member.engine(), left)?.is_some_and(|left| !left.tombstone);
        // If the left shard of the merge has reached this shard's epoch, it has either absorbed this shard or aborted
        // the merge.
        let past = self.replicas().get(left).is_some_and(|left| left.state().epoch >= state.epoch);
        Ok(lives && !past)
    }

    /// Waits until the queued log writes of a stopped replica are on disk. Call it before its record and log are
    /// removed.
    pub(super) async fn drain_log_of(&self, shard: ShardId) -> Result<()> {
        let (done, written) = oneshot::channel();
        self.writer.submit(LogOp {
            group: shard,
            change: LogChange::Barrier,
            done: Some(Box::new(move |result| {
                let _ = done.send(result);
            })),
        });
        if let Ok(result) = written.await {
            result?;
        }

        // The next replica of this shard starts with an empty log, so the writer must forget the log of this one.
        self.writer.forget(shard);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trivet_base::types::{NodeId, ReplicaId};

    use super::super::members::tests::real;
    use super::*;

    #[test]
    fn a_replica_keeps_its_data_if_it_was_added_to_its_group_again() {
        let mut status = real(1, &[1, 2, 3], &[], &[]);
        status.replica = ReplicaId(3);
        assert!(was_added_again(&status, 6));
        assert!(!was_added_again(&status, 7), "the leader had already applied the configuration that includes it");
        status.voters = BTreeMap::from([(ReplicaId(1), NodeId(1))]);
        assert!(!was_added_again(&status, 6), "the configuration does not include the replica");
    }
}

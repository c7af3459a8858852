//! The record that a node stores when it takes part in a recovery from a lost quorum (see the module `recover`).
//!
//! The node keeps this record after the recovery, for three reasons. The leader of shard 0 copies it to the catalog.
//! The node refuses other nodes whose data directories were given up in the recovery, in case one of them is started
//! after all. And when the node itself starts, it does not wait for the nodes that were given up.

use trivet_base::catalog::RecoveryRow;
use trivet_base::types::{Error, Incarnation, NodeId, Reason, ReplicaId, Result, ShardId};
use trivet_storage::{Batch, Reader};

use super::records;

/// The name under which the node stores the record.
const NAME: &str = "recovery";

/// The last recovery that a data directory took part in, if any.
pub fn load(reader: &dyn Reader) -> Result<Option<RecoveryRow>> {
    records::load(reader, NAME)
}

/// Adds the record to a batch.
pub fn put(recovery: &RecoveryRow, batch: &mut Batch) {
    records::put(batch, NAME, recovery);
}

/// Whether this replica is the surviving one of its group, and the catalog does not list it yet. Until the catalog
/// lists it, the shard's row names the members of the former group, which must not be added to the group again.
///
/// `mine` is the record that this node stores, `noted` the row in its catalog cache.
pub fn awaits_adoption(
    mine: Option<&RecoveryRow>,
    noted: Option<&RecoveryRow>,
    shard: ShardId,
    replica: ReplicaId,
) -> bool {
    let is_survivor = |row: &RecoveryRow| row.of(shard).is_some_and(|recovered| recovered.heir.id == replica);
    let Some(mine) = mine.filter(|mine| is_survivor(mine)) else { return false };
    match noted {
        Some(noted) if noted.made_ms >= mine.made_ms => is_survivor(noted),
        _ => true,
    }
}

/// Fails if a recovery has given up this data directory.
pub(super) fn refuse_lost(reader: &dyn Reader, node: NodeId, incarnation: Incarnation) -> Result<()> {
    if load(reader)?.is_some_and(|recovery| recovery.has_lost(node, incarnation)) {
        return Err(Error::new(
            Reason::NodeIdTaken,
            format!(
                "the data directory of {node} was given up when the cluster was recovered from a lost quorum, so its \
                 data differs from the cluster's: start the node with an empty directory to have it join again"
            ),
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use trivet_base::catalog::{NextIds, RecoveredReplica, RecoveredShard};

    use super::*;

    #[test]
    fn a_recovered_shard_adds_no_replicas_until_the_catalog_lists_its_surviving_replica() {
        let shard = ShardId(7);
        let survivor = ReplicaId(70);
        let replica = RecoveredReplica { id: survivor, node: NodeId(1), incarnation: Incarnation(1) };
        let recovered = RecoveredShard { shard, heir: replica, others: Vec::new(), released: false };
        let row = |made_ms: u64, shards: &[RecoveredShard]| RecoveryRow {
            id: made_ms,
            made_ms,
            lost: Vec::new(),
            shards: shards.to_vec(),
            gone: Vec::new(),
            next_ids: NextIds::default(),
        };
        let mine = row(5, std::slice::from_ref(&recovered));
        let waits = |noted: Option<&RecoveryRow>| awaits_adoption(Some(&mine), noted, shard, survivor);
        assert!(waits(None), "the catalog has no recovery row");
        assert!(waits(Some(&row(4, &[]))), "the catalog has only an older recovery");
        assert!(waits(Some(&mine)), "the shard's row was not updated yet");
        assert!(!waits(Some(&row(5, &[]))), "the catalog lists the surviving replica");
        assert!(!waits(Some(&row(6, &[]))), "a later recovery does not concern this shard");
        assert!(waits(Some(&row(6, &[recovered]))), "a later recovery still lists this shard");
        assert!(!awaits_adoption(Some(&mine), None, shard, ReplicaId(71)), "only the surviving replica waits");
        assert!(!awaits_adoption(None, Some(&mine), shard, survivor));
    }
}

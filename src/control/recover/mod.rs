//! Recovery from the permanent loss of a majority of a shard's replicas, on stopped nodes.
//!
//! A shard without a quorum serves nothing, and only an operator can know that the lost replicas will never return. In
//! that case the shard can continue from one of the surviving replicas, but it loses the writes that only the lost ones
//! had. This module reports the losses before anything is changed. Then it changes the store of each surviving node
//! with one atomic write.
//!
//! A recovery has the following steps. Until the last one, all surviving nodes are stopped.
//! 1. [`Collected::from_store`] reads a node's store: its replicas with the ends of their logs, and its copy of the
//!    catalog. The result is one small file for each node, because the data directories are on different machines.
//! 2. [`Plan::make`] takes these files and the ids of the lost nodes. For each shard, the plan says whether the shard
//!    is healthy, continues from one replica (the *kept* one), or is gone. This step changes nothing; the plan is a
//!    file too.
//! 3. [`apply`] carries out a node's part of the plan. The kept replicas become the only members of their groups, under
//!    new ids (`raft::StoppedReplica`, `shard::Survivor`). If shard 0 has lost its quorum, every other surviving node
//!    gets an empty replica of it. Otherwise that node's old replica would belong to the former group and get no more
//!    updates. Each node also stores a record of the recovery (`membership::recovery`).
//! 4. The operator starts the nodes. `nodes::recovery` writes the recovery to the catalog and requests new replicas.
//!
//! Invariants
//! - A shard that has a majority is never changed.
//! - Every node in the catalog is either collected or declared lost, and none is both. So no overlooked node can
//!   continue with the former groups.
//! - A plan is applied only to the very stores that it was made from: each store is collected again and compared. A
//!   part that was applied already is recognized, so the command can be repeated after a crash.
//! - The kept replica is the one with the most advanced log: the latest term, then the highest index. It has every
//!   entry that any surviving replica knows to be committed.
//! - A merge in progress is aborted if one of its shards is recovered, unless a surviving log shows that it is
//!   complete. A shard that was sealed for such a merge continues on its own once its left neighbour has recorded the
//!   abort (`replicas::merges`), or at once if no replica of that neighbour survives. A split that no surviving log
//!   contains is cancelled.
//! - A carrier is recovered like a shard, and all its guests with it, at the same log entry.
//! - The surviving logs and the surviving catalog agree on the ranges of the shards. Otherwise the plan is refused
//!   (`survey`).
//! - No former member of a recovered group can reach the new group, because the replica ids are new, and because the
//!   kept replica accepts no members until the catalog lists it. If a node is started with a lost data directory after
//!   all, every node that took part in the recovery refuses that node. (Lost nodes that reach only one another would
//!   continue as the old cluster. The surviving nodes cannot prevent that, so the data of the lost ones must be
//!   destroyed.)
//!
//! Out of scope: shards without a surviving replica are reported, not recreated. If the kept replica still has to apply
//! a split, the child starts without a quorum, and a second recovery is needed for it. The same holds for a
//! guest that is leaving its carrier.

mod apply;
mod collect;
mod plan;
mod survey;
#[cfg(test)]
mod tests;

use std::path::Path;
use std::sync::Arc;

pub use apply::{Applied, ReplicaChange, apply};
pub use collect::{Collected, Replica};
pub use plan::{Fate, Plan, PlannedNode, PlannedShard, Rest};

use trivet_base::types::{Error, Reason, Result};
use trivet_storage::{Options, Rocks, STORE};

/// Opens the store of a stopped node, and locks it until the result is dropped. RocksDB then replays its write-ahead
/// log, as at any start of the node. Nothing else changes.
///
/// Errors: there is no store, it is in use, or it is damaged.
pub fn open(data: &Path) -> Result<Arc<Rocks>> {
    let store = data.join(STORE);
    if !store.join("FORMAT").is_file() {
        return Err(Error::new(
            Reason::InvalidRequest,
            format!(
                "{} is not the data directory of a node: give the directory that the node is served from",
                data.display()
            ),
        ));
    }

    Rocks::open(&Options::new(store)).map_err(|error| Error::new(Reason::Conflict, error.to_string()))
}

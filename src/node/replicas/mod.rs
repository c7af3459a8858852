//! The replicas of this node. Creates, changes and removes them until they match
//! the catalog, and transfers their leaderships to other nodes.
//!
//! - [`Host`] starts replicas; `removal` removes them.
//! - `reconcile`: creates replicas, and starts the next step of every other change. `busy`: keeps a step from running
//!   twice at the same time.
//! - `members`: changes the members of a group to those that the catalog wants.
//! - `splits`, `merges`: the steps of a split and of a merge.
//! - `exchanges`: the steps by which shards join and leave a carrier. `guests`: serves the guests of the carriers on
//!   this node, and creates the replicas of those that have left. `retiring`: ends the guests of dropped tables.
//! - `takeover`: campaigns early when another node's process has ended, without waiting for the election timeout.
//! - `handover`: transfers leaderships: one on request, all of them before a stop.
//! - `fitness`: transfers leaderships while the disk is stalled or the clock is wrong. `vitals`, `ailments`: also while
//!   the disk is much slower than the others, or a link to another node is broken.
//! - `disk_space`: transfers leaderships when the disk is nearly full, and later refuses log entries.
//! - `history`: how much history a shard keeps for backups, links and a mirror.
//! - `sweeper`: removes deleted rows from the disk; `reclaim`: frees the disk space of dropped tables and of replicas
//!   that have moved away.
//! - `old_entries`, `rewrite`: limit how long logs and files keep replaced and deleted values.
//!
//! Invariants: the id of a replica that was destroyed here is never used again. The catalog only says which ranges the
//! shards should have; a range changes when the log of its shard says so. Every step is safe to repeat, so the node
//! continues after a crash at any point.
//!
//! Out of scope: choosing the desired replicas and ranges (`control`).

mod ailments;
mod busy;
mod disk_space;
mod exchanges;
mod fitness;
mod guests;
mod handover;
mod history;
mod hosting;
mod members;
mod merges;
pub mod metrics;
mod old_entries;
mod reclaim;
mod reconcile;
mod removal;
mod retiring;
mod rewrite;
mod splits;
mod sweeper;
mod takeover;
mod transport;
mod vitals;

pub(crate) use disk_space::is_about_free_space;
pub use disk_space::{DiskSpace, FreeSpaceAsk};
pub use exchanges::{AllSealedAsk, ExchangeEvent, StoredAsk};
pub use fitness::Fitness;
pub use handover::{Handover, NeededAsk, StoppingAsk, TransferAsk};
pub(crate) use history::has_unknown_claim;
pub use hosting::Host;
#[cfg(test)]
pub(crate) use members::tests::real;
pub use members::{MemberAnswer, MemberAsk};
pub use merges::{MergeEvent, ReleaseAsk, SealAsk, SealedAsk};
pub use reconcile::{DECOMMISSIONED, is_decommissioned, recover};
pub use retiring::RemovableAsk;
pub use splits::SplitEvent;
pub use takeover::{SIGNS_MAX, Takeover};
pub(crate) use vitals::Vitals;

use std::sync::Arc;

use tokio::sync::mpsc;
use trivet_base::runtime::spawn;
use trivet_shard::ReplicaEvent;

use crate::peers::Sign;

/// Starts the background tasks that manage the replicas.
pub fn start(
    host: &Arc<Host>,
    takeover: &Arc<Takeover>,
    signs: mpsc::Receiver<Sign>,
    events: mpsc::Receiver<ReplicaEvent>,
) {
    spawn(fitness::run(host.fitness.clone()));
    spawn(vitals::run(host.fitness.clone()));
    spawn(reclaim::run(host.clone()));
    spawn(disk_space::run(host.fitness.space().clone()));
    spawn(sweeper::run(host.clone()));
    spawn(old_entries::run(host.clone()));
    spawn(rewrite::run(host.clone()));
    spawn(splits::handle_replica_events(host.clone(), events));
    spawn(takeover::run(takeover.clone(), signs));
}

/// Starts the reconciler. Call [`recover`] first.
pub fn keep_reconciling(host: &Arc<Host>) {
    spawn(reconcile::run(host.clone()));
}

//! Changes this node step by step until it matches the catalog.
//!
//! Each round compares the desired state with the actual one and takes the next step for every difference: it creates a
//! replica, bootstraps a group or destroys a replica. It also has `members`, `splits` and `merges` start their next
//! steps, which run in their own tasks. Every step is safe to repeat, so after a crash the next round simply continues.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::runtime::{Instant, sleep, spawn_blocking};
use trivet_base::types::{
    Error, NodeId, Reason, ReplicaId, Result, ShardDescriptor, ShardId, TableDescriptor, TableState, Timestamp,
};
use trivet_raft::{Status, write_first_entry};
use trivet_shard::{Departure, Record, Shard, other_owner, survivors};

use super::hosting::Host;
use super::removal::{self, destroy};
use super::{exchanges, guests, members, merges, metrics, retiring, splits};
use crate::membership::recovery;

/// The message with which a node ends after it was decommissioned.
pub const DECOMMISSIONED: &str =
    "this node was decommissioned: its data has moved to other nodes, and its data directory can be deleted";

/// Whether a node has ended with this error because it was decommissioned.
pub fn is_decommissioned(end: &Error) -> bool {
    *end == decommissioned()
}

fn decommissioned() -> Error {
    Error::new(Reason::NodeIdTaken, DECOMMISSIONED)
}

/// Interval between rounds when nothing wakes the reconciler.
const ROUND_WAIT: Duration = Duration::from_millis(250);
/// How long the other initial members wait for the preferred one to bootstrap a group, before they do so themselves.
const BOOTSTRAP_AFTER: Duration = Duration::from_secs(5);
/// Interval between the maintenance rounds in which shards trim their history (`Shard::maintain`).
const MAINTENANCE_EVERY: Duration = Duration::from_secs(5);
/// How long maintenance waits for the log entries that it proposes.
const MAINTENANCE_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a decommissioned node waits until the catalog's group has removed it.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long it runs on afterwards, because it may have to answer the call that has decommissioned it.
const LEAVE_GRACE: Duration = Duration::from_secs(2);

/// The reconciler's state between rounds.
#[derive(Default)]
struct ReconcilerState {
    /// The hosted groups that still wait for their bootstrap, and since when.
    leaderless: HashMap<ShardId, Instant>,
    /// Time of the last maintenance.
    maintained: Option<Instant>,
    /// The revision of the catalog with which the guests were last compared.
    guests_checked: Option<Timestamp>,
    /// Since when this node has been decommissioned and without a leadership.
    decommissioned: Option<Instant>,
}

/// Starts all replicas stored in the data directory.
pub async fn recover(host: &Arc<Host>) -> Result<()> {
    for record in survivors(&**host.member.engine())? {
        let hosted = host.start(&record).await;
        // A merge may absorb this replica while it starts, because the replica of the merge's left shard may already be
        // running. `try_remove_absorbed` then stops this replica, and an error from its start does not matter.
        if !removal::try_remove_absorbed(host, record.shard).await? {
            hosted?;
        }
    }
    guests::settle(host).await;
    Ok(())
}

/// Runs the reconciler until the node stops. Call [`recover`] first, so that all stored replicas run. Before the
/// reconciler creates a replica, it checks that no running replica owns a part of the range; it does not check stored
/// ones.
pub async fn run(host: Arc<Host>) {
    let mut reconciler = ReconcilerState::default();
    let mut catalog = host.member.directory_changes();
    loop {
        tokio::select! {
            () = sleep(ROUND_WAIT) => {}
            () = host.nudge.notified() => {}
            _ = catalog.changed() => {}
            () = host.member.life().stopping() => return,
        }
        round(&host, &mut reconciler).await;
    }
}

async fn round(host: &Arc<Host>, reconciler: &mut ReconcilerState) {
    let Some(identity) = host.member.identity().copied() else { return };
    let directory = host.member.directory();

    let leads = || host.replicas().groups().iter().any(|shard| shard.is_leader());
    if directory.left(host.member.id()).is_some_and(|left| left.incarnation == identity.incarnation) && !leads() {
        end_after_decommission(host, &directory, reconciler).await;
        return;
    }

    for (descriptor, _) in directory.shards_on(host.member.id(), identity.incarnation) {
        let is_dropping = |table: &TableDescriptor| table.state == TableState::Dropping;
        if directory.descriptor(descriptor.table).is_some_and(is_dropping) {
            continue;
        }
        if let Err(error) = create(host, descriptor).await {
            tracing::error!(shard = %descriptor.id, %error, "cannot create a replica; trying again");
        }
    }

    let now = host.member.clock().now();
    let maintains = reconciler.maintained.is_none_or(|last| now.saturating_duration_since(last) >= MAINTENANCE_EVERY);

    // The guests need a check only after a change of the catalog, until the dropped ones are gone.
    if reconciler.guests_checked.replace(directory.revision()) != Some(directory.revision()) || maintains {
        let are_gone = check_guests(host, &directory).await;
        reconciler.guests_checked.take_if(|_| !are_gone);
    }
    if host.guests_changed.load(Ordering::Relaxed) || maintains {
        guests::settle(host).await;
    }

    for shard in &host.replicas().groups() {
        reconcile_group(host, &directory, shard, reconciler).await;
    }

    let replicas = host.replicas().of_tables();
    ::metrics::gauge!(metrics::REPLICAS).set(replicas.len() as f64);
    ::metrics::gauge!(metrics::LEADERS).set(replicas.iter().filter(|shard| shard.is_leader()).count() as f64);
    ::metrics::gauge!(metrics::GUESTS).set(replicas.iter().filter(|shard| shard.carrier().is_some()).count() as f64);

    let now = host.member.clock().now();
    if maintains {
        reconciler.maintained = Some(now);
        let tasks =
            replicas.iter().map(|shard| super::history::maintain(host, &directory, shard, now + MAINTENANCE_TIMEOUT));
        futures::future::join_all(tasks).await;
    }
}

/// Ends a decommissioned node, once the catalog's group has removed it or [`LEAVE_TIMEOUT`] has passed.
async fn end_after_decommission(host: &Host, directory: &Directory, reconciler: &mut ReconcilerState) {
    // The catalog's group may need this node's vote to remove it.
    let now = host.member.clock().now();
    let waited = now.saturating_duration_since(*reconciler.decommissioned.get_or_insert(now));
    if waited >= LEAVE_TIMEOUT || !members::may_vote_in_catalog(host, directory).await {
        sleep(LEAVE_GRACE).await;
        host.member.life().fail(decommissioned());
    }
}

/// Takes the next step for one hosted replica: bootstraps or changes its group, or removes the replica.
async fn reconcile_group(
    host: &Arc<Host>,
    directory: &Arc<Directory>,
    shard: &Arc<Shard>,
    reconciler: &mut ReconcilerState,
) {
    let status = shard.group().status();
    let wanted = directory.shard(shard.id()).filter(|descriptor| {
        directory.descriptor(descriptor.table).is_none_or(|table| table.state != TableState::Dropping)
    });

    if shard.state().sealed_for.is_some() {
        // The replica may have been absorbed by a merge whose notification was lost.
        if removal::remove_absorbed(host, shard.id()).await {
            return;
        }
    }

    splits::forget(host, shard);
    let age = wanted.map(|descriptor| age(shard, descriptor));
    if age == Some(GroupAge::Newer) {
        return;
    }
    if let Some(descriptor) = wanted.filter(|_| age == Some(GroupAge::Present)) {
        if directory.table(descriptor.table).is_some() {
            host.follow_table(shard);
        }
        bootstrap_if_due(host, shard, descriptor, &status, reconciler).await;

        let mine = host.member.recovery();
        let noted = directory.recovery();
        // If the group was recovered from a lost quorum, its row in the catalog lists members of the former group
        // until the catalog has adopted the surviving replica.
        let adopted = !recovery::awaits_adoption(mine, noted, shard.id(), shard.replica());
        if status.is_leader() {
            if adopted {
                members::align(host, shard, descriptor, &status);
            }
            splits::advance(host, shard, descriptor);
            merges::advance(host, shard, descriptor);
            exchanges::advance(host, shard, directory);
        }

        // Check even a replica that believes that it leads. If the group removed it while it was transferring its
        // leadership, it has received no message about this.
        if adopted && descriptor.replicas.iter().all(|replica| replica.id != shard.replica()) {
            members::retire(host, shard, descriptor);
        }
    } else if (age == Some(GroupAge::Former) || is_gone(directory, shard))
        && !retiring::owes_decisions(host, directory, shard)
        && let Err(error) = destroy(host, shard).await
    {
        tracing::error!(shard = %shard.id(), %error, "cannot remove a replica; trying again");
    }
}

/// Gives the guests the history windows of their tables, and ends the guests of dropped tables. Returns false if there
/// were such guests, so that the next round checks that they are gone.
async fn check_guests(host: &Host, directory: &Directory) -> bool {
    let mut dropped = Vec::new();
    for guest in host.replicas().all().iter().filter(|shard| shard.carrier().is_some()) {
        if directory.table(guest.state().table).is_some() {
            host.follow_table(guest);
        } else if directory.is_dropped(guest.state().table) {
            dropped.push(guest.clone());
        }
    }

    if !dropped.is_empty()
        && let Err(error) = retiring::end(host, &dropped).await
    {
        tracing::error!(%error, "cannot remove the guests of a dropped table; trying again");
    }
    dropped.is_empty()
}

/// How the group of a replica relates to the row of its shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum GroupAge {
    /// The group ended when the shard joined a carrier.
    Former,
    /// The row describes this group.
    Present,
    /// The shard has left a carrier, and the catalog cache does not show that yet.
    Newer,
}

fn age(shard: &Shard, row: &ShardDescriptor) -> GroupAge {
    match shard.generation().cmp(&Some(row.generation)) {
        std::cmp::Ordering::Greater => GroupAge::Newer,
        std::cmp::Ordering::Equal if row.carrier.is_none() => GroupAge::Present,
        _ => GroupAge::Former,
    }
}

/// The state of the data directory for a shard that this node should host but does not host yet.
#[derive(Debug, PartialEq, Eq)]
enum StoredReplica {
    /// The replica exists and only has to be started.
    Taken(Record),
    /// The replica must not be created now. Either it was already destroyed here, and the catalog cache is briefly
    /// outdated. Or the node is still removing another replica of the shard.
    Closed,
    /// No replica of the shard exists here, so a new one can be created.
    Free,
}

impl StoredReplica {
    fn from_record(stored: Option<Record>, wanted: ReplicaId) -> StoredReplica {
        match stored {
            Some(record) if record.tombstone && record.replica < wanted => StoredReplica::Free,
            Some(record) if !record.tombstone && record.replica == wanted => StoredReplica::Taken(record),
            Some(_) => StoredReplica::Closed,
            None => StoredReplica::Free,
        }
    }
}

/// Creates the replica that the catalog wants here, unless the node already hosts one of the shard.
async fn create(host: &Arc<Host>, descriptor: &ShardDescriptor) -> Result<()> {
    let Some(mine) = descriptor.replica_on(host.member.id()) else { return Ok(()) };
    // If the node hosts a replica of this shard other than the desired one, that replica has to be removed first, which
    // may take a while.
    if host.replicas().get(descriptor.id).is_some() {
        return Ok(());
    }

    let stored = Record::load(&**host.member.engine(), descriptor.id)?;
    let record = match StoredReplica::from_record(stored, mine.id) {
        StoredReplica::Closed => return Ok(()),
        StoredReplica::Taken(record) => record,
        StoredReplica::Free => {
            // Do not create a replica while a snapshot is being installed, because the snapshot's range was checked
            // when this replica did not exist. The installation may take long and the round has more to do, so the next
            // round retries.
            let Ok(_alone) = host.ranges.try_write() else { return Ok(()) };
            if let Some(other) = owner_of_a_part(host, descriptor) {
                // The replica that owns the range may belong to this shard's parent, and may not have applied the split
                // yet. Or it may lag so far that only a snapshot will update it. Either way, the split itself or a
                // later round creates the new replica.
                tracing::debug!(shard = %descriptor.id, %other, "waiting until another replica gives up the range");
                return Ok(());
            }

            // The registry may not show a new guest or a departure yet.
            let has_guests = host.replicas().groups().iter().any(|shard| shard.is_carrier());
            let start = &descriptor.start;
            let end = &descriptor.end;
            if (has_guests || !Departure::load_all(&**host.member.engine())?.is_empty())
                && other_owner(&**host.member.engine(), descriptor.id, start, end)?.is_some()
            {
                return Ok(());
            }

            // A split may have created the replica since the record was read.
            if Record::load(&**host.member.engine(), descriptor.id)?.is_some_and(|record| !record.tombstone) {
                return Ok(());
            }

            host.member.damage().clear(start, end)?;
            let record = Record::of(descriptor, mine.id);
            record.store(&**host.member.engine())?;
            record
        }
    };

    let hosted = host.start(&record).await?;
    // The preferred initial member bootstraps the group at once, and becomes its leader.
    if preferred_founder(descriptor) == Some(record.replica) {
        bootstrap_group(&hosted, descriptor).await;
    }
    Ok(())
}

/// Returns another shard whose replica on this node owns a part of this shard's range.
fn owner_of_a_part(host: &Host, descriptor: &ShardDescriptor) -> Option<ShardId> {
    let overlaps = |shard: &Arc<Shard>| {
        let state = shard.state();
        state.start < descriptor.end[..] && descriptor.start[..] < state.end[..]
    };
    let others = host.replicas().all().into_iter().filter(|shard| shard.id() != descriptor.id);
    others.into_iter().find(overlaps).map(|shard| shard.id())
}

/// The replica that bootstraps the group at once: the first initial member that the catalog still lists.
fn preferred_founder(descriptor: &ShardDescriptor) -> Option<ReplicaId> {
    if descriptor.founded {
        return None;
    }
    descriptor.founders.iter().copied().find(|founder| descriptor.replicas.iter().any(|replica| replica.id == *founder))
}

/// The members with which the group is bootstrapped. These are always its initial members, even if some of them were
/// replaced since, so that every node computes the same members at any time. The group can elect a leader without the
/// replaced members, as long as the others are a majority. That leader then brings the members up to date.
///
/// Before the bootstrap, a replica is replaced only if its disk was lost. The new replica is on the same node and at
/// the same position in the list. `None` if a replica has moved to another node, because a move shows that the group is
/// already bootstrapped.
fn first_members(descriptor: &ShardDescriptor) -> Option<BTreeMap<ReplicaId, NodeId>> {
    if descriptor.founded || descriptor.replicas.len() < descriptor.founders.len() {
        return None;
    }
    let in_place = descriptor.founders.iter().zip(&descriptor.replicas);
    let known = |id: ReplicaId| descriptor.founders.contains(&id);
    in_place
        .map(|(&founder, there)| (founder == there.id || !known(there.id)).then_some((founder, there.node)))
        .collect()
}

/// Bootstraps a group if its preferred initial member has not done so, or completes a bootstrap that a crash has
/// interrupted.
async fn bootstrap_if_due(
    host: &Host,
    shard: &Arc<Shard>,
    descriptor: &ShardDescriptor,
    status: &Status,
    reconciler: &mut ReconcilerState,
) {
    let fresh = status.voters.is_empty() && status.learners.is_empty();
    if !fresh || descriptor.founded || !descriptor.founders.contains(&shard.replica()) {
        reconciler.leaderless.remove(&shard.id());
        return;
    }

    let now = host.member.clock().now();
    let since = *reconciler.leaderless.entry(shard.id()).or_insert(now);
    let preferred = preferred_founder(descriptor) == Some(shard.replica());
    let overdue = now.saturating_duration_since(since) >= BOOTSTRAP_AFTER;
    if overdue && status.term > 0 {
        if let Err(error) = bootstrap_after_vote(host, shard, descriptor).await {
            tracing::warn!(shard = %descriptor.id, %error, "cannot bootstrap the group yet");
        }
    } else if preferred || overdue {
        bootstrap_group(shard, descriptor).await;
    }
}

/// Restarts a replica with the first members in its log. The replica has voted for a candidate that sent no entry.
async fn bootstrap_after_vote(host: &Host, shard: &Arc<Shard>, descriptor: &ShardDescriptor) -> Result<()> {
    let Some(members) = first_members(descriptor) else { return Ok(()) };
    // A snapshot that is being installed may bring the members. The next round checks again.
    let Ok(_alone) = host.ranges.try_write() else { return Ok(()) };
    let hosted = host.replicas().get(shard.id()).is_some_and(|hosted| Arc::ptr_eq(&hosted, shard));
    let record = Record::load(&**host.member.engine(), shard.id())?;
    let Some(record) = record.filter(|record| hosted && !record.tombstone) else { return Ok(()) };

    tracing::info!(shard = %shard.id(), "the first candidate of the group is silent; bootstrapping the group here");
    host.replicas().remove(shard.id());
    shard.stop().await;
    host.drain_log_of(shard.id()).await?;

    if shard.group().applied() == 0 {
        let engine = host.member.engine().clone();
        let id = shard.id();
        let replica = shard.replica();
        spawn_blocking(move || write_first_entry(&*engine, id, replica, &members))
            .await
            .map_err(|_| Error::internal("writing the first log entry was cancelled"))??;
    }

    host.start(&record).await.map(drop)
}

async fn bootstrap_group(shard: &Arc<Shard>, descriptor: &ShardDescriptor) {
    let Some(members) = first_members(descriptor) else {
        tracing::error!(shard = %descriptor.id, "cannot bootstrap the group, because the catalog does not list its initial members");
        return;
    };
    if let Err(error) = shard.group().found(members).await {
        tracing::warn!(shard = %descriptor.id, %error, "cannot bootstrap the group yet");
    }
}

/// Whether the shard was dropped. A shard that the catalog cache merely does not list may be new.
fn is_gone(directory: &Directory, shard: &Arc<Shard>) -> bool {
    if shard.id() == ShardId::SYSTEM {
        return false;
    }
    let table = shard.state().table;
    directory.descriptor(table).is_some_and(|table| table.state == TableState::Dropping)
        || directory.was_dropped(shard.id())
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Incarnation, ReplicaDescriptor, ReplicaRole, TableId};

    use super::*;

    /// A shard with the desired replicas `ids` on nodes 1, 2 and so on, whose initial members were the replicas 4, 5
    /// and 6.
    fn shard(ids: &[u64]) -> ShardDescriptor {
        let replica = |(at, &id): (usize, &u64)| ReplicaDescriptor {
            id: ReplicaId(id),
            node: NodeId(at as u64 + 1),
            incarnation: Incarnation(1),
            role: ReplicaRole::Voter,
        };
        let replicas = ids.iter().enumerate().map(replica).collect();
        ShardDescriptor {
            founders: [4, 5, 6].map(ReplicaId).into(),
            ..ShardDescriptor::new(ShardId(9), TableId(1), (vec![1], vec![2]), replicas)
        }
    }

    #[test]
    fn the_initial_members_of_a_shard_can_be_determined_after_replacements() {
        let first = first_members(&shard(&[4, 5, 6])).expect("known");
        assert_eq!(first, BTreeMap::from([4, 5, 6].map(|id| (ReplicaId(id), NodeId(id - 3)))));
        for later in [&[7, 5, 6][..], &[7, 8, 6], &[7, 8, 9], &[4, 5, 6, 7]] {
            assert_eq!(first_members(&shard(later)).as_ref(), Some(&first), "{later:?}");
        }
        for unclear in [&[4, 5][..], &[5, 4, 6]] {
            assert_eq!(first_members(&shard(unclear)), None, "{unclear:?}");
        }
    }

    #[test]
    fn a_replica_is_created_only_once_and_only_after_the_previous_one_was_removed() {
        let record = |id: u64, tombstone: bool| Record { tombstone, ..Record::of(&shard(&[4, 5, 6]), ReplicaId(id)) };
        let place = |stored: Option<Record>| StoredReplica::from_record(stored, ReplicaId(7));
        assert_eq!(place(None), StoredReplica::Free);
        assert_eq!(place(Some(record(4, true))), StoredReplica::Free, "the one before it has gone");
        assert_eq!(place(Some(record(7, false))), StoredReplica::Taken(record(7, false)));
        assert_eq!(place(Some(record(4, false))), StoredReplica::Closed, "the one before it is still going");
        for gone in [7, 8] {
            assert_eq!(
                place(Some(record(gone, true))),
                StoredReplica::Closed,
                "the replica, or a later one, was already destroyed here"
            );
        }
    }

    #[test]
    fn the_first_remaining_initial_member_bootstraps_the_group() {
        let preferred = |ids: &[u64]| preferred_founder(&shard(ids)).map(|id| id.0);
        assert_eq!([preferred(&[4, 5, 6]), preferred(&[7, 5, 6]), preferred(&[7, 8, 6])], [Some(4), Some(5), Some(6)]);
        assert_eq!(preferred(&[7, 8, 9]), None);
    }
}

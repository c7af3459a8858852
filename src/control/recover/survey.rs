//! Combines what the surviving nodes hold: which nodes are lost, what survives of each shard, and whether the surviving
//! catalog and the surviving logs agree on the ranges.
//!
//! After the recovery, every key must still belong to exactly one shard. The rows of the catalog map keys to shards,
//! and the recovery keeps them. So the most advanced surviving replica of a shard must have the range of the shard's
//! row, or a range that follows from a split or merge that the row shows as in progress. Any other range means that
//! either the catalog or the shard has lost a change of the range. The plan is refused in that case, because the
//! correct row cannot be determined.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::{Counter, Directory, LostNode, NextIds, RecoveredReplica, RecoveredShard, RecoveryRow};
use trivet_base::types::{
    Epoch, Incarnation, NodeId, ReplicaId, Result, ShardDescriptor, ShardId, TableId, TableState,
};

use super::collect::{Collected, Replica, refused};
use super::plan::{Fate, PlannedShard, Rest};

/// Number of replica ids that are left unused between the highest id seen and the first new one. The lost part of the
/// catalog may have allocated some of them. The nodes may also allocate some after their start, until the recovery is
/// written to the catalog.
const REPLICA_IDS_SKIPPED: u64 = 1_000;

/// Maximum number of tables that the report names for one carrier.
const NAMED_MAX: usize = 5;

/// The epoch at which the shards are sealed that this shard or carrier is absorbing.
fn sealed_by(row: &ShardDescriptor) -> Option<Epoch> {
    row.merge.map(|intent| intent.sealed).or(row.exchange.as_ref().map(|intent| intent.sealed))
}

/// All surviving nodes together.
pub(super) struct SurvivorSurvey<'a> {
    survivors: &'a [Collected],
    /// The newest catalog cache of the surviving nodes.
    directory: Directory,
}

impl<'a> SurvivorSurvey<'a> {
    pub(super) fn from_survivors(survivors: &'a [Collected]) -> Result<SurvivorSurvey<'a>> {
        let newest = survivors.iter().max_by_key(|survivor| {
            survivor.replica(ShardId::SYSTEM).map(|system| (system.log.last, system.log.applied))
        });
        let directory = newest.map_or_else(|| Ok(Directory::empty()), Collected::directory)?;
        if directory.cluster().is_none() {
            return Err(refused(
                "no catalog cache survives on these nodes, so the shards are unknown: restore the data from a \
                 backup",
            ));
        }
        Ok(SurvivorSurvey { survivors, directory })
    }

    /// Returns the lost nodes. Fails unless each node in the catalog is either in `lost` or among the survivors.
    pub(super) fn lost_nodes(&self, lost: &BTreeSet<NodeId>) -> Result<Vec<LostNode>> {
        for survivor in self.survivors {
            if lost.contains(&survivor.node) {
                return Err(refused(format!(
                    "{} cannot be lost, because its data is given: leave it out of --lost",
                    survivor.node
                )));
            }
            match self.directory.node(survivor.node) {
                Some(row) if row.incarnation == survivor.incarnation => {}
                _ => {
                    return Err(refused(format!(
                        "the data given for {} is not in the data directory that the catalog lists: the directory was \
                         replaced, or the node was decommissioned. Plan without this data",
                        survivor.node
                    )));
                }
            }
        }

        if let Some(stranger) = lost.iter().find(|&&node| self.directory.node(node).is_none()) {
            return Err(refused(format!("the cluster has no node {}: leave it out of --lost", stranger.0)));
        }

        // An overlooked node could continue with the former groups, so the operator must account for every node.
        let here = |node: NodeId| self.survivors.iter().any(|survivor| survivor.node == node);
        let missing: Vec<String> = (self.directory.nodes())
            .filter(|row| !here(row.id) && !lost.contains(&row.id))
            .map(|row| row.id.0.to_string())
            .collect();
        if !missing.is_empty() {
            return Err(refused(format!(
                "nothing is given for {}: add the `collect` file of each surviving node, and name each node that is \
                 lost for good with --lost",
                missing.iter().map(|id| format!("node {id}")).collect::<Vec<_>>().join(" and ")
            )));
        }

        let rows = self.directory.nodes().filter(|row| lost.contains(&row.id));
        Ok(rows
            .map(|row| LostNode { node: row.id, incarnation: row.incarnation, address: row.address.clone() })
            .collect())
    }

    /// The surviving replicas from which a shard can continue, the most advanced first.
    fn replicas(&self, shard: ShardId) -> Vec<(&'a Collected, &'a Replica)> {
        let of_shard = |survivor: &'a Collected| Some((survivor, survivor.replica(shard)?));
        let mut all: Vec<_> = self.survivors.iter().filter_map(of_shard).collect();
        all.retain(|(_, replica)| replica.holds_something() && replica.generation >= self.generation(shard));
        all.sort_by_key(|(survivor, replica)| {
            (std::cmp::Reverse((replica.log.last, replica.log.applied)), survivor.node)
        });
        all
    }

    /// The generation of the group that a shard has, or that a guest gets when it leaves its carrier.
    fn generation(&self, shard: ShardId) -> u32 {
        self.directory.shard(shard).map_or(0, |row| row.generation + u32::from(row.carrier.is_some()))
    }

    /// What the report calls a carrier: it names the tables of the guests.
    fn name_of_carrier(&self, carrier: ShardId) -> String {
        let tables = self.directory.guests_of(carrier).filter_map(|guest| self.directory.descriptor(guest.table));
        let names: BTreeSet<&str> = tables.map(|table| table.name.as_str()).collect();
        let named: Vec<&str> = names.iter().copied().take(NAMED_MAX).collect();
        match names.len() - named.len() {
            _ if names.is_empty() => "(unused carrier)".to_owned(),
            0 => named.join(", "),
            more => format!("{} and {more} more", named.join(", ")),
        }
    }

    fn is_held(&self, shard: ShardId) -> bool {
        !self.replicas(shard).is_empty()
    }

    /// Decides what happens to every shard, in the order of their ids. Shards of tables that are being dropped are left
    /// out, and so are shards that their left neighbour has absorbed.
    pub(super) fn decide_all(&self) -> Vec<PlannedShard> {
        let mut shards = Vec::new();
        for descriptor in self.directory.shards() {
            let table = self.directory.descriptor(descriptor.table);
            let name = table.map_or("?", |table| &table.name);
            let going = table.is_some_and(|table| table.state == TableState::Dropping);
            // A guest shares the fate of its carrier, unless it has left, and the catalog does not show that yet.
            let is_guest = descriptor.carrier.is_some() && !self.is_held(descriptor.id);
            if !going && !is_guest && !self.was_taken_over(descriptor) {
                shards.push(self.decide_fate(descriptor.id, name));
            }

            // The shard's log may contain a split that the catalog still shows as requested.
            if let Some(split) = descriptor.split.as_ref().filter(|split| self.is_held(split.child)) {
                shards.push(self.decide_fate(split.child, name));
            }
        }

        shards.extend(
            self.directory.carriers().map(|carrier| self.decide_fate(carrier.id, &self.name_of_carrier(carrier.id))),
        );
        shards.sort_by_key(|shard| shard.shard);
        shards
    }

    /// Whether the left neighbour or a carrier has absorbed this shard, although the catalog does not show that yet. Its
    /// most advanced replica decides.
    fn was_taken_over(&self, shard: &ShardDescriptor) -> bool {
        let Some(left) = shard.merging_into.and_then(|left| self.directory.shard(left)) else { return false };
        let Some(sealed) = sealed_by(left) else { return false };
        self.replicas(left.id).first().is_some_and(|(_, replica)| replica.epoch > sealed)
    }

    /// The merges in progress that are aborted: they are not complete, and one of their shards is recovered or gone.
    pub(super) fn merges_given_up(&self, shards: &[PlannedShard]) -> Vec<(ShardId, ShardId)> {
        let lost = |id: ShardId| shards.iter().any(|shard| shard.shard == id && shard.fate != Fate::Healthy);
        let pairs = shards.iter().filter_map(|left| {
            let right = self.directory.shard(left.shard)?.merge?.right;
            let concerned = lost(left.shard) || lost(right);
            let open = shards.iter().any(|shard| shard.shard == right);
            (concerned && open).then_some((left.shard, right))
        });
        pairs.collect()
    }

    /// Decides what happens to a shard.
    fn decide_fate(&self, shard: ShardId, table: &str) -> PlannedShard {
        let replicas = self.replicas(shard);
        let alive = |id: ReplicaId| {
            self.survivors.iter().any(|survivor| survivor.replica(shard).is_some_and(|replica| replica.replica == id))
        };

        // The members of the group are those of the newest membership configuration in any surviving log.
        let (fate, lost): (Fate, BTreeSet<NodeId>) = match replicas.first() {
            None => {
                let desired = self.directory.shard(shard).map(|row| row.replicas.iter().map(|replica| replica.node));
                (Fate::Gone, desired.into_iter().flatten().collect())
            }
            Some((_, first)) => {
                let members = first.log.members.iter();
                let lost = members.filter(|&(&id, _)| !alive(id)).map(|(_, &node)| node).collect();
                (if first.log.has_quorum(alive) { Fate::Healthy } else { Fate::Recovered }, lost)
            }
        };

        let rest = |(survivor, replica): &(&Collected, &Replica)| Rest {
            node: survivor.node,
            replica: replica.replica,
            last: replica.log.last,
            unapplied: replica.log.unapplied(),
            newest: replica.newest,
        };
        PlannedShard {
            shard,
            table: table.to_owned(),
            fate,
            lost: lost.into_iter().collect(),
            rests: replicas.iter().map(rest).collect(),
        }
    }

    /// Shards that a node holds but the surviving catalog does not contain, because they were created after the last
    /// change in that catalog.
    pub(super) fn unknown_shards(&self) -> Result<Vec<ShardId>> {
        let mut unknown = BTreeSet::new();
        for replica in self.survivors.iter().flat_map(|survivor| &survivor.replicas) {
            let coming = |row: &ShardDescriptor| row.split.as_ref().is_some_and(|split| split.child == replica.shard);
            let known = self.directory.shard(replica.shard).is_some() || self.directory.shards().any(|row| coming(row));
            if known || self.directory.was_dropped(replica.shard) {
                continue;
            }

            // The recovery removes shards that the catalog lacks. Refuse if that could delete rows of a known table.
            if replica.table == TableId::CARRIERS && replica.epoch > Epoch(1) {
                return Err(refused(format!(
                    "shards have joined the carrier {} after the last change in the surviving catalog: this cannot be \
                     recovered without a node that has a newer catalog",
                    replica.shard
                )));
            }
            if self.directory.descriptor(replica.table).is_some() {
                return Err(refused(format!(
                    "{} was split off another shard after the last change in the surviving catalog, so its range is \
                     unknown: this cannot be recovered without a node that has a newer catalog",
                    replica.shard
                )));
            }

            unknown.insert(replica.shard);
        }
        Ok(unknown.into_iter().collect())
    }

    /// Fails if the surviving catalog and a surviving replica disagree on the shard's range, and no split or merge in
    /// progress explains the difference.
    pub(super) fn check_ranges(&self, shards: &[PlannedShard]) -> Result<()> {
        for shard in shards {
            let Some(row) = self.directory.shard(shard.shard) else { continue };
            let Some((at, first)) = self.replicas(shard.shard).first().copied() else { continue };

            if let Some(left) = first.sealed_for
                && row.merging_into != Some(left)
            {
                return Err(refused(format!(
                    "{} is sealed for a merge into {left} that began after the last change in the surviving catalog: \
                     this cannot be recovered without a node that has a newer catalog",
                    shard.shard
                )));
            }
            if first.sealed_for.is_some() && shard.fate == Fate::Healthy && self.is_released(row) {
                return Err(refused(format!(
                    "{} has its majority, but is sealed for a merge into a shard without surviving replicas: this \
                     cannot be recovered without a node that has a replica of that shard",
                    shard.shard
                )));
            }

            // The epoch of a carrier or a guest shows which shards the carrier holds, so it must be explained.
            let is_plain = !row.is_carrier() && row.carrier.is_none() && first.generation == row.generation;
            let alone = is_plain && !row.is_changing();
            // The epochs may differ, because the row of a recovered shard gets the replica's epoch later.
            let is_confirmed =
                shard.fate == Fate::Recovered && alone && first.end == row.end && first.epoch >= row.epoch;
            let as_explained = |&(ref end, epoch): &(Vec<u8>, Epoch)| first.end == *end && first.epoch == epoch;
            if is_confirmed || (first.start == row.start && self.ranges_explained(row).iter().any(as_explained)) {
                continue;
            }

            return Err(refused(if first.epoch < row.epoch {
                format!(
                    "the replica of {} on {} lacks a change of its range that the catalog contains (epoch {} in the \
                     replica, {} in the catalog), so other shards own a part of its data: this cannot be recovered \
                     without a replica with a longer log",
                    shard.shard, at.node, first.epoch.0, row.epoch.0
                )
            } else {
                format!(
                    "the range of {} has changed after the last change in the surviving catalog, so its row is out of \
                     date: this cannot be recovered without a node that has a newer catalog",
                    shard.shard
                )
            }));
        }
        Ok(())
    }

    /// The possible ends of a shard's range, each with its epoch, according to the shard's row and the split or merge
    /// in progress.
    fn ranges_explained(&self, row: &ShardDescriptor) -> Vec<(Vec<u8>, Epoch)> {
        let next = |epoch: Epoch| Epoch(epoch.0 + 1);
        let mut explained = vec![(row.end.clone(), row.epoch)];
        if let Some(split) = &row.split {
            explained.push((split.at.clone(), next(row.epoch)));
        }
        if let Some(intent) = row.merge {
            explained.push((row.end.clone(), intent.sealed));
            if let Some(right) = self.directory.shard(intent.right) {
                explained.push((right.end.clone(), next(intent.sealed)));
            }
        }

        let absorber = row.merging_into.and_then(|left| self.directory.shard(left)).and_then(|left| sealed_by(left));
        if let Some(sealed) = absorber.or(row.exchange.as_ref().map(|intent| intent.sealed)) {
            explained.extend([sealed, next(sealed)].map(|epoch| (row.end.clone(), epoch)));
        }

        let exchange = row.carrier.and_then(|carrier| self.directory.shard(carrier)?.exchange.as_ref());
        if exchange.is_some_and(|intent| intent.leaving.iter().any(|(shard, _)| *shard == row.id)) {
            explained.push((row.end.clone(), next(row.epoch)));
        }
        explained
    }

    /// Whether a shard was being merged into a shard without surviving replicas.
    fn is_released(&self, row: &ShardDescriptor) -> bool {
        row.merging_into.is_some_and(|left| !self.is_held(left))
    }

    /// The record of the recovery, with new ids for the replicas from which shards continue.
    pub(super) fn recovery(&self, shards: &[PlannedShard], lost: Vec<LostNode>, made_ms: u64, id: u64) -> RecoveryRow {
        // The new ids lie above every id that a surviving log or the catalog names.
        let replicas = || self.survivors.iter().flat_map(|survivor| &survivor.replicas);
        let seen = replicas().flat_map(|replica| {
            let members = replica.log.members.keys().copied();
            members.chain([replica.replica])
        });
        let desired = self.directory.groups().flat_map(|row| {
            let children = row.split.iter().flat_map(|split| &split.replicas);
            row.replicas.iter().chain(children).map(|replica| replica.id)
        });
        let highest = seen.chain(desired).map(|id| id.0 + 1).max().unwrap_or(0);
        let mut next_replica = self.directory.next_id(Counter::Replica).max(highest) + REPLICA_IDS_SKIPPED;

        let incarnations: BTreeMap<NodeId, Incarnation> =
            self.survivors.iter().map(|survivor| (survivor.node, survivor.incarnation)).collect();
        let mut replica_on = |node: NodeId| {
            let id = ReplicaId(next_replica);
            next_replica += 1;
            RecoveredReplica { id, node, incarnation: incarnations[&node] }
        };

        let mut recovered = Vec::new();
        for shard in shards.iter().filter(|shard| shard.fate == Fate::Recovered) {
            let chosen = replica_on(shard.rests[0].node);
            // Shard 0 gets a new replica on every surviving node. Otherwise the replicas of the other nodes would
            // belong to the dead group, and their catalog caches would get no more updates.
            let others = if shard.shard == ShardId::SYSTEM {
                let others = self.survivors.iter().filter(|survivor| survivor.node != chosen.node);
                others
                    .filter(|survivor| survivor.replica(ShardId::SYSTEM).is_some())
                    .map(|survivor| replica_on(survivor.node))
                    .collect()
            } else {
                Vec::new()
            };

            let row = self.directory.shard(shard.shard);
            let released = row.is_some_and(|row| self.is_released(row));
            recovered.push(RecoveredShard { shard: shard.shard, heir: chosen, others, released });
        }

        recovered.extend(self.open_entries_of_former_recovery(shards));
        let gone = shards.iter().filter(|shard| shard.fate == Fate::Gone).map(|shard| shard.shard).collect();

        // The surviving catalog may lack newer shards and tables, whose ids must not be used again.
        let shard = replicas().map(|replica| replica.shard.0 + 1).max().unwrap_or(0);
        // Carriers have a reserved table id.
        let tables = replicas().map(|replica| replica.table.0).filter(|&table| table < TableId::RESERVED);
        let table = tables.map(|table| u64::from(table) + 1).max().unwrap_or(0);
        let next_ids = NextIds {
            table: self.directory.next_id(Counter::Table).max(table),
            shard: self.directory.next_id(Counter::Shard).max(shard),
            replica: next_replica,
        };
        RecoveryRow { id, made_ms, lost, shards: recovered, gone, next_ids }
    }

    /// Entries of the previous recovery that must be kept: the surviving catalog does not show them as complete, and
    /// their shards are healthy now.
    fn open_entries_of_former_recovery(&self, shards: &[PlannedShard]) -> Vec<RecoveredShard> {
        let noted = self.directory.recovery().map_or(0, |row| row.made_ms);
        let records = self.survivors.iter().filter_map(|survivor| survivor.recovery.as_ref());
        let newest = records.filter(|row| row.made_ms > noted).max_by_key(|row| row.made_ms);
        let healthy = |id: ShardId| shards.iter().any(|shard| shard.shard == id && shard.fate == Fate::Healthy);
        let carried = newest.into_iter().flat_map(|row| &row.shards).filter(|recovered| healthy(recovered.shard));
        carried.cloned().collect()
    }
}

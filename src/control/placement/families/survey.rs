//! Sums up what one round's inventory says about a family: its shards, its size, its load, and the nodes it can use.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::types::{NodeId, ShardId, TableId};

use super::{Family, SLOTS, Slots};
use crate::placement::balance::{self, Faults, Inventory, NodeEntry, NodeState, ShardEntry, WORTH_SPLITTING};
use crate::placement::carriers::folded;
use crate::placement::sizing::Sizes;

/// The cluster in one round.
#[derive(Clone, Copy)]
pub struct Situation<'a> {
    /// All nodes and shards.
    pub inventory: &'a Inventory,
    /// The nodes that cannot take replicas or leaderships.
    pub faults: &'a Faults,
    /// The limits for size and load.
    pub sizes: &'a Sizes,
    /// The overloaded shards whose requests mostly go to one key or tag.
    pub hot_keys: &'a BTreeSet<ShardId>,
    /// The time since any fixed moment.
    pub now: Duration,
}

/// A node whose replicas may stay.
#[derive(Clone)]
pub struct Host<'a> {
    pub entry: &'a NodeEntry,
    /// Whether it can get new replicas now.
    pub can_take: bool,
    /// The number of its replicas of all tables.
    pub all_replicas: usize,
    /// The number of its replicas of the family.
    pub replicas: usize,
    /// The bytes of its replicas of the family.
    pub bytes: u64,
}

/// One family in one round.
pub struct Survey<'a> {
    pub family: &'a Family,
    pub situation: Situation<'a>,
    /// The family's shards in the order of their first slots. Never empty.
    pub shards: Vec<&'a ShardEntry>,
    pub hosts: BTreeMap<NodeId, Host<'a>>,
    /// The desired number of voters.
    pub copies: usize,
    /// The size of one copy.
    pub bytes: u64,
    /// Whether the family's own load overloads one of its logs.
    pub is_hot: bool,
    /// Whether one home with the whole load would be far from hot.
    pub is_calm: bool,
}

impl<'a> Survey<'a> {
    /// Surveys the families that have shards.
    pub fn of_all(families: &'a [Family], situation: &Situation<'a>) -> Vec<Survey<'a>> {
        if families.is_empty() {
            return Vec::new();
        }

        let Situation { inventory, sizes, .. } = *situation;
        let logs = logs_by_family(families, inventory);
        let work = balance::work(&logs);
        let work = |log: &ShardEntry| work.get(&log.shard).copied().unwrap_or_default();
        let is_hot =
            |log: &ShardEntry| if sizes.split_for_work { work(log).is_too_much } else { log.load > sizes.split_load };
        let hosts = hosts(situation);

        let survey = |family: &'a Family| {
            let is_member = |shard: &&ShardEntry| family.tables.contains(&shard.table);
            let mut shards: Vec<&ShardEntry> = inventory.shards.iter().filter(is_member).collect();
            shards.sort_by_key(|shard| (family.slots.get(&shard.shard).map(|slots| slots.start), shard.shard));

            let mut hosts = hosts.clone();
            for shard in &shards {
                for replica in &shard.replicas {
                    let Some(host) = hosts.get_mut(&replica.node) else { continue };
                    host.replicas += 1;
                    host.bytes = host.bytes.saturating_add(shard.bytes);
                }
            }

            let own_logs = || logs.shards.iter().filter(is_member);
            let load = own_logs().map(|log| log.load).fold(0, u64::saturating_add);
            let weight = own_logs().map(|log| work(log).weight).fold(0, u64::saturating_add);
            Some(Survey {
                family,
                situation: *situation,
                hosts,
                copies: shards.first()?.desired.max(1),
                bytes: shards.iter().map(|shard| shard.bytes).fold(0, u64::saturating_add),
                is_hot: own_logs().any(is_hot),
                is_calm: load <= sizes.split_load / 2 && (!sizes.split_for_work || weight < WORTH_SPLITTING),
                shards,
            })
        };
        families.iter().filter_map(survey).collect()
    }

    /// The number of nodes over which the family can spread.
    pub fn nodes(&self) -> usize {
        self.hosts.values().filter(|host| !host.entry.spare).count().max(1)
    }

    /// The number of homes that need not share a node.
    pub fn separate_homes(&self) -> usize {
        (self.nodes() / self.copies).max(1)
    }

    /// The shards that belong into a home if the family has `width` homes, with their slots.
    pub fn bound_shards(&self, width: usize) -> impl Iterator<Item = (&'a ShardEntry, Slots)> {
        self.shards.iter().filter_map(move |&shard| {
            let slots = self.family.slots.get(&shard.shard).cloned();
            Some((shard, slots.or((width == 1).then_some(0..SLOTS))?))
        })
    }

    /// The part of the family's load that goes to its busiest shard with a hot key.
    pub fn hot_key_part(&self) -> f64 {
        let hot = self.shards.iter().filter(|shard| self.situation.hot_keys.contains(&shard.shard));
        let all: f64 = self.shards.iter().map(|shard| shard.load as f64).sum();
        hot.map(|shard| shard.load).max().unwrap_or(0) as f64 / all.max(1.0)
    }
}

/// The nodes of a shard's voters.
pub fn voters_of(shard: &ShardEntry) -> BTreeSet<NodeId> {
    shard.replicas.iter().filter(|replica| !replica.reader).map(|replica| replica.node).collect()
}

/// The nodes whose replicas may stay, without the counts of a family.
fn hosts<'a>(situation: &Situation<'a>) -> BTreeMap<NodeId, Host<'a>> {
    let mut hosts = BTreeMap::new();
    for entry in situation.inventory.nodes.iter().filter(|node| node.standing == NodeState::Serving) {
        let can_take = entry.reachable && !situation.faults.full.contains(&entry.node);
        hosts.insert(entry.node, Host { entry, can_take, all_replicas: 0, replicas: 0, bytes: 0 });
    }

    for replica in situation.inventory.shards.iter().flat_map(|shard| &shard.replicas) {
        hosts.entry(replica.node).and_modify(|host| host.all_replicas += 1);
    }
    hosts
}

/// The inventory with one entry for each family on each carrier. Other guests count as logs of their own, because they
/// can leave a hot carrier.
fn logs_by_family(families: &[Family], inventory: &Inventory) -> Inventory {
    let members =
        families.iter().enumerate().flat_map(|(at, family)| family.tables.iter().map(move |&table| (table, at)));
    let family_of: BTreeMap<TableId, usize> = members.collect();

    let mut inventory = inventory.clone();
    let mut first_guests: BTreeMap<(usize, ShardId), ShardId> = BTreeMap::new();
    for shard in &mut inventory.shards {
        let log = family_of.get(&shard.table).copied().zip(shard.carrier);
        shard.carrier = log.map(|log| *first_guests.entry(log).or_insert(shard.shard));
    }
    folded(&inventory)
}

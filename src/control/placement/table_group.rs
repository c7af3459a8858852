//! Decides whether a *table group* stays on one set of nodes: tables that share transactions, with their views.
//!
//! On one set they share a carrier, and a transaction is one log entry. Anywhere else it takes two phases. So the group
//! is spread only when one carrier cannot hold or serve it, and returns only well below these limits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::types::{NodeId, TableId};

use super::balance::{self, Inventory, ShardEntry, WORTH_SPLITTING};
use super::carriers::{BYTES_MAX, FILLED_BYTES, folded};
use super::sizing::Sizes;

/// The set of nodes that most shards of a group have.
pub struct CommonSet {
    /// The nodes.
    pub nodes: BTreeSet<NodeId>,
    /// Whether at least half of the shards have it.
    pub is_home: bool,
}

impl CommonSet {
    /// Finds it among the sets of all shards of the group.
    pub fn among(sets: impl Iterator<Item = BTreeSet<NodeId>>) -> Option<CommonSet> {
        let mut counts: BTreeMap<BTreeSet<NodeId>, usize> = BTreeMap::new();
        for set in sets {
            *counts.entry(set).or_default() += 1;
        }

        let shards: usize = counts.values().sum();
        let (nodes, count) = counts.into_iter().max_by_key(|(_, count)| *count)?;
        Some(CommonSet { nodes, is_home: 2 * count >= shards })
    }
}

/// The decision about a group, and the observations that can change it. Times are counted from any fixed moment.
#[derive(Debug, Default)]
pub struct GroupPlanner {
    /// Whether the group should be on one set of nodes. `None` before the first observation.
    is_together: Option<bool>,
    /// The number of observations in a row that contradict the decision.
    contradictions: u32,
    /// When the group last needed more than one set, if this planner has spread it.
    needed_more: Option<Duration>,
}

impl GroupPlanner {
    /// Whether the balancer should put the tables on one set of nodes.
    ///
    /// The decision is not stored, so a new leader of shard 0 infers it from the placement: the group counts as together
    /// if at least half of its shards have the same nodes.
    pub fn is_together(&self, tables: &BTreeSet<TableId>, inventory: &Inventory) -> bool {
        self.is_together.unwrap_or_else(|| {
            let sets = shards_of(tables, inventory).map(|shard| shard.replicas.iter().map(|one| one.node).collect());
            CommonSet::among(sets).is_some_and(|set| set.is_home)
        })
    }

    /// Takes one measurement of the group into account.
    pub fn observe(&mut self, tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes, now: Duration) {
        if shards_of(tables, inventory).next().is_none() {
            *self = GroupPlanner::default();
            return;
        }

        let was_together = self.is_together(tables, inventory);
        let contradicts = if was_together {
            exceeds_a_carrier(tables, inventory, sizes)
        } else if fits_a_carrier(tables, inventory, sizes) {
            self.has_cooled_down(sizes, now)
        } else {
            self.needed_more = self.needed_more.and(Some(now));
            false
        };
        self.is_together = Some(was_together);
        self.contradictions = if contradicts { self.contradictions + 1 } else { 0 };

        if contradicts && self.contradictions >= sizes.split_observations {
            let needed_more = was_together.then_some(now);
            *self = GroupPlanner { is_together: Some(!was_together), contradictions: 0, needed_more };
        }
    }

    /// Whether the group is spread, and will gather once enough observations have confirmed this inventory.
    pub fn is_about_to_gather(
        &self,
        tables: &BTreeSet<TableId>,
        inventory: &Inventory,
        sizes: &Sizes,
        now: Duration,
    ) -> bool {
        let is_spread = shards_of(tables, inventory).next().is_some() && !self.is_together(tables, inventory);
        is_spread && self.has_cooled_down(sizes, now) && fits_a_carrier(tables, inventory, sizes)
    }

    fn has_cooled_down(&self, sizes: &Sizes, now: Duration) -> bool {
        self.needed_more.is_none_or(|at| now.saturating_sub(at) >= sizes.merge_after)
    }

    /// Whether further observations may soon change the decision.
    pub fn may_change(&self) -> bool {
        self.contradictions > 0
    }
}

fn shards_of<'a>(tables: &'a BTreeSet<TableId>, inventory: &'a Inventory) -> impl Iterator<Item = &'a ShardEntry> {
    inventory.shards.iter().filter(|shard| tables.contains(&shard.table))
}

fn total(tables: &BTreeSet<TableId>, inventory: &Inventory, quantity: impl Fn(&ShardEntry) -> u64) -> u64 {
    shards_of(tables, inventory).map(quantity).fold(0, u64::saturating_add)
}

/// Whether the group is too large, or its own load overloads one of its logs.
fn exceeds_a_carrier(tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes) -> bool {
    // Other guests count as logs of their own, because they can leave the carrier.
    let mut inventory = inventory.clone();
    for other in inventory.shards.iter_mut().filter(|shard| !tables.contains(&shard.table)) {
        other.carrier = None;
    }

    let logs = folded(&inventory);
    let work = balance::work(&logs);
    let is_hot = |log: &ShardEntry| match sizes.split_for_work {
        true => work.get(&log.shard).is_some_and(|work| work.is_too_much),
        false => log.load > sizes.split_load,
    };
    total(tables, &inventory, |shard| shard.bytes) > BYTES_MAX || shards_of(tables, &logs).any(is_hot)
}

/// Whether one carrier would take the whole group, and could not be hot even at the cost of two phases.
fn fits_a_carrier(tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes) -> bool {
    let work = balance::work(inventory);
    let weight = total(tables, inventory, |shard| work.get(&shard.shard).map_or(0, |work| work.weight));

    total(tables, inventory, |shard| shard.bytes) <= FILLED_BYTES
        && total(tables, inventory, |shard| shard.load) <= sizes.split_load / 2
        && (!sizes.split_for_work || weight < WORTH_SPLITTING)
}

#[cfg(test)]
mod tests {
    use trivet_base::types::ShardId;

    use super::super::balance::Processors;
    use super::super::balance::simulation::Cluster;
    use super::*;

    /// A cluster whose table 1 is the group.
    struct Watched {
        cluster: Cluster,
        planner: GroupPlanner,
        now: Duration,
    }

    impl Watched {
        fn on(nodes: u64) -> Watched {
            let mut cluster = Cluster::default();
            (1..=nodes).for_each(|id| cluster.add_node(id, "z", 1, false));
            (1..=2).for_each(|table| cluster.add_table(table, 8, 3).unwrap());
            Watched { cluster, planner: GroupPlanner::default(), now: Duration::ZERO }
        }

        /// Lets one table have all load, on a carrier whose leader uses this many thousandths of its core.
        fn load(&mut self, table: u32, used: u64) {
            for shard in &mut self.cluster.picture.shards {
                shard.carrier = Some(ShardId(99));
                shard.leader = Some(NodeId(1));
                shard.load = if shard.table.0 == table { 100 } else { 1 };
            }
            for node in &mut self.cluster.picture.nodes {
                let used = if node.node == NodeId(1) { used } else { 0 };
                node.processors = Some(Processors { usable: 1_000, used, idle: 1_000 });
            }
        }

        fn is_about_to_gather(&self, table: u32) -> bool {
            self.planner.is_about_to_gather(
                &[TableId(table)].into(),
                &self.cluster.picture,
                &Sizes::default(),
                self.now,
            )
        }

        fn is_together_after(&mut self, seconds: u32) -> bool {
            let tables = [TableId(1)].into();
            for _ in 0..seconds {
                self.now += Duration::from_secs(1);
                self.planner.observe(&tables, &self.cluster.picture, &Sizes::default(), self.now);
            }
            self.planner.is_together(&tables, &self.cluster.picture)
        }
    }

    #[test]
    fn a_hot_group_spreads_and_returns_after_a_calm_hour() {
        let mut watched = Watched::on(3);
        watched.load(2, 950);
        assert!(watched.is_together_after(60), "the load of other tables does not count");

        watched.load(1, 950);
        assert!(watched.is_together_after(9));
        assert!(!watched.is_together_after(1));

        watched.load(1, 500);
        assert!(!watched.is_together_after(4_000));

        watched.load(1, 100);
        assert!(!watched.is_about_to_gather(1), "it has to stay calm for an hour");
        assert!(!watched.is_together_after(3_600));
        assert!(watched.is_together_after(10));
    }

    #[test]
    fn a_spread_group_is_about_to_gather_from_before_its_first_observation() {
        let mut watched = Watched::on(9);
        assert!(!watched.is_about_to_gather(3), "there is no such table");

        for observations in 1..=10 {
            assert!(watched.is_about_to_gather(1));
            assert_eq!(watched.is_together_after(1), observations == 10);
        }
        assert!(!watched.is_about_to_gather(1));
    }

    #[test]
    fn a_group_gathers_only_well_below_the_size_at_which_it_spreads() {
        let mut watched = Watched::on(9);
        assert!(!watched.is_together_after(0));

        for (bytes, is_together) in
            [(BYTES_MAX, false), (FILLED_BYTES, true), (BYTES_MAX, true), (BYTES_MAX + 1, false)]
        {
            watched.cluster.picture.shards.iter_mut().for_each(|shard| shard.bytes = 0);
            watched.cluster.shard(ShardId(1)).bytes = bytes;
            assert_eq!(watched.is_together_after(10), is_together, "{bytes}");
        }
    }
}

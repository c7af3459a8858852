//! Decides whether a *table group* stays on one set of nodes: tables that share transactions, with their views.
//!
//! On one set they share a carrier, and a transaction is one log entry. Anywhere else it takes two phases. So the group
//! is spread only when one carrier cannot hold or serve it, and returns only well below these limits. It spreads layer
//! by layer, and the tables that depend most on one log go last.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::types::{NodeId, TableId};

use super::balance::{self, Inventory, NodeState, ShardEntry, WORTH_SPLITTING};
use super::carriers::{BYTES_MAX, FILLED_BYTES, folded};
use super::sizing::Sizes;

/// Load spreads bound tables only over this many nodes. With many logs, the order job costs four to five times as much,
/// even if only its views are spread. So nine nodes are slower than one carrier.
const NODES_FOR_SPREADING: usize = 32;

/// A table group. Each of its layers includes the one before.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TableGroup {
    /// The tables whose main work is transactions with one another.
    pub core: BTreeSet<TableId>,
    /// The core and its views. These tables stay on their carrier while it is hot.
    pub bound: BTreeSet<TableId>,
    /// All tables and views.
    pub members: BTreeSet<TableId>,
}

impl TableGroup {
    /// The layers, the largest first.
    fn layers(&self) -> [&BTreeSet<TableId>; 3] {
        [&self.members, &self.bound, &self.core]
    }
}

/// Decides for each layer of a group whether it stays on one set of nodes.
#[derive(Debug)]
pub struct GroupPlanner([SetPlanner; 3]);

impl Default for GroupPlanner {
    fn default() -> GroupPlanner {
        let nodes_for_load = [0, NODES_FOR_SPREADING, NODES_FOR_SPREADING];
        GroupPlanner(nodes_for_load.map(|nodes_for_load| SetPlanner { nodes_for_load, ..SetPlanner::default() }))
    }
}

impl GroupPlanner {
    /// The largest layer that belongs on one set of nodes; empty if none does.
    pub fn together(&self, group: &TableGroup, inventory: &Inventory) -> BTreeSet<TableId> {
        let largest = self.0.iter().zip(group.layers()).find(|(planner, layer)| planner.is_together(layer, inventory));
        largest.map(|(_, layer)| layer.clone()).unwrap_or_default()
    }

    /// Takes one measurement into account. Returns whether further ones may soon change the decision.
    pub fn observe(&mut self, group: &TableGroup, inventory: &Inventory, sizes: &Sizes, now: Duration) -> bool {
        for (planner, layer) in self.0.iter_mut().zip(group.layers()) {
            planner.observe(layer, inventory, sizes, now);
        }
        self.0.iter().any(|planner| planner.contradictions > 0)
    }

    /// Whether a layer is spread, and will gather once enough observations have confirmed this inventory.
    pub fn is_about_to_gather(&self, group: &TableGroup, inventory: &Inventory, sizes: &Sizes, now: Duration) -> bool {
        let mut layers = self.0.iter().zip(group.layers());
        layers.any(|(planner, layer)| planner.is_about_to_gather(layer, inventory, sizes, now))
    }
}

/// The set of nodes that most shards of a group have.
pub struct CommonSet {
    pub nodes: BTreeSet<NodeId>,
    /// Whether at least half of the shards have exactly these nodes.
    pub is_home: bool,
}

impl CommonSet {
    /// Finds the most frequent of these sets, one for each shard of the group. `None` without shards.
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

/// The decision about some tables, and the observations that can change it. Times are counted from any fixed moment.
#[derive(Debug, Default)]
struct SetPlanner {
    /// In a cluster with fewer serving nodes, only the size of the tables decides.
    nodes_for_load: usize,
    /// Whether the group should be on one set of nodes. `None` before the first observation.
    is_together: Option<bool>,
    /// The number of observations in a row that contradict the decision.
    contradictions: u32,
    /// When the group last needed more than one set, if this planner has spread it.
    needed_more: Option<Duration>,
}

impl SetPlanner {
    /// Whether the balancer should put the tables on one set of nodes.
    ///
    /// The decision is not stored, so a new leader of shard 0 infers it from the placement: the group counts as together
    /// if at least half of its shards have the same nodes.
    fn is_together(&self, tables: &BTreeSet<TableId>, inventory: &Inventory) -> bool {
        self.is_together.unwrap_or_else(|| {
            let sets = shards_of(tables, inventory).map(|shard| shard.replicas.iter().map(|one| one.node).collect());
            CommonSet::among(sets).is_some_and(|set| set.is_home)
        })
    }

    /// Takes one measurement of the group into account.
    fn observe(&mut self, tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes, now: Duration) {
        if shards_of(tables, inventory).next().is_none() {
            *self = SetPlanner { is_together: None, contradictions: 0, needed_more: None, ..*self };
            return;
        }

        let was_together = self.is_together(tables, inventory);
        let contradicts = if was_together {
            self.exceeds_a_carrier(tables, inventory, sizes)
        } else if self.fits_a_carrier(tables, inventory, sizes) {
            self.has_cooled_down(sizes, now)
        } else {
            self.needed_more = self.needed_more.and(Some(now));
            false
        };
        self.is_together = Some(was_together);
        self.contradictions = if contradicts { self.contradictions + 1 } else { 0 };

        if contradicts && self.contradictions >= sizes.split_observations {
            let needed_more = was_together.then_some(now);
            *self = SetPlanner { is_together: Some(!was_together), contradictions: 0, needed_more, ..*self };
        }
    }

    /// Whether the group is spread, and will gather once enough observations have confirmed this inventory.
    fn is_about_to_gather(
        &self,
        tables: &BTreeSet<TableId>,
        inventory: &Inventory,
        sizes: &Sizes,
        now: Duration,
    ) -> bool {
        let is_spread = shards_of(tables, inventory).next().is_some() && !self.is_together(tables, inventory);
        is_spread && self.has_cooled_down(sizes, now) && self.fits_a_carrier(tables, inventory, sizes)
    }

    fn has_cooled_down(&self, sizes: &Sizes, now: Duration) -> bool {
        self.needed_more.is_none_or(|at| now.saturating_sub(at) >= sizes.merge_after)
    }

    fn exceeds_a_carrier(&self, tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes) -> bool {
        total(tables, inventory, |shard| shard.bytes) > BYTES_MAX
            || (self.considers_load(inventory) && overloads_a_log(tables, inventory, sizes))
    }

    fn fits_a_carrier(&self, tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes) -> bool {
        total(tables, inventory, |shard| shard.bytes) <= FILLED_BYTES
            && (!self.considers_load(inventory) || has_little_load(tables, inventory, sizes))
    }

    fn considers_load(&self, inventory: &Inventory) -> bool {
        let serving = inventory.nodes.iter().filter(|node| node.standing == NodeState::Serving && !node.spare);
        serving.count() >= self.nodes_for_load
    }
}

fn shards_of<'a>(tables: &'a BTreeSet<TableId>, inventory: &'a Inventory) -> impl Iterator<Item = &'a ShardEntry> {
    inventory.shards.iter().filter(|shard| tables.contains(&shard.table))
}

fn total(tables: &BTreeSet<TableId>, inventory: &Inventory, quantity: impl Fn(&ShardEntry) -> u64) -> u64 {
    shards_of(tables, inventory).map(quantity).fold(0, u64::saturating_add)
}

/// Whether the group's own load overloads one of its logs.
fn overloads_a_log(tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes) -> bool {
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
    shards_of(tables, &logs).any(is_hot)
}

/// Whether one carrier with the whole group could not be hot, even at the cost of two phases.
fn has_little_load(tables: &BTreeSet<TableId>, inventory: &Inventory, sizes: &Sizes) -> bool {
    let work = balance::work(inventory);
    let weight = total(tables, inventory, |shard| work.get(&shard.shard).map_or(0, |work| work.weight));

    total(tables, inventory, |shard| shard.load) <= sizes.split_load / 2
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
        planner: SetPlanner,
        now: Duration,
    }

    impl Watched {
        fn on(nodes: u64) -> Watched {
            let mut cluster = Cluster::default();
            (1..=nodes).for_each(|id| cluster.add_node(id, "z", 1, false));
            (1..=2).for_each(|table| cluster.add_table(table, 8, 3).unwrap());
            Watched { cluster, planner: SetPlanner::default(), now: Duration::ZERO }
        }

        /// Lets one table have all load, on a carrier whose leader uses this many thousandths of its core.
        fn load(&mut self, table: u32, used: u64) {
            for shard in &mut self.cluster.inventory.shards {
                shard.carrier = Some(ShardId(99));
                shard.leader = Some(NodeId(1));
                shard.load = if shard.table.0 == table { 100 } else { 1 };
            }
            for node in &mut self.cluster.inventory.nodes {
                let used = if node.node == NodeId(1) { used } else { 0 };
                node.processors = Some(Processors { usable: 1_000, used, idle: 1_000 });
            }
        }

        fn is_about_to_gather(&self, table: u32) -> bool {
            self.planner.is_about_to_gather(
                &[TableId(table)].into(),
                &self.cluster.inventory,
                &Sizes::default(),
                self.now,
            )
        }

        fn is_together_after(&mut self, seconds: u32) -> bool {
            let tables = [TableId(1)].into();
            for _ in 0..seconds {
                self.now += Duration::from_secs(1);
                self.planner.observe(&tables, &self.cluster.inventory, &Sizes::default(), self.now);
            }
            self.planner.is_together(&tables, &self.cluster.inventory)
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
    fn load_spreads_bound_tables_only_in_a_large_cluster_and_size_spreads_the_views_first() {
        let first = |count| (1..=count).map(TableId).collect::<BTreeSet<_>>();
        let group = TableGroup { core: first(1), bound: first(2), members: first(3) };

        for (nodes, view_bytes, together) in [(3, 0, 2), (31, 0, 2), (32, 0, 0), (3, BYTES_MAX, 1)] {
            let mut watched = Watched::on(nodes);
            watched.cluster.add_table(3, 8, 3).unwrap();
            watched.load(1, 950);
            let inventory = &mut watched.cluster.inventory;
            inventory.shards.iter_mut().for_each(|shard| shard.bytes = if shard.table.0 == 2 { view_bytes } else { 0 });

            let mut planner = GroupPlanner::default();
            for second in 0..60 {
                planner.observe(&group, inventory, &Sizes::default(), Duration::from_secs(second));
            }
            assert_eq!(planner.together(&group, inventory), first(together), "{nodes} nodes");
        }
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
            watched.cluster.inventory.shards.iter_mut().for_each(|shard| shard.bytes = 0);
            watched.cluster.shard(ShardId(1)).bytes = bytes;
            assert_eq!(watched.is_together_after(10), is_together, "{bytes}");
        }
    }
}

//! Places a new table or view where the slices of its family are, so that nothing has to move afterwards.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::change::{NewTable, SHARDS_MAX};
use trivet_base::catalog::{Directory, Load};
use trivet_base::types::{NodeId, Partitioning, Slot, TableId};
use trivet_node::Node;

use crate::balancing::families::{self, family_of_set, final_name, hashed_shards};
use crate::placement::families::{SLOTS, Slots, slot_at};

/// The family that a new table joins. It is empty for a table without one.
#[derive(Default)]
pub struct Relatives {
    /// The slots and the voters of the members' shards.
    shards: Vec<(Slots, BTreeSet<NodeId>)>,
    /// Whether the new table is the second one in the family of a set, which begins with one home.
    begins_family: bool,
}

impl Relatives {
    /// Finds the family of a new table, which may be requested `beside` another one.
    pub fn of(node: &Node, directory: &Directory, table: &NewTable, beside: Option<&str>) -> Relatives {
        if !families::has_families(node) || table.partitioning != Partitioning::Hash {
            return Relatives::default();
        }

        let id_of = |name: &str| directory.table_by_name(name).map(|entry| entry.descriptor.id);
        let member = table.set.as_ref().filter(|member| member.family);
        let of_set = member.map(|member| family_of_set(directory, &member.set)).unwrap_or_default();
        let begins_family = of_set.len() == 1;
        let named = beside.and_then(id_of).or(of_set.first().copied());

        // A view follows its sources, and an emptied or restored table follows the one that it replaces.
        let placed = families::placed_together(node, directory);
        let family_of = |relative: TableId| placed.iter().find(|family| family.contains(&relative)).cloned();
        let has_owner = |source: &TableId| directory.locality(*source).is_some_and(|row| row.owner.is_some());
        let sources = || table.view.iter().flat_map(|view| &view.sources).copied();
        let followed = || named.into_iter().chain(sources()).chain(id_of(final_name(&table.name))).find_map(family_of);
        let first_relative = || named.or(sources().find(has_owner)).map(|id| families::members_of(directory, id));
        let tables: BTreeSet<TableId> = match begins_family {
            true => of_set,
            false => followed().or_else(first_relative).unwrap_or_default(),
        };

        let shards = hashed_shards(directory, &tables).into_iter();
        Relatives {
            shards: shards.map(|(shard, slots)| (slots, shard.voter_nodes().collect())).collect(),
            begins_family,
        }
    }

    /// The slots before which all members are cut, as far as a new table can have so many shards. `None` without
    /// members.
    pub fn cuts(&self) -> Option<Vec<Slot>> {
        let mut starts: BTreeMap<u32, usize> = BTreeMap::new();
        self.shards.iter().for_each(|(slots, _)| *starts.entry(slots.start).or_default() += 1);

        let members = *starts.get(&0)?;
        starts.retain(|_, count| *count == members);
        Some(starts.keys().step_by(starts.len().div_ceil(SHARDS_MAX)).skip(1).map(|&start| slot_at(start)).collect())
    }

    /// Gives the new shards the nodes of their slices, if these are as many as `placed` has and all are `usable`.
    /// Without `cuts`, the shards have equal ranges.
    pub fn attract(&self, placed: &mut [Vec<NodeId>], cuts: &[Slot], usable: &[NodeId]) {
        let count = placed.len();
        let only_home: Option<BTreeSet<NodeId>> = placed
            .first()
            .filter(|_| self.begins_family)
            .map(|first| self.most_common(|_| true).cloned().unwrap_or_else(|| first.iter().copied().collect()));

        for (at, voters) in placed.iter_mut().enumerate() {
            let cut = at.checked_sub(1).and_then(|before| cuts.get(before));
            let slot = cut.map_or(at as u32 * SLOTS / count as u32, |cut| cut.0.into());
            let Some(home) = only_home.as_ref().or_else(|| self.most_common(|slots| slots.contains(&slot))) else {
                continue;
            };

            let is_possible = home.len() == voters.len() && home.iter().all(|node| usable.contains(node));
            if is_possible && !voters.iter().all(|node| home.contains(node)) {
                *voters = home.iter().copied().collect();
                // The first voter leads until the shard joins its carrier.
                voters.rotate_left(at % home.len());
            }
        }
    }

    /// The most frequent voters among some shards. Among equals, the newest member decides, because it was placed
    /// with the family in view.
    fn most_common(&self, counts: impl Fn(&Slots) -> bool) -> Option<&BTreeSet<NodeId>> {
        let sets = || self.shards.iter().filter(|(slots, _)| counts(slots)).map(|(_, voters)| voters);
        let mut frequencies: BTreeMap<&BTreeSet<NodeId>, usize> = BTreeMap::new();
        sets().for_each(|voters| *frequencies.entry(voters).or_default() += 1);
        sets().max_by_key(|voters| frequencies[voters])
    }
}

/// The loads by which a new table is placed. They omit the replicas of families, as the balancer does.
pub fn loads_without_families(node: &Node, directory: &Directory) -> BTreeMap<NodeId, Load> {
    let mut loads = directory.loads();
    let tables = families::placed_together(node, directory).into_iter().flatten();
    for replica in tables.flat_map(|table| directory.shards_of(table)).flat_map(|shard| &shard.replicas) {
        loads.entry(replica.node).and_modify(|load| load.replicas = load.replicas.saturating_sub(1));
    }
    loads
}

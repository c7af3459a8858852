//! Finds the families of the cluster. `placement::families` decides where they lie.
//!
//! Tables are related in three ways: the catalog declares their family, they are in the family of a set, or they
//! are *partners*, which the nodes have often seen in one transaction. A table with an owner is a family by itself. A
//! view joins the family of its first source that has one.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::Directory;
use trivet_base::keyspace::SlotRange;
use trivet_base::types::{NodeId, Partitioning, ShardDescriptor, TableDescriptor, TableId};
use trivet_client::leftovers::{STAGING, is_staging};
use trivet_node::Node;
use trivet_node::transactions::{PartnersAsk, TablePair};

use crate::placement::families::{SLOTS, Slots};

/// A round of the balancer waits this long for the partners that a node knows.
const EXCHANGE_TIMEOUT: Duration = Duration::from_millis(500);

/// The family of a table or view as the catalog shows it, without partners. It includes `table` itself.
pub fn members_of(directory: &Directory, table: TableId) -> BTreeSet<TableId> {
    related(directory, &[]).into_iter().find(|family| family.contains(&table)).unwrap_or_else(|| [table].into())
}

/// The tables that are placed together. No table is in two of the sets.
pub fn placed_together(node: &Node, directory: &Directory) -> Vec<BTreeSet<TableId>> {
    if !has_families(node) {
        return Vec::new();
    }

    let partners = node.exchange_partners(PartnersAsk(Vec::new())).into_iter().map(|(pair, _)| pair);
    let partners: Vec<TablePair> =
        partners.filter(|&(one, other)| can_move(directory, one) && can_move(directory, other)).collect();

    // Only shards with the same members can share a carrier.
    let mut sets: BTreeMap<(usize, u32), BTreeSet<TableId>> = BTreeMap::new();
    for (at, family) in related(directory, &partners).into_iter().enumerate() {
        for table in
            family.into_iter().filter_map(|id| directory.descriptor(id)).filter(|table| table.read_replicas == 0)
        {
            sets.entry((at, table.desired_voters())).or_default().insert(table.id);
        }
    }

    let gains = |set: &BTreeSet<TableId>| set.len() > 1 || set.iter().any(|&table| partners.contains(&(table, table)));
    sets.into_values().filter(gains).collect()
}

/// Whether the cluster places any tables together.
pub fn has_families(node: &Node) -> bool {
    node.tuning().sizes.get().gather_after.is_some()
}

/// Collects the partners that these nodes know, and sends them the partners from earlier exchanges.
pub async fn exchange_partners(node: &Node, directory: &Directory, nodes: impl Iterator<Item = NodeId>) {
    let has_choice = directory.tables().any(|entry| can_move(directory, entry.descriptor.id));
    if !has_choice || !has_families(node) {
        return;
    }

    let question = PartnersAsk(node.exchange_partners(PartnersAsk(Vec::new())));
    let others = nodes.filter(|id| *id != node.id());
    let answers = join_all(others.map(|id| node.member().peers().ask_for(id, &question, EXCHANGE_TIMEOUT))).await;
    node.exchange_partners(PartnersAsk(answers.into_iter().flatten().flatten().collect()));
}

/// Whether a table has a choice of nodes, and could share a carrier there.
fn can_move(directory: &Directory, table: TableId) -> bool {
    let descriptor = directory.descriptor(table).filter(|descriptor| descriptor.read_replicas == 0);
    descriptor.is_some_and(|descriptor| directory.nodes().nth(descriptor.desired_voters() as usize).is_some())
}

/// All families with their views, the one with the oldest table first.
fn related(directory: &Directory, partners: &[TablePair]) -> Vec<BTreeSet<TableId>> {
    let tables = || directory.tables().map(|entry| &entry.descriptor);
    let mut declared: BTreeMap<TableId, BTreeSet<TableId>> = BTreeMap::new();
    let mut relations: Vec<BTreeSet<TableId>> = partners.iter().map(|&(one, other)| [one, other].into()).collect();
    for table in tables() {
        let Some(locality) = directory.locality(table.id) else { continue };
        if let Some(family) = locality.family {
            declared.entry(family).or_default().insert(table.id);
        } else if locality.owner.is_some() {
            relations.push([table.id].into());
        }
    }

    let sets: BTreeSet<&str> = tables().filter_map(|table| Some(table.set.as_ref()?.set.as_str())).collect();
    relations.extend(sets.into_iter().map(|set| family_of_set(directory, set)).filter(|family| !family.is_empty()));

    let mut families = connected(relations.into_iter().chain(declared.into_values()));
    for view in tables() {
        let family_of = |table: &TableId| families.iter().position(|family| family.contains(table));
        let of_source = view.view.iter().flat_map(|view| &view.sources).find_map(family_of);
        if let (None, Some(at)) = (family_of(&view.id), of_source) {
            families[at].insert(view.id);
        }
    }
    families
}

/// Unites the sets that share a table.
fn connected(relations: impl Iterator<Item = BTreeSet<TableId>>) -> Vec<BTreeSet<TableId>> {
    let mut families: Vec<BTreeSet<TableId>> = Vec::new();
    for relation in relations {
        let mut united: BTreeSet<TableId> =
            families.extract_if(.., |family| !family.is_disjoint(&relation)).flatten().collect();
        united.extend(relation);
        families.push(united);
    }

    families.sort();
    families
}

/// The tables in the family of a set, including those that a restore fills to replace them.
pub fn family_of_set(directory: &Directory, set: &str) -> BTreeSet<TableId> {
    let is_in_family = |table: &&TableDescriptor| table.set.as_ref().is_some_and(|it| it.family && it.set == set);
    directory.tables().map(|entry| &entry.descriptor).filter(is_in_family).map(|table| table.id).collect()
}

/// The name that a table has once its restore has ended.
pub fn final_name(table: &str) -> &str {
    table.rsplit_once(STAGING).filter(|_| is_staging(table)).map_or(table, |(name, _)| name)
}

/// The shards of the hash tables among these tables, with their slots.
pub fn hashed_shards<'a>(directory: &'a Directory, tables: &BTreeSet<TableId>) -> Vec<(&'a ShardDescriptor, Slots)> {
    let entries = tables.iter().filter_map(|&table| directory.table(table));
    let hashed = entries.filter(|entry| entry.descriptor.partitioning == Partitioning::Hash);
    hashed.flat_map(|entry| entry.shards.iter()).map(|shard| (&**shard, slots_of(shard))).collect()
}

/// The slots of a shard of a hash table.
pub fn slots_of(shard: &ShardDescriptor) -> Slots {
    // The last shard ends where the next table begins.
    let end = Some(SlotRange::slot_of(&shard.end).0).filter(|&end| end > 0);
    SlotRange::slot_of(&shard.start).0.into()..end.map_or(SLOTS, u32::from)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relatives_of_relatives_form_one_family() {
        let sets = |sets: &[&[u32]]| -> Vec<BTreeSet<TableId>> {
            sets.iter().map(|ids| ids.iter().copied().map(TableId).collect()).collect()
        };
        let relations = sets(&[&[7, 8, 9], &[1, 2], &[3, 4], &[5], &[2, 3], &[6, 7]]);
        assert_eq!(connected(relations.into_iter()), sets(&[&[1, 2, 3, 4], &[5], &[6, 7, 8, 9]]));
    }
}

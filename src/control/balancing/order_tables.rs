//! The table group of the order service: the tables that its transactions change, and their views.
//!
//! The group exists while the table of business keys does, because other programs also call a table `orders`.
//! `placement::table_group` decides whether it stays together.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::change::NewTable;
use trivet_base::catalog::{Directory, Load};
use trivet_base::types::{Level, NodeId, TableDescriptor, TableId, ViewDescriptor};
use trivet_client::leftovers::{STAGING, is_staging};
use trivet_client::orders::schema::{ORDER_KEYS, ORDERS, PRODUCT_STOCK, TIMEOUTS, USER_BALANCES};
use trivet_client::queue::queue_of_table;
use trivet_node::Node;

use crate::placement::table_group::{CommonSet, TableGroup};

/// The tables and views of the group. Those with other numbers of replicas could not share its carrier.
pub fn group(node: &Node, directory: &Directory) -> TableGroup {
    let Some(keys) = table_of_keys(directory) else { return TableGroup::default() };
    let members = members(node, directory, keys.desired_voters());

    // The staging tables of a restore do not count, or their load would spread the tables that are in use.
    let in_use = || members.iter().filter_map(|id| directory.descriptor(*id)).filter(|table| !is_staging(&table.name));
    let core = in_use().filter(|table| table.view.is_none()).map(|table| table.id).collect();
    let bound = in_use().map(|table| table.id).collect();
    TableGroup { core, bound, members }
}

/// The table of business keys, or else one that a restore fills.
fn table_of_keys(directory: &Directory) -> Option<&TableDescriptor> {
    let restored = || directory.tables().find(|entry| final_name(&entry.descriptor.name) == ORDER_KEYS);
    let entry = directory.table_by_name(ORDER_KEYS).or_else(restored)?;
    Some(&entry.descriptor)
}

/// The name that a table has once its restore has ended.
fn final_name(table: &str) -> &str {
    table.rsplit_once(STAGING).filter(|_| is_staging(table)).map_or(table, |(name, _)| name)
}

/// The nodes for all shards of a new table, if it joins the group and the group is together.
pub fn home_of(node: &Node, directory: &Directory, table: &NewTable) -> Option<BTreeSet<NodeId>> {
    if table.read_replicas > 0 || !belongs(directory, &table.name, table.view.as_ref()) {
        return None;
    }

    let begins_group = final_name(&table.name) == ORDER_KEYS && table_of_keys(directory).is_none();
    let tables = match begins_group {
        true => members(node, directory, table.desired_replication),
        false if table.view.is_some() || is_staging(&table.name) => group(node, directory).members,
        false => group(node, directory).core,
    };

    let common = common_set(directory, &tables)?;
    let fits = common.nodes.len() == table.replication as usize;
    (fits && (common.is_home || begins_group)).then_some(common.nodes)
}

/// The loads by which a new table is placed. They omit the replicas of a group that is together, as the balancer does.
pub fn loads_beside_group(node: &Node, directory: &Directory) -> BTreeMap<NodeId, Load> {
    let mut loads = directory.loads();
    let tables = group(node, directory).members;
    if common_set(directory, &tables).is_some_and(|common| common.is_home) {
        let shards = tables.iter().flat_map(|&table| directory.shards_of(table));
        for replica in shards.flat_map(|shard| &shard.replicas) {
            loads.entry(replica.node).and_modify(|load| load.replicas = load.replicas.saturating_sub(1));
        }
    }
    loads
}

fn common_set(directory: &Directory, tables: &BTreeSet<TableId>) -> Option<CommonSet> {
    let shards = tables.iter().flat_map(|&table| directory.shards_of(table));
    CommonSet::among(shards.map(|shard| shard.voter_nodes().collect()))
}

/// Whether the cluster keeps any tables together.
pub fn has_groups(node: &Node, directory: &Directory) -> bool {
    let has_carriers = node.tuning().sizes.get().gather_after.is_some();
    has_carriers && directory.level().level >= Level::TABLE_GROUPS
}

fn members(node: &Node, directory: &Directory, voters: u32) -> BTreeSet<TableId> {
    if !has_groups(node, directory) {
        return BTreeSet::new();
    }

    let is_member = |table: &TableDescriptor| {
        let can_share = table.desired_voters() == voters && table.read_replicas == 0;
        can_share && belongs(directory, &table.name, table.view.as_ref())
    };
    directory.tables().filter(|entry| is_member(&entry.descriptor)).map(|entry| entry.descriptor.id).collect()
}

fn belongs(directory: &Directory, name: &str, view: Option<&ViewDescriptor>) -> bool {
    let Some(view) = view else { return has_order_transactions(name) };
    let mut sources = view.sources.iter().filter_map(|&source| directory.descriptor(source));
    sources.any(|source| has_order_transactions(&source.name))
}

fn has_order_transactions(table: &str) -> bool {
    let table = final_name(table);
    [ORDERS, ORDER_KEYS, PRODUCT_STOCK, USER_BALANCES].contains(&table) || queue_of_table(table) == Some(TIMEOUTS)
}

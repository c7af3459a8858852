//! Finds the table groups of the cluster, and keeps the decisions about them between the balancer's rounds.
//!
//! One group has the tables of the order service (`order_tables`). The others consist of *partners*: tables that the
//! nodes have often seen in one transaction. The share of these transactions in their load is unknown, so partners
//! spread as soon as their carrier is hot.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::Directory;
use trivet_base::types::{NodeId, TableId};
use trivet_node::Node;
use trivet_node::transactions::{PartnersAsk, TablePair};

use crate::balancing::order_tables;
use crate::placement::balance::Inventory;
use crate::placement::sizing::Sizes;
use crate::placement::table_group::{GroupPlanner, TableGroup};

/// A round of the balancer waits this long for the partners that a node knows.
const EXCHANGE_TIMEOUT: Duration = Duration::from_millis(500);

/// Collects the partners that these nodes know, and sends them the partners from earlier exchanges.
pub async fn exchange_partners(node: &Node, directory: &Directory, nodes: impl Iterator<Item = NodeId>) {
    let has_choice = directory.tables().any(|entry| can_move(directory, entry.descriptor.id));
    if !has_choice || !order_tables::has_groups(node, directory) {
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

/// The groups of the cluster. No table is in two of them.
pub fn find(node: &Node, directory: &Directory) -> Vec<TableGroup> {
    if !order_tables::has_groups(node, directory) {
        return Vec::new();
    }

    let voters = |table: TableId| directory.descriptor(table).map(|descriptor| descriptor.desired_voters());
    let can_share = |&(one, other): &TablePair| {
        can_move(directory, one) && can_move(directory, other) && voters(one) == voters(other)
    };
    let partners = node.exchange_partners(PartnersAsk(Vec::new())).into_iter().map(|(pair, _)| pair);
    let mut groups = with_partners(order_tables::group(node, directory), partners.filter(can_share));

    // A view joins the group of its first source with which it can share a carrier.
    for entry in directory.tables() {
        let view = entry.descriptor.id;
        let sources = entry.descriptor.view.iter().flat_map(|view| &view.sources);
        let group_of = |table: &TableId| groups.iter().position(|group| group.members.contains(table));
        let of_source = sources.filter(|source| can_share(&(**source, view))).find_map(group_of);
        if let (None, Some(at)) = (group_of(&view), of_source) {
            groups[at].members.insert(view);
        }
    }
    groups
}

/// Makes groups of all tables that partnerships connect with one another, or with the group of the orders.
fn with_partners(orders: TableGroup, partners: impl Iterator<Item = TablePair>) -> Vec<TableGroup> {
    let mut groups = Vec::from_iter(Some(orders).filter(|orders| !orders.members.is_empty()));
    for (one, other) in partners {
        let mut joined = TableGroup { members: [one, other].into(), ..TableGroup::default() };
        for group in groups.extract_if(.., |group| group.members.contains(&one) || group.members.contains(&other)) {
            joined.core.extend(group.core);
            joined.bound.extend(group.bound);
            joined.members.extend(group.members);
        }
        groups.push(joined);
    }

    groups.sort_by_key(identity);
    groups
}

/// What identifies a group while its members change: `None` for that of the orders, otherwise its oldest table.
fn identity(group: &TableGroup) -> Option<TableId> {
    group.members.first().copied().filter(|_| group.bound.is_empty())
}

/// The decisions about all groups. Times are counted from any fixed moment.
#[derive(Default)]
pub struct GroupDecisions(BTreeMap<Option<TableId>, GroupPlanner>);

/// The tables that belong on the same nodes now.
#[derive(Default)]
pub struct GatheredTables {
    /// Each entry belongs on one set of nodes.
    pub groups: Vec<BTreeSet<TableId>>,
    /// The tables that also stay on their carrier while it is hot.
    pub bound: BTreeSet<TableId>,
    /// Whether further tables only wait for the observations after which they gather.
    pub will_gather: bool,
}

impl GroupDecisions {
    /// Takes one measurement into account. Returns whether further ones may soon change a decision.
    pub fn observe(&mut self, groups: &[TableGroup], inventory: &Inventory, sizes: &Sizes, now: Duration) -> bool {
        self.0.retain(|known, _| groups.iter().any(|group| identity(group) == *known));

        let mut may_change = false;
        for group in groups {
            may_change |= self.0.entry(identity(group)).or_default().observe(group, inventory, sizes, now);
        }
        may_change
    }

    /// The tables that belong together by the observations so far.
    pub fn together(
        &self,
        groups: &[TableGroup],
        inventory: &Inventory,
        sizes: &Sizes,
        now: Duration,
    ) -> GatheredTables {
        let unobserved = GroupPlanner::default();
        let mut together = GatheredTables::default();
        for group in groups {
            let planner = self.0.get(&identity(group)).unwrap_or(&unobserved);
            let members = planner.together(group, inventory);
            together.bound.extend(members.intersection(&group.bound));
            together.groups.push(members);
            together.will_gather |= planner.is_about_to_gather(group, inventory, sizes, now);
        }
        together
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partners_of_partners_form_one_group_and_only_the_tables_of_orders_are_bound() {
        let ids = |ids: &[u32]| ids.iter().copied().map(TableId).collect();
        let group =
            |bound: &[u32], members: &[u32]| TableGroup { core: ids(bound), bound: ids(bound), members: ids(members) };
        let partners = [(1, 2), (3, 4), (5, 5), (2, 3), (6, 7)].map(|(one, other)| (TableId(one), TableId(other)));

        let groups = with_partners(group(&[7, 8], &[7, 8, 9]), partners.into_iter());
        assert_eq!(groups, [group(&[7, 8], &[6, 7, 8, 9]), group(&[], &[1, 2, 3, 4]), group(&[], &[5])]);
    }
}

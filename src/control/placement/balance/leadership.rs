//! Spreads leaders evenly by capacity: first within each table, then over all tables.
//!
//! Leaderships are passed on along chains, as for new tables (`placement::leaders`): one node gives a leadership to a
//! second node, which gives another leadership to a third. So a node that leads too many shards can be relieved even if
//! all other nodes with voters of these shards lead too many as well.
//!
//! First, the leaders of each table are made even: each node leads its share, rounded up or down, as far as its voters
//! allow. Then all leaders together are made as even as possible, by chains that keep every table even. Each such chain
//! lowers the sum of the squares of the leader counts, weighted by capacity, so no chain is undone.
//!
//! A chain is planned as a whole or not at all, so it never has more transfers than one plan allows. Every node in a
//! chain must be able to bear the load of the shard that it gets.

use std::collections::VecDeque;

use super::Why;
use super::model::BalanceModel;
use super::shares::{Band, Participant, change, fill};

/// Transfers leaderships until they are spread evenly.
pub fn spread_leaders(model: &mut BalanceModel<'_>) {
    let bands: Vec<Vec<Band>> = (0..model.tables.len()).map(|table| bands(model, table)).collect();
    for (table, bands) in bands.iter().enumerate() {
        let uneven = |model: &BalanceModel<'_>| {
            let led = &model.tables[table].led;
            (0..led.len()).any(|node| model.nodes[node].can_lead() && bands[node].distance(led[node]) > 0)
        };
        while uneven(model) {
            let graph = TransferGraph::new(model, |shard, _, _| model.shards[shard].table == table);
            let led = &model.tables[table].led;
            let side = |node: usize| (bands[node], led[node]);
            let chain = graph.chain(model, |from, to| change(side(from), side(to)) < 0);
            if !pass_on(model, chain) {
                break;
            }
        }
    }

    // Then balance the totals, with only those transfers that keep each table within its bands.
    loop {
        let graph = TransferGraph::new(model, |shard, from, to| {
            let table = model.shards[shard].table;
            let led = &model.tables[table].led;
            led[from] > bands[table][from].low && led[to] < bands[table][to].high
        });
        let chain = graph.chain(model, |from, to| {
            let from = &model.nodes[from];
            let to = &model.nodes[to];
            (2 * from.led).saturating_sub(1) * to.capacity > (2 * to.led + 1) * from.capacity
        });
        if !pass_on(model, chain) {
            break;
        }
    }
}

/// How many shards of a table each node should lead.
pub fn bands(model: &BalanceModel<'_>, table: usize) -> Vec<Band> {
    let leading: Vec<usize> = (0..model.nodes.len()).filter(|&node| model.nodes[node].can_lead()).collect();
    let spread = &model.tables[table];
    let parts: Vec<Participant> = leading
        .iter()
        .map(|&node| Participant {
            capacity: model.nodes[node].capacity as f64,
            least: 0.0,
            most: spread.voters[node].max(spread.led[node]) as f64,
        })
        .collect();

    let total: u64 = leading.iter().map(|&node| spread.led[node]).sum();
    let mut bands = vec![Band::default(); model.nodes.len()];
    for (&node, share) in leading.iter().zip(fill(&parts, total as f64)) {
        bands[node] = Band::around(share, 0.0);
    }
    bands
}

/// For each pair of nodes, a shard that the first one leads and the second one could lead.
struct TransferGraph {
    nodes: usize,
    shards: Vec<Option<usize>>,
}

impl TransferGraph {
    /// The transfers that are possible now.
    fn new(model: &BalanceModel<'_>, allowed: impl Fn(usize, usize, usize) -> bool) -> TransferGraph {
        let nodes = model.nodes.len();
        let mut shards = vec![None; nodes * nodes];
        for (at, shard) in model.shards.iter().enumerate() {
            // A shard of a family waits to join its carrier, and each new leader would restart that wait.
            let stays_alone = !shard.is_guest && !model.tables[shard.table].is_bound;
            let Some(from) = shard.leader.filter(|_| model.is_steady(at) && stays_alone) else { continue };
            for to in shard.replicas.iter().filter(|replica| replica.voter).map(|replica| replica.node) {
                let edge = &mut shards[from * nodes + to];
                let open = edge.is_none() && to != from && model.nodes[from].can_lead() && model.nodes[to].can_lead();
                if open && model.bears_leader(to, shard.load) && allowed(at, from, to) {
                    *edge = Some(at);
                }
            }
        }
        TransferGraph { nodes, shards }
    }

    /// A shortest chain of transfers from one node to another for which `gains(first, last)` is true. The search begins
    /// at the node that leads most for its capacity. Each element names a shard and its new leader's node.
    fn chain(&self, model: &BalanceModel<'_>, gains: impl Fn(usize, usize) -> bool) -> Option<Vec<(usize, usize)>> {
        let mut starts: Vec<usize> = (0..self.nodes).filter(|&node| model.nodes[node].can_lead()).collect();
        // The node that leads most for its capacity comes first.
        starts.sort_by(|&one, &two| {
            let load = |node: usize, other: usize| model.nodes[node].led * model.nodes[other].capacity;
            load(two, one).cmp(&load(one, two)).then(one.cmp(&two))
        });

        let longest = model.bounds.transfers_max.max(1);
        starts.into_iter().find_map(|start| self.chain_from(start, longest, &gains))
    }

    fn chain_from(
        &self,
        start: usize,
        longest: usize,
        gains: &impl Fn(usize, usize) -> bool,
    ) -> Option<Vec<(usize, usize)>> {
        if !(0..self.nodes).any(|to| to != start && gains(start, to)) {
            return None;
        }

        // Breadth-first search. `reached` has, for each node, the previous node and the shard that it passes on.
        let mut reached: Vec<Option<(usize, usize)>> = vec![None; self.nodes];
        let mut queue = VecDeque::from([(start, 0)]);
        while let Some((from, length)) = queue.pop_front() {
            if from != start && gains(start, from) {
                let mut chain = Vec::new();
                let mut to = from;
                while to != start {
                    let (before, shard) = reached[to].expect("every node in the queue but the first was reached");
                    chain.push((shard, to));
                    to = before;
                }
                chain.reverse();
                return Some(chain);
            }

            for to in (0..self.nodes).filter(|&to| to != start && length < longest) {
                if let Some(shard) = self.shards[from * self.nodes + to]
                    && reached[to].is_none()
                {
                    reached[to] = Some((from, shard));
                    queue.push_back((to, length + 1));
                }
            }
        }
        None
    }
}

/// Plans a chain. Returns false if there is none, or if it would exceed the limit on transfers.
fn pass_on(model: &mut BalanceModel<'_>, chain: Option<Vec<(usize, usize)>>) -> bool {
    let Some(chain) = chain else { return false };
    if chain.len() > model.transfers_left() {
        model.held_back = true;
        return false;
    }

    for (shard, to) in chain {
        model.transfer(shard, to, Why::LeadersUneven);
    }
    true
}

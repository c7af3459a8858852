//! Limits how many of the new replicas each node may take, by its fair share.
//!
//! A *unit* can hold at most one replica of a shard. Each zone is a unit. If there are fewer zones than replicas, each
//! node is a unit instead.
//!
//! The fair shares come from a simulation that distributes the new replicas one by one. Each replica goes to the unit
//! that holds the fewest replicas for its capacity, and within the unit to the node that does. No unit gets more
//! replicas than there are shards. A node's fair share is the number of replicas that it holds already, plus the number
//! that it gets in this simulation. The node's bound is `1 + epsilon` times its fair share.
//!
//! Then the shards are placed one after another. A node is refused if it has reached its bound. It is also refused if
//! the later shards will need all the room that is left in its unit. Otherwise the last shards could not stay within
//! the bounds.
//!
//! The *slack* is the room that the later shards do not need. It is computed as follows. Assume that `r` shards come
//! later, and that the nodes of a unit may still take `m` replicas. Then the unit has room for `min(m, r)` replicas of
//! the later shards. The later shards need `r` times the replication in all units together. The rest of the room is the
//! slack. A replica of the current shard uses slack only if its unit has `m <= r`.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::Candidate;

/// How many replicas each node and each unit may still take.
pub struct ShareBounds {
    nodes: Vec<NodeBudget>,
    /// The unit of each node.
    unit_of: Vec<usize>,
    /// For each unit, how many replicas its nodes may still take together.
    units: Vec<usize>,
    replication: usize,
    /// Number of shards that are placed after the current one.
    to_come: usize,
    /// How many replicas of the current shard may still go to units where they use slack (see the module's
    /// description).
    slack: usize,
}

struct NodeBudget {
    capacity: u64,
    held: u64,
    left: usize,
}

impl ShareBounds {
    /// Bounds for placing `shards` shards with `replication` replicas each.
    pub fn new(nodes: &[Candidate], shards: usize, replication: usize, epsilon: f64) -> ShareBounds {
        let unit_of = units(nodes, replication);
        let count = unit_of.iter().max().map_or(0, |&last| last + 1);
        let mut by_unit = vec![Pile { capacity: 0, load: 0, dealt: 0 }; count];
        for (node, &unit) in nodes.iter().zip(&unit_of) {
            by_unit[unit].capacity += u64::from(node.capacity);
            by_unit[unit].load += u64::from(node.load);
        }
        deal(&mut by_unit, shards * replication, shards);

        // Divide each unit's part among its nodes, and add the tolerance.
        let mut left = vec![0; nodes.len()];
        for (unit, pile) in by_unit.iter().enumerate() {
            let members: Vec<usize> = (0..nodes.len()).filter(|&at| unit_of[at] == unit).collect();
            let mut piles: Vec<Pile> = members
                .iter()
                .map(|&at| Pile { capacity: nodes[at].capacity.into(), load: nodes[at].load.into(), dealt: 0 })
                .collect();
            deal(&mut piles, pile.dealt, shards);
            for (&at, pile) in members.iter().zip(&piles) {
                let fair = pile.load + pile.dealt as u64;
                let above = (fair as f64 * (1.0 + epsilon)).floor() as u64;
                left[at] = pile.dealt.max(above.saturating_sub(pile.load) as usize);
            }
        }

        let mut units = vec![0; count];
        for (at, &unit) in unit_of.iter().enumerate() {
            units[unit] += left[at];
        }

        let budget = |(node, left): (&Candidate, usize)| NodeBudget {
            capacity: node.capacity.into(),
            held: node.load.into(),
            left,
        };
        let nodes = nodes.iter().zip(left).map(budget).collect();
        ShareBounds { nodes, unit_of, units, replication, to_come: shards, slack: 0 }
    }

    /// Begins to place the next shard.
    pub fn begin_shard(&mut self) {
        self.to_come -= 1;
        let worth: usize = self.units.iter().map(|&left| left.min(self.to_come)).sum();
        self.slack = worth.saturating_sub(self.replication * self.to_come);
    }

    /// Whether a replica of the current shard may go to this node.
    pub fn allows(&self, node: usize) -> bool {
        let unit = self.units[self.unit_of[node]];
        self.nodes[node].left > 0 && (unit > self.to_come || self.slack > 0)
    }

    /// Places a replica of the current shard on this node, even if [`allows`](Bounds::allows) refuses it.
    pub fn take(&mut self, node: usize) {
        let unit = &mut self.units[self.unit_of[node]];
        if *unit <= self.to_come {
            self.slack = self.slack.saturating_sub(1);
        }

        let budget = &mut self.nodes[node];
        budget.held += 1;
        if budget.left > 0 {
            budget.left -= 1;
            *unit -= 1;
        }
    }

    /// Compares two nodes by their number of replicas per unit of capacity.
    pub fn compare_fullness(&self, one: usize, two: usize) -> Ordering {
        let one = &self.nodes[one];
        let two = &self.nodes[two];
        (one.held * two.capacity).cmp(&(two.held * one.capacity))
    }
}

/// The unit of each node, numbered from 0.
fn units(nodes: &[Candidate], replication: usize) -> Vec<usize> {
    let mut zones: BTreeMap<&str, usize> = BTreeMap::new();
    for node in nodes {
        let next = zones.len();
        zones.entry(&node.zone).or_insert(next);
    }
    if zones.len() < replication {
        return (0..nodes.len()).collect();
    }
    nodes.iter().map(|node| zones[node.zone.as_str()]).collect()
}

#[derive(Clone, Debug)]
struct Pile {
    capacity: u64,
    load: u64,
    dealt: usize,
}

/// Distributes `count` replicas one by one over piles, which are units or nodes. Each replica goes to the pile that
/// holds the fewest replicas for its capacity, among those that have received fewer than `each_max`.
fn deal(piles: &mut [Pile], count: usize, each_max: usize) {
    for _ in 0..count {
        let full_after = |pile: &Pile| pile.load + pile.dealt as u64 + 1;
        let emptiest = piles
            .iter_mut()
            .filter(|pile| pile.dealt < each_max)
            .min_by(|one, two| (full_after(one) * two.capacity).cmp(&(full_after(two) * one.capacity)));
        // There are at least as many units as replicas of a shard, so every replica finds a pile.
        let Some(pile) = emptiest else { return };
        pile.dealt += 1;
    }
}

//! Spreads measured load: a node that serves much more than its fair share transfers leaderships and, if that is not
//! enough, replicas.
//!
//! The leader of a shard serves its requests. A follower applies its writes, which counts as a quarter of the leader's
//! load. Each node has two limits. The upper one is `1 + load_tolerance` times its fair share, and the lower one is
//! about half as far above the fair share. A node above its upper limit is relieved until it is below its lower limit.
//! No step of this module, `even` or `leadership` gives a node so much load that it exceeds its lower limit. So the
//! total load above the lower limits only decreases. And because there are two limits, load that varies around one of
//! them does not cause moves back and forth.
//!
//! A shard with more load than its node's excess over the fair share is never moved, because that would only move the
//! problem. Instead, other shards leave the node.

use super::Why;
use super::model::{BalanceModel, ModelShard};

/// Load that a request causes on the shard's leader, in quarters of a request.
pub const LEADING: u64 = 4;
/// Load that a request causes on each follower, in quarters of a request.
pub const FOLLOWING: u64 = 1;

/// A shard is worth moving only if its load is at least one twentieth of its node's excess over the fair share.
const WORTH: u64 = 20;

/// The fair share of a node's load, and the limits above it.
pub struct LoadLimits {
    fair: u64,
    lower: u64,
    upper: u64,
}

impl BalanceModel<'_> {
    /// The fair share and the limits of a node.
    pub fn load_limits(&self, node: usize) -> LoadLimits {
        let capacity = if self.nodes[node].can_take() { self.nodes[node].capacity } else { 0 };
        let fair = if self.serving_capacity == 0 {
            0.0
        } else {
            self.total_load as f64 * capacity as f64 / self.serving_capacity as f64
        };

        // Some node has to lead the heaviest shard. In a large cluster that is more than any fair share, and without
        // this floor no node could take a shard from a leader that has no processor time left.
        let heaviest = if self.nodes[node].reports_work { self.heaviest } else { 0 };
        let least = self.bounds.load_min.max(heaviest).saturating_mul(LEADING);
        let limit = |part: f64| ((fair * (1.0 + self.bounds.load_tolerance * part)) as u64).max(least);

        // With few shards for each node, one leadership is more than the usual distance to the lower limit. A node
        // that leads too few could then never take one.
        let one_more = fair as u64 + (LEADING - FOLLOWING) * heaviest;
        let lower = if heaviest > 0 { one_more.min(limit(0.75)).max(limit(0.5)) } else { limit(0.5) };
        LoadLimits { fair: fair as u64, lower, upper: limit(1.0) }
    }

    /// The part of a node's load above its lower limit.
    pub fn load_above_lower(&self, node: usize) -> u64 {
        self.nodes[node].load.saturating_sub(self.load_limits(node).lower)
    }

    /// Whether a node can take this much more load and stay within its lower limit.
    fn bears(&self, node: usize, more: u64) -> bool {
        more == 0 || self.nodes[node].load + more <= self.load_limits(node).lower
    }

    /// Whether a node that follows a shard can bear the load of leading it.
    pub fn bears_leader(&self, node: usize, load: u64) -> bool {
        self.bears(node, (LEADING - FOLLOWING) * load)
    }

    /// Whether a node can bear the load of a new replica of a shard.
    pub fn bears_replica(&self, node: usize, load: u64, leads: bool) -> bool {
        self.bears(node, if leads { LEADING } else { FOLLOWING } * load)
    }
}

/// Relieves the nodes above their upper limit, the most loaded first.
pub fn spread_load(model: &mut BalanceModel<'_>) {
    let above =
        |model: &BalanceModel<'_>, node: usize| model.nodes[node].load.saturating_sub(model.load_limits(node).upper);
    let mut hot: Vec<usize> =
        (0..model.nodes.len()).filter(|&node| model.nodes[node].can_lead() && above(model, node) > 0).collect();
    hot.sort_by_key(|&node| (std::cmp::Reverse(above(model, node)), node));

    for node in hot {
        let mut handed_over = false;
        while model.load_above_lower(node) > 0 && hand_over(model, node) {
            handed_over = true;
        }
        // Replicas move only if no other change is planned or in progress, because that change may already relieve this
        // node.
        if !handed_over && !model.is_moving() && above(model, node) > 0 && !move_away(model, node) {
            report(model, node);
        }
    }
}

/// The part of a node's load above its fair share.
fn excess(model: &BalanceModel<'_>, node: usize) -> u64 {
    model.nodes[node].load.saturating_sub(model.load_limits(node).fair)
}

/// The shards led by a node that are worth moving away, the most loaded first. `part` is the load that the node would
/// lose for each request, in quarters of a request.
fn worth_moving(model: &BalanceModel<'_>, node: usize, part: u64) -> Vec<usize> {
    let excess = excess(model, node);
    let worth = |shard: &ModelShard| {
        let load = shard.load * part;
        let stays_alone = !shard.is_guest && !model.tables[shard.table].is_bound;
        shard.leader == Some(node) && stays_alone && load > 0 && load <= excess && load * WORTH >= excess
    };

    let mut worth_moving: Vec<usize> = (model.on[node].iter().copied())
        .filter(|&shard| worth(&model.shards[shard]) && model.is_steady(shard))
        .collect();
    worth_moving.sort_by_key(|&shard| (std::cmp::Reverse(model.shards[shard].load), shard));
    worth_moving
}

/// Transfers one leadership to a node that can bear the load. Returns false if there is no such node, or if no more
/// transfers are allowed.
fn hand_over(model: &mut BalanceModel<'_>, node: usize) -> bool {
    for shard in worth_moving(model, node, LEADING - FOLLOWING) {
        let load = model.shards[shard].load;
        let successor = (model.shards[shard].replicas.iter())
            .filter(|replica| replica.voter && replica.node != node && model.nodes[replica.node].can_lead())
            .map(|replica| replica.node)
            .filter(|&successor| model.bears_leader(successor, load))
            .min_by_key(|&successor| {
                (model.nodes[successor].load * 1_000 / model.nodes[successor].capacity, successor)
            });
        let Some(successor) = successor else { continue };

        if model.transfers_left() == 0 {
            model.held_back = true;
            return false;
        }
        model.transfer(shard, successor, Why::LoadUneven);
        return true;
    }
    false
}

/// Moves one replica, with its leadership, to a node that can bear the load. Returns false if there is no such node.
fn move_away(model: &mut BalanceModel<'_>, node: usize) -> bool {
    for shard in worth_moving(model, node, LEADING) {
        let ModelShard { table, load, .. } = model.shards[shard];
        let Some(replica) = model.shards[shard].replicas.iter().position(|replica| replica.node == node) else {
            continue;
        };

        let crowd = |at: usize| model.crowd(shard, replica, model.nodes[at].zone);
        let to = (0..model.nodes.len())
            .filter(|&to| model.nodes[to].is_evened() && model.nodes[to].can_lead() && !model.holds(shard, to))
            .filter(|&to| crowd(to) <= crowd(node) && model.bears_replica(to, load, true))
            .filter(|&to| model.has_space_for(shard, to))
            .min_by_key(|&to| {
                // Nodes that would then hold too many replicas of the table come last.
                let above = model.tables[table].held[to] >= model.tables[table].bands[to].high;
                (above, model.nodes[to].load * 1_000 / model.nodes[to].capacity, to)
            });
        let Some(to) = to else { continue };

        if model.is_full() || !model.allows_move(node, to) {
            model.held_back = true;
            return true;
        }
        model.relocate(shard, replica, to, Why::LoadUneven);
        return true;
    }
    false
}

/// Reports a shard that overloads its node by itself. If the node reports its processor use, nothing is reported here,
/// because `processors` can tell better whether the load is a problem.
fn report(model: &mut BalanceModel<'_>, node: usize) {
    if model.nodes[node].reports_work {
        return;
    }

    let hottest = (model.on[node].iter().copied())
        .filter(|&shard| model.shards[shard].leader == Some(node) && !model.shards[shard].taken)
        .filter(|&shard| !model.shards[shard].is_guest)
        .max_by_key(|&shard| (model.shards[shard].load, std::cmp::Reverse(shard)));
    let Some(shard) = hottest.map(|at| &model.shards[at]) else { return };
    if shard.load * LEADING <= excess(model, node) {
        return;
    }

    let load = model.nodes[node].load;
    let fair = model.load_limits(node).fair.max(1);
    model.stuck.push(format!(
        "node {} serves {}.{} times its fair share of requests, and shard {} alone makes {} percent of them, so moving \
         it would only move the load: split it, or look for one hot key",
        model.nodes[node].id.0,
        load / fair,
        load % fair * 10 / fair,
        shard.id.0,
        shard.load * LEADING * 100 / load.max(1),
    ));
}

//! Moves replicas and leaderships that cannot stay where they are: those on lost nodes, those on draining nodes, and
//! voters that share a zone although another zone has fewer voters of the shard.
//!
//! A replacement goes to the zone with the fewest replicas of the shard. Within the zone, it goes to the node that is
//! least full compared with its fair share. Shards that are closest to losing their quorum are repaired first.

use std::collections::BTreeMap;

use trivet_base::types::{NodeId, ShardId};

use super::Why;
use super::inventory::NodeState;
use super::model::{BalanceModel, ModelReplica};

/// Plans the changes for lost and draining nodes. Returns whether some of their replicas have to wait. If so, the other
/// nodes are not balanced yet, because it is unknown how many of these replicas they will get.
pub fn leave_nodes(model: &mut BalanceModel<'_>) -> bool {
    hand_leaders_away(model);
    let lost = replace(model, NodeState::Lost, Why::NodeLost);
    let draining = replace(model, NodeState::Draining, Why::NodeDrains);
    lost || draining
}

/// Transfers the leaderships of draining nodes before their replicas move, so that no move has to wait for an election.
fn hand_leaders_away(model: &mut BalanceModel<'_>) {
    for shard in 0..model.shards.len() {
        let Some(leader) = model.shards[shard].leader else { continue };
        let node = &model.nodes[leader];
        if node.state != NodeState::Draining || !node.reachable || model.shards[shard].taken {
            continue;
        }

        let table = &model.tables[model.shards[shard].table];
        let weight = |count: u64, node: usize| (count + 1) as f64 / model.nodes[node].capacity as f64;
        let successor = (model.shards[shard].replicas.iter())
            .filter(|replica| replica.voter && model.nodes[replica.node].can_lead())
            .map(|replica| replica.node)
            .min_by(|&one, &two| {
                let in_table = weight(table.led[one], one).total_cmp(&weight(table.led[two], two));
                let in_all = || weight(model.nodes[one].led, one).total_cmp(&weight(model.nodes[two].led, two));
                in_table.then_with(in_all).then(one.cmp(&two))
            });

        // Without a successor, the leadership moves together with the replica.
        let Some(successor) = successor else { continue };
        if model.transfers_left() == 0 {
            model.held_back = true;
            return;
        }
        model.transfer(shard, successor, Why::NodeDrains);
    }
}

/// Shards with the same problem: the first of them, and their number.
struct StuckShards {
    first: ShardId,
    count: usize,
}

impl StuckShards {
    fn note<K: Ord>(stuck: &mut BTreeMap<K, StuckShards>, key: K, shard: ShardId) {
        stuck.entry(key).or_insert(StuckShards { first: shard, count: 0 }).count += 1;
    }

    /// "shard 5 has", or "shard 5 and 3 other shards have".
    fn have(&self) -> String {
        match self.count {
            1 => format!("shard {} has", self.first.0),
            2 => format!("shard {} and another shard have", self.first.0),
            more => format!("shard {} and {} other shards have", self.first.0, more - 1),
        }
    }
}

/// Replaces the replicas on nodes in this state. Returns whether some of them have to wait.
fn replace(model: &mut BalanceModel<'_>, node_state: NodeState, why: Why) -> bool {
    let mut waits = false;
    let mut displaced = Vec::new();
    let mut no_quorum: BTreeMap<Vec<NodeId>, StuckShards> = BTreeMap::new();
    for (at, shard) in model.shards.iter().enumerate() {
        let Some(replica) = shard.replicas.iter().position(|replica| model.nodes[replica.node].state == node_state)
        else {
            continue;
        };
        if shard.taken {
            waits = true;
            continue;
        }

        let voters = || shard.replicas.iter().filter(|replica| replica.voter).map(|replica| &model.nodes[replica.node]);
        let majority = voters().count() / 2 + 1;
        let mut lost: Vec<NodeId> = voters().filter(|node| node.state == NodeState::Lost).map(|node| node.id).collect();
        lost.sort_unstable();
        if voters().count() - lost.len() < majority {
            if node_state == NodeState::Lost {
                StuckShards::note(&mut no_quorum, lost, shard.id);
            }
            continue;
        }

        match voters().filter(|node| node.reachable).count().checked_sub(majority) {
            Some(margin) => displaced.push((margin, at, replica)),
            // The shard lacks a majority only because some nodes are silent. They will return, or count as lost later.
            None => waits = true,
        }
    }

    // The shards that are closest to losing their quorum come first.
    displaced.sort_unstable();
    let mut nowhere: BTreeMap<NodeId, StuckShards> = BTreeMap::new();
    for (_, shard, replica) in displaced {
        let from = model.shards[shard].replicas[replica].node;
        match replacement_target(model, shard, replica) {
            ReplacementTarget::Node(to) if !model.is_full() => model.relocate(shard, replica, to, why),
            ReplacementTarget::Node(_) | ReplacementTarget::Later => waits = true,
            ReplacementTarget::Nowhere if may_remove(model, shard, replica) => match model.is_full() {
                true => waits = true,
                false => model.remove(shard, replica, why),
            },
            ReplacementTarget::Nowhere => StuckShards::note(&mut nowhere, model.nodes[from].id, model.shards[shard].id),
        }
    }
    model.held_back |= waits;

    for (lost, shards) in no_quorum {
        let lost: Vec<String> = lost.iter().map(|node| format!("node {}", node.0)).collect();
        model.stuck.push(format!(
            "{} no quorum without {}, so no replica can be replaced: bring one of these nodes back",
            shards.have(),
            lost.join(" and ")
        ));
    }
    for (node, shards) in nowhere {
        let state = if node_state == NodeState::Lost { "is lost" } else { "drains" };
        let what = if shards.count == 1 { "a replica" } else { "replicas" };
        model.stuck.push(format!(
            "{} {what} on node {}, which {state}, and no node can take {}: add a node",
            shards.have(),
            node.0,
            if shards.count == 1 { "it" } else { "them" },
        ));
    }
    waits
}

/// Whether a replica may be removed without a replacement. A read replica may if the shard has more than desired. For a
/// voter, the operator must have requested that its node becomes empty, another node must lead the shard, and the shard
/// must have more voters than its minimum (`least`). All other voters must respond, because a group with fewer voters
/// survives fewer failures.
fn may_remove(model: &BalanceModel<'_>, shard: usize, replica: usize) -> bool {
    let shard = &model.shards[shard];
    let ModelReplica { node: from, voter, reader, .. } = shard.replicas[replica];
    if reader {
        return shard.readers() > shard.desired_readers;
    }

    let mut others = shard.replicas.iter().filter(|member| member.voter && member.node != from);
    let led_by_another = shard.leader.is_some_and(|leader| leader != from);
    let beyond = voter && shard.voters() > shard.least;
    model.nodes[from].leaves && beyond && led_by_another && others.all(|member| model.nodes[member.node].reachable)
}

enum ReplacementTarget {
    Node(usize),
    /// A node can take the replica, but not now: it has reached its limit of moves, is silent, or has a full disk.
    Later,
    Nowhere,
}

/// The best node for a replica that has to leave its current node.
fn replacement_target(model: &BalanceModel<'_>, shard: usize, replica: usize) -> ReplacementTarget {
    let from = model.shards[shard].replicas[replica].node;
    let free = |node: &usize| !model.holds(shard, *node);
    let candidates: Vec<usize> =
        (0..model.nodes.len()).filter(|&node| model.nodes[node].can_take()).filter(free).collect();
    let crowd = |node: usize| model.crowd(shard, replica, model.nodes[node].zone);
    let Some(least) = candidates.iter().map(|&node| crowd(node)).min() else {
        let silent = |node: &usize| model.nodes[*node].stays() && !model.nodes[*node].can_take();
        let later = (0..model.nodes.len()).filter(silent).any(|node| free(&node));
        return if later { ReplacementTarget::Later } else { ReplacementTarget::Nowhere };
    };

    // In a worse zone, the replica would have to move again later. So it waits for a node in the best zone.
    let in_best_zone = candidates.into_iter().filter(|&node| crowd(node) == least).collect();
    // A lost copy must not wait for the one node of its home while others could take it.
    let is_urgent = model.nodes[from].state == NodeState::Lost;
    let targets = if is_urgent { in_best_zone } else { homeward(model, shard, in_best_zone) };
    let best = (targets.into_iter())
        .filter(|&node| model.allows_move(from, node))
        .min_by(|&one, &two| emptier(model, shard, one, two));
    best.map_or(ReplacementTarget::Later, ReplacementTarget::Node)
}

/// The candidates in the shard's home, or all of them if none is there. Elsewhere, the replica would move twice.
pub fn homeward(model: &BalanceModel<'_>, shard: usize, mut candidates: Vec<usize>) -> Vec<usize> {
    let is_home = |node: &usize| model.shards[shard].home.contains(node);
    if candidates.iter().any(is_home) {
        candidates.retain(is_home);
    }
    candidates
}

/// Compares two candidates for a new replica of a shard. The nodes of its home come first, and then those with disk
/// space. A node that already holds enough replicas of the shard's table comes last. Otherwise, the node that is less
/// full compared with its fair share comes first.
pub fn emptier(model: &BalanceModel<'_>, shard: usize, one: usize, two: usize) -> std::cmp::Ordering {
    let table = &model.tables[model.shards[shard].table];
    // A spare would leave the reserve for a replica that soon moves on to its home.
    let above = |node: usize| match model.nodes[node].spare {
        true => table.is_bound,
        false => !table.is_bound && table.held[node] >= table.bands[node].high,
    };
    let rank =
        |node: usize| (!model.shards[shard].home.contains(&node), !model.has_space_for(shard, node), above(node));
    let by_fullness = || model.fullness(one).total_cmp(&model.fullness(two));
    rank(one).cmp(&rank(two)).then_with(by_fullness).then_with(|| one.cmp(&two))
}

/// Moves voters to zones with fewer voters of the same shard. Returns whether some of them have to wait.
pub fn spread_over_zones(model: &mut BalanceModel<'_>) -> bool {
    let mut waits = false;
    let targets: Vec<usize> = (0..model.nodes.len()).filter(|&node| model.nodes[node].is_evened()).collect();
    let mut open = vec![false; model.zones];
    for &node in &targets {
        open[model.nodes[node].zone] = true;
    }

    for shard in 0..model.shards.len() {
        if !model.is_steady(shard) {
            continue;
        }
        let Some((replica, to)) = zone_move(model, shard, &targets, &open) else { continue };
        let from = model.shards[shard].replicas[replica].node;
        if model.is_full() || !model.allows_move(from, to) {
            model.held_back = true;
            waits = true;
            continue;
        }
        model.relocate(shard, replica, to, Why::ZonesUneven);
    }
    waits
}

/// The voter of a shard that should move to another zone, and its new node. `None` if the shard is spread as well as
/// possible.
fn zone_move(model: &BalanceModel<'_>, shard: usize, targets: &[usize], open: &[bool]) -> Option<(usize, usize)> {
    let replicas = &model.shards[shard].replicas;
    let mut counts = vec![0usize; model.zones];
    for replica in replicas.iter().filter(|replica| replica.voter && model.nodes[replica.node].stays()) {
        counts[model.nodes[replica.node].zone] += 1;
    }

    // With a difference of one, a move would only swap the roles of the two zones.
    let least = counts.iter().zip(open).filter(|&(_, &open)| open).map(|(&count, _)| count).min()?;
    let most = counts.iter().copied().max()?;
    if most < least + 2 {
        return None;
    }

    // Prefer a follower, and then the voter on the fullest node.
    let leads = |at: usize| model.shards[shard].leader == Some(replicas[at].node);
    let replica = (0..replicas.len())
        .filter(|&at| {
            let node = &model.nodes[replicas[at].node];
            replicas[at].voter && node.can_take() && counts[node.zone] == most
        })
        .min_by(|&one, &two| {
            let full = |at: usize| model.fullness(replicas[at].node);
            leads(one).cmp(&leads(two)).then_with(|| full(two).total_cmp(&full(one))).then(one.cmp(&two))
        })?;

    let crowd = |node: usize| counts[model.nodes[node].zone];
    let to = (targets.iter().copied())
        .filter(|&node| crowd(node) + 2 <= most && !model.holds(shard, node))
        .min_by(|&one, &two| crowd(one).cmp(&crowd(two)).then_with(|| emptier(model, shard, one, two)))?;
    Some((replica, to))
}

//! Moves replicas from nodes that are short of disk space to nodes with ample space (`placement::disks`).
//!
//! The shards of families do not move here: `placement::families` gives their homes other nodes.

use std::cmp::Reverse;

use super::Why;
use super::model::BalanceModel;
use super::repair::emptier;

/// Plans the moves, the largest shards first. Returns whether some of them have to wait.
pub fn relieve_disks(model: &mut BalanceModel<'_>) -> bool {
    let mut waits = false;
    for from in 0..model.nodes.len() {
        if !model.disks.is_short(model.nodes[from].id) {
            continue;
        }

        let mut shards = model.on[from].clone();
        shards.retain(|&shard| model.is_steady(shard) && !model.tables[model.shards[shard].table].is_bound);
        shards.sort_by_key(|&shard| (Reverse(model.shards[shard].bytes), shard));
        for shard in shards {
            waits |= move_away(model, shard, from);
        }
    }

    model.held_back |= waits;
    waits
}

/// Moves one replica if a node can take it without crowding a zone. Returns whether the move has to wait.
fn move_away(model: &mut BalanceModel<'_>, shard: usize, from: usize) -> bool {
    let Some(replica) = model.shards[shard].replicas.iter().position(|one| one.node == from) else { return false };
    let crowd = |node: usize| model.crowd(shard, replica, model.nodes[node].zone);
    let targets: Vec<usize> = (0..model.nodes.len())
        .filter(|&to| model.nodes[to].is_evened() && !model.holds(shard, to) && crowd(to) <= crowd(from))
        .filter(|&to| model.disks.has_space(model.nodes[to].id, model.shards[shard].bytes))
        .collect();

    let free = targets.iter().copied().filter(|&to| !model.is_full() && model.allows_move(from, to));
    let Some(to) = free.min_by(|&one, &two| emptier(model, shard, one, two)) else { return !targets.is_empty() };
    model.relocate(shard, replica, to, Why::ReplicasUneven);
    false
}

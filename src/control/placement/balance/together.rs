//! Moves the shards of families to their homes, where they can share a carrier.
//!
//! A shard moves one replica at a time. No such move makes its zones less distinct.

use super::Why;
use super::model::{BalanceModel, ModelShard};
use crate::placement::homes::Arrangement;

/// Plans the moves to the homes. Returns whether some of them have to wait.
pub fn move_home(model: &mut BalanceModel<'_>, arrangement: &Arrangement) -> bool {
    let mut waits = false;
    for id in arrangement.homes().flat_map(|home| &home.shards) {
        let Ok(shard) = model.shards.binary_search_by_key(id, |shard| shard.id) else { continue };
        let moves = possible_moves(model, shard);
        if !model.is_steady(shard) {
            // Weaker needs must not use up the limits between two moves of the shard.
            waits |= model.shards[shard].taken && !moves.is_empty();
            continue;
        }

        let replicas = &model.shards[shard].replicas;
        match moves.iter().find(|&&(replica, to)| model.allows_move(replicas[replica].node, to)) {
            Some(&(replica, to)) if !model.is_full() => model.relocate(shard, replica, to, Why::ReplicasUneven),
            _ => waits |= !moves.is_empty(),
        }
    }

    model.held_back |= waits;
    waits
}

/// Each voter outside the home, with each node of the home that can take it without crowding a zone.
fn possible_moves(model: &BalanceModel<'_>, shard: usize) -> Vec<(usize, usize)> {
    let ModelShard { replicas, home, leader, .. } = &model.shards[shard];
    let mut moves = Vec::new();
    for (at, replica) in replicas.iter().enumerate().filter(|(_, one)| one.voter && !home.contains(&one.node)) {
        let crowd = |node: usize| model.crowd(shard, at, model.nodes[node].zone);
        let free = home.iter().copied().filter(|&to| model.nodes[to].can_take() && !model.holds(shard, to));
        moves.extend(free.filter(|&to| crowd(to) <= crowd(replica.node)).map(|to| (at, to)));
    }

    // If the leader moved first, its successor might have to move too.
    moves.sort_by_key(|&(at, _)| *leader == Some(replicas[at].node));
    moves
}

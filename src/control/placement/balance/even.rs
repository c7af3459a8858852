//! Spreads replicas evenly by capacity: first within each table, because the shards of one table tend to be busy at the
//! same time, then over all tables together.
//!
//! A *band* is the range of replica counts that are close enough to a node's fair share (`shares`). Each node has one
//! band for each table, and one for all tables together. A replica moves in two cases:
//! - The move brings the two nodes closer to their bands for the replica's table.
//! - The move brings them closer to their bands for all tables, and no further from their bands for the replica's
//!   table.
//!
//! So each move reduces a total distance, and no later move undoes it.

use super::Why;
use super::model::BalanceModel;
use super::shares::change;

/// Moves replicas from nodes with too many to nodes with too few.
pub fn spread_replicas(model: &mut BalanceModel<'_>) {
    let mut waits = false;
    for table in 0..model.tables.len() {
        waits |= is_uneven(model, table) && spread(model, Some(table));
    }

    // If a table still waits for moves, these moves will also change the total counts of the nodes. So do not balance
    // the totals yet.
    if !waits {
        spread(model, None);
    }
}

fn is_uneven(model: &BalanceModel<'_>, table: usize) -> bool {
    let table = &model.tables[table];
    table.bands.iter().zip(&table.held).any(|(band, &held)| band.distance(held) > 0)
}

/// Plans the moves that make one table, or all tables together, more even. Returns whether some of them have to wait.
fn spread(model: &mut BalanceModel<'_>, table: Option<usize>) -> bool {
    loop {
        match next(model, table) {
            NextMove::Move { shard, replica, to } => model.relocate(shard, replica, to, Why::ReplicasUneven),
            NextMove::Later => {
                model.held_back = true;
                return true;
            }
            NextMove::Nothing => return false,
        }
    }
}

enum NextMove {
    Move {
        shard: usize,
        replica: usize,
        to: usize,
    },
    /// There is a move, but a limit on moves is reached.
    Later,
    Nothing,
}

fn next(model: &BalanceModel<'_>, table: Option<usize>) -> NextMove {
    let mut waits = false;
    let fullness: Vec<f64> = (0..model.nodes.len()).map(|node| model.fullness(node)).collect();
    let mut targets: Vec<usize> = (0..model.nodes.len()).filter(|&node| model.nodes[node].is_evened()).collect();
    targets.sort_by(|&one, &two| fullness[one].total_cmp(&fullness[two]).then(one.cmp(&two)));
    let sources: Vec<usize> = targets.iter().rev().copied().collect();

    let change_in_all = |from: usize, to: usize| {
        let side = |node: usize| (model.nodes[node].band, model.nodes[node].held);
        change(side(from), side(to))
    };

    // Moves that help both nodes come first.
    for gain in [-2, -1] {
        for &from in &sources {
            for &to in targets.iter().filter(|&&to| to != from) {
                let change = match table {
                    Some(table) => change_in_table(model, table, from, to),
                    None => change_in_all(from, to),
                };
                if change != gain {
                    continue;
                }

                let Some((shard, replica)) = choose(model, from, to, table) else { continue };
                if model.is_full() {
                    return NextMove::Later;
                }
                if model.allows_move(from, to) {
                    return NextMove::Move { shard, replica, to };
                }
                waits = true;
            }
        }
    }

    if waits { NextMove::Later } else { NextMove::Nothing }
}

fn change_in_table(model: &BalanceModel<'_>, table: usize, from: usize, to: usize) -> i64 {
    let table = &model.tables[table];
    let side = |node: usize| (table.bands[node], table.held[node]);
    change(side(from), side(to))
}

/// The replica to move from one node to another. Followers are preferred, and among them the replica that brings the
/// nodes closest to equal bytes.
fn choose(model: &BalanceModel<'_>, from: usize, to: usize, table: Option<usize>) -> Option<(usize, usize)> {
    let mut best = None;
    for &at in &model.on[from] {
        let shard = &model.shards[at];
        let fits = match table {
            Some(table) => shard.table == table,
            None => change_in_table(model, shard.table, from, to) <= 0,
        };
        if !fits || model.tables[shard.table].is_bound || !model.is_steady(at) || model.holds(at, to) {
            continue;
        }

        // Evenness is a weak need, so the move must not worsen the zones or overload the target.
        let Some(replica) = shard.replicas.iter().position(|replica| replica.node == from) else { continue };
        let crowd = |node: usize| model.crowd(at, replica, model.nodes[node].zone);
        let leads = shard.leader == Some(from);
        let zone = |node: usize| Some(model.nodes[node].zone);
        let leaves_preferred =
            shard.replicas[replica].reader && zone(from) == shard.reader_zone && zone(to) != zone(from);
        let is_borne = model.bears_replica(to, shard.load, leads) && model.has_space_for(at, to);
        if leaves_preferred || crowd(to) > crowd(from) || !is_borne {
            continue;
        }

        let here = model.nodes[from].bytes.saturating_sub(shard.bytes);
        let there = model.nodes[to].bytes.saturating_add(shard.bytes);
        let key = (leads, here.abs_diff(there), at);
        if best.is_none_or(|(least, _)| key < least) {
            best = Some((key, replica));
        }
    }
    best.map(|((_, _, shard), replica)| (shard, replica))
}

//! Gives each shard the desired numbers of voters and read replicas. Shards have fewer voters if their table was created
//! when there were fewer nodes, and other numbers if an operator has changed them.
//!
//! A shard gets or loses one replica at a time. Voters are added first, to the shards with the fewest voters. A new voter
//! goes to the zone with the fewest voters of the shard, a read replica to the zone that its table prefers. Within the
//! zone, it goes to the node that is least full compared with its fair share. Hot spares get none. If no node is left for
//! a shard, the shard waits for a new node.

use super::Why;
use super::model::BalanceModel;
use super::repair::{emptier, homeward};

/// Removes replicas from shards that have more than desired, one at a time. The leader stays. Of the other voters, the
/// one in the zone with the most voters of the shard goes; of the read replicas, one outside of the preferred zone.
/// Within the zone, the replica on the fullest node goes.
pub fn remove_surplus(model: &mut BalanceModel<'_>) {
    for shard in 0..model.shards.len() {
        let known = &model.shards[shard];
        let (voter, why) = if known.voters() > known.desired.max(known.least) && model.is_steady(shard) {
            (true, Why::CopiesSurplus)
        } else if known.readers() > known.desired_readers && model.is_steady(shard) {
            (false, Why::ReadersSurplus)
        } else {
            continue;
        };

        let others = known.replicas.iter().enumerate();
        let others = others.filter(
            |(_, other)| {
                if voter { other.voter && Some(other.node) != known.leader } else { other.reader }
            },
        );
        let surplus = others.max_by(|(_, one), (_, two)| {
            let crowd = |node: usize| crowd(model, shard, node, voter);
            crowd(one.node).cmp(&crowd(two.node)).then_with(|| emptier(model, shard, one.node, two.node))
        });
        let Some((replica, _)) = surplus else { continue };

        // The move limit is checked last, so that `held_back` is set only if a removal has to wait.
        if model.is_full() {
            model.held_back = true;
            return;
        }
        model.remove(shard, replica, why);
    }
}

/// Adds voters. Returns whether some of them have to wait.
pub fn add_voters(model: &mut BalanceModel<'_>) -> bool {
    let mut lacking: Vec<(usize, usize)> = (0..model.shards.len())
        .filter(|&shard| model.shards[shard].voters() < model.shards[shard].desired && model.is_steady(shard))
        .map(|shard| (model.shards[shard].voters(), shard))
        .collect();
    lacking.sort_unstable();
    add(model, lacking.into_iter().map(|(_, shard)| shard), true, Why::CopiesMissing)
}

/// Adds read replicas to shards that have all their voters. Returns whether some of them have to wait.
pub fn add_readers(model: &mut BalanceModel<'_>) -> bool {
    let lacks = |&shard: &usize| {
        let known = &model.shards[shard];
        known.readers() < known.desired_readers && known.voters() >= known.desired && model.is_steady(shard)
    };
    let lacking: Vec<usize> = (0..model.shards.len()).filter(lacks).collect();
    add(model, lacking.into_iter(), false, Why::ReadersMissing)
}

/// Adds one replica to each of these shards.
fn add(model: &mut BalanceModel<'_>, lacking: impl Iterator<Item = usize>, voter: bool, why: Why) -> bool {
    let mut waits = false;
    for shard in lacking {
        let Some(leader) = model.shards[shard].leader else { continue };
        let free = |&node: &usize| model.nodes[node].is_evened() && !model.holds(shard, node);
        let candidates: Vec<usize> = (0..model.nodes.len()).filter(free).collect();
        let crowd = |node: usize| crowd(model, shard, node, voter);
        let Some(least) = candidates.iter().map(|&node| crowd(node)).min() else { continue };

        let in_best_zone = candidates.into_iter().filter(|&node| crowd(node) == least).collect();
        let best = (homeward(model, shard, in_best_zone).into_iter())
            .filter(|&node| model.allows_move(leader, node))
            .min_by(|&one, &two| emptier(model, shard, one, two));
        match best {
            Some(to) if !model.is_full() => model.add(shard, to, voter, why),
            _ => waits = true,
        }
    }

    model.held_back |= waits;
    waits
}

/// How bad the zone of a node is for a replica of the shard. For a voter, it is the number of voters in the zone. For a
/// read replica, it is 1 outside of the preferred zone.
fn crowd(model: &BalanceModel<'_>, shard: usize, node: usize, voter: bool) -> usize {
    let zone = model.nodes[node].zone;
    match model.shards[shard].reader_zone {
        _ if voter => model.voters_in(shard, zone),
        Some(preferred) => usize::from(zone != preferred),
        None => 0,
    }
}

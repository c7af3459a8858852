//! Chooses the first homes of a family from the placement that its shards have.
//!
//! A new leader of shard 0 so continues the work of the former one, and moves nothing that was in place. A new family may
//! be scattered only because its tables were placed one by one. It keeps several homes only if it needs them.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{NodeId, ShardId, TableId};

use super::home_map::HomeMap;
use super::slot_map::SlotMap;
use super::survey::{Survey, voters_of};
use super::width::{feasible, gathered_width, pays};
use crate::placement::balance::ShardEntry;

/// Where the shards between two cuts of all members are.
struct Slice {
    start: u32,
    /// The nodes that most of its shards have.
    voters: BTreeSet<NodeId>,
    /// Whether all of its shards have these nodes.
    is_whole: bool,
    carrier: Option<ShardId>,
}

/// The first homes. `None` if they depend on the load, and that is not measured yet.
pub fn adopt(survey: &Survey<'_>, is_inherited: bool, is_measured: bool) -> Option<HomeMap> {
    let (common, count) = most_common_voters(&survey.shards);
    let single = HomeMap { voters: vec![common], slots: SlotMap::new([(0, 0)].into()) };
    let widest = survey.nodes().max(gathered_width(survey));

    // Drains can leave a family with more homes than nodes. Far more are the remains of tables that were placed alone.
    let found = find_homes(survey).map(|found| {
        let width = if found.width() > survey.copies * widest { widest } else { found.width() };
        found.resized(width, survey)
    });
    if found.is_some() && (is_inherited || count == survey.shards.len()) {
        return found;
    }

    // A filling disk cannot wait, and it often causes a new planner: its node gives up the leadership of shard 0.
    let is_urgent =
        survey.hosts.iter().any(|(&node, host)| host.replicas > 0 && survey.situation.faults.disks.is_short(node));
    if !is_measured && !is_urgent {
        return None;
    }

    let homes = found.unwrap_or(single);
    let is_scattered = 2 * count < survey.shards.len();
    let for_load = (is_scattered && !survey.is_calm).then_some(widest);
    let spread = feasible(&homes, for_load, survey).find(|spread| pays(spread, survey));

    let least = gathered_width(survey);
    let gathered = || feasible(&homes, [least, least.max(survey.separate_homes())], survey).next();
    Some(spread.or_else(gathered).unwrap_or_else(|| homes.resized(widest, survey)))
}

/// The homes that have a whole slice. The other slices belong to the home with most of their nodes, if one has any.
fn find_homes(survey: &Survey<'_>) -> Option<HomeMap> {
    let slices = slices(survey);

    // While shards move, a slice can be whole halfway. It gets a carrier only in its home.
    let are_all_whole = slices.iter().all(|slice| slice.is_whole);
    let settled = slices.iter().filter(|slice| slice.is_whole && (are_all_whole || slice.carrier.is_some()));
    let places: BTreeSet<(&BTreeSet<NodeId>, Option<ShardId>)> =
        settled.map(|slice| (&slice.voters, slice.carrier)).collect();

    // A home appears twice while its slices join their carrier, or while one of its nodes is being replaced.
    let stays = |node: &NodeId| survey.hosts.contains_key(node);
    let is_superseded = |voters: &BTreeSet<NodeId>, carrier: Option<ShardId>| {
        places.iter().any(|&(other, other_carrier)| match other == voters {
            true => carrier.is_none() && other_carrier.is_some(),
            false => other.iter().all(stays) && voters.iter().all(|node| other.contains(node) || !stays(node)),
        })
    };
    let mut homes: Vec<_> =
        places.iter().copied().filter(|&(voters, carrier)| !is_superseded(voters, carrier)).collect();

    // A slice that has left all these homes has almost reached a new one. Taking it back would copy it twice more.
    for slice in slices.iter().filter(|slice| slice.voters.iter().all(stays)) {
        if !homes.is_empty() && homes.iter().all(|(voters, _)| voters.is_disjoint(&slice.voters)) {
            homes.push((&slice.voters, slice.carrier));
        }
    }

    let home_of = |slice: &Slice| {
        let closeness = |&at: &usize| (homes[at].0.intersection(&slice.voters).count(), homes[at].1 == slice.carrier);
        Some((slice.start, (0..homes.len()).max_by_key(closeness)?))
    };
    let slots = SlotMap::new(slices.iter().map(home_of).collect::<Option<_>>()?);
    Some(HomeMap { voters: homes.into_iter().map(|(voters, _)| voters.clone()).collect(), slots })
}

/// The slices of the hash tables. A family of range tables is one slice.
fn slices(survey: &Survey<'_>) -> Vec<Slice> {
    let start_of = |shard: &ShardEntry| survey.family.slots.get(&shard.shard).map(|slots| slots.start);
    let hashed: Vec<&ShardEntry> = survey.shards.iter().copied().filter(|shard| start_of(shard).is_some()).collect();
    let tables: BTreeSet<TableId> = hashed.iter().map(|shard| shard.table).collect();
    let shards = if hashed.is_empty() { &survey.shards } else { &hashed };

    let mut start = 0;
    let mut slices: BTreeMap<u32, Vec<&ShardEntry>> = BTreeMap::new();
    for beginning in shards.chunk_by(|one, other| start_of(one) == start_of(other)) {
        if beginning.len() == tables.len() && !slices.is_empty() {
            start = start_of(beginning[0]).unwrap_or(start);
        }
        slices.entry(start).or_default().extend(beginning);
    }

    let describe = |(start, shards): (u32, Vec<&ShardEntry>)| {
        let (voters, count) = most_common_voters(&shards);
        Slice { start, voters, is_whole: count == shards.len(), carrier: shards.iter().find_map(|shard| shard.carrier) }
    };
    slices.into_iter().map(describe).collect()
}

/// The voters that most of these shards have, and the number of shards that have them.
fn most_common_voters(shards: &[&ShardEntry]) -> (BTreeSet<NodeId>, usize) {
    let mut counts: BTreeMap<BTreeSet<NodeId>, usize> = BTreeMap::new();
    shards.iter().for_each(|shard| *counts.entry(voters_of(shard)).or_default() += 1);
    counts.into_iter().max_by_key(|(_, count)| *count).unwrap_or_default()
}

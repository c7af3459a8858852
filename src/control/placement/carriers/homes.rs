//! Gives each home of a family one carrier, and spreads the leaders of these carriers.
//!
//! The homes of one family never share a carrier, even on the same nodes. Those of different families do, unless the
//! carrier has been hot.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use trivet_base::types::{NodeId, ShardId};

use super::{CarrierWithGuests, GUESTS_MAX, Group, Members, Plan, Planner, Shard, Step};
use crate::placement::homes::Home;
use crate::placement::{Candidate, leaders};

impl Planner {
    /// Brings the shards that have arrived at their homes to their carriers. `is_due` says whether a shard has been
    /// calm for long enough. Returns the members for which it has planned a new carrier.
    pub(super) fn gather_homes<'a>(
        &self,
        shards: &'a [Shard],
        loaded: &mut [CarrierWithGuests<'_>],
        is_due: impl Fn(Duration) -> bool,
        plan: &mut Plan,
    ) -> BTreeSet<&'a Members> {
        let by_id: BTreeMap<ShardId, &Shard> = shards.iter().map(|shard| (shard.group.id, shard)).collect();
        let is_due = |shard: &Shard| self.calm.get(&shard.group.id).is_some_and(|&(_, since)| is_due(since));
        let mut created = BTreeSet::new();

        for homes in &self.arrangement.families {
            let is_spread = homes.len() > 1;
            let arrived: Vec<Vec<&Shard>> = homes.iter().map(|home| arrived_at(home, &by_id)).collect();
            let carriers = self.choose_carriers(&arrived, loaded);

            for (shards, carrier) in arrived.iter().zip(&carriers) {
                if let Some(at) = *carrier {
                    loaded[at].is_home = true;
                    loaded[at].is_spread |= is_spread;
                    bring_to(at, shards, loaded, is_due, plan);
                } else if is_spread || shards.len() > 1 {
                    plan.waits |= shards.iter().any(|shard| shard.group.is_steady);
                    let is_ready =
                        |shard: &&&Shard| is_due(shard) || (shard.carrier.is_some() && shard.group.is_steady);
                    if let Some(&like) = shards.iter().find(is_ready)
                        && created.insert(&like.group.members)
                    {
                        let leader = self.first_leader(&like.group, loaded);
                        plan.steps.extend(leader.map(|leader| Step::Create(like.group.id, leader)));
                    }
                }
            }

            if let Some(carriers) = carriers.into_iter().collect::<Option<Vec<usize>>>().filter(|_| is_spread) {
                self.spread_leaders_of(&carriers, loaded, plan);
            }
        }
        created
    }

    /// The position of the carrier of each home of one family. A carrier goes to the home with the most guests on it.
    fn choose_carriers(&self, arrived: &[Vec<&Shard>], loaded: &[CarrierWithGuests<'_>]) -> Vec<Option<usize>> {
        let mut claims = Vec::new();
        for (home, shards) in arrived.iter().enumerate() {
            let Some(first) = shards.first() else { continue };
            for (at, one) in
                loaded.iter().enumerate().filter(|(_, one)| one.carrier.group.members == first.group.members)
            {
                let guests = shards.iter().filter(|shard| shard.carrier == Some(one.id())).count();
                let has_space = one.guests.len() + shards.len() - guests <= GUESTS_MAX;
                let is_open = has_space && !one.is_spread && !self.relieved.contains_key(&one.id());
                if is_open || (guests > 0 && !one.is_home) {
                    claims.push((Reverse(guests), home, at));
                }
            }
        }
        claims.sort_unstable();

        let mut chosen = vec![None; arrived.len()];
        for (_, home, at) in claims {
            if chosen[home].is_none() && !chosen.contains(&Some(at)) {
                chosen[home] = Some(at);
            }
        }
        chosen
    }

    /// Transfers the leaderships of one family's carriers, if they can be spread more evenly.
    fn spread_leaders_of(&self, carriers: &[usize], loaded: &mut [CarrierWithGuests<'_>], plan: &mut Plan) {
        let steady_leader = |&at: &usize| {
            let group = &loaded[at].carrier.group;
            group.leader.filter(|_| group.is_steady && !loaded[at].is_taken)
        };
        let Some(present) = carriers.iter().map(steady_leader).collect::<Option<Vec<NodeId>>>() else { return };

        let members = carriers.iter().flat_map(|&at| &loaded[at].carrier.group.members).map(|&(node, _)| node);
        let nodes: Vec<NodeId> = members.chain(present.iter().copied()).collect::<BTreeSet<_>>().into_iter().collect();
        let candidate = |&node: &NodeId| Candidate { node, zone: String::new(), capacity: 1, load: 0, leaders: 0 };
        let candidates: Vec<Candidate> = nodes.iter().map(candidate).collect();

        // The present leader comes first in its list, so it wins among equals.
        let choices = carriers.iter().zip(&present).map(|(&at, &leader)| {
            let others =
                loaded[at].carrier.group.voters().filter(|node| *node != leader && !self.avoided.contains(node));
            [leader].into_iter().chain(others).filter_map(|node| nodes.binary_search(&node).ok()).collect()
        });
        let best: Vec<NodeId> =
            leaders::first(&candidates, choices.collect()).iter().map(|list| nodes[list[0]]).collect();
        if shared_leaders(&best) >= shared_leaders(&present) {
            return;
        }

        for ((&at, from), to) in carriers.iter().zip(present).zip(best) {
            if from != to {
                loaded[at].is_taken = true;
                plan.steps.push(Step::Transfer(loaded[at].id(), to));
            }
        }
    }
}

/// The shards that are on all nodes of their home, and have the same members.
fn arrived_at<'a>(home: &Home, by_id: &BTreeMap<ShardId, &'a Shard>) -> Vec<&'a Shard> {
    let has_arrived = |group: &Group| home.voters.iter().all(|&node| group.members.contains(&(node, true)));
    let mut sets: BTreeMap<&Members, Vec<&Shard>> = BTreeMap::new();
    for &shard in home.shards.iter().filter_map(|id| by_id.get(id)).filter(|shard| has_arrived(&shard.group)) {
        sets.entry(&shard.group.members).or_default().push(shard);
    }
    sets.into_values().max_by_key(Vec::len).unwrap_or_default()
}

/// Lets the shards of a home leave other carriers, and join the one at `at`.
fn bring_to(
    at: usize,
    shards: &[&Shard],
    loaded: &mut [CarrierWithGuests<'_>],
    is_due: impl Fn(&Shard) -> bool,
    plan: &mut Plan,
) {
    let carrier = loaded[at].id();
    let missing = || shards.iter().filter(|shard| shard.carrier != Some(carrier) && shard.group.is_steady);
    if missing().next().is_none() {
        return;
    }

    plan.waits = true;
    loaded[at].is_awaited = true;
    if !loaded[at].carrier.group.is_steady {
        return;
    }

    for other in loaded.iter_mut().filter(|other| !other.is_taken) {
        let strays = missing().filter(|shard| shard.carrier == Some(other.id()));
        let strays: Vec<ShardId> = strays.map(|shard| shard.group.id).collect();
        if !strays.is_empty() {
            other.is_taken = true;
            plan.steps.push(Step::Leave(strays));
        }
    }

    let space = GUESTS_MAX.saturating_sub(loaded[at].guests.len());
    let due: Vec<ShardId> = missing().filter(|shard| is_due(shard)).map(|shard| shard.group.id).take(space).collect();
    if !due.is_empty() && !loaded[at].is_taken {
        loaded[at].is_taken = true;
        plan.steps.push(Step::Join(carrier, due));
    }
}

/// The number of pairs of carriers with the same leader.
fn shared_leaders(leaders: &[NodeId]) -> usize {
    leaders.iter().enumerate().map(|(at, one)| leaders[..at].iter().filter(|other| *other == one).count()).sum()
}

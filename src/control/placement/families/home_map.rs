//! The homes of one family, and the choice of their nodes.
//!
//! The rules for a home's nodes, strongest first: they stay in the cluster, lie in distinct zones, have disk space, and
//! belong to equally many homes. Among equal nodes, a home takes those that share another home already. So nine nodes
//! form three separate sets, and the step from three homes to nine copies no data.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::NodeId;

use super::payoff::Shape;
use super::slot_map::SlotMap;
use super::survey::{Survey, voters_of};

/// Homes are not exactly equal, so the estimate of a node's bytes can be off by their number divided by this one.
const ESTIMATE_DIVISOR: u64 = 16;

/// The nodes and the slots of a family's homes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HomeMap {
    /// The nodes of each home. There is at least one home.
    pub voters: Vec<BTreeSet<NodeId>>,
    pub slots: SlotMap,
}

/// How well a node suits a home. Less is better, and earlier fields matter more.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Suitability {
    /// The home's other voters in the node's zone.
    crowd: usize,
    lacks_space: bool,
    is_spare: Reverse<bool>,
    /// The other homes on the node.
    homes: usize,
    /// How often the node shares another home with this home's voters.
    companions: Reverse<usize>,
    replicas_of_family: Reverse<usize>,
    all_replicas: usize,
    node: NodeId,
}

impl HomeMap {
    /// The number of homes.
    pub fn width(&self) -> usize {
        self.voters.len()
    }

    /// The number of homes of each node that has any.
    fn counts(&self) -> BTreeMap<NodeId, usize> {
        let mut counts = BTreeMap::new();
        self.voters.iter().flatten().for_each(|&node| *counts.entry(node).or_default() += 1);
        counts
    }

    /// The part of the family that belongs on a node.
    pub fn part_on(&self, node: NodeId) -> f64 {
        self.voters.iter().filter(|voters| voters.contains(&node)).count() as f64 / self.width() as f64
    }

    /// How the work is spread.
    pub fn shape(&self, survey: &Survey<'_>) -> Shape {
        let counts = self.counts();
        let leading = counts.keys().filter(|node| !survey.situation.faults.not_leading.contains(node)).count();
        let held = counts.into_values().max().unwrap_or(1);
        Shape { homes: self.width(), held, led: self.width().div_ceil(leading.max(1)).min(held) }
    }

    /// Whether all shards are in their homes and have leaders, so that measurements describe this map.
    pub fn is_reached(&self, survey: &Survey<'_>) -> bool {
        survey.bound_shards(self.width()).all(|(shard, slots)| {
            let is_there = self.voters[self.slots.home_at(slots.start)].is_subset(&voters_of(shard));
            is_there && self.slots.cut_within(&slots).is_none() && shard.leader.is_some() && !shard.is_busy()
        })
    }

    /// Whether every node has disk space for the data that it would get.
    pub fn fits(&self, survey: &Survey<'_>) -> bool {
        self.counts().into_keys().all(|node| {
            let further = further_bytes(node, self.part_on(node), survey);
            let held = survey.hosts.get(&node).map_or(0, |host| host.bytes);
            further <= held / ESTIMATE_DIVISOR || survey.situation.faults.disks.has_space(node, further)
        })
    }

    /// The map with this many homes.
    pub fn resized(&self, width: usize, survey: &Survey<'_>) -> HomeMap {
        assert!(width > 0, "a family needs a home");
        let mut map = self.clone();

        let mut removed = Vec::new();
        while map.width() > width {
            let home = map.most_dispensable(survey);
            map.slots.swap(home, map.width() - 1);
            removed.push(map.voters.swap_remove(home));
        }
        map.voters.resize(width, BTreeSet::new());
        (0..width).for_each(|home| map.complete(home, survey));

        // The slots of the removed homes still have the positions after the others.
        let all: Vec<&BTreeSet<NodeId>> = map.voters.iter().chain(removed.iter().rev()).collect();
        let cuts = survey.family.slots.values().map(|slots| slots.start).collect();
        map.slots.even_out(width, &cuts, |one, other| all[one].intersection(all[other]).count());
        map
    }

    /// The home with the most nodes that have to be replaced anyway, or else the one on the fullest nodes.
    fn most_dispensable(&self, survey: &Survey<'_>) -> usize {
        let counts = self.counts();
        let must_leave =
            |node: &&NodeId| !survey.hosts.contains_key(node) || survey.situation.faults.disks.is_short(**node);
        let rank = |&home: &usize| {
            let voters = self.voters[home].iter();
            (voters.clone().filter(must_leave).count(), voters.map(|node| counts[node]).sum::<usize>())
        };
        (0..self.width()).max_by_key(rank).expect("a family has a home")
    }

    /// Replaces the nodes that break the rules, as far as better ones exist.
    pub fn maintain(&mut self, survey: &Survey<'_>) {
        (0..self.width()).for_each(|home| self.complete(home, survey));

        // A silent node will most likely return before a copy would be complete.
        for home in 0..self.width() {
            if self.voters[home].iter().all(|node| survey.hosts[node].entry.reachable) {
                self.voters[home].clone().into_iter().for_each(|node| self.reconsider(home, node, survey));
            }
        }
    }

    /// Gives a home the desired number of nodes, none of which is lost or drains.
    fn complete(&mut self, home: usize, survey: &Survey<'_>) {
        let voters = &mut self.voters[home];
        let before = voters.len();
        voters.retain(|node| survey.hosts.contains_key(node));
        while voters.len() > survey.copies {
            let emptiest = voters.iter().copied().min_by_key(|node| survey.hosts[node].replicas);
            voters.retain(|&node| Some(node) != emptiest);
        }

        while self.voters[home].len() < survey.copies {
            // A spare only replaces another node.
            let may_be_spare = self.voters[home].len() < before;
            let candidates = self.candidates(home, survey).filter(|one| may_be_spare || !one.is_spare.0);
            let Some(best) = candidates.filter(|one| survey.hosts[&one.node].can_take).min() else { return };
            self.voters[home].insert(best.node);
        }
    }

    /// Replaces one node of a home if another is better by a rule.
    fn reconsider(&mut self, home: usize, node: NodeId, survey: &Survey<'_>) {
        // A node gives up one home at a time, because that may free enough space.
        let needs_space = survey.situation.faults.disks.is_short(node) && !self.is_leaving(node, survey);

        self.voters[home].remove(&node);
        let candidates: Vec<Suitability> = self.candidates(home, survey).collect();
        let present = candidates.iter().find(|one| one.node == node).expect("the nodes of a complete home are hosts");
        let is_better = |other: &&Suitability| {
            let relieves = !other.lacks_space && (needs_space || other.homes < present.homes);
            other.crowd < present.crowd || (other.crowd == present.crowd && relieves)
        };

        let others = candidates.iter().filter(|other| survey.hosts[&other.node].can_take && !other.is_spare.0);
        self.voters[home].insert(others.filter(is_better).min().map_or(node, |best| best.node));
    }

    /// Whether a node has replicas that belong elsewhere.
    fn is_leaving(&self, node: NodeId, survey: &Survey<'_>) -> bool {
        let mut held = survey.bound_shards(self.width()).filter(|(shard, _)| voters_of(shard).contains(&node));
        held.any(|(_, slots)| {
            self.slots.cut_within(&slots).is_some() || !self.voters[self.slots.home_at(slots.start)].contains(&node)
        })
    }

    /// Rates all hosts that are not in a home.
    fn candidates(&self, home: usize, survey: &Survey<'_>) -> impl Iterator<Item = Suitability> {
        let voters = &self.voters[home];
        let counts = self.counts();
        let neighbours: Vec<&BTreeSet<NodeId>> =
            self.voters.iter().filter(|other| !other.is_disjoint(voters)).collect();

        survey.hosts.iter().filter(move |(node, _)| !voters.contains(node)).map(move |(&node, host)| {
            let homes = counts.get(&node).copied().unwrap_or(0);
            let further = further_bytes(node, (homes + 1) as f64 / self.width() as f64, survey);
            Suitability {
                crowd: voters.iter().filter(|voter| survey.hosts[*voter].entry.zone == host.entry.zone).count(),
                lacks_space: !survey.situation.faults.disks.has_space(node, further),
                is_spare: Reverse(host.entry.spare),
                homes,
                companions: Reverse(neighbours.iter().filter(|other| other.contains(&node)).count()),
                replicas_of_family: Reverse(host.replicas),
                all_replicas: host.all_replicas,
                node,
            }
        })
    }
}

/// The bytes that a node lacks of this part of the family.
fn further_bytes(node: NodeId, part: f64, survey: &Survey<'_>) -> u64 {
    ((survey.bytes as f64 * part) as u64).saturating_sub(survey.hosts.get(&node).map_or(0, |host| host.bytes))
}

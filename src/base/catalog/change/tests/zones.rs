//! Compares the decisions about zones with a naive model, in seeded sequences of changes, drains, deaths and waits.

use std::collections::{BTreeMap, BTreeSet};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::{Model, around, founded, reason, table};
use crate::catalog::change::{check_drain, create_table, plan_zones, set_node_state, set_zones};
use crate::catalog::{Directory, NodeState};
use crate::types::{LeaderPriority, NodeId, Reason, Result, ShardId, Site, Write, ZoneChange};

#[derive(Default)]
struct Naive {
    nodes: u64,
    voters: BTreeMap<ShardId, Vec<u64>>,
    /// The end and the drill of each evacuation.
    out: BTreeMap<Site, (u64, Option<u64>)>,
    preferred: Option<String>,
    dead: BTreeSet<u64>,
    draining: BTreeSet<u64>,
    now_ms: u64,
}

fn zone_of(node: u64) -> Site {
    Site::Zone(format!("z{}", node % 3))
}

impl Naive {
    fn members(&self, site: &Site) -> Vec<u64> {
        (1..=self.nodes).filter(|&node| [zone_of(node), Site::Node(NodeId(node))].contains(site)).collect()
    }

    fn is_out(&self, node: u64) -> bool {
        self.out.keys().any(|site| self.members(site).contains(&node))
    }

    fn serves(&self, node: u64) -> bool {
        !self.is_out(node) && !self.draining.contains(&node)
    }

    fn is_in_evacuated_zone(&self, site: &Site) -> bool {
        matches!(site, Site::Node(node) if self.out.contains_key(&zone_of(node.0)))
    }

    fn strands_a_shard(&self, inside: &[u64]) -> bool {
        self.voters.values().any(|voters| {
            let live = voters.iter().filter(|node| !self.dead.contains(node));
            let (leaving, staying): (Vec<u64>, Vec<u64>) = live.partition(|node| inside.contains(node));
            !leaving.is_empty() && !staying.into_iter().any(|node| self.serves(node))
        })
    }

    /// Makes a change, or returns false.
    fn change(&mut self, change: ZoneChange) -> bool {
        match change {
            ZoneChange::Evacuate { site, for_ms, drill } => {
                let inside = self.members(&site);
                let is_refused = match self.out.get(&site) {
                    Some(&(_, owner)) => drill.is_some() && owner != drill,
                    None => self.strands_a_shard(&inside) || (drill.is_some() && self.is_in_evacuated_zone(&site)),
                };
                if is_refused || inside.is_empty() || for_ms == Some(0) || (drill.is_some() && for_ms.is_none()) {
                    return false;
                }
                self.out.insert(site, (for_ms.map_or(u64::MAX, |for_ms| self.now_ms + for_ms), drill));
            }
            ZoneChange::Serve { site, drill } => {
                let inside = self.members(&site);
                if drill.is_none() && (inside.is_empty() || self.is_in_evacuated_zone(&site)) {
                    return false;
                }
                for ended in inside.into_iter().map(|node| Site::Node(NodeId(node))).chain([site]) {
                    self.out.retain(|site, (_, owner)| *site != ended || (drill.is_some() && *owner != drill));
                }
            }
            ZoneChange::Prefer { zone } => {
                let inside = self.members(&Site::Zone(zone.clone().unwrap_or_default()));
                let can_lead = inside.iter().any(|node| self.serves(*node) && !self.dead.contains(node));
                if zone.is_some() && zone != self.preferred && !can_lead {
                    return false;
                }
                self.preferred = zone;
            }
        }
        true
    }

    fn assert_agrees(&self, directory: &Directory, seed: u64) {
        for node in 1..=self.nodes {
            let is_preferred = self.preferred.clone().map(Site::Zone) == Some(zone_of(node));
            let priority = match (self.is_out(node), self.draining.contains(&node), is_preferred) {
                (true, ..) => LeaderPriority::Evacuated,
                (_, true, _) => LeaderPriority::Draining,
                (.., true) => LeaderPriority::Preferred,
                _ => LeaderPriority::Normal,
            };
            assert_eq!(directory.leader_priority(NodeId(node), self.now_ms), priority, "seed {seed}");
            let is_ready = self.serves(node) || !(1..=self.nodes).any(|other| self.serves(other));
            assert_eq!(directory.why_out_of_service(NodeId(node), self.now_ms).is_none(), is_ready, "seed {seed}");
        }
        let at_risk = self.voters.iter().filter(|(_, voters)| {
            let gone = voters.iter().filter(|node| self.is_out(**node) || self.dead.contains(node)).count();
            gone > (voters.len() - 1) / 2 && voters.iter().any(|node| self.is_out(*node))
        });
        let at_risk: Vec<ShardId> = at_risk.map(|(shard, _)| *shard).collect();
        assert_eq!(directory.shards_at_risk(self.now_ms, |node| !self.dead.contains(&node.0)), at_risk, "seed {seed}");
    }
}

fn build(directory: &Directory, change: &ZoneChange, naive: &Naive) -> Result<Option<Write>> {
    let alive = directory.nodes().map(|row| row.id).filter(|node| !naive.dead.contains(&node.0)).collect();
    set_zones(directory, &plan_zones(directory, change, naive.now_ms, &alive)?)
}

/// A change that may name a node or zone that does not exist.
fn any_change(random: &mut StdRng) -> ZoneChange {
    let zone = format!("z{}", random.random_range(0..4));
    let node = Site::Node(NodeId(random.random_range(1..8)));
    let site = if random.random() { Site::Zone(zone.clone()) } else { node };
    let drill = random.random_bool(0.3).then_some(random.random_range(1..3));
    let for_ms = random.random_bool(0.7).then_some(random.random_range(0..20));
    match random.random_range(0..6) {
        0..3 => ZoneChange::Evacuate { site, for_ms, drill },
        3..5 => ZoneChange::Serve { site, drill },
        _ => ZoneChange::Prefer { zone: random.random_bool(0.8).then_some(zone) },
    }
}

/// Does one random step on both sides. Returns the result of the real side, and whether the naive one accepts.
fn step(directory: &Directory, naive: &mut Naive, random: &mut StdRng) -> (Result<Option<Write>>, bool) {
    let node = random.random_range(1..=naive.nodes);
    match random.random_range(0..10) {
        0 => {
            naive.dead = (1..=naive.nodes).filter(|_| random.random_bool(0.2)).collect();
            (Ok(None), true)
        }
        1 if naive.draining.remove(&node) => (set_node_state(directory, NodeId(node), NodeState::Serving), true),
        1 => {
            let is_last = (1..=naive.nodes).all(|other| naive.serves(other) == (other == node));
            let accepts = (naive.out.is_empty() || !is_last) && naive.draining.insert(node);
            let checked = check_drain(directory, NodeId(node), naive.now_ms);
            (checked.and_then(|()| set_node_state(directory, NodeId(node), NodeState::Draining)), accepts)
        }
        _ => {
            let change = any_change(random);
            (build(directory, &change, naive), naive.change(change))
        }
    }
}

#[test]
fn the_decisions_about_zones_agree_with_a_naive_model() {
    let mut stranding = 0;
    for seed in 0..60 {
        let nodes = 3 + seed % 5;
        let replication = 1 + seed % 3;
        let mut model = founded(nodes);
        let mut random = StdRng::seed_from_u64(seed);
        let empty = model.directory();
        let created = create_table(&empty, &table("t", 2, replication as u32), around(&empty, replication as usize));
        model.write(&created.expect("a table").write).expect("applied");
        let mut directory = model.directory();
        let voters = directory.shards().map(|shard| (shard.id, shard.voter_nodes().map(|node| node.0).collect()));
        let mut naive = Naive { nodes, voters: voters.collect(), ..Naive::default() };
        for now_ms in 0..150 {
            naive.now_ms = now_ms;
            naive.out.retain(|_, (end_ms, _)| *end_ms > now_ms);
            let (result, accepts) = step(&directory, &mut naive, &mut random);
            assert_eq!(result.is_ok(), accepts, "seed {seed}, step {now_ms}: {result:?}");
            match result {
                Ok(Some(write)) => directory = directory.apply(model.write(&write).expect("applied")).expect("valid"),
                Ok(None) => {}
                Err(error) => stranding += u32::from(error.message.contains("no live voter")),
            }
            naive.assert_agrees(&directory, seed);
        }
    }
    assert!(stranding > 100, "only {stranding} evacuations would have stranded a shard");
}

fn evacuation(model: &Model, node: u64) -> Result<Option<Write>> {
    let change = ZoneChange::Evacuate { site: zone_of(node), for_ms: None, drill: None };
    build(&model.directory(), &change, &Naive::default())
}

#[test]
fn only_one_of_two_concurrent_evacuations_takes_effect() {
    let mut model = founded(2);
    let [first, second] = [1, 2].map(|node| evacuation(&model, node).expect("allowed").expect("a change"));
    assert!(model.write(&first).is_some() && model.write(&second).is_none());
    assert_eq!(reason(evacuation(&model, 2)), Reason::InvalidRequest);
    assert_eq!(evacuation(&model, 1), Ok(None));
}

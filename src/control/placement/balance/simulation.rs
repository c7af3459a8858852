//! A simulated cluster that carries out plans, for tests. A change of a shard's replicas takes a few rounds. A
//! leadership is transferred at once.
//!
//! In every round it checks the invariants of plans: the limits, one change per shard, no two replicas on one node, no
//! replicas or leaderships for nodes that must not get any, and progress, measured by [`Measure`].

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use trivet_base::types::TableId;

use super::model::BalanceModel;
use super::*;
use crate::placement::{Candidate, place};

/// Number of rounds that a move takes.
const MOVE_ROUNDS: u64 = 3;
/// Selects a node's replicas, leaderships or load.
type PartOf = fn(&NodeParts) -> ShareOf;
/// Maximum number of rounds. No run in the tests needs as many, so one that has not settled by then never will.
const ROUNDS_MAX: u64 = 20_000;

#[derive(Clone, Debug, Default)]
pub struct Cluster {
    pub inventory: Inventory,
    pub bounds: Bounds,
    round: u64,
    /// The round in which the move of each shard is done.
    done: BTreeMap<ShardId, u64>,
    replicas_given: u64,
    /// For each replica that replaced another: the first replica in that series of replacements.
    ancestors: BTreeMap<ReplicaId, ReplicaId>,
}

/// How far the cluster is from the planner's goal, strongest need first. Planning ends because every plan lowers this
/// measure.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Measure {
    /// Replicas and leaders on lost or draining nodes.
    displaced: u64,
    /// Voters and read replicas that are missing, and those beyond the desired numbers.
    missing: u64,
    /// Pairs of voters of a shard in one zone.
    zone_pairs: u64,
    /// Load above the lower limits, summed over all nodes.
    load: u64,
    /// Distances of the nodes' replica counts from their bands: summed over the tables, and for all tables together.
    replicas: (u64, u64),
    /// Distances of the nodes' leader counts from their bands, summed over the tables, and the sum of the squares of
    /// these counts, weighted by capacity.
    leaders: (u64, f64),
}

impl Measure {
    pub fn for_cluster(cluster: &Cluster) -> Measure {
        let model = BalanceModel::new(&Faults::default(), &Arrangement::default(), &cluster.inventory, &cluster.bounds);
        let mut measure =
            Measure { displaced: 0, missing: 0, zone_pairs: 0, load: 0, replicas: (0, 0), leaders: (0, 0.0) };
        for shard in &model.shards {
            measure.missing += shard.desired.max(shard.least).abs_diff(shard.voters()) as u64;
            measure.missing += shard.desired_readers.abs_diff(shard.readers()) as u64;
            for replica in &shard.replicas {
                measure.displaced += u64::from(!model.nodes[replica.node].stays());
            }
            measure.displaced += u64::from(shard.leader.is_some_and(|leader| !model.nodes[leader].stays()));
            let voters = shard.replicas.iter().filter(|replica| replica.voter && model.nodes[replica.node].stays());
            for one in voters.clone() {
                let mates = voters.clone().filter(|two| model.nodes[two.node].zone == model.nodes[one.node].zone);
                // `mates` includes `one` itself. Each pair counts twice, which does not affect comparisons.
                measure.zone_pairs += mates.count() as u64 - 1;
            }
        }

        for (at, node) in model.nodes.iter().enumerate() {
            if node.can_lead() {
                measure.load += model.load_above_lower(at);
                measure.leaders.1 += (node.led * node.led) as f64 / node.capacity as f64;
            }
            if node.is_evened() {
                measure.replicas.1 += node.band.distance(node.held);
            }
        }

        for (table, spread) in model.tables.iter().enumerate() {
            let bands = leadership::bands(&model, table);
            for (at, node) in model.nodes.iter().enumerate() {
                if node.is_evened() {
                    measure.replicas.0 += spread.bands[at].distance(spread.held[at]);
                }
                if node.can_lead() {
                    measure.leaders.0 += bands[at].distance(spread.led[at]);
                }
            }
        }
        measure
    }
}

/// The result of a run.
pub struct Run {
    pub rounds: u64,
    pub moves: BTreeMap<Why, usize>,
    /// Voters that were added.
    pub added: usize,
    /// Voters that were removed without a replacement.
    pub removed: usize,
    pub transfers: BTreeMap<Why, usize>,
    /// The least number of moves that could bring all nodes to their shares.
    pub least_moves: usize,
    pub stuck: Vec<String>,
    /// Replicas that returned to a node from which they had been moved.
    pub returned: usize,
}

impl Run {
    pub fn moved(&self) -> usize {
        self.moves.values().sum()
    }
}

impl Cluster {
    pub fn add_node(&mut self, id: u64, zone: &str, capacity: u32, spare: bool) {
        let state = NodeState::Serving;
        let node = NodeId(id);
        self.inventory.nodes.push(NodeEntry {
            node,
            zone: zone.to_owned(),
            capacity,
            standing: state,
            reachable: true,
            leaves: false,
            spare,
            processors: None,
        });
    }

    /// Adds a table whose replicas are placed like those of any new table.
    pub fn add_table(&mut self, id: u32, shards: u64, replication: usize) -> Result<(), String> {
        let parts = plan(&self.inventory, &self.bounds).nodes;
        let candidates: Vec<Candidate> = (self.inventory.nodes.iter())
            .filter(|node| node.standing == NodeState::Serving && !node.spare)
            .map(|node| {
                let part = parts.iter().find(|part| part.node == node.node).expect("every node has a part");
                let load = part.replicas.count as u32;
                let leaders = part.leaders.count as u32;
                Candidate { node: node.node, zone: node.zone.clone(), capacity: node.capacity, load, leaders }
            })
            .collect();

        let first = self.inventory.shards.iter().map(|shard| shard.shard.0).max().unwrap_or(0) + 1;
        let ids: Vec<ShardId> = (first..first + shards).map(ShardId).collect();
        let placed = place(&candidates, &ids, replication, 0.0).map_err(|error| error.to_string())?;

        for (shard, nodes) in ids.into_iter().zip(placed) {
            let replicas = nodes.iter().map(|&node| self.replica(node, true)).collect();
            self.inventory.shards.push(ShardEntry {
                carrier: None,
                shard,
                table: TableId(id),
                replicas,
                desired: replication,
                desired_readers: 0,
                reader_zone: None,
                least: replication,
                leader: nodes.first().copied(),
                bytes: 64 << 20,
                load: 0,
                busy: false,
                moving: None,
            });
        }
        Ok(())
    }

    pub fn replica(&mut self, node: NodeId, voter: bool) -> ReplicaEntry {
        self.replicas_given += 1;
        ReplicaEntry { replica: ReplicaId(self.replicas_given), node, voter, reader: !voter }
    }

    pub fn node(&mut self, id: u64) -> &mut NodeEntry {
        self.inventory.nodes.iter_mut().find(|node| node.node == NodeId(id)).expect("a node of the cluster")
    }

    pub fn shard(&mut self, id: ShardId) -> &mut ShardEntry {
        self.inventory.shards.iter_mut().find(|shard| shard.shard == id).expect("a shard of the cluster")
    }

    /// Makes a node silent: for a while if `state` is `Serving`, for good if it is `Lost`. The node's shards elect
    /// leaders among the remaining voters.
    pub fn silence(&mut self, id: u64, state: NodeState) {
        let node = self.node(id);
        node.reachable = false;
        node.standing = state;

        let living: BTreeSet<NodeId> =
            self.inventory.nodes.iter().filter(|node| node.reachable).map(|node| node.node).collect();
        for (at, shard) in self.inventory.shards.iter_mut().enumerate() {
            if shard.leader == Some(NodeId(id)) {
                let voters = shard.replicas.iter().filter(|replica| replica.voter);
                let left: Vec<NodeId> =
                    voters.clone().map(|voter| voter.node).filter(|node| living.contains(node)).collect();
                let quorum = left.len() > voters.count() / 2;
                shard.leader = if quorum { left.get(at % left.len().max(1)).copied() } else { None };
            }
        }
    }

    /// Makes plans and carries them out until nothing is left to do.
    pub fn run(&mut self) -> Result<Run, String> {
        let lacking: f64 = plan(&self.inventory, &self.bounds)
            .nodes
            .iter()
            .map(|node| node.replicas)
            .map(|part| (part.fair - part.count as f64).max(0.0))
            .sum();
        let mut run = Run {
            rounds: 0,
            moves: BTreeMap::new(),
            added: 0,
            removed: 0,
            transfers: BTreeMap::new(),
            least_moves: (lacking - 1e-6).ceil() as usize,
            stuck: Vec::new(),
            returned: 0,
        };

        let mut left = BTreeSet::new();
        for rounds in 0..ROUNDS_MAX {
            self.finish_moves();
            let plan = plan(&self.inventory, &self.bounds);
            if plan.settled {
                run.rounds = rounds;
                run.stuck = plan.stuck;
                return Ok(run);
            }
            if plan.steps.is_empty() && self.done.is_empty() {
                return Err(format!("planning waits although nothing is in progress: {:?}", plan.stuck));
            }

            let before = Measure::for_cluster(self);
            self.begin(&plan.steps, &mut run, &mut left)?;
            let after = Measure::for_cluster(self);
            if !plan.steps.is_empty() && after >= before {
                return Err(format!("{:?} bring no progress: {before:?}, then {after:?}", plan.steps));
            }
            self.check()?;
            self.round += 1;
        }
        Err("planning does not end".to_owned())
    }

    fn begin(&mut self, steps: &[Step], run: &mut Run, left: &mut BTreeSet<(ReplicaId, NodeId)>) -> Result<(), String> {
        let transfers = steps.iter().filter(|step| matches!(step, Step::Transfer { .. })).count();
        if transfers > self.bounds.transfers_max {
            return Err(format!("{transfers} leaderships are transferred at once"));
        }

        for step in steps {
            let nodes = self.inventory.nodes.clone();
            let target = |to: NodeId| nodes.iter().find(|node| node.node == to);
            let round = self.round;
            let ancestors = self.ancestors.clone();
            let shard = self.shard(step.shard());
            let fault = |what: &str| Err(format!("{step}, but {what}"));
            if shard.is_busy() {
                return fault("the shard has a change in progress");
            }

            match *step {
                Step::Move { shard: id, replica, to, why } => {
                    let Some(target) = target(to) else { return fault("there is no such node") };
                    let Some(from) = shard.replicas.iter().find(|member| member.replica == replica) else {
                        return fault("there is no such replica");
                    };
                    if target.standing != NodeState::Serving || !target.reachable || target.capacity == 0 {
                        return fault("the node can take none");
                    }
                    if target.spare && !matches!(why, Why::NodeLost | Why::NodeDrains) {
                        return fault("the node is a spare");
                    }
                    if shard.replicas.iter().any(|member| member.node == to) {
                        return fault("the node has one already");
                    }

                    let line = ancestors.get(&replica).copied().unwrap_or(replica);
                    left.insert((line, from.node));
                    run.returned += usize::from(left.contains(&(line, to)));
                    shard.moving = Some(Moving { replica, to });
                    self.done.insert(id, round + MOVE_ROUNDS);
                    *run.moves.entry(why).or_default() += 1;
                }
                Step::Add { shard: id, to, voter, .. } => {
                    if target(to)
                        .is_none_or(|node| !node.reachable || node.standing != NodeState::Serving || node.spare)
                    {
                        return fault("the node can take none");
                    }
                    if shard.replicas.iter().any(|member| member.node == to) {
                        return fault("the node has one already");
                    }
                    let desired = if voter { shard.desired } else { shard.desired_readers };
                    if shard.replicas.iter().filter(|member| member.voter == voter).count() >= desired {
                        return fault("it has as many as desired");
                    }

                    // The catalog lists the new replica at once.
                    shard.busy = true;
                    let added = self.replica(to, voter);
                    self.shard(id).replicas.push(added);
                    self.done.insert(id, round + MOVE_ROUNDS);
                    run.added += 1;
                }
                Step::Remove { shard: id, replica, .. } => {
                    shard.replicas.retain(|member| member.replica != replica);
                    if shard.replicas.iter().filter(|member| member.voter).count() < shard.least {
                        return fault("it has no more than it was created with");
                    }
                    if shard.leader.is_none_or(|leader| shard.replicas.iter().all(|member| member.node != leader)) {
                        return fault("it leads");
                    }
                    shard.busy = true;
                    self.done.insert(id, round + MOVE_ROUNDS);
                    run.removed += 1;
                }
                Step::Transfer { to, why, .. } => {
                    if !shard.replicas.iter().any(|member| member.node == to && member.voter) {
                        return fault("it has no voter there");
                    }
                    if shard.leader == Some(to) {
                        return fault("it leads already");
                    }
                    if target(to).is_none_or(|node| !node.reachable || node.standing != NodeState::Serving) {
                        return fault("the node cannot lead");
                    }
                    shard.leader = Some(to);
                    *run.transfers.entry(why).or_default() += 1;
                }
            }
        }
        Ok(())
    }

    fn finish_moves(&mut self) {
        let round = self.round;
        let done: Vec<ShardId> = self.done.iter().filter(|&(_, &at)| at <= round).map(|(&id, _)| id).collect();
        for id in done {
            self.done.remove(&id);
            let shard = self.shard(id);
            shard.busy = false;
            let Some(Moving { replica, to }) = shard.moving.take() else { continue };

            self.replicas_given += 1;
            let given = ReplicaId(self.replicas_given);
            let line = self.ancestors.get(&replica).copied().unwrap_or(replica);
            self.ancestors.insert(given, line);

            let shard = self.shard(id);
            let old = shard.replicas.iter_mut().find(|member| member.replica == replica).expect("a member is moved");
            if shard.leader == Some(old.node) {
                shard.leader = Some(to);
            }
            *old = ReplicaEntry { replica: given, node: to, ..*old };
        }
    }

    fn check(&self) -> Result<(), String> {
        let moving: Vec<(ShardId, NodeId, NodeId)> = (self.inventory.shards.iter())
            .filter_map(|shard| {
                let Moving { replica, to } = shard.moving?;
                let from = shard.replicas.iter().find(|member| member.replica == replica)?.node;
                Some((shard.shard, from, to))
            })
            .collect();
        if moving.len() > self.bounds.moves_max {
            return Err(format!("{} shards are moving", moving.len()));
        }

        for node in self.inventory.nodes.iter().filter(|node| node.standing != NodeState::Lost) {
            let here = moving.iter().filter(|&&(_, from, to)| from == node.node || to == node.node).count();
            if here > self.bounds.moves_per_node_max {
                return Err(format!("{here} moves to and from {}", node.node));
            }
        }
        Ok(())
    }

    /// The number of distinct zones of a shard's voters on serving nodes, and the number of these voters.
    pub fn zones_of(&self, shard: &ShardEntry) -> (usize, usize) {
        let serving = |id: NodeId| {
            self.inventory
                .nodes
                .iter()
                .find(|node| node.node == id && node.standing == NodeState::Serving && node.capacity > 0)
        };
        let voters = shard.replicas.iter().filter(|replica| replica.voter);
        let zones: Vec<&str> = voters.filter_map(|voter| serving(voter.node)).map(|node| node.zone.as_str()).collect();
        (zones.iter().collect::<BTreeSet<_>>().len(), zones.len())
    }

    /// Describes the distribution for golden files: every node of a small cluster, the extremes of a large one.
    pub fn describe(&self, run: Option<&Run>) -> String {
        let mut out = String::new();
        let list = |counts: &BTreeMap<Why, usize>| -> String {
            let one = |(why, count): (&Why, &usize)| format!("{count} ({why})");
            let all: Vec<String> = counts.iter().map(one).collect();
            if all.is_empty() { "none".to_owned() } else { all.join(", ") }
        };

        if let Some(run) = run {
            let _ = writeln!(out, "settled after {} rounds", run.rounds);
            let _ = writeln!(out, "moves: {}; at least {} were needed", list(&run.moves), run.least_moves);
            if run.added + run.removed > 0 {
                let _ = writeln!(out, "voters added: {}, removed: {}", run.added, run.removed);
            }
            let _ = writeln!(out, "leaderships transferred: {}", list(&run.transfers));
            for stuck in &run.stuck {
                let _ = writeln!(out, "stuck: {stuck}");
            }
        }

        let plan = plan(&self.inventory, &self.bounds);
        let part = |part: ShareOf| format!("{} of {:.1}", part.count, part.fair);
        if plan.nodes.len() <= 8 {
            for node in &plan.nodes {
                let replicas = part(node.replicas);
                let leaders = part(node.leaders);
                let load = part(node.load);
                let zone =
                    self.inventory.nodes.iter().find(|known| known.node == node.node).map_or("", |known| &known.zone);
                let _ =
                    writeln!(out, "{} in {zone}: {replicas} replicas, {leaders} leaders, {load} requests/s", node.node);
            }
        } else {
            let kinds: [(&str, PartOf); 3] = [
                ("replicas", |node| node.replicas),
                ("leaders", |node| node.leaders),
                ("requests/s", |node| node.load),
            ];
            for (name, of) in kinds {
                if let Some((least, most)) = plan.extremes(of) {
                    let _ = writeln!(
                        out,
                        "{name}: least {} on {}, most {} on {}",
                        part(of(&least)),
                        least.node,
                        part(of(&most)),
                        most.node
                    );
                }
            }
        }

        let mut zones: BTreeMap<(usize, usize), usize> = BTreeMap::new();
        for shard in &self.inventory.shards {
            *zones.entry(self.zones_of(shard)).or_default() += 1;
        }
        for ((zones, voters), shards) in zones {
            let _ = writeln!(out, "{shards} shards have {voters} voters in {zones} zones");
        }
        out
    }
}

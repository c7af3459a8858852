//! Counts per node and table. They are computed from the inventory, and updated whenever a step is planned.
//!
//! Nodes, tables and shards are identified by their positions, in the order of their ids. Planned steps and moves in
//! progress are treated as done, so each need sees the effects of the needs before it. A shard with a planned step or a
//! change in progress is not changed again.

mod building;

use trivet_base::types::{NodeId, ReplicaId, ShardId};

use super::load::{FOLLOWING, LEADING};
use super::shares::{self, Band, Sharer, TableTotals};
use super::{Bounds, NodeState, Step, Why};
use crate::placement::disks::Disks;

/// A node and what it holds.
pub struct ModelNode {
    pub id: NodeId,
    pub zone: usize,
    pub capacity: u64,
    pub state: NodeState,
    pub reachable: bool,
    /// The node's disk is full.
    pub is_full: bool,
    /// The node would transfer any leadership away.
    pub refuses_to_lead: bool,
    /// The operator has requested that the node's replicas move away.
    pub leaves: bool,
    pub spare: bool,
    /// The node reports the use of its processors.
    pub reports_work: bool,
    /// Number of replicas on the node.
    pub held: u64,
    /// Number of shards that the node leads.
    pub led: u64,
    /// Bytes of the node's replicas.
    pub bytes: u64,
    /// Requests per second of the node's replicas, each weighted with `LEADING` or `FOLLOWING`.
    pub load: u64,
    /// The node's fair share of all replicas.
    pub share: f64,
    /// The range of replica counts that are close enough to the node's fair share.
    pub band: Band,
}

impl ModelNode {
    /// Whether new replicas may be placed here.
    pub fn can_take(&self) -> bool {
        self.stays() && self.reachable && !self.is_full
    }

    /// Whether replicas move to and from this node just to spread them evenly. Replicas on other nodes either stay
    /// where they are or have to leave anyway.
    pub fn is_evened(&self) -> bool {
        self.can_take() && !self.spare
    }

    /// Whether replicas on this node may stay.
    pub fn stays(&self) -> bool {
        self.state == NodeState::Serving
    }

    /// Whether the node may lead shards.
    pub fn can_lead(&self) -> bool {
        self.can_take() && !self.refuses_to_lead
    }
}

/// The distribution of a table over the nodes.
pub struct ModelTable {
    /// The table lies in the homes of its family, so its share of a node is what it has there.
    pub is_bound: bool,
    /// For each node, the number of its replicas of the table.
    pub held: Vec<u64>,
    /// For each node, the number of its voters of the table.
    pub voters: Vec<u64>,
    /// For each node, the number of the table's shards that it leads.
    pub led: Vec<u64>,
    /// For each node, the range of replica counts that are close enough to its share of the table.
    pub bands: Vec<Band>,
}

/// A member of a shard's group.
#[derive(Clone, Copy)]
pub struct ModelReplica {
    pub id: ReplicaId,
    pub node: usize,
    pub voter: bool,
    /// Whether it is a read replica. A new voter that its group has not accepted yet is neither that nor a voter.
    pub reader: bool,
}

/// A shard of the inventory. It names its table, nodes and zone by their positions in the model.
pub struct ModelShard {
    pub id: ShardId,
    pub table: usize,
    pub replicas: Vec<ModelReplica>,
    /// The desired number of voters.
    pub desired: usize,
    /// The desired number of read replicas.
    pub desired_readers: usize,
    /// The preferred zone of the read replicas. `None` also if no node is in that zone.
    pub reader_zone: Option<usize>,
    /// The number of voters that the shard always keeps.
    pub least: usize,
    pub leader: Option<usize>,
    /// The nodes on which the shard's family wants its voters. Empty for other shards.
    pub home: Vec<usize>,
    /// The shard shares the log of a carrier.
    pub is_guest: bool,
    pub bytes: u64,
    pub load: u64,
    /// A change is in progress or was just planned.
    pub taken: bool,
}

impl ModelShard {
    /// The number of voters.
    pub fn voters(&self) -> usize {
        self.replicas.iter().filter(|replica| replica.voter).count()
    }

    /// The number of read replicas.
    pub fn readers(&self) -> usize {
        self.replicas.iter().filter(|replica| replica.reader).count()
    }
}

/// The inventory, and the steps planned so far.
pub struct BalanceModel<'a> {
    pub bounds: &'a Bounds,
    pub nodes: Vec<ModelNode>,
    pub disks: Disks,
    /// The number of zones.
    pub zones: usize,
    pub tables: Vec<ModelTable>,
    pub shards: Vec<ModelShard>,
    /// For each node, the shards that have a replica on it.
    pub on: Vec<Vec<usize>>,
    /// Whether a change was in progress when planning began.
    pub busy: bool,
    /// Whether a step that is needed has to wait for other changes, or for a node that is silent.
    pub held_back: bool,
    pub steps: Vec<Step>,
    pub stuck: Vec<String>,
    /// The sum of the loads of all nodes.
    pub total_load: u64,
    /// The highest load of one shard, in requests per second.
    pub heaviest: u64,
    /// The capacity of the nodes that share the load.
    pub serving_capacity: u64,
    /// Number of shards that are moving.
    moving: usize,
    /// For each node, the number of moves to and from it.
    moving_at: Vec<usize>,
    transfers: usize,
}

impl BalanceModel<'_> {
    /// Computes the shares of all nodes, for each table and for all tables together.
    pub fn share_out(&mut self) {
        let sharers: Vec<Sharer> = (self.nodes.iter().enumerate())
            .filter(|(_, node)| node.is_evened())
            .map(|(at, node)| Sharer { node: at, zone: node.zone, capacity: node.capacity })
            .collect();

        // Zones without a staying node, or with only empty spares, need no voters.
        let mut in_use = vec![false; self.zones];
        for node in self.nodes.iter().filter(|node| node.stays() && (!node.spare || node.held > 0)) {
            in_use[node.zone] = true;
        }
        let zones_in_use = (in_use.iter().filter(|&&used| used).count() as u64).max(1);

        let mut wholes = vec![TableTotals { fixed: vec![0; self.zones], ..TableTotals::default() }; self.tables.len()];
        for shard in &self.shards {
            let whole = &mut wholes[shard.table];
            let voters = shard.replicas.iter().filter(|replica| replica.voter).count() as u64;
            whole.shards += 1;
            whole.replicas += shard.replicas.len() as u64;
            whole.zone.low += voters / zones_in_use;
            whole.zone.high += voters.div_ceil(zones_in_use) + (shard.replicas.len() as u64 - voters);
        }

        // Replicas that never move for evenness count as their node's share. The others are divided.
        let mut all = vec![0.0; self.nodes.len()];
        let mut shares = vec![0.0; self.nodes.len()];
        for (table, whole) in self.tables.iter_mut().zip(&mut wholes) {
            for (at, node) in self.nodes.iter().enumerate() {
                shares[at] = 0.0;
                if node.stays() && (table.is_bound || !node.is_evened()) {
                    whole.fixed[node.zone] += table.held[at];
                    whole.replicas -= table.held[at];
                    shares[at] = table.held[at] as f64;
                }
            }
            if !table.is_bound {
                shares::divide(whole, &sharers, &mut shares);
            }
            for (at, &share) in shares.iter().enumerate() {
                table.bands[at] = Band::around(share, self.bounds.tolerance);
                all[at] += share;
            }
        }

        for (node, share) in self.nodes.iter_mut().zip(all) {
            node.share = share;
            node.band = Band::around(share, self.bounds.tolerance);
        }
    }

    /// Whether a node's disk can take a replica of a shard that could also go elsewhere.
    pub fn has_space_for(&self, shard: usize, node: usize) -> bool {
        self.disks.admits(self.nodes[node].id, self.shards[shard].bytes)
    }

    /// Whether a node takes part in serving requests.
    pub fn serves(&self, node: &ModelNode) -> bool {
        node.can_lead() && (!node.spare || node.held > 0)
    }

    /// Whether a shard is ready for changes other than repairs: no change of it is planned or in progress, it has a
    /// leader, and all its voters respond.
    pub fn is_steady(&self, shard: usize) -> bool {
        let shard = &self.shards[shard];
        let present = |replica: &ModelReplica| !replica.voter || self.nodes[replica.node].reachable;
        !shard.taken && shard.leader.is_some() && shard.replicas.iter().all(present)
    }

    /// Whether a shard has a replica on a node.
    pub fn holds(&self, shard: usize, node: usize) -> bool {
        self.shards[shard].replicas.iter().any(|replica| replica.node == node)
    }

    /// How many replicas of the shard, other than `replica`, are in a zone. Those on lost or draining nodes are not
    /// counted. If `replica` is a voter, only voters are counted.
    pub fn crowd(&self, shard: usize, replica: usize, zone: usize) -> usize {
        let all = &self.shards[shard].replicas;
        let voter = all[replica].voter;
        let meets = |(at, other): &(usize, &ModelReplica)| {
            let node = &self.nodes[other.node];
            *at != replica && (other.voter || !voter) && node.zone == zone && node.stays()
        };
        all.iter().enumerate().filter(meets).count()
    }

    /// How many voters of a shard are in a zone, without those on lost or draining nodes.
    pub fn voters_in(&self, shard: usize, zone: usize) -> usize {
        let here = |replica: &&ModelReplica| {
            let node = &self.nodes[replica.node];
            replica.voter && node.zone == zone && node.stays()
        };
        self.shards[shard].replicas.iter().filter(here).count()
    }

    /// How full a node would be with one more replica, relative to its share. For a hot spare, the share is computed
    /// from its capacity.
    pub fn fullness(&self, node: usize) -> f64 {
        let node = &self.nodes[node];
        let share = if node.spare { self.share_of_capacity(node.capacity) } else { node.share };
        (node.held + 1) as f64 / share.max(f64::MIN_POSITIVE)
    }

    fn share_of_capacity(&self, capacity: u64) -> f64 {
        let evened = self.nodes.iter().filter(|node| node.is_evened());
        let (share, all) = evened.fold((0.0, 0), |(share, all), node| (share + node.share, all + node.capacity));
        if all == 0 { capacity as f64 } else { share * capacity as f64 / all as f64 }
    }

    /// Whether the limit on simultaneous moves is reached.
    pub fn is_full(&self) -> bool {
        self.moving >= self.bounds.moves_max
    }

    /// Whether the limits per node allow one more move between two nodes. There is no limit for a lost node.
    pub fn allows_move(&self, from: usize, to: usize) -> bool {
        let is_below_limit = |node: usize| self.moving_at[node] < self.bounds.moves_per_node_max;
        (self.nodes[from].state == NodeState::Lost || is_below_limit(from)) && is_below_limit(to)
    }

    /// Whether any shard is moving, or will move by a planned step.
    pub fn is_moving(&self) -> bool {
        self.moving > 0
    }

    /// How many more leaderships may be transferred.
    pub fn transfers_left(&self) -> usize {
        self.bounds.transfers_max.saturating_sub(self.transfers)
    }

    /// Plans a move. If the replica leads, its replacement will lead.
    pub fn relocate(&mut self, shard: usize, replica: usize, to: usize, why: Why) {
        let ModelReplica { id, node: from, .. } = self.shards[shard].replicas[replica];
        debug_assert!(
            !self.shards[shard].taken && !self.holds(shard, to),
            "a shard has one change at a time and one replica per node"
        );

        self.steps.push(Step::Move { shard: self.shards[shard].id, replica: id, to: self.nodes[to].id, why });
        self.moving += 1;
        self.moving_at[from] += 1;
        self.moving_at[to] += 1;
        self.disks.reserve(self.nodes[to].id, self.shards[shard].bytes);

        let led = self.shards[shard].leader == Some(from);
        if led {
            self.clear_leader(shard);
        }
        self.take_away(shard, self.shards[shard].replicas[replica]);
        self.shards[shard].replicas[replica].node = to;
        self.put(shard, self.shards[shard].replicas[replica]);
        if led {
            self.set_leader(shard, to);
        }
        self.shards[shard].taken = true;
    }

    /// Plans one more replica of a shard. The leader sends it the data, so this also counts as a move from the leader's
    /// node.
    pub fn add(&mut self, shard: usize, to: usize, voter: bool, why: Why) {
        debug_assert!(
            !self.shards[shard].taken && !self.holds(shard, to),
            "a shard has one change at a time and one replica per node"
        );

        self.steps.push(Step::Add { shard: self.shards[shard].id, to: self.nodes[to].id, voter, why });
        self.moving += 1;
        self.moving_at[to] += 1;
        if let Some(leader) = self.shards[shard].leader {
            self.moving_at[leader] += 1;
        }

        // The replica gets its id when the step is carried out.
        let replica = ModelReplica { id: ReplicaId(0), node: to, voter, reader: !voter };
        self.shards[shard].replicas.push(replica);
        self.put(shard, replica);
        self.shards[shard].taken = true;
    }

    /// Plans to remove a replica that does not lead its shard.
    pub fn remove(&mut self, shard: usize, replica: usize, why: Why) {
        debug_assert!(!self.shards[shard].taken, "a shard has one change at a time");
        let gone = self.shards[shard].replicas.remove(replica);
        self.steps.push(Step::Remove { shard: self.shards[shard].id, replica: gone.id, why });
        self.moving += 1;
        self.moving_at[gone.node] += 1;
        self.take_away(shard, gone);
        self.shards[shard].taken = true;
    }

    /// Plans to transfer a leadership to the voter on `to`.
    pub fn transfer(&mut self, shard: usize, to: usize, why: Why) {
        debug_assert!(!self.shards[shard].taken, "a shard has one change at a time");
        self.steps.push(Step::Transfer { shard: self.shards[shard].id, to: self.nodes[to].id, why });
        self.transfers += 1;
        self.clear_leader(shard);
        self.set_leader(shard, to);
        self.shards[shard].taken = true;
    }

    fn put(&mut self, shard: usize, ModelReplica { node, voter, .. }: ModelReplica) {
        let ModelShard { table, bytes, load, .. } = self.shards[shard];
        self.tables[table].held[node] += 1;
        self.tables[table].voters[node] += u64::from(voter);
        self.on[node].push(shard);

        let node = &mut self.nodes[node];
        node.held += 1;
        node.bytes = node.bytes.saturating_add(bytes);
        node.load += FOLLOWING * load;
    }

    fn take_away(&mut self, shard: usize, ModelReplica { node, voter, .. }: ModelReplica) {
        let ModelShard { table, bytes, load, .. } = self.shards[shard];
        self.tables[table].held[node] -= 1;
        self.tables[table].voters[node] -= u64::from(voter);
        self.on[node].retain(|&held| held != shard);

        let node = &mut self.nodes[node];
        node.held -= 1;
        node.bytes = node.bytes.saturating_sub(bytes);
        node.load -= FOLLOWING * load;
    }

    fn set_leader(&mut self, shard: usize, node: usize) {
        let ModelShard { table, load, .. } = self.shards[shard];
        self.shards[shard].leader = Some(node);
        self.tables[table].led[node] += 1;
        self.nodes[node].led += 1;
        self.nodes[node].load += (LEADING - FOLLOWING) * load;
    }

    fn clear_leader(&mut self, shard: usize) {
        let ModelShard { table, load, leader, .. } = self.shards[shard];
        let Some(node) = leader else { return };
        self.shards[shard].leader = None;
        self.tables[table].led[node] -= 1;
        self.nodes[node].led -= 1;
        self.nodes[node].load -= (LEADING - FOLLOWING) * load;
    }
}

//! Builds the model from the inventory. A move in progress counts as done.

use std::collections::BTreeMap;

use trivet_base::types::{NodeId, ShardId, TableId};

use super::{BalanceModel, ModelNode, ModelReplica, ModelShard, ModelTable};
use crate::placement::CAPACITY_MAX;
use crate::placement::balance::shares::Band;
use crate::placement::balance::{Bounds, Faults, Inventory, Moving, NodeEntry, NodeState, ShardEntry};
use crate::placement::homes::Arrangement;

impl<'a> BalanceModel<'a> {
    /// Builds the model of an inventory.
    pub fn new(
        faults: &Faults,
        arrangement: &Arrangement,
        inventory: &Inventory,
        bounds: &'a Bounds,
    ) -> BalanceModel<'a> {
        let mut model = BalanceModel {
            bounds,
            nodes: Vec::new(),
            disks: faults.disks.clone(),
            zones: 0,
            tables: Vec::new(),
            shards: Vec::new(),
            on: Vec::new(),
            busy: false,
            held_back: false,
            steps: Vec::new(),
            stuck: Vec::new(),
            total_load: 0,
            heaviest: 0,
            serving_capacity: 0,
            moving: 0,
            moving_at: Vec::new(),
            transfers: 0,
        };

        let positions = model.read_nodes(inventory, faults);
        let tables = model.read_tables(inventory);
        model.read_shards(inventory, &tables, &positions);
        model.read_homes(arrangement, &positions);

        model.total_load = model.nodes.iter().map(|node| node.load).sum();
        model.heaviest = model.shards.iter().map(|shard| shard.load).max().unwrap_or(0);
        model.serving_capacity = model.nodes.iter().filter(|node| model.serves(node)).map(|node| node.capacity).sum();
        model.share_out();
        model
    }

    fn read_nodes(&mut self, inventory: &Inventory, faults: &Faults) -> BTreeMap<NodeId, usize> {
        let mut zones: BTreeMap<&str, usize> = inventory.nodes.iter().map(|node| (node.zone.as_str(), 0)).collect();
        for (number, zone) in zones.values_mut().enumerate() {
            *zone = number;
        }
        self.zones = zones.len().max(1);

        // Replicas may lie on nodes that the inventory does not list. These nodes count as lost.
        let mut known: BTreeMap<NodeId, Option<&NodeEntry>> =
            inventory.nodes.iter().map(|node| (node.node, Some(node))).collect();
        for shard in &inventory.shards {
            for replica in &shard.replicas {
                known.entry(replica.node).or_insert(None);
            }
            if let Some(moving) = shard.moving {
                known.entry(moving.to).or_insert(None);
            }
        }

        self.nodes = known
            .iter()
            .map(|(&id, node)| ModelNode {
                id,
                zone: node.map_or(0, |node| zones[node.zone.as_str()]),
                capacity: node.map_or(0, |node| u64::from(node.capacity.min(CAPACITY_MAX))),
                state: match node {
                    None => NodeState::Lost,
                    Some(node) if node.capacity == 0 && node.standing == NodeState::Serving => NodeState::Draining,
                    Some(node) => node.standing,
                },
                reachable: node.is_some_and(|node| node.reachable && node.standing != NodeState::Lost),
                is_full: faults.full.contains(&id),
                refuses_to_lead: faults.not_leading.contains(&id),
                leaves: node
                    .is_none_or(|node| node.leaves || node.standing == NodeState::Draining || node.capacity == 0),
                spare: node.is_some_and(|node| node.spare),
                reports_work: node.is_some_and(|node| node.processors.is_some()),
                held: 0,
                led: 0,
                bytes: 0,
                load: 0,
                share: 0.0,
                band: Band::default(),
            })
            .collect();

        self.on = vec![Vec::new(); self.nodes.len()];
        self.moving_at = vec![0; self.nodes.len()];
        known.into_keys().enumerate().map(|(at, id)| (id, at)).collect()
    }

    /// Creates the empty counts of each table. Returns the positions of the tables.
    fn read_tables(&mut self, inventory: &Inventory) -> BTreeMap<TableId, usize> {
        let nodes = self.nodes.len();
        let mut tables: BTreeMap<TableId, usize> = user_shards(inventory).map(|shard| (shard.table, 0)).collect();
        for (at, table) in tables.values_mut().enumerate() {
            *table = at;
        }

        self.tables = tables
            .keys()
            .map(|_| ModelTable {
                is_bound: false,
                held: vec![0; nodes],
                voters: vec![0; nodes],
                led: vec![0; nodes],
                bands: vec![Band::default(); nodes],
            })
            .collect();
        tables
    }

    fn read_shards(
        &mut self,
        inventory: &Inventory,
        tables: &BTreeMap<TableId, usize>,
        positions: &BTreeMap<NodeId, usize>,
    ) {
        let mut sorted: Vec<_> = user_shards(inventory).collect();
        sorted.sort_by_key(|shard| shard.shard);
        for shard in sorted {
            let mut replicas: Vec<ModelReplica> = shard
                .replicas
                .iter()
                .map(|replica| ModelReplica {
                    id: replica.replica,
                    node: positions[&replica.node],
                    voter: replica.voter,
                    reader: replica.reader,
                })
                .collect();
            let mut leader = shard.leader.and_then(|leader| positions.get(&leader).copied());

            if shard.is_busy() {
                self.busy = true;
                self.moving += 1;
            }
            if let Some(Moving { replica, to }) = shard.moving {
                let to = positions[&to];
                self.moving_at[to] += 1;
                if let Some(at) = replicas.iter().position(|member| member.id == replica) {
                    let from = replicas[at].node;
                    replicas[at].node = to;
                    self.moving_at[from] += 1;
                    // The inventory may list the new replica too. It is counted once, in place of the replica that it
                    // replaces.
                    let mut places = 0..;
                    replicas.retain(|member| places.next() == Some(at) || member.node != to);
                    leader = leader.map(|node| if node == from { to } else { node });
                }
            }

            let leader = leader.filter(|&at| replicas.iter().any(|member| member.node == at));
            self.shards.push(ModelShard {
                id: shard.shard,
                table: tables[&shard.table],
                replicas,
                desired: shard.desired,
                desired_readers: shard.desired_readers,
                reader_zone: (shard.reader_zone.as_deref()).and_then(|zone| {
                    let node = inventory.nodes.iter().find(|node| node.zone == zone)?;
                    Some(self.nodes[positions[&node.node]].zone)
                }),
                least: shard.least,
                leader,
                home: Vec::new(),
                is_guest: shard.carrier.is_some(),
                bytes: shard.bytes,
                // Limit the load, so that no sum overflows.
                load: shard.load.min(u32::MAX.into()),
                taken: shard.is_busy(),
            });
        }

        for at in 0..self.shards.len() {
            for replica in self.shards[at].replicas.clone() {
                self.put(at, replica);
            }
            if let Some(leader) = self.shards[at].leader {
                self.set_leader(at, leader);
            }
        }
    }

    fn read_homes(&mut self, arrangement: &Arrangement, positions: &BTreeMap<NodeId, usize>) {
        for shard in self.shards.iter().filter(|shard| arrangement.bound.contains(&shard.id)) {
            self.tables[shard.table].is_bound = true;
        }

        for home in arrangement.homes() {
            for id in &home.shards {
                let Ok(at) = self.shards.binary_search_by_key(id, |shard| shard.id) else { continue };
                self.shards[at].home = home.voters.iter().map(|node| positions[node]).collect();
            }
        }
    }
}

/// All shards but shard 0, which has a replica on every node.
fn user_shards(inventory: &Inventory) -> impl Iterator<Item = &ShardEntry> {
    inventory.shards.iter().filter(|shard| shard.shard != ShardId::SYSTEM)
}

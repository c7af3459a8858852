//! Judges the free disk space of nodes: which ones must give replicas away, and which ones can take them.
//!
//! Both limits grow with a node's data, because compactions and further writes do. A node takes replicas only well above
//! the limit at which they leave, so they do not move back and forth.

use std::collections::BTreeMap;

use trivet_base::types::NodeId;
use trivet_node::SpaceReport;

use super::balance::Inventory;

/// Replicas leave a node that has less free space than this.
const SHORT: Margin = Margin { reserves: 2, data_divisor: 8 };
/// A node takes replicas if it keeps this much free space.
const AMPLE: Margin = Margin { reserves: 3, data_divisor: 4 };

/// An amount of free space: a multiple of the node's reserve, and a part of its data.
struct Margin {
    reserves: u64,
    data_divisor: u64,
}

#[derive(Clone, Copy, Debug)]
struct Disk {
    space: SpaceReport,
    /// Bytes of the node's replicas.
    held: u64,
    /// The part of `held` that may still be on its way, so that the reported free space does not show it.
    arriving: u64,
}

impl Disk {
    fn needs(&self, margin: &Margin) -> u64 {
        self.space.reserve.saturating_mul(margin.reserves).saturating_add(self.held / margin.data_divisor)
    }

    fn with(self, bytes: u64) -> Disk {
        Disk { held: self.held.saturating_add(bytes), arriving: self.arriving.saturating_add(bytes), ..self }
    }
}

/// The disks of the nodes. A node that reports none counts as having enough space.
#[derive(Clone, Debug, Default)]
pub struct Disks(BTreeMap<NodeId, Disk>);

impl Disks {
    /// Combines the reported space with the replicas of the inventory.
    pub fn new(reported: impl Iterator<Item = (NodeId, SpaceReport)>, inventory: &Inventory) -> Disks {
        let mut disks = Disks(reported.map(|(node, space)| (node, Disk { space, held: 0, arriving: 0 })).collect());
        for shard in &inventory.shards {
            for replica in &shard.replicas {
                if shard.is_busy() {
                    disks.reserve(replica.node, shard.bytes);
                } else if let Some(disk) = disks.0.get_mut(&replica.node) {
                    disk.held = disk.held.saturating_add(shard.bytes);
                }
            }
        }
        disks
    }

    /// Whether replicas should leave the node.
    pub fn is_short(&self, node: NodeId) -> bool {
        self.0.get(&node).is_some_and(|disk| disk.space.free < disk.needs(&SHORT))
    }

    /// Whether the node has ample space even with this many more bytes.
    pub fn has_space(&self, node: NodeId, bytes: u64) -> bool {
        let filled = self.0.get(&node).map(|disk| disk.with(bytes));
        filled.is_none_or(|disk| disk.space.free.saturating_sub(disk.arriving) >= disk.needs(&AMPLE))
    }

    /// Whether a replica may move to the node for evenness or load. If no node has ample space, none is preferred.
    pub fn admits(&self, node: NodeId, bytes: u64) -> bool {
        self.has_space(node, bytes) || self.0.values().all(|disk| disk.space.free < disk.needs(&AMPLE))
    }

    /// Counts bytes that are on their way to the node.
    pub fn reserve(&mut self, node: NodeId, bytes: u64) {
        self.0.entry(node).and_modify(|disk| *disk = disk.with(bytes));
    }
}

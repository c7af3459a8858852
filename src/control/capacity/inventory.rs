//! The input of the capacity model: the nodes with their measurements, and the Raft groups with their traffic.

use serde::{Deserialize, Serialize};
use trivet_base::catalog::NodeState;
use trivet_base::types::{LeaderPriority, NodeId};

/// The cluster at one moment. Groups name a node by its position in `hosts`.
#[derive(Clone, Debug, Default)]
pub struct CapacityInventory {
    pub hosts: Vec<Host>,
    pub groups: Vec<MeasuredGroup>,
}

/// A node with its desired state and its measurements.
#[derive(Clone, Debug)]
pub struct Host {
    pub id: NodeId,
    pub zone: String,
    pub state: NodeState,
    pub alive: bool,
    pub priority: LeaderPriority,
    /// `None` if the node is down or has just started; likewise `disk`.
    pub processor: Option<Processor>,
    pub disk: Option<Disk>,
}

impl Host {
    /// Whether the node runs but lacks a measurement.
    pub fn is_unmeasured(&self) -> bool {
        self.alive && (self.processor.is_none() || self.disk.is_none())
    }
}

/// The recent processor use of a node, in cores.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Processor {
    /// Nodes with the same number share a machine.
    pub machine: u64,
    /// What the node uses; above zero.
    pub used: f64,
    /// What its threads and its quota allow; above zero.
    pub limit: f64,
    /// What no process of the machine uses.
    pub idle: f64,
}

/// The disk of a node.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Disk {
    /// Nodes with the same number share a file system.
    pub device: u64,
    /// Bytes that can be written before the node refuses writes.
    pub left: u64,
    pub forecast: Forecast,
}

/// When a disk will be full.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Forecast {
    /// The disk has not been observed for long enough.
    Unknown,
    /// The free space does not shrink.
    Steady,
    /// After this many seconds.
    FullIn(u64),
}

/// A Raft group: a shard, or a carrier with all its guests.
#[derive(Clone, Debug)]
pub struct MeasuredGroup {
    /// The name for operators, such as `shard 4`.
    pub name: String,
    /// The catalog has a replica on every node, so its replicas say nothing about the needed number of nodes.
    pub is_catalog: bool,
    /// The replicas by id, which is the order in which they campaign.
    pub replicas: Vec<MeasuredReplica>,
    /// The leader's position in `replicas`.
    pub leader: Option<usize>,
    /// The replicas that its table asks for.
    pub copies: usize,
    /// The size of one replica.
    pub bytes: u64,
    pub traffic: Traffic,
}

/// A member of a group.
#[derive(Clone, Copy, Debug)]
pub struct MeasuredReplica {
    pub host: usize,
    pub voter: bool,
    /// False if the replica has failed, is missing or needs a snapshot, or if its node is down.
    pub works: bool,
    /// The calls that this replica answers per second.
    pub calls: f64,
}

/// What a group does per second, as its leader counts it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Traffic {
    /// Keys that the group writes per second.
    pub keys: f64,
    /// Log entries per second. One entry can hold many writes.
    pub entries: f64,
    /// Confirmations of the leadership.
    pub confirmations: f64,
}

impl MeasuredGroup {
    /// The number of voters that form a quorum.
    pub fn majority(&self) -> usize {
        self.replicas.iter().filter(|replica| replica.voter).count() / 2 + 1
    }
}

//! Nodes, the topology that clients use for routing, and the status of the cluster.

use trivet_base::types::{ClusterId, Error, Incarnation, Level, NodeId, Problem, ProblemCode, Result};

use super::tables::{ShardDetails, TableDetails};
use crate::proto::v1;

/// A node as described to clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeDetails {
    /// The id that the operator gave the node.
    pub id: NodeId,
    /// `host:port` of the node's gRPC server.
    pub address: String,
    /// `host:port` of the node's HTTP server.
    pub http_address: String,
    /// The node's failure zone. Empty if it has none.
    pub zone: String,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// Whether the node that sent this description gets responses from the described node.
    pub alive: bool,
    /// The Trivet version that the node runs.
    pub version: String,
    /// The node's desired state: `serving`, `spare` or `draining`.
    pub standing: String,
    /// Number of replicas that the node holds, including that of the system table. None if the node was not queried.
    pub replicas: Option<u32>,
    /// Number of shards that the node leads. None if the node was not queried.
    pub leaders: Option<u32>,
}

impl From<NodeDetails> for v1::NodeInfo {
    fn from(node: NodeDetails) -> v1::NodeInfo {
        v1::NodeInfo {
            id: node.id.0,
            address: node.address,
            http_address: node.http_address,
            zone: node.zone,
            incarnation: node.incarnation.0,
            alive: node.alive,
            version: node.version,
            standing: node.standing,
            replicas: node.replicas,
            leaders: node.leaders,
        }
    }
}

impl From<v1::NodeInfo> for NodeDetails {
    fn from(node: v1::NodeInfo) -> NodeDetails {
        NodeDetails {
            id: NodeId(node.id),
            address: node.address,
            http_address: node.http_address,
            zone: node.zone,
            incarnation: Incarnation(node.incarnation),
            alive: node.alive,
            version: node.version,
            standing: node.standing,
            replicas: node.replicas,
            leaders: node.leaders,
        }
    }
}

/// Everything that a client needs for routing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    /// The id of the cluster, which tells it from another one at the same address.
    pub cluster: ClusterId,
    /// Revision of the catalog at the node that sent the topology. Of two topologies, the one with the higher revision
    /// is newer.
    pub revision: u64,
    /// All members, including those that do not respond.
    pub nodes: Vec<NodeDetails>,
    /// The tables that serve requests.
    pub tables: Vec<TableDetails>,
    /// The feature level of the cluster.
    pub level: Level,
}

impl From<Topology> for v1::TopologyResponse {
    fn from(topology: Topology) -> v1::TopologyResponse {
        v1::TopologyResponse {
            cluster: topology.cluster.0,
            revision: topology.revision,
            nodes: topology.nodes.into_iter().map(Into::into).collect(),
            tables: topology.tables.into_iter().map(Into::into).collect(),
            // The service adds them.
            rules: None,
            level: topology.level.0,
        }
    }
}

impl TryFrom<v1::TopologyResponse> for Topology {
    type Error = Error;

    fn try_from(topology: v1::TopologyResponse) -> Result<Topology> {
        Ok(Topology {
            cluster: ClusterId(topology.cluster),
            revision: topology.revision,
            level: Level(topology.level),
            nodes: topology.nodes.into_iter().map(Into::into).collect(),
            tables: topology.tables.into_iter().map(TryInto::try_into).collect::<Result<_>>()?,
        })
    }
}

/// The state of the cluster as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterStatus {
    /// The cluster to which the reporting node belongs.
    pub cluster: ClusterId,
    /// The node that reports the status.
    pub node: NodeId,
    /// Whether the reporting node found no problems.
    pub healthy: bool,
    /// The problems, one sentence each.
    pub problems: Vec<String>,
    /// The same problems and then the warnings, each with code and remedy.
    pub findings: Vec<Problem>,
    /// Current activities that are not problems, one sentence each.
    pub notes: Vec<String>,
    /// All members, including those that do not respond.
    pub nodes: Vec<NodeDetails>,
    /// The tables, each with its shards and their leaders.
    pub tables: Vec<TableDetails>,
    /// The system table's shard.
    pub system: Option<ShardDetails>,
}

impl ClusterStatus {
    /// Whether the cluster is healthy and all new replicas are complete. A replica that is only being moved or added
    /// leaves the cluster healthy.
    pub fn is_complete(&self) -> bool {
        self.healthy && self.findings.iter().all(|problem| problem.code != ProblemCode::ReplicaJoining.as_str())
    }
}

impl From<ClusterStatus> for v1::StatusResponse {
    fn from(status: ClusterStatus) -> v1::StatusResponse {
        v1::StatusResponse {
            cluster: status.cluster.0,
            node: status.node.0,
            healthy: status.healthy,
            problems: status.problems,
            findings: status.findings.into_iter().map(Into::into).collect(),
            notes: status.notes,
            nodes: status.nodes.into_iter().map(Into::into).collect(),
            tables: status.tables.into_iter().map(Into::into).collect(),
            system: status.system.map(Into::into),
        }
    }
}

impl TryFrom<v1::StatusResponse> for ClusterStatus {
    type Error = Error;

    fn try_from(status: v1::StatusResponse) -> Result<ClusterStatus> {
        Ok(ClusterStatus {
            cluster: ClusterId(status.cluster),
            node: NodeId(status.node),
            healthy: status.healthy,
            problems: status.problems,
            findings: status.findings.into_iter().map(Into::into).collect(),
            notes: status.notes,
            nodes: status.nodes.into_iter().map(Into::into).collect(),
            tables: status.tables.into_iter().map(TryInto::try_into).collect::<Result<_>>()?,
            system: status.system.map(Into::into),
        })
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use trivet_base::types::{
        Epoch, Partitioning, ReplicaId, ReplicaRole, ShardId, TableDescriptor, TableId, TableState,
    };

    use super::*;
    use crate::admin::{ReplicaDetails, ShardLoad};

    fn topology() -> Topology {
        let replicas = (1..=3).map(|id| ReplicaDetails { id: ReplicaId(id), node: NodeId(id), voter: id != 3 });
        let shard = ShardDetails {
            id: ShardId(4),
            table: TableId(2),
            start: Bytes::from_static(b"\0\0\0\x02"),
            end: Bytes::from_static(b"\0\0\0\x03"),
            epoch: Epoch(7),
            replicas: replicas.collect(),
            leader: Some(NodeId(2)),
            term: Some(3),
            last_log: None,
            applied: Some(0),
            settled: Some(true),
            carrier: Some(ShardId(9)),
            load: Some(ShardLoad { bytes: 1 << 20, requests: 12, written: 5 }),
        };
        let table = |id, name: &str, partitioning| TableDescriptor {
            id: TableId(id),
            name: name.to_owned(),
            partitioning,
            replication: 3,
            desired_replication: None,
            read_replicas: 2,
            read_replica_zone: Some("east".to_owned()),
            history_ms: 9,
            default_ttl_ms: None,
            state: TableState::Ready,
            view: None,
            set: None,
        };
        let node = NodeDetails {
            id: NodeId(1),
            address: "127.0.0.1:7401".to_owned(),
            http_address: "127.0.0.1:7501".to_owned(),
            zone: "a".to_owned(),
            incarnation: Incarnation(11),
            alive: true,
            version: "1.0".to_owned(),
            standing: "draining".to_owned(),
            replicas: Some(7),
            leaders: Some(0),
        };
        let grouped = Partitioning::Range { group_delimiter: Some(":".to_owned()) };
        Topology {
            level: Level::NEWEST,
            cluster: ClusterId(5),
            revision: 6,
            nodes: vec![node],
            tables: vec![
                TableDetails { table: table(2, "orders", Partitioning::Hash), shards: vec![shard.clone(), shard] },
                TableDetails { table: table(3, "names", grouped), shards: vec![] },
            ],
        }
    }

    #[test]
    fn cluster_topology_and_status_survive_encoding_and_decoding() {
        let topology = topology();
        assert_eq!(Topology::try_from(v1::TopologyResponse::from(topology.clone())), Ok(topology.clone()));
        let status = ClusterStatus {
            cluster: topology.cluster,
            node: NodeId(1),
            healthy: false,
            problems: vec!["node 3 is down".to_owned()],
            findings: vec![Problem::of_node(trivet_base::types::ProblemCode::DiskSlow, NodeId(2), "slow")],
            notes: vec!["node 2 drains".to_owned()],
            nodes: topology.nodes.clone(),
            tables: topology.tables.clone(),
            system: topology.tables[0].shards.first().cloned(),
        };
        assert_eq!(ClusterStatus::try_from(v1::StatusResponse::from(status.clone())), Ok(status));
    }

    #[test]
    fn shard_details_can_be_converted_to_a_routing_descriptor_and_back() {
        let shard = topology().tables[0].shards[0].clone();
        let descriptor = shard.descriptor();
        assert!(descriptor.contains(b"\0\0\0\x02anything"));
        assert_eq!(descriptor.replicas[2].role, ReplicaRole::Learner);
        let back = ShardDetails::of(&descriptor);
        assert_eq!((back.replicas, back.start, back.epoch), (shard.replicas, shard.start, shard.epoch));
    }
}

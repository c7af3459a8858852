//! The start options that concern a node's membership.

use std::collections::BTreeMap;

use trivet_base::runtime::Clock;
use trivet_base::types::NodeId;
use trivet_wire::Credentials;

/// The start options of a node as a member of its cluster.
#[derive(Clone, Debug)]
pub struct MemberOptions {
    /// The node's id, chosen by its operator.
    pub id: NodeId,
    /// Address at which other nodes reach the node's gRPC server, `host:port`.
    pub address: String,
    /// Address of the node's HTTP server, `host:port`.
    pub http_address: String,
    /// The node's failure zone.
    pub zone: String,
    /// This program's version.
    pub version: String,
    /// How the node becomes a member if its data directory is empty.
    pub bootstrap: Bootstrap,
    /// How the node secures its connections to other nodes.
    pub credentials: Credentials,
    /// The clocks that the node uses.
    pub clock: Clock,
}

/// How a node with an empty data directory becomes a member. A node that is already a member uses the addresses in this
/// option only to find the other members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bootstrap {
    /// Bootstrap a cluster with the nodes in `peers`, which include this node. If the cluster already exists, join it.
    Found {
        /// The gRPC address of each node, `host:port`.
        peers: BTreeMap<NodeId, String>,
    },
    /// Join the cluster of the nodes at these addresses. One reachable node is enough.
    Join {
        /// The gRPC addresses of the nodes, `host:port`.
        addresses: Vec<String>,
    },
}

//! The results of `Cluster.Probe`: canary reads and writes on request, and the nodes' counts of client calls.

use trivet_base::limits::Health;
use trivet_base::types::{NodeId, ShardId};

use crate::proto::v1;

/// One canary read or write.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Probe {
    /// The shard or carrier whose Raft group was probed.
    pub group: ShardId,
    /// Whether the probe was a write.
    pub write: bool,
    /// The duration in microseconds, including retries.
    pub took_us: u64,
    /// The reason of the last error, if the probe failed.
    pub failure: Option<String>,
}

/// One node's part of a [`ProbeReport`].
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct NodeProbes {
    /// The node that sent the probes and counted the calls.
    pub node: NodeId,
    /// The probes that the node has sent for this report.
    pub probes: Vec<Probe>,
    /// The reads and writes that clients have sent to the node since it started.
    pub calls: Health,
}

/// The probes of one page of Raft groups.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProbeReport {
    /// The nodes that responded.
    pub nodes: Vec<NodeProbes>,
    /// The nodes that did not respond. Their share of the groups has no probes.
    pub missing: Vec<NodeId>,
    /// The first group of the next page; `None` on the last page.
    pub next: Option<ShardId>,
}

impl From<ProbeReport> for v1::ProbeResponse {
    fn from(ProbeReport { nodes, missing, next }: ProbeReport) -> v1::ProbeResponse {
        let probe =
            |Probe { group, write, took_us, failure }| v1::ProbeResult { group: group.0, write, took_us, failure };
        let node = |NodeProbes { node, probes, calls }| v1::NodeProbes {
            node: node.0,
            probes: probes.into_iter().map(probe).collect(),
            calls: calls.calls,
            failed_calls: calls.faults,
            calls_took_us: calls.micros,
        };

        v1::ProbeResponse {
            nodes: nodes.into_iter().map(node).collect(),
            missing: missing.into_iter().map(|node| node.0).collect(),
            next_group: next.map(|group| group.0),
        }
    }
}

impl From<v1::ProbeResponse> for ProbeReport {
    fn from(v1::ProbeResponse { nodes, missing, next_group }: v1::ProbeResponse) -> ProbeReport {
        let probe = |result| {
            let v1::ProbeResult { group, write, took_us, failure } = result;
            Probe { group: ShardId(group), write, took_us, failure }
        };
        let node = |part: v1::NodeProbes| NodeProbes {
            node: NodeId(part.node),
            probes: part.probes.into_iter().map(probe).collect(),
            calls: Health { calls: part.calls, faults: part.failed_calls, micros: part.calls_took_us },
        };

        ProbeReport {
            nodes: nodes.into_iter().map(node).collect(),
            missing: missing.into_iter().map(NodeId).collect(),
            next: next_group.map(ShardId),
        }
    }
}

//! How evenly the cluster is balanced, what is moving, and the desired state of the nodes.

use std::time::Duration;

use trivet_base::types::{NodeId, ShardId};

use crate::proto::v1;

/// How the cluster is balanced, and what will move next.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct BalanceReport {
    /// Whether automatic balancing is paused.
    pub paused: bool,
    /// Whether nothing is moving and nothing needs to move.
    pub settled: bool,
    /// The shards whose members are changing.
    pub moving: Vec<ShardId>,
    /// The steps that the balancer would start now, most urgent first, one sentence each.
    pub steps: Vec<String>,
    /// Problems that the balancer cannot solve. Each is one sentence that says what the operator can do.
    pub stuck: Vec<String>,
    /// The actual and the fair share of each node.
    pub nodes: Vec<NodeShare>,
}

/// A node's replicas, leaderships and load, compared with its fair share.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct NodeShare {
    /// The node that these numbers describe.
    pub node: NodeId,
    /// The node's desired state: `serving`, `spare` or `draining`.
    pub standing: String,
    /// Whether the node counts as lost: it has not responded for so long that its replicas are rebuilt on other nodes.
    pub lost: bool,
    /// Number of replicas that the node should hold, not counting its replica of the catalog.
    pub replicas: u64,
    /// The node's fair share of the replicas.
    pub replicas_fair: f64,
    /// Number of shards that the node leads.
    pub leaders: u64,
    /// The node's fair share of the leaderships.
    pub leaders_fair: f64,
    /// Number of requests that the node serves per second.
    pub load: u64,
    /// The node's fair share of the requests.
    pub load_fair: f64,
    /// How long the node has not responded. None if the node responds.
    pub silent: Option<Duration>,
    /// Time until the node's replicas are rebuilt on other nodes. None if the node responds.
    pub replaced_in: Option<Duration>,
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

impl From<BalanceReport> for v1::BalanceResponse {
    fn from(report: BalanceReport) -> v1::BalanceResponse {
        v1::BalanceResponse {
            paused: report.paused,
            settled: report.settled,
            moving: report.moving.into_iter().map(|shard| shard.0).collect(),
            steps: report.steps,
            stuck: report.stuck,
            nodes: report.nodes.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<v1::BalanceResponse> for BalanceReport {
    fn from(report: v1::BalanceResponse) -> BalanceReport {
        BalanceReport {
            paused: report.paused,
            settled: report.settled,
            moving: report.moving.into_iter().map(ShardId).collect(),
            steps: report.steps,
            stuck: report.stuck,
            nodes: report.nodes.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<NodeShare> for v1::NodeShare {
    fn from(share: NodeShare) -> v1::NodeShare {
        v1::NodeShare {
            node: share.node.0,
            standing: share.standing,
            lost: share.lost,
            replicas: share.replicas,
            replicas_fair: share.replicas_fair,
            leaders: share.leaders,
            leaders_fair: share.leaders_fair,
            load: share.load,
            load_fair: share.load_fair,
            silent_ms: share.silent.map(millis),
            replaced_in_ms: share.replaced_in.map(millis),
        }
    }
}

impl From<v1::NodeShare> for NodeShare {
    fn from(share: v1::NodeShare) -> NodeShare {
        NodeShare {
            node: NodeId(share.node),
            standing: share.standing,
            lost: share.lost,
            replicas: share.replicas,
            replicas_fair: share.replicas_fair,
            leaders: share.leaders,
            leaders_fair: share.leaders_fair,
            load: share.load,
            load_fair: share.load_fair,
            silent: share.silent_ms.map(Duration::from_millis),
            replaced_in: share.replaced_in_ms.map(Duration::from_millis),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn balance_reports_survive_encoding_and_decoding() {
        let node = NodeShare {
            node: NodeId(3),
            standing: "draining".to_owned(),
            lost: true,
            replicas: 12,
            replicas_fair: 0.5,
            leaders: 4,
            leaders_fair: 0.25,
            load: 900,
            load_fair: 0.125,
            silent: Some(Duration::from_secs(9)),
            replaced_in: None,
        };
        let report = BalanceReport {
            paused: true,
            settled: false,
            moving: vec![ShardId(4)],
            steps: vec!["move r1 of s4 to n2: its node drains".to_owned()],
            stuck: vec!["add a node".to_owned()],
            nodes: vec![node],
        };
        assert_eq!(BalanceReport::from(v1::BalanceResponse::from(report.clone())), report);
    }
}

//! Combines the slow calls and the table loads of all nodes. Neither needs a quorum.

use std::cmp::Reverse;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::types::{NodeId, TableId};
use trivet_node::monitor::{LoadAsk, SLOW_CALLS_MAX, SlowAsk};
use trivet_node::peers::ask::Question;
use trivet_wire::admin::{SlowCalls, TableLoad, TableLoads};

use super::Control;

/// How long to wait for each node. A client asks another node after two seconds.
const GATHER_TIMEOUT: Duration = Duration::from_millis(1_500);

impl Control {
    /// The newest slow calls of all nodes that ended within the `last` time. Zero means no restriction, for both
    /// parameters; the result never has more than [`SLOW_CALLS_MAX`] calls.
    pub async fn slow_calls(&self, last: Duration, limit: usize) -> SlowCalls {
        let last = if last.is_zero() { Duration::MAX } else { last };
        let limit = if limit == 0 { SLOW_CALLS_MAX } else { limit.min(SLOW_CALLS_MAX) };
        let (answers, missing) = self.gather(&SlowAsk { last, limit }).await;
        let mut calls: Vec<_> = answers.into_iter().flatten().collect();
        calls.sort_by_key(|call| Reverse(call.time_ms));
        calls.truncate(limit);
        SlowCalls { calls, missing }
    }

    /// Rows, size and calls per second of every table and view.
    pub async fn table_loads(&self) -> TableLoads {
        let (nodes, missing) = self.gather(&LoadAsk).await;
        let directory = self.node.directory();
        let tables = directory.tables().filter(|entry| entry.descriptor.id != TableId::SYSTEM).map(|entry| {
            let id = entry.descriptor.id;
            let sizes = || entry.shards.iter().map(|shard| nodes.iter().find_map(|node| node.shards.get(&shard.id)));
            let rates = || nodes.iter().filter_map(|node| node.rates.get(&id));
            TableLoad {
                id,
                name: entry.descriptor.name.clone(),
                rows: sizes().map(|size| size?.rows).sum(),
                bytes: sizes().map(|size| Some(size?.bytes)).sum(),
                // The `sum` of no numbers would be -0.
                reads_per_second: rates().fold(0.0, |sum, rates| sum + rates.reads),
                writes_per_second: rates().fold(0.0, |sum, rates| sum + rates.writes),
            }
        });
        TableLoads { tables: tables.collect(), missing }
    }

    /// Sends a request to all nodes. Returns the responses, and the nodes that gave none.
    pub(super) async fn gather<Q: Question>(&self, question: &Q) -> (Vec<Q::Answer>, Vec<NodeId>) {
        let nodes: Vec<NodeId> = self.node.directory().nodes().map(|row| row.id).collect();
        let peers = self.node.member().peers();
        let answers = join_all(nodes.iter().map(|&node| peers.ask_for(node, question, GATHER_TIMEOUT))).await;
        let missing = nodes.iter().zip(&answers).filter(|(_, answer)| answer.is_err()).map(|(node, _)| *node).collect();
        (answers.into_iter().flatten().collect(), missing)
    }
}

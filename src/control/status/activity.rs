//! Combines the slow calls and the table loads of all nodes. Neither needs a quorum.

use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::types::{NodeId, TableId};
use trivet_node::Node;
use trivet_node::monitor::{LoadAsk, SLOW_CALLS_MAX, SlowAsk};
use trivet_wire::admin::{SlowCalls, SlowEntry, SlowFilter, SlowReport, TableLoad, TableLoads};

use crate::handle::Control;
use crate::requests::gather;

impl Control {
    /// The newest slow calls of all nodes that ended within the `last` time. Zero means no restriction, for both
    /// parameters; the result never has more than [`SLOW_CALLS_MAX`] calls.
    pub fn slow_calls(&self, last: Duration, limit: usize) -> BoxFuture<'_, SlowCalls> {
        Box::pin(slow_calls(&self.node, last, limit))
    }

    /// The entries of all slow logs that ended within the `last` time, and the nodes that did not respond. Zero means
    /// no restriction. The entries contain keys, so check the reader's rights.
    pub fn slow_entries(&self, last: Duration) -> BoxFuture<'_, (Vec<SlowEntry>, Vec<NodeId>)> {
        Box::pin(slow_entries(&self.node, last))
    }

    /// Rows, size and calls per second of every table and view.
    pub fn table_loads(&self) -> BoxFuture<'_, TableLoads> {
        Box::pin(table_loads(&self.node))
    }
}

/// The newest slow calls of all nodes that ended within the `last` time.
pub async fn slow_calls(node: &Node, last: Duration, limit: usize) -> SlowCalls {
    let mut filter = SlowFilter::default();
    filter.limit = u32::try_from(limit).unwrap_or(u32::MAX);
    let (entries, missing) = slow_entries(node, last).await;
    let SlowReport { calls, missing, .. } = SlowReport::of(entries, missing, &filter);
    SlowCalls { calls: calls.into_iter().map(|entry| entry.call).collect(), missing }
}

/// The entries of all slow logs that ended within the `last` time, and the nodes that sent none.
pub async fn slow_entries(node: &Node, last: Duration) -> (Vec<SlowEntry>, Vec<NodeId>) {
    let last = if last.is_zero() { Duration::MAX } else { last };
    let (answers, missing) = gather(node, &SlowAsk { last, limit: SLOW_CALLS_MAX }).await;
    (answers.into_iter().flatten().collect(), missing)
}

/// Rows, size and calls per second of every table and view.
pub async fn table_loads(node: &Node) -> TableLoads {
    let (nodes, missing) = gather(node, &LoadAsk).await;
    let directory = node.directory();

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

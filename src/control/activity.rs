//! Combines the slow calls and the table loads of all nodes. Neither needs a quorum.

use std::cmp::Reverse;
use std::time::Duration;

use trivet_base::types::TableId;
use trivet_node::Node;
use trivet_node::monitor::{LoadAsk, SLOW_CALLS_MAX, SlowAsk};
use trivet_wire::admin::{SlowCalls, TableLoad, TableLoads};

use crate::requests::gather;

/// The newest slow calls of all nodes that ended within the `last` time.
pub async fn slow_calls(node: &Node, last: Duration, limit: usize) -> SlowCalls {
    let last = if last.is_zero() { Duration::MAX } else { last };
    let limit = if limit == 0 { SLOW_CALLS_MAX } else { limit.min(SLOW_CALLS_MAX) };
    let (answers, missing) = gather(node, &SlowAsk { last, limit }).await;
    let mut calls: Vec<_> = answers.into_iter().flatten().collect();
    calls.sort_by_key(|call| Reverse(call.time_ms));
    calls.truncate(limit);
    SlowCalls { calls, missing }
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

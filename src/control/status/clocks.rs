//! Notes for the operator about clocks that are slightly off, and about shards whose timestamps are ahead of the clocks
//! because a clock was wrong.

use std::collections::BTreeMap;

use trivet_base::limits::{CLOCK_NOTED_MS, apart, clocks_agree};
use trivet_base::types::NodeId;
use trivet_node::{NodeReport, ShardReport};

/// A shard is mentioned if its newest timestamp is further ahead of the clocks than this.
const SHARD_AHEAD_NOTED_MS: u64 = 60_000;

/// Returns one sentence for each node whose clock is noticeably off, and one for all shards whose timestamps are far
/// ahead.
pub fn notes(reports: &BTreeMap<NodeId, NodeReport>) -> Vec<String> {
    let off = reports.values().filter_map(|report| Some((report.node, report.clock_off_ms?)));
    // Only mention small differences here. A node with a larger one reports a problem itself.
    let off = off.filter(|(_, off_ms)| off_ms.unsigned_abs() > CLOCK_NOTED_MS && clocks_agree(*off_ms, 0));
    let mut notes: Vec<String> = off
        .map(|(node, off_ms)| {
            format!("the clock of node {} is {} the clocks of the other members: synchronize it", node.0, apart(off_ms))
        })
        .collect();

    let led = reports.values().flat_map(|report| &report.shards).filter(|shard| shard.is_leader());
    let ahead: Vec<&ShardReport> = led.filter(|shard| shard.ahead_ms > SHARD_AHEAD_NOTED_MS).collect();
    if let Some(furthest) = ahead.iter().max_by_key(|shard| shard.ahead_ms) {
        let ahead_ms = i64::try_from(furthest.ahead_ms).unwrap_or(i64::MAX);
        notes.push(format!(
            "the newest timestamps of {} are up to {} the clocks, because a clock was wrong: until the clocks catch \
             up, new values with a time to live last that much longer, and history is kept longer",
            if let [only] = &ahead[..] { format!("shard {}", only.shard.0) } else { format!("{} shards", ahead.len()) },
            apart(ahead_ms),
        ));
    }
    notes
}

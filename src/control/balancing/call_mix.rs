//! Measures which kinds of calls the tables get, from the counters in the reports of the nodes.
//!
//! Only proportions matter, so the meter keeps fading sums and needs no clock.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::catalog::Directory;
use trivet_base::types::{NodeId, ShardId, TableId};
use trivet_node::NodeReport;
use trivet_node::owners::owner_path_of;
use trivet_node::transactions::CallCounts;

use crate::placement::families::CallMix;

/// The weight that earlier calls keep in each round. A new kind of load dominates long before a family spreads for it.
const KEPT: f64 = 0.7;

/// The last counters of one node.
struct NodeCounters {
    requests: BTreeMap<ShardId, u64>,
    calls: BTreeMap<TableId, CallCounts<u64>>,
}

/// The recent calls of all tables.
#[derive(Default)]
pub struct CallMeter {
    nodes: BTreeMap<NodeId, NodeCounters>,
    requests: BTreeMap<TableId, f64>,
    calls: BTreeMap<TableId, CallCounts<f64>>,
}

impl CallMeter {
    /// Adds the calls since the last reports.
    pub fn observe(&mut self, directory: &Directory, reports: &BTreeMap<NodeId, NodeReport>) {
        self.nodes.retain(|node, _| directory.node(*node).is_some());
        self.requests.retain(|table, _| directory.table(*table).is_some());
        self.calls.retain(|table, _| directory.table(*table).is_some());
        self.requests.values_mut().for_each(|sum| *sum *= KEPT);
        self.calls.values_mut().for_each(|sums| *sums = sums.combine(*sums, |sum, _| sum * KEPT));

        // A counter restarts with its replica or its node.
        let since = |now: u64, before: u64| now.checked_sub(before).unwrap_or(now) as f64;
        for report in reports.values() {
            let requests = report.shards.iter().map(|shard| (shard.shard, shard.requests)).collect();
            let calls = report.calls.iter().copied().collect();
            let Some(before) = self.nodes.insert(report.node, NodeCounters { requests, calls }) else { continue };

            for shard in &report.shards {
                let Some(row) = directory.shard(shard.shard) else { continue };
                let before = before.requests.get(&shard.shard).copied().unwrap_or(0);
                *self.requests.entry(row.table).or_default() += since(shard.requests, before);
            }
            for (table, counts) in &report.calls {
                let new = counts.combine(before.calls.get(table).copied().unwrap_or_default(), since);
                let sums = self.calls.entry(*table).or_default();
                *sums = sums.combine(new, |sum, new| sum + new);
            }
        }
    }

    /// The recent calls to these tables.
    pub fn mix(&self, directory: &Directory, tables: &BTreeSet<TableId>) -> CallMix {
        let counted = || tables.iter().filter_map(|table| Some((*table, *self.calls.get(table)?)));
        let sums =
            counted().fold(CallCounts::<f64>::default(), |sums, (_, own)| sums.combine(own, |sum, own| sum + own));
        let global_reads: f64 =
            counted().filter(|(view, _)| !is_local(directory, *view)).map(|(_, own)| own.fresh_reads).sum();

        // Each shard of a transaction counts it as a request.
        let requests: f64 = tables.iter().filter_map(|table| self.requests.get(table)).sum();
        let coupled = sums.transactions + sums.fresh_reads;
        let calls = (requests - sums.further_shards).max(coupled).max(1.0);

        CallMix {
            coupled: coupled / calls,
            crossing: sums.crossing / calls,
            further_slots: sums.further_slots / calls,
            contended: sums.contended / calls,
            global_reads: global_reads / calls,
        }
    }
}

/// Whether a view is partitioned by the owner of its source, so that a fresh read asks one shard.
fn is_local(directory: &Directory, view: TableId) -> bool {
    let Some(view) = directory.descriptor(view).and_then(|table| table.view.as_ref()) else { return false };
    let source = view.sources.first().filter(|source| directory.fed_by(**source).is_none());
    let owner = source.and_then(|source| directory.locality(*source)?.owner.as_ref());
    !view.has_cuts() && owner.is_some_and(|owner| owner_path_of(view).as_ref() == Some(owner))
}

//! Turns the counters in the reports of nodes into moving averages: the requests of shards, and the processor use of
//! nodes.

use std::collections::{BTreeMap, HashMap};

use trivet_base::catalog::Directory;
use trivet_base::runtime::Instant;
use trivet_base::types::{NodeId, ShardDescriptor, ShardId};
use trivet_node::{NodeReport, ProcessorReport, ProcessorTime, ShardReport};

use crate::placement::balance::Processors;

/// Weight that older measurements keep in the moving average after one second. With 0.9, the average covers about ten
/// seconds.
const RATE_KEPT: f64 = 0.9;
/// Shortest interval, in seconds, from which a rate is computed. From a shorter interval, the rate would fluctuate.
const RATE_AFTER: f64 = 0.5;

/// The averages, and the counters that were last reported.
#[derive(Default)]
pub struct Measurements {
    /// Requests per second of each shard, measured at its leader.
    rates: HashMap<ShardId, RequestRate>,
    /// Has no entry for a node that is silent, or that does not report its processor time.
    processors: HashMap<NodeId, ProcessorUse>,
}

/// Requests per second to the leader of a shard, smoothed.
struct RequestRate {
    leader: NodeId,
    requests: u64,
    at: Instant,
    per_second: f64,
    /// How much of the moving average has been measured, from 0 to 1. So the rate of a new shard is right from its first
    /// measurement on.
    measured: f64,
    /// The end of the shard's range. It changes in splits and merges, which make older measurements useless.
    end: Vec<u8>,
}

/// Processor use of a node: `used` in cores, `idle` as a fraction of the machine.
struct ProcessorUse {
    read: ProcessorTime,
    used: f64,
    idle: f64,
}

impl Measurements {
    /// Forgets the shards that are gone, and the nodes without a report.
    pub fn forget_others(&mut self, directory: &Directory, reports: &BTreeMap<NodeId, NodeReport>) {
        self.rates.retain(|shard, _| directory.shard(*shard).is_some());
        self.processors.retain(|node, _| reports.contains_key(node));
    }

    /// The processor use of a node, smoothed. `None` until there are two reports, or if the node does not report its
    /// use.
    pub fn processors(&mut self, report: &NodeReport) -> Option<Processors> {
        let ProcessorReport { threads, time } = report.processors?;
        let fresh = ProcessorUse { read: time, used: f64::NAN, idle: f64::NAN };
        let busy = self.processors.entry(report.node).or_insert(fresh);

        let since = |now: u64, before: u64| now.checked_sub(before).map(|ms| ms as f64 / 1_000.0);
        // The number of cores changes when the node's quota does.
        let all = since(time.all_ms, busy.read.all_ms).filter(|_| time.cores == busy.read.cores);
        let passed = all.map(|all| all / f64::from(time.cores.max(1)));

        match (passed, since(time.used_ms, busy.read.used_ms), since(time.idle_ms, busy.read.idle_ms)) {
            (Some(passed), Some(used), Some(idle)) if passed >= RATE_AFTER => {
                let kept = RATE_KEPT.powf(passed);
                let smooth = |known: f64, seen: f64| match known.is_nan() {
                    true => seen,
                    false => kept * known + (1.0 - kept) * seen,
                };
                let idle = idle / (passed * f64::from(time.cores.max(1)));
                *busy =
                    ProcessorUse { read: time, used: smooth(busy.used, used / passed), idle: smooth(busy.idle, idle) };
            }
            (Some(_), Some(_), Some(_)) => {}
            // The counters cannot be compared, for example because the process was restarted.
            _ => busy.read = time,
        }

        let thousandths = |number: f64| (number * 1_000.0) as u64;
        (!busy.used.is_nan()).then(|| Processors {
            usable: u64::from(threads.min(time.cores)) * 1_000,
            used: thousandths(busy.used),
            idle: thousandths(busy.idle),
        })
    }

    /// Requests per second to a shard's leader, smoothed. Stores the leader's counter for the next call.
    pub fn rate(&mut self, shard: &ShardDescriptor, leader: NodeId, report: &ShardReport, now: Instant) -> f64 {
        let requests = report.requests;
        let end = &shard.end;
        let fresh = || RequestRate { leader, requests, at: now, per_second: 0.0, measured: 0.0, end: end.clone() };
        let rate = self.rates.entry(shard.id).or_insert_with(fresh);

        let passed = now.saturating_duration_since(rate.at).as_secs_f64();
        if rate.end != *end {
            *rate = RequestRate { per_second: rate.per_second, ..fresh() };
        } else if rate.leader != leader || requests < rate.requests {
            // Another replica leads, with a counter of its own, or the leader restarted. The known rate of the shard
            // stays valid for now.
            rate.leader = leader;
            rate.requests = requests;
            rate.at = now;
        } else if passed >= RATE_AFTER {
            let seen = (requests - rate.requests) as f64 / passed;
            let kept = RATE_KEPT.powf(passed);
            let old = kept * rate.measured;
            let new = 1.0 - kept;
            rate.per_second = (old * rate.per_second + new * seen) / (old + new);
            rate.requests = requests;
            rate.at = now;
            rate.measured = old + new;
        }
        rate.per_second
    }
}

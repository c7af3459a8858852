//! Measures one node: its processor time, the traffic of its groups in the same time, and its disk.
//!
//! The meter keeps the last few samples of all counters, and divides their differences by the time. When the node gains
//! or loses a leadership, it forgets the older samples: they describe work that is now done elsewhere.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::types::ShardId;

use super::growth::DiskGrowth;
use super::inventory::{Disk, Processor, Traffic};

/// The rates cover this many intervals between samples.
const INTERVALS_MAX: usize = 6;
/// The system counts processor time in ticks, so an idle node may show none. It counts as using this many cores.
const CORES_MIN: f64 = 0.001;

/// One reading of the processor counters of a node's process and machine.
#[derive(Clone, Copy, Debug, Default)]
pub struct ProcessorReading {
    /// A number that is equal for the nodes of one machine.
    pub machine: u64,
    /// The cores that the node's threads can use.
    pub cores: f64,
    /// The cores that its cgroup allows, if there is a quota.
    pub quota: Option<f64>,
    /// The time that the process has used.
    pub used_ms: u64,
    /// The time in which cores of the machine were idle.
    pub idle_ms: u64,
    /// The length of the periods in which the cgroup has used up its quota.
    pub throttled_ms: u64,
}

/// One reading of a node's disk.
#[derive(Clone, Copy, Debug)]
pub struct DiskReading {
    /// A number that is equal for the nodes on one file system.
    pub device: u64,
    /// The free bytes beyond the node's reserve.
    pub left: u64,
}

/// The counters of one replica. A guest counts no entries and confirmations, because they belong to its carrier.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReplicaCounters {
    pub group: ShardId,
    pub leads: bool,
    pub calls: u64,
    pub keys: u64,
    pub entries: u64,
    pub confirmations: u64,
}

/// What a group does on this node per second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Rates {
    pub calls: f64,
    pub traffic: Traffic,
}

/// All counters at one time.
pub struct UsageSample {
    pub at: Duration,
    pub processor: Option<ProcessorReading>,
    pub shards: BTreeMap<ShardId, ReplicaCounters>,
}

impl UsageSample {
    /// Whether the node had the same quota and led the same groups in both samples.
    fn is_like(&self, other: &UsageSample) -> bool {
        let quota = |sample: &UsageSample| sample.processor.map(|reading| reading.quota);
        quota(self) == quota(other) && self.led().eq(other.led())
    }

    fn led(&self) -> impl Iterator<Item = &ShardId> {
        self.shards.iter().filter(|(shard, counters)| counters.leads && counters.group == **shard).map(|(id, _)| id)
    }
}

/// The recent samples of a node.
#[derive(Default)]
pub struct UsageMeter {
    samples: VecDeque<UsageSample>,
    disk: Option<DiskReading>,
    growth: DiskGrowth,
}

impl UsageMeter {
    /// Adds a sample that is newer than all others.
    pub fn record(&mut self, sample: UsageSample, disk: Option<DiskReading>) {
        self.disk = disk;
        if let Some(disk) = disk {
            self.growth.record(sample.at, disk.left);
        }

        // One older sample always stays, so that a change does not interrupt the measurement.
        let alike = self.samples.iter().rev().take(INTERVALS_MAX).take_while(|older| older.is_like(&sample)).count();
        self.samples.drain(..self.samples.len().saturating_sub(alike.max(1)));
        self.samples.push_back(sample);
    }

    /// The disk at the last sample.
    pub fn disk(&self) -> Option<Disk> {
        self.disk.map(|DiskReading { device, left }| Disk { device, left, forecast: self.growth.forecast() })
    }

    /// The processor use; `None` before the second sample.
    pub fn processor(&self) -> Option<Processor> {
        let first = self.samples.front()?;
        let last = self.samples.back()?;
        let seconds = seconds_between(first, last)?;

        let first = first.processor?;
        let last = last.processor?;
        let cores = |from: u64, to: u64| to.saturating_sub(from) as f64 / 1_000.0 / seconds;
        let used = cores(first.used_ms, last.used_ms).max(CORES_MIN);

        // Other processes of the cgroup use its quota too. They show only in the throttled time.
        let throttled = first.quota.map_or(0.0, |_| cores(first.throttled_ms, last.throttled_ms).min(1.0));
        let allowed = last.quota.map_or(last.cores, |quota| quota.min(used + quota * (1.0 - throttled)));
        let limit = allowed.min(last.cores).max(CORES_MIN);
        Some(Processor { machine: last.machine, used, limit, idle: cores(first.idle_ms, last.idle_ms) })
    }

    /// The rates of each group.
    pub fn rates(&self) -> BTreeMap<ShardId, Rates> {
        let mut groups: BTreeMap<ShardId, Rates> = BTreeMap::new();
        let Some(last) = self.samples.back() else { return groups };

        for (shard, now) in &last.shards {
            // A replica may be younger than the samples, and its counters restart when it changes its group.
            let first = self.samples.iter().find_map(|sample| {
                let then = sample.shards.get(shard).filter(|then| then.group == now.group)?;
                Some((then, seconds_between(sample, last)?))
            });
            let Some((then, seconds)) = first else { continue };

            let rate = |from: u64, to: u64| to.saturating_sub(from) as f64 / seconds;
            let Rates { calls, traffic } = groups.entry(now.group).or_default();
            *calls += rate(then.calls, now.calls);
            traffic.keys += rate(then.keys, now.keys);
            traffic.entries += rate(then.entries, now.entries);
            traffic.confirmations += rate(then.confirmations, now.confirmations);
        }
        groups
    }
}

fn seconds_between(first: &UsageSample, last: &UsageSample) -> Option<f64> {
    (last.at > first.at).then(|| (last.at - first.at).as_secs_f64())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A node with half a core, and a carrier with two guests. Each guest answers a call per used millisecond.
    fn sample(second: u64, used_ms: u64, throttled_ms: u64, leads: bool) -> UsageSample {
        let carrier = ReplicaCounters { group: ShardId(9), leads, ..ReplicaCounters::default() };
        let guest = ReplicaCounters { calls: used_ms, ..carrier };
        let quota = Some(0.5);
        let idle_ms = second * 3_000;
        UsageSample {
            at: Duration::from_secs(second),
            processor: Some(ProcessorReading { machine: 1, cores: 4.0, quota, used_ms, idle_ms, throttled_ms }),
            shards: [(ShardId(1), guest), (ShardId(2), guest), (ShardId(9), carrier)].into(),
        }
    }

    #[test]
    fn the_quota_limits_a_node_and_so_do_other_processes_in_its_cgroup() {
        for (throttled_ms, limit) in [(0, 0.5), (3_000, 0.25), (9_000, 0.125)] {
            let mut meter = UsageMeter::default();
            meter.record(sample(0, 0, 0, true), None);
            assert_eq!(meter.processor(), None);
            meter.record(sample(4, 500, throttled_ms, true), None);
            assert_eq!(meter.processor(), Some(Processor { machine: 1, used: 0.125, limit, idle: 3.0 }));
        }
    }

    #[test]
    fn a_new_leader_forgets_its_time_as_a_follower() {
        let mut meter = UsageMeter::default();
        (0..=20).for_each(|second| meter.record(sample(second, second * 10, 0, false), None));
        assert_eq!((meter.samples.len(), meter.rates()[&ShardId(9)].calls), (INTERVALS_MAX + 1, 20.0));
        meter.record(sample(21, 300, 0, true), None);
        meter.record(sample(22, 550, 0, true), None);
        assert_eq!((meter.processor().map(|one| one.used), meter.rates()[&ShardId(9)].calls), (Some(0.25), 500.0));
    }
}

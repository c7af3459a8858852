//! Adds up the probes and the client calls of a phase, and compares them with the limits.
//!
//! The nodes report their calls since they started, so a phase gets the differences. The limits apply to the last few
//! seconds: the good minutes of a long drill must not hide a bad moment.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use trivet_base::limits::Health;
use trivet_base::types::NodeId;
use trivet_wire::admin::NodeProbes;

/// The limits apply to the reports that are at most this old.
const WINDOW: Duration = Duration::from_secs(5);

/// The measurements of one report, one window or one phase.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CallTally {
    /// The calls of clients to all nodes.
    pub calls: Health,
    /// How many of them went to the nodes of the target.
    pub calls_to_target: u64,
    /// The canary reads and writes.
    pub probes: Health,
    pub slowest_probe_us: u64,
}

impl CallTally {
    fn plus(mut self, other: &CallTally) -> CallTally {
        self.calls.add(other.calls);
        self.calls_to_target += other.calls_to_target;
        self.probes.add(other.probes);
        self.slowest_probe_us = self.slowest_probe_us.max(other.slowest_probe_us);
        self
    }
}

/// The mean duration in microseconds; `None` without calls.
pub fn mean_us(counts: Health) -> Option<u64> {
    counts.micros.checked_div(counts.calls)
}

/// Formats microseconds as milliseconds.
pub fn show_us(us: u64) -> String {
    format!("{:.1} ms", us as f64 / 1_000.0)
}

/// The error rate and the latency above which a drill stops.
pub struct DrillLimits {
    pub errors_percent: f64,
    pub latency: Duration,
}

impl DrillLimits {
    /// Describes the first limit that the measurements exceed.
    pub fn exceeded_by(&self, tally: &CallTally) -> Option<String> {
        for (what, Health { calls, faults, .. }) in [("client calls", tally.calls), ("probes", tally.probes)] {
            // A node counts a call and then its failure, so the two can arrive in different reports.
            let calls = calls.max(faults);
            if 100.0 * faults as f64 > self.errors_percent * calls as f64 {
                return Some(format!("{faults} of {calls} {what} failed, more than --max-errors allows"));
            }
        }

        let times = [("a probe", tally.slowest_probe_us), ("the mean client call", mean_us(tally.calls).unwrap_or(0))];
        let (what, us) = times.into_iter().find(|(_, us)| Duration::from_micros(*us) > self.latency)?;
        Some(format!("{what} took {}, more than --max-latency allows", show_us(us)))
    }
}

/// Turns the reports of the nodes into tallies.
#[derive(Default)]
pub struct DrillMeter {
    target: Vec<NodeId>,
    /// The last counts of each node.
    counts: BTreeMap<NodeId, Health>,
    phase: CallTally,
    /// The reports within [`WINDOW`], with their times.
    recent: VecDeque<(Duration, CallTally)>,
}

impl DrillMeter {
    pub fn new(target: Vec<NodeId>) -> DrillMeter {
        DrillMeter { target, ..DrillMeter::default() }
    }

    /// Adds a report that arrived `at` this time of the phase. Returns the tally of the last [`WINDOW`].
    pub fn add(&mut self, at: Duration, nodes: &[NodeProbes]) -> CallTally {
        let mut new = CallTally::default();
        for &NodeProbes { node, ref probes, calls } in nodes {
            let last = self.counts.insert(node, calls).unwrap_or(calls);
            // A node that has restarted counts from zero.
            let calls = increase(last, calls).unwrap_or(calls);
            new.calls.add(calls);
            new.calls_to_target += if self.target.contains(&node) { calls.calls } else { 0 };

            for probe in probes {
                new.probes.add(Health { calls: 1, faults: probe.failure.is_some().into(), micros: probe.took_us });
                new.slowest_probe_us = new.slowest_probe_us.max(probe.took_us);
            }
        }

        self.phase = self.phase.plus(&new);
        self.recent.retain(|(arrived, _)| *arrived + WINDOW > at);
        self.recent.push_back((at, new));
        self.recent.iter().fold(CallTally::default(), |sum, (_, tally)| sum.plus(tally))
    }

    /// Ends a phase, and returns its tally.
    pub fn finish(&mut self) -> CallTally {
        self.recent.clear();
        std::mem::take(&mut self.phase)
    }
}

/// `None` if a count has decreased.
fn increase(from: Health, to: Health) -> Option<Health> {
    Some(Health {
        calls: to.calls.checked_sub(from.calls)?,
        faults: to.faults.checked_sub(from.faults)?,
        micros: to.micros.checked_sub(from.micros)?,
    })
}

#[cfg(test)]
mod tests {
    use trivet_base::types::ShardId;
    use trivet_wire::admin::Probe;

    use super::*;

    /// The naive model keeps every call and probe.
    struct Event {
        at_ms: u64,
        node: u64,
        is_probe: bool,
        failed: bool,
        took_us: u64,
    }

    fn naive(events: &[Event], from_ms: u64) -> CallTally {
        let of = |is_probe| events.iter().filter(move |event| event.is_probe == is_probe && event.at_ms >= from_ms);
        let sum = |is_probe| Health {
            calls: of(is_probe).count() as u64,
            faults: of(is_probe).filter(|event| event.failed).count() as u64,
            micros: of(is_probe).map(|event| event.took_us).sum(),
        };
        CallTally {
            calls: sum(false),
            calls_to_target: of(false).filter(|event| event.node == 2).count() as u64,
            probes: sum(true),
            slowest_probe_us: of(true).map(|event| event.took_us).max().unwrap_or(0),
        }
    }

    #[test]
    fn tallies_agree_with_a_list_of_all_calls_through_phases_and_restarts() {
        for seed in 0..50_u64 {
            let mut state = seed;
            let mut draw = |bound: u64| {
                state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                (state >> 33) % bound
            };
            let calls = Health { calls: 900, faults: 70, micros: 5_000 };
            let mut nodes = [1, 2, 3].map(|id| NodeProbes { node: NodeId(id), probes: Vec::new(), calls });
            let mut meter = DrillMeter::new(vec![NodeId(2)]);
            let mut events = Vec::new();
            let mut at_ms = 0;
            assert_eq!(meter.add(Duration::ZERO, &nodes), CallTally::default(), "earlier calls do not count");
            for _ in 0..100 {
                at_ms += 250 * draw(8);
                for part in &mut nodes {
                    part.probes.clear();
                    if part.calls.calls > 5 && draw(20) == 0 {
                        part.calls = Health::default();
                    }
                    for _ in 0..draw(6) {
                        let is_probe = draw(2) == 0;
                        let failed = draw(9) == 0;
                        let took_us = draw(9_000);
                        events.push(Event { at_ms, node: part.node.0, is_probe, failed, took_us });
                        if is_probe {
                            let failure = failed.then(|| "NO_QUORUM".to_owned());
                            part.probes.push(Probe { group: ShardId(1), write: true, took_us, failure });
                        } else {
                            part.calls.add(Health { calls: 1, faults: failed.into(), micros: took_us });
                        }
                    }
                }
                let recent = meter.add(Duration::from_millis(at_ms), &nodes);
                assert_eq!(recent, naive(&events, at_ms.saturating_sub(4_999)), "seed {seed}");
                if draw(25) == 0 {
                    assert_eq!(meter.finish(), naive(&events, 0), "seed {seed}");
                    events = Vec::new();
                    at_ms = 0;
                }
            }
        }
    }

    #[test]
    fn each_limit_stops_a_drill_only_beyond_its_value() {
        let limits = DrillLimits { errors_percent: 1.0, latency: Duration::from_millis(2) };
        let counts = Health { calls: 100, faults: 1, micros: 200_000 };
        let at_limit = CallTally { calls: counts, calls_to_target: 0, probes: counts, slowest_probe_us: 2_000 };
        assert_eq!((limits.exceeded_by(&at_limit), limits.exceeded_by(&CallTally::default())), (None, None));
        for (beyond, expected) in [
            (CallTally { calls: Health { faults: 2, ..counts }, ..at_limit }, "2 of 100 client calls failed"),
            (CallTally { probes: Health { faults: 2, ..counts }, ..at_limit }, "2 of 100 probes failed"),
            (CallTally { slowest_probe_us: 2_100, ..at_limit }, "a probe took 2.1 ms"),
            (CallTally { calls: Health { micros: 210_000, ..counts }, ..at_limit }, "the mean client call took 2.1 ms"),
        ] {
            assert!(limits.exceeded_by(&beyond).is_some_and(|text| text.starts_with(expected)), "{expected}");
        }
    }
}

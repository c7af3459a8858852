//! Expresses the processor use of a process with a quota as that of a machine of its own.
//!
//! Under a quota, the idle time of the real machine does not show what the process has left. So the quota takes the
//! place of the machine: its cores are the quota, rounded up, and its idle time is the unused part of the quota. A
//! quota below one core counts as one slow core. The balancer then needs to know nothing about quotas.

use super::ProcessorTime;
use super::cgroup::ProcessorQuota;

/// Shortest time between two readings that the meter uses, in milliseconds. The counters advance in steps of 10 ms and
/// of whole periods, so a shorter interval says little about a small quota.
const INTERVAL_MS_MIN: f64 = 500.0;

/// Adds up readings. It works on differences, because a quota can be set, changed or removed at any time.
#[derive(Debug, Default)]
pub struct QuotaMeter {
    /// The last reading that was used: the time of the real machine, and the throttled time.
    last: Option<(ProcessorTime, Option<u64>)>,
    sum: Option<ProcessorTime>,
}

impl QuotaMeter {
    /// A meter without readings.
    pub const fn new() -> QuotaMeter {
        QuotaMeter { last: None, sum: None }
    }

    /// Takes a reading of the real machine, and returns the time to report.
    pub fn read(&mut self, real: ProcessorTime, quota: Option<ProcessorQuota>) -> ProcessorTime {
        let quota = quota.filter(|quota| quota.cores < f64::from(real.cores));
        let reading = (real, quota.map(|quota| quota.throttled_ms));
        let cores = quota.map_or(real.cores, |quota| quota.cores.ceil() as u32);

        let sum = self.sum.get_or_insert(ProcessorTime { cores, ..real });
        let (last, last_throttled_ms) = *self.last.get_or_insert(reading);
        let all_ms = real.all_ms.saturating_sub(last.all_ms);
        let used_ms = real.used_ms.saturating_sub(last.used_ms);
        let passed = all_ms as f64 / f64::from(real.cores);

        match quota {
            None => {
                sum.used_ms += used_ms;
                sum.idle_ms += real.idle_ms.saturating_sub(last.idle_ms);
                sum.all_ms += all_ms;
            }
            Some(_) if passed < INTERVAL_MS_MIN && real.all_ms >= last.all_ms => return *sum,
            Some(quota) => {
                // Other processes in the group use the quota too. They show only in the throttled time.
                let throttled = quota.throttled_ms.saturating_sub(last_throttled_ms.unwrap_or(quota.throttled_ms));
                let busy = (used_ms as f64 / quota.cores).max(throttled as f64).min(passed);
                sum.used_ms += (used_ms as f64 / quota.cores.min(1.0)) as u64;
                sum.idle_ms += ((passed - busy) * f64::from(cores)) as u64;
                sum.all_ms += (passed * f64::from(cores)) as u64;
            }
        }

        sum.cores = cores;
        self.last = Some(reading);
        *sum
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The time of a machine with eight cores, seven of them idle.
    fn machine(ms: u64, used_ms: u64) -> ProcessorTime {
        ProcessorTime { cores: 8, used_ms, idle_ms: 7 * ms, all_ms: 8 * ms }
    }

    /// The cores, and the used, idle and total time that are reported for one second.
    fn second(cores: f64, used_ms: u64, throttled_ms: u64) -> (u32, u64, u64, u64) {
        let mut meter = QuotaMeter::new();
        let first = meter.read(machine(5_000, 90), Some(ProcessorQuota { cores, throttled_ms: 40 }));
        let then =
            meter.read(machine(6_000, 90 + used_ms), Some(ProcessorQuota { cores, throttled_ms: 40 + throttled_ms }));
        (then.cores, then.used_ms - first.used_ms, then.idle_ms - first.idle_ms, then.all_ms - first.all_ms)
    }

    #[test]
    fn a_process_that_uses_its_whole_quota_has_no_idle_time_on_an_idle_machine() {
        assert_eq!(second(0.125, 125, 0), (1, 1_000, 0, 1_000));
        assert_eq!(second(0.5, 50, 0), (1, 100, 900, 1_000));
        assert_eq!(second(1.5, 1_500, 0), (2, 1_500, 0, 2_000));
        assert_eq!(second(4.0, 1_000, 0), (4, 1_000, 3_000, 4_000));
    }

    #[test]
    fn a_throttled_group_has_no_idle_time_even_if_other_processes_use_its_quota() {
        assert_eq!(second(2.0, 200, 1_000), (2, 200, 0, 2_000));
        assert_eq!(second(2.0, 200, 2_000), (2, 200, 0, 2_000), "an enclosing group is throttled too");
    }

    #[test]
    fn without_a_quota_below_the_cores_of_the_machine_its_time_is_reported() {
        for quota in [None, Some(ProcessorQuota { cores: 8.0, throttled_ms: 0 })] {
            let mut meter = QuotaMeter::new();
            for real in [machine(100, 10), machine(110, 20), machine(9_000, 500)] {
                assert_eq!(meter.read(real, quota), real);
            }
        }
    }

    #[test]
    fn a_quota_that_is_set_later_applies_from_then_on_and_frequent_readings_lose_nothing() {
        let mut meter = QuotaMeter::new();
        let first = meter.read(machine(1_000, 900), None);
        let quota = Some(ProcessorQuota { cores: 0.25, throttled_ms: 77_000 });
        let mut last = first;
        for step in 1..=100 {
            last = meter.read(machine(1_000 + 20 * step, 900 + step), quota);
        }
        let expected = (1, first.used_ms + 400, first.idle_ms + 1_600, first.all_ms + 2_000);
        assert_eq!((last.cores, last.used_ms, last.idle_ms, last.all_ms), expected);
    }
}

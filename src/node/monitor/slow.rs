//! The slow log: the latest calls that took too long, in memory and in the node's log.

use std::collections::VecDeque;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_wire::admin::SlowEntry;

use super::metrics;
use crate::peers::ask::Question;

/// Number of slow calls that a node keeps, and that one response contains at most.
pub const SLOW_CALLS_MAX: usize = 1_000;
/// Number of slow calls that a node records in a second. During an outage all calls are slow, and a few show why.
const PER_SECOND_MAX: u32 = 10;

/// Requests the latest slow calls of a node.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct SlowAsk {
    /// Only calls that ended within this time.
    pub last: Duration,
    /// The maximum number of calls.
    pub limit: usize,
}

impl Question for SlowAsk {
    const KIND: &'static str = "slow_calls";
    type Answer = Vec<SlowEntry>;
}

#[derive(Default)]
pub(super) struct SlowLog {
    /// The start of the current second, and the number of slow calls in it.
    second: Mutex<Option<(Instant, u32)>>,
    /// Newest first.
    calls: Mutex<VecDeque<(Instant, SlowEntry)>>,
}

impl SlowLog {
    /// Counts a slow call. Returns whether it may be recorded.
    pub(super) fn admits(&self, now: Instant) -> bool {
        ::metrics::counter!(metrics::SLOW_CALLS).increment(1);
        let mut second = self.second.lock();
        let (began, count) = second.filter(|(began, _)| now - *began < Duration::from_secs(1)).unwrap_or((now, 0));
        *second = Some((began, count.saturating_add(1)));
        count < PER_SECOND_MAX
    }

    pub(super) fn add(&self, entry: SlowEntry, now: Instant) {
        let call = &entry.call;
        let waits = call.waits.iter().filter(|(_, us)| *us >= 1_000);
        let waits: Vec<String> = waits.map(|(name, us)| format!("{name} {} ms", us / 1_000)).collect();
        tracing::info!(
            took_ms = call.took_us / 1_000,
            method = call.method,
            table = call.table,
            shard = call.shard.map(|shard| shard.0),
            waited = waits.join(", "),
            failure = call.failure,
            problem = call.problem,
            trace = call.trace,
            "slow call"
        );

        let mut calls = self.calls.lock();
        calls.truncate(SLOW_CALLS_MAX - 1);
        calls.push_front((now, entry));
    }

    pub(super) fn latest(&self, question: SlowAsk, now: Instant) -> Vec<SlowEntry> {
        let calls = self.calls.lock();
        let recent = calls.iter().take_while(|(ended, _)| now - *ended <= question.last);
        recent.take(question.limit).map(|(_, entry)| entry.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_wire::admin::SlowCall;

    use super::*;

    #[test]
    fn the_slow_log_keeps_ten_calls_a_second_and_the_latest_thousand() {
        let log = SlowLog::default();
        let start = Clock::system().now();
        let at = |ms| start + Duration::from_millis(ms);
        for time_ms in (0..200_000).step_by(20).filter(|ms| log.admits(at(*ms))) {
            log.add(SlowEntry::new(SlowCall { time_ms, ..SlowCall::default() }, Default::default()), at(time_ms));
        }
        let latest = |last, limit| log.latest(SlowAsk { last: Duration::from_secs(last), limit }, at(200_000));
        assert_eq!(latest(3, 100).len(), 30);
        assert_eq!(latest(u64::MAX, usize::MAX).len(), SLOW_CALLS_MAX);
        assert_eq!(latest(3, 2).iter().map(|entry| entry.call.time_ms).collect::<Vec<_>>(), [199_180, 199_160]);
    }
}

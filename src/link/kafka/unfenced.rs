//! Watches the partitions in which a sweep has found no record of its link.
//!
//! The link has no key under which it could write a fence there. So a frozen runner can still add a row that the sweep
//! lacked, and the sink repeats its search for stale keys when such a partition grows.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::Timestamp;

use super::native::Edge;
use super::topic::Topic;

/// The shortest pause between two requests for the ends of the partitions.
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// Changes wait during a search, so the pause after it is this many times as long.
const PAUSE_FACTOR: u32 = 20;

/// The partitions without a fence.
pub struct UnfencedPartitions {
    /// The version of the last sweep.
    pub sweep: Timestamp,
    /// Their ends before the last search. `None` if another runner has made it.
    ends: Option<BTreeMap<usize, u64>>,
    check_at: Instant,
}

impl UnfencedPartitions {
    /// The state of a runner that knows only the version of the sweep.
    pub fn resumed(sweep: Timestamp, now: Instant) -> UnfencedPartitions {
        UnfencedPartitions { sweep, ends: None, check_at: now + CHECK_EVERY }
    }

    /// The state after a search from `began` until `now`. `None` if all partitions have a fence.
    pub fn found(sweep: Timestamp, ends: BTreeMap<usize, u64>, began: Instant, now: Instant) -> Option<Self> {
        let check_at = now + CHECK_EVERY.max((now - began) * PAUSE_FACTOR);
        (!ends.is_empty()).then_some(UnfencedPartitions { sweep, ends: Some(ends), check_at })
    }

    /// Whether another search is due. If Kafka does not answer, a later call decides.
    pub async fn have_grown(&mut self, topic: &Topic, now: Instant) -> bool {
        if now < self.check_at {
            return false;
        }
        self.check_at = now + CHECK_EVERY;

        let Some(earlier) = &self.ends else { return true };
        let partitions = earlier.keys().last().map_or(0, |last| last + 1);
        let ends = topic.offsets(partitions, Edge::End).await;
        ends.is_ok_and(|ends| earlier.iter().any(|(partition, end)| ends.get(*partition) != Some(end)))
    }
}

//! Probes one Raft group per interval, in the order of their ids.
//!
//! So more shards make a round longer, not more expensive. Each node begins at a random group. A canary does not delay
//! the next one, because the metrics would otherwise count fewer canaries during an outage and understate it.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::{random_u64, sleep, spawn};
use trivet_base::types::{ShardDescriptor, ShardId};

use super::metrics;
use super::probe::{Canaries, groups_from};

/// Shortest interval. Together with the timeout, it bounds the number of canaries in flight.
const INTERVAL_MIN: Duration = Duration::from_millis(10);
/// Intervals before the first canary, in which the node starts its replicas.
const WARM_UP_INTERVALS: f64 = 5.0;
/// A write costs each replica a sync. So a group with more replicas than this, such as the catalog of a large cluster,
/// is followed by a longer pause.
const REPLICAS_PER_INTERVAL: f64 = 3.0;

impl Canaries {
    /// Starts the rotation, which is off until it gets an interval and ends when the node stops. Call it once.
    pub fn start(self: &Arc<Canaries>) {
        let canaries = self.clone();
        spawn(async move {
            let rotation = canaries.interval.restart_on_change(|interval| canaries.rotate(interval));
            canaries.member.life().run_until_stopping(rotation).await;
        });
    }

    /// Changes the time between two canaries. Zero turns the rotation off.
    pub fn set_interval(&self, interval: Duration) {
        self.interval.set(interval);
    }

    async fn rotate(self: &Arc<Canaries>, interval: Duration) {
        if interval.is_zero() {
            return;
        }

        let mut last = None;
        let mut intervals = WARM_UP_INTERVALS;
        loop {
            sleep(interval.max(INTERVAL_MIN).mul_f64(intervals)).await;
            let Some(group) = self.group_after(last) else { continue };
            last = Some(group.id);
            intervals = (group.replicas.len() as f64 / REPLICAS_PER_INTERVAL).max(1.0);

            let canaries = self.clone();
            spawn(async move {
                let measure = async { canaries.probe(&[group.id]).await.iter().for_each(metrics::record) };
                canaries.member.life().run_until_stopping(measure).await
            });
        }
    }

    /// The next group of the rotation. `None` while this node has no catalog.
    fn group_after(&self, last: Option<ShardId>) -> Option<Arc<ShardDescriptor>> {
        let directory = self.member.directory();
        let all = || groups_from(&directory, ShardId::SYSTEM);
        match last {
            Some(last) => groups_from(&directory, ShardId(last.0 + 1)).chain(all()).next().cloned(),
            None => all().nth(random_u64().checked_rem(all().count() as u64)? as usize).cloned(),
        }
    }
}

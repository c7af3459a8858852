//! Finds the end of a shard's outage in the background, so that no caller waits for a shard that is known to fail.

use std::sync::{Arc, Weak};
use std::time::Duration;

use trivet_base::runtime::{sleep, spawn};

use super::outage::{Freshness, Outage, ProbeRead, shows_outage};
use crate::routing::core::Core;
use crate::routing::map::{Anchor, ShardState};

/// Pause before each probe.
const PROBE_PAUSE: Duration = Duration::from_millis(500);
/// How long one probe waits for the shard.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
/// The client forgets an outage after this many probes without a read in between.
const IDLE_PROBES_MAX: u32 = 60;

/// The probes of one outage.
pub(super) struct Probe {
    /// Weak, so that an outage does not keep a dropped client open.
    pub core: Weak<Core>,
    pub shard: Arc<ShardState>,
    /// The first encoded key of the shard.
    pub start: Vec<u8>,
    pub need: Freshness,
    pub outage: Weak<Outage>,
}

impl Probe {
    /// Probes the shard until the outage ends, beginning with this read.
    pub(super) fn start(self, read: ProbeRead) {
        spawn(self.run(read));
    }

    async fn run(self, mut read: ProbeRead) {
        let mut idle_probes = 0;
        while idle_probes < IDLE_PROBES_MAX {
            sleep(PROBE_PAUSE).await;
            let (Some(core), Some(outage)) = (self.core.upgrade(), self.outage.upgrade()) else { return };
            let skipped = outage.skipped.lock().take();
            idle_probes = if skipped.is_some() { 0 } else { idle_probes + 1 };
            read = skipped.unwrap_or(read);

            let anchor = Anchor::Encoded(&self.start);
            let deadline = core.clock.now() + PROBE_TIMEOUT;
            let result = core.execute(&read.table, &read.request, anchor, read.read_from, &read.origin, deadline).await;

            // After any other error, such as a missing right, the callers must see that error.
            if !result.is_err_and(|error| shows_outage(&error, PROBE_TIMEOUT)) {
                break;
            }
        }
        self.shard.outages.end(self.need);
    }
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use trivet_base::runtime::Clock;
    use trivet_base::types::Reason;

    use super::*;
    use crate::channel::fake::FakeNode;
    use crate::tests::{connect, fail, ok, one_shard};
    use crate::{Caching, Table};

    /// A node that fails all calls with the reason in the returned cell, and a handle with a default value.
    async fn failing_node() -> (FakeNode, Arc<Mutex<Option<Reason>>>, Table) {
        let failure = Arc::new(Mutex::new(Some(Reason::NoQuorum)));
        let shared = failure.clone();
        let node = FakeNode::start(move |seen| shared.lock().map_or_else(|| ok(1, seen), fail));
        node.set_topology(one_shard(&[&node]));

        let table = connect(&[&node]).await.table("t").or_older(Duration::MAX).or_value("default");
        (node, failure, table)
    }

    /// Reads every 300 ms, and checks that each read falls back without a wait.
    async fn assert_falls_back_at_once(table: &Table) {
        let clock = Clock::system();
        for _ in 0..30 {
            let begun = clock.now();
            assert!(table.get("k").await.expect("the default").header.degraded);
            assert_eq!(clock.now(), begun, "simulated time has passed");
            sleep(Duration::from_millis(300)).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_first_read_waits_for_a_failing_shard_and_no_read_is_needed_to_end_the_outage() {
        let (_node, failure, table) = failing_node().await;
        assert!(table.get("k").await.expect("the default").header.degraded);
        assert_falls_back_at_once(&table).await;

        *failure.lock() = None;
        sleep(PROBE_PAUSE + PROBE_TIMEOUT).await;
        assert!(!table.get("k").await.expect("an answer").header.degraded);
    }

    #[tokio::test(start_paused = true)]
    async fn reads_fall_back_at_once_while_no_node_accepts_connections() {
        let (mut node, failure, table) = failing_node().await;
        *failure.lock() = None;
        node.kill();
        sleep(Duration::from_secs(1)).await;
        assert_falls_back_at_once(&table).await;

        node.restart();
        sleep(Duration::from_secs(2)).await;
        assert!(!table.get("k").await.expect("an answer").header.degraded);
    }

    #[tokio::test(start_paused = true)]
    async fn a_cache_uses_its_loader_at_once_during_a_known_outage() {
        let (_node, _failure, table) = failing_node().await;
        let cache = table.exactly();
        let load = || {
            cache.get_or_load("k", Caching::new(Duration::from_secs(60)), async { Ok::<_, String>(Some("v".into())) })
        };
        load().await.expect("loaded");

        let begun = Clock::system().now();
        assert_eq!(load().await.expect("loaded").value, Some("v".into()));
        assert_eq!(Clock::system().now(), begun, "simulated time has passed");
    }

    #[tokio::test(start_paused = true)]
    async fn an_outage_hides_no_later_refusal() {
        let (_node, failure, table) = failing_node().await;
        table.get("k").await.expect("the default");

        *failure.lock() = Some(Reason::PermissionDenied);
        sleep(PROBE_PAUSE + PROBE_TIMEOUT).await;
        assert_eq!(table.get("k").await.expect_err("refused").reason, Reason::PermissionDenied);
    }

    #[tokio::test(start_paused = true)]
    async fn probes_end_without_readers() {
        let (node, _failure, table) = failing_node().await;
        table.get("k").await.expect("the default");

        sleep((PROBE_PAUSE + PROBE_TIMEOUT) * (IDLE_PROBES_MAX + 1)).await;
        let calls = node.seen().len();
        sleep(Duration::from_secs(60)).await;
        assert_eq!(node.seen().len(), calls);
    }
}

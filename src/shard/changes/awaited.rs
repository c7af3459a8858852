//! Notifies the view worker that a reader waits until a view has applied the changes of this shard.
//!
//! View maintenance collects changes for a short time, because a large batch costs little more than a small one. But a
//! reader may be waiting for exactly these changes: for example, for a list that must contain the order it has just
//! created. Such a reader requests a proof of age (`reads::age`) from the leaders of all shards of the view's sources,
//! and the request says that a reader waits. The view worker runs on the same node as the leader, so this needs no
//! extra message.
//!
//! Such a request wakes the workers of all views. Readers of a view with quiet spans ask only its own workers.

use std::time::Duration;

use tokio::sync::watch;
use trivet_base::runtime::{Clock, Instant, timeout_at};

/// A reader may need changes that are written until it has processed the response to its request for a proof. Nearly
/// every reader has done so within this time after its request.
const ANSWERED_WITHIN: Duration = Duration::from_millis(10);

/// The time at which a reader last announced that it waits for a view.
#[derive(Debug)]
pub struct Awaited {
    clock: Clock,
    last: watch::Sender<Option<Instant>>,
}

impl Awaited {
    /// Creates an `Awaited` without a waiting reader.
    pub fn new(clock: Clock) -> Awaited {
        Awaited { clock, last: watch::Sender::new(None) }
    }

    /// Records that a reader waits now.
    pub(crate) fn note(&self) {
        self.last.send_replace(Some(self.clock.now()));
    }

    /// Waits until a reader announces that it may need changes written after the time `read`, but not longer than until
    /// `latest`. Returns whether there is such a reader.
    pub async fn since(&self, read: Instant, latest: Instant) -> bool {
        let mut last = self.last.subscribe();
        let waits = last.wait_for(|last| last.is_some_and(|last| last + ANSWERED_WITHIN > read));
        matches!(timeout_at(latest, waits).await, Some(Ok(_)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_view_worker_notices_a_reader_that_waits_for_newer_changes() {
        let clock = Clock::system();
        let awaited = Awaited::new(clock.clone());
        let long = Duration::from_secs(600);
        let read = clock.now();
        assert!(!awaited.since(read, read).await, "no reader waits");
        let (waits, ()) = tokio::join!(awaited.since(read, read + long), async { awaited.note() });
        assert!(waits);
        // An announcement stays valid if the worker checks it later, and it covers changes written shortly after it.
        let noted = clock.now();
        assert!(awaited.since(read, read).await);
        assert!(awaited.since(noted + ANSWERED_WITHIN / 2, noted).await);
        // If the worker has read the changes long after the announcement, it has all changes that the reader waits for.
        assert!(!awaited.since(noted + ANSWERED_WITHIN, noted).await);
    }
}

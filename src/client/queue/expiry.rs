//! The time by which work under a lease must have stopped.

use std::time::Duration;

use tokio::sync::watch;
use trivet_base::runtime::{Instant, sleep_until};

/// Work stops this fraction of a lease before its end. The margin allows for the clocks of other machines.
const MARGIN_DIVISOR: u32 = 10;

/// The time by which work under a lease must have stopped. Each renewal of the lease moves it.
///
/// Work that another process does, such as a command, needs it: that process continues if the holder is suspended.
#[derive(Clone, Debug)]
pub struct Expiry(pub(super) watch::Receiver<Instant>);

impl Expiry {
    /// The current time limit, which is shortly before the end of the lease.
    pub fn at(&self) -> Instant {
        *self.0.borrow()
    }

    /// Waits for the next renewal. Never returns once the renewals have ended.
    pub async fn renewed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }

    /// Waits until the time limit has passed without a renewal.
    pub(super) async fn passed(self) {
        loop {
            let limit = self.at();
            sleep_until(limit).await;
            if self.at() <= limit {
                return;
            }
        }
    }
}

/// The time limit for work under a lease of the length `lasts` that has the time `left` at `now`.
pub(super) fn limit(now: Instant, left: Duration, lasts: Duration) -> Instant {
    now + left.saturating_sub(lasts / MARGIN_DIVISOR)
}

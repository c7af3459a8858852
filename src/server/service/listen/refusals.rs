//! Reports the connections that the gRPC port refuses.

use std::fmt::Display;
use std::time::Duration;

use metrics::counter;
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Instant};

use crate::service::metrics::CONNECTIONS_REFUSED;

/// Shortest time between two log lines about refused connections.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Counts refused connections, and limits the number of log lines about them.
pub struct RefusalLog {
    clock: Clock,
    logged: Mutex<Option<Instant>>,
}

impl RefusalLog {
    /// A log that has reported nothing yet.
    pub fn new(clock: Clock) -> RefusalLog {
        RefusalLog { clock, logged: Mutex::new(None) }
    }

    /// Records one refusal. `spoken` is the protocol of the connection.
    pub fn note(&self, peer: impl Display, spoken: &'static str, why: &str) {
        counter!(CONNECTIONS_REFUSED, "spoke" => spoken).increment(1);
        let now = self.clock.now();
        let mut logged = self.logged.lock();
        if logged.is_none_or(|last| now - last >= LOG_INTERVAL) {
            *logged = Some(now);
            tracing::warn!(%peer, spoken, "refused a connection: {why}");
        }
    }
}

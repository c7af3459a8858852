//! Keeps the version of a running scan readable when it is about to leave the history of its table.
//!
//! Each page renews a pin in all shards of the table, which lasts a minute. So a scan can outlast the history, as long as
//! it keeps reading.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, spawn};
use trivet_base::types::{TableId, Timestamp};

use super::entry_point::Router;
use super::pins::{PIN_INTERVAL, PinAsk};

/// A version gets a pin this long before it leaves the history.
const PIN_AHEAD_MS: u64 = 60_000;
/// Pinned versions are rounded down to this step, so that many scans share one pin.
const PIN_STEP_MS: u64 = 10_000;
/// Maximum number of pins that a node sends in one [`PIN_INTERVAL`]. Further scans have only the history of their table.
const PINS_MAX: usize = 256;

/// When this node has last sent each pin.
#[derive(Default)]
pub(super) struct ScanPins(Mutex<BTreeMap<(TableId, Timestamp), Instant>>);

impl ScanPins {
    /// Whether a pin should be sent now. If so, it counts as sent.
    fn is_due(&self, pin: (TableId, Timestamp), now: Instant) -> bool {
        let is_recent = |sent: &Instant| now.saturating_duration_since(*sent) < PIN_INTERVAL;
        let mut sent = self.0.lock();
        if sent.get(&pin).is_some_and(is_recent) {
            return false;
        }

        sent.retain(|_, sent| is_recent(sent));
        sent.len() < PINS_MAX && sent.insert(pin, now).is_none()
    }
}

impl Router {
    /// Keeps a version readable for the next page of a scan. It does not wait, because a node may be down.
    pub(super) fn keep_history(&self, entry: &TableEntry, version: Timestamp) {
        let clock = self.member.clock();
        let leaves_ms = version.millis().saturating_add(entry.descriptor.history_ms);
        if version == Timestamp::ZERO || clock.wall_ms() + PIN_AHEAD_MS < leaves_ms {
            return;
        }

        let from = Timestamp::from_millis(version.millis() / PIN_STEP_MS * PIN_STEP_MS);
        if self.scan_pins.is_due((entry.descriptor.id, from), clock.now()) {
            let pins = PinAsk(entry.shards.iter().map(|shard| (shard.id, from)).collect());
            let member = self.member.clone();
            spawn(async move { pins.send_to_all(&member).await });
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_pin_is_sent_once_in_an_interval_and_their_number_is_bounded() {
        let pins = ScanPins::default();
        let now = Clock::system().now();
        let pin = |number: usize| (TableId(1), Timestamp(number as u64));

        assert!((0..PINS_MAX).all(|number| pins.is_due(pin(number), now)));
        assert!(!pins.is_due(pin(0), now + PIN_INTERVAL / 2) && !pins.is_due(pin(PINS_MAX), now));
        assert!(pins.is_due(pin(0), now + PIN_INTERVAL) && pins.is_due(pin(PINS_MAX), now + PIN_INTERVAL));
    }
}

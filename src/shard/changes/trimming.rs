//! Trims the history of a shard, except for the part that new views, backups and links still have to read.
//!
//! The leader advances the horizon of its shard in steps, each by an entry of the log, so that all replicas trim the
//! same history. The horizon stays behind the current time by the table's history window, and it does not pass *pinned*
//! history. A view that is being built pins the history of its source: it reads the source as of one time, and then all
//! changes since, which may take longer than the window. Scans and comparisons of views pin history too.
//!
//! A pin is a request by a view worker on this node, and expires soon after its last renewal. So nothing has to be
//! cleaned up if the worker disappears. Pins are not replicated, so a new leader has none. Normally the workers renew
//! their pins with the new leader before it advances the horizon. Otherwise they have to start building their views
//! again. No pin, however old, holds back more than [`PINNED_MAX_MS`] of history beyond the window. The same limit
//! applies to history that the catalog holds for backups and links. Only the cut of a mirror is kept without a limit.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, spawn_blocking};
use trivet_base::types::{TableId, Timestamp};
use trivet_storage::budget::CHANGES;

use crate::handle::Shard;
use crate::metrics;
use crate::proposing::proposer::PendingKind;
use crate::state::{REQUEST_RETENTION_MS, State};

/// How long a checksum mark is kept for late requests.
const CHECKSUM_MARK_AGE_MAX: Duration = Duration::from_secs(60);
/// Minimum number of milliseconds by which the horizon advances, so that trimming costs few log entries.
const HORIZON_STEP_MS: u64 = 30_000;
/// The least history of a view with cuts. The later pages of a scan read the cut of the first one.
const CUTS_KEPT_MS: u64 = 60_000;
/// How long a pin lasts after its last renewal.
const PIN_LASTS: Duration = Duration::from_secs(60);
/// How much history a pin can hold back beyond the window: one day. A view that takes longer to build needs a source
/// with a longer history window.
const PINNED_MAX_MS: u64 = 24 * 3_600_000;

/// The owner of a pin.
#[derive(PartialEq, Eq, Hash)]
enum PinHolder {
    /// A view that is being built. Its pin moves forward.
    View(TableId),
    /// All scans and comparisons of views that read this version.
    Readers(Timestamp),
}

/// The pins of a shard: for each holder, the start of the history that it still has to read, and the time of its last
/// renewal.
#[derive(Default)]
pub(crate) struct Pins(Mutex<HashMap<PinHolder, (Timestamp, Instant)>>);

impl Pins {
    fn set(&self, holder: PinHolder, from: Timestamp, now: Instant) {
        let mut pins = self.0.lock();
        // A follower never calls `bound`, so its expired pins must be dropped here.
        pins.retain(|_, (_, renewed)| now.saturating_duration_since(*renewed) < PIN_LASTS);
        pins.insert(holder, (from, now));
    }

    /// The latest horizon that the pins and `held` allow, at most `unpinned`, which is the horizon without them. `held`
    /// is the start of the history that backups and links still need.
    fn bound(&self, unpinned: Timestamp, held: Option<Timestamp>, now: Instant) -> Timestamp {
        let mut pins = self.0.lock();
        pins.retain(|_, (_, renewed)| now.saturating_duration_since(*renewed) < PIN_LASTS);
        let oldest = pins.values().map(|(from, _)| *from).chain(held).min().unwrap_or(unpinned);
        let floor = Timestamp::from_millis(unpinned.millis().saturating_sub(PINNED_MAX_MS));
        oldest.max(floor).min(unpinned)
    }
}

impl Shard {
    /// Keeps the shard's history from this version on, for a view that is being built. The pin expires unless the view
    /// worker calls this again in time. Only pins on the leader have an effect.
    pub fn pin_history(&self, holder: TableId, from: Timestamp) {
        self.pins.set(PinHolder::View(holder), from, self.clock.now());
    }

    /// Like [`Shard::pin_history`], for a scan or comparison that reads this version.
    pub fn pin_version(&self, version: Timestamp) {
        self.pins.set(PinHolder::Readers(version), version, self.clock.now());
    }

    /// Lets all pins expire. Only for tests, which cannot wait a day until a view loses its history.
    #[doc(hidden)]
    pub fn expire_pins(&self) {
        self.pins.0.lock().clear();
    }

    /// Regular maintenance: drops old checksum marks and searches and, on the leader, measures the shard's size and
    /// proposes to trim history.
    ///
    /// `held` is the start of the history that backups and links still need.
    pub async fn maintain(&self, held: Option<Timestamp>, deadline: Instant) {
        self.maintain_up_to(Timestamp::MAX, held, deadline).await;
    }

    /// Like [`Shard::maintain`], but the horizon never passes `horizon_max`, however old that is.
    pub async fn maintain_up_to(&self, horizon_max: Timestamp, held: Option<Timestamp>, deadline: Instant) {
        let now = self.clock.now();
        self.shared.marks.lock().retain(|mark| now.saturating_duration_since(mark.noted) < CHECKSUM_MARK_AGE_MAX);
        self.searches.forget_unused(now);
        ::metrics::gauge!(metrics::RECENT_CHANGES_BYTES).set(CHANGES.used() as f64);

        let state = self.state();
        // While memory is plentiful, old changes stay for consumers that ask rarely.
        if CHANGES.used() > CHANGES.limit() / 2 {
            self.shared.tail.lock().release_unneeded(state.last_timestamp, now);
        }
        self.ahead.note(&state, self.clock.wall_ms(), false);

        if !self.is_leader() {
            return;
        }
        if state.sealed_for.is_some() {
            return;
        }

        let engine = self.engine.clone();
        let start = state.start.clone();
        let end = state.end.clone();
        if let Ok(Ok(bytes)) = spawn_blocking(move || engine.bytes_in(&start, &end)).await {
            self.load.set_bytes(bytes);
        }

        let horizon_ms = self.history_start_ms();
        let horizon = Timestamp::from_millis(horizon_ms).min(state.horizon_max());
        let horizon = self.pins.bound(horizon, held, now).min(horizon_max);

        // For an idle shard, the last step may be shorter than the minimum. Otherwise the horizon would never pass the
        // shard's last deletions, and they would never be trimmed.
        let moved = horizon.millis() >= state.horizon.millis() + HORIZON_STEP_MS;
        let comes_to_rest = horizon == state.last_timestamp && horizon > state.horizon && self.is_idle(horizon_ms);
        if moved || comes_to_rest || keeps_expired_outcomes(&state, self.clock.wall_ms()) {
            // A failure does no harm: the next call, or the next leader, proposes it again.
            let _ = self.enqueue(PendingKind::Horizon(horizon), 0, deadline).await;
        }
    }

    /// Lets the time of an idle shard pass an expiry that has left the history window, because the horizon stops at the
    /// shard's last timestamp. Returns whether the horizon can now take a step beyond the expiry.
    #[doc(hidden)]
    pub async fn pass_expiry(&self, expiry_ms: u64, deadline: Instant) -> bool {
        let state = self.state();
        let moment_ms = expiry_ms.max(state.last_timestamp.millis() + HORIZON_STEP_MS);
        let is_due = self.history_start_ms() >= moment_ms || planted::is(Bug::ExpiryPassedEarly);
        if state.horizon < state.last_timestamp || !is_due {
            return false;
        }

        // The source of a view deletes its expired rows, and the time of a claimed shard passes with its feeds.
        if state.keeps_expired_after.is_some() || self.claimant().is_some() || self.check_writable().is_err() {
            return false;
        }
        self.pass(Timestamp::from_millis(moment_ms), deadline).await.is_ok()
    }

    /// The start of the table's history window, by this node's clock.
    fn history_start_ms(&self) -> u64 {
        let least_ms = if self.state().rounds.cut.number > 0 { CUTS_KEPT_MS } else { 0 };
        let history_ms = self.shard_queue.history_ms.load(Ordering::Relaxed).max(least_ms);
        self.clock.wall_ms().saturating_sub(history_ms)
    }

    /// Whether nothing was written for at least [`HORIZON_STEP_MS`] before `horizon_ms`.
    fn is_idle(&self, horizon_ms: u64) -> bool {
        horizon_ms >= self.state().last_timestamp.millis() + HORIZON_STEP_MS
    }
}

/// Whether an idle shard needs one more entry to drop the outcomes of its last requests. An outcome can contain a row's
/// value. If the history window is short, the horizon comes to rest before these requests have expired.
fn keeps_expired_outcomes(state: &State, wall_ms: u64) -> bool {
    let has_outcomes = state.issued_max_ms > 0 && state.issued_max_ms >= state.requests_from_ms;
    let have_expired = wall_ms >= state.issued_max_ms.saturating_add(REQUEST_RETENTION_MS + HORIZON_STEP_MS);
    state.horizon >= state.last_timestamp && has_outcomes && have_expired
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_base::types::Epoch;

    use super::*;

    #[test]
    fn an_idle_shard_lets_its_last_requests_expire_with_one_entry() {
        let late_ms = 5_000 + 2 * REQUEST_RETENTION_MS;
        let mut state = State::fresh(TableId(1), "a".into(), "z".into(), Epoch(1));
        assert!(!keeps_expired_outcomes(&state, late_ms), "it has seen no request");

        state.issued_max_ms = 5_000;
        state.last_timestamp = Timestamp::from_millis(5_000);
        assert!(!keeps_expired_outcomes(&state, late_ms), "the horizon still has to move");
        state.raise_horizon(state.last_timestamp);
        assert!(!keeps_expired_outcomes(&state, 5_000 + REQUEST_RETENTION_MS));
        assert!(keeps_expired_outcomes(&state, late_ms));

        state.requests_from_ms = crate::requests_from(Timestamp::from_millis(late_ms));
        assert!(!keeps_expired_outcomes(&state, late_ms));
    }

    #[test]
    fn a_view_being_built_can_delay_the_trimming_of_history_only_for_a_limited_time() {
        let pins = Pins::default();
        let now = Clock::system().now();
        let at = Timestamp::from_millis;
        let unpinned = at(PINNED_MAX_MS * 2);
        assert_eq!(pins.bound(unpinned, None, now), unpinned);
        let one = at(unpinned.millis() - 5_000);
        let other = at(unpinned.millis() - 9_000);
        pins.set(PinHolder::View(TableId(7)), one, now);
        pins.set(PinHolder::View(TableId(8)), other, now);
        assert_eq!(pins.bound(unpinned, None, now), other);
        // The worker renews its pin with its new position.
        pins.set(PinHolder::View(TableId(8)), at(unpinned.millis() + 1), now + PIN_LASTS / 2);
        assert_eq!(pins.bound(unpinned, None, now + PIN_LASTS / 2), one);
        assert_eq!(pins.bound(unpinned, None, now + PIN_LASTS), unpinned, "one has expired, the other is later");
        assert_eq!(pins.bound(unpinned, Some(other), now + PIN_LASTS), other, "held for a backup");
        // A later comparison does not release the history of one that still runs.
        pins.set(PinHolder::Readers(other), other, now + PIN_LASTS);
        pins.set(PinHolder::Readers(one), one, now + PIN_LASTS);
        assert_eq!(pins.bound(unpinned, None, now + PIN_LASTS), other);
        // A pin holds back at most one day of history beyond the window.
        pins.set(PinHolder::View(TableId(9)), at(1), now + PIN_LASTS);
        assert_eq!(pins.bound(unpinned, None, now + PIN_LASTS), at(unpinned.millis() - PINNED_MAX_MS));
    }
}

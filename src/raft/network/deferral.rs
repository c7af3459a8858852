//! Sends the entries of a busy group in batches to the followers that no commit waits for.
//!
//! A commit needs only a majority. A follower whose response arrives after the commit is *deferred*: the leader pauses
//! its requests, and then sends several entries in one. That saves both nodes most messages, and the follower most syncs.
//!
//! The followers that have completed a commit never pause, so a majority always gets the next entry at once. If that
//! majority stalls, the pause ends. The deferred follower then responds before the commit, and so joins the majority.
//!
//! A pause only delays messages, as a network may. So no guarantee depends on it.

use std::task::Context;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use trivet_base::runtime;

use crate::follower_needs::FollowerNeeds;
use crate::log::LogStore;

/// A group has *stalled* if it has committed nothing for this many round trips of the deferred follower. That ends a pause,
/// so a stalled disk or a lost follower delays a write by at most twice that time.
///
/// The time grows with the round trip, so that the usual commits of a slow group do not count as stalls.
pub const STALL_ROUND_TRIPS: u32 = 3;
/// The shortest time that counts as a stall.
pub const STALL_MIN: Duration = Duration::from_millis(5);
/// This time counts as a stall, however slow the follower is.
pub const STALL_MAX: Duration = Duration::from_millis(40);

/// Whether the leader holds back its requests to a follower.
pub enum Pause {
    /// There is no pause.
    None,
    /// The requests must wait.
    Lasts,
    /// The pause has ended since the last poll.
    HasEnded,
}

/// Decides when the leader pauses its requests to one follower.
#[derive(Default)]
pub struct Deferral {
    /// Whether the follower's last acknowledgement came after the commit.
    is_deferred: bool,
    /// The highest log index sent to the follower.
    last_sent: u64,
    /// How long the follower's last acknowledgement took.
    round_trip: Duration,
    pause: Option<BoxFuture<'static, ()>>,
}

impl Deferral {
    /// Records a request whose last entry has this index.
    pub fn note_sent(&mut self, index: u64) {
        self.last_sent = index;
    }

    /// Records that the follower has acknowledged the entries up to `index`, this long after their request.
    pub fn note_acknowledged(&mut self, index: u64, round_trip: Duration, log: &LogStore) {
        self.round_trip = round_trip;
        self.is_deferred = index <= log.promises().committed();
        if !self.is_deferred {
            self.pause = None;
        }
    }

    /// Begins a pause if the follower is deferred, unless it must still catch up with committed entries.
    pub fn begin(&mut self, log: &LogStore, needs: &FollowerNeeds, context: &mut Context<'_>) {
        if !self.is_deferred || self.last_sent < log.promises().committed() {
            return;
        }

        let log = log.clone();
        let mut batch_due = needs.batch_due();
        let stall = self.round_trip.saturating_mul(STALL_ROUND_TRIPS).clamp(STALL_MIN, STALL_MAX);
        let pause = async move {
            loop {
                let committed = log.promises().committed();
                let is_due = runtime::timeout(stall, batch_due.changed()).await.is_some();
                if is_due || log.promises().committed() == committed {
                    return;
                }
            }
        };
        self.pause = Some(pause.boxed());
        self.poll(context);
    }

    /// The state of the pause. If it lasts, the task is woken when it ends.
    pub fn poll(&mut self, context: &mut Context<'_>) -> Pause {
        let Some(pause) = &mut self.pause else { return Pause::None };
        if pause.poll_unpin(context).is_pending() {
            return Pause::Lasts;
        }
        self.pause = None;
        Pause::HasEnded
    }
}

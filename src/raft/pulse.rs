//! The heartbeat task of one replica. It wakes once in each *beat*, which is one heartbeat interval. While the replica
//! leads, the task sends heartbeats in place of openraft's timer. Otherwise it notes whether the leader is silent.
//!
//! The groups of a node share [`SLOTS`] time slots for their beats, instead of each having its own time. All heartbeats
//! of one slot to the same node are sent in one flush, and that node receives them in one read. That halves the cost of
//! a heartbeat.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use trivet_base::runtime::{self, Clock, Task, random_u64};

use super::group::GroupInner;
use super::status::GroupRole;

/// Number of beats without a message after which a leader counts as silent. So a silence is noticed within three beats,
/// which is less than the shortest time after which a voter may campaign.
const SILENT_BEATS_MAX: u32 = 2;

/// Number of time slots in a heartbeat interval. It is small, so that many groups share a slot, but large enough that a
/// slot with a thousand groups delays other work only briefly.
const SLOTS: u64 = 16;

/// Whether a replica has recently received messages from its leader.
#[derive(Debug, Default)]
pub struct LeaderActivity {
    /// Whether the leader has sent a message since the last beat.
    sent_in_this_beat: AtomicBool,
    /// Whether the leader did not count as silent at the last beat.
    active_at_last_beat: AtomicBool,
}

impl LeaderActivity {
    /// Records a message from a replica that was accepted as the leader.
    pub fn note(&self) {
        self.sent_in_this_beat.store(true, Ordering::Relaxed);
    }

    /// Whether the leader has sent a message within the last [`SILENT_BEATS_MAX`] beats.
    pub fn is_steady(&self) -> bool {
        self.active_at_last_beat.load(Ordering::Relaxed) || self.sent_in_this_beat.load(Ordering::Relaxed)
    }

    /// Ends a beat. `silent_beats` counts the beats since the leader's last message.
    fn end_beat(&self, silent_beats: &mut u32) {
        let was_active = self.sent_in_this_beat.swap(false, Ordering::Relaxed);
        *silent_beats = if was_active { 0 } else { silent_beats.saturating_add(1) };
        self.active_at_last_beat.store(*silent_beats < SILENT_BEATS_MAX, Ordering::Relaxed);
    }
}

/// Starts the task. It ends when the replica stops.
pub fn spawn(inner: &Arc<GroupInner>, clock: &Clock) -> Task<()> {
    let inner = inner.clone();
    let clock = clock.clone();
    runtime::spawn(async move {
        let mut status = inner.status.subscribe();
        let beat = inner.options.timers.heartbeat;
        let mut silent_beats = SILENT_BEATS_MAX;
        let mut next = clock.now() + until_slot(beat, random_u64() % SLOTS, clock.wall_ms());

        loop {
            let stopped = status.wait_for(|status| status.part == GroupRole::Stopped);
            if runtime::timeout_at(next, stopped).await.is_some() {
                return;
            }

            // Advance by whole intervals, so that the groups of a slot stay together. Beats that were missed are
            // skipped.
            while next <= clock.now() {
                next += beat;
            }
            inner.leader_activity.end_beat(&mut silent_beats);

            let part = status.borrow().part;
            // If the core's queue is full, this call waits for a place in it like every other sender.
            if part == GroupRole::Leader && inner.raft.trigger().heartbeat().await.is_err() {
                return;
            }
        }
    })
}

/// Time until the next beat in a slot. The slots are aligned to the wall clock, which all groups of a node share. The
/// wall clock is read only when a replica starts, so setting the clock later moves no beat.
fn until_slot(beat: Duration, slot: u64, wall_ms: u64) -> Duration {
    let beat_ms = u64::try_from(beat.as_millis()).unwrap_or(u64::MAX).max(1);
    let turn = beat_ms * slot / SLOTS;
    Duration::from_millis((turn + beat_ms - wall_ms % beat_ms) % beat_ms)
}

/// Longest time until a silence is noticed, see [`SILENT_BEATS_MAX`].
#[cfg(test)]
fn noticed_within(heartbeat: Duration) -> Duration {
    heartbeat * (SILENT_BEATS_MAX + 1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Timers;

    #[test]
    fn a_leader_is_silent_after_two_beats_without_a_message() {
        let activity = LeaderActivity::default();
        let mut silent_beats = SILENT_BEATS_MAX;
        let mut is_steady_after_beat = || {
            activity.end_beat(&mut silent_beats);
            activity.is_steady()
        };
        assert!(!is_steady_after_beat(), "a started replica has received no message yet");

        activity.note();
        assert!(is_steady_after_beat());
        assert!(is_steady_after_beat(), "one missing heartbeat is tolerated");
        assert!(!is_steady_after_beat());
    }

    #[test]
    fn heartbeat_times_depend_on_the_time_slot_and_not_on_when_a_replica_starts() {
        let beat = Duration::from_millis(320);
        let mut turns = std::collections::BTreeSet::new();
        for slot in 0..SLOTS {
            let mut moments = (10_000..10_700).map(|now| (now + until_slot(beat, slot, now).as_millis() as u64) % 320);
            let moment = moments.next().expect("some");
            assert!(moments.all(|other| other == moment), "slot {slot}");
            turns.insert(moment);
        }
        assert_eq!(turns.len() as u64, SLOTS);
    }

    #[test]
    fn followers_detect_a_silent_leader_before_they_may_campaign() {
        let Timers { heartbeat, election_min, election_max } = Timers::default();
        // A voter stays with its leader for `election_max`, and then waits for at least `election_min`.
        assert!(noticed_within(heartbeat) < election_max + election_min);
    }
}

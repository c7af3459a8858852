//! The heartbeat task of one replica. While the replica leads, the task sends heartbeats. Otherwise, the task lets
//! openraft's election timer run only when the leader is silent.
//!
//! openraft's own timer would wake every replica five times per heartbeat interval, leading or not, to check whether a
//! heartbeat or an election is due. With a thousand groups on a node, these checks would be most of the cost of idle
//! groups, and nearly always nothing is due.
//!
//! So this module stops that timer while it is not needed ([`ElectionTimer`]): while the replica leads, or has received
//! a message from its leader within the last [`SILENT_BEATS_MAX`] beats. A *beat* is one heartbeat interval. The task
//! in this module wakes only once per beat, and then usually reads only two words of memory.
//!
//! Stopping the timer can delay an election, and has no other effect. openraft alone decides which replica may campaign
//! and when, and its timer runs again long before an election is due. Only a message that was accepted counts as a
//! message from the leader. So a deposed leader that continues to send cannot prevent the election of a successor.
//!
//! The groups of a node share [`SLOTS`] time slots for their beats, instead of each having its own time. All heartbeats
//! of one slot to the same node are sent in one flush, and that node receives them in one read. That halves the cost of
//! a heartbeat.
//!
//! Out of scope: leaders on nodes that are known to be dead (`replicas::takeover`). This module handles leaders that
//! are only silent.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use trivet_base::runtime::{self, Clock, Task, random_u64};

use super::group::Inner;
use super::status::{GroupRole, Status};

/// Number of beats without a message from the leader after which openraft's timer runs again. So a silence is noticed
/// within three beats, which is less than the shortest time after which a voter may campaign.
const SILENT_BEATS_MAX: u32 = 2;

/// Number of time slots in a heartbeat interval. It is small, so that many groups share a slot, but large enough that a
/// slot with a thousand groups delays other work only briefly.
const SLOTS: u64 = 16;

/// Whether a replica has recently received messages from its leader.
#[derive(Debug, Default)]
pub struct LeaderActivity {
    /// Whether the leader has sent a message since the last beat.
    lately: AtomicBool,
    /// Whether the leader did not count as silent at the last beat.
    steadily: AtomicBool,
}

impl LeaderActivity {
    /// Records a message from a replica that was accepted as the leader.
    pub fn note(&self) {
        self.lately.store(true, Ordering::Relaxed);
    }

    /// Whether the leader has sent a message within the last [`SILENT_BEATS_MAX`] beats.
    pub fn is_steady(&self) -> bool {
        self.steadily.load(Ordering::Relaxed) || self.lately.load(Ordering::Relaxed)
    }

    fn take(&self) -> bool {
        self.lately.swap(false, Ordering::Relaxed)
    }
}

/// What a replica knows of its leader at a beat.
#[derive(Clone, Copy)]
struct LeaderContact {
    /// The replica knows which replica leads.
    known: bool,
    /// The leader has sent a message since the last beat.
    active: bool,
}

/// Decides whether openraft's own timer runs.
#[derive(Debug)]
struct ElectionTimer {
    /// Number of beats since the last message from the leader. When a replica starts, its leader counts as silent.
    silent: u32,
}

impl ElectionTimer {
    fn new() -> ElectionTimer {
        ElectionTimer { silent: SILENT_BEATS_MAX }
    }

    /// Whether the timer should run from this beat on.
    fn at_beat(&mut self, part: GroupRole, leader: LeaderContact) -> bool {
        self.silent = if leader.active { 0 } else { self.silent.saturating_add(1) };
        match part {
            GroupRole::Leader => false,
            GroupRole::Follower | GroupRole::Learner => !leader.known || self.silent >= SILENT_BEATS_MAX,
            GroupRole::Candidate | GroupRole::Stopped => true,
        }
    }
}

/// Starts the task. It ends when the replica stops.
pub fn spawn(inner: &Arc<Inner>, clock: &Clock) -> Task<()> {
    let (inner, clock) = (inner.clone(), clock.clone());
    runtime::spawn(async move {
        let mut status = inner.status.subscribe();
        let beat = inner.options.timers.heartbeat;
        let mut ticking = ElectionTimer::new();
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
            let (part, leader_known) = part_of(&status.borrow());
            let run =
                ticking.at_beat(part, LeaderContact { known: leader_known, active: inner.leader_activity.take() });
            inner.leader_activity.steadily.store(ticking.silent < SILENT_BEATS_MAX, Ordering::Relaxed);
            inner.raft.runtime_config().tick(run);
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

fn part_of(status: &Status) -> (GroupRole, bool) {
    (status.part, status.leader.is_some())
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

    const ACTIVE: LeaderContact = LeaderContact { known: true, active: true };
    const SILENT: LeaderContact = LeaderContact { known: true, active: false };
    const UNKNOWN: LeaderContact = LeaderContact { known: false, active: false };

    #[test]
    fn the_election_timer_stops_only_while_there_is_an_active_leader() {
        let mut ticking = ElectionTimer::new();
        assert!(ticking.at_beat(GroupRole::Follower, SILENT), "a started replica has received no message yet");
        assert!(!ticking.at_beat(GroupRole::Follower, ACTIVE));
        assert!(!ticking.at_beat(GroupRole::Follower, SILENT), "one missing heartbeat is tolerated");
        assert!(ticking.at_beat(GroupRole::Follower, SILENT), "two missing heartbeats are a silence");
        assert!(ticking.at_beat(GroupRole::Follower, SILENT));
        assert!(!ticking.at_beat(GroupRole::Learner, ACTIVE));
        assert!(ticking.at_beat(GroupRole::Follower, LeaderContact { active: true, ..UNKNOWN }), "no leader is known");
        assert!(ticking.at_beat(GroupRole::Candidate, UNKNOWN));
        assert!(!ticking.at_beat(GroupRole::Leader, SILENT), "a leader needs no election timer");
        assert!(
            ticking.at_beat(GroupRole::Follower, SILENT),
            "a deposed leader has received no message for several beats"
        );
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

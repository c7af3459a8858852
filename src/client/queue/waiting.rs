//! Tells waiting workers when to scan which lane.
//!
//! Each scan of a lane notes when its next job is due. While workers wait, one task per handle follows the changes of
//! the schedules and notes new jobs. These notes only save time and requests: workers scan every lane at least every
//! [`RECHECK_MS`].

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use trivet_base::runtime::{self, Instant, random_u64, sleep, timeout};
use trivet_base::types::{ChangeKind, Result, ScanBounds};

use super::rows::{DUE, LANES, Lane, SchedulePosition};
use super::table::OwnTable;

/// Longest time between two scans of a lane, in milliseconds.
pub(super) const RECHECK_MS: u64 = 2_000;
/// The task that follows the changes ends if no worker has waited for this long.
const FOLLOWED_FOR: Duration = Duration::from_millis(2 * RECHECK_MS);
/// Timeout for a page of changes. The timeout of the waiting worker could be too short for it.
const PAGE_WITHIN: Duration = Duration::from_secs(5);
/// Pause after the change stream has failed.
const FOLLOW_AGAIN_AFTER: Duration = Duration::from_secs(1);

/// The time at which each lane of a queue needs its next scan.
pub(super) struct Timetable {
    state: Mutex<ScanTimes>,
    /// Fires when a lane is due earlier than noted.
    earlier: Notify,
}

struct ScanTimes {
    due_ms: [u64; LANES],
    /// The lane at which the next search begins, so that all lanes get their turn.
    turn: usize,
    /// When a worker last had to wait. `None` while no task follows the changes.
    waited: Option<Instant>,
}

impl Timetable {
    pub(super) fn new() -> Timetable {
        let notes = ScanTimes { due_ms: [0; LANES], turn: random_u64() as usize % LANES, waited: None };
        Timetable { state: Mutex::new(notes), earlier: Notify::new() }
    }

    /// All lanes, beginning with another one each time.
    pub(super) fn rotation(&self) -> impl Iterator<Item = Lane> + use<> {
        let mut notes = self.state.lock();
        notes.turn = (notes.turn + 1) % LANES;
        Lane::all_from(notes.turn)
    }

    /// The number of the lane whose turn it is.
    pub(super) fn turn(&self) -> usize {
        self.state.lock().turn
    }

    /// Notes that a lane has a job that is due at this time.
    pub(super) fn note(&self, lane: Lane, due_ms: u64) {
        let mut notes = self.state.lock();
        if due_ms < notes.due_ms[lane.0] {
            notes.due_ms[lane.0] = due_ms;
            self.earlier.notify_waiters();
        }
    }

    /// Waits until a lane may have a due job. The caller must scan this lane; other workers leave it alone meanwhile.
    pub(super) async fn next(self: &Arc<Self>, rows: &OwnTable) -> Lane {
        loop {
            // Register before reading the notes, so that no notification is missed.
            let earlier = self.earlier.notified();
            let pause = match self.claim(rows.clock().wall_ms()) {
                Ok(lane) => return lane,
                Err(pause) => pause,
            };

            // The first worker that has to wait starts the task.
            if self.state.lock().waited.replace(rows.clock().now()).is_none() {
                // The task serves all workers, so a rule for the address of this one must not stop it.
                runtime::spawn(self.clone().follow(rows.within(PAGE_WITHIN).called_from(None)));
            }
            timeout(pause, earlier).await;
        }
    }

    /// Returns a lane that is due, or else the time until the first one is.
    fn claim(&self, now_ms: u64) -> Result<Lane, Duration> {
        let mut notes = self.state.lock();
        // A note that is too far ahead was made before the clock was set back.
        let waits = now_ms + 1..=now_ms + 2 * RECHECK_MS;
        let Some(lane) = Lane::all_from(notes.turn).find(|lane| !waits.contains(&notes.due_ms[lane.0])) else {
            return Err(Duration::from_millis(notes.due_ms.iter().min().map_or(0, |first| first - now_ms)));
        };

        notes.due_ms[lane.0] = now_ms + RECHECK_MS;
        notes.turn = lane.0 + 1;
        Ok(lane)
    }

    /// Follows the changes of the schedules while workers wait.
    async fn follow(self: Arc<Self>, rows: OwnTable) {
        while self.follow_once(&rows).await.is_err() && self.is_needed(&rows) {
            sleep(FOLLOW_AGAIN_AFTER).await;
        }
    }

    async fn follow_once(&self, rows: &OwnTable) -> Result<()> {
        let changes = rows.table.changes(ScanBounds::Prefix(DUE.into())).only(ChangeKind::Put);
        let start = changes.clone().every(Duration::ZERO).follow().next_page().await?.body.cursor;
        // Jobs may have arrived between the last scans and the start of the stream.
        Lane::all_from(0).for_each(|lane| self.note(lane, 0));

        let mut followed = changes.resume(start).follow();
        while self.is_needed(rows) {
            let changes = followed.next_page().await?.body.changes;
            for (lane, position) in changes.iter().filter_map(|change| SchedulePosition::parse(&change.key)) {
                self.note(lane, position.due_ms);
            }
        }
        Ok(())
    }

    /// Whether a worker has waited recently. If not, the task that follows the changes must end.
    fn is_needed(&self, rows: &OwnTable) -> bool {
        let mut notes = self.state.lock();
        notes.waited = notes.waited.filter(|waited| rows.clock().now() < *waited + FOLLOWED_FOR);
        notes.waited.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_gets_a_look_when_it_is_due_and_at_regular_intervals() {
        let timetable = Timetable::new();
        let looks = |now_ms| std::iter::from_fn(|| timetable.claim(now_ms).ok()).count();
        assert_eq!(looks(100_000), LANES);
        timetable.note(Lane(3), 100_050);
        timetable.note(Lane(3), 900_000);
        assert_eq!(timetable.claim(100_000), Err(Duration::from_millis(50)));
        assert_eq!(timetable.claim(100_050), Ok(Lane(3)));
        assert_eq!(looks(100_000 + RECHECK_MS), LANES - 1);
        assert_eq!(looks(5_000), LANES, "the clock was set back");
    }
}

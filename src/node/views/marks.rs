//! Stores in the source shard how far a worker has delivered its changes to all ranges of the view.
//!
//! One such *delivery mark* replaces an empty update of each skipped range. The next worker continues at the mark, so
//! the source may trim the changes before it.

use std::time::Duration;

use trivet_base::keyspace::Part;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, spawn};
use trivet_base::types::{Epoch, Position, Timestamp};
use trivet_shard::MarkCommand;

use super::attaching::Stepping;
use super::feed::ViewFeed;
use super::worker::ViewWorker;
use crate::peers::ask::ASK_TIMEOUT;

/// Shortest time between two marks. The next worker reads the changes since the last one again.
const MARK_INTERVAL: Duration = Duration::from_secs(1);
/// If one range holds the mark back for this long, the others store their own positions. Otherwise they would have to
/// be rebuilt once the source has trimmed the changes after the mark.
const HELD_BACK_MAX: Duration = Duration::from_secs(10);

/// When a worker has stored its marks.
#[derive(Default)]
pub(super) struct MarkSchedule {
    proposed: Option<Instant>,
    /// Since when some range of the view has had no known position between two versions.
    held_back: Option<Instant>,
}

impl ViewWorker {
    /// Whether skipped ranges may keep their old positions.
    pub(super) fn relies_on_marks(&self) -> bool {
        let member = &self.maintenance.member;
        self.marks.lock().held_back.is_none_or(|since| member.clock().now() < since + HELD_BACK_MAX)
    }

    /// Proposes a mark if one is due. The `feeds` have all ranges of the view, except the lost ones.
    pub(super) fn mark_delivery<'a>(
        &self,
        epoch: Epoch,
        mut feeds: impl Iterator<Item = &'a ViewFeed> + Clone,
        has_lost_ranges: bool,
    ) {
        let now = self.maintenance.member.clock().now();
        let mut schedule = self.marks.lock();

        let delivered = feeds.clone().map(|feed| feed.position.after).min().unwrap_or_default();
        if delivered == Timestamp::ZERO || (has_lost_ranges && !planted::is(Bug::MarkBeforeDelivery)) {
            schedule.held_back.get_or_insert(now);
            return;
        }
        schedule.held_back = None;

        // Without skipped ranges, the stored positions say everything. But only a mark brings an attached view in step.
        let is_due = schedule.proposed.is_none_or(|at| at + MARK_INTERVAL <= now);
        let has_last_write = delivered >= self.shard.state().written.last();
        let is_needed = match self.stepping() {
            Stepping::Awaited if has_last_write => true,
            Stepping::Behind if has_last_write => is_due,
            _ => is_due && feeds.any(|feed| !feed.quiet.is_empty()),
        };
        if is_needed && self.propose_mark(epoch, delivered) {
            schedule.proposed = Some(now);
        }
    }

    /// Returns false if the shard has this mark already.
    fn propose_mark(&self, epoch: Epoch, delivered: Timestamp) -> bool {
        let member = &self.maintenance.member;
        let directory = member.directory();
        let view = self.entry.descriptor.id;
        let recovery_ms = member.last_recovery_ms();
        let stored = &self.shard.state().delivery_marks;

        let (start, end) = self.range.bounds();
        let just_before = Part { start, end, position: Some(Position::after(delivered.previous())) };
        let is_stored = stored.ahead_of(view, recovery_ms, just_before).iter().all(|(_, mark)| mark.is_some());
        if is_stored {
            return false;
        }

        let dropped = stored.views().filter(|&view| directory.is_dropped(view)).collect();
        let mark = MarkCommand::new(view, delivered, recovery_ms, dropped);
        let shard = self.shard.clone();
        let deadline = member.clock().now() + ASK_TIMEOUT;

        // After a failure the mark is not stored, so the next one is due.
        spawn(async move { shard.mark_delivered(epoch, mark, deadline).await });
        true
    }
}

//! The worker's part while the writes of its source carry their effects (`shard::attached`).
//!
//! The worker attaches a local view whose shards share the log of the source. While the view is in step, the worker only
//! follows the delivery mark, so that its quiet spans stay current. After a write without effects, it delivers the changes as
//! usual, and then brings the view in step again. For that it must reach the last write, so new writes wait for a moment.

use std::time::Duration;

use trivet_base::keyspace::{KeyRange, SlotRange};
use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Level, Position, ShardId, Timestamp};
use trivet_shard::{AttachedView, Attachment};

use super::feed::{LostRange, ViewFeed};
use super::worker::ViewWorker;

/// Longest time that writes wait for the view. It needs three log entries: the writes in flight, their update, and the mark.
const HOLD_MAX: Duration = Duration::from_millis(50);
/// A view that has stayed in step for this long may hold the writes again at once.
const STAY_LONG: Duration = Duration::from_secs(1);
/// Otherwise the pause between two holds doubles within these limits, because few writes can carry their effects.
const HOLD_PAUSE_MIN: Duration = Duration::from_millis(250);
const HOLD_PAUSE_MAX: Duration = Duration::from_secs(8);

/// The attachment of a worker's view, and when it may hold the writes.
pub(super) struct Attaching {
    attachment: Option<Attachment>,
    holds: HoldSchedule,
}

impl Attaching {
    /// For a worker that begins, with the schedule of the one before it.
    pub fn new(holds: HoldSchedule) -> Attaching {
        Attaching { attachment: None, holds }
    }

    /// For a worker that ends. The next one gets the schedule, so that a failing view holds the writes rarely too.
    pub fn detach(&mut self, now: Instant) -> HoldSchedule {
        self.attachment = None;
        self.holds.note_out_of_step(now);
        self.holds
    }
}

/// When a view may hold the writes of its source.
#[derive(Clone, Copy, Default)]
pub(super) struct HoldSchedule {
    /// When the last hold began, until the view is out of step after it.
    held_at: Option<Instant>,
    next_hold: Option<Instant>,
    pause: Duration,
}

impl HoldSchedule {
    fn note_out_of_step(&mut self, now: Instant) {
        let Some(held_at) = self.held_at.take() else { return };
        let has_stayed = now >= held_at + STAY_LONG;
        self.pause = if has_stayed { Duration::ZERO } else { (2 * self.pause).clamp(HOLD_PAUSE_MIN, HOLD_PAUSE_MAX) };
        self.next_hold = Some(now + self.pause);
    }

    /// Whether a hold is due. It then counts as begun.
    fn begin_hold(&mut self, now: Instant) -> bool {
        let is_due = self.next_hold <= Some(now);
        self.held_at = is_due.then_some(now);
        is_due
    }
}

/// Whether the writes of a source can carry the effects on a view.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stepping {
    /// The view is not attached.
    Detached,
    /// They can once the delivery mark has reached the last write.
    Behind,
    /// As `Behind`, and new writes wait for that.
    Awaited,
    InStep,
}

impl ViewWorker {
    pub(super) fn stepping(&self) -> Stepping {
        match &self.attaching.lock().attachment {
            None => Stepping::Detached,
            Some(attachment) if attachment.is_in_step() => Stepping::InStep,
            Some(attachment) if attachment.holds_writes() => Stepping::Awaited,
            Some(_) => Stepping::Behind,
        }
    }

    /// Attaches the view if it can be, and holds the writes if that is due. `feed` has all ranges of the view.
    pub(super) fn keep_attached(&self, epoch: Epoch, feed: &ViewFeed) {
        let member = &self.maintenance.member;
        let mut attaching = self.attaching.lock();
        let is_local = self.shard.state().ownership.views.contains_key(&self.entry.descriptor.id);
        attaching.attachment.take_if(|it| !is_local || it.view().recovery_ms != member.last_recovery_ms());

        // Ranges without effects keep their positions, so the view must be able to skip them.
        if !is_local || feed.is_far_behind || !self.may_skip(feed, &feed.position) {
            return;
        }
        if attaching.attachment.is_none() {
            attaching.attachment = self.attached_view(epoch).and_then(|view| self.shard.attach(view));
        }

        let Attaching { attachment: Some(attachment), holds } = &mut *attaching else { return };
        if attachment.is_in_step() || attachment.holds_writes() {
            return;
        }

        let now = member.clock().now();
        holds.note_out_of_step(now);
        if !self.shard.state().pending.has_locks() && holds.begin_hold(now) {
            attachment.hold_writes(now + HOLD_MAX);
        }
    }

    /// `None` if the effects of the view cannot travel with the writes of this shard.
    fn attached_view(&self, epoch: Epoch) -> Option<AttachedView> {
        let member = &self.maintenance.member;
        let projector = &self.compiled.projector;
        if member.directory().level().level < Level::ATTACHED_EFFECTS || !projector.is_quick() {
            return None;
        }

        let carrier = self.shard.carrier()?;
        let slots = self.shard.state().slots();
        let keys = slots.keys(&self.entry.layout);
        let targets = self.entry.shards.overlapping(&keys.start, &keys.end).map(|shard| {
            (shard.carrier == Some(carrier)).then_some((SlotRange::of_shard(shard).intersection(slots)?, shard.id))
        });
        Some(AttachedView {
            id: self.entry.descriptor.id,
            recovery_ms: member.last_recovery_ms(),
            projector: projector.clone(),
            epoch,
            layout: self.layout.clone(),
            targets: targets.collect::<Option<Vec<(SlotRange, ShardId)>>>()?,
        })
    }

    /// The delivery mark, if only attached effects lie between the position of a feed and that mark.
    pub(super) fn attached_until(&self, feed: &ViewFeed) -> Option<Timestamp> {
        let Position { after, step: None } = feed.position else { return None };
        let state = self.shard.state();
        let recovery_ms = self.maintenance.member.last_recovery_ms();
        let versions = state.delivery_marks.attached(self.entry.descriptor.id, recovery_ms, &feed.source)?;
        versions.contains(&after).then_some(versions.end)
    }

    /// Moves a feed to the end of the attached effects after its position. Returns the ranges whose positions it has lost.
    pub(super) fn pass_attached(&self, feed: &mut ViewFeed) -> Vec<LostRange> {
        // Read the mark first. The positions then include all effects up to it.
        let Some(mark) = self.attached_until(feed) else { return Vec::new() };
        self.shard.note_consumer(mark);

        let source_slots = SlotRange::of_keys(&feed.source.start, &feed.source.end);
        let mut lost = Vec::new();
        for view in std::mem::take(&mut feed.views) {
            let has_effects = SlotRange::of_keys(&view.start, &view.end).intersection(source_slots).is_some();
            let stored =
                if has_effects { self.position_beside(&view, &feed.source) } else { Some(feed.stored(&view).after) };

            feed.quiet.remove(&view.start);
            match stored.filter(|&stored| stored <= mark) {
                Some(stored) => {
                    feed.quiet.extend((stored < mark).then(|| (view.start.clone(), stored)));
                    feed.views.push(view);
                }
                None => lost.push(LostRange { view, source: feed.source.clone() }),
            }
        }
        feed.position = Position::after(mark);
        lost
    }

    /// The position of a range of the view, if that is a guest of the same replica as the source.
    fn position_beside(&self, view: &KeyRange, source: &KeyRange) -> Option<Timestamp> {
        let replica = self.maintenance.member.replicas().get(self.entry.shards.locate(&view.start).id)?;
        let state = replica.state();
        let is_beside = replica.shares_group_with(&self.shard) && state.range() == *view && !replica.has_ended();
        state.position_in(source).filter(|_| is_beside)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_worker_that_fails_each_second_holds_the_writes_ever_more_rarely() {
        let start = Clock::system().now();
        let mut holds = HoldSchedule::default();
        let held = (0..40).filter(|&second| {
            let now = start + Duration::from_secs(second);
            let mut attaching = Attaching::new(holds);
            let is_held = attaching.holds.begin_hold(now);
            holds = attaching.detach(now);
            is_held
        });

        assert_eq!(Vec::from_iter(held), [0, 1, 2, 3, 5, 9, 17, 25, 33]);
    }
}

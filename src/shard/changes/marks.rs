//! Delivery marks: how far the changes of a source shard have reached all ranges of a view.
//!
//! A range of a view gets no update for changes without an effect on it, so its stored position can be very old. A mark
//! says that every effect up to a version is applied. So a range with an earlier position has no effects in between,
//! and the next worker continues at the mark. That stays true as long as positions only grow.

use std::ops::Range;

use bytes::Bytes;
use trivet_base::keyspace::{KeyRange, Part};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{TableId, Timestamp};
use trivet_wire::proto::internal as log;

use crate::state::State;

/// Sets the mark of one view for the whole range of the shard.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MarkCommand {
    view: TableId,
    upto: Timestamp,
    recovery_ms: u64,
    dropped: Vec<TableId>,
}

impl MarkCommand {
    /// Says that a view has applied all effects `upto` a version, since the recovery at `recovery_ms`. Also removes the
    /// marks of the `dropped` views.
    pub fn new(view: TableId, upto: Timestamp, recovery_ms: u64, dropped: Vec<TableId>) -> MarkCommand {
        MarkCommand { view, upto, recovery_ms, dropped }
    }

    pub(crate) fn to_log(&self) -> log::MarkCommand {
        let dropped = self.dropped.iter().map(|view| view.0).collect();
        log::MarkCommand { view: self.view.0, upto: self.upto.0, recovery_ms: self.recovery_ms, dropped }
    }

    pub(crate) fn from_log(command: log::MarkCommand) -> MarkCommand {
        let dropped = command.dropped.into_iter().map(TableId).collect();
        MarkCommand::new(TableId(command.view), Timestamp(command.upto), command.recovery_ms, dropped)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct DeliveryMark {
    view: TableId,
    /// After a merge, each half keeps its own mark. The earlier one may lie before the history of the other half.
    source: KeyRange,
    upto: Timestamp,
    /// A later recovery from a lost quorum voids the mark, because the view may have lost updates.
    recovery_ms: u64,
    /// All changes after this version, up to `upto`, have carried their effects (`attached`).
    attached_after: Timestamp,
}

/// The marks of one shard. Those of one view are in the order of their keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeliveryMarks(Vec<DeliveryMark>);

impl DeliveryMarks {
    /// The views that have a mark.
    pub fn views(&self) -> impl Iterator<Item = TableId> {
        self.0.iter().map(|mark| mark.view)
    }

    /// The versions over which only attached effects have moved the mark of exactly this range. The mark is their end.
    pub fn attached(&self, view: TableId, recovery_ms: u64, source: &KeyRange) -> Option<Range<Timestamp>> {
        self.of_range(view, recovery_ms, &source.start, &source.end).map(|mark| mark.attached_after..mark.upto)
    }

    fn of_range(&self, view: TableId, recovery_ms: u64, start: &Bytes, end: &Bytes) -> Option<&DeliveryMark> {
        let is_current = |mark: &&DeliveryMark| mark.view == view && mark.recovery_ms == recovery_ms;
        self.0.iter().filter(is_current).find(|mark| mark.source.start == *start && mark.source.end == *end)
    }

    /// Moves the mark of a view that was in step to a write whose effects the view has taken.
    pub(crate) fn pass_attached(&mut self, view: TableId, at: Timestamp) {
        self.0.iter_mut().filter(|mark| mark.view == view).for_each(|mark| mark.upto = mark.upto.max(at));
    }

    /// Divides a stored position of a view at the bounds of the marks. Each piece comes with its mark, if that is later.
    /// Read the marks before the position, which could otherwise lack an update that a mark includes.
    pub fn ahead_of(&self, view: TableId, recovery_ms: u64, stored: Part) -> Vec<(Part, Option<Timestamp>)> {
        // A range that copies the source, or searches it, has no position between two versions.
        let after = stored.position.as_ref().filter(|position| position.step.is_none()).map(|position| position.after);
        let after = after.filter(|&after| after > Timestamp::ZERO || planted::is(Bug::MarkSurvivesReset));
        let Some(after) = after else { return vec![(stored, None)] };

        let piece = |start: &Bytes, end: &Bytes| Part { start: start.clone(), end: end.clone(), ..stored.clone() };
        let counts = |mark: &&DeliveryMark| mark.view == view && mark.recovery_ms == recovery_ms && mark.upto > after;

        let mut pieces = Vec::new();
        let mut rest = KeyRange::new(stored.start.clone(), stored.end.clone());
        for mark in self.0.iter().filter(counts) {
            let Some(marked) = mark.source.intersection(&rest) else { continue };
            if rest.start < marked.start {
                pieces.push((piece(&rest.start, &marked.start), None));
            }
            pieces.push((piece(&marked.start, &marked.end), Some(mark.upto)));
            rest.start = marked.end;
        }

        if rest.start < rest.end {
            pieces.push((piece(&rest.start, &rest.end), None));
        }
        pieces
    }

    /// Applies a command in a shard with this range.
    pub(crate) fn apply(&mut self, command: &MarkCommand, source: KeyRange) {
        let &MarkCommand { view, upto, recovery_ms, ref dropped } = command;
        self.0.retain(|mark| !dropped.contains(&mark.view));

        // A mark never falls, because the changes before it may be trimmed.
        if !self.0.iter().any(|mark| mark.view == view && (mark.recovery_ms, mark.upto) > (recovery_ms, upto)) {
            self.0.retain(|mark| mark.view != view);
            self.0.push(DeliveryMark { view, source, upto, recovery_ms, attached_after: upto });
        }
    }

    /// The marks of one half of a split.
    pub(crate) fn within(&self, half: &KeyRange) -> DeliveryMarks {
        // Earlier attached effects may lie in the slots of the other half.
        let within = |mark: &DeliveryMark| {
            Some(DeliveryMark { source: mark.source.intersection(half)?, attached_after: mark.upto, ..*mark })
        };
        DeliveryMarks(self.0.iter().filter_map(within).collect())
    }

    /// Adds the marks of the shard on the right, which this one absorbs.
    pub(crate) fn append(&mut self, right: &DeliveryMarks) {
        self.0.extend_from_slice(&right.0);
    }

    pub(crate) fn to_log(&self) -> Vec<log::DeliveryMark> {
        let mark = |mark: &DeliveryMark| log::DeliveryMark {
            view: mark.view.0,
            start: mark.source.start.clone(),
            end: mark.source.end.clone(),
            upto: mark.upto.0,
            recovery_ms: mark.recovery_ms,
            attached_after: Some(mark.attached_after.0).filter(|&after| after != mark.upto.0),
        };
        self.0.iter().map(mark).collect()
    }

    pub(crate) fn from_log(marks: Vec<log::DeliveryMark>) -> DeliveryMarks {
        let mark = |mark: log::DeliveryMark| DeliveryMark {
            view: TableId(mark.view),
            source: KeyRange::new(mark.start, mark.end),
            upto: Timestamp(mark.upto),
            recovery_ms: mark.recovery_ms,
            attached_after: Timestamp(mark.attached_after.unwrap_or(mark.upto)),
        };
        DeliveryMarks(marks.into_iter().map(mark).collect())
    }
}

impl State {
    /// For a source: the version up to which all ranges of a view have the effects of this shard. `None` without a mark.
    pub fn delivered_to(&self, view: TableId, recovery_ms: u64) -> Option<Timestamp> {
        let mark = self.delivery_marks.of_range(view, recovery_ms, &self.start, &self.end)?.upto;
        Some(if mark >= self.written.last() { self.resolved() } else { mark })
    }

    /// For a source: whether a view has all its changes, and no lock will add an earlier one than the next write.
    pub fn is_in_step(&self, view: TableId, recovery_ms: u64) -> bool {
        self.delivered_to(view, recovery_ms) == Some(self.last_timestamp)
    }

    /// For a shard of a view: its position in a range of a source, if that is one version for all keys of both. `None`
    /// also while it copies the source, because a mark then says nothing about it.
    pub fn position_in(&self, source: &KeyRange) -> Option<Timestamp> {
        let [section] = &self.watermarks.borrowed_sections(&self.start, &self.end)[..] else { return None };
        section.version_in(&source.start, &source.end).filter(|&position| position > Timestamp::ZERO)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Position;

    use super::*;

    const VIEW: TableId = TableId(7);

    fn mark(marks: &mut DeliveryMarks, start: &'static str, end: &'static str, upto: u64) {
        let command = MarkCommand::new(VIEW, Timestamp(upto), 0, Vec::new());
        marks.apply(&MarkCommand::from_log(command.to_log()), KeyRange::new(start, end));
        assert_eq!(DeliveryMarks::from_log(marks.to_log()), *marks);
    }

    /// The pieces of the keys from a to z, such as "am9 mz0".
    fn pieces(marks: &DeliveryMarks, recovery_ms: u64, position: Position) -> String {
        let stored = Part { start: "a".into(), end: "z".into(), position: Some(position) };
        let show = |(part, mark): (Part, Option<Timestamp>)| {
            format!("{}{}{}", part.start.escape_ascii(), part.end.escape_ascii(), mark.unwrap_or_default().0)
        };
        Vec::from_iter(marks.ahead_of(VIEW, recovery_ms, stored).into_iter().map(show)).join(" ")
    }

    #[test]
    fn each_half_of_a_merged_shard_keeps_its_mark_until_a_later_one_covers_both() {
        let mut whole = DeliveryMarks::default();
        mark(&mut whole, "a", "z", 5);
        let mut left = whole.within(&KeyRange::new("a", "m"));
        let mut right = whole.within(&KeyRange::new("m", "z"));
        mark(&mut right, "m", "z", 9);
        left.append(&right);

        mark(&mut left, "a", "z", 8);
        let found = [2, 6, 9].map(|after| pieces(&left, 0, Position::after(Timestamp(after))));
        assert_eq!(found, ["am5 mz9", "am0 mz9", "az0"]);

        mark(&mut left, "a", "z", 9);
        assert_eq!(pieces(&left, 0, Position::after(Timestamp(2))), "az9");
    }

    #[test]
    fn a_mark_does_not_count_after_a_reset_a_recovery_or_a_drop() {
        let mut marks = DeliveryMarks::default();
        mark(&mut marks, "a", "z", 5);
        assert_eq!(pieces(&marks, 0, Position::BEGINNING), "az0");
        assert_eq!(pieces(&marks, 0, Position::removing("z".into())), "az0");
        assert_eq!(pieces(&marks, 1, Position::after(Timestamp(2))), "az0");

        marks.apply(&MarkCommand::new(TableId(8), Timestamp(9), 0, vec![VIEW]), KeyRange::new("a", "z"));
        assert_eq!(Vec::from_iter(marks.views()), [TableId(8)]);
    }
}

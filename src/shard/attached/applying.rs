//! Checks the assumptions of attached effects on every replica, and writes the rows of their views.

use std::sync::Arc;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::keyspace::{KeyRange, SlotRange};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Position, ShardId, Timestamp, Write};
use trivet_projection::Effect;
use trivet_storage as storage;
use trivet_storage::mvcc::Version;

use super::effects::ViewEffects;
use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::applying::scratch::Scratch;
use crate::proposing::command::Command;
use crate::transactions::Neighbours;
use crate::views;

/// The effects that the views may take, each with its source.
pub(crate) type ValidEffects = SmallVec<(ShardId, ViewEffects<Bytes>), 2>;

impl Ledger {
    /// Adds the attached effects of this shard's operations to `valid`, if they are those of the new `versions`. Call it
    /// before the versions are stored.
    pub(crate) fn check_attached(
        &self,
        command: &Command,
        versions: &[(Bytes, Version)],
        scratch: &mut Scratch<'_>,
        valid: &mut ValidEffects,
    ) -> storage::Result<()> {
        // Views treat expiring values by rules of their own, which the leader has not applied.
        let is_lasting = !versions.is_empty() && versions.iter().all(|(_, version)| version.expires_ms.is_none());
        let attached = command.attached.as_ref().filter(|_| is_lasting);
        let Some(own) = attached.and_then(|attached| attached.sources().find(|it| it.source == self.shard)) else {
            return Ok(());
        };

        let state = &self.state;
        let is_next = |view: &ViewEffects<Bytes>| {
            let is_in_step = state.is_in_step(view.view, view.recovery_ms) || planted::is(Bug::AttachedOutOfStep);
            view.epoch == state.epoch && is_in_step
        };
        let mut next = own.views.into_iter().filter(is_next).peekable();
        if next.peek().is_some() && self.replaces_as_assumed(&command.write, &own.replaced, scratch)? {
            valid.extend(next.map(|view| (self.shard, view)));
        }
        Ok(())
    }

    fn replaces_as_assumed(
        &self,
        write: &Write,
        assumed: &[(usize, Timestamp)],
        scratch: &mut Scratch<'_>,
    ) -> storage::Result<bool> {
        // Views contain an expired value until it is deleted, although commands see it as absent.
        let horizon = self.state.trimmable().expired_at();
        for (number, operation) in write.operations.iter().enumerate() {
            if !self.state.owns(&operation.key) {
                continue;
            }

            let stored = scratch.newest(&operation.key, Timestamp::MAX, horizon)?.filter(|it| it.value.is_some());
            let replaced = match stored {
                None => Timestamp::ZERO,
                Some(Version { timestamp, expires_ms: None, .. }) => timestamp,
                Some(_) => return Ok(false),
            };
            if !assumed.contains(&(number, replaced)) && !planted::is(Bug::AttachedToAnotherVersion) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Applies the `valid` effects of a write with the version `at`. Each source is this guest or one of its neighbours.
    pub(crate) fn apply_attached(
        &mut self,
        (write, valid): (&Write, &ValidEffects),
        at: Timestamp,
        neighbours: &mut Neighbours<'_>,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<()> {
        for (shard, view) in valid {
            if let Some(target) = view.target {
                let source = neighbours.ledgers.get(shard).unwrap_or(self).state.range();
                let Some(ledger) = neighbours.ledgers.get_mut(&target).filter(|it| it.state.table == view.view) else {
                    continue;
                };

                // The result now depends on both guests, as that of a joint transaction does.
                neighbours.touched.extend(ledger.open().then_some(target));
                neighbours.joints.note(view.view, neighbours.index);
                let is_taken = match view.decode(write) {
                    Some(effects) => ledger.take_effects(&effects, &source, at, work)?,
                    None => false,
                };
                neighbours.joints.note(neighbours.ledgers.get(shard).unwrap_or(self).state.table, neighbours.index);
                if !is_taken {
                    continue;
                }
            }

            let source = neighbours.ledgers.get_mut(shard).unwrap_or(self);
            Arc::make_mut(&mut source.state.delivery_marks).pass_attached(view.view, at);
            work.attached += 1;
        }
        Ok(())
    }

    /// Writes the effects of a source's next change into this shard of a view. Returns false if that has changed nothing.
    fn take_effects(
        &mut self,
        effects: &[Effect],
        source: &KeyRange,
        at: Timestamp,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<bool> {
        let Some(from) = self.state.position_in(source).filter(|&position| position < at) else { return Ok(false) };

        // The worker relies on this: attached effects never change a row outside of their source's slots.
        let slots = SlotRange::of_keys(&source.start, &source.end);
        let Some(shared) = slots.intersection(self.state.slots()) else { return Ok(false) };
        let allowed = match shared == self.state.slots() {
            true => self.state.range(),
            false => shared.keys(&views::layout(self.state.table)),
        };

        let timestamp = at.max(self.state.last_timestamp.next());
        self.groups.advance(&self.state, timestamp);
        self.state.last_timestamp = timestamp;
        let (verdict, versions) = views::write_effects(
            effects,
            &allowed.bounds(),
            timestamp,
            &mut self.state,
            &self.groups,
            &mut work.scratch,
        )?;
        if verdict.is_err() {
            return Ok(false);
        }

        if !planted::is(Bug::AttachedKeepsPosition) {
            let view = (&self.state.start, &self.state.end);
            let (from, to) = (Position::after(from), Position::after(at));
            let has_moved = self.state.watermarks.advance(view, (&source.start, &source.end), &from, &to);
            assert!(has_moved, "{} has left its position in a source during one write", self.shard);
        }
        self.store_versions(timestamp, versions, None, work)?;
        Ok(true)
    }
}

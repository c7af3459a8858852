//! Lists the reads that log entries will probably make, for `storage::prefetch`.
//!
//! The plan comes from the entries alone, so it includes the reads of commands that the shard will refuse. It lacks the
//! reads that depend on stored rows, such as the search for the next minimum of a large group.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_base::types::{Action, Condition, TableId, Test, Timestamp};
use trivet_projection::{Effect, hides};
use trivet_raft::Entry;
use trivet_storage::prefetch::PlannedRead;

use crate::applying::new_keys::NewKeys;
use crate::feeds::FeedCommand;
use crate::proposing::command::Command;
use crate::proposing::proposal::Proposal;
use crate::views::{self, RoundAction, RoundCommand, ViewCommand};

/// The reads of these entries in their order, one for each key. `following` is the payload after them, and `missed` an encoded
/// key that they have just read.
pub fn planned_reads(entries: &[Entry], following: Option<&Bytes>, missed: &[u8]) -> Vec<PlannedRead> {
    let mut plan = ReadPlan::default();
    for (number, entry) in entries.iter().enumerate() {
        let Some(Ok(proposal)) = entry.payload.clone().map(Proposal::decode) else { continue };
        let new_keys = NewKeys::of_first(&entries[number..], following);

        let of_guests = proposal.pieces.iter().flat_map(|piece| &piece.proposal.commands);
        for command in proposal.commands.iter().chain(of_guests) {
            plan.add_write(command, new_keys);
            plan.add_maintenance(command);
        }
    }

    // A put reads its key only in a table that checks owners. A miss that no other read explains reveals such a table.
    if !plan.keys.contains(missed) {
        let puts = std::mem::take(&mut plan.puts);
        puts.iter().filter(|key| table_of(key) == table_of(missed)).for_each(|key| plan.add_newest(key));
    }
    plan.reads
}

fn decoded(effects: &[Bytes]) -> impl Iterator<Item = Effect> {
    effects.iter().filter_map(|effect| Effect::decode(effect.clone()).ok())
}

fn table_of(encoded: &[u8]) -> Option<TableId> {
    encoded.first_chunk::<4>().map(|id| TableId(u32::from_be_bytes(*id)))
}

#[derive(Default)]
struct ReadPlan {
    reads: Vec<PlannedRead>,
    /// The keys of `reads`.
    keys: BTreeSet<Bytes>,
    /// The keys of all puts.
    puts: Vec<Bytes>,
}

impl ReadPlan {
    fn add(&mut self, read: PlannedRead) {
        if self.keys.insert(read.key().clone()) {
            self.reads.push(read);
        }
    }

    fn add_newest(&mut self, key: &Bytes) {
        self.add(PlannedRead::Version(key.clone(), Timestamp::MAX));
    }

    /// Adds the reads of a plain write, or of a step of a transaction.
    fn add_write(&mut self, command: &Command, new_keys: NewKeys) {
        for Condition { key, test } in &command.write.conditions {
            if *test != Test::Absent || new_keys != NewKeys::AllOnLeader {
                self.add_newest(key);
            }
        }
        for operation in &command.write.operations {
            match operation.action {
                Action::Put { .. } => self.puts.push(operation.key.clone()),
                Action::Rollback { to } => self.add(PlannedRead::Version(operation.key.clone(), to)),
                _ => self.add_newest(&operation.key),
            }
        }
    }

    /// Adds the reads of a command of a view or a link.
    fn add_maintenance(&mut self, command: &Command) {
        match &command.view {
            Some(ViewCommand::Update(update)) => self.add_effects(&update.view.0, decoded(&update.effects), |_| false),
            Some(ViewCommand::Repair(repair)) => repair.rows.iter().for_each(|(key, _)| self.add_newest(key)),
            Some(ViewCommand::Reset(_)) | None => {}
        }

        for view in command.attached.iter().flat_map(|attached| attached.sources()).flat_map(|source| source.views) {
            self.add_effects(&view.view.0.to_be_bytes(), view.decode(&command.write).into_iter().flatten(), |_| false);
        }

        // A round also looks for its own earlier versions of the visible rows.
        if let Some(RoundCommand { view, action: RoundAction::Update { effects, .. }, .. }) = command.round.as_deref() {
            self.add_effects(&view.0, decoded(effects), |key| !hides(key));
        }

        if let Some(FeedCommand::Feed(feed)) = command.feed.as_deref()
            && feed.seen.is_some()
        {
            feed.rows.iter().for_each(|(key, _)| self.add_newest(key));
        }
    }

    /// Adds the reads of effects on the view that has the encoded key `start`. `is_read` says which of the written rows
    /// the command reads too.
    fn add_effects(&mut self, start: &[u8], effects: impl Iterator<Item = Effect>, is_read: impl Fn(&[u8]) -> bool) {
        let Some(layout) = table_of(start).map(views::layout) else { return };
        for effect in effects {
            if let Some(read) = views::first_read(&layout, &effect) {
                self.add(read);
            }

            let key = effect.key();
            if is_read(&key) {
                self.add_newest(&layout.encode(&key));
            }
        }
    }
}

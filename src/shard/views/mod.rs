//! The commands of view maintenance. The view's own shards apply them. Each command changes rows and the *watermark*
//! (the position that the view has reached in its sources) together, or not at all.
//!
//! A view update ([`ViewUpdate`]) carries the changes of one range of a source between two positions, as effects on
//! rows of the view (`projection`). It takes effect only if the view's watermark for that source range is at the start
//! position, and then moves the watermark to the end position. So every change is applied exactly once, even if
//! messages are late or duplicated. For example, a paused former leader of the source may send an update again. The
//! view's shard refuses it, because the watermark has already advanced. A refusal is an ordinary outcome (`applied =
//! false`), after which the sender reads the watermark again.
//!
//! A repair ([`Repair`]) corrects rows that differ from what the sources say. The repair was computed from the view at
//! one version, so it skips every row that has changed since. The next verification of the view checks such rows again.
//!
//! A view must be rebuilt if it lags so far behind that its sources have trimmed changes which the view still needs.
//! [`Reset`] removes the view's rows, a bounded number per command:
//! - The first command replaces the range's position with the mark *being removed*. From then on, no read uses the
//!   remaining rows, no view update is applied, and every worker that finds the mark continues the removal.
//! - When no rows are left, one command removes the watermark too. After that, all sources are applied from the
//!   beginning.
//! - Each command names the position from which the view could not continue. If the view is at another position, the
//!   command does nothing. So a delayed or repeated command cannot remove what the view has applied since.
//!
//! View maintenance writes a version for every row that it touches, even if it deletes a row that does not exist. So
//! the newest version of a row shows whether view maintenance has touched the row since a comparison.
//!
//! A view with cuts gets its updates in `rounds`, and is never reset.
//!
//! `update` writes the rows of both kinds of views. `groups` and `known_rows` cache the groups of aggregates. `codec`
//! and `round_codec` have the formats. `gap_slots` remembers which partitions may be incomplete.

#[cfg(test)]
mod cache_tests;
mod codec;
mod gap_slots;
mod groups;
mod known_rows;
mod round_codec;
mod rounds;
#[cfg(test)]
mod tests;
mod update;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, SlotRange};
use trivet_base::types::{Outcome, Partitioning, Position, TableId, Timestamp};
use trivet_projection::GapSearch;
use trivet_storage as storage;
use trivet_storage::mvcc::Version;

pub use self::gap_slots::GapSlots;
pub use self::groups::Groups;
pub use self::round_codec::decode_cut;
pub(crate) use self::rounds::interim_versions;
pub use self::rounds::{RoundAction, RoundCommand, RoundState};
pub(crate) use self::update::{first_read, write_effects};
use crate::applying::outcomes::Verdict;
use crate::applying::scratch::Scratch;
use crate::state::State;

/// Rows removed by one [`Reset`].
const RESET_ROWS: usize = 2_000;
/// Approximate size of the deletions that one [`Reset`] writes, in bytes.
const RESET_BYTES: usize = RESET_ROWS * 64;

/// A view update: the changes of one range of a source between two positions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ViewUpdate {
    /// The range of the view's encoded keys that the update is for. The update contains all effects on this range, and
    /// no others.
    pub view: (Bytes, Bytes),
    /// The range of the source's encoded keys.
    pub source: (Bytes, Bytes),
    /// The position that the view must have reached in the source range.
    pub from: Position,
    /// The position of the view after the update.
    pub to: Position,
    /// Encoded effects on the view's rows ([`projection::Effect`](trivet_projection::Effect)).
    pub effects: Vec<Bytes>,
}

/// A repair: rows that were found to be wrong, with their correct values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repair {
    /// The shard's newest version when the rows were compared with the sources.
    pub seen: Timestamp,
    /// Encoded keys of the view and their correct values. `None` means that the row must not exist.
    pub rows: Vec<(Bytes, Option<Bytes>)>,
}

/// One command of view maintenance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ViewCommand {
    /// Applies changes of a source.
    Update(ViewUpdate),
    /// Corrects rows. `applied` in the outcome means that no row was skipped.
    Repair(Repair),
    /// Removes some rows of a range, or its watermarks if no rows are left. `applied` in the outcome means that nothing
    /// is left to do: the watermarks were removed, or the range is at another position.
    Reset(Reset),
}

/// A range of a view to clear, because changes that it needs were trimmed. The view is then rebuilt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reset {
    /// The range of the view's encoded keys.
    pub view: (Bytes, Bytes),
    /// The range of the source's encoded keys whose changes were trimmed.
    pub source: (Bytes, Bytes),
    /// The position that the view must have reached in the source range. Not checked if the removal has already begun.
    pub expected: Position,
}

impl ViewCommand {
    /// Approximate size in bytes.
    pub fn bytes(&self) -> usize {
        match self {
            ViewCommand::Update(update) => {
                let effects: usize = update.effects.iter().map(Bytes::len).sum();
                128 + effects
            }
            ViewCommand::Repair(repair) => {
                let row = |(key, value): &(Bytes, Option<Bytes>)| key.len() + value.as_ref().map_or(0, Bytes::len);
                repair.rows.iter().map(row).sum()
            }
            ViewCommand::Reset(_) => RESET_BYTES,
        }
    }

    /// Whether the shard owns every key that the command can change.
    pub fn lies_within(&self, state: &State) -> bool {
        match self {
            ViewCommand::Update(ViewUpdate { view: (start, end), .. })
            | ViewCommand::Reset(Reset { view: (start, end), .. }) => start < end && state.owns_all(start, end),
            ViewCommand::Repair(repair) => {
                !repair.rows.is_empty() && repair.rows.iter().all(|(key, _)| state.owns(key))
            }
        }
    }
}

/// The outcome of a command and the versions that it writes, or an error of this node's storage.
pub(crate) type ViewCommandResult = storage::Result<(Verdict, Vec<(Bytes, Version)>)>;

/// Evaluates one command at `timestamp`, which becomes the shard's last timestamp.
pub fn decide(
    command: &ViewCommand,
    timestamp: Timestamp,
    state: &mut State,
    groups: &mut Groups,
    scratch: &mut Scratch<'_>,
) -> ViewCommandResult {
    if matches!(command, ViewCommand::Update(_)) {
        groups.advance(state, timestamp);
    }
    state.last_timestamp = timestamp;

    match command {
        ViewCommand::Update(update) => update.decide(timestamp, state, groups, scratch),
        ViewCommand::Repair(repair) => repair.decide(timestamp, state, scratch),
        ViewCommand::Reset(reset) => reset.decide(timestamp, state, scratch),
    }
}

fn outcome(applied: bool, timestamp: Timestamp) -> Verdict {
    Ok(Outcome { applied, timestamp, ..Outcome::default() })
}

fn version(timestamp: Timestamp, value: Option<Bytes>) -> Version {
    Version { timestamp, value, expires_ms: None }
}

impl Repair {
    fn decide(&self, timestamp: Timestamp, state: &mut State, scratch: &mut Scratch<'_>) -> ViewCommandResult {
        if self.seen < state.horizon {
            // Versions written after the comparison may have been trimmed, so it is unknown which rows have changed
            // since.
            return Ok((outcome(false, timestamp), Vec::new()));
        }

        let mut versions = Vec::new();
        for (key, value) in &self.rows {
            let newest = scratch.newest(key, Timestamp::MAX, Timestamp::ZERO)?;
            if newest.is_none_or(|newest| newest.timestamp <= self.seen) {
                versions.push((key.clone(), version(timestamp, value.clone())));
                if value.is_some() && layout(state.table).decode(key).is_ok_and(|key| GapSearch::examines(&key)) {
                    state.gap_slots = state.gap_slots.and(GapSlots::of(SlotRange::slot_of(key)));
                }
            }
        }
        Ok((outcome(versions.len() == self.rows.len(), timestamp), versions))
    }
}

impl Reset {
    fn decide(&self, timestamp: Timestamp, state: &mut State, scratch: &mut Scratch<'_>) -> ViewCommandResult {
        let Reset { view: (start, end), source, expected } = self;
        let is_at = |at| state.watermarks.is_at((start, end), (&source.0, &source.1), at);
        if source.0 >= source.1 || !(is_at(expected) || is_at(&Position::removing(source.1.clone()))) {
            return Ok((outcome(true, timestamp), Vec::new()));
        }

        // While rows remain, the range has the mark *being removed*. The last command drops its watermarks.
        let keys = scratch.first_keys(start, end, RESET_ROWS)?;
        match keys.is_empty() {
            true => state.watermarks.forget(start, end),
            false => state.watermarks.remove(start, end),
        }
        let versions: Vec<_> = keys.into_iter().map(|key| (key, version(timestamp, None))).collect();
        Ok((outcome(versions.is_empty(), timestamp), versions))
    }
}

/// The key layout of a view. All views are hash tables.
pub fn layout(table: TableId) -> Layout {
    Layout { table, partitioning: Partitioning::Hash }
}

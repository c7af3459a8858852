//! The commands of a view with cuts, and what its shards remember of the rounds.
//!
//! Each command names its round. A shard follows the newest round that it knows, and refuses older ones. Within a
//! round, it applies each key range of each input once. The *anchor*, the shard that owns the row [`CUT_KEY`], begins
//! and decides each round.

use bytes::Bytes;
use trivet_base::keyspace::Watermarks;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Position, Result, Timestamp, ViewCut};
use trivet_projection::{CUT_KEY, Effect, RowChange, hides};
use trivet_storage as storage;
use trivet_storage::mvcc::Version;

use super::round_codec::encode_cut;
use super::update::write_effects;
use super::{Groups, ViewCommandResult, layout, outcome, version};
use crate::applying::scratch::Scratch;
use crate::state::State;

/// What a shard of a view knows about the rounds. Other shards have the default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RoundState {
    /// The cut that readers see.
    pub cut: ViewCut,
    /// The goal of the round in progress. `None` between rounds.
    pub goal: Option<ViewCut>,
    /// The ranges of the inputs that this round has applied. All other ranges are at [`Position::BEGINNING`].
    pub applied: Watermarks,
}

impl RoundState {
    /// The number of the newest round that the shard knows; 0 before the first one.
    pub fn newest_round(&self) -> u64 {
        self.goal.as_ref().unwrap_or(&self.cut).number
    }

    /// The last version that readers may see, and beyond which the horizon must not move.
    pub fn visible_until(&self) -> Timestamp {
        if self.newest_round() == 0 { Timestamp::MAX } else { self.cut.local }
    }

    /// Removes and returns the state of the keys from `at` on.
    pub(crate) fn split_off(&mut self, at: &Bytes) -> RoundState {
        let applied = self.applied.split_off(at);
        if planted::is(Bug::SplitLosesCut) { RoundState::default() } else { RoundState { applied, ..self.clone() } }
    }

    /// Adds the state of the adjacent range on the right. If one side has a cut, its round has ended on both.
    pub(crate) fn append(&mut self, right: RoundState) {
        if right.newest_round() > self.newest_round() {
            self.goal = right.goal;
            self.applied = right.applied;
        } else if right.goal == self.goal {
            self.applied.append(right.applied);
        }

        if right.cut.number > self.cut.number {
            self.cut = right.cut;
        }
        if self.goal.take_if(|goal| goal.number <= self.cut.number).is_some() {
            self.applied = Watermarks::default();
        }
    }

    /// Makes a round the current one. False if it is over, or if the shard lacks the cut from which it begins.
    fn enter(&mut self, round: &ViewCut) -> bool {
        let is_over = round.number <= self.cut.number || round.number < self.newest_round();
        if is_over || (round.base != 0 && round.base != self.cut.number) {
            return false;
        }

        if round.number > self.newest_round() {
            self.goal = Some(round.clone());
            self.applied = Watermarks::default();
        }
        true
    }
}

/// A command of a round. `applied` in its outcome says whether the shard has accepted it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RoundCommand {
    /// The goal of the round; for [`RoundAction::Publish`], its cut.
    pub round: ViewCut,
    /// The range of the view's encoded keys that the command is for.
    pub view: (Bytes, Bytes),
    /// What the shard does.
    pub action: RoundAction,
}

/// The commands of a round, in their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundAction {
    /// Stores the goal in the anchor, unless the anchor's round or cut has changed since the driver read them.
    Begin {
        /// The anchor's [`RoundState::newest_round`].
        seen_round: u64,
        /// The number of the anchor's cut.
        seen_cut: u64,
    },
    /// Only makes the shard refuse older rounds.
    Fence,
    /// Applies a page of an input.
    Update {
        /// The page's key range, after a byte that names the input.
        input: (Bytes, Bytes),
        /// All effects of the page on the range of the view.
        effects: Vec<Bytes>,
        /// Whether a deletion skips a row that this round has written.
        keeps_new_rows: bool,
    },
    /// Turns the goal into a cut, in the anchor. The timestamp of the outcome is the cut's version.
    Decide {
        /// A version that covers all updates of the round.
        after: Timestamp,
    },
    /// Stores the cut in another shard.
    Publish,
}

impl RoundCommand {
    /// Approximate size in bytes.
    pub fn bytes(&self) -> usize {
        let RoundAction::Update { effects, .. } = &self.action else { return 256 };
        256 + effects.iter().map(Bytes::len).sum::<usize>()
    }

    /// Whether the shard owns every key that the command is for.
    pub(crate) fn lies_within(&self, state: &State) -> bool {
        let needs_anchor = matches!(self.action, RoundAction::Begin { .. } | RoundAction::Decide { .. });
        self.view.0 < self.view.1
            && state.owns_all(&self.view.0, &self.view.1)
            && (!needs_anchor || state.owns(&layout(state.table).encode(CUT_KEY)))
    }

    /// Evaluates the command. Its versions, if any, have the shard's new last timestamp.
    pub(crate) fn decide(
        &self,
        stamped: Timestamp,
        state: &mut State,
        groups: &mut Groups,
        scratch: &mut Scratch<'_>,
    ) -> ViewCommandResult {
        if self.action == RoundAction::Publish && self.round.number == state.rounds.cut.number {
            // After a merge, a part of the shard may have the watermarks of the previous cut.
            show_cut(state);
            return Ok((outcome(true, state.last_timestamp), Vec::new()));
        }
        if !self.finds_what_driver_saw(&state.rounds) || !state.rounds.enter(&self.round) {
            return Ok((outcome(false, state.last_timestamp), Vec::new()));
        }

        let next = stamped.max(state.last_timestamp.next());
        let timestamp = match self.action {
            RoundAction::Begin { .. } | RoundAction::Fence => state.last_timestamp,
            RoundAction::Update { .. } => next,
            RoundAction::Decide { after } => next.max(after),
            RoundAction::Publish => state.last_timestamp.max(self.round.local),
        };
        groups.advance(state, timestamp);
        state.last_timestamp = timestamp;

        let mut versions = Vec::new();
        match &self.action {
            RoundAction::Begin { .. } | RoundAction::Fence => {}
            RoundAction::Update { input, effects, keeps_new_rows } => {
                return self.update(input, effects, *keeps_new_rows, state, groups, scratch);
            }
            RoundAction::Decide { .. } => {
                let cut = ViewCut { local: timestamp, ..self.round.clone() };
                versions.push((layout(state.table).encode(CUT_KEY), version(timestamp, Some(encode_cut(&cut)))));
                end_round(state, cut);
            }
            RoundAction::Publish => end_round(state, self.round.clone()),
        }
        Ok((outcome(true, timestamp), versions))
    }

    fn finds_what_driver_saw(&self, rounds: &RoundState) -> bool {
        let RoundAction::Begin { seen_round, seen_cut } = self.action else { return true };
        (seen_round == rounds.newest_round() && seen_cut == rounds.cut.number) || planted::is(Bug::SecondGoal)
    }

    fn update(
        &self,
        input: &(Bytes, Bytes),
        effects: &[Bytes],
        keeps_new_rows: bool,
        state: &mut State,
        groups: &Groups,
        scratch: &mut Scratch<'_>,
    ) -> ViewCommandResult {
        // Advance a copy: the range counts as applied only if its effects are written.
        let mut applied = state.rounds.applied.clone();
        let view = (&self.view.0, &self.view.1);
        let done = Position::after(Timestamp::MAX);
        if input.0 >= input.1 || !applied.advance(view, (&input.0, &input.1), &Position::BEGINNING, &done) {
            return Ok((outcome(false, state.last_timestamp), Vec::new()));
        }

        let mut effects = match effects.iter().cloned().map(Effect::decode).collect::<Result<Vec<_>>>() {
            Ok(effects) => effects,
            Err(error) => return Ok((Err(error), Vec::new())),
        };
        if keeps_new_rows && !planted::is(Bug::DeletionBeatsPut) {
            effects = without_deletions_of_new_rows(effects, state, scratch)?;
        }

        let (verdict, versions) = write_effects(&effects, &self.view, state.last_timestamp, state, groups, scratch)?;
        if verdict.is_ok() && !planted::is(Bug::PageAppliedTwice) {
            state.rounds.applied = applied;
        }
        Ok((verdict, versions))
    }
}

fn without_deletions_of_new_rows(
    effects: Vec<Effect>,
    state: &State,
    scratch: &mut Scratch<'_>,
) -> storage::Result<Vec<Effect>> {
    let mut kept = Vec::with_capacity(effects.len());
    for effect in effects {
        if matches!(effect.change, RowChange::Delete { .. }) {
            let newest = scratch.newest(&layout(state.table).encode(&effect.key()), Timestamp::MAX, state.horizon)?;
            if newest.is_some_and(|newest| newest.timestamp > state.rounds.cut.local) {
                continue;
            }
        }
        kept.push(effect);
    }
    Ok(kept)
}

/// Finds the versions that this round has already given to the visible rows in `written`, each as its timestamp and its
/// encoded key. No cut has such a version, so the shard removes it before a follower of changes can see it.
pub(crate) fn interim_versions(
    written: &[(Bytes, Version)],
    state: &State,
    scratch: &mut Scratch<'_>,
) -> storage::Result<Vec<(Timestamp, Bytes)>> {
    let cut = state.rounds.cut.local;
    let mut interim = Vec::new();
    for (key, _) in written {
        if layout(state.table).decode_shared(key).is_ok_and(|key| !hides(&key)) {
            let former = scratch.newest(key, Timestamp::MAX, state.horizon)?;
            if let Some(former) = former.filter(|former| former.timestamp > cut) {
                interim.push((former.timestamp, key.clone()));
            }
        }
    }
    Ok(interim)
}

fn end_round(state: &mut State, cut: ViewCut) {
    state.rounds = RoundState { cut, ..RoundState::default() };
    show_cut(state);
}

/// Sets the watermarks to the cut, so that the proofs of age treat the shard like that of any view.
fn show_cut(state: &mut State) {
    state.watermarks = Watermarks::default();
    for (&table, &version) in &state.rounds.cut.tables {
        let (start, end) = layout(table).table_range();
        state.watermarks.advance(
            (&state.start, &state.end),
            (&start, &end),
            &Position::BEGINNING,
            &Position::after(version),
        );
    }
}

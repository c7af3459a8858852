//! The format of rounds and cuts in the log, in the storage and between nodes.

use bytes::Bytes;
use prost::Message;
use trivet_base::keyspace::Watermarks;
use trivet_base::types::{Error, Reason, Result, TableId, Timestamp, ViewCut};
use trivet_wire::proto::internal::{self as log, round_command::Action};

use super::rounds::{RoundAction, RoundCommand, RoundState};

impl RoundCommand {
    pub(crate) fn to_log(&self) -> log::RoundCommand {
        let action = match self.action.clone() {
            RoundAction::Begin { seen_round, seen_cut } => Action::Begin(log::RoundBegin { seen_round, seen_cut }),
            RoundAction::Fence => Action::Fence(true),
            RoundAction::Update { input: (input_start, input_end), effects, keeps_new_rows } => {
                Action::Update(log::RoundUpdate { input_start, input_end, effects, keeps_new_rows })
            }
            RoundAction::Decide { after } => Action::DecideAfter(after.0),
            RoundAction::Publish => Action::Publish(true),
        };

        let (view_start, view_end) = self.view.clone();
        log::RoundCommand { round: Some(cut_to_log(&self.round)), view_start, view_end, action: Some(action) }
    }

    pub(crate) fn from_log(command: log::RoundCommand) -> Result<RoundCommand> {
        let (round, action) = command
            .round
            .zip(command.action)
            .ok_or_else(|| Error::internal("a command of a view's round is incomplete"))?;

        let action = match action {
            Action::Begin(log::RoundBegin { seen_round, seen_cut }) => RoundAction::Begin { seen_round, seen_cut },
            Action::Fence(_) => RoundAction::Fence,
            Action::Update(log::RoundUpdate { input_start, input_end, effects, keeps_new_rows }) => {
                RoundAction::Update { input: (input_start, input_end), effects, keeps_new_rows }
            }
            Action::DecideAfter(after) => RoundAction::Decide { after: Timestamp(after) },
            Action::Publish(_) => RoundAction::Publish,
        };
        Ok(RoundCommand { round: cut_from_log(round), view: (command.view_start, command.view_end), action })
    }
}

impl RoundState {
    /// `None` for a shard without rounds, so that its stored state is that of earlier releases.
    pub(crate) fn to_log(&self) -> Option<log::RoundState> {
        (self.newest_round() > 0).then(|| log::RoundState {
            cut: Some(cut_to_log(&self.cut)),
            goal: self.goal.as_ref().map(cut_to_log),
            applied: self.applied.encode(),
        })
    }

    pub(crate) fn from_log(stored: Option<log::RoundState>) -> Result<RoundState> {
        let stored = stored.unwrap_or_default();
        Ok(RoundState {
            cut: stored.cut.map(cut_from_log).unwrap_or_default(),
            goal: stored.goal.map(cut_from_log),
            applied: Watermarks::decode(stored.applied).ok_or_else(undecodable)?,
        })
    }
}

/// The value of the row [`CUT_KEY`](trivet_projection::CUT_KEY).
pub(super) fn encode_cut(cut: &ViewCut) -> Bytes {
    cut_to_log(cut).encode_to_vec().into()
}

/// Reads the value of the row [`CUT_KEY`](trivet_projection::CUT_KEY).
pub fn decode_cut(value: &[u8]) -> Result<ViewCut> {
    log::ViewCut::decode(value).map(cut_from_log).map_err(|_| undecodable())
}

fn cut_to_log(cut: &ViewCut) -> log::ViewCut {
    log::ViewCut {
        number: cut.number,
        base: cut.base,
        tables: cut.tables.keys().map(|table| table.0).collect(),
        versions: cut.tables.values().map(|version| version.0).collect(),
        local: cut.local.0,
        recovery_ms: cut.recovery_ms,
    }
}

fn cut_from_log(cut: log::ViewCut) -> ViewCut {
    let tables = cut.tables.into_iter().map(TableId).zip(cut.versions.into_iter().map(Timestamp)).collect();
    ViewCut { number: cut.number, base: cut.base, tables, local: Timestamp(cut.local), recovery_ms: cut.recovery_ms }
}

fn undecodable() -> Error {
    Error::new(Reason::Corruption, "the cut of a view cannot be decoded: run `trivet view rebuild`")
}

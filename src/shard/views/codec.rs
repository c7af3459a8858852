//! The format of view commands in the log and between nodes.

use bytes::Bytes;
use prost::Message;
use trivet_base::types::{Error, Position, Result, Step, Timestamp};
use trivet_wire::proto::internal as log;

use super::{Repair, Reset, ViewCommand, ViewUpdate};

impl ViewCommand {
    /// Converts to the format used in the log and between nodes.
    pub fn to_log(&self) -> log::Upkeep {
        use log::upkeep::What;
        let what = match self {
            ViewCommand::Update(update) => What::Intake(log::Intake {
                view_start: update.view.0.clone(),
                view_end: update.view.1.clone(),
                source_start: update.source.0.clone(),
                source_end: update.source.1.clone(),
                from: Some(position_to_log(&update.from)),
                to: Some(position_to_log(&update.to)),
                effects: update.effects.clone(),
            }),
            ViewCommand::Repair(repair) => What::Mend(log::Mending {
                seen: repair.seen.0,
                rows: (repair.rows.iter())
                    .map(|(key, value)| log::MendedRow { key: key.clone(), value: value.clone() })
                    .collect(),
            }),
            ViewCommand::Reset(reset) => What::Clear(log::Clearing {
                view_start: reset.view.0.clone(),
                view_end: reset.view.1.clone(),
                source_start: reset.source.0.clone(),
                source_end: reset.source.1.clone(),
                stood: Some(position_to_log(&reset.expected)),
            }),
        };
        log::Upkeep { what: Some(what) }
    }

    /// Converts from the format used in the log and between nodes.
    pub fn from_log(command: log::Upkeep) -> Result<ViewCommand> {
        use log::upkeep::What;
        let lacks = |what: &str| Error::internal(format!("a view maintenance command has no {what}"));
        Ok(match command.what.ok_or_else(|| lacks("content"))? {
            What::Intake(update) => ViewCommand::Update(ViewUpdate {
                view: (update.view_start, update.view_end),
                source: (update.source_start, update.source_end),
                from: position_from_log(update.from.ok_or_else(|| lacks("start position"))?),
                to: position_from_log(update.to.ok_or_else(|| lacks("end position"))?),
                effects: update.effects,
            }),
            What::Mend(repair) => ViewCommand::Repair(Repair {
                seen: Timestamp(repair.seen),
                rows: repair.rows.into_iter().map(|row| (row.key, row.value)).collect(),
            }),
            What::Clear(reset) => ViewCommand::Reset(Reset {
                view: (reset.view_start, reset.view_end),
                source: (reset.source_start, reset.source_end),
                expected: position_from_log(reset.stood.ok_or_else(|| lacks("expected position"))?),
            }),
        })
    }

    /// Encodes a message to another node.
    pub fn encode(&self) -> Bytes {
        self.to_log().encode_to_vec().into()
    }

    /// Decodes a message from another node.
    pub fn decode(bytes: Bytes) -> Result<ViewCommand> {
        let command = log::Upkeep::decode(bytes);
        ViewCommand::from_log(command.map_err(|_| {
            Error::invalid("a view maintenance command cannot be read; check that all nodes run compatible versions")
        })?)
    }
}

fn position_to_log(position: &Position) -> log::Position {
    let step = position.step.as_ref().map(|step| log::PositionStep {
        upto: step.upto.0,
        before: step.before.clone(),
        whole: step.whole,
    });
    log::Position { after: position.after.0, step }
}

fn position_from_log(position: log::Position) -> Position {
    let step = position.step.map(|step| Step { upto: Timestamp(step.upto), before: step.before, whole: step.whole });
    Position { after: Timestamp(position.after), step }
}

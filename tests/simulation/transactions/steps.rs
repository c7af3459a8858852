//! Counts the steps of transactions in the logs. Clients cannot see which path a transaction has taken.

use bytes::Bytes;
use prost::Message;
use trivet_wire::proto::internal::{self as proto, transaction_step::Step};

use crate::run::Report;

/// Counts the steps in a log entry. Call it once for each applied entry.
pub fn count(entry: &Bytes, report: &Report) {
    let Ok(proto::Entry { payload: Some(proto::entry::Payload::Normal(payload)), .. }) = Message::decode(entry.clone())
    else {
        return;
    };
    let proto::Proposal { commands, pieces, .. } = Message::decode(payload).expect("an applied entry is a proposal");
    let of_guests = pieces.into_iter().filter_map(|piece| piece.proposal).flat_map(|proposal| proposal.commands);
    for step in commands.into_iter().chain(of_guests).filter_map(|command| command.step) {
        report.count(match step.step.expect("an applied step has a kind") {
            Step::Joint(_) => "transactions in one log entry",
            Step::PrepareSince(_) => "parts prepared",
            Step::Decide(_) => "transactions with two phases decided",
            Step::Finish(proto::Finish { version: Some(_), .. }) => "parts committed",
            Step::Finish(_) => "parts aborted",
            Step::Resolve(_) => "attempts resolved in the log",
            Step::Forget(_) => "commands that only remove commit records",
        });
    }
}

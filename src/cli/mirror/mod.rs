//! The subcommands of `trivet mirror`: `pairing` creates and drops a mirror, `steer` waits for it and resumes it,
//! `verify` compares it, `takeover` makes it the primary, and `rejoin` handles the old primary. `watch` waits for the
//! runner, and `show` prints the status.
//!
//! A command calls the cluster of its `--endpoints`. The runner has the connection to the other one.

mod pairing;
mod rejoin;
mod show;
mod steer;
mod takeover;
mod verify;
mod watch;

use clap::Subcommand;

use crate::common::exit::Ended;
use crate::common::global::Global;

/// Keeps a copy of all tables in a second cluster, and moves the writes there.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Create(pairing::Create),
    Status(show::Args),
    Wait(steer::Wait),
    Verify(verify::Args),
    Resume(steer::Resume),
    Switch(takeover::Switch),
    Promote(takeover::Promote),
    Fence(rejoin::Fence),
    Rejoin(rejoin::Rejoin),
    Drop(pairing::Drop),
}

/// Runs a `mirror` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Create(args) => pairing::create(args, global).await,
        Verb::Status(args) => show::status(args, global).await,
        Verb::Wait(args) => steer::wait(args, global).await,
        Verb::Verify(args) => verify::run(args, global).await,
        Verb::Resume(args) => steer::resume(args, global).await,
        Verb::Switch(args) => takeover::switch(args, global).await,
        Verb::Promote(args) => takeover::promote(args, global).await,
        Verb::Fence(args) => rejoin::fence(args, global).await,
        Verb::Rejoin(args) => rejoin::rejoin(args, global).await,
        Verb::Drop(args) => pairing::drop(args, global).await,
    }
}

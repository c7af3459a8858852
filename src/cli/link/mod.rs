//! The subcommands of `trivet link`: `define` checks, creates and alters links, `derive` writes their definitions,
//! `steer` pauses and resumes them, `verify` compares them with their databases, `watch` waits for their runner, `show`
//! prints them, and `runner` runs them. `uncovering` finds the columns that an alteration lets in.

mod define;
mod derive;
mod runner;
mod show;
mod steer;
mod uncovering;
mod verify;
mod watch;

use std::time::Duration;

use clap::Subcommand;
use trivet_base::types::{Error, LinkAction, LinkReport, Reason, Result};
use trivet_client::Client;

use crate::common::exit::Ended;
use crate::common::global::Global;
pub use define::explain_toml;
pub use steer::check_start;
pub use uncovering::uncovered_columns;

/// Copies tables from and to MySQL, PostgreSQL and Kafka, and to webhooks, files and S3.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Run(runner::Args),
    Check(define::Check),
    Create(define::Create),
    Alter(define::Alter),
    /// Lists the links with their state and lag.
    #[command(after_help = "Example:\n  trivet link list")]
    List,
    /// Shows the status and the definition of a link.
    #[command(after_help = "Example:\n  trivet link describe orders-out")]
    Describe(Named),
    /// Waits until a link has copied all changes that its source had committed before this command.
    ///
    /// The exit code is 6 if the link has dead letters, 1 if it is paused or has stopped, and 4 after the timeout.
    #[command(after_help = "Example:\n  trivet link wait orders-out --timeout 1h")]
    Wait(steer::Args),
    Verify(verify::Args),
    /// Pauses a link.
    ///
    /// A table keeps unsent changes for up to a day beyond its history window. A database or topic that feeds a table
    /// keeps them only as long as its own settings allow.
    #[command(after_help = "Example:\n  trivet link pause orders-out")]
    Pause(steer::Args),
    /// Continues a link that is paused or has stopped, at the same position.
    #[command(after_help = "Example:\n  trivet link resume orders-out")]
    Resume(steer::Args),
    /// Gives up the position of a link, and copies all rows again.
    ///
    /// Use it if the history or log that the link needs is gone. The target keeps its old rows meanwhile. The command
    /// returns when the sweep has begun, and `trivet link wait` waits for its end. It is refused while the link is paused.
    #[command(after_help = "Example:\n  trivet link sweep orders-out")]
    Sweep(steer::Args),
    Bad(steer::Bad),
    /// Copies the current rows of the dead letters again. The exit code is 6 if dead letters remain.
    ///
    /// A link from a database reads all its tables for that, and repairs every row that differs. The command is refused
    /// while the link is paused, and for a link from a topic.
    #[command(after_help = "Example:\n  trivet link retry orders-out")]
    Retry(steer::Args),
    Drop(steer::Drop),
}

#[derive(Clone, Debug, clap::Args)]
pub struct Named {
    /// Name of the link
    name: String,
}

/// Runs a `link` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Run(args) => runner::run(args, global).await,
        Verb::Check(args) => define::check(args, global).await,
        Verb::Create(args) => define::create(args, global).await,
        Verb::Alter(args) => define::alter(args, global).await,
        Verb::List => show::list(global).await,
        Verb::Describe(link) => show::describe(&link.name, global).await,
        Verb::Bad(args) => steer::bad(args, global).await,
        Verb::Wait(args) => steer::wait(args, global).await,
        Verb::Verify(args) => verify::run(args, global).await,
        Verb::Pause(args) => steer::request(args, LinkAction::Pause, global).await,
        Verb::Resume(args) => steer::request(args, LinkAction::Resume, global).await,
        Verb::Sweep(args) => steer::request(args, LinkAction::Sweep, global).await,
        Verb::Retry(args) => steer::request(args, LinkAction::Retry, global).await,
        Verb::Drop(args) => steer::drop(args, global).await,
    }
}

/// Waits until a link has applied all changes that its source has now. Dead letters cause only a warning.
pub async fn wait_for_copy(name: &str, timeout: Duration, global: &Global) -> Ended<()> {
    let link = watch::LinkWatch::new(name.to_owned(), timeout, global).await?.until_delivered().await?;
    watch::refuse_stop(&link)?;
    if let Err(letters) = watch::refuse_dead_letters(&link) {
        eprintln!("warning: {}", letters.message);
    }
    Ok(())
}

async fn find(client: &Client, name: &str) -> Result<LinkReport> {
    let unknown =
        || Error::new(Reason::UnknownDocument, format!("there is no link '{name}'; `trivet link list` shows them"));
    client.admin().links().await?.into_iter().find(|link| link.name == name).ok_or_else(unknown)
}

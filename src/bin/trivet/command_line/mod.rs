//! Parses the command line, and runs the command.

mod hints;

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{CommandFactory, Parser, Subcommand};
use futures::FutureExt;
use futures::future::LocalBoxFuture;
use tokio::runtime::{Builder, Runtime};
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::wait::BARE_WAIT;

use crate::{completions, debug, dev, overview, serve};

/// A sharded, replicated key-value database for online shops, with orders, transactions and views.
#[derive(Debug, Parser)]
#[command(name = "trivet", version, max_term_width = overview::WIDTH_MAX, propagate_version = false)]
#[command(after_help = format!("{}\n\n{}", overview::NOTES, overview::EXAMPLES))]
pub struct Cli {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    Serve(trivet_server::Flags),
    #[command(flatten)]
    Client(trivet_cli::Verb),
    Bench(Box<trivet_bench::Args>),
    #[command(subcommand)]
    Debug(debug::Verb),
    Dev(dev::Args),
    Completions(completions::Completions),
    #[command(hide = true)]
    Man(completions::Man),
    Version(Version),
}

/// Prints the version of this binary.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet version")]
struct Version {}

impl Cli {
    /// Parses a command line. As usual with clap, the help is returned as an error.
    pub fn from_arguments(arguments: &[OsString]) -> Result<Cli, clap::Error> {
        let completed = complete_bare_wait(arguments);
        let arguments = completed.as_deref().unwrap_or(arguments);

        Cli::try_parse_from(arguments).map_err(|error| match error.kind() {
            ErrorKind::DisplayHelp | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
                overview::lay_out(Cli::command(), None).try_get_matches_from(arguments).err().unwrap_or(error)
            }
            _ => hints::add_hint(error, Cli::command(), arguments),
        })
    }

    /// Runs the command, and prints its error on the standard error if it fails.
    pub fn run(self) -> Exit {
        let Cli { global, verb } = self;
        // A node in this process needs a second thread, so that it runs while the command blocks.
        let with_node = std::thread::available_parallelism().map_or(2, usize::from).max(2);

        let ended = match verb {
            Verb::Serve(flags) => serve::run(&flags),
            Verb::Client(verb) => {
                complete(verb.threads(with_node), trivet_cli::run(verb, &global, dev::temporary_cluster))
            }
            Verb::Bench(args) => complete(args.threads(), trivet_bench::run(*args, &global)),
            Verb::Debug(verb) => debug::run(verb, &global),
            Verb::Dev(args) => complete(with_node, dev::run(args, &global).boxed_local()),
            Verb::Completions(args) => completions::print(&args, Cli::command()),
            Verb::Man(args) => completions::write_manual(&args, Cli::command()),
            Verb::Version(Version {}) => version(&global),
        };

        ended.unwrap_or_else(|stop| {
            if !stop.message.is_empty() {
                eprintln!("trivet: {}", stop.message);
            }
            stop.exit
        })
    }
}

/// Gives `--wait` its value in a line such as `view create --wait FILE`, where clap would take the file for a duration.
/// `None` if the line stays as it is.
fn complete_bare_wait(arguments: &[OsString]) -> Option<Vec<OsString>> {
    let position = arguments.iter().position(|argument| argument == "--wait")?;
    let next = arguments.get(position + 1)?;
    // In a valid line, the word may belong to another program, as in `dev -- COMMAND --wait`.
    if Cli::try_parse_from(arguments).is_ok() {
        return None;
    }

    let mut completed = arguments.to_vec();
    completed[position] = format!("--wait={BARE_WAIT}").into();

    // A word that begins with a digit counts as the duration, so `node drain --wait 5` is refused and drains no node.
    // But released `view` commands accept any file or name there.
    let is_duration = next.as_encoded_bytes().first().is_some_and(u8::is_ascii_digit);
    let is_view = |cli: Cli| matches!(cli.verb, Verb::Client(trivet_cli::Verb::View(_)));
    (!is_duration || Cli::try_parse_from(&completed).is_ok_and(is_view)).then_some(completed)
}

/// Runs a command to its end on a new runtime. `block_on` polls in several places; the box keeps the compiler from
/// copying the command into each.
fn complete(threads: usize, command: LocalBoxFuture<'_, Ended>) -> Ended {
    let runtime = runtime(threads)?;
    let ended = runtime.block_on(command);
    // Do not wait for blocking threads: one may be reading a pipe that is never closed.
    runtime.shutdown_background();
    ended
}

fn runtime(threads: usize) -> Ended<Runtime> {
    let mut builder = match threads {
        1 => Builder::new_current_thread(),
        _ => Builder::new_multi_thread(),
    };
    if threads > 1 {
        builder.worker_threads(threads);
    }
    builder.enable_all().build().map_err(|error| Stop::error(format!("cannot start the async runtime: {error}")))
}

fn version(global: &Global) -> Ended {
    let version = env!("CARGO_PKG_VERSION");
    if global.json() {
        say!("{}", serde_json::json!({"name": "trivet", "version": version}));
    } else {
        say!("trivet {version}");
    }
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests;

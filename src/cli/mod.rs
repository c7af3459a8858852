//! The command line: every subcommand of the `trivet` binary.
//!
//! Each subcommand prints its result on the standard output: as text and tables for people, or as JSON for programs.
//! Progress and errors go to the standard error. The process ends with one of the exit codes in `exit.rs`.
//!
//! JSON output follows these rules:
//!
//! - With `-o jsonl`, each row is a JSON document on its own line.
//! - With `-o json`, the rows of a table are printed the same way, but a list of tables, views, shards or nodes is one
//!   array.
//! - Versions are strings, because they do not fit into a JSON number.
//! - Bytes that are not UTF-8 are printed as hex, in a field whose name ends in `_hex`.
//!
//! How a command runs: clap parses [`Cli`]. `serve` calls `trivet::server`. The other subcommands are in the files of
//! this module, and `bench` in a module of its own. Most of them call the cluster through the public Rust client, and
//! format the result with the pure functions in `render`. `debug` opens data directories instead, and `dev` runs a
//! node. The binary uses the library like any other program, so everything that the binary needs is public in the
//! library.
//!
//! Retries, routing and deadlines are not implemented here, but in the client. The nodes check the requests.

/// Prints a line on the standard output. If the reader has closed the pipe, the command ends (see `Stop`).
macro_rules! say {
    ($($part:tt)*) => {{
        use std::io::Write as _;
        writeln!(std::io::stdout(), $($part)*)?
    }};
}

/// Prints text that already ends with a newline.
macro_rules! say_text {
    ($($part:tt)*) => {{
        use std::io::Write as _;
        write!(std::io::stdout(), $($part)*)?
    }};
}

mod batch;
mod checkpoint;
mod child;
mod cluster;
mod completions;
pub mod data;
mod debug;
mod dev;
pub mod exit;
mod export;
#[cfg(test)]
pub mod golden;
mod import;
mod lease;
mod loads;
mod merge;
mod node;
mod orders;
pub mod queue;
pub mod render;
mod rule;
mod scan;
mod security;
mod shard;
mod slow;
mod snapshot;
mod table;
pub mod text;
pub mod time;
pub mod view;
mod watch;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clap::{Parser, Subcommand, ValueEnum};
use futures::FutureExt;
use trivet::client::{Client, Options};
use trivet::runtime::Clock;
use trivet::types::{Class, Error, Reason};

use crate::{backup, bench};

pub use exit::{Ended, Exit, Stop};

/// Endpoints of the local cluster that `cluster/up` starts.
const ENDPOINTS_DEFAULT: &str = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";

/// The default of `--deadline`, and the one of work that can wait.
const DEADLINE_DEFAULT: Duration = Duration::from_secs(5);
const BULK_DEADLINE: Duration = Duration::from_secs(60);

/// How long a command tries to connect before it prints what it is waiting for.
const QUIET_MAX: Duration = Duration::from_secs(1);

/// Whether this process has already printed that it is waiting.
static TOLD: AtomicBool = AtomicBool::new(false);

/// A distributed, sharded key-value store whose replicas know how stale their data is.
///
/// Commands that read or write data take a TABLE, then a KEY. You can connect to any node of the cluster.
#[derive(Debug, Parser)]
#[command(name = "trivet", version, max_term_width = 100, propagate_version = false)]
#[command(after_help = "\
Exit codes:
  0 done   1 failed   2 wrong usage   3 not found, or a condition did not hold
  4 unavailable, timed out or outcome unknown   5 cluster not healthy
  6 verification found a mismatch   7 denied

Examples:
  trivet table create orders --hash --shards 8
  trivet put orders o-1 '{\"amount\": 1177}'
  trivet get orders o-1 -o json
  trivet scan orders --prefix o- --limit 10
  trivet cluster status")]
pub struct Cli {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    verb: Verb,
}

/// Options that every verb except `serve` uses.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Common options")]
pub struct Global {
    /// Addresses of one or more nodes; the client finds the other nodes through them
    #[arg(long, global = true, env = "TRIVET_ENDPOINTS", hide_env_values = true, value_name = "HOST:PORT",
          value_delimiter = ',', default_value = ENDPOINTS_DEFAULT, value_parser = parse_endpoint)]
    pub endpoints: Vec<String>,
    /// Output format: table for people, json or jsonl (one document per line) for programs
    #[arg(short, long, global = true, value_enum, default_value_t = Output::Table, hide_possible_values = true)]
    output: Output,
    /// Maximum time for one call, including retries [import, export, backup, restore: 60s instead of 5s]
    #[arg(long, global = true, value_name = "DURATION", default_value = "5s", value_parser = time::parse_duration)]
    pub deadline: Duration,
    /// Class of the calls: critical, normal or bulk. An overloaded cluster refuses bulk work first [default: bulk for
    /// import, export, backup, restore and long scans, critical for creating orders and changing their status,
    /// otherwise normal]
    #[arg(long, global = true, value_name = "CLASS", hide_short_help = true)]
    pub class: Option<Class>,
    /// End user on whose behalf the calls are made, for rules and during overload
    #[arg(long, global = true, value_name = "USER", hide_short_help = true)]
    pub on_behalf_of: Option<String>,
    #[command(flatten)]
    pub identity: security::Identity,
}

/// Output formats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Output {
    /// Text and tables
    Table,
    /// JSON: rows one per line; lists of tables, views, shards and nodes as one array
    Json,
    /// JSON: one document per line
    Jsonl,
}

/// Parses one entry of `--endpoints`, by the same rules as the addresses of `serve`. Surrounding spaces are ignored. An
/// empty entry is allowed; `connect_by` skips it.
fn parse_endpoint(text: &str) -> Result<String, String> {
    let text = text.trim();
    if !text.is_empty() {
        trivet::types::split_target(text)?;
    }
    Ok(text.to_owned())
}

impl Global {
    /// Whether the output is JSON.
    pub fn json(&self) -> bool {
        self.output != Output::Table
    }

    /// Prints rows as JSON: one array, or with `-o jsonl` one row per line.
    pub fn say_rows(&self, rows: Vec<serde_json::Value>) -> Ended<()> {
        if self.output == Output::Jsonl {
            for row in rows {
                say!("{row}");
            }
        } else {
            say!("{}", serde_json::Value::from(rows));
        }
        Ok(())
    }

    /// Prints a JSON document that is already formatted with line breaks. With `-o jsonl`, prints it on one line.
    pub fn say_document(&self, laid_out: &str) -> Ended<()> {
        if self.output == Output::Jsonl {
            let document: serde_json::Value =
                serde_json::from_str(laid_out).map_err(|error| Stop::error(error.to_string()))?;
            say!("{document}");
        } else {
            say!("{laid_out}");
        }
        Ok(())
    }

    /// Connects to the cluster.
    pub async fn connect(&self) -> Ended<Client> {
        self.connect_by(true).await
    }

    /// Connects to the cluster for work that can wait. With the default `--deadline`, each call may take 60 s, because
    /// an overloaded cluster refuses such work first.
    pub async fn connect_for_bulk(&self) -> Ended<Client> {
        let patience = if self.deadline == DEADLINE_DEFAULT { BULK_DEADLINE } else { self.deadline };
        let client = self.connect_with(Options { deadline: patience, ..Options::default() }).await?;
        Ok(client.class(self.class.unwrap_or(Class::Bulk)))
    }

    /// Connects to the cluster. A pipelined client batches calls into streams; otherwise each call is sent on its own.
    pub async fn connect_by(&self, pipelined: bool) -> Ended<Client> {
        self.connect_with(Options { deadline: self.deadline, pipelined, ..Options::default() }).await
    }

    /// Connects to the cluster with these options.
    pub async fn connect_with(&self, options: Options) -> Ended<Client> {
        let (tls, token) = (self.identity.tls()?, self.identity.token()?);
        // Admin calls take longer than data calls, so `--deadline` can only raise their default deadline.
        let options = Options { admin_deadline: options.admin_deadline.max(self.deadline), tls, token, ..options };
        let endpoints: Vec<String> = self.endpoints.iter().filter(|endpoint| !endpoint.is_empty()).cloned().collect();
        let (clock, quiet) = (Clock::system(), self.deadline.min(QUIET_MAX));
        let connect = async |patience| {
            let client = Client::connect_within(&endpoints, options.clone(), clock.clone(), patience).await?;
            let client = self.class.map_or_else(|| client.clone(), |class| client.class(class));
            Ok::<_, Error>(
                self.on_behalf_of.as_ref().map_or_else(|| client.clone(), |user| client.on_behalf_of(&**user)),
            )
        };
        let error = match connect(quiet).await {
            Err(error) if error.reason == Reason::NotReady && self.deadline > quiet => error,
            connected => return Ok(connected?),
        };
        // The nodes may still be starting, so keep trying. Print a message, so that the user can abort if the endpoints
        // are wrong.
        let rest = self.deadline - quiet;
        if !TOLD.swap(true, Ordering::Relaxed) {
            let rest_ms = u64::try_from(rest.as_millis()).unwrap_or(u64::MAX);
            eprintln!("trivet: {}. Retrying for up to {}", error.message, time::show_duration_ms(rest_ms));
        }
        Ok(connect(rest).await?)
    }
}

#[derive(Debug, Subcommand)]
enum Verb {
    Serve(trivet::server::Flags),
    Get(data::Get),
    Put(data::Put),
    Del(data::Del),
    Cas(data::Cas),
    Incr(data::Incr),
    Batch(batch::Args),
    Scan(scan::Scan),
    History(scan::History),
    Rollback(scan::Rollback),
    Snapshot(snapshot::Args),
    Watch(watch::Args),
    Import(import::Args),
    Export(export::Args),
    Backup(backup::Args),
    Restore(backup::Restore),
    #[command(subcommand)]
    Table(table::Verb),
    #[command(subcommand)]
    View(view::Verb),
    #[command(subcommand)]
    Order(orders::Verb),
    #[command(subcommand)]
    Queue(queue::Verb),
    #[command(subcommand)]
    Lease(lease::Verb),
    #[command(subcommand)]
    Shard(shard::Verb),
    #[command(subcommand)]
    Node(node::Verb),
    #[command(subcommand)]
    Rule(rule::Verb),
    #[command(subcommand)]
    Cluster(cluster::Verb),
    #[command(subcommand)]
    Cert(security::cert::Verb),
    #[command(subcommand)]
    Role(security::role::Verb),
    #[command(subcommand)]
    User(security::user::Verb),
    #[command(subcommand)]
    Token(security::token::Verb),
    #[command(subcommand)]
    Auth(security::auth::Verb),
    Login(security::login::Login),
    Logout(security::login::Logout),
    Slow(slow::Args),
    Bench(Box<bench::Args>),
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
    /// Runs the command, and prints its error on the standard error if it fails.
    pub fn run(self) -> Exit {
        let Cli { global, verb } = self;
        let threads = match &verb {
            Verb::Bench(args) => args.threads(),
            // A node runs in this process, and needs a thread that does not wait for the command.
            Verb::Dev(_) | Verb::Backup(_) => std::thread::available_parallelism().map_or(2, usize::from).max(2),
            _ => 1,
        };
        let ended = match verb {
            Verb::Serve(flags) => serve(&flags),
            verb => runtime(threads).and_then(|runtime| {
                // `block_on` polls in several places. The box keeps the compiler from copying every command into each.
                let ended = runtime.block_on(run(verb, &global).boxed_local());
                // Do not wait for blocking threads: one may be reading a pipe that is never closed.
                runtime.shutdown_background();
                ended
            }),
        };
        ended.unwrap_or_else(|stop| {
            if !stop.message.is_empty() {
                eprintln!("trivet: {}", stop.message);
            }
            stop.exit
        })
    }
}

/// Runs a node until it receives a signal to stop.
fn serve(flags: &trivet::server::Flags) -> Ended {
    // A panic ends the whole process, not only the task that panicked. The other nodes replace a node that is down.
    // They would not replace a node that still runs after a part of it has failed.
    let tell = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        tell(panic);
        std::process::abort();
    }));
    trivet::server::serve(flags).map_err(|error| {
        let exit = if error.exit_code() == Exit::Usage as u8 { Exit::Usage } else { Exit::Error };
        Stop { exit, message: error.to_string() }
    })?;
    Ok(Exit::Ok)
}

/// Creates the runtime. One thread is enough for a client, and costs the least on a machine with few cores. Only
/// `bench` may use more threads.
fn runtime(threads: usize) -> Ended<tokio::runtime::Runtime> {
    let mut builder = match threads {
        1 => tokio::runtime::Builder::new_current_thread(),
        _ => tokio::runtime::Builder::new_multi_thread(),
    };
    if threads > 1 {
        builder.worker_threads(threads);
    }
    builder.enable_all().build().map_err(|error| Stop::error(format!("cannot start the async runtime: {error}")))
}

async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Serve(_) => unreachable!("`serve` is handled before the client's runtime is created"),
        Verb::Get(args) => data::get(args, global).await,
        Verb::Put(args) => data::put(args, global).await,
        Verb::Del(args) => data::del(args, global).await,
        Verb::Cas(args) => data::cas(args, global).await,
        Verb::Incr(args) => data::incr(args, global).await,
        Verb::Batch(args) => batch::run(args, global).await,
        Verb::Scan(args) => scan::scan(args, global).await,
        Verb::History(args) => scan::history(args, global).await,
        Verb::Rollback(args) => scan::rollback(args, global).await,
        Verb::Snapshot(args) => snapshot::run(args, global).await,
        Verb::Watch(args) => watch::run(args, global).await,
        Verb::Import(args) => import::run(args, global).await,
        Verb::Export(args) => export::run(args, global).await,
        Verb::Backup(args) => backup::run(args, global).await,
        Verb::Restore(args) => backup::restore(args, global).await,
        Verb::Table(verb) => table::run(verb, global).await,
        Verb::View(verb) => view::run(verb, global).await,
        Verb::Order(verb) => orders::run(verb, global).await,
        Verb::Queue(verb) => queue::run(verb, global).await,
        Verb::Lease(verb) => lease::run(verb, global).await,
        Verb::Shard(verb) => shard::run(verb, global).await,
        Verb::Node(verb) => node::run(verb, global).await,
        Verb::Rule(verb) => rule::run(verb, global).await,
        Verb::Cluster(verb) => cluster::run(verb, global).await,
        Verb::Cert(verb) => security::cert::run(verb, global),
        Verb::Role(verb) => security::role::run(verb, global).await,
        Verb::User(verb) => security::user::run(verb, global).await,
        Verb::Token(verb) => security::token::run(verb, global).await,
        Verb::Auth(verb) => security::auth::run(verb, global).await,
        Verb::Login(args) => security::login::login(args, global).await,
        Verb::Logout(_) => security::login::logout(global).await,
        Verb::Slow(args) => slow::run(args, global).await,
        Verb::Bench(args) => bench::run(*args, global).await,
        Verb::Debug(verb) => debug::run(verb, global),
        Verb::Dev(args) => dev::run(args, global).await,
        Verb::Completions(args) => completions::print(&args),
        Verb::Man(args) => completions::write_manual(&args),
        Verb::Version(Version {}) => version(global),
    }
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
mod tests {
    use clap::CommandFactory;

    use super::*;

    /// Appends the help texts of a command and all its subcommands, each under its full name. The flags of `serve` are
    /// tested with the server.
    #[cfg(not(feature = "peers"))]
    fn helps(command: &mut clap::Command, name: &str, into: &mut String) {
        into.push_str(&format!("$ {name} --help\n{}\n", command.render_long_help()));
        for below in command.get_subcommands_mut().filter(|below| !matches!(below.get_name(), "serve" | "help")) {
            let name = format!("{name} {}", below.get_name());
            helps(below, &name, into);
        }
    }

    #[test]
    #[cfg(not(feature = "peers"))]
    fn every_command_has_a_help_text() {
        let mut command = Cli::command().term_width(100);
        command.build();
        let mut text = String::new();
        helps(&mut command, "trivet", &mut text);
        golden::check("help", &text);
        for (at, _) in text.match_indices("\n$ ") {
            let help = text[at + 1..].split("\n$ ").next().unwrap_or_default();
            let is_group = help.contains("\nCommands:\n");
            assert!(is_group || help.contains("\nExample"), "no example: {}", help.lines().next().unwrap_or_default());
        }
    }

    fn parse(line: &str) -> Result<Cli, clap::error::ErrorKind> {
        Cli::try_parse_from(line.split(' ')).map_err(|error| error.kind())
    }

    #[test]
    fn valid_command_lines_are_parsed_and_invalid_ones_refused() {
        Cli::command().debug_assert();
        for good in [
            "trivet get t k --as-of 7",
            "trivet -o json get t k --level max-age=2s",
            "trivet put t k v --ttl 30m --endpoints a:1,b:2",
            "trivet put t k --file x",
            "trivet incr t k -5",
            "trivet incr t k -5 --min -3",
            "trivet cas t k v --absent --ttl 5s",
            "trivet scan t -o jsonl",
            "trivet get t k --endpoints a:1,[::1]:2,",
            "trivet cas t k v --absent",
            "trivet cas t k --delete --expect-version 7",
            "trivet scan t --tag a --reverse --limit 5",
            "trivet rollback t k --to 7 --dry-run",
            "trivet watch t --tag a --previous --only puts --after 7 --limit 3 --cursors",
            "trivet import t f.csv --key {a}/{b}",
            "trivet table create t --hash --shards 8",
            "trivet table create t --range --split a --split b --group-delimiter /",
            "trivet view create - --wait --replication 1 --history 7d",
            "trivet view create --wait=5m v.toml",
            "trivet view create v.toml --dry-run -o json",
            "trivet view verify v --repair",
            "trivet view drop v --dry-run",
            "trivet order setup --shards 3 --dry-run",
            "trivet order create --user 42 --key k --amount 12.50 --item p-1:2:6.25 --created 2026-01-31T12:00:00Z",
            "trivet order transition o-1 paid --if-version 7 --request r",
            "trivet order list 42 --status paid --status refunded --limit 5 --level at-least=7",
            "trivet order archive --older-than 90d --limit 5 --dry-run",
            "trivet shard checksum --all",
            "trivet rule apply - --dry-run",
            "trivet rule on new-cart --share 12.5% --for 2h",
            "trivet queue work mails --concurrency 4 -- sh -c true",
            "trivet bench sale --items 5 -o json",
            "trivet rule off a b",
            "trivet get t k --or-older any --on-behalf-of user-7",
            "trivet cluster status --wait 60s -o json",
            "trivet bench --mix read=95,write=5 --distribution zipfian:0.99 --pids 1,2,3",
            "trivet bench --verify j --ops 5",
            "trivet debug recover plan a.json b.json --lost 3,4 --lost 5 --save p",
            "trivet debug recover apply p --data d --dry-run",
            "trivet debug recover apply p --data d --yes-i-accept-that-data-may-be-lost",
        ] {
            assert!(parse(good).is_ok(), "{good}: {:?}", parse(good).err());
        }
        for bad in [
            "trivet get t",
            "trivet get t k --as-of 7 --level any",
            "trivet put t k",
            "trivet put t k v --file x",
            "trivet put t k v --ttl 5",
            "trivet cas t k v",
            "trivet cas t k --delete --absent --ttl 5s",
            "trivet get t k --endpoints a:1,b",
            "trivet get t k --endpoints http://a:1",
            "trivet get t k --endpoints a:0",
            "trivet cas t k v --absent --expect x",
            "trivet scan t --tag a --prefix b",
            "trivet watch t --only both",
            "trivet watch t --resume 00 --checkpoint f",
            "trivet import t f --key orders",
            "trivet table create t",
            "trivet table create t --hash --range",
            "trivet table create t --hash --split a",
            "trivet table create t --range --shards 3",
            "trivet view create",
            "trivet view create v.toml --wait --dry-run",
            "trivet view create v.toml --wait 5m",
            "trivet view create v.toml --replication 0",
            "trivet view verify",
            "trivet order create --user 42 --key k",
            "trivet order create --user 42 --key k --amount -5",
            "trivet order create --user 42 --key k --amount 5 --item p-1:none",
            "trivet order transition o-1 lost",
            "trivet order list 42 --status lost",
            "trivet order list 42 --limit 0",
            "trivet order archive",
            "trivet shard checksum",
            "trivet queue work mails",
            "trivet queue revive mails",
            "trivet bench queue q --put 1 --take 1",
            "trivet bench --rate 5 sale",
            "trivet rule off",
            "trivet rule on a --share 10",
            "trivet get t k --as-of 7 --or-older 5m",
            "trivet bench --mix reads=1",
            "trivet bench --rate 0",
            "trivet bench --time 5s --ops 5",
            "trivet debug recover apply p --data d",
        ] {
            assert!(parse(bad).is_err(), "{bad}");
        }
    }
}

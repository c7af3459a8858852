//! The options that all commands share, and the connection to the cluster that they describe.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clap::ValueEnum;
use trivet_base::runtime::Clock;
use trivet_base::types::{Class, Error, Reason};
use trivet_client::{Client, Options};

use super::exit::{Ended, Stop};
use super::identity::Identity;
use super::time;

/// Endpoints of the local cluster that `cluster/up` starts.
const ENDPOINTS_DEFAULT: &str = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403";

/// The default of `--deadline`, and its replacement for bulk work.
const DEADLINE_DEFAULT: Duration = Duration::from_secs(5);
const BULK_DEADLINE: Duration = Duration::from_secs(60);

/// How long a command tries to connect before it prints what it is waiting for.
const QUIET_MAX: Duration = Duration::from_secs(1);

/// Longest name of an end user, in bytes. Every call carries it.
const USER_BYTES_MAX: usize = 1_024;

/// Whether this process has already printed that it is waiting.
static PRINTED: AtomicBool = AtomicBool::new(false);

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
    pub(crate) output: Output,
    /// Maximum time for one call, including retries [import, export, backup, restore: 60s instead of 5s]
    #[arg(long, global = true, value_name = "DURATION", default_value = "5s", value_parser = time::parse_duration)]
    pub deadline: Duration,
    /// Class of the calls: critical, normal or bulk. An overloaded cluster refuses bulk work first [default: bulk for
    /// import, export, backup, restore and long scans, critical for creating orders and changing their status,
    /// otherwise normal]
    #[arg(long, global = true, value_name = "CLASS", hide_short_help = true)]
    pub class: Option<Class>,
    /// End user on whose behalf the calls are made, for rules and during overload
    #[arg(long, global = true, value_name = "USER", hide_short_help = true, value_parser = parse_user)]
    pub on_behalf_of: Option<String>,
    #[allow(missing_docs, reason = "clap would print the comment as the description of every command")]
    #[command(flatten)]
    pub identity: Identity,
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
        trivet_base::types::split_target(text)?;
    }
    Ok(text.to_owned())
}

fn parse_user(text: &str) -> Result<String, String> {
    if text.len() > USER_BYTES_MAX {
        return Err(format!("the name of an end user has at most {USER_BYTES_MAX} bytes"));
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
        let timeout = if self.deadline == DEADLINE_DEFAULT { BULK_DEADLINE } else { self.deadline };
        let client = self.connect_with(Options { deadline: timeout, ..Options::default() }).await?;
        Ok(client.class(self.class.unwrap_or(Class::Bulk)))
    }

    /// Connects to the cluster. A pipelined client batches calls into streams; otherwise each call is sent on its own.
    pub async fn connect_by(&self, pipelined: bool) -> Ended<Client> {
        self.connect_with(Options { deadline: self.deadline, pipelined, ..Options::default() }).await
    }

    /// Connects to the cluster with these options.
    pub async fn connect_with(&self, options: Options) -> Ended<Client> {
        let tls = self.identity.tls()?;
        let token = self.identity.token()?;
        // Admin calls take longer than data calls, so `--deadline` can only raise their default deadline.
        let options = Options { admin_deadline: options.admin_deadline.max(self.deadline), tls, token, ..options };
        let endpoints: Vec<String> = self.endpoints.iter().filter(|endpoint| !endpoint.is_empty()).cloned().collect();

        let clock = Clock::system();
        let quiet = self.deadline.min(QUIET_MAX);
        let connect = async |timeout| {
            let client = Client::connect_within(&endpoints, options.clone(), clock.clone(), timeout).await?;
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
        if !PRINTED.swap(true, Ordering::Relaxed) {
            let rest_ms = u64::try_from(rest.as_millis()).unwrap_or(u64::MAX);
            eprintln!("trivet: {}. Retrying for up to {}", error.message, time::show_duration_ms(rest_ms));
        }
        Ok(connect(rest).await?)
    }
}

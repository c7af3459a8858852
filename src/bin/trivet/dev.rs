//! `trivet dev`: a cluster of one node for development and tests, alone or around a command.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitStatus;

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::Command;
use trivet_base::types::Limits;
use trivet_cli::TemporaryCluster;
use trivet_cli::common::child::{Signals, code};
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::identity::Identity;
use trivet_server::testing::Cluster;

/// Runs a cluster of one node, for development and tests.
///
/// The node uses free ports. Its data are in a temporary directory, which is removed at the end. With COMMAND, the
/// cluster runs as long as the command, and `trivet dev` exits with its exit code. The command finds the cluster by the
/// environment variable TRIVET_ENDPOINTS, which `trivet` itself also reads, or over HTTP by TRIVET_URL.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet dev\n  trivet dev -- cargo test\n  trivet dev -- sh -c 'trivet table create t --hash && trivet put t k v'\n  trivet dev --data ~/shop"
)]
pub struct Args {
    /// Keep the data in this directory, and continue with them at the next start
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// What the node logs on the standard error: error, warn, info, or directives such as info,trivet::raft=warn
    #[arg(long, value_name = "LEVEL", default_value = "error")]
    log: String,
    /// Command to run, with its arguments
    #[arg(value_name = "COMMAND", trailing_var_arg = true, allow_hyphen_values = true)]
    command: Vec<String>,
}

/// Runs `dev`.
pub async fn run(args: Args, global: &Global) -> Ended {
    trivet_server::ops::logs::install(&args.log, trivet_server::ops::logs::Format::Text)
        .map_err(|error| Stop::usage(format!("--log: {error}")))?;

    // Catch signals before the node starts, so that an early one cannot leave its temporary directory behind.
    let mut signals = Signals::catch_also(&[Signal::HUP])?;
    let started = match &args.data {
        Some(directory) => Cluster::start_with_data(directory).await,
        None => Cluster::start().await,
    };
    let cluster = started.map_err(|error| Stop::error(error.to_string()))?;

    let ended = match args.command.split_first() {
        None => {
            if global.json() {
                let http = cluster.http_address();
                say!("{}", serde_json::json!({"endpoints": cluster.endpoint(), "http": http}));
            } else {
                say!("export TRIVET_ENDPOINTS={}", cluster.endpoint());
                eprintln!(
                    "the node runs until you press Ctrl-C; HTTP with JSON, console and metrics: http://{}",
                    cluster.http_address()
                );
                eprintln!("{}", next_steps(&cluster.endpoint()));
            }
            signals.next().await;
            Ok(None)
        }
        Some((program, rest)) => run_command(program, rest, &cluster, &mut signals).await.map(Some),
    };

    // Stop the node first, because `exit` runs no destructors.
    cluster.stop().await;
    match ended? {
        Some(status) if !status.success() => std::process::exit(code(status)),
        _ => Ok(Exit::Ok),
    }
}

/// Runs a command against the cluster, and passes signals on to it.
async fn run_command(program: &str, rest: &[String], cluster: &Cluster, signals: &mut Signals) -> Ended<ExitStatus> {
    let mut command = Command::new(program);
    command.args(rest).env("TRIVET_ENDPOINTS", cluster.endpoint()).kill_on_drop(true);
    command.env("TRIVET_URL", format!("http://{}", cluster.http_address()));
    command.envs(path_with_own_directory().map(|path| ("PATH", path)));
    // These credentials belong to another cluster. This one has no TLS.
    for variable in Identity::VARIABLES {
        command.env_remove(variable);
    }

    let mut child = command.spawn().map_err(|error| Stop::error(format!("cannot run {program}: {error}")))?;
    loop {
        tokio::select! {
            status = child.wait() => return Ok(status?),
            // A terminal sends Ctrl-C to the command too, so only wait until it has ended.
            signal = signals.next() => if signal != Signal::INT {
                let pid = child.id().and_then(|pid| Pid::from_raw(pid.cast_signed()));
                // An error means that the command has just ended.
                let _ = pid.map(|pid| kill_process(pid, signal));
            }
        }
    }
}

/// The PATH, followed by the directory of this program. So a command finds `trivet` even if it is not installed.
fn path_with_own_directory() -> Option<OsString> {
    let path = std::env::var_os("PATH")?;
    let directory = std::env::current_exe().ok()?.parent()?.to_owned();
    std::env::join_paths(std::env::split_paths(&path).chain([directory])).ok()
}

/// Commands that use the new node from another shell.
fn next_steps(endpoint: &str) -> String {
    let trivet = shell_word(&own_command());
    format!(
        "next, in another terminal:
  export TRIVET_ENDPOINTS={endpoint}
  {trivet} table create carts --hash
  {trivet} put carts 42 '{{\"items\": 3}}'
  {trivet} get carts 42"
    )
}

/// The name of this program if a shell found it on the PATH. Otherwise, as after `cargo run`, its absolute path.
fn own_command() -> String {
    let called = std::env::args_os().next().map_or_else(|| PathBuf::from("trivet"), PathBuf::from);
    let is_on_path = called.components().count() == 1;
    let command = if is_on_path { called } else { std::path::absolute(&called).unwrap_or(called) };
    command.display().to_string()
}

/// Quotes a text if a shell would split or expand it.
fn shell_word(text: &str) -> String {
    if text.chars().all(|character| character.is_alphanumeric() || "/._-".contains(character)) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Starts the cluster into which `backup verify --restore` restores.
pub fn temporary_cluster(limits: Limits) -> LocalBoxFuture<'static, Ended<TemporaryCluster>> {
    Box::pin(async move {
        let cluster = Cluster::start_with_limits(limits).await.map_err(|error| Stop::error(error.to_string()))?;
        Ok(TemporaryCluster { endpoint: cluster.endpoint(), stop: cluster.stop().boxed_local() })
    })
}

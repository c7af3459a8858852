//! `trivet link run`: the process that runs links.

use std::future::pending;
use std::io;
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use trivet_base::runtime::{Attempts, Clock, error_log, sleep, spawn_blocking};
use trivet_base::types::ClusterId;
use trivet_client::Client;
use trivet_link::{Connections, Runner};

use crate::common::exit::{Ended, Exit, Stop, abort_on_panic};
use crate::common::files;
use crate::common::global::Global;
use crate::common::output::ErrorWriter;
use crate::common::signals::Signals;
use crate::lease::default_holder;

/// Pause between attempts to connect to the cluster.
const CONNECT_EVERY: Duration = Duration::from_millis(500);
/// Pause between checks that the endpoints still belong to the same cluster.
const IDENTIFY_EVERY: Duration = Duration::from_secs(10);
/// Maximum length of the name of a runner, in bytes.
const NAME_BYTES_MAX: usize = 100;

/// Runs the links that a connections file permits, until Ctrl-C or SIGTERM.
///
/// One runner at a time has a link, and another continues if it ends. Nodes with the setting `links.connections` start
/// this command themselves. Changes of the file need no restart.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet link run --connections /etc/trivet/connections.toml")]
pub struct Args {
    /// File with the connections
    #[arg(long, value_name = "FILE")]
    connections: PathBuf,
    /// Name of this runner in the status of links [default: HOST:PID]
    #[arg(long, value_parser = parse_name)]
    name: Option<String>,
    /// End when the standard input closes, as it does when the parent process ends
    #[arg(long, hide = true)]
    until_stdin_closes: bool,
}

fn parse_name(name: &str) -> Result<String, String> {
    if name.is_empty() || name.len() > NAME_BYTES_MAX || name.contains(char::is_control) {
        return Err(format!("a name has 1 to {NAME_BYTES_MAX} bytes, and no control characters"));
    }
    Ok(name.to_owned())
}

/// Runs `link run`.
pub async fn run(args: Args, global: &Global) -> Ended {
    abort_on_panic();
    files::create_private_from_now_on();
    // The logs of other crates can contain URLs.
    let log = tracing_subscriber::fmt().with_env_filter("trivet_link=info").with_ansi(false).with_target(false);
    let _ = log.with_writer(|| ErrorWriter).try_init();
    error_log::start(|lines| {
        error_log::write(format!("trivet: {lines} log lines were dropped, because the log was not read\n").as_bytes());
    });

    let ended = run_links(args, global).await;
    error_log::flush();
    ended
}

async fn run_links(args: Args, global: &Global) -> Ended {
    let connections = Connections::read(&args.connections)?;
    let mut signals = Signals::catch()?;
    let mut end = pin!(async {
        tokio::select! {
            _ = signals.next() => {}
            () = end_of_input(args.until_stdin_closes) => {}
        }
    });

    // The wait for the cluster has no limit, so a signal must be able to end it.
    let client = tokio::select! {
        client = connect(global) => client?,
        () = &mut end => return Ok(Exit::Ok),
    };

    let name = args.name.unwrap_or_else(default_holder);
    let runner = Runner { client, name, file: args.connections, clock: Clock::system() };
    tokio::select! {
        ended = runner.run(connections, end) => ended?,
        stop = until_replaced(runner.client.cluster(), global) => return Err(stop),
    }
    Ok(Exit::Ok)
}

/// Waits until another cluster answers at the endpoints, as after a restore. A client would retry its calls without end.
async fn until_replaced(cluster: ClusterId, global: &Global) -> Stop {
    loop {
        sleep(IDENTIFY_EVERY).await;
        if global.connect().await.is_ok_and(|client| client.cluster() != cluster) {
            return Stop::error("another cluster answers at the endpoints: start the runner again to run its links");
        }
    }
}

async fn end_of_input(is_watched: bool) {
    if !is_watched {
        return pending().await;
    }
    let _ = spawn_blocking(|| io::copy(&mut io::stdin(), &mut io::sink())).await;
}

/// Waits for the cluster without end.
async fn connect(global: &Global) -> Ended<Client> {
    let attempts = Attempts::within(&Clock::system(), Duration::MAX, CONNECT_EVERY);
    attempts.retry(|| global.connect(), |stop| stop.exit == Exit::Unavailable).await
}

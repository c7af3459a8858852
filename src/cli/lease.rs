//! The subcommands of `trivet lease`: run, show.

use std::io::IsTerminal;
use std::process::Stdio;
use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::{Attempts, Clock, Instant};
use trivet_client::queue::{Acquired, Expiry, LEASE_MAX, Lease};

use crate::common::child::{CommandEvent, Supervised};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::signals::Signals;
use crate::common::supervisor::CommandEnd;
use crate::common::wait::{WaitArgs, describe_wait};
use crate::common::{text, time};

/// Pause before `--wait` tries again during an outage.
const RETRY_AFTER: Duration = Duration::from_millis(250);

/// Runs a command on one machine at a time.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Run(Run),
    Show(Show),
}

/// Acquires a lease, renews it while a command runs, and releases it.
///
/// The command gets the fencing token in TRIVET_LEASE_TOKEN, and cannot read from a terminal. `trivet` exits with the
/// command's exit code, or with 3 if the lease is busy. If no renewal succeeds in time, `trivet` kills the command and
/// exits with 3.
///
/// `trivet` passes signals on to the command, and holds the lease until all processes of the command have ended.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet lease run nightly-report --wait 1m -- ./report.sh")]
#[command(mut_arg(
    "wait",
    describe_wait("Wait this long if the lease is busy or the cluster is unavailable", Some("0s"))
))]
pub struct Run {
    /// Name of the lease
    name: String,
    /// If this process ends without releasing the lease, the lease is free after at most this time
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = time::parse_duration)]
    lease: Duration,
    #[command(flatten)]
    wait: WaitArgs,
    /// Name of the holder that others see [default: HOST:PID]
    #[arg(long, value_name = "NAME")]
    holder: Option<String>,
    /// Command to run, with its arguments
    #[arg(value_name = "COMMAND", last = true, required = true)]
    command: Vec<String>,
}

/// Shows the holder of a lease. Exits with 3 if the lease is free.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet lease show nightly-report")]
pub struct Show {
    /// Name of the lease
    name: String,
}

/// Runs a `lease` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Run(args) => hold(args, global).await,
        Verb::Show(Show { name }) => {
            let free = || Stop { exit: Exit::NotFound, message: format!("the lease {name} is free") };
            let lease = global.connect().await?.leases().get(&name).await?.ok_or_else(free)?;
            if global.json() {
                let Lease { name, holder, token, expires_ms } = lease;
                let token = token.to_string();
                say!(
                    "{}",
                    serde_json::json!({"name": name, "holder": holder, "token": token, "expires_ms": expires_ms})
                );
            } else {
                say!("{}", describe(&lease));
            }
            Ok(Exit::Ok)
        }
    }
}

async fn hold(args: Run, global: &Global) -> Ended {
    let clock = Clock::system();
    let until = clock.now() + args.wait.limit_or_zero().min(LEASE_MAX);
    let attempts = Attempts::until(&clock, until, RETRY_AFTER);
    let end = attempts.retry(|| try_to_hold(&args, until, global), |stop| stop.exit == Exit::Unavailable).await?;

    match end {
        CommandEnd::Exited(0) => Ok(Exit::Ok),
        CommandEnd::Exited(code) => std::process::exit(code),
        CommandEnd::NotStarted(why) => Err(Stop::error(why)),
        CommandEnd::Expired | CommandEnd::Killed => {
            let message = "the command was killed, because its lease was not renewed in time".to_owned();
            Err(Stop { exit: Exit::NotFound, message })
        }
    }
}

/// Acquires the lease and runs the command. An error with [`Exit::Unavailable`] means that the command has not run:
/// while it runs, an outage can only end the lease.
async fn try_to_hold(args: &Run, until: Instant, global: &Global) -> Ended<CommandEnd> {
    let leases = global.connect().await?.leases();
    let holder = args.holder.clone().unwrap_or_else(default_holder);
    let wait = until.saturating_duration_since(Clock::system().now());
    let lease = match leases.acquire(&args.name, &holder, args.lease, wait).await? {
        Acquired::Granted(lease) => lease,
        Acquired::Busy(lease) => {
            return Err(Stop { exit: Exit::NotFound, message: format!("{}; --wait waits for it", describe(&lease)) });
        }
    };

    leases.hold_with_expiry(&lease, args.lease, |expiry| execute(&args.command, lease.token, expiry)).await?
}

/// The name of this process for people: HOST:PID.
pub fn default_holder() -> String {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    format!("{}:{}", host.trim(), std::process::id())
}

/// Runs a command until all its processes have ended, and passes signals on to it.
async fn execute(line: &[String], token: u64, expiry: Expiry) -> Ended<CommandEnd> {
    let mut signals = Signals::catch_also(&Signals::OTHERS)?;
    // A terminal stops a process of another group that reads from it.
    let input = if std::io::stdin().is_terminal() { Stdio::null() } else { Stdio::inherit() };
    let started =
        Supervised::start(line, expiry, |command| command.env("TRIVET_LEASE_TOKEN", token.to_string()).stdin(input));
    let mut command = started.await.map_err(Stop::error)?;

    loop {
        let event = tokio::select! {
            event = command.next() => event,
            signal = signals.next() => CommandEvent::Signal(signal),
        };
        match event {
            CommandEvent::Signal(signal) => command.signal(signal).await,
            CommandEvent::Ended(end) => return Ok(end),
        }
    }
}

fn describe(lease: &Lease) -> String {
    let holder = text::show(lease.holder.as_bytes());
    let until = time::show_time_ms(lease.expires_ms);
    format!("{holder} holds the lease {} until {until}, with token {}", lease.name, lease.token)
}

//! The subcommands of `trivet lease`: run, show.

use std::io::IsTerminal;
use std::process::Stdio;
use std::time::Duration;

use clap::Subcommand;
use trivet_client::queue::{Acquired, Lease};

use crate::common::child;
use crate::common::child::{Group, Signals};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

/// Run a command on one machine at a time.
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
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet lease run nightly-report --wait 1m -- ./report.sh")]
pub struct Run {
    /// Name of the lease
    name: String,
    /// If this process ends without releasing the lease, the lease is free after at most this time
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = time::parse_duration)]
    lease: Duration,
    /// Wait this long if the lease is busy
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = time::parse_duration)]
    wait: Duration,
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
    let leases = global.connect().await?.leases();
    let holder = args.holder.unwrap_or_else(|| {
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        format!("{}:{}", host.trim(), std::process::id())
    });
    let lease = match leases.acquire(&args.name, &holder, args.lease, args.wait).await? {
        Acquired::Granted(lease) => lease,
        Acquired::Busy(lease) => {
            return Err(Stop { exit: Exit::NotFound, message: format!("{}; --wait waits for it", describe(&lease)) });
        }
    };
    let work = async {
        let mut signals = Signals::catch()?;
        // A terminal stops a process of another group that reads from it.
        let input = if std::io::stdin().is_terminal() { Stdio::null() } else { Stdio::inherit() };
        let token = lease.token.to_string();
        let mut group = Group::start(&args.command, |command| command.env("TRIVET_LEASE_TOKEN", token).stdin(input))?;
        loop {
            tokio::select! {
                status = group.0.wait() => return status.map_err(Stop::from),
                signal = signals.next() => group.signal(signal),
            }
        }
    };
    match leases.hold(&lease, args.lease, work).await?? {
        status if status.success() => Ok(Exit::Ok),
        status => std::process::exit(child::code(status)),
    }
}

fn describe(lease: &Lease) -> String {
    let (holder, until) = (text::show(lease.holder.as_bytes()), time::show_time_ms(lease.expires_ms));
    format!("{holder} holds the lease {} until {until}, with token {}", lease.name, lease.token)
}

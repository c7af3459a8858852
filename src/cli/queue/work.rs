//! `trivet queue work`: runs a command for each job.

use std::process::Stdio;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::AsyncWriteExt;
use trivet_base::runtime::{sleep, timeout};
use trivet_client::Client;
use trivet_client::queue::{Job, Queue, Work};

use crate::common::child::{Group, Signals};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::{child, time};

/// How often `--until-empty` looks at the queue.
const LOOK_EVERY: Duration = Duration::from_millis(250);

/// Runs a command for each due job.
///
/// The command reads the job's body from its standard input, and gets TRIVET_JOB_KEY, TRIVET_JOB_ATTEMPT and
/// TRIVET_JOB_TOKEN. Exit code 0 acknowledges the job; any other code is a failed attempt. A job can run more than once,
/// so make its effect depend on its key.
///
/// After Ctrl-C or SIGTERM, the worker finishes its current jobs. A second signal kills them.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet queue work mails --concurrency 8 -- ./send-mail\n  trivet queue work mails --until-empty -- sh -c 'echo \"$TRIVET_JOB_KEY: $(cat)\"'"
)]
pub struct Args {
    /// Name of the queue
    queue: String,
    /// Number of commands that run at the same time
    #[arg(long, value_name = "N", default_value_t = 1)]
    concurrency: usize,
    /// If this process ends, other workers get its jobs after at most this time
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = time::parse_duration)]
    lease: Duration,
    /// A failed job is due again after this time [default: doubles from a second to an hour]
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    retry_after: Option<Duration>,
    /// Kill a command after this time, and count the attempt as failed
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    timeout: Option<Duration>,
    /// Stop when the queue has no ready, leased or delayed job
    #[arg(long)]
    until_empty: bool,
    /// Command to run, with its arguments
    #[arg(value_name = "COMMAND", last = true, required = true)]
    command: Vec<String>,
}

/// Runs `queue work`.
pub async fn run(client: &Client, args: Args) -> Ended {
    // The library reports lost jobs and outages as warnings.
    let warnings =
        tracing_subscriber::fmt().with_env_filter("trivet_client::queue=warn").with_ansi(false).with_target(false);
    let _ = warnings.with_writer(std::io::stderr).try_init();
    let (queue, mut signals) = (client.queue(&args.queue)?, Signals::catch()?);
    let work =
        Work { concurrency: args.concurrency, lease: args.lease, retry_after: args.retry_after, ..Work::default() };
    let unstartable = Mutex::new(None);
    let handle = async |job: Job| {
        let result = match start(&args.command, &job) {
            Ok(group) => finish(group, &job, args.timeout).await,
            // Stop, so that a mistyped command does not use up the attempts of all jobs.
            Err(stop) => {
                work.stop.cancel();
                Err(unstartable.lock().insert(stop).message.clone())
            }
        };
        result.inspect_err(|why| {
            eprintln!("trivet: job {}, attempt {}/{}: {why}", job.key, job.attempts, job.attempts_max)
        })
    };
    let killed = async {
        tokio::select! {
            _ = signals.next() => {}
            () = emptied(&queue), if args.until_empty => {}
        }
        work.stop.cancel();
        signals.next().await;
    };
    tokio::select! {
        worked = queue.work(&work, &handle) => worked?,
        () = killed => return Err(Stop::error("killed the running commands; their jobs return when their leases end")),
    }
    unstartable.lock().take().map_or(Ok(Exit::Ok), Err)
}

fn start(line: &[String], job: &Job) -> Ended<Group> {
    Group::start(line, |command| {
        command.env("TRIVET_JOB_KEY", &job.key).env("TRIVET_JOB_ATTEMPT", job.attempts.to_string());
        command.env("TRIVET_JOB_TOKEN", job.token.to_string()).stdin(Stdio::piped())
    })
}

/// Gives a command the body of its job, and waits for its end.
async fn finish(mut group: Group, job: &Job, limit: Option<Duration>) -> Result<(), String> {
    let ended = async {
        if let Some(mut input) = group.0.stdin.take() {
            // A command need not read its input.
            let _ = input.write_all(&job.body).await;
        }
        group.0.wait().await
    };
    match timeout(limit.unwrap_or(Duration::MAX), ended).await {
        Some(Ok(status)) if status.success() => Ok(()),
        Some(Ok(status)) => Err(format!("exit code {}", child::code(status))),
        Some(Err(error)) => Err(error.to_string()),
        None => Err("the command exceeded --timeout".to_owned()),
    }
}

/// Waits until a queue has no job that a worker will get.
pub async fn emptied(queue: &Queue) {
    while !queue.is_empty().await.is_ok_and(|is_empty| is_empty) {
        sleep(LOOK_EVERY).await;
    }
}

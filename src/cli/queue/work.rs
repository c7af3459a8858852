//! `trivet queue work`: runs a command for each job.

use std::process::Stdio;
use std::time::Duration;

use parking_lot::Mutex;
use rustix::process::Signal;
use tokio::io::AsyncWriteExt;
use trivet_base::runtime::timeout;
use trivet_client::Client;
use trivet_client::queue::{Expiry, Handled, Job, Work};

use crate::common::child::{CommandEvent, Supervised};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::output::ErrorWriter;
use crate::common::signals::{Signals, is_request_to_end};
use crate::common::supervisor::CommandEnd;
use crate::common::time;

/// Runs a command for each due job.
///
/// The command reads the job's body from its standard input, and gets TRIVET_JOB_KEY, TRIVET_JOB_ATTEMPT and
/// TRIVET_JOB_TOKEN. Exit code 0 acknowledges the job; any other code is a failed attempt. A job can run more than once,
/// so make its effect depend on its key.
///
/// A job ends when the command and all processes that it has started have ended. They are killed if the job's lease
/// cannot be renewed in time. They inherit the worker's environment, including TRIVET_TOKEN.
///
/// If the queue does not exist, the worker waits for its first job. After Ctrl-C, SIGTERM or SIGHUP, the worker
/// finishes its current jobs. A further Ctrl-C or SIGTERM kills them.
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
    let _ = warnings.with_writer(|| ErrorWriter).try_init();

    let queue = client.queue(&args.queue)?.existing();
    if queue.exists().await == Ok(false) {
        let next = if args.until_empty { ", so there is no job" } else { " yet; waiting for its first job" };
        eprintln!("trivet: there is no queue {}{next}", args.queue);
    }

    let mut signals = Signals::catch_also(&[Signal::HUP])?;
    let work =
        Work { concurrency: args.concurrency, lease: args.lease, retry_after: args.retry_after, ..Work::default() };
    let unstartable = Mutex::new(None);
    let handle = async |job: Job, expiry: Expiry| {
        let why = match execute(&args, &job, expiry, &work).await {
            CommandEnd::Exited(0) => return Handled::Done,
            CommandEnd::Exited(code) => format!("exit code {code}"),
            CommandEnd::Expired => "the command was killed, because its lease was not renewed in time".to_owned(),
            CommandEnd::Killed => "the command exceeded --timeout".to_owned(),
            // The command would fail for every job.
            CommandEnd::NotStarted(why) => {
                work.stop.cancel();
                *unstartable.lock() = Some(Stop::error(why));
                return Handled::NotStarted;
            }
        };
        eprintln!("trivet: job {}, attempt {}/{}: {why}", job.key, job.attempts, job.attempts_max);
        Handled::Failed(why)
    };

    // The first signal lets the running jobs finish. The second one ends this future, which kills them.
    let killed = async {
        tokio::select! {
            _ = signals.next() => {}
            Ok(()) = queue.until_empty(), if args.until_empty => {}
        }
        work.stop.cancel();
        // A terminal that closes may send SIGHUP twice.
        while signals.next().await == Signal::HUP {}
    };

    tokio::select! {
        worked = queue.work_with_expiry(&work, &handle) => worked?,
        () = killed => return Err(Stop::error("killed the running commands; their jobs return when their leases end")),
    }
    unstartable.lock().take().map_or(Ok(Exit::Ok), Err)
}

/// Runs the command for a job, until all its processes have ended.
async fn execute(args: &Args, job: &Job, expiry: Expiry, work: &Work) -> CommandEnd {
    let started = Supervised::start(&args.command, expiry, |command| {
        command.env("TRIVET_JOB_KEY", &job.key).env("TRIVET_JOB_ATTEMPT", job.attempts.to_string());
        command.env("TRIVET_JOB_TOKEN", job.token.to_string()).stdin(Stdio::piped())
    });
    let mut command = match started.await {
        Ok(command) => command,
        Err(why) => return CommandEnd::NotStarted(why),
    };

    // Write the body while waiting for the end, so that the timeout also covers a command that does not read.
    let input = command.input();
    let write_body = async move {
        if let Some(mut input) = input {
            // A command need not read its input.
            let _ = input.write_all(&job.body).await;
        }
    };
    let finish = async {
        if let Some(end) = timeout(args.timeout.unwrap_or(Duration::MAX), ended(&mut command, work)).await {
            return end;
        }
        command.kill().await;
        ended(&mut command, work).await
    };
    futures::future::join(write_body, finish).await.1
}

/// Waits for the end of a command. A command can stop the worker by a signal to its parent process.
async fn ended(command: &mut Supervised, work: &Work) -> CommandEnd {
    loop {
        match command.next().await {
            CommandEvent::Ended(end) => return end,
            CommandEvent::Signal(signal) if is_request_to_end(signal) => work.stop.cancel(),
            CommandEvent::Signal(_) => {}
        }
    }
}

//! `trivet queue take`: leases jobs and prints them, once or as a stream.

use std::io::Read as _;
use std::time::Duration;

use tokio::sync::mpsc;
use trivet_base::runtime::sleep;
use trivet_client::Client;
use trivet_client::queue::{Credit, Queue, Receiver, Take};

use super::{render, say_jobs};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::time;
use crate::common::wait::{WaitArgs, describe_wait};

/// How often `--follow` checks its unused credit while it waits for jobs to use it.
const POLL_EVERY: Duration = Duration::from_millis(50);

/// Leases due jobs and prints them. Exits with 3 if no job is due, or if the queue does not exist.
///
/// Jobs with a higher priority come first. The command never creates a queue.
///
/// With --follow, it prints jobs as they become due: first --limit jobs, and then one more for each line of its standard
/// input. So a program that writes a line for each finished job never holds more than --limit jobs. The command ends when
/// its input has ended and it has printed all these jobs. If the queue does not exist, it waits for the first job.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Examples:
  trivet queue take mails --limit 10 --wait 20s -o jsonl
  trivet queue take mails --follow --limit 8 -o jsonl")]
#[command(mut_arg("wait", describe_wait("Wait this long for a job", Some("0s"))))]
pub struct Args {
    /// Name of the queue
    queue: String,
    /// Take up to this many jobs: at most 64, or 4096 with --follow
    #[arg(long, value_name = "N", default_value_t = 1)]
    limit: usize,
    /// No other worker gets the jobs for this long
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = time::parse_duration)]
    lease: Duration,
    #[command(flatten)]
    wait: WaitArgs,
    /// Print jobs as they become due; each line of the standard input asks for one more
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    follow: bool,
}

/// Runs `queue take`.
pub async fn run(client: &Client, args: Args, global: &Global) -> Ended {
    let queue = client.queue(&args.queue)?.existing();
    if args.follow {
        return follow(&queue, &args, global).await;
    }

    let jobs = queue.take(&Take { limit: args.limit, lease: args.lease, wait: args.wait.limit_or_zero() }).await?;
    if jobs.is_empty() {
        let message = match queue.exists().await {
            Ok(false) => format!("there is no queue {}: check the name, or put the first job", args.queue),
            _ => "no job is due".to_owned(),
        };
        return Err(Stop { exit: Exit::NotFound, message });
    }
    say_jobs(&jobs, global)
}

async fn follow(queue: &Queue, args: &Args, global: &Global) -> Ended {
    let receiver = queue.receive(args.lease)?;
    let credit = receiver.credit();
    credit.grant(args.limit)?;
    if !queue.exists().await? {
        eprintln!("trivet: there is no queue {} yet; waiting for its first job", args.queue);
    }
    futures::future::try_join(print(receiver, global), grant_for_lines(&credit)).await?;
    Ok(Exit::Ok)
}

async fn print(mut receiver: Receiver, global: &Global) -> Ended<()> {
    while let Some(jobs) = receiver.next(Duration::MAX).await? {
        if global.json() {
            for job in &jobs {
                say!("{}", render::job_json(job));
            }
        } else if !jobs.is_empty() {
            say_text!("{}", render::jobs(&jobs));
        }
    }
    Ok(())
}

/// Grants one credit for each line of the standard input. After its end, closes the stream when all credit is used.
async fn grant_for_lines(credit: &Credit) -> Ended<()> {
    let (sender, mut lines) = mpsc::channel(1);
    // A read of the standard input cannot be cancelled, so it must not run on a thread that the runtime waits for.
    std::thread::spawn(move || {
        let mut ends = std::io::stdin().lock().bytes().map_while(Result::ok).filter(|byte| *byte == b'\n');
        ends.try_for_each(|_| sender.blocking_send(()))
    });

    while lines.recv().await.is_some() {
        while credit.grant(1).is_err() {
            sleep(POLL_EVERY).await;
        }
    }

    while credit.unused() > 0 {
        sleep(POLL_EVERY).await;
    }
    credit.close();
    Ok(())
}

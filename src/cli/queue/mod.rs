//! The subcommands of `trivet queue`: put, work, take, ack, fail, renew, show, dead, revive, reschedule, cancel.

mod render;
mod take;
mod work;

use std::io::Read as _;
use std::time::Duration;

use clap::Subcommand;
use serde_json::json;
use trivet_base::types::Reason;
use trivet_client::Client;
use trivet_client::queue::{self, ATTEMPTS_DEFAULT, BODY_BYTES_MAX, DEAD_PAGE_MAX, Due, Job, NewJob, Queue, Receipt};

use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::{text, time};

/// Puts jobs into queues, and works on them.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Put(Put),
    Work(work::Args),
    Take(take::Args),
    /// Marks a job that `take` has returned as done.
    #[command(after_help = "Example:\n  trivet queue ack mails o-17 117843913203564544")]
    Ack(Delivery),
    Fail(Fail),
    Renew(Renew),
    Show(Show),
    Dead(Dead),
    Revive(Revive),
    Reschedule(Reschedule),
    /// Removes a waiting, leased or dead job.
    #[command(after_help = "Example:\n  trivet queue cancel mails o-17")]
    Cancel(Named),
}

/// A job of a queue.
#[derive(Clone, Debug, clap::Args)]
pub struct Named {
    /// Name of the queue
    queue: String,
    /// Key of the job
    key: String,
}

/// One delivery of a job.
#[derive(Clone, Debug, clap::Args)]
pub struct Delivery {
    /// Name of the queue
    queue: String,
    /// Key of the job
    key: String,
    /// Token that `take` has printed
    token: u64,
}

/// Adds a job, once for each key. The first job creates the queue.
///
/// The queue remembers a key until a day after its job has ended, so you can repeat this command safely. A known key
/// with another body is an error.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet queue put mails o-17 '{\"to\": 42}'\n  trivet queue put unpaid o-17 --after 30m\n  trivet queue put mails reset-42 --priority 5"
)]
pub struct Put {
    /// Name of the queue
    queue: String,
    /// Key of the job
    key: String,
    /// Content of the job; '-' reads it from the standard input
    #[arg(allow_negative_numbers = true)]
    body: Option<String>,
    /// The job is due after this time
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = time::parse_duration)]
    after: Duration,
    /// The job becomes a dead letter after this many failed attempts
    #[arg(long, value_name = "N", default_value_t = ATTEMPTS_DEFAULT)]
    attempts: u32,
    /// From 0 to 9; workers get the due jobs with the highest priority first
    #[arg(long, value_name = "N", default_value_t = 0)]
    priority: u32,
    /// Replace a waiting, dead, cancelled or done job with this key, for example to change its body
    #[arg(long)]
    replace: bool,
}

/// Reports a failed attempt at a job that `take` has returned.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet queue fail mails o-17 117843913203564544 --error 'mailbox full'")]
pub struct Fail {
    #[command(flatten)]
    delivery: Delivery,
    /// Why the attempt has failed
    #[arg(long, value_name = "TEXT")]
    error: Option<String>,
    /// The job is due again after this time [default: doubles from a second to an hour]
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    retry_after: Option<Duration>,
}

/// Extends the lease of a job that `take` has returned.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet queue renew mails o-17 117843913203564544 --lease 5m")]
pub struct Renew {
    #[command(flatten)]
    delivery: Delivery,
    /// The lease ends this long from now
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = time::parse_duration)]
    lease: Duration,
}

/// Counts the jobs of all queues or of one queue, or shows one job.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet queue show\n  trivet queue show mails o-17")]
pub struct Show {
    /// Name of a queue
    queue: Option<String>,
    /// Key of a job
    key: Option<String>,
}

/// Lists the jobs whose last attempt has failed.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet queue dead mails")]
pub struct Dead {
    /// Name of the queue
    queue: String,
    /// List at most this many jobs
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    limit: usize,
}

/// Makes dead letters due again, with all their attempts.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet queue revive mails o-17\n  trivet queue revive mails --all")]
pub struct Revive {
    /// Name of the queue
    queue: String,
    /// Key of the job
    #[arg(required_unless_present = "all", conflicts_with = "all")]
    key: Option<String>,
    /// Revive all dead letters of the queue
    #[arg(long)]
    all: bool,
}

/// Changes the due time or the priority of a waiting job.
///
/// The body and the attempts stay. Exits with 3 if the job does not wait, for example because a worker has taken it.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
#[command(after_help = "\
Examples:
  trivet queue reschedule unpaid o-17 --after 2h
  trivet queue reschedule mails o-17 --after 0s --priority 9")]
pub struct Reschedule {
    #[command(flatten)]
    job: Named,
    /// The job is due this long from now
    #[arg(long, value_name = "DURATION", group = "change", value_parser = time::parse_duration)]
    after: Option<Duration>,
    /// The job is due at this time, such as 2027-01-31T08:00:00Z; a time in the past means at once
    #[arg(long, value_name = "TIME", group = "change", conflicts_with = "after", value_parser = time::parse_moment_ms)]
    at: Option<u64>,
    /// The new priority, from 0 to 9
    #[arg(long, value_name = "N", group = "change")]
    priority: Option<u32>,
}

/// Runs a `queue` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let client = global.connect().await?;
    let job = match verb {
        Verb::Put(args) => return put(&client.queue(&args.queue)?, args, global).await,
        Verb::Work(args) => return work::run(&client, args).await,
        Verb::Take(args) => return take::run(&client, args, global).await,
        Verb::Show(Show { queue: Some(queue), key: Some(key) }) => client.queue(&queue)?.get(&key).await?,
        Verb::Show(Show { queue, .. }) => return count(&client, queue, global).await,
        Verb::Dead(Dead { queue, limit }) => return dead(&client.queue(&queue)?, limit, global).await,
        Verb::Revive(Revive { queue, key: Some(key), .. }) => client.queue(&queue)?.revive(&key).await?,
        Verb::Revive(Revive { queue, .. }) => return revive_all(&client.queue(&queue)?, global).await,
        Verb::Reschedule(Reschedule { job: Named { queue, key }, after, at, priority }) => {
            let due = after.map(Due::After).or(at.map(Due::At));
            client.queue(&queue)?.reschedule(&key, &queue::Reschedule { due, priority }).await?
        }
        Verb::Cancel(Named { queue, key }) => client.queue(&queue)?.cancel(&key).await?,
        Verb::Ack(Delivery { queue, key, token }) => client.queue(&queue)?.ack(&Receipt::new(key, token)).await?,
        Verb::Fail(Fail { delivery: Delivery { queue, key, token }, error, retry_after }) => {
            client.queue(&queue)?.fail(&Receipt::new(key, token), &error.unwrap_or_default(), retry_after).await?
        }
        Verb::Renew(Renew { delivery: Delivery { queue, key, token }, lease }) => {
            client.queue(&queue)?.renew(&Receipt::new(key, token), lease).await?
        }
    };

    if global.json() {
        say!("{}", render::job_json(&job));
        return Ok(Exit::Ok);
    }
    say_jobs(&[job], global)
}

async fn put(queue: &Queue, args: Put, global: &Global) -> Ended {
    let mut body = args.body.unwrap_or_default().into_bytes();
    if body == b"-" {
        body.clear();
        // One byte more than the limit, so that the queue refuses a longer input.
        std::io::stdin().lock().take(BODY_BYTES_MAX as u64 + 1).read_to_end(&mut body)?;
    }

    let job = NewJob::new(&*args.key, body).after(args.after).attempts(args.attempts).priority(args.priority);
    let created = if args.replace { queue.replace(job).await.map(|_| true)? } else { queue.put(job).await? };
    match (global.json(), created) {
        (true, _) => say!("{}", json!({"key": args.key, "created": created})),
        (false, true) => say!("added job {}", args.key),
        (false, false) => say!("the queue already knows job {}; nothing changed (--replace puts it again)", args.key),
    }
    Ok(Exit::Ok)
}

async fn count(client: &Client, only: Option<String>, global: &Global) -> Ended {
    let names = match only {
        Some(name) => vec![name],
        None => {
            let tables = client.admin().tables().await?;
            tables.iter().filter_map(|table| queue::queue_of_table(&table.table.name).map(str::to_owned)).collect()
        }
    };

    let mut queues = Vec::new();
    for name in names {
        let counts = client.queue(&name)?.count(None).await?;
        queues.push((name, counts));
    }

    if global.json() {
        global.say_rows(queues.iter().map(|(name, counts)| render::counts_json(name, counts)).collect())?;
    } else {
        say_text!("{}", render::counts(&queues));
    }
    Ok(Exit::Ok)
}

async fn dead(queue: &Queue, limit: usize, global: &Global) -> Ended {
    let mut all = queue.dead(None, limit.min(DEAD_PAGE_MAX)).await?;
    while all.next.is_some() && all.jobs.len() < limit {
        let page = queue.dead(all.next.as_deref(), (limit - all.jobs.len()).min(DEAD_PAGE_MAX)).await?;
        all.jobs.extend(page.jobs);
        all.next = page.next;
    }

    if all.next.is_some() {
        eprintln!("trivet: the queue may have more dead letters; raise --limit to see them");
    }
    say_jobs(&all.jobs, global)
}

async fn revive_all(queue: &Queue, global: &Global) -> Ended {
    let mut revived = 0_u64;
    let mut after = None;
    loop {
        let page = queue.dead(after.as_deref(), DEAD_PAGE_MAX).await?;
        for result in futures::future::join_all(page.jobs.iter().map(|job| queue.revive(&job.key))).await {
            match result {
                Ok(_) => revived += 1,
                // Another caller has revived or cancelled the job.
                Err(error) if error.reason == Reason::PreconditionFailed => {}
                Err(error) => return Err(error.into()),
            }
        }

        after = page.next;
        if after.is_none() {
            break;
        }
    }

    if global.json() {
        say!("{}", json!({"revived": revived}));
    } else {
        say!("revived {}", text::count(revived, "job"));
    }
    Ok(Exit::Ok)
}

fn say_jobs(jobs: &[Job], global: &Global) -> Ended {
    if global.json() {
        global.say_rows(jobs.iter().map(render::job_json).collect())?;
    } else {
        say_text!("{}", render::jobs(jobs));
    }
    Ok(Exit::Ok)
}

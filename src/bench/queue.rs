//! `trivet bench queue`: puts jobs, works on them, or times single takes.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::{StreamExt, TryStreamExt};
use hdrhistogram::Histogram;
use serde_json::json;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{Error, Result};
use trivet_client::queue::{Job, NewJob, Queue, Take, Work};

use super::percentiles::Percentiles;
use super::retry::retry_during_outage;
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::time;

/// The body of each job.
const BODY: &[u8] = &[b'x'; 100];
/// A job waits this long before and after its effect, so that a killed worker leaves jobs in both states.
const HALF_JOB: Duration = Duration::from_millis(5);

/// Measures a queue, with jobs of 100 bytes.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("task").required(true))]
#[command(
    after_help = "Examples:\n  trivet bench queue trial --put 100000\n  trivet bench queue trial --take 200\n  trivet bench queue trial --work done.txt"
)]
pub struct Args {
    /// Name of the queue; --take and --work acknowledge its jobs without doing them
    queue: String,
    /// Put this many jobs, whose keys are consecutive numbers
    #[arg(long, value_name = "N", group = "task")]
    put: Option<u32>,
    /// Number of the first job
    #[arg(long, value_name = "N", default_value_t = 0)]
    first: u32,
    /// Take and acknowledge this many jobs one by one, and time the takes
    #[arg(long, value_name = "N", group = "task")]
    take: Option<u32>,
    /// Work until the queue is empty, and append the key of each delivery to this file
    #[arg(long, value_name = "FILE", group = "task")]
    work: Option<PathBuf>,
    /// Number of jobs in progress
    #[arg(long, value_name = "N", default_value_t = 256, value_parser = clap::value_parser!(u16).range(1..))]
    concurrency: u16,
    /// Length of the leases
    #[arg(long, value_name = "DURATION", default_value = "30s", value_parser = time::parse_duration)]
    lease: Duration,
}

/// Runs `bench queue`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let queue = global.connect().await?.queue(&args.queue)?.existing();

    let clock = Clock::system();
    let begun = clock.now();
    let (jobs, takes) = match (&args.work, args.take) {
        (Some(journal), _) => (work(&queue, journal, args).await?, None),
        (_, Some(jobs)) => (jobs.into(), Some(time_takes(&queue, jobs, args.lease).await?)),
        _ => (put(&queue, args).await?, None),
    };
    let seconds = (clock.now() - begun).as_secs_f64();

    if global.json() {
        say!("{}", json!({"jobs": jobs, "seconds": seconds, "takes": takes}));
    } else {
        say!("{jobs} jobs in {seconds:.1} s: {:.0} a second", jobs as f64 / seconds);
        if let Some(Percentiles { p50_us, p99_us, .. }) = takes {
            say!("take: p50 {:.1} ms, p99 {:.1} ms", p50_us as f64 / 1e3, p99_us as f64 / 1e3);
        }
    }
    Ok(Exit::Ok)
}

async fn put(queue: &Queue, args: &Args) -> Result<u64> {
    let first = u64::from(args.first);
    let jobs = u64::from(args.put.unwrap_or_default());
    let put = |number: u64| async move {
        retry_during_outage(|| queue.put(NewJob::new(number.to_string(), BODY))).await.map(drop)
    };
    futures::stream::iter(first..first + jobs)
        .map(Ok)
        .try_for_each_concurrent(usize::from(args.concurrency), put)
        .await?;
    Ok(jobs)
}

async fn work(queue: &Queue, journal: &Path, args: &Args) -> Ended<u64> {
    let opened = std::fs::OpenOptions::new().create(true).append(true).open(journal);
    let file = opened.map_err(|error| Stop::error(format!("cannot write {}: {error}", journal.display())))?;
    let work = Work { concurrency: args.concurrency.into(), lease: args.lease, ..Work::default() };

    let jobs = AtomicU64::new(0);
    let handle = async |job: Job| {
        sleep(HALF_JOB).await;
        // One write for each line and no buffer, so that the file is complete if the process is killed.
        let written = (&file).write_all(format!("{}\n", job.key).as_bytes());
        jobs.fetch_add(1, Ordering::Relaxed);
        sleep(HALF_JOB).await;
        written
    };

    tokio::select! {
        worked = queue.work(&work, &handle) => worked?,
        emptied = queue.until_empty() => emptied?,
    }
    Ok(jobs.into_inner())
}

async fn time_takes(queue: &Queue, jobs: u32, lease: Duration) -> Result<Percentiles> {
    let mut times = Histogram::<u64>::new(3).expect("the precision is valid");
    let clock = Clock::system();

    for _ in 0..jobs {
        let begun = clock.now();
        let taken = queue.take(&Take { lease, ..Take::default() }).await?;
        times += (clock.now() - begun).as_micros() as u64;
        let job = taken.first().ok_or_else(|| Error::invalid("the queue has too few jobs: use --put first"))?;
        queue.ack(&job.receipt()).await?;
    }
    Ok(Percentiles::from_histogram(&times))
}

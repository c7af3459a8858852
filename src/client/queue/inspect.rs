//! Counts the jobs of a queue, and lists its dead letters.

use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Reason, Result, ScanBounds};

use super::handle::Queue;
use super::job::{Job, State};
use super::rows::{self, JobSummary, LANES, Lane, NEVER_MS, SchedulePosition};
use super::table::is_temporary;

/// Maximum number of jobs in one page of dead letters.
pub const DEAD_PAGE_MAX: usize = 100;
/// A page of dead letters ends after the job with which the bodies reach this many bytes.
const DEAD_PAGE_BYTES_MAX: usize = 1 << 20;
/// How often [`Queue::until_empty`] looks at the queue.
const POLL_EVERY: Duration = Duration::from_millis(250);

/// The jobs of a queue by state. The lanes are counted at slightly different times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Jobs that are due, including those whose lease has expired.
    pub ready: u64,
    /// Jobs that workers hold.
    pub leased: u64,
    /// Jobs that wait for their due time or for a retry.
    pub delayed: u64,
    /// Jobs whose last attempt has failed.
    pub dead: u64,
    /// How long the oldest ready job has been due.
    pub oldest: Duration,
    /// Whether the count has stopped at its limit, so that the queue may have more jobs.
    pub partial: bool,
}

/// A page of dead letters.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DeadLetters {
    /// The dead letters with their bodies, ordered by lane and then by key.
    pub jobs: Vec<Job>,
    /// Pass this as `after` for the next page. `None` at the end.
    pub next: Option<String>,
}

impl Queue {
    /// Counts the jobs. This reads a row for each job; with a limit, about that many for the due jobs, the later jobs
    /// and the dead letters each.
    pub async fn count(&self, limit: Option<u64>) -> Result<Counts> {
        let each = limit.unwrap_or(u64::MAX).div_ceil(LANES as u64);
        let lanes = try_join_all(Lane::all_from(0).map(|lane| self.count_lane(lane, each))).await?;
        Ok(lanes.into_iter().fold(Counts::default(), |sum, lane| Counts {
            ready: sum.ready + lane.ready,
            leased: sum.leased + lane.leased,
            delayed: sum.delayed + lane.delayed,
            dead: sum.dead + lane.dead,
            oldest: sum.oldest.max(lane.oldest),
            partial: sum.partial || lane.partial,
        }))
    }

    /// Whether the queue has no ready, leased or delayed job. The answer `true` holds for all lanes at one version, so
    /// jobs that add jobs cannot hide from it.
    pub async fn is_empty(&self) -> Result<bool> {
        // Most calls find a job, and need no snapshot.
        Ok(self.are_lanes_empty().await? && self.at_snapshot().await?.are_lanes_empty().await?)
    }

    /// Waits until the queue is missing or [empty](Queue::is_empty), also through an outage. To end a worker then,
    /// cancel its [`stop`](super::Work::stop).
    pub async fn until_empty(&self) -> Result<()> {
        loop {
            match self.is_empty().await {
                Ok(true) => return Ok(()),
                Err(error) if error.reason == Reason::UnknownTable => return Ok(()),
                Err(error) if !is_temporary(&error) => return Err(error),
                _ => sleep(POLL_EVERY).await,
            }
        }
    }

    /// Whether the queue exists.
    pub async fn exists(&self) -> Result<bool> {
        match self.require().await {
            Err(error) if error.reason == Reason::UnknownTable => Ok(false),
            read => read.map(|()| true),
        }
    }

    /// Fails with `UNKNOWN_TABLE` unless the queue exists.
    pub async fn require(&self) -> Result<()> {
        self.start(Lane(0)).await.map(drop)
    }

    async fn at_snapshot(&self) -> Result<Queue> {
        let mut queue = self.clone();
        queue.rows = self.rows.at_snapshot().await?;
        Ok(queue)
    }

    async fn are_lanes_empty(&self) -> Result<bool> {
        for lane in Lane::all_from(0) {
            let head = self.start(lane).await?.head;
            let bounds = ScanBounds::Range(Some(lane.due(&head.from)), Some(lane.due(&SchedulePosition::at(NEVER_MS))));
            if !Box::pin(self.rows.table.scan(bounds).limit(1).collect()).await?.is_empty() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn count_lane(&self, lane: Lane, limit: u64) -> Result<Counts> {
        let head = self.start(lane).await?.head;
        let now_ms = self.now_ms();
        let [first, later, end] =
            [head.from, SchedulePosition::at(now_ms + 1), SchedulePosition::at(NEVER_MS)].map(|at| lane.due(&at));
        let ranges = [(first, later.clone()), (later, end), dead_range(lane, None)];

        let mut counts = Counts::default();
        for (from, to) in ranges {
            let mut scan = self.rows.table.scan(ScanBounds::Range(Some(from), Some(to))).limit(limit);
            while let Some(page) = Box::pin(scan.next_page()).await? {
                for row in &page.body.rows {
                    let JobSummary { state, due_ms, .. } = JobSummary::from_index_row(row)?;
                    match state {
                        State::Dead => counts.dead += 1,
                        _ if due_ms <= now_ms => {
                            counts.ready += 1;
                            counts.oldest = counts.oldest.max(Duration::from_millis(now_ms - due_ms));
                        }
                        State::Leased => counts.leased += 1,
                        _ => counts.delayed += 1,
                    }
                }
            }
            counts.partial |= scan.cursor().is_some();
        }
        Ok(counts)
    }

    /// Lists up to `limit` dead letters, at most [`DEAD_PAGE_MAX`]. `after` is [`DeadLetters::next`] of the page before.
    pub async fn dead(&self, after: Option<&str>, limit: usize) -> Result<DeadLetters> {
        if !(1..=DEAD_PAGE_MAX).contains(&limit) {
            return Err(Error::invalid(format!("list 1 to {DEAD_PAGE_MAX} dead letters at a time")));
        }

        let mut keys = Vec::<String>::new();
        let mut bytes = 0;
        let mut next = None;
        let first = after.map_or(Lane(0), Lane::for_job);
        'lanes: for lane in (first.0..LANES).map(Lane) {
            let (from, to) = dead_range(lane, after.filter(|_| lane == first));
            let scan = self.rows.table.scan(ScanBounds::Range(Some(from), Some(to))).limit((limit - keys.len()) as u64);
            for row in Box::pin(scan.collect()).await.map_err(|error| self.rows.explained(error))? {
                keys.push(String::from_utf8_lossy(&row.key[lane.key("dead", "").len()..]).into_owned());
                bytes += JobSummary::from_index_row(&row)?.bytes as usize;
                if keys.len() == limit || bytes >= DEAD_PAGE_BYTES_MAX {
                    next = keys.last().cloned();
                    break 'lanes;
                }
            }
        }

        let found = self.rows.get_all(keys.iter().map(|key| rows::job_key(key)).collect()).await?;
        let jobs = keys.iter().zip(found).filter_map(|(key, row)| Some(rows::decode(key, row?)));
        let mut jobs = jobs.collect::<Result<Vec<Job>>>()?;
        // Another caller may have revived a job since the scan.
        jobs.retain(|job| job.state == State::Dead);
        Ok(DeadLetters { jobs, next })
    }
}

/// The keys of a lane's dead letters after the job `after`.
fn dead_range(lane: Lane, after: Option<&str>) -> (Bytes, Bytes) {
    // No key of a job contains the byte 0 or 0xff.
    let end = [&lane.key("dead", "")[..], &[0xff]].concat();
    (lane.key("dead", &format!("{}\0", after.unwrap_or_default())), end.into())
}

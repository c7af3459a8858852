//! The common behaviour of the clients of all workloads: they keep a rate, end at the stop signal, and record
//! responses.

use std::future::Future;
use std::time::Duration;

use futures::future::try_join_all;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::Value;
use tokio::sync::watch;
use tokio::time::Instant;
use trivet_base::types::{Answer, Header, Role};

use super::Context;
use super::access::{Access, Lost, TableAccess};
use crate::history::{Extra, Pending, Process};

/// Time limit for each final read. All faults have ended, so the read should succeed much earlier.
const FINAL: Duration = Duration::from_secs(60);
/// Pause between two attempts of a final read.
const FINAL_PAUSE: Duration = Duration::from_millis(200);

/// One client of a workload.
pub struct Worker {
    /// The worker's number among the workload's clients.
    pub number: usize,
    /// Records the worker's operations in the history, under a process number.
    pub process: Process,
    /// The worker's access to the table.
    pub access: Access,
    /// The worker's own random number generator.
    pub random: StdRng,
    /// Schedules the worker's operations.
    pub pace: Pace,
}

/// Schedules the turns of a client at a mean rate, until the stop signal. In each turn the client sends a request.
pub struct Pace {
    interval: Duration,
    due: Instant,
    stop: watch::Receiver<bool>,
    random: StdRng,
}

impl Pace {
    /// Waits for the next turn. Returns false if the client must stop. A delayed client does not make up for missed
    /// turns.
    pub async fn turn(&mut self) -> bool {
        let jitter = self.random.random_range(0.5..1.5);
        self.due = (self.due + self.interval.mul_f64(jitter)).max(Instant::now());
        // If the sender of the stop signal is gone, the client stops too.
        let stopped = tokio::time::timeout_at(self.due, self.stop.wait_for(|stop| *stop)).await;
        stopped.is_err()
    }
}

/// The random number generator for one part of a workload, such as a client. Each part has its own number (`part`), and
/// so its own random numbers.
pub fn random(context: &Context, part: u64) -> StdRng {
    let name = context.history.name().bytes().fold(0_u64, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
    StdRng::seed_from_u64(context.seed ^ name.rotate_left(32) ^ part.wrapping_mul(0x9E37_79B9_7F4A_7C15))
}

/// A schedule with one turn per interval on average. `part` selects the random numbers, as in [`random`].
pub fn pace(context: &Context, part: u64, interval: Duration) -> Pace {
    Pace { interval, due: Instant::now(), stop: context.stop.clone(), random: random(context, part) }
}

/// Runs `count` clients concurrently until all have ended.
pub async fn drive<F, Fut>(context: &Context, table_access: &TableAccess, count: usize, body: F) -> anyhow::Result<()>
where
    F: Fn(Worker) -> Fut,
    Fut: Future<Output = anyhow::Result<()>>,
{
    let interval = Duration::from_secs_f64(count as f64 / context.rate.max(0.001));
    let workers = (0..count).map(|number| {
        let part = number as u64 * 2;
        let pace = pace(context, part + 1, interval);
        body(Worker {
            number,
            process: context.history.process(),
            access: table_access.of_worker(number),
            random: random(context, part),
            pace,
        })
    });
    try_join_all(workers).await.map(|_| ())
}

/// Repeats a final read until it succeeds. Returns an error if it does not succeed within [`FINAL`].
pub async fn until_read<F, Fut>(what: &str, mut read: F) -> anyhow::Result<()>
where
    F: FnMut() -> Fut,
    Fut: Future<Output = bool>,
{
    let deadline = Instant::now() + FINAL;
    while !read().await {
        anyhow::ensure!(Instant::now() < deadline, "{what} cannot be read, although all faults have ended");
        tokio::time::sleep(FINAL_PAUSE).await;
    }
    Ok(())
}

/// Records that an operation got no successful answer.
pub fn lose(pending: Pending<'_>, lost: &Lost) {
    if lost.unknown { pending.info(&lost.to_string()) } else { pending.fail(&lost.to_string()) }
}

/// The fields of a history that show which node and replica gave an answer.
pub fn provenance(header: &Header) -> Extra {
    let mut extra = Extra::new();
    extra.insert("node".into(), header.node.0.into());
    extra.insert("as_of".into(), header.as_of.0.into());
    if header.role != Role::Leader {
        extra.insert("role".into(), "follower".into());
    }
    extra
}

/// The fields that show which node and replica answered a write, and which version the write has created.
pub fn made(answer: &Answer<trivet_base::types::Outcome>) -> Extra {
    let mut extra = provenance(&answer.header);
    extra.insert("version".into(), answer.body.timestamp.0.into());
    extra
}

/// Adds a field to an object.
pub fn with(mut extra: Extra, field: &str, value: impl Into<Value>) -> Extra {
    extra.insert(field.into(), value.into());
    extra
}

//! Feeds a table from its sources.
//!
//! ```text
//!  logs   --events--> changes --+
//!  tables --rounds--> sweep ----+--> writer --feeds--> ranges of the table
//!  ends   ----------> marks ----+
//! ```
//!
//! | file | job |
//! |---|---|
//! | `position` | what each range stores: its cursors, and the plan of the link |
//! | `ranges` | claims the ranges, and sends each its part of a batch |
//! | `origins` | decides between source tables that have the same key |
//! | `servers` | calls the sources, and checks their tables against the definition |
//! | `recent` | remembers which rows the logs have changed |
//! | `written` | knows which keys of a new table have no version yet |
//! | `writer` | collects a batch, and saves its dead letters first |
//! | `orphans` | looks up the rows that other tables have under a key |
//! | `changes` | applies the events of the logs |
//! | `compare` | compares rows of a source with the table, and repairs or counts the differences |
//! | `feeder` | the start of a link, and the state that its activities share |
//! | `marks` | proves the age of the sources |
//! | `rounds` | reads rows so that they can be compared while the logs flow |
//! | `sweep` | schedules and runs copies, repairs and verifications |
//!
//! Invariants
//! - A batch begins only when all ranges have their parts of the one before. So the runner, which is the only writer,
//!   can compute rows from the stored ones.
//! - A range gets an event only if its cursor lacks it.
//! - The plan with the greatest sequence number names every table that needs a copy. No mark flows while it names one.

mod changes;
mod compare;
mod feeder;
mod marks;
mod origins;
mod orphans;
mod position;
mod ranges;
mod recent;
mod rounds;
mod servers;
mod sweep;
mod writer;
mod written;

use std::convert::Infallible;
use std::time::Duration;

use futures::future::try_join_all;
use tokio::sync::mpsc;
use trivet_base::runtime::sleep_until;
use trivet_client::Client;

use self::feeder::Feeder;
use self::servers::Servers;
use crate::context::{Context, Failure};
use crate::progress::Saver;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Event, Log, Sources};

/// Maximum number of bytes of events that wait for the writer. Each log can hold one more list.
const QUEUE_BYTES_MAX: usize = 4 * CHUNK_BYTES_MAX;
/// The least size at which the queue counts an event.
const EVENT_BYTES_MIN: usize = CHUNK_BYTES_MAX / CHUNK_ROWS_MAX;
/// The least time between the starts of two batches with rows, so that a busy source causes few log entries.
const BATCH_EVERY: Duration = Duration::from_millis(20);

/// Runs a link until it fails or is dropped. `sweeps` is the number of requests to begin again.
pub async fn run(
    client: &Client,
    sources: &dyn Sources,
    context: &Context,
    saver: &Saver,
    sweeps: u64,
) -> Result<Infallible, Failure> {
    let (feeder, logs) = Feeder::start(client, sources, context, saver, sweeps).await?;
    tokio::select! {
        biased;
        failed = marks::keep_marking(&feeder) => failed,
        failed = sweep::keep_sweeping(&feeder), if feeder.servers.have_tables() => failed,
        failed = keep_following(&feeder, logs) => failed,
    }
}

/// Checks the sources of a new link, and changes nothing.
pub async fn check(sources: &dyn Sources, context: &Context) -> Result<(), Failure> {
    let servers = Servers::connect(sources, context).await?;
    servers.check_new(&servers.describe().await?)
}

/// Reads the logs while the writer applies their earlier events.
async fn keep_following(feeder: &Feeder<'_>, logs: Vec<Box<dyn Log>>) -> Result<Infallible, Failure> {
    let space = tokio::sync::Semaphore::new(QUEUE_BYTES_MAX);
    let lists_max = QUEUE_BYTES_MAX / EVENT_BYTES_MIN;
    let (sender, mut queue) = mpsc::channel(lists_max);
    let (sender, space) = (&sender, &space);
    let read = |(server, mut log): (usize, Box<dyn Log>)| async move {
        loop {
            // A failure waits in the queue, so that the events before it take effect.
            let events = feeder.servers.named(server, log.next()).await;
            let bytes: usize = events.iter().flatten().map(|event| event.bytes().max(EVENT_BYTES_MIN)).sum();
            let (has_failed, permit) = (events.is_err(), space.acquire_many(bytes.min(QUEUE_BYTES_MAX) as u32).await);
            if sender.send((server, events, permit)).await.is_err() || has_failed {
                return Ok(());
            }
        }
    };
    let apply = async {
        let mut lists = Vec::new();
        loop {
            queue.recv_many(&mut lists, lists_max).await;
            let next = feeder.context.clock.now() + BATCH_EVERY;
            let (mut all, mut failure) = (Vec::<(usize, Event)>::new(), None);
            for (server, events, _) in lists.drain(..) {
                match events {
                    Ok(events) => all.extend(events.into_iter().map(|event| (server, event))),
                    Err(failed) => failure = Some(failed),
                }
            }
            let has_rows = all.iter().any(|(_, event)| event.bytes() > 0);
            feeder.apply(all).await?;
            if let Some(failure) = failure {
                return Err(failure);
            }
            if has_rows {
                feeder.note_progress();
                sleep_until(next).await;
            }
        }
    };
    let readers: Vec<_> = logs.into_iter().enumerate().map(read).collect();
    futures::future::try_join(try_join_all(readers), apply).await.map(|(_, never)| never)
}

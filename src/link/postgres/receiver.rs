//! Receives the messages of the log.
//!
//! A task owns the session, so the server gets its reports even while the runner takes no events. The task then stops
//! reading, and the server keeps the rest of a large transaction.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc;
use trivet_base::runtime::{Clock, Task, spawn, timeout_at};

use super::errors::Error;
use super::session::{PostgresSession, SILENCE_MAX, refusal};
use super::shared::SourceState;
use super::slot;
use crate::context::Failure;

/// How often the task reports the confirmed position, and asks for a sign of life.
const REPORT_EVERY: Duration = Duration::from_millis(500);
/// How many reads from the socket may wait for the runner.
const READS_MAX: usize = 4;
/// The start of the year 2000, from which the server counts time.
const EPOCH_US: u64 = 946_684_800_000_000;

/// The messages that one read has completed.
type Read = Result<Vec<Bytes>, Error>;

/// One session that holds the slot.
pub struct LogReceiver {
    /// The reads that wait. An error is the last one.
    pub reads: mpsc::Receiver<Read>,
    /// The rest of the last read that was taken.
    pub undecoded: std::vec::IntoIter<Bytes>,
    /// Whether it has sent a transaction, and so may remember tables.
    pub has_sent: bool,
    task: Task<()>,
}

impl LogReceiver {
    /// Acquires the slot, and receives the transactions that commit at `from` or later.
    pub async fn start(
        shared: &Arc<SourceState>,
        mut session: PostgresSession,
        from: u64,
    ) -> Result<LogReceiver, Failure> {
        slot::acquire(&mut *shared.control.lock().await, &mut session, &shared.scope, from).await?;

        let (sender, reads) = mpsc::channel(READS_MAX);
        let shared = shared.clone();
        let task = spawn(async move {
            if let Err(error) = receive(session, &sender, &shared.confirmed, &shared.scope.context.clock).await {
                let _ = sender.send(Err(error)).await;
            }
        });
        Ok(LogReceiver { reads, undecoded: Default::default(), has_sent: false, task })
    }
}

impl Drop for LogReceiver {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn receive(
    mut session: PostgresSession,
    reads: &mpsc::Sender<Read>,
    confirmed: &AtomicU64,
    clock: &Clock,
) -> Result<(), Error> {
    let mut report_at = clock.now();
    let mut silence = Duration::ZERO;
    while silence < SILENCE_MAX {
        if clock.now() >= report_at {
            // The position counts as written, flushed and applied. The last byte asks for an answer.
            let position = confirmed.load(Ordering::Relaxed).to_be_bytes();
            let time = clock.machine_us().saturating_sub(EPOCH_US).to_be_bytes();
            let asks = u8::from(reads.capacity() > 0);
            session.send_data(&[&b"r"[..], &position, &position, &position, &time, &[asks]].concat()).await?;
            report_at = clock.now() + REPORT_EVERY;
        }

        // Wait for space in the queue only until the next report is due.
        let Some(permit) = timeout_at(report_at, reads.reserve()).await else { continue };
        let Ok(permit) = permit else { return Ok(()) };

        let mut messages = Vec::new();
        while let Some((tag, body)) = session.buffered()? {
            match tag {
                b'd' => messages.push(body),
                b'E' => return Err(refusal(&body)),
                b'c' | b'C' => return Err(Error::closed()),
                _ => {}
            }
        }

        if messages.is_empty() {
            let filled = timeout_at(report_at, session.fill()).await.transpose()?;
            silence = filled.map_or(silence + REPORT_EVERY, |()| Duration::ZERO);
        } else {
            permit.send(Ok(messages));
        }
    }
    Err(Error::silent())
}

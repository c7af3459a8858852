//! A second task for the service calls of a busy stream.
//!
//! One task uses one core. The calls of orders take so much processor time that a single client can keep that core busy,
//! while the others wait for its results. So a stream with many such calls hands half of them to its helper.

use std::task::{Context, Poll, ready};

use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio::sync::mpsc;
use trivet_base::runtime::spawn;

use super::work::{FinishedEntry, StartedEntry, serve_entry};

/// A stream runs this many calls itself before it uses a helper. With fewer, the hand-over would cost more than it saves.
pub const OWN_CALLS_MIN: usize = 8;
/// The helper hands over its answers when they reach this size. No budget counts them, so it then waits for the stream.
const BATCH_BYTES_MAX: usize = 64 << 10;

/// The stream's side of its helper. Dropping it ends the task, and drops its calls.
pub(super) struct StreamHelper {
    started: mpsc::Sender<StartedEntry>,
    finished: mpsc::Receiver<Vec<FinishedEntry>>,
    /// The rest of the last batch of answers.
    batch: std::vec::IntoIter<FinishedEntry>,
    /// The number of calls whose answers the stream has not taken yet.
    pub calls: usize,
}

impl StreamHelper {
    /// Starts the task for a stream with at most `calls_max` calls.
    pub fn start(calls_max: usize) -> StreamHelper {
        let (started, entries) = mpsc::channel(calls_max);
        let (batches, finished) = mpsc::channel(1);
        spawn(serve_entries(entries, batches));
        StreamHelper { started, finished, batch: Vec::new().into_iter(), calls: 0 }
    }

    /// Hands a call over. The queue has space for all calls of a stream, so this fails only if the task has ended.
    pub fn push(&mut self, entry: StartedEntry) {
        self.calls += 1;
        let _ = self.started.try_send(entry);
    }

    /// The next call that has ended. `None` if the task has ended.
    pub fn poll_finished(&mut self, context: &mut Context<'_>) -> Poll<Option<FinishedEntry>> {
        if self.batch.as_slice().is_empty() {
            self.batch = ready!(self.finished.poll_recv(context)).unwrap_or_default().into_iter();
        }
        Poll::Ready(self.batch.next().inspect(|_| self.calls -= 1))
    }

    /// Whether the task has ended by a panic, so that its calls get no answer.
    pub fn has_failed(&self) -> bool {
        self.finished.is_closed()
    }
}

async fn serve_entries(mut entries: mpsc::Receiver<StartedEntry>, batches: mpsc::Sender<Vec<FinishedEntry>>) {
    let mut running = FuturesUnordered::new();
    loop {
        let first = tokio::select! {
            biased;
            entry = entries.recv() => {
                let Some(entry) = entry else { return };
                running.push(serve_entry(entry));
                continue;
            }
            Some(finished) = running.next() => finished,
        };

        // Calls that were woken together are answered together.
        let mut bytes = first.answer_bytes();
        let mut batch = vec![first];
        while bytes < BATCH_BYTES_MAX
            && let Some(Some(finished)) = running.next().now_or_never()
        {
            bytes += finished.answer_bytes();
            batch.push(finished);
        }
        if batches.send(batch).await.is_err() {
            return;
        }
    }
}

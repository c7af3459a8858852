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
/// The size at which a batch of answers is full. The helper stops while two batches wait, so a client that does not read
/// cannot fill the node's memory.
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

    /// Hands a call over. The queue has space for all calls of a stream, and is closed only when the process ends.
    pub fn push(&mut self, entry: StartedEntry) {
        self.calls += 1;
        let _ = self.started.try_send(entry);
    }

    /// Polls for the next answer. Returns `None` only when the process ends.
    pub fn poll_finished(&mut self, context: &mut Context<'_>) -> Poll<Option<FinishedEntry>> {
        if self.batch.as_slice().is_empty() {
            self.batch = ready!(self.finished.poll_recv(context)).unwrap_or_default().into_iter();
        }
        Poll::Ready(self.batch.next().inspect(|_| self.calls -= 1))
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

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::time::Duration;

    use trivet_base::runtime::{Clock, sleep};
    use trivet_base::types::Limits;
    use trivet_wire::proto::v1::{Answer, Failure, answer};

    use super::super::work::EntryWork;
    use super::*;
    use crate::service::edge::Edge;
    use crate::service::testing;

    #[tokio::test(start_paused = true)]
    async fn the_helper_stops_while_the_stream_takes_no_answers() {
        const CALLS: usize = 32;
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let answered = Arc::new(AtomicUsize::new(0));

        let mut helper = StreamHelper::start(CALLS);
        for _ in 0..CALLS {
            let answered = answered.clone();
            let work = EntryWork::Service(Box::pin(async move {
                answered.fetch_add(1, Ordering::Relaxed);
                let failure = Failure { message: "x".repeat(BATCH_BYTES_MAX / 2), ..Failure::default() };
                Answer { id: 0, answer: Some(answer::Answer::Failure(failure)) }
            }));
            helper.push(StartedEntry { edge: edge.clone(), work, size: 0, at: edge.clock().now() });
        }
        sleep(Duration::from_secs(1)).await;
        assert_eq!(answered.load(Ordering::Relaxed), 4, "two batches of two answers");

        for _ in 0..CALLS {
            poll_fn(|context| helper.poll_finished(context)).await.expect("the helper continues");
        }
        assert_eq!(helper.calls, 0);
    }
}

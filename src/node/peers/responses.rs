//! The responses that one connection from a peer waits for. A lone response costs no extra turn of the scheduler.

use std::future::{Pending, pending, poll_fn};
use std::task::Poll;

use futures::StreamExt;
use futures::future::Either;
use futures::stream::FuturesUnordered;
use trivet_base::runtime::yield_now;
use trivet_wire::proto::internal::Frame;

/// Maximum number of responses in one flush.
const FLUSH_ANSWERS_MAX: usize = 1_024;

/// The futures of the frames that have no response yet.
pub(crate) struct PendingResponses<F> {
    /// Also has one future that never ends. The set wakes its own task whenever it has polled all its futures, which
    /// would otherwise happen for each lone frame, and wake another worker thread too.
    running: FuturesUnordered<Either<F, Pending<Frame>>>,
}

impl<F: Future<Output = Frame>> PendingResponses<F> {
    /// A connection without frames.
    pub fn new() -> PendingResponses<F> {
        let running = FuturesUnordered::new();
        running.push(Either::Right(pending()));
        PendingResponses { running }
    }

    /// Adds the future of a frame.
    pub fn push(&mut self, response: F) {
        self.running.push(Either::Left(response));
    }

    /// The number of frames without a response.
    pub fn count(&self) -> usize {
        self.running.len() - 1
    }

    /// Waits for a response. Dropping the future loses none.
    pub async fn next_ready(&mut self) -> Frame {
        self.running.next().await.expect("one future never ends")
    }

    /// A flush with `first` and the responses that are ready, or become ready in one turn of the scheduler.
    pub async fn flush_with(&mut self, first: Frame) -> Vec<Frame> {
        let mut frames = vec![first];
        self.add_ready(&mut frames).await;
        if self.count() > 0 {
            yield_now().await;
            self.add_ready(&mut frames).await;
        }
        frames
    }

    async fn add_ready(&mut self, frames: &mut Vec<Frame>) {
        poll_fn(|context| {
            while frames.len() < FLUSH_ANSWERS_MAX
                && let Poll::Ready(Some(frame)) = self.running.poll_next_unpin(context)
            {
                frames.push(frame);
            }
            Poll::Ready(())
        })
        .await;
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};
    use std::task::{Context, Wake, Waker};

    use futures::FutureExt;
    use tokio::sync::oneshot;

    use super::*;

    struct WakeCount(AtomicUsize);

    impl Wake for WakeCount {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    async fn response(answered: oneshot::Receiver<Frame>) -> Frame {
        answered.await.expect("the test answers")
    }

    #[test]
    fn a_lone_response_wakes_its_connection_once() {
        let mut responses = PendingResponses::new();
        let (answer, answered) = oneshot::channel();
        let lone = response(answered);
        assert!(responses.next_ready().now_or_never().is_none());
        responses.push(lone);

        let wakes = Arc::new(WakeCount(AtomicUsize::new(0)));
        let waker = Waker::from(wakes.clone());
        assert!(pin!(responses.next_ready()).poll(&mut Context::from_waker(&waker)).is_pending());
        answer.send(Frame::default()).expect("the connection waits");
        assert_eq!(wakes.0.load(Ordering::Relaxed), 1);

        let first = responses.next_ready().now_or_never().expect("it is ready");
        assert_eq!(responses.flush_with(first).now_or_never().map(|frames| frames.len()), Some(1));
    }

    #[test]
    fn a_flush_waits_one_turn_for_other_responses() {
        let mut responses = PendingResponses::new();
        let (soon, answered_soon) = oneshot::channel();
        let (_late, answered_late) = oneshot::channel();
        responses.push(response(answered_soon));
        responses.push(response(answered_late));

        let mut flush = pin!(responses.flush_with(Frame::default()));
        assert!(flush.as_mut().now_or_never().is_none());
        soon.send(Frame::default()).expect("the connection waits");
        assert_eq!(flush.now_or_never().map(|frames| frames.len()), Some(2));
    }
}

//! Limits the unary calls that a client has in progress, so that a burst waits in the client.
//!
//! Without a limit, all calls of a burst share the node and miss their deadlines together, with unknown outcomes.
//! Pipelined calls have their own window (`channel/queue`).

use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Error, Reason, Result};

/// Maximum number of unary calls that one client has in progress.
pub(crate) const UNARY_CALLS_MAX: usize = 256;
/// A waiting call gives up when this fraction of its time is left, or [`RESERVE_MAX`] if that is less. A later attempt
/// would probably get no response in time.
const RESERVE_DIVISOR: u32 = 4;
const RESERVE_MAX: Duration = Duration::from_secs(1);

/// The places for unary calls. Callers get them in the order of their arrival.
pub(crate) struct UnaryWindow(Semaphore);

impl UnaryWindow {
    pub(crate) fn new() -> UnaryWindow {
        UnaryWindow(Semaphore::new(UNARY_CALLS_MAX))
    }

    /// Waits for a place, which is free again when the result is dropped.
    pub(crate) async fn enter(&self, now: Instant, deadline: Instant) -> Result<SemaphorePermit<'_>> {
        let reserve = (deadline.saturating_duration_since(now) / RESERVE_DIVISOR).min(RESERVE_MAX);
        let place = timeout_at(deadline - reserve, self.0.acquire()).await;
        place.and_then(Result::ok).ok_or_else(|| {
            let text = "the call waited too long behind other calls: make fewer at a time, or raise the timeout";
            Error::new(Reason::DeadlineExceeded, text)
        })
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;
    use crate::fake::{Act, FakeNode, header, plain_answer};
    use crate::tests::one_shard;
    use crate::{Client, Options};

    #[tokio::test(start_paused = true)]
    async fn a_burst_waits_in_order_and_unsent_calls_fail_definitely() {
        let answer_time = Duration::from_millis(800);
        let node = FakeNode::start(move |seen| Act::Later(answer_time, Ok(plain_answer(header(1, 1), &seen.request))));
        node.set_topology(one_shard(&[&node]));
        let options = Options { pipelined: false, deadline: Duration::from_secs(2), ..Options::default() };
        let table = Client::connect(std::slice::from_ref(&node.address), options).await.expect("connected").table("t");

        let puts = join_all((0..3 * UNARY_CALLS_MAX).map(|key| table.put(key.to_string(), "v"))).await;
        let (sent, unsent) = puts.split_at(2 * UNARY_CALLS_MAX);
        assert!(sent.iter().all(Result::is_ok));
        assert!(unsent.iter().all(|put| put.as_ref().is_err_and(|error| error.reason == Reason::DeadlineExceeded)));
        assert_eq!(node.seen().len(), sent.len());
    }
}

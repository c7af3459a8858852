//! The number of bytes that the current read may hold, without a parameter in every function on its way.
//!
//! The service of a node polls a read [`within`] an allowance. Code below it calls [`hold`] before it keeps more data.
//! If the allowance is too small, the read stops there, and the service learns how much it needs. The service then
//! raises the allowance and polls again, or drops the read and repeats it later. So no error passes the retries and
//! metrics in between.
//!
//! Work on another thread or node gets the [`current`] allowance as its limit, and discards a larger result. Nothing
//! would count that result while it waits for the next poll.
//!
//! Outside of [`within`], there is no limit.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

/// A read needs a larger allowance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shortage {
    /// The allowance with which the read can continue. It may need more later.
    pub bytes: usize,
}

#[derive(Clone, Copy)]
struct Allowance {
    allowed: usize,
    /// The most that a part of the read has asked for in this poll.
    needed: usize,
}

thread_local! {
    static CURRENT: Cell<Option<Allowance>> = const { Cell::new(None) };
}

/// Restores the allowance of the enclosing read, also after a panic.
struct Enclosing(Option<Allowance>);

impl Drop for Enclosing {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

/// Polls a read until it ends or needs more than `allowed` bytes. With `None`, the enclosing allowance applies.
pub fn within<F: Future>(
    allowed: Option<usize>,
    mut read: Pin<&mut F>,
) -> impl Future<Output = Result<F::Output, Shortage>> {
    poll_fn(move |context| {
        let Some(allowed) = allowed else { return read.as_mut().poll(context).map(Ok) };

        let _enclosing = Enclosing(CURRENT.replace(Some(Allowance { allowed, needed: 0 })));
        let polled = read.as_mut().poll(context);
        match CURRENT.get() {
            Some(Allowance { needed, .. }) if polled.is_pending() && needed > allowed => {
                Poll::Ready(Err(Shortage { bytes: needed }))
            }
            _ => polled.map(Ok),
        }
    })
}

/// The allowance of the current read, in bytes.
pub fn current() -> Option<usize> {
    CURRENT.get().map(|allowance| allowance.allowed)
}

/// Returns once the current read may hold this many bytes in all. One part that exceeds the allowance stops the
/// concurrent parts too, so that they read nothing in vain.
pub fn hold(bytes: usize) -> impl Future<Output = ()> {
    poll_fn(move |context| {
        let Some(Allowance { allowed, needed }) = CURRENT.get() else { return Poll::Ready(()) };
        let needed = needed.max(bytes);
        if needed <= allowed {
            return Poll::Ready(());
        }

        CURRENT.set(Some(Allowance { allowed, needed }));
        // A set of futures polls only those that were woken.
        context.waker().wake_by_ref();
        Poll::Pending
    })
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::StreamExt;
    use futures::stream::FuturesUnordered;

    use super::*;

    #[tokio::test]
    async fn all_parts_of_a_read_stop_at_a_shortage_and_continue_with_a_larger_allowance() {
        let finished = Cell::new(0);
        let part = async |bytes| {
            hold(bytes).await;
            finished.set(finished.get() + 1);
        };
        let mut read = pin!(FuturesUnordered::from_iter([10, 30, 5].map(&part)).count());

        assert_eq!(within(Some(10), read.as_mut()).await, Err(Shortage { bytes: 30 }));
        assert_eq!((finished.get(), current()), (1, None));
        assert_eq!(within(Some(30), read).await, Ok(3));
    }

    #[tokio::test]
    async fn an_inner_allowance_replaces_the_enclosing_one_only_while_it_polls() {
        let outer = pin!(async {
            assert_eq!(within(Some(100), pin!(hold(50))).await, Ok(()));
            within(None, pin!(hold(50))).await
        });
        assert_eq!(within(Some(10), outer).await, Err(Shortage { bytes: 50 }));
        hold(usize::MAX).await;
    }
}

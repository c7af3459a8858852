//! The memory that all requests in flight share.
//!
//! A request that does not fit is refused at once, so none waits for memory while it holds some. Large requests cannot take
//! the whole budget, so slow uploads leave space for small calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use trivet_base::types::{Error, Limits, Reason, Result};
use trivet_storage::budget::calls_percent;

use super::lists::list_bytes_max;

/// Upper limit of the bytes that an operation needs in a message besides its key and value.
const OPERATION_OVERHEAD_BYTES: usize = 64;
/// Bytes reserved for everything in a message except its operations.
const MESSAGE_OVERHEAD_BYTES: usize = 1 << 20;
/// The budget holds this many of the largest messages: 128 MiB with the default limits.
const LARGEST_MESSAGES: usize = 8;
/// Further bytes that only small requests may use.
const RESERVE_BYTES: usize = 64 << 20;
/// The size up to which a request is small.
const SMALL_BYTES_MAX: usize = 64 << 10;
/// A request up to this size is never refused. It needs less memory than the state of its call, and the number of calls
/// has a limit.
const TINY_BYTES_MAX: usize = 4 << 10;
/// Pause before a client repeats a request for which the node had no memory.
const RETRY_AFTER: Duration = Duration::from_millis(100);

/// The largest message that is accepted: large enough for the largest batch that the limits allow, and for the calls
/// that a client combines in one message.
pub fn request_bytes_max(limits: &Limits) -> usize {
    let batch = limits.batch_bytes_max + limits.batch_operations_max * OPERATION_OVERHEAD_BYTES;
    trivet_wire::REQUEST_BYTES_MAX.max(batch + MESSAGE_OVERHEAD_BYTES)
}

/// The budget of a node.
pub struct RequestBudget {
    held: AtomicUsize,
    /// The limit for large requests.
    bytes_max: usize,
    /// How much of a limit the other requests may hold when one is admitted. Any single request fits at any percentage.
    percent: usize,
}

/// Bytes of the budget. They return to it when this is dropped.
pub struct Reservation {
    budget: Arc<RequestBudget>,
    bytes: usize,
}

impl RequestBudget {
    /// Creates the budget of a node, whose size follows from its limits on requests.
    pub fn new(limits: &Limits) -> Arc<RequestBudget> {
        // Every valid request must fit, also with raised limits.
        let bytes_max = (LARGEST_MESSAGES * request_bytes_max(limits)).max(2 * list_bytes_max(limits));
        Arc::new(RequestBudget { held: AtomicUsize::new(0), bytes_max, percent: calls_percent() })
    }

    /// A reservation without bytes.
    pub fn reservation(self: &Arc<Self>) -> Reservation {
        Reservation { budget: self.clone(), bytes: 0 }
    }
}

impl Reservation {
    /// The bytes that this reservation holds now.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Reserves more bytes for the one request that this reservation holds.
    ///
    /// Errors: `OVERLOADED`. The reservation then stays as it is.
    pub fn grow(&mut self, more: usize) -> Result<()> {
        let held_max = match self.bytes + more {
            _ if more == 0 => return Ok(()),
            size if size <= TINY_BYTES_MAX => usize::MAX,
            size if size <= SMALL_BYTES_MAX => self.budget.bytes_max + RESERVE_BYTES,
            _ => self.budget.bytes_max,
        };

        let held = self.budget.held.fetch_add(more, Ordering::Relaxed);
        let others_max = held_max.saturating_mul(self.budget.percent) / 100;
        if held + more > held_max || held - self.bytes > others_max {
            self.budget.held.fetch_sub(more, Ordering::Relaxed);
            let text = "this node is receiving too many large requests at once: retry, or send less at once";
            return Err(Error::new(Reason::Overloaded, text).with_retry_after(RETRY_AFTER));
        }
        self.bytes += more;
        Ok(())
    }

    /// Takes over the bytes of another reservation of the same budget.
    pub fn absorb(&mut self, other: &mut Reservation) {
        self.bytes += std::mem::take(&mut other.bytes);
    }

    /// Returns the bytes beyond this number to the budget.
    pub fn shrink_to(&mut self, bytes: usize) {
        let freed = self.bytes.saturating_sub(bytes);
        if freed > 0 {
            let held = self.budget.held.fetch_sub(freed, Ordering::Relaxed);
            assert!(held >= freed, "{freed} bytes return to a budget of which {held} are in use");
            self.bytes = bytes;
        }
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_requests_leave_a_reserve_for_small_ones_and_all_bytes_return() {
        let budget = RequestBudget::new(&Limits::default());
        let mut all = budget.reservation();
        let mut admitted = |size| {
            let fits = |_: &usize| {
                let mut one = budget.reservation();
                one.grow(size).map(|()| all.absorb(&mut one)).is_ok()
            };
            (0..2_000).filter(fits).count()
        };
        assert_eq!([admitted(1 << 20), admitted(SMALL_BYTES_MAX), admitted(TINY_BYTES_MAX)], [128, 1_024, 2_000]);

        drop(all);
        assert_eq!(budget.held.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn a_small_memory_budget_admits_fewer_requests_but_equally_large_ones() {
        let budget = Arc::new(RequestBudget { held: AtomicUsize::new(0), bytes_max: 128 << 20, percent: 50 });
        let mut large = budget.reservation();
        assert!(large.grow(70 << 20).is_ok() && large.grow(10 << 20).is_ok());
        assert_eq!([1 << 20, SMALL_BYTES_MAX].map(|size| budget.reservation().grow(size).is_ok()), [false, true]);
    }
}

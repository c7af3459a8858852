//! Limits the memory of reads of many keys. A short request can name a thousand large values, so the node counts the
//! bytes while it reads, and stops as soon as no caller could accept the response.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use trivet_base::types::{Error, Reason, Result};
use trivet_storage::budget::calls_percent;

/// A response larger than this is replaced by an error. The limit is below that of a message, because a message can
/// contain several responses.
pub const ANSWER_BYTES_MAX: usize = trivet_wire::RESPONSE_BYTES_MAX - (2 << 20);
/// Maximum size of the values that all reads of many keys hold on a node while they run.
const NODE_BYTES_MAX: usize = 4 * ANSWER_BYTES_MAX;
/// Pause before a client repeats a read for which the node had no memory.
const RETRY_AFTER: Duration = Duration::from_millis(50);

/// [`NODE_BYTES_MAX`], or less with a small memory budget.
fn node_bytes_max() -> usize {
    NODE_BYTES_MAX * calls_percent() / 100
}

/// The bytes that one read holds. They count for the node until this is dropped.
pub(super) struct ReadBudget<'a> {
    node: &'a AtomicUsize,
    own: AtomicUsize,
}

/// The part of a read that goes to one shard.
pub(super) struct ShardBudget<'a> {
    budget: &'a ReadBudget<'a>,
    own: AtomicUsize,
}

impl<'a> ReadBudget<'a> {
    /// Begins a read. `node` counts the bytes of all reads.
    pub fn new(node: &'a AtomicUsize) -> ReadBudget<'a> {
        ReadBudget { node, own: AtomicUsize::new(0) }
    }

    /// Begins the read of one shard.
    pub fn share(&'a self) -> ShardBudget<'a> {
        ShardBudget { budget: self, own: AtomicUsize::new(0) }
    }
}

impl Drop for ReadBudget<'_> {
    fn drop(&mut self) {
        self.node.fetch_sub(*self.own.get_mut(), Ordering::Relaxed);
    }
}

impl ShardBudget<'_> {
    /// Records how many bytes the read of the shard holds now. The number falls when that read starts again.
    ///
    /// Errors: `INVALID_REQUEST` if the response is too long, `OVERLOADED` if all reads together hold too much.
    pub fn hold(&self, bytes: usize) -> Result<()> {
        // With wrapping arithmetic, the same addition also subtracts.
        let more = bytes.wrapping_sub(self.own.swap(bytes, Ordering::Relaxed));
        let add = |sum: &AtomicUsize| sum.fetch_add(more, Ordering::Relaxed).wrapping_add(more);
        let of_read = add(&self.budget.own);
        let of_node = add(self.budget.node);

        if of_read > ANSWER_BYTES_MAX {
            return Err(Error::invalid(format!(
                "the response would have more than {ANSWER_BYTES_MAX} bytes: request fewer keys at once, or set \
                 `partial` and request the missing ones in further calls"
            )));
        }
        if of_node > node_bytes_max() {
            let text = "this node is reading too many large values at once: retry, or request fewer keys at once";
            return Err(Error::new(Reason::Overloaded, text).with_retry_after(RETRY_AFTER));
        }
        Ok(())
    }
}

/// How many of the first groups of keys may be read at once, given the number of keys in each. Another node sends the
/// values of a group in one message, so they can be counted only when they are in memory.
pub(super) fn groups_at_once(mut keys: impl ExactSizeIterator<Item = usize>, value_bytes_max: usize) -> usize {
    let groups = keys.len();
    let mut bytes = 0;
    let too_many = keys.position(|keys| {
        bytes += keys.saturating_mul(value_bytes_max).min(ANSWER_BYTES_MAX);
        bytes > node_bytes_max()
    });
    too_many.unwrap_or(groups)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shards_of_a_read_share_its_limit_and_all_reads_share_that_of_the_node() {
        let node = AtomicUsize::new(0);
        let reason = |held: Result<()>| held.err().map(|error| error.reason);
        let reads: Vec<ReadBudget<'_>> = (0..5).map(|_| ReadBudget::new(&node)).collect();
        let one = reads[0].share();
        let other = reads[0].share();
        assert_eq!(reason(one.hold(ANSWER_BYTES_MAX - 1).and(other.hold(1))), None);
        assert_eq!(reason(other.hold(2)), Some(Reason::InvalidRequest));
        assert_eq!(reason(other.hold(0)), None, "a read that starts again does not count twice");
        let others: Vec<_> = reads[1..].iter().map(|read| reason(read.share().hold(ANSWER_BYTES_MAX))).collect();
        assert_eq!(others, [None, None, None, Some(Reason::Overloaded)]);
        drop(reads);
        assert_eq!(node.into_inner(), 0);
    }

    #[test]
    fn groups_are_read_at_once_as_far_as_their_largest_possible_responses_fit() {
        let at_once = |groups, keys| groups_at_once(vec![keys; groups].into_iter(), 1 << 20);
        assert_eq!([at_once(100, 2), at_once(4, 256), at_once(8, 128), at_once(512, 2)], [100, 4, 4, 124]);
    }
}

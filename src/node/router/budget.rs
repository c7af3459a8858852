//! Limits the size of a read of many keys. A short request can name a thousand large values, so the node counts the
//! bytes while it reads, and stops as soon as no caller could accept the response. The service limits the memory of all
//! reads together.

use std::sync::atomic::{AtomicUsize, Ordering};

use trivet_base::types::{Error, Result};
use trivet_storage::budget::calls_percent;

/// A response larger than this is replaced by an error. The limit is below that of a message, because a message can
/// contain several responses.
pub const ANSWER_BYTES_MAX: usize = trivet_wire::RESPONSE_BYTES_MAX - (2 << 20);
/// Maximum size of the values that other nodes could send at once for one read.
const AT_ONCE_BYTES_MAX: usize = 4 * ANSWER_BYTES_MAX;

/// The bytes that one read holds.
#[derive(Default)]
pub(super) struct ReadBudget(AtomicUsize);

/// The part of a read that goes to one shard.
pub(super) struct ShardBudget<'a> {
    budget: &'a ReadBudget,
    own: AtomicUsize,
}

impl ReadBudget {
    /// Begins the read of one shard.
    pub fn share(&self) -> ShardBudget<'_> {
        ShardBudget { budget: self, own: AtomicUsize::new(0) }
    }

    /// The bytes of all shards together.
    pub fn bytes(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }
}

impl ShardBudget<'_> {
    /// Records how many bytes the read of the shard holds now. The number falls when that read starts again.
    ///
    /// Errors: `INVALID_REQUEST` if the response is too long.
    pub fn hold(&self, bytes: usize) -> Result<()> {
        // With wrapping arithmetic, the same addition also subtracts.
        let more = bytes.wrapping_sub(self.own.swap(bytes, Ordering::Relaxed));
        let of_read = self.budget.0.fetch_add(more, Ordering::Relaxed).wrapping_add(more);

        if of_read > ANSWER_BYTES_MAX {
            return Err(Error::invalid(format!(
                "the response would have more than {ANSWER_BYTES_MAX} bytes: request fewer keys at once, or set \
                 `partial` and request the missing ones in further calls"
            )));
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
        bytes > AT_ONCE_BYTES_MAX * calls_percent() / 100
    });
    too_many.unwrap_or(groups)
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Reason;

    use super::*;

    #[test]
    fn the_shards_of_a_read_share_its_limit() {
        let reason = |held: Result<()>| held.err().map(|error| error.reason);
        let read = ReadBudget::default();
        let one = read.share();
        let other = read.share();
        assert_eq!(reason(one.hold(ANSWER_BYTES_MAX - 1).and(other.hold(1))), None);
        assert_eq!(reason(other.hold(2)), Some(Reason::InvalidRequest));
        assert_eq!(reason(other.hold(0)), None, "a read that starts again does not count twice");
        assert_eq!(read.bytes(), ANSWER_BYTES_MAX - 1);
    }

    #[test]
    fn groups_are_read_at_once_as_far_as_their_largest_possible_responses_fit() {
        let at_once = |groups, keys| groups_at_once(vec![keys; groups].into_iter(), 1 << 20);
        assert_eq!([at_once(100, 2), at_once(4, 256), at_once(8, 128), at_once(512, 2)], [100, 4, 4, 124]);
    }
}

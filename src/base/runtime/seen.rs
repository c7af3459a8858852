//! The newest version that a node or a client has seen, which orders writes across shards.
//!
//! Each shard stamps its versions with the time of its leader, and the times of two nodes can differ. A write could so
//! get an earlier version than a write that it depends on, and a snapshot between the two versions would contain the
//! effect without its cause. So nodes and clients send the newest version that they have seen along with their messages,
//! and a node stamps later versions than all that it has seen. This is a hybrid logical clock (Kulkarni et al. 2014).
//!
//! A node ignores a version that is more than [`SEEN_AHEAD_MAX_MS`] ahead of its time. So a shard whose time is far
//! ahead, or a caller that invents a version, cannot take other shards into the future.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::types::Timestamp;

/// How far the versions of a node may be ahead of its time. The time of each node is within half a second of the
/// majority's, so two nodes differ by at most this much.
pub const SEEN_AHEAD_MAX_MS: u64 = 1_000;

/// The newest version seen.
#[derive(Debug, Default)]
pub(super) struct SeenVersion(AtomicU64);

impl SeenVersion {
    /// The greatest version that was noted.
    pub fn newest(&self) -> Timestamp {
        Timestamp(self.0.load(Ordering::Relaxed))
    }

    /// Remembers a version, unless a newer one is known.
    pub fn note(&self, version: Timestamp) {
        self.0.fetch_max(version.0, Ordering::Relaxed);
    }

    /// Returns and notes a version that is later than all seen, and not before `wall_ms`. If the node's time was set
    /// back, the versions seen before that do not count.
    pub fn next(&self, wall_ms: u64) -> Timestamp {
        let wall = Timestamp::from_millis(wall_ms);
        let after = |seen: Timestamp| if is_near(seen, wall_ms) { seen.next().max(wall) } else { wall };
        let (Ok(seen) | Err(seen)) =
            self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, |seen| Some(after(Timestamp(seen)).0));
        after(Timestamp(seen))
    }
}

/// Whether a node whose time is `wall_ms` follows this version.
pub(super) fn is_near(version: Timestamp, wall_ms: u64) -> bool {
    version.millis() <= wall_ms.saturating_add(SEEN_AHEAD_MAX_MS)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::Clock;

    #[test]
    fn a_node_stamps_later_versions_than_it_has_seen_unless_they_are_far_ahead() {
        let seen = SeenVersion::default();
        let at = Timestamp::from_millis;
        assert_eq!((seen.next(5_000), seen.next(5_000)), (at(5_000), at(5_000).next()));
        seen.note(at(5_300));
        assert_eq!(seen.next(5_001), at(5_300).next());
        assert_eq!(seen.next(6_000), at(6_000));
        assert_eq!((seen.next(1_000), seen.newest()), (at(1_000), at(1_000)), "the time was set back");
    }

    #[test]
    fn only_a_client_keeps_versions_from_the_far_future() {
        let node = Clock::steady();
        let client = Clock::system().with_seen_versions();
        for clock in [&node, &client, &node.clone().with_seen_versions()] {
            clock.observe(Timestamp(7));
            clock.observe(Timestamp::MAX);
        }
        assert_eq!((node.newest_seen(), client.newest_seen()), (Timestamp(7), Timestamp::MAX));
    }
}

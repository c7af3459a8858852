//! A page of changes, and the request for it.

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::types::{Position, Step, Timestamp};
use trivet_storage::changes::{ChangedVersion, PageLimits};

/// [`Position::after`] of a consumer that has asked for the changes after version 0. It gets all versions that the shard
/// still stores, and so every row, also if history has been trimmed.
///
/// Position 0 cannot mean this: a consumer that began at an empty shard has it too, and must not miss a version. This
/// value is also before every version, so released clients and nodes pass it on in their cursors.
pub const ALL_STORED_VERSIONS: Timestamp = Timestamp(0xFFFF);

/// A request for one page of changes.
#[derive(Clone, Debug)]
pub struct FollowRequest {
    /// Start of the range of encoded keys, which is within the shard.
    pub start: Bytes,
    /// Exclusive end of the range.
    pub end: Bytes,
    /// The consumer has received all changes up to this position.
    pub position: Position,
    /// Whether each change includes the version that it replaced.
    pub with_replaced: bool,
    /// Size limits of the page.
    pub limits: PageLimits,
    /// Return no changes after this version.
    pub until: Option<Timestamp>,
    /// Whether to answer as soon as the position advances, even if no key has changed. View maintenance needs this,
    /// because reads of a view wait until the view has reached the newest timestamp of its sources. Some writes advance
    /// this timestamp without a change, such as the deletion of a missing key.
    pub with_progress: bool,
}

/// The answer to a [`FollowRequest`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardChanges {
    /// The changes. Empty if only the position has advanced, or if the deadline has passed.
    pub changes: Vec<ChangedVersion>,
    /// The consumer's next position.
    pub position: Position,
}

impl ShardChanges {
    /// Shortens a page that was made from the tail: removes the change at index `at` and all later ones. `at` must not
    /// be 0. If this separates the changes of one command, a search of the versions returns the rest of them.
    pub(crate) fn truncate(&mut self, at: usize) {
        let last = &self.changes[at - 1];
        let first_left = &self.changes[at];
        let upto = first_left.version.timestamp;
        let within = last.version.timestamp == upto;
        let step = within.then(|| Step { upto, before: version::key(&last.key, upto), whole: false });
        self.position = Position { after: upto.previous(), step };
        self.changes.truncate(at);
    }
}

//! Requests to shards and their responses as plain values.
//!
//! Put, Delete, Increment, CompareAndSwap and Batch all have one form, [`Write`]: an atomic list of operations on one
//! shard that takes effect if every condition holds. A condition that does not hold gives an ordinary response
//! (`applied = false`), not an error.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::{
    Claim, ClaimedShard, ClusterId, Epoch, Fed, Feed, FieldChange, FieldTest, FilteredBounds, Lookup, NodeId, ShardId,
    Timestamp, Transaction, ViewKey,
};

/// Identifies one logical write, so that a retry has no second effect (after RIFL, Lee et al. 2015).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct RequestId {
    /// A random number that identifies the client. The client draws it when it starts.
    pub client: u64,
    /// The client's sequence number of the write.
    pub sequence: u64,
    /// When the client first sent the write, in milliseconds since 1970. A shard keeps the outcome of the write for a
    /// limited time after this. Later, it refuses retries with `REQUEST_EXPIRED` instead of executing them again.
    pub issued_ms: u64,
}

/// An atomic batch on one shard.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Write {
    /// Without an id, a retry could take effect a second time, so the sender must not retry.
    pub request: Option<RequestId>,
    /// The batch takes effect only if all these conditions hold.
    pub conditions: Vec<Condition>,
    /// The changes, in order. Each operation sees the effects of those before it.
    pub operations: Vec<Operation>,
}

impl Write {
    /// The keys of the operations, and then those of the conditions.
    pub fn keys(&self) -> impl Iterator<Item = &Bytes> {
        let written = self.operations.iter().map(|operation| &operation.key);
        written.chain(self.conditions.iter().map(|condition| &condition.key))
    }
}

/// One change of one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The user's key (in a command inside a shard: the encoded key).
    pub key: Bytes,
    /// What happens to the key if all conditions of the batch hold.
    pub action: Action,
}

/// The change that an operation makes to its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Set the value. With `ttl_ms`, it expires that many milliseconds after the version's timestamp.
    Put {
        /// The new value.
        value: Bytes,
        /// Time to live in milliseconds.
        ttl_ms: Option<u64>,
    },
    /// Remove the key. Deleting an absent key succeeds and makes no version.
    Delete,
    /// Add to a decimal integer. An absent key counts as 0. The batch fails if the value is not an integer or the sum
    /// overflows.
    Increment {
        /// The number to add.
        delta: i64,
    },
    /// Restore the key's state at `to`, as a new version.
    Rollback {
        /// The version to return to. It must lie within the history window.
        to: Timestamp,
    },
    /// Like `Increment`, with bounds and a time to live. If the sum lies outside the bounds, the batch is not applied,
    /// as if a condition had failed.
    Add {
        /// The number to add.
        delta: i64,
        /// Smallest sum allowed.
        min: Option<i64>,
        /// Greatest sum allowed.
        max: Option<i64>,
        /// Time to live in milliseconds, if this operation creates the key. An existing key keeps its expiry.
        ttl_ms: Option<u64>,
    },
    /// Change fields of a JSON object. The key keeps its expiry. The batch fails with `NOT_A_DOCUMENT` if the key is
    /// absent or holds something else.
    Patch {
        /// The changes, in order.
        changes: Vec<FieldChange>,
    },
    /// Keep the value and give it another time to live, as a new version. If the key is absent, the batch is not
    /// applied, as if a condition had failed.
    Expire {
        /// Time to live in milliseconds. `None`: the value no longer expires.
        ttl_ms: Option<u64>,
    },
    /// Set the value and keep the expiry. If the key is absent, the batch is not applied, as if a condition had failed.
    Replace {
        /// The new value.
        value: Bytes,
    },
}

impl Action {
    /// The number of bytes of values that the action contains.
    pub fn bytes(&self) -> usize {
        match self {
            Action::Put { value, .. } | Action::Replace { value } => value.len(),
            Action::Patch { changes } => changes.iter().map(FieldChange::bytes).sum(),
            _ => 0,
        }
    }
}

/// A test of one key that must hold for a batch to take effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The user's key (in a command inside a shard: the encoded key).
    pub key: Bytes,
    /// What the key's state must be before the batch.
    pub test: Test,
}

/// The test of a condition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Test {
    /// The key's current version is this one.
    Version(Timestamp),
    /// The key has no value.
    Absent,
    /// The key has some value.
    Present,
    /// The key's current value is this one.
    Value(Bytes),
    /// The key's current value is a JSON object that passes this test.
    Field(Box<FieldTest>),
}

impl Test {
    /// The number of bytes of values that the test contains.
    pub fn bytes(&self) -> usize {
        match self {
            Test::Value(value) => value.len(),
            Test::Field(test) => test.bytes(),
            Test::Version(_) | Test::Absent | Test::Present => 0,
        }
    }
}

/// The outcome of a write.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Outcome {
    /// Whether the conditions held and the operations took effect.
    pub applied: bool,
    /// Timestamp of the versions that the batch made. If the batch was not applied: the time at which its conditions
    /// were tested.
    pub timestamp: Timestamp,
    /// If the batch contains an increment: one element per operation, which is the sum for an increment and `None` for
    /// any other operation. Empty for all other batches.
    pub integers: Vec<Option<i64>>,
    /// If the batch was not applied: the first condition that did not hold, and the state of its key.
    pub observed: Option<Observed>,
}

/// The state of the key that made a condition fail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observed {
    /// Index of the condition. If an operation was not possible: the number of conditions plus the operation's index.
    pub condition: u32,
    /// The key's current version and value, or `None` if it is absent.
    pub current: Option<Versioned>,
}

/// The outcomes of one log entry, one per command. An error means that this command alone was refused. All replicas
/// refuse the same commands.
pub type Outcomes = Vec<Result<Outcome, super::Error>>;

/// A value with its version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Versioned {
    /// The version, which [`Test::Version`] compares.
    pub timestamp: Timestamp,
    /// The bytes that this version stores.
    pub value: Bytes,
    /// When the value expires, in milliseconds since 1970.
    pub expires_ms: Option<u64>,
}

/// A key with one of its versions. A missing value is a deletion, which only histories contain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The user's key.
    pub key: Bytes,
    /// The version that set this value or deleted the key.
    pub timestamp: Timestamp,
    /// The value, or `None` for a deletion.
    pub value: Option<Bytes>,
    /// When the value expires, in milliseconds since 1970.
    pub expires_ms: Option<u64>,
}

/// The newest version that a session has seen of a shard. An `at_least` read with this token sees that version and all
/// earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token {
    /// The newest version the session knows of.
    pub timestamp: Timestamp,
}

/// How fresh a response must be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum ReadLevel {
    /// Sees every write acknowledged before the read began.
    #[default]
    Linearizable,
    /// Sees all versions up to that of the token, and possibly later ones.
    AtLeast(Token),
    /// Sees every write that was acknowledged at least this long before the read reached the replica.
    MaxAge(Duration),
    /// Sees the current state of the replica, however old it is.
    Any,
    /// Sees the state at a timestamp within the history window.
    AsOf(Timestamp),
}

/// A read of some keys of one table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Read {
    /// The keys, in the order of the response.
    pub keys: Vec<Bytes>,
    /// How fresh the values must be.
    pub level: ReadLevel,
    /// Allows the replica on the contacted node to answer a `Linearizable` read instead of the leader. The replica
    /// first asks the leader which log entry it must have applied.
    pub any_replica: bool,
}

/// The keys that a scan visits, as the user names them.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum ScanBounds {
    /// The whole table.
    #[default]
    All,
    /// The keys of one tag of a hash table (or one group of a range table).
    Tag(Bytes),
    /// Keys that begin with this.
    Prefix(Bytes),
    /// Keys from the first bound (inclusive) to the second (exclusive).
    Range(Option<Bytes>, Option<Bytes>),
    /// The rows of a view that have these values. Only for scans.
    Lookup(Arc<Lookup>),
    /// The whole table as its views see it: with the expired values that are not deleted yet. Only for scans.
    Stored,
    /// The rows within other bounds that pass a [filter](ScanBounds::filter). Only for scans.
    Filtered(Arc<FilteredBounds>),
}

/// A request for one page of a scan.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ScanRequest {
    /// The keys to visit.
    pub bounds: ScanBounds,
    /// Return the rows in descending order.
    pub reverse: bool,
    /// Maximum number of rows in this page; also limited by `Limits::page_rows_max`.
    pub rows_max: usize,
    /// Continue after this cursor of the previous page (opaque).
    pub cursor: Option<Bytes>,
    /// Only count the rows; do not return them.
    pub count_only: bool,
    /// How fresh the rows must be.
    pub level: ReadLevel,
    /// As in [`Read::any_replica`].
    pub any_replica: bool,
}

/// One page of a scan or of a history.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Page {
    /// The rows. Empty if the scan only counts.
    pub rows: Vec<Row>,
    /// Number of rows in this page, also if the scan only counts.
    pub count: u64,
    /// Cursor of the next page; `None` at the end.
    pub cursor: Option<Bytes>,
    /// In a page of a lookup: the decoded key of each row.
    pub view_keys: Option<Vec<ViewKey>>,
    /// Why the filter may not mean what was intended, such as a field that no row has.
    pub warnings: Vec<String>,
    /// Warnings that hold for all rows which the scan has examined so far. A later page can disprove them, so report them
    /// only if the scan stops here. The last page has none, because they have become `warnings`.
    pub provisional_warnings: Vec<String>,
}

/// A request for one page of changes.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ChangesRequest {
    /// The keys to follow.
    pub bounds: ScanBounds,
    /// Cursor of the previous page (opaque), also if that page was empty.
    pub cursor: Option<Bytes>,
    /// If there is no cursor: start after this version. None: return only changes made from now on.
    pub after: Option<Timestamp>,
    /// Also return the version that each change replaced.
    pub with_previous: bool,
    /// Return changes of this kind only.
    pub only: Option<ChangeKind>,
    /// Maximum number of changes in this page; also limited by `Limits::page_rows_max`.
    pub changes_max: usize,
    /// How long to wait for a change if there is none yet.
    pub wait: Duration,
    /// Return no change after this version. A page then waits for all shards, but not beyond `wait`.
    pub until: Option<Timestamp>,
}

/// The effect of a change on its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    /// The key got a value.
    Put,
    /// The key lost its value.
    Delete,
}

/// A change of a key: a new version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The user's key.
    pub key: Bytes,
    /// The version that the change created.
    pub timestamp: Timestamp,
    /// The value, or `None` for a deletion.
    pub value: Option<Bytes>,
    /// When the value expires, in milliseconds since 1970. Expiry itself is not a change.
    pub expires_ms: Option<u64>,
    /// The version that this one replaced, even if it had expired. `None` if the key was absent or deleted, or if the
    /// request did not ask for replaced versions.
    pub previous: Option<Versioned>,
}

/// One page of changes. The changes of one key come in order, each once. Changes of different keys are ordered by time,
/// or by key while the consumer catches up.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ChangesPage {
    /// The changes; empty if nothing changed during the wait.
    pub changes: Vec<Change>,
    /// Cursor of the next page; there is always one. The age in the header applies to this position: all changes
    /// acknowledged at least that long ago have been returned.
    pub cursor: Bytes,
}

/// Role of the replica that answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The shard's leader.
    Leader,
    /// A voter that does not lead.
    Follower,
    /// A read replica.
    Learner,
}

/// Where a response came from and how old it can be. Every response has a header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// The cluster that answered.
    pub cluster: ClusterId,
    /// The node whose replica answered.
    pub node: NodeId,
    /// The shard whose replica answered.
    pub shard: ShardId,
    /// The shard's epoch, which increases when its range or carrier changes.
    pub epoch: Epoch,
    /// Role of the replica that answered.
    pub role: Role,
    /// Newest version that the replica had applied when it answered (the token of the response).
    pub as_of: Timestamp,
    /// Proven maximum age of the response: when the replica answered, it had applied every write that was acknowledged
    /// at least this long before. None if there is no proof.
    pub age: Option<Duration>,
    /// Whether the response is older than the read level allows, because the reader accepts that during an outage.
    pub degraded: bool,
    /// For reads of a table that a link feeds, and of its views: the response has every change that the link's sources
    /// had committed at least this long before the read began. On a mirror, the source is the primary. None if there is
    /// no proof.
    pub source_age: Option<Duration>,
}

/// A response with its header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer<T> {
    /// Where the response came from and how old it can be.
    pub header: Header,
    /// The response itself.
    pub body: T,
}

/// Every request that a client can make for the data of one table. Each gets one [`Response`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Read keys; answered by [`Response::Values`], one per key.
    Read(Read),
    /// An atomic batch; answered by [`Response::Written`].
    Write(Write),
    /// One page of a scan; answered by [`Response::Page`].
    Scan(ScanRequest),
    /// Versions of one key, newest first; answered by [`Response::Page`].
    History {
        /// The user's key, which may be deleted by now.
        key: Bytes,
        /// Only versions older than this.
        before: Option<Timestamp>,
        /// Maximum number of versions to return; limited by `Limits::page_rows_max`.
        rows_max: usize,
    },
    /// One page of changes; answered by [`Response::Changes`].
    Changes(ChangesRequest),
    /// A transaction; answered by [`Response::Written`]. The call names the table of its [anchor](Transaction::anchor).
    Transact(Transaction),
    /// A link's claim of one shard; answered by [`Response::Claimed`].
    Claim(Claim),
    /// Rows of a link; answered by [`Response::Fed`].
    Feed(Box<Feed>),
}

/// The response to a [`Request`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Response {
    /// One value per key, in the order of the request.
    Values(Vec<Answer<Option<Versioned>>>),
    /// The outcome of the batch.
    Written(Answer<Outcome>),
    /// A page of a scan or of a history.
    Page(Answer<Page>),
    /// A page of changes.
    Changes(Answer<ChangesPage>),
    /// The positions of a claimed shard.
    Claimed(Answer<ClaimedShard>),
    /// The outcome of a feed.
    Fed(Answer<Fed>),
}

impl Response {
    /// The newest version that the response shows.
    pub fn as_of(&self) -> Timestamp {
        match self {
            Response::Values(values) => values.iter().map(|value| value.header.as_of).max().unwrap_or_default(),
            Response::Written(Answer { header, .. })
            | Response::Page(Answer { header, .. })
            | Response::Changes(Answer { header, .. })
            | Response::Claimed(Answer { header, .. })
            | Response::Fed(Answer { header, .. }) => header.as_of,
        }
    }
}

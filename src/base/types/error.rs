//! Errors as callers see them: a reason whose name never changes, and a kind that says what to do next.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;

use super::NodeId;

/// `Result` with this module's [`Error`].
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Classes of errors by the caller's next step. Except for `Undetermined` and `Internal`, the request had no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// Ask another node. The error may name it.
    Redirect,
    /// Fetch the topology again, then retry.
    Refresh,
    /// Wait a little, then retry.
    BackOff,
    /// The request itself is wrong; repeating it will not help.
    Invalid,
    /// The requested object does not exist.
    NotFound,
    /// The request cannot be served at present; a retry or another node may succeed.
    Unavailable,
    /// The request may or may not have taken effect; only a retry with the same request id is safe.
    Undetermined,
    /// Stored bytes differ from what was written; the replica has stopped serving.
    Corrupt,
    /// An internal error. The request may or may not have taken effect.
    Internal,
}

impl Kind {
    /// Whether a write that failed with this kind may have taken effect, or may take effect later.
    pub fn leaves_open(self) -> bool {
        matches!(self, Kind::Undetermined | Kind::Internal)
    }
}

macro_rules! reasons {
    ($($(#[$doc:meta])* $name:ident = $number:literal, $text:literal, $kind:ident;)*) => {
        /// Why a request failed. The numbers and names are part of the protocol and are never changed.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        #[repr(i32)]
        pub enum Reason {
            $($(#[$doc])* $name = $number,)*
        }

        impl Reason {
            /// All reasons, for documentation and tests.
            pub const ALL: &'static [Reason] = &[$(Reason::$name,)*];

            /// The name on the wire.
            pub fn as_str(self) -> &'static str {
                match self { $(Reason::$name => $text,)* }
            }

            /// The reason with this name.
            pub fn parse(text: &str) -> Option<Reason> {
                match text { $($text => Some(Reason::$name),)* _ => None }
            }

            /// The class of this reason.
            pub fn kind(self) -> Kind {
                match self { $(Reason::$name => Kind::$kind,)* }
            }
        }
    };
}

reasons! {
    /// The key is empty.
    EmptyKey = 1, "EMPTY_KEY", Invalid;
    /// A key longer than `key_bytes_max`.
    KeyTooLarge = 2, "KEY_TOO_LARGE", Invalid;
    /// A value longer than `value_bytes_max`.
    ValueTooLarge = 3, "VALUE_TOO_LARGE", Invalid;
    /// An empty batch, or one with more operations, conditions, keys or bytes than the limits allow.
    BatchTooLarge = 4, "BATCH_TOO_LARGE", Invalid;
    /// A request that lacks something, contradicts itself or cannot be decoded.
    InvalidRequest = 5, "INVALID_REQUEST", Invalid;
    /// The keys of a batch lie in different shards, or could do so after a split.
    CrossShard = 6, "CROSS_SHARD", Invalid;
    /// An increment of a value that is not a 64-bit decimal integer, or whose sum exceeds that range.
    NotAnInteger = 7, "NOT_AN_INTEGER", Invalid;
    /// No table of that name.
    UnknownTable = 8, "UNKNOWN_TABLE", NotFound;
    /// A table of that name exists.
    TableExists = 9, "TABLE_EXISTS", Invalid;
    /// The table is a view, the system table, or fed by a link. Write to its sources, or use admin commands.
    ReadOnlyTable = 10, "READ_ONLY_TABLE", Invalid;
    /// The read or rollback needs a state that is older than the history window.
    HistoryTrimmed = 11, "HISTORY_TRIMMED", Invalid;
    /// The request id is older than the outcomes that the shard keeps. So the shard no longer knows whether the request
    /// took effect.
    RequestExpired = 12, "REQUEST_EXPIRED", Invalid;
    /// The request id was already used for a different write.
    RequestMismatch = 13, "REQUEST_MISMATCH", Invalid;
    /// The cursor was altered, or belongs to a different request.
    InvalidCursor = 14, "INVALID_CURSOR", Invalid;
    /// Some changes after the cursor were trimmed: read the data again and follow changes from then on.
    CursorTrimmed = 15, "CURSOR_TRIMMED", Invalid;
    /// Views or links need the table: drop them first.
    TableInUse = 16, "TABLE_IN_USE", Invalid;
    /// A patch of a key that is absent or holds no JSON object, or of a field that the patch cannot change.
    NotADocument = 17, "NOT_A_DOCUMENT", Invalid;
    /// The replica does not lead its shard; the error may name the node that does.
    NotLeader = 20, "NOT_LEADER", Redirect;
    /// The shard's range has changed: fetch the topology again.
    WrongEpoch = 21, "WRONG_EPOCH", Refresh;
    /// The node holds no replica of the shard.
    ShardNotHere = 22, "SHARD_NOT_HERE", Refresh;
    /// No leader is known or a quorum does not answer.
    NoQuorum = 23, "NO_QUORUM", Unavailable;
    /// The replica cannot prove the requested freshness.
    TooStale = 24, "TOO_STALE", Redirect;
    /// A queue is full.
    Overloaded = 25, "OVERLOADED", BackOff;
    /// The node is stopping or not yet ready.
    NotReady = 26, "NOT_READY", Unavailable;
    /// The deadline passed before anything was done.
    DeadlineExceeded = 27, "DEADLINE_EXCEEDED", Unavailable;
    /// The write may or may not have taken effect.
    ResultUndetermined = 28, "RESULT_UNDETERMINED", Undetermined;
    /// The disks are nearly full; writes are refused until disk space is freed.
    DiskFull = 29, "DISK_FULL", Unavailable;
    /// The view is being built, has stopped, or lags further than the read allows; the message names the cause.
    ViewBehind = 30, "VIEW_BEHIND", Unavailable;
    /// A rule limits these calls, and the limit is reached.
    RateLimited = 31, "RATE_LIMITED", BackOff;
    /// A transaction has locked a key and has not ended yet.
    KeyLocked = 32, "KEY_LOCKED", BackOff;
    /// The source age of the answer is unknown, or greater than the read allows, or the first copy of the table has not ended.
    SourceBehind = 33, "SOURCE_BEHIND", Unavailable;
    /// A partition of the view lacks a document or a value that the view cannot use: correct or delete the document that
    /// the message names.
    ViewIncomplete = 34, "VIEW_INCOMPLETE", Invalid;
    /// The message is meant for another cluster.
    WrongCluster = 40, "WRONG_CLUSTER", Invalid;
    /// Another live node has this id, or this id belongs to another data directory.
    NodeIdTaken = 41, "NODE_ID_TAKEN", Invalid;
    /// No node with that id.
    UnknownNode = 42, "UNKNOWN_NODE", NotFound;
    /// No shard with that id.
    UnknownShard = 43, "UNKNOWN_SHARD", NotFound;
    /// There are not enough nodes for the requested replication.
    NotEnoughNodes = 44, "NOT_ENOUGH_NODES", Invalid;
    /// The cluster's state changed concurrently; try again.
    Conflict = 45, "CONFLICT", BackOff;
    /// A rule refuses these calls.
    RefusedByRule = 46, "REFUSED_BY_RULE", Invalid;
    /// The caller has not proved an identity: TLS, a certificate or a token is missing or invalid.
    Unauthenticated = 47, "UNAUTHENTICATED", Invalid;
    /// The caller's roles do not allow the call.
    PermissionDenied = 48, "PERMISSION_DENIED", Invalid;
    /// A shard of a transaction has versions far ahead of the clocks, which would spread to the other shards.
    ClocksApart = 49, "CLOCKS_APART", Invalid;
    /// A service on top of the tables has no document (an order, a product, a job) with this id.
    UnknownDocument = 60, "UNKNOWN_DOCUMENT", NotFound;
    /// The document does not have the state or version that the request requires; the message gives the current one.
    PreconditionFailed = 61, "PRECONDITION_FAILED", Invalid;
    /// A unique key already belongs to a document with different content.
    KeyTaken = 62, "KEY_TAKEN", Invalid;
    /// The change needs the approval of another user.
    ApprovalRequired = 63, "APPROVAL_REQUIRED", Invalid;
    /// Stored bytes failed their checksum.
    Corruption = 50, "CORRUPTION", Corrupt;
    /// An internal error of the program or the machine.
    Internal = 51, "INTERNAL", Internal;
}

impl Reason {
    /// Whether only a shard itself gives this reason for refusing a write. A shard first looks for a stored outcome of
    /// the request id. So if it refuses a retry, no earlier attempt took effect.
    pub fn is_verdict(self) -> bool {
        matches!(self, Reason::NotAnInteger | Reason::NotADocument | Reason::RequestMismatch | Reason::HistoryTrimmed)
    }
}

/// An error with its reason, a sentence for people, and hints for programs.
#[derive(Clone, PartialEq, Eq)]
pub struct Error {
    /// Why the request failed.
    pub reason: Reason,
    /// One sentence that says what is wrong and what to do. It can name a key, but never contains a stored value.
    pub message: String,
    /// The node to ask instead, if known.
    pub leader: Option<NodeId>,
    /// How long to wait before asking again, if that helps.
    pub retry_after: Option<Duration>,
    /// The encoded object that has refused a change, as its service describes it. That service has found no earlier effect
    /// of the request.
    #[doc(hidden)]
    pub subject: Option<Box<Bytes>>,
    /// The reason that [`Error::of_repeat`] has replaced with `RESULT_UNDETERMINED`. It is not sent over the network.
    #[doc(hidden)]
    pub retry_reason: Option<Reason>,
}

impl Error {
    /// An error with this reason and message.
    pub fn new(reason: Reason, message: impl Into<String>) -> Error {
        Error { reason, message: message.into(), leader: None, retry_after: None, subject: None, retry_reason: None }
    }

    /// The class of this error.
    pub fn kind(&self) -> Kind {
        self.reason.kind()
    }

    /// Whether the cluster cannot answer a valid request now, so that a reader may prefer an older answer.
    pub fn is_outage(&self) -> bool {
        let passes =
            matches!(self.kind(), Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable | Kind::Corrupt);
        passes && self.reason != Reason::RateLimited
    }

    /// Whether a full quota has refused a write. No other `REFUSED_BY_RULE` says when to try again.
    pub fn is_over_quota(&self) -> bool {
        self.reason == Reason::RefusedByRule && self.retry_after.is_some()
    }

    /// Names the node to ask instead.
    pub fn with_leader(mut self, leader: Option<NodeId>) -> Error {
        self.leader = leader;
        self
    }

    /// Says how long to wait before asking again.
    pub fn with_retry_after(mut self, after: Duration) -> Error {
        self.retry_after = Some(after);
        self
    }

    /// The error to report if a retry failed with this error and an earlier attempt may have taken effect. It is
    /// `RESULT_UNDETERMINED`, unless the shard or the service itself refused the write.
    pub fn of_repeat(self) -> Error {
        if self.reason.is_verdict() || self.subject.is_some() || self.reason == Reason::ResultUndetermined {
            return self;
        }
        let message = format!("an earlier attempt may have taken effect, and the retry failed: {self}");
        Error { reason: Reason::ResultUndetermined, message, retry_reason: Some(self.reason), ..self }
    }

    /// Shorthand for `InvalidRequest`.
    pub fn invalid(message: impl Into<String>) -> Error {
        Error::new(Reason::InvalidRequest, message)
    }

    /// Shorthand for `Internal`.
    pub fn internal(message: impl Into<String>) -> Error {
        Error::new(Reason::Internal, message)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.reason.as_str(), self.message)
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)?;
        if let Some(leader) = self.leader {
            write!(f, " (leader {leader})")?;
        }
        Ok(())
    }
}

impl std::error::Error for Error {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_retry_leaves_the_result_undetermined_unless_the_shard_refused_the_write() {
        let verdicts = [Reason::NotAnInteger, Reason::NotADocument, Reason::RequestMismatch, Reason::HistoryTrimmed];
        for &reason in Reason::ALL {
            let reported = Error::new(reason, "for a test").with_leader(Some(NodeId(2))).of_repeat();
            let expected = if verdicts.contains(&reason) { reason } else { Reason::ResultUndetermined };
            assert_eq!((reported.reason, reported.leader), (expected, Some(NodeId(2))), "{reason:?}");
            assert!(reported.message.contains("for a test"), "{reported}");
        }
    }
}

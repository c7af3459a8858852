//! The public names of `trivet-base`.

/// Chooses keys that lie together.
pub mod keyspace {
    pub use trivet_base::keyspace::beside;
}

/// The parameters, results and errors of calls.
pub mod types {
    pub use trivet_base::types::{
        Action, Allowance, Answer, Change, ChangeKind, ChangesPage, Check, Class, ClusterId, Comparison, Condition,
        Epoch, Error, Failed, FieldChange, FieldEdit, FieldTest, FilteredBounds, Header, Kind, Lookup, NodeId,
        Observed, Operation, Outcome, Page, Partitioning, Period, RateLimit, ReadLevel, Reason, RequestId, Result,
        Role, Row, ScanBounds, ScanRequest, SetMember, ShardId, Sharing, TableDescriptor, TableId, TableState, Test,
        Timestamp, Token, TraceParent, Transaction, Versioned, ViewDescriptor, ViewKey, ViewRow, Write,
    };
}

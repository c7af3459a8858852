//! The public names of `trivet-raft`.

/// One replicated log per shard.
///
/// See [`trivet_raft`] for the full description.
pub mod raft {
    pub use trivet_raft::{
        ChangeError, Cut, Cutter, Entry, Group, GroupError, GroupRole, InitialState, Kind, LeaderHint, LogBounds,
        Machine, Options, Outgoing, Position, ProposeError, ReadError, SnapshotError, Staged, Status, StoppedReplica,
        Timers, TransferError, Transport, TransportError, carries_entries, write_first_entry,
    };

    /// Properties that the decoders of Raft's data must have for any bytes, whether from the disk or from another node.
    /// `tests/fuzz` checks them.
    #[doc(hidden)]
    pub mod fuzz {
        pub use trivet_raft::fuzz::check;
    }

    /// Metrics of replication: names and descriptions.
    pub mod metrics {
        pub use trivet_raft::metrics::{
            APPENDS_OVERDUE, APPLY_ENTRIES, CACHE_READS, DISK_READS, ENTRIES_APPENDED, LEADER_CHANGES, LOG_TRIMMED,
            SNAPSHOTS_BUILT, SNAPSHOTS_INSTALLED, SNAPSHOTS_SENT, UNDETERMINED, describe,
        };
    }

    /// Functions that write log entries directly, for tests that read stopped stores.
    #[doc(hidden)]
    pub mod testing {
        pub use trivet_raft::testing::{blank, entry};
    }
}

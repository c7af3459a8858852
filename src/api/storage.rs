//! The public names of `trivet-storage`.

/// The bytes on this node's disk.
///
/// See [`trivet_storage`] for the full description.
pub mod storage {
    pub use trivet_storage::{
        Batch, Cursor, Done, Engine, Error, Family, FatalHook, Horizon, Horizons, LogChange, LogOp, LogWriter, Lookup,
        Memory, Mutation, Options, RESERVE_BYTES, Ranges, Reader, Result, Rocks, STORE, Span, Spans, Survey,
        TableWriter, Tier, Written, abort_on_fatal, joined,
    };

    /// Finds the changes since a position. There is no separate change log, so the changes are read from the stored
    /// versions.
    ///
    /// See [`trivet_storage::changes`] for the full description.
    pub mod changes {
        pub use trivet_storage::changes::{ChangedVersion, Interval, Page, PageLimits, page, replaced_by};
    }

    /// Keys of the families `Log` and `Raft`.
    ///
    /// See [`trivet_storage::log_keys`] for the full description.
    pub mod log_keys {
        pub use trivet_storage::log_keys::{
            ENTRY_BYTES, committed, entries_range, entry, entry_array, entry_split, node, purged, replica,
            replica_split, replicas_range, vote,
        };
    }

    /// Metrics of storage: names and descriptions.
    pub mod metrics {
        pub use trivet_storage::metrics::{
            BACKGROUND_PAUSES, BATCH_BYTES, BATCH_OPERATIONS, BLOCK_CACHE_BYTES, COMPACTION_PENDING_BYTES, DATA_KEYS,
            DATA_TABLE_BYTES, FREE_BYTES, LOG_TABLE_BYTES, MEMTABLE_BYTES, QUEUE_BYTES, ROW_CACHE_BYTES, SNAPSHOTS,
            SYNC_SECONDS, WRITE_SECONDS, WRITES_STOPPED, describe,
        };
    }

    /// Reads the keys that the caches could not answer, in batches.
    ///
    /// See [`trivet_storage::misses`] for the full description.
    pub mod misses {
        pub use trivet_storage::misses::{Misses, read};
    }

    /// Reads versions: the newest one at a timestamp, a page of live rows, or a key's history.
    ///
    /// See [`trivet_storage::mvcc`] for the full description.
    pub mod mvcc {
        pub use trivet_storage::mvcc::{
            Origin, SCAN_STEPS_MAX, ScanLimits, ScanResult, Version, history, newest, scan, scan_ascending, written_by,
        };
    }
}

//! Metrics of storage: names and descriptions.

use metrics::{Counter, Histogram, Unit, describe_counter, describe_gauge, describe_histogram};

/// Time to make the log durable.
pub const SYNC_SECONDS: &str = "trivet_storage_sync_seconds";
/// Time to write a batch of log operations, without the sync.
pub const WRITE_SECONDS: &str = "trivet_storage_log_write_seconds";
/// Log operations of all groups in one batch.
pub const BATCH_OPERATIONS: &str = "trivet_storage_log_batch_operations";
/// Bytes in one batch.
pub const BATCH_BYTES: &str = "trivet_storage_log_batch_bytes";
/// Bytes waiting for the log writer.
pub const QUEUE_BYTES: &str = "trivet_storage_log_queue_bytes";
/// Memtable bytes of all families.
pub const MEMTABLE_BYTES: &str = "trivet_storage_memtable_bytes";
/// Bytes in table files of family `Log`.
pub const LOG_TABLE_BYTES: &str = "trivet_storage_log_table_bytes";
/// Bytes in table files of family `Data`.
pub const DATA_TABLE_BYTES: &str = "trivet_storage_data_table_bytes";
/// Estimated number of entries in family `Data`.
pub const DATA_KEYS: &str = "trivet_storage_data_keys";
/// Estimated bytes that compaction still has to rewrite.
pub const COMPACTION_PENDING_BYTES: &str = "trivet_storage_compaction_pending_bytes";
/// 1 while RocksDB blocks writers until compaction catches up, else 0.
pub const WRITES_STOPPED: &str = "trivet_storage_writes_stopped";
/// Pauses of flushes and compactions.
pub const BACKGROUND_PAUSES: &str = "trivet_storage_background_pauses_total";
/// Number of open storage snapshots.
pub const SNAPSHOTS: &str = "trivet_storage_snapshots";
/// Bytes of the block cache in use.
pub const BLOCK_CACHE_BYTES: &str = "trivet_storage_block_cache_bytes";
/// Bytes of the row cache in use.
pub const ROW_CACHE_BYTES: &str = "trivet_storage_row_cache_bytes";
/// Stored versions that scans have visited.
pub const SCAN_ENTRIES: &str = "trivet_storage_scan_entries_total";
/// Rows that scans have found.
pub const SCAN_ROWS: &str = "trivet_storage_scan_rows_total";
/// Free disk space in bytes.
pub const FREE_BYTES: &str = "trivet_storage_free_bytes";

/// Registers the descriptions of all storage metrics.
pub fn describe() {
    describe_histogram!(SYNC_SECONDS, Unit::Seconds, "Time to make the log durable, for all groups together");
    describe_histogram!(
        WRITE_SECONDS,
        Unit::Seconds,
        "Time to write a batch of log operations of all groups, without the sync that makes it durable"
    );
    describe_histogram!(BATCH_OPERATIONS, Unit::Count, "Log operations of all groups in one batch");
    describe_histogram!(BATCH_BYTES, Unit::Bytes, "Bytes of log operations in one batch");
    describe_gauge!(QUEUE_BYTES, Unit::Bytes, "Bytes of log operations waiting for the log writer");

    describe_gauge!(MEMTABLE_BYTES, Unit::Bytes, "Written data not yet in a table file, all families");
    describe_gauge!(LOG_TABLE_BYTES, Unit::Bytes, "Table files of the log family");
    describe_gauge!(DATA_TABLE_BYTES, Unit::Bytes, "Table files of the data family");
    describe_gauge!(DATA_KEYS, Unit::Count, "Entries of the data family, estimated");
    describe_gauge!(COMPACTION_PENDING_BYTES, Unit::Bytes, "Bytes that compaction still has to rewrite, estimated");
    describe_gauge!(WRITES_STOPPED, Unit::Count, "1 while writers wait for compaction");
    describe_counter!(BACKGROUND_PAUSES, "Pauses of flushes and compactions while calls waited for the processor");
    describe_gauge!(SNAPSHOTS, Unit::Count, "Open storage snapshots: of readers, snapshot transfers and checksums");
    describe_gauge!(BLOCK_CACHE_BYTES, Unit::Bytes, "Block cache in use");
    describe_gauge!(ROW_CACHE_BYTES, Unit::Bytes, "Row cache in use");
    describe_counter!(SCAN_ENTRIES, "Stored versions that scans and lookups have visited, including dead ones");
    describe_counter!(SCAN_ROWS, "Live rows that scans and lookups have found, before any filter");

    describe_gauge!(FREE_BYTES, Unit::Bytes, "Free space on the storage device; NaN until the store is open");
    metrics::gauge!(FREE_BYTES).set(f64::NAN);
}

/// The log writer's metric handles, looked up once.
pub(super) struct LogMetrics {
    pub(super) sync_seconds: Histogram,
    pub(super) write_seconds: Histogram,
    pub(super) batch_operations: Histogram,
    pub(super) batch_bytes: Histogram,
    pub(super) queue_bytes: metrics::Gauge,
}

impl LogMetrics {
    pub(super) fn new() -> LogMetrics {
        LogMetrics {
            sync_seconds: metrics::histogram!(SYNC_SECONDS),
            write_seconds: metrics::histogram!(WRITE_SECONDS),
            batch_operations: metrics::histogram!(BATCH_OPERATIONS),
            batch_bytes: metrics::histogram!(BATCH_BYTES),
            queue_bytes: metrics::gauge!(QUEUE_BYTES),
        }
    }
}

/// The metric handles of scans, looked up once.
pub(super) struct ScanMetrics {
    pub(super) entries: Counter,
    pub(super) rows: Counter,
}

impl ScanMetrics {
    pub(super) fn new() -> ScanMetrics {
        ScanMetrics { entries: metrics::counter!(SCAN_ENTRIES), rows: metrics::counter!(SCAN_ROWS) }
    }
}

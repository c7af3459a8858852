//! Limits on the size of one request.

/// Maximum number of shards that a table or a view can be created with. Splits can add more shards later.
pub const SHARDS_MAX: u32 = 512;

/// Limits on requests. The gRPC service checks them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Longest key, in bytes.
    pub key_bytes_max: usize,
    /// Longest value, in bytes.
    pub value_bytes_max: usize,
    /// Maximum number of operations plus conditions in one batch.
    pub batch_operations_max: usize,
    /// Maximum number of bytes of keys and values in one batch.
    pub batch_bytes_max: usize,
    /// Maximum number of rows in one page of a scan, of a key's history, or of changes.
    pub page_rows_max: usize,
    /// A page ends when it has this many bytes, even if it has fewer rows than allowed.
    pub page_bytes_max: usize,
    /// Maximum number of keys in one BatchGet.
    pub batch_get_keys_max: usize,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            key_bytes_max: 4 << 10,
            value_bytes_max: 1 << 20,
            batch_operations_max: 1_024,
            batch_bytes_max: 4 << 20,
            page_rows_max: 4_096,
            page_bytes_max: 1 << 20,
            batch_get_keys_max: 1_024,
        }
    }
}

//! Limits on the size of one request.

use super::{Error, Result};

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

impl Limits {
    /// Longest name of an end user, in bytes. Rules with a limit for each user keep these names in memory.
    pub const USER_BYTES_MAX: usize = 1 << 10;
    /// Longest name of a zone, in bytes.
    pub const ZONE_BYTES_MAX: usize = 64;

    /// Refuses the name of an end user that is too long.
    pub fn check_user(user: &str) -> Result<()> {
        check_length("the name of the end user", user, Limits::USER_BYTES_MAX)
    }

    /// Refuses the name of a zone that no node can have.
    pub fn check_zone(zone: &str) -> Result<()> {
        check_length("the name of the zone", zone, Limits::ZONE_BYTES_MAX)
    }
}

fn check_length(what: &str, text: &str, bytes_max: usize) -> Result<()> {
    if text.len() > bytes_max {
        return Err(Error::invalid(format!("{what} has {} bytes; at most {bytes_max} are allowed", text.len())));
    }
    Ok(())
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

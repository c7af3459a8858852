//! The limits on the stored values that a command, a log entry and a storage batch work on.
//!
//! A short command can read or rewrite large values, and only its evaluation shows how large. So the state machine
//! counts them. It refuses a command beyond its limits, and *defers* the rest of an entry: these commands have no effect,
//! and the proposer puts them into the next entry. Both decisions are part of the log's format.
//!
//! Entries without `limits_work` are applied whole. `storage::Spill` bounds the memory of every entry.

use std::time::Duration;

use trivet_base::types::{Error, Reason, Result};

/// Maximum number of bytes of stored values that one command may patch, compare by a field or give another time to
/// live.
pub const REWORKED_BYTES_MAX: usize = 16 << 20;
/// Maximum number of bytes that the rollbacks of one command may restore: twice the largest batch that a node can be
/// configured to accept.
pub const RESTORED_BYTES_MAX: usize = 64 << 20;
/// A shard defers its remaining commands in an entry once the others have read this many bytes. Each guest of a carrier
/// counts alone, because replicas may remove the guests of a dropped table at different log positions.
pub const ENTRY_READ_BYTES_MAX: usize = 4 << 20;
/// A storage batch takes no further entry once it has read and written this many bytes. This limit changes no result.
pub const BATCH_WORK_BYTES_MAX: usize = 8 << 20;

/// The stored values that one command has worked on.
#[derive(Default)]
pub struct CommandWork {
    reworked_bytes: usize,
    restored_bytes: usize,
}

impl CommandWork {
    /// Counts a value that the command patches, compares by a field or gives another time to live.
    pub fn rework(&mut self, value: &[u8]) -> Result<()> {
        self.reworked_bytes += value.len();
        if self.reworked_bytes <= REWORKED_BYTES_MAX {
            return Ok(());
        }
        let text = "the values that the batch patches, compares or gives a time to live have more than 16 MiB; nothing \
                    was changed: send smaller batches";
        Err(Error::new(Reason::BatchTooLarge, text))
    }

    /// Counts a value that a rollback restores.
    pub fn restore(&mut self, value: &[u8]) -> Result<()> {
        self.restored_bytes += value.len();
        if self.restored_bytes <= RESTORED_BYTES_MAX {
            return Ok(());
        }
        let text =
            "the values that the batch restores have more than 64 MiB; nothing was changed: send smaller batches";
        Err(Error::new(Reason::BatchTooLarge, text))
    }
}

/// The answer to a deferred command. Its client gets it only if the shard's queue has no place for the command.
pub fn deferral() -> Error {
    Error::new(Reason::Overloaded, "the shard is busy with large values; nothing was changed: try again")
        .with_retry_after(Duration::ZERO)
}

/// Whether an error of the state machine is a [`deferral`].
pub fn is_deferral(error: &Error) -> bool {
    error.reason == Reason::Overloaded && error.retry_after == Some(Duration::ZERO)
}

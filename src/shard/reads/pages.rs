//! Reads a page on a thread for blocking work, within the allowance of its call.

use trivet_base::read_allowance;
use trivet_base::runtime::{Wait, spawn_blocking, waiting};
use trivet_base::types::{Error, Result};
use trivet_storage as storage;
use trivet_storage::mvcc::{ScanResult, Version};

/// The memory of a row besides its key and value. It exceeds what the storage adds when it counts a row for a page.
const ROW_BYTES: usize = size_of::<(bytes::Bytes, Version)>();

/// A page whose memory can be counted.
pub(super) trait PageMemory: Send + 'static {
    /// The memory of the rows. A page that has ended at a limit of bytes has at least that many.
    fn bytes(&self) -> usize;
}

impl PageMemory for ScanResult {
    fn bytes(&self) -> usize {
        self.rows.iter().map(|(key, version)| key.len() + row_bytes(version)).sum()
    }
}

impl PageMemory for Vec<Version> {
    fn bytes(&self) -> usize {
        self.iter().map(row_bytes).sum()
    }
}

fn row_bytes(version: &Version) -> usize {
    ROW_BYTES + version.value.as_ref().map_or(0, |value| value.len())
}

/// Reads a page that ends after `bytes_max` bytes. `prepare` returns the work that reads it with a given limit.
///
/// The page is the same with any allowance: if a smaller one could have shortened it, it is read again.
pub(super) async fn read_page<P: PageMemory, W: FnOnce() -> storage::Result<P> + Send + 'static>(
    bytes_max: usize,
    prepare: impl Fn(usize) -> W,
) -> Result<P> {
    loop {
        let limit = read_allowance::current().map_or(bytes_max, |allowed| allowed.min(bytes_max));
        let work = prepare(limit);
        let read = spawn_blocking(move || {
            work().map(|page| Some(page).filter(|page| limit == bytes_max || page.bytes() < limit))
        });
        let page = waiting(Wait::Disk, read).await.map_err(|_| {
            Error::internal("a read of a page did not finish: the node is stopping or has failed; see its log")
        })??;

        match page {
            Some(page) => return Ok(page),
            None => read_allowance::hold(bytes_max).await,
        }
    }
}

//! The keys of the table in which runners report.
//!
//! ```text
//! {runners}/NAME      RunnerOffer; expires soon after its runner has ended
//! {ID}/status         LinkStatus
//! {ID}/…              other rows of the link, which only runners and commands read
//! lease.ID            the lease of the link's runner; expires
//! ```
//!
//! The rows of a link share a tag, so one conditional batch can change them.

use bytes::Bytes;

use super::LinkId;

/// The table in which runners report. The first runner creates it.
pub const LINKS_TABLE: &str = "trivet.links";
/// The tag of the offers of the runners.
pub const RUNNERS_TAG: &str = "runners";

impl LinkId {
    /// The key of a row of this link.
    pub fn key(self, row: &str) -> Bytes {
        format!("{{{self}}}/{row}").into()
    }

    /// The key of the link's status.
    pub fn status_key(self) -> Bytes {
        self.key("status")
    }

    /// The link to which a key belongs. `None` for offers and leases.
    pub fn of_key(key: &[u8]) -> Option<LinkId> {
        let (digits, _) = std::str::from_utf8(key).ok()?.strip_prefix('{')?.split_once("}/")?;
        u64::from_str_radix(digits, 16).ok().map(LinkId)
    }
}

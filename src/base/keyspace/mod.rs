//! The ordered keyspace.
//!
//! Every key of every table becomes one *encoded key*, and all encoded keys share one order. In a hash table, the
//! encoded key contains the slot in front of the user key, so a shard of any table owns exactly one contiguous range.
//! Shards are therefore located, scanned, split and copied in the same way for both kinds of tables. Only this module
//! distinguishes hash tables from range tables. All other modules use a [`Layout`].
//!
//! ```text
//! encoded key = table id (u32 BE) ‖ [slot (u16 BE), hash tables only] ‖ escaped user key ‖ 00 01
//! data key    = encoded key ‖ !timestamp (u64 BE: the newest version of a key comes first)
//! slot        = high 16 bits of CRC-32 (IEEE, as in zlib) of the tag
//! tag         = the text between the first '{' and the first '}' after it, if not empty, else the whole key
//! escaping    = each byte 00 becomes 00 FF, every other byte stays; 00 01 ends the key
//! outcome     = FFFFFFF0 ‖ encoded key ‖ client (u64 BE) ‖ sequence (u64 BE) ‖ time of issue (u64 BE)
//! applied     = FFFFFFF1 ‖ shard id (u64 BE)
//! cursor      = 01 ‖ fingerprint of the scan (u32 BE) ‖ encoded key ‖ CRC-32 of the preceding bytes (u32 BE)
//! ```
//!
//! Invariants
//! - Encoding keeps the order of user keys (within a slot, for hash tables). Decoding returns exactly the user key.
//! - No encoded key is a prefix of another encoded key, nor of a longer range boundary made by this module. So the
//!   bounds of a shard's range also bound the versions of its keys and, with the prefix `FFFFFFF0`, the outcomes of its
//!   requests. Versions and outcomes therefore always move together.
//! - A boundary made here never separates keys of one [atom](Layout::atom) (a tag, or a group of a range table).
//! - In a [`ShardMap`], every encoded key of the table lies in exactly one shard.
//!
//! Request flow: the client and the node encode the user's key with the table's layout and find the shard in the
//! table's map. After that, only encoded keys are used, until the node that answers decodes the keys of the response. A
//! scan becomes a [`ScanPlan`] of encoded ranges. The plan has a [`Filter`] if the order of encoded keys differs from
//! that of user keys.
//!
//! Out of scope: which nodes host a shard (`catalog`), and what a shard stores (`storage`). All functions here are
//! pure.

mod changes_cursor;
mod cursor;
mod endings;
mod escape;
mod layout;
mod ranges;
mod scan;
mod shard_map;
pub mod side;
mod split_points;
mod tag;
pub mod version;
mod view;
mod watermarks;

pub use changes_cursor::{CHANGES_CURSOR_BYTES_MAX, ChangesCursor, Part};
pub use cursor::{CursorCut, CursorEvidence, ScanCursor};
pub use endings::{ID_DIGITS, beside, ending_in_slot, slot_of_partition};
pub use layout::Layout;
pub use ranges::{KeyRange, SlotRange};
pub use scan::{Filter, ScanPlan};
pub use shard_map::ShardMap;
pub use tag::{slot, tag};
pub use view::{bounds_of_view, key_of_view, of_view, scanned_in_view};
pub use watermarks::{Watermark, Watermarks};

use bytes::Bytes;

/// The first key that is greater than every key beginning with `prefix`; `None` if the prefix is empty or all `FF`.
pub fn prefix_end(prefix: &[u8]) -> Option<Bytes> {
    let last = prefix.iter().rposition(|&byte| byte != 0xFF)?;
    let mut end = prefix[..=last].to_vec();
    end[last] += 1;
    Some(Bytes::from(end))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefix_end_is_the_first_key_after_all_keys_with_the_prefix() {
        assert_eq!(prefix_end(b"ab").as_deref(), Some(&b"ac"[..]));
        assert_eq!(prefix_end(&[1, 0xFF, 0xFF]).as_deref(), Some(&[2][..]));
        assert_eq!(prefix_end(&[0xFF, 0xFF]), None);
        assert_eq!(prefix_end(b""), None);
    }
}

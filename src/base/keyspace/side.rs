//! Keys of the records that a replica stores next to the versions, in the same column family: the outcomes of requests,
//! the locks and commit records of transactions, the applied state of the shard, and the states of the present and
//! former guests of a carrier.
//!
//! The key of an outcome begins with a reserved table id, followed by the encoded key of the first key in the write. So
//! the outcomes of a shard are one contiguous range, derived from the shard's own range. They stay with the shard's
//! keys when the shard is split, copied or dropped. The same holds for the records of transactions.

use bytes::{BufMut, Bytes};

use crate::transient;
use crate::types::{RequestId, ShardId, TableId};

/// The table id at the start of the keys of outcomes.
pub const OUTCOMES: u32 = 0xFFFF_FFF0;
/// The table id at the start of the keys of the applied states of shards.
pub const APPLIED: u32 = 0xFFFF_FFF1;
/// The table id at the start of the keys of locks and commit records.
pub const PENDING: u32 = 0xFFFF_FFF2;
/// The table id at the start of the keys of the applied states of guests.
const GUESTS: u32 = 0xFFFF_FFF4;
/// The table id at the start of the keys of departures.
const DEPARTURES: u32 = 0xFFFF_FFF5;

const _: () = assert!(OUTCOMES >= TableId::RESERVED && APPLIED >= TableId::RESERVED);

const ID_BYTES: usize = 4;
const REQUEST_BYTES: usize = 24;

/// The key of a request's outcome. `anchor` is the encoded key of the first key in its write. It is [`transient`].
pub fn outcome(anchor: &[u8], request: &RequestId) -> Bytes {
    transient::build(ID_BYTES + anchor.len() + REQUEST_BYTES, |out| {
        out.put_u32(OUTCOMES);
        out.put_slice(anchor);
        out.put_u64(request.client);
        out.put_u64(request.sequence);
        out.put_u64(request.issued_ms);
    })
}

/// The range of all outcomes whose anchors lie in the encoded range `[start, end)`.
pub fn outcome_range(start: &[u8], end: &[u8]) -> (Bytes, Bytes) {
    range_behind(OUTCOMES, start, end)
}

fn range_behind(prefix: u32, start: &[u8], end: &[u8]) -> (Bytes, Bytes) {
    let behind = |encoded: &[u8]| Bytes::from([&prefix.to_be_bytes(), encoded].concat());
    (behind(start), behind(end))
}

/// The kinds of records of transactions that have not ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PendingKind {
    /// A lock on the key.
    Lock = 1,
    /// The commit record of a transaction that has this key as its first.
    Decision = 2,
}

/// The key of a record of the attempt with this nonce.
pub fn pending(encoded: &[u8], kind: PendingKind, nonce: u64) -> Bytes {
    [&PENDING.to_be_bytes(), encoded, &[kind as u8], &nonce.to_be_bytes()].concat().into()
}

/// The range of all records of transactions whose keys lie in the encoded range `[start, end)`.
pub fn pending_range(start: &[u8], end: &[u8]) -> (Bytes, Bytes) {
    range_behind(PENDING, start, end)
}

/// Splits the key of a transaction's record into encoded key, kind and nonce. `None` if it is not such a key.
pub fn pending_split(key: &[u8]) -> Option<(&[u8], PendingKind, u64)> {
    let (rest, nonce) = key.strip_prefix(&PENDING.to_be_bytes())?.split_last_chunk::<8>()?;
    let (&kind, encoded) = rest.split_last()?;
    let kind = [PendingKind::Lock, PendingKind::Decision].into_iter().find(|known| *known as u8 == kind)?;
    Some((encoded, kind, u64::from_be_bytes(*nonce)))
}

/// Splits the key of an outcome into anchor and request id. `None` if it is not such a key.
pub fn outcome_split(key: &[u8]) -> Option<(&[u8], RequestId)> {
    let rest = key.strip_prefix(&OUTCOMES.to_be_bytes())?;
    let (rest, issued_ms) = rest.split_last_chunk::<8>()?;
    let (rest, sequence) = rest.split_last_chunk::<8>()?;
    let (anchor, client) = rest.split_last_chunk::<8>()?;
    let [client, sequence, issued_ms] = [client, sequence, issued_ms].map(|bytes| u64::from_be_bytes(*bytes));
    Some((anchor, RequestId { client, sequence, issued_ms }))
}

/// The key of the applied state of a shard.
pub fn applied(shard: ShardId) -> Bytes {
    key_of(APPLIED, &[shard.0])
}

/// The key of the applied state of a carrier's guest.
pub fn guest(carrier: ShardId, shard: ShardId) -> Bytes {
    key_of(GUESTS, &[carrier.0, shard.0])
}

/// The range of the applied states of one carrier's guests.
pub fn guests_of(carrier: ShardId) -> (Bytes, Bytes) {
    (key_of(GUESTS, &[carrier.0]), key_of(GUESTS, &[carrier.0.saturating_add(1)]))
}

/// The range of the applied states of the guests of all carriers.
pub fn all_guests() -> (Bytes, Bytes) {
    (key_of(GUESTS, &[]), key_of(GUESTS + 1, &[]))
}

/// The key of the departure of a former guest.
pub fn departure(shard: ShardId) -> Bytes {
    key_of(DEPARTURES, &[shard.0])
}

/// The range of all departures.
pub fn all_departures() -> (Bytes, Bytes) {
    (key_of(DEPARTURES, &[]), key_of(DEPARTURES + 1, &[]))
}

/// The shard that the key of a guest or a departure names.
pub fn shard_of(key: &[u8]) -> Option<ShardId> {
    key.last_chunk().map(|id| ShardId(u64::from_be_bytes(*id)))
}

/// The range of a carrier. It holds no keys and overlaps no other range.
pub fn carrier_range(carrier: ShardId) -> (Bytes, Bytes) {
    let bound = |id: u64| key_of(TableId::CARRIERS.0, &[id]);
    (bound(carrier.0), bound(carrier.0.saturating_add(1)))
}

fn key_of(prefix: u32, ids: &[u64]) -> Bytes {
    let mut out = Vec::with_capacity(ID_BYTES + 8 * ids.len());
    out.put_u32(prefix);
    ids.iter().for_each(|&id| out.put_u64(id));
    Bytes::from(out)
}

/// The ranges with the versions and the outcomes of the encoded keys `[start, end)`.
pub fn content(start: &Bytes, end: &Bytes) -> [(Bytes, Bytes); 2] {
    [(start.clone(), end.clone()), outcome_range(start, end)]
}

/// All ranges that belong to the encoded keys `[start, end)`: the [`content`], and the records of transactions.
pub fn stored(start: &Bytes, end: &Bytes) -> [(Bytes, Bytes); 3] {
    let [versions, outcomes] = content(start, end);
    [versions, outcomes, pending_range(start, end)]
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::keyspace::Layout;
    use crate::types::Partitioning;

    #[test]
    fn the_encoding_of_keys_for_request_outcomes_and_applied_state_is_stable() {
        let request = RequestId { client: 1, sequence: 2, issued_ms: 3 };
        let said = b"\xFF\xFF\xFF\xF0ab\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x03";
        assert_eq!(&outcome(b"ab", &request)[..], said);
        assert_eq!(&applied(ShardId(3))[..], b"\xFF\xFF\xFF\xF1\0\0\0\0\0\0\0\x03");
        assert_eq!(&guest(ShardId(2), ShardId(3))[..], b"\xFF\xFF\xFF\xF4\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x03");
        assert_eq!(&departure(ShardId(3))[..], b"\xFF\xFF\xFF\xF5\0\0\0\0\0\0\0\x03");
        let lock = pending(b"ab", PendingKind::Lock, 3);
        assert_eq!(&lock[..], b"\xFF\xFF\xFF\xF2ab\x01\0\0\0\0\0\0\0\x03");
        assert_eq!(pending_split(&lock), Some((&b"ab"[..], PendingKind::Lock, 3)));
        assert_eq!(outcome_split(&applied(ShardId(3))), None);
        assert_eq!(outcome_split(&OUTCOMES.to_be_bytes()), None);
    }

    proptest! {
        #[test]
        fn the_outcome_of_a_write_lies_in_the_same_shard_range_as_its_first_key(
            keys in vec(vec(any::<u8>(), 0..6), 3), client: u64, sequence: u64, issued_ms: u64, hash: bool,
        ) {
            let partitioning = if hash { Partitioning::Hash } else { Partitioning::Range { group_delimiter: None } };
            let layout = Layout { table: TableId(9), partitioning };
            let mut bounds = [layout.encode(&keys[0]), layout.encode(&keys[1])];
            bounds.sort();
            let anchor = layout.encode(&keys[2]);
            let request = RequestId { client, sequence, issued_ms };
            let record = outcome(&anchor, &request);
            let (from, to) = outcome_range(&bounds[0], &bounds[1]);
            prop_assert_eq!(bounds[0] <= anchor && anchor < bounds[1], from <= record && record < to);
            prop_assert_eq!(outcome_split(&record), Some((&anchor[..], request)));
        }
    }
}

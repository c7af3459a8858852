//! Properties that the decoders of Raft's data must have for any bytes, whether from the disk or from another node.
//! `tests/fuzz` checks them.
//!
//! No decoder panics. A decoded value can be encoded again, and the result decodes to the same value. An entry keeps
//! the exact bytes from which it was decoded, because these bytes are forwarded.

use std::fmt::Debug;

use bytes::Bytes;

use super::codec::{self, CodecError};
use super::receive::carries_entries;
use super::transport::Kind;
use super::types::{AppendRequest, LogEntry, Vote};

/// Passes the bytes to every decoder.
pub fn check(bytes: &[u8]) {
    let bytes = Bytes::copy_from_slice(bytes);
    check_round_trip(&bytes, codec::decode_vote, codec::encode_vote);
    check_round_trip(&bytes, codec::decode_log_id, codec::encode_log_id);
    check_round_trip(&bytes, codec::decode_mark, |(applied, members)| codec::encode_mark(applied.as_ref(), members));
    check_round_trip(
        &bytes,
        |bytes| codec::decode_vote_request(bytes, Some(Vote::new(1, 1))),
        codec::encode_vote_request,
    );
    check_round_trip(&bytes, codec::decode_vote_response, codec::encode_vote_response);
    check_round_trip(&bytes, codec::decode_transfer, codec::encode_transfer);

    entry(&bytes);
    check_append(&bytes);
    check_append_response(&bytes);
    for number in 0..6 {
        assert!(Kind::from_number(number).is_none_or(|kind| kind.number() == number));
    }
}

/// Checks that a decoded value stays the same when it is encoded and decoded again.
fn check_round_trip<T: PartialEq + Debug>(
    bytes: &Bytes,
    decode: impl Fn(Bytes) -> Result<T, CodecError>,
    encode: impl Fn(&T) -> Bytes,
) {
    let Ok(read) = decode(bytes.clone()) else { return };
    let written = encode(&read);
    let again = decode(written.clone()).expect("it was just encoded");
    assert_eq!(again, read);
    assert_eq!(encode(&again), written);
}

fn entry(bytes: &Bytes) {
    check_round_trip(bytes, codec::decode_entry, codec::encode_entry);
    if let Ok(entry) = codec::decode_entry(bytes.clone()) {
        assert_eq!(entry.encoded.as_ref(), Some(bytes), "an entry keeps the bytes from which it was decoded");
        check_members(&entry);
    }
}

/// Checks that every voter in a membership entry has a node.
fn check_members(entry: &LogEntry) {
    use openraft::entry::RaftEntry;
    let Some(membership) = entry.get_membership() else { return };
    for voter in membership.voter_ids() {
        assert!(membership.get_node(&voter).is_some(), "a voter without a node: {membership}");
    }
}

fn check_append(bytes: &Bytes) {
    let read = codec::decode_append(bytes.clone());
    let carries = read.as_ref().is_ok_and(|(request, _)| !request.entries.is_empty());
    assert_eq!(carries_entries(Kind::Append, bytes), carries);
    assert!(!carries_entries(Kind::Vote, bytes));

    let Ok((request, held)) = read else { return };
    let facts =
        |request: &AppendRequest| (request.vote, request.prev_log_id, request.leader_commit, request.entries.clone());
    let (again, also_held) = codec::decode_append(codec::encode_append(&request, held)).expect("it was just encoded");
    assert_eq!((facts(&again), also_held), (facts(&request), held));
}

/// Checks that a decoded response to an append request keeps its meaning when it is encoded and decoded again.
fn check_append_response(bytes: &Bytes) {
    let ids = codec::decode_log_id(bytes.clone()).ok();
    for previous in [None, ids] {
        let Ok(read) = codec::decode_append_response(bytes.clone(), previous, ids) else { continue };
        let again = codec::decode_append_response(codec::encode_append_response(&read, ids), previous, ids);
        assert_eq!(again.expect("it was just encoded"), read);
    }
}

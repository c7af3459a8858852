//! Spares followers the lookups of new keys.
//!
//! A write that creates a row once tests that its key is absent. No cache can answer that, so each replica would search all
//! of its table files. But the leader applies an entry before its followers do. If none of the tested keys had a stored
//! version, its next proposal names that entry, and a follower then skips these lookups.
//!
//! The named entry is already committed, so the hint is true even if the proposal that carries it is never committed. A
//! replica that misses the hint looks the keys up, and gets the same result.

use bytes::Bytes;
use prost::Message;
use trivet_base::runtime::planted::{self, Bug};
use trivet_raft::Entry;
use trivet_wire::proto::internal as log;

/// What a replica knows about the keys that one entry tests for absence.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NewKeys {
    /// The entry has tested no key so far.
    #[default]
    Untested,
    /// No lookup so far has found a version.
    AllSoFar,
    /// A key has a version, perhaps a deleted or expired one.
    NotAll,
    /// The leader has found no version of any key.
    AllOnLeader,
}

impl NewKeys {
    /// What the proposal after an entry says about it. `entries` begins with that entry, and `following` comes after them.
    pub fn of_first(entries: &[Entry], following: Option<&Bytes>) -> NewKeys {
        let next = entries.get(1).map_or(following, |next| next.payload.as_ref());
        let preview = next.and_then(|payload| log::ProposalPreview::decode(&payload[..]).ok());

        let index = entries[0].index;
        match preview.map(|preview| preview.new_keys_at) {
            None | Some(0) => NewKeys::Untested,
            Some(named) if named == index || planted::is(Bug::NewKeysOfAnotherEntry) => NewKeys::AllOnLeader,
            Some(_) => NewKeys::Untested,
        }
    }
}

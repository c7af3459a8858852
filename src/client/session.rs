//! Sessions: reads that see the session's own writes and never go back in time.
//!
//! A session stores, for each shard, the newest version that it has seen in a response. Its reads require at least that
//! version. They are sent to the leader first. If the leader does not respond, a follower that has applied that version
//! may answer.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::types::{Answer, Epoch, Header, Outcome, Result, ShardId, Timestamp, Token, Transaction};

use crate::origin::CallOrigin;
use crate::routing::core::Core;
use crate::{Client, Table};

/// Maximum number of shards with a token of their own. All further shards share one token, the newest of all. This is
/// correct but slower: the shared token may be newer than anything in a shard. A replica of that shard must then prove
/// its freshness, although it has applied everything.
const SHARDS_MAX: usize = 4_096;
/// The epoch of a shard that was created with its table. Shards created by a split start with a higher epoch.
const FIRST_EPOCH: Epoch = Epoch(1);

/// A session. It can include any tables of the client. Clones share the same state.
#[derive(Clone)]
pub struct Session {
    core: Arc<Core>,
    origin: CallOrigin,
    seen: Arc<SeenVersions>,
}

impl Session {
    pub(super) fn new(core: Arc<Core>, origin: CallOrigin) -> Session {
        Session { core, origin, seen: Arc::default() }
    }

    /// Returns a handle to a table. Its calls belong to this session.
    pub fn table(&self, name: impl Into<Arc<str>>) -> Table {
        Table::new(self.core.clone(), name.into(), Some(self.seen.clone()), self.origin.clone())
    }

    /// Like [`Client::commit`]. Later reads of this session see the transaction in all its tables.
    pub async fn commit(&self, transaction: Transaction) -> Result<Answer<Outcome>> {
        let answer = Client { core: self.core.clone(), origin: self.origin.clone() }.commit(transaction).await?;
        self.seen.note(&answer.header);
        // The header names only one of the shards.
        self.catch_up(Token { timestamp: answer.body.timestamp });
        Ok(answer)
    }

    /// Returns a token for another process. An `at_least` read with this token sees everything that this session has
    /// seen.
    pub fn token(&self) -> Token {
        self.seen.token(None)
    }

    /// Makes this session see at least what the session that issued the token has seen.
    pub fn catch_up(&self, token: Token) {
        self.seen.state.lock().floor(token.timestamp);
    }
}

/// The newest versions that a session has seen.
#[derive(Default)]
pub(super) struct SeenVersions {
    state: Mutex<ShardVersions>,
}

#[derive(Default)]
struct ShardVersions {
    shards: HashMap<ShardId, (Epoch, Timestamp)>,
    /// Reads of every shard must return at least this version.
    floor: Timestamp,
    newest: Timestamp,
}

impl ShardVersions {
    fn floor(&mut self, timestamp: Timestamp) {
        self.floor = self.floor.max(timestamp);
        self.newest = self.newest.max(timestamp);
    }
}

impl SeenVersions {
    /// Records the version and shard of a response.
    pub(super) fn note(&self, header: &Header) {
        let mut state = self.state.lock();
        state.newest = state.newest.max(header.as_of);

        let has_space = state.shards.len() < SHARDS_MAX;
        match state.shards.get_mut(&header.shard) {
            Some((epoch, seen)) => {
                *epoch = header.epoch.max(*epoch);
                *seen = header.as_of.max(*seen);
            }
            None if has_space => {
                state.shards.insert(header.shard, (header.epoch, header.as_of));
            }
            None => {
                let newest = state.newest;
                state.floor(newest);
            }
        }
    }

    /// The token for a read of this shard. If no shard is given, the token is valid for all shards.
    pub(super) fn token(&self, shard: Option<(ShardId, Epoch)>) -> Token {
        let state = self.state.lock();
        let timestamp = match shard {
            None => state.newest,
            Some((shard, epoch)) => match state.shards.get(&shard) {
                Some(&(seen, timestamp)) if seen == epoch => timestamp.max(state.floor),
                // A shard that still has its first epoch has inherited no keys from another shard.
                None if epoch == FIRST_EPOCH => state.floor,
                // The shard's range has changed, so the session may have seen its keys in another shard.
                _ => state.newest,
            },
        };

        assert!(
            timestamp <= state.newest,
            "a read needs version {timestamp}, but the session's token covers only {}",
            state.newest
        );
        Token { timestamp }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{ClusterId, NodeId, Role};

    use super::*;

    fn header(shard: u64, epoch: u64, as_of: u64) -> Header {
        Header {
            cluster: ClusterId(1),
            node: NodeId(1),
            shard: ShardId(shard),
            epoch: Epoch(epoch),
            role: Role::Follower,
            as_of: Timestamp(as_of),
            age: None,
            degraded: false,
            source_age: None,
        }
    }

    fn token(seen: &SeenVersions, shard: u64, epoch: u64) -> u64 {
        seen.token(Some((ShardId(shard), Epoch(epoch)))).timestamp.0
    }

    #[test]
    fn a_session_keeps_a_token_per_shard_that_never_decreases() {
        let seen = SeenVersions::default();
        seen.note(&header(1, 1, 100));
        seen.note(&header(2, 1, 50));
        seen.note(&header(1, 1, 80));
        assert_eq!(token(&seen, 1, 1), 100);
        assert_eq!(token(&seen, 2, 1), 50);
        assert_eq!(token(&seen, 3, 1), 0, "nothing was seen of it");
        assert_eq!(seen.token(None).timestamp, Timestamp(100));
    }

    #[test]
    fn after_a_shard_range_changes_reads_use_the_newest_token_of_the_session() {
        let seen = SeenVersions::default();
        seen.note(&header(1, 1, 100));
        seen.note(&header(2, 1, 50));
        assert_eq!(token(&seen, 7, 2), 100, "it may have split off from shard 1");
        assert_eq!(token(&seen, 2, 2), 100, "it may have absorbed shard 1");
        seen.note(&header(2, 2, 120));
        assert_eq!(token(&seen, 2, 2), 120);
        assert_eq!(token(&seen, 1, 1), 100);
    }

    #[test]
    fn the_token_of_another_session_applies_to_every_shard() {
        let seen = SeenVersions::default();
        seen.note(&header(1, 1, 100));
        seen.state.lock().floor(Timestamp(90));
        assert_eq!(token(&seen, 1, 1), 100);
        assert_eq!(token(&seen, 2, 1), 90);
    }

    #[test]
    fn a_session_beyond_its_shard_limit_still_sees_its_own_writes() {
        let seen = SeenVersions::default();
        for shard in 0..SHARDS_MAX as u64 + 10 {
            seen.note(&header(shard, 1, shard));
        }
        assert_eq!(seen.state.lock().shards.len(), SHARDS_MAX);
        let last = SHARDS_MAX as u64 + 9;
        assert!(token(&seen, last, 1) >= last);
    }
}

//! Reads of one key that never wait. A caller with many of them waits once for all ([`Shard::catch_up_for`]).

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, ReadLevel, Result, Versioned};
use trivet_storage::{Lookup, Tier, mvcc};

use crate::applying::evaluate::live;
use crate::handle::{Served, Shard};
use crate::transactions::KeySpan;

impl Shard {
    /// Reads the newest applied value of an encoded key from memory. The response states the replica's proven age.
    ///
    /// Returns `None` if [`Shard::read`] would wait or fail: for example, if the key is not in memory, is locked, or has
    /// just expired.
    pub fn read_cached(&self, epoch: Epoch, key: &Bytes) -> Option<Served<Option<Versioned>>> {
        let proof = self.proof(epoch)?;
        let state = self.shared.state.load();
        let is_locked = KeySpan::Keys(std::slice::from_ref(key)).blocked_since(&state).is_some();
        if state.epoch != epoch || state.sealed_for.is_some() || !state.owns(key) || is_locked || self.is_damaged() {
            return None;
        }

        let at = state.last_timestamp;
        let value = match mvcc::newest(&*self.engine, key, at, Tier::Cache).ok()? {
            Lookup::Found(version) if state.keeps_expired(version.expires_ms) && !version.lives_at(at.millis()) => {
                return None;
            }
            Lookup::Found(version) => live(Some(version), at.millis()),
            Lookup::Missing => None,
            Lookup::NeedsDisk => return None,
        };

        // The log must record an expiry before a reader may see it.
        if value.as_ref().and_then(|value| value.expires_ms).is_some_and(|expiry| expiry <= self.clock.wall_ms()) {
            return None;
        }

        // The value is valid only if the range and its history have stayed during the lookup.
        let later = self.shared.state.load();
        (!self.has_ended() && later.epoch == epoch && later.horizon <= at)
            .then(|| self.served_at(value, (ReadLevel::Linearizable, at), &state, Some(proof)))
    }

    /// Like [`Shard::catch_up`], for this many reads of the shards that share this replica's group.
    pub async fn catch_up_for(&self, reads: usize, deadline: Instant) -> Result<()> {
        self.prove(u32::try_from(reads).unwrap_or(u32::MAX), deadline, false).await.map(|_| ())
    }

    /// Whether one replica of a Raft group serves both shards, so that a confirmation of one holds for the other.
    pub fn shares_group_with(&self, other: &Shard) -> bool {
        Arc::ptr_eq(&self.line, &other.line)
    }
}

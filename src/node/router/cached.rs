//! Linearizable gets that this node can answer from memory, as soon as its leadership is confirmed.
//!
//! The gets of one Raft group share one confirmation. Nothing here fails or retries: the caller passes a get that is
//! not answered to [`Router::execute`].

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, Stopwatch};
use trivet_base::types::{Answer, ShardDescriptor, TableId, Timestamp, Versioned};
use trivet_shard::{Served, Shard};

use super::entry_point::Router;
use super::first_copies;
use super::names::named_at;

/// The largest value of a cached get. It bounds the memory of gets that are answered together.
const VALUE_BYTES_MAX: usize = 16 << 10;
/// A group takes cached gets only if it was confirmed this recently. So it has other readers, and its quorum responds.
const PROOF_AGE_MAX: Duration = Duration::from_millis(100);

/// A get whose key was in the memory of a local leader.
pub struct CachedGet {
    shard: Arc<Shard>,
    descriptor: Arc<ShardDescriptor>,
    key: Bytes,
    /// A revision of the catalog at which the table had the name in the request.
    named_at: Timestamp,
}

impl CachedGet {
    /// Whether one confirmation serves both gets.
    pub fn shares_group_with(&self, other: &CachedGet) -> bool {
        self.shard.shares_group_with(&other.shard)
    }

    /// Tells the stopwatch of the current call which shard serves it.
    pub fn note_place(&self) {
        Stopwatch::note_place(self.descriptor.table, self.descriptor.id);
    }

    fn read(&self) -> Option<Served<Option<Versioned>>> {
        let served = self.shard.read_cached(self.descriptor.epoch, &self.key)?;
        let is_small = served.body.as_ref().is_none_or(|found| found.value.len() <= VALUE_BYTES_MAX);
        (is_small && self.shard.fence() <= self.named_at).then_some(served)
    }
}

impl Router {
    /// Looks for a key in the memory of this node. `meant` is the id of the table, if the caller knows it.
    pub fn find_cached(&self, table: &str, meant: Option<TableId>, key: &[u8]) -> Option<CachedGet> {
        let directory = self.member.directory();
        let entry = directory.table_by_name(table).filter(|entry| entry.descriptor.view.is_none())?;
        if table == SYSTEM_TABLE || meant.is_some_and(|meant| meant != entry.descriptor.id) {
            return None;
        }
        if directory.feeding_mirror(entry.descriptor.id).is_some()
            || first_copies::refusal(&directory, entry, Timestamp::MAX).is_some()
        {
            return None;
        }

        let key = entry.layout.encode(key);
        let descriptor = entry.shards.locate(&key).clone();
        let shard = self.member.replicas().get(descriptor.id).filter(|shard| shard.is_leader())?;
        let get = CachedGet { shard, descriptor, key, named_at: named_at(&directory, entry).ok()? };
        (get.read()?.age? <= PROOF_AGE_MAX).then_some(get)
    }

    /// Confirms the leadership once for gets of one group, and reads their keys again. Returns a result for each get.
    pub async fn answer_cached(&self, gets: &[CachedGet], deadline: Instant) -> Vec<Option<Answer<Option<Versioned>>>> {
        let Some(first) = gets.first() else { return Vec::new() };
        assert!(gets.iter().all(|get| get.shares_group_with(first)), "one confirmation serves one group");
        if !planted::is(Bug::EarlierConfirmation) && first.shard.catch_up_for(gets.len(), deadline).await.is_err() {
            return vec![None; gets.len()];
        }

        // The first read came before the confirmation, so only this second one is linearizable.
        let answer = |get: &CachedGet| {
            let served = get.read()?;
            self.check_claim(get.descriptor.table, &get.shard, false).ok()?;

            self.requests.read.increment(1);
            self.requests.batched.increment(1);
            get.shard.load().count(&get.key);

            let header = self.header(&served, &get.descriptor);
            self.member.clock().observe(header.as_of);
            Some(Answer { header, body: served.body })
        };
        gets.iter().map(answer).collect()
    }
}

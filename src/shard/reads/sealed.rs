//! Reads of the last state of a sealed replica, for clients that accept any age.

use bytes::Bytes;
use trivet_base::types::{ReadLevel, Result, Timestamp, Versioned};

use super::{Lookups, PageRequest, ShardPage};
use crate::applying::evaluate::live;
use crate::handle::{Served, Shard};
use crate::state::State;
use crate::transactions::KeySpan;

impl Shard {
    /// Whether the replica is sealed for a merge or for a carrier.
    pub fn is_sealed(&self) -> bool {
        self.shared.state.load().sealed_for.is_some()
    }

    /// Reads encoded keys from the last state of a sealed replica. The answer has no age, because another shard may
    /// own the keys by now. `hold` is as for [`Shard::read_within`].
    pub async fn read_sealed(
        &self,
        keys: &[Bytes],
        hold: impl Fn(usize) -> Result<()>,
    ) -> Result<Served<Vec<Option<Versioned>>>> {
        let state = self.state();
        if !keys.iter().all(|key| state.start <= *key && *key < state.end) {
            return Err(self.wrong_epoch());
        }

        let now_ms = self.clock.wall_ms().max(state.last_timestamp.millis());
        let at = KeySpan::Keys(keys).resolved(&state).max(state.horizon);
        let mut values = Vec::with_capacity(keys.len());
        let mut bytes = 0;
        let mut lookups = Lookups::new(&self.engine, keys, at);
        while let Some(version) = lookups.next().await? {
            let value = live(version, now_ms);
            bytes += value.as_ref().map_or(0, |found| found.value.len());
            hold(bytes)?;
            values.push(value);
        }

        self.served_sealed(values, at, &state)
    }

    /// Like [`Shard::read_sealed`], for one page of a range.
    pub async fn scan_sealed(&self, page: PageRequest) -> Result<Served<ShardPage>> {
        let state = self.state();
        if page.start < state.start || state.end < page.end {
            return Err(self.wrong_epoch());
        }

        let now_ms = self.clock.wall_ms().max(state.last_timestamp.millis());
        let at = state.resolved_within(&page.start, &page.end).max(state.horizon);
        let (page, _) = self.scan_at(&page, at, now_ms).await?;
        self.served_sealed(page, at, &state)
    }

    fn served_sealed<T>(&self, body: T, at: Timestamp, state: &State) -> Result<Served<T>> {
        self.check_undamaged()?;
        if !self.is_still_readable(ReadLevel::Any, at, state.epoch)? {
            return Err(self.wrong_epoch());
        }
        Ok(self.served_at(body, (ReadLevel::Any, at), state, None))
    }
}

//! The transaction of one key: reads a value, and replaces it if no other client has written it meanwhile.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Action, Condition, Level, Operation, Result, Test, Versioned, Write};

use super::Committed;
use super::contention::Contention;
use crate::Table;
use crate::table::edits::millis;

/// How long an updated value lives.
#[derive(Clone, Copy)]
enum Lifetime {
    Kept,
    Limited(Duration),
    Unlimited,
}

impl Table {
    /// Replaces the value of a key by the result of `change`, which gets `None` for an absent key. If another client
    /// writes the key meanwhile, `change` runs again. It always gets the newest value, whatever this handle accepts.
    ///
    /// The key keeps its expiry, or stays without one. A new key gets the table's default time to live.
    ///
    /// Errors: those of `change`, after which nothing is written; `CONFLICT` if the conflicts last until the timeout.
    pub async fn update(
        &self,
        key: impl Into<Bytes>,
        change: impl FnMut(Option<Bytes>) -> Result<Bytes>,
    ) -> Result<Committed<Bytes>> {
        self.update_for(key.into(), Lifetime::Kept, change).await
    }

    /// Like [`Table::update`], and gives the key this time to live, or with `None` removes its expiry.
    pub async fn update_ttl(
        &self,
        key: impl Into<Bytes>,
        ttl: Option<Duration>,
        change: impl FnMut(Option<Bytes>) -> Result<Bytes>,
    ) -> Result<Committed<Bytes>> {
        self.update_for(key.into(), ttl.map_or(Lifetime::Unlimited, Lifetime::Limited), change).await
    }

    async fn update_for(
        &self,
        key: Bytes,
        lifetime: Lifetime,
        mut change: impl FnMut(Option<Bytes>) -> Result<Bytes>,
    ) -> Result<Committed<Bytes>> {
        let mut contention = Contention::new(&self.core.clock, self.timeout);
        loop {
            let old = self.strict().within(contention.left()).get(key.clone()).await?.body;
            let value = change(old.as_ref().map(|old| old.value.clone()))?;

            let level = self.core.topologies.current().as_ref().map(|map| map.level).unwrap_or_default();
            let actions = lifetime.actions(value.clone(), old.as_ref(), level, self.core.clock.wall_ms());
            let test = old.map_or(Test::Absent, |old| Test::Version(old.timestamp));
            let write = Write {
                request: None,
                conditions: vec![Condition { key: key.clone(), test }],
                operations: actions.into_iter().map(|action| Operation { key: key.clone(), action }).collect(),
            };

            let outcome = self.within(contention.left()).batch(write).await?.body;
            if outcome.applied {
                return Ok(Committed { value, version: outcome.timestamp });
            }
            contention.pause().await?;
        }
    }
}

impl Lifetime {
    /// The actions that store a value with this lifetime in a cluster of this level.
    fn actions(self, value: Bytes, old: Option<&Versioned>, level: Level, now_ms: u64) -> Vec<Action> {
        let put = |ttl_ms| Action::Put { value: value.clone(), ttl_ms };
        match (self, old.map(|old| old.expires_ms)) {
            (Lifetime::Limited(ttl), _) => vec![put(Some(millis(ttl)))],
            (Lifetime::Kept, None) => vec![put(None)],
            (Lifetime::Kept, Some(_)) if level >= Level::REPLACING => vec![Action::Replace { value }],
            (Lifetime::Kept, Some(Some(end_ms))) => vec![put(Some(end_ms.saturating_sub(now_ms).max(1)))],
            _ if level >= Level::TRANSACTIONS => vec![put(None), Action::Expire { ttl_ms: None }],
            // Below that level, no table has a default time to live.
            _ => vec![put(None)],
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Timestamp;

    use super::*;

    #[test]
    fn an_update_keeps_the_expiry_in_older_clusters() {
        let put = |ttl_ms| Action::Put { value: "new".into(), ttl_ms };
        let actions = |expires_ms, level| {
            let old = Versioned { timestamp: Timestamp(1), value: "old".into(), expires_ms };
            Lifetime::Kept.actions("new".into(), Some(&old), level, 100)
        };
        assert_eq!(actions(None, Level::FIRST), [put(None)]);
        assert_eq!(actions(None, Level::TRANSACTIONS), [put(None), Action::Expire { ttl_ms: None }]);
        assert_eq!(actions(Some(130), Level::TRANSACTIONS), [put(Some(30))]);
        assert_eq!(actions(Some(90), Level::TRANSACTIONS), [put(Some(1))]);
    }
}

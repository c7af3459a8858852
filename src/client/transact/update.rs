//! The transaction of one key: reads a value, and replaces it if no other client has written it meanwhile.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Action, Condition, Operation, Result, Test, Write};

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

            let actions = lifetime.actions(value.clone(), old.is_some());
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
    /// The actions that store a value with this lifetime.
    fn actions(self, value: Bytes, exists: bool) -> Vec<Action> {
        match self {
            Lifetime::Kept if exists => vec![Action::Replace { value }],
            Lifetime::Kept => vec![Action::Put { value, ttl_ms: None }],
            Lifetime::Limited(ttl) => vec![Action::Put { value, ttl_ms: Some(millis(ttl)) }],
            // A put alone would get the table's default time to live.
            Lifetime::Unlimited => vec![Action::Put { value, ttl_ms: None }, Action::Expire { ttl_ms: None }],
        }
    }
}

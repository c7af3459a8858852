//! Calls that spare the caller a transfer of the whole value: bounded counters, patches, changes of a time to live, and
//! conditional reads.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{
    Action, Answer, Condition, FieldChange, Operation, Outcome, Result, Test, Timestamp, Versioned, Write,
};

use crate::Table;

/// The bounds and the time to live of a counter, for [`Table::increment_with`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counter {
    /// Smallest sum allowed.
    pub min: Option<i64>,
    /// Greatest sum allowed.
    pub max: Option<i64>,
    /// Time to live, if the increment creates the key. An existing key keeps its expiry.
    pub ttl: Option<Duration>,
}

/// The result of [`Table::get_unless`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refreshed {
    /// The key still has the caller's version.
    Unchanged,
    /// The key has another version.
    Changed(Versioned),
    /// The key has no value.
    Absent,
}

impl Table {
    /// Reads one key at the level of the handle, but transfers no value if the key still has the version `known`.
    ///
    /// The read always goes to the cluster: it uses neither the near cache nor the answer of another caller, and
    /// accepts no older state or default value. A weak read level can return a version that is older than `known`.
    pub async fn get_unless(&self, key: impl Into<Bytes>, known: Timestamp) -> Result<Answer<Refreshed>> {
        let Answer { header, body } = self.get_omitting(key.into(), known).await?;
        let body = match body {
            Some(found) if found.timestamp == known => Refreshed::Unchanged,
            Some(found) => Refreshed::Changed(found),
            None => Refreshed::Absent,
        };
        Ok(Answer { header, body })
    }

    /// Adds `delta` to the key's value, which must be a decimal integer, but only if the sum lies within the bounds. A
    /// missing key counts as zero. The outcome is that of [`Table::increment_at_least`].
    pub async fn increment_with(&self, key: impl Into<Bytes>, delta: i64, counter: Counter) -> Result<Answer<Outcome>> {
        let action = match counter {
            Counter { min: None, max: None, ttl: None } => Action::Increment { delta },
            Counter { min, max, ttl } => Action::Add { delta, min, max, ttl_ms: ttl.map(millis) },
        };
        self.single(key.into(), action).await
    }

    /// Changes fields of a JSON object, if the key passes all `tests`. The other fields keep their bytes, and the key
    /// keeps its expiry. [`Outcome::applied`] says whether the tests passed.
    ///
    /// Errors: `NOT_A_DOCUMENT` if the key is absent, holds no JSON object, or a change is not possible.
    pub async fn patch(
        &self,
        key: impl Into<Bytes>,
        changes: Vec<FieldChange>,
        tests: Vec<Test>,
    ) -> Result<Answer<Outcome>> {
        let key = key.into();
        let conditions = tests.into_iter().map(|test| Condition { key: key.clone(), test }).collect();
        let operations = vec![Operation { key, action: Action::Patch { changes } }];
        self.batch(Write { request: None, conditions, operations }).await
    }

    /// Gives a key another time to live, or with `None` removes it. The value stays and gets a new version.
    /// [`Outcome::applied`] is false if the key is absent.
    pub async fn expire(&self, key: impl Into<Bytes>, ttl: Option<Duration>) -> Result<Answer<Outcome>> {
        self.single(key.into(), Action::Expire { ttl_ms: ttl.map(millis) }).await
    }

    /// Sets a key that never expires, although the table has a default time to live.
    pub async fn put_without_ttl(&self, key: impl Into<Bytes>, value: impl Into<Bytes>) -> Result<Answer<Outcome>> {
        let key = key.into();
        let actions = [Action::Put { value: value.into(), ttl_ms: None }, Action::Expire { ttl_ms: None }];
        let operations = actions.map(|action| Operation { key: key.clone(), action }).into();
        self.batch(Write { request: None, conditions: Vec::new(), operations }).await
    }
}

/// A time to live in whole milliseconds.
pub(crate) fn millis(ttl: Duration) -> u64 {
    u64::try_from(ttl.as_millis()).unwrap_or(u64::MAX)
}

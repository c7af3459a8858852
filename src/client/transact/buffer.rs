//! What one run of a transaction's closure has read, and what it wants to write.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::document;
use trivet_base::types::{
    Action, Condition, Error, Operation, Reason, Result, TRANSACTION_BYTES_MAX, Test, Timestamp, Transaction, Versioned,
};

use crate::queue::{NewJob, Queue};

/// The reads and writes of a run.
#[derive(Default)]
pub(super) struct TransactionBuffer {
    /// The state that each key had when it was first read, by table and key.
    read: BTreeMap<(String, Bytes), Option<Versioned>>,
    /// The version at which the latest read was answered.
    pub(super) read_at: Timestamp,
    pub(super) required: Vec<(String, Condition)>,
    pub(super) operations: Vec<(String, Operation)>,
    pub(super) jobs: Vec<(Queue, NewJob)>,
}

impl TransactionBuffer {
    /// Number of keys that were read.
    pub(super) fn reads(&self) -> usize {
        self.read.len()
    }

    pub(super) fn needs_commit(&self) -> bool {
        !self.operations.is_empty() || !self.jobs.is_empty() || !self.required.is_empty()
    }

    /// Remembers the answer to a read. Of two concurrent reads of a key, the first counts.
    pub(super) fn note(&mut self, table: &str, key: Bytes, found: Option<Versioned>, as_of: Timestamp) {
        self.read.entry((table.to_owned(), key)).or_insert_with(|| {
            self.read_at = as_of;
            found
        });
    }

    /// A transaction without operations that is applied if no key has changed since it was read.
    pub(super) fn validation(&self) -> Transaction {
        self.read.iter().fold(Transaction::default(), |transaction, ((table, key), found)| {
            let test = found.as_ref().map_or(Test::Absent, |found| Test::Version(found.timestamp));
            transaction.when(table, key.clone(), test)
        })
    }

    /// The state of a key after the buffered operations. `None` if that depends on a read that was not made yet.
    pub(super) fn state(&self, table: &str, key: &Bytes) -> Option<Result<Option<Versioned>>> {
        let own = self.operations.iter().filter(|(of, operation)| of == table && operation.key == *key);
        let own: Vec<&Operation> = own.map(|(_, operation)| operation).collect();

        // After a put or a delete, the stored value no longer matters, so no read is needed.
        let replaced =
            own.iter().rposition(|operation| matches!(operation.action, Action::Put { .. } | Action::Delete));
        let before = match replaced {
            Some(_) => None,
            None => self.read.get(&(table.to_owned(), key.clone()))?.clone(),
        };

        Some(own[replaced.unwrap_or(0)..].iter().try_fold(before, |state, operation| {
            let value = value_after(table, operation, state.map(|state| state.value))?;
            Ok(value.map(|value| Versioned { timestamp: Timestamp::ZERO, value, expires_ms: None }))
        }))
    }
}

/// The value that a shard would store after this operation.
fn value_after(table: &str, operation: &Operation, before: Option<Bytes>) -> Result<Option<Bytes>> {
    let refused = |reason, why: &str| Error::new(reason, format!("{} {why}", named(table, operation)));
    let sum = |delta: i64| {
        let integer = |value: &Bytes| std::str::from_utf8(value).ok()?.parse::<i64>().ok();
        let sum = before.as_ref().map_or(Some(0), integer).and_then(|integer| integer.checked_add(delta));
        sum.ok_or_else(|| refused(Reason::NotAnInteger, "holds no decimal 64-bit integer, or the sum overflows"))
    };

    Ok(Some(match &operation.action {
        Action::Put { value, .. } => value.clone(),
        Action::Delete => return Ok(None),
        Action::Increment { delta } => sum(*delta)?.to_string().into(),
        Action::Add { delta, min, max, .. } => {
            let sum = sum(*delta)?;
            if min.is_some_and(|min| sum < min) || max.is_some_and(|max| sum > max) {
                return Err(impossible(table, operation));
            }
            sum.to_string().into()
        }
        Action::Patch { changes } => {
            document::check_changes(changes)?;
            let before = before.as_ref().ok_or_else(|| refused(Reason::NotADocument, "is absent: put it first"))?;
            document::patched(before, changes, TRANSACTION_BYTES_MAX)?
        }
        Action::Expire { .. } => before.clone().ok_or_else(|| impossible(table, operation))?,
        Action::Rollback { .. } | Action::Replace { .. } => unreachable!("a closure cannot make this action"),
    }))
}

/// The error for an operation that keeps its transaction from being applied.
pub(super) fn impossible(table: &str, operation: &Operation) -> Error {
    let why = match operation.action {
        Action::Expire { .. } => "is absent, so it cannot get a time to live",
        _ => "would get a sum beyond its bounds",
    };
    Error::new(Reason::PreconditionFailed, format!("{} {why}; nothing was written", named(table, operation)))
}

fn named(table: &str, operation: &Operation) -> String {
    format!("the key '{}' of {table}", operation.key.escape_ascii())
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{FieldChange, FieldEdit};

    use super::*;

    /// The value of a key that had `stored` after these actions, or the reason of the refusal.
    fn after(stored: Option<&'static str>, actions: Vec<Action>) -> std::result::Result<Option<Bytes>, Reason> {
        let mut buffer = TransactionBuffer::default();
        let found = stored.map(|value| Versioned { timestamp: Timestamp(5), value: value.into(), expires_ms: None });
        buffer.note("t", "k".into(), found, Timestamp(6));
        buffer.operations =
            actions.into_iter().map(|action| ("t".into(), Operation { key: "k".into(), action })).collect();
        buffer.operations.push(("other".into(), Operation { key: "k".into(), action: Action::Delete }));
        let state = buffer.state("t", &"k".into()).expect("it was read");
        state.map(|state| state.map(|state| state.value)).map_err(|error| error.reason)
    }

    #[test]
    fn a_run_reads_its_own_writes() {
        let put = |value: &'static str| Action::Put { value: value.into(), ttl_ms: None };
        let take = || Action::Add { delta: -1, min: Some(0), max: None, ttl_ms: None };
        let patch =
            || Action::Patch { changes: vec![FieldChange { path: "n".into(), edit: FieldEdit::Add("1".into()) }] };
        assert_eq!(after(Some("1"), vec![]), Ok(Some("1".into())));
        assert_eq!(after(Some("1"), vec![take(), Action::Expire { ttl_ms: None }]), Ok(Some("0".into())));
        assert_eq!(after(Some("1"), vec![take(), take()]), Err(Reason::PreconditionFailed));
        assert_eq!(after(Some("x"), vec![take()]), Err(Reason::NotAnInteger));
        assert_eq!(after(Some("x"), vec![Action::Delete, Action::Increment { delta: 2 }]), Ok(Some("2".into())));
        assert_eq!(after(None, vec![put(r#"{"n":1.50}"#), patch()]), Ok(Some(r#"{"n":2.50}"#.into())));
        assert_eq!(after(None, vec![patch()]), Err(Reason::NotADocument));
        assert_eq!(after(None, vec![put("a"), Action::Delete]), Ok(None));
    }

    #[test]
    fn only_a_key_whose_stored_value_matters_is_read_and_validated() {
        let mut buffer = TransactionBuffer::default();
        buffer.operations.push(("t".into(), Operation { key: "a".into(), action: Action::Delete }));
        buffer.operations.push(("t".into(), Operation { key: "b".into(), action: Action::Increment { delta: 1 } }));
        assert_eq!((buffer.state("t", &"a".into()), buffer.state("t", &"b".into())), (Some(Ok(None)), None));
        buffer.note("t", "b".into(), None, Timestamp(1));
        let later = Versioned { timestamp: Timestamp(2), value: "7".into(), expires_ms: None };
        buffer.note("t", "b".into(), Some(later), Timestamp(2));
        assert_eq!(buffer.validation(), Transaction::default().when("t", "b", Test::Absent));
    }
}

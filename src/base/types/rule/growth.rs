//! Classifies what a request may add to the tables of a quota.
//!
//! A service of the nodes marks its begun work. Clients run queues, so a node recognizes the steps of a job by the form of
//! their writes. Any client can imitate that form, so the node also limits the bytes of such writes.

use super::Rule;
use crate::types::{Action, Condition, FieldEdit, Operation, QUEUE_TABLE_PREFIX, Request, Test};

/// The row of a queue that records the hold of its jobs after a recovery.
const RECOVERED: &[u8] = b"recovered";
/// A stored version has at most about this many bytes besides its key and value.
const VERSION_BYTES: usize = 50;

/// What a request may add to the bytes that a quota counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Growth {
    /// The request only reads or removes data, or writes to other tables.
    Nothing,
    /// The request continues an existing job, or begun work of a service.
    BegunWork {
        /// An upper bound of the added bytes.
        bytes: u64,
    },
    /// The request may add other data.
    NewData,
}

/// The conditions and operations of a batch or transaction, each with its table.
struct WriteParts<'a> {
    conditions: Vec<(&'a str, &'a Condition)>,
    operations: Vec<(&'a str, &'a Operation)>,
}

impl Rule {
    /// What a request to `table` may add to the tables of the rule's quota. `is_begun` is the mark of a service.
    #[doc(hidden)]
    pub fn growth_by(&self, table: &str, request: &Request, is_begun: bool) -> Growth {
        let parts = match request {
            Request::Write(write) if self.counts_bytes_of(table) => WriteParts {
                conditions: write.conditions.iter().map(|condition| (table, condition)).collect(),
                operations: write.operations.iter().map(|operation| (table, operation)).collect(),
            },
            Request::Transact(whole) if whole.operations.iter().any(|(table, _)| self.counts_bytes_of(table)) => {
                WriteParts {
                    conditions: whole.conditions.iter().map(|(table, part)| (table.as_str(), part)).collect(),
                    operations: whole.operations.iter().map(|(table, part)| (table.as_str(), part)).collect(),
                }
            }
            Request::Feed(feed) if self.counts_bytes_of(table) && feed.rows.iter().any(|(_, row)| row.is_some()) => {
                return Growth::NewData;
            }
            _ => return Growth::Nothing,
        };

        let mut bytes = 0;
        for &(table, operation) in parts.operations.iter().filter(|(table, _)| self.counts_bytes_of(table)) {
            if self.adds_nothing(&operation.action) {
                continue;
            }
            let is_marked = is_begun && !table.starts_with(QUEUE_TABLE_PREFIX);
            if !is_marked && !parts.continues_job(table, operation) {
                return Growth::NewData;
            }
            bytes += (operation.key.len() + operation.action.bytes() + VERSION_BYTES) as u64;
        }
        if bytes == 0 { Growth::Nothing } else { Growth::BegunWork { bytes } }
    }

    fn adds_nothing(&self, action: &Action) -> bool {
        match action {
            Action::Delete => true,
            // The other actions store the whole value again, so a loop of them would grow the history without bound.
            _ if self.limits_history() => false,
            Action::Expire { .. } => true,
            Action::Patch { changes } => changes.iter().all(|change| change.edit == FieldEdit::Remove),
            _ => false,
        }
    }
}

impl WriteParts<'_> {
    /// The conditions on the rows of one table.
    fn conditions_on(&self, table: &str) -> impl Iterator<Item = &Condition> {
        self.conditions.iter().filter(move |(name, _)| *name == table).map(|(_, condition)| *condition)
    }

    /// Whether an operation belongs to a step of an existing job, or to the bookkeeping of its queue.
    fn continues_job(&self, table: &str, operation: &Operation) -> bool {
        if !table.starts_with(QUEUE_TABLE_PREFIX) || !matches!(operation.action, Action::Put { .. }) {
            return false;
        }

        let changes_row = self.conditions_on(table).any(|condition| matches!(condition.test, Test::Version(_)));
        let adds_job = self.conditions_on(table).any(|it| it.test == Test::Absent && it.key.starts_with(b"job/"));
        (changes_row && !adds_job) || is_position_of_lane(&operation.key) || operation.key == RECOVERED
    }
}

fn is_position_of_lane(key: &[u8]) -> bool {
    matches!(key.strip_prefix(b"head/").or(key.strip_prefix(b"floor/")), Some([b'{', _, b'}']))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use serde_json::json;

    use super::*;
    use crate::types::{FieldChange, Timestamp, Transaction};

    const EXISTS: Test = Test::Version(Timestamp(7));

    fn put() -> Action {
        Action::Put { value: Bytes::from_static(b"value"), ttl_ms: None }
    }

    fn add() -> Action {
        Action::Add { delta: 1, min: None, max: None, ttl_ms: None }
    }

    fn write() -> Transaction {
        Transaction::default()
    }

    /// The growth under a quota of all tables but `other`. `setting` is `quota` or `history_quota`.
    fn growth(setting: &str, transaction: Transaction) -> Growth {
        growth_of(setting, transaction, false)
    }

    fn growth_of(setting: &str, transaction: Transaction, is_begun: bool) -> Growth {
        let fields = json!({"match": {"table": "*"}, "except": {"table": "other"}, setting: "1kB"});
        let rule = Rule::from_written("q", fields, false, &|_| Ok(0)).expect("a rule");
        rule.growth_by("", &Request::Transact(transaction), is_begun)
    }

    #[test]
    fn every_action_that_can_store_a_value_is_new_data() {
        let patch = |edit| Action::Patch { changes: vec![FieldChange { path: "a".to_owned(), edit }] };
        let replace = Action::Replace { value: Bytes::new() };
        let rollback = Action::Rollback { to: Timestamp(1) };
        let set = patch(FieldEdit::Set("1".into()));
        for action in [put(), add(), Action::Increment { delta: 1 }, replace, rollback, set] {
            let changing = |table| write().when(table, "k", EXISTS).then(table, "k", action.clone());
            assert_eq!(growth("quota", changing("t")), Growth::NewData, "{action:?}");
            assert_eq!(growth("quota", changing("other")), Growth::Nothing, "{action:?}");
        }

        for (action, in_history) in [
            (Action::Delete, Growth::Nothing),
            (Action::Expire { ttl_ms: None }, Growth::NewData),
            (patch(FieldEdit::Remove), Growth::NewData),
        ] {
            assert_eq!(growth("quota", write().then("t", "k", action.clone())), Growth::Nothing);
            assert_eq!(growth("history_quota", write().then("t", "k", action)), in_history);
        }
    }

    #[test]
    fn begun_work_needs_the_mark_of_a_service_or_an_existing_job_and_carries_nothing_else() {
        let payment = write().when("t", "o", EXISTS).then("t", "o", put());
        let step = write().when("queue.q", "job/{0}a", EXISTS).then("queue.q", "job/{0}a", put());
        assert_eq!(growth_of("quota", payment.clone(), true), Growth::BegunWork { bytes: 56 });
        for begun in [step.clone().then("queue.q", "due/{0}1/a", put()), write().then("queue.q", "recovered", put())] {
            assert!(matches!(growth("quota", begun.clone()), Growth::BegunWork { .. }), "{begun:?}");
        }

        let new_job = write().when("queue.q", "job/{0}b", Test::Absent).then("queue.q", "job/{0}b", put());
        assert_eq!(growth_of("quota", new_job, true), Growth::NewData);
        for new in [
            payment,
            step.clone().when("queue.q", "job/{0}b", Test::Absent).then("queue.q", "job/{0}b", put()),
            step.then("queue.q", "job/{0}a", Action::Rollback { to: Timestamp(1) }),
        ] {
            assert_eq!(growth("quota", new.clone()), Growth::NewData, "{new:?}");
        }
    }
}

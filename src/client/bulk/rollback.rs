//! Returns many keys to their state at an earlier moment.
//!
//! Two scans run side by side, one as of the moment and one of the present. Each key that differs gets a rollback
//! operation, on the condition that it still has the version which the scan saw. A restored key has its old value and
//! expiry, so a second run finds no difference in it. That is why an interrupted rollback needs no checkpoint.

use std::collections::VecDeque;

use bytes::Bytes;
use futures::{StreamExt, stream};
use trivet_base::keyspace::{self, Layout};
use trivet_base::types::{
    Action, Condition, Error, Limits, Operation, Partitioning, ReadLevel, Reason, Result, Row, ScanBounds, Test,
    Timestamp, Versioned, Write,
};

use crate::bulk::{Mismatch, TableComparison, TableReader};
use crate::{Admin, Table};

/// Number of keys that are written at the same time if the rollback is not atomic.
const WRITES_MAX: usize = 256;
/// Maximum number of keys in [`RollbackReport::conflict_keys`].
const CONFLICT_KEYS_MAX: usize = 10;

/// A key whose present state differs from its state at the moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The key as clients write it, not encoded.
    pub key: Bytes,
    /// The present value. `None` if the key is absent now.
    pub now: Option<Versioned>,
    /// The value to restore. `None` if the key was absent, or if that value has expired since.
    pub then: Option<Versioned>,
    /// Whether the key had a value at the moment, and that value has expired since.
    pub expired: bool,
}

impl Difference {
    /// The effect of a rollback at the time `wall_ms` on a key that had the state `then` at the moment.
    pub fn new(key: Bytes, now: Option<Versioned>, then: Option<Versioned>, wall_ms: u64) -> Difference {
        let expired = then.as_ref().and_then(|then| then.expires_ms).is_some_and(|end| end <= wall_ms);
        Difference { key, now, then: then.filter(|_| !expired), expired }
    }
}

/// The result of [`Rollback::apply`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RollbackReport {
    /// Number of keys that have their earlier value again.
    pub restored: u64,
    /// Number of keys that were deleted.
    pub deleted: u64,
    /// Number of keys that were written after their comparison. They keep their new values.
    pub conflicts: u64,
    /// The first ten of these keys.
    pub conflict_keys: Vec<Bytes>,
    /// Whether all changes were sent as one batch. After a conflict, such a rollback has changed nothing.
    pub atomic: bool,
}

/// A rollback that has changed nothing yet. It holds two pages of rows and the keys of one batch in memory.
pub struct Rollback {
    table: Table,
    to: Timestamp,
    limits: Limits,
    comparison: TableComparison,
    /// The differences that the comparison has found, and that `next_difference` has not returned yet.
    mismatches: VecDeque<Mismatch>,
    is_tag: bool,
    /// Selects the differences that stay.
    is_left_out: fn(&Difference) -> bool,
    /// Number of operations and conditions for the differences found so far.
    parts: usize,
    /// Bytes of their keys and of the values to restore.
    bytes: usize,
}

/// The write of one difference.
struct KeyRollback {
    condition: Condition,
    deletes: bool,
}

impl Table {
    /// Prepares a rollback of the keys within the bounds to their state at `to`. Keys that were created since then will
    /// be deleted, and deleted ones will return.
    ///
    /// Errors: `HISTORY_TRIMMED` if a shard's history does not reach back to `to`; `READ_ONLY_TABLE` for a view or a
    /// protected table; `INVALID_REQUEST` for a tag that no key can have.
    pub async fn plan_rollback(&self, bounds: ScanBounds, to: Timestamp) -> Result<Rollback> {
        let admin = Admin::new(self.core.clone());
        let descriptor = admin.table(self.name()).await?.table;
        if descriptor.view.is_some() {
            let text = format!("{} is a view, whose rows follow from its sources: roll those back", self.name());
            return Err(Error::new(Reason::ReadOnlyTable, text));
        }
        if let Some(member) = descriptor.reserved_for().filter(|_| !self.origin.overrides_protection) {
            let text = format!(
                "the table {name} belongs to the service {}, whose tables are only rolled back whole and together: run \
                 `trivet rollback {name} --all`",
                member.set,
                name = self.name()
            );
            return Err(Error::new(Reason::ReadOnlyTable, text));
        }
        // In a hash table no tag contains `{…}`, so this rollback would match no key. Range tables allow braces.
        if let ScanBounds::Tag(tag) = &bounds
            && descriptor.partitioning == Partitioning::Hash
            && keyspace::tag(tag) != &tag[..]
        {
            let inner = String::from_utf8_lossy(keyspace::tag(tag));
            return Err(Error::invalid(format!("no key can have this tag: leave out the braces, and write {inner}")));
        }

        let table = self.strict();
        let past = table.at(ReadLevel::AsOf(to));
        // Each shard trims its own history. So all of them are asked before the first one is changed.
        past.count(bounds.clone()).await?;
        let limits = admin.limits().await?;

        let layout = Layout::of(&descriptor);
        let end = layout.table_range().1;
        let start = layout.scan_range(&bounds)?.ranges.first().map_or(&end, |(start, _)| start).clone();
        let then = TableReader::as_of(table.clone(), layout.clone(), to).within(bounds.clone());
        let now = TableReader::newest(table.clone(), layout).within(bounds.clone());
        // A row that has expired since the moment takes part, because a difference reports it.
        let comparison = TableComparison::new(then, now, start..end, 0);

        let is_tag = matches!(bounds, ScanBounds::Tag(_));
        let mismatches = VecDeque::new();
        Ok(Rollback { table, to, limits, comparison, mismatches, is_tag, is_left_out: |_| false, parts: 0, bytes: 0 })
    }
}

impl Rollback {
    /// Leaves the keys of some differences as they are.
    #[doc(hidden)]
    pub fn leaving_out(self, is_left_out: fn(&Difference) -> bool) -> Rollback {
        Rollback { is_left_out, ..self }
    }

    /// The next key that the rollback would change, or `None` at the end. [`Rollback::apply`] leaves out the keys that
    /// this method has returned.
    pub async fn next_difference(&mut self) -> Result<Option<Difference>> {
        loop {
            let Some(Mismatch { key, wanted, found }) = self.mismatches.pop_front() else {
                let Some(compared) = self.comparison.step().await? else { return Ok(None) };
                self.mismatches = compared.mismatches.into();
                continue;
            };

            let now = found.and_then(versioned);
            let then = wanted.and_then(versioned);
            let found = Difference::new(key, now, then, self.table.core.clock.wall_ms());
            if (found.now.is_some() || found.then.is_some()) && !(self.is_left_out)(&found) {
                // Each difference needs a condition and an operation, and both carry the key.
                self.parts = self.parts.saturating_add(2);
                let bytes = 2 * found.key.len() + found.then.as_ref().map_or(0, |then| then.value.len());
                self.bytes = self.bytes.saturating_add(bytes);
                return Ok(Some(found));
            }
        }
    }

    /// Whether the differences found so far belong to one tag and fit into one batch.
    pub fn is_atomic(&self) -> bool {
        self.is_tag && self.parts <= self.limits.batch_operations_max && self.bytes <= self.limits.batch_bytes_max
    }

    /// Changes the keys: in one batch if they [fit](Rollback::is_atomic), otherwise each on its own. A key that was
    /// written after its comparison is left alone and counts as a conflict.
    ///
    /// After an error, some keys may have changed. Plan and apply the same rollback again to complete it.
    pub async fn apply(mut self) -> Result<RollbackReport> {
        let mut report = RollbackReport::default();
        let mut rollbacks = Vec::new();
        while let Some(Difference { key, now, then, .. }) = self.next_difference().await? {
            let test = now.map_or(Test::Absent, |now| Test::Version(now.timestamp));
            // The key is copied, because it would keep its whole page in memory.
            let condition = Condition { key: Bytes::copy_from_slice(&key), test };
            rollbacks.push(KeyRollback { condition, deletes: then.is_none() });

            // While one batch may still hold all changes, nothing is written.
            if !self.is_atomic() && rollbacks.len() >= WRITES_MAX {
                self.write_each(std::mem::take(&mut rollbacks), &mut report).await?;
            }
        }

        report.atomic = self.is_atomic();
        if report.atomic && !rollbacks.is_empty() {
            report.add(&rollbacks, write(&self.table, self.to, &rollbacks).await?);
        } else {
            self.write_each(rollbacks, &mut report).await?;
        }
        Ok(report)
    }

    async fn write_each(&self, rollbacks: Vec<KeyRollback>, report: &mut RollbackReport) -> Result<()> {
        let table = &self.table;
        let to = self.to;
        let writes = stream::iter(rollbacks).map(|rollback: KeyRollback| async move {
            let rollbacks = [rollback];
            write(table, to, &rollbacks).await.map(|conflict| (rollbacks, conflict))
        });

        let mut writes = writes.buffer_unordered(WRITES_MAX);
        while let Some(written) = writes.next().await {
            let (rollbacks, conflict) = written?;
            report.add(&rollbacks, conflict);
        }
        Ok(())
    }
}

/// Rolls these keys back in one batch. If the batch is not applied, returns the key whose condition has failed.
async fn write(table: &Table, to: Timestamp, rollbacks: &[KeyRollback]) -> Result<Option<Bytes>> {
    let conditions: Vec<Condition> = rollbacks.iter().map(|rollback| rollback.condition.clone()).collect();
    let operation = |condition: &Condition| Operation { key: condition.key.clone(), action: Action::Rollback { to } };
    let operations = conditions.iter().map(operation).collect();

    let outcome = table.batch(Write { request: None, conditions, operations }).await?.body;
    if outcome.applied {
        return Ok(None);
    }

    let failed = outcome.observed.and_then(|observed| rollbacks.get(observed.condition as usize));
    let failed = failed.ok_or_else(|| Error::internal("unexpected response: no failed condition"))?;
    Ok(Some(failed.condition.key.clone()))
}

impl RollbackReport {
    fn add(&mut self, rollbacks: &[KeyRollback], conflict: Option<Bytes>) {
        if let Some(key) = conflict {
            self.conflicts += 1;
            self.conflict_keys.push(key);
            self.conflict_keys.truncate(CONFLICT_KEYS_MAX);
            return;
        }

        let deleted = rollbacks.iter().filter(|rollback| rollback.deletes).count();
        self.deleted += deleted as u64;
        self.restored += (rollbacks.len() - deleted) as u64;
    }
}

fn versioned(row: Row) -> Option<Versioned> {
    Some(Versioned { timestamp: row.timestamp, value: row.value?, expires_ms: row.expires_ms })
}

//! Runs an operation for many rows inside a transaction, and finds the bad ones.
//!
//! Each attempt runs under a savepoint. If the database rejects a value, the attempt is undone and halved. If a row
//! reads back differently or survives its deletion, the attempt is undone and repeated without that row.
//!
//! A row with an unexplained error is only a *suspect*. It is refused if the table takes another row, and then fails with
//! the suspect again. So a table that fails with all rows causes no dead letter. A trigger can also be broken for
//! some rows only, so the link retries these letters.

use std::collections::BTreeMap;

use super::fault::{Rejection, SqlFault};
use super::schema::TargetColumn;
use super::session::{Cells, Dialect, Value};
use super::statements::{End, TargetTable};
use crate::context::Failure;

/// Maximum number of rows of one attempt.
const ATTEMPT_ROWS_MAX: usize = 512;
/// Maximum number of suspects before the table must prove that it works.
const SUSPECTS_MAX: usize = 32;

/// The values of a row, and its index in the caller's list.
pub type IndexedRow = (usize, Vec<Value>);

/// What to do with the rows.
#[derive(Clone, Copy)]
pub enum RowOperation {
    /// Writes rows, and reads them back.
    Put,
    /// Deletes rows, and checks that they are gone.
    Delete,
    /// Reads this many columns.
    Read(usize),
}

/// The results of an operation, by the index of the row.
#[derive(Default)]
pub struct OperationResults {
    /// The rows that a read has found.
    pub stored: BTreeMap<usize, Cells>,
    /// The rows for which the operation had no effect.
    pub refused: BTreeMap<usize, Rejection>,
}

/// Rows that take effect together under one savepoint.
struct AttemptRows<'a> {
    items: Vec<&'a IndexedRow>,
    /// Whether this is the second attempt of a suspect.
    is_last_chance: bool,
}

impl<'a> AttemptRows<'a> {
    fn new(items: Vec<&'a IndexedRow>) -> AttemptRows<'a> {
        AttemptRows { items, is_last_chance: false }
    }
}

impl TargetTable {
    /// Runs an operation for all rows except the bad ones.
    pub async fn isolate(
        &mut self,
        operation: RowOperation,
        items: &[IndexedRow],
    ) -> Result<OperationResults, Failure> {
        let mut parts: Vec<AttemptRows<'_>> =
            items.chunks(ATTEMPT_ROWS_MAX).rev().map(Vec::from_iter).map(AttemptRows::new).collect();
        let mut results = OperationResults::default();
        let mut suspects = Vec::new();
        let mut has_taken_rows = false;
        while let Some(AttemptRows { mut items, is_last_chance }) = parts.pop() {
            self.session.run("SAVEPOINT attempt").await?;
            let count = items.len();
            match self.attempt(operation, &items, &mut results).await {
                Ok(()) => {}
                Err(SqlFault::Denied(failure) | SqlFault::Failed(failure)) => return Err(failure),
                Err(_) if count > 1 => parts.push(AttemptRows::new(items.split_off(count / 2))),
                Err(SqlFault::Unexplained(_, failure)) if !is_last_chance && !self.is_repeating => {
                    suspects.push((items.remove(0), failure))
                }
                Err(SqlFault::Rejected(rejection) | SqlFault::Unexplained(rejection, _)) => {
                    results.refused.insert(items[0].0, self.with_column(rejection));
                }
            }

            // If any row has left this part, undo the attempt, and repeat it with the others.
            items.retain(|(index, _)| !results.refused.contains_key(index));
            if items.len() < count {
                self.session.run("ROLLBACK TO SAVEPOINT attempt").await?;
                parts.extend((!items.is_empty()).then(|| AttemptRows::new(items)));
            } else {
                has_taken_rows = true;
            }
            self.session.run("RELEASE SAVEPOINT attempt").await?;

            if !suspects.is_empty() && (parts.is_empty() || suspects.len() >= SUSPECTS_MAX) {
                if !std::mem::take(&mut has_taken_rows) && !self.takes_a_stored_row().await? {
                    return Err(suspects.swap_remove(0).1);
                }
                parts.extend(
                    suspects.drain(..).map(|(item, _)| AttemptRows { items: vec![item], is_last_chance: true }),
                );
            }
        }

        self.has_refused |= !results.refused.is_empty();
        Ok(results)
    }

    /// Whether the first or the last row of the table can be written again without an unexplained error. Changes nothing.
    async fn takes_a_stored_row(&mut self) -> Result<bool, Failure> {
        for end in [End::First, End::Last] {
            self.session.run("SAVEPOINT attempt").await?;
            let is_taken = match self.rewrite(end).await {
                Err(SqlFault::Denied(failure) | SqlFault::Failed(failure)) => return Err(failure),
                Err(SqlFault::Unexplained(..)) => false,
                // A working table may reject every update.
                Ok(()) | Err(SqlFault::Rejected(_)) => true,
            };

            self.session.run("ROLLBACK TO SAVEPOINT attempt").await?;
            self.session.run("RELEASE SAVEPOINT attempt").await?;
            if is_taken {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn attempt(
        &mut self,
        operation: RowOperation,
        part: &[&IndexedRow],
        results: &mut OperationResults,
    ) -> Result<(), SqlFault> {
        let (indexes, rows): (Vec<usize>, Vec<&[Value]>) = part.iter().map(|(index, row)| (*index, &row[..])).unzip();
        match operation {
            RowOperation::Delete => {
                self.delete(&rows).await?;
                let stored = self.read(&rows, self.mapping.key_length).await?;
                for (index, _) in indexes.into_iter().zip(stored).filter(|(_, row)| row.is_some()) {
                    let reason = "a trigger or a rule has suppressed the deletion";
                    results.refused.insert(index, Rejection::because(reason.to_owned()));
                }
            }
            RowOperation::Read(width) => {
                let stored = self.read(&rows, width).await?;
                results.stored.extend(indexes.into_iter().zip(stored).filter_map(|(index, row)| Some((index, row?))));
            }
            RowOperation::Put => {
                self.upsert(&rows).await?;
                let stored = self.read(&rows, self.mapping.columns.len()).await?;
                // A row whose key has changed may have overwritten a good one, so the others are judged without it.
                let has_all_keys = stored.iter().all(Option::is_some);
                for ((index, values), cells) in part.iter().zip(stored) {
                    let reason = match cells.map(|cells| self.mapping.difference(&cells, values)) {
                        None => "the database would change the key, or a trigger skips the row".to_owned(),
                        Some(Some(column)) if has_all_keys => self.why_changed(column),
                        Some(_) => continue,
                    };
                    results.refused.insert(*index, Rejection::because(reason));
                }
            }
        }
        Ok(())
    }

    /// The reason for a row that reads back with another value in this column.
    fn why_changed(&self, TargetColumn { name, is_fixed, .. }: &TargetColumn) -> String {
        if *is_fixed {
            return format!(
                "the identity column '{name}' keeps its first value: make it GENERATED BY DEFAULT, or name it in \
                 `to.exclude`"
            );
        }

        let reason = format!("the column '{name}' would round, cut or otherwise change its value");
        let trigger = match &self.schema.triggers[..] {
            // MySQL shows triggers only to a user who may create them.
            [] if self.session.dialect() == Dialect::Postgres => return reason,
            [only] => format!("the trigger '{only}'"),
            _ => "a trigger".to_owned(),
        };
        format!("{reason}; if {trigger} sets it, name it in `to.exclude`")
    }

    /// Adds the column that an error about a single row refers to.
    fn with_column(&self, rejection: Rejection) -> Rejection {
        let Some(name) = self.hinted_column(&rejection.hint) else { return rejection };
        Rejection { reason: format!("column '{name}': {}", rejection.reason), ..rejection }
    }

    /// MySQL quotes the name of a column, and PostgreSQL numbers it.
    fn hinted_column(&self, hint: &str) -> Option<&String> {
        let mut names = self.mapping.columns.iter().map(|column| &column.name);
        if self.session.dialect() == Dialect::Mysql {
            return names
                .find(|name| hint.contains(&format!("column '{name}'")) || hint.contains(&format!("`{name}` at")));
        }
        let number: usize = hint.split_once("parameter $")?.1.split(' ').next()?.parse().ok()?;
        names.nth(number.checked_sub(1)?)
    }
}

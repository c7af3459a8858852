//! Applies or compares many rows inside a transaction, and isolates the bad ones.
//!
//! Each attempt runs under a savepoint. If the database rejects a value, the attempt is undone and halved. If a row
//! reads back differently or survives its deletion, the attempt is undone and repeated without that row.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{Difference, Row};

use super::session::{Cells, Dialect, Fault, Value};
use super::statements::Target;
use crate::context::Failure;
use crate::record::Record;
use crate::sink::Refused;

/// Maximum number of rows of one attempt.
const ATTEMPT_ROWS_MAX: usize = 512;

/// The values of a row, and its index in the caller's list.
type Item = (usize, Vec<Value>);

#[derive(Clone, Copy)]
enum Step {
    /// Writes rows, and reads them back.
    Put,
    /// Deletes rows, and checks that they are gone.
    Delete,
    /// Reads this many columns.
    Read(usize),
}

/// The results of a step, by the index of the row.
#[derive(Default)]
struct Results {
    stored: BTreeMap<usize, Cells>,
    refused: BTreeMap<usize, String>,
}

impl Target {
    /// Applies the last record of each key. A refused record leaves its row as it was.
    pub async fn apply(&mut self, records: &[Record]) -> Result<Vec<Refused>, Failure> {
        let mut newest = BTreeMap::new();
        for (index, record) in records.iter().enumerate() {
            if let Record::Row(row) = record {
                newest.insert(&row.key, (index, row));
            }
        }
        let (mut puts, mut deletions, mut refused) = (Vec::new(), Vec::new(), Vec::new());
        for (index, row) in newest.into_values() {
            match row.value.as_ref().map(|_| self.mapping.values(row)) {
                Some(Ok(values)) => puts.push((index, values)),
                Some(Err(reason)) => refused.push((index, reason)),
                // A key that the table cannot hold has no row to delete.
                None => deletions.extend(self.mapping.primary_key(&row.key).map(|key| (index, key))),
            }
        }
        // The database may consider two keys equal, such as 1.5 and 1.50. Only the stored spelling deletes the row.
        let stored = self.isolate(Step::Read(self.mapping.key_length), &deletions).await?.stored;
        deletions.retain(|(index, key)| stored.contains_key(index) || !self.can_send(key));
        refused.extend(self.isolate(Step::Delete, &deletions).await?.refused);
        refused.extend(self.isolate(Step::Put, &puts).await?.refused);
        Ok(refused.into_iter().map(|(index, reason)| Refused { index, reason }).collect())
    }

    /// Deletes the rows with these stored primary keys, and returns those that stay.
    pub async fn remove(&mut self, keys: Vec<Vec<Value>>) -> Result<Vec<Refused>, Failure> {
        let keys: Vec<Item> = keys.into_iter().enumerate().collect();
        let refused = self.isolate(Step::Delete, &keys).await?.refused;
        Ok(refused.into_iter().map(|(index, reason)| Refused { index, reason }).collect())
    }

    /// Returns the keys of the rows that the table lacks, or has with other values.
    pub async fn compare(&mut self, rows: &[Row]) -> Result<Vec<(Bytes, Difference)>, Failure> {
        let key = |index: usize| Some((index, self.mapping.primary_key(&rows[index].key).ok()?));
        let keys: Vec<Item> = (0..rows.len()).filter_map(key).collect();
        let stored = self.isolate(Step::Read(self.mapping.columns.len()), &keys).await?.stored;
        let difference = |(index, row): (usize, &Row)| match (stored.get(&index), self.mapping.values(row)) {
            (None, _) => Some((row.key.clone(), Difference::Missing)),
            (Some(cells), Ok(values)) if self.mapping.difference(cells, &values).is_none() => None,
            _ => Some((row.key.clone(), Difference::Different)),
        };
        Ok(rows.iter().enumerate().filter_map(difference).collect())
    }

    async fn isolate(&mut self, step: Step, items: &[Item]) -> Result<Results, Failure> {
        let mut parts: Vec<Vec<&Item>> = items.chunks(ATTEMPT_ROWS_MAX).rev().map(Vec::from_iter).collect();
        let mut results = Results::default();
        while let Some(mut part) = parts.pop() {
            self.session.run("SAVEPOINT attempt").await?;
            let count = part.len();
            match self.attempt(step, &part, &mut results).await {
                Ok(()) => {}
                Err(Fault::Rejected { .. }) if count > 1 => parts.push(part.split_off(count / 2)),
                Err(Fault::Rejected { reason, hint }) => {
                    let column = self.hinted_column(&hint).map(|name| format!("column '{name}': "));
                    results.refused.insert(part[0].0, column.unwrap_or_default() + &reason);
                }
                Err(fault) => return Err(fault.into()),
            }
            part.retain(|(index, _)| !results.refused.contains_key(index));
            if part.len() < count {
                self.session.run("ROLLBACK TO SAVEPOINT attempt").await?;
                parts.extend((!part.is_empty()).then_some(part));
            }
            self.session.run("RELEASE SAVEPOINT attempt").await?;
        }
        Ok(results)
    }

    async fn attempt(&mut self, step: Step, part: &[&Item], results: &mut Results) -> Result<(), Fault> {
        let (indexes, rows): (Vec<usize>, Vec<&[Value]>) = part.iter().map(|(index, row)| (*index, &row[..])).unzip();
        match step {
            Step::Delete => {
                self.delete(&rows).await?;
                let stored = self.read(&rows, self.mapping.key_length).await?;
                for (index, _) in indexes.into_iter().zip(stored).filter(|(_, row)| row.is_some()) {
                    results.refused.insert(index, "a trigger or a rule has suppressed the deletion".to_owned());
                }
            }
            Step::Read(width) => {
                let stored = self.read(&rows, width).await?;
                results.stored.extend(indexes.into_iter().zip(stored).filter_map(|(index, row)| Some((index, row?))));
            }
            Step::Put => {
                self.upsert(&rows).await?;
                let stored = self.read(&rows, self.mapping.columns.len()).await?;
                // A row whose key has changed may have overwritten a good one, so the others are judged without it.
                let has_all_keys = stored.iter().all(Option::is_some);
                for ((index, values), cells) in part.iter().zip(stored) {
                    let reason = match cells.map(|cells| self.mapping.difference(&cells, values)) {
                        None => "the database would change the key, or a trigger skips the row".to_owned(),
                        Some(Some(name)) if has_all_keys => {
                            format!("the column '{name}' would round, cut or otherwise change its value")
                        }
                        Some(_) => continue,
                    };
                    results.refused.insert(*index, reason);
                }
            }
        }
        Ok(())
    }

    /// The column that an error about a single row refers to. MySQL quotes its name, and PostgreSQL numbers it.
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

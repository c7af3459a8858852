//! The rows of all tables at one version, and the writes to them.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{Action, ERASURES_TABLE, Observed, Outcome, Test, Timestamp, Transaction, Versioned};

pub type Table = BTreeMap<Bytes, Versioned>;

#[derive(Clone, Default)]
pub struct Rows {
    tables: BTreeMap<String, Table>,
    /// The version of the last write.
    pub version: Timestamp,
    pub now_ms: u64,
}

impl Rows {
    pub fn at(now_ms: u64) -> Rows {
        Rows { now_ms, version: Timestamp::from_millis(now_ms), ..Rows::default() }
    }

    /// Begins the next version.
    pub fn advance(&mut self) {
        self.version = self.version.next().max(Timestamp::from_millis(self.now_ms));
    }

    pub fn get(&self, table: &str, key: &[u8]) -> Option<Versioned> {
        self.tables.get(table)?.get(key).filter(|row| self.is_live(row)).cloned()
    }

    pub fn all(&self, table: &str) -> impl Iterator<Item = (&Bytes, &Versioned)> {
        self.tables.get(table).into_iter().flatten().filter(|(_, row)| self.is_live(row))
    }

    fn is_live(&self, row: &Versioned) -> bool {
        row.expires_ms.is_none_or(|at_ms| at_ms > self.now_ms)
    }

    pub fn put(&mut self, table: &str, key: Bytes, value: Bytes, ttl_ms: Option<u64>) {
        let row = Versioned { timestamp: self.version, value, expires_ms: ttl_ms.map(|ms| self.now_ms + ms) };
        self.tables.entry(table.to_owned()).or_default().insert(key, row);
    }

    pub fn delete(&mut self, table: &str, key: &[u8]) {
        self.tables.entry(table.to_owned()).or_default().remove(key);
    }

    /// Writes the rows of a backup anew, in place of all but the record of erasures.
    pub fn restore(&mut self, backup: &Rows) {
        self.advance();
        self.tables.retain(|name, _| name == ERASURES_TABLE);
        for (name, table) in backup.tables.iter().filter(|(name, _)| *name != ERASURES_TABLE) {
            let mut table = table.clone();
            table.values_mut().for_each(|row| row.timestamp = self.version);
            self.tables.insert(name.clone(), table);
        }
    }

    /// The table, the key and the value of each row.
    pub fn contents(&self) -> Vec<(String, Bytes, Bytes)> {
        let mut contents = Vec::new();
        for name in self.tables.keys() {
            contents.extend(self.all(name).map(|(key, row)| (name.clone(), key.clone(), row.value.clone())));
        }
        contents
    }

    /// Applies all operations or none.
    pub fn evaluate(&mut self, write: &Transaction) -> Outcome {
        if let Some(observed) = self.first_failure(write) {
            return Outcome { applied: false, timestamp: self.version, integers: vec![], observed: Some(observed) };
        }

        self.advance();
        for (table, operation) in &write.operations {
            let key = operation.key.clone();
            match &operation.action {
                Action::Put { value, ttl_ms } => self.put(table, key, value.clone(), *ttl_ms),
                Action::Delete => self.delete(table, &key),
                Action::Add { delta, .. } => {
                    let sum = integer(self.get(table, &key).as_ref()) + delta;
                    self.put(table, key, sum.to_string().into(), None);
                }
                other => panic!("orders never use {other:?}"),
            }
        }
        Outcome { applied: true, timestamp: self.version, integers: vec![], observed: None }
    }

    fn first_failure(&self, write: &Transaction) -> Option<Observed> {
        for ((table, condition), number) in write.conditions.iter().zip(0..) {
            let current = self.get(table, &condition.key);
            let holds = match &condition.test {
                Test::Absent => current.is_none(),
                Test::Present => current.is_some(),
                Test::Version(version) => current.as_ref().is_some_and(|row| row.timestamp == *version),
                Test::Value(value) => current.as_ref().is_some_and(|row| row.value == *value),
                Test::Field(test) => panic!("orders never use {test:?}"),
            };
            if !holds {
                return Some(Observed { condition: number, current });
            }
        }

        for ((table, operation), number) in write.operations.iter().zip(write.conditions.len() as u32..) {
            let current = self.get(table, &operation.key);
            let Action::Add { delta, min: Some(min), .. } = operation.action else { continue };
            if integer(current.as_ref()) + delta < min {
                return Some(Observed { condition: number, current });
            }
        }
        None
    }
}

fn integer(row: Option<&Versioned>) -> i64 {
    row.map_or(0, |row| String::from_utf8_lossy(&row.value).parse().expect("a number"))
}

//! Compares two tables of the same partitioning, or two versions of one table.
//!
//! Such tables order their keys alike, whatever their shards are. A comparison keeps at most one page of each in memory.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use futures::future::try_join;
use trivet_base::keyspace::Layout;
use trivet_base::types::{Result, Row, Timestamp};

use super::reader::TableReader;

/// A key whose value or expiry differs between two tables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// The key as clients write it, not encoded.
    pub key: Bytes,
    /// The row in the table that is the reference; `None` if that table lacks the key.
    pub wanted: Option<Row>,
    /// The row in the table that is checked; `None` if that table lacks the key.
    pub found: Option<Row>,
}

impl Mismatch {
    /// The write that removes the difference.
    pub fn repair(self) -> Row {
        self.wanted.unwrap_or(Row { key: self.key, timestamp: Timestamp::ZERO, value: None, expires_ms: None })
    }
}

/// The result of one step of a comparison.
pub struct ComparedKeys {
    /// The number of rows that the wanted table has among these keys.
    pub rows: u64,
    /// The differences, in the order of a scan.
    pub mismatches: Vec<Mismatch>,
    /// The positions that are still to compare.
    pub rest: Range<Bytes>,
}

/// A comparison in progress. All its positions are those of the wanted table.
pub struct TableComparison {
    wanted: PageBuffer,
    found: PageBuffer,
    rest: Range<Bytes>,
}

impl TableComparison {
    /// Compares the keys at these positions. A row that expires by the time `expired_ms` counts as absent.
    pub fn new(wanted: TableReader, found: TableReader, positions: Range<Bytes>, expired_ms: u64) -> TableComparison {
        let order = wanted.layout.clone();
        let buffer = |reader| PageBuffer {
            reader,
            order: order.clone(),
            expired_ms,
            rows: BTreeMap::new(),
            next: positions.start.clone(),
        };
        TableComparison { wanted: buffer(wanted), found: buffer(found), rest: positions }
    }

    /// Compares the next keys, or returns `None` at the end. After an error, call this again to continue.
    pub async fn step(&mut self) -> Result<Option<ComparedKeys>> {
        if self.rest.is_empty() {
            return Ok(None);
        }
        try_join(self.wanted.fill(&self.rest.start), self.found.fill(&self.rest.start)).await?;

        // Both tables are known up to the end of the shorter page.
        self.rest.start = (&self.wanted.next).min(&self.found.next).min(&self.rest.end).clone();
        let wanted = self.wanted.take_before(&self.rest.start);
        let found = self.found.take_before(&self.rest.start);
        Ok(Some(ComparedKeys {
            rows: wanted.len() as u64,
            mismatches: differences(wanted, found),
            rest: self.rest.clone(),
        }))
    }
}

/// The last page of one table. All its keys are encoded by `order`.
struct PageBuffer {
    reader: TableReader,
    order: Layout,
    expired_ms: u64,
    /// The rows before `next` that are not compared yet.
    rows: BTreeMap<Bytes, Row>,
    next: Bytes,
}

impl PageBuffer {
    /// Reads a page if the comparison has used up the last one.
    async fn fill(&mut self, reached: &Bytes) -> Result<()> {
        if self.next > *reached {
            return Ok(());
        }
        assert!(self.rows.is_empty(), "all rows of the last page are compared");

        let own = &self.reader.layout;
        let (rows, next) = self.reader.page(translate(&self.next, &self.order, own)).await?;
        let live = rows.into_iter().filter(|row| row.expires_ms.is_none_or(|ms| ms > self.expired_ms));
        self.rows = live.map(|row| (self.order.encode(&row.key), row)).collect();
        self.next = translate(&next.unwrap_or_else(|| own.table_range().1), own, &self.order);
        Ok(())
    }

    fn take_before(&mut self, end: &[u8]) -> BTreeMap<Bytes, Row> {
        let later = self.rows.split_off(end);
        std::mem::replace(&mut self.rows, later)
    }
}

/// The encoded key of one table that has the same place in the order of another table.
fn translate(key: &[u8], from: &Layout, to: &Layout) -> Bytes {
    match key.strip_prefix(&from.table.0.to_be_bytes()) {
        Some(rest) => [&to.table.0.to_be_bytes(), rest].concat().into(),
        None => to.table_range().1,
    }
}

fn differences(wanted: BTreeMap<Bytes, Row>, mut found: BTreeMap<Bytes, Row>) -> Vec<Mismatch> {
    let mut mismatches = BTreeMap::new();
    for (encoded, row) in wanted {
        let found = found.remove(&encoded);
        if found.as_ref().is_none_or(|found| (&found.value, found.expires_ms) != (&row.value, row.expires_ms)) {
            mismatches.insert(encoded, Mismatch { key: row.key.clone(), wanted: Some(row), found });
        }
    }

    // The remaining rows exist only in the checked table.
    for (encoded, row) in found {
        mismatches.insert(encoded, Mismatch { key: row.key.clone(), wanted: None, found: Some(row) });
    }
    mismatches.into_values().collect()
}

//! Tries a view with joins, fetches or steps on the first rows of its sources.
//!
//! The first rows of a joined table are not the matches of these documents. So a sample tells its caller which table to
//! read next, and keeps only the rows that it needs.
//!
//! - `joins` finds the matches of the sampled documents, and `fetches` the fetched fields of the resulting rows.
//! - `findings` counts the unmatched documents of one join or fetch, and finds its misspelt fields.
//! - `view` runs these for all sources. `cost` describes the steps, and what a change writes.

mod cost;
mod fetches;
mod findings;
mod joins;
#[cfg(test)]
mod tests;
mod view;

use bytes::Bytes;
use trivet_base::types::{Answer, Result, Row, Versioned};

pub use cost::{ChangeCost, ViewCost};
pub use findings::MatchFindings;
pub(crate) use view::Acceptance;
pub use view::ViewSample;

/// Longest key that a sample reads, in bytes. A cluster with the default limits refuses longer ones.
const KEY_BYTES_MAX: usize = 4 << 10;

/// How much a sample reads and keeps.
#[derive(Clone, Copy, Debug)]
pub struct SampleLimits {
    /// Maximum number of rows of each source.
    pub source_rows: u64,
    /// Maximum number of rows that one join searches for matches.
    pub joined_rows: u64,
    /// Maximum size of the documents that a sample keeps of one table, in bytes.
    pub bytes: usize,
}

/// Rows that a sample needs.
#[derive(Clone)]
pub struct SampleRead {
    /// The name of the table to read.
    pub table: String,
    /// The keys to read; `None` requests a scan.
    pub keys: Option<Vec<Bytes>>,
}

impl SampleRead {
    /// The rows among the answers for these keys.
    pub fn found_rows(keys: &[Bytes], answers: Vec<Answer<Option<Versioned>>>) -> Vec<Row> {
        let rows = keys.iter().zip(answers).filter_map(|(key, answer)| {
            let Versioned { timestamp, value, expires_ms } = answer.body?;
            Some(Row { key: key.clone(), timestamp, value: Some(value), expires_ms })
        });
        rows.collect()
    }

    pub(crate) fn scan(table: &str) -> SampleRead {
        SampleRead { table: table.to_owned(), keys: None }
    }

    fn of_keys(table: &str, keys: impl Iterator<Item = Bytes>) -> SampleRead {
        let possible = keys.filter(|key| (1..=KEY_BYTES_MAX).contains(&key.len()));
        SampleRead { table: table.to_owned(), keys: Some(possible.collect()) }
    }
}

/// A computation whose caller reads tables for it, one after the other.
pub trait Sampler {
    /// The read that the sampler needs now; `None` once it has finished.
    fn next_read(&self) -> Option<SampleRead>;

    /// Takes a row of the current read. False means that the sampler takes no more, so the read is incomplete.
    fn add_row(&mut self, row: &Row) -> bool;

    /// Ends the current read. Once `is_late` returns true, the sampler leaves out the documents that it has not
    /// examined.
    fn end_read(&mut self, is_complete: bool, is_late: &dyn Fn() -> bool) -> Result<()>;
}

//! The result of comparing a link's table with its database.

use serde::{Deserialize, Serialize};

/// An example shows at most this many bytes of its key.
const KEY_BYTES_MAX: usize = 100;

/// How the target of a link differs from its source in one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Difference {
    /// Only the source has the row.
    Missing,
    /// Only the target has the row.
    Extra,
    /// Both have the row, with different values.
    Different,
}

/// The result of a complete comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Verification {
    /// The value of [`super::LinkRequests::verifies`] when the comparison began.
    pub request: u64,
    /// The number of rows that were compared.
    pub rows: u64,
    /// The number of rows that only the source has.
    pub missing: u64,
    /// The number of rows that only the target has.
    pub extra: u64,
    /// The number of rows with different values.
    pub different: u64,
    /// The first differences, such as `missing: KEY`.
    pub examples: Vec<String>,
}

impl Verification {
    /// Maximum number of examples.
    pub const EXAMPLES_MAX: usize = 10;

    /// Counts a difference, and keeps the first ones as examples.
    pub fn note(&mut self, difference: Difference, key: &[u8]) {
        let (count, word) = match difference {
            Difference::Missing => (&mut self.missing, "missing"),
            Difference::Extra => (&mut self.extra, "extra"),
            Difference::Different => (&mut self.different, "different"),
        };
        *count = count.saturating_add(1);

        if self.examples.len() < Verification::EXAMPLES_MAX {
            let (start, rest) = key.split_at(key.len().min(KEY_BYTES_MAX));
            let parts = start.utf8_chunks().map(|part| format!("{}{}", part.valid(), part.invalid().escape_ascii()));
            let more = if rest.is_empty() { "" } else { "…" };
            self.examples.push(format!("{word}: {}{more}", parts.collect::<Vec<_>>().concat()));
        }
    }

    /// The number of all differences.
    pub fn differences(&self) -> u64 {
        self.missing.saturating_add(self.extra).saturating_add(self.different)
    }
}

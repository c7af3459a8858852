//! Finds the rows of a file that repeat the key of an earlier row, in bounded memory.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;

use super::sorter::{SORT_BYTES_MAX, SortEntry, Sorter, describe_failure};
use crate::common::text;

/// Maximum length of a key in a message, in characters.
const KEY_WIDTH: usize = 80;

/// The keys of a file, each with a hash of its row.
pub struct SeenKeys(Sorter);

/// The rows that repeat a key. The first row with each key does not count.
#[derive(Debug, Default)]
pub struct Repeats {
    /// The number of such rows.
    pub rows: u64,
    /// The number of those that differ from the previous row with their key.
    pub differing: u64,
    /// Names the first one that differs, such as "'a' on lines 2 and 7".
    pub example: String,
}

impl Default for SeenKeys {
    fn default() -> SeenKeys {
        SeenKeys(Sorter::new(SORT_BYTES_MAX))
    }
}

impl SeenKeys {
    /// Records the key and the content of a row.
    pub fn add(&mut self, key: &[u8], line: u64, content: impl Hash) -> Result<(), String> {
        let mut hasher = DefaultHasher::new();
        content.hash(&mut hasher);
        let value = hasher.finish().to_le_bytes().into();
        self.0.add(SortEntry { key: key.into(), line, value }).map_err(describe_failure)
    }

    /// Counts the repeats.
    pub fn repeats(self) -> Result<Repeats, String> {
        count(self.0).map_err(describe_failure)
    }
}

fn count(keys: Sorter) -> io::Result<Repeats> {
    let mut repeats = Repeats::default();
    let mut example_line = u64::MAX;
    let mut previous: Option<SortEntry> = None;
    for entry in keys.sorted()? {
        let entry = entry?;
        if let Some(previous) = previous.filter(|previous| previous.key == entry.key) {
            let differs = previous.value != entry.value;
            repeats.rows += 1;
            repeats.differing += u64::from(differs);
            if differs && entry.line < example_line {
                example_line = entry.line;
                let key = text::show_within(&entry.key, Some(KEY_WIDTH));
                repeats.example = format!("'{key}' on lines {} and {}", previous.line, entry.line);
            }
        }
        previous = Some(entry);
    }
    Ok(repeats)
}

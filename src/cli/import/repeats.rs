//! Counts the rows of a file that repeat the key of an earlier row.

use std::io;

use super::sorter::{SORT_BYTES_MAX, SortEntry, Sorter, describe_failure};
use crate::common::text;

/// Maximum length of a key in a message, in characters.
const KEY_WIDTH: usize = 80;

/// The keys of a file. A failure to store them ends only the count, and not the import.
pub struct SeenKeys(io::Result<Sorter>);

/// The rows that repeat a key.
#[derive(Debug, Default)]
pub struct Repeats {
    /// The number of such rows. The first row with each key does not count.
    pub rows: u64,
    /// Names the first one, such as "'a' on lines 2 and 7".
    pub example: String,
}

impl Default for SeenKeys {
    fn default() -> SeenKeys {
        SeenKeys(Ok(Sorter::new(SORT_BYTES_MAX)))
    }
}

impl SeenKeys {
    /// Records the key of a row.
    pub fn add(&mut self, key: &[u8], line: u64) {
        if let Ok(sorter) = &mut self.0
            && let Err(error) = sorter.add(SortEntry { key: key.into(), line, value: Box::default() })
        {
            self.0 = Err(error);
        }
    }

    /// Counts the repeats. Prints a warning and returns `None` if that fails.
    pub fn repeats(self) -> Option<Repeats> {
        let warn = |error| eprintln!("warning: repeated keys were not counted: {}", describe_failure(error));
        self.0.and_then(count).map_err(warn).ok()
    }
}

fn count(keys: Sorter) -> io::Result<Repeats> {
    let mut repeats = Repeats::default();
    let mut example_line = u64::MAX;
    let mut previous: Option<SortEntry> = None;
    for entry in keys.sorted()? {
        let entry = entry?;
        if let Some(previous) = previous.filter(|previous| previous.key == entry.key) {
            repeats.rows += 1;
            if entry.line < example_line {
                example_line = entry.line;
                let key = text::show_within(&entry.key, Some(KEY_WIDTH));
                repeats.example = format!("'{key}' on lines {} and {}", previous.line, entry.line);
            }
        }
        previous = Some(entry);
    }
    Ok(repeats)
}

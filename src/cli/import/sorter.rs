//! Sorts the rows of a file by key, in bounded memory.
//!
//! Rows that exceed the memory go to temporary files as sorted *runs*, which are then merged. The files have no name,
//! so they disappear with the process.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write};

/// Maximum size of the entries in memory.
pub const SORT_BYTES_MAX: usize = 32 << 20;
/// This many runs of one level are merged into one of the next, so that few files are open.
const RUNS_OF_LEVEL_MAX: usize = 32;

/// A row. Entries with the same key are sorted by their lines.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SortEntry {
    /// Compared byte by byte.
    pub key: Box<[u8]>,
    /// The line on which the row starts, counted from 1.
    pub line: u64,
    /// The content of the row, or its hash.
    pub value: Box<[u8]>,
}

type Run = Box<dyn Iterator<Item = io::Result<SortEntry>> + Send>;

/// Collects entries, and returns them in order.
pub struct Sorter {
    entries: Vec<SortEntry>,
    bytes: usize,
    bytes_max: usize,
    /// The runs on disk, by the number of merges behind them.
    levels: Vec<Vec<Run>>,
}

impl Sorter {
    /// A sorter that holds about `bytes_max` bytes in memory.
    pub fn new(bytes_max: usize) -> Sorter {
        Sorter { entries: Vec::new(), bytes: 0, bytes_max, levels: Vec::new() }
    }

    /// Adds an entry. Writes a run if the entries in memory exceed their limit.
    pub fn add(&mut self, entry: SortEntry) -> io::Result<()> {
        self.bytes += size_of::<SortEntry>() + entry.key.len() + entry.value.len();
        self.entries.push(entry);
        if self.bytes <= self.bytes_max {
            return Ok(());
        }

        self.bytes = 0;
        self.entries.sort_unstable();
        let mut run = write_run(self.entries.drain(..).map(Ok))?;
        for level in &mut self.levels {
            level.push(run);
            if level.len() < RUNS_OF_LEVEL_MAX {
                return Ok(());
            }
            run = write_run(merge(std::mem::take(level))?)?;
        }
        self.levels.push(vec![run]);
        Ok(())
    }

    /// All entries, in ascending order.
    pub fn sorted(mut self) -> io::Result<impl Iterator<Item = io::Result<SortEntry>>> {
        self.entries.sort_unstable();
        let mut runs: Vec<Run> = self.levels.into_iter().flatten().collect();
        runs.push(Box::new(self.entries.into_iter().map(Ok)));
        merge(runs)
    }
}

/// Explains an error of a sorter.
pub fn describe_failure(error: io::Error) -> String {
    let directory = std::env::temp_dir();
    format!(
        "cannot use a temporary file in {}: {error}; set TMPDIR to a directory with free space",
        directory.display()
    )
}

fn merge(mut runs: Vec<Run>) -> io::Result<impl Iterator<Item = io::Result<SortEntry>>> {
    let mut heads = BinaryHeap::new();
    for (index, run) in runs.iter_mut().enumerate() {
        heads.extend(run.next().transpose()?.map(|entry| Reverse((entry, index))));
    }

    Ok(std::iter::from_fn(move || {
        let Reverse((entry, index)) = heads.pop()?;
        match runs[index].next() {
            Some(Ok(next)) => heads.push(Reverse((next, index))),
            Some(Err(error)) => return Some(Err(error)),
            None => {}
        }
        Some(Ok(entry))
    }))
}

fn write_run(entries: impl Iterator<Item = io::Result<SortEntry>>) -> io::Result<Run> {
    let mut writer = BufWriter::new(tempfile::tempfile()?);
    for entry in entries {
        let SortEntry { key, line, value } = entry?;
        writer.write_all([line, key.len() as u64, value.len() as u64].map(u64::to_le_bytes).as_flattened())?;
        writer.write_all(&key)?;
        writer.write_all(&value)?;
    }

    let mut file = writer.into_inner()?;
    file.rewind()?;
    let mut reader = BufReader::new(file);
    Ok(Box::new(std::iter::from_fn(move || read_entry(&mut reader).transpose())))
}

fn read_entry(reader: &mut BufReader<File>) -> io::Result<Option<SortEntry>> {
    if reader.fill_buf()?.is_empty() {
        return Ok(None);
    }
    let mut numbers = [[0; 8]; 3];
    reader.read_exact(numbers.as_flattened_mut())?;
    let [line, key_bytes, value_bytes] = numbers.map(u64::from_le_bytes);

    let mut read = |length: u64| {
        let mut bytes = vec![0; length as usize].into_boxed_slice();
        reader.read_exact(&mut bytes).map(|()| bytes)
    };
    Ok(Some(SortEntry { key: read(key_bytes)?, line, value: read(value_bytes)? }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_import_sorter_equals_a_sort_in_memory_and_keeps_its_bounds() {
        let entry = |line: u64| SortEntry {
            key: (line * 7_919 % 101).to_string().as_bytes().into(),
            line,
            value: vec![line as u8; line as usize % 9].into(),
        };
        let mut expected: Vec<SortEntry> = (0..1_100).map(entry).collect();
        expected.sort();

        for bytes_max in [0, 700, SORT_BYTES_MAX] {
            let mut sorter = Sorter::new(bytes_max);
            for line in 0..1_100 {
                sorter.add(entry(line)).expect("added");
                assert!(sorter.entries.len() * size_of::<SortEntry>() <= bytes_max);
                assert!(sorter.levels.iter().all(|level| level.len() < RUNS_OF_LEVEL_MAX));
            }
            assert_eq!(sorter.sorted().expect("merged").flatten().collect::<Vec<_>>(), expected);
        }
    }
}

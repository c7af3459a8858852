//! The journal (JSON lines) of a `trivet bench --verify` run, and the content that the store must have after that run.
//!
//! Each key belongs to one worker, which makes only one call at a time. So the entries of a key are in the order of the
//! calls. The first put of a key stores the number 1, the next put 2, and so on. An increment adds one. Each call ends
//! with one of these outcomes:
//!
//! - `acked`: it took effect.
//! - `unknown`: it may or may not take effect, now or later.
//! - `refused`: it has no effect.
//!
//! These outcomes determine which values a later read may return. Any other value means that a write was lost or
//! duplicated, or that the value was never written (a phantom).
//!
//! If the last line, `finished`, is missing, the writer was killed. In that case, each key may have had one more call
//! in flight, which the journal does not contain.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufRead, Write};
use std::path::Path;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// What the caller knows about the effect of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CallOutcome {
    /// The call took effect.
    Acked,
    /// The call may or may not have taken effect.
    Unknown,
    /// The call had no effect.
    Refused,
}

/// A line of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JournalEntry {
    /// The first line: the settings of the run.
    Run {
        /// Name of the table.
        table: String,
        /// The run's `--value-size`, raised if necessary to fit the number of a put.
        value_bytes: usize,
    },
    /// A put of a numbered value.
    Put {
        /// Key of the put.
        key: String,
        /// Number of the value.
        number: u64,
        /// Outcome of the put.
        end: CallOutcome,
    },
    /// An increment by one.
    Incr {
        /// Key of the counter.
        key: String,
        /// Outcome of the increment.
        end: CallOutcome,
    },
    /// A wrong answer during the run.
    Violation {
        /// Key that was read or incremented.
        key: String,
        /// Description of the error.
        what: String,
    },
    /// The last line: the run ended normally.
    Finished,
}

/// A journal that is being written. Each line is passed to the operating system at once, so it survives if this process
/// is killed.
#[derive(Debug)]
pub struct Journal {
    file: Mutex<File>,
}

impl Journal {
    /// Creates a journal. An existing file is not overwritten.
    pub fn create(path: &Path) -> Result<Journal, String> {
        let file =
            File::create_new(path).map_err(|error| format!("cannot create the journal {}: {error}", path.display()))?;
        Ok(Journal { file: Mutex::new(file) })
    }

    /// Appends a line.
    pub fn note(&self, entry: &JournalEntry) -> io::Result<()> {
        let mut line = serde_json::to_vec(entry)?;
        line.push(b'\n');
        self.file.lock().write_all(&line)
    }
}

/// The expected content of a key with numbered values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExpectedPuts {
    /// Number of the last acknowledged put; 0 if there is none.
    pub acked: u64,
    /// Highest number that was sent.
    pub tried: u64,
    /// Numbers of the puts with an unknown outcome. Reads may return them.
    pub unknown: BTreeSet<u64>,
}

/// The expected content of a counter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExpectedCount {
    /// Acknowledged increments.
    pub acked: i64,
    /// Increments with an unknown outcome.
    pub unknown: i64,
}

/// The expected content of the store after a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Oracle {
    /// Name of the table.
    pub table: String,
    /// The size of the values that the run wrote, as recorded in the journal.
    pub value_bytes: usize,
    /// Keys that were put.
    pub puts: BTreeMap<String, ExpectedPuts>,
    /// Counters that were incremented.
    pub counts: BTreeMap<String, ExpectedCount>,
    /// Acknowledged calls.
    pub acked: u64,
    /// Calls with an unknown outcome.
    pub unknown: u64,
    /// Calls that certainly had no effect.
    pub refused: u64,
    /// Wrong answers during the run.
    pub violations: Vec<String>,
    /// Whether the run ended normally.
    pub finished: bool,
}

/// Result of comparing one key with the journal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyFinding {
    /// The content is as expected.
    Good,
    /// This many acknowledged writes or increments are missing.
    Lost(u64),
    /// This many increments were counted twice.
    Doubled(u64),
    /// The value was refused or never sent.
    Phantom,
}

impl Oracle {
    /// Derives the expected content from a journal, whose last line may be incomplete.
    pub fn read(journal: impl BufRead) -> Result<Oracle, String> {
        let mut oracle = Oracle::default();
        let mut lines = journal.lines().enumerate().peekable();
        while let Some((at, line)) = lines.next() {
            let line = line.map_err(|error| format!("cannot read the journal: {error}"))?;
            match serde_json::from_str(&line) {
                Ok(entry) => oracle.add(entry),
                // The last line can be incomplete, because the writer may have been killed. All other lines must be
                // valid.
                Err(_) if lines.peek().is_none() => {}
                Err(error) => return Err(format!("line {} of the journal: {error}", at + 1)),
            }
        }

        if oracle.table.is_empty() {
            Err("this is not a journal of `trivet bench --verify`".to_owned())
        } else {
            Ok(oracle)
        }
    }

    fn add(&mut self, entry: JournalEntry) {
        let end = match entry {
            JournalEntry::Run { table, value_bytes } => {
                self.table = table;
                self.value_bytes = value_bytes;
                return;
            }
            JournalEntry::Violation { key, what } => {
                self.violations.push(format!("{key}: {what}"));
                return;
            }
            JournalEntry::Finished => {
                self.finished = true;
                return;
            }
            JournalEntry::Put { key, number, end } => {
                self.puts.entry(key).or_default().add(number, end);
                end
            }
            JournalEntry::Incr { key, end } => {
                self.counts.entry(key).or_default().add(end);
                end
            }
        };

        match end {
            CallOutcome::Acked => self.acked += 1,
            CallOutcome::Unknown => self.unknown += 1,
            CallOutcome::Refused => self.refused += 1,
        }
    }

    /// Compares the number found under a key (`None`: no value) with the journal.
    pub fn judge_put(&self, key: &str, found: Option<u64>) -> KeyFinding {
        let puts = self.puts.get(key).cloned().unwrap_or_default();
        match found {
            None if puts.acked == 0 => KeyFinding::Good,
            None => KeyFinding::Lost(1),
            Some(number) if puts.allows(number) => KeyFinding::Good,
            Some(number) if !self.finished && number == puts.tried + 1 => KeyFinding::Good,
            Some(number) if number < puts.acked => KeyFinding::Lost(1),
            Some(_) => KeyFinding::Phantom,
        }
    }

    /// Compares the sum found in a counter (`None`: no value) with the journal.
    pub fn judge_count(&self, key: &str, found: Option<i64>) -> KeyFinding {
        let counts = self.counts.get(key).copied().unwrap_or_default();
        let most = counts.acked + counts.unknown + i64::from(!self.finished);

        match found.unwrap_or(0) {
            sum if sum < counts.acked => KeyFinding::Lost((counts.acked - sum) as u64),
            sum if sum > most => KeyFinding::Doubled((sum - most) as u64),
            _ => KeyFinding::Good,
        }
    }
}

impl ExpectedPuts {
    /// Records the outcome of a put.
    pub fn add(&mut self, number: u64, end: CallOutcome) {
        self.tried = self.tried.max(number);
        match end {
            CallOutcome::Acked => self.acked = number,
            CallOutcome::Unknown => {
                self.unknown.insert(number);
            }
            CallOutcome::Refused => {}
        }
    }

    /// Whether a read may return this number. It may return the last acknowledged number. It may also return any number
    /// whose put has an unknown outcome, because such a put may take effect even after a later put was acknowledged.
    pub fn allows(&self, number: u64) -> bool {
        number == self.acked || self.unknown.contains(&number)
    }
}

impl ExpectedCount {
    /// Records the outcome of an increment.
    pub fn add(&mut self, end: CallOutcome) {
        match end {
            CallOutcome::Acked => self.acked += 1,
            CallOutcome::Unknown => self.unknown += 1,
            CallOutcome::Refused => {}
        }
    }

    /// Whether the next acknowledged increment may return this sum.
    pub fn allows_next(&self, sum: i64) -> bool {
        (self.acked + 1..=self.acked + 1 + self.unknown).contains(&sum)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn oracle(lines: &str) -> Oracle {
        let head = r#"{"run":{"table":"t","value_bytes":8}}"#;
        Oracle::read(format!("{head}\n{lines}").as_bytes()).expect("a journal")
    }

    const PUTS: &str = r#"{"put":{"key":"k","number":1,"end":"acked"}}
{"put":{"key":"k","number":2,"end":"unknown"}}
{"put":{"key":"k","number":3,"end":"acked"}}
{"put":{"key":"k","number":4,"end":"refused"}}
{"put":{"key":"k","number":5,"end":"unknown"}}
"#;

    #[test]
    fn a_read_may_return_the_last_acknowledged_put_or_any_undetermined_put() {
        let finished = oracle(&format!("{PUTS}\"finished\"\n"));
        let judge = |number| finished.judge_put("k", number);
        assert_eq!([judge(Some(3)), judge(Some(5)), judge(Some(2))], [KeyFinding::Good; 3]);
        assert_eq!([judge(None), judge(Some(1))], [KeyFinding::Lost(1); 2]);
        assert_eq!([judge(Some(4)), judge(Some(6))], [KeyFinding::Phantom; 2]);
        assert_eq!((finished.acked, finished.unknown, finished.refused), (2, 2, 1));
    }

    #[test]
    fn a_truncated_bench_journal_may_lack_the_last_call() {
        let cut = oracle(&format!("{PUTS}{{\"put\":{{\"key\":\"k\",\"nu"));
        assert!(!cut.finished);
        assert_eq!(cut.judge_put("k", Some(6)), KeyFinding::Good);
        assert_eq!(cut.judge_put("k", Some(7)), KeyFinding::Phantom);
        assert_eq!(cut.judge_count("n", Some(1)), KeyFinding::Good);
        assert_eq!(cut.judge_count("n", Some(2)), KeyFinding::Doubled(1));
        assert!(Oracle::read(&b"{}\n{}\n"[..]).is_err());
        assert!(Oracle::read(&b""[..]).is_err());
    }

    #[test]
    fn a_counter_may_include_increments_with_an_unknown_outcome() {
        let lines = "{\"incr\":{\"key\":\"n\",\"end\":\"acked\"}}\n".repeat(3)
            + "{\"incr\":{\"key\":\"n\",\"end\":\"unknown\"}}\n{\"incr\":{\"key\":\"n\",\"end\":\"refused\"}}\n\"finished\"\n";
        let oracle = oracle(&lines);
        let judge = |sum| oracle.judge_count("n", sum);
        assert_eq!([judge(Some(3)), judge(Some(4))], [KeyFinding::Good; 2]);
        assert_eq!(
            [judge(Some(1)), judge(None), judge(Some(6))],
            [KeyFinding::Lost(2), KeyFinding::Lost(3), KeyFinding::Doubled(2)]
        );
        let counts = oracle.counts["n"];
        assert!(counts.allows_next(4) && counts.allows_next(5) && !counts.allows_next(3) && !counts.allows_next(6));
    }

    #[test]
    fn a_bench_journal_is_read_back_as_it_was_written_and_never_overwritten() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("journal");
        let journal = Journal::create(&path).expect("a new file");
        for entry in [
            JournalEntry::Run { table: "t".to_owned(), value_bytes: 8 },
            JournalEntry::Put { key: "k".to_owned(), number: 1, end: CallOutcome::Acked },
            JournalEntry::Violation { key: "k".to_owned(), what: "stale".to_owned() },
            JournalEntry::Finished,
        ] {
            journal.note(&entry).expect("written");
        }
        let text = std::fs::read(&path).expect("the journal");
        let oracle = Oracle::read(&text[..]).expect("a journal");
        assert!(oracle.finished && oracle.violations == ["k: stale"] && oracle.puts["k"].acked == 1);
        assert!(Journal::create(&path).is_err());
    }
}

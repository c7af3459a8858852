//! `trivet bench --verify`: checks that the cluster keeps every acknowledged write exactly once, even during failures.
//!
//! Each worker has its own keys and counters. No other worker writes them, so the worker knows their content. It puts
//! numbered values, increments counters and reads values, and immediately checks what each read and increment returns.
//! The outcomes of all writes are recorded in a journal. At the end everything is read back and compared with the
//! journal (`journal.rs`). You can kill, stop and restart nodes during the run: a failed call is only counted, but an
//! acknowledged write that is missing is a mismatch.
//!
//! `--verify-only` checks an existing journal again, for example after all nodes were restarted.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Instant, random_u64, sleep, spawn};
use trivet_base::types::{self, Error};
use trivet_client::Table;

use super::journal::{CallOutcome, ExpectedCount, ExpectedPuts, Journal, JournalEntry, KeyFinding, Oracle};
use super::pace::LoadSchedule;
use super::record::{Done, InWindow, OperationFigures, Recorder, Stall};
use super::workload::{Kind, SeededRandom, Workload};
use super::{Args, table as ensure_table};
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;

/// How long to keep trying to read keys back. A cluster that has just restarted may still have to elect leaders.
const READ_BACK_TIMEOUT: Duration = Duration::from_secs(60);
/// Pause between two attempts to read a key back.
const READ_BACK_PAUSE: Duration = Duration::from_millis(200);
/// Number of keys read back concurrently.
const READ_BACK_CONCURRENCY: usize = 64;
/// Each value starts with the number of its put, padded with zeros to this many digits.
const NUMBER_DIGITS: usize = 20;

/// Result of a verification.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize)]
pub struct VerifyReport {
    /// Acknowledged writes and increments.
    pub acknowledged: u64,
    /// Writes and increments that failed and certainly had no effect.
    pub refused: u64,
    /// Writes and increments that failed with an unknown outcome.
    pub unknown: u64,
    /// Failed calls by reason, including reads.
    pub failures: BTreeMap<String, u64>,
    /// Keys and counters that were read back.
    pub read_back: u64,
    /// Acknowledged writes and increments that are missing.
    pub lost: u64,
    /// Increments that were counted twice.
    pub doubled: u64,
    /// Values found although their write was refused or never sent.
    pub phantom: u64,
    /// Values that no write can have produced.
    pub damaged: u64,
    /// Keys that could not be read back.
    pub unreadable: u64,
    /// Wrong answers during the run.
    pub violations: Vec<String>,
    /// How long calls were blocked; `None` if only a journal was checked.
    pub stalls: Option<Stalls>,
}

/// How long the clients of a run were blocked.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize)]
pub struct Stalls {
    /// Longest time in which no worker got an acknowledgement.
    pub longest_stall_ms: f64,
    /// Latency of the slowest acknowledged call.
    pub slowest_call_ms: f64,
    /// Latency and rate of all calls of the run.
    pub calls: OperationFigures,
}

impl VerifyReport {
    /// Whether data is lost, duplicated or wrong.
    fn is_mismatch(&self) -> bool {
        self.lost + self.doubled + self.phantom + self.damaged > 0 || !self.violations.is_empty()
    }

    fn exit(&self) -> Exit {
        match (self.is_mismatch(), self.unreadable) {
            (true, _) => Exit::Mismatch,
            (false, 0) => Exit::Ok,
            (false, _) => Exit::Unavailable,
        }
    }

    fn render(&self) -> String {
        let mut text = String::new();
        if let Some(stalls) = &self.stalls {
            text.push_str(&format!(
                "{} calls, {:.0}/s, p50 {:.2} ms, p99 {:.2} ms\nlongest stall {:.1} ms, slowest call {:.1} ms\n",
                stalls.calls.ops,
                stalls.calls.ops_per_s,
                stalls.calls.p50_us as f64 / 1e3,
                stalls.calls.p99_us as f64 / 1e3,
                stalls.longest_stall_ms,
                stalls.slowest_call_ms
            ));
        }

        let failures: Vec<String> = self.failures.iter().map(|(reason, count)| format!("{reason} {count}")).collect();
        let failures = if failures.is_empty() { String::new() } else { format!(" ({})", failures.join(", ")) };
        text.push_str(&format!(
            "acknowledged {} · failed {}: refused {}, outcome unknown {}{failures}\n",
            self.acknowledged,
            self.refused + self.unknown,
            self.refused,
            self.unknown
        ));

        text.push_str(&format!(
            "read back {} · lost {} · doubled {} · phantom {} · damaged {} · unreadable {}\n",
            self.read_back, self.lost, self.doubled, self.phantom, self.damaged, self.unreadable
        ));
        for violation in &self.violations {
            text.push_str(&format!("  wrong answer during the run: {violation}\n"));
        }
        text.push_str(match self.exit() {
            Exit::Ok => "verified\n",
            Exit::Mismatch => "MISMATCH\n",
            _ => "INCOMPLETE: some keys could not be read back\n",
        });
        text
    }
}

/// Runs the workers, then checks the data that they wrote.
pub async fn run(path: &Path, args: &Args, global: &Global) -> Ended {
    let mix = args.mix("write=50,incr=40,read=10");
    if let Some(kind) = mix.kinds().find(|kind| !matches!(kind, Kind::Read | Kind::Write | Kind::Incr)) {
        return Err(Stop::usage(format!("--verify supports only read, write and incr, not {}", kind.name())));
    }

    let client = global.connect().await?;
    ensure_table(&client, &args.table, args.shards.unwrap_or(0), true).await?;
    let journal = Journal::create(path).map_err(Stop::error)?;
    let value_bytes = (args.value_size as usize).max(NUMBER_DIGITS);
    journal.note(&JournalEntry::Run { table: args.table.clone(), value_bytes })?;

    let shared = Arc::new(VerifyRun {
        table: client.table(&*args.table),
        journal,
        pace: LoadSchedule::new(Clock::system(), Duration::ZERO, args.length(), args.rate, global.deadline),
        // The workload only chooses the kind of each operation. The workers choose the keys and values.
        workload: Workload::new(mix, args.distribution, args.keys, 1, args.seed),
        stall: Stall::default(),
        recorder: Mutex::default(),
        value_bytes,
    });

    let keys_each = (args.keys / u64::from(args.concurrency)).max(1);
    let run_id = random_u64();
    let workers: Vec<_> = (0..args.concurrency)
        .map(|number| {
            let numbers = SeededRandom::new(args.seed.wrapping_add(u64::from(number + 1) << 32));
            spawn(VerifyWorker::new(shared.clone(), run_id, number, keys_each).work(numbers))
        })
        .collect();
    for worker in workers {
        let ended = worker.await.map_err(|error| Stop::error(format!("a worker failed: {error}")))?;
        ended.map_err(|error| Stop::error(format!("cannot write the journal: {error}")))?;
    }

    let now = shared.pace.now();
    let over = shared.pace.end().map_or(now, |end| end.min(now));
    shared.stall.acknowledged(over - shared.pace.start());
    shared.journal.note(&JournalEntry::Finished)?;

    shared.recorder.lock().note_not_started(shared.pace.not_started());
    let (_, calls) = shared.recorder.lock().figures(now - shared.pace.start());
    let stalls = Stalls {
        longest_stall_ms: shared.stall.longest().as_micros() as f64 / 1e3,
        slowest_call_ms: calls.max_us as f64 / 1e3,
        calls,
    };

    let mut verdict = check(path, global).await?;
    verdict.failures = shared.recorder.lock().errors();
    verdict.stalls = Some(stalls);
    finish(&verdict, args.json.as_deref(), global)
}

/// Checks an existing journal.
pub async fn check_only(path: &Path, global: &Global) -> Ended {
    finish(&check(path, global).await?, None, global)
}

fn finish(verdict: &VerifyReport, file: Option<&Path>, global: &Global) -> Ended {
    let json = serde_json::to_string_pretty(verdict).map_err(|error| Stop::error(error.to_string()))?;
    if let Some(file) = file {
        std::fs::write(file, format!("{json}\n"))
            .map_err(|error| Stop::error(format!("cannot write {}: {error}", file.display())))?;
    }

    if global.json() {
        global.say_document(&json)?;
    } else {
        say_text!("{}", verdict.render());
    }
    Ok(verdict.exit())
}

struct VerifyRun {
    table: Table,
    journal: Journal,
    pace: LoadSchedule,
    workload: Workload,
    stall: Stall,
    recorder: Mutex<Recorder>,
    value_bytes: usize,
}

/// A worker, and the expected content of its keys.
struct VerifyWorker {
    shared: Arc<VerifyRun>,
    puts: Vec<(String, ExpectedPuts)>,
    counts: Vec<(String, ExpectedCount)>,
}

impl VerifyWorker {
    fn new(shared: Arc<VerifyRun>, run: u64, number: u32, keys: u64) -> VerifyWorker {
        let name = |kind: &str, at: u64| format!("verify-{run:016x}/{kind}/{number}/{at}");
        VerifyWorker {
            shared,
            puts: (0..keys).map(|at| (name("put", at), ExpectedPuts::default())).collect(),
            counts: (0..keys).map(|at| (name("count", at), ExpectedCount::default())).collect(),
        }
    }

    async fn work(mut self, mut numbers: SeededRandom) -> io::Result<()> {
        let mut now = self.shared.pace.now();
        while let Some(begin) = self.shared.pace.next(now).await {
            let at = numbers.below(self.puts.len() as u64) as usize;
            let kind = self.shared.workload.next(&mut numbers).kind();
            let result = match kind {
                Kind::Write => self.put(at).await?,
                Kind::Incr => self.increment(at).await?,
                _ => self.read(at).await?,
            };
            now = self.note(kind, begin.at, result);
        }
        Ok(())
    }

    fn note(&self, kind: Kind, begun: Instant, result: Result<(), Error>) -> Instant {
        let shared = &self.shared;
        let now = shared.pace.now();
        if result.is_ok() {
            shared.stall.acknowledged(now - shared.pace.start());
        }
        let result = result.map(|()| Done::Effect).map_err(|error| error.reason.as_str().into());
        shared.recorder.lock().note(kind, now - begun, result, InWindow::WHOLE);
        now
    }

    async fn put(&mut self, at: usize) -> io::Result<Result<(), Error>> {
        let (key, puts) = &mut self.puts[at];
        let number = puts.tried + 1;
        let value = value_of(key, number, self.shared.value_bytes);
        let result = self.shared.table.put(key.clone(), value).await;

        let end = end_of(&result);
        puts.add(number, end);
        self.shared.journal.note(&JournalEntry::Put { key: key.clone(), number, end })?;
        Ok(result.map(drop))
    }

    async fn increment(&mut self, at: usize) -> io::Result<Result<(), Error>> {
        let (key, counts) = &mut self.counts[at];
        let result = self.shared.table.increment(key.clone(), 1).await;
        let end = end_of(&result);

        if let Ok(answer) = &result {
            let sum = answer.body;
            if !counts.allows_next(sum) {
                let what = format!(
                    "the sum is {sum} after {} acknowledged increments and {} with an unknown outcome",
                    counts.acked, counts.unknown
                );
                self.shared.journal.note(&JournalEntry::Violation { key: key.clone(), what })?;
            }
        }

        counts.add(end);
        self.shared.journal.note(&JournalEntry::Incr { key: key.clone(), end })?;
        Ok(result.map(drop))
    }

    async fn read(&mut self, at: usize) -> io::Result<Result<(), Error>> {
        let (key, puts) = &self.puts[at];
        let answer = match self.shared.table.get(key.clone()).await {
            Ok(answer) => answer,
            Err(error) => return Ok(Err(error)),
        };

        let found = answer.body.as_ref().map(|found| number_of(key, &found.value));
        let wrong = match found {
            None if puts.acked > 0 => Some("a read found nothing".to_owned()),
            Some(None) => Some("a read found a value that was never put".to_owned()),
            Some(Some(number)) if !puts.allows(number) => {
                Some(format!("a read found put {number} after put {} was acknowledged", puts.acked))
            }
            _ => None,
        };
        if let Some(what) = wrong {
            self.shared.journal.note(&JournalEntry::Violation { key: key.clone(), what })?;
        }
        Ok(Ok(()))
    }
}

/// Classifies the result of a write: it took effect, it had no effect, or the client cannot know.
fn end_of<T>(result: &Result<T, Error>) -> CallOutcome {
    use types::Kind::{BackOff, Corrupt, Internal, Invalid, NotFound, Redirect, Refresh, Unavailable, Undetermined};
    match result.as_ref().map_err(Error::kind) {
        Ok(_) => CallOutcome::Acked,
        Err(Undetermined | Internal | Corrupt) => CallOutcome::Unknown,
        Err(Redirect | Refresh | BackOff | Invalid | NotFound | Unavailable) => CallOutcome::Refused,
    }
}

/// Builds the value of a numbered put: the number, followed by filler that is derived from the key and the number.
fn value_of(key: &str, number: u64, bytes: usize) -> Bytes {
    let mut value = format!("{number:0NUMBER_DIGITS$}").into_bytes();
    let mut filler = SeededRandom::new(u64::from(crc32fast::hash(key.as_bytes())) << 32 ^ number);
    value.resize_with(bytes.max(NUMBER_DIGITS), || b'a' + (filler.next() % 26) as u8);
    value.into()
}

/// The number in a value; `None` if [`value_of`] did not build this value for this key.
fn number_of(key: &str, value: &[u8]) -> Option<u64> {
    let number = std::str::from_utf8(value.get(..NUMBER_DIGITS)?).ok()?.parse().ok()?;
    (value_of(key, number, value.len()) == value).then_some(number)
}

/// Reads back all keys in a journal and checks their values against the journal.
async fn check(path: &Path, global: &Global) -> Ended<VerifyReport> {
    let file = File::open(path).map_err(|error| Stop::error(format!("cannot read {}: {error}", path.display())))?;
    let oracle =
        Oracle::read(BufReader::new(file)).map_err(|error| Stop::error(format!("{}: {error}", path.display())))?;
    let table = global.connect().await?.table(&*oracle.table);

    let mut verdict = VerifyReport {
        acknowledged: oracle.acked,
        refused: oracle.refused,
        unknown: oracle.unknown,
        violations: oracle.violations.clone(),
        ..VerifyReport::default()
    };

    // All keys share one deadline, so a cluster that is down does not delay each of them in turn.
    let clock = Clock::system();
    let until = clock.now() + READ_BACK_TIMEOUT;
    let keys = oracle.puts.keys().map(|key| (key, true)).chain(oracle.counts.keys().map(|key| (key, false)));
    let reads = keys.map(|(key, is_put)| {
        let table = table.clone();
        let clock = clock.clone();
        async move { (key, is_put, read_back(&table, key, until, &clock).await) }
    });

    let mut reads = futures::stream::iter(reads).buffer_unordered(READ_BACK_CONCURRENCY);
    while let Some((key, is_put, value)) = reads.next().await {
        let Ok(value) = value else {
            verdict.unreadable += 1;
            continue;
        };
        verdict.read_back += 1;
        match judge(&oracle, key, is_put, value.as_deref()) {
            Some(KeyFinding::Good) => {}
            Some(KeyFinding::Lost(count)) => verdict.lost += count,
            Some(KeyFinding::Doubled(count)) => verdict.doubled += count,
            Some(KeyFinding::Phantom) => verdict.phantom += 1,
            None => verdict.damaged += 1,
        }
    }
    Ok(verdict)
}

async fn read_back(table: &Table, key: &str, until: Instant, clock: &Clock) -> Result<Option<Bytes>, Error> {
    loop {
        match table.get(key.to_owned()).await {
            Ok(answer) => return Ok(answer.body.map(|found| found.value)),
            Err(error) if clock.now() >= until => return Err(error),
            Err(_) => sleep(READ_BACK_PAUSE).await,
        }
    }
}

/// Compares a value with the journal; `None` if no write can have produced it.
fn judge(oracle: &Oracle, key: &str, is_put: bool, value: Option<&[u8]>) -> Option<KeyFinding> {
    if is_put {
        let number = value.map(|value| number_of(key, value)).map_or(Some(None), |number| number.map(Some))?;
        return Some(oracle.judge_put(key, number));
    }

    let sum = match value {
        None => None,
        Some(value) => Some(std::str::from_utf8(value).ok()?.parse().ok()?),
    };
    Some(oracle.judge_count(key, sum))
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Reason;

    use super::*;

    #[test]
    fn a_bench_value_identifies_its_key_and_its_write() {
        let value = value_of("k", 7, 64);
        assert_eq!((value.len(), number_of("k", &value)), (64, Some(7)));
        assert_eq!(number_of("l", &value), None, "another key's value");
        let mut torn = value.to_vec();
        torn[40] ^= 1;
        assert_eq!(number_of("k", &torn), None);
        assert_eq!(number_of("k", b"7"), None);
    }

    #[test]
    fn write_errors_are_classified_as_refused_or_unknown() {
        let end = |reason| end_of::<()>(&Err(Error::new(reason, "")));
        assert_eq!(end(Reason::ResultUndetermined), CallOutcome::Unknown);
        assert_eq!(end(Reason::Internal), CallOutcome::Unknown);
        assert_eq!(
            [end(Reason::DeadlineExceeded), end(Reason::NoQuorum), end(Reason::Overloaded)],
            [CallOutcome::Refused; 3]
        );
        assert_eq!(end_of(&Ok(())), CallOutcome::Acked);
    }

    #[test]
    fn values_read_back_are_checked_against_the_journal() {
        let journal = r#"{"run":{"table":"t","value_bytes":32}}
{"put":{"key":"k","number":1,"end":"acked"}}
{"incr":{"key":"n","end":"acked"}}
"finished"
"#;
        let oracle = Oracle::read(journal.as_bytes()).expect("a journal");
        let good = value_of("k", 1, 32);
        assert_eq!(judge(&oracle, "k", true, Some(&good)), Some(KeyFinding::Good));
        assert_eq!(judge(&oracle, "k", true, None), Some(KeyFinding::Lost(1)));
        assert_eq!(judge(&oracle, "k", true, Some(b"junk")), None);
        assert_eq!(judge(&oracle, "n", false, Some(b"2")), Some(KeyFinding::Doubled(1)));
        assert_eq!(judge(&oracle, "n", false, Some(b"x")), None);
    }

    #[test]
    fn bench_verdicts_match_the_golden_file_and_set_the_exit_code() {
        let calls = OperationFigures {
            ops: 1_000,
            ops_per_s: 100.0,
            p50_us: 5_000,
            p99_us: 90_000,
            max_us: 812_000,
            ..OperationFigures::default()
        };
        let stalls = Stalls { longest_stall_ms: 640.2, slowest_call_ms: 812.0, calls };
        let good = VerifyReport { acknowledged: 900, read_back: 128, stalls: Some(stalls), ..VerifyReport::default() };
        let unreadable = VerifyReport {
            unknown: 2,
            refused: 1,
            unreadable: 3,
            failures: BTreeMap::from([("NO_QUORUM".to_owned(), 1), ("RESULT_UNDETERMINED".to_owned(), 2)]),
            ..good.clone()
        };
        let bad =
            VerifyReport { stalls: None, doubled: 1, violations: vec!["k: stale".to_owned()], ..unreadable.clone() };
        assert_eq!([good.exit(), unreadable.exit(), bad.exit()], [Exit::Ok, Exit::Unavailable, Exit::Mismatch]);
        let text = [good, unreadable, bad].map(|verdict| verdict.render()).join("\n");
        trivet_cli::golden!("golden/bench_verdict.txt", &text);
    }
}

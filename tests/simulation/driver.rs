//! Runs the simulation for many seeds in parallel, by default one per core. Each seed has its own process.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::Read;
use std::ops::Range;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use trivet_base::runtime::planted::{self, Bug};

use super::run;
use super::scenario::Scenario;

/// Limit of the processor time of one seed, far more than any needs. A run that exceeds it loops without advancing the
/// simulated time.
const SEED_PROCESSOR_TIME_MAX: Duration = Duration::from_secs(if cfg!(debug_assertions) { 300 } else { 60 });
/// Limit of the real time of one seed. It is generous, because the machine itself may stall for a while.
const SEED_REAL_TIME_MAX: Duration = Duration::from_secs(600);
/// Unit in which the kernel reports processor time.
const TICK: Duration = Duration::from_millis(10);
/// Number of failed seeds after which a batch ends.
const FAILURES_MAX: usize = 3;

/// Minimum number of each event in a batch of 200 seeds, scaled for other batch sizes. A batch with fewer events proves
/// too little, so it fails.
pub const FLOORS: &[(&str, u64)] = &[
    ("crashes", 150),
    ("crashes that lost unsynced writes", 40),
    ("leader elections", 1_000),
    ("partitions", 80),
    ("pauses", 60),
    ("wipes", 10),
    ("leadership transfers", 60),
    ("nodes wrongly believed gone", 60),
    ("orderly restarts", 30),
    ("splits", 100),
    ("merges", 30),
    ("crashes during a merge", 5),
    ("shards that joined a carrier", 200),
    ("guests that left their carriers", 60),
    ("faults during a change of guests", 30),
    ("carrier contents compared", 1_000),
    ("moves", 20),
    ("drains", 60),
    ("crashes right after a split", 20),
    ("clock jumps", 60),
    ("single clocks hours off", 40),
    ("all clocks hours off", 10),
    ("snapshots installed", 20),
    ("replica contents compared", 2_000),
    ("undetermined writes", 60),
    ("repeated writes", 2_000),
    ("writes sent twice at once", 1_000),
    ("writes sent to one node only", 5_000),
    ("writes applied", 15_000),
    ("writes refused by a condition", 1_500),
    ("reads", 8_000),
    ("linearizable reads from non-leaders", 100),
    ("reads with a token from non-leaders", 100),
    ("reads with a maximum age from non-leaders", 100),
    ("reads of the past from non-leaders", 50),
    ("reads at any age from non-leaders", 100),
    ("ages stated by non-leaders", 100),
    ("reads from learners", 50),
    ("scans", 1_500),
    ("scans of the whole table", 300),
    ("scans of the whole table in the past", 20),
    ("scans of the whole table during which a shard was split", 20),
    ("pages of changes", 5_000),
    ("followers that received all changes", 380),
    ("calls after the faults", 5_000),
    ("views created", 25),
    ("views created while clients write", 40),
    ("orders and profiles written", 2_500),
    ("reads of views with a token", 1_000),
    ("reads of views with a maximum age", 600),
    ("linearizable reads of views", 400),
    ("reads of views from non-leaders", 900),
    ("user totals judged", 600),
    ("user pages judged", 600),
    ("splits of views and their sources", 12),
    ("merges of views and their sources", 2),
    ("rows of views compared", 1_500),
    ("transactions applied", 1_000),
    ("transactions refused by a condition or a bound", 400),
    ("transactions repeated", 200),
    ("transactions undetermined", 60),
    ("transactions in one log entry", 250),
    ("transactions with two phases decided", 1_000),
    ("parts prepared", 2_500),
    ("parts committed", 700),
    ("parts aborted", 700),
    ("attempts resolved in the log", 50),
    ("coordinators that made running attempts void", 10),
    ("locks for writes checked", 1_000),
    ("locks for conditions checked", 400),
    ("locks that outlived a merge or a change of carrier", 1),
    ("tables dropped under transactions", 8),
    ("reads beside transactions from non-leaders", 1_000),
    ("snapshots beside transactions", 300),
    ("reads of a view beside transactions", 80),
    ("followers that received all transactions", 100),
    ("rules created", 500),
    ("calls for a hot key", 10_000),
    ("jobs done", 500),
    ("dead letters", 10),
    ("acknowledgements with old tokens refused", 50),
    ("calls of floods answered", 50_000),
    ("calls of floods refused or expired", 5_000),
    ("bad documents counted by views", 10),
    ("bad documents deleted because views had stopped", 3),
];

/// The seeds in an environment variable, written as `from..to`.
pub fn range(variable: &str) -> Option<Range<u64>> {
    let text = std::env::var(variable).ok()?;
    let parsed = text.split_once("..").and_then(|(from, to)| Some(from.trim().parse().ok()?..to.trim().parse().ok()?));
    Some(parsed.unwrap_or_else(|| panic!("{variable}={text} is not of the form from..to")))
}

/// The seed in `TRIVET_SEED`.
pub fn seed() -> Option<u64> {
    let text = std::env::var("TRIVET_SEED").ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("TRIVET_SEED={text} is not a number")))
}

/// The scenario in `TRIVET_SCENARIO`.
fn scenario() -> Option<Scenario> {
    let name = std::env::var("TRIVET_SCENARIO").ok()?;
    Some(Scenario::named(&name).unwrap_or_else(|| panic!("TRIVET_SCENARIO={name} names no scenario; see scenario.rs")))
}

/// Runs one seed in this process, and prints its counts and its result.
pub fn one_seed(seed: u64) {
    if let Ok(filter) = std::env::var("TRIVET_LOG") {
        tracing_subscriber::fmt().with_env_filter(filter).without_time().with_ansi(false).init();
    }
    let (bug, scenario) = (planted::plant_from_environment(), scenario());
    let verdict = run::run(seed, scenario);
    // The test harness has already printed the start of this line.
    println!();
    if std::env::var_os("TRIVET_TRACE").is_some() {
        println!("{}", verdict.trace);
    }
    for (what, count) in &verdict.counts {
        println!("COUNT {count} {what}");
    }
    if let Some(violation) = &verdict.violation {
        let planted = bug.map(|bug| format!("TRIVET_PLANTED={} ", bug.name())).unwrap_or_default();
        let forced = scenario.map(|scenario| format!("TRIVET_SCENARIO={} ", scenario.name())).unwrap_or_default();
        println!(
            "VIOLATION seed {seed}: {violation}\n\n{:#?}\n\nthe end of the trace:\n{}",
            verdict.plan,
            verdict.tail()
        );
        println!("\nreplay: {planted}{forced}TRIVET_SEED={seed} TRIVET_TRACE=1 tests/run simulation seeds");
        std::process::exit(1);
    }
    println!("PASSED seed {seed}");
}

/// Processor time that a process has used so far, from `/proc`; zero if that cannot be read.
fn taken_by(process: u32) -> Duration {
    let text = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap_or_default();
    // The 12th and 13th field after the name in brackets are the user time and the system time.
    let fields = text.rsplit_once(") ").map_or("", |(_, fields)| fields).split(' ');
    let ticks: u32 = fields.skip(11).take(2).filter_map(|field| field.parse::<u32>().ok()).sum();
    TICK * ticks
}

/// Runs a seed in its own process. Returns the output and whether the seed passed.
fn child(seed: u64, scenario: Option<Scenario>, bug: Option<Bug>, trace: bool) -> (String, bool) {
    let binary = std::env::current_exe().expect("the path of this test binary is known");
    let mut command = Command::new(binary);
    command.args(["seeds", "--exact", "--ignored", "--nocapture", "--test-threads", "1"]);
    command.env("TRIVET_SEED", seed.to_string()).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.env_remove("TRIVET_TRACE").env_remove("TRIVET_PLANTED").env_remove("TRIVET_SCENARIO");
    if trace {
        command.env("TRIVET_TRACE", "1");
    }
    if let Some(scenario) = scenario {
        command.env("TRIVET_SCENARIO", scenario.name());
    }
    if let Some(bug) = bug {
        command.env("TRIVET_PLANTED", bug.name());
    }
    let mut process = command.spawn().expect("this test binary can be started");
    let mut out = process.stdout.take().expect("piped");
    let mut err = process.stderr.take().expect("piped");
    let errors = std::thread::spawn(move || {
        let mut text = String::new();
        let _ = err.read_to_string(&mut text);
        text
    });
    let id = process.id();
    let reader = std::thread::spawn(move || {
        let mut text = String::new();
        let _ = out.read_to_string(&mut text);
        text
    });
    let until = Instant::now() + SEED_REAL_TIME_MAX;
    let status = loop {
        match process.try_wait().expect("a child can be waited for") {
            Some(status) => break Some(status),
            None if Instant::now() >= until || taken_by(id) >= SEED_PROCESSOR_TIME_MAX => {
                let _ = process.kill();
                let _ = process.wait();
                break None;
            }
            None => std::thread::sleep(Duration::from_millis(2)),
        }
    };
    let mut said = reader.join().unwrap_or_default();
    let errors = errors.join().unwrap_or_default();
    let passed = status.is_some_and(|status| status.success()) && said.contains("PASSED");
    if status.is_none() {
        let _ = write!(
            said,
            "VIOLATION seed {seed}: process {id} exceeded {SEED_PROCESSOR_TIME_MAX:?} of processor time or the limit of real time"
        );
    }
    if !passed {
        let _ = write!(said, "\n{errors}");
    }
    (said, passed)
}

/// Runs a seed and returns its trace.
pub fn trace(seed: u64, scenario: Option<Scenario>) -> String {
    let (said, passed) = child(seed, scenario, None, true);
    assert!(passed, "{said}");
    let trace = said.lines().skip_while(|line| !line.contains("seed ")).take_while(|line| !line.starts_with("PASSED"));
    trace.map(|line| format!("{line}\n")).collect()
}

/// A range of seeds to run.
pub struct Batch {
    seeds: Range<u64>,
    scenario: Option<Scenario>,
    bug: Option<Bug>,
    failures_max: usize,
}

/// Results of a batch.
pub struct Ran {
    /// The failed seeds, each with its output.
    pub failures: Vec<(u64, String)>,
    seeds: u64,
    counts: BTreeMap<String, u64>,
    took: Duration,
}

impl Batch {
    /// A batch of these seeds, without a scenario or a planted fault.
    pub fn of(seeds: Range<u64>) -> Batch {
        Batch { seeds, scenario: None, bug: None, failures_max: FAILURES_MAX }
    }

    /// Forces a scenario into the plan of every run.
    pub fn scenario(self, scenario: Scenario) -> Batch {
        Batch { scenario: Some(scenario), ..self }
    }

    /// Plants a fault in every run.
    pub fn planted(self, bug: Bug) -> Batch {
        Batch { bug: Some(bug), ..self }
    }

    /// Ends the batch after this many failed seeds.
    pub fn failures_max(self, failures_max: usize) -> Batch {
        Batch { failures_max, ..self }
    }

    /// Runs the batch.
    pub fn run(self) -> Ran {
        let begun = Instant::now();
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let workers = std::env::var("TRIVET_JOBS").ok().and_then(|jobs| jobs.parse().ok()).unwrap_or(cores);
        let next = AtomicU64::new(self.seeds.start);
        let state = Mutex::new((Vec::new(), BTreeMap::<String, u64>::new(), 0u64));
        std::thread::scope(|threads| {
            for _ in 0..workers {
                threads.spawn(|| {
                    loop {
                        let seed = next.fetch_add(1, Ordering::Relaxed);
                        if seed >= self.seeds.end || state.lock().0.len() >= self.failures_max {
                            return;
                        }
                        let (said, passed) = child(seed, self.scenario, self.bug, false);
                        let mut state = state.lock();
                        state.2 += 1;
                        for line in said.lines().filter_map(|line| line.strip_prefix("COUNT ")) {
                            if let Some((count, what)) = line.split_once(' ')
                                && let Ok(count) = count.parse::<u64>()
                            {
                                *state.1.entry(what.to_owned()).or_default() += count;
                            }
                        }
                        if !passed {
                            let from = said.find("VIOLATION").unwrap_or(0);
                            state.0.push((seed, said[from..].to_owned()));
                        }
                    }
                });
            }
        });
        let (mut failures, counts, seeds) = state.into_inner();
        failures.sort();
        Ran { failures, seeds, counts, took: begun.elapsed() }
    }
}

impl Ran {
    /// Speed, counts and failures as text.
    pub fn report(&self) -> String {
        let per_minute = self.seeds as f64 / self.took.as_secs_f64() * 60.0;
        let mut text = format!("{} seeds in {:.1?}, {per_minute:.0} a minute\n", self.seeds, self.took);
        for (what, count) in &self.counts {
            let _ = writeln!(text, "{count:>10} {what}");
        }
        for (_, said) in &self.failures {
            let _ = writeln!(text, "\n{said}");
        }
        text
    }

    /// Number of seeds that were run.
    pub fn seeds(&self) -> u64 {
        self.seeds
    }

    /// How often an event happened in all runs together.
    pub fn count(&self, what: &str) -> u64 {
        self.counts.get(what).copied().unwrap_or(0)
    }

    /// Panics if a count is below its minimum, which is given for 200 seeds.
    pub fn floors(&self, floors: &[(&str, u64)]) {
        let missed = floors.iter().filter_map(|(what, least)| {
            let least = least * self.seeds / 200;
            let seen = self.count(what);
            (seen < least).then(|| format!("{what}: {seen} of at least {least}"))
        });
        let missed: Vec<String> = missed.collect();
        assert!(
            missed.is_empty(),
            "a vacuous batch of {} seeds, with too few events: {}",
            self.seeds,
            missed.join(", ")
        );
    }
}

//! One run, from an empty cluster to a verdict.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures::future::join_all;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use trivet_client::Options;
use trivet_wire::admin::NewView;

use super::invariants::{self, RECOVERED_WITHIN};
use super::parameters::Run;
use super::paths::Paths;
use super::pulse::{self, Pulse};
use super::say;
use super::strikes::{Strike, counted, span, strike, too_few};
use super::table::Row;
use crate::check::Verdict;
use crate::cluster::{Access, Cluster, HEALTHY_WITHIN, Machine, Scraper, Site};
use crate::history::{FaultSpan, History, Kind, Recorder, Stopwatch, write_faults};
use crate::report::{self, Judged};
use crate::workload::{Context, Workload};

/// The workloads run for at least this long before the first fault.
const QUIET_START: Duration = Duration::from_secs(3);
/// Time limit for the first shards to join a carrier, and the pause between two checks.
const JOINED_WITHIN: Duration = Duration::from_secs(30);
const JOINED_CHECK_EVERY: Duration = Duration::from_millis(200);
/// The workloads continue for this long after the cluster is healthy again.
const QUIET_END: Duration = Duration::from_secs(3);
/// Time limit for a workload to end after the stop signal, and for its final reads.
const END_WITHIN: Duration = Duration::from_secs(60);
/// Runs of at most this many seconds count as short: their histories need fewer operations (see [`Workload::floors`]).
const SHORT_SECONDS: u64 = 120;
/// How often the faults of a run continue because it has tested too little. After that, the run fails as vacuous.
const EXTENSIONS_MAX: u64 = 6;

/// Makes one run and returns its row for the table.
pub(super) async fn make(run: Run, ground: &Arc<Machine>) -> Result<Row> {
    std::fs::create_dir_all(&run.directory).with_context(|| format!("{}", run.directory.display()))?;
    let directory = run.directory.canonicalize()?;
    let clock = Stopwatch::start();
    let cluster = Cluster::found(ground.clone(), &Site::of(run.nodes), run.wants, &directory, clock).await?;
    create_tables(&cluster.access, &run.workloads).await?;
    let (stop, stopped) = watch::channel(false);
    let contexts = contexts(&run, &cluster, clock, &directory, &stopped)?;
    let pulse = Pulse::start(&cluster.access, clock).await?;
    let needed = Paths::needed_by(&run);
    let scraper = if needed != Paths::default() { Some(Scraper::of(cluster.clone()).await?) } else { None };
    let (sum, paths) = watch::channel(Paths::default());
    let counting = scraper.map(|scraper| tokio::spawn(Paths::count(scraper, stopped.clone(), sum)));
    let working = begin(&run.workloads, &contexts);
    say(clock, &format!("{} nodes, {} workloads", run.nodes, run.workloads.len()));

    tokio::time::sleep(QUIET_START).await;
    let mut problems = Vec::from_iter(wait_for_guests(&run, &cluster).await);
    let mut struck = strike(&run, 0, &cluster, clock).await;
    for extension in 1..=EXTENSIONS_MAX {
        let lack = first_shortfall(&run, &contexts, &struck.made, *paths.borrow());
        let Some(lack) = lack.filter(|_| struck.problems.is_empty()) else { break };
        say(clock, &format!("the faults continue: {lack}"));
        let more = strike(&run, extension, &cluster, clock).await;
        struck.made.extend(more.made);
        struck.problems = more.problems;
    }
    problems.extend(struck.problems);

    cluster.heal().await?;
    let healed_ns = clock.now_ns();
    let healthy = recover(&cluster, &pulse, healed_ns, clock, &mut problems).await;
    tokio::time::sleep(QUIET_END).await;
    stop.send_replace(true);
    problems.extend(end(working).await);
    let shown = pulse.end(healed_ns).await;
    if let Some(counting) = counting {
        counting.await?;
        let paths = *paths.borrow();
        say(clock, &paths.to_string());
        problems.extend(paths.shortfalls(needed));
    }
    say(clock, "final reads through every node");
    problems.extend(finish(&run.workloads, &contexts).await);
    problems.extend(invariants::checksums(&cluster.access).await);
    problems.extend(invariants::exits(&cluster));
    cluster.close().await;
    problems.extend(invariants::logs(&cluster, &run.nemeses));
    let changes = invariants::changes_of_guests(&cluster);
    say(clock, &format!("the guests of carriers have changed {changes} times"));
    problems.extend(bounds(&shown));
    conclude(&run, &directory, &contexts, Observed { strikes: struck.made, shown, healthy, problems }, clock).await
}

/// A count that the run has not reached yet: of operations, of strikes, or of a path.
fn first_shortfall(run: &Run, contexts: &[Context], made: &[Strike], paths: Paths) -> Option<String> {
    let histories: Vec<History> = contexts.iter().map(|context| context.history.history()).collect();
    let mut shortfalls = too_few(run, &counted(&run.nemeses, made, &histories));
    shortfalls.extend(paths.shortfalls(Paths::needed_by(run)));

    for (workload, history) in run.workloads.iter().zip(&histories) {
        let mut floors = workload.floors(run.seconds <= SHORT_SECONDS);
        // The final reads have not begun, and further faults would not bring them about.
        floors.ok.retain(|(name, _)| history.operations.iter().any(|operation| operation.f == *name));
        shortfalls.extend(floors.shortfalls(history).iter().map(|what| format!("{}: {what}", workload.name())));
    }
    shortfalls.into_iter().next()
}

/// Waits until the cluster has recovered from its faults. Returns after how many milliseconds it was healthy.
pub(super) async fn recover(
    cluster: &Cluster,
    pulse: &Pulse,
    healed_ns: u64,
    clock: Stopwatch,
    problems: &mut Vec<String>,
) -> Option<u64> {
    say(clock, "all faults have ended");
    if !pulse.all_answer(healed_ns, HEALTHY_WITHIN).await {
        problems.push(format!("I3: some shards do not accept writes {HEALTHY_WITHIN:?} after the last fault"));
    }
    match cluster.healthy(HEALTHY_WITHIN).await {
        Ok(_) => Some((clock.now_ns() - healed_ns) / 1_000_000),
        Err(error) => {
            problems.push(format!("I3: {error}"));
            None
        }
    }
}

/// What a run has shown besides its histories.
pub(super) struct Observed {
    pub strikes: Vec<Strike>,
    pub shown: pulse::Measurements,
    /// The result of [`recover`].
    pub healthy: Option<u64>,
    pub problems: Vec<String>,
}

/// Judges the histories of a run whose nodes have ended, reports the result, and returns the row for the table.
pub(super) async fn conclude(
    run: &Run,
    directory: &std::path::Path,
    contexts: &[Context],
    observed: Observed,
    clock: Stopwatch,
) -> Result<Row> {
    let Observed { strikes: made, shown, healthy, mut problems } = observed;
    let faults: Vec<FaultSpan> = made.iter().map(span).collect();
    write_faults(directory, &faults)?;
    let mut histories = Vec::new();
    for context in contexts {
        context.history.flush()?;
        histories.push(History { faults: faults.clone(), ..context.history.history() });
    }
    say(clock, "checking the histories");
    let verdicts = judge(&run.workloads, &histories).await?;
    problems.extend(histories.iter().flat_map(invariants::deadlines));
    let short = run.seconds <= SHORT_SECONDS;
    let mut shortfalls = Vec::new();
    for (workload, (history, verdict)) in run.workloads.iter().zip(histories.iter().zip(&verdicts)) {
        problems.extend(problem_of(workload.name(), verdict));
        let lacks = workload.floors(short).shortfalls(history);
        problems.extend(lacks.iter().map(|what| format!("vacuous: {}: {what}", workload.name())));
        shortfalls.push(lacks);
    }
    let strikes = counted(&run.nemeses, &made, &histories);
    // The run of a mirror makes each of its faults at least once, however long that takes.
    if !run.is_mirror() {
        problems.extend(too_few(run, &strikes));
    }
    // Worst first: violations, then other problems, then what the run did not test.
    problems.sort_by_key(|problem| match problem {
        one if one.starts_with("VIOLATION") => 0,
        one if one.starts_with("vacuous") => 2,
        _ => 1,
    });

    let mut gaps: Vec<u64> = shown.gaps_ms.values().copied().collect();
    gaps.sort_unstable();
    let operations: BTreeMap<String, _> =
        histories.iter().map(|history| (history.name.clone(), verbs(history))).collect();
    let all: usize = histories.iter().map(|history| history.operations.len()).sum();
    let row = Row {
        name: run.title(),
        seed: run.seed,
        seconds: run.seconds,
        nodes: run.nodes,
        operations,
        info_percent: 100.0 * unknown(&histories) as f64 / all.max(1) as f64,
        strikes,
        leader_changes: shown.leader_changes,
        gap_ms: (gaps.last().copied().unwrap_or(0), gaps.get(gaps.len() / 2).copied().unwrap_or(0)),
        recovered_ms: shown.recovered_ms,
        healthy_ms: healthy,
        problems,
    };
    let judged = |at: usize| Judged {
        promise: run.workloads[at].promise(),
        history: &histories[at],
        verdict: &verdicts[at],
        shortfalls: &shortfalls[at],
    };
    leave(run, directory, &row, &made, (0..histories.len()).map(judged).collect())?;
    Ok(row)
}

pub(super) async fn create_tables(access: &Access, workloads: &[Arc<dyn Workload>]) -> Result<()> {
    let client = access.client(Options::default()).await?;
    let tables = workloads.iter().flat_map(|workload| workload.tables());
    for table in tables.chain([pulse::table()]) {
        let name = table.name.clone();
        client.admin().create_table(table).await.with_context(|| format!("cannot create table {name}"))?;
    }
    for view in workloads.iter().flat_map(|workload| workload.views()) {
        client.admin().create_view(NewView::of(view)).await.with_context(|| format!("cannot create the view{view}"))?;
    }
    Ok(())
}

pub(super) fn contexts(
    run: &Run,
    cluster: &Cluster,
    clock: Stopwatch,
    directory: &std::path::Path,
    stop: &watch::Receiver<bool>,
) -> Result<Vec<Context>> {
    let shares: f64 = run.workloads.iter().map(|workload| workload.share()).sum();
    let context = |(number, workload): (usize, &Arc<dyn Workload>)| {
        Ok(Context {
            cluster: cluster.access.clone(),
            peer: None,
            binary: cluster.ground.binary.clone(),
            directory: directory.to_owned(),
            history: Recorder::to_file(directory, workload.name(), clock)?,
            seed: run.seed.wrapping_mul(31).wrapping_add(number as u64),
            stop: stop.clone(),
            clock,
            rate: run.rate * workload.share() / shares,
        })
    };
    run.workloads.iter().enumerate().map(context).collect()
}

/// The name of a running workload, and its task.
type Working = (&'static str, JoinHandle<Result<()>>);

pub(super) fn begin(workloads: &[Arc<dyn Workload>], contexts: &[Context]) -> Vec<Working> {
    let start = |(workload, context): (&Arc<dyn Workload>, &Context)| {
        let (workload, context) = (workload.clone(), context.clone());
        (workload.name(), tokio::spawn(async move { workload.run(context).await }))
    };
    workloads.iter().zip(contexts).map(start).collect()
}

/// Waits until shards have joined a carrier, or returns a problem. A join needs all members, so frequent faults could
/// prevent it for the whole run.
async fn wait_for_guests(run: &Run, cluster: &Cluster) -> Option<String> {
    // With three nodes, all shards have the same members.
    let is_expected = run.nodes == 3 && run.workloads.len() > 1 && !run.wants.older;
    let joined = async {
        while is_expected && invariants::changes_of_guests(cluster) == 0 {
            tokio::time::sleep(JOINED_CHECK_EVERY).await;
        }
    };
    let is_late = tokio::time::timeout(JOINED_WITHIN, joined).await.is_err();
    is_late.then(|| "vacuous: no shard has joined a carrier before the first fault".to_owned())
}

/// Waits until the workloads have ended, and returns their problems.
pub(super) async fn end(working: Vec<Working>) -> Vec<String> {
    let mut problems = Vec::new();
    for (name, task) in working {
        match tokio::time::timeout(END_WITHIN, task).await {
            Ok(Ok(Ok(()))) => {}
            Ok(Ok(Err(error))) => problems.push(format!("harness: workload {name}: {error:#}")),
            Ok(Err(error)) => problems.push(format!("harness: workload {name}: {error}")),
            Err(_) => problems
                .push(format!("I7: workload {name} still has calls in flight {END_WITHIN:?} after the stop signal")),
        }
    }
    problems
}

/// Makes the final reads of all workloads at the same time, and returns their problems.
pub(super) async fn finish(workloads: &[Arc<dyn Workload>], contexts: &[Context]) -> Vec<String> {
    let reads = (workloads.iter().zip(contexts))
        .map(|(workload, context)| tokio::time::timeout(END_WITHIN, workload.finish(context.clone())));
    let mut problems = Vec::new();
    for (workload, ended) in workloads.iter().zip(join_all(reads).await) {
        match ended {
            Ok(Ok(())) => {}
            Ok(Err(error)) => problems.push(format!("I2: {}: the final reads failed: {error:#}", workload.name())),
            Err(_) => problems.push(format!("I2: {}: the final reads did not end in time", workload.name())),
        }
    }
    problems
}

async fn judge(workloads: &[Arc<dyn Workload>], histories: &[History]) -> Result<Vec<Verdict>> {
    let mut tasks = Vec::new();
    for (workload, history) in workloads.iter().zip(histories) {
        let (workload, history) = (workload.clone(), history.clone());
        tasks.push(tokio::task::spawn_blocking(move || workload.check(&history)));
    }
    let mut verdicts = Vec::new();
    for (workload, task) in workloads.iter().zip(tasks) {
        verdicts.push(task.await.with_context(|| format!("the checker of {} failed", workload.name()))?);
    }
    Ok(verdicts)
}

/// The problem that a verdict reports, in one line. The report has the details.
fn problem_of(name: &str, verdict: &Verdict) -> Option<String> {
    match verdict {
        Verdict::Valid { .. } => None,
        Verdict::Unknown { why } => Some(format!("unknown: {name}: {why}")),
        Verdict::Invalid { findings } => {
            let more = findings.len().saturating_sub(1);
            let first = findings.first().map_or("", |finding| finding.what.as_str());
            Some(format!(
                "VIOLATION: {name}: {first}{}",
                if more > 0 { format!(", and {more} more") } else { String::new() }
            ))
        }
    }
}

/// Checks the measurements of the pulse: all shards accepted writes soon after the last fault (I3), and no call ended
/// late (I7).
fn bounds(shown: &pulse::Measurements) -> Vec<String> {
    let mut problems = Vec::new();
    let most = RECOVERED_WITHIN.as_millis() as u64;
    if let Some(took) = shown.recovered_ms.filter(|&took| took > most) {
        problems.push(format!(
            "I3: after the last fault a shard accepted no write for {took} ms; at most {most} ms are allowed"
        ));
    }
    if let Some(longest) = shown.late_ms.iter().max() {
        let count = shown.late_ms.len();
        problems.push(format!(
            "I7: {count} calls with a deadline of 2 s ended more than 1 s late; the longest took {longest} ms"
        ));
    }
    problems
}

fn verbs(history: &History) -> BTreeMap<String, (usize, usize)> {
    let mut verbs: BTreeMap<String, (usize, usize)> = BTreeMap::new();
    for operation in &history.operations {
        let counts = verbs.entry(operation.f.clone()).or_default();
        counts.0 += usize::from(operation.is_ok());
        counts.1 += 1;
    }
    verbs
}

fn unknown(histories: &[History]) -> usize {
    let all = histories.iter().flat_map(|history| &history.operations);
    all.filter(|operation| operation.outcome == Kind::Info).count()
}

/// Prints the result. Removes the directory of the run if the run passed and `keep` is not set, otherwise writes the
/// reports.
fn leave(run: &Run, directory: &std::path::Path, row: &Row, strikes: &[Strike], judged: Vec<Judged<'_>>) -> Result<()> {
    let recorded = report::Run { seed: run.seed, command: run.command(), directory: directory.to_owned() };
    for judged in &judged {
        if let Verdict::Valid { summary } = judged.verdict {
            eprintln!("            {}: {summary}", judged.history.name);
        }
    }
    if row.problems.is_empty() {
        println!("passed: {}", row.name);
        if !run.keep {
            std::fs::remove_dir_all(directory)?;
            return Ok(());
        }
    }
    let summary = serde_json::json!({
        "row": row,
        "command": recorded.command,
        "strikes": strikes.iter().map(|(name, struck)| serde_json::json!({
            "nemesis": name,
            "target": struck.target,
            "from_ns": struck.from_ns,
            "to_ns": struck.to_ns,
            "proof": struck.proof,
        })).collect::<Vec<_>>(),
    });
    std::fs::write(directory.join("run.json"), serde_json::to_string_pretty(&summary)?)?;
    for judged in judged {
        report::write(judged, &recorded)?;
        if !judged.verdict.is_valid() {
            println!("{}", report::page(judged, &recorded));
        }
    }
    if !row.problems.is_empty() {
        println!("FAILED: {}", recorded.command);
        for problem in &row.problems {
            println!("  - {problem}");
        }
        println!("  histories, logs and reports: {}", directory.display());
    }
    Ok(())
}

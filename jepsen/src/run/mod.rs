//! Runs: each starts a cluster, drives workloads on it under faults, and judges the result.
//!
//! A run has these stages ([`stages`]):
//! 1. Bootstrap a cluster and create the tables.
//! 2. Start all workloads, and let the nemeses strike until the time is over ([`strikes`]).
//! 3. End all faults and wait until the cluster is healthy.
//! 4. Stop the workloads. Each of them then reads its data through every node.
//! 5. Judge the run.
//!
//! A run passes if the checker of each workload accepts its history, if the invariants of all runs hold
//! ([`invariants`]), and if the run is not *vacuous*. A run is vacuous if it tested too little: a history has too few
//! operations, a nemesis struck too rarely or without operations in flight, or the nodes did not take all
//! [`paths`]. A vacuous run fails, and so does a run that a checker cannot decide.
//!
//! The workload `mirror` needs two clusters, so it has stages of its own ([`mirror`]).
//!
//! A [`plan`] lists runs to make one after the other. The [`table`] has one row for each run.

mod invariants;
mod mirror;
mod parameters;
mod paths;
mod plan;
mod pulse;
mod stages;
mod strikes;
mod table;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;

use crate::cluster::{Machine, Needs};
use crate::history::Stopwatch;
use crate::nemesis::{self, Nemesis};
use crate::workload::{self, Workload};
pub use mirror::measure::Measurement;
use parameters::Run;

/// The options of a run.
#[derive(Args, Clone, Debug)]
pub struct Arguments {
    /// List all workloads and nemeses, then exit
    #[arg(long)]
    list: bool,
    /// Duration of the faults, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    time: u64,
    /// Workloads to run at the same time (default: all except `mirror`, which runs alone)
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    workload: Vec<String>,
    /// Nemeses that strike during the run, independently of each other (default: kill); `none` for a run without faults
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    nemesis: Vec<String>,
    /// Make all planned runs, one after the other; --short and --long choose the plan
    #[arg(long, conflicts_with_all = ["nemesis", "time"])]
    all: bool,
    /// With --all: the runs of CI, within twelve minutes (the default)
    #[arg(long, requires = "all", conflicts_with = "long")]
    short: bool,
    /// With --all: every family of nemeses alone, then pairs, five minutes each
    #[arg(long, requires = "all")]
    long: bool,
    /// With --all: only the first or the second half of the runs
    #[arg(long, requires = "all", value_parser = clap::value_parser!(u8).range(1..=2))]
    half: Option<u8>,
    /// Seed of the random choices; the seed of an earlier run repeats its choices, but not its timing
    #[arg(long)]
    seed: Option<u64>,
    /// Make this many runs with consecutive seeds, then print a table of them
    #[arg(long, value_name = "COUNT", default_value_t = 1, conflicts_with = "all",
          value_parser = clap::value_parser!(u64).range(1..=10_000))]
    seeds: u64,
    /// Keep the histories, the nodes' logs and the report in this directory, even if the run passes
    #[arg(long, value_name = "DIRECTORY")]
    history: Option<PathBuf>,
    /// Directory for the table of runs, and for the histories, logs and reports of failed runs
    #[arg(long, value_name = "DIRECTORY", default_value = "jepsen/results")]
    results: PathBuf,
    /// Number of nodes; a run with nemeses that move replicas gets at least four
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(3..=9))]
    nodes: u64,
    /// Path of the trivet binary to test
    ///
    /// Default: the path in the environment variable TRIVET_BINARY.
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Path of the binary of an earlier release, for the nemesis rolling-upgrade
    #[arg(long, value_name = "FILE")]
    older: Option<PathBuf>,
    /// Let nodes and clients use TLS; with --all, every third run does
    #[arg(long, conflicts_with = "all")]
    tls: bool,
    /// Target rate of all workloads together, in operations per second
    #[arg(long, default_value_t = 435.0)]
    rate: f64,
}

/// Makes the requested runs. Returns false if a run has failed.
///
/// Call this while the process has only one thread. That thread enters the clients' network namespace, and only threads
/// that start later run there too.
pub fn start(arguments: &Arguments) -> Result<bool> {
    if arguments.list {
        list();
        return Ok(true);
    }
    let (planned, binary) = (planned(arguments)?, binary(arguments.binary.clone())?);
    let nodes_max = planned.iter().map(|run| nodes_of(run, arguments.nodes) * if run.mirror { 2 } else { 1 }).max();
    let older = arguments.older.as_ref().map(|path| path.canonicalize().with_context(|| format!("{}", path.display())));
    let ground = Arc::new(Machine::prepare(binary, older.transpose()?, nodes_max.unwrap_or(arguments.nodes))?);
    run_and_clean_up(&ground, all_runs(arguments, planned, &ground))
}

/// Measures a mirror and prints the figures. Like [`start`], it needs a process with only one thread.
pub fn measure_mirror(options: &Measurement) -> Result<()> {
    let ground = Arc::new(Machine::prepare(binary(options.binary.clone())?, None, 2 * options.nodes)?);
    run_and_clean_up(&ground, mirror::measure::make(options, &ground))
}

/// The binary under test: the given one, or that of the environment.
fn binary(given: Option<PathBuf>) -> Result<PathBuf> {
    let named = std::env::var_os("TRIVET_BINARY").map(PathBuf::from);
    let binary = given.or(named).context("no binary to test: set TRIVET_BINARY or pass --binary FILE")?;
    binary.canonicalize().with_context(|| format!("{}", binary.display()))
}

/// Runs `work` until it ends or a signal interrupts it. Then removes all that the harness has created.
fn run_and_clean_up<T>(ground: &Machine, work: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    let ran = runtime.block_on(async {
        tokio::select! {
            ran = work => ran,
            _ = interrupted() => Err(anyhow::anyhow!("interrupted")),
        }
    });
    runtime.shutdown_timeout(Duration::from_secs(10));
    ground.record.undo();
    ran
}

pub use crate::net::queue::Treatment;

/// Delays, drops and reorders the packets in the network namespace of this process, until the process is killed.
pub fn treat_packets(treatment: Treatment) -> Result<()> {
    crate::net::queue::serve(treatment)
}

/// Waits for SIGINT or SIGTERM.
async fn interrupted() {
    use tokio::signal::unix::{SignalKind, signal};
    match signal(SignalKind::terminate()) {
        Ok(mut signals) => {
            tokio::select! {
                _ = tokio::signal::ctrl_c() => {}
                _ = signals.recv() => {}
            }
        }
        Err(_) => std::future::pending().await,
    }
}

fn list() {
    println!("Workloads (--workload NAME,NAME; all run at the same time on one cluster, but mirror alone on two):");
    for workload in workload::known() {
        println!("  {:<18} {}", workload.name(), workload.promise());
    }
    println!("\nNemeses (--nemesis NAME,NAME; `kill` picks one of kill-one, kill-all and so on for each strike):");
    for nemesis in nemesis::all() {
        let wants = nemesis.wants();
        let root = if wants.network || wants.disk { "  (needs root)" } else { "" };
        println!("  {:<18} {}{root}", nemesis.name(), nemesis.what());
    }
}

/// The workloads with these names, or all if there are no names.
fn workloads(names: &[String]) -> Result<Vec<Arc<dyn Workload>>> {
    let known = if names.is_empty() { workload::all() } else { workload::known() };
    let mut all: BTreeMap<&str, Arc<dyn Workload>> =
        known.into_iter().map(|workload| (workload.name(), Arc::from(workload))).collect();
    if names.is_empty() {
        return Ok(all.into_values().collect());
    }
    names
        .iter()
        .map(|name| {
            all.remove(name.as_str())
                .with_context(|| format!("there is no workload `{name}`, or it is named twice; --list shows all"))
        })
        .collect()
}

/// The runs that the arguments request.
fn planned(arguments: &Arguments) -> Result<Vec<plan::Planned>> {
    let mirror = arguments.workload.iter().any(|name| name == workload::mirror::NAME);
    if mirror {
        ensure!(arguments.workload.len() == 1, "the workload mirror has two clusters of its own; name no other");
        ensure!(!arguments.tls, "the workload mirror runs without TLS; leave out --tls");
        for name in arguments.nemesis.iter().filter(|name| *name != "none") {
            let is_possible = plan::MIRROR_NEMESES.iter().any(|family| name.starts_with(family));
            ensure!(is_possible, "the workload mirror has no nemesis {name}; use {}", plan::MIRROR_NEMESES.join(", "));
        }
    }
    if arguments.all {
        let is_requested = |run: &plan::Planned| arguments.workload.is_empty() || run.mirror == mirror;
        let runs = plan::runs(arguments.long);
        let (first, second) = runs.split_at(runs.len() / 2);
        let runs = match arguments.half {
            None => &runs,
            Some(1) => first,
            Some(_) => second,
        };
        return Ok(runs.iter().filter(|run| is_requested(run)).cloned().collect());
    }
    let nemeses = match arguments.nemesis.as_slice() {
        [] if mirror => plan::MIRROR_NEMESES.map(str::to_owned).to_vec(),
        [] => vec!["kill".to_owned()],
        names => names.to_vec(),
    };
    let run = plan::Planned { nemeses, seconds: arguments.time, tls: arguments.tls, mirror };
    Ok((0..arguments.seeds).map(|_| run.clone()).collect())
}

/// The number of nodes for a run: the requested number, or more if a nemesis needs more.
fn nodes_of(run: &plan::Planned, asked: u64) -> u64 {
    let nemeses = run.nemeses.iter().filter_map(|name| nemesis::named(name, |_| Ok(())).ok());
    nemeses.map(|nemesis| nemesis.nodes_wanted()).fold(asked, u64::max)
}

/// Makes one run and returns its row for the table.
async fn make(run: Run, ground: &Arc<Machine>) -> Result<table::Row> {
    if run.is_mirror() { mirror::make(run, ground).await } else { stages::make(run, ground).await }
}

async fn all_runs(arguments: &Arguments, planned: Vec<plan::Planned>, ground: &Arc<Machine>) -> Result<bool> {
    let possible = |nemesis: &dyn Nemesis| match ground.lacks(nemesis.wants()) {
        Some(lack) => Err(lack.to_owned()),
        None if nemesis.nodes_min() > arguments.nodes => {
            Err(format!("{} needs at least {} nodes; use --nodes", nemesis.name(), nemesis.nodes_min()))
        }
        None => Ok(()),
    };
    let seed = arguments.seed.unwrap_or_else(trivet_base::runtime::random_u64);
    if ground.net.is_none() {
        eprintln!("skipped: faults that need network namespaces or separate disks, because they need root");
    }
    std::fs::create_dir_all(&arguments.results).with_context(|| format!("{}", arguments.results.display()))?;
    let (count, mut rows, mut bad) = (planned.len(), Vec::new(), Vec::new());
    for (number, planned) in planned.into_iter().enumerate() {
        if planned.mirror && arguments.all && ground.net.is_none() {
            eprintln!("skipped: the workload mirror, because network namespaces need root");
            continue;
        }
        let nodes = nodes_of(&planned, arguments.nodes);
        let mut nemeses = Vec::new();
        let mut left_out = Vec::new();
        for name in planned.nemeses.iter().filter(|name| *name != "none") {
            match nemesis::named(name, possible) {
                Ok(nemesis) => nemeses.push(nemesis),
                Err(why) if arguments.all => left_out.push(why),
                Err(why) => bail!("{why}"),
            }
        }
        for why in &left_out {
            eprintln!("skipped: {why}");
        }
        if nemeses.is_empty() && !left_out.is_empty() {
            continue;
        }
        let name = match nemeses.as_slice() {
            [] => "none".to_owned(),
            some => some.iter().map(|nemesis| nemesis.name()).collect::<Vec<_>>().join("+"),
        };
        let directory = match (&arguments.history, count) {
            (Some(history), 1) => history.clone(),
            (Some(history), _) if arguments.seeds > 1 => history.join(format!("{name}-{}", number + 1)),
            (Some(history), _) => history.join(&name),
            (None, _) => arguments.results.join(format!("{}-{}-{name}", std::process::id(), number + 1)),
        };
        let wants = nemeses
            .iter()
            .fold(Needs { tls: planned.tls, ..Needs::default() }, |wants, nemesis| wants.and(nemesis.wants()));
        let names = if planned.mirror { vec![workload::mirror::NAME.to_owned()] } else { arguments.workload.clone() };
        let workloads = workloads(&names)?;
        let run = Run {
            name,
            workloads,
            nemeses,
            wants,
            nodes,
            seconds: planned.seconds,
            seed: seed.wrapping_add(number as u64),
            rate: arguments.rate,
            directory,
            keep: arguments.history.is_some(),
        };
        eprintln!("run {} of {count}: {} for {} s, seed {}", number + 1, run.title(), run.seconds, run.seed);
        let row = match make(run.clone(), ground).await {
            Ok(row) => row,
            // If the run with one seed cannot be completed, the runs with the other seeds still take place.
            Err(error) if arguments.seeds > 1 => {
                eprintln!("error: {error:#}");
                bad.push(format!("  {}, seed {}: the run could not be completed: {error:#}", run.name, run.seed));
                continue;
            }
            Err(error) => return Err(error),
        };
        table::append(&arguments.results, &row)?;
        bad.extend(row.problems.iter().map(|problem| format!("  {}, seed {}: {problem}", row.name, row.seed)));
        rows.push(row);
    }
    if arguments.seeds > 1 {
        println!("{}", table::by_seed(&rows));
    }
    // All problems are printed again at the very end, so that the last lines of a log show them.
    if count > 1 && !bad.is_empty() {
        println!("{} problems in {count} runs:\n{}", bad.len(), bad.join("\n"));
    }
    if rows.is_empty() {
        bail!("no run could be made on this machine; the lines above say why");
    }
    Ok(bad.is_empty())
}

/// Prints the progress.
fn say(clock: Stopwatch, what: &str) {
    eprintln!("  {:6.1} s  {what}", clock.now_ns() as f64 / 1e9);
}

#[cfg(test)]
mod tests {
    use clap::FromArgMatches;

    use super::*;

    /// For each run that a command line requests: whether it is that of a mirror.
    fn mirrors(line: &str) -> Result<Vec<bool>> {
        let command = Arguments::augment_args(clap::Command::new("run").no_binary_name(true));
        let arguments = Arguments::from_arg_matches(&command.get_matches_from(line.split(' ')))?;
        Ok(planned(&arguments)?.iter().map(|run| run.mirror).collect())
    }

    #[test]
    fn the_two_halves_are_the_whole_plan() {
        let halves = ["--all --half 1", "--all --half 2"].map(|line| mirrors(line).unwrap());
        assert!(halves.iter().all(|half| !half.is_empty()));
        assert_eq!(halves.concat(), mirrors("--all").unwrap());
    }

    #[test]
    fn the_workload_mirror_is_part_of_each_plan_and_runs_alone() {
        for line in ["--all --short", "--all --long"] {
            assert_eq!(mirrors(line).unwrap().iter().filter(|mirror| **mirror).count(), 1);
        }
        assert_eq!(mirrors("--all --workload mirror").unwrap(), [true]);
        assert_eq!(mirrors("--workload mirror --nemesis kill-all").unwrap(), [true]);
        assert!(!mirrors("--all --workload set").unwrap().contains(&true));
        for line in ["--workload mirror,set", "--workload mirror --tls", "--workload mirror --nemesis clock"] {
            assert!(mirrors(line).is_err(), "{line}");
        }
    }
}

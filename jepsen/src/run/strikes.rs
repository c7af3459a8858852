//! Schedules the faults of a run, and counts those that hit operations.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tokio::time::Instant;

use super::parameters::Run;
use super::say;
use crate::cluster::Cluster;
use crate::history::{FaultSpan, History, Stopwatch};
use crate::nemesis::{Misbehaved, Nemesis, Prevented, Stage, Struck};

/// Seconds from the start of one fault to the start of the next one of the same nemesis. If a fault lasts longer, the
/// next one comes later.
const BETWEEN: std::ops::Range<f64> = 5.0..10.0;
/// How long the faults of a run continue each time that it has tested too little.
const EXTENSION: Duration = Duration::from_secs(15);
/// Shortest pause between two faults of the same nemesis.
const REST: Duration = Duration::from_secs(1);
/// Bounds of the maximum duration of a fault, in seconds. Within these bounds, the maximum is a twelfth of the run, or
/// less if many nemeses strike (see [`crowding_factor`]).
const LONGEST: std::ops::Range<u64> = 4..30;
/// A strike (one fault by a nemesis) counts only if at least this many operations were in flight during the fault or in
/// the second after it.
const OVERLAP_MIN: usize = 20;
const AFTERMATH_NS: u64 = 1_000_000_000;

/// The name of a nemesis, and one of its strikes.
pub(super) type Strike = (&'static str, Struck);

/// All strikes of the nemeses, and the problems that occurred.
#[derive(Default)]
pub(super) struct Strikes {
    pub made: Vec<Strike>,
    pub problems: Vec<String>,
}

impl Strikes {
    /// Prints and records the result of one strike.
    pub(super) fn note(&mut self, name: &'static str, result: anyhow::Result<Struck>, clock: Stopwatch) {
        match result {
            Ok(struck) => {
                let took = (struck.to_ns - struck.from_ns) as f64 / 1e9;
                say(clock, &format!("{name} {} for {took:.1} s: {}", struck.target, struck.proof));
                self.made.push((name, struck));
            }
            Err(error) if error.is::<Prevented>() => say(clock, &format!("{name}: {error:#}")),
            Err(error) => {
                say(clock, &format!("{name}: {error:#}"));
                let kind = if error.is::<Misbehaved>() { "I8" } else { "I9" };
                self.problems.push(format!("{kind}: {name}: {error:#}"));
            }
        }
    }
}

/// Lets all nemeses strike: for the time of the run if `extension` is 0, and otherwise for [`EXTENSION`], with new choices.
pub(super) async fn strike(run: &Run, extension: u64, cluster: &Arc<Cluster>, clock: Stopwatch) -> Strikes {
    let until = Instant::now() + if extension == 0 { Duration::from_secs(run.seconds) } else { EXTENSION };
    let longest = (run.seconds / 12).clamp(LONGEST.start, LONGEST.end) / crowding_factor(run);
    let longest = Duration::from_secs(longest.max(LONGEST.start));
    let mut tasks = Vec::new();
    for (number, nemesis) in run.nemeses.iter().enumerate() {
        let stage = Stage { cluster: cluster.clone(), clock, longest, crowded: crowding_factor(run) > 1 };
        let random =
            SmallRng::seed_from_u64(run.seed.wrapping_mul(7_919).wrapping_add(extension << 32 | number as u64));
        tasks.push((nemesis.name(), tokio::spawn(strikes_of(nemesis.clone(), stage, random, until))));
    }
    if tasks.is_empty() {
        tokio::time::sleep_until(until).await;
    }
    let mut all = Strikes::default();
    for (name, task) in tasks {
        match task.await {
            Ok(its) => {
                all.made.extend(its.made);
                all.problems.extend(its.problems);
            }
            Err(error) => all.problems.push(format!("harness: nemesis {name}: {error}")),
        }
    }
    all.made.sort_by_key(|(_, struck)| struck.from_ns);
    all
}

async fn strikes_of(nemesis: Arc<dyn Nemesis>, stage: Stage, mut random: SmallRng, until: Instant) -> Strikes {
    let mut strikes = Strikes::default();
    let mut next = Instant::now() + Duration::from_secs_f64(random.random_range(0.0..2.0));
    while next < until {
        tokio::time::sleep_until(next).await;
        next += Duration::from_secs_f64(random.random_range(BETWEEN));
        strikes.note(nemesis.name(), nemesis.strike(&stage, &mut random).await, stage.clock);
        // A failed strike may have left a fault behind, so this nemesis stops. The others continue.
        if !strikes.problems.is_empty() {
            break;
        }
        next = next.max(Instant::now() + REST);
    }
    strikes
}

/// A strike as the histories record it.
pub(super) fn span((name, struck): &Strike) -> FaultSpan {
    FaultSpan { name: (*name).to_owned(), target: struck.target.clone(), from_ns: struck.from_ns, to_ns: struck.to_ns }
}

/// Reduces the maximum duration of faults and the required number of strikes: both are divided by this factor. It is 1
/// for up to three nemeses and grows by 1 with each further one. Many nemeses delay each other, because each locks the
/// nodes that it strikes. And with long faults, they would always cut off some majority, so no write would succeed and
/// the run would test nothing.
fn crowding_factor(run: &Run) -> u64 {
    run.nemeses.len().saturating_sub(2).max(1) as u64
}

/// For each nemesis: the number of its strikes that had enough operations in flight.
pub(super) fn counted(nemeses: &[Arc<dyn Nemesis>], made: &[Strike], histories: &[History]) -> BTreeMap<String, usize> {
    let mut counts: BTreeMap<String, usize> = nemeses.iter().map(|nemesis| (nemesis.name().to_owned(), 0)).collect();
    for (name, struck) in made {
        let (from, to) = (struck.from_ns, struck.to_ns.saturating_add(AFTERMATH_NS));
        let operations = histories.iter().flat_map(|history| &history.operations);
        let under_way = operations.filter(|op| op.start <= to && op.end.is_none_or(|end| end >= from)).count();
        if under_way >= OVERLAP_MIN {
            *counts.entry((*name).to_owned()).or_default() += 1;
        }
    }
    counts
}

/// One problem for each nemesis that struck too rarely.
pub(super) fn too_few(run: &Run, strikes: &BTreeMap<String, usize>) -> Vec<String> {
    let mut problems = Vec::new();
    let waits = crowding_factor(run);
    for nemesis in &run.nemeses {
        let least = (run.seconds / (nemesis.pace().as_secs().max(1) * waits)).max(1);
        let seen = strikes.get(nemesis.name()).copied().unwrap_or(0) as u64;
        if seen < least {
            let name = nemesis.name();
            problems.push(format!(
                "vacuous: {name} made {seen} strikes with at least {OVERLAP_MIN} operations in flight; needed: {least}"
            ));
        }
    }
    problems
}

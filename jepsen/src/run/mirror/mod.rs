//! The run of the workload `mirror`, from two empty clusters to a verdict.
//!
//! [`pair`] starts the clusters in two regions, and [`script`] leads them through faults and changes of roles. The run
//! is then judged like any other. [`measure`] uses the same pair for figures instead of faults.

pub(super) mod measure;
mod pair;
mod script;

use std::sync::Arc;

use anyhow::{Context, Result};
use futures::future::join_all;
use serde_json::{Value, json};
use tokio::sync::watch;

use super::parameters::Run;
use super::pulse::Pulse;
use super::stages::{self, Observed};
use super::strikes::Strikes;
use super::table::Row;
use super::{invariants, say};
use crate::cluster::{HEALTHY_WITHIN, Machine, Site};
use crate::history::Stopwatch;
use pair::Pair;
use script::Script;

/// Makes one run and returns its row for the table.
pub(super) async fn make(run: Run, ground: &Arc<Machine>) -> Result<Row> {
    std::fs::create_dir_all(&run.directory).with_context(|| format!("{}", run.directory.display()))?;
    let directory = run.directory.canonicalize()?;
    let clock = Stopwatch::start();
    let pair = Pair::found(ground, Site::of(run.nodes), &directory, clock).await?;
    let (east, west) = (&pair.east, &pair.west);
    stages::create_tables(&east.cluster.access, &run.workloads).await?;
    pair.create_mirror().await?;
    say(clock, "the west mirrors the east");
    let (stop, stopped) = watch::channel(false);
    let mut contexts = stages::contexts(&run, &east.cluster, clock, &directory, &stopped)?;
    contexts[0].peer = Some(west.cluster.access.clone());
    let history = &contexts[0].history;
    let measured = json!({"round_trip_us": pair.round_trip.as_micros() as u64});
    history.process().invoke("pair", east.name, Value::Null).ok(measured);
    let pulse = Pulse::start(&east.cluster.access, clock).await?;
    let working = stages::begin(&run.workloads, &contexts);

    let mut script = Script { pair: &pair, history, clock, strikes: Strikes::default() };
    let mut scripted = script.faults(&run).await;
    for region in pair.regions() {
        region.cluster.heal().await?;
    }
    let (healed_ns, mut problems) = (clock.now_ns(), Vec::new());
    let healthy = stages::recover(&east.cluster, &pulse, healed_ns, clock, &mut problems).await;
    problems.extend(west.cluster.healthy(HEALTHY_WITHIN).await.err().map(|error| format!("I3: {error}")));
    let shown = pulse.end(healed_ns).await;
    if scripted.is_ok() {
        scripted = script.takeovers(&directory).await;
    }
    stop.send_replace(true);
    problems.extend(stages::end(working).await);
    if scripted.is_ok() {
        scripted = east.mirror(&["wait"]).await;
    }
    match scripted {
        Ok(()) => {
            say(clock, "final reads in both regions");
            problems.extend(stages::finish(&run.workloads, &contexts).await);
            problems.extend(east.mirror_once(&["verify"]).await.err().map(|error| format!("I3: {error:#}")));
        }
        Err(error) => problems.push(format!("I8: {error:#}")),
    }
    let checksums = pair.regions().map(|region| invariants::checksums(&region.cluster.access));
    problems.extend(join_all(checksums).await.concat());
    pair.close().await;
    for region in pair.regions() {
        problems.extend(invariants::exits(&region.cluster));
        problems.extend(invariants::logs(&region.cluster, &run.nemeses));
    }
    problems.extend(script.strikes.problems);
    let observed = Observed { strikes: script.strikes.made, shown, healthy, problems };
    stages::conclude(&run, &directory, &contexts, observed, clock).await
}

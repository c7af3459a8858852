//! Measures a pair without faults: the lag under load, the write pause of a switch, and the time of a promotion.
//!
//! The load is single puts on a fixed schedule, which do not wait for each other. It continues during the takeovers,
//! and moves to the new primary as soon as that accepts writes.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use clap::Args;
use futures::future::{join, try_join_all};
use futures::{Stream, StreamExt, stream};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tokio::time::{Instant, sleep, sleep_until};
use trivet_client::Table;
use trivet_wire::admin::NewTable;

use super::pair::{Pair, eventually};
use crate::cluster::{Machine, Site};
use crate::history::Stopwatch;
use crate::run::invariants;

const TABLE: &str = "load";
const SHARDS: u32 = 4;
const VALUE_BYTES: usize = 256;
/// The load writes this many keys in turn, so no cut can skip a version.
const KEYS: u64 = 1_000_000;
/// Interval at which the load sends the writes that are due.
const LOAD_TICK: Duration = Duration::from_millis(10);
/// Maximum number of writes, or of samples, in flight.
const IN_FLIGHT_MAX: usize = 2_048;
/// Interval between two samples of the lag, and between two probes for a primary.
const SAMPLE_EVERY: Duration = Duration::from_millis(20);
/// The load runs for this long before each figure is measured.
const WARM_UP: Duration = Duration::from_secs(4);
/// The key whose value is the time at which it was sent.
const CLOCK_KEY: &str = "clock";

/// The options of a measurement.
#[derive(Args, Clone, Debug)]
pub struct Measurement {
    /// Writes per second, of 256 bytes each
    #[arg(long, default_value_t = 5_000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rate: u32,
    /// Number of nodes in each region
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=9))]
    pub(in crate::run) nodes: u64,
    /// How long the lag is sampled, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=600))]
    time: u64,
    /// Path of the trivet binary (default: the environment variable TRIVET_BINARY)
    #[arg(long, value_name = "FILE")]
    pub(in crate::run) binary: Option<PathBuf>,
    /// Keep the nodes' logs in this directory
    #[arg(long, value_name = "DIRECTORY")]
    logs: Option<PathBuf>,
}

/// A pair under load. Regions are indexes into [`Pair::regions`].
struct Bench<'a> {
    pair: &'a Pair,
    tables: [Table; 2],
    clock: Stopwatch,
    /// The region that gets the load.
    primary: Cell<usize>,
    written: Cell<u64>,
    failed: Cell<u64>,
}

/// Makes a measurement and prints its figures.
pub(in crate::run) async fn make(options: &Measurement, ground: &Arc<Machine>) -> Result<()> {
    let (clock, logs) = (Stopwatch::start(), options.logs.as_ref().unwrap_or(&ground.record.directory));
    std::fs::create_dir_all(logs).with_context(|| format!("{}", logs.display()))?;
    let pair = Pair::found(ground, Site { default_settings: true, ..Site::of(options.nodes) }, logs, clock).await?;
    pair.east.client.admin().create_table(NewTable::hash(TABLE, SHARDS)).await?;
    let tables = pair.regions().map(|region| region.client.table(TABLE));
    let bench = Bench { pair: &pair, tables, clock, primary: 0.into(), written: 0.into(), failed: 0.into() };
    bench.write_clock().await?;
    pair.create_mirror().await?;
    println!("nodes         2 x {}, with their data in memory", options.nodes);
    println!("round trip    {:.1?}", pair.round_trip);
    let measured = tokio::select! {
        measured = bench.figures(options) => measured,
        () = bench.load(options.rate) => bail!("the load has ended before the measurement"),
    };
    pair.close().await;
    let problems = pair.regions().map(|one| [invariants::exits(&one.cluster), invariants::logs(&one.cluster, &[])]);
    let problems = problems.concat().concat();
    ensure!(problems.is_empty(), "{}", problems.join("\n"));
    measured
}

impl Bench<'_> {
    async fn figures(&self, options: &Measurement) -> Result<()> {
        self.lag(options).await?;
        for (name, to) in [("switch there", 1), ("switch back", 0)] {
            let (took, pause) = self.switch(to).await?;
            println!("{name:<13} writes pause for {pause:.2?}; the command takes {took:.2?}");
            self.pair.regions()[1 - to].mirror(&["wait"]).await?;
            sleep(WARM_UP).await;
        }
        let (net, border) = (self.pair.net()?, self.pair.border());
        net.inject(border.clone())?;
        let (begun, keys) = (Instant::now(), self.probe_keys(1)?);
        self.pair.west.take_over(&["promote", "--accept-loss"]).await?;
        let took = begun.elapsed();
        eventually(|| self.probe(1, &keys)).await?;
        println!("promotion     all shards accept writes after {:.2?}; the command takes {took:.2?}", begun.elapsed());
        net.prove_cut(&border).await.map(drop)
    }

    async fn load(&self, rate: u32) {
        let mut random = SmallRng::seed_from_u64(0);
        let due_before = |tick: u32| ((LOAD_TICK * tick).as_secs_f64() * f64::from(rate)) as u64;
        let numbers = ticks(LOAD_TICK).flat_map(|tick| stream::iter(due_before(tick)..due_before(tick + 1)));
        let put = |number: u64| {
            let value = Bytes::copy_from_slice(&random.random::<[u8; VALUE_BYTES]>());
            async move {
                let answer = self.tables[self.primary.get()].put((number % KEYS).to_string(), value).await;
                let counter = if answer.is_ok() { &self.written } else { &self.failed };
                counter.set(counter.get() + 1);
            }
        };
        numbers.for_each_concurrent(IN_FLIGHT_MAX, put).await;
    }

    async fn lag(&self, options: &Measurement) -> Result<()> {
        let sample_for = |time: Duration| {
            let due = ticks(SAMPLE_EVERY).take(time.div_duration_f64(SAMPLE_EVERY) as usize);
            due.map(|_| self.sample()).buffer_unordered(IN_FLIGHT_MAX).collect::<Vec<_>>()
        };
        sample_for(WARM_UP).await;
        let begun = Instant::now();
        self.written.set(0);
        self.failed.set(0);
        let samples = sample_for(Duration::from_secs(options.time)).await;
        let achieved = self.written.get() as f64 / begun.elapsed().as_secs_f64();
        println!("writes        {achieved:.0} of {} per second; {} have failed", options.rate, self.failed.get());
        let (stated, observed): (Vec<_>, Vec<_>) = samples.iter().flatten().copied().unzip();
        if let Some(error) = samples.iter().find_map(|sample| sample.as_ref().err()) {
            ensure!(!stated.is_empty(), "no sample of the lag has succeeded: {error:#}");
            println!("samples       {} of {} have failed: {error:#}", samples.len() - stated.len(), samples.len());
        }
        println!("stated lag    {}", percentiles(stated));
        println!("observed lag  {}", percentiles(observed));
        Ok(())
    }

    async fn write_clock(&self) -> Result<()> {
        self.tables[0].put(CLOCK_KEY, self.clock.now_ns().to_string()).await?;
        Ok(())
    }

    /// Returns the lag that the mirror states, and the age of the newest time that it has received from the primary.
    async fn sample(&self) -> Result<(Duration, Duration)> {
        let now_ns = self.clock.now_ns();
        let (_, answer) = tokio::try_join!(self.write_clock(), async { Ok(self.tables[1].get(CLOCK_KEY).await?) })?;
        let row = answer.body.context("the mirror lacks a row")?;
        let observed = Duration::from_nanos(now_ns.saturating_sub(std::str::from_utf8(&row.value)?.parse()?));
        Ok((answer.header.source_age.context("the mirror states no lag")?, observed))
    }

    /// Returns the duration of the command, and the longest time in which neither region answered a probe.
    async fn switch(&self, to: usize) -> Result<(Duration, Duration)> {
        let (keys, answered) = ([self.probe_keys(0)?, self.probe_keys(1)?], RefCell::new(vec![Instant::now()]));
        let probing = async |region: usize| {
            while self.primary.get() != to {
                if self.probe(region, &keys[region]).await.is_ok() && self.primary.get() != to {
                    answered.borrow_mut().push(Instant::now());
                    self.primary.set(region);
                }
                sleep(SAMPLE_EVERY).await;
            }
        };
        let commanding = async {
            let begun = Instant::now();
            self.pair.regions()[to].take_over(&["switch"]).await?;
            let took = begun.elapsed();
            let is_moved = || async { (self.primary.get() == to).then_some(took).context("no region accepts writes") };
            eventually(is_moved).await
        };
        let (took, _) = tokio::try_join!(commanding, async { Ok(join(probing(0), probing(1)).await) })?;
        let pause = answered.borrow().windows(2).map(|pair| pair[1] - pair[0]).max();
        Ok((took, pause.unwrap_or_default()))
    }

    /// One key in each shard of a region.
    fn probe_keys(&self, region: usize) -> Result<Vec<String>> {
        let client = &self.pair.regions()[region].client;
        let keys = (0..100 * SHARDS).map(|number| format!("probe-{number}"));
        let by_shard: Option<BTreeMap<_, _>> =
            keys.map(|key| Some((client.locate(TABLE, key.as_bytes())?.0, key))).collect();
        Ok(by_shard.context("the client does not know the shards of the load")?.into_values().collect())
    }

    /// Writes to all shards of a region.
    async fn probe(&self, region: usize, keys: &[String]) -> Result<()> {
        try_join_all(keys.iter().map(|key| self.tables[region].put(key.clone(), "probe"))).await?;
        Ok(())
    }
}

/// The numbers from zero, one for each interval. A late reader gets the missed ones at once.
fn ticks(interval: Duration) -> impl Stream<Item = u32> {
    let begun = Instant::now();
    stream::iter(0..).then(move |tick: u32| async move {
        sleep_until(begun + interval * tick).await;
        tick
    })
}

/// Describes one or more samples.
fn percentiles(mut samples: Vec<Duration>) -> String {
    samples.sort_unstable();
    let ms = |percent: usize| samples[(samples.len() * percent).div_ceil(100) - 1].as_millis();
    format!("p50 {} ms, p99 {} ms, maximum {} ms", ms(50), ms(99), ms(100))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_percentile_is_the_smallest_sample_that_covers_its_share() {
        let samples = (1..=200).rev().map(Duration::from_millis).collect();
        assert_eq!(percentiles(samples), "p50 100 ms, p99 198 ms, maximum 200 ms");
        assert_eq!(percentiles(vec![Duration::from_millis(7)]), "p50 7 ms, p99 7 ms, maximum 7 ms");
    }
}

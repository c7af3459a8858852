//! `trivet bench`: measures the speed and the cost of a cluster. With `--verify` it checks that the cluster loses and
//! duplicates no write.
//!
//! Client and servers may share the same cores, so the measuring loop must cost almost nothing compared with the calls.
//! All stores are measured by the same loop (`workers.rs`). Each worker takes its next operation from a seeded workload
//! (`workload.rs`), starts it when the pace allows (`pace.rs`), calls the target (`target.rs`) and records the outcome
//! (`record.rs`). The measured window starts after the warm-up. The CPU time and memory of the servers are read from
//! /proc at the start and the end of the window (`processes.rs`). The result is a report (`report.rs`) as text or JSON.
//!
//! This crate does not compare runs. To compare two builds, interleave their runs, and look at operations per server
//! CPU-second first.

#[macro_use]
extern crate trivet_cli;

mod builds;
#[cfg(feature = "peers")]
mod etcd;
mod job;
mod journal;
mod orders;
mod pace;
mod percentiles;
mod processes;
mod queue;
mod real_shop;
mod record;
#[cfg(feature = "peers")]
mod redis;
mod report;
mod retry;
mod sale;
mod shop;
mod stampede;
mod switch;
mod target;
mod unary;
mod verify;
mod view;
mod workers;
mod workload;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::LocalBoxFuture;
use trivet_base::runtime::Clock;
use trivet_base::types::{ReadLevel, Reason};
use trivet_client::orders::Orders;
use trivet_client::{Client, Options, ReadFrom};
use trivet_wire::admin::NewTable;

use self::pace::Length;
use self::report::RunSettings;
use self::target::{BenchTarget, Trivet};
use self::workers::measure;
use self::workload::{Distribution, Kind, Mix, Op, SCAN_ROWS_MAX, Workload};
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::levels::{parse_age, parse_level, parse_read_from, show_level, show_read_from};
use trivet_cli::common::{text, time};

/// Measures the speed of a cluster, or verifies that it loses and duplicates no write.
///
/// By default the load is a closed loop: each of the --concurrency workers starts its next operation when the previous
/// one is answered. With --rate it is an open loop: operations start at a fixed rate, however slow the answers are, and
/// latency is measured from the scheduled start. Operations that have not started one --deadline after the end of
/// --time count as failed, with the reason NOT_STARTED.
///
/// Operations for --mix: read; write; cas (read, then write if unchanged); incr; scan (up to 100 rows with the same
/// tag); batch10 (ten keys with the same tag, written atomically); order (write an order document into a table of your
/// own); list (read the 20 newest orders of a user; needs the views of `trivet order setup`); lookup (like
/// scan, but by value; --table must be a view that is ordered by created_ms); transact (write one
/// key each in TABLE, TABLE_2 and TABLE_3 in one transaction).
///
/// A warning on the standard error says if a node or this program is an unoptimised build.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Examples:
  trivet bench --load --mix write --concurrency 64 --time 10s
  trivet bench --mix read=95,write=5 --distribution zipfian:0.99 --pids 101,102,103 --json run.json
  trivet bench --rate 1000 --mix write
  trivet bench --mix read --level max-age=500ms --read-from least-loaded
  trivet bench --switches 20 --clients 50
  trivet bench --verify journal.jsonl --time 60s
  trivet bench --verify-only journal.jsonl")]
#[command(args_conflicts_with_subcommands = true)]
pub struct Args {
    #[command(subcommand)]
    scenario: Option<Scenario>,
    /// Table to use; created as a hash table if it does not exist
    #[arg(long, value_name = "TABLE", default_value = "bench")]
    table: String,
    /// Number of shards if the table is created [default: 1; busy shards are split automatically]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    shards: Option<u32>,
    /// Number of workers
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    concurrency: u32,
    /// Use an open loop with this many operations per second
    #[arg(long, value_name = "PER_SECOND", value_parser = parse_rate)]
    rate: Option<f64>,
    /// Number of different keys
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..))]
    keys: u64,
    /// Size of a value in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 256, value_parser = clap::value_parser!(u32).range(1..=1 << 20))]
    value_size: u32,
    /// Rows per scan [default: a random number up to 100]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=SCAN_ROWS_MAX))]
    scan_rows: Option<u64>,
    /// Distribution of the chosen keys: uniform, zipfian:THETA, or hot:SHARE (one key gets this share)
    #[arg(long, value_name = "D", default_value = "uniform")]
    distribution: Distribution,
    /// Operations and their weights [default: read=95,write=5; with --verify: write=50,incr=40,read=10]
    #[arg(long, value_name = "MIX")]
    mix: Option<Mix>,
    /// How fresh reads must be: linearizable, any or max-age=DURATION
    #[arg(long, value_name = "LEVEL", default_value = "linearizable", value_parser = parse_level)]
    level: ReadLevel,
    /// Preferred replica for reads: leader, nearest (lowest latency) or least-loaded
    #[arg(long, value_name = "WHICH", default_value = "leader", value_parser = parse_read_from, conflicts_with = "spread")]
    read_from: ReadFrom,
    /// Length of the measured window
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = time::parse_duration)]
    time: Duration,
    /// End the window after this many operations instead of after --time
    #[arg(long, value_name = "N", conflicts_with = "time", value_parser = clap::value_parser!(u64).range(1..))]
    ops: Option<u64>,
    /// Warm-up time before the measured window
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = time::parse_duration)]
    warm_up: Duration,
    /// Write all keys that the mix reads before the run starts
    #[arg(long)]
    load: bool,
    /// Seed of the workload; the same seed gives the same operations
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Route calls by shard, but send each as a separate unary call instead of in a stream
    #[arg(long)]
    unary: bool,
    /// Send unary calls to all endpoints in turn, without routing by shard; nodes forward them to the right one
    #[arg(long, conflicts_with = "unary")]
    spread: bool,
    /// Number of clients, each with its own connections (with --spread: connections per endpoint)
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..))]
    clients: u16,
    /// Number of threads of this process
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=256))]
    threads: u16,
    /// Process ids of the servers, to report their CPU time and memory
    #[arg(long, value_name = "PID", value_delimiter = ',')]
    pids: Vec<u32>,
    /// During the run, also measure how stale this view of the table is, and how soon a new order appears in it
    #[arg(long, value_name = "VIEW", conflicts_with_all = ["ops", "unary", "spread", "verify", "verify_only"])]
    view: Option<String>,
    /// Instead of a load, turn a rule on and off this many times, and measure how soon all --clients know
    #[arg(long, value_name = "N", conflicts_with_all = ["verify", "verify_only", "json"], value_parser = clap::value_parser!(u32).range(1..=100_000))]
    switches: Option<u32>,
    /// Accept answers up to this old, or of any age, if the cluster cannot answer at the read level in half of the time
    #[arg(long, value_name = "AGE|any", value_parser = parse_age, conflicts_with = "spread")]
    or_older: Option<Duration>,
    /// Keep recent answers in the memory of each client, for reads with the level max-age
    #[arg(long, value_name = "MIB", default_value_t = 0, hide_default_value = true, conflicts_with = "spread", value_parser = clap::value_parser!(u16))]
    near_cache: u16,
    /// Send every read, also if other workers of the client read the same key at the same time
    #[arg(long)]
    no_shared_reads: bool,
    /// Write the report to this file as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Record every write and its outcome in this journal, then read everything back; exits with 6 on a mismatch
    #[arg(long, value_name = "JOURNAL", conflicts_with_all = ["unary", "spread", "load"])]
    verify: Option<PathBuf>,
    /// Only read back and check what an earlier --verify recorded in this journal
    #[arg(long, value_name = "JOURNAL", conflicts_with = "verify")]
    verify_only: Option<PathBuf>,
    /// Store to measure
    #[cfg(feature = "peers")]
    #[arg(long, value_enum, default_value_t = Peer::Trivet, conflicts_with_all = ["unary", "spread", "verify", "verify_only"])]
    target: Peer,
    /// Addresses of the other store [default: those of cluster/peers]
    #[cfg(feature = "peers")]
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    peer_endpoints: Vec<String>,
    /// Redis Cluster: after each write, wait until this many replicas have it in memory
    #[cfg(feature = "peers")]
    #[arg(long, value_name = "REPLICAS", conflicts_with = "wait_aof")]
    wait: Option<u64>,
    /// Redis Cluster: after each write, wait until the master and one replica have it on disk (WAITAOF)
    #[cfg(feature = "peers")]
    #[arg(long)]
    wait_aof: bool,
}

/// Loads that do not use the measuring loop.
#[derive(Clone, Debug, clap::Subcommand)]
enum Scenario {
    Job(job::Args),
    Sale(sale::Args),
    Shop(shop::Args),
    Orders(orders::Args),
    Queue(queue::Args),
    Stampede(stampede::Args),
}

/// Stores that the same loop can measure.
#[cfg(feature = "peers")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Peer {
    /// Trivet
    Trivet,
    /// etcd, with the workers spread over its members
    Etcd,
    /// etcd, with all workers at its leader
    EtcdLeader,
    /// Redis Cluster or Valkey
    RedisCluster,
}

fn parse_rate(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(rate) if rate.is_finite() && rate > 0.0 => Ok(rate),
        _ => Err(format!("'{text}' is not a rate: give a number of operations per second, such as 1000")),
    }
}

impl Args {
    /// Number of threads for the run.
    pub fn threads(&self) -> usize {
        usize::from(self.threads)
    }

    fn length(&self) -> Length {
        self.ops.map_or(Length::Time(self.time), Length::Ops)
    }

    fn mix(&self, default: &str) -> Mix {
        self.mix.clone().unwrap_or_else(|| default.parse().expect("the default mix is valid"))
    }

    fn settings(&self, mix: &Mix) -> RunSettings {
        RunSettings {
            mix: mix.to_string(),
            concurrency: self.concurrency as usize,
            rate: self.rate,
            keys: self.keys,
            value_bytes: self.value_size as usize,
            distribution: self.distribution.to_string(),
            level: show_level(self.level),
            read_from: show_read_from(self.read_from).to_owned(),
            warm_up_s: self.warm_up.as_secs_f64(),
            seed: self.seed,
        }
    }
}

/// Runs `bench`.
///
/// The future is boxed, so the compiler generates the benchmarks once, in this crate.
pub fn run(args: Args, global: &Global) -> LocalBoxFuture<'_, Ended> {
    Box::pin(run_load(args, global))
}

async fn run_load(args: Args, global: &Global) -> Ended {
    // This only reads back, and measures nothing.
    if let Some(journal) = &args.verify_only {
        return verify::check_only(journal, global).await;
    }

    builds::warn_about_this_program();
    #[cfg(feature = "peers")]
    if args.target != Peer::Trivet {
        return Box::pin(run_benchmark(args, global)).await;
    }
    builds::with_node_check(global, Box::pin(run_benchmark(args, global))).await
}

async fn run_benchmark(args: Args, global: &Global) -> Ended {
    match &args.scenario {
        Some(Scenario::Job(args)) => return Box::pin(job::run(args, global)).await,
        Some(Scenario::Sale(args)) => return Box::pin(sale::run(args, global)).await,
        Some(Scenario::Shop(args)) => return Box::pin(shop::run(args, global)).await,
        Some(Scenario::Orders(args)) => return Box::pin(orders::run(args, global)).await,
        Some(Scenario::Queue(args)) => return queue::run(args, global).await,
        Some(Scenario::Stampede(args)) => return stampede::run(args, global).await,
        None => {}
    }
    if let Some(journal) = &args.verify {
        return verify::run(journal, &args, global).await;
    }
    if let Some(switches) = args.switches {
        return switch::run(switches, args.clients, global).await;
    }

    let mix = args.mix("read=95,write=5");
    let (name, targets) = targets(&args, &mix, global).await?;
    let keys = args.keys;
    let workload = Workload::new(mix.clone(), args.distribution, keys, args.value_size as usize, args.seed);
    let workload = workload.with_scans_of(args.scan_rows);
    if args.load {
        load(&workload, &targets, args.concurrency as usize).await?;
    }

    let view_probe = match &args.view {
        Some(view) => Some((global.connect_by(true).await?, view.clone())),
        None => None,
    };
    let report = measure(name, &args, global, args.settings(&mix), Arc::new(workload), &targets, view_probe).await?;

    let json = serde_json::to_string_pretty(&report).map_err(|error| Stop::error(error.to_string()))?;
    if let Some(file) = &args.json {
        std::fs::write(file, format!("{json}\n"))
            .map_err(|error| Stop::error(format!("cannot write {}: {error}", file.display())))?;
    }
    if global.json() {
        global.say_document(&json)?;
    } else {
        say_text!("{}", report.render());
    }
    // Failed calls are part of the measurement. They change the exit code only if no call succeeded.
    Ok(if report.all.ops == 0 && report.failed() > 0 { Exit::Unavailable } else { Exit::Ok })
}

/// Connects to the store. Returns the store's name for the report, and the connections. Worker n uses connection n
/// modulo the number of connections.
async fn targets(args: &Args, mix: &Mix, global: &Global) -> Ended<(String, Vec<BenchTarget>)> {
    let connections = usize::from(args.clients);
    #[cfg(feature = "peers")]
    if args.target != Peer::Trivet {
        return peers(args, mix, connections, global.deadline).await;
    }
    if args.spread && mix.has(Kind::Transact) {
        return Err(Stop::usage("--spread does not measure transactions: use --unary for one call per transaction"));
    }

    let near_cache_bytes = usize::from(args.near_cache) << 20;
    let options = Options {
        deadline: global.deadline,
        pipelined: !args.unary,
        share_reads: !args.no_shared_reads,
        near_cache_bytes,
        ..Options::default()
    };
    let client = global.connect_with(options.clone()).await?;

    // Only transactions use the second and the third table.
    let tables = ["", "_2", "_3"].map(|suffix| format!("{}{suffix}", args.table));
    let writes = [Kind::Write, Kind::Cas, Kind::Incr, Kind::Batch, Kind::Order, Kind::Transact];
    let is_written = args.load || args.view.is_some() || writes.into_iter().any(|kind| mix.has(kind));
    for name in if mix.has(Kind::Transact) { &tables[..] } else { &tables[..1] } {
        table(&client, name, args.shards.unwrap_or(0), is_written).await?;
    }

    if args.spread {
        let endpoints = (&global.endpoints[..], &global.identity.credentials()?);
        let deadline = global.deadline;
        let clock = Clock::system();
        let caller = (global.class, global.on_behalf_of.as_deref());
        let calls = unary::connect(endpoints, connections, &args.table, args.level, deadline, caller, &clock).await;
        let calls = calls.map_err(|message| Stop { exit: Exit::Unavailable, message })?;
        return Ok(("trivet-spread".to_owned(), calls.into_iter().map(Box::new).map(BenchTarget::Unary).collect()));
    }

    let mut clients = vec![client];
    while clients.len() < connections {
        clients.push(global.connect_with(options.clone()).await?);
    }

    let of = |client: Client| {
        let table = client.table(&*args.table).at(args.level).read_from(args.read_from);
        let table = args.or_older.map_or_else(|| table.clone(), |age| table.or_older(age));
        let transactions = (client.clone(), tables.clone());
        BenchTarget::Trivet(Box::new(Trivet { table, orders: (Orders::new(client), args.level), transactions }))
    };
    let name = if args.unary { "trivet-unary" } else { "trivet" };
    Ok((name.to_owned(), clients.into_iter().map(of).collect()))
}

#[cfg(feature = "peers")]
async fn peers(args: &Args, mix: &Mix, connections: usize, deadline: Duration) -> Ended<(String, Vec<BenchTarget>)> {
    let unavailable = |message| Stop { exit: Exit::Unavailable, message };
    let lacks = |kinds: &[Kind], name: &str| match kinds.iter().find(|kind| mix.has(**kind)) {
        Some(kind) => Err(Stop::usage(format!("{name} does not support {}", kind.name()))),
        None => Ok(()),
    };
    let endpoints = |ports: std::ops::RangeInclusive<u16>| match args.peer_endpoints.is_empty() {
        true => ports.map(|port| format!("127.0.0.1:{port}")).collect(),
        false => args.peer_endpoints.clone(),
    };
    let name =
        clap::ValueEnum::to_possible_value(&args.target).map(|value| value.get_name().to_owned()).unwrap_or_default();

    let targets = match args.target {
        Peer::Trivet => unreachable!("Trivet is handled before the other stores"),
        Peer::Etcd | Peer::EtcdLeader => {
            lacks(&[Kind::Incr, Kind::List, Kind::Lookup], "etcd")?;
            let leader_only = args.target == Peer::EtcdLeader;
            let etcd = etcd::connect(&endpoints(7611..=7613), connections, leader_only, deadline).await;
            etcd.map_err(unavailable)?.into_iter().map(BenchTarget::Etcd).collect()
        }
        Peer::RedisCluster => {
            lacks(&[Kind::Cas, Kind::Scan, Kind::List, Kind::Lookup, Kind::Transact], "Redis Cluster")?;
            let wait = match (args.wait, args.wait_aof) {
                (_, true) => redis::Wait::Aof,
                (Some(replicas), false) => redis::Wait::Replicas(replicas),
                (None, false) => redis::Wait::No,
            };
            // A connection that waits for replicas can carry no other call, so each worker needs its own connection.
            let connections = if wait == redis::Wait::No { connections } else { args.concurrency as usize };
            let redis = redis::connect(&endpoints(7631..=7636), connections, wait, deadline).await;
            redis.map_err(unavailable)?.into_iter().map(BenchTarget::Redis).collect()
        }
    };
    Ok((name, targets))
}

/// Creates the table if it does not exist. Refuses a protected one that is to be written.
async fn table(client: &Client, name: &str, shards: u32, is_written: bool) -> Ended<()> {
    match client.admin().table(name).await {
        Ok(details) if is_written => Ok(details.table.check_unprotected()?),
        Ok(_) => Ok(()),
        Err(error) if error.reason == Reason::UnknownTable => {
            match client.admin().create_table(NewTable::hash(name, shards)).await {
                Ok(made) => eprintln!("created hash table {name} with {}", text::count(made.shards.len(), "shard")),
                Err(error) if error.reason == Reason::TableExists => {}
                Err(error) => return Err(error.into()),
            }
            Ok(())
        }
        Err(error) => Err(error.into()),
    }
}

async fn load(workload: &Workload, targets: &[BenchTarget], concurrency: usize) -> Ended<()> {
    #[cfg(feature = "peers")]
    if let [BenchTarget::Etcd(_), ..] = targets {
        return write_all(etcd::in_batches(workload.load()), targets, concurrency.div_ceil(etcd::BATCH_PUTS)).await;
    }
    write_all(workload.load(), targets, concurrency).await
}

async fn write_all(writes: impl Iterator<Item = Op>, targets: &[BenchTarget], concurrency: usize) -> Ended<()> {
    let calls = writes.enumerate().map(|(at, op)| {
        let mut target = targets[at % targets.len()].clone();
        async move { target.call(op).await }
    });

    let mut calls = futures::stream::iter(calls).buffer_unordered(concurrency);
    while let Some(result) = calls.next().await {
        result.map_err(|reason| Stop {
            exit: Exit::Unavailable,
            message: format!("loading the keys failed: {reason}"),
        })?;
    }
    Ok(())
}

//! `trivet bench job`: the main job of a shop, through the gRPC order service.
//!
//! `buyer` makes and checks the calls for one order, and `service` sends them. This file runs the buyers and reports.

mod buyer;
mod service;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{try_join, try_join_all};
use futures::{StreamExt, TryStreamExt};
use trivet_base::runtime::Clock;
use trivet_client::orders::schema::PRODUCT_STOCK;

use self::buyer::{Buyer, HOT_PRODUCT};
use self::service::OrderConnection;
use super::percentiles::{Percentiles, histogram, micros};
use super::processes::{cpu_between, usage};
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::{files, time};

/// Maximum number of operations in a run, which also limits the order ids in memory.
const OPS_MAX: u64 = 10_000_000;
/// Maximum size of the file with the order ids.
const IDS_BYTES_MAX: usize = 256 << 20;
/// Highest first order number. The content of an order is computed from multiples of its number.
const FIRST_MAX: u64 = 1 << 56;
/// Number of users that are read from each view at the end. That is about five for each of nine shards.
const CATCH_UP_USERS: u32 = 48;

/// Measures the order job: create an order, pay it, and list the user's latest 20 orders. Exits with 6 if a list is stale.
///
/// The calls go to the gRPC order service, on one connection to each of the --endpoints. Each call goes to the leader
/// of its slot if that is one of them. A failed call is counted and repeated. The measured time includes linearizable
/// reads of both views at the end. Needs the tables of `trivet order setup --checkout`; the orders stay there.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Examples:
  trivet bench job --ops 20000
  trivet bench job --only create --ids orders.txt
  trivet bench job --only pay --ids orders.txt")]
pub struct Args {
    /// Measure only this call instead of the job
    #[arg(long, value_name = "CALL", value_enum)]
    only: Option<OrderCall>,
    /// Number of jobs or calls
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=OPS_MAX))]
    ops: u64,
    /// Start no further job or call after this time
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    time: Option<Duration>,
    /// Number of callers
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u16).range(1..))]
    concurrency: u16,
    /// Number of users that the orders belong to
    #[arg(long, value_name = "N", default_value_t = 1_024, value_parser = clap::value_parser!(u64).range(1..))]
    users: u64,
    /// Number of the first order, which determines its business key and content [default: from the clock]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(..=FIRST_MAX))]
    first: Option<u64>,
    /// Name the users so that they cover the slots evenly, as millions of users would
    #[arg(long)]
    even_users: bool,
    /// Derive each business key from its user, so that one Raft group can create the order
    #[arg(long)]
    keys_beside_user: bool,
    /// File with one order id per line: create and checkout write it, and pay reads it
    #[arg(long, value_name = "FILE", requires = "only", required_if_eq("only", "pay"))]
    ids: Option<PathBuf>,
}

/// The calls that can be measured alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum OrderCall {
    /// Create an order of two products
    Create,
    /// Pay the orders in --ids
    Pay,
    /// List a user's latest 20 orders
    List,
    /// Check out the product bench-hot, whose stock is first raised by --ops
    Checkout,
}

/// The result of one job or call.
enum JobOutcome {
    /// The id of the new order.
    Created(Bytes),
    Paid,
    /// The length of the list.
    Listed(usize),
}

/// The figures of a run.
#[derive(Default, serde::Serialize)]
struct JobReport {
    ops: u64,
    /// Includes `catch_up_s`.
    seconds: f64,
    catch_up_s: f64,
    latency: Percentiles,
    /// Sum of the lengths of all lists.
    listed_orders: usize,
    /// Failed calls, by reason.
    errors: BTreeMap<&'static str, u64>,
    client_cpu_s: f64,
    /// The content for `--ids`.
    #[serde(skip)]
    created_ids: Vec<u8>,
}

/// Runs `bench job`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let unpaid = match (&args.ids, args.only) {
        (Some(file), Some(OrderCall::Pay)) => files::read_text(file, IDS_BYTES_MAX)?,
        _ => String::new(),
    };
    let unpaid: Vec<&str> = unpaid.split_whitespace().collect();

    let addresses = global.endpoints.iter().filter(|address| !address.is_empty());
    let connections = OrderConnection::open_all(addresses.collect(), global).await?;
    if connections.is_empty() {
        return Err(Stop::usage("--endpoints is empty: name at least one node"));
    }
    if args.only == Some(OrderCall::Checkout) {
        global.connect().await?.table(PRODUCT_STOCK).increment(HOT_PRODUCT, args.ops as i64).await?;
    }

    let before = usage(std::process::id()).ok();
    let mut report = measure(args, &connections, &unpaid).await?;
    let after = usage(std::process::id()).ok();
    report.client_cpu_s = cpu_between(before.as_slice(), after.as_slice()).as_secs_f64();
    for (reason, count) in connections.into_iter().flat_map(OrderConnection::into_failures) {
        *report.errors.entry(reason).or_default() += count;
    }

    print(&report, global)?;
    if let (Some(file), Some(OrderCall::Create | OrderCall::Checkout)) = (&args.ids, args.only) {
        std::fs::write(file, &report.created_ids)
            .map_err(|error| Stop::error(format!("cannot write {}: {error}", file.display())))?;
    }
    Ok(Exit::Ok)
}

async fn measure(args: &Args, connections: &[OrderConnection], unpaid: &[&str]) -> Ended<JobReport> {
    let clock = &Clock::system();
    let first = args.first.unwrap_or_else(|| clock.wall_ms() * 1_000);
    let ops = if args.only == Some(OrderCall::Pay) { unpaid.len().min(args.ops as usize) } else { args.ops as usize };

    let operate = |at: usize| async move {
        let buyer = Buyer::new(&connections[at % connections.len()], first + at as u64, args);
        let begun = clock.now();
        let outcome = match args.only {
            None => JobOutcome::Listed(buyer.whole_job().await?.len()),
            Some(OrderCall::Create) => JobOutcome::Created(buyer.create().await?.order_id),
            Some(OrderCall::Pay) => buyer.pay(unpaid[at]).await.map(|()| JobOutcome::Paid)?,
            Some(OrderCall::List) => JobOutcome::Listed(buyer.list().await?.len()),
            Some(OrderCall::Checkout) => JobOutcome::Created(buyer.check_out().await?.order_id),
        };
        Ok::<_, Stop>((outcome, clock.now() - begun))
    };

    let mut report = JobReport::default();
    let mut latencies = histogram();
    let begun = clock.now();
    let started = (0..ops).take_while(|_| args.time.is_none_or(|time| clock.now() - begun < time));
    let mut outcomes = futures::stream::iter(started).map(operate).buffer_unordered(usize::from(args.concurrency));
    while let Some((outcome, latency)) = outcomes.try_next().await? {
        latencies.saturating_record(micros(latency));
        match outcome {
            JobOutcome::Created(id) if args.ids.is_some() => report.created_ids.extend(id.iter().chain(b"\n")),
            JobOutcome::Listed(orders) => report.listed_orders += orders,
            JobOutcome::Created(_) | JobOutcome::Paid => {}
        }
    }

    let answered = clock.now();
    if args.only != Some(OrderCall::List) {
        wait_for_views(&connections[0]).await?;
    }
    let ended = clock.now();

    Ok(JobReport {
        ops: latencies.len(),
        seconds: (ended - begun).as_secs_f64(),
        catch_up_s: (ended - answered).as_secs_f64(),
        latency: Percentiles::from_histogram(&latencies),
        ..report
    })
}

/// Waits until the views have applied the run's writes, so that a lagging view cannot improve the rate.
async fn wait_for_views(connection: &OrderConnection) -> Ended<()> {
    let probe = |number| async move {
        let user = format!("bench-absent-{number}");
        try_join(connection.latest(&user, 1), connection.wait_for_stats(&user)).await
    };
    try_join_all((0..CATCH_UP_USERS).map(probe)).await?;
    Ok(())
}

fn print(report: &JobReport, global: &Global) -> Ended<()> {
    if global.json() {
        say!("{}", serde_json::json!(report));
        return Ok(());
    }

    let rate = report.ops as f64 / report.seconds.max(f64::MIN_POSITIVE);
    let [p50, p99] = [report.latency.p50_us, report.latency.p99_us].map(|us| us as f64 / 1e3);
    say!("{} in {:.1} s: {rate:.0} a second, p50 {p50:.1} ms, p99 {p99:.1} ms", report.ops, report.seconds);
    for (reason, count) in &report.errors {
        say!("calls repeated after {reason}: {count}");
    }
    Ok(())
}

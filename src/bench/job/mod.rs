//! `trivet bench job`: the main job of a shop, through the gRPC order service.
//!
//! `buyer` makes and checks the calls for one order, and `service` sends them, or hands them to the `library`.
//! This file runs the buyers.

mod buyer;
mod codec;
mod library;
mod report;
mod service;

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{try_join, try_join_all};
use futures::{StreamExt, TryStreamExt};
use trivet_base::runtime::{Clock, Instant, random_u64, sleep_until};
use trivet_client::orders::Orders;
use trivet_client::orders::schema::PRODUCT_STOCK;

use self::buyer::{Buyer, HOT_PRODUCT};
use self::report::{JobReport, JobTally};
use self::service::OrderConnection;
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
/// Refuses to write to a shop with other orders.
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
    /// Call through the Rust library, on its pipelined streams, instead of with unary gRPC calls
    #[arg(long)]
    library: bool,
    /// Number of jobs or calls
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=OPS_MAX))]
    ops: u64,
    /// Start no further job or call after this time
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    time: Option<Duration>,
    /// Number of callers
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u16).range(1..))]
    concurrency: u16,
    /// Start this many a second on average, at random times; latency counts from the due time
    #[arg(long, value_name = "PER_SECOND", value_parser = clap::value_parser!(u32).range(1..))]
    rate: Option<u32>,
    /// Also print the figures of each period of this length
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    report_every: Option<Duration>,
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

/// Runs `bench job`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let unpaid = match (&args.ids, args.only) {
        (Some(file), Some(OrderCall::Pay)) => files::read_text(file, IDS_BYTES_MAX)?,
        _ => String::new(),
    };
    let unpaid: Vec<&str> = unpaid.split_whitespace().collect();

    let addresses = global.endpoints.iter().filter(|address| !address.is_empty());
    let mut connections = OrderConnection::open_all(addresses.collect(), global).await?;
    if connections.is_empty() {
        return Err(Stop::usage("--endpoints is empty: name at least one node"));
    }
    if args.only != Some(OrderCall::List) {
        crate::real_shop::refuse(&global.connect().await?).await?;
    }
    if args.only == Some(OrderCall::Checkout) {
        global.connect().await?.table(PRODUCT_STOCK).increment(HOT_PRODUCT, args.ops as i64).await?;
    }

    if args.library {
        let orders = Orders::new(global.connect().await?);
        connections.iter_mut().for_each(|connection| connection.library = Some(orders.clone()));
    }

    let report = measure(args, &connections, &unpaid, global).await?;
    report.print(global)?;
    if let (Some(file), Some(OrderCall::Create | OrderCall::Checkout)) = (&args.ids, args.only) {
        std::fs::write(file, &report.created_ids)
            .map_err(|error| Stop::error(format!("cannot write {}: {error}", file.display())))?;
    }
    Ok(Exit::Ok)
}

async fn measure(args: &Args, connections: &[OrderConnection], unpaid: &[&str], global: &Global) -> Ended<JobReport> {
    let clock = &Clock::system();
    let first = args.first.unwrap_or_else(|| clock.wall_ms() * 1_000);
    let ops = if args.only == Some(OrderCall::Pay) { unpaid.len().min(args.ops as usize) } else { args.ops as usize };

    let operate = |(at, due): (usize, Option<Instant>)| async move {
        if let Some(due) = due.filter(|due| *due > clock.now()) {
            sleep_until(due).await;
        }

        let buyer = Buyer::new(&connections[at % connections.len()], first + at as u64, args);
        let begun = due.unwrap_or_else(|| clock.now());
        let outcome = match args.only {
            None => JobOutcome::Listed(buyer.whole_job().await?.len()),
            Some(OrderCall::Create) => JobOutcome::Created(buyer.create().await?.order_id),
            Some(OrderCall::Pay) => buyer.pay(unpaid[at]).await.map(|()| JobOutcome::Paid)?,
            Some(OrderCall::List) => JobOutcome::Listed(buyer.list().await?.len()),
            Some(OrderCall::Checkout) => JobOutcome::Created(buyer.check_out().await?.order_id),
        };
        Ok::<_, Stop>((outcome, clock.now() - begun))
    };

    let usage_before = usage(std::process::id()).ok();
    let begun = clock.now();
    let is_in_time = |(_, due): &(usize, Option<Instant>)| {
        args.time.is_none_or(|time| clock.now().max(due.unwrap_or(begun)) - begun < time)
    };
    let started = (0..ops).zip(due_times(begun, args.rate, random_u64)).take_while(is_in_time);
    let mut outcomes = futures::stream::iter(started).map(operate).buffer_unordered(usize::from(args.concurrency));

    let mut created_ids: Vec<u8> = Vec::new();
    let mut whole = JobTally::empty();
    let mut period = JobTally::empty();
    let mut period_begun = begun;
    while let Some((outcome, latency)) = outcomes.try_next().await? {
        let mut listed_orders = 0;
        match outcome {
            JobOutcome::Created(id) if args.ids.is_some() => created_ids.extend(id.iter().chain(b"\n")),
            JobOutcome::Listed(orders) => listed_orders = orders,
            JobOutcome::Created(_) | JobOutcome::Paid => {}
        }
        whole.add(latency, listed_orders);

        let Some(every) = args.report_every else { continue };
        period.add(latency, listed_orders);
        let length = clock.now() - period_begun;
        if length >= every {
            move_failures(connections, &mut [&mut whole, &mut period]);
            std::mem::replace(&mut period, JobTally::empty()).into_figures(length).print_period(global)?;
            period_begun += length;
        }
    }

    let answered = clock.now();
    if args.only != Some(OrderCall::List) {
        wait_for_views(&connections[0]).await?;
    }
    let ended = clock.now();
    let usage_after = usage(std::process::id()).ok();

    move_failures(connections, &mut [&mut whole]);
    Ok(JobReport {
        figures: whole.into_figures(ended - begun),
        catch_up_s: (ended - answered).as_secs_f64(),
        client_cpu_s: cpu_between(usage_before.as_slice(), usage_after.as_slice()).as_secs_f64(),
        created_ids,
    })
}

/// When each job is due; `None` without a rate. The gaps are exponential, like those between independent buyers and
/// those of `pgbench --rate`. Even gaps would hide the waits that bursts cause.
fn due_times(
    begun: Instant,
    rate: Option<u32>,
    mut random: impl FnMut() -> u64,
) -> impl Iterator<Item = Option<Instant>> {
    let mut due = begun;
    std::iter::repeat_with(move || {
        let rate = f64::from(rate?);
        let share = random().max(1) as f64 / u64::MAX as f64;
        due += Duration::from_secs_f64(share.ln().abs() / rate);
        Some(due)
    })
}

fn move_failures(connections: &[OrderConnection], tallies: &mut [&mut JobTally]) {
    for (reason, count) in connections.iter().flat_map(OrderConnection::take_failures) {
        for tally in tallies.iter_mut() {
            tally.add_failures(reason, count);
        }
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn jobs_are_due_at_the_rate_on_average() {
        let begun = Clock::system().now();
        let mut evenly = (1..=10_000).map(|step| u64::MAX / 10_000 * step);
        let last = due_times(begun, Some(500), || evenly.next().expect("a number")).nth(9_999).flatten();

        let seconds = (last.expect("a due time") - begun).as_secs_f64();
        assert!((19.9..20.1).contains(&seconds), "{seconds}");
        assert_eq!(due_times(begun, None, || 0).next(), Some(None));
    }
}

//! `trivet bench shop`: writes orders with their lines, and reads pages of a view that joins them.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::future::{join_all, try_join, try_join_all};
use hdrhistogram::Histogram;
use parking_lot::Mutex;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use trivet_base::runtime::{Clock, random_u64, sleep};
use trivet_base::types::{Action, Lookup, ReadLevel, Result, Row, Token, Transaction};
use trivet_client::{Client, Table};

use super::pace::{Length, LoadSchedule};
use super::percentiles::{Percentiles, histogram, micros};
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::levels::parse_level;
use trivet_cli::common::time;

const ORDERS: &str = "shop_orders";
const LINES: &str = "shop_lines";
const LINES_MAX: u64 = 7;
const PAGE_ROWS: u64 = 10;
/// Maximum number of orders in progress.
const WRITERS: usize = 256;
/// The user whose orders are awaited in the view. Random users begin at 1, so no other order displaces them.
const OWN_USER: u64 = 0;
/// Longest pause between two awaited orders. The pause is random, so that it does not follow the rounds of the view.
const OWN_PAUSE_MS_MAX: u64 = 200;

/// Measures a view that joins orders with their lines. Exits with 6 if a page has a partial order, or lacks an awaited one.
///
/// One transaction writes an order to `shop_orders`, and one to seven lines to `shop_lines`. The rows stay there. The
/// view must partition the orders by `user_id`, sort them by `-created_ms`, and join `lines` on `order_id = id`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet bench shop user_orders --rate 1000 --readers 8 --own")]
pub struct Args {
    /// The view to read
    view: String,
    /// Write this many orders per second
    #[arg(long, value_name = "PER_SECOND", value_parser = super::parse_rate)]
    rate: Option<f64>,
    /// Number of callers that read the first ten rows of random users
    #[arg(long, value_name = "N", default_value_t = 64)]
    readers: u16,
    /// Read this partition instead of random users; the view may then be any view
    #[arg(long, value_name = "VALUE", conflicts_with = "own")]
    partition: Option<String>,
    /// How fresh their reads must be: linearizable, any or max-age=DURATION
    #[arg(long, value_name = "LEVEL", default_value = "linearizable", value_parser = parse_level)]
    level: ReadLevel,
    /// Also write single orders, and measure how soon the view shows them
    #[arg(long)]
    own: bool,
    /// Highest `user_id`
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..))]
    users: u64,
    /// Highest `product_id`
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(1..))]
    products: u64,
    /// Length of the run
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = time::parse_duration)]
    time: Duration,
}

/// The checked fields of a row. The rows of other views lack them.
#[derive(Default, serde::Deserialize)]
#[serde(default)]
struct ListedOrder {
    id: Value,
    line_count: usize,
    lines: Vec<IgnoredAny>,
}

/// The results so far.
#[derive(Default)]
struct ShopTally {
    /// In microseconds, by the name in the report.
    times: BTreeMap<&'static str, Histogram<u64>>,
    listed_rows: usize,
    /// Failed calls, by reason.
    errors: BTreeMap<&'static str, u64>,
}

/// The state that all callers share.
struct ShopLoad<'a> {
    args: &'a Args,
    client: Client,
    clock: Clock,
    pace: LoadSchedule,
    next_order: AtomicU64,
    tally: Mutex<ShopTally>,
}

/// Runs `bench shop`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let client = global.connect().await?;
    let clock = Clock::system();
    let pace = LoadSchedule::new(clock.clone(), Duration::ZERO, Length::Time(args.time), args.rate, global.deadline);
    let next_order = AtomicU64::new(clock.wall_ms() * 1_000);
    let load = ShopLoad { args, client, clock, pace, next_order, tally: Mutex::default() };

    let writers = async { Ok(join_all((0..WRITERS).map(|_| load.write_orders())).await) };
    let readers = try_join_all((0..args.readers).map(|_| load.read_pages()));
    try_join(try_join(writers, readers), load.await_own_orders()).await?;

    let seconds = (load.pace.now() - load.pace.start()).as_secs_f64();
    let mut tally = load.tally.into_inner();
    if load.pace.not_started() > 0 {
        tally.errors.insert("NOT_STARTED", load.pace.not_started());
    }
    print(&tally, seconds, global)
}

impl ShopLoad<'_> {
    async fn write_orders(&self) {
        while self.args.rate.is_some()
            && let Some(begin) = self.pace.next(self.pace.now()).await
        {
            if self.place_order(random_id(self.args.users)).await.is_some() {
                self.record("write", self.pace.now() - begin.at);
            }
        }
    }

    async fn read_pages(&self) -> Ended<()> {
        let view = self.client.table(&*self.args.view).at(self.args.level);
        while !self.pace.is_over() {
            let partition = self.args.partition.clone().unwrap_or_else(|| random_id(self.args.users).to_string());
            let begun = self.pace.now();
            if let Some(orders) = self.page(&view, partition).await? {
                self.record("page", self.pace.now() - begun);
                self.tally.lock().listed_rows += orders.len();
            }
        }
        Ok(())
    }

    async fn await_own_orders(&self) -> Ended<()> {
        let view = self.client.table(&*self.args.view);
        while self.args.own && !self.pace.is_over() {
            let Some((id, token)) = self.place_order(OWN_USER).await else { continue };
            let acknowledged = self.pace.now();
            let page = self.page(&view.at(ReadLevel::AtLeast(token)), OWN_USER.to_string()).await?;
            match page.map(|orders| orders.iter().any(|order| order.id == id)) {
                Some(true) => self.record("own", self.pace.now() - acknowledged),
                Some(false) => return Err(mismatch(&format!("a read with the token of order {id} lacks this order"))),
                None => {}
            }

            sleep(Duration::from_millis(random_u64() % OWN_PAUSE_MS_MAX)).await;
            let newest = view.at(ReadLevel::Any).lookup(Lookup::of([OWN_USER.to_string()])).limit(1).next_page().await;
            if let Some(age) = self.count_failure(newest).flatten().and_then(|answer| answer.header.age) {
                self.record("age", age);
            }
        }
        Ok(())
    }

    /// Returns the id of the order and the token of its write, or `None` if the call has failed.
    async fn place_order(&self, user: u64) -> Option<(u64, Token)> {
        let id = self.next_order.fetch_add(1, Ordering::Relaxed);
        let transaction = new_order(id, user, self.args.products, self.clock.wall_ms());
        let answer = self.count_failure(self.client.commit(transaction).await)?;
        Some((id, Token { timestamp: answer.body.timestamp }))
    }

    /// Returns the first rows of a partition, or `None` if the call has failed.
    async fn page(&self, view: &Table, partition: String) -> Ended<Option<Vec<ListedOrder>>> {
        let rows = view.lookup(Lookup::of([partition])).limit(PAGE_ROWS).collect().await;
        self.count_failure(rows).map(|rows| rows.iter().map(whole_order).collect()).transpose()
    }

    fn record(&self, name: &'static str, time: Duration) {
        self.tally.lock().times.entry(name).or_insert_with(histogram).saturating_record(micros(time));
    }

    fn count_failure<T>(&self, result: Result<T>) -> Option<T> {
        result.inspect_err(|error| *self.tally.lock().errors.entry(error.reason.as_str()).or_default() += 1).ok()
    }
}

fn random_id(highest: u64) -> u64 {
    1 + random_u64() % highest
}

/// `cluster/measure/joins.sql` writes the same rows to PostgreSQL.
fn new_order(id: u64, user: u64, products: u64, created_ms: u64) -> Transaction {
    let put = |document: Value| Action::Put { value: document.to_string().into(), ttl_ms: None };
    let comment = || format!("{:016x}{:016x}", random_u64(), random_u64());
    let line_count = 1 + id % LINES_MAX;

    let order = json!({
        "id": id, "user_id": user, "status": "paid", "created_ms": created_ms, "line_count": line_count,
        "comment": comment(),
    });
    let mut transaction = Transaction::default().then(ORDERS, id.to_string(), put(order));
    for position in 1..=line_count {
        let line = json!({
            "order_id": id, "position": position, "product_id": random_id(products), "quantity": position,
            "price": 19.99, "comment": comment(),
        });
        transaction = transaction.then(LINES, format!("{id}-{position}"), put(line));
    }
    transaction
}

fn whole_order(row: &Row) -> Ended<ListedOrder> {
    let order: ListedOrder = serde_json::from_slice(row.value.as_deref().unwrap_or_default())
        .map_err(|error| mismatch(&format!("a row is no order ({error})")))?;
    if order.lines.len() != order.line_count {
        return Err(mismatch(&format!("order {} has {} of {} lines", order.id, order.lines.len(), order.line_count)));
    }
    Ok(order)
}

fn mismatch(cause: &str) -> Stop {
    Stop {
        exit: Exit::Mismatch,
        message: format!("{cause}: check the view's definition, and run `trivet view verify`"),
    }
}

fn print(tally: &ShopTally, seconds: f64, global: &Global) -> Ended {
    let times: BTreeMap<_, _> =
        tally.times.iter().map(|(name, times)| (name, Percentiles::from_histogram(times))).collect();
    if global.json() {
        say!(
            "{}",
            json!({"seconds": seconds, "times": times, "listed_rows": tally.listed_rows, "errors": tally.errors})
        );
        return Ok(Exit::Ok);
    }

    for (name, spread) in times {
        let [p50, p99] = [spread.p50_us, spread.p99_us].map(|us| us as f64 / 1e3);
        say!("{name}: {} in {seconds:.1} s, p50 {p50:.1} ms, p99 {p99:.1} ms", spread.samples);
    }
    for (reason, count) in &tally.errors {
        say!("calls failed with {reason}: {count}");
    }
    Ok(Exit::Ok)
}

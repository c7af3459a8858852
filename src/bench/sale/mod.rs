//! `trivet bench sale`: a flash sale with far more buyers than items.
//!
//! `shop` is the application, `board` prints its figures each second, and `proof` compares the result with the tables.

mod board;
mod proof;
mod shop;

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, TryStreamExt};
use trivet_base::runtime::{Clock, sleep_until, spawn};
use trivet_client::Options;

use self::shop::Shop;
use trivet_cli::common::exit::{Ended, Exit, Stop};
use trivet_cli::common::global::Global;
use trivet_cli::common::time;

/// Maximum number of buyers in the shop. Further buyers wait.
const VISITS_MAX: usize = 8_192;
/// Size of the shop's near cache, in bytes.
const NEAR_BYTES: usize = 1 << 20;

/// Runs a flash sale, and proves that it made exactly one order for each item. Exits with 6 if it did not.
///
/// Each buyer reads the stock from a near cache, gets recommendations unless the rule `recommendations` is off, and tries
/// to check out an item. The sale uses the table `sale` and the tables of `trivet order setup --checkout`. Its orders
/// stay there, unpaid. It refuses a shop with other orders.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet bench sale --buyers 5000 --items 500 --time 10s")]
pub struct Args {
    /// Number of buyers; each wants one item
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u32).range(1..))]
    buyers: u32,
    /// Number of items in stock
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    items: u32,
    /// The buyers arrive within this time, faster and faster
    #[arg(long, value_name = "DURATION", default_value = "20s", value_parser = time::parse_duration)]
    time: Duration,
    /// Run even if the cluster has other orders; those of the sale then count in their totals
    #[arg(long)]
    beside_orders: bool,
}

/// Runs `bench sale`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    if args.buyers < args.items {
        return Err(Stop::usage("a sale needs at least as many --buyers as --items"));
    }

    let options = Options { deadline: global.deadline, near_cache_bytes: NEAR_BYTES, ..Options::default() };
    let client = global.connect_with(options).await?;
    if !args.beside_orders {
        crate::real_shop::refuse(&client).await?;
    }
    let shop = Arc::new(Shop::open(client, args.items).await?);

    // Only `sell` ends without an error. That stops the board.
    tokio::select! {
        ended = sell(&shop, args) => ended?,
        ended = shop.board.show(global.json()) => ended?,
    }
    shop.board.print(global.json())?;

    let proof = proof::collect(&shop, args.items).await?;
    if global.json() {
        say!("{}", proof.json());
    } else {
        say_text!("\n{}", proof.render());
    }
    Ok(if proof.holds() { Exit::Ok } else { Exit::Mismatch })
}

/// Lets all buyers visit the shop.
async fn sell(shop: &Arc<Shop>, args: &Args) -> Ended<()> {
    let clock = &Clock::system();
    let begun = clock.now();

    // With the cube root, the rate of arrivals grows with the square of the time.
    let arrivals = futures::stream::iter(0..args.buyers).then(|buyer| async move {
        let due = begun + args.time.mul_f64((f64::from(buyer) / f64::from(args.buyers)).cbrt());
        if due > clock.now() {
            sleep_until(due).await;
        }
        Ok::<_, Stop>(buyer)
    });

    let visit = |buyer| async move {
        let shop = shop.clone();
        let visited = spawn(async move { shop.visit(buyer).await }).await;
        Ok(visited.map_err(|error| Stop::error(format!("a buyer failed: {error}")))??)
    };
    arrivals.try_for_each_concurrent(VISITS_MAX, visit).await
}

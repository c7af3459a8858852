//! `trivet bench orders`: creates orders as fast as a number of callers can.

use futures::{StreamExt, TryStreamExt};
use serde_json::json;
use trivet_base::runtime::{Clock, random_u64};
use trivet_client::orders::{Amount, Item, NewOrder, Orders, Submission};

use trivet_cli::common::exit::{Ended, Exit};
use trivet_cli::common::global::Global;

/// Number of users that the orders belong to.
const USERS: u32 = 1_000;

/// Measures `order create`. Needs the tables of `trivet order setup`; the orders stay there. Refuses a shop with other orders.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet bench orders --orders 20000")]
pub struct Args {
    /// Number of orders to create
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..))]
    orders: u32,
    /// Number of calls in progress
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u16).range(1..))]
    concurrency: u16,
}

/// Runs `bench orders`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let client = global.connect().await?;
    crate::real_shop::refuse(&client).await?;

    let orders = &Orders::new(client);
    let clock = Clock::system();
    let series = random_u64();
    let amount = Amount::parse("9.99")?;

    let begun = clock.now();
    let create = |number: u32| async move {
        let request_id = format!("bench-{series:016x}-{number}");
        let submission = Submission {
            business_key: request_id.clone(),
            user_id: format!("bench-{}", number % USERS),
            amount,
            items: vec![Item { product_id: "bench".to_owned(), quantity: 1, price: None }],
            created_ms: None,
        };
        orders.create(&NewOrder { request_id, submission }).await.map(drop)
    };

    futures::stream::iter(0..args.orders)
        .map(Ok)
        .try_for_each_concurrent(usize::from(args.concurrency), create)
        .await?;

    let seconds = (clock.now() - begun).as_secs_f64();
    if global.json() {
        say!("{}", json!({"orders": args.orders, "seconds": seconds}));
    } else {
        say!("{} orders in {seconds:.1} s: {:.0} a second", args.orders, f64::from(args.orders) / seconds);
    }
    Ok(Exit::Ok)
}

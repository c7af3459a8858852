//! The subcommands of `trivet order` that read: get, trace, stats, product.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason};
use trivet_client::orders::Orders;
use trivet_client::orders::schema::{self, ARCHIVE_BY_USER, ORDERS_BY_USER, PRODUCTS, USER_STATS};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::levels::parse_level;
use crate::common::time;

/// Longest wait for the definition of a view.
const DEFINITION_TIMEOUT: Duration = Duration::from_secs(2);

/// How fresh the data must be.
#[derive(Clone, Debug, clap::Args)]
pub struct Freshness {
    /// How fresh the data must be: linearizable, any, max-age=DURATION or at-least=VERSION (from an earlier answer)
    #[arg(long, value_name = "LEVEL", default_value = "linearizable", value_parser = parse_level)]
    pub level: ReadLevel,
    /// Fail if the answer may be further than this behind the database or topic that feeds it through a link
    #[arg(long, value_name = "AGE", value_parser = time::parse_duration)]
    max_source_age: Option<Duration>,
}

/// Shows an order, live or archived. Exits with 3 if it does not exist.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order get o-9z3k\n  trivet order get --key cart-17\n  trivet order get o-9z3k -o json --level any"
)]
#[command(group = clap::ArgGroup::new("which").required(true))]
#[command(override_usage = "trivet order get [OPTIONS] <ORDER|--key KEY>")]
pub struct Get {
    /// Id of the order
    #[arg(group = "which")]
    order: Option<String>,
    /// Business key of the order, in place of its id
    #[arg(long, value_name = "KEY", group = "which")]
    key: Option<String>,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows the trace of an order: every status change, with who made it and why.
///
/// A second table shows its updates, such as named steps and partial refunds. As JSON, `order get` has these.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet order trace o-9z3k")]
pub struct Trace {
    /// Id of the order
    order: String,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows the number and total amount of a user's orders, without cancelled and refunded ones, from the view user_stats.
///
/// If orders name a currency, each currency has its own total.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet order stats 42 --level max-age=5s")]
pub struct Stats {
    /// Id of the user
    user: String,
    /// Also count archived orders; needs `trivet order setup --archived-stats`
    #[arg(long)]
    with_archived: bool,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows a product: its base data, specification and price, joined in the view products. Exits with 3 if it does not
/// exist.
///
/// To add or change a product, write JSON documents with a product_id to the tables product_base, product_spec and
/// product_price.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet put product_base p-1 '{\"product_id\": \"p-1\", \"name\": \"Tea\"}'\n  trivet order product p-1"
)]
pub struct Product {
    /// Id of the product
    product: String,
    #[command(flatten)]
    freshness: Freshness,
}

/// Connects to the cluster to read a view. Refuses a view that would give wrong answers.
pub async fn connect_for_view(global: &Global, freshness: &Freshness, views: &[&str]) -> Ended<Orders> {
    let client = global.connect().await?;
    match schema::check_views(&client.admin().within(DEFINITION_TIMEOUT), views).await {
        Err(error) if error.reason == Reason::TableExists => Err(Stop::error(error.message)),
        // The view may be readable although its definition is not.
        _ => Ok(Orders::new(client).max_source_age(freshness.max_source_age)),
    }
}

/// Runs `order get`.
pub async fn get(args: Get, global: &Global) -> Ended {
    let orders = super::connect(global).await?.max_source_age(args.freshness.max_source_age);
    let answer = match args.key {
        Some(key) => orders.get_by_key(&key, args.freshness.level).await?,
        None => orders.get(&args.order.unwrap_or_default(), args.freshness.level).await?,
    };

    if global.json() {
        say!("{}", render::found_json(&answer)?);
    } else {
        say_text!("{}", render::order(&answer));
    }
    Ok(Exit::Ok)
}

/// Runs `order trace`.
pub async fn trace(args: Trace, global: &Global) -> Ended {
    let orders = super::connect(global).await?.max_source_age(args.freshness.max_source_age);
    let answer = orders.get(&args.order, args.freshness.level).await?;
    for step in answer.body.order.trace.iter().filter(|_| global.json()) {
        say!("{}", serde_json::to_string(step).map_err(|error| Stop::error(error.to_string()))?);
    }
    if !global.json() {
        say_text!("{}", render::trace(&answer.body.order));
    }
    Ok(Exit::Ok)
}

/// Runs `order stats`.
pub async fn stats(args: Stats, global: &Global) -> Ended {
    let user = &args.user;
    let level = args.freshness.level;
    let answer = if args.with_archived {
        let orders = connect_for_view(global, &args.freshness, &[ORDERS_BY_USER, ARCHIVE_BY_USER]).await?;
        orders.totals_with_archived(user, level).await?
    } else {
        connect_for_view(global, &args.freshness, &[USER_STATS]).await?.totals(user, level).await?
    };

    if answer.body.may_mix_currencies {
        eprintln!(
            "warning: if orders name currencies, the sums add them all: keeping them apart needs read on {ORDERS_BY_USER}"
        );
    }
    if global.json() {
        say!("{}", render::stats_json(&answer));
    } else {
        say_text!("{}", render::stats(&answer));
        if answer.body.credited.is_none() {
            let remedy = match args.with_archived {
                true => "that needs the right to read orders and orders_archive",
                false => "to count them, drop the view user_stats and run `trivet order setup`",
            };
            eprintln!("the amounts of credit notes are not counted: {remedy}");
        }
    }
    Ok(Exit::Ok)
}

/// Runs `order product`.
pub async fn product(args: Product, global: &Global) -> Ended {
    let answer = connect_for_view(global, &args.freshness, &[PRODUCTS])
        .await?
        .product(&args.product, args.freshness.level)
        .await?;
    if global.json() {
        say!("{}", render::product_json(&answer)?);
    } else {
        say_text!("{}", render::product(&answer));
    }
    Ok(Exit::Ok)
}

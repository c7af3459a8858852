//! The subcommands of `trivet order` that read: get, trace, stats, product.

use std::time::Duration;

use trivet_base::types::ReadLevel;
use trivet_client::orders::{Orders, TotalsParams};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::levels::parse_level;
use crate::common::time;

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

impl Freshness {
    /// Connects to the cluster, for reads with this bound on the source age.
    pub async fn connect(&self, global: &Global) -> Ended<Orders> {
        Ok(super::connect(global).await?.max_source_age(self.max_source_age))
    }
}

/// Whether a command concerns the archived orders.
#[derive(Clone, Debug, clap::Args)]
pub struct ArchiveChoice {
    /// Also archived orders; totals, counts and exports have them by default
    #[arg(long)]
    with_archived: bool,
    /// Only orders that are not archived; lists have only these by default
    #[arg(long, conflicts_with = "with_archived")]
    live_only: bool,
}

impl ArchiveChoice {
    /// `None` for the default of the command.
    pub fn choice(&self) -> Option<bool> {
        (self.with_archived || self.live_only).then_some(self.with_archived)
    }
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
/// A second table shows its updates, such as named steps, refunds and returned pieces. As JSON, `order get` has these.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet order trace o-9z3k")]
pub struct Trace {
    /// Id of the order
    order: String,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows the number and total amount of a user's orders, without cancelled and refunded ones.
///
/// Archived orders count too. All refunds are shown, also those of refunded orders. If orders name a currency,
/// each currency has its own totals.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet order stats 42 --level max-age=5s")]
pub struct Stats {
    /// Id of the user
    user: String,
    #[command(flatten)]
    archive: ArchiveChoice,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows a product: its base data, specification and price, joined in the view products. Exits with 3 if it does not
/// exist.
///
/// It needs `trivet order setup --products`. To add or change a product, write JSON documents with a product_id to the
/// tables product_base, product_spec and product_price.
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

/// Runs `order get`.
pub async fn get(args: Get, global: &Global) -> Ended {
    let orders = args.freshness.connect(global).await?;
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
    let orders = args.freshness.connect(global).await?;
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
    let mut params = TotalsParams::of(&args.user, args.freshness.level);
    params.with_archived = args.archive.choice();
    let answer = args.freshness.connect(global).await?.totals_by(&params).await?;

    if global.json() {
        say!("{}", render::stats_json(&answer));
    } else {
        say_text!("{}", render::stats(&answer));
    }
    Ok(Exit::Ok)
}

/// Runs `order product`.
pub async fn product(args: Product, global: &Global) -> Ended {
    let answer = args.freshness.connect(global).await?.product(&args.product, args.freshness.level).await?;

    if global.json() {
        say!("{}", render::product_json(&answer)?);
    } else {
        say_text!("{}", render::product(&answer));
    }
    Ok(Exit::Ok)
}

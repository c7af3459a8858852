//! The subcommands of `trivet order` that read: get, trace, list, stats, product.

use std::time::Duration;

use trivet_base::types::{ReadLevel, Reason};
use trivet_client::orders::schema::{self, ARCHIVE_BY_USER, ORDERS_BY_USER, PRODUCTS, USER_STATS};
use trivet_client::orders::{ListParams, Orders, PAGE_SIZE_MAX, Status};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::levels::parse_level;
use crate::common::{text, time};

const LIMIT_DEFAULT: u64 = 50;
/// Longest wait for the definition of a view.
const DEFINITION_TIMEOUT: Duration = Duration::from_secs(2);

/// How fresh the data must be.
#[derive(Clone, Debug, clap::Args)]
pub struct Freshness {
    /// How fresh the data must be: linearizable, any, max-age=DURATION or at-least=VERSION (from an earlier answer)
    #[arg(long, value_name = "LEVEL", default_value = "linearizable", value_parser = parse_level)]
    level: ReadLevel,
    /// Fail if the answer may be further than this behind the database or topic that feeds it through a link
    #[arg(long, value_name = "AGE", value_parser = time::parse_duration)]
    max_source_age: Option<Duration>,
}

/// Shows an order, live or archived. Exits with 3 if it does not exist.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet order get o-9z3k\n  trivet order get o-9z3k -o json --level any")]
pub struct Get {
    /// Id of the order
    order: String,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows the trace of an order: every status change, with who made it and why.
///
/// A second table shows its named steps, partial refunds and changes of fields. As JSON, `order get` has these.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet order trace o-9z3k")]
pub struct Trace {
    /// Id of the order
    order: String,
    #[command(flatten)]
    freshness: Freshness,
}

/// Lists a user's orders, newest first, from the view orders_by_user.
///
/// By default, the list includes every order that was created or changed before. With --level at-least=VERSION, it is
/// only certain to include the write that printed this version, and the command responds sooner.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order list 42\n  trivet order list 42 --status paid --status shipped --limit 10\n  trivet order list 42 --level at-least=117637120008060935 -o json"
)]
pub struct List {
    /// Id of the user
    user: String,
    /// Only orders in this status; may be repeated
    #[arg(long, value_name = "STATUS", value_parser = super::parse_status)]
    status: Vec<Status>,
    /// Only orders created at or after this time: 2026-01-31T12:00:00Z, or a day in UTC such as 2026-01-31
    #[arg(long, value_name = "TIME", value_parser = time::parse_moment_ms)]
    since: Option<u64>,
    /// Only orders created before this time, or before this day begins
    #[arg(long, value_name = "TIME", value_parser = time::parse_moment_ms)]
    until: Option<u64>,
    /// Maximum number of orders to show
    #[arg(long, value_name = "N", default_value_t = LIMIT_DEFAULT, value_parser = clap::value_parser!(u64).range(1..))]
    limit: u64,
    /// Continue after the page that printed this token
    #[arg(long, value_name = "TOKEN")]
    page: Option<String>,
    #[command(flatten)]
    freshness: Freshness,
}

/// Shows the number and total amount of a user's orders, without cancelled and refunded ones, from the view user_stats.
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
async fn connect_for_view(global: &Global, freshness: &Freshness, views: &[&str]) -> Ended<Orders> {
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
    let answer = orders.get(&args.order, args.freshness.level).await?;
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

/// Runs `order list`.
pub async fn list(args: List, global: &Global) -> Ended {
    let orders = connect_for_view(global, &args.freshness, &[ORDERS_BY_USER]).await?;
    let mut params = ListParams {
        user_id: args.user,
        statuses: args.status,
        since_ms: args.since,
        until_ms: args.until,
        page_token: args.page.as_deref().map(text::unhex).transpose().map_err(Stop::usage)?,
        level: args.freshness.level,
        ..ListParams::default()
    };

    let mut shown = 0;
    let mut unreadable = 0;
    loop {
        params.page_size = u32::try_from(args.limit - shown).unwrap_or(PAGE_SIZE_MAX).min(PAGE_SIZE_MAX);
        let answer = orders.list(&params).await?;
        if global.json() {
            say_text!("{}", render::listed_json(&answer)?);
        } else {
            say_text!("{}", render::listed(&answer, shown == 0));
        }

        shown += answer.body.orders.len() as u64;
        unreadable += answer.body.unreadable;
        params.page_token.clone_from(&answer.body.page_token);
        let Some(token) = &params.page_token else {
            if !global.json() {
                say!("{}, {}", text::count(shown, "order"), render::age(&answer.header));
            }
            break;
        };
        if shown >= args.limit {
            eprintln!("there may be more orders; continue with --page {}", text::hex(token));
            break;
        }
    }

    if unreadable > 0 {
        eprintln!(
            "skipped {} with missing or invalid fields: `trivet scan {ORDERS_BY_USER} --tag USER` shows the rows; \
             correct their documents in the table orders",
            text::count(unreadable, "order")
        );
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

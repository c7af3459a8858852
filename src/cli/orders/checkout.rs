//! `trivet order checkout`, and `trivet order expire`, which runs the timeouts of checkouts.

use std::time::Duration;

use serde_json::json;
use trivet_base::runtime::sleep;
use trivet_base::types::{Answer, Kind};
use trivet_client::Client;
use trivet_client::orders::schema::{CHECKOUT_TABLES, TIMEOUTS};
use trivet_client::orders::{Amount, CheckedOut, Checkout, CheckoutJob, Expired, Orders};

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{rights, text, time};

/// How long one call waits for a timeout that is due.
const WAIT: Duration = Duration::from_secs(60);
/// Pause after a call that has failed during an outage.
const PAUSE: Duration = Duration::from_secs(1);

/// Takes the stock of all items, creates an order and puts its jobs, together or not at all.
///
/// This happens once for each business key. If a product is short or the balance is too low, nothing changes and the
/// command exits with 3. A cancellation returns the stock and the debit. Run `trivet order setup --checkout` first. The
/// nodes cancel the order if it is not paid in time.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order checkout --user 42 --key cart-17 --amount 12.50 --item p-1:2\n  trivet order checkout --user 42 --key cart-18 --amount 20 --item p-1 --item p-2 --debit 5 --job mails"
)]
pub struct Args {
    #[command(flatten)]
    order: super::Create,
    /// Take this amount from the user's row in user_balances, which counts hundredths; a row such as {USER}/EUR pays the
    /// orders in its currency
    #[arg(long, value_name = "AMOUNT", value_parser = super::parse_amount, allow_negative_numbers = true)]
    debit: Option<Amount>,
    /// After this time, the order expires unless it is paid: see `trivet order expire`
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = time::parse_duration)]
    pay_within: Duration,
    /// Put a job into this queue, with the order id as its key; may be repeated
    #[arg(long = "job", value_name = "QUEUE[=BODY]")]
    jobs: Vec<String>,
}

/// Cancels checkouts that were not paid in time, and returns their stock and debit.
///
/// The nodes do this by themselves, unless you have run the command with `--on-nodes off`. Without an option, it runs until
/// it is stopped, and prints a line for each order that it changes. It can run on several machines.
///
/// After a restore, a promotion, a recovery from a lost quorum or a rollback of the orders, the timeouts of the earlier
/// checkouts wait. So do those of an upgraded shop whose nodes ran none.
///
/// Move those that were paid to `paid`, then run the command with `--release`.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order expire --on-nodes show\n  trivet order expire --once\n  trivet order expire --release --dry-run"
)]
pub struct Expire {
    /// End when no timeout is due; exits with 1 if one has failed
    #[arg(long)]
    once: bool,
    /// Let the nodes run the timeouts, stop that, or show whether they do
    #[arg(long, value_name = "CHOICE", conflicts_with = "once")]
    on_nodes: Option<OnNodes>,
    /// Let the timeouts that wait run again, and end; overdue ones then cancel their orders
    #[arg(long, conflicts_with_all = ["once", "on_nodes"])]
    release: bool,
    /// With --release: list the unpaid orders whose timeouts wait; change nothing
    #[arg(long, requires = "release", conflicts_with_all = ["once", "on_nodes"])]
    dry_run: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum OnNodes {
    On,
    Off,
    Show,
}

/// Runs `order checkout`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let (order, fields) = args.order.into_order()?;
    let job = |text: &String| {
        let (queue, body) = text.split_once('=').unwrap_or((text.as_str(), ""));
        CheckoutJob { queue: queue.to_owned(), body: body.to_owned().into(), delay: Duration::ZERO }
    };
    let debit = args.debit.unwrap_or_default();
    let jobs = args.jobs.iter().map(job).collect();
    let checkout = Checkout { order, fields, debit, pay_within: args.pay_within, jobs };

    let result = super::connect(global).await?.checkout(&checkout).await.map(Answer::from);
    let Answer { header, body } = super::with_request(result, &checkout.order.request_id)?;
    let (cause, details) = match body {
        CheckedOut::Ordered(created) => return super::say_created(&Answer { header, body: *created }, global),
        CheckedOut::Short { product_id, wanted, available } => (
            format!("{} is short: {wanted} wanted, {available} in stock", text::show(product_id.as_bytes())),
            json!({"shortage": {"product_id": product_id, "wanted": wanted, "available": available}}),
        ),
        CheckedOut::BalanceTooLow { available } => {
            let sign = if available < 0 { "-" } else { "" };
            let size = available.unsigned_abs();
            let balance = format!("{sign}{}.{:02}", size / 100, size % 100);
            (format!("the balance is too low: {debit} wanted, {balance} left"), json!({"low_balance": available}))
        }
    };

    if global.json() {
        say!("{details}");
    }
    Err(Stop { exit: Exit::NotFound, message: format!("{cause}; nothing has changed") })
}

/// Runs `order expire`.
pub async fn expire(args: Expire, global: &Global) -> Ended {
    let client = global.connect().await?;
    if args.on_nodes != Some(OnNodes::Off) && !client.queue(TIMEOUTS)?.exists().await? {
        let message = format!("there is no queue {TIMEOUTS}: run `trivet order setup --checkout` first");
        return Err(Stop { exit: Exit::NotFound, message });
    }
    if let Some(choice) = args.on_nodes {
        return expire_on_nodes(choice, client, global).await;
    }
    if args.release {
        return release(args.dry_run, client, global).await;
    }
    if let Some(note) = held_timeouts_note(&client).await {
        eprintln!("note: {note}");
    }

    let orders = Orders::new(client);
    let mut exit = Exit::Ok;
    loop {
        let handled = match orders.expire(if args.once { Duration::ZERO } else { WAIT }).await {
            // A continuous run must survive outages. Repeating an invalid request would not help.
            Err(error) if !args.once && error.kind() != Kind::Invalid => {
                eprintln!("trivet: cannot take timeouts, and will retry: {error}");
                sleep(PAUSE).await;
                continue;
            }
            handled => handled?,
        };
        if args.once && handled.is_empty() {
            return Ok(exit);
        }

        for (order_id, expired) in handled {
            let shown = text::show(order_id.as_bytes());
            let (result, output) = match expired {
                Expired::Cancelled => ("cancelled", format!("cancelled {shown}: not paid in time")),
                Expired::Returned => ("returned", format!("returned the stock of {shown}, which was cancelled")),
                Expired::Unchanged => continue,
                Expired::Failed(error) => {
                    eprintln!("trivet: the timeout of {shown} has failed, and is repeated later: {error}");
                    exit = Exit::Error;
                    continue;
                }
            };
            if global.json() {
                say!("{}", json!({"order_id": order_id, "result": result}));
            } else {
                say!("{output}");
            }
        }
    }
}

/// Says that timeouts wait for an operator, if that is so and the caller can find it out.
pub async fn held_timeouts_note(client: &Client) -> Option<String> {
    let held = client.queue(TIMEOUTS).ok()?.held_count().await.ok().filter(|held| *held > 0)?;
    Some(format!(
        "{} of checkouts must wait: enter the lost payments, then run `trivet order expire --release`",
        text::count(held, "timeout")
    ))
}

async fn release(dry_run: bool, client: Client, global: &Global) -> Ended {
    let orders = Orders::new(client.clone());
    if dry_run {
        let unpaid = orders.unpaid_while_held().await?;
        if global.json() {
            say!("{}", json!({"unpaid": unpaid, "dry_run": true}));
            return Ok(Exit::Ok);
        }

        for order_id in &unpaid {
            say!("{}", text::show(order_id.as_bytes()));
        }
        say!("a release would let {} expire; nothing changed (--dry-run)", text::count(unpaid.len(), "unpaid order"));
        return Ok(Exit::Ok);
    }

    rights::require_writes(&client, &CHECKOUT_TABLES).await?;
    let released = orders.release_timeouts().await.map_err(|error| {
        let stop = Stop::from(error);
        Stop { message: format!("{}; run the same command again to release the rest", stop.message), ..stop }
    })?;
    if global.json() {
        say!("{}", json!({"released": released, "dry_run": false}));
    } else {
        say!("released {}", text::count(released, "timeout"));
    }
    Ok(Exit::Ok)
}

async fn expire_on_nodes(choice: OnNodes, client: Client, global: &Global) -> Ended {
    let orders = Orders::new(client);
    if choice != OnNodes::Show {
        orders.expire_on_nodes(choice == OnNodes::On).await?;
    }

    let is_on = orders.expires_on_nodes().await?;
    if global.json() {
        say!("{}", json!({"on_nodes": is_on}));
    } else {
        say!("the nodes {} checkouts that are not paid in time", if is_on { "cancel" } else { "do not cancel" });
    }
    Ok(Exit::Ok)
}

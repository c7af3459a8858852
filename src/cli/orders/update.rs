//! `trivet order update`, and `trivet order steps`, which defines the named steps that it can move an order to.

use std::path::PathBuf;

use trivet_client::orders::{Amount, Steps, UpdateJob};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::files;
use crate::common::global::Global;

/// Maximum size of a file with steps.
const STEPS_FILE_BYTES_MAX: usize = 1 << 20;

/// Moves an order to a named step or another user, refunds money, takes items back, sets own fields, or puts a job.
///
/// All given changes are made together or not at all, and once for each request id. A null in --fields removes its
/// field. If the order does not allow the step or the refund, the command exits with 3; -o json then prints the
/// current order.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order update o-9z3k --to packed\n  trivet order update o-9z3k --to shipped --field tracking=JD0146\n  trivet order update o-9z3k --refund 2.50 --request return-81\n  trivet order update o-9z3k --refund 12.50 --return p-1:2\n  trivet order update o-9z3k --reject-refund --note 'worn'\n  trivet order update o-9z3k --to paid --job pack --job mails/paid=ana@example.org"
)]
pub struct Args {
    /// Id of the order
    order: String,
    /// Move the order to this status, or to this step of `trivet order steps`
    #[arg(long, value_name = "STEP")]
    to: Option<String>,
    /// Refund this part of the order's amount; if nothing is left, the order becomes refunded
    #[arg(long, value_name = "AMOUNT", value_parser = super::parse_amount, allow_negative_numbers = true)]
    refund: Option<Amount>,
    /// Take pieces off the order [default: 1], and return those of its checkout to the stock; may be repeated
    #[arg(long = "return", value_name = "PRODUCT[:QUANTITY]", value_parser = parse_return)]
    returns: Vec<(String, u32)>,
    /// Reject the refund in progress, so that the order gets its former status again
    #[arg(long)]
    reject_refund: bool,
    /// Move the order to this user, such as the account that a guest has opened
    #[arg(long, value_name = "USER")]
    user: Option<String>,
    /// Put a job whose key is the order id, or ORDER/NAME to put several into one queue; may be repeated
    #[arg(long = "job", value_name = "QUEUE[/NAME][=BODY]")]
    jobs: Vec<String>,
    #[command(flatten)]
    fields: super::FieldArgs,
    #[command(flatten)]
    change: super::ChangeArgs,
}

/// Shows or replaces the shop's named steps, such as packed and delivered.
///
/// Each step lies within a status, and lists the steps and statuses that it can follow. The file has a line such as
/// `packed = { status = "paid", after = ["paid"] }` for each step. A line such as `shipped = { after = ["packed"] }`
/// restricts a status. `ends_timeout = true` keeps an unpaid order from expiring, and `returns_stock = true` returns the
/// pieces of its checkout. The command prints the steps in the same form.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet order steps\n  trivet order steps --set steps.toml")]
pub struct StepsArgs {
    /// Replace all steps by those of this TOML or JSON file; a file with {} removes them
    #[arg(long, value_name = "FILE")]
    set: Option<PathBuf>,
}

/// Runs `order update`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let mut update = args.change.into_update(&args.order).setting(args.fields.into_fields()?);
    update.to = args.to;
    update.refund = args.refund;
    update.rejects_refund = args.reject_refund;
    update.user_id = args.user;
    update.jobs = args.jobs.iter().map(|text| parse_job(text)).collect();
    let update = args.returns.iter().fold(update, |update, (product, quantity)| update.returning(product, *quantity));

    let updated = super::connect(global).await?.update(&update).await;
    let answer = super::with_refusal(updated, &update.request_id, global)?;
    if global.json() {
        say!("{}", render::updated_json(&answer)?);
    } else {
        let label = if answer.body.repeated { "had updated" } else { "updated" };
        say!("{label} {}", render::order_line(&answer.body.found));
    }
    Ok(Exit::Ok)
}

/// The quantity follows the last colon, because the id of an imported product can have colons too.
fn parse_return(text: &str) -> Result<(String, u32), String> {
    let (product, quantity) = text.rsplit_once(':').unwrap_or((text, "1"));
    let quantity = quantity.parse().ok().filter(|pieces| *pieces > 0);
    let quantity = quantity.ok_or("write a product and a number of pieces above 0, such as p-1:2")?;
    Ok((product.to_owned(), quantity))
}

fn parse_job(text: &str) -> UpdateJob {
    let (place, body) = text.split_once('=').unwrap_or((text, ""));
    match place.split_once('/') {
        Some((queue, name)) => UpdateJob::new(queue, body.to_owned()).named(name),
        None => UpdateJob::new(place, body.to_owned()),
    }
}

/// Runs `order steps`.
pub async fn steps(args: StepsArgs, global: &Global) -> Ended {
    let desired = args.set.map(|path| parse_steps(&files::read_text(&path, STEPS_FILE_BYTES_MAX)?)).transpose()?;
    let orders = super::connect(global).await?;
    let answer = match desired {
        Some(steps) => orders.set_steps(&steps).await?,
        None => orders.steps().await?,
    };

    if global.json() {
        say!("{}", render::json_text(&answer.body)?);
    } else {
        say_text!("{}", render::steps(&answer.body));
    }
    Ok(Exit::Ok)
}

fn parse_steps(text: &str) -> Ended<Steps> {
    let parsed = match text.trim_start().chars().next() {
        None => Err("it is empty; to remove all steps, write {}".to_owned()),
        Some('{') => serde_json::from_str(text).map_err(|error| error.to_string()),
        Some(_) => toml::from_str(text).map_err(|error| error.to_string()),
    };
    parsed.map_err(|why| Stop::usage(format!("the file does not define steps: {why}")))
}

#[cfg(test)]
mod tests {
    use trivet_client::orders::Status;

    use super::*;

    #[test]
    fn the_quantity_of_a_return_is_optional_and_follows_the_last_colon() {
        for (text, product, quantity) in [("tea", "tea", 1), ("tea:3", "tea", 3), ("sku:7:2", "sku:7", 2)] {
            assert_eq!(parse_return(text), Ok((product.to_owned(), quantity)));
        }
        for wrong in ["tea:", "tea:0", "tea:-1", "tea:2:6.25"] {
            assert!(parse_return(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn printed_steps_can_be_set_again_and_mistyped_ones_are_refused() {
        let some = Steps::default().with_step("packed", Status::Paid, &["paid", "packed"]);
        let some = some.with_step("sent", Status::AwaitingPayment, &["awaiting_payment"]).ending_timeout_at("sent");
        let some = some.returning_stock_at("packed");
        for steps in [Steps::default(), some.with_restriction(Status::Shipped, &["packed"])] {
            for text in [render::steps(&steps), render::json_text(&steps).expect("JSON")] {
                assert_eq!(parse_steps(&text).expect("valid"), steps);
            }
        }
        for wrong in ["", "a = 1", "a = { status = 'payed', after = [] }", "a = { state = 'paid', after = [] }"] {
            assert!(parse_steps(wrong).is_err(), "{wrong}");
        }
    }
}

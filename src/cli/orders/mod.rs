//! The subcommands of `trivet order` that write: setup, create, transition, archive. The others are in `checkout`,
//! `erase`, `export`, `import`, `list`, `read` and `update`.

mod checkout;
mod erase;
mod export;
mod import;
mod list;
mod read;
mod render;
mod sheet;
mod update;

use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::random_u64;
use trivet_base::types::{Answer, Kind, Timestamp};
use trivet_client::orders::schema::{self, ORDERS, ORDERS_ARCHIVE, SetUp};
use trivet_client::orders::{ARCHIVE_LIMIT_MAX, Amount, ArchiveParams, Archived, Item, NewOrder, Orders, Status};
use trivet_client::orders::{Created, Found, Move, OwnFields, Submission, TransitionParams, Update, new_request_id};
use trivet_orders::PLAUSIBLE_TIMES_MS;

pub use self::checkout::held_timeouts_note;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{output, rights, time};

/// Creates, updates, lists and archives orders.
///
/// Each business key has exactly one order. An order moves through a fixed set of statuses and records every step in
/// its trace. Run `trivet order setup` first.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Setup(Setup),
    Create(CreateOrCredit),
    Checkout(checkout::Args),
    Expire(checkout::Expire),
    Import(import::Import),
    Transition(Transition),
    Update(update::Args),
    Steps(update::StepsArgs),
    Get(read::Get),
    Trace(read::Trace),
    List(list::Args),
    Export(export::Args),
    Stats(read::Stats),
    Archive(Archive),
    Erase(erase::Args),
    Product(read::Product),
}

/// Creates the tables and views that orders need. Existing ones are left unchanged.
///
/// Fails if a table or view of your own has one of the names.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order setup\n  trivet order setup --shards 8 --dry-run\n  trivet order setup --checkout --index"
)]
pub struct Setup {
    /// Number of shards that each table starts with [default: 1; busy shards are split automatically]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    shards: Option<u32>,
    /// Also create the tables product_stock and user_balances and the queue order_timeouts, for `order checkout`
    #[arg(long)]
    checkout: bool,
    /// Create the views of the archive; every setup does, except during an upgrade
    #[arg(long)]
    archived_stats: bool,
    /// Also create four views with which `order list` needs no scan to list or count the orders of all users
    #[arg(long)]
    index: bool,
    /// Also create the view products and its three tables, for `order product`
    #[arg(long)]
    products: bool,
    /// The own fields that an erasure keeps, such as vat,address.country,items.vat_rate; '' keeps none. Replaces the earlier list
    #[arg(long, value_name = "PATHS", value_delimiter = ',')]
    keep: Option<Vec<String>>,
    /// Show what would be created; create nothing
    #[arg(long)]
    dry_run: bool,
}

/// Creates an order in status awaiting_payment.
///
/// A business key belongs to one order forever. If you submit the same key again with the same content, the command
/// returns the existing order and reports a duplicate. With different content it fails.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order create --user 42 --key cart-17 --amount 12.50\n  trivet order create --user 42 --key cart-18 --amount 20 --item p-1:2:6.25 --item p-2 -o json"
)]
pub struct CreateOrCredit {
    #[command(flatten)]
    order: Create,
    /// Make it a credit note: the shop owes the amount to the user, and the items are those that came back
    #[arg(long)]
    credit_note: bool,
}

/// The content of a new order.
#[derive(Clone, Debug, clap::Args)]
pub struct Create {
    /// Id of the user who places the order
    #[arg(long, value_name = "USER")]
    user: String,
    /// Business key: your own unique name for the order, such as the number of a cart
    #[arg(long, value_name = "KEY")]
    key: String,
    /// Total amount: a decimal number with at most two decimal places
    #[arg(long, value_name = "AMOUNT", value_parser = parse_amount, allow_negative_numbers = true)]
    amount: Amount,
    /// Currency of all amounts of the order, such as EUR; totals keep currencies apart
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// An item, with its quantity [default: 1] and unit price; may be repeated
    #[arg(long = "item", value_name = "PRODUCT[:QUANTITY[:PRICE]]", value_parser = parse_item)]
    items: Vec<Item>,
    /// The product of an --item that has no stock, such as shipping; may be repeated
    #[arg(long, value_name = "PRODUCT")]
    no_stock: Vec<String>,
    /// When the order was placed, such as 2026-01-31T12:00:00Z, or seconds or milliseconds since 1970 [default: now]
    #[arg(long, value_name = "TIME", value_parser = parse_created)]
    created: Option<u64>,
    #[command(flatten)]
    fields: FieldArgs,
    /// Fields of your own for an item, as one JSON object; give it once for each --item, in the same order
    #[arg(long, value_name = "JSON", value_parser = parse_fields)]
    item_fields: Vec<OwnFields>,
    /// Id of this request; repeat the command with the same id to retry it safely [default: a new id]
    #[arg(long, value_name = "ID")]
    request: Option<String>,
}

impl Create {
    fn into_order(self) -> Ended<(NewOrder, OwnFields)> {
        if !self.item_fields.is_empty() && self.item_fields.len() != self.items.len() {
            return Err(Stop::usage("give --item-fields once for each --item; write {} for an item without fields"));
        }

        let mut fields = self.fields.into_fields()?;
        for (index, of_item) in self.item_fields.into_iter().enumerate() {
            fields = fields.with_item(index, of_item);
        }
        if let Some(currency) = &self.currency {
            fields = fields.with_currency(currency);
        }

        if let Some(product) = self.no_stock.iter().find(|id| self.items.iter().all(|item| item.product_id != **id)) {
            return Err(Stop::usage(format!("--no-stock names {product:?}, but no --item has this product: add one")));
        }
        for (index, _) in self.items.iter().enumerate().filter(|(_, item)| self.no_stock.contains(&item.product_id)) {
            fields = fields.without_stock(index);
        }

        let submission = Submission {
            business_key: self.key,
            user_id: self.user,
            amount: self.amount,
            items: self.items,
            created_ms: self.created,
        };
        let request_id = self.request.unwrap_or_else(|| new_request_id(&submission.business_key));
        Ok((NewOrder { request_id, submission }, fields))
    }
}

/// The own fields of an order.
#[derive(Clone, Debug, clap::Args)]
struct FieldArgs {
    /// A field of your own with a text, such as tracking=JD0146; may be repeated
    #[arg(long = "field", value_name = "NAME=TEXT", value_parser = parse_field)]
    texts: Vec<(String, String)>,
    /// Fields of your own with any values, as one JSON object
    #[arg(long, value_name = "JSON", value_parser = parse_fields)]
    fields: Option<OwnFields>,
}

impl FieldArgs {
    fn into_fields(self) -> Ended<OwnFields> {
        let mut fields = self.fields.unwrap_or_default();
        for (name, text) in &self.texts {
            if fields.get(name).is_some() {
                return Err(Stop::usage(format!(
                    "the field {name:?} is given twice: name it once in --field or --fields"
                )));
            }
            fields = fields.with_text(name, text);
        }
        Ok(fields)
    }
}

/// Moves an order to another status and records the step in the order's trace.
///
/// Allowed transitions: awaiting_payment to paid or cancelled; paid to shipped; shipped to completed; paid, shipped or
/// completed to refunding; refunding to refunded. Any other transition fails with exit code 3, and the error lists the
/// allowed ones; -o json then prints the current order. To reject a refund, use `trivet order update --reject-refund`.
///
/// A cancellation returns what the order's checkout has taken. A payment revives an order that has timed out, if its
/// stock and its debit are still there. Any other cancelled order records the payment, so that you can refund it, and
/// the command exits with 3.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order transition o-9z3k paid --who till\n  trivet order transition o-9z3k refunding --note 'arrived broken' --if-version 117637120008060935"
)]
pub struct Transition {
    /// Id of the order
    order: String,
    /// The new status
    #[arg(value_parser = parse_new_status)]
    to: Status,
    #[command(flatten)]
    change: ChangeArgs,
}

/// The options of each change of an order.
#[derive(Clone, Debug, clap::Args)]
struct ChangeArgs {
    /// Name of the person or program that makes the change, for the trace
    #[arg(long, value_name = "NAME", default_value = "trivet")]
    who: String,
    /// Reason for the change, for the trace
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    note: String,
    /// Apply the change only if the order is still at this version
    #[arg(long, value_name = "VERSION", value_parser = time::parse_version)]
    if_version: Option<Timestamp>,
    /// Apply the change only if the order is still at this revision, which the JSON of `order list` has too
    #[arg(long, value_name = "N")]
    if_revision: Option<u32>,
    /// Id of this request; repeat the command with the same id to retry it safely [default: a new id]
    #[arg(long, value_name = "ID")]
    request: Option<String>,
}

impl ChangeArgs {
    /// An update that has these options, and changes nothing yet.
    fn into_update(self, order_id: &str) -> Update {
        let mut update = Update::new(order_id, &request_id(self.request), &self.who);
        update.note = self.note;
        update.if_version = self.if_version;
        update.if_revision = self.if_revision;
        update
    }
}

/// Archives closed orders (completed, cancelled or refunded) that have not changed recently.
///
/// Archived orders can still be read by id, but they can no longer change and are removed from the views by user. If
/// the command is interrupted, run it again to continue.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order archive --older-than 90d --dry-run\n  trivet order archive --older-than 90d --limit 10000"
)]
pub struct Archive {
    /// Archive only orders that have not changed for this long
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    older_than: Duration,
    /// Maximum number of orders to archive [default: no limit]
    #[arg(long, value_name = "N")]
    limit: Option<u64>,
    /// Show what would be archived; change nothing
    #[arg(long)]
    dry_run: bool,
}

fn parse_amount(text: &str) -> Result<Amount, String> {
    Amount::parse(text).map_err(|error| error.message)
}

fn parse_field(text: &str) -> Result<(String, String), String> {
    let (name, value) =
        text.split_once('=').ok_or("write a name, an equals sign and a text, such as tracking=JD0146")?;
    Ok((name.to_owned(), value.to_owned()))
}

fn parse_fields(text: &str) -> Result<OwnFields, String> {
    OwnFields::parse(text).map_err(|error| error.message)
}

/// Parses the time of an order into milliseconds since 1970. A number is read as seconds, as milliseconds or as a
/// version, whichever gives a time in [`PLAUSIBLE_TIMES_MS`]. At most one of them does.
fn parse_created(text: &str) -> Result<u64, String> {
    let Ok(number) = text.parse::<u64>() else { return time::parse_moment_ms(text) };
    let readings = [number.saturating_mul(1_000), number, Timestamp(number).millis()];
    readings.into_iter().find(|ms| PLAUSIBLE_TIMES_MS.contains(ms)).ok_or_else(|| {
        format!("'{text}' is not a time in seconds or milliseconds since 1970: write it like 2026-01-31T12:00:00Z")
    })
}

/// Parses one of the fixed statuses; a shop's named step is an error.
pub fn parse_status(text: &str) -> Result<Status, String> {
    Status::parse(text).map_err(|error| error.message)
}

fn parse_new_status(text: &str) -> Result<Status, String> {
    parse_status(text).map_err(|why| format!("{why}; for a named step, use `trivet order update --to`"))
}

fn parse_item(text: &str) -> Result<Item, String> {
    let mut parts = text.splitn(3, ':');
    let product_id = parts.next().unwrap_or_default().to_owned();
    let quantity = match parts.next() {
        None => 1,
        Some(quantity) => {
            quantity.parse().map_err(|_| format!("'{quantity}' in '{text}' is not a quantity: write a whole number"))?
        }
    };
    let price = parts.next().map(parse_amount).transpose()?;
    Ok(Item { product_id, quantity, price })
}

/// Runs an `order` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Setup(args) => setup(args, global).await,
        Verb::Create(args) => create(args, global).await,
        Verb::Checkout(args) => checkout::run(args, global).await,
        Verb::Expire(args) => checkout::expire(args, global).await,
        Verb::Import(args) => import::run(args, global).await,
        Verb::Transition(args) => transition(args, global).await,
        Verb::Update(args) => update::run(args, global).await,
        Verb::Steps(args) => update::steps(args, global).await,
        Verb::Get(args) => read::get(args, global).await,
        Verb::Trace(args) => read::trace(args, global).await,
        Verb::List(args) => list::run(args, global).await,
        Verb::Export(args) => export::run(args, global).await,
        Verb::Stats(args) => read::stats(args, global).await,
        Verb::Archive(args) => archive(args, global).await,
        Verb::Erase(args) => erase::run(args, global).await,
        Verb::Product(args) => read::product(args, global).await,
    }
}

/// Connects to the cluster and returns its order service.
pub async fn connect(global: &Global) -> Ended<Orders> {
    Ok(Orders::new(global.connect().await?))
}

async fn setup(args: Setup, global: &Global) -> Ended {
    let params = SetUp {
        shards: args.shards.unwrap_or(0),
        dry_run: args.dry_run,
        checkout: args.checkout,
        archived_stats: args.archived_stats,
        index: args.index,
        products: args.products,
        keep: args.keep.map(|paths| paths.iter().map(|it| it.trim().to_owned()).filter(|it| !it.is_empty()).collect()),
    };
    let made = schema::set_up(&global.connect().await?, &params).await?;
    let made: Vec<_> = made.iter().map(|(name, made)| (name.as_str(), *made)).collect();

    if global.json() {
        say!("{}", render::set_up_json(&made));
    } else {
        say_text!("{}", render::set_up(&made));
    }
    Ok(Exit::Ok)
}

/// Returns the given request id, or generates one.
fn request_id(given: Option<String>) -> String {
    given.unwrap_or_else(|| format!("trivet-{:016x}", random_u64()))
}

/// Converts the error of a request. If the outcome is unknown, the message says how to find out whether the request
/// took effect.
fn with_request<T>(result: trivet_base::types::Result<T>, id: &str) -> Ended<T> {
    result.map_err(|error| {
        let open = matches!(error.kind(), Kind::Undetermined | Kind::Internal);
        let stop = Stop::from(error);
        if !open {
            return stop;
        }
        let message = format!("{}; to find out, repeat the command with --request {id}", stop.message);
        Stop { message, ..stop }
    })
}

/// Like [`with_request`], for a change of an order. As JSON, it prints the order that has refused the change.
fn with_refusal<T>(result: trivet_base::types::Result<T>, id: &str, global: &Global) -> Ended<T> {
    if let Some(found) = result.as_ref().err().filter(|_| global.json()).and_then(Found::of_refusal) {
        // A closed output must not turn the refusal into a success.
        let _ = output::print(&(render::refused_json(&found)? + "\n"));
    }
    with_request(result, id)
}

async fn create(args: CreateOrCredit, global: &Global) -> Ended {
    let (new, fields) = args.order.into_order()?;
    let orders = connect(global).await?;
    let created = match args.credit_note {
        true => orders.create_credit_note(&new, &fields).await,
        false => orders.create_with(&new, &fields).await,
    };
    let answer = with_request(created, &new.request_id)?;
    say_created(&answer, global)
}

fn say_created(answer: &Answer<Created>, global: &Global) -> Ended {
    if global.json() {
        say!("{}", render::created_json(answer)?);
    } else {
        // Scripts recognize duplicates by these words, so they must not change.
        let label = if answer.body.duplicate { "submitted before as" } else { "created" };
        say!("{label} {}", render::order_line(&answer.body.found));
    }
    Ok(Exit::Ok)
}

async fn transition(args: Transition, global: &Global) -> Ended {
    let Update { order_id, request_id, who, note, if_version, if_revision, .. } = args.change.into_update(&args.order);
    let params = TransitionParams { order_id, step: Move { to: args.to, who, note, request_id }, if_version };
    let moved = connect(global).await?.transition_if(&params, if_revision).await;
    let answer = with_refusal(moved, &params.step.request_id, global)?;

    if global.json() {
        say!("{}", render::moved_json(&answer)?);
    } else {
        // Scripts recognize repeated requests by these words, so they must not change.
        let label = if answer.body.repeated { "had moved" } else { "moved" };
        say!("{label} to {}: {}", answer.body.step.to, render::order_line(&answer.body.found));
    }
    Ok(Exit::Ok)
}

async fn archive(args: Archive, global: &Global) -> Ended {
    let client = global.connect().await?;
    if !args.dry_run {
        rights::require_writes(&client, &[ORDERS_ARCHIVE, ORDERS]).await?;
    }

    let orders = Orders::new(client);
    let mut params = ArchiveParams { older_than: args.older_than, dry_run: args.dry_run, ..ArchiveParams::default() };
    let mut all = Archived::default();
    loop {
        let left = args.limit.map_or(u64::MAX, |limit| limit.saturating_sub(all.order_ids.len() as u64));
        if left == 0 {
            break;
        }

        params.limit = u32::try_from(left).unwrap_or(ARCHIVE_LIMIT_MAX).min(ARCHIVE_LIMIT_MAX);
        let done = orders.archive(&params).await.map_err(|error| {
            // The orders archived before the error stay archived, so the message says how many there are.
            let stop = Stop::from(error);
            if all.order_ids.is_empty() {
                stop
            } else {
                stop.about(format!("after archiving {} orders", all.order_ids.len()))
            }
        })?;

        let done = done.body;
        all.examined += done.examined;
        all.order_ids.extend(done.order_ids);
        all.resumed += done.resumed;
        all.changed += done.changed;
        all.unreadable += done.unreadable;
        all.page_token = done.page_token;

        params.page_token.clone_from(&all.page_token);
        if params.page_token.is_none() {
            break;
        }
    }

    if global.json() {
        say!("{}", render::archived_json(&all, args.dry_run));
    } else {
        say_text!("{}", render::archived(&all, args.dry_run));
    }
    Ok(Exit::Ok)
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Reason;

    use super::*;

    #[test]
    fn quantity_and_price_of_an_order_item_are_optional() {
        let item =
            |text| parse_item(text).map(|item| (item.product_id, item.quantity, item.price.map(|p| p.to_string())));
        assert_eq!(item("p-1"), Ok(("p-1".into(), 1, None)));
        assert_eq!(item("p-1:3"), Ok(("p-1".into(), 3, None)));
        assert_eq!(item("p-1:3:6.5"), Ok(("p-1".into(), 3, Some("6.50".into()))));
        for wrong in ["p-1:", "p-1:many", "p-1:1:free", "p-1:-1"] {
            assert!(parse_item(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn an_error_about_an_unknown_outcome_names_the_request_id() {
        let error = trivet_base::types::Error::new(Reason::ResultUndetermined, "it is open");
        let stop = with_request::<()>(Err(error), "r-1").expect_err("open");
        assert!(stop.message.ends_with("repeat the command with --request r-1"), "{}", stop.message);
        let error = trivet_base::types::Error::new(Reason::KeyTaken, "it is taken");
        assert!(!with_request::<()>(Err(error), "r-1").expect_err("refused").message.contains("--request"));
    }

    #[test]
    fn the_time_of_an_order_is_understood_or_refused() {
        let ms = 1_767_225_600_000;
        for text in ["2026-01-01T00:00:00Z", "1767225600", "1767225600000", &Timestamp::from_millis(ms).to_string()] {
            assert_eq!(parse_created(text), Ok(ms), "{text}");
        }
        for text in ["0", "2026", "20261226", "20261226120000", "1767225600000000", "1767225600000000000", "today"] {
            assert!(parse_created(text).is_err(), "{text}");
        }
    }
}

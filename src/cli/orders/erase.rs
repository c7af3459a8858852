//! `trivet order erase`.

use serde_json::json;
use trivet_base::types::Kind;
use trivet_client::orders::EraseParams;

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::losses;
use crate::common::text;

/// Erases a customer: removes the own fields and notes of their orders, and replaces their user id with a random one.
///
/// Amounts, items and business keys stay. History, mirrors and backups forget later. The command scans all orders; if
/// it is interrupted, run it again. It needs the right schema on the table orders.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet order erase --user 42 --dry-run\n  trivet order erase --user 42 --yes")]
pub struct Args {
    /// Id of the user
    #[arg(long, value_name = "USER")]
    user: String,
    /// List the orders that would be erased; change nothing
    #[arg(long)]
    dry_run: bool,
    /// Confirm the erasure
    #[arg(long)]
    yes: bool,
}

/// Runs `order erase`.
pub async fn run(args: Args, global: &Global) -> Ended {
    losses::confirm(["an erasure is final: list its orders with --dry-run"], args.yes || args.dry_run)?;

    let mut params = EraseParams::of(&args.user);
    params.dry_run = args.dry_run;
    let erased = super::connect(global).await?.erase(&params).await.map_err(|error| {
        let may_have_begun = !args.dry_run && error.kind() != Kind::Invalid;
        let stop = Stop::from(error);
        let advice = if may_have_begun { "; run the same command again to erase the rest" } else { "" };
        Stop { message: format!("{}{advice}", stop.message), ..stop }
    })?;

    let erased = erased.body;
    let new_user_id = erased.new_user_id.filter(|_| !erased.order_ids.is_empty());
    if global.json() {
        let order_ids = erased.order_ids;
        say!(
            "{}",
            json!({"order_ids": order_ids, "open": erased.open, "new_user_id": new_user_id, "dry_run": args.dry_run})
        );
        return Ok(Exit::Ok);
    }

    for order_id in erased.order_ids.iter().filter(|_| args.dry_run) {
        say!("{}", text::show(order_id.as_bytes()));
    }
    let open = if erased.open > 0 { format!(" ({} still open)", erased.open) } else { String::new() };
    let orders = text::count(erased.order_ids.len(), "order") + &open;
    match new_user_id {
        _ if args.dry_run => say!("would erase the user from {orders}; nothing changed (--dry-run)"),
        Some(new_user_id) => say!("erased the user from {orders}; the new user id is {new_user_id}"),
        None => say!("the user has no orders; if you expected some, check the id and its letter case"),
    }
    Ok(Exit::Ok)
}

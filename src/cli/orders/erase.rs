//! `trivet order erase`.

use serde_json::json;
use trivet_base::types::Kind;
use trivet_client::orders::{EraseParams, Erased};

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::losses;
use crate::common::text;

/// Erases a customer from their orders, and keeps the books.
///
/// It removes the notes, and the own fields except those of `trivet order setup --keep`. It replaces the user id with a
/// random one, and the business keys with digests. Amounts, items and refunds stay. History, mirrors and backups forget
/// later; a restore or a rollback in this cluster repeats the erasure.
///
/// The command changes nothing and exits with 3 if an order is open, or if one would lose a field before you have said
/// which stay. If it is interrupted, run it again. It needs the right schema on the table orders.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order erase --user 42 --dry-run\n  trivet order erase --user 42 --yes\n  trivet order erase --again"
)]
#[command(override_usage = "trivet order erase [OPTIONS] <--user USER|--again>")]
pub struct Args {
    /// Id of the user
    #[arg(long, value_name = "USER", required_unless_present = "again")]
    user: Option<String>,
    /// Repeat all earlier erasures of this cluster, such as after an interrupted restore
    #[arg(long, conflicts_with = "user")]
    again: bool,
    /// List the orders that would be erased, and the fields that they would lose; change nothing
    #[arg(long)]
    dry_run: bool,
    /// Confirm the erasure
    #[arg(long)]
    yes: bool,
}

/// Runs `order erase`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let is_confirmed = args.yes || args.dry_run || args.again;
    losses::confirm(["an erasure is final: list its orders with --dry-run"], is_confirmed)?;

    let mut params = args.user.as_deref().map_or_else(EraseParams::again, EraseParams::of);
    params.dry_run = args.dry_run;
    let erased = super::connect(global).await?.erase(&params).await.map_err(|error| {
        let may_have_begun = !args.dry_run && error.kind() != Kind::Invalid;
        let stop = Stop::from(error);
        let advice = if may_have_begun { "; run the same command again to erase the rest" } else { "" };
        Stop { message: format!("{}{advice}", stop.message), ..stop }
    })?;

    let mut erased = erased.body;
    erased.new_user_id.take_if(|_| erased.order_ids.is_empty());
    if global.json() {
        let Erased { order_ids, open, new_user_id, removed_fields, .. } = erased;
        let result = json!({
            "order_ids": order_ids,
            "open": open,
            "new_user_id": new_user_id,
            "removed_fields": removed_fields,
            "dry_run": args.dry_run,
        });
        say!("{result}");
    } else {
        say_text!("{}", report(&erased, &params));
    }
    Ok(Exit::Ok)
}

fn report(erased: &Erased, &EraseParams { dry_run, again, .. }: &EraseParams) -> String {
    let shown = |text: &String| text::show(text.as_bytes());
    let mut lines = Vec::from_iter(erased.order_ids.iter().filter(|_| dry_run).map(shown));

    let orders = text::count(erased.order_ids.len(), "order");
    lines.push(match (again, dry_run, &erased.new_user_id) {
        (true, true, _) => format!("would repeat earlier erasures in {orders}; nothing changed (--dry-run)"),
        (true, false, _) if erased.order_ids.is_empty() => "all earlier erasures still hold".to_owned(),
        (true, false, _) => format!("repeated earlier erasures in {orders}"),
        (false, true, _) => format!("would erase the user from {orders}; nothing changed (--dry-run)"),
        (false, false, Some(new_user_id)) => format!("erased the user from {orders}; the new user id is {new_user_id}"),
        (false, false, None) => {
            "the user has no orders; if you expected some, check the id and its letter case".to_owned()
        }
    });

    if !erased.removed_fields.is_empty() {
        let fields = Vec::from_iter(erased.removed_fields.iter().map(shown)).join(", ");
        lines.push(format!("  {} the own fields {fields}", if dry_run { "would remove" } else { "removed" }));
    }
    if dry_run && !again && erased.open > 0 {
        let open = text::count(erased.open, "open order");
        lines.push(format!("  {open} will refuse the erasure: first complete, cancel or refund each"));
    }
    lines.join("\n") + "\n"
}

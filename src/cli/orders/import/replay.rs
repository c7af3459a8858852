//! `trivet order import --replay`: brings back the orders that a promotion has lost, and lists what it cannot.

use std::path::Path;

use serde_json::json;
use trivet_client::orders::schema::{ORDER_KEYS, ORDERS};
use trivet_client::orders::{Orders, Replayed, Status};
use trivet_link::mirror::takeover::read_losses;
use trivet_orders::SortedLosses;
use trivet_wire::proto::orders::v1::ReplayOrdersRequest;

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{rights, text};

/// Replays the file of a rejoin.
pub async fn run(file: &Path, dry_run: bool, global: &Global) -> Ended {
    let path = if file == Path::new("-") { Path::new("/dev/stdin") } else { file };
    let SortedLosses { orders: lost_orders, unreplayed, other_tables } = read_losses(path)?;
    let client = global.connect_for_bulk().await?;
    if !dry_run {
        rights::require_writes(&client, &[ORDER_KEYS, ORDERS]).await?;
    }

    let orders = Orders::new(client);
    let mut planned = Vec::new();
    let mut created = Vec::new();
    let mut updated = Vec::new();
    let mut refused = Vec::new();
    let mut present = 0_u64;
    let mut holds_timeouts = false;
    for lost in &lost_orders {
        let id = &lost.order.order_id;
        let shown = text::show(id.as_bytes());
        let response = orders
            .replay(ReplayOrdersRequest { orders: vec![lost.into()], dry_run, planned })
            .await
            .map_err(|error| {
                let stop = Stop::from(error).about(format!("order {shown}"));
                Stop { message: format!("{}; run the same command again to replay the rest", stop.message), ..stop }
            })?;
        planned = response.planned;
        let replayed = response.results.into_iter().next().map_or(Replayed::Present, Replayed::from);

        holds_timeouts |= replayed == Replayed::Created && lost.order.status == Status::AwaitingPayment;
        let (list, verb) = match replayed {
            Replayed::Created => (&mut created, if dry_run { "would create" } else { "created" }),
            Replayed::Updated => (&mut updated, if dry_run { "would update" } else { "updated" }),
            Replayed::Present => {
                present += 1;
                continue;
            }
            Replayed::Refused(reason) => {
                eprintln!("not replayed: order {shown}: {reason}");
                refused.push(json!({"order_id": id, "status": lost.order.status, "reason": reason}));
                continue;
            }
        };
        list.push(id);
        if !global.json() {
            say!("{verb} {shown}, which is {} in the file", lost.order.status);
        }
    }

    unreplayed.iter().for_each(|write| eprintln!("not replayed: {write}"));
    if !other_tables.is_empty() {
        let names = Vec::from_iter(other_tables.iter().map(String::as_str)).join(", ");
        eprintln!("note: the file also has changes of {}, which belong to no order", text::show(names.as_bytes()));
    }
    if holds_timeouts {
        eprintln!("note: the timeouts of replayed checkouts wait for `trivet order expire --release`");
    }

    if global.json() {
        let report = json!({
            "created": created, "updated": updated, "present": present, "refused": refused,
            "unreplayed_writes": unreplayed, "other_tables": other_tables, "dry_run": dry_run,
        });
        say!("{report}");
    } else {
        let orders = text::count(created.len() + updated.len(), "order");
        let done = if dry_run { "would replay" } else { "replayed" };
        let ending = if dry_run { "; nothing written (--dry-run)" } else { "" };
        say!("{done} {orders}; {present} lacked nothing{ending}");
    }

    if refused.is_empty() && unreplayed.is_empty() {
        return Ok(Exit::Ok);
    }
    let message = format!(
        "cannot replay {} and {}: settle them by hand, or add the missing stock and run the command again",
        text::count(refused.len(), "order"),
        text::count(unreplayed.len(), "other write")
    );
    Err(Stop { exit: Exit::Mismatch, message })
}

//! Orders in a normalised schema, and a view that joins them again.
//!
//! One transaction replaces an order, its lines and its receipt, and gives all of them the same serial number. The view
//! joins the lines and fetches the receipt. Clients read the orders of a user at every level, from any replica.

use std::sync::atomic::{AtomicU64, Ordering};

use futures::FutureExt as _;
use futures::future::{BoxFuture, join};
use rand::RngExt;
use serde_json::{Value, json};
use trivet_base::types::{Action, ReadLevel, ScanBounds, ScanRequest, Timestamp, Transaction};
use trivet_wire::admin::NewTable;

use super::{document, draw_view_read, unsettle};
use crate::check::{Verdict, orders, refusals};
use crate::history::{History, Process};
use crate::workload::access::{Access, TableAccess};
use crate::workload::worker::{Worker, drive, lose, made, provenance, until_read};
use crate::workload::{Context, Floors, HALF_SHARE, Workload};

const HEADS: &str = "order_heads";
/// The table of lines and receipts.
const PARTS: &str = "order_parts";
const VIEW: &str = "whole_orders";
const DEFINITION: &str = r#"
name = "whole_orders"
kind = "rekeyed"
shards = 2
[[sources]]
table = "order_heads"
partition_by = "user"
join.lines = { table = "order_parts", on = { order = "id" }, many = true, order_by = ["position"] }
fetch.receipt = { table = "order_parts", key = "receipt-{id}", include = ["serial"] }
"#;

const CLIENTS: usize = 8;
const USERS: usize = 3;
const ORDERS: usize = 12;
const LINES_MAX: usize = 4;

/// The workload `whole-orders`.
pub struct WholeOrders;

impl Workload for WholeOrders {
    fn name(&self) -> &'static str {
        "whole-orders"
    }

    fn promise(&self) -> &'static str {
        "a view with a join and a fetch never shows a part of an order, at any read level"
    }

    fn transacts(&self) -> bool {
        true
    }

    fn share(&self) -> f64 {
        HALF_SHARE
    }

    fn tables(&self) -> Vec<NewTable> {
        vec![NewTable::hash(HEADS, 1), NewTable::hash(PARTS, 2)]
    }

    fn views(&self) -> Vec<&'static str> {
        vec![DEFINITION]
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let heads = TableAccess::open(&context, HEADS).await?;
            let serials = &AtomicU64::new(1);
            let clients = drive(&context, &heads, CLIENTS, |worker| work(worker, serials));
            join(clients, unsettle(&context, heads.client(), &[HEADS, PARTS])).await.0
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let view = TableAccess::open(&context, VIEW).await?;
            let process = tokio::sync::Mutex::new(context.history.process());
            for node in 0..view.nodes() {
                let access = view.bound(node).of_any_replica();
                for user in 0..USERS {
                    until_read("the view of whole orders", || async {
                        read(&mut *process.lock().await, &access, user, ReadLevel::Linearizable).await
                    })
                    .await?;
                }
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![orders::check(history), refusals::check(history, &[])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        Floors { ok: vec![("place", 30 * times), ("orders", 50 * times)], info_share_max: 0.2 }
    }
}

async fn work(mut worker: Worker, serials: &AtomicU64) -> anyhow::Result<()> {
    let mut written = None;
    while worker.pace.turn().await {
        let id = worker.random.random_range(0..ORDERS);
        if worker.random.random_bool(0.4) {
            written = place(&mut worker, id, serials.fetch_add(1, Ordering::Relaxed)).await.or(written);
        }

        // Right after a write, its round is most likely under way.
        let (access, level) = draw_view_read(&mut worker, VIEW, written);
        read(&mut worker.process, &access, id % USERS, level).await;
    }
    Ok(())
}

/// Replaces an order with all its parts. Returns the version if the transaction was acknowledged.
async fn place(worker: &mut Worker, id: usize, serial: u64) -> Option<Timestamp> {
    let put = |document: &Value| Action::Put { value: document.to_string().into(), ttl_ms: None };
    let user = (id % USERS).to_string();
    let count = worker.random.random_range(1..=LINES_MAX);
    let head = json!({"id": id, "user": user, "serial": serial, "count": count});

    let mut transaction = Transaction::default().then(HEADS, id.to_string(), put(&head));
    transaction = transaction.then(PARTS, format!("receipt-{id}"), put(&json!({"serial": serial})));
    for position in 0..LINES_MAX {
        let line = json!({"order": id, "position": position, "serial": serial});
        let action = if position < count { put(&line) } else { Action::Delete };
        transaction = transaction.then(PARTS, format!("line-{id}-{position}"), action);
    }

    let pending = worker.process.invoke("place", &user, head.clone());
    let committed = worker.access.commit(transaction).await;
    match &committed {
        Ok(answer) => pending.ok_with(head, made(answer)),
        Err(lost) => lose(pending, lost),
    }
    committed.ok().map(|answer| answer.body.timestamp)
}

/// Reads the orders of a user. Returns whether the view has answered.
async fn read(process: &mut Process, access: &Access, user: usize, level: ReadLevel) -> bool {
    let demand = match level {
        ReadLevel::Linearizable => json!({"covers": u64::MAX}),
        ReadLevel::AtLeast(token) => json!({"covers": token.timestamp.0}),
        _ => Value::Null,
    };
    let user = user.to_string();
    let pending = process.invoke("orders", &user, demand);

    let bounds = ScanBounds::Tag(user.clone().into());
    let page = access.page(ScanRequest { bounds, level, ..ScanRequest::default() }).await;
    match &page {
        Ok(answer) => {
            let rows = answer.body.rows.iter().map(|row| document(row.value.as_deref().unwrap_or_default()));
            pending.ok_with(rows.collect::<Value>(), provenance(&answer.header));
        }
        Err(lost) => lose(pending, lost),
    }
    page.is_ok()
}

//! Views: lists of orders by user, sums by user, and orders merged with their notes.
//!
//! Clients create orders, change their status and their user, and delete them. Each write covers one order, or several
//! orders of one tag in a batch. Each order may have two notes in another table. Every document has a unique serial
//! number. Each client is a session: after a write it reads a view with the token of that write. It also reads the
//! views at the read levels `any`, `max_age` and `linearizable`, from leaders and other replicas. Some orders are bad
//! documents for the lists and the sums, because a field is missing. Another client, the watcher, requests the state of
//! the views, compares them with their sources, and now and then pauses the view of sums for a moment.
//!
//! For most of the time, the user is the [`owner`] of the orders, so the lists and the sums are local views. An order is
//! at home while its tag is that of its user. In every second period, clients write only orders that stay at home. The
//! cluster then removes its notices, and the next foreign writes need new ones.
//!
//! At the end all sources and views are read through every node, also from the node's own replicas. The comparisons
//! must find no difference, and must count the bad documents correctly. The versions of all rows are listed, because
//! they show what really happened, even for writes without an answer.

mod ask;
mod owner;
mod watch;

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::FutureExt as _;
use futures::future::{BoxFuture, try_join3};
use futures::{StreamExt as _, stream};
use rand::RngExt;
use rand::seq::IndexedRandom;
use serde_json::{Value, json};
use trivet_base::types::{Action, Operation, ReadLevel, Timestamp, Write};
use trivet_client::ReadFrom;
use trivet_wire::admin::NewTable;

use super::access::{Access, TableAccess};
use super::worker::{Worker, drive, lose, made, until_read, with};
use super::{Context, Floors, Workload};
use crate::check::views::{self, CANCELLED};
use crate::check::{Verdict, refusals};
use crate::history::{Extra, History};

const ORDERS: &str = "vorders";
const NOTES: &str = "vnotes";
const BY_USER: &str = "vorders_by_user";
const SUMS: &str = "vuser_sums";
const MERGED: &str = "vorders_noted";

const DEFINITIONS: [&str; 3] = [
    r#"
name = "vorders_by_user"
kind = "rekeyed"
shards = 2
whole_transactions = false
on_bad_document = "skip"
[[sources]]
table = "vorders"
where = "has(doc.status) && doc.status != 'cancelled'"
partition_by = "user"
order_by = ["status", "-amount"]
"#,
    r#"
name = "vuser_sums"
kind = "aggregate"
shards = 2
whole_transactions = false
on_bad_document = "skip"
[[sources]]
table = "vorders"
where = "has(doc.status) && doc.status != 'cancelled'"
partition_by = "user"
[aggregates]
orders = "count"
amount = "sum(amount)"
newest = "max(amount)"
"#,
    r#"
name = "vorders_noted"
kind = "merged"
shards = 2
whole_transactions = false
on_bad_document = "skip"
[[sources]]
table = "vorders"
as = "order"
partition_by = "order"
[[sources]]
table = "vnotes"
as = "note"
partition_by = "order"
"#,
];

const CLIENTS: usize = 8;
/// Number of tags. Several orders share a tag, so that there can be batches. The first tags are those of [`USERS`].
const TAGS: usize = 12;
const ORDERS_OF_TAG: usize = 6;
/// So many orders of a user's tag never get another user.
const ORDERS_AT_HOME: usize = 3;
/// Length of the periods with and without foreign writes. A notice is removed after about half of it.
const PERIOD_NS: u64 = 4_000_000_000;
/// The share of the writes of orders that a fresh list follows at once, while the view is most likely to lag.
const LISTED_AT_ONCE: f64 = 0.5;
/// The users. One name has characters that must be encoded in the keys of views.
const USERS: [&str; 8] = ["u0", "u1", "u2", "u3", "u4", "u5", "u6", "y/z {ü}"];
const STATES: [&str; 4] = ["open", "paid", "shipped", CANCELLED];
/// The fields that bad orders can lack. One in [`BAD_ONE_IN`] written orders is bad.
const MISSING_FIELDS: [&str; 2] = ["user", "status"];
const BAD_ONE_IN: usize = 16;
/// Maximum number of operations per second. Each of them affects some shards of three views.
const RATE_MAX: f64 = 40.0;
/// Maximum number of versions to request of a row.
const VERSIONS: usize = 4_000;
/// Number of rows whose versions are requested concurrently.
const LISTING: usize = 8;

/// The workload `views`.
pub struct Views;

/// An order that clients work on. Numbers are never reused: the order that replaces a deleted one has a new number.
#[derive(Clone, Copy)]
struct Slot {
    number: u64,
    user: &'static str,
}

/// State shared by all clients.
struct Shared {
    orders: TableAccess,
    notes: TableAccess,
    by_user: TableAccess,
    sums: TableAccess,
    merged: TableAccess,
    slots: Vec<Vec<Mutex<Slot>>>,
    /// The next serial number, for documents and for orders.
    serial: AtomicU64,
}

/// A session, with the token of its newest write.
struct Session {
    number: u64,
    token: Timestamp,
    /// The users and the order that the session's last write affected.
    users: Vec<&'static str>,
    order: String,
}

impl Workload for Views {
    fn name(&self) -> &'static str {
        "views"
    }

    fn promise(&self) -> &'static str {
        "a view equals its sources, applies each change once, is no older than stated or allowed, and shows a session \
         its own writes, with and without an owner"
    }

    fn has_owner(&self) -> bool {
        true
    }

    fn tables(&self) -> Vec<NewTable> {
        vec![NewTable::hash(ORDERS, 3), NewTable::hash(NOTES, 2)]
    }

    fn views(&self) -> Vec<&'static str> {
        DEFINITIONS.to_vec()
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let context = Context { rate: context.rate.min(RATE_MAX), ..context };
            let shared = Shared::open(&context).await?;
            let working = drive(&context, &shared.orders, CLIENTS, |mut worker| {
                let shared = &shared;
                let clock = context.clock;
                async move {
                    let mut session = Session::new(worker.number as u64);
                    while worker.pace.turn().await {
                        let stays_home = !(clock.now_ns() / PERIOD_NS).is_multiple_of(2);
                        match worker.random.random_range(0..100) {
                            0..30 => write_orders(&mut worker, &mut session, shared, stays_home).await,
                            30..38 => write_note(&mut worker, &mut session, shared).await,
                            _ => ask::some(&mut worker, &session, shared).await,
                        }
                    }
                    Ok(())
                }
            });
            try_join3(working, watch::run(&context, &shared.orders), owner::run(&context, &shared.orders))
                .await
                .map(|_| ())
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let shared = Shared::open(&context).await?;
            watch::resume(&context, &shared.orders).await?;
            for table_access in [&shared.by_user, &shared.sums, &shared.merged] {
                let process = tokio::sync::Mutex::new(context.history.process());
                until_read("a view", || async {
                    let process = &mut *process.lock().await;
                    ask::whole(process, &table_access.routing(), "settle", table_access.table(), Extra::new()).await
                })
                .await?;
            }
            for table_access in [&shared.orders, &shared.notes, &shared.by_user, &shared.sums, &shared.merged] {
                for node in 0..table_access.nodes() {
                    for access in [table_access.bound(node), table_access.bound(node).of_any_replica()] {
                        let process = tokio::sync::Mutex::new(context.history.process());
                        until_read("a table", || async {
                            let process = &mut *process.lock().await;
                            let through = with(Extra::new(), "through", node);
                            ask::whole(process, &access, "final", table_access.table(), through).await
                        })
                        .await?;
                    }
                }
            }
            watch::verify_all(&context, &shared.orders).await?;
            list_versions(&context, &shared).await
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![views::check(history), refusals::check(history, &[])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        let ok = [("put", 120), ("delete", 15), ("batch", 30), ("list", 150), ("sum", 40), ("merged", 40)];
        let ok = ok.into_iter().chain([("describe", 15)]).map(|(f, least)| (f, least * times));
        // The three minimums here do not depend on the length of the run: at the end, `final` reads every table through
        // every node, `versions` lists the versions of the rows, and `verify` compares each view with its sources.
        Floors { ok: ok.chain([("verify", 4), ("final", 30), ("versions", 60)]).collect(), info_share_max: 0.2 }
    }
}

impl Shared {
    async fn open(context: &Context) -> anyhow::Result<Shared> {
        let slot = |tag: usize, at: usize| {
            let number = tag * ORDERS_OF_TAG + at;
            let user = USERS.get(tag).copied().unwrap_or(USERS[number % USERS.len()]);
            Mutex::new(Slot { number: number as u64, user })
        };
        let tag = |tag: usize| (0..ORDERS_OF_TAG).map(|at| slot(tag, at)).collect();
        Ok(Shared {
            orders: TableAccess::open(context, ORDERS).await?,
            notes: TableAccess::open(context, NOTES).await?,
            by_user: TableAccess::open(context, BY_USER).await?,
            sums: TableAccess::open(context, SUMS).await?,
            merged: TableAccess::open(context, MERGED).await?,
            slots: (0..TAGS).map(tag).collect(),
            serial: AtomicU64::new((TAGS * ORDERS_OF_TAG) as u64),
        })
    }

    fn slot(&self, tag: usize, at: usize) -> Slot {
        *self.slots[tag][at].lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn set(&self, tag: usize, at: usize, slot: Slot) {
        *self.slots[tag][at].lock().unwrap_or_else(std::sync::PoisonError::into_inner) = slot;
    }

    fn fresh(&self) -> u64 {
        self.serial.fetch_add(1, Ordering::Relaxed)
    }

    /// Chooses a client or a node at random, so that a session does not stay with one node.
    fn any_way(&self, table_access: &TableAccess, worker: &mut Worker) -> Access {
        match worker.random.random_range(0..6) {
            0 => table_access.routing(),
            1 => table_access.reading_from(ReadFrom::Nearest),
            2 => table_access.reading_from(ReadFrom::LeastLoaded),
            choice => {
                let bound = table_access.bound(worker.random.random_range(0..table_access.nodes()));
                if choice == 3 { bound } else { bound.of_any_replica() }
            }
        }
    }
}

impl Session {
    fn new(number: u64) -> Session {
        Session { number, token: Timestamp::ZERO, users: Vec::new(), order: order(0, 0) }
    }
}

/// The tag with this number, in braces.
fn tag_text(tag: usize) -> String {
    USERS.get(tag).map_or_else(|| format!("{{g{tag}}}"), |user| format!("{{{}}}", views::encoded(user)))
}

fn order(tag: usize, number: u64) -> String {
    format!("{}{number}", tag_text(tag))
}

/// Writes or deletes one order, or several orders of a tag in one batch.
async fn write_orders(worker: &mut Worker, session: &mut Session, shared: &Shared, stays_home: bool) {
    let (tags, orders) = if stays_home { (USERS.len(), ORDERS_AT_HOME) } else { (TAGS, ORDERS_OF_TAG) };
    let tag = worker.random.random_range(0..tags);
    let first = worker.random.random_range(0..orders);
    let is_batch = worker.random.random_range(0..100) < 25;
    let count = if is_batch { worker.random.random_range(2..4) } else { 1 };
    let (mut rows, mut users, mut gone) = (Vec::new(), Vec::new(), Vec::new());
    for at in (0..count).map(|step| (first + step) % orders) {
        let slot = shared.slot(tag, at);
        users.push(slot.user);
        if worker.random.random_range(0..100) < 12 {
            rows.push((order(tag, slot.number), Value::Null));
            gone.push(at);
            continue;
        }
        let may_move = tag >= USERS.len() || at >= ORDERS_AT_HOME;
        let moves = may_move && worker.random.random_range(0..100) < 60;
        let user = if moves { USERS.choose(&mut worker.random).copied().unwrap_or(slot.user) } else { slot.user };
        let status = STATES.choose(&mut worker.random).copied().unwrap_or_default();
        shared.set(tag, at, Slot { user, ..slot });
        users.push(user);
        let key = order(tag, slot.number);
        // The amount is the serial number, so that a sum shows which orders it includes.
        let mut document = json!({"order": key, "user": user, "status": status, "amount": shared.fresh()});
        if worker.random.random_range(0..BAD_ONE_IN) == 0
            && let (Some(fields), Some(lacked)) = (document.as_object_mut(), MISSING_FIELDS.choose(&mut worker.random))
        {
            fields.remove(*lacked);
        }
        rows.push((key, document));
    }
    let key = if is_batch { tag_text(tag) } else { rows[0].0.clone() };
    session.order = rows[0].0.clone();
    session.users = users;
    write(worker, session, &shared.orders, &key, is_batch, rows).await;
    for at in gone {
        let slot = shared.slot(tag, at);
        shared.set(tag, at, Slot { number: shared.fresh(), ..slot });
    }

    if worker.random.random_bool(LISTED_AT_ONCE) {
        let user = session.users.choose(&mut worker.random).expect("a write has an order");
        ask::list(worker, session, shared, user, ReadLevel::Linearizable).await;
    }
}

/// Writes or deletes a note on an order.
async fn write_note(worker: &mut Worker, session: &mut Session, shared: &Shared) {
    let tag = worker.random.random_range(0..TAGS);
    let slot = shared.slot(tag, worker.random.random_range(0..ORDERS_OF_TAG));
    let order = order(tag, slot.number);
    let key = format!("{order}/{}", if worker.random.random_range(0..2) == 0 { 'a' } else { 'b' });
    let deletes = worker.random.random_range(0..100) < 35;
    let document = if deletes { Value::Null } else { json!({"order": order, "text": shared.fresh()}) };
    session.order = order;
    write(worker, session, &shared.notes, &key.clone(), false, vec![(key, document)]).await;
}

async fn write(
    worker: &mut Worker,
    session: &mut Session,
    table_access: &TableAccess,
    key: &str,
    is_batch: bool,
    rows: Vec<(String, Value)>,
) {
    let f = match &rows[0].1 {
        _ if is_batch => "batch",
        Value::Null => "delete",
        _ => "put",
    };
    let action = |document: &Value| match document {
        Value::Null => Action::Delete,
        document => Action::Put { value: document.to_string().into(), ttl_ms: None },
    };
    let operations =
        rows.iter().map(|(key, document)| Operation { key: key.clone().into(), action: action(document) }).collect();
    let asked = with(Extra::new(), "session", session.number);
    let pending = worker.process.invoke_with(f, key, json!(rows), asked);
    match table_access.of_worker(worker.number).write(Write { operations, ..Write::default() }).await {
        Ok(answer) => {
            session.token = session.token.max(answer.body.timestamp);
            pending.ok_with(Value::Null, made(&answer));
        }
        Err(lost) => lose(pending, &lost),
    }
}

/// Lists the versions of every row that was ever written. The requests for a row go to one node.
async fn list_versions(context: &Context, shared: &Shared) -> anyhow::Result<()> {
    let keys = views::keys(&context.history.history());
    let listed = stream::iter(keys.into_iter().enumerate()).map(|(number, key)| async move {
        let table_access = if key.contains('/') { &shared.notes } else { &shared.orders };
        let access = table_access.bound(number % table_access.nodes());
        let process = tokio::sync::Mutex::new(context.history.process());
        until_read("a list of versions", || async {
            ask::versions(&mut *process.lock().await, &access, &key, VERSIONS).await
        })
        .await
    });
    let mut listed = listed.buffer_unordered(LISTING);
    while let Some(one) = listed.next().await {
        one?;
    }
    Ok(())
}

//! Transactions that append to lists in several shards and tables, beside plain writes and reads of the same lists.
//!
//! A transaction reads some lists of a group, and extends none, some or all of them. Its conditions are the versions
//! that it has read, so it happens at one point in time. Plain writes and linearizable reads of one list are
//! transactions of the same history. Snapshots and reads of the past are not part of the serial order, but must show
//! every transaction completely or not at all.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use futures::FutureExt as _;
use futures::future::{BoxFuture, join, try_join_all};
use rand::RngExt;
use rand::seq::SliceRandom;
use serde_json::{Value, json};
use trivet_base::types::{Action, ReadLevel, Test, Timestamp, Transaction, Versioned, Write};
use trivet_client::Client;
use trivet_wire::admin::NewTable;

use super::{snapshot, unsettle};
use crate::check::{Verdict, append, refusals};
use crate::history::{Extra, History, Process};
use crate::workload::access::{Access, Lost, TableAccess};
use crate::workload::append::list;
use crate::workload::worker::{Worker, drive, lose, made, provenance, until_read, with};
use crate::workload::{Context, Floors, HALF_SHARE, Workload};

const TABLES: [&str; 2] = ["lists_a", "lists_b"];
const SHARDS: u32 = 2;
const CLIENTS: usize = 8;
/// Lists per group.
const LISTS: usize = 8;
/// Maximum number of lists that a transaction reads before it writes.
const READS_MAX: usize = 4;
/// After this many operations on a group, the clients switch to the next group, so that lists stay short.
const GROUP_OPERATIONS: usize = 200;

/// The workload `append-shards`.
pub struct AppendsOverShards;

/// State shared by the clients.
#[derive(Default)]
struct Shared {
    operations: AtomicUsize,
    /// The last element that was handed out.
    serial: AtomicI64,
    /// The version of the transaction that was acknowledged last, and its group.
    newest: Mutex<Option<(String, Timestamp)>>,
}

/// What one operation of the serial order does.
struct Steps {
    /// The numbers of the lists to read.
    lists: Vec<usize>,
    /// The elements to append, to the first of these lists.
    elements: Vec<i64>,
}

impl Workload for AppendsOverShards {
    fn name(&self) -> &'static str {
        "append-shards"
    }

    fn promise(&self) -> &'static str {
        "transactions over shards and tables, plain writes and reads are strictly serializable together"
    }

    fn transacts(&self) -> bool {
        true
    }

    fn share(&self) -> f64 {
        HALF_SHARE
    }

    fn tables(&self) -> Vec<NewTable> {
        TABLES.map(|table| NewTable { history_ms: 10_000, ..NewTable::hash(table, SHARDS) }).into()
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, TABLES[0]).await?;
            let (client, shared) = (table_access.client(), &Shared::default());
            let clients = drive(&context, &table_access, CLIENTS, |mut worker| async move {
                while worker.pace.turn().await {
                    turn(&mut worker, client, shared).await;
                }
                Ok(())
            });
            join(clients, unsettle(&context, client, &TABLES)).await.0
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, TABLES[0]).await?;
            let groups: BTreeSet<String> =
                context.history.history().operations.into_iter().map(|operation| operation.key).collect();
            let all = Steps { lists: (0..LISTS).collect(), elements: Vec::new() };
            for node in 0..table_access.nodes() {
                let access = table_access.bound(node);
                let process = tokio::sync::Mutex::new(context.history.process());
                for group in &groups {
                    until_read("a group of lists", || async {
                        transact(&mut *process.lock().await, &access, group, &all).await.is_some()
                    })
                    .await?;
                }
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![append::check(history), refusals::check(history, &["HISTORY_TRIMMED"])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        Floors { ok: vec![("txn", 120 * times), ("snapshot", 15 * times)], info_share_max: 0.2 }
    }
}

fn table(number: usize) -> &'static str {
    TABLES[number % TABLES.len()]
}

/// The key of a list. It has no tag, so the lists of a group lie in all shards.
fn key(group: &str, number: usize) -> String {
    format!("{group}/k{number}")
}

fn elements(seen: &Option<Versioned>) -> Vec<i64> {
    seen.as_ref().map(|seen| list(&seen.value)).unwrap_or_default()
}

async fn turn(worker: &mut Worker, client: &Client, shared: &Shared) {
    let group = format!("g{}", shared.operations.fetch_add(1, Ordering::Relaxed) / GROUP_OPERATIONS);
    let several = worker.random.random_range(2..=READS_MAX);
    let (reads, appends) = match worker.random.random_range(0..100) {
        0..45 => (several, worker.random.random_range(1..=several)),
        45..55 => (several, 0),
        55..70 => (1, 1),
        70..85 => (1, 0),
        _ => return read_snapshot(worker, client, shared, group).await,
    };
    let mut lists: Vec<usize> = (0..LISTS).collect();
    lists.shuffle(&mut worker.random);
    lists.truncate(reads);
    let elements = (0..appends).map(|_| shared.serial.fetch_add(1, Ordering::Relaxed) + 1).collect();
    let access = worker.access.clone();
    let access = if worker.random.random_bool(0.5) { access.of_any_replica() } else { access };
    let version = transact(&mut worker.process, &access, &group, &Steps { lists, elements }).await;
    if let Some(version) = version.filter(|_| appends > 1) {
        *shared.newest.lock().unwrap_or_else(PoisonError::into_inner) = Some((group, version));
    }
}

async fn read(access: &Access, group: &str, lists: &[usize], level: ReadLevel) -> Result<Vec<Option<Versioned>>, Lost> {
    let mut reads = Vec::new();
    for &number in lists {
        let (access, key) = (access.of_table(table(number)), key(group, number));
        reads.push(async move { access.read(key, level).await.map(|answer| answer.body) });
    }
    try_join_all(reads).await
}

/// Runs and records an operation of the serial order. One list takes a plain read and a plain write, and more lists
/// take a transaction. Returns the version of an operation that took effect.
async fn transact(process: &mut Process, access: &Access, group: &str, steps: &Steps) -> Option<Timestamp> {
    let Steps { lists, elements: appended } = steps;
    let recorded = |seen: Option<&[Option<Versioned>]>| -> Value {
        let shown = |at: usize| seen.map(|seen| elements(&seen[at]));
        let reads = (0..lists.len()).map(|at| json!(["r", key(group, lists[at]), shown(at)]));
        reads.chain((0..appended.len()).map(|at| json!(["append", key(group, lists[at]), appended[at]]))).collect()
    };
    let pending = process.invoke("txn", group, recorded(None));
    let seen = match read(access, group, lists, ReadLevel::Linearizable).await {
        Ok(seen) => seen,
        Err(lost) => {
            lose(pending, &lost);
            return None;
        }
    };
    if let ([only], []) = (seen.as_slice(), appended.as_slice()) {
        pending.ok(recorded(Some(&seen)));
        return Some(only.as_ref().map_or(Timestamp::ZERO, |only| only.timestamp));
    }
    let mut transaction = Transaction::default();
    for (at, &number) in lists.iter().enumerate() {
        let test = seen[at].as_ref().map_or(Test::Absent, |seen| Test::Version(seen.timestamp));
        transaction = transaction.when(table(number), key(group, number), test);
        if let Some(&element) = appended.get(at) {
            let value = json!([elements(&seen[at]), vec![element]].concat()).to_string().into();
            transaction = transaction.then(table(number), key(group, number), Action::Put { value, ttl_ms: None });
        }
    }
    let written = match lists[..] {
        [only] => access.of_table(table(only)).write(plain(transaction)).await,
        _ => access.commit(transaction).await,
    };
    match written {
        Ok(answer) if answer.body.applied => {
            pending.ok_with(recorded(Some(&seen)), made(&answer));
            return Some(answer.body.timestamp);
        }
        Ok(answer) => pending.fail_with("conflict", provenance(&answer.header)),
        Err(lost) => lose(pending, &Lost { unknown: lost.unknown && !appended.is_empty(), ..lost }),
    }
    None
}

/// The batch that equals a transaction on one key.
fn plain(transaction: Transaction) -> Write {
    Write {
        request: transaction.request,
        conditions: transaction.conditions.into_iter().map(|(_, condition)| condition).collect(),
        operations: transaction.operations.into_iter().map(|(_, operation)| operation).collect(),
    }
}

/// Reads all lists of a group in a new snapshot, at the version of a recent transaction, or just before that version.
async fn read_snapshot(worker: &mut Worker, client: &Client, shared: &Shared, group: String) {
    let newest = shared.newest.lock().unwrap_or_else(PoisonError::into_inner).clone();
    let (group, past) = match (newest, worker.random.random_range(0..4)) {
        (Some((group, version)), 0) => (group, Some(version)),
        (Some((group, version)), 1) => (group, Some(version.previous())),
        _ => (group, None),
    };
    let pending = worker.process.invoke("snapshot", &group, Value::Null);
    let at = match past {
        Some(at) => at,
        None => match snapshot(client, &TABLES).await {
            Ok(at) => at,
            Err(error) => return pending.fail(error.reason.as_str()),
        },
    };
    let all: Vec<usize> = (0..LISTS).collect();
    match read(&worker.access, &group, &all, ReadLevel::AsOf(at)).await {
        Ok(seen) => {
            let lists = (0..LISTS).map(|number| (key(&group, number), json!(elements(&seen[number]))));
            pending.ok_with(Value::Object(lists.collect()), with(Extra::new(), "level", at.0));
        }
        Err(lost) => lose(pending, &lost),
    }
}

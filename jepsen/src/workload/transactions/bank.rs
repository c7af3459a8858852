//! A bank whose accounts lie in three tables: transactions move money between them, and the total stays the same.
//!
//! A transfer is either a closure that reads and writes both accounts, or two increments, of which one has a lower
//! bound. Clients read all accounts in a transaction, in a snapshot, or as of a past version. A follower of whole
//! transactions records the accounts after each version. Backups are taken during the run and restored after it. Each
//! of these must show the whole total and no account in debt. So must an aggregate with default settings, at every
//! read level.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::Context as _;
use futures::FutureExt as _;
use futures::future::{BoxFuture, join4, try_join_all};
use rand::RngExt;
use rand::seq::IndexedRandom;
use serde_json::{Map, Value, json};
use trivet_base::types::{Action, Error, ReadLevel, Reason, Test, Timestamp, Transaction, Versioned};
use trivet_client::{Client, Tx};
use trivet_wire::admin::NewTable;

use super::backups::{Backups, Scratch};
use super::{document, draw_view_read, snapshot, unless_stopped, unsettle};
use crate::check::{Verdict, bank, refusals};
use crate::history::{Extra, History, Pending, Process};
use crate::workload::access::{Access, Lost, TableAccess};
use crate::workload::bank::{balance, put};
use crate::workload::worker::{Worker, drive, lose, made, provenance, until_read, with};
use crate::workload::{Context, Floors, HALF_SHARE, Workload};

const TABLES: [&str; 3] = ["accounts_a", "accounts_b", "accounts_c"];
/// The number of shards with which each table begins.
const SHARDS: [u32; 3] = [2, 1, 1];
const TOTAL: &str = "bank_total";
const DEFINITION: &str = r#"
name = "bank_total"
kind = "aggregate"
shards = 1
sources = [
    { table = "accounts_a", counter = true, partition_by = [] },
    { table = "accounts_b", counter = true, partition_by = [] },
    { table = "accounts_c", counter = true, partition_by = [] },
]
aggregates = { accounts = "count", total = "sum(value)", least = "min(value)" }
"#;
/// The key of all operations in the history.
const BANK: &str = "bank";
const ACCOUNTS: usize = 9;
/// The first balance of each account.
const OPENING: i64 = 20;
const CLIENTS: usize = 8;
/// Pause before a failed call is repeated: the opening of the bank, or a call of the follower.
const PAUSE: Duration = Duration::from_millis(200);
/// Maximum number of versions to remember for reads of the past.
const VERSIONS_MAX: usize = 64;

/// What a reader has found for each account.
type Accounts = Vec<Option<Versioned>>;

/// The workload `bank-tables`.
pub struct BankOverTables;

impl Workload for BankOverTables {
    fn name(&self) -> &'static str {
        "bank-tables"
    }

    fn promise(&self) -> &'static str {
        "transactions, snapshots, past moments, followers, backups and a view show the same total over three tables"
    }

    fn transacts(&self) -> bool {
        true
    }

    fn share(&self) -> f64 {
        HALF_SHARE
    }

    fn tables(&self) -> Vec<NewTable> {
        TABLES.into_iter().zip(SHARDS).map(|(table, shards)| NewTable::hash(table, shards)).collect()
    }

    fn views(&self) -> Vec<&'static str> {
        vec![DEFINITION]
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, TABLES[0]).await?;
            let (client, access) = (table_access.client(), table_access.routing());
            let mut process = context.history.process();
            while !open(&mut process, &access).await {
                if unless_stopped(&context, tokio::time::sleep(PAUSE)).await.is_none() {
                    return Ok(());
                }
            }
            let versions = &Mutex::default();
            let clients = drive(&context, &table_access, CLIENTS, |mut worker| async move {
                while worker.pace.turn().await {
                    turn(&mut worker, client, versions).await;
                }
                Ok(())
            });
            let follower = unless_stopped(&context, follow(&mut process, client, &access));
            let backups = Backups::of(&context, &TABLES);
            let (driven, backed_up, ..) =
                join4(clients, backups.take(), follower, unsettle(&context, client, &TABLES)).await;
            driven.and(backed_up)
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, TABLES[0]).await?;
            let process = tokio::sync::Mutex::new(context.history.process());
            for node in 0..table_access.nodes() {
                let access = table_access.bound(node);
                until_read("the bank", || async {
                    read_snapshot(&mut *process.lock().await, table_access.client(), &access).await
                })
                .await?;
                until_read("the total of the bank", || async {
                    read_total(&mut *process.lock().await, &access.of_table(TOTAL), ReadLevel::Linearizable).await
                })
                .await?;
            }
            restore_all(&context, &table_access.routing()).await
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        // In a run of more than an hour, the first backups are older than the history of the tables.
        Verdict::all(vec![bank::check(history), refusals::check(history, &["HISTORY_TRIMMED"])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        let ok = [
            ("transfer", 60),
            ("read", 12),
            ("snapshot", 12),
            ("as-of", 12),
            ("followed", 50),
            ("restored", 2),
            ("total", 20),
        ];
        Floors { ok: ok.into_iter().map(|(f, least)| (f, least * times)).collect(), info_share_max: 0.2 }
    }
}

fn table(account: usize) -> &'static str {
    TABLES[account % TABLES.len()]
}

fn key(account: usize) -> String {
    format!("a{account}")
}

/// Opens all accounts in one transaction. Returns true once the bank is known to be open.
async fn open(process: &mut Process, access: &Access) -> bool {
    let mut transaction = Transaction::default();
    for account in 0..ACCOUNTS {
        transaction = transaction.when(table(account), key(account), Test::Absent);
        transaction = transaction.then(table(account), key(account), put(OPENING));
    }
    let total = json!({"accounts": ACCOUNTS, "total": OPENING * ACCOUNTS as i64});
    let pending = process.invoke("open", BANK, total.clone());
    match access.commit(transaction).await {
        Ok(answer) => {
            // If a condition fails, an earlier attempt with an unknown outcome has opened the bank.
            pending.ok_with(total, if answer.body.applied { made(&answer) } else { Extra::new() });
            true
        }
        Err(lost) => {
            lose(pending, &lost);
            false
        }
    }
}

async fn turn(worker: &mut Worker, client: &Client, versions: &Mutex<Vec<Timestamp>>) {
    match worker.random.random_range(0..100) {
        0..55 => {
            let Some(version) = transfer(worker, client).await else { return };
            // Right after a transfer, its round is most likely under way.
            let (access, level) = draw_view_read(worker, TOTAL, Some(version));
            read_total(&mut worker.process, &access, level).await;

            let mut versions = versions.lock().unwrap_or_else(PoisonError::into_inner);
            if versions.len() == VERSIONS_MAX {
                versions.remove(0);
            }
            versions.push(version);
        }
        55..70 => read_in_transaction(&mut worker.process, client).await,
        70..85 => {
            read_snapshot(&mut worker.process, client, &worker.access).await;
        }
        _ => {
            let known = versions.lock().unwrap_or_else(PoisonError::into_inner).choose(&mut worker.random).copied();
            let Some(version) = known else { return };
            let at = if worker.random.random_bool(0.5) { version.previous() } else { version };
            read_at(worker.process.invoke("as-of", BANK, Value::Null), &worker.access, at).await;
        }
    }
}

/// Moves a random amount between two random accounts. Returns the version if the transfer took effect.
async fn transfer(worker: &mut Worker, client: &Client) -> Option<Timestamp> {
    let from = worker.random.random_range(0..ACCOUNTS);
    let to = (from + worker.random.random_range(1..ACCOUNTS)) % ACCOUNTS;
    let amount = worker.random.random_range(1..=OPENING / 2);
    let asked = json!({"from": from, "to": to, "amount": amount});
    let pending = worker.process.invoke("transfer", BANK, asked.clone());
    let moved = if worker.random.random_bool(0.5) {
        let committed = client.transact(move |tx| move_money(tx, from, to, amount)).await;
        committed.map(|committed| committed.value.then_some(committed.version)).map_err(Lost::of_write)
    } else {
        let add = |delta: i64| Action::Add { delta, min: Some(0), max: None, ttl_ms: None };
        let withdrawal = Transaction::default().then(table(from), key(from), add(-amount));
        let answer = worker.access.commit(withdrawal.then(table(to), key(to), add(amount))).await;
        answer.map(|answer| answer.body.applied.then_some(answer.body.timestamp))
    };
    match &moved {
        Ok(Some(version)) => pending.ok_with(asked, with(Extra::new(), "version", version.0)),
        Ok(None) => pending.fail("insufficient"),
        Err(lost) => lose(pending, lost),
    }
    moved.ok().flatten()
}

/// One run of a transfer by closure. Returns whether the first account has enough money.
async fn move_money(tx: Tx, from: usize, to: usize, amount: i64) -> Result<bool, Error> {
    let seen = (tx.get(table(from), key(from)).await?, tx.get(table(to), key(to)).await?);
    let (Some(source), Some(target)) = seen else {
        return Err(Error::new(Reason::InvalidRequest, "an account is missing"));
    };
    if balance(&source.value) < amount {
        return Ok(false);
    }
    tx.put(table(from), key(from), (balance(&source.value) - amount).to_string());
    tx.put(table(to), key(to), (balance(&target.value) + amount).to_string());
    Ok(true)
}

/// The balances and the versions of the accounts that exist, as a history shows them.
fn shown(accounts: &[Option<Versioned>]) -> (Value, Extra) {
    let (mut balances, mut versions) = (Map::new(), Map::new());
    for (account, found) in accounts.iter().enumerate() {
        let Some(found) = found else { continue };
        balances.insert(key(account), json!(balance(&found.value)));
        versions.insert(key(account), json!(found.timestamp.0));
    }
    (Value::Object(balances), with(Extra::new(), "versions", versions))
}

/// Completes an operation that has read the accounts as of a version.
fn show_at(pending: Pending<'_>, accounts: &[Option<Versioned>], at: Timestamp) {
    let (balances, versions) = shown(accounts);
    pending.ok_with(balances, with(versions, "at", at.0));
}

async fn get_all(tx: Tx) -> Result<Accounts, Error> {
    let mut reads = Vec::new();
    for account in 0..ACCOUNTS {
        reads.push(tx.get(table(account), key(account)));
    }
    try_join_all(reads).await
}

async fn read_in_transaction(process: &mut Process, client: &Client) {
    let pending = process.invoke("read", BANK, Value::Null);
    match client.transact(get_all).await {
        Ok(committed) => {
            let (balances, versions) = shown(&committed.value);
            pending.ok_with(balances, versions);
        }
        Err(error) => pending.fail(error.reason.as_str()),
    }
}

async fn accounts_at(access: &Access, at: Timestamp) -> Result<Accounts, Lost> {
    let mut reads = Vec::new();
    for account in 0..ACCOUNTS {
        let access = access.of_table(table(account));
        reads.push(async move { access.read(key(account), ReadLevel::AsOf(at)).await.map(|answer| answer.body) });
    }
    try_join_all(reads).await
}

/// Completes an operation with the accounts as of a version. Returns whether they could be read.
async fn read_at(pending: Pending<'_>, access: &Access, at: Timestamp) -> bool {
    let read = accounts_at(access, at).await;
    match &read {
        Ok(accounts) => show_at(pending, accounts, at),
        Err(lost) => lose(pending, lost),
    }
    read.is_ok()
}

async fn read_snapshot(process: &mut Process, client: &Client, access: &Access) -> bool {
    let pending = process.invoke("snapshot", BANK, Value::Null);
    match snapshot(client, &TABLES).await {
        Ok(at) => read_at(pending, access, at).await,
        Err(error) => {
            pending.fail(error.reason.as_str());
            false
        }
    }
}

/// Reads the only row of the aggregate. Returns whether the view has answered.
async fn read_total(process: &mut Process, view: &Access, level: ReadLevel) -> bool {
    let is_fresh = matches!(level, ReadLevel::Linearizable | ReadLevel::AtLeast(_));
    let pending = process.invoke("total", BANK, json!({"fresh": is_fresh}));
    let read = view.read("{all}", level).await;
    match &read {
        Ok(answer) => {
            let row = answer.body.as_ref().map_or(Value::Null, |row| document(&row.value));
            pending.ok_with(row, provenance(&answer.header));
        }
        Err(lost) => lose(pending, lost),
    }
    read.is_ok()
}

/// Keeps a copy of the accounts, and records it after each version. After an error, it starts with a new copy.
async fn follow(process: &mut Process, client: &Client, access: &Access) {
    loop {
        let Err(error) = copy_changes(process, client, access).await;
        process.invoke("followed", BANK, Value::Null).fail(error.reason.as_str());
        tokio::time::sleep(PAUSE).await;
    }
}

async fn copy_changes(
    process: &mut Process,
    client: &Client,
    access: &Access,
) -> Result<std::convert::Infallible, Error> {
    let mut followed = client.follow_transactions(&TABLES, None).await?;
    let mut accounts = accounts_at(access, followed.position()).await.map_err(|lost| lost.error)?;
    loop {
        for group in followed.next_page().await?.groups {
            for (_, change) in group.changes {
                let account = (0..ACCOUNTS).find(|&account| change.key == key(account));
                let account = account.ok_or_else(|| Error::invalid("the follower returned an unknown key"))?;
                let (timestamp, expires_ms) = (change.timestamp, change.expires_ms);
                accounts[account] = change.value.map(|value| Versioned { timestamp, value, expires_ms });
            }
            show_at(process.invoke("followed", BANK, Value::Null), &accounts, group.version);
        }
    }
}

/// Restores every backup, and records its accounts beside those that the cluster has as of the same version.
async fn restore_all(context: &Context, access: &Access) -> anyhow::Result<()> {
    let backups = Backups::of(context, &TABLES);
    let scratch = Scratch::start(context).await?;
    let mut process = context.history.process();
    for at in backups.versions()? {
        let tables = backups.restore(&scratch, at).await?;
        let mut accounts = Vec::new();
        for account in 0..ACCOUNTS {
            let found = tables[account % TABLES.len()].get(key(account)).await;
            accounts.push(found.context("cannot read a restored table")?.body);
        }
        // Restored rows have new versions.
        let (balances, _) = shown(&accounts);
        process.invoke("restored", BANK, Value::Null).ok_with(balances, with(Extra::new(), "at", at.0));
        read_at(process.invoke("as-of", BANK, Value::Null), access, at).await;
    }
    scratch.stop().await
}

//! A bank over two tables and a set, in a pair of clusters of which one mirrors the other.
//!
//! Both regions have the same clients, which do not know the role of their cluster. So the mirror gets writes all the
//! time and must refuse them, and a moment with two writers shows in the history. The run changes the roles, and
//! records that in the same history.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use futures::FutureExt as _;
use futures::future::{BoxFuture, join3, try_join, try_join_all};
use rand::RngExt;
use serde_json::{Value, json};
use trivet_base::types::{
    Action, Error, Operation, ReadLevel, Row, ScanBounds, ScanRequest, Timestamp, Transaction, Write,
};
use trivet_client::Client;
use trivet_wire::admin::NewTable;

use super::access::{TIMEOUT, TableAccess};
use super::bank::{balance, put};
use super::transactions::{snapshot, unless_stopped};
use super::worker::{Worker, drive, lose, made, provenance, until_read, with};
use super::{Context, Floors, Workload};
use crate::check::mirror::{self, Change, Contents, Saved, Transfer};
use crate::check::{Verdict, refusals};
use crate::history::{Extra, History, Process};

/// The name of the workload.
pub const NAME: &str = "mirror";
/// The regions of the first primary and of its peer.
pub const REGIONS: [&str; 2] = ["east", "west"];
/// Number of writers in each region, and of readers.
pub const CLIENTS: usize = 6;

const SET: &str = "elements";
const BANK: [&str; 2] = ["ledger_a", "ledger_b"];
const TABLES: [&str; 3] = [SET, BANK[0], BANK[1]];
const SHARDS: u32 = 2;
const ACCOUNTS: u64 = 16;
/// This many consecutive elements share a tag, so one page with one lag shows them all.
const GROUP: u64 = 200;
/// The share of the run's rate for the writers of one region, and for its readers. It leaves processor time for the
/// second cluster and the runners.
const SHARE: f64 = 0.1;
/// The pause between two reads of all tables is at least this long.
const AUDIT_PAUSE_MIN: Duration = Duration::from_millis(200);
/// The pause grows by this time for each write, which limits the size of a long history.
const AUDIT_PAUSE_PER_WRITE: Duration = Duration::from_micros(100);

/// The workload `mirror`.
pub struct Mirror;

impl Workload for Mirror {
    fn name(&self) -> &'static str {
        NAME
    }

    fn promise(&self) -> &'static str {
        "a mirror shows whole cuts with a true lag; a switch loses nothing, and a rejoin saves what a promotion loses"
    }

    fn transacts(&self) -> bool {
        true
    }

    fn tables(&self) -> Vec<NewTable> {
        TABLES.map(|table| NewTable::hash(table, SHARDS)).to_vec()
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let [east, west] = Region::both(&context).await?;
            let next = AtomicU64::new(0);
            try_join(east.run(&west, &next), west.run(&east, &next)).await.map(drop)
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            for region in Region::both(&context).await? {
                let read = || async { region.read_all(&mut context.history.process(), "final").await };
                until_read(region.name, read).await?;
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        // A snapshot of a primary can lie after the cut with which that cluster becomes a mirror.
        Verdict::all(vec![mirror::check(history), refusals::check(history, &["READ_ONLY_TABLE", "INVALID_REQUEST"])])
    }

    fn floors(&self, _short: bool) -> Floors {
        // The run waits for answers between its steps, so these numbers do not depend on the speed of the machine.
        let ok = vec![("write", 50), ("read", 100), ("cut", 4), ("switch", 2), ("promote", 1), ("rejoin", 1)];
        Floors { ok, info_share_max: 0.2 }
    }
}

/// The clients of one cluster.
struct Region {
    name: &'static str,
    context: Context,
    set: TableAccess,
}

impl Region {
    async fn both(context: &Context) -> anyhow::Result<[Region; 2]> {
        let peer = context.peer.clone().context("the workload needs a second cluster")?;
        let east = Context { rate: context.rate * SHARE, ..context.clone() };
        let west = Context { cluster: peer, seed: !east.seed, ..east.clone() };
        Ok([
            Region { name: REGIONS[0], set: TableAccess::open(&east, SET).await?, context: east },
            Region { name: REGIONS[1], set: TableAccess::open(&west, SET).await?, context: west },
        ])
    }

    /// Runs the clients until the stop signal. `next` is the next element of both regions.
    async fn run(&self, peer: &Region, next: &AtomicU64) -> anyhow::Result<()> {
        let writers = drive(&self.context, &self.set, CLIENTS, |mut worker| async move {
            while worker.pace.turn().await {
                self.write(&mut worker, next.fetch_add(1, Ordering::Relaxed)).await;
            }
            Ok(())
        });
        let of_readers = Context { seed: self.context.seed.wrapping_add(1), ..self.context.clone() };
        let readers = drive(&of_readers, &self.set, CLIENTS, |mut worker| async move {
            while worker.pace.turn().await {
                let recent = next.load(Ordering::Relaxed).saturating_sub(worker.random.random_range(0..GROUP));
                self.read_group(&mut worker, recent / GROUP).await;
            }
            Ok(())
        });
        let (written, read, _) = join3(writers, readers, unless_stopped(&self.context, self.audit(peer, next))).await;
        written.and(read)
    }

    async fn write(&self, worker: &mut Worker, element: u64) {
        let from = worker.random.random_range(0..ACCOUNTS);
        let to = (from + worker.random.random_range(1..ACCOUNTS)) % ACCOUNTS;
        let amount = worker.random.random_range(1..100);
        let transfer = worker.random.random_bool(0.5).then_some(Transfer { from, to, amount });
        let (change, key) = (json!(Change { element, transfer }), format!("{{{}}}{element}", element / GROUP));
        let pending = worker.process.invoke("write", self.name, change.clone());
        let answer = if transfer.is_some() {
            let mut transaction = Transaction::default();
            for (account, delta) in [(from, -amount), (to, amount)] {
                let add = Action::Add { delta, min: None, max: None, ttl_ms: None };
                transaction = transaction.then(BANK[account as usize % BANK.len()], account.to_string(), add);
            }
            worker.access.commit(transaction.then(SET, key, put(amount))).await
        } else {
            let operations = vec![Operation { key: key.into(), action: put(0) }];
            worker.access.write(Write { operations, ..Write::default() }).await
        };
        match answer {
            Ok(answer) => pending.ok_with(change, made(&answer)),
            Err(lost) => lose(pending, &lost),
        }
    }

    async fn read_group(&self, worker: &mut Worker, group: u64) {
        let request = ScanRequest {
            bounds: ScanBounds::Tag(group.to_string().into()),
            rows_max: 2 * GROUP as usize,
            any_replica: worker.random.random_bool(0.5),
            ..ScanRequest::default()
        };
        let pending = worker.process.invoke("read", self.name, json!(group * GROUP..(group + 1) * GROUP));
        match worker.access.page(request).await {
            Ok(page) if page.body.cursor.is_some() => pending.fail("several pages"),
            Ok(page) => {
                let lag_ns = page.header.source_age.map(|lag| lag.as_nanos() as u64);
                let contents = Contents { balances: None, elements: elements(&page.body.rows) };
                pending.ok_with(json!(contents), with(provenance(&page.header), "lag_ns", lag_ns));
            }
            Err(lost) => lose(pending, &lost),
        }
    }

    /// Reads all tables again and again: in a snapshot, and at each new cut.
    async fn audit(&self, peer: &Region, next: &AtomicU64) {
        let (mut process, mut compared) = (self.context.history.process(), None);
        loop {
            self.read_all(&mut process, "snapshot").await;
            compared = self.compare_cut(&mut process, peer, compared).await.or(compared);
            let pause = AUDIT_PAUSE_PER_WRITE.mul_f64(next.load(Ordering::Relaxed) as f64);
            tokio::time::sleep(pause.max(AUDIT_PAUSE_MIN)).await;
        }
    }

    /// Reads all tables in a snapshot. Returns whether that has succeeded.
    async fn read_all(&self, process: &mut Process, f: &'static str) -> bool {
        let (pending, client) = (process.invoke(f, self.name, Value::Null), self.set.client());
        let read = async { contents(client, snapshot(client, &TABLES).await?).await }.await;
        match &read {
            Ok(contents) => pending.ok(json!(contents)),
            Err(error) => pending.fail(error.reason.as_str()),
        }
        read.is_ok()
    }

    /// If this cluster has another cut than `known`, reads both clusters at it and returns its version in the peer.
    async fn compare_cut(&self, process: &mut Process, peer: &Region, known: Option<Timestamp>) -> Option<Timestamp> {
        let report = self.set.admin(TIMEOUT).mirror().await.ok()??;
        let cut = report.cut.filter(|cut| report.row.role.reads_at_cut() && Some(cut.source) != known)?;
        let pending = process.invoke("cut", self.name, Value::Null);
        let read = try_join(contents(self.set.client(), cut.local), contents(peer.set.client(), cut.source)).await;
        match &read {
            Ok(both) => pending.ok_with(json!(both), with(Extra::new(), "version", cut.source.0)),
            Err(error) => pending.fail(error.reason.as_str()),
        }
        read.is_ok().then_some(cut.source)
    }
}

async fn contents(client: &Client, at: Timestamp) -> Result<Contents, Error> {
    let scans = TABLES.map(|table| client.table(table).at(ReadLevel::AsOf(at)).scan(ScanBounds::All).collect());
    let tables = try_join_all(scans).await?;
    let accounts = tables[1..].iter().flatten();
    let balances: BTreeMap<u64, i64> =
        accounts.map(|row| (number(&row.key), balance(row.value.as_deref().unwrap_or_default()))).collect();
    Ok(Contents { balances: Some(balances), elements: elements(&tables[0]) })
}

fn elements(rows: &[Row]) -> BTreeSet<u64> {
    rows.iter().map(|row| number(&row.key)).collect()
}

/// The element or account of a key. An unknown key gets a number that no client uses, so the checker reports it.
fn number(key: &[u8]) -> u64 {
    String::from_utf8_lossy(key).rsplit('}').next().and_then(|digits| digits.parse().ok()).unwrap_or(u64::MAX)
}

/// The rows of this workload in the file of a rejoin.
pub fn saved(file: &str) -> anyhow::Result<Saved> {
    let mut saved = Saved::default();
    for line in file.lines() {
        let row: Value = serde_json::from_str(line).with_context(|| format!("the rejoin has saved `{line}`"))?;
        let text = |field: &str| row[field].as_str().unwrap_or_default();
        let key = number(text("key").as_bytes());
        match (text("type"), text("table")) {
            ("put", SET) => saved.elements.extend([key]),
            ("put", table) if BANK.contains(&table) => {
                let version = text("version").parse().with_context(|| format!("`{line}` has no version"))?;
                saved.accounts.insert((key, version));
            }
            _ => {}
        }
    }
    Ok(saved)
}

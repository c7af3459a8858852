//! The catalog under traffic: tables and views are created and dropped and their names are reused, while clients read
//! and write the tables.
//!
//! Each name has a keeper, the only client that creates and drops tables with this name. The keeper creates one table
//! after another. Each table goes through these steps, with some seconds between them:
//! 1. The keeper creates the table. As soon as this is acknowledged, it requests the definition from every node, and
//!    writes and reads through every node.
//! 2. Often the keeper derives a view from the table. It tries to drop the table, which must fail because of the view.
//!    Then it drops the view.
//! 3. The keeper drops the table. As soon as this is acknowledged, it tries to write through every node.
//!
//! Every table has its own history window, so that a definition shows to which of the successive tables it belongs.
//! Other clients write to and scan whichever table has the name at the moment.
//!
//! A request without an answer may still take effect later, even on the next table with the same name. So the keeper
//! does not reuse such a name, and continues with a new one.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, try_join, try_join_all};
use rand::RngExt;
use serde_json::{Value, json};
use tokio::time::Instant;
use trivet_base::types::{Action, Error, Operation, Partitioning, ReadLevel, Reason, ScanRequest, Write};
use trivet_client::Admin;
use trivet_wire::admin::{NewTable, NewView, TableDetails};

use super::access::{Access, Lost, TableAccess};
use super::worker::{Pace, drive, lose, made, pace, provenance, random, with};
use super::{Context, Floors, Workload};
use crate::check::{Verdict, catalog, refusals};
use crate::history::{Extra, History, Process};

/// The prefixes of the table names, one for each keeper. A view has the name of its table with [`VIEW`] appended.
const NAMES: [&str; 2] = ["catalog-a", "catalog-b"];
const VIEW: &str = "-view";
const CLIENTS: usize = 4;
/// Maximum number of writes and scans per second.
const RATE_MAX: f64 = 16.0;
/// Number of turns of each keeper per second. Between two steps, a keeper waits for some turns.
const ACTS: f64 = 2.0;
/// Timeout of one administrative call.
const TIMEOUT: Duration = Duration::from_secs(6);
/// Timeout for requesting a table's definition from one node.
const ASK: Duration = Duration::from_secs(2);
/// The history window of a table is this many milliseconds plus the table's number, so that each table has its own.
const HISTORY_MS: u64 = 600_000;
/// Maximum number of rows in a page, and of pages in a scan.
const ROWS_MAX: usize = 500;
const PAGES_MAX: usize = 200;
/// Number of different values of the field `group`, by which the view partitions its rows.
const GROUPS: u64 = 5;

/// The workload `catalog`.
pub struct Catalog;

impl Workload for Catalog {
    fn name(&self) -> &'static str {
        "catalog"
    }

    fn promise(&self) -> &'static str {
        "an acknowledged table is complete at every node, a dropped one takes no writes, and a reused name starts empty"
    }

    fn tables(&self) -> Vec<NewTable> {
        Vec::new()
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let context = Context { rate: context.rate.min(RATE_MAX), ..context };
            let mut names = Vec::new();
            for name in NAMES {
                names.push(RwLock::new(Arc::new(TableAccess::open(&context, &format!("{name}-0")).await?)));
            }
            let (serial, first) = (AtomicU64::new(1), current(&names[0]));
            let traffic = drive(&context, &first, CLIENTS, |mut worker| {
                let (names, serial) = (&names, &serial);
                async move {
                    while worker.pace.turn().await {
                        let table_access = current(&names[worker.random.random_range(0..names.len())]);
                        let access = table_access.of_worker(worker.number);
                        if worker.random.random_range(0..100) < 75 {
                            // Write through the routing client, because only it sends the table's id. With the name
                            // alone, a delayed write would go to whichever table has the name when the write arrives.
                            let access = table_access.routing();
                            put(&mut worker.process, &access, table_access.table(), serial, Extra::new()).await;
                        } else {
                            scan(&mut worker.process, &access, table_access.table(), Extra::new()).await;
                        }
                    }
                    Ok(())
                }
            });
            let keepers = names.iter().enumerate().map(|(number, name)| {
                let (context, serial) = (&context, &serial);
                async move {
                    let part = 500 + 10 * number as u64;
                    let table_access = current(name);
                    let keeper = Keeper {
                        context,
                        name,
                        number,
                        names_used: 0,
                        view: TableAccess::open(context, &format!("{}{VIEW}", table_access.table())).await?,
                        table_access,
                        process: context.history.process(),
                        random: random(context, part),
                        pace: pace(context, part + 1, Duration::from_secs_f64(1.0 / ACTS)),
                        serial,
                        life: number as u64,
                    };
                    keeper.run().await
                }
            });
            try_join(traffic, try_join_all(keepers)).await.map(|_| ())
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let history = context.history.history();
            let names: BTreeSet<&str> = history.all("create").map(|(_, create)| create.key.as_str()).collect();
            let mut process = context.history.process();
            for name in names {
                let table_access = TableAccess::open(&context, name).await?;
                for node in 0..table_access.nodes() {
                    // This scan may fail, because the table may have been dropped.
                    scan(&mut process, &table_access.bound(node), name, with(Extra::new(), "through", node)).await;
                }
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![catalog::check(history), refusals::check(history, &["UNKNOWN_TABLE"])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        let ok = [("create", 5), ("drop", 4), ("in-use", 1), ("define", 12), ("put", 80), ("scan", 15)];
        Floors { ok: ok.into_iter().map(|(f, least)| (f, least * times)).collect(), info_share_max: 0.2 }
    }
}

/// Access to the table that currently has a keeper's name.
fn current(name: &RwLock<Arc<TableAccess>>) -> Arc<TableAccess> {
    name.read().unwrap_or_else(PoisonError::into_inner).clone()
}

/// The only client that creates and drops the tables with one name.
struct Keeper<'a> {
    context: &'a Context,
    /// Where the other clients look up the current table.
    name: &'a RwLock<Arc<TableAccess>>,
    number: usize,
    names_used: usize,
    table_access: Arc<TableAccess>,
    view: TableAccess,
    process: Process,
    random: rand::rngs::StdRng,
    pace: Pace,
    serial: &'a AtomicU64,
    /// Number of the current table, unique across all names and never reused.
    life: u64,
}

impl Keeper<'_> {
    async fn run(mut self) -> anyhow::Result<()> {
        while self.pace.turn().await {
            self.life += NAMES.len() as u64;
            if !self.live().await {
                self.take_another_name().await?;
            }
        }
        Ok(())
    }

    /// Takes one table through all steps from creation to drop. Returns false if the outcome of some request is
    /// unknown.
    async fn live(&mut self) -> bool {
        let mut known = self.create().await;
        if known {
            self.ask_every_node("define").await;
            self.write_through_every_node().await;
            self.rest().await;
            if self.random.random_range(0..3) > 0 {
                known &= self.create_view().await;
                if known {
                    self.ask_every_node("define-view").await;
                    known &= self.drop_used().await;
                    self.rest().await;
                }
                known &= self.drop_it("drop-view").await;
            }
        }
        known &= self.drop_it("drop").await;
        if known {
            self.write_through_every_node().await;
        }
        known
    }

    async fn take_another_name(&mut self) -> anyhow::Result<()> {
        self.names_used += 1;
        let name = format!("{}-{}", NAMES[self.number], self.names_used);
        self.table_access = Arc::new(TableAccess::open(self.context, &name).await?);
        self.view = TableAccess::open(self.context, &format!("{name}{VIEW}")).await?;
        *self.name.write().unwrap_or_else(PoisonError::into_inner) = self.table_access.clone();
        Ok(())
    }

    fn admin(&self) -> Admin {
        self.table_access.admin(TIMEOUT)
    }

    /// A random definition for the next table.
    fn new_table(&mut self) -> NewTable {
        let name = self.table_access.table();
        let new_table = match self.random.random_range(0..4) {
            0 => NewTable::range(name, vec!["k3".into(), "k6".into()]),
            shards => NewTable::hash(name, shards),
        };
        NewTable { history_ms: HISTORY_MS + self.life, ..new_table }
    }

    async fn create(&mut self) -> bool {
        let new_table = self.new_table();
        let partitioning = if new_table.partitioning == Partitioning::Hash { "hash" } else { "range" };
        let input =
            json!({"history_ms": new_table.history_ms, "partitioning": partitioning, "shards": new_table.shards});
        let pending = self.process.invoke("create", self.table_access.table(), input);
        match self.table_access.admin(TIMEOUT).create_table(new_table).await {
            Ok(table) => {
                pending.ok(definition(&table));
                true
            }
            Err(error) => {
                // The outcome is unknown even after a refusal: an earlier attempt may have created the table, so that
                // the retry was refused.
                unknown(pending, error);
                false
            }
        }
    }

    async fn create_view(&mut self) -> bool {
        let (table, view) = (self.table_access.table(), self.view.table());
        let definition = format!(
            "name = \"{view}\"\nkind = \"rekeyed\"\nshards = 1\n[[sources]]\ntable = \"{table}\"\npartition_by = \"group\""
        );
        let pending = self.process.invoke("create-view", view, Value::Null);
        match self.table_access.admin(TIMEOUT).create_view(NewView::of(&definition)).await {
            Ok(_) => {
                pending.ok(Value::Null);
                true
            }
            Err(error) => {
                unknown(pending, error);
                false
            }
        }
    }

    /// Tries to drop the table from which the view is derived. Returns false if the outcome is unknown.
    async fn drop_used(&mut self) -> bool {
        let admin = self.admin();
        let pending = self.process.invoke("in-use", self.table_access.table(), Value::Null);
        match admin.drop_table(self.table_access.table(), false).await {
            Ok(()) => pending.ok(json!("dropped")),
            Err(error) if error.reason == Reason::TableInUse => pending.ok(json!("refused")),
            Err(error) => {
                unknown(pending, error);
                return false;
            }
        }
        true
    }

    /// Drops the table or its view. Returns false if the outcome is unknown.
    async fn drop_it(&mut self, f: &'static str) -> bool {
        let admin = self.admin();
        let name = if f == "drop" { self.table_access.table() } else { self.view.table() };
        let pending = self.process.invoke(f, name, Value::Null);
        match admin.drop_table(name, false).await {
            Ok(()) => pending.ok(json!("dropped")),
            // No other client drops this table, so an earlier attempt of this call has dropped it.
            Err(error) if error.reason == Reason::UnknownTable => pending.ok(json!("gone")),
            Err(error) => {
                unknown(pending, error);
                return false;
            }
        }
        true
    }

    /// Requests the definition of the table or view from every node, and reads a page of it there, at the level `any`.
    async fn ask_every_node(&mut self, f: &'static str) {
        let table_access = if f == "define" { &*self.table_access } else { &self.view };
        for node in 0..table_access.nodes() {
            let until = Instant::now() + ASK;
            let pending =
                self.process.invoke_with(f, table_access.table(), Value::Null, with(Extra::new(), "through", node));
            match table_access.connection(node).describe_table(table_access.table(), until).await {
                Ok(table) => pending.ok(definition(&table)),
                Err(error) => lose(pending, &Lost { error, unknown: false }),
            }
            let asked = with(Extra::new(), "through", node);
            let pending = self.process.invoke_with("look", table_access.table(), Value::Null, asked);
            let request = ScanRequest { level: ReadLevel::Any, rows_max: ROWS_MAX, ..ScanRequest::default() };
            match table_access.bound(node).page(request).await {
                Ok(page) => pending.ok(json!(page.body.rows.len())),
                Err(lost) => lose(pending, &lost),
            }
        }
    }

    async fn write_through_every_node(&mut self) {
        for node in 0..self.table_access.nodes() {
            let (access, through) = (self.table_access.bound(node), with(Extra::new(), "through", node));
            put(&mut self.process, &access, self.table_access.table(), self.serial, through).await;
        }
        scan(&mut self.process, &self.table_access.routing(), self.table_access.table(), Extra::new()).await;
    }

    /// Waits for a few turns, so that other clients can use the table.
    async fn rest(&mut self) {
        let turns = self.random.random_range(2..8);
        for _ in 0..turns {
            if !self.pace.turn().await {
                return;
            }
        }
    }
}

/// A table's definition as the history records it, and whether there is no gap between its shards.
fn definition(table: &TableDetails) -> Value {
    let is_whole = table.shards.windows(2).all(|pair| pair[0].end == pair[1].start);
    let partitioning = if table.table.partitioning == Partitioning::Hash { "hash" } else { "range" };
    json!({
        "history_ms": table.table.history_ms, "partitioning": partitioning, "shards": table.shards.len(),
        "whole": is_whole && !table.shards.is_empty(),
    })
}

fn unknown(pending: crate::history::Pending<'_>, error: Error) {
    lose(pending, &Lost { error, unknown: true });
}

/// Writes a row that no other request writes.
async fn put(process: &mut Process, access: &Access, table: &str, serial: &AtomicU64, extra: Extra) {
    let serial = serial.fetch_add(1, Ordering::Relaxed);
    let value = json!({"group": format!("g{}", serial % GROUPS), "serial": serial}).to_string();
    let key = format!("k{}-{serial}", serial % 10);
    let pending = process.invoke_with("put", table, json!(serial), extra);
    let operations = vec![Operation { key: key.into(), action: Action::Put { value: value.into(), ttl_ms: None } }];
    match access.write(Write { operations, ..Write::default() }).await {
        Ok(answer) => pending.ok_with(json!(serial), with(made(&answer), "shard", answer.header.shard.0)),
        Err(lost) => lose(pending, &lost),
    }
}

/// Reads a whole table, linearizably.
async fn scan(process: &mut Process, access: &Access, table: &str, extra: Extra) {
    let pending = process.invoke_with("scan", table, Value::Null, extra);
    let (mut rows, mut cursor) = (Vec::new(), None);
    for number in 0..PAGES_MAX {
        let page = match access.page(ScanRequest { cursor, rows_max: ROWS_MAX, ..ScanRequest::default() }).await {
            Ok(page) => page,
            // The table was dropped between two pages, and a new table has its name now.
            Err(lost) if lost.error.reason == Reason::InvalidCursor && number > 0 => {
                return pending.fail("the name belongs to another table now");
            }
            Err(lost) => return lose(pending, &lost),
        };
        let serial = |value: &[u8]| serde_json::from_slice::<Value>(value).ok()?.get("serial")?.as_u64();
        // An unknown row is recorded as serial number 0, which no client writes, so that the checker reports it.
        rows.extend(page.body.rows.iter().map(|row| row.value.as_deref().and_then(serial).unwrap_or(0)));
        cursor = page.body.cursor;
        if cursor.is_none() {
            return pending.ok_with(json!(rows), provenance(&page.header));
        }
    }
    pending.fail("the scan does not end");
}

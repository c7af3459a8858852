//! Transactions over two tables, while an operator empties one of them, or renames it and creates another.
//!
//! Each transaction adds 1 to a key of its own in both tables. Clients repeat earlier transactions, and read the changing
//! table. [`names`] describes the operations.

use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, join};
use rand::RngExt;
use rand::seq::{IndexedRandom, SliceRandom};
use serde_json::{Value, json};
use trivet_base::types::{Action, ReadLevel, ScanRequest, Transaction};
use trivet_wire::admin::{NewTable, TableChange};

use crate::check::{Verdict, names, refusals};
use crate::history::{Extra, History, Process};
use crate::workload::access::{Access, Lost, TIMEOUT, TableAccess};
use crate::workload::worker::{Worker, drive, lose, made, pace, provenance, random, until_read, with};
use crate::workload::{Context, Floors, HALF_SHARE, Workload};

const CARTS: &str = "names_carts";
const FORMER_CARTS: &str = "names_former";
const SALES: &str = "names_sales";
const CLIENTS: usize = 6;
/// Mean time between two changes. It lets the shards of most tables join a carrier.
const CHANGE_EVERY: Duration = Duration::from_secs(3);
/// The number of the operator's random numbers.
const OPERATOR_PART: u64 = 700;
/// A client repeats one of this many newest transactions of its own.
const REPEATED_MAX: usize = 8;
const PAGE_ROWS: usize = 500;

/// The workload `names`.
pub struct ChangingNames;

impl Workload for ChangingNames {
    fn name(&self) -> &'static str {
        "names"
    }

    fn promise(&self) -> &'static str {
        "no later call reaches the former table of a name, and a transaction counts once in its other table"
    }

    fn transacts(&self) -> bool {
        true
    }

    fn share(&self) -> f64 {
        HALF_SHARE
    }

    fn tables(&self) -> Vec<NewTable> {
        [CARTS, SALES].map(|table| NewTable::hash(table, 1)).into()
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, CARTS).await?;
            let clients = drive(&context, &table_access, CLIENTS, |worker| call(worker).map(Ok));
            join(clients, operate(&context, &table_access)).await.0
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, SALES).await?;
            for node in 0..table_access.nodes() {
                let access = table_access.bound(node);
                until_read("the sales", || read_sales(context.history.process(), &access)).await?;
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![names::check(history), refusals::check(history, &["UNKNOWN_TABLE"])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        Floors { ok: vec![("change", 3 * times), ("txn", 40 * times), ("read", 20 * times)], info_share_max: 0.2 }
    }
}

async fn operate(context: &Context, table_access: &TableAccess) {
    let admin = table_access.admin(TIMEOUT);
    let mut process = context.history.process();
    let mut random = random(context, OPERATOR_PART);
    let mut pace = pace(context, OPERATOR_PART + 1, CHANGE_EVERY);
    while pace.turn().await {
        // Faults prevent some of these calls. The run fails if too few changes succeed.
        let _ = admin.drop_table(FORMER_CARTS, false).await;

        let is_rename = random.random_bool(0.3);
        let pending = process.invoke("change", CARTS, json!(if is_rename { "rename" } else { "truncate" }));
        let rename = TableChange { table: CARTS.into(), new_name: Some(FORMER_CARTS.into()), ..TableChange::default() };
        let changed =
            if is_rename { admin.alter_table(rename).await } else { admin.truncate_table(CARTS, false).await };
        match changed {
            Ok(_) => pending.ok(Value::Null),
            Err(error) => lose(pending, &Lost::of_write(error)),
        }
        let _ = admin.create_table(NewTable::hash(CARTS, 1)).await;

        let pending = process.invoke("describe", CARTS, Value::Null);
        match admin.table(CARTS).await {
            Ok(table) => pending.ok(json!(table.shards.first().map(|first| first.id.0))),
            Err(error) => lose(pending, &Lost { error, unknown: false }),
        }
    }
}

async fn call(mut worker: Worker) {
    let mut sent: Vec<(String, Transaction)> = Vec::new();
    while worker.pace.turn().await {
        let earlier = sent[sent.len().saturating_sub(REPEATED_MAX)..].choose(&mut worker.random).cloned();
        match (worker.random.random_range(0..10), earlier) {
            (0..3, _) => read(&mut worker).await,
            (3..5, Some((key, transaction))) => commit(&mut worker, "repeat", &key, transaction).await,
            _ => {
                let key = format!("{}-{}", worker.number, sent.len());
                let mut tables = [CARTS, SALES];
                tables.shuffle(&mut worker.random);

                let mut transaction =
                    Transaction { request: Some(worker.access.request_id()), ..Transaction::default() };
                for table in tables {
                    transaction = transaction.then(table, key.clone(), Action::Increment { delta: 1 });
                }
                commit(&mut worker, "txn", &key, transaction.clone()).await;
                sent.push((key, transaction));
            }
        }
    }
}

async fn commit(worker: &mut Worker, f: &'static str, key: &str, transaction: Transaction) {
    // A repeat may rightly get its first outcome from a former table.
    let shows_table = f == "txn" && transaction.anchor().is_some_and(|(table, _)| table == CARTS);
    let pending = worker.process.invoke(f, key, Value::Null);
    match worker.access.commit(transaction).await {
        Ok(answer) if shows_table => pending.ok_with(Value::Null, with(made(&answer), "shard", answer.header.shard.0)),
        Ok(answer) => pending.ok_with(Value::Null, made(&answer)),
        Err(lost) => lose(pending, &lost),
    }
}

async fn read(worker: &mut Worker) {
    let pending = worker.process.invoke("read", CARTS, Value::Null);
    match worker.access.clone().of_any_replica().read("0-0", ReadLevel::Linearizable).await {
        Ok(answer) => pending.ok_with(Value::Null, with(provenance(&answer.header), "shard", answer.header.shard.0)),
        Err(lost) => lose(pending, &lost),
    }
}

/// Records all rows of the table that keeps its name. Returns false if a page fails.
async fn read_sales(mut process: Process, access: &Access) -> bool {
    let pending = process.invoke("final", SALES, Value::Null);
    let mut counts = Extra::new();
    let mut cursor = None;
    loop {
        let page = match access.page(ScanRequest { cursor, rows_max: PAGE_ROWS, ..ScanRequest::default() }).await {
            Ok(page) => page.body,
            Err(lost) => {
                lose(pending, &lost);
                return false;
            }
        };
        for row in page.rows {
            let count = row.value.unwrap_or_default();
            counts.insert(String::from_utf8_lossy(&row.key).into_owned(), String::from_utf8_lossy(&count).into());
        }

        cursor = page.cursor;
        if cursor.is_none() {
            pending.ok(counts.into());
            return true;
        }
    }
}

//! Change streams: a client that follows a table gets every change once and in order, or an error if it is too slow for
//! the history window.
//!
//! Clients put, delete and batch some tens of keys in two tables. No value is written twice. One table has such a short
//! history window that slow followers get the error. Each table has five followers, each with another behaviour
//! ([`Habit`]): one keeps up, one is bound to a node, one is slow, one disconnects all the time, and one is killed at
//! random and must finally have exactly the content of the table.
//!
//! At the end the versions of every key are listed through every node. All followers continue until the age of a page
//! proves that they have received all changes.

use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use futures::FutureExt as _;
use futures::future::{BoxFuture, join_all, try_join, try_join_all};
use rand::RngExt;
use serde_json::{Value, json};
use trivet_base::types::{Action, Operation, Write};
use trivet_wire::admin::NewTable;

use super::access::{Access, TableAccess};
use super::follower::{Follower, Habit, sight};
use super::worker::{Worker, drive, lose, made, provenance, random, until_read};
use super::{Context, Floors, Workload};
use crate::check::{Verdict, changes, refusals};
use crate::history::{History, Process};

/// A table with its followers. The names of its keys and followers begin with `letter`.
struct Table {
    name: &'static str,
    letter: char,
    shards: u32,
    /// Minimum length of a value.
    value_bytes: usize,
    /// The table's history window in milliseconds, if it is not the default.
    window_ms: Option<u64>,
    /// How long slow followers pause, in milliseconds.
    pauses_ms: std::ops::Range<u64>,
}

const TABLES: [Table; 2] = [
    Table { name: "changes", letter: 'l', shards: 3, value_bytes: 1, window_ms: None, pauses_ms: 1_000..4_000 },
    // Some pauses are longer than the history window. The values are so large that compaction removes old versions from
    // the disk while a follower still needs them.
    Table {
        name: "changes-short",
        letter: 's',
        shards: 2,
        value_bytes: 4 << 10,
        window_ms: Some(8_000),
        pauses_ms: 3_000..15_000,
    },
];
/// Number of clients that follow the changes of each table.
const FOLLOWERS: usize = 5;
const CLIENTS: usize = 8;
/// Number of tags. Several keys share a tag, so that there can be batches.
const TAGS: usize = 10;
const KEYS_OF_TAG: usize = 3;
/// Maximum number of writes per second, over all tables. Each write is sent to five followers, and each of them adds it
/// to the history.
const RATE_MAX: f64 = 60.0;
/// Maximum number of versions to request of a key.
const VERSIONS: usize = 4_000;

/// The workload `changes`.
#[derive(Default)]
pub struct Changes {
    /// Keeps the followers between [`Workload::run`] and [`Workload::finish`].
    followers: Mutex<Vec<Follower>>,
}

impl Table {
    fn new_table(&self) -> NewTable {
        let usual = NewTable::hash(self.name, self.shards);
        NewTable { history_ms: self.window_ms.unwrap_or(usual.history_ms), ..usual }
    }

    fn key(&self, tag: usize, number: usize) -> String {
        format!("{}{{{tag}}}{number}", self.letter)
    }

    fn followers(&self, context: &Context, table_access: &Arc<TableAccess>, part: u64) -> Vec<Follower> {
        let habits = [
            ("keeps-up", Habit::KeepsUp),
            ("bound", Habit::Bound(usize::from(self.window_ms.is_some()))),
            ("slow", Habit::Slow),
            ("reconnects", Habit::Reconnects),
            ("killed", Habit::Killed),
        ];
        let follower = |(number, (name, habit)): (usize, (&str, Habit))| {
            let name = format!("{}:{name}", self.letter);
            let random = random(context, part + number as u64);
            let mut follower =
                Follower::new(name, habit, table_access.clone(), context.clock, context.history.process(), random);
            follower.pauses_ms = self.pauses_ms.clone();
            follower
        };
        habits.into_iter().enumerate().map(follower).collect()
    }
}

impl Workload for Changes {
    fn name(&self) -> &'static str {
        "changes"
    }

    fn promise(&self) -> &'static str {
        "a follower of a table gets every version once, those of a key in order, or an error that it came too late"
    }

    fn tables(&self) -> Vec<NewTable> {
        TABLES.iter().map(Table::new_table).collect()
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let context = Context { rate: context.rate.min(RATE_MAX), ..context };
            let (mut tables, mut followers) = (Vec::new(), Vec::new());
            for (number, table) in TABLES.iter().enumerate() {
                let table_access = Arc::new(TableAccess::open(&context, table.name).await?);
                followers.extend(table.followers(&context, &table_access, 1_000 * (number as u64 + 1)));
                tables.push((table, table_access));
            }
            let serial = AtomicI64::new(1);
            let writing = drive(&context, &tables[0].1, CLIENTS, |mut worker| {
                let (tables, serial) = (&tables, &serial);
                async move {
                    while worker.pace.turn().await {
                        let (table, table_access) = &tables[worker.random.random_range(0..tables.len())];
                        let access = table_access.of_worker(worker.number);
                        write(&mut worker, &access, table, serial).await;
                    }
                    Ok(())
                }
            });
            let following = join_all(followers.into_iter().map(|follower| follower.run(context.stop.clone())));
            let ((), followers) = try_join(writing, following.map(Ok)).await?;
            *self.followers.lock().unwrap_or_else(PoisonError::into_inner) = followers;
            Ok(())
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            for table in &TABLES {
                let table_access = TableAccess::open(&context, table.name).await?;
                let nodes = (0..table_access.nodes()).map(|node| list_all(&context, table, table_access.bound(node)));
                try_join_all(nodes).await?;
            }
            let moment = context.clock.now_ns();
            let followers = std::mem::take(&mut *self.followers.lock().unwrap_or_else(PoisonError::into_inner));
            try_join_all(followers.into_iter().map(|follower| follower.come_to_end(moment))).await?;
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        let windows = TABLES.iter().map(|table| (table.letter, table.new_table().history_ms)).collect();
        Verdict::all(vec![changes::check(history, &windows), refusals::check(history, &["CURSOR_TRIMMED"])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        // In a long run some followers are too slow for the history window and start again, which adds `begin`
        // operations.
        let begun = FOLLOWERS * TABLES.len() + if short { 0 } else { 3 };
        let ok = vec![("put", 200), ("delete", 50), ("batch", 80), ("page", 400), ("resume", 60), ("versions", 60)];
        let ok = ok.into_iter().map(|(f, least)| (f, if f == "versions" { least } else { least * times }));
        Floors { ok: ok.chain([("begin", begun), ("model", TABLES.len())]).collect(), info_share_max: 0.2 }
    }
}

/// Writes one key, or several keys of a tag in one batch.
async fn write(worker: &mut Worker, access: &Access, table: &Table, serial: &AtomicI64) {
    let (tag, number) = (worker.random.random_range(0..TAGS), worker.random.random_range(0..KEYS_OF_TAG));
    let chance = worker.random.random_range(0..100);
    let mut operations = Vec::new();
    let mut written = Vec::new();
    for at in 0..KEYS_OF_TAG {
        // A batch writes all keys of the tag, or all but one.
        let is_batch = chance >= 80;
        if if is_batch { at == number && chance < 90 } else { at != number } {
            continue;
        }
        let deletes = if is_batch { worker.random.random_range(0..4) == 0 } else { chance >= 62 };
        let key = table.key(tag, at);
        let (value, action) = if deletes {
            (Value::Null, Action::Delete)
        } else {
            let fresh = serial.fetch_add(1, Ordering::Relaxed);
            let value = format!("{fresh:<bytes$}", bytes = table.value_bytes);
            (json!(fresh), Action::Put { value: value.into(), ttl_ms: None })
        };
        operations.push(Operation { key: key.clone().into(), action });
        written.push((key, value));
    }
    let pending = match written.as_slice() {
        [(key, Value::Null)] => worker.process.invoke("delete", key, Value::Null),
        [(key, value)] => worker.process.invoke("put", key, value.clone()),
        _ => {
            let tag = format!("{}{{{tag}}}", table.letter);
            worker.process.invoke("batch", &tag, json!(written))
        }
    };
    match access.write(Write { operations, ..Write::default() }).await {
        Ok(answer) => pending.ok_with(Value::Null, made(&answer)),
        Err(lost) => lose(pending, &lost),
    }
}

/// Lists the versions of every key through one node.
async fn list_all(context: &Context, table: &Table, access: Access) -> anyhow::Result<()> {
    let process = tokio::sync::Mutex::new(context.history.process());
    for tag in 0..TAGS {
        for number in 0..KEYS_OF_TAG {
            let key = table.key(tag, number);
            until_read("a list of versions", || async { list(&mut *process.lock().await, &access, &key).await })
                .await?;
        }
    }
    Ok(())
}

async fn list(process: &mut Process, access: &Access, key: &str) -> bool {
    let pending = process.invoke("versions", key, Value::Null);
    match access.history(key.to_owned(), VERSIONS).await {
        Ok(page) => {
            let rows = page.body.rows.iter().map(|row| json!([row.timestamp.0, sight(row.value.as_deref())]));
            pending.ok_with(rows.collect(), provenance(&page.header));
            true
        }
        Err(lost) => {
            lose(pending, &lost);
            false
        }
    }
}

//! Times to live: a value is readable until it expires, and never again.
//!
//! Every key is written once, with a time to live of up to some seconds. Clients read it until some seconds after it
//! has expired.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rand::RngExt;
use serde_json::{Value, json};
use trivet_base::types::{Action, Operation, ReadLevel, Write};
use trivet_wire::admin::NewTable;

use super::access::{Access, TableAccess};
use super::worker::{Worker, drive, lose, made, provenance, until_read, with};
use super::{Context, Floors, Workload};
use crate::check::{Verdict, refusals, ttl};
use crate::history::{Extra, History, Process};

const TABLE: &str = "ttl";
const CLIENTS: usize = 8;
/// Times to live, in milliseconds: short enough for most values to expire within the shortest run, and long enough for
/// some reads.
const TTL_MS: std::ops::Range<u64> = 500..4_000;
/// How long a key is still read after it has expired.
const AFTER: Duration = Duration::from_secs(10);
/// Maximum number of keys to read at a time, so that each is read often.
const KEYS_MAX: usize = 60;
/// Number of keys to read through every node at the end.
const FINAL_MAX: usize = 50;

/// The workload `ttl`.
pub struct Lives;

/// A key to read, and the time on the harness's clock at which clients stop reading it.
struct Live {
    key: String,
    until: u64,
}

impl Workload for Lives {
    fn name(&self) -> &'static str {
        "ttl"
    }

    fn promise(&self) -> &'static str {
        "a value is readable for its time to live, not longer, and never comes back"
    }

    fn tables(&self) -> Vec<NewTable> {
        vec![NewTable { history_ms: 5_000, ..NewTable::hash(TABLE, 3) }]
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, TABLE).await?;
            let next = AtomicU64::new(0);
            let lives: Mutex<VecDeque<Live>> = Mutex::default();
            drive(&context, &table_access, CLIENTS, |mut worker| {
                let (next, lives, clock) = (&next, &lives, context.clock);
                async move {
                    while worker.pace.turn().await {
                        let now = clock.now_ns();
                        let key = {
                            let mut lives = lives.lock().unwrap_or_else(PoisonError::into_inner);
                            lives.retain(|live| live.until > now);
                            let full = lives.len() >= KEYS_MAX;
                            let read = !lives.is_empty() && (full || worker.random.random_range(0..100) < 80);
                            read.then(|| lives[worker.random.random_range(0..lives.len())].key.clone())
                        };
                        match key {
                            Some(key) => {
                                let any = worker.random.random_range(0..4) == 0;
                                let level = if any { ReadLevel::Any } else { ReadLevel::Linearizable };
                                read(&mut worker.process, &worker.access, &key, level).await;
                            }
                            None => {
                                let number = next.fetch_add(1, Ordering::Relaxed);
                                let ttl_ms = worker.random.random_range(TTL_MS);
                                let key = format!("t{number}");
                                let until = now + Duration::from_millis(ttl_ms).as_nanos() as u64;
                                let until = until + AFTER.as_nanos() as u64;
                                // Add the key to the list before the write, so that clients also read it before the
                                // write is acknowledged.
                                let live = Live { key: key.clone(), until };
                                lives.lock().unwrap_or_else(PoisonError::into_inner).push_back(live);
                                put(&mut worker, &key, number, ttl_ms).await;
                            }
                        }
                    }
                    Ok(())
                }
            })
            .await
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = TableAccess::open(&context, TABLE).await?;
            let history = context.history.history();
            let mut keys: Vec<String> = history.all("put").map(|(_, operation)| operation.key.clone()).collect();
            keys.drain(..keys.len().saturating_sub(FINAL_MAX));
            for node in 0..table_access.nodes() {
                let access = table_access.bound(node);
                let process = tokio::sync::Mutex::new(context.history.process());
                for key in &keys {
                    until_read("a key", || async {
                        read(&mut *process.lock().await, &access, key, ReadLevel::Linearizable).await
                    })
                    .await?;
                }
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![ttl::check(history), refusals::check(history, &[])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        Floors { ok: vec![("put", 150 * times), ("read", 500 * times)], info_share_max: 0.2 }
    }
}

async fn put(worker: &mut Worker, key: &str, value: u64, ttl_ms: u64) {
    let action = Action::Put { value: value.to_string().into(), ttl_ms: Some(ttl_ms) };
    let operations = vec![Operation { key: key.to_owned().into(), action }];
    let asked = with(Extra::new(), "ttl_ms", ttl_ms);
    let pending = worker.process.invoke_with("put", key, json!(value), asked);
    match worker.access.write(Write { operations, ..Write::default() }).await {
        Ok(answer) => pending.ok_with(json!(value), made(&answer)),
        Err(lost) => lose(pending, &lost),
    }
}

async fn read(process: &mut Process, access: &Access, key: &str, level: ReadLevel) -> bool {
    let level_name = if level == ReadLevel::Any { "any" } else { "linearizable" };
    let pending = process.invoke_with("read", key, Value::Null, with(Extra::new(), "level", level_name));
    match access.read(key.to_owned(), level).await {
        Ok(answer) => {
            let value = answer.body.as_ref().map(|versioned| String::from_utf8_lossy(&versioned.value).into_owned());
            let value =
                value.map_or(Value::Null, |text| text.parse::<u64>().map_or(json!(text), |number| json!(number)));
            let mut extra = provenance(&answer.header);
            if let Some(versioned) = &answer.body {
                extra.insert("version".into(), versioned.timestamp.0.into());
            }
            pending.ok_with(value, extra);
            true
        }
        Err(lost) => {
            lose(pending, &lost);
            false
        }
    }
}

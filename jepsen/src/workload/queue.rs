//! A job queue. Clients put jobs, some of them twice. Workers take them and acknowledge them, some after the end of
//! their leases. At the end, one worker empties the queue.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use rand::RngExt;
use serde_json::{Value, json};
use trivet_client::queue::{Job, NewJob, Queue, TAKE_MAX, Take};
use trivet_wire::admin::NewTable;

use super::access::{Lost, TableAccess};
use super::worker::{drive, lose, until_read};
use super::{Context, Floors, Workload};
use crate::check::{Verdict, queue, refusals};
use crate::history::{History, Process};

const NAME: &str = "jobs";
const TABLE: &str = "queue.jobs";
/// Number of clients, and how many of them are workers.
const CLIENTS: usize = 6;
const WORKERS: usize = 3;
const LEASE: Duration = Duration::from_secs(1);
/// A worker delays some jobs until it has delayed this many more.
const DELAYED_MAX: usize = 2;

/// The workload `queue`.
pub struct Jobs;

impl Workload for Jobs {
    fn name(&self) -> &'static str {
        "queue"
    }

    fn promise(&self) -> &'static str {
        "each job is created once and delivered until it is acknowledged; only its newest token can acknowledge it"
    }

    fn tables(&self) -> Vec<NewTable> {
        vec![NewTable::hash(TABLE, 2)]
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let table_access = &TableAccess::open(&context, TABLE).await?;
            let (shared, next) = (&table_access.queue(NAME)?, &AtomicU64::new(0));
            drive(&context, table_access, CLIENTS, |mut worker| async move {
                // Clones of a handle avoid each other's lanes. One worker has its own handle, so that workers compete.
                let queue = if worker.number == 0 { table_access.queue(NAME)? } else { shared.clone() };
                let mut delayed = VecDeque::new();
                while worker.pace.turn().await {
                    if worker.number >= WORKERS {
                        let number = next.fetch_add(u64::from(worker.random.random_bool(0.8)), Ordering::Relaxed);
                        put(&mut worker.process, &queue, &format!("{{{}}}{number}", number % 5)).await;
                        continue;
                    }
                    for job in take(&mut worker.process, &queue, Take { limit: 4, lease: LEASE, wait: LEASE }).await {
                        if worker.random.random_bool(0.8) {
                            ack(&mut worker.process, &queue, &job).await;
                        } else {
                            delayed.push_back(job);
                        }
                    }
                    while delayed.len() > DELAYED_MAX
                        && let Some(job) = delayed.pop_front()
                    {
                        ack(&mut worker.process, &queue, &job).await;
                    }
                }
                Ok(())
            })
            .await
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let (queue, history) = (&TableAccess::open(&context, TABLE).await?.queue(NAME)?, &context.history);
            until_read("the rest of the queue", || async move {
                let jobs =
                    take(&mut history.process(), queue, Take { limit: TAKE_MAX, lease: LEASE, ..Take::default() })
                        .await;
                let acks = jobs.into_iter().map(|job| async move { ack(&mut history.process(), queue, &job).await });
                futures::future::join_all(acks).await;
                queue.is_empty().await == Ok(true)
            })
            .await
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        Verdict::all(vec![queue::check(history), refusals::check(history, &[])])
    }

    fn floors(&self, short: bool) -> Floors {
        let times = if short { 1 } else { 3 };
        Floors { ok: vec![("put", 150 * times), ("ack", 100 * times)], info_share_max: 0.2 }
    }
}

async fn put(process: &mut Process, queue: &Queue, key: &str) {
    let pending = process.invoke("put", key, Value::Null);
    match queue.put(NewJob::new(key, "").attempts(u32::MAX)).await {
        Ok(created) => pending.ok(json!(created)),
        Err(error) => lose(pending, &Lost::of_write(error)),
    }
}

async fn take(process: &mut Process, queue: &Queue, take: Take) -> Vec<Job> {
    let pending = process.invoke("take", NAME, Value::Null);
    let taken = queue.take(&take).await;
    match &taken {
        Ok(jobs) => pending.ok(jobs.iter().map(|job| json!([job.key, job.token, job.attempts])).collect()),
        Err(error) => lose(pending, &Lost::of_write(error.clone())),
    }
    taken.unwrap_or_default()
}

async fn ack(process: &mut Process, queue: &Queue, job: &Job) {
    let pending = process.invoke("ack", &job.key, json!(job.token));
    match queue.ack(&job.receipt()).await {
        Ok(_) => pending.ok(json!(job.token)),
        Err(error) => lose(pending, &Lost::of_write(error)),
    }
}

//! The requests on queues, and the workers that run in the background.

use std::collections::HashMap;
use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Value, json};
use trivet_base::runtime::{Task, spawn};
use trivet_base::types::{Error, Result};
use trivet_client::Client;
use trivet_client::queue::{Job, NewJob, Queue, Work};

use crate::fields::{bytes, duration, list, show, text};

const RETRY_AFTER: Duration = Duration::from_millis(10);

type Events = Arc<Mutex<Vec<String>>>;

pub async fn call(client: &Client, request: &Value) -> Result<Value> {
    let queue = client.queue(text(&request["queue"]))?;
    match text(&request["op"]) {
        "queue_put" if request["replace"] == true => queue.replace(new_job(request)).await.map(|_| Value::Null),
        "queue_put" => queue.put(new_job(request)).await.map(|_| Value::Null),
        "queue_put_many" => Ok(queue.put_many(list(&request["jobs"]).iter().map(new_job).collect()).await?.into()),
        "queue_cancel" => queue.cancel(text(&request["key"])).await.map(|_| Value::Null),
        "queue_get" => {
            let job = queue.get(text(&request["key"])).await?;
            Ok(json!({ "state": job.state.as_str(), "body": show(&job.body), "attempts": job.attempts }))
        }
        "queue_counts" => Ok(json!({ "ready": queue.count(None).await?.ready })),
        "queue_work" => work(&queue, request["count"].as_u64().expect("a count")).await,
        other => panic!("the protocol has no request {other}"),
    }
}

fn new_job(fields: &Value) -> NewJob {
    NewJob::new(text(&fields["key"]), bytes(&fields["body"])).after(duration(&fields["delay_ms"]).unwrap_or_default())
}

async fn work(queue: &Queue, count: u64) -> Result<Value> {
    let (work, bodies) = (Work::default(), Mutex::new(Vec::new()));
    let worked = queue.work(&work, |job| {
        let mut bodies = bodies.lock();
        bodies.push(show(&job.body));
        if bodies.len() as u64 == count {
            work.stop.cancel();
        }
        async { Ok::<(), Error>(()) }
    });
    worked.await?;
    Ok(bodies.into_inner().into())
}

/// The running workers, by their names.
#[derive(Clone, Default)]
pub struct Workers(Arc<Mutex<HashMap<String, Worker>>>);

struct Worker {
    work: Work,
    events: Events,
    task: Task<Result<()>>,
}

impl Workers {
    pub fn start(&self, client: &Client, request: &Value) -> Result<Value> {
        let queue = client.queue(text(&request["queue"]))?;
        let lease = duration(&request["lease_ms"]).expect("a lease");
        let work = Work { concurrency: 1, lease, retry_after: Some(RETRY_AFTER), ..Work::default() };
        let events = Events::default();
        let task = spawn({
            let (work, events) = (work.clone(), events.clone());
            async move { queue.work(&work, |job| handle(job, events.clone())).await }
        });
        self.0.lock().insert(text(&request["name"]).to_owned(), Worker { work, events, task });
        Ok(Value::Null)
    }

    pub fn events(&self, name: &str) -> Value {
        self.0.lock()[name].events.lock().clone().into()
    }

    pub async fn stop(&self, name: &str) -> Result<Value> {
        let worker = self.0.lock().remove(name).expect("a running worker");
        worker.work.stop.cancel();
        worker.task.await.expect("the worker does not panic").map(|()| Value::Null)
    }
}

/// Records an event when the worker drops the handler.
struct OnDrop(Events, String);

impl Drop for OnDrop {
    fn drop(&mut self) {
        self.0.lock().push(self.1.clone());
    }
}

async fn handle(job: Job, events: Events) -> Result<()> {
    match (job.attempts, &job.body[..]) {
        (1, b"hang") => {
            events.lock().push(format!("started {}", job.key));
            let _lost = OnDrop(events, format!("lost {}", job.key));
            pending::<()>().await;
        }
        (1, b"cancelled") => {
            let subtask = spawn(pending::<()>());
            subtask.abort();
            subtask.await.expect("the scenario lets this handler panic");
        }
        _ => events.lock().push(format!("done {}", job.key)),
    }
    Ok(())
}

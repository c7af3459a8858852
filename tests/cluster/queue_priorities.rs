//! Priorities of jobs, and changes of their due times.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::try_join_all;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use trivet_base::runtime::Clock;
use trivet_base::types::{Action, Operation, Reason, ScanBounds, Transaction};
use trivet_client::Client;
use trivet_client::queue::{Due, Job, LEASE_MIN, NewJob, Queue, Reschedule, State, TAKE_MAX, Take};
use trivet_wire::proto::queue::v1::{self, queue_client::QueueClient, reschedule_request};

use crate::harness::{Cluster, client_options, eventually, now_ms, refused, rounds};
use crate::queues::{HOUR, start};

const KEYS: u32 = 24;

async fn take(queue: &Queue, limit: usize) -> Vec<Job> {
    queue.take(&Take { limit, lease: HOUR, ..Take::default() }).await.expect("taken")
}

async fn first(queue: &Queue) -> String {
    take(queue, 1).await.pop().expect("a job").key
}

async fn put(queue: &Queue, key: &str, priority: u32) {
    assert_eq!(queue.put(NewJob::new(key, "").priority(priority)).await, Ok(true));
}

async fn rows(client: &Client, queue: &str, prefix: &'static str) -> Vec<bytes::Bytes> {
    let rows = client.table(format!("queue.{queue}")).scan(ScanBounds::Prefix(prefix.into())).collect().await;
    rows.expect("scanned").into_iter().map(|row| row.key).collect()
}

/// A job in the model. Each has two attempts.
struct Known {
    state: State,
    priority: u32,
    is_delayed: bool,
    delivery: Option<Job>,
}

#[derive(Default)]
struct Model(BTreeMap<String, Known>);

impl Model {
    async fn take(&mut self, queue: &Queue, limit: usize) {
        let due = self.0.values().filter(|job| job.state == State::Waiting && !job.is_delayed);
        let mut expected: Vec<u32> = due.map(|job| job.priority).collect();
        expected.sort_unstable_by(|one, other| other.cmp(one));
        expected.truncate(limit);
        let jobs = take(queue, limit).await;
        assert_eq!(jobs.iter().map(|job| job.priority).collect::<Vec<_>>(), expected);
        for job in jobs {
            let known = self.0.get_mut(&job.key).expect("a known job");
            assert_eq!((known.state, known.is_delayed, known.priority), (State::Waiting, false, job.priority));
            (known.state, known.delivery) = (State::Leased, Some(job));
        }
    }

    /// Makes a step that the state of a random job allows.
    async fn change(&mut self, queue: &Queue, random: &mut SmallRng) {
        let key = random.random_range(0..KEYS).to_string();
        let (priority, is_delayed) = ([0, 0, 1, 5, 9][random.random_range(0..5)], random.random_bool(0.25));
        let delay = if is_delayed { HOUR } else { Duration::ZERO };
        let Some(known) = self.0.get_mut(&key) else {
            queue.replace(NewJob::new(&*key, "").priority(priority).after(delay).attempts(2)).await.expect("put");
            self.0.insert(key, Known { state: State::Waiting, priority, is_delayed, delivery: None });
            return;
        };
        let receipt = known.delivery.as_ref().map(Job::receipt);
        let job = match (known.state, receipt, random.random_range(0..5)) {
            (State::Leased, Some(receipt), 0) => queue.ack(&receipt).await,
            (State::Leased, Some(receipt), 1) => queue.renew(&receipt, 2 * HOUR).await,
            (State::Leased, Some(receipt), _) => {
                known.is_delayed = is_delayed;
                queue.fail(&receipt, "", Some(delay)).await
            }
            (_, _, 0) => queue.cancel(&key).await,
            (State::Dead, ..) => {
                known.is_delayed = false;
                queue.revive(&key).await
            }
            (_, _, 1) => {
                known.priority = priority;
                queue.reschedule(&key, &Reschedule { due: None, priority: Some(priority) }).await
            }
            _ => {
                known.is_delayed = is_delayed;
                queue.reschedule(&key, &Reschedule { due: Some(Due::After(delay)), priority: None }).await
            }
        };
        let job = job.expect("changed");
        assert_eq!(job.priority, known.priority, "{job:?}");
        known.state = job.state;
        if matches!(job.state, State::Done | State::Cancelled) {
            self.0.remove(&key);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn takes_return_the_highest_priorities_of_all_shards_although_a_node_is_killed() {
    let (mut cluster, client, queue) = start(3).await;
    cluster.create_hash_table("queue.q", 4).await;
    // Each handle remembers its own scans, and must notice the changes that the other one makes.
    let handles = [queue, client.queue("q").expect("a valid name")];
    let (mut model, mut random, steps) = (Model::default(), SmallRng::seed_from_u64(1), rounds(400));
    for step in 0..steps {
        if step == steps / 2 {
            let (leader, _) = cluster.leader("queue.q", "k").await;
            cluster.kill(leader);
        }
        let queue = &handles[random.random_range(0..2)];
        if random.random_bool(0.2) {
            model.take(queue, [1, 1, 3][random.random_range(0..3)]).await;
        } else {
            model.change(queue, &mut random).await;
        }
    }
    model.take(&handles[0], TAKE_MAX).await;
    for key in model.0.keys() {
        handles[0].cancel(key).await.expect("cancelled");
    }
    assert!(rows(&client, "q", "priority/").await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn priorities_and_due_times_hold_for_every_way_to_put_a_job() {
    let (cluster, client, _) = start(1).await;
    a_queue_without_priorities_has_no_rows_for_them(&client).await;
    a_job_keeps_its_priority_after_its_lease_has_ended(&client).await;
    a_take_passes_the_rows_that_an_older_worker_has_left(&client).await;
    a_handle_announces_a_priority_again_in_a_new_table(&client).await;
    cluster.create_hash_table("t", 1).await;
    a_transaction_creates_a_queue_with_priorities(&client).await;
    grpc_reschedules_jobs_and_lists_queues(QueueClient::new(cluster.bare(1))).await;

    a_slow_take_leases_no_job_twice(&cluster, &client).await;

    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    for line in ["put cli low", "put cli high --priority 3 --after 1h", "reschedule cli high --at 2001-01-01T00:00:00Z"]
    {
        run(&format!("queue {line}")).ok();
    }
    let taken = run("queue take cli").ok();
    assert!(taken.contains("PRIORITY") && taken.contains("high"), "{taken}");
    let wrong = ["high --after 1h", "none --after 1h", "low", "low --priority 10"];
    assert_eq!(wrong.map(|line| run(&format!("queue reschedule cli {line}")).code), [3, 3, 2, 1]);
}

async fn a_queue_without_priorities_has_no_rows_for_them(client: &Client) {
    let queue = client.queue("plain").expect("a valid name");
    put(&queue, "k", 0).await;
    assert_eq!(first(&queue).await, "k");
    let refusal = queue.reschedule("k", &Reschedule { due: None, priority: Some(1) }).await;
    assert_eq!(refusal.map_err(|error| error.reason), Err(Reason::PreconditionFailed));
    assert!(rows(client, "plain", "priorit").await.is_empty() && rows(client, "plain", "stamp").await.is_empty());
}

async fn a_job_keeps_its_priority_after_its_lease_has_ended(client: &Client) {
    let queue = client.queue("expired").expect("a valid name");
    put(&queue, "{lane}low", 0).await;
    put(&queue, "{lane}high", 1).await;
    let taken = queue.take(&Take { lease: LEASE_MIN, ..Take::default() }).await.expect("taken");
    eventually("the lease ends", || async { if now_ms() > taken[0].due_ms { Ok(()) } else { Err("not yet") } }).await;
    assert_eq!([first(&queue).await, first(&queue).await], ["{lane}high", "{lane}low"]);
}

/// A job is in two schedules, and its lease may end before the take reaches the second one.
async fn a_slow_take_leases_no_job_twice(cluster: &Cluster, client: &Client) {
    let queue = client.queue("slow").expect("a valid name");
    for number in 0..20 {
        put(&queue, &number.to_string(), 1).await;
    }
    let begun_ms = now_ms() + 600_000;
    let ((clock, time), options) = (Clock::manual(begun_ms), client_options());
    let worker = Client::connect_with(&cluster.endpoints(), options, clock).await.expect("connected");
    let (worker, all) = (worker.queue("slow").expect("a valid name"), Take { limit: TAKE_MAX, ..Take::default() });
    let end_leases = async {
        while queue.count(None).await.expect("counted").leased == 0 {}
        time.set_wall_ms(begun_ms + all.lease.as_millis() as u64);
    };
    let jobs = futures::future::join(worker.take(&all), end_leases).await.0.expect("taken");
    assert!(!jobs.is_empty() && jobs.iter().all(|job| job.attempts == 1), "{jobs:?}");
}

/// A worker of 0.3.0 knows only the rows `job/` and `due/`.
async fn a_take_passes_the_rows_that_an_older_worker_has_left(client: &Client) {
    let (queue, table) = (client.queue("mixed").expect("a valid name"), client.table("queue.mixed"));
    put(&queue, "{lane}0", 2).await;
    try_join_all((1..100).map(|number| queue.put(NewJob::new(format!("{{lane}}{number}"), "").priority(2))))
        .await
        .expect("put");
    let known = [rows(client, "mixed", "job/").await, rows(client, "mixed", "due/").await].concat();
    assert_eq!(known.len(), 200, "an older worker finds every job");
    try_join_all(known.into_iter().map(|key| table.delete(key))).await.expect("deleted");
    for (key, priority) in [("{lane}low", 0), ("{lane}x", 2), ("{lane}y", 2)] {
        put(&queue, key, priority).await;
    }
    assert_eq!([first(&queue).await, first(&queue).await, first(&queue).await], ["{lane}x", "{lane}y", "{lane}low"]);
    assert_eq!(rows(client, "mixed", "priority/").await.len(), 2);
}

async fn a_handle_announces_a_priority_again_in_a_new_table(client: &Client) {
    let queue = client.queue("dropped").expect("a valid name");
    put(&queue, "old", 1).await;
    client.admin().drop_table("queue.dropped", false).await.expect("dropped");
    put(&queue, "{lane}a", 0).await;
    put(&queue, "{lane}b", 1).await;
    assert_eq!(first(&queue).await, "{lane}b");
}

async fn a_transaction_creates_a_queue_with_priorities(client: &Client) {
    let queue = client.queue("joint").expect("a valid name");
    let jobs = [("{lane}a", 0), ("{lane}b", 1), ("{lane}c", 2)];
    let jobs = jobs.map(|(key, priority)| (queue.clone(), NewJob::new(key, "").priority(priority)));
    let operations = vec![("t".to_owned(), Operation { key: "k".into(), action: Action::Delete })];
    let committed = client.commit_with_jobs(Transaction { operations, ..Transaction::default() }, &jobs).await;
    assert!(committed.expect("an outcome").body.applied);
    let keys: Vec<String> = take(&queue, 3).await.into_iter().map(|job| job.key).collect();
    assert_eq!(keys, ["{lane}c", "{lane}b", "{lane}a"]);
}

async fn grpc_reschedules_jobs_and_lists_queues(mut node: QueueClient<tonic::transport::Channel>) {
    let (queue, key) = (|| "grpc".to_owned(), || "k".to_owned());
    let take = v1::TakeRequest { queue: queue(), existing: true, ..Default::default() };
    for _ in 0..2 {
        refused(node.take(take.clone()).await, "UNKNOWN_TABLE");
    }
    let put = v1::PutRequest { queue: queue(), key: key(), priority: 4, ..Default::default() };
    refused(node.put(v1::PutRequest { priority: u32::MAX, ..put.clone() }).await, "INVALID_REQUEST");
    node.put(put).await.expect("put");
    let change = |due| v1::RescheduleRequest { queue: queue(), key: key(), due, priority: None };
    for due in [None, Some(reschedule_request::Due::DueMs(u64::MAX)), Some(reschedule_request::Due::DelayMs(u64::MAX))]
    {
        refused(node.reschedule(change(due)).await, "INVALID_REQUEST");
    }
    let due_ms = now_ms() + 3_600_000;
    let later = node.reschedule(change(Some(reschedule_request::Due::DueMs(due_ms)))).await.expect("changed");
    assert_eq!((later.get_ref().due_ms, later.get_ref().priority), (due_ms, 4));
    assert_eq!(node.take(take.clone()).await.expect("taken").into_inner().jobs, []);

    let page = v1::ListRequest { after: Some("dropped".into()), limit: 2, count_limit: 0 };
    let listed = node.list(page.clone()).await.expect("listed").into_inner();
    let counts =
        listed.queues.iter().map(|info| (&*info.name, info.counts.map(|counts| (counts.leased, counts.delayed))));
    assert_eq!(counts.collect::<Vec<_>>(), [("expired", Some((2, 0))), ("grpc", Some((0, 1)))]);
    let rest = node.list(v1::ListRequest { after: listed.next, limit: 3, ..page }).await.expect("listed").into_inner();
    assert_eq!((rest.queues.len(), rest.next), (3, None));

    node.reschedule(change(Some(reschedule_request::Due::DelayMs(0)))).await.expect("changed");
    assert_eq!(node.take(take).await.expect("taken").into_inner().jobs.len(), 1);
}

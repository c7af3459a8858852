//! A producer and three workers use a queue during the faults.
//!
//! The producer's clock is slow, so it schedules jobs in the workers' past. Workers acknowledge, fail, renew or forget
//! their jobs, often after the lease has ended. After the faults they empty the queue, and [`Book::judge`] compares all
//! answers with the final jobs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Task, sleep, spawn, timeout};
use trivet_base::types::Reason;
use trivet_client::Client;
use trivet_client::queue::{Job, NewJob, Queue, Receipt, State, Take};

use super::entropy::Random;
use super::network::Network;
use super::run::{Clients, Report, connect};

const NAME: &str = "jobs";
/// The host of the producer, and the error of its clock.
const HOST: u64 = 301;
const SKEW_MS: i64 = -3_000;
const WORKERS: usize = 3;
const JOBS_MAX: u64 = 200;
const ATTEMPTS: u32 = 3;
const LEASE: Duration = Duration::from_millis(500);
const PAUSE: Duration = Duration::from_millis(30);
/// Time limit for the workers to empty the queue, once the cluster has recovered.
const EMPTY_WITHIN: Duration = Duration::from_secs(90);

/// The answers about each job, by key.
#[derive(Clone, Default)]
struct Book(Arc<Mutex<BTreeMap<String, Entry>>>);

#[derive(Clone, Debug, Default)]
struct Entry {
    /// Whether a put has succeeded, and how many puts have created the job.
    is_put: bool,
    created: u32,
    /// The token and the attempt of each delivery.
    deliveries: Vec<(u64, u32)>,
    /// The tokens whose acknowledgement has succeeded, and those whose acknowledgement may have.
    acked: BTreeSet<u64>,
    maybe_acked: BTreeSet<u64>,
}

/// The running producer and workers.
pub struct Queueing {
    book: Book,
    producer: Task<()>,
    workers: Vec<Task<()>>,
}

impl Queueing {
    /// Starts the producer, which ends at `stop`, and the workers.
    pub fn begin(
        seed: u64,
        (network, nodes): (&Network, Vec<String>),
        clients: &Clients,
        stop: &Arc<AtomicBool>,
        report: &Report,
    ) -> Queueing {
        let (book, scope) = (Book::default(), Scope::start());
        network.place(scope, HOST);
        scope.set_skew_ms(SKEW_MS);
        let producer = scope.spawn(book.clone().produce(nodes, Random::new(seed, 400), stop.clone()));
        let workers = clients.iter().take(WORKERS).zip(401..).map(|((scope, client), stream)| {
            scope.spawn(book.clone().work(queue_of(client), Random::new(seed, stream), report.clone()))
        });
        Queueing { workers: workers.collect(), book, producer }
    }

    /// Waits until the queue is empty, and judges the answers. The faults must be over.
    pub async fn finish(self, client: &Client, report: &Report) -> Result<(), String> {
        let queue = queue_of(client);
        let emptied = async {
            self.producer.await.expect("the producer does not panic");
            while queue.is_empty().await != Ok(true) {
                sleep(LEASE).await;
            }
        };
        timeout(EMPTY_WITHIN, emptied).await.ok_or("the workers do not empty the queue")?;
        self.workers.iter().for_each(Task::abort);
        self.book.judge(&queue, report).await
    }
}

fn queue_of(client: &Client) -> Queue {
    client.queue(NAME).expect("a valid name")
}

impl Book {
    fn note<T>(&self, key: &str, change: impl FnOnce(&mut Entry) -> T) {
        change(self.0.lock().entry(key.to_owned()).or_default());
    }

    async fn produce(self, nodes: Vec<String>, mut random: Random, stop: Arc<AtomicBool>) {
        let queue = queue_of(&connect(&nodes, Default::default()).await);
        for number in (0..JOBS_MAX).take_while(|_| !stop.load(Ordering::Relaxed)) {
            let number = if random.per_mille(200) { random.within(0, number) } else { number };
            // Most jobs share a lane, which makes the lane busy and lets the workers compete.
            let key = if number % 4 == 0 { number.to_string() } else { format!("{{busy}}{number}") };
            let delay = Duration::from_secs(*random.pick(&[0, 0, 0, 4]));
            if let Ok(created) = queue.put(NewJob::new(&*key, key.clone()).after(delay).attempts(ATTEMPTS)).await {
                self.note(&key, |entry| (entry.is_put, entry.created) = (true, entry.created + u32::from(created)));
            }
            sleep(random.span(Duration::ZERO, PAUSE)).await;
        }
    }

    async fn work(self, queue: Queue, mut random: Random, report: Report) {
        loop {
            let take = Take { limit: *random.pick(&[1, 8, 8]), lease: LEASE, wait: Duration::from_secs(5) };
            for job in queue.take(&take).await.unwrap_or_default() {
                assert_eq!(job.body, job.key, "the body of a job has changed");
                self.note(&job.key, |entry| entry.deliveries.push((job.token, job.attempts)));
                spawn(self.clone().handle(queue.clone(), job, Random::new(random.next(), 0), report.clone()));
            }
            sleep(PAUSE).await;
        }
    }

    async fn handle(self, queue: Queue, job: Job, mut random: Random, report: Report) {
        let receipt = if random.per_mille(500) { job.receipt() } else { Receipt::new(&*job.key, job.token) };
        match random.below(10) {
            0 => return,
            1 => return drop(queue.fail(&receipt, "for a test", Some(PAUSE)).await),
            2 => drop(queue.renew(&receipt, LEASE).await),
            3 | 4 => sleep(random.span(LEASE, 3 * LEASE)).await,
            _ => {}
        }
        self.note(&job.key, |entry| entry.maybe_acked.insert(job.token));
        match queue.ack(&receipt).await {
            Ok(_) => self.note(&job.key, |entry| entry.acked.insert(job.token)),
            Err(error) if error.kind().leaves_open() => {}
            Err(error) => {
                self.note(&job.key, |entry| entry.maybe_acked.remove(&job.token));
                if error.reason == Reason::PreconditionFailed {
                    report.count("acknowledgements with old tokens refused");
                }
            }
        }
    }

    async fn judge(&self, queue: &Queue, report: &Report) -> Result<(), String> {
        let entries = self.0.lock().clone();
        let jobs = futures::future::join_all(entries.keys().map(|key| queue.get(key))).await;
        for ((key, mut entry), job) in entries.into_iter().zip(jobs) {
            let job = job.map_err(|error| format!("job {key} cannot be read: {error}"))?;
            entry.deliveries.sort_unstable();
            let is_newest = entry.deliveries.last().is_some_and(|(token, _)| *token == job.token);
            let fault = match job.state {
                _ if entry.created > 1 => "was created twice",
                _ if !entry.deliveries.is_sorted_by(|one, next| one.0 < next.0 && one.1 < next.1) => {
                    "has deliveries whose tokens and attempts do not grow together"
                }
                _ if entry.acked.iter().any(|token| *token != job.token) => "was acknowledged with an old token",
                State::Done if is_newest && entry.maybe_acked.contains(&job.token) => {
                    report.count("jobs done");
                    continue;
                }
                State::Dead if job.attempts == ATTEMPTS && entry.acked.is_empty() => {
                    report.count("dead letters");
                    continue;
                }
                // A put with an unknown outcome may take effect after the workers have stopped.
                State::Waiting | State::Leased if !entry.is_put => continue,
                State::Waiting | State::Leased => "is lost: no worker finds it",
                _ => "has a state that no answer explains",
            };
            return Err(format!("job {key} {fault}: {job:?}, {entry:?}"));
        }
        Ok(())
    }
}

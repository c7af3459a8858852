//! Clients that write continuously and check the results.
//!
//! Each worker owns one counter, one register and one value that only it swaps, so it knows what they must hold. The
//! counter must contain each acknowledged increment once, the register must hold the last acknowledged value, and each
//! swap must find the value that the worker last wrote. One call in 40 scans the whole table, which must show each key
//! once. The report distinguishes failed calls, lost effects, doubled effects and stale reads. Meanwhile a follower
//! reads the table's changes and must receive every version.
//!
//! A load runs until it has made enough calls, and its calls have a long deadline, so a slow machine does not change its
//! verdict. Tests of the slice `timing` judge availability with `Load::through(cluster.default_client().await, …)`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::task::JoinHandle;
use trivet_base::types::{Result, ScanBounds, Test};
use trivet_client::{Client, Table};

use crate::follower::Follower;
use crate::harness::{Cluster, client_options, count_reaches, eventually};

/// A worker repeats this many kinds of calls: an increment, a put, a swap and a get.
const CYCLE: u64 = 4;

/// One call in this many scans the whole table.
const SCAN_EVERY: u64 = 40;

/// Workers and a follower that run until [`Load::finish`].
pub struct Load {
    stopping: Arc<AtomicBool>,
    workers: Vec<JoinHandle<Worker>>,
    /// Number of calls that each worker has completed.
    completed: Vec<Arc<AtomicU64>>,
    follower: Follower,
    client: Client,
    table: String,
}

/// Calls of one worker, and the results that were acknowledged to it.
struct Worker {
    number: usize,
    calls: u64,
    increments: u64,
    last_value: u64,
    last_swap: u64,
    /// Whether the outcome of the last swap is unknown. The swap may then have taken effect.
    swap_open: bool,
    failures: Vec<String>,
    wrong: Vec<String>,
    longest_call: Duration,
}

/// Results of all calls.
#[derive(Debug)]
pub struct Report {
    pub calls: u64,
    pub failures: Vec<String>,
    pub wrong: Vec<String>,
    pub longest_call: Duration,
}

impl Load {
    /// Starts workers and a follower on a table.
    pub async fn start(cluster: &Cluster, table: &str, workers: usize) -> Load {
        Load::through(connect(cluster).await, table, workers).await
    }

    /// Like [`Load::start`], with this client.
    pub async fn through(client: Client, table: &str, workers: usize) -> Load {
        let stopping = Arc::new(AtomicBool::new(false));
        let follower = Follower::start(&client.table(table)).await;
        let completed: Vec<Arc<AtomicU64>> = (0..workers).map(|_| Arc::default()).collect();
        let spawn = |number: usize| {
            tokio::spawn(work(client.table(table), number, stopping.clone(), completed[number].clone()))
        };
        let workers = (0..workers).map(spawn).collect();
        Load { stopping, workers, completed, follower, client, table: table.to_owned() }
    }

    /// Waits until every worker has begun and completed a further cycle of calls.
    pub async fn progress(&self) {
        for (completed, before) in self.completed.iter().zip(self.calls()) {
            // One call may have begun already.
            count_reaches(completed, before + 1 + CYCLE).await;
        }
    }

    fn calls(&self) -> Vec<u64> {
        self.completed.iter().map(|calls| calls.load(Ordering::Relaxed)).collect()
    }

    /// Runs until the workers have made `calls_min` calls in all, and some after the last fault. Then asserts that no call
    /// failed and no effect was lost or doubled.
    pub async fn assert_flawless(self, calls_min: u64) -> Report {
        self.progress().await;
        while self.calls().iter().sum::<u64>() < calls_min {
            self.progress().await;
        }

        let report = self.finish().await;
        println!("  {} calls, longest {:?}", report.calls, report.longest_call);
        assert!(
            report.failures.is_empty(),
            "{} calls failed, first: {:?}",
            report.failures.len(),
            report.failures.first()
        );
        assert!(report.wrong.is_empty(), "{:?}", report.wrong);
        report
    }

    /// Stops the workers and compares the stored values with what was acknowledged.
    pub async fn finish(self) -> Report {
        self.stopping.store(true, Ordering::Relaxed);
        let table = self.client.table(self.table.as_str());
        let mut report = Report { calls: 0, failures: Vec::new(), wrong: Vec::new(), longest_call: Duration::ZERO };
        let mut keys = Vec::new();
        for worker in self.workers {
            let worker = worker.await.expect("a worker does not panic");
            let number = worker.number;
            let counter = eventually("the counter can be read", || table.get(counter_key(number))).await;
            let register = eventually("the register can be read", || table.get(register_key(number))).await;
            let counted = counter.body.map_or(0, |found| number_in(&found.value));
            let stored = register.body.map_or(0, |found| number_in(&found.value));
            report.wrong.extend(wrong_values(&worker, counted, stored));
            let swapped = eventually("the swapped value can be read", || table.get(swap_key(number))).await;
            let swapped = swapped.body.map_or(0, |found| number_in(&found.value));
            if swapped != worker.last_swap && !worker.swap_open {
                report.wrong.push(format!("swapped {number} holds {swapped}, last acknowledged {}", worker.last_swap));
            }
            report.calls += worker.calls;
            report.failures.extend(worker.failures);
            report.wrong.extend(worker.wrong);
            report.longest_call = report.longest_call.max(worker.longest_call);
            keys.extend([counter_key(number), register_key(number), swap_key(number)]);
        }
        report.wrong.extend(self.follower.finish(&keys).await);
        report
    }
}

/// Differences between stored values and what was acknowledged to a worker. Each failed call may have taken effect
/// once.
fn wrong_values(worker: &Worker, counted: u64, stored: u64) -> Vec<String> {
    let number = worker.number;
    let unknown = worker.failures.len() as u64;
    let mut broken = Vec::new();
    if counted < worker.increments {
        broken.push(format!("counter {number} lost increments: {counted}, acknowledged {}", worker.increments));
    }
    if counted > worker.increments + unknown {
        broken.push(format!("counter {number} doubled increments: {counted}, acknowledged {}", worker.increments));
    }
    if stored < worker.last_value {
        broken.push(format!("register {number} lost a write: {stored}, last acknowledged {}", worker.last_value));
    }
    if stored > worker.last_value && unknown == 0 {
        broken.push(format!("register {number} holds {stored}, last acknowledged {}", worker.last_value));
    }
    broken
}

/// Connects a client whose calls have a long deadline.
pub async fn connect(cluster: &Cluster) -> Client {
    Client::connect(&cluster.endpoints(), client_options()).await.expect("the client finds the cluster")
}

fn counter_key(number: usize) -> String {
    format!("counter-{number}")
}

fn register_key(number: usize) -> String {
    format!("register-{number}")
}

fn swap_key(number: usize) -> String {
    format!("swapped-{number}")
}

fn number_in(value: &[u8]) -> u64 {
    std::str::from_utf8(value).ok().and_then(|text| text.parse().ok()).expect("a decimal number was written")
}

async fn work(table: Table, number: usize, stopping: Arc<AtomicBool>, completed: Arc<AtomicU64>) -> Worker {
    let mut worker = Worker {
        number,
        calls: 0,
        increments: 0,
        last_value: 0,
        last_swap: 0,
        swap_open: false,
        failures: Vec::new(),
        wrong: Vec::new(),
        longest_call: Duration::ZERO,
    };
    while !stopping.load(Ordering::Relaxed) {
        let began = Instant::now();
        let call = worker.calls;
        let result = match call % CYCLE {
            _ if call % SCAN_EVERY == SCAN_EVERY - 1 => worker.scan(&table).await,
            0 => table.increment(counter_key(number), 1).await.map(|_| worker.increments += 1),
            1 => table.put(register_key(number), call.to_string()).await.map(|_| worker.last_value = call),
            2 => worker.swap(&table, call).await,
            _ => table.get(register_key(number)).await.map(|found| {
                let seen = found.body.map_or(0, |found| number_in(&found.value));
                if seen < worker.last_value {
                    worker.wrong.push(format!("register {number}: read {seen} after {}", worker.last_value));
                }
            }),
        };
        worker.calls += 1;
        completed.store(worker.calls, Ordering::Relaxed);
        worker.longest_call = worker.longest_call.max(began.elapsed());
        if let Err(error) = result {
            worker.failures.push(format!("after {:?}: {error}", began.elapsed()));
        }
    }
    worker
}

impl Worker {
    /// Replaces the value that only this worker changes, on condition that it is still what the worker last wrote.
    async fn swap(&mut self, table: &Table, next: u64) -> Result<()> {
        let key = swap_key(self.number);
        if self.swap_open {
            self.last_swap = table.get(key.clone()).await?.body.map_or(0, |found| number_in(&found.value));
        }
        let expected = match self.last_swap {
            0 => Test::Absent,
            last => Test::Value(last.to_string().into()),
        };
        self.swap_open = true;
        let swapped = table.compare_and_swap(key, expected, Some(next.to_string().into())).await?.body;
        self.swap_open = false;
        if swapped.applied {
            self.last_swap = next;
        } else {
            let text = format!("swap {} from {} refused: {:?} is there", self.number, self.last_swap, swapped.observed);
            self.wrong.push(text);
            self.swap_open = true;
        }
        Ok(())
    }

    /// Checks that a scan shows each key of the table once, including the keys of this worker.
    async fn scan(&mut self, table: &Table) -> Result<()> {
        let rows = table.scan(ScanBounds::All).collect().await?;
        let mut seen = BTreeSet::new();
        for row in &rows {
            if !seen.insert(&row.key) {
                self.wrong.push(format!("a scan shows {:?} twice", row.key));
            }
        }
        let number = self.number;
        for key in [counter_key(number), register_key(number), swap_key(number)] {
            if !seen.contains(&bytes::Bytes::from(key.clone())) {
                self.wrong.push(format!("a scan of {} rows does not show {key}", rows.len()));
            }
        }
        Ok(())
    }
}

#[test]
fn the_load_test_distinguishes_lost_from_doubled_writes() {
    let worker = |failures: usize| Worker {
        number: 0,
        calls: 30,
        increments: 10,
        last_value: 28,
        last_swap: 0,
        swap_open: false,
        failures: vec!["unknown".to_owned(); failures],
        wrong: Vec::new(),
        longest_call: Duration::ZERO,
    };
    assert!(wrong_values(&worker(0), 10, 28).is_empty());
    assert!(wrong_values(&worker(0), 9, 28)[0].contains("lost increments"));
    assert!(wrong_values(&worker(0), 11, 28)[0].contains("doubled"));
    assert!(wrong_values(&worker(0), 10, 25)[0].contains("lost a write"));
    assert!(wrong_values(&worker(0), 10, 31)[0].contains("holds 31"));
    assert!(wrong_values(&worker(1), 11, 31).is_empty(), "one unknown call may have counted");
    assert!(wrong_values(&worker(1), 12, 28)[0].contains("doubled"));
}

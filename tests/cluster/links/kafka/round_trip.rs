//! Table → topic → table under faults.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use rdkafka::types::RDKafkaApiKey::Produce;
use rdkafka::types::RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS;
use rustix::process::Signal;
use tokio_util::sync::CancellationToken;
use trivet_client::Table;

use super::case::{rows, sink, source};
use super::mock::Mock;
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::links::records::assert_same;
use crate::links::site::Site;
use crate::load::connect;

const PARTITIONS: i32 = 6;
const PAUSE: Duration = Duration::from_millis(5);

#[derive(Clone, Copy, Debug)]
pub enum Fault {
    KilledRunner,
    FrozenRunner,
    KilledNode,
    NewLeaders,
    Sweep,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice kafka"]
async fn a_table_that_travels_through_a_topic_ends_equal_after_faults() {
    run(0, 1, &[Fault::NewLeaders, Fault::Sweep, Fault::KilledRunner]).await;
}

/// A cluster with the tables `trip` and `trip_copy`.
pub async fn site(mock: &Mock, nodes: u64, shards: u32) -> Site {
    let cluster = Cluster::of(nodes).await;
    for table in ["trip", "trip_copy"] {
        cluster.create_hash_table(table, shards).await;
    }
    Site::with(cluster, &mock.connection("trip")).await
}

pub fn create_links(site: &Site) {
    site.create(&(sink("trip") + &source("trip", "trip_copy"))).ok();
}

pub fn wait(site: &Site) {
    for link in ["trip", "trip_copy"] {
        site.run(&format!("link wait {link} --timeout 3m")).ok();
    }
}

/// Compares the tables, and returns their number of rows.
pub async fn assert_equal(site: &Site) -> usize {
    let expected = rows(site, "trip").await;
    assert_same(&rows(site, "trip_copy").await, &expected, "the copy");
    expected.len()
}

/// Changes a moving window of keys, so that later writes do not hide a lost or late one.
async fn write(table: Table, seed: u64, writes: Arc<AtomicU64>, stop: CancellationToken) {
    let mut random = SmallRng::seed_from_u64(seed);
    while !stop.is_cancelled() {
        let number = writes.fetch_add(1, Relaxed);
        let key = (number / 3 + random.random_range(0..10)).to_string();
        if random.random_ratio(1, 3) {
            table.delete(key).await.expect("deleted");
        } else {
            table.put(key, format!(r#"{{"n": {number}}}"#)).await.expect("written");
        }
        tokio::time::sleep(PAUSE).await;
    }
}

pub async fn run(seed: u64, nodes: u64, faults: &[Fault]) {
    let mock = Mock::start(3);
    mock.create(PARTITIONS);
    let (mut site, mut runner) = (site(&mock, nodes, 3).await, "first".to_owned());
    let (writes, stop) = (Arc::new(AtomicU64::new(0)), CancellationToken::new());
    let table = connect(&site.cluster).await.table("trip").within(HEALTHY_WITHIN);
    let writer = tokio::spawn(write(table, seed, writes.clone(), stop.clone()));
    let advance = async || {
        let goal = writes.load(Relaxed) + 40;
        eventually("the writer continues", || async { writes.load(Relaxed).checked_sub(goal).ok_or(goal) }).await;
    };
    create_links(&site);
    for (round, fault) in (0_i32..).zip(faults) {
        println!("seed {seed}: {fault:?}");
        advance().await;
        match fault {
            Fault::KilledRunner => {
                site.end_runner(&runner, Signal::KILL);
                site.start_runner(&runner).await;
            }
            Fault::FrozenRunner => {
                wait(&site);
                let frozen = std::mem::replace(&mut runner, format!("runner{round}"));
                site.signal(&frozen, Signal::STOP);
                site.start_runner(&runner).await;
                wait(&site);
                site.signal(&frozen, Signal::CONT);
                advance().await;
                site.end_runner(&frozen, Signal::KILL);
            }
            Fault::KilledNode => {
                site.cluster.kill(1 + seed % nodes);
                site.cluster.start(1 + seed % nodes);
                site.cluster.healthy().await;
            }
            Fault::NewLeaders => (0..PARTITIONS).for_each(|partition| {
                mock.set_leader(partition, 1 + (partition / 2 + round) % 3);
            }),
            Fault::Sweep => {
                // The sweep replaces the changes that Kafka has not accepted.
                mock.fail(Produce, &[RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS; 1_000]);
                advance().await;
                site.run("link sweep trip").ok();
                mock.fail(Produce, &[]);
            }
        }
    }
    advance().await;
    stop.cancel();
    writer.await.expect("the writer ends");
    wait(&site);
    assert!(assert_equal(&site).await > 20);
}

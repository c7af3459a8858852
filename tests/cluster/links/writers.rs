//! Writers that put and delete rows of the table `t`, and remember every version.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use parking_lot::Mutex;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use trivet_base::types::Row;
use trivet_client::Table;

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::load::connect;

const WRITERS: usize = 4;
/// Half of a writer's writes go to this many keys, so that a batch often has several versions of a key.
const HOT_KEYS: usize = 4;
const PAUSE: Duration = Duration::from_millis(15);
const SHORT_TTL_MS: u64 = 300;
const LONG_TTL_MS: u64 = 3_600_000;

#[derive(Clone)]
struct Journal {
    table: Table,
    rows: Arc<Mutex<Vec<Row>>>,
}

impl Journal {
    /// Every third key is not UTF-8.
    async fn write(&self, number: usize, value: Option<Bytes>, ttl_ms: Option<u64>) {
        let prefix: &[u8] = if number.is_multiple_of(3) { b"\xff\0" } else { b"key-" };
        let key = Bytes::from([prefix, number.to_string().as_bytes()].concat());
        let answer = match (value.clone(), ttl_ms) {
            (None, _) => self.table.delete(key.clone()).await,
            (Some(value), None) => self.table.put(key.clone(), value).await,
            (Some(value), Some(ms)) => self.table.put_ttl(key.clone(), value, Duration::from_millis(ms)).await,
        };
        let timestamp = answer.expect("the client retries until a write succeeds").body.timestamp;
        self.rows.lock().push(Row { key, timestamp, value, expires_ms: ttl_ms.map(|ms| timestamp.millis() + ms) });
    }

    async fn change_keys(self, writer: usize, keys: usize, mut random: SmallRng, stop: CancellationToken) {
        // The deletion of an absent key makes no version.
        let mut is_present = vec![true; keys];
        while !stop.is_cancelled() {
            let among = if random.random() { HOT_KEYS } else { keys };
            let index = random.random_range(0..among);
            let text = Some(Bytes::from(format!("\"größe\"\n{}", random.random::<u32>())));
            let (value, ttl_ms) = match random.random_range(0..8) {
                0 | 1 if is_present[index] => (None, None),
                2 => (text, Some(SHORT_TTL_MS)),
                3 => (text, Some(LONG_TTL_MS)),
                4 => (Some(Bytes::from(vec![0xfe, random.random()])), None),
                5 => (Some(Bytes::new()), None),
                _ => (text, None),
            };
            is_present[index] = value.is_some() && ttl_ms != Some(SHORT_TTL_MS);
            self.write(index * WRITERS + writer, value, ttl_ms).await;
            tokio::time::sleep(PAUSE).await;
        }
    }
}

pub struct Writers {
    journal: Journal,
    stop: CancellationToken,
    tasks: JoinSet<()>,
}

impl Writers {
    /// Puts this many keys, and starts to change them. Each key has one writer.
    pub async fn start(cluster: &Cluster, keys: usize, seed: u64) -> Writers {
        let journal = Journal { table: connect(cluster).await.table("t").within(HEALTHY_WITHIN), rows: Arc::default() };
        let put = |number| journal.write(number, Some("initial".into()), None);
        futures::stream::iter(0..keys).for_each_concurrent(128, put).await;
        let (stop, mut tasks, mut seeds) = (CancellationToken::new(), JoinSet::new(), SmallRng::seed_from_u64(seed));
        for writer in 0..WRITERS {
            let random = SmallRng::seed_from_u64(seeds.random());
            tasks.spawn(journal.clone().change_keys(writer, keys / WRITERS, random, stop.clone()));
        }
        Writers { journal, stop, tasks }
    }

    /// The acknowledged writes so far.
    pub fn written(&self) -> Vec<Row> {
        self.journal.rows.lock().clone()
    }

    /// Waits for this many further writes.
    pub async fn advance(&self, writes: usize) {
        let count = || self.journal.rows.lock().len();
        let goal = count() + writes;
        eventually("the writers continue", || async { if count() >= goal { Ok(()) } else { Err(count()) } }).await;
    }

    /// Stops the writers, and returns all writes.
    pub async fn finish(mut self) -> Vec<Row> {
        self.stop.cancel();
        std::mem::take(&mut self.tasks).join_all().await;
        self.written()
    }
}

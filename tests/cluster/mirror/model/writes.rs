//! The steps that change rows and jobs.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::{StreamExt, stream};
use rand::RngExt;
use trivet_base::types::Timestamp;
use trivet_client::queue::{NewJob, TAKE_MAX, Take};

use super::state::Written;
use super::{LARGE, Run};
use crate::harness::{HEALTHY_WITHIN, eventually};
use crate::mirror::cuts::Stored;

/// A time to live that outlasts the test.
pub const LONG_TTL: Duration = Duration::from_secs(86_400);
/// The only key that expires during the test.
pub const EXPIRING: &str = "expiring";
/// Few keys, so that the steps meet on them.
const KEYS: u32 = 8;
const LARGE_ROWS: usize = 1500;
const LARGE_VALUE_BYTES: usize = 3000;
const PUTS_AT_ONCE: usize = 64;

impl Run {
    fn key(&mut self) -> String {
        format!("k{}", self.random.random_range(0..KEYS))
    }

    /// A document that differs from all others.
    fn document(&mut self) -> String {
        format!(r#"{{"group":"g{}","number":{}}}"#, self.random.random_range(0..3), self.number())
    }

    fn record(&mut self, table: &str, key: &str, version: Timestamp, stored: Option<Stored>) {
        let written = Written { table: self.state.tables[table].id, key: key.to_owned(), version, stored };
        self.state.apply(&written);
        self.journal.push(written);
    }

    /// Notes the writes of a restore. Only the cluster knows their versions and their exact expiries.
    pub(super) async fn record_restored(&mut self, name: &str) {
        for (key, (value, _)) in self.state.tables[name].rows.clone() {
            let row = self.primary.client.table(name).get(key.clone()).await.expect("read").body.expect("restored");
            self.record(name, &key, row.timestamp, Some((value, row.expires_ms)));
        }
    }

    pub(super) async fn put(&mut self, name: &str, key: &str, ttl: Option<Duration>) {
        let (table, value) = (self.primary.client.table(name), self.document());
        let answer = match ttl {
            Some(ttl) => table.put_ttl(key.to_owned(), value.clone(), ttl).await,
            None => table.put(key.to_owned(), value.clone()).await,
        };
        let version = answer.expect("written").body.timestamp;
        let expires_ms = ttl.map(|ttl| version.millis() + ttl.as_secs() * 1000);
        self.record(name, key, version, Some((value, expires_ms)));
    }

    pub(super) async fn put_some(&mut self, ttl: Option<Duration>) {
        for _ in 0..6 {
            let (table, key) = (self.any_table().await, self.key());
            self.put(&table, &key, ttl).await;
        }
    }

    pub(super) async fn delete(&mut self) {
        let table = self.any_table().await;
        let Some(key) = self.choose(self.state.tables[&table].rows.keys().cloned().collect()) else { return };
        let answer = self.primary.client.table(table.as_str()).delete(key.clone()).await.expect("deleted");
        self.record(&table, &key, answer.body.timestamp, None);
    }

    /// Replaces a mirrored row by one that expires, in a source of a view if there is one.
    pub(super) async fn expire(&mut self) {
        let name = match self.state.views.values().find_map(|&source| self.state.name_of(source)) {
            Some(name) => name.clone(),
            None => self.any_table().await,
        };
        self.put(&name, EXPIRING, None).await;
        self.catch_up().await;
        self.put(&name, EXPIRING, Some(Duration::from_secs(1))).await;
        let table = self.primary.client.table(name.as_str());
        eventually("the row expires", || async { table.get(EXPIRING).await.expect("read").body.map_or(Ok(()), Err) })
            .await;
        self.state.table(&name).rows.remove(EXPIRING);
    }

    /// Puts or deletes one key in each of two tables.
    pub(super) async fn transact(&mut self) {
        let mut changes = Vec::new();
        for table in self.two_tables().await {
            let key = self.key();
            let deletes = self.state.tables[&table].rows.contains_key(&key) && self.random.random_bool(0.3);
            changes.push((table, key, (!deletes).then(|| self.document())));
        }
        let committed = self.primary.client.transact(|tx| {
            for (table, key, value) in changes.clone() {
                match value {
                    Some(value) => tx.put(&table, key, value),
                    None => tx.delete(&table, key),
                }
            }
            async { Ok(()) }
        });
        let version = committed.await.expect("committed").version;
        for (table, key, value) in changes {
            self.record(&table, &key, version, value.map(|value| (value, None)));
        }
    }

    pub(super) async fn fill_large(&mut self) {
        let (table, number) = (&self.primary.client.table(LARGE), self.number());
        let puts = stream::iter(0..LARGE_ROWS).map(|row| async move {
            let (key, value) = (format!("row{row}"), format!("{number} {row} {}", "x".repeat(LARGE_VALUE_BYTES)));
            (table.put(key.clone(), value.clone()).await.expect("written").body.timestamp, key, value)
        });
        for (version, key, value) in puts.buffer_unordered(PUTS_AT_ONCE).collect::<Vec<_>>().await {
            self.record(LARGE, &key, version, Some((value, None)));
        }
    }

    pub(super) async fn put_job(&mut self) {
        let key = format!("job{}", self.number());
        let queue = self.primary.client.queue("mails").expect("a valid name");
        assert!(queue.put(NewJob::new(key.clone(), key.clone())).await.expect("put"), "{key} is new");
        self.changed_jobs.insert(key.clone());
        self.state.jobs.insert(key);
    }

    /// Takes and acknowledges exactly the waiting jobs.
    pub(super) async fn work_jobs(&mut self) {
        let queue = self.primary.client.queue("mails").expect("a valid name");
        let mut waiting: BTreeSet<String> = std::mem::take(&mut self.state.jobs);
        while !waiting.is_empty() {
            let take = Take { limit: TAKE_MAX, lease: HEALTHY_WITHIN, wait: HEALTHY_WITHIN };
            let jobs = queue.take(&take).await.expect("taken");
            assert!(!jobs.is_empty(), "the queue does not deliver {waiting:?}");
            for job in jobs {
                assert!(waiting.remove(&job.key) && job.body == job.key, "{job:?}");
                queue.ack(&job.receipt()).await.expect("acknowledged");
                self.changed_jobs.insert(job.key);
            }
        }
    }
}

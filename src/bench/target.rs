//! The stores that a benchmark can call: Trivet through its client, Trivet through plain unary calls, and (with the
//! cargo feature `peers`) other stores. They are variants of one enum, without boxed futures, so choosing the store
//! costs only a branch.

use trivet_base::types::{Action, Error, Lookup, Operation, ReadLevel, ScanBounds, Test, Transaction, Write};
use trivet_client::orders::{ListParams, Orders};
use trivet_client::{Client, Table};

#[cfg(feature = "peers")]
use super::etcd::Etcd;
use super::record::{Done, FailureReason};
#[cfg(feature = "peers")]
use super::redis::Redis;
use super::unary::Unary;
use super::workload::Op;

/// Orders per list: one page, as an application would show it.
const LIST_ORDERS: u32 = 20;

/// A worker's connection to a store.
#[derive(Clone)]
pub enum BenchTarget {
    /// Trivet through its client.
    Trivet(Box<Trivet>),
    /// Trivet through unary calls.
    Unary(Box<Unary>),
    /// etcd through its gRPC API.
    #[cfg(feature = "peers")]
    Etcd(Etcd),
    /// Redis Cluster.
    #[cfg(feature = "peers")]
    Redis(Redis),
}

impl BenchTarget {
    /// Runs one operation.
    pub async fn call(&mut self, op: Op) -> Result<Done, FailureReason> {
        match self {
            BenchTarget::Trivet(trivet) => trivet.call(op).await.map_err(|error| error.reason.as_str().into()),
            BenchTarget::Unary(unary) => unary.call(op).await,
            #[cfg(feature = "peers")]
            BenchTarget::Etcd(etcd) => etcd.call(op).await,
            #[cfg(feature = "peers")]
            BenchTarget::Redis(redis) => redis.call(op).await,
        }
    }
}

/// Trivet through its client, which routes and pipelines calls.
#[derive(Clone)]
pub struct Trivet {
    /// A handle to the table, which reads at the level of the run.
    pub table: Table,
    /// A handle to the orders in the same cluster, and the read level for listing them.
    pub orders: (Orders, ReadLevel),
    /// The client, and the table for each key of a transaction.
    pub transactions: (Client, [String; 3]),
}

impl Trivet {
    async fn call(&self, op: Op) -> Result<Done, Error> {
        match op {
            Op::Read(key) => {
                self.table.get(key).await?;
                Ok(Done::Effect)
            }
            Op::Write(key, value) | Op::Order(key, value) => {
                self.table.put(key, value).await?;
                Ok(Done::Effect)
            }
            Op::Cas(key, value) => {
                let found = self.table.get(key.clone()).await?.body;
                let test = found.map_or(Test::Absent, |found| Test::Version(found.timestamp));
                let answer = self.table.compare_and_swap(key, test, Some(value)).await?;
                Ok(if answer.body.applied { Done::Effect } else { Done::Conflict })
            }
            Op::Incr(key) => {
                self.table.increment(key, 1).await?;
                Ok(Done::Effect)
            }
            Op::Scan(tag, rows) => {
                let mut scan = self.table.scan(ScanBounds::Tag(tag)).limit(rows);
                while scan.next_page().await?.is_some() {}
                Ok(Done::Effect)
            }
            Op::Batch(puts) => {
                let put = |(key, value)| Operation { key, action: Action::Put { value, ttl_ms: None } };
                let operations = puts.into_iter().map(put).collect();
                self.table.batch(Write { request: None, conditions: vec![], operations }).await?;
                Ok(Done::Effect)
            }
            Op::Transact(puts) => {
                let (client, tables) = &self.transactions;
                let mut transaction = Transaction::default();
                for (table, (key, value)) in tables.iter().zip(puts) {
                    transaction = transaction.then(table, key, Action::Put { value, ttl_ms: None });
                }
                client.commit(transaction).await?;
                Ok(Done::Effect)
            }
            Op::Lookup(tag, rows) => {
                let lookup = Lookup::of([String::from_utf8_lossy(&tag)]).at_least("created_ms", 0);
                let mut scan = self.table.lookup(lookup).limit(rows);
                while scan.next_page().await?.is_some() {}
                Ok(Done::Effect)
            }
            Op::List(user) => {
                let (orders, level) = &self.orders;
                let params = ListParams {
                    user_id: String::from_utf8_lossy(&user).into_owned(),
                    page_size: LIST_ORDERS,
                    level: *level,
                    ..ListParams::default()
                };
                orders.list(&params).await?;
                Ok(Done::Effect)
            }
        }
    }
}

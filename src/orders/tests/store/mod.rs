//! A node that keeps its catalog and its tables in memory, with a [`Shop`] inside. Tests choose the writes that fail.
//!
//! | file | job |
//! |---|---|
//! | `node` | answers the requests of the shop's client, and injects the faults |
//! | `services` | the administrative methods that a shop calls |
//! | `catalog` | the tables and views, as a real `Directory` |
//! | `rows`, `scans` | evaluate writes and scans as shards do |
//! | `views` | derives the rows of a view |

mod catalog;
mod node;
mod rows;
mod scans;
mod services;
mod views;

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::runtime::{Clock, ManualClock};
use trivet_base::types::{Level, Reason, Result, Row};
use trivet_client::Client;
use trivet_wire::orders::tables::ORDERS;
use trivet_wire::orders::{Order, SetUp, Status, Step};

pub(super) use self::node::{Fault, ReceivedCall};
use self::node::{MemoryNode, Moment, State};
pub(super) use self::rows::Rows;
use crate::Shop;
use crate::changes::state;

/// Wall time at which the clocks of the tests start, in milliseconds since 1970.
pub(super) const NOW_MS: u64 = 1_700_000_000_000;

/// The node and its shop.
pub(super) struct Store {
    pub(super) orders: Shop,
    node: Arc<MemoryNode>,
    clock: Arc<ManualClock>,
}

impl Store {
    /// Starts a node without tables, in a cluster at this level.
    pub(super) fn empty(level: Level) -> Store {
        let node = Arc::new(MemoryNode::new(level, NOW_MS));
        let (clock, hand) = Clock::manual(NOW_MS);
        let client = Client::inside(node.clone(), services::of(node.clone()), clock.clone());
        Store { orders: Shop::new(node.clone(), client, clock), node, clock: hand }
    }

    /// Starts a node with a new shop and the queue `mails`. The setup counts as no call and no write.
    pub(super) async fn set_up(level: Level, options: SetUp) -> Store {
        let store = Store::empty(level);
        store.orders.set_up(&options).await.expect("set up");
        store.state(|state| {
            state.catalog.create_table("queue.mails", 1, None).expect("a free name");
            state.seen.clear();
            state.writes = 0;
        });
        store
    }

    /// Starts a node with all tables and views of orders and products, all empty.
    pub(super) async fn start() -> Store {
        Store::set_up(Level::NEWEST, SetUp { products: true, ..SetUp::default() }).await
    }

    /// Starts a node with the tables of checkouts.
    pub(super) async fn with_checkouts() -> Store {
        Store::at(Level::NEWEST).await
    }

    /// Like [`Store::with_checkouts`], in a cluster at this level.
    pub(super) async fn at(level: Level) -> Store {
        Store::set_up(level, SetUp { checkout: true, ..SetUp::default() }).await
    }

    fn state<T>(&self, work: impl FnOnce(&mut State) -> T) -> T {
        work(&mut self.node.state.lock())
    }

    pub(super) fn level(&self) -> Level {
        self.state(|state| state.catalog.directory.level().level)
    }

    /// Raises the cluster to the newest level. That alone upgrades no shop.
    pub(super) fn raise_level(&self) {
        self.state(|state| state.catalog.set_level(Level::NEWEST));
    }

    /// Advances the wall time of the shop and of the tables.
    pub(super) fn pass_ms(&self, ms: u64) {
        self.state(|state| {
            state.rows.now_ms += ms;
            self.clock.set_wall_ms(state.rows.now_ms);
        });
    }

    /// Sets the wall time of the shop behind that of the tables, until time passes again.
    pub(super) fn lag_ms(&self, ms: u64) {
        self.state(|state| self.clock.set_wall_ms(state.rows.now_ms - ms));
    }

    /// Lets the node know of a recovery from a lost quorum, before the catalog does.
    pub(super) fn recover_at(&self, time_ms: u64) {
        self.node.state.lock().recovered_ms = time_ms;
    }

    pub(super) fn backup(&self) -> Rows {
        self.state(|state| state.rows.clone())
    }

    /// Brings back the rows of a backup, and repeats no erasure.
    pub(super) fn restore(&self, backup: &Rows) {
        self.state(|state| state.rows.restore(backup));
    }

    /// The table, the key and the value of each row.
    pub(super) fn contents(&self) -> Vec<(String, Bytes, Bytes)> {
        self.state(|state| state.rows.contents())
    }

    /// Makes the n-th write from now on fail. The next write is number 0. Changes of the catalog count too.
    pub(super) fn fail(&self, nth: usize, fault: Fault) {
        self.state(|state| state.fault = Some((state.writes + nth, fault)));
    }

    /// Lets no further write fail.
    pub(super) fn heal(&self) {
        self.state(|state| state.fault = None);
    }

    /// From now on, only linearizable reads of keys see further writes.
    pub(super) fn freeze_replica(&self) {
        self.state(|state| state.outdated = Some(state.rows.clone()));
    }

    /// Ends each page of a scan after this many rows, whether they pass its filter or not.
    pub(super) fn examine_at_most(&self, rows: usize) {
        self.state(|state| state.examined_max = rows);
    }

    /// All requests so far.
    pub(super) fn seen(&self) -> Vec<ReceivedCall> {
        self.state(|state| state.seen.clone())
    }

    /// Number of writes received.
    pub(super) fn writes(&self) -> usize {
        self.state(|state| state.writes)
    }

    /// Lets another client make the change `work` right before the n-th write from now on.
    pub(super) fn before_write(&self, nth: usize, work: impl FnOnce(&mut Direct<'_>) + Send + 'static) {
        self.intrude(Moment::Number(self.writes() + nth), work);
    }

    /// Like [`Store::before_write`], for the next write whose first key lies in this table.
    pub(super) fn before_write_to(&self, table: &str, work: impl FnOnce(&mut Direct<'_>) + Send + 'static) {
        self.intrude(Moment::NextIn(table.to_owned()), work);
    }

    fn intrude(&self, moment: Moment, work: impl FnOnce(&mut Direct<'_>) + Send + 'static) {
        self.state(|state| state.intruder = Some((moment, Box::new(move |state| work(&mut Direct { state })))));
    }

    /// Reads or changes the tables as another client would.
    pub(super) fn direct<T>(&self, work: impl FnOnce(&mut Direct<'_>) -> T) -> T {
        self.state(|state| work(&mut Direct { state }))
    }
}

/// Direct access to the tables, without a client. A view has the rows that are put here, beside those of its sources.
pub(super) struct Direct<'a> {
    state: &'a mut State,
}

impl Direct<'_> {
    fn rows(&mut self) -> &mut Rows {
        &mut self.state.rows
    }

    /// The id of the order in the transaction that is about to be evaluated.
    pub(super) fn written_order(&self) -> Bytes {
        let transaction = self.state.seen.last().and_then(ReceivedCall::transaction).expect("a write");
        transaction.keys().find(|(table, _)| *table == ORDERS).expect("an order").1.clone()
    }

    /// Puts a value.
    pub(super) fn put(&mut self, table: &str, key: impl Into<Bytes>, value: impl Into<Bytes>) {
        self.rows().advance();
        self.rows().put(table, key.into(), value.into(), None);
    }

    /// Puts the value of a row, with its expiry.
    pub(super) fn copy(&mut self, table: &str, row: Row) {
        let ttl_ms = row.expires_ms.map(|at_ms| at_ms - self.rows().now_ms);
        self.rows().advance();
        self.rows().put(table, row.key, row.value.expect("a value"), ttl_ms);
    }

    /// Removes a key.
    pub(super) fn delete(&mut self, table: &str, key: &[u8]) {
        self.rows().advance();
        self.rows().delete(table, key);
    }

    /// Returns a value.
    pub(super) fn get(&mut self, table: &str, key: &[u8]) -> Option<Bytes> {
        self.rows().get(table, key).map(|row| row.value)
    }

    /// When a value expires, in milliseconds since 1970.
    pub(super) fn expiry(&mut self, table: &str, key: &[u8]) -> Option<u64> {
        self.rows().get(table, key)?.expires_ms
    }

    /// Returns all keys that have a value.
    pub(super) fn keys(&mut self, table: &str) -> Vec<String> {
        self.rows().all(table).map(|(key, _)| String::from_utf8_lossy(key).into_owned()).collect()
    }

    /// Changes the status of a live order as the earliest releases do: without a named step or other rows. Returns whether
    /// the status allows that.
    pub(super) fn move_only_status(&mut self, id: &str, to: Status) -> bool {
        let allows = |order: &Order| state::allowed(order.status, order.refund_origin()).any(|next| next == to);
        let Some(mut order) = self.order(id).filter(allows) else { return false };

        let at_ms = self.rows().now_ms;
        let from = Some(order.status);
        order.trace.push(Step { from, to, at_ms, who: "shop".into(), note: String::new(), request_id: "old".into() });
        let order = Order { status: to, updated_ms: at_ms, ..order };
        self.put(ORDERS, id.to_owned(), serde_json::to_vec(&order).expect("JSON"));
        true
    }

    /// Returns an order that is not archived.
    pub(super) fn order(&mut self, id: &str) -> Option<Order> {
        let value = self.get(ORDERS, id.as_bytes())?;
        Some(serde_json::from_slice(&value).expect("an order"))
    }
}

/// Checks that a result failed with this reason, and returns the message.
#[track_caller]
pub(super) fn refused<T: std::fmt::Debug>(result: Result<T>, reason: Reason) -> String {
    let error = result.expect_err("refused");
    assert_eq!(error.reason, reason, "{error}");
    error.message
}

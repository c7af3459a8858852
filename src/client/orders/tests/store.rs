//! A node that keeps tables in memory and evaluates conditions as shards do. Tests choose the writes that fail.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::keyspace::{Layout, ScanCursor, tag};
use trivet_base::runtime::{Clock, ManualClock};
use trivet_base::types::{
    Action, Answer, ClusterId, Epoch, Error, Header, Incarnation, Level, Limits, NodeId, Observed, Outcome, Page,
    Partitioning, ReadLevel, Reason, ReplicaId, Request, Response, Result, Row, ScanBounds, ScanRequest, ShardId,
    TableDescriptor, TableId, TableState, Test, Timestamp, Transaction, Versioned, Write,
};
use trivet_wire::admin::{NodeDetails, ReplicaDetails, ShardDetails, TableDetails, Topology};

use crate::fake::{Act, FakeNode, ReceivedCall, header};
use crate::orders::schema::{ARCHIVE_BY_USER, CHECKOUT_TABLES, ORDERS_BY_USER, PRODUCTS, TABLES, USER_STATS};
use crate::orders::{Order, Orders, Status};
use crate::{Client, Options};

/// Wall time at which the clocks of the tests start, in milliseconds since 1970.
pub(super) const NOW_MS: u64 = 1_700_000_000_000;

/// How long shards accept a request id.
const REQUEST_RETENTION_MS: u64 = 15 * 60_000;

/// How a write fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The request is lost, so the write has no effect.
    Lost,
    /// The write takes effect, but its response is lost.
    Unanswered,
}

#[derive(Clone)]
struct Cell {
    timestamp: Timestamp,
    value: Bytes,
    expires_ms: Option<u64>,
}

/// A change that another client makes between two writes.
type OtherClient = Box<dyn FnOnce(&mut State) + Send>;

#[derive(Default)]
struct State {
    /// Names of the tables, in the order of their ids.
    names: Vec<String>,
    tables: BTreeMap<String, BTreeMap<Bytes, Cell>>,
    /// If set, reads that are not linearizable see these tables.
    outdated: Option<BTreeMap<String, BTreeMap<Bytes, Cell>>>,
    linearizable_reads: usize,
    last: u64,
    now_ms: u64,
    /// Time by which `now_ms` advances after the next write.
    jump_ms: u64,
    /// Number of writes received, including failed ones.
    writes: usize,
    /// The keys in the table `orders` that the latest write names.
    order_rows: Vec<Bytes>,
    fault: Option<(usize, Fault)>,
    /// A change by another client, and the number of the write before which it is made.
    intruder: Option<(usize, OtherClient)>,
}

/// The node, with a client's [`Orders`] connected to it.
pub(super) struct Store {
    pub(super) node: FakeNode,
    pub(super) orders: Orders,
    pub(super) clock: Arc<ManualClock>,
    state: Arc<Mutex<State>>,
}

impl Store {
    /// Starts a node with all tables and views of orders, all empty.
    pub(super) async fn start() -> Store {
        Store::with(&[&TABLES[..], &[ORDERS_BY_USER, USER_STATS, PRODUCTS]].concat()).await
    }

    /// Starts a node with the tables of checkouts and the queue `mails`.
    pub(super) async fn with_checkouts() -> Store {
        let more = [ORDERS_BY_USER, ARCHIVE_BY_USER, "queue.mails"];
        Store::with(&[&TABLES[..], &CHECKOUT_TABLES, &more].concat()).await
    }

    /// Starts a node with these tables.
    pub(super) async fn with(tables: &[&str]) -> Store {
        let names = tables.iter().map(|&name| name.to_owned()).collect();
        let state = Arc::new(Mutex::new(State { now_ms: NOW_MS, names, ..State::default() }));
        let shared = state.clone();
        let node = FakeNode::start(move |seen| shared.lock().answer(seen));
        node.set_topology(topology(&node.address, tables));

        let (clock, hand) = Clock::manual(NOW_MS);
        let client = Client::connect_with(std::slice::from_ref(&node.address), Options::default(), clock.clone());
        let orders = Orders::with_clock(client.await.expect("connected"), clock.clone());
        // The node has no catalog that could report a recovery.
        *orders.without_recovery_until.lock() = Some(clock.now() + Duration::from_secs(365 * 86_400));
        Store { node, orders, clock: hand, state }
    }

    /// Advances the time of the client and of the node.
    pub(super) fn pass_ms(&self, ms: u64) {
        let mut state = self.state.lock();
        state.now_ms += ms;
        self.clock.set_wall_ms(state.now_ms);
    }

    /// Makes the n-th write from now on fail. The next write is number 0.
    pub(super) fn fail(&self, nth: usize, fault: Fault) {
        let mut state = self.state.lock();
        state.fault = Some((state.writes + nth, fault));
    }

    /// Lets no further write fail.
    pub(super) fn heal(&self) {
        self.state.lock().fault = None;
    }

    /// From now on, only linearizable reads see further writes.
    pub(super) fn freeze_replica(&self) {
        let mut state = self.state.lock();
        state.outdated = Some(state.tables.clone());
    }

    pub(super) fn linearizable_reads(&self) -> usize {
        self.state.lock().linearizable_reads
    }

    /// Number of writes received.
    pub(super) fn writes(&self) -> usize {
        self.state.lock().writes
    }

    /// Lets another client make the change `work` right before the n-th write from now on.
    pub(super) fn before_write(&self, nth: usize, work: impl FnOnce(&mut Direct<'_>) + Send + 'static) {
        let mut state = self.state.lock();
        let at = state.writes + nth;
        state.intruder = Some((at, Box::new(move |state| work(&mut Direct { state }))));
    }

    /// Reads or changes the tables as another client would.
    pub(super) fn direct<T>(&self, work: impl FnOnce(&mut Direct<'_>) -> T) -> T {
        work(&mut Direct { state: &mut self.state.lock() })
    }
}

/// Direct access to the tables, without a client.
pub(super) struct Direct<'a> {
    state: &'a mut State,
}

impl Direct<'_> {
    /// Advances the time of the node after the write that is about to be evaluated.
    pub(super) fn pass_ms_afterwards(&mut self, ms: u64) {
        self.state.jump_ms = ms;
    }

    /// The id of the order in the write that is about to be evaluated.
    pub(super) fn written_order(&self) -> Bytes {
        self.state.order_rows[0].clone()
    }

    /// Puts a value.
    pub(super) fn put(&mut self, table: &str, key: impl Into<Bytes>, value: impl Into<Bytes>) {
        self.state.put(table, key.into(), value.into(), None);
    }

    /// Removes a key.
    pub(super) fn delete(&mut self, table: &str, key: &[u8]) {
        self.state.table(table).remove(key);
    }

    /// Returns a value.
    pub(super) fn get(&mut self, table: &str, key: &[u8]) -> Option<Bytes> {
        self.state.live(table, key).map(|cell| cell.value)
    }

    /// Returns all keys that have a value.
    pub(super) fn keys(&mut self, table: &str) -> Vec<String> {
        let keys: Vec<Bytes> = self.state.table(table).keys().cloned().collect();
        let live = keys.into_iter().filter(|key| self.state.live(table, key).is_some());
        live.map(|key| String::from_utf8_lossy(&key).into_owned()).collect()
    }

    /// Changes the status of a live order in a form that stored data can have: without own fields or other rows.
    pub(super) fn move_only_status(&mut self, id: &str, to: Status) {
        let order = self.order(id).and_then(|order| order.moved(&super::step(id, to, "old").step, NOW_MS).ok());
        if let Some(order) = order {
            let order = Order { fields: Default::default(), ..order };
            self.put("orders", id.to_owned(), serde_json::to_vec(&order).expect("JSON"));
        }
    }

    /// Changes the status of a live order in a form that stored data can have: with its fields, without a named step.
    pub(super) fn move_without_steps(&mut self, id: &str, to: Status) -> bool {
        let step = super::step(id, to, "old").step;
        let Some(order) = self.order(id).and_then(|order| order.moved(&step, self.state.now_ms).ok()) else {
            return false;
        };
        self.put("orders", id.to_owned(), serde_json::to_vec(&order).expect("JSON"));
        true
    }

    /// Returns an order that is not archived.
    pub(super) fn order(&mut self, id: &str) -> Option<Order> {
        let value = self.get("orders", id.as_bytes())?;
        Some(serde_json::from_slice(&value).expect("an order"))
    }
}

impl State {
    fn table(&mut self, name: &str) -> &mut BTreeMap<Bytes, Cell> {
        self.tables.entry(name.to_owned()).or_default()
    }

    fn live(&mut self, table: &str, key: &[u8]) -> Option<Cell> {
        let now_ms = self.now_ms;
        self.table(table).get(key).filter(|cell| cell.expires_ms.is_none_or(|at| at > now_ms)).cloned()
    }

    fn put(&mut self, table: &str, key: Bytes, value: Bytes, ttl_ms: Option<u64>) {
        self.last += 1;
        let expires_ms = ttl_ms.map(|ttl| self.now_ms + ttl);
        let cell = Cell { timestamp: Timestamp(self.last), value, expires_ms };
        self.table(table).insert(key, cell);
    }

    fn header(&self) -> Header {
        Header { as_of: Timestamp(self.last), age: Some(Default::default()), ..header(1, 1) }
    }

    fn answer(&mut self, seen: &ReceivedCall) -> Act {
        Act::Answer(match &seen.request {
            Request::Read(read) => {
                let is_linearizable = read.level == ReadLevel::Linearizable;
                self.linearizable_reads += usize::from(is_linearizable);
                let found = |key: &Bytes| {
                    let cell = match self.outdated.as_ref().filter(|_| !is_linearizable) {
                        Some(tables) => tables.get(&seen.table).and_then(|rows| rows.get(key)).cloned(),
                        None => self.live(&seen.table, key),
                    };
                    let body = cell.map(versioned);
                    Answer { header: self.header(), body }
                };
                Ok(Response::Values(read.keys.iter().map(found).collect()))
            }
            Request::Write(write) => return self.write(&on_one_shard(&seen.table, write)),
            Request::Transact(transaction) => return self.write(transaction),
            Request::Scan(scan) => self.scan(&seen.table, scan).map(Response::Page),
            _ => Err(Error::invalid("orders send no other kind of request")),
        })
    }

    fn write(&mut self, write: &Transaction) -> Act {
        let number = self.writes;
        self.order_rows = write.keys().filter(|(table, _)| *table == "orders").map(|(_, key)| key.clone()).collect();
        if let Some((_, work)) = self.intruder.take_if(|(at, _)| *at == number) {
            work(self);
        }
        self.writes += 1;
        if write.request.is_none_or(|id| id.issued_ms + REQUEST_RETENTION_MS < self.now_ms) {
            return Act::Answer(Err(Error::new(Reason::RequestExpired, "too old")));
        }
        // The client does not retry after an internal error. So the caller sees the same as after a crash at this
        // point.
        let lost = || Act::Answer(Err(Error::internal("the test made this write fail")));
        let fault = self.fault.take_if(|(at, _)| *at == number).map(|(_, fault)| fault);
        if fault == Some(Fault::Lost) {
            return lost();
        }
        let outcome = self.evaluate(write);
        self.now_ms += std::mem::take(&mut self.jump_ms);
        match fault {
            Some(_) => lost(),
            None => Act::Answer(Ok(Response::Written(Answer { header: self.header(), body: outcome }))),
        }
    }

    fn evaluate(&mut self, write: &Transaction) -> Outcome {
        for ((table, condition), number) in write.conditions.iter().zip(0..) {
            let current = self.live(table, &condition.key);
            let holds = match &condition.test {
                Test::Absent => current.is_none(),
                Test::Present => current.is_some(),
                Test::Version(version) => current.as_ref().is_some_and(|cell| cell.timestamp == *version),
                Test::Value(value) => current.as_ref().is_some_and(|cell| cell.value == *value),
                Test::Field(test) => panic!("orders never use {test:?}"),
            };
            if !holds {
                let observed = Some(Observed { condition: number, current: current.map(versioned) });
                return Outcome { applied: false, timestamp: Timestamp(self.last), integers: vec![], observed };
            }
        }
        for ((table, operation), number) in write.operations.iter().zip(write.conditions.len() as u32..) {
            let current = self.live(table, &operation.key);
            if matches!(operation.action, Action::Add { delta, min: Some(min), .. } if integer(&current) + delta < min)
            {
                let observed = Some(Observed { condition: number, current: current.map(versioned) });
                return Outcome { applied: false, timestamp: Timestamp(self.last), integers: vec![], observed };
            }
        }
        let before = self.last;
        for (table, operation) in &write.operations {
            // All rows of one write get the same version.
            self.last = before;
            match &operation.action {
                Action::Put { value, ttl_ms } => self.put(table, operation.key.clone(), value.clone(), *ttl_ms),
                Action::Delete => {
                    self.table(table).remove(&operation.key);
                }
                Action::Add { delta, .. } => {
                    let sum = integer(&self.live(table, &operation.key)) + delta;
                    self.put(table, operation.key.clone(), sum.to_string().into(), None);
                }
                other => panic!("orders never use {other:?}"),
            }
        }
        self.last = before + 1;
        Outcome { applied: true, timestamp: Timestamp(self.last), integers: vec![], observed: None }
    }

    /// Returns rows in the order of encoded keys, as shards do, because the client finds the shard of the next page by
    /// the key in the cursor.
    fn scan(&mut self, table: &str, scan: &ScanRequest) -> Result<Answer<Page>> {
        let number = self.names.iter().position(|name| name == table).expect("a table of this node");
        let layout = Layout::of(&descriptor(table, number));
        let within = |key: &Bytes| match &scan.bounds {
            ScanBounds::All => true,
            ScanBounds::Tag(wanted) => tag(key) == wanted,
            ScanBounds::Lookup(_) | ScanBounds::Stored | ScanBounds::Filtered(_) => {
                panic!("this store cannot scan {:?}", scan.bounds)
            }
            ScanBounds::Prefix(prefix) => key.starts_with(prefix),
            ScanBounds::Range(from, to) => from.iter().all(|from| key >= from) && to.iter().all(|to| key < to),
        };
        let from = match &scan.cursor {
            Some(cursor) => ScanCursor::decode(cursor, &layout, &scan.bounds, scan.reverse)?.next,
            None => Bytes::new(),
        };
        let keys = self.table(table).keys().filter(|key| within(key)).map(|key| (layout.encode(key), key.clone()));
        let mut keys: Vec<(Bytes, Bytes)> = keys.filter(|(encoded, _)| *encoded >= from).collect();
        keys.sort_unstable();
        let mut rows = Vec::new();
        let mut bytes = 0;
        let mut cursor = None;
        for (next, key) in keys {
            let Some(cell) = self.live(table, &key) else { continue };
            if rows.len() == scan.rows_max || bytes >= Limits::default().page_bytes_max {
                cursor = Some(ScanCursor { next }.encode(&layout, &scan.bounds, scan.reverse));
                break;
            }
            bytes += cell.value.len();
            rows.push(Row { key, timestamp: cell.timestamp, value: Some(cell.value), expires_ms: cell.expires_ms });
        }
        Ok(Answer { header: self.header(), body: Page { count: rows.len() as u64, rows, cursor, ..Page::default() } })
    }
}

/// A batch as a transaction.
fn on_one_shard(table: &str, write: &Write) -> Transaction {
    let tags: Vec<&[u8]> = write.keys().map(|key| tag(key)).collect();
    assert!(tags.windows(2).all(|pair| pair[0] == pair[1]), "all keys of a batch must have the same tag");
    Transaction {
        request: write.request,
        conditions: write.conditions.iter().map(|condition| (table.to_owned(), condition.clone())).collect(),
        operations: write.operations.iter().map(|operation| (table.to_owned(), operation.clone())).collect(),
    }
}

fn integer(cell: &Option<Cell>) -> i64 {
    cell.as_ref().map_or(0, |cell| String::from_utf8_lossy(&cell.value).parse().expect("a number"))
}

fn versioned(cell: Cell) -> Versioned {
    Versioned { timestamp: cell.timestamp, value: cell.value, expires_ms: cell.expires_ms }
}

fn topology(address: &str, tables: &[&str]) -> Topology {
    let node = NodeDetails {
        id: NodeId(1),
        address: address.to_owned(),
        http_address: String::new(),
        zone: String::new(),
        incarnation: Incarnation(1),
        alive: true,
        standing: "serving".to_owned(),
        replicas: None,
        leaders: None,
        version: String::new(),
    };
    let tables = tables.iter().zip(0..).map(|(name, number)| table(name, number)).collect();
    Topology { cluster: ClusterId(1), revision: 1, nodes: vec![node], tables, level: Level::NEWEST }
}

fn descriptor(name: &str, number: usize) -> TableDescriptor {
    TableDescriptor {
        id: TableId(number as u32 + 2),
        name: name.to_owned(),
        partitioning: Partitioning::Hash,
        replication: 1,
        desired_replication: None,
        read_replicas: 0,
        read_replica_zone: None,
        history_ms: 0,
        default_ttl_ms: None,
        state: TableState::Ready,
        view: None,
        set: None,
    }
}

fn table(name: &str, number: usize) -> TableDetails {
    let table = descriptor(name, number);
    let (start, end) = Layout::of(&table).initial_ranges(1, &[]).expect("a range").remove(0);
    let shard = ShardDetails {
        id: ShardId(u64::from(table.id.0)),
        table: table.id,
        start,
        end,
        epoch: Epoch(1),
        replicas: vec![ReplicaDetails { id: ReplicaId(1), node: NodeId(1), voter: true }],
        leader: Some(NodeId(1)),
        carrier: None,
        term: None,
        last_log: None,
        applied: None,
        settled: None,
        load: None,
    };
    TableDetails { shards: vec![shard], table }
}

/// Checks that a result failed with this reason, and returns the message.
#[track_caller]
pub(super) fn refused<T: std::fmt::Debug>(result: Result<T>, reason: Reason) -> String {
    let error = result.expect_err("refused");
    assert_eq!(error.reason, reason, "{error}");
    error.message
}

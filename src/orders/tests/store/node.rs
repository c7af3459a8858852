//! Executes the requests of the client inside the node, and lets the chosen writes fail.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, ready};
use parking_lot::Mutex;
use trivet_base::catalog::Directory;
use trivet_base::keyspace::tag;
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Answer, ClusterId, Epoch, Error, Header, Level, NodeId, Page, Rank, Read, ReadLevel, Request, Response, Result,
    Role, ScanRequest, ShardId, TRANSACTION_OPERATIONS_MAX, Timestamp, Transaction,
};
use trivet_client::{OwnCall, OwnNode};

use super::catalog::Catalog;
use super::rows::Rows;
use super::scans;
use super::views::DerivedView;
use crate::ShopNode;

/// How a write fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// The request is lost, so the write has no effect.
    Lost,
    /// The write takes effect, but its response is lost.
    Unanswered,
}

/// A request of the shop.
#[derive(Clone, Debug)]
pub struct ReceivedCall {
    pub table: String,
    pub request: Request,
    pub rank: Rank,
}

impl ReceivedCall {
    /// A write in the form of a transaction. `None` for a read.
    pub fn transaction(&self) -> Option<Transaction> {
        let write = match &self.request {
            Request::Transact(transaction) => return Some(transaction.clone()),
            Request::Write(write) => write,
            _ => return None,
        };

        let tags: Vec<&[u8]> = write.keys().map(|key| tag(key)).collect();
        assert!(tags.windows(2).all(|pair| pair[0] == pair[1]), "all keys of a batch must have the same tag");
        Some(Transaction {
            request: write.request,
            conditions: write.conditions.iter().map(|condition| (self.table.clone(), condition.clone())).collect(),
            operations: write.operations.iter().map(|operation| (self.table.clone(), operation.clone())).collect(),
        })
    }
}

/// A change that another client makes between two writes.
type OtherClient = Box<dyn FnOnce(&mut State) + Send>;

/// Chooses one write.
#[derive(PartialEq, Eq)]
pub enum Moment {
    Number(usize),
    /// The next one whose first key lies in this table.
    NextIn(String),
}

#[derive(Default)]
pub struct State {
    /// The time of a recovery that the catalog does not record yet.
    pub recovered_ms: u64,
    pub catalog: Catalog,
    pub rows: Rows,
    /// If set, reads of keys that are not linearizable see these rows.
    pub outdated: Option<Rows>,
    snapshots: BTreeMap<Timestamp, Rows>,
    views: BTreeMap<String, DerivedView>,
    pub examined_max: usize,
    pub seen: Vec<ReceivedCall>,
    /// Number of writes received, including failed ones.
    pub writes: usize,
    pub fault: Option<(usize, Fault)>,
    /// A change by another client, and the write before which it is made.
    pub intruder: Option<(Moment, OtherClient)>,
}

pub struct MemoryNode {
    pub state: Mutex<State>,
}

impl MemoryNode {
    pub fn new(level: Level, now_ms: u64) -> MemoryNode {
        let mut state = State { rows: Rows::at(now_ms), examined_max: usize::MAX, ..State::default() };
        state.catalog.set_level(level);
        MemoryNode { state: Mutex::new(state) }
    }
}

impl OwnNode for MemoryNode {
    fn execute<'a>(&'a self, call: OwnCall<'a>) -> BoxFuture<'a, Result<Response>> {
        Box::pin(ready(self.state.lock().execute(&call)))
    }

    fn directory(&self) -> Arc<Directory> {
        self.state.lock().catalog.directory.clone()
    }

    fn catch_up(&self, _: Instant) -> BoxFuture<'_, Result<()>> {
        Box::pin(ready(Ok(())))
    }
}

impl ShopNode for MemoryNode {
    fn recovered_ms(&self) -> u64 {
        self.state.lock().recovered_ms
    }
}

impl State {
    /// Keeps the current rows for reads at their version.
    pub fn snapshot(&mut self) -> Timestamp {
        self.snapshots.insert(self.rows.version, self.rows.clone());
        self.rows.version
    }

    /// Makes a write, with the fault and the intruder that the test has chosen for it.
    pub fn write<T>(&mut self, apply: impl FnOnce(&mut State) -> Result<T>) -> Result<T> {
        let number = self.writes;
        self.writes += 1;
        let table = self.seen.last().map(|call| call.table.clone()).unwrap_or_default();
        let now = [Moment::Number(number), Moment::NextIn(table)];
        if let Some((_, work)) = self.intruder.take_if(|(moment, _)| now.contains(moment)) {
            work(self);
        }

        // Nothing retries after an internal error. So the caller sees the same as after a crash at this point.
        let failure = || Error::internal("the test made this write fail");
        match self.fault.take_if(|(at, _)| *at == number) {
            None => apply(self),
            Some((_, Fault::Lost)) => Err(failure()),
            Some((_, Fault::Unanswered)) => apply(self).and(Err(failure())),
        }
    }

    fn execute(&mut self, call: &OwnCall<'_>) -> Result<Response> {
        let received = ReceivedCall { table: call.table.to_owned(), request: call.request.clone(), rank: call.rank };
        let transaction = received.transaction();
        self.seen.push(received);

        match (call.request, transaction) {
            (Request::Read(read), _) => self.read(call.table, read),
            (Request::Scan(scan), _) => self.scan(call.table, scan).map(|page| Response::Page(self.answer(page))),
            (_, Some(transaction)) => {
                assert!(transaction.conditions.len() + transaction.operations.len() <= TRANSACTION_OPERATIONS_MAX);
                for (table, _) in transaction.keys() {
                    assert!(call.service.is_some() || !self.catalog.table(table)?.descriptor.is_protected(), "{table}");
                    self.catalog.table(table)?;
                }
                let outcome = self.write(|state| Ok(state.rows.evaluate(&transaction)))?;
                Ok(Response::Written(self.answer(outcome)))
            }
            (other, None) => panic!("orders never send {other:?}"),
        }
    }

    fn read(&mut self, table: &str, read: &Read) -> Result<Response> {
        self.derive(table)?;
        let rows = match (read.level, &self.outdated) {
            (ReadLevel::AsOf(version), _) => &self.snapshots[&version],
            (ReadLevel::Linearizable, _) | (_, None) => &self.rows,
            (_, Some(outdated)) => outdated,
        };

        let derived = |key: &[u8]| self.views.get(table)?.visible.get(key).cloned();
        let values = read.keys.iter().map(|key| self.answer(rows.get(table, key).or_else(|| derived(key))));
        Ok(Response::Values(values.collect()))
    }

    fn scan(&mut self, table: &str, scan: &ScanRequest) -> Result<Page> {
        self.derive(table)?;
        let rows = if let ReadLevel::AsOf(version) = scan.level { &self.snapshots[&version] } else { &self.rows };
        let view = self.views.get(table);
        let derived = view.into_iter().flat_map(|view| &view.visible);
        scans::page(
            &*self.catalog.table(table)?,
            view.map(|view| &view.format),
            rows.all(table).chain(derived),
            scan,
            self.examined_max,
        )
    }

    /// If this table is a view, brings its rows up to date.
    fn derive(&mut self, name: &str) -> Result<()> {
        let table = self.catalog.table(name)?;
        let Some(descriptor) = &table.descriptor.view else { return Ok(()) };
        if self.views.get(name).is_none_or(|view| view.descriptor != *descriptor) {
            self.views.insert(name.to_owned(), DerivedView::new(descriptor));
        }

        self.views.get_mut(name).expect("inserted").catch_up(&self.rows, &self.catalog.directory);
        Ok(())
    }

    fn answer<T>(&self, body: T) -> Answer<T> {
        let header = Header {
            cluster: ClusterId(1),
            node: NodeId(1),
            shard: ShardId(1),
            epoch: Epoch(1),
            role: Role::Leader,
            as_of: self.rows.version,
            age: Some(Duration::ZERO),
            degraded: false,
            source_age: None,
        };
        Answer { header, body }
    }
}

//! Access to the cluster for workloads, through one of two kinds of client.
//!
//! The *routing client* is the public client. A *bound client* sends all its requests to one node, which forwards them
//! if another node leads the shard. Both clients repeat a request with the same request id until the deadline.
//!
//! One call of [`Access`] is one logical request with all its retries. If a write gets no successful answer, the error
//! states whether the write may have taken effect ([`Lost::unknown`]).

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::Context as _;
use bytes::Bytes;
use trivet_base::runtime::Clock;
use trivet_base::types::{
    Answer, ChangesPage, ChangesRequest, Error, Kind, Outcome, Page, Read, ReadLevel, Reason, Request, RequestId,
    Response, ScanBounds, ScanRequest, Transaction, Versioned, Write,
};
use trivet_client::queue::Queue;
use trivet_client::{Admin, Changes, Client, Connection, Options, ReadFrom, Table};

use super::Context;

/// Deadline of one call, with all its attempts. It is longer than an election takes, so that few calls remain
/// unanswered, and short enough that clients do not wait for the end of a long fault.
pub const TIMEOUT: Duration = Duration::from_secs(4);
/// Timeout of one attempt of a bound client.
const ATTEMPT: Duration = Duration::from_secs(2);
/// Pause between two attempts of a bound client, which has no other node to ask.
const PAUSE: Duration = Duration::from_millis(60);
/// Time limit for connecting to the cluster. One node that responds is enough.
const CONNECT: Duration = Duration::from_secs(60);

/// A request without a successful answer.
#[derive(Clone, Debug)]
pub struct Lost {
    /// The last error.
    pub error: Error,
    /// Whether the request may have taken effect, or may still do so.
    pub unknown: bool,
}

impl Lost {
    fn of_read(error: Error) -> Lost {
        Lost { error, unknown: false }
    }

    /// The error of a call that writes.
    pub fn of_write(error: Error) -> Lost {
        let unknown = error.kind().leaves_open();
        Lost { error, unknown }
    }
}

impl fmt::Display for Lost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.error.reason.as_str())
    }
}

/// Size of the near cache of each client, in bytes. Reads with a maximum age use it.
const NEAR_BYTES: usize = 1 << 20;
/// Number of concurrent callers that make a key hot.
const CROWD: usize = 8;

/// Creates a new and unique id for each request.
struct Ids {
    client: u64,
    sequence: AtomicU64,
}

/// Creates clients ([`Access`]) for one table.
pub struct TableAccess {
    table: Arc<str>,
    routing: Table,
    client: Client,
    connections: Vec<Connection>,
    ids: Arc<Ids>,
    clock: Clock,
}

impl TableAccess {
    /// Connects to the cluster. Returns an error if no node responds for a minute.
    pub async fn open(context: &Context, table: &str) -> anyhow::Result<TableAccess> {
        let clock = Clock::system();
        let deadline = clock.now() + CONNECT;
        let options = Options { deadline: TIMEOUT, near_cache_bytes: NEAR_BYTES, ..Options::default() };
        let client = loop {
            match context.cluster.client(options.clone()).await {
                Ok(client) => break client,
                Err(error) if clock.now() >= deadline => return Err(error).context("no node responds"),
                Err(_) => tokio::time::sleep(PAUSE).await,
            }
        };
        let connections = context.cluster.connections(&clock);
        let ids = Arc::new(Ids { client: trivet_base::runtime::random_u64(), sequence: AtomicU64::new(1) });
        Ok(TableAccess { table: table.into(), routing: client.table(table), client, connections, ids, clock })
    }

    /// Access through the routing client.
    pub fn routing(&self) -> Access {
        self.access(Way::Routing(self.client.clone(), Box::new(self.routing.clone())))
    }

    /// Access through the routing client, which reads from the replicas that `read_from` selects.
    pub fn reading_from(&self, read_from: ReadFrom) -> Access {
        self.access(Way::Routing(self.client.clone(), Box::new(self.routing.read_from(read_from))))
    }

    /// Access through a client that is bound to this node.
    pub fn bound(&self, node: usize) -> Access {
        self.access(Way::Bound(self.connection(node).clone()))
    }

    /// The access of a worker. Half of the workers use the routing client, the others are bound to one node each.
    pub fn of_worker(&self, worker: usize) -> Access {
        if worker.is_multiple_of(2) { self.routing() } else { self.bound(worker / 2) }
    }

    /// Follows the changes of the table through the routing client.
    pub fn changes(&self) -> Changes {
        self.routing.changes(ScanBounds::All)
    }

    /// A new handle to a queue, through the routing client.
    pub fn queue(&self, name: &str) -> Result<Queue, Error> {
        self.client.queue(name)
    }

    /// The routing client itself.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// The table's name.
    pub fn table(&self) -> &str {
        &self.table
    }

    /// The client for administration, with this timeout for each call.
    pub fn admin(&self, timeout: Duration) -> Admin {
        self.client.admin().within(timeout)
    }

    /// The connection to one node.
    pub fn connection(&self, node: usize) -> &Connection {
        &self.connections[node % self.connections.len()]
    }

    /// The number of nodes.
    pub fn nodes(&self) -> usize {
        self.connections.len()
    }

    fn access(&self, way: Way) -> Access {
        Access { way, any_replica: false, table: self.table.clone(), ids: self.ids.clone(), clock: self.clock.clone() }
    }
}

#[derive(Clone)]
enum Way {
    Routing(Client, Box<Table>),
    Bound(Connection),
}

/// Access to one table, through the routing client or a bound client. Cheap to clone.
#[derive(Clone)]
pub struct Access {
    way: Way,
    /// Whether the node that gets a read may answer from its own replica, instead of forwarding the read to the leader.
    any_replica: bool,
    table: Arc<str>,
    ids: Arc<Ids>,
    clock: Clock,
}

impl Access {
    /// The same access, but the node that gets a read answers from its own replica if it can.
    pub fn of_any_replica(self) -> Access {
        Access { any_replica: true, ..self }
    }

    /// Access to another table, through the same client.
    pub fn of_table(&self, table: &str) -> Access {
        let way = match &self.way {
            Way::Routing(client, _) => Way::Routing(client.clone(), Box::new(client.table(table))),
            Way::Bound(connection) => Way::Bound(connection.clone()),
        };
        Access { way, table: table.into(), ..self.clone() }
    }

    /// Returns a new and unique request id, issued now.
    pub fn request_id(&self) -> RequestId {
        let sequence = self.ids.sequence.fetch_add(1, Ordering::Relaxed);
        RequestId { client: self.ids.client, sequence, issued_ms: self.clock.wall_ms() }
    }

    /// Sends a write, with a new request id if it has none.
    pub async fn write(&self, mut write: Write) -> Result<Answer<Outcome>, Lost> {
        write.request.get_or_insert_with(|| self.request_id());
        self.written(&Request::Write(write)).await
    }

    /// Sends a transaction over any tables, with a new request id if it has none.
    pub async fn commit(&self, mut transaction: Transaction) -> Result<Answer<Outcome>, Lost> {
        transaction.request.get_or_insert_with(|| self.request_id());
        let access = self.of_table(transaction.require_anchor().map_err(Lost::of_write)?.0);
        access.written(&Request::Transact(transaction)).await
    }

    async fn written(&self, request: &Request) -> Result<Answer<Outcome>, Lost> {
        match self.ask(request).await {
            Ok(Response::Written(answer)) => Ok(answer),
            Ok(_) => Err(Lost::of_write(Error::internal("the response is not that of a write"))),
            Err(error) => Err(Lost::of_write(error)),
        }
    }

    /// Reads one key.
    pub async fn read(&self, key: impl Into<Bytes>, level: ReadLevel) -> Result<Answer<Option<Versioned>>, Lost> {
        let mut answers = self.read_all(vec![key.into()], level).await?;
        answers.pop().ok_or_else(|| Lost::of_read(Error::internal("the response has no value")))
    }

    /// Reads one key as the last of several concurrent callers. For the routing client, the key is then hot, and the
    /// answer comes from a shared read.
    pub async fn read_in_crowd(&self, key: &str, level: ReadLevel) -> Result<Answer<Option<Versioned>>, Lost> {
        let callers = if matches!(self.way, Way::Routing(..)) { CROWD } else { 1 };
        let mut answers = futures::future::join_all((0..callers).map(|_| self.read(key.to_owned(), level))).await;
        answers.pop().expect("a crowd has a caller")
    }

    /// Reads some keys of one shard, one after the other. The answers may come from different points in time.
    pub async fn read_all(&self, keys: Vec<Bytes>, level: ReadLevel) -> Result<Vec<Answer<Option<Versioned>>>, Lost> {
        let count = keys.len();
        match self.ask(&Request::Read(Read { keys, level, any_replica: self.any_replica })).await {
            Ok(Response::Values(answers)) if answers.len() == count => Ok(answers),
            Ok(_) => Err(Lost::of_read(Error::internal("the response does not have one value per key"))),
            Err(error) => Err(Lost::of_read(error)),
        }
    }

    /// One page of a scan.
    pub async fn page(&self, scan: ScanRequest) -> Result<Answer<Page>, Lost> {
        self.pages(&Request::Scan(ScanRequest { any_replica: scan.any_replica || self.any_replica, ..scan })).await
    }

    /// The newest versions of a key.
    pub async fn history(&self, key: impl Into<Bytes>, rows_max: usize) -> Result<Answer<Page>, Lost> {
        self.pages(&Request::History { key: key.into(), before: None, rows_max }).await
    }

    async fn pages(&self, request: &Request) -> Result<Answer<Page>, Lost> {
        match self.ask(request).await {
            Ok(Response::Page(answer)) => Ok(answer),
            Ok(_) => Err(Lost::of_read(Error::internal("the response is not a page"))),
            Err(error) => Err(Lost::of_read(error)),
        }
    }

    async fn ask(&self, request: &Request) -> Result<Response, Error> {
        match &self.way {
            Way::Routing(client, table) => route(client, table, request).await,
            Way::Bound(connection) => self.insist(connection, request).await,
        }
    }

    /// Repeats a request at one node until the node answers, refuses it for good, or the deadline has passed.
    async fn insist(&self, connection: &Connection, request: &Request) -> Result<Response, Error> {
        let deadline = self.clock.now() + TIMEOUT;
        let write = matches!(request, Request::Write(_) | Request::Transact(_));
        let mut unknown = false;
        loop {
            let until = deadline.min(self.clock.now() + ATTEMPT);
            let error = match connection.call(&*self.table, request, until, false).await {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            unknown |= write && error.kind().leaves_open();
            let final_word = matches!(error.kind(), Kind::Invalid | Kind::NotFound);
            if final_word || self.clock.now() + PAUSE >= deadline {
                return Err(if unknown { Error { reason: Reason::ResultUndetermined, ..error } } else { error });
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}

/// Sends each request to one node once, without retries. For workloads that lose answers on purpose, or retry
/// themselves.
pub struct Attempt<'a> {
    access: &'a Access,
}

impl Access {
    /// Access that sends each request only once; `None` for the routing client, which always retries.
    pub fn attempt(&self) -> Option<Attempt<'_>> {
        matches!(self.way, Way::Bound(_)).then_some(Attempt { access: self })
    }
}

impl Attempt<'_> {
    /// Sends a write once. Dropping the future loses the answer, but not the write.
    pub async fn write(&self, write: Write) -> Result<Answer<Outcome>, Lost> {
        let Way::Bound(connection) = &self.access.way else {
            return Err(Lost::of_write(Error::internal("a single attempt needs an access that is bound to one node")));
        };
        let until = self.access.clock.now() + ATTEMPT;
        match connection.call(&*self.access.table, &Request::Write(write), until, false).await {
            Ok(Response::Written(answer)) => Ok(answer),
            Ok(_) => Err(Lost::of_write(Error::internal("the response is not that of a write"))),
            Err(error) => Err(Lost::of_write(error)),
        }
    }

    /// Requests a page of changes once.
    pub async fn changes(&self, request: ChangesRequest) -> Result<Answer<ChangesPage>, Error> {
        let Way::Bound(connection) = &self.access.way else {
            return Err(Error::internal("a single attempt needs an access that is bound to one node"));
        };
        let until = self.access.clock.now() + ATTEMPT;
        match connection.call(&*self.access.table, &Request::Changes(request), until, false).await? {
            Response::Changes(page) => Ok(page),
            _ => Err(Error::internal("the response is not a page of changes")),
        }
    }
}

/// Sends a request through the methods of the routing client.
async fn route(client: &Client, table: &Table, request: &Request) -> Result<Response, Error> {
    match request {
        Request::Read(read) => match read.keys.as_slice() {
            [key] => Ok(Response::Values(vec![table.get_with(key.clone(), read.level).await?])),
            keys => Ok(Response::Values(table.at(read.level).batch_get(keys).await?)),
        },
        Request::Write(write) => Ok(Response::Written(table.batch(write.clone()).await?)),
        Request::Scan(scan) => Ok(Response::Page(table.scan_page(scan.clone()).await?)),
        Request::History { key, before, rows_max } => {
            Ok(Response::Page(table.history(key.clone(), *before, *rows_max).await?))
        }
        Request::Transact(transaction) => Ok(Response::Written(client.commit(transaction.clone()).await?)),
        Request::Claim(_) | Request::Feed(_) => Err(Error::internal("only the runner of a link claims and feeds")),
        Request::Changes(_) => Err(Error::internal("the routing client cannot request a single page of changes")),
    }
}

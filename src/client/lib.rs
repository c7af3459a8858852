//! The routing client.
//!
//! Promise: a call ends by its deadline, either with a response or with a truthful error. A definite error means that
//! the request had no effect. `RESULT_UNDETERMINED` means that the request may or may not have had an effect. Every
//! write carries a request id that all its attempts share, so it takes effect at most once however often it is sent.
//!
//! How a request is routed:
//!
//! 1. A [`Table`] method builds a plain [`Request`](trivet_base::types::Request).
//! 2. `routing/core` finds the shard in the newest cluster map, which lists all nodes, tables and shards.
//! 3. It sends the request to the shard's leader over that node's [`Connection`] (`channel`).
//! 4. After a failure, `routing/retry` chooses between the leader hint, a newer map, another node and a pause.
//!
//! A budget limits the number of retries, so that clients do not overload a cluster that is already failing. A call
//! that pauses before a retry continues early if the shard's leader has responded to another call of this client. Calls
//! that were refused because of overload have a smaller budget, and nothing shortens their pauses. While a node is
//! overloaded, the client itself refuses most of the calls that the node would refuse (`channel/queue`). A hung node
//! delays a call by one second, the timeout of the first attempt.
//!
//! Reads whose level allows any replica to answer (`any`, `max_age`) are spread over the replicas. All other reads go
//! to the leader. A client can also select a replica for all its reads, the nearest or the least loaded one
//! ([`ReadFrom`]). A replica only answers if it can prove the requested freshness. A [`Session`] remembers the newest
//! version it has seen of each shard, and its reads return at least that version from any replica.
//!
//! Invariants
//! - Safety does not depend on this module: if the client's cluster map is outdated, the nodes refuse the request and
//!   the client fetches a newer map.
//! - Limits exist for calls in flight per connection, redirects, retries, and waits for a newer cluster map.
//! - A call takes two short locks: one on the retry budget, and one on the connection's table of calls. Selecting the
//!   least loaded replica also locks the table of calls of each replica's connection.
//!
//! | module | job |
//! |---|---|
//! | `table` | the reads, writes and scans of one [`Table`]; a batch that spans shards fails with `CROSS_SHARD` |
//! | `commit`, `transact` | transactions over shards and tables; [`Client::transact`] builds one from a closure |
//! | `snapshot` | [`Client::snapshot`] chooses a version at which several tables can be read together |
//! | `changes` | [`Changes`] follows the changes of a table page by page |
//! | `whole` | [`Client::follow_transactions`] returns the changes of each transaction together |
//! | `caching` | the near cache, shared reads of hot keys, and [`Table::get_or_load`] |
//! | `fallback` | reads that accept an older state or a default value during an outage |
//! | [`bulk`] | reads, compares, writes and rolls back many rows |
//! | `admin`, `definitions` | the administrative operations of [`Admin`] |
//! | `routing` | the cluster map, the choice of a node, retries, and the rules of operators |
//! | `channel` | the connection to one node, with its pipelined stream |
//! | [`orders`] | the calls of the service of orders, which the nodes run |
//! | [`queue`] | job queues and leases, which are built on the client |
//!
//! Not supported: hedged reads.

pub mod orders;
pub mod queue;

pub mod metrics;

mod admin;
pub mod bulk;
mod caching;
mod changes;
mod channel;
mod commit;
mod decided;
mod definitions;
mod fallback;
pub mod leftovers;
mod options;
mod origin;
mod routing;
mod session;
#[doc(hidden)]
pub mod snapshot;
mod table;
#[cfg(test)]
mod tests;
mod transact;
mod whole;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

pub use admin::Admin;
pub use admin::access::login;
pub use admin::mirrored_schema::MirroredSchema;
pub use admin::rights::CallerRights;
pub use bulk::feed::Claimed;
pub use bulk::rollback::{Difference, Rollback, RollbackReport};
pub use caching::{Caching, LoadError, Loaded, Source};
pub use changes::between::ChangesBetween;
#[doc(hidden)]
pub use changes::following;
pub use changes::{Changes, Followed};
#[cfg(test)]
pub(crate) use channel::fake;
pub use channel::{Caller, Connection};
pub use decided::Decided;
pub use options::{Options, ReadFrom};
#[doc(hidden)]
pub use routing::own_node::{OwnCall, OwnNode, ServiceWork};
pub use session::Session;
pub use table::Table;
pub use table::edits::{Counter, Refreshed};
pub use table::scan::Scan;
pub use transact::{Committed, Tx};
pub use whole::{ChangeGroup, FollowedTransactions, TransactionsPage};

use trivet_base::runtime::Clock;
use trivet_base::types::{Allowance, Check, Class, ClusterId, Epoch, Level, NodeId, Result, ShardId, TraceParent};
use trivet_wire::Credentials;

use self::options::TIMEOUT_MAX;
use self::origin::CallOrigin;
use routing::core::Core;
use routing::topologies::Topologies;
pub use trivet_wire::{AccessToken, Tls};

/// A client of one cluster. Clones and the handles made from them share connections and state. These are released when
/// the last clone and the last handle are dropped.
#[derive(Clone)]
pub struct Client {
    core: Arc<Core>,
    origin: CallOrigin,
}

impl Client {
    /// Connects to the cluster through any of the `endpoints` (`host:port`), within the deadline of `options`. The
    /// client learns the addresses of the other nodes from the node that responds.
    ///
    /// Errors: `INVALID_REQUEST` without endpoints, `NOT_READY` when no node responds, `UNAUTHENTICATED` if the
    /// nodes refuse the client or the client refuses their certificates.
    pub async fn connect(endpoints: &[String], options: Options) -> Result<Client> {
        Client::connect_with(endpoints, options, Clock::system()).await
    }

    /// Like [`Client::connect`], but with a clock chosen by the caller.
    pub async fn connect_with(endpoints: &[String], options: Options, clock: Clock) -> Result<Client> {
        let timeout = options.deadline;
        Client::connect_within(endpoints, options, clock, timeout).await
    }

    /// Like [`Client::connect_with`], but with a separate timeout for reaching the first node.
    pub async fn connect_within(
        endpoints: &[String],
        options: Options,
        clock: Clock,
        timeout: Duration,
    ) -> Result<Client> {
        let options = Options {
            deadline: options.deadline.min(TIMEOUT_MAX),
            admin_deadline: options.admin_deadline.min(TIMEOUT_MAX),
            ..options
        };

        let deadline = clock.now() + timeout.min(TIMEOUT_MAX);
        let credentials = Credentials::new(options.tls.clone(), options.token.clone())?;
        let topologies = Topologies::connect(endpoints, credentials, clock.clone(), deadline).await?;
        Ok(Client { core: Arc::new(Core::new(topologies, options, clock, None)), origin: CallOrigin::default() })
    }

    /// Returns a handle to the data of a table. If the table does not exist, the first request through the handle
    /// fails.
    pub fn table(&self, name: impl Into<Arc<str>>) -> Table {
        Table::new(self.core.clone(), name.into(), None, self.origin.clone())
    }

    /// Returns a client whose calls have this timeout, including all retries. The handles made from it have it too.
    pub fn within(&self, timeout: Duration) -> Client {
        let timeout = Some(timeout.min(TIMEOUT_MAX));
        Client { core: self.core.clone(), origin: CallOrigin { timeout, ..self.origin.clone() } }
    }

    /// Returns a client whose tables and sessions have this class: see [`Table::class`].
    pub fn class(&self, class: Class) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { class: Some(class), ..self.origin.clone() } }
    }

    /// Returns a client whose calls are made on behalf of this end user: see [`Table::on_behalf_of`].
    pub fn on_behalf_of(&self, user: impl Into<Arc<str>>) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { user: Some(user.into()), ..self.origin.clone() } }
    }

    /// Returns a client whose calls belong to this span: see [`Table::traced`].
    pub fn traced(&self, parent: TraceParent) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { trace: Some(parent), ..self.origin.clone() } }
    }

    /// Returns a client whose reads and snapshots show the stored rows, also on a mirror or a fenced cluster. It is meant
    /// for runners: the rows after a mirror's cut can contain parts of transactions, and a table lacks rows during the
    /// first copy of its link.
    pub fn beyond_cut(&self) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { beyond_cut: true, ..self.origin.clone() } }
    }

    /// Returns a client whose writes may change protected tables. It is meant for rollbacks and restores of a whole set,
    /// and needs the right `schema` on all protected tables of that set.
    #[doc(hidden)]
    pub fn overriding_protection(&self) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { overrides_protection: true, ..self.origin.clone() } }
    }

    /// Returns a client with this class and this user, where given.
    #[doc(hidden)]
    pub fn called_by(&self, class: Option<Class>, user: Option<&str>) -> Client {
        let user = user.map(Arc::from).or_else(|| self.origin.user.clone());
        Client {
            core: self.core.clone(),
            origin: CallOrigin { class: class.or(self.origin.class), user, ..self.origin.clone() },
        }
    }

    /// Returns a client whose calls count for rules as coming from this address. Only nodes may name one.
    #[doc(hidden)]
    pub fn called_from(&self, address: Option<IpAddr>) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { address, ..self.origin.clone() } }
    }

    /// The source of time for deadlines and expiries. The simulation replaces it.
    pub(crate) fn clock(&self) -> &Clock {
        &self.core.clock
    }

    /// The default timeout of a data call.
    pub(crate) fn deadline(&self) -> Duration {
        self.origin.timeout.unwrap_or(self.core.options.deadline)
    }

    /// The default timeout of an administrative operation or a snapshot.
    pub(crate) fn admin_deadline(&self) -> Duration {
        self.origin.timeout.unwrap_or(self.core.options.admin_deadline)
    }

    /// Returns a client with this class and user, where this one has none.
    #[doc(hidden)]
    pub fn with_defaults(&self, class: Class, user: &str) -> Client {
        let mut origin = self.origin.clone();
        origin.class.get_or_insert(class);
        origin.user.get_or_insert_with(|| user.into());
        Client { core: self.core.clone(), origin }
    }

    /// Whether a feature of the application is on: false if a rule with this name is off. Operators change rules with
    /// `trivet rule`, and clients learn about each change at once. Without such a rule, the feature is on.
    ///
    /// A rule can be on for a part of the users only. Then use the client of [`Client::on_behalf_of`].
    pub fn is_on(&self, feature: &str) -> bool {
        self.switch(feature).unwrap_or(true)
    }

    /// Like [`Client::is_on`], but `None` if there is no such rule or if it has ended. So a new feature can stay off
    /// until an operator turns it on.
    pub fn switch(&self, feature: &str) -> Option<bool> {
        self.core.topologies.rules().switch(feature, self.origin.user.as_deref(), self.core.clock.wall_ms())
    }

    /// The evacuated nodes, as the last pipelined response has named them. The client avoids their replicas.
    pub fn evacuated_nodes(&self) -> Vec<trivet_base::types::NodeId> {
        self.core.topologies.rules().evacuated().to_vec()
    }

    /// Asks whether the user of [`Client::on_behalf_of`] may do an action of the application now, and counts the action
    /// for the limits of the rules that name it. A refusal is an answer, not an error. If an answer is lost, the client
    /// asks again, and the action may count twice.
    ///
    /// Errors: `INVALID_REQUEST`; `NO_QUORUM` if a limit per day cannot be counted.
    pub async fn check(&self, check: impl Into<Check>) -> Result<Allowance> {
        let check: &Check = &check.into();
        let origin = &self.origin;
        check.validate()?;

        let deadline = self.clock().now() + self.deadline();
        let _place = self.core.window.enter(self.clock().now(), deadline).await?;
        let left = deadline.saturating_duration_since(self.clock().now());
        let ask = |node: Connection, until| async move { node.check(origin, check.clone(), until).await };
        self.admin().within(left).ask(Some(admin::READ_ATTEMPT_MAX), ask).await
    }

    /// Starts a session. Its reads see its own writes and never go back in time.
    pub fn session(&self) -> Session {
        Session::new(self.core.clone(), self.origin.clone())
    }

    /// Returns a handle to the administrative operations of the cluster.
    pub fn admin(&self) -> Admin {
        Admin::new(self.core.clone()).within(self.admin_deadline())
    }

    /// The id of the cluster that the client is connected to.
    pub fn cluster(&self) -> ClusterId {
        self.core.topologies.current().as_ref().map(|map| map.cluster).unwrap_or_default()
    }

    /// The feature level of the cluster, according to the client's current cluster map. The real level can be higher:
    /// the map may be older than an upgrade.
    pub fn level(&self) -> Level {
        self.core.topologies.current().as_ref().map(|map| map.level).unwrap_or_default()
    }

    /// The shard that owns a key, its epoch, and the node that leads it, according to the client's current cluster map.
    pub fn locate(&self, table: &str, key: &[u8]) -> Option<(ShardId, Epoch, Option<NodeId>)> {
        let (shard, epoch) = self.core.shard_of(table, key)?;
        Some((shard, epoch, self.core.leader_of(table, key)))
    }
}

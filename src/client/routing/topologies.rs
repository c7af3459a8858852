//! Keeps the cluster map current by fetching the topology from any node. Concurrent callers share one fetch.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use arc_swap::{ArcSwapOption, Guard};
use futures::StreamExt;
use futures::future::join;
use futures::stream::FuturesUnordered;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::{self, Backoff, Clock, Instant, jitter, random_u64};
use trivet_base::types::{ClusterId, Error, Reason, Result};
use trivet_wire::Credentials;
use trivet_wire::admin::Topology;

use crate::routing::endpoints::{FailingEndpoints, UnlistedEndpoints, may_be_fault_of_node};
use crate::routing::known_rules::KnownRules;
use crate::routing::map::ClusterMap;
use crate::routing::pool::ConnectionPool;
use crate::{Connection, metrics};

/// Timeout for the response of one node.
const ATTEMPT_MAX: Duration = Duration::from_millis(500);
/// If no node has responded after this time, the next one is queried too.
const NEXT_AFTER: Duration = Duration::from_millis(100);
/// Maximum number of failed nodes that an error lists.
const FAILURES_SHOWN_MAX: usize = 5;
/// Shortest time between two fetches. All callers that request a newer cluster map in the meantime share the next
/// fetch.
const INTERVAL_MIN: Duration = Duration::from_millis(50);
/// Maximum time that a caller waits for a fetch.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// How often a client checks whether it is still connected to a node. A client that makes no calls would not notice
/// otherwise, and miss changes of the rules.
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// First and longest pause between attempts to reach any node, while the client connects to the cluster.
const PAUSE_FIRST: Duration = Duration::from_millis(20);
const PAUSE_LONGEST: Duration = Duration::from_millis(500);

/// Holds the newest cluster map. A background task refreshes it.
pub(crate) struct Topologies {
    seeds: Vec<String>,
    /// The clock of all connections. It knows the newest version that the client has seen.
    pub(crate) clock: Clock,
    pool: ConnectionPool,
    failing: FailingEndpoints,
    current: ArcSwapOption<ClusterMap>,
    /// Number of fetches that have ended, successful or not.
    ended: watch::Sender<u64>,
    refresh_requested: Notify,
    next_rare_refresh: parking_lot::Mutex<Option<Instant>>,
    /// Round-robin counter over the nodes, so that a lagging node is not queried twice in a row.
    turn: AtomicUsize,
    pub(crate) closed: CancellationToken,
    /// The only connection of the client of a node.
    own_services: Option<Connection>,
}

impl Topologies {
    fn new(seeds: &[String], credentials: Credentials, clock: Clock) -> Topologies {
        Topologies {
            seeds: seeds.to_vec(),
            pool: ConnectionPool::new(clock.clone(), credentials),
            failing: FailingEndpoints::default(),
            clock,
            current: ArcSwapOption::empty(),
            ended: watch::Sender::new(0),
            refresh_requested: Notify::new(),
            turn: AtomicUsize::new(random_u64() as u16 as usize),
            closed: CancellationToken::new(),
            own_services: None,
            next_rare_refresh: Default::default(),
        }
    }

    /// For the client of a node, which never has a map, and sends administrative requests to these services.
    pub(crate) fn inside(services: trivet_wire::Channel, clock: Clock) -> Arc<Topologies> {
        let own_services = Some(Connection::inside(services, clock.clone()));
        Arc::new(Topologies { own_services, ..Topologies::new(&[], Credentials::default(), clock) })
    }

    /// Connects to the cluster through any of the `seeds` (`host:port`) and starts the task that refreshes the cluster
    /// map.
    pub(crate) async fn connect(
        seeds: &[String],
        credentials: Credentials,
        clock: Clock,
        deadline: Instant,
    ) -> Result<Arc<Topologies>> {
        if seeds.is_empty() {
            return Err(Error::invalid("no endpoint is given: name at least one node as host:port"));
        }
        let has_port = |seed: &String| seed.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        if !seeds.iter().any(has_port) {
            let text = format!("the endpoint '{}' has no port: name a node as host:port", seeds[0]);
            return Err(Error::invalid(text));
        }
        for seed in seeds.iter().filter(|seed| !has_port(seed)) {
            tracing::warn!("the endpoint '{seed}' has no port, so it cannot replace the others: name it as host:port");
        }

        let clock = clock.with_seen_versions();
        let topologies = Arc::new(Topologies::new(seeds, credentials, clock));

        // The nodes may still be starting. But a retry cannot correct a wrong cluster or a refused identity.
        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        while let Err(error) = topologies.fetch(deadline).await {
            let pause = pauses.next();
            if matches!(error.reason, Reason::WrongCluster | Reason::Unauthenticated)
                || topologies.clock.now() + pause >= deadline
            {
                return Err(error);
            }
            runtime::sleep(pause).await;
        }

        let renewing = topologies.clone();
        runtime::spawn(async move {
            let replacing = renewing.failing.keep_replacing(&renewing.pool, &renewing.clock);
            renewing.closed.run_until_cancelled(join(renewing.renew(), replacing)).await;
        });
        Ok(topologies)
    }

    /// The newest cluster map. It is set once `connect` has succeeded.
    pub(crate) fn current(&self) -> Guard<Option<Arc<ClusterMap>>> {
        self.current.load()
    }

    /// The rules that the nodes have sent.
    pub(crate) fn rules(&self) -> &KnownRules {
        &self.pool.rules
    }

    /// The endpoints that this map does not list.
    pub(crate) fn unlisted_endpoints<'a>(&'a self, map: &'a ClusterMap) -> UnlistedEndpoints<'a> {
        UnlistedEndpoints::new(&map.unlisted_endpoints, &self.pool)
    }

    /// Notes a failed call.
    pub(crate) fn note_failure(&self, connection: &Connection, error: &Error) {
        if may_be_fault_of_node(error) {
            self.suspect(connection);
        }
    }

    /// If this connection leads to a load balancer, the client asks that for another node.
    pub(crate) fn suspect(&self, connection: &Connection) {
        let address = connection.address();
        if self.current().as_ref().is_some_and(|map| map.unlisted_endpoints.iter().any(|unlisted| unlisted == address))
        {
            self.failing.add(address);
        }
    }

    /// Whether the last attempt to connect has failed for every node and endpoint.
    pub(crate) fn is_disconnected(&self) -> bool {
        let map = self.current();
        map.as_ref().is_some_and(|map| {
            map.nodes.values().all(Connection::is_down)
                && self.unlisted_endpoints(map).connections(0).all(|endpoint| endpoint.is_down())
        })
    }

    /// Number of fetches that have ended. Pass it to [`Topologies::newer`] to wait for a later one.
    pub(crate) fn ended(&self) -> u64 {
        *self.ended.borrow()
    }

    /// Requests a newer cluster map without waiting for it.
    pub(crate) fn request_refresh(&self) {
        self.refresh_requested.notify_one();
    }

    /// Like [`Topologies::request_refresh`], but at most once in [`CHECK_EVERY`]. The newer map may lack the same shard,
    /// because this client may not see its table.
    pub(crate) fn request_refresh_rarely(&self) {
        let now = self.clock.now();
        let mut next = self.next_rare_refresh.lock();
        if next.is_none_or(|next| now >= next) {
            *next = Some(now + CHECK_EVERY);
            self.request_refresh();
        }
    }

    /// Requests a newer cluster map and waits until more than `seen` fetches have ended, but at most until `deadline`
    /// or for [`WAIT_MAX`]. The fetch may have failed, so the caller must check the map.
    pub(crate) async fn newer(&self, seen: u64, deadline: Instant) {
        let mut ended = self.ended.subscribe();
        if *ended.borrow_and_update() > seen {
            return;
        }

        self.request_refresh();
        let until = deadline.min(self.clock.now() + WAIT_MAX);
        // An error means that the sender was dropped, which also ends the wait.
        let _ = runtime::timeout_at(until, ended.wait_for(|&ended| ended > seen)).await;
    }

    async fn renew(&self) {
        loop {
            let is_requested = runtime::timeout(CHECK_EVERY, self.refresh_requested.notified()).await.is_some();
            if !is_requested && self.connections().iter().any(Connection::is_open) {
                continue;
            }

            if let Err(error) = self.fetch(self.clock.now() + WAIT_MAX).await {
                tracing::debug!(%error, "could not refresh the topology");
            }
            runtime::sleep(jitter(2 * INTERVAL_MIN)).await;
        }
    }

    /// Fetches a topology and installs it as the current map, unless the current map is newer.
    async fn fetch(&self, deadline: Instant) -> Result<()> {
        ::metrics::counter!(metrics::REFRESHES).increment(1);
        let result = match self.ask(deadline).await {
            Ok(topology) => self.adopt(topology),
            Err(error) => Err(error),
        };
        self.ended.send_modify(|ended| *ended += 1);
        result
    }

    fn adopt(&self, topology: Topology) -> Result<()> {
        if topology.cluster == ClusterId::default() {
            // The node that responded does not know its cluster yet. Accepting its empty cluster id would bind the
            // client to a cluster that does not exist.
            return Err(Error::new(
                Reason::NotReady,
                "the node is not a member of a cluster yet; its log says which nodes it waits for",
            ));
        }

        let before = self.current.load_full();
        if let Some(before) = &before {
            if before.cluster != topology.cluster {
                let text = format!(
                    "a node belongs to cluster {}, but this client uses cluster {}: check its endpoints",
                    topology.cluster, before.cluster
                );
                return Err(Error::new(Reason::WrongCluster, text));
            }
            if before.revision > topology.revision {
                // The node lags behind, so keep the current map.
                return Ok(());
            }
        }

        self.pool.meant.get_or_init(|| topology.cluster);
        let fetch = before.as_ref().map_or(1, |before| before.fetch + 1);
        let map = ClusterMap::new(fetch, topology, before.as_deref(), &self.pool, &self.seeds);
        self.current.store(Some(Arc::new(map)));
        Ok(())
    }

    /// Queries one node after another and returns the first topology received. If a node does not respond within
    /// [`NEXT_AFTER`], the next one is queried as well. Healthy nodes come first, and each fetch begins with a
    /// different one.
    async fn ask(&self, deadline: Instant) -> Result<Topology> {
        let connections = self.connections();
        let mut left = connections.iter();
        let mut pending = FuturesUnordered::new();
        let mut failures: Vec<String> = Vec::new();

        loop {
            let now = self.clock.now();
            if now >= deadline {
                break;
            }
            if let Some(connection) = left.next() {
                let until = deadline.min(now + ATTEMPT_MAX);
                pending.push(async move { (connection, connection.topology(until).await) });
            }

            let turn = if left.as_slice().is_empty() { deadline } else { deadline.min(now + NEXT_AFTER) };
            match runtime::timeout_at(turn, pending.next()).await {
                Some(Some((_, Ok(topology)))) => return Ok(topology),
                Some(Some((connection, Err(error)))) => failures.push(match connection.failure_text() {
                    Some(why) => format!("{} {why}", connection.address()),
                    None => format!("{}: {}", connection.address(), error.message),
                }),
                // All nodes have returned errors.
                Some(None) => break,
                None => {}
            }
        }

        if let Some(refusal) = Connection::refusal(&connections) {
            return Err(refusal);
        }
        let silent = connections.len().saturating_sub(failures.len());
        failures.truncate(FAILURES_SHOWN_MAX);
        if silent > 0 {
            failures.push(format!("{silent} did not answer in time"));
        }
        let text = format!(
            "no node of the cluster can be reached: {}; start a node, or use a running one as endpoint",
            failures.join("; ")
        );
        Err(Error::new(Reason::NotReady, text))
    }

    /// Connections to all known nodes and to the endpoints, healthy ones first. Each call returns them in a different
    /// order.
    pub(crate) fn connections(&self) -> Vec<Connection> {
        let mut all = Vec::from_iter(self.own_services.clone());
        let map = self.current.load();
        let nodes = map.iter().flat_map(|map| map.nodes.values().cloned());
        for connection in nodes.chain(self.seeds.iter().map(|seed| self.pool.connection(seed))) {
            if !all.iter().any(|known| known.address() == connection.address()) {
                all.push(connection);
            }
        }

        // The last sort is stable, so the healthy nodes keep their rotated order.
        all.sort_by(|one, two| one.address().cmp(two.address()));
        let turn = self.turn.fetch_add(1, Ordering::Relaxed) % all.len().max(1);
        all.rotate_left(turn);

        // A client with an unlisted endpoint may be unable to reach the nodes' own addresses.
        let prefers_open = map.as_ref().is_some_and(|map| !map.unlisted_endpoints.is_empty());
        all.sort_by_cached_key(|connection| (!connection.is_healthy(), prefers_open && !connection.is_open()));
        all
    }
}

//! Runs the calls of services that are libraries on the client: orders, queues and leases.
//!
//! These libraries need a client of the cluster. So at the first call, this node connects to its own gRPC port, for the
//! map of the cluster and the rules. A request for rows on this node uses no connection: it runs in the task of its call.
//!
//! That client has the node's certificate and all rights, so `guard` checks the caller's rights first. Its calls name the
//! caller's address, class and end user, so the rules apply as if the caller had made them.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use quick_cache::sync::Cache;
use tokio::sync::Mutex;
use tonic::metadata::MetadataMap;
use tonic::{Extensions, Response, Status};
use trivet_base::runtime::{Instant, Stopwatch, Wait, timeout_at, waiting};
use trivet_base::types::{Class, Facts, Rank, Result, Timestamp, TraceParent, Verb, percent_encoded};
use trivet_client::orders::Orders;
use trivet_client::queue::{LEASES_TABLE, Leases, Queue, table_of_queue};
use trivet_client::{Client, Options};
use trivet_wire::{CLASS_HEADER, USER_HEADER, to_status};

use super::deadline::{self, Effect};
use super::edge::Edge;
use super::forwarded::ForwardedCall;
use super::importance::Importance;
use super::measure::{SentBy, trace_of};
use super::metrics::Method;
use super::parts::Caller;
use super::pipeline::serve_own_call;
use super::steering::CallSender;
use super::subjects::LibraryCall;

/// Longest wait for the first connection to this node's own port.
const CONNECT_MAX: Duration = Duration::from_secs(5);
/// Maximum number of queues whose handles the node keeps. The callers of a queue share one change stream through it.
const QUEUES_MAX: usize = 1_024;
/// Message for a call that only reads and was not answered in time.
const UNANSWERED: &str = "the tables of this service did not respond in time: retry the call";
/// Message for a call that may have changed something.
const UNCONFIRMED: &str =
    "the call was not completed in time and may be half done: repeat it with the same request id or key";

/// The libraries, with a client that connects at the first call.
#[derive(Clone)]
pub struct Library {
    edge: Edge,
    endpoint: Arc<str>,
    connected: Arc<Mutex<Option<Arc<LibraryHandles>>>>,
}

struct LibraryHandles {
    client: Client,
    orders: Orders,
    queues: Cache<String, Queue>,
}

/// An admitted call. Its handles have the address, the class, the end user and the timeout of the call.
pub struct AdmittedCall {
    library: Library,
    importance: Importance,
    /// The address of the caller. `None` in a simulation.
    pub address: Option<IpAddr>,
    rank: Rank,
    effect: Effect,
    /// The timeout of the call.
    pub timeout: Duration,
    /// When the call ends.
    pub deadline: Instant,
    /// What the slow log shows about the call.
    pub subject: Arc<LibraryCall>,
}

impl Library {
    /// Prepares a client that connects to this port later.
    pub fn new(port: SocketAddr, edge: Edge) -> Library {
        Library { edge, endpoint: own_endpoint(port).into(), connected: Arc::default() }
    }

    /// The state that all services share.
    pub fn edge(&self) -> &Edge {
        &self.edge
    }

    /// Returns the node's handle to a queue.
    pub async fn queue(&self, name: &str) -> Result<Queue> {
        let connected = self.connected().await?;
        connected.queues.get_or_insert_with(name, || connected.client.queue(name))
    }

    /// Returns the node's handle to the orders.
    pub async fn orders(&self) -> Result<Orders> {
        Ok(self.connected().await?.orders.clone())
    }

    async fn connected(&self) -> Result<Arc<LibraryHandles>> {
        let mut connected = self.connected.lock().await;
        if let Some(connected) = &*connected {
            return Ok(connected.clone());
        }
        Ok(connected.insert(Box::pin(self.connect()).await?).clone())
    }

    async fn connect(&self) -> Result<Arc<LibraryHandles>> {
        let keeper = self.edge.entry_point().node().and_then(|(node, _)| node.gatekeeper());
        let tls = keeper.map(|keeper| keeper.certificates().outgoing().clone());
        let endpoints = [self.endpoint.to_string()];
        let options = Options { deadline: CONNECT_MAX, tls, ..Options::default() };
        let client = Client::connect_with(&endpoints, options, self.edge.clock().clone()).await?;

        if let Some((node, _)) = self.edge.entry_point().node() {
            let edge = self.edge.clone();
            client.run_inside(node.id(), Arc::new(move |call| Box::pin(serve_own_call(edge.clone(), call))));
        }

        let orders = Orders::with_clock(client.clone(), self.edge.clock().clone());
        Ok(Arc::new(LibraryHandles { client, orders, queues: Cache::new(QUEUES_MAX) }))
    }

    /// Drops the client's connection to this node's own port. Otherwise the closing port would wait for that
    /// connection.
    pub fn close(&self) {
        // If the lock is held, another call is connecting right now. That call fails when the port closes.
        if let Ok(mut connected) = self.connected.try_lock() {
            connected.take();
        }
    }

    /// Admits a call, runs `work` until the call's deadline, and counts the call. A call with the extension
    /// [`ForwardedCall`] is counted by the node that has forwarded it.
    pub async fn call<A, F: Future<Output = Result<A>>>(
        &self,
        method: Method,
        effect: Effect,
        metadata: MetadataMap,
        mut extensions: Extensions,
        work: impl FnOnce(AdmittedCall) -> F,
    ) -> Result<Response<A>, Status> {
        let started = self.edge.clock().now();
        let timeout = deadline::granted(deadline::requested(&metadata));
        let default = match method {
            Method::CreateOrder | Method::Checkout | Method::Transition | Method::UpdateOrder => Class::Critical,
            _ => Class::Normal,
        };

        let forwarded_for = extensions.get::<ForwardedCall>().map(|forwarded| forwarded.address);
        let sent_by = if forwarded_for.is_some() { SentBy::Node } else { SentBy::Client };

        let mut rank = Rank::TOP;
        let result = async {
            let importance = Importance::from_metadata(&metadata)?;
            rank = importance.rank(&self.edge, default);
            let _slot = self.edge.admit()?;
            let _admitted = self.edge.processor().admit(rank)?;
            // The libraries store this node's time, for example as the end of a lease or the deadline of a payment.
            if effect == Effect::Change {
                self.edge.clock().check_uncontested()?;
            }

            let address = forwarded_for.or_else(|| Caller::address(&extensions));
            let subject = Arc::new(LibraryCall::new(importance.user.clone(), extensions.remove()));
            let call = AdmittedCall {
                library: self.clone(),
                importance,
                address,
                rank,
                effect,
                timeout,
                deadline: started + timeout,
                subject: subject.clone(),
            };

            let work = std::pin::pin!(work(call));
            let work = waiting(Wait::Forward, work);
            let work = self.edge.measure(method, started, sent_by, trace_of(&metadata), work).about(&*subject);
            timeout_at(started + timeout, work).await.unwrap_or_else(|| Err(effect.too_late(UNANSWERED, UNCONFIRMED)))
        }
        .await;

        if sent_by == SentBy::Node {
            return result.map(Response::new).map_err(|error| to_status(&error));
        }
        if let Err(error) = &result {
            self.edge.hold_back(error, rank, started + timeout).await;
        }
        self.edge.answered(method, started);
        result.map(Response::new).map_err(|error| {
            self.edge.meters().failed(&error);
            to_status(&error)
        })
    }
}

impl AdmittedCall {
    /// The state that all services share.
    pub fn edge(&self) -> &Edge {
        &self.library.edge
    }

    /// The time until the deadline.
    pub fn time_left(&self) -> Duration {
        self.deadline.saturating_duration_since(self.edge().clock().now())
    }

    /// The class, the end user, the trace and the newest seen version, as metadata of a call to another node.
    pub fn onward_metadata(&self) -> MetadataMap {
        let Importance { class, user, .. } = &self.importance;
        let trace = Stopwatch::current_trace().map(|trace| trace.to_string());

        let mut metadata = MetadataMap::new();
        metadata.insert(Timestamp::SEEN_HEADER, self.edge().clock().newest_seen().0.into());
        for (name, text) in [
            (CLASS_HEADER, class.map(Class::as_str)),
            (USER_HEADER, user.as_deref()),
            (TraceParent::HEADER, trace.as_deref()),
        ] {
            if let Some(text) = text {
                metadata.insert(name, percent_encoded(text.as_bytes()).parse().expect("encoded text is ASCII"));
            }
        }
        metadata
    }

    /// A handle to the orders, on behalf of the caller.
    pub async fn orders(&self) -> Result<Orders> {
        let Importance { class, user, .. } = &self.importance;
        let orders = self.library.connected().await?.orders.called_by(*class, user.as_deref());
        Ok(orders.called_from(self.address).within(self.timeout))
    }

    /// A handle to the leases, on behalf of the caller.
    pub async fn leases(&self) -> Result<Leases> {
        self.check_creation(LEASES_TABLE).await?;
        Ok(self.client().await?.leases().within(self.timeout))
    }

    /// The queue of the job that the call is about.
    pub async fn job(&self, queue: &str, key: &str) -> Result<Queue> {
        self.subject.note_place(table_of_queue(queue), Some(key.to_owned()));
        self.queue(queue).await
    }

    /// A handle to a queue, on behalf of the caller.
    pub async fn queue(&self, name: &str) -> Result<Queue> {
        let table = table_of_queue(name);
        self.check_creation(&table).await?;
        self.subject.note_place(table, None);

        let Importance { class, user, .. } = &self.importance;
        let queue = self.library.queue(name).await?.called_by(*class, user.as_deref());
        Ok(queue.called_from(self.address).within(self.timeout))
    }

    /// The client, on behalf of the caller. Unlike the other handles, it does not have the timeout of the call.
    pub async fn client(&self) -> Result<Client> {
        let Importance { class, user, .. } = &self.importance;
        Ok(self.library.connected().await?.client.called_by(*class, user.as_deref()).called_from(self.address))
    }

    /// Fails if a rule refuses this caller. A call checks that before it prepares anything for a later request.
    pub async fn check_refusals(&self, table: &str, verb: Verb) -> Result<()> {
        let edge = &self.library.edge;
        let sender = CallSender { user: self.importance.user.as_deref(), address: self.address, is_service: false };
        let facts = Facts { table, verb, user: sender.user, class: self.rank.class(), address: sender.address };

        // A call that passes must not count for a limit here, because its requests do.
        if edge.rules().is_some_and(|rules| rules.refuses(&facts)) {
            Box::pin(edge.steer_and_wait(table, verb, sender, self.rank, edge.clock().now() + self.timeout)).await?;
        }
        Ok(())
    }

    /// Keeps a refused call from creating the table of a queue or of the leases.
    async fn check_creation(&self, table: &str) -> Result<()> {
        let exists =
            self.library.edge.entry_point().node().is_some_and(|(node, _)| node.directory().name_is_taken(table));
        if exists || self.effect == Effect::None { Ok(()) } else { self.check_refusals(table, Verb::Write).await }
    }
}

/// The address at which this node reaches its own port.
fn own_endpoint(port: SocketAddr) -> String {
    // A port that is open on all addresses is reached on the loopback address.
    let address = match port.ip() {
        IpAddr::V4(address) if address.is_unspecified() => IpAddr::V4(Ipv4Addr::LOCALHOST),
        IpAddr::V6(address) if address.is_unspecified() => IpAddr::V6(Ipv6Addr::LOCALHOST),
        address => address,
    };
    SocketAddr::new(address, port.port()).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_libraries_connect_to_the_cluster_through_their_own_node() {
        let endpoint = |text: &str| own_endpoint(text.parse().expect("an address"));
        assert_eq!(endpoint("0.0.0.0:7401"), "127.0.0.1:7401");
        assert_eq!(endpoint("[::]:7401"), "[::1]:7401");
        assert_eq!(endpoint("10.0.0.7:7401"), "10.0.0.7:7401");
    }
}

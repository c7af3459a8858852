//! Runs the calls of the services that are built on the client inside this node: orders, queues and leases.
//!
//! That client has all rights, so `guard` checks the caller's rights first. Its requests name the caller's address, class and
//! end user, so the rules apply as if the caller had made them.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use quick_cache::sync::Cache;
use tonic::metadata::MetadataMap;
use tonic::{Extensions, Response, Status};
use trivet_base::runtime::{Instant, Wait, timeout_at, waiting};
use trivet_base::types::{Class, Facts, Rank, Result, Verb};
use trivet_client::Client;
use trivet_client::queue::{LEASES_TABLE, Leases, Queue, table_of_queue};
use trivet_orders::Shop;
use trivet_wire::to_status;

use super::deadline::{self, Effect};
use super::edge::Edge;
use super::forwarded::ForwardedCall;
use super::importance::Importance;
use super::measure::{SentBy, TraceContext, trace_of};
use super::metrics::Method;
use super::own_node::ThisNode;
use super::parts::Caller;
use super::steering::CallSender;
use super::subjects::LibraryCall;

/// The requests of a call end this much before it, but at most a tenth of its time. Their errors say more than a timeout.
const RESERVE_MAX: Duration = Duration::from_millis(50);
/// Maximum number of queues whose handles the node keeps. The callers of a queue share one change stream through it.
const QUEUES_MAX: usize = 1_024;
/// Message for a call that only reads and was not answered in time.
const UNANSWERED: &str = "the tables of this service did not respond in time: retry the call";
/// Message for a call that may have changed something.
const UNCONFIRMED: &str =
    "the call was not completed in time and may be half done: repeat it with the same request id or key";

/// The libraries of a node.
#[derive(Clone)]
pub struct Library {
    edge: Edge,
    handles: Arc<OnceLock<LibraryHandles>>,
}

struct LibraryHandles {
    client: Client,
    shop: Shop,
    queues: Cache<String, Queue>,
}

/// What a call brings besides its request, as metadata or on the pipelined stream.
pub struct Arrival {
    pub at: Instant,
    pub timeout: Duration,
    pub importance: Result<Importance>,
    pub trace: TraceContext,
    /// `None` in a simulation.
    pub caller: Option<Caller>,
    /// Set if a node has forwarded the call, and counts it.
    pub forwarded_for: Option<IpAddr>,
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
    /// Creates the libraries. Their client is made at the first call.
    pub fn new(edge: Edge) -> Library {
        Library { edge, handles: Arc::default() }
    }

    /// The state that all services share.
    pub fn edge(&self) -> &Edge {
        &self.edge
    }

    /// Returns the node's handle to a queue.
    pub fn queue(&self, name: &str) -> Result<Queue> {
        let handles = self.handles();
        handles.queues.get_or_insert_with(name, || handles.client.queue(name))
    }

    /// The shop, for the node's own work of this class.
    pub fn shop(&self, class: Class) -> Shop {
        let handles = self.handles();
        handles.shop.called_by(&handles.client.class(class), None)
    }

    fn handles(&self) -> &LibraryHandles {
        self.handles.get_or_init(|| {
            let clock = self.edge.clock();
            let node = Arc::new(ThisNode(self.edge.clone()));
            let client = Client::inside(node.clone(), node.services(), clock.clone());
            let shop = Shop::new(node, client.clone(), clock.clone());
            LibraryHandles { client, shop, queues: Cache::new(QUEUES_MAX) }
        })
    }

    /// Like [`Library::run`], for a unary call.
    pub async fn call<A, F: Future<Output = Result<A>>>(
        &self,
        method: Method,
        effect: Effect,
        metadata: MetadataMap,
        mut extensions: Extensions,
        work: impl FnOnce(AdmittedCall) -> F,
    ) -> Result<Response<A>, Status> {
        let arrival = Arrival {
            at: self.edge.clock().now(),
            timeout: deadline::granted(deadline::requested(&metadata)),
            importance: Importance::from_metadata(&metadata),
            trace: trace_of(&metadata),
            caller: extensions.remove(),
            forwarded_for: extensions.get::<ForwardedCall>().map(|forwarded| forwarded.address),
        };
        self.run(method, effect, arrival, work).await.map(Response::new).map_err(|error| to_status(&error))
    }

    /// Admits a call, runs `work` until the call's deadline, and counts the call.
    pub async fn run<A, F: Future<Output = Result<A>>>(
        &self,
        method: Method,
        effect: Effect,
        arrival: Arrival,
        work: impl FnOnce(AdmittedCall) -> F,
    ) -> Result<A> {
        let Arrival { at: started, timeout, importance, trace, caller, forwarded_for } = arrival;
        let default = match method {
            Method::CreateOrder | Method::Checkout | Method::Transition | Method::UpdateOrder => Class::Critical,
            _ => Class::Normal,
        };

        let sent_by = if forwarded_for.is_some() { SentBy::Node } else { SentBy::Client };

        let mut rank = Rank::TOP;
        let result = async {
            let importance = importance?;
            rank = importance.rank(&self.edge, default);
            let _slot = self.edge.admit()?;
            let _admitted = self.edge.processor().admit(rank)?;
            // The libraries store this node's time, for example as the end of a lease or the deadline of a payment.
            if effect == Effect::Change {
                self.edge.clock().check_uncontested()?;
            }

            let address = forwarded_for.or(caller.as_ref().map(|caller| caller.peer.address));
            let subject = Arc::new(LibraryCall::new(importance.user.clone(), caller));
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
            let work = self.edge.measure(method, started, sent_by, trace, work).about(&*subject);
            timeout_at(started + timeout, work).await.unwrap_or_else(|| Err(effect.too_late(UNANSWERED, UNCONFIRMED)))
        }
        .await;

        if sent_by == SentBy::Node {
            return result;
        }
        if let Err(error) = &result {
            self.edge.hold_back(error, rank, started + timeout).await;
        }
        self.edge.answered(method, started);
        result.inspect_err(|error| self.edge.meters().failed(error))
    }
}

impl AdmittedCall {
    /// The state that all services share.
    pub fn edge(&self) -> &Edge {
        &self.library.edge
    }

    /// The shop, on behalf of the caller. `id_owner` is the caller that request ids belong to, if any.
    pub fn shop(&self, id_owner: Option<&str>) -> Shop {
        self.library.handles().shop.called_by(&self.client(), id_owner)
    }

    /// The client, on behalf of the caller.
    pub fn client(&self) -> Client {
        let Importance { class, user, .. } = &self.importance;
        let client = self.library.handles().client.called_by(*class, user.as_deref()).called_from(self.address);
        client.within(self.timeout).until(self.deadline - RESERVE_MAX.min(self.timeout / 10))
    }

    /// A handle to the leases, on behalf of the caller.
    pub async fn leases(&self) -> Result<Leases> {
        self.check_creation(LEASES_TABLE).await?;
        Ok(self.client().leases().within(self.timeout))
    }

    /// The queue of the job that the call is about.
    pub async fn job(&self, queue: &str, key: &str) -> Result<Queue> {
        self.subject.note_place(&table_of_queue(queue), Some(key));
        self.queue(queue).await
    }

    /// A handle to a queue, on behalf of the caller.
    pub async fn queue(&self, name: &str) -> Result<Queue> {
        let table = table_of_queue(name);
        self.check_creation(&table).await?;
        self.subject.note_place(&table, None);

        let Importance { class, user, .. } = &self.importance;
        let queue = self.library.queue(name)?.called_by(*class, user.as_deref());
        Ok(queue.called_from(self.address).within(self.timeout))
    }

    /// Fails if a rule refuses this caller. A call checks that before it prepares anything for a later request.
    pub async fn check_refusals(&self, table: &str, verb: Verb) -> Result<()> {
        let edge = &self.library.edge;
        let sender = CallSender { user: self.importance.user.as_deref(), address: self.address, service: None };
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

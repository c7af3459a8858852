//! The client inside a node. It has no map and no connection: its node routes each request, and retries it.

use std::net::IpAddr;
use std::sync::Arc;

use futures::future::BoxFuture;
use trivet_base::catalog::Directory;
use trivet_base::runtime::{Clock, Instant, yield_if_busy};
use trivet_base::types::{Rank, Request, Response, Result, TraceParent};
use trivet_wire::Channel;

use super::core::Core;
use super::topologies::Topologies;
use crate::origin::CallOrigin;
use crate::{Client, Options};

/// The node in whose process a client runs.
pub trait OwnNode: Send + Sync {
    /// Checks and executes a request with all rights. Rules apply as if the caller had sent it.
    fn execute<'a>(&'a self, call: OwnCall<'a>) -> BoxFuture<'a, Result<Response>>;

    /// The catalog, as the node knows it now.
    fn directory(&self) -> Arc<Directory>;

    /// Waits until [`OwnNode::directory`] has every change that was acknowledged before.
    fn catch_up(&self, deadline: Instant) -> BoxFuture<'_, Result<()>>;
}

/// A request of the client inside a node.
#[non_exhaustive]
pub struct OwnCall<'a> {
    /// The table of the request, or of the first key of a transaction.
    pub table: &'a str,
    /// What to read or write.
    pub request: &'a Request,
    /// When the node gives up.
    pub deadline: Instant,
    /// How important the request is.
    pub rank: Rank,
    /// The end user, if the caller names one.
    pub user: Option<&'a str>,
    /// The address of the node's caller.
    pub address: Option<IpAddr>,
    /// The span within which the request is made.
    pub trace: Option<TraceParent>,
    /// Set if a service makes the request for its own tables.
    pub service: Option<ServiceWork>,
}

/// What the request of a service belongs to. It may write protected tables in both cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServiceWork {
    /// Something new, which a full quota refuses.
    New,
    /// Something that exists, which can continue above a quota.
    Begun,
}

impl Client {
    /// The client of a node. `services` leads to the administrative services of that node.
    #[doc(hidden)]
    pub fn inside(node: Arc<dyn OwnNode>, services: Channel, clock: Clock) -> Client {
        // A shared read would count only once for the limits of rules.
        let options = Options { share_reads: false, ..Options::default() };
        let core = Core::new(Topologies::inside(services, clock.clone()), options, clock, Some(node));
        Client { core: Arc::new(core), origin: CallOrigin::default() }
    }

    /// In a node: returns a client whose requests are this work of a service.
    #[doc(hidden)]
    pub fn doing(&self, work: ServiceWork) -> Client {
        Client { core: self.core.clone(), origin: CallOrigin { service: Some(work), ..self.origin.clone() } }
    }

    /// In a node: returns a client whose requests end at this time at the latest.
    #[doc(hidden)]
    pub fn until(self, deadline: Instant) -> Client {
        Client { origin: CallOrigin { until: Some(deadline), ..self.origin }, ..self }
    }
}

impl Core {
    /// Has the own node execute a request, in the caller's task.
    pub(super) async fn execute_inside(
        &self,
        node: &dyn OwnNode,
        table: &str,
        request: &Request,
        origin: &CallOrigin,
        deadline: Instant,
    ) -> Result<Response> {
        // A local call can complete without waiting. A loop of such calls must not starve the runtime.
        yield_if_busy().await;

        let call = OwnCall {
            table,
            request,
            deadline: origin.until.map_or(deadline, |until| until.min(deadline)),
            rank: origin.rank(request, None, &self.drawn, || self.clock.wall_ms()),
            user: origin.user.as_deref(),
            address: origin.address,
            trace: origin.trace,
            service: origin.service,
        };
        node.execute(call).await.inspect(|response| self.clock.observe(response.as_of()))
    }
}

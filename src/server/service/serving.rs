//! Keeps the calls that this node cannot judge away from its services.
//!
//! - A node that has not loaded the catalog would deny tables, rules and leases that exist. The port wraps each service
//!   for clients in [`Serving`], so none of them ever sees such a catalog.
//! - An address may be reused for a node of another cluster, which may even have a table of the same name. So callers
//!   send the id of their cluster with each call ([`CLUSTER_HEADER`]). Calls without this header are served too, because
//!   a new client does not know the id yet.
//! - A client that is too old might write what this build misreads, so it is refused before any service sees its call.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::Either;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use trivet_base::types::{Error, Reason, Result};
use trivet_node::Node;
use trivet_wire as wire;
use trivet_wire::channel::CLUSTER_HEADER;

type Request = http::Request<Body>;
type Response = http::Response<Body>;

/// The only method that a node without a cluster answers. It reports what the node waits for.
const STATUS_METHOD: &str = "/trivet.v1.Cluster/Status";

/// A service that gets only calls for this node's cluster, and only once the node has loaded the catalog.
#[derive(Clone)]
pub struct Serving<S> {
    /// Receives the calls that pass.
    pub service: S,
    /// The node that serves the calls. `None` in tests without a node.
    pub node: Option<Arc<Node>>,
}

impl<S: NamedService> NamedService for Serving<S> {
    const NAME: &'static str = S::NAME;
}

impl<S: Service<Request, Response = Response, Error = Infallible>> Service<Request> for Serving<S> {
    type Response = Response;
    type Error = Infallible;
    type Future = Either<Ready<Result<Response, Infallible>>, S::Future>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, request: Request) -> Self::Future {
        match self.node.as_ref().map_or(Ok(()), |node| check(node, &request)) {
            Ok(()) => Either::Right(self.service.call(request)),
            Err(error) => Either::Left(ready(Ok(wire::to_status(&error).into_http()))),
        }
    }
}

fn check(node: &Node, request: &Request) -> Result<()> {
    wire::version::stated(request.headers())?.check_client()?;

    let Some(identity) = node.member().identity() else {
        return if request.uri().path() == STATUS_METHOD { Ok(()) } else { node.is_ready() };
    };

    if let Some(cluster) = request.headers().get(CLUSTER_HEADER)
        && cluster.as_bytes() != identity.cluster.to_string().as_bytes()
    {
        let text = format!(
            "this node belongs to cluster {}, but the call is for another one: check the address",
            identity.cluster
        );
        return Err(Error::new(Reason::WrongCluster, text));
    }

    if !node.member().has_loaded_catalog() {
        let text = "this node is starting, and has not read the catalog yet: wait, or use another node";
        return Err(Error::new(Reason::NotReady, text));
    }
    node.member().check_migrated()
}

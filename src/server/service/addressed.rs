//! Refuses calls that are meant for another cluster.
//!
//! An address may be reused for a node of another cluster. Clients and nodes that still know the address then reach the
//! wrong cluster, which may even have a table of the same name. So callers send the id of their cluster with each call
//! ([`CLUSTER_HEADER`]). Calls without this header are served too, because a new client does not know the id yet.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::Arc;
use std::task::{Context, Poll};

use futures::future::Either;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use trivet_base::types::{Error, Reason};
use trivet_node::Node;
use trivet_wire as wire;
use trivet_wire::channel::CLUSTER_HEADER;

type Request = http::Request<Body>;
type Response = http::Response<Body>;

/// A service that refuses calls for other clusters.
#[derive(Clone)]
pub struct Addressed<S> {
    /// Receives the calls that pass.
    pub service: S,
    /// The node that serves the calls. Its cluster is the only one accepted. `None` in tests without a node.
    pub node: Option<Arc<Node>>,
}

impl<S: NamedService> NamedService for Addressed<S> {
    const NAME: &'static str = S::NAME;
}

impl<S: Service<Request, Response = Response, Error = Infallible>> Service<Request> for Addressed<S> {
    type Response = Response;
    type Error = Infallible;
    type Future = Either<Ready<Result<Response, Infallible>>, S::Future>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, request: Request) -> Self::Future {
        if let Some(cluster) = request.headers().get(CLUSTER_HEADER)
            && let Some(identity) = self.node.as_ref().and_then(|node| node.member().identity())
            && cluster.as_bytes() != identity.cluster.to_string().as_bytes()
        {
            let text = format!(
                "this node belongs to cluster {}, but the call is for another one: check the address",
                identity.cluster
            );
            let status = wire::to_status(&Error::new(Reason::WrongCluster, text));
            return Either::Left(ready(Ok(status.into_http())));
        }
        Either::Right(self.service.call(request))
    }
}

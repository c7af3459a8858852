//! Applies the budget of answers to every call of a gRPC service.

use std::convert::Infallible;
use std::future::ready;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::Body;
use axum::response::Response;
use bytes::Bytes;
use futures::TryFutureExt;
use futures::future::Either;
use http_body::Frame;
use http_body_util::BodyExt;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use trivet_wire::to_status;

use super::kinds::CallKind;
use super::messages::{EncodedBody, trailers};
use super::recipient::Recipient;
use crate::service::edge::Edge;
use crate::service::guard::methods;
use crate::service::parts::Caller;

type GrpcRequest = http::Request<tonic::body::Body>;
type GrpcResponse = http::Response<tonic::body::Body>;

/// A gRPC service whose responses count for the budget.
pub struct CountedService<S, F> {
    service: S,
    edge: Edge,
    /// The field gives a name to the type of the future, which would otherwise need a box for each call.
    serve: fn(&mut S, Edge, GrpcRequest) -> F,
}

/// Wraps a service. As the outermost wrapper it adds no allocation, because the router would box each body anyway.
pub fn counted<S>(
    edge: Edge,
    service: S,
) -> CountedService<S, impl Future<Output = Result<Response, Infallible>> + Send>
where
    S: Service<GrpcRequest, Response = GrpcResponse, Error = Infallible, Future: Send>,
{
    CountedService { service, edge, serve: serve::<S> }
}

fn serve<S>(
    service: &mut S,
    edge: Edge,
    request: GrpcRequest,
) -> impl Future<Output = Result<Response, Infallible>> + Send + use<S>
where
    S: Service<GrpcRequest, Response = GrpcResponse, Error = Infallible, Future: Send>,
{
    // The limit of changes is safe for any method.
    let kind = methods::find(request.uri().path()).map_or(CallKind::Change, |record| record.kind);
    let recipient = Caller::recipient(request.extensions());
    if kind == CallKind::Change
        && let Err(error) = edge.answers().admit_change(recipient.as_deref())
    {
        edge.meters().failed(&error);
        return Either::Left(ready(Ok(to_status(&error).into_http())));
    }

    let count = move |frame| count_frame(&edge, kind, recipient.as_ref(), frame);
    let counted = move |mut response: GrpcResponse| match EncodedBody::take(response.extensions_mut()) {
        Some(encoded) => response.map(|_| Body::new(encoded.map_frame(count))),
        None => response.map(|body| Body::new(body.map_frame(count))),
    };
    Either::Right(service.call(request).map_ok(counted))
}

/// Counts a frame, or replaces it by the trailers that end its call with an error.
fn count_frame(edge: &Edge, kind: CallKind, recipient: Option<&Arc<Recipient>>, frame: Frame<Bytes>) -> Frame<Bytes> {
    let Err(error) = edge.answers().admit_frame(kind, frame.data_ref().map_or(0, Bytes::len)) else {
        return frame.map_data(|bytes| edge.answers().count(bytes, recipient));
    };

    edge.meters().failed(&error);
    trailers(to_status(&error))
}

impl<S: Clone, F> Clone for CountedService<S, F> {
    fn clone(&self) -> Self {
        CountedService { service: self.service.clone(), edge: self.edge.clone(), serve: self.serve }
    }
}

impl<S: NamedService, F> NamedService for CountedService<S, F> {
    const NAME: &'static str = S::NAME;
}

impl<S, F> Service<GrpcRequest> for CountedService<S, F>
where
    S: Service<GrpcRequest, Error = Infallible>,
    F: Future<Output = Result<Response, Infallible>>,
{
    type Response = Response;
    type Error = Infallible;
    type Future = F;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.service.poll_ready(context)
    }

    fn call(&mut self, request: GrpcRequest) -> F {
        (self.serve)(&mut self.service, self.edge.clone(), request)
    }
}

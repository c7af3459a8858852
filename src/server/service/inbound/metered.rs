//! Reads the requests of a service before tonic does, which would decode any number of them at once.

use std::convert::Infallible;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::{TryStreamExt, stream};
use http_body_util::{Either, Full};
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use tower::ServiceExt;
use trivet_base::types::Error;
use trivet_wire::to_status;

use super::budget::request_bytes_max;
use super::calls::{PIPELINE, PipelineBody};
use super::reader::{BodyReader, PREFIX_BYTES};
use super::shape::MessageShape;
use crate::service::edge::Edge;
use crate::service::protections;

/// Maximum size of a message that has only a name and a few numbers. Such a message needs no reservation.
pub const SHORT_MESSAGE_BYTES_MAX: usize = 4 << 10;

type Request = http::Request<Body>;
type Response = http::Response<Body>;
/// A request with one checked message, or with a stream of them.
type CheckedRequest = http::Request<Either<Full<Bytes>, axum::body::Body>>;

/// A service whose requests count for the budget of the node.
pub struct Metered<S, F> {
    service: S,
    edge: Edge,
    /// Always [`serve`]. The field gives a name to the type of its future, which would otherwise need a box for each call.
    serve: fn(S, Edge, Request) -> F,
}

/// Makes the requests of a service count for the budget.
pub fn metered<S>(service: S, edge: Edge) -> Metered<S, impl Future<Output = Result<Response, Infallible>> + Send>
where
    S: Service<CheckedRequest, Response = Response, Error = Infallible, Future: Send> + Send,
{
    Metered { service, edge, serve: serve::<S> }
}

async fn serve<S>(service: S, edge: Edge, request: Request) -> Result<Response, Infallible>
where
    S: Service<CheckedRequest, Response = Response, Error = Infallible>,
{
    let (mut parts, body) = request.into_parts();
    let refuse = |error: Error| {
        edge.meters().failed(&error);
        Ok(to_status(&error).into_http())
    };
    if let Err(error) = protections::check(&parts) {
        return refuse(error);
    }

    // The reservation lasts until the service has answered.
    let reader = BodyReader::new(edge.clone(), body);
    let (body, _memory) = match MessageShape::of_single_request(parts.uri.path()) {
        Some(shape) => match reader.only_message(shape, request_bytes_max(edge.limits())).await {
            Ok((framed, memory)) => (Either::Left(Full::new(framed)), Some(memory)),
            Err(error) => return refuse(error),
        },
        None if parts.uri.path() == PIPELINE => {
            parts.extensions.insert(PipelineBody::new(reader));
            (Either::Left(Full::default()), None)
        }
        None => (Either::Right(short_messages(reader)), None),
    };
    service.oneshot(http::Request::from_parts(parts, body)).await
}

/// The requests of any other stream, such as the credits of a worker.
fn short_messages(reader: BodyReader) -> axum::body::Body {
    let messages = stream::try_unfold(reader, |mut reader| async move {
        let Some(length) = reader.peek_length(SHORT_MESSAGE_BYTES_MAX).await? else { return Ok(None) };
        let framed = reader.take(PREFIX_BYTES + length).await?;
        Ok::<_, Error>(Some((framed, reader)))
    });
    axum::body::Body::from_stream(messages.map_err(|error| to_status(&error)))
}

impl<S: Clone, F> Clone for Metered<S, F> {
    fn clone(&self) -> Self {
        Metered { service: self.service.clone(), edge: self.edge.clone(), serve: self.serve }
    }
}

impl<S: NamedService, F> NamedService for Metered<S, F> {
    const NAME: &'static str = S::NAME;
}

impl<S: Clone, F: Future<Output = Result<Response, Infallible>>> Service<Request> for Metered<S, F> {
    type Response = Response;
    type Error = Infallible;
    type Future = F;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> F {
        (self.serve)(self.service.clone(), self.edge.clone(), request)
    }
}

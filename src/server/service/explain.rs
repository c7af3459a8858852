//! Adds reasons to errors of the gRPC library.
//!
//! The gRPC library itself refuses messages that are too long or not valid protobuf, and methods that do not exist.
//! Such an error has only a status code. [`Explained`] wraps a service and adds a reason to these errors. All other
//! responses pass unchanged.

use std::convert::Infallible;
use std::task::{Context, Poll};

use futures::FutureExt;
use futures::future::Map;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use trivet_wire as wire;

type Request = http::Request<Body>;
type Response = http::Response<Body>;
type Answered = Result<Response, Infallible>;

/// A service whose errors all have a reason.
#[derive(Clone, Debug)]
pub struct Explained<S>(pub S);

impl<S: NamedService> NamedService for Explained<S> {
    const NAME: &'static str = S::NAME;
}

impl<S: Service<Request, Response = Response, Error = Infallible>> Service<Request> for Explained<S> {
    type Response = Response;
    type Error = Infallible;
    type Future = Map<S::Future, fn(Answered) -> Answered>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let explained: fn(Answered) -> Answered = |answered| answered.map(explain);
        self.0.call(request).map(explained)
    }
}

/// The response for services that this server does not have.
pub async fn unknown_service() -> Response {
    explain(Status::unimplemented("").into_http())
}

/// Adds a reason to an error without one. Only errors have their status in the headers. A successful response has it in
/// the trailers.
fn explain(response: Response) -> Response {
    if !response.headers().contains_key("grpc-status") {
        return response;
    }
    let status = Status::from_header_map(response.headers());
    match status.and_then(|status| wire::explain(&status)) {
        Some(explained) => explained.into_http(),
        None => response,
    }
}

//! The memory of the answers that wait for their readers.
//!
//! Each large frame of a response counts until its connection drops it. Counting never fails, so a write always gets its
//! answer. While the budget is used, the handlers of reads refuse large results ([`AnswerBudget::admit`]).

use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::response::Response;
use bytes::Bytes;
use futures::TryFutureExt;
use http_body_util::BodyExt;
use tonic::codegen::{Service, http};
use tonic::server::NamedService;
use trivet_base::types::{Error, Reason, Result};

/// The budget is used when this many bytes wait. Until then an answer of any size passes, so none is too large for it.
const WAITING_BYTES_MAX: usize = 128 << 20;
/// An answer up to this size is neither counted nor refused.
const SMALL_BYTES_MAX: usize = 64 << 10;
/// Pause before a client repeats a refused read.
const RETRY_AFTER: Duration = Duration::from_millis(100);

type GrpcRequest = http::Request<tonic::body::Body>;
type GrpcResponse = http::Response<tonic::body::Body>;

/// The budget of a node. Clones refer to the same budget.
#[derive(Clone, Default)]
pub struct AnswerBudget {
    waiting: Arc<AtomicUsize>,
}

impl AnswerBudget {
    /// Checks that the result of a read may be sent. Calls `bytes` for its size only if the budget is used.
    ///
    /// Errors: `OVERLOADED`.
    pub fn admit(&self, bytes: impl FnOnce() -> usize) -> Result<()> {
        if self.waiting.load(Ordering::Relaxed) < WAITING_BYTES_MAX || bytes() <= SMALL_BYTES_MAX {
            return Ok(());
        }
        let text = "too many large answers wait for their readers on this node: retry, or request less at once";
        Err(Error::new(Reason::Overloaded, text).with_retry_after(RETRY_AFTER))
    }

    /// Counts the body of an HTTP response. A body of known length keeps its length.
    pub async fn count_http(self, body: Body) -> Result<Body> {
        let length = body.size_hint().exact();
        match length {
            None => Ok(self.count_frames(body)),
            Some(length) if length <= SMALL_BYTES_MAX as u64 => Ok(body),
            Some(_) => match body.collect().await {
                Ok(whole) => Ok(Body::from(self.count(whole.to_bytes()))),
                Err(error) => Err(Error::internal(format!("the response cannot be read: {error}"))),
            },
        }
    }

    fn count_frames<B>(self, body: B) -> Body
    where
        B: HttpBody<Data = Bytes> + Send + 'static,
        B::Error: Into<axum::BoxError>,
    {
        Body::new(body.map_frame(move |frame| frame.map_data(|bytes| self.count(bytes))))
    }

    fn count(&self, bytes: Bytes) -> Bytes {
        if bytes.len() <= SMALL_BYTES_MAX {
            return bytes;
        }
        self.waiting.fetch_add(bytes.len(), Ordering::Relaxed);
        Bytes::from_owner(WaitingFrame { bytes, budget: self.clone() })
    }
}

/// Bytes that count until their last slice is dropped.
struct WaitingFrame {
    bytes: Bytes,
    budget: AnswerBudget,
}

impl AsRef<[u8]> for WaitingFrame {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for WaitingFrame {
    fn drop(&mut self) {
        self.budget.waiting.fetch_sub(self.bytes.len(), Ordering::Relaxed);
    }
}

/// A gRPC service whose responses count for the budget.
pub struct CountedService<S, F> {
    service: S,
    budget: AnswerBudget,
    /// The field gives a name to the type of the future, which would otherwise need a box for each call.
    serve: fn(&mut S, AnswerBudget, GrpcRequest) -> F,
}

/// Wraps a service. As the outermost wrapper it adds no allocation, because the router would box each body anyway.
pub fn counted<S>(
    budget: AnswerBudget,
    service: S,
) -> CountedService<S, impl Future<Output = Result<Response, Infallible>> + Send>
where
    S: Service<GrpcRequest, Response = GrpcResponse, Error = Infallible, Future: Send>,
{
    CountedService { service, budget, serve: serve::<S> }
}

fn serve<S>(
    service: &mut S,
    budget: AnswerBudget,
    request: GrpcRequest,
) -> impl Future<Output = Result<Response, Infallible>> + Send + use<S>
where
    S: Service<GrpcRequest, Response = GrpcResponse, Error = Infallible, Future: Send>,
{
    service.call(request).map_ok(move |response: GrpcResponse| response.map(|body| budget.count_frames(body)))
}

impl<S: Clone, F> Clone for CountedService<S, F> {
    fn clone(&self) -> Self {
        CountedService { service: self.service.clone(), budget: self.budget.clone(), serve: self.serve }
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
        (self.serve)(&mut self.service, self.budget.clone(), request)
    }
}

//! Checks every call to the gRPC port of a node that runs with TLS, before the call reaches its service.
//!
//! `methods` has one `record` for each method, and a method without one cannot be called. If the needed `rights` depend
//! on the request, the guard reads the message itself. Only `kv` and `pipeline` check their own requests, which are too
//! frequent to be decoded twice. `visible` removes from responses what the caller may not see.
//!
//! `plans` refuses the changes that lack an approval. `steps` says which requests need one, and `fields` prints them.
//! `effects` adds the values that they replace. `mirror` has the decisions for a pair of clusters.

pub mod effects;
pub mod fields;
pub mod methods;
mod mirror;
pub mod plans;
mod record;
mod rights;
pub mod steps;
pub mod visible;

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::AUTHORIZATION;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use http_body_util::BodyExt;
use serde_json::json;
use tonic::Status;
use trivet_base::runtime::{random_u64, timeout};
use trivet_base::types::{Error, Reason, Result};
use trivet_control::as_approved_step;
use trivet_node::Node;
use trivet_node::security::{Gatekeeper, Permit};
use trivet_wire::{error_of_status, to_status};

use self::plans::{Clearance, StartedStep};
use self::record::{Access, MethodRecord};
use self::rights::{RECORDED_MAX, RightsScope};
use super::edge::Edge;
use super::explain::unknown_service;
use super::forwarded::{FORWARDED_METHODS, ForwardedCall};
use super::inbound::{BodyReader, MessageShape, PREFIX_BYTES, Reservation};
use super::parts::Caller;

/// Maximum size of a message from a caller that has not proved an identity.
const OPEN_BYTES_MAX: usize = 4 << 10;
/// Maximum size of a message that the guard decodes. It holds a key of the default maximum size for each new shard.
const MESSAGE_BYTES_MAX: usize = 2 << 20;
/// How long a caller may take to send a message that the guard reads.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the guard waits for the newest catalog before it refuses a call that names an unknown table.
const CATALOG_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone)]
struct GrpcGuard {
    edge: Edge,
    node: Arc<Node>,
    keeper: Arc<Gatekeeper>,
}

/// Guards all routes, if the node runs with TLS.
pub fn guarded(routes: axum::Router, node: &Arc<Node>, edge: &Edge) -> axum::Router {
    let Some(keeper) = node.gatekeeper() else { return routes };
    routes
        .layer(from_fn_with_state(GrpcGuard { edge: edge.clone(), node: node.clone(), keeper: keeper.clone() }, serve))
}

async fn serve(State(guard): State<GrpcGuard>, request: Request, next: Next) -> Response {
    guard.serve(request, next).await.unwrap_or_else(|error| to_status(&error).into_http())
}

impl GrpcGuard {
    async fn serve(self, mut request: Request, next: Next) -> Result<Response> {
        let Some(&MethodRecord { path: method, access, .. }) = methods::find(request.uri().path()) else {
            return Ok(unknown_service().await.map(Body::new));
        };

        let authorization = request.headers_mut().remove(AUTHORIZATION);
        let caller = request.extensions_mut().get_mut::<Caller>().expect("every connection has a caller");
        let authorization = authorization.as_ref().map(|header| header.as_bytes());
        let permit = Arc::new(Permit::new(self.keeper, caller.peer.clone(), method, authorization));
        caller.permit = Some(permit.clone());

        let is_forwarded =
            FORWARDED_METHODS.contains(&method) && ForwardedCall::is_claimed(request.headers(), request.extensions());
        let mut change = None;
        match access {
            // The forwarding node has checked the rights of its caller, and has written the audit log.
            _ if is_forwarded => permit.admit_node()?,
            Access::Open => drop(message(&self.edge, &mut request, OPEN_BYTES_MAX).await?),
            Access::Nodes => permit.admit_node()?,
            Access::Identity | Access::Rows => permit.admit().await?,
            Access::Message(check) => {
                permit.admit().await?;
                let (message, memory) = message(&self.edge, &mut request, MESSAGE_BYTES_MAX).await?;
                let checked = || {
                    let directory = self.node.directory();
                    permit.check(|caller| check(&RightsScope { caller, directory: &directory }, message.clone()))
                };
                let described = match checked() {
                    // The catalog cache may be outdated, or still empty after a restart.
                    Err(error) if error.reason == Reason::UnknownTable => {
                        self.node.member().catch_up_with_catalog(self.node.clock().now() + CATALOG_TIMEOUT).await?;
                        checked()?
                    }
                    first => first?,
                };
                change = described.map(|described| (described, message, memory));
            }
        }

        // Only a call that the audit log records can need approval.
        let Some((change, message, _memory)) = change else { return Ok(next.run(request).await) };
        let step = match Box::pin(plans::clear(&self.node, &permit, method, &message)).await? {
            Clearance::Exempt => None,
            Clearance::Started(step) => Some(step),
            Clearance::Repeated => return Ok(empty_response()),
        };

        // The audit log gets the change before it runs. If the log cannot be written, the call fails.
        let id = format!("{:016x}", random_u64());
        let shown = change.chars().take(RECORDED_MAX).collect::<String>();
        let mut record = json!({ "id": id, "request": shown, "whole": shown == change });
        if let Some(step) = &step {
            record["approval"] = step.record.clone();
        }
        permit.record("change", record).await?;

        // The mirror row recognises repeats itself, and a discard needs several writes.
        let approved = step.as_ref().filter(|_| method != mirror::CHANGE_MIRROR).map(StartedStep::approved);
        let response = as_approved_step(approved, next.run(request)).await;
        // A unary call that fails has its status in the headers.
        let error = Status::from_header_map(response.headers()).map(|status| error_of_status(&status, true));
        let outcome = error.as_ref().map_or("OK", |error| error.reason.as_str());
        permit.note("outcome", json!({ "id": id, "outcome": outcome }));

        if let Some(step) = step {
            Box::pin(step.finish(&self.node, error.as_ref())).await;
        }
        Ok(response)
    }
}

/// The successful response of a unary call, with a message without fields.
fn empty_response() -> Response {
    let (mut head, ()) = Status::ok("").into_http::<()>().into_parts();
    let status = head.headers.remove(Status::GRPC_STATUS).map(|ok| (Status::GRPC_STATUS, ok));
    let body = Body::from(vec![0_u8; 5]).with_trailers(std::future::ready(Some(Ok(status.into_iter().collect()))));
    Response::from_parts(head, Body::new(body))
}

/// Returns the only message of a request with its memory, and leaves the same bytes in the request.
async fn message(edge: &Edge, request: &mut Request, bytes_max: usize) -> Result<(bytes::Bytes, Reservation)> {
    let shape = MessageShape::of_method(request.uri().path());
    let reader = BodyReader::new(edge.clone(), tonic::body::Body::new(std::mem::take(request.body_mut())));
    let read = timeout(MESSAGE_TIMEOUT, reader.only_message(shape, bytes_max)).await;
    let (framed, memory) =
        read.ok_or_else(|| Error::new(Reason::BatchTooLarge, "the message is incomplete: send it again"))??;
    if framed[0] != 0 {
        return Err(Error::invalid("the call must have exactly one message, without compression"));
    }

    *request.body_mut() = Body::from(framed.clone());
    Ok((framed.slice(PREFIX_BYTES..), memory))
}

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
use bytes::Bytes;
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
use self::record::{Access, ApprovalRule, MethodRecord, RightsCheck};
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

const SET_UP_ORDERS: &str = "/trivet.orders.v1.Orders/SetUp";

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
                let described = check_rights(&self.node, &permit, check, &message).await?;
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

        let audit = AuditedChange::begin(permit, &change, step.as_ref()).await?;

        // These two calls recognise repeats themselves, and can need several writes.
        let approved = step
            .as_ref()
            .filter(|_| ![mirror::CHANGE_MIRROR, SET_UP_ORDERS].contains(&method))
            .map(StartedStep::approved);
        let response = as_approved_step(approved, next.run(request)).await;
        // A unary call that fails has its status in the headers.
        let error = Status::from_header_map(response.headers()).map(|status| error_of_status(&status, true));
        audit.finish(error.as_ref());

        if let Some(step) = step {
            Box::pin(step.finish(&self.node, error.as_ref())).await;
        }
        Ok(response)
    }
}

/// Checks the rights that a request needs. Returns the description of a change for the audit log.
async fn check_rights(node: &Node, permit: &Permit, check: RightsCheck, message: &Bytes) -> Result<Option<String>> {
    let checked = || {
        let directory = node.directory();
        permit.check(|caller| check(&RightsScope { caller, directory: &directory }, message.clone()))
    };
    match checked() {
        // The catalog cache may be outdated, or still empty after a restart.
        Err(error) if error.reason == Reason::UnknownTable => {
            node.member().catch_up_with_catalog(node.clock().now() + CATALOG_TIMEOUT).await?;
            checked()
        }
        first => first,
    }
}

/// Guards the call of a method on a pipelined stream, and replaces the stream's `permit` by that of the call.
pub async fn clear_pipelined(
    edge: &Edge,
    permit: &mut Arc<Permit>,
    method: &str,
    message: Bytes,
) -> Result<Option<AuditedChange>> {
    let Some(&MethodRecord { path, access: Access::Message(check), approval: ApprovalRule::Exempt, .. }) =
        methods::find(method)
    else {
        unreachable!("the stream takes only methods whose requests show their rights, and that need no approval")
    };
    let (node, _) = edge.entry_point().node().expect("only a node has permits");

    *permit = Arc::new(permit.for_method(path));
    permit.admit().await?;
    match check_rights(node, permit, check, &message).await? {
        Some(change) => AuditedChange::begin(permit.clone(), &change, None).await.map(Some),
        None => Ok(None),
    }
}

/// A change that the audit log has recorded, and whose outcome it still lacks.
pub struct AuditedChange {
    permit: Arc<Permit>,
    id: String,
}

impl AuditedChange {
    /// The audit log gets the change before it runs. If the log cannot be written, the call fails.
    async fn begin(permit: Arc<Permit>, change: &str, step: Option<&StartedStep>) -> Result<AuditedChange> {
        let id = format!("{:016x}", random_u64());
        let shown = change.chars().take(RECORDED_MAX).collect::<String>();
        let mut record = json!({ "id": id, "request": shown, "whole": shown == change });
        if let Some(step) = step {
            record["approval"] = step.record.clone();
        }

        permit.record("change", record).await?;
        Ok(AuditedChange { permit, id })
    }

    /// Records the outcome.
    pub fn finish(self, error: Option<&Error>) {
        self.permit
            .note("outcome", json!({ "id": self.id, "outcome": error.map_or("OK", |error| error.reason.as_str()) }));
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
async fn message(edge: &Edge, request: &mut Request, bytes_max: usize) -> Result<(Bytes, Reservation)> {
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

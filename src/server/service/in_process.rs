//! Calls the gRPC services of this node without a connection, on behalf of a caller of the HTTP port.
//!
//! Such a call passes the same guard, rules and admission as one that arrives at the gRPC port.

use std::sync::Arc;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Method, Request, Uri, header};
use bytes::{Buf, BufMut, Bytes};
use http_body_util::BodyExt;
use prost::Message;
use tonic::{Code, Status};
use tower::ServiceExt;
use trivet_base::runtime::Clock;
use trivet_base::types::{Error, Limits, Result};
use trivet_node::security::{Peer, Permit};
use trivet_wire::error_of_status;

use super::edge::Edge;
use super::guard::methods;
use super::idempotency::{IdSource, IdempotencyKey, RequestIds};
use super::inbound::{PREFIX_BYTES, Reservation};
use super::outbound::{AnswerBudget, CallKind};
use super::parts::Caller;

/// The gRPC services of a node.
pub struct InProcess {
    routes: axum::Router,
    edge: Edge,
    ids: Arc<RequestIds>,
}

/// The HTTP client on whose behalf the node calls its own services.
#[derive(Clone)]
pub struct CallOrigin {
    /// The other end of the caller's connection.
    pub peer: Arc<Peer>,
    /// The gRPC metadata, with the caller's token.
    pub metadata: HeaderMap,
}

/// Splits the body of a gRPC response into its messages.
pub struct ResponseMessages {
    body: Body,
    /// Received bytes that were not returned yet.
    pending: Bytes,
}

/// An encoded request, with the prefix of gRPC.
pub struct FramedRequest(Vec<u8>);

impl FramedRequest {
    /// Encodes a request directly behind its prefix, without a copy.
    pub fn encode(message: &impl Message) -> Result<FramedRequest> {
        let mut framed = FramedRequest::with_prefix(message.encoded_len())?;
        message.encode_raw(&mut framed.0);
        Ok(framed)
    }

    /// Takes a request that is encoded already.
    pub fn around(message: &[u8]) -> Result<FramedRequest> {
        let mut framed = FramedRequest::with_prefix(message.len())?;
        framed.0.extend_from_slice(message);
        Ok(framed)
    }

    fn with_prefix(length: usize) -> Result<FramedRequest> {
        let mut framed = Vec::with_capacity(PREFIX_BYTES + length);
        framed.put_u8(0);
        framed.put_u32(u32::try_from(length).map_err(|_| Error::invalid("the message is longer than 4 GiB"))?);
        Ok(FramedRequest(framed))
    }

    /// The request without the prefix.
    pub fn message(&self) -> &[u8] {
        &self.0[PREFIX_BYTES..]
    }
}

impl InProcess {
    pub(super) fn new(routes: axum::Router, edge: Edge) -> InProcess {
        InProcess { routes, edge, ids: Arc::new(RequestIds::new()) }
    }

    /// The limits on requests.
    pub fn limits(&self) -> &Limits {
        self.edge.limits()
    }

    /// An empty reservation of the memory that all requests share.
    pub fn reservation(&self) -> Reservation {
        self.edge.budget().reservation()
    }

    /// The memory of the answers that wait for their readers.
    pub fn answers(&self) -> &AnswerBudget {
        self.edge.answers()
    }

    /// See [`AnswerBudget::admit_json`].
    pub fn admit_json(&self, method: &str, bytes: usize) -> Result<()> {
        let kind = || methods::find(method).map_or(CallKind::Change, |record| record.kind);
        self.edge.answers().admit_json(bytes, kind).inspect_err(|error| self.edge.meters().failed(error))
    }

    /// The clock of the node's deadlines and versions.
    pub fn clock(&self) -> &Clock {
        self.edge.clock()
    }

    /// Whether the node knows a view with this name.
    pub fn is_view(&self, name: &str) -> bool {
        let Some((node, _)) = self.edge.entry_point().node() else { return false };
        node.directory().table_by_name(name).is_some_and(|table| table.descriptor.view.is_some())
    }

    /// Whether the node refuses callers without an identity.
    pub fn enforces_roles(&self) -> bool {
        let keeper = self.edge.entry_point().node().and_then(|(node, _)| node.gatekeeper());
        keeper.is_some_and(|keeper| keeper.enforces())
    }

    /// Checks that the node admits a caller at all. `name` names the request in the audit log.
    pub async fn admit(&self, name: &'static str, origin: &CallOrigin) -> Result<()> {
        let Some(keeper) = self.edge.entry_point().node().and_then(|(node, _)| node.gatekeeper()) else {
            return Ok(());
        };
        let authorization = origin.metadata.get(header::AUTHORIZATION).map(HeaderValue::as_bytes);
        Permit::new(keeper.clone(), origin.peer.clone(), name, authorization).admit().await
    }

    /// Sends one message to a method such as `/trivet.v1.Kv/Get`. A write of `trivet.v1.Kv` without a request id gets
    /// the id of `key`, or a new one.
    pub async fn call(
        &self,
        method: &'static str,
        origin: CallOrigin,
        key: Option<IdempotencyKey>,
        message: FramedRequest,
    ) -> Result<ResponseMessages> {
        let mut request = Request::new(Body::from(message.0));
        *request.method_mut() = Method::POST;
        *request.uri_mut() = Uri::from_static(method);
        *request.headers_mut() = origin.metadata;
        request.extensions_mut().insert(Caller::new(origin.peer));
        request.extensions_mut().insert(IdSource { ids: self.ids.clone(), key });

        let Ok(response) = self.routes.clone().oneshot(request).await;
        check_status(response.headers())?;
        Ok(ResponseMessages { body: response.into_body(), pending: Bytes::new() })
    }
}

impl ResponseMessages {
    /// The next message. `None` at the end of a successful call.
    pub async fn next(&mut self) -> Result<Option<Bytes>> {
        loop {
            if let Some(([_, length @ ..], rest)) = self.pending.split_first_chunk::<PREFIX_BYTES>()
                && let length = u32::from_be_bytes(*length) as usize
                && length <= rest.len()
            {
                self.pending.advance(PREFIX_BYTES);
                return Ok(Some(self.pending.split_to(length)));
            }

            let Some(frame) = self.body.frame().await else { return Ok(None) };
            let frame = frame.map_err(|error| Error::internal(format!("the response cannot be read: {error}")))?;
            match frame.into_data() {
                Ok(data) if self.pending.is_empty() => self.pending = data,
                Ok(data) => self.pending = [&self.pending[..], &data[..]].concat().into(),
                Err(frame) => frame.trailers_ref().map_or(Ok(()), check_status)?,
            }
        }
    }

    /// The response of a unary method.
    pub async fn only(mut self) -> Result<Bytes> {
        self.next().await?.ok_or_else(|| Error::internal("a unary call has ended without a response"))
    }
}

/// Returns the error that headers or trailers carry.
fn check_status(headers: &HeaderMap) -> Result<()> {
    match Status::from_header_map(headers) {
        Some(status) if status.code() != Code::Ok => Err(error_of_status(&status, true)),
        _ => Ok(()),
    }
}

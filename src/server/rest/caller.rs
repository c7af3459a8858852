//! The caller of an HTTP request: checks where the request comes from, and calls gRPC methods on its behalf.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use prost::Message;
use serde_json::value::RawValue;
use trivet_base::types::{Error, Reason, Result, parse_duration};
use trivet_node::security::Peer;
use trivet_wire::orders::Found;
use trivet_wire::proto::orders::v1::GetOrderResponse;

use super::gateway::Gateway;
use super::methods::{self, UnaryMethod};
use super::plain_json::Dialect;
use super::refusal::Refusal;
use super::verdicts;
use crate::service::inbound::Reservation;
use crate::service::protections::CONDITION_HEADERS;
use crate::service::{CallOrigin, FramedRequest, IdempotencyKey, ResponseMessages};

/// The timeout of a call, as a duration such as `500ms`.
const TIMEOUT_HEADER: &str = "trivet-timeout";
const GRPC_TIMEOUT_HEADER: &str = "grpc-timeout";
/// The greatest number that the header `grpc-timeout` can hold.
const GRPC_TIMEOUT_MAX: u128 = 99_999_999;
const KEY_HEADER: &str = "idempotency-key";

/// The facts about a request that the HTTP port has established.
#[derive(Clone)]
pub struct HttpArrival {
    /// `None` while the node starts or stops.
    pub gateway: Option<Arc<Gateway>>,
    /// The caller's connection, with the address that a trusted proxy has named.
    pub peer: Arc<Peer>,
    /// The caller's token, in the form of the header `authorization`.
    pub authorization: Option<HeaderValue>,
}

/// A caller that may use the data routes. As an extractor, it refuses the requests of other sites, a POST that is not
/// JSON, and all requests if the setting `http_data` says so.
pub struct Caller {
    pub(super) gateway: Arc<Gateway>,
    origin: CallOrigin,
    key: Option<String>,
}

impl<S: Send + Sync> FromRequestParts<S> for Caller {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Caller, Refusal> {
        let arrival = parts.extensions.get::<HttpArrival>().cloned();
        Caller::new(arrival.ok_or_else(|| Error::internal("the request has not passed the guard of the port"))?, parts)
    }
}

impl Caller {
    pub(super) fn new(arrival: HttpArrival, request: &Parts) -> Result<Caller, Refusal> {
        let HttpArrival { gateway, peer, authorization } = arrival;
        let gateway = gateway
            .ok_or_else(|| Error::new(Reason::NotReady, "this node is starting or stopping: use another node"))?;
        if !gateway.is_open_to(&peer, request.version, &request.headers) {
            let text = "this port serves no data to this request: set `http_data = \"on\"`; \"auto\" needs TLS with \
                        enforced authentication, or a port on loopback and HTTP/1.1 without a proxy";
            return Err(Error::new(Reason::PermissionDenied, text).into());
        }

        let headers = &request.headers;
        single(headers, "host")?;
        if is_from_another_site(headers) {
            let text = "a web page of another site has sent the request: call Trivet from a server";
            return Err(Error::new(Reason::PermissionDenied, text).into());
        }
        // A form cannot send this type, and a script of another site needs a preflight, which the node never allows.
        if request.method == Method::POST && !is_json(headers) {
            let error = Error::invalid("the body of a POST must be JSON: send `Content-Type: application/json`");
            return Err(Refusal::with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE, error));
        }

        let key = single(headers, KEY_HEADER)?.map(IdempotencyKey::parse).transpose()?.map(str::to_owned);
        Ok(Caller { gateway, origin: CallOrigin { peer, metadata: metadata(headers, authorization)? }, key })
    }

    /// Calls a unary method such as `/trivet.v1.Kv/Get` with ProtoJSON. Returns ProtoJSON, or the error.
    pub async fn call_json(&self, method: &str, json: &[u8]) -> Response {
        let called =
            async { self.transcode(methods::find(method)?, Bytes::copy_from_slice(json), Dialect::Proto, None).await };
        called.await.into_response()
    }

    /// Calls a unary method with its protobuf messages.
    pub async fn call<Q: Message, A: Message + Default>(&self, method: &str, request: &Q) -> Result<A> {
        decoded(self.open(&methods::find(method)?.path, request).await?.only().await?)
    }

    pub(super) async fn transcode(
        &self,
        method: &'static UnaryMethod,
        json: Bytes,
        dialect: Dialect,
        memory: Option<Reservation>,
    ) -> Result<Response, Refusal> {
        let request = method.parse(json, dialect, *self.gateway.services.limits()).await?;
        // The text is gone, and the service reserves memory for the message.
        drop(memory);

        let answer = match async { self.send(&method.path, request).await?.only().await }.await {
            Ok(answer) => answer,
            Err(error) => return Err(with_its_order(error, dialect).await),
        };
        let status = verdicts::status(method.descriptor.output().full_name(), &answer)?;
        let json = method.print(answer, dialect).await?;
        self.gateway.services.admit_json(&method.path, json.len())?;

        let kind = [(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))];
        Ok((status, kind, json).into_response())
    }

    /// Like [`Caller::call`], without a search in the descriptors.
    pub(super) async fn unary<A: Message + Default>(&self, method: &'static str, request: &impl Message) -> Result<A> {
        decoded(self.open(method, request).await?.only().await?)
    }

    /// Calls a method, and returns the messages of its response.
    pub(super) async fn open(&self, method: &'static str, request: &impl Message) -> Result<ResponseMessages> {
        self.send(method, FramedRequest::encode(request)?).await
    }

    async fn send(&self, method: &'static str, request: FramedRequest) -> Result<ResponseMessages> {
        let key = self.key.as_ref().map(|key| IdempotencyKey::new(key, method, request.message()));
        self.gateway.services.call(method, self.origin.clone(), key, request).await
    }

    /// Returns the caller for a further attempt of its write. The attempt's idempotency key contains a blank, so it
    /// differs from every key that a client can send.
    pub(super) fn for_attempt(&self, attempt: usize) -> Caller {
        let key = self.key.as_ref().map(|key| format!("{key} {attempt}"));
        Caller { gateway: self.gateway.clone(), origin: self.origin.clone(), key }
    }

    /// Removes the conditional headers, for a route that tests them itself. The services would refuse them.
    pub(super) fn without_conditions(mut self) -> Caller {
        for name in CONDITION_HEADERS {
            self.origin.metadata.remove(name);
        }
        self
    }

    /// Checks that the node admits the caller at all. `name` names the request in the audit log.
    pub(super) async fn admit(&self, name: &'static str) -> Result<()> {
        self.gateway.services.admit(name, &self.origin).await
    }
}

/// The refusal for an error, with the order that it carries, if any.
async fn with_its_order(error: Error, dialect: Dialect) -> Refusal {
    let Some(found) = Found::of_refusal(&error) else { return error.into() };

    // Only a method prints its messages, so the order passes through the response of a read.
    let response = GetOrderResponse { order: Some(found.order.into()), ..GetOrderResponse::default() };
    let printed = async {
        let method = methods::find("/trivet.orders.v1.Orders/GetOrder").ok()?;
        let json = method.print(response.encode_to_vec().into(), dialect).await.ok()?;
        serde_json::from_slice::<BTreeMap<String, Box<RawValue>>>(&json).ok()?.remove("order")
    };
    Refusal::with_order(error, printed.await)
}

/// Decodes a response of this node's services.
pub(super) fn decoded<A: Message + Default>(message: Bytes) -> Result<A> {
    A::decode(message).map_err(|error| Error::internal(format!("the response cannot be decoded: {error}")))
}

/// The value of a header that may occur only once.
pub(super) fn single<'a>(headers: &'a HeaderMap, name: &str) -> Result<Option<&'a [u8]>> {
    let mut values = headers.get_all(name).iter();
    match (values.next(), values.next()) {
        (value, None) => Ok(value.map(HeaderValue::as_bytes)),
        _ => Err(Error::invalid(format!("the request has the header `{name}` twice: send it once"))),
    }
}

/// Whether a browser reports that a page of another origin has caused the request. Browsers send `Sec-Fetch-Site` only
/// to HTTPS and to loopback addresses. Elsewhere, they send `CallOrigin` with every write and every read by a script.
fn is_from_another_site(headers: &HeaderMap) -> bool {
    if let Some(site) = headers.get("sec-fetch-site") {
        return site != "same-origin" && site != "none";
    }
    let Some(origin) = headers.get(header::ORIGIN).map(HeaderValue::as_bytes) else { return false };
    let authority = origin.strip_prefix(b"http://").or_else(|| origin.strip_prefix(b"https://"));
    !authority.zip(headers.get(header::HOST)).is_some_and(|(own, host)| own.eq_ignore_ascii_case(host.as_bytes()))
}

fn is_json(headers: &HeaderMap) -> bool {
    let kind = headers.get(header::CONTENT_TYPE).and_then(|value| value.as_bytes().split(|&byte| byte == b';').next());
    kind.is_some_and(|kind| kind.trim_ascii().eq_ignore_ascii_case(b"application/json"))
}

/// The gRPC metadata for the headers of a request.
fn metadata(headers: &HeaderMap, authorization: Option<HeaderValue>) -> Result<HeaderMap> {
    let mut metadata = HeaderMap::new();
    for (name, value) in headers {
        let text = name.as_str();
        if text == TIMEOUT_HEADER {
            let timeout = parse_duration(&String::from_utf8_lossy(value.as_bytes()))
                .map_err(|why| Error::invalid(format!("Trivet-Timeout: {why}")))?;
            let value = HeaderValue::try_from(format!("{}m", timeout.as_millis().min(GRPC_TIMEOUT_MAX)));
            metadata.insert(GRPC_TIMEOUT_HEADER, value.map_err(|error| Error::internal(error.to_string()))?);
        } else if text.starts_with("trivet-")
            || matches!(text, "traceparent" | "tracestate" | GRPC_TIMEOUT_HEADER)
            || CONDITION_HEADERS.contains(name)
        {
            metadata.insert(name, value.clone());
        }
    }

    if let Some(authorization) = authorization {
        metadata.insert(header::AUTHORIZATION, authorization);
    }
    Ok(metadata)
}

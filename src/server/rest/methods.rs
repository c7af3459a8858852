//! The unary gRPC methods, and the conversion between their messages and ProtoJSON.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use bytes::Bytes;
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor, SerializeOptions};
use tokio::sync::Semaphore;
use trivet_base::runtime;
use trivet_base::types::{Error, Limits, Result};
use trivet_wire::proto::DESCRIPTORS;

use super::body::without_bom;
use super::plain_json::{Dialect, PlainMessage};
use super::proto_json::to_protobuf;
use crate::service::FramedRequest;

/// A longer message is converted on a thread for blocking work, so that it delays no other call.
const INLINE_BYTES_MAX: usize = 64 << 10;
/// Maximum number of long messages that are converted at once. Each can need many times its length in memory.
const LONG_CONVERSIONS_MAX: usize = 2;

static LONG_CONVERSIONS: Semaphore = Semaphore::const_new(LONG_CONVERSIONS_MAX);

/// The descriptors of the public services. The services between nodes are not among them.
pub(super) static POOL: LazyLock<DescriptorPool> =
    LazyLock::new(|| DescriptorPool::decode(DESCRIPTORS).expect("the embedded descriptors are valid"));

static METHODS: LazyLock<BTreeMap<String, UnaryMethod>> = LazyLock::new(|| {
    let mut all = BTreeMap::new();
    for service in POOL.services() {
        for descriptor in service.methods().filter(|one| !one.is_client_streaming() && !one.is_server_streaming()) {
            let path = format!("/{}/{}", service.full_name(), descriptor.name());
            all.insert(path.clone(), UnaryMethod { path, descriptor });
        }
    }
    all
});

/// A gRPC method with one request and one response.
pub(super) struct UnaryMethod {
    /// The path, such as `/trivet.v1.Kv/Get`.
    pub(super) path: String,
    pub(super) descriptor: MethodDescriptor,
}

/// All unary methods, sorted by path.
pub(super) fn all() -> impl Iterator<Item = &'static UnaryMethod> {
    METHODS.values()
}

/// Looks a path up. A stream is refused like an unknown path.
pub(super) fn find(path: &str) -> Result<&'static UnaryMethod> {
    METHODS.get(path).ok_or_else(|| Error::invalid(format!("{path} is no unary method: see /openapi.json")))
}

/// What a caller over HTTP uses in the place of a streaming method.
pub(super) fn instead_of_stream(path: &str) -> Option<&'static str> {
    match path {
        "/trivet.queue.v1.Queue/Receive" => Some("/trivet.queue.v1.Queue/Take"),
        "/trivet.v1.Kv/Scan" => Some("/trivet.v1.Kv/ScanPage"),
        "/trivet.v1.Kv/Changes" => Some("/trivet.v1.Kv/ChangesPage, or GET /v1/tables/TABLE/changes"),
        "/trivet.v1.Kv/Pipeline" => Some("one request for each call"),
        _ => None,
    }
}

impl UnaryMethod {
    /// Converts ProtoJSON to a request. An empty body is an empty message.
    pub(super) async fn parse(&self, json: Bytes, dialect: Dialect, limits: Limits) -> Result<FramedRequest> {
        if json.is_empty() {
            return FramedRequest::around(&[]);
        }
        let input = self.descriptor.input();
        convert(json.len(), move || FramedRequest::around(&to_protobuf(&input, without_bom(&json), dialect, &limits)?))
            .await
    }

    /// Converts a response to ProtoJSON. Fields with default values are written too, so `applied` is never missing.
    pub(super) async fn print(&self, message: Bytes, dialect: Dialect) -> Result<Vec<u8>> {
        let output = self.descriptor.output();
        convert(message.len(), move || {
            let failed = |why: String| Error::internal(format!("the response cannot be converted to JSON: {why}"));
            let message = DynamicMessage::decode(output, message).map_err(|error| failed(error.to_string()))?;
            if dialect == Dialect::Plain {
                return serde_json::to_vec(&PlainMessage(&message)).map_err(|error| failed(error.to_string()));
            }

            let mut writer = serde_json::Serializer::new(Vec::new());
            let options = SerializeOptions::new().skip_default_fields(false);
            message.serialize_with_options(&mut writer, &options).map_err(|error| failed(error.to_string()))?;
            Ok(writer.into_inner())
        })
        .await
    }
}

/// Runs the conversion of a message of this length.
async fn convert<T: Send + 'static>(bytes: usize, work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    if bytes <= INLINE_BYTES_MAX {
        return work();
    }

    // The thread holds the permit, because the conversion continues if its caller disconnects.
    let turn = LONG_CONVERSIONS.acquire().await;
    let converted = runtime::spawn_blocking(move || {
        let _turn = turn;
        work()
    });
    converted.await.map_err(|_| Error::internal("the conversion of a message was aborted"))?
}

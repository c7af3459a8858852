//! HTTP gives the answers of gRPC, and keeps the identities of its callers apart.

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor, MethodDescriptor, SerializeOptions};
use serde_json::{Value, json};
use tonic::Status;
use tonic::codegen::http;
use tower::ServiceExt;
use trivet_wire::Channel;

use super::Secured;
use super::model::{calls, view};
use crate::harness::{eventually, reason};

/// The public unary method with this path.
pub fn unary(path: &str) -> Option<MethodDescriptor> {
    static POOL: std::sync::LazyLock<DescriptorPool> =
        std::sync::LazyLock::new(|| DescriptorPool::decode(trivet_wire::proto::DESCRIPTORS).expect("descriptors"));
    let (service, name) = path[1..].split_once('/')?;
    let method = POOL.get_service_by_name(service)?.methods().find(|method| method.name() == name);
    method.filter(|method| !method.is_client_streaming() && !method.is_server_streaming())
}

/// A message as ProtoJSON.
pub fn proto_json(kind: MessageDescriptor, message: &[u8]) -> Value {
    let message = DynamicMessage::decode(kind.clone(), message).unwrap_or_else(|_| panic!("no {}", kind.full_name()));
    let options = SerializeOptions::new().skip_default_fields(false);
    message.serialize_with_options(serde_json::value::Serializer, &options).expect("JSON")
}

/// The response to a gRPC call as ProtoJSON, or its error.
async fn over_grpc(channel: &Channel, token: &str, path: &str, message: &[u8]) -> Value {
    let framed = Bytes::from([&[0], &(message.len() as u32).to_be_bytes()[..], message].concat());
    let request = http::Request::post(path).header("content-type", "application/grpc").header("te", "trailers");
    let request = request.header("authorization", format!("Bearer {token}"));
    let request = request.body(tonic::body::Body::new(Full::new(framed))).expect("a request");
    let response = channel.clone().oneshot(request).await.expect("a response");
    if let Some(status) = Status::from_header_map(response.headers()) {
        return json!({ "failed": reason(&status), "message": status.message() });
    }
    let body = response.collect().await.expect("a body").to_bytes();
    proto_json(unary(path).expect("a unary method").output(), &body[5..])
}

async fn over_http(cluster: &Secured, headers: &str, path: &str, request: &Value) -> Value {
    let (status, response) = cluster.http(true, &format!("POST {path}"), headers, &request.to_string()).await;
    let body: Value = serde_json::from_str(response.split_once("\r\n\r\n").expect("a body").1).expect("JSON");
    // A call that has not done its work has the same body as one that has.
    let has_response = status == 200 || (matches!(status, 409 | 412) && body["reason"].is_null());
    if has_response { body } else { json!({ "failed": body["reason"], "message": body["message"] }) }
}

/// Whether `middle` has every part on which the answers before and after it agree. Times and versions differ.
fn lies_between(before: &Value, middle: &Value, after: &Value) -> bool {
    match (before, after) {
        _ if before == after => middle == before,
        (Value::Object(fields), Value::Object(_)) => {
            fields.keys().all(|name| lies_between(&before[name], &middle[name], &after[name]))
        }
        (Value::Array(items), Value::Array(_)) => {
            (0..items.len()).all(|at| lies_between(&before[at], &middle[at], &after[at]))
        }
        _ => true,
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn every_unary_method_answers_alike_over_http_and_identities_stay_apart() {
    let cluster = Secured::of(1);
    cluster.admin("table create t --range --group-delimiter /");
    cluster.admin("table create h --hash --shards 1");
    cluster.write("v.toml", &view("v"));
    cluster.admin("view create v.toml --wait=60s");
    cluster.admin("user create ana --role viewer --password-file password");
    let token = cluster.token("shop", "admin");
    let (channel, bearer) = (cluster.channel(1, &token).await, format!("authorization: Bearer {token}\r\n"));

    for (path, message, _) in calls() {
        let Some(method) = unary(&path) else { continue };
        let request = proto_json(method.input(), &message);
        eventually(&path, || async {
            let before = over_grpc(&channel, &token, &path, &message).await;
            let middle = over_http(&cluster, &bearer, &path, &request).await;
            let after = over_grpc(&channel, &token, &path, &message).await;
            if lies_between(&before, &middle, &after) { Ok(()) } else { Err([before, middle, after]) }
        })
        .await;
    }

    let cookie = format!("cookie: __Host-trivet={token}\r\n");
    assert_eq!(cluster.http(true, "GET /api/v1/tables", &cookie, "").await.0, 200);
    assert_eq!(cluster.http(true, "GET /v1/tables/h/rows", &cookie, "").await.0, 401, "data routes ignore the cookie");

    let other = format!("authorization: Bearer {}\r\n", cluster.token("other", "admin"));
    for (caller, sum) in [(&bearer, "1"), (&other, "2"), (&bearer, "1")] {
        let headers = format!("{caller}idempotency-key: same\r\n");
        let answer = over_http(&cluster, &headers, "/v1/tables/h/rows/n/increment", &json!({ "by": 1 })).await;
        assert_eq!(answer["value"], sum, "each caller has its own keys: {answer}");
    }

    over_http(&cluster, &other, "/trivet.v1.Table/Drop", &json!({ "name": "t" })).await;
    let log = cluster.read("node1/audit.log");
    let words = ["token:other", "/trivet.v1.Table/Drop", "127.0.0.1"];
    assert!(log.lines().any(|line| words.iter().all(|word| line.contains(word))), "{log}");
}

//! Every gRPC method and HTTP route, called by every kind of caller, agrees with the model. A refusal changes nothing.

use std::collections::BTreeSet;

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use prost::Message;
use prost_types::FileDescriptorSet;
use tonic::codegen::http;
use tonic::transport::Endpoint;
use tonic::{Code, Status};
use tower::ServiceExt;
use trivet_wire::proto::v1::{PipelineResponse, answer::Answer};
use trivet_wire::{Channel, Credentials, Tls};

use super::Secured;
use super::model::{BUILT_IN, CREATED, calls, covers, view};
use super::transports::{proto_json, unary};

/// The paths of the HTTP port besides those of the console and of data, with what they need.
const PATHS: &[(&str, &str)] = &[
    ("GET /livez", "open"),
    ("GET /readyz", "open"),
    ("GET /", "tls"),
    ("GET /api/v1/session", "tls"),
    ("POST /api/v1/login", "tls"),
    ("POST /api/v1/logout", "tls"),
    ("GET /metrics", "monitor"),
    ("GET /a-path-of-the-future", "monitor"),
];

/// The data routes that are no gRPC methods: the route, what follows its path, its body, and what it needs. `KEY` is a key
/// of the table `t`.
const DATA_ROUTES: &[(&str, &str, &str, &str)] = &[
    ("GET /openapi.json", "", "", "identity"),
    ("GET /v1/tables/{table}/rows/{key}", "", "", "read t KEY"),
    ("PUT /v1/tables/{table}/rows/{key}", "", "1", "write t KEY"),
    ("DELETE /v1/tables/{table}/rows/{key}", "", "", "write t KEY"),
    ("POST /v1/tables/{table}/rows/{key}/increment", "", r#"{"by": 1}"#, "read t KEY, write t KEY"),
    ("GET /v1/tables/{table}/rows", "", "", "read t"),
    ("GET /v1/tables/{table}/rows", "?key={key}", "", "read t KEY"),
    ("GET /v1/tables/{table}/rows", "?prefix={key}", "", "read t KEY"),
    ("PUT /v1/tables/{table}/rows", "?key={key}", "1", "write t KEY"),
    ("DELETE /v1/tables/{table}/rows", "?key={key}", "", "write t KEY"),
    ("POST /v1/tables/{table}/increment", "?key={key}", r#"{"by": 1, "at_least": 0}"#, "read t KEY, write t KEY"),
    ("GET /v1/tables/{table}/changes", "", "", "read t"),
    ("GET /v1/tables/{table}/changes", "?prefix={key}", "", "read t KEY"),
];

/// The requests to the HTTP port as `(request, body, needs)`. Panics if a data route or a call of the console has no
/// decision.
fn http_requests() -> BTreeSet<(String, String, String)> {
    let mut all = BTreeSet::new();
    all.extend(PATHS.iter().map(|&(request, needs)| (request.to_owned(), String::new(), needs.to_owned())));
    for path in trivet_server::console::ROUTES {
        let needs = if path.starts_with("/console") { "tls" } else { "monitor" };
        all.insert((format!("GET {path}"), String::new(), needs.to_owned()));
    }
    let calls = calls();
    // The modelled calls of a method, for a path that leads to it. `also` is what the path itself needs.
    let of_method = |path: &str, method: &str, also: &str| -> Vec<(String, String, String)> {
        let Some(input) = unary(method).map(|method| method.input()) else { return Vec::new() };
        let own = calls.iter().filter(|(called, ..)| called == method);
        own.map(|(_, message, needs)| {
            (format!("POST {path}"), proto_json(input.clone(), message).to_string(), format!("{also}{needs}"))
        })
        .collect()
    };
    for &(path, method) in trivet_server::console::CALLS {
        let requests = of_method(path, method, "monitor, ");
        assert!(!requests.is_empty(), "the console calls {method}: decide on it in model.rs");
        all.extend(requests);
    }
    for (verb, path) in trivet_server::rest::routes() {
        let mut requests = of_method(path, path, "");
        for &(route, query, body, needs) in DATA_ROUTES.iter().filter(|route| route.0 == format!("{verb} {path}")) {
            // A stream does not end, and the other bodies do not matter.
            let request = format!("{route}{query}").replace("GET ", "HEAD ").replace("{table}", "t");
            requests.extend(["eu/1", "us/1"].map(|key| {
                (request.replace("{key}", &key.replace('/', "%2F")), body.to_owned(), needs.replace("KEY", key))
            }));
        }
        assert!(!requests.is_empty(), "decide on {verb} {path} in DATA_ROUTES or in model.rs");
        all.extend(requests);
    }
    all
}

struct Caller {
    name: &'static str,
    tls: Option<Tls>,
    token: Option<String>,
    /// `None` if the caller has no valid identity.
    rights: Option<String>,
}

impl Caller {
    fn expected(&self, needs: &str) -> Code {
        match (&self.rights, needs) {
            (_, "open") => Code::Ok,
            (_, "tls") if self.tls.is_some() => Code::Ok,
            (None, _) => Code::Unauthenticated,
            (Some(rights), _) if covers(rights, needs) => Code::Ok,
            _ => Code::PermissionDenied,
        }
    }

    /// Makes a call. An error that is not about access counts as `Ok`.
    async fn call(&self, channel: &Channel, method: &str, message: &[u8]) -> Code {
        let mut request =
            http::Request::post(method).header("content-type", "application/grpc").header("te", "trailers");
        if let Some(token) = &self.token {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        let framed = Bytes::from([&[0], &(message.len() as u32).to_be_bytes()[..], message].concat());
        let request = request.body(tonic::body::Body::new(Full::new(framed))).expect("a request");
        let response = channel.clone().oneshot(request).await.expect("a response");
        let code = match Status::from_header_map(response.headers()) {
            Some(status) => status.code(),
            None if method.ends_with("/Pipeline") => first_answer(response.collect().await.expect("a body").to_bytes()),
            None => Code::Ok,
        };
        if matches!(code, Code::Unauthenticated | Code::PermissionDenied | Code::Unimplemented) {
            code
        } else {
            Code::Ok
        }
    }
}

fn first_answer(mut body: Bytes) -> Code {
    loop {
        let length = u32::from_be_bytes(body.split_to(5)[1..].try_into().expect("a length"));
        match PipelineResponse::decode(body.split_to(length as usize)).expect("a message").answers.pop() {
            Some(one) => {
                return if let Some(Answer::Failure(failure)) = one.answer { failure.code.into() } else { Code::Ok };
            }
            None => continue,
        }
    }
}

fn callers(cluster: &Secured) -> Vec<Caller> {
    for (role, rights) in CREATED {
        for (at, right) in rights.split(", ").enumerate() {
            let options = ["--allow", "--table", "--prefix"].iter().zip(right.split(' '));
            let options: String = options.map(|(option, value)| format!(" {option} {value}")).collect();
            cluster.admin(&format!("role {} {role}{options}", if at == 0 { "create" } else { "grant" }));
        }
    }
    cluster.admin("user create ana --role viewer --password-file password");
    for line in [
        "client ana --ca ca --out ana",
        "client bob --ca ca --out bob",
        "ca --out other",
        "node --ca other --out foreign",
    ] {
        cluster.run(&format!("cert {line}")).ok();
    }
    cluster.write("foreign/ca.crt", &cluster.read("ca/ca.crt"));
    let (valid, revoked) = (cluster.token("valid", "admin"), cluster.token("revoked", "admin"));
    cluster.admin("token revoke revoked");

    let by_token = |name, token, rights| Caller { name, tls: Some(cluster.tls()), token: Some(token), rights };
    let by_certificate =
        |name, rights| Caller { name, tls: Tls::with_certificate(cluster.path(name)).ok(), token: None, rights };
    let roles = BUILT_IN
        .iter()
        .chain(CREATED)
        .map(|&(role, rights)| by_token(role, cluster.token(role, role), Some(rights.into())));
    let others = [
        Caller { name: "plaintext", tls: None, token: None, rights: None },
        Caller { name: "token in plaintext", tls: None, token: Some(valid.clone()), rights: None },
        Caller { name: "anonymous", tls: Some(cluster.tls()), token: None, rights: None },
        by_token("revoked", revoked, None),
        by_token("expired", cluster.token("expired", "admin --expires 1ms"), None),
        by_token("secret of another token", valid.replace(".valid.", ".admin."), None),
        by_token("malformed", "x".into(), None),
        by_certificate("tls", Some(format!("{}, node", BUILT_IN[0].1))),
        by_certificate("ana", Some("monitor".into())),
        by_certificate("bob", None),
        by_certificate("foreign", None),
    ];
    roles.chain(others).collect()
}

/// The keys and versions of all rows and of the catalog, without the rows in which the cluster places its shards.
fn stored_state(cluster: &Secured) -> Vec<String> {
    let mut state = Vec::new();
    for table in ["system", "t", "h"] {
        for line in cluster.admin(&format!("scan {table} --output jsonl")).lines() {
            let row: serde_json::Value = serde_json::from_str(line).expect("a row");
            let key = row["key"].as_str().expect("a key");
            if !["shard/", "counter/"].iter().any(|placing| key.starts_with(placing)) {
                state.push(format!("{table} {key} {}", row["version"]));
            }
        }
    }
    state
}

#[test]
fn the_model_has_a_decision_for_every_method() {
    let sets = [
        trivet_wire::proto::ALL_DESCRIPTORS,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
    ];
    let mut served = BTreeSet::new();
    for file in sets.into_iter().flat_map(|set| FileDescriptorSet::decode(set).expect("descriptors").file) {
        for service in &file.service {
            served.extend(
                service.method.iter().map(|method| format!("/{}.{}/{}", file.package(), service.name(), method.name())),
            );
        }
    }
    let modelled: BTreeSet<String> = calls().into_iter().map(|(method, ..)| method).collect();
    let differing: Vec<_> = served.symmetric_difference(&modelled).collect();
    assert!(differing.is_empty(), "decide on {differing:?} in model.rs and in src/server/service/guard/methods.rs");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn every_method_and_route_agrees_with_the_model_for_every_caller() {
    let cluster = Secured::of(1);
    cluster.admin("table create t --range --group-delimiter /");
    cluster.admin("table create h --hash --shards 1");
    cluster.write("v.toml", &view("v"));
    cluster.admin("view create v.toml --wait=60s");

    let paths = http_requests();
    let (address, calls, callers) = (cluster.0.node(1).address(), calls(), callers(&cluster));
    let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("an address");
    let check = async |caller: &Caller, allowed: bool| {
        let is_due = |needs: &str| (caller.expected(needs) == Code::Ok) == allowed;
        let credentials = Credentials::new(caller.tls.clone(), None).expect("no token");
        let channel = Channel::connect_as(&credentials, &address, &endpoint).await.expect("connected");
        let mut wrong = Vec::new();
        for (method, message, needs) in calls.iter().filter(|call| is_due(&call.2)) {
            let found = caller.call(&channel, method, message).await;
            wrong.extend(
                (found != caller.expected(needs)).then(|| format!("{}: {method} ({needs}): {found:?}", caller.name)),
            );
        }
        // The HTTP port asks for no certificate.
        let uses_http = caller.token.is_some() || caller.rights.is_none();
        for (request, body, needs) in paths.iter().filter(|path| uses_http && is_due(&path.2)) {
            let header =
                caller.token.as_ref().map(|token| format!("authorization: Bearer {token}\r\n")).unwrap_or_default();
            let found = match cluster.http(caller.tls.is_some(), request, &header, body).await.0 {
                401 => Code::Unauthenticated,
                403 => Code::PermissionDenied,
                _ => Code::Ok,
            };
            wrong.extend(
                (found != caller.expected(needs)).then(|| format!("{}: {request} {body}: {found:?}", caller.name)),
            );
        }
        wrong
    };

    cluster.admin("put t eu/1 7");
    cluster.admin("put t us/1 7");
    let before = stored_state(&cluster);
    let mut wrong = Vec::new();
    for allowed in [false, true] {
        for some in callers.chunks(6) {
            wrong.extend(futures::future::join_all(some.iter().map(|caller| check(caller, allowed))).await.concat());
        }
        let after = stored_state(&cluster);
        assert_eq!(after != before, allowed, "only allowed calls change anything: {before:#?} {after:#?} {wrong:#?}");
    }
    println!("  {} callers, {} calls, {} routes", callers.len(), calls.len(), paths.len());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

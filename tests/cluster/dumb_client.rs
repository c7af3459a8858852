//! The script in docs/python works with every node, although it is a client without routing and without generated code.

use std::process::Command;

use crate::harness::{Cluster, finish, python_environment};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_python_client_reads_and_writes_through_every_node() {
    let Some(python) = python_environment("grpc") else { return };
    let mut cluster = Cluster::with_table(3).await;
    let script = crate::harness::root().join("docs/python/reflect.py");
    let run = |node: u64, arguments: &[&str]| {
        finish(Command::new(&python).arg(&script).arg(cluster.node(node).address()).args(arguments))
    };
    for through in cluster.ids() {
        // Another node gets the leadership of the key's shard, so that the contacted node must forward the call.
        let key = format!("greeting-{through}");
        cluster.trivet(&["put", "t", &key, "placeholder"]).ok();
        let away = through % 3 + 1;
        cluster.transfer("t", &key, away).await;
        assert_ne!(cluster.leader("t", &key).await.0, through);

        let value = format!("hello from {through}");
        run(through, &["put", "t", &key, &value]).ok();
        for node in cluster.ids() {
            assert_eq!(run(node, &["get", "t", &key]).ok().trim(), value, "read through node {node}");
        }
    }
    let missing = run(1, &["get", "no-such-table", "k"]);
    assert_eq!(missing.code, 1);
    assert!(missing.err.contains("UNKNOWN_TABLE"), "{missing:?}");

    // A gRPC channel to all three addresses must work before and after one of the nodes is killed.
    let target = format!("ipv4:{}", cluster.endpoints().join(","));
    let balanced = |policy: &str| {
        finish(
            Command::new(&python)
                .args(["-B", "-c", MANY_CALLS, &target, policy])
                .current_dir(script.parent().expect("a directory")),
        )
    };
    for policy in ["pick_first", "round_robin"] {
        assert_eq!(balanced(policy).ok().trim(), "hello from 3", "{policy}");
    }
    cluster.kill(1);
    for policy in ["pick_first", "round_robin"] {
        assert_eq!(balanced(policy).ok().trim(), "hello from 3", "{policy}");
    }
}

/// Reads a key ten times through one channel and prints the distinct values.
const MANY_CALLS: &str = r#"
import sys, reflect
kv = reflect.Kv(*sys.argv[1:])
print(*{kv.call("Get", table="t", key=b"greeting-3").found.value.decode() for _ in range(10)})
"#;

#[test]
#[ignore = "slice tools"]
fn the_python_client_reports_write_errors_without_a_trivet_reason_as_undetermined() {
    let Some(python) = python_environment("grpc") else { return };
    let output = finish(
        Command::new(&python)
            .args(["-B", "-c", TABLE_OF_CODES])
            .current_dir(crate::harness::root().join("docs/python")),
    );
    assert_eq!(output.ok().trim(), "17 codes");
}

/// Checks the reason that the client reports for every gRPC code: for errors with details from Trivet, with details
/// from a proxy, and without details. Then checks puts whose attempts all fail.
const TABLE_OF_CODES: &str = r#"
import grpc, reflect
from google.protobuf import any_pb2
from google.rpc import error_details_pb2, status_pb2

class Error(grpc.RpcError):
    def __init__(self, code, domain=None):
        self.failure = (code, domain)
    def code(self):
        return self.failure[0]
    def details(self):
        return "for a test"
    def trailing_metadata(self):
        code, domain = self.failure
        if domain is None:
            return None
        detail = any_pb2.Any()
        detail.Pack(error_details_pb2.ErrorInfo(reason="NO_QUORUM", domain=domain))
        status = status_pb2.Status(code=code.value[0], details=[detail])
        return [("grpc-status-details-bin", status.SerializeToString())]

for code in grpc.StatusCode:
    for foreign in (Error(code), Error(code, "proxy.example")):
        assert reflect.reason(foreign, write=True) == "RESULT_UNDETERMINED", code
        assert reflect.reason(foreign, write=False) == code.name, code
    for write in (False, True):
        assert reflect.reason(Error(code, "trivet"), write) == "NO_QUORUM", code

class Kv:
    def __init__(self, *errors):
        self.errors, self.ids = list(errors), []
    def call(self, name, request, **fields):
        self.ids.append(request["client"])
        raise self.errors.pop(0)

lost, refused = Error(grpc.StatusCode.UNAVAILABLE), Error(grpc.StatusCode.UNAVAILABLE, "trivet")
for errors, expected in (([refused], "NO_QUORUM"), ([lost, refused, refused], "RESULT_UNDETERMINED")):
    kv = Kv(*errors)
    try:
        reflect.put(kv, "t", "k", "v")
    except reflect.Failed as failed:
        assert str(failed).startswith(expected), failed
    assert not kv.errors and len(set(kv.ids)) == 1, kv.ids
print(len(grpc.StatusCode), "codes")
"#;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_python_client_uses_tls_and_a_token_through_every_node() {
    let file = |name| format!("{}/docs/python/{name}", crate::harness::root().display());
    let Some(python) = python_environment("grpc") else { return };
    let cluster = crate::security::Secured::of(3);
    cluster.admin("table create t --range");
    cluster.admin("role create europe --table t --prefix eu/ --allow write");
    let variables = [("TRIVET_CA", cluster.path("ca/ca.crt")), ("TRIVET_TOKEN", cluster.token("app", "europe"))];
    for node in cluster.0.endpoints() {
        let put = |key| {
            finish(Command::new(&python).envs(variables.clone()).args([
                &file("reflect.py"),
                &node,
                "put",
                "t",
                key,
                "v",
            ]))
        };
        put("eu/1").ok();
        assert!(put("us/1").said().contains("PERMISSION_DENIED"));
    }
}

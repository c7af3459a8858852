//! Nodes, data directories and settings that do not belong together are refused with an explanation, before anything is
//! served.

use std::net::TcpListener;
use std::time::Duration;

use trivet_wire::proto::internal::peer_client::PeerClient;
use trivet_wire::proto::internal::{AskRequest, FrameBatch};
use trivet_wire::proto::v1::TopologyRequest;

use crate::harness::{Cluster, Entry, Finished, Node, binary, finish, get, put, refused};

/// Asserts that a start was refused: the exit code is neither success nor a signal, and the output contains these
/// words.
#[track_caller]
fn refused_start(finished: &Finished, words: &[&str]) {
    assert!(finished.code > 0, "exit code {}: {finished:?}", finished.code);
    let said = finished.said().to_lowercase();
    for word in words {
        assert!(said.contains(&word.to_lowercase()), "{word:?} is not in: {said}");
    }
    assert!(!said.contains("panicked"), "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_from_another_cluster_or_for_another_node_are_refused() {
    let cluster = Cluster::relaxed(3).await;
    let ours = cluster.cluster(1).topology(TopologyRequest {}).await.expect("a topology").into_inner().cluster;
    let mut peer = PeerClient::new(cluster.bare(1));

    let frames = FrameBatch { cluster: ours ^ 1, from_node: 2, to_node: 1, ..FrameBatch::default() };
    let answer = peer.frames(tokio_stream::once(frames)).await;
    let status = match answer {
        Err(status) => status,
        Ok(stream) => stream.into_inner().message().await.expect_err("refused on the stream"),
    };
    assert_eq!(crate::harness::reason(&status), "WRONG_CLUSTER", "{status:?}");

    let report = AskRequest { cluster: ours ^ 1, from_node: 2, to_node: 1, kind: "report".into(), body: "{}".into() };
    refused(peer.ask(report.clone()).await, "WRONG_CLUSTER");
    // A node refuses requests that are meant for another node.
    refused(peer.ask(AskRequest { cluster: ours, to_node: 2, ..report }).await, "NOT_READY");
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_of_an_earlier_release_are_refused_before_they_change_anything() {
    fn of_version<T>(version: &str, message: T) -> tonic::Request<T> {
        let mut request = tonic::Request::new(message);
        request.metadata_mut().insert("trivet-version", version.parse().unwrap());
        request
    }
    let cluster = Cluster::relaxed_with_table(1).await;
    let mut kv = cluster.kv(1);

    let status = kv.put(of_version("0.5.3", put("t", "k", "old"))).await.expect_err("the client is too old");
    assert_eq!(crate::harness::reason(&status), "INVALID_REQUEST");
    assert!(status.message().contains("upgrade the client"), "{status:?}");
    refused(kv.put(of_version("latest", put("t", "k", "odd"))).await, "INVALID_REQUEST");
    assert_eq!(kv.get(get("t", "k")).await.expect("no version counts as 0.6.0").into_inner().found, None);
    for version in ["0.6.0", "0.7.2", "0.12.0"] {
        kv.put(of_version(version, put("t", "k", version))).await.expect(version);
    }

    // A node of 0.6.0 states no version, and does not know the level of a new cluster.
    let ours = cluster.cluster(1).topology(TopologyRequest {}).await.expect("a topology").into_inner().cluster;
    let mut peer = PeerClient::new(cluster.bare(1));
    let hello = FrameBatch { cluster: ours, from_node: 2, to_node: 1, ..FrameBatch::default() };
    refused(peer.frames(tokio_stream::once(hello.clone())).await.map(drop), "NODE_ID_TAKEN");
    peer.frames(of_version(env!("CARGO_PKG_VERSION"), tokio_stream::once(hello))).await.expect("a node of this build");
    let report = AskRequest { cluster: ours, from_node: 2, to_node: 1, kind: "report".into(), body: "null".into() };
    refused(peer.ask(report).await, "NODE_ID_TAKEN");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_second_node_with_the_same_id_is_refused() {
    let mut cluster = Cluster::with_table(3).await;
    let mut twin = Node::new(2, cluster.root().join("twin"));
    twin.entry = Entry::Join(cluster.endpoints().join(","));
    refused_start(&twin.start_refused(), &["NODE_ID_TAKEN"]);
    cluster.healthy().await;
    cluster.trivet(&["put", "t", "k", "v"]).ok();
    // The original node 2 can still restart.
    cluster.crash(2);
    cluster.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_refuses_to_start_with_the_data_directory_of_another_node_or_cluster() {
    let mut cluster = Cluster::of(3).await;
    let mut foreign = Cluster::of(1).await;

    // A second process must not use the directory of node 2, which is still running.
    let mut second = Node::new(2, cluster.node(2).directory.clone());
    second.entry = Entry::Join(cluster.endpoints().join(","));
    refused_start(&second.start_refused(), &["in use"]);

    // Node 7 must not start with the directory of node 3.
    cluster.stop(3);
    let mut wrong_id = Node::new(7, cluster.node(3).directory.clone());
    wrong_id.entry = Entry::Join(cluster.endpoints().join(","));
    refused_start(&wrong_id.start_refused(), &["node 3", "7"]);

    // A node must not join this cluster with a directory from another cluster.
    foreign.stop(1);
    let mut wrong_cluster = Node::new(1, foreign.node(1).directory.clone());
    wrong_cluster.entry = Entry::Join(cluster.endpoints().join(","));
    refused_start(&wrong_cluster.start_refused(), &["cluster"]);

    // Nodes still start with their own directories after these refusals.
    cluster.start(3);
    cluster.healthy().await;
    foreign.start(1);
    foreign.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_data_directory_with_foreign_files_is_refused_and_left_unchanged() {
    for (file, text) in [("store/db/CURRENT", "MANIFEST-000001\n"), ("store/staging/thesis.txt", "years of work")] {
        let cluster = Cluster::unstarted(1);
        let node = cluster.node(1);
        let path = node.directory.join(file);
        std::fs::create_dir_all(path.parent().expect("a directory")).expect("made");
        std::fs::write(&path, text).expect("written");
        refused_start(&node.start_refused(), &["not part of a Trivet store"]);
        assert_eq!(std::fs::read_to_string(&path).expect("still there"), text);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_refuses_an_unknown_storage_format_and_names_it() {
    let mut cluster = Cluster::of(1).await;
    cluster.stop(1);
    let format = cluster.node(1).directory.join("store/FORMAT");
    std::fs::write(&format, "trivet storage 99\n").expect("written");
    refused_start(&cluster.node(1).start_refused(), &["trivet storage 99"]);
    std::fs::remove_file(&format).expect("removed");
    refused_start(&cluster.node(1).start_refused(), &["FORMAT"]);
}

#[test]
fn a_node_without_tls_starts_on_a_reachable_address_only_if_it_is_insecure_on_purpose() {
    let directory = tempfile::tempdir().expect("a directory");
    let data = directory.path().join("node");
    // The address is reserved for documentation, and `--check-config` binds no port.
    let check = |flags: &str, insecure: &str| {
        let line = format!("serve --id 1 --advertise 127.0.0.1:7401 --check-config {flags}");
        finish(binary().args(line.split(' ')).arg("--data").arg(&data).env("TRIVET_INSECURE", insecure))
    };

    for flags in ["--listen 192.0.2.1:7401", "--listen 0.0.0.0:7401", "--http [::]:7501"] {
        refused_start(&check(flags, "0"), &["other machines can reach", "--tls DIR", "--insecure"]);
        check(flags, "1").ok();
        check(&format!("{flags} --insecure"), "0").ok();
    }
    check("--listen localhost:7401 --http [::1]:7501", "0").ok();
    refused_start(&check("--tls certificates", "1"), &["for a node without TLS"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_about_unknown_or_invalid_settings_name_the_setting() {
    let directory = tempfile::tempdir().expect("a directory");
    let file = directory.path().join("trivet.toml");
    let check = |text: &str| {
        std::fs::write(&file, text).expect("written");
        finish(binary().args(["serve", "--check-config", "--config"]).arg(&file))
    };
    refused_start(&check("id = 1\ncolour = \"red\"\n"), &["colour"]);
    refused_start(&check("id = \"one\"\n"), &["id"]);
    refused_start(&check("id = \n"), &["trivet.toml:1"]);
    let good = format!(
        "id = 1\ndata = \"{}\"\nlisten = \"127.0.0.1:7401\"\nhttp = \"127.0.0.1:7501\"\nfound = [\"1=127.0.0.1:7401\"]\n",
        directory.path().join("node").display()
    );
    check(&good).ok();
    assert!(!directory.path().join("node").exists(), "--check-config creates no directory");
    let too_large = check(&format!("{good}row_cache_mb = 1048576\nblock_cache_mb = 100000\n"));
    assert!(too_large.err.contains("warning: this node may need more than"), "{}", too_large.err);

    let by_environment =
        finish(binary().args(["serve", "--check-config", "--config"]).arg(&file).env("TRIVET_LISTEN", "x"));
    refused_start(&by_environment, &["TRIVET_LISTEN"]);
    refused_start(&finish(binary().args(["serve", "--colour", "red"])), &["--colour"]);
    refused_start(&finish(binary().args(["serve", "--config", "/no/such/file.toml"])), &["/no/such/file.toml"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_port_in_use_is_reported_at_start() {
    let cluster = Cluster::unstarted(1);
    for (name, port) in [("gRPC", cluster.node(1).grpc), ("HTTP", cluster.node(1).http)] {
        let squatter = TcpListener::bind(("127.0.0.1", port)).expect("the port is free");
        let mut node = Node::new(1, cluster.root().join(name));
        (node.grpc, node.http) = (cluster.node(1).grpc, cluster.node(1).http);
        node.entry = Entry::Founder(format!("1={}", node.address()));
        refused_start(&node.start_refused(), &["in use", &port.to_string()]);
        drop(squatter);
        // The refused start leaves nothing behind that would prevent a start once the port is free.
        node.start();
        assert_eq!(node.ended(Duration::from_secs(1)), None, "it serves now:\n{}", node.log_tail(10));
    }
}

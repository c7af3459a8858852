//! Responses that would exceed the message limit of a client: they come in parts if the client asks for this, and are
//! refused otherwise.

use bytes::Bytes;
use tonic::Code;
use trivet_client::{Client, Options};
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::{BatchGetRequest, HistoryRequest};

use crate::harness::{Cluster, client_options, reason};

/// Number of keys, and of versions of one key: more than fit into the 4 MiB that gRPC clients accept by default.
const COUNT: usize = 6;
const VALUE_BYTES: usize = 1 << 20;

fn value(number: usize) -> Bytes {
    vec![b'0' + number as u8; VALUE_BYTES].into()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn large_responses_are_sent_in_parts_if_the_client_allows_it_and_refused_otherwise() {
    let cluster = Cluster::with_table(3).await;
    let endpoints = cluster.endpoints();
    let client = Client::connect(&endpoints, client_options()).await.expect("connected");
    let table = client.table("t");
    let keys: Vec<Bytes> = (0..COUNT).map(|number| format!("{{a}}{number}").into()).collect();
    for (number, key) in keys.iter().enumerate() {
        table.put(key.clone(), value(number)).await.expect("written");
        table.put("versions", value(number)).await.expect("written");
    }

    for node in cluster.ids() {
        // A generated client with the default limits of the gRPC library.
        let mut kv = KvClient::new(cluster.bare(node));
        let question = |keys: &[Bytes], partial| BatchGetRequest {
            table: "t".into(),
            keys: keys.to_vec(),
            partial,
            ..Default::default()
        };
        let refusal = kv.batch_get(question(&keys, false)).await.expect_err("too long for this client");
        assert_eq!((refusal.code(), reason(&refusal).as_str()), (Code::InvalidArgument, "INVALID_REQUEST"));
        assert!(refusal.message().contains("`partial`"), "{refusal:?}");
        let mut found = Vec::new();
        while found.len() < COUNT {
            let part = kv.batch_get(question(&keys[found.len()..], true)).await.expect("a part").into_inner().answers;
            assert!(!part.is_empty());
            found.extend(part.into_iter().map(|answer| answer.found.expect("written").value));
        }
        assert!(found.iter().cloned().eq((0..COUNT).map(value)), "each value once, in the order asked");

        let question = |before, partial| HistoryRequest {
            table: "t".into(),
            key: "versions".into(),
            before,
            partial,
            ..Default::default()
        };
        let refusal = kv.history(question(None, false)).await.expect_err("too long for this client");
        assert!(refusal.message().contains("`partial`"), "{refusal:?}");
        let (mut found, mut before) = (Vec::new(), None);
        loop {
            let part = kv.history(question(before, true)).await.expect("a part").into_inner();
            before = part.rows.last().map(|row| row.version);
            found.extend(part.rows.into_iter().filter_map(|row| row.value));
            if part.cursor.is_none() {
                break;
            }
        }
        assert!(found.into_iter().eq((0..COUNT).rev().map(value)), "each version once, newest first");
    }

    // The Rust client fetches the remaining parts automatically, pipelined or not, and so does the command line.
    let unary = Client::connect(&endpoints, Options { pipelined: false, ..client_options() }).await.expect("connected");
    for table in [table, unary.table("t")] {
        let found = table.batch_get(&keys).await.expect("all values");
        assert!(found.into_iter().map(|answer| answer.body.expect("written").value).eq((0..COUNT).map(value)));
        let page = table.history("versions", None, 0).await.expect("all versions").body;
        assert_eq!((page.count, page.cursor), (COUNT as u64, None));
        assert!(page.rows.into_iter().filter_map(|row| row.value).eq((0..COUNT).rev().map(value)));
        assert_eq!(table.history("versions", None, 4).await.expect("the newest").body.rows.len(), 4);
    }
    let printed = cluster.trivet(&["history", "t", "versions", "-o", "jsonl"]);
    assert_eq!(printed.ok().lines().count(), COUNT);
}

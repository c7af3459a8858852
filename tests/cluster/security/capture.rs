//! The traffic of a secured cluster contains no key, value, password or token.
//!
//! Each node advertises the address of a recording proxy, so the traffic of clients and between nodes is recorded.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};

use super::{PASSWORD, Secured};
use crate::harness::{Cluster, Entry};

/// The bytes of each direction of each connection.
type Recording = Arc<Mutex<Vec<Vec<u8>>>>;

async fn copy(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, recording: Recording) {
    let at = {
        let mut streams = recording.lock();
        streams.push(Vec::new());
        streams.len() - 1
    };
    let mut bytes = vec![0; 64 << 10];
    while let Ok(count @ 1..) = from.read(&mut bytes).await {
        recording.lock()[at].extend(&bytes[..count]);
        if to.write_all(&bytes[..count]).await.is_err() {
            return;
        }
    }
}

/// Starts a proxy, and returns its address.
async fn proxy(target: String, recording: Recording) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("bound").to_string();
    tokio::spawn(async move {
        while let Ok((caller, _)) = listener.accept().await {
            let Ok(node) = TcpStream::connect(&target).await else { continue };
            let _ = (caller.set_nodelay(true), node.set_nodelay(true));
            let ((from_caller, to_caller), (from_node, to_node)) = (caller.into_split(), node.into_split());
            tokio::spawn(copy(from_caller, to_node, recording.clone()));
            tokio::spawn(copy(from_node, to_caller, recording.clone()));
        }
    });
    address
}

/// Uses a cluster, and returns the recording with the secrets that were sent.
async fn record(tls: bool) -> (Vec<Vec<u8>>, Vec<String>) {
    let (mut cluster, recording, mut proxies) =
        (Secured::prepare(Cluster::unstarted(3)), Recording::default(), Vec::new());
    for endpoint in cluster.0.endpoints() {
        proxies.push(proxy(endpoint, recording.clone()).await);
    }
    for (id, proxy) in (1..).zip(&proxies) {
        cluster.0.node_mut(id).settings.push(format!("advertise={proxy}"));
        cluster.0.node_mut(id).entry = Entry::Founder(format!("1={},2={},3={}", proxies[0], proxies[1], proxies[2]));
    }
    let mut secrets = ["private-key", "private-value"].map(String::from).to_vec();
    let mut options = format!("--deadline 60s --endpoints {}", proxies.join(","));
    if tls {
        cluster = cluster.start();
        secrets.extend([PASSWORD.into(), cluster.token("app", "admin")]);
        options += " --ca ca --token-file app";
        cluster.run(&format!("{options} user create ana --role viewer --password-file password")).ok();
        cluster.run(&format!("{options} login ana --password-file password")).ok();
    } else {
        (1..=3).for_each(|id| cluster.0.start(id));
        cluster.0.healthy().await;
    }
    cluster.write("v.toml", &super::model::view("v"));
    let run = |cluster: &Secured, line: &str| cluster.run(&format!("{options} {line}")).ok();
    for line in
        ["table create h --hash --shards 1", r#"put h private-key {"user":"private-value"}"#, "shard split 1 --slot 1"]
    {
        run(&cluster, line);
    }
    run(&cluster, "view create v.toml --wait=60s");
    // The new replica of a shard that a split has created begins with a snapshot.
    cluster.0.wipe(3);
    cluster.0.start(3);
    run(&cluster, "cluster status --wait 60s");
    assert!(run(&cluster, "scan v").contains("private-value"));
    let installed =
        || async { cluster.0.node(3).log_tail(usize::MAX).find("installed the files of a snapshot").ok_or(()) };
    crate::harness::eventually("a snapshot was sent", installed).await;
    let streams = recording.lock().clone();
    (streams, secrets)
}

/// Whether the bytes are a sequence of TLS records. HTTP/2 compresses headers, so a search alone could miss a token.
fn is_tls(mut bytes: &[u8]) -> bool {
    while let [20..=23, 3, _, high, low, rest @ ..] = bytes {
        bytes = rest.get(usize::from(u16::from_be_bytes([*high, *low]))..).unwrap_or_default();
    }
    bytes.len() < 5
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn recorded_traffic_shows_keys_and_values_only_without_tls() {
    for tls in [false, true] {
        let (streams, secrets) = record(tls).await;
        let all = streams.concat();
        println!("  TLS {tls}: {} bytes on {} connections", all.len(), streams.len() / 2);
        assert_eq!(streams.iter().all(|stream| is_tls(stream)), tls);
        for secret in secrets {
            assert_eq!(all.windows(secret.len()).any(|bytes| bytes == secret.as_bytes()), !tls, "{secret}");
        }
    }
}

//! By default, the HTTP port serves no data that may reach strangers.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::Secured;
use crate::harness::{Cluster, eventually};

const ROWS: &str = "GET /v1/tables/t/rows";
const VIA: &str = "via: 1.1 proxy\r\n";

async fn restart(cluster: &mut Secured, settings: Vec<String>) {
    assert_eq!(cluster.0.stop(1), 0);
    cluster.0.node_mut(1).settings = settings;
    cluster.0.start(1);
    cluster.0.healthy().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proxy_gets_data_only_with_the_setting_or_with_enforced_roles() {
    let mut cluster = Secured::prepare(Cluster::with_table(1).await);
    assert_eq!(cluster.http(false, ROWS, "", "").await.0, 200);
    for header in ["x-forwarded-for: 127.0.0.9\r\n", "forwarded: for=127.0.0.9\r\n", "x-real-ip: 127.0.0.9\r\n", VIA] {
        let (status, answer) = cluster.http(false, ROWS, header, "").await;
        assert!(status == 403 && answer.contains("http_data"), "{header}{answer}");
        assert!(cluster.http(false, "GET /api/v1/session", header, "").await.1.contains("\"data\":false"));
        assert_eq!(cluster.http(false, "GET /metrics", header, "").await.0, 200);
    }
    let mut stream = TcpStream::connect(("127.0.0.1", cluster.0.node(1).http)).await.expect("the port is open");
    stream.write_all(format!("{ROWS} HTTP/1.0\r\nhost: localhost\r\n\r\n").as_bytes()).await.expect("written");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("an answer");
    assert!(answer.starts_with("HTTP/1.0 403"), "{answer}");

    restart(&mut cluster, vec!["http_data=on".into()]).await;
    assert_eq!(cluster.http(false, ROWS, VIA, "").await.0, 200);

    let settings = vec![format!("tls.dir={}", cluster.path("tls")), "tls.plaintext=accept".into()];
    restart(&mut cluster, settings).await;
    assert_eq!(cluster.http(true, ROWS, VIA, "").await.0, 403, "TLS alone identifies nobody");
    let headers = format!("{VIA}authorization: Bearer {}\r\n", cluster.token("shop", "admin"));
    cluster.admin("auth enforce");
    eventually("the node serves a caller with a role", || async {
        let (status, answer) = cluster.http(true, ROWS, &headers, "").await;
        if status == 200 { Ok(()) } else { Err(answer) }
    })
    .await;
}

//! An open cluster becomes a secure one under load.

use trivet_wire::proto::internal::{AskRequest, peer_client::PeerClient};

use super::Secured;
use crate::harness::{Cluster, eventually};
use crate::load::{Load, connect};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn an_open_cluster_is_secured_under_load_and_no_call_fails() {
    let mut cluster = Secured::prepare(Cluster::with_table(3).await);
    cluster.0.create_hash_table("u", 3).await;
    cluster.refuses("token create early --role admin", 1, "need TLS");
    assert_eq!(cluster.http(false, "GET /api/v1/session", "", "").await.0, 200);
    assert_eq!(cluster.http(false, "GET /api/v1/session", "host: foreign.invalid\r\n", "").await.0, 403);

    let open = Load::through(cluster.0.default_client().await, "t", 4).await;
    let settings = vec![format!("tls.dir={}", cluster.path("tls")), "tls.plaintext=accept".to_owned()];
    for id in 1..=3 {
        if id == 3 {
            cluster.refuses("--cert tls auth enforce", 1, "node 3 runs without TLS");
        }
        assert_eq!(cluster.0.stop(id), 0);
        cluster.0.node_mut(id).settings = settings.clone();
        cluster.0.start(id);
        cluster.0.healthy().await;
    }
    cluster.status_shows("AUTH_NOT_ENFORCED", true).await;
    cluster.refuses("token create backdoor --role admin", 7, "of a node (run `trivet login`, or give --cert DIR)");
    cluster.admin("role create app --table u --allow read,write");
    let secure = Load::through(cluster.client(&cluster.token("checkout", "app")).await, "u", 4).await;
    assert!(cluster.admin("auth callers").contains("/trivet.v1.Kv/Pipeline"));
    open.assert_flawless(20).await;
    let forgotten = connect(&cluster.0).await.table("t");
    forgotten.put("k", "v").await.expect("still admitted");
    eventually("no anonymous caller is left", || async {
        Some(cluster.admin("auth callers --last 1s -o jsonl")).filter(|rows| !rows.is_empty()).map_or(Ok(()), Err)
    })
    .await;

    cluster.admin("auth enforce");
    let refusal = forgotten.get("k").await.expect_err("an open connection is refused too");
    assert!(refusal.to_string().starts_with("UNAUTHENTICATED: this node accepts TLS only: connect"), "{refusal}");
    cluster.refuses("--ca ca get t k", 7, "needs an identity");

    // A node cannot leave the enforcement by a restart, and a node with an empty disk learns of it.
    assert_eq!(cluster.0.stop(2), 0);
    cluster.0.node_mut(2).settings.clear();
    assert!(cluster.0.node(2).start_refused().said().contains("start the node with --tls"));
    cluster.0.wipe(2);
    cluster.0.node_mut(2).settings = settings;
    cluster.0.start(2);
    cluster.refuses(&format!("get t k --deadline 60s --endpoints {}", cluster.0.node(2).address()), 7, "TLS only");
    cluster.healthy();

    cluster.admin("auth relax");
    eventually("plaintext is admitted again", || forgotten.get("k")).await;
    secure.assert_flawless(20).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn no_node_can_open_a_cluster_that_was_created_with_tls() {
    let mut cluster = Secured::of(3);
    cluster.token("old", "viewer");
    assert_eq!(cluster.0.stop(3), 0);
    cluster.admin("token revoke old");
    let mut settings = std::mem::take(&mut cluster.0.node_mut(3).settings);
    assert!(cluster.0.node(3).start_refused().said().contains("start the node with --tls"));
    settings.push("tls.plaintext=accept".into());
    cluster.0.node_mut(3).settings = settings.clone();
    cluster.0.start(3);
    cluster.healthy();
    let third = format!("table list --endpoints {}", cluster.0.node(3).address());
    cluster.refuses(&third, 7, "TLS only");
    cluster.refuses(&format!("{third} --ca ca --token-file old"), 7, "revoked");

    // A new node that cannot reach its cluster does not know yet that it enforces authentication.
    (1..=3).for_each(|id| cluster.0.kill(id));
    cluster.0.newcomer(4).settings = settings;
    cluster.0.start(4);
    eventually("a caller without TLS is not taken for a node", || async {
        let asked =
            PeerClient::new(cluster.0.bare(4)).ask(AskRequest { kind: "identity".into(), ..Default::default() }).await;
        let status = asked.expect_err("refused");
        if status.message().contains("has not read the catalog") { Ok(()) } else { Err(status) }
    })
    .await;
}

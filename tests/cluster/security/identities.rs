//! Logins, revocations, and what a caller can see.

use std::time::Duration;

use futures::StreamExt;
use trivet_base::types::Reason;
use trivet_client::queue::NewJob;
use trivet_wire::proto::queue::v1::{
    AcquireRequest, ListRequest, ReceiveRequest, TakeRequest, leases_client::LeasesClient, queue_client::QueueClient,
};
use trivet_wire::proto::v1::{Call, ChangesRequest, PipelineRequest, answer, call, kv_client::KvClient};

use super::{PASSWORD, Secured};
use crate::harness::{Cluster, Node, eventually};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_login_lasts_until_the_logout_or_a_new_password() {
    let cluster = Secured::of(1);
    cluster.write("short", "secret");
    cluster.write("second", "another password");
    cluster.refuses("--cert tls user create ana --role operator --password-file short", 1, "8 to 256");
    cluster.refuses("--cert tls user create =SUM(A1) --role operator --no-password", 1, "a name is");
    cluster.admin("user create ana --role operator --password-file password");
    for wrong in ["ana --password-file second", "<b>bob</b> --password-file password"] {
        cluster.refuses(&format!("--ca ca login {wrong}"), 7, "the name or the password is wrong");
    }
    cluster.run("--ca ca login ana --password-file password").ok();
    assert_eq!(cluster.run("--ca tls/ca.crt auth whoami").ok(), "ana (operator); authentication is enforced\n");
    cluster.run("--ca ca logout").ok();
    cluster.refuses("--ca ca auth whoami", 7, "needs an identity");
    assert_eq!(cluster.admin("token list -o jsonl"), "");

    let login = format!(r#"{{"user":"ana","password":"{PASSWORD}"}}"#);
    let (_, response) = cluster.http(true, "POST /api/v1/login", "", &login).await;
    let cookie = response.lines().find_map(|line| line.strip_prefix("set-cookie: ")).expect("a cookie");
    assert!(cookie.ends_with("Secure; HttpOnly; SameSite=Strict"), "{cookie}");
    let cookie = format!("cookie: a=b; {}\r\n", cookie.split(';').next().expect("a value"));
    assert_eq!(cluster.http(true, "GET /metrics", &cookie, "").await.0, 200);
    cluster.run("--ca ca login ana --password-file password --new-password=second").ok();
    assert_eq!(cluster.http(true, "GET /metrics", &cookie, "").await.0, 401);
    cluster.run("--ca ca cluster status").ok();

    let since = cluster.run("--cert tls history system cluster -o json").json()["version"].as_str().map(str::to_owned);
    let watch =
        format!("watch system --prefix access/user/ --after {} --limit 2 --previous", since.expect("a version"));
    for read in ["scan system", "get system access/user/ana", "history system access/user/ana", &watch] {
        let shown = cluster.admin(&format!("{read} -o json"));
        assert!(
            shown.contains("hidden") && !shown.contains("argon2") && !shown.contains("expires_ms"),
            "{read}: {shown}"
        );
    }
    cluster.admin("user drop ana");
    cluster.refuses("--ca ca cluster status", 7, "wrong or was revoked");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_caller_sees_only_its_tables_and_loses_open_streams_with_its_token() {
    let mut cluster = Secured::of(3);
    cluster.admin("table create orders --range");
    cluster.admin("table create h --hash --shards 1");
    cluster.write("v.toml", &super::model::view("v"));
    cluster.admin("view create v.toml --wait=60s");
    cluster.admin("put h private-key not-json");
    cluster.admin("role create shop --table orders* --prefix eu/ --allow read,write");
    let token = cluster.token("checkout", "shop");
    let own = "--ca ca --token-file checkout";
    let outside = "PERMISSION_DENIED: checkout may write only keys of orders that begin with eu/";
    cluster.refuses(&format!("{own} put orders us/1 x"), 7, outside);
    cluster.refuses(&format!("{own} get h k"), 7, "checkout has no right on h");
    cluster.refuses("--token-file checkout get orders eu/1", 1, "never sent without TLS");

    let client = cluster.client(&token).await;
    assert_eq!(client.admin().tables().await.expect("a list").len(), 1);
    assert_eq!(client.admin().topology().await.expect("a topology").tables.len(), 1);
    assert_eq!(client.admin().table_loads().await.expect("a list").tables.len(), 1);
    assert!(client.admin().views().await.expect("a list").is_empty());
    cluster.token("watcher", "viewer");
    assert!(cluster.run("--cert tls view describe v -o json").said().contains("private-key"));
    for line in ["view describe v", "view list", "cluster status"] {
        let shown = cluster.run(&format!("--ca ca --token-file watcher {line} -o json")).said();
        assert!(shown.contains("\"v\"") && !shown.contains("private-key"), "{line}: {shown}");
    }
    cluster.admin("del h private-key");
    cluster.admin("role create designer --table v,h --allow read,schema");
    cluster.token("designer", "designer");
    cluster.run("--ca ca --token-file designer view create v.toml --replace --wait=60s").ok();
    cluster.token("nightly", "backup");
    cluster.run("--ca ca --token-file nightly backup backups").ok();

    let mut kv = KvClient::new(cluster.channel(2, &token).await);
    let bounds = Some(trivet_wire::proto::v1::changes_request::Bounds::Prefix("eu/".into()));
    let mut changes =
        kv.changes(ChangesRequest { table: "orders".into(), bounds, ..Default::default() }).await.expect("allowed");
    client.table("orders").get("eu/1").await.expect("allowed");

    cluster.admin("token revoke checkout");
    cluster.admin("put orders eu/1 news");
    assert_eq!(client.table("orders").get("eu/1").await.expect_err("revoked").reason, Reason::Unauthenticated);
    let refusal = loop {
        match changes.get_mut().message().await {
            Ok(page) => assert!(page.expect("the stream has no end").changes.is_empty()),
            Err(status) => break status,
        }
    };
    assert_eq!(refusal.code(), tonic::Code::Unauthenticated);

    // An operator needs the status most when there is no quorum.
    (2..=3).for_each(|id| cluster.0.kill(id));
    assert_eq!(cluster.run("--ca ca --token-file watcher cluster status").code, 5);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn only_a_caller_that_may_read_sees_a_hot_key() {
    let busy = |node: &mut Node| node.settings.push("split.requests_per_second=10".into());
    let cluster = Secured::prepare(Cluster::of_nodes(1, busy)).start();
    cluster.admin("table create t --hash --shards 1");
    let (client, viewer) = (cluster.client(&cluster.token("app", "admin")).await, cluster.token("watcher", "viewer"));
    let table = client.table("t");
    let reading = tokio::spawn(async move { while table.get("private-key").await.is_ok() {} });
    for (admin, shown) in [(client.admin(), true), (cluster.client(&viewer).await.admin(), false)] {
        let notes = eventually("the hot key is noted twice", || async {
            let notes = format!("{:?} {:?}", admin.status().await, admin.balance().await);
            if notes.matches("which a split cannot separate").count() >= 2 { Ok(notes) } else { Err(notes) }
        });
        assert_eq!(notes.await.contains("private-key"), shown);
    }
    reading.abort();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_waiting_call_returns_nothing_that_was_written_after_its_token_was_revoked() {
    let cluster = Secured::of(1);
    cluster.admin("table create t --hash --shards 1");
    let owner = cluster.client(&cluster.token("owner", "admin")).await;
    let after = owner.table("t").put("k", "old").await.expect("written").body.timestamp.0;
    owner.queue("q").expect("a name").put(NewJob::new("first", "old")).await.expect("put");
    let channel = cluster.channel(1, &cluster.token("app", "admin")).await;
    let _ = owner.leases().acquire("l", "owner", Duration::from_secs(600), Duration::ZERO).await.expect("free");
    let mut leases = LeasesClient::new(channel.clone());
    let acquire = AcquireRequest { name: "l".into(), holder: "app".into(), ..Default::default() };
    assert!(!leases.acquire(acquire.clone()).await.expect("allowed").into_inner().granted);
    let acquired = tokio::spawn(async move { leases.acquire(AcquireRequest { wait_ms: 30_000, ..acquire }).await });
    let (mut kv, mut queue) = (KvClient::new(channel.clone()), QueueClient::new(channel));
    let take = TakeRequest { queue: "q".into(), wait_ms: 30_000, ..Default::default() };
    let changes = ChangesRequest { table: "t".into(), after: Some(after), wait_ms: 30_000, ..Default::default() };

    let call = Call { call: Some(call::Call::Changes(changes.clone())), deadline_ms: 30_000, ..Call::default() };
    let pipelined = kv.pipeline(futures::stream::iter([PipelineRequest { calls: vec![call] }])).await.expect("allowed");
    assert_eq!(queue.take(take.clone()).await.expect("allowed").into_inner().jobs.len(), 1);
    let receive = futures::stream::iter([ReceiveRequest { queue: "q".into(), credit: 1, lease_ms: 0 }]);
    let received = queue.receive(receive.chain(futures::stream::pending())).await.expect("allowed").into_inner();
    cluster.admin("role create other --allow read --table queue.other");
    let mut stranger = QueueClient::new(cluster.channel(1, &cluster.token("stranger", "other")).await);
    assert_eq!(stranger.list(ListRequest::default()).await.expect("allowed").into_inner().queues, []);
    assert_eq!(queue.list(ListRequest::default()).await.expect("allowed").into_inner().queues.len(), 1);
    let page = tokio::spawn(async move { kv.changes_page(changes).await });
    let taken = tokio::spawn(async move { queue.take(take).await });
    cluster.admin("token revoke app");
    owner.table("t").put("k", "new").await.expect("written");

    assert_eq!(page.await.expect("ended").expect_err("revoked").code(), tonic::Code::Unauthenticated);
    assert_eq!(taken.await.expect("ended").expect_err("revoked").code(), tonic::Code::Unauthenticated);
    assert_eq!(acquired.await.expect("ended").expect_err("revoked").code(), tonic::Code::Unauthenticated);
    let last = received.collect::<Vec<_>>().await.pop().expect("a response");
    assert_eq!(last.expect_err("revoked").code(), tonic::Code::Unauthenticated);
    let responses: Vec<_> = pipelined.into_inner().collect().await;
    let answers: Vec<_> = responses.into_iter().flat_map(|response| response.expect("no failure").answers).collect();
    let is_refused =
        matches!(&answers[0].answer, Some(answer::Answer::Failure(why)) if why.reason == "UNAUTHENTICATED");
    assert!(is_refused, "{answers:?}");
}

#[test]
#[ignore = "slice cluster"]
fn a_node_that_cannot_read_the_newest_catalog_does_not_call_a_view_unknown() {
    let mut cluster = Secured::of(2);
    cluster.refuses("--cert tls view verify new", 3, "there is no");
    cluster.0.kill(2);
    let ended = cluster.run("--cert tls view verify new --deadline 2s");
    assert!(ended.code != 0 && !ended.said().contains("there is no"), "{ended:?}");
}

#[test]
#[ignore = "slice cluster"]
fn an_incomplete_view_names_its_document_only_to_readers_of_the_sources() {
    let cluster = Secured::of(1);
    cluster.healthy();
    cluster.admin("table create h --hash --shards 1");
    cluster.admin(r#"put h private-key {"user":"ana","n":"n/a"}"#);
    let sources = "sources = [{ table = 'h', partition_by = 'user' }]";
    cluster.write("v.toml", &format!("name = 'v'\nkind = 'aggregate'\naggregates.n = 'sum(n)'\n{sources}"));
    cluster.admin("view create v.toml --wait=60s");

    for (name, tables, is_named) in [("narrow", "v", false), ("wide", "v,h", true)] {
        cluster.admin(&format!("role create {name} --table {tables} --allow read"));
        cluster.token(name, name);
        for read in ["get v {ana}", "lookup v ana"] {
            let said = cluster.run(&format!("--ca ca --token-file {name} {read}")).said();
            assert!(said.contains("VIEW_INCOMPLETE") && said.contains("private-key") == is_named, "{said}");
        }
    }
}

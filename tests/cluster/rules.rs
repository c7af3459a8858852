//! Rules on a real cluster: switches, refusals, limits and dry runs; and reads that accept an older answer.

use std::time::{Duration, Instant};

use tonic::metadata::MetadataMap;
use tonic::{Request, Status};
use trivet_base::types::{ReadLevel, Reason};
use trivet_client::Client;
use trivet_wire::admin::RulesChange;
use trivet_wire::proto::orders::v1::ListUserOrdersRequest;
use trivet_wire::proto::orders::v1::orders_client::OrdersClient;
use trivet_wire::proto::v1::{self, read_level};

use crate::harness::{Cluster, HEALTHY_WITHIN, client_options, eventually, get, get_any, reason, refused};
use crate::security::Secured;

pub async fn client(cluster: &Cluster) -> Client {
    let endpoints = cluster.endpoints();
    eventually("the client connects", || Client::connect(&endpoints, client_options())).await
}

pub async fn apply(client: &Client, rules: &str) {
    let change = RulesChange { definitions: rules.to_owned(), ..RulesChange::default() };
    client.admin().apply_rules(change).await.expect("the rules are applied");
}

/// A call on behalf of a user.
pub fn of_user<T>(user: &str, message: T) -> Request<T> {
    let mut metadata = MetadataMap::new();
    metadata.insert("trivet-user", user.parse().expect("ASCII"));
    Request::from_parts(metadata, Default::default(), message)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn clients_learn_about_switches_and_keep_them_without_a_catalog_quorum() {
    let mut cluster = Cluster::of(3).await;
    let clients = [client(&cluster).await, client(&cluster).await];
    let all_see = async |clients: &[Client], name: &str, on: bool| {
        eventually("every client knows the switch", || async {
            if clients.iter().all(|client| client.is_on(name) == on) { Ok(()) } else { Err("not yet") }
        })
        .await;
    };
    assert!(clients[0].is_on("ads") && clients[0].switch("ads").is_none(), "a feature without a rule is on");
    cluster.trivet(&["rule", "off", "ads"]).ok();
    all_see(&clients, "ads", false).await;
    cluster.trivet(&["rule", "on", "ads", "new-cart", "--share", "50%"]).ok();
    eventually("the client knows the new switch", || async { clients[0].switch("new-cart").ok_or("not yet") }).await;
    all_see(&clients, "ads", false).await;
    let chosen = (0..1_000).filter(|user| clients[0].on_behalf_of(format!("user-{user}")).is_on("ads")).count();
    assert!((400..600).contains(&chosen), "{chosen} of 1,000 users");
    cluster.trivet(&["rule", "drop", "ads"]).ok();
    cluster.trivet(&["rule", "off", "search", "--for", "1h"]).ok();
    all_see(&clients, "search", false).await;
    all_see(&clients, "ads", true).await;

    cluster.kill(2);
    cluster.kill(3);
    let change = RulesChange { drop: vec!["search".to_owned()], ..RulesChange::default() };
    let refused = clients[0].admin().within(Duration::from_secs(1)).apply_rules(change).await;
    refused.expect_err("the catalog has no quorum");
    let newcomer = client(&cluster).await;
    for client in clients.iter().chain([&newcomer]) {
        assert!(!client.is_on("search") && client.is_on("ads"));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn rules_refuse_and_limit_calls_on_every_node() {
    let cluster = Cluster::with_table(3).await;
    let client = client(&cluster).await;
    client.table("t").put("k", "v").await.expect("written");
    apply(
        &client,
        r#"
        [black]
        match = { user = "bot" }
        refuse = true
        [white]
        match = { table = "t", verb = "scan" }
        except = { user = ["ops"] }
        refuse = true
        [slow]
        match = { user = "crawler", verb = "read" }
        limit = "5/min per user"
        "#,
    )
    .await;
    let ask = async |node: u64, user: &str| {
        let answer = cluster.kv(node).get(of_user(user, get("t", "k"))).await;
        answer.map(|_| ()).map_err(|status: Status| reason(&status))
    };
    for node in cluster.ids() {
        eventually("the node follows the rules", || async {
            match ask(node, "bot").await {
                Err(reason) if reason == "REFUSED_BY_RULE" => Ok(()),
                other => Err(other),
            }
        })
        .await;
        assert_eq!(ask(node, "somebody").await, Ok(()));
    }
    let refused = client.on_behalf_of("bot").table("t").get("k").await.expect_err("the client is refused too");
    assert_eq!(refused.reason, Reason::RefusedByRule);
    assert_eq!(cluster.trivet(&["scan", "t"]).code, 7, "denied");
    assert_eq!(cluster.trivet(&["scan", "t", "--on-behalf-of", "ops", "--count"]).ok().trim(), "1");

    let burst = futures::future::join_all((0..30).map(|call| ask(1 + call % 3, "crawler"))).await;
    assert_eq!(burst.iter().filter(|answer| answer.is_ok()).count(), 5, "{burst:?}");
    let hits = cluster.metrics(1).await;
    assert!(hits.contains(r#"trivet_rule_hits_total{rule="black",result="refused"}"#), "{hits}");

    cluster.trivet(&["rule", "drop", "black", "white", "slow"]).ok();
    eventually("every node has dropped the rules", || async {
        let scanned = cluster.trivet(&["scan", "t", "--count"]);
        if scanned.code == 0 { Ok(()) } else { Err(scanned) }
    })
    .await;
}

/// Makes this many plain calls for a user, to these nodes in turn. Returns how many no limit has refused.
async fn admitted(cluster: &Cluster, nodes: &[u64], user: &str, calls: usize) -> usize {
    let mut admitted = 0;
    for node in nodes.iter().cycle().take(calls) {
        match cluster.kv(*node).get(of_user(user, get_any("t", "k"))).await {
            Ok(_) => admitted += 1,
            Err(status) => assert_eq!(reason(&status), "RATE_LIMITED"),
        }
    }
    admitted
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn limits_hold_at_idle_nodes_after_a_change_and_while_a_node_is_down() {
    let mut cluster = Cluster::with_table(3).await;
    let client = client(&cluster).await;
    let limit = |calls: u32| format!("[login]\nmatch = {{ table = 't*' }}\nlimit = '{calls}/h per user'");
    // Two shards leave at least one node without a leadership.
    apply(&client, &limit(150)).await;
    for node in cluster.ids() {
        eventually("the node sees that the others are alive", || async {
            let topology = cluster.cluster(node).topology(v1::TopologyRequest::default()).await.expect("answered");
            let nodes = topology.into_inner().nodes;
            if nodes.iter().all(|node| node.alive) { Ok(()) } else { Err(nodes) }
        })
        .await;
        let user = format!("only-at-{node}");
        let mut calls = admitted(&cluster, &[node], &user, 60).await;
        // Beyond its equal part, the node compares its count with the others. That must not lower its part.
        tokio::time::sleep(Duration::from_millis(250)).await;
        calls += admitted(&cluster, &[node], &user, 100).await;
        assert!((61..=150).contains(&calls), "node {node} admitted {calls} calls");
    }

    apply(&client, &limit(5)).await;
    let users: Vec<String> = (0..6).map(|user| format!("user-{user}")).collect();
    for user in &users {
        assert_eq!(admitted(&cluster, &[1, 2, 3], user, 3).await, 3, "{user}");
    }
    cluster.kill(3);
    for user in &users {
        assert_eq!(admitted(&cluster, &[1, 2], user, 4).await, 2, "{user} while node 3 is down");
    }
    cluster.start(3);
    cluster.healthy().await;
    apply(&client, &limit(6)).await;
    for user in &users {
        assert_eq!(admitted(&cluster, &[3, 1, 2], user, 6).await, 1, "{user} after node 3 has lost its counts");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_commands_change_only_what_they_name() {
    let cluster = Cluster::with_table(1).await;
    let client = client(&cluster).await;
    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    apply(&client, "[block]\nmatch = { table = 't' }\nrefuse = true\nshare = '10%'\nuntil = '2h'").await;
    let before = run("rule list -o json").json();
    for line in ["rule off block --for 1h", "rule on block", "rule off block"] {
        run(line).ok();
    }
    assert_eq!(run("rule on block -o json").json(), before);
    for line in ["rule off blok", "rule on Block", "rule off other blocks"] {
        let refused = run(line);
        assert!(refused.code == 3 && refused.err.contains("did you mean block?"), "{refused:?}");
    }
    assert_eq!(run("rule list -o json").json(), before);
    assert!(run("rule off blok --create").err.contains("blok is a new switch"));
    let widened = run("rule on block --share 100% --forever -o json").json();
    assert_eq!(widened["block"], serde_json::json!({"match": {"table": ["t"]}, "refuse": true}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_that_waits_for_a_limit_continues_when_the_limit_is_raised() {
    let cluster = Cluster::of(1).await;
    let client = client(&cluster).await;
    // A page ends with its shard.
    cluster.trivet(&["table", "create", "pages", "--range", "--split", "m"]).ok();
    for key in ["a", "z"] {
        cluster.trivet(&["put", "pages", key, "v"]).ok();
    }
    let limit = |limit: &str| format!("[slow]\nmatch = {{ verb = 'scan' }}\nlimit = '{limit}'\nwait = '50ms'");
    apply(&client, &limit("1/h")).await;
    let scan = v1::ScanRequest { table: "pages".into(), ..Default::default() };
    let mut pages = cluster.kv(1).scan(scan).await.expect("the first page is allowed").into_inner();
    assert_eq!(pages.message().await.expect("a page").map(|page| page.count), Some(1));
    eventually("the second page waits", || async {
        let metrics = cluster.metrics(1).await;
        metrics.contains(r#"trivet_rule_hits_total{rule="slow",result="refused"} 1"#).then_some(()).ok_or("not yet")
    })
    .await;
    apply(&client, &limit("1000/s")).await;
    let second = tokio::time::timeout(HEALTHY_WITHIN, pages.message()).await.expect("the scan continues");
    assert_eq!(second.expect("a page").map(|page| page.count), Some(1));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn grants_on_prefixes_open_the_switches_and_the_orders_of_one_user() {
    let cluster = Secured::of(1);
    for line in [
        "order setup",
        "order create --user u1 --key cart-1 --amount 1",
        "rule off ads",
        "role create reader --table * --allow read",
        "role create app --table system --prefix rule/ --allow read",
        "role grant app --table orders_by_user --prefix {u1} --allow read",
    ] {
        cluster.admin(line);
    }
    let token = cluster.token("app", "app");
    cluster.token("reader", "reader");
    let app = |line: &str| format!("--ca ca/ca.crt --token-file app {line}");
    let switch = cluster.run(&app("get system rule/ads -o json")).json();
    let version: u64 = switch["version"].as_str().and_then(|text| text.parse().ok()).expect("a version");
    let watch = format!("watch system --prefix rule/ --after {} --limit 1", version - 1);
    for line in ["scan system --prefix rule/", &watch] {
        assert!(cluster.run(&app(line)).ok().contains("false"), "{line}");
    }
    for line in ["scan system", "scan system --prefix rule", "get system cluster", "put system rule/ads {}"] {
        cluster.refuses(&app(line), 7, "monitor");
    }
    cluster.admin("role grant app --table orders --prefix {u1} --allow read");
    cluster.run(&app("snapshot orders")).ok();
    cluster.refuses("--ca ca/ca.crt --token-file reader scan system --prefix access/", 7, "monitor");

    for line in ["order list u1", "scan orders_by_user --tag u1"] {
        let listed = eventually("the view is ready", || async {
            let listed = cluster.run(&app(line));
            if listed.code == 0 { Ok(listed.out) } else { Err(listed) }
        });
        assert!(listed.await.contains("cart-1"), "{line}");
        cluster.refuses(&app(&line.replace("u1", "u2")), 7, "begin with {u1}");
    }
    let mut orders = OrdersClient::new(cluster.channel(1, &token).await);
    let of = |user: &str| ListUserOrdersRequest { user_id: user.into(), ..Default::default() };
    assert_eq!(orders.list_user_orders(of("u1")).await.expect("allowed").into_inner().orders.len(), 1);
    for other in ["u2", "u1}", "u11"] {
        refused(orders.list_user_orders(of(other)).await, "PERMISSION_DENIED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn imports_exports_and_backups_are_bulk_work() {
    let cluster = Cluster::with_table(1).await;
    let client = client(&cluster).await;
    client.table("t").put("k", "v").await.expect("written");
    let (rows, place) = (cluster.root().join("rows.jsonl"), cluster.root().join("backup"));
    std::fs::write(&rows, "{\"id\": 1}\n").expect("written");
    let (rows, place) = (rows.to_str().expect("text"), place.to_str().expect("text"));
    cluster.trivet(&["backup", place]).ok();
    apply(&client, "[night]\nmatch = { class = 'bulk' }\nrefuse = true").await;
    let bulk: [&[&str]; 4] = [
        &["import", "t", rows, "--key", "{id}"],
        &["export", "t"],
        &["backup", place],
        &["restore", place, "--table", "t=copy"],
    ];
    for command in bulk {
        let refused = cluster.trivet(command);
        assert!(refused.code != 0 && refused.err.contains("REFUSED_BY_RULE"), "{command:?}: {refused:?}");
    }
    assert_eq!(cluster.trivet(&["get", "t", "k"]).ok().trim(), "v");
    cluster.trivet(&["export", "t", "--class", "normal"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_dry_run_counts_what_rules_would_refuse_and_changes_nothing() {
    let cluster = Cluster::with_table(3).await;
    let client = client(&cluster).await;
    client.table("t").put("k", "v").await.expect("written");
    let file = cluster.root().join("rules.toml");
    std::fs::write(&file, "[fair]\nmatch = { table = 't' }\nlimit = '10/s per user'\n").expect("written");
    let mut trial = cluster.spawn(&["rule", "apply", file.to_str().expect("text"), "--dry-run", "-o", "json"]);
    let begun = Instant::now();
    let mut calls = 0_u64;
    while trial.try_wait().expect("a child process").is_none() && begun.elapsed() < HEALTHY_WITHIN {
        client.on_behalf_of("user-1").table("t").get("k").await.expect("no call is refused");
        calls += 1;
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let output = crate::harness::wait(trial, Duration::from_secs(60)).json();
    let number = |field: &str| output[0][field].as_u64().expect("a number");
    let (seen, refused) = (number("calls"), number("refused"));
    assert!(seen > 100 && seen <= calls, "{output}, {calls} calls");
    // In ten seconds, the limit allows 100 calls, and a few more while the nodes compare their numbers.
    let allowed = seen - refused;
    assert!((80..=160).contains(&allowed), "{output}");
    assert_eq!(client.admin().rules().await.expect("the rules").rules.len(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn reads_get_an_older_answer_or_a_default_value_during_an_outage() {
    let mut cluster = Cluster::with_table(3).await;
    let client = client(&cluster).await;
    client.table("t").put("k", "v").await.expect("written");
    let recent = client.table("t").at(ReadLevel::MaxAge(Duration::from_millis(200)));
    let stock = recent.within(Duration::from_secs(2)).or_older(Duration::from_secs(600));
    // Reads from all replicas give each of them a proof of its age.
    for _ in 0..30 {
        let answer = stock.within(Duration::from_secs(20)).get("k").await.expect("the cluster is healthy");
        assert!(!answer.header.degraded);
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    cluster.kill(2);
    cluster.kill(3);
    tokio::time::sleep(Duration::from_millis(500)).await;
    for _ in 0..20 {
        let begun = Instant::now();
        let answer = stock.get("k").await.expect("an older answer");
        assert!(answer.header.degraded, "{answer:?}");
        assert_eq!(answer.body.expect("a value").value, "v");
        assert!(begun.elapsed() < Duration::from_secs(4));
    }
    let older = |or_older_ms| v1::GetRequest {
        level: Some(v1::ReadLevel {
            level: Some(read_level::Level::Linearizable(true)),
            or_older_ms,
            ..Default::default()
        }),
        ..get("t", "k")
    };
    let mut patient = Request::new(older(u64::MAX));
    patient.set_timeout(Duration::from_secs(2));
    let answer = cluster.kv(1).get(patient).await.expect("an older answer").into_inner();
    assert!(answer.header.expect("a header").degraded);
    assert_eq!(answer.found.expect("a value").value, "v");
    let current = cluster.kv(1).get(get_any("t", "k")).await.expect("any state").into_inner();
    assert!(!current.header.expect("a header").degraded, "the caller has asked for any state");

    cluster.kill(1);
    let answer = stock.or_value("default").get("k").await.expect("the default value");
    assert_eq!(answer.body.expect("a value").value, "default");
    let unknown = recent.within(Duration::from_secs(1)).get("k").await;
    unknown.expect_err("a read without a fallback fails");
}

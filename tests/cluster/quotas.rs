//! Limits per day and per key, address ranges, and checks of actions, on a real cluster.

use std::time::Duration;

use futures::future::join_all;
use trivet_base::types::{Action, Check, Reason, Transaction};
use trivet_client::Client;
use trivet_wire::proto::v1::{self, rule_client::RuleClient};

use crate::harness::{Cluster, eventually, get, now_ms, put, reason, refused};
use crate::rules::{apply, client, of_user};

const DAY_MS: u64 = 86_400_000;

const RULES: &str = r#"
    [daily]
    match = { table = "t", user = "partner" }
    limit = "10/day per user"
    [per-key]
    match = { table = "t", user = "writer" }
    limit = "2/h per key"
    [outside]
    match = { user = ["local", "remote"], address = "127.0.0.0/8" }
    except = { user = "local", address = ["10.0.0.0/8", "127.0.0.0/24"] }
    refuse = true
    [exports]
    match = { action = "export" }
    limit = "20/day per user"
    [logins]
    match = { action = "login" }
    limit = "3/h per user"
    [networks]
    match = { action = "login", address = "203.0.113.0/24" }
    refuse = true
    [coupons]
    match = { action = "redeem" }
    limit = "1/day per key"
"#;

async fn check(cluster: &Cluster, node: u64, request: v1::CheckRequest) -> v1::CheckResponse {
    RuleClient::new(cluster.bare(node)).check(request).await.expect("answered").into_inner()
}

fn action(action: &str, user: &str) -> v1::CheckRequest {
    v1::CheckRequest { action: action.into(), user: user.into(), ..Default::default() }
}

/// Waits until the node follows the rules and reaches the counts. Returns how many exports a user has left.
async fn exports_left(cluster: &Cluster, node: u64, user: &str) -> u32 {
    eventually("the node can count", || async {
        let asked = v1::CheckRequest { dry_run: true, ..action("export", user) };
        let answer = RuleClient::new(cluster.bare(node)).check(asked).await.map_err(|status| reason(&status))?;
        answer.into_inner().remaining.ok_or_else(|| "no rule yet".to_owned())
    })
    .await
}

/// Sends this many exports at once, to these nodes in turn. Returns the remaining calls of those that were allowed.
async fn exports(cluster: &Cluster, nodes: &[u64], calls: usize) -> Vec<u32> {
    let asked = nodes.iter().cycle().take(calls).map(|node| check(cluster, *node, action("export", "u")));
    let mut left: Vec<u32> =
        join_all(asked).await.iter().filter(|one| one.allowed).map(|one| one.remaining()).collect();
    left.sort_unstable();
    left
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn limits_per_day_and_key_hold_for_all_nodes_and_daily_counts_survive_restarts() {
    // All counts of this test must fall on one day.
    let left_ms = DAY_MS - now_ms() % DAY_MS;
    if left_ms < 120_000 {
        tokio::time::sleep(Duration::from_millis(left_ms)).await;
    }
    let mut cluster = Cluster::with_table(3).await;
    let client = client(&cluster).await;
    apply(&client, RULES).await;
    for node in cluster.ids() {
        assert_eq!(exports_left(&cluster, node, "u").await, 20);
    }
    each_key_has_its_own_limit(&cluster, &client).await;
    actions_are_checked(&cluster, &client).await;
    cluster.kv(1).get(of_user("local", get("t", "k"))).await.expect("its range is excepted");
    refused(cluster.kv(1).get(of_user("remote", get("t", "k"))).await, "REFUSED_BY_RULE");

    let read = async |cluster: &Cluster, node| cluster.kv(node).get(of_user("partner", get("t", "k"))).await.map(drop);
    let reads = join_all((0..30).map(|call| read(&cluster, 1 + call % 3))).await;
    assert_eq!(reads.iter().filter(|read| read.is_ok()).count(), 10);
    assert_eq!(exports(&cluster, &[1, 2, 3], 6).await, Vec::from_iter(14..20));

    let (leader, _) = cluster.leader("trivet.quotas", "any").await;
    cluster.kill(leader);
    let others: Vec<u64> = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    assert_eq!(exports_left(&cluster, others[0], "u").await, 14);
    assert_eq!(exports(&cluster, &others, 6).await, Vec::from_iter(8..14));

    cluster.kill(others[0]);
    let mut uncounted = of_user("partner", action("export", "other"));
    uncounted.set_timeout(Duration::from_secs(1));
    RuleClient::new(cluster.bare(others[1])).check(uncounted).await.expect_err("nothing is allowed uncounted");

    cluster.kill(others[1]);
    cluster.ids().into_iter().for_each(|node| cluster.start(node));
    cluster.healthy().await;
    for node in cluster.ids() {
        assert_eq!(exports_left(&cluster, node, "u").await, 8);
        refused(read(&cluster, node).await, "RATE_LIMITED");
    }
    assert_eq!(exports(&cluster, &[1, 2, 3], 30).await, Vec::from_iter(0..8));
    let answer = check(&cluster, 1, action("export", "u")).await;
    assert_eq!((answer.allowed, &*answer.rule, &*answer.limit), (false, "exports", "20/day per user"));
    assert!((1..=DAY_MS).contains(&answer.retry_after_ms()), "{answer:?}");

    cluster.trivet(&["table", "drop", "trivet.quotas", "--yes"]).ok();
    assert_eq!(exports_left(&cluster, 1, "somebody").await, 20, "the cluster creates the table again");
}

async fn each_key_has_its_own_limit(cluster: &Cluster, client: &Client) {
    let write = async |node, key: &str| cluster.kv(node).put(of_user("writer", put("t", key, "v"))).await;
    write(1, "a").await.expect("the first call");
    write(2, "b").await.expect("another key");
    let set = || Action::Put { value: "v".into(), ttl_ms: None };
    let both = Transaction::default().then("t", "a", set()).then("t", "c", set());
    client.on_behalf_of("writer").commit(both).await.expect("each key counts once");
    refused(write(3, "a").await, "RATE_LIMITED");
    for key in ["b", "c"] {
        write(3, key).await.expect("the second call");
        refused(write(1, key).await, "RATE_LIMITED");
    }
    cluster.trivet(&["scan", "t", "--on-behalf-of", "writer"]).ok();
}

async fn actions_are_checked(cluster: &Cluster, client: &Client) {
    let ana = client.on_behalf_of("ana");
    let login = async |cost, dry_run| {
        let answer = ana.check(Check { cost, dry_run, ..Check::from("login") }).await.expect("answered");
        (answer.allowed, answer.remaining, answer.retry_after.is_some())
    };
    assert_eq!(login(1, true).await, (true, Some(3), false));
    assert_eq!(login(4, false).await, (false, Some(3), false), "this cost never fits");
    assert_eq!(login(2, false).await, (true, Some(1), false));
    assert_eq!(login(2, false).await, (false, Some(1), true));
    assert_eq!(login(1, false).await, (true, Some(0), false));
    for node in cluster.ids() {
        assert!(!check(cluster, node, action("login", "ana")).await.allowed);
    }
    let banned = check(cluster, 1, v1::CheckRequest { address: "203.0.113.9".into(), ..action("login", "bo") }).await;
    assert_eq!((banned.allowed, &*banned.rule, banned.retry_after_ms), (false, "networks", None));
    let unknown = ana.check("logn").await.expect("answered");
    assert!(unknown.allowed && !unknown.known);
    assert_eq!(ana.check("log in").await.expect_err("no name").reason, Reason::InvalidRequest);
    let with_port = v1::CheckRequest { address: "10.0.0.7:80".into(), ..action("login", "bo") };
    refused(RuleClient::new(cluster.bare(1)).check(with_port).await, "INVALID_REQUEST");

    let run = |line: &str| cluster.trivet(&line.split(' ').collect::<Vec<_>>());
    assert_eq!(run("rule check login --on-behalf-of bo").ok().trim(), "allowed: 2 left of 3/h per user (rule logins)");
    assert_eq!(["a", "b", "a"].map(|key| run(&format!("rule check redeem --key {key}")).code), [0, 0, 7]);
    let mistyped = run("rule check logn");
    assert!(mistyped.code == 3 && mistyped.err.contains("did you mean login?"), "{mistyped:?}");
}

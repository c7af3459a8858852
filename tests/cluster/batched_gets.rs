//! A node serves the plain gets of a stream in batches. Callers must see no difference.

use std::cell::Cell;

use futures::future::join_all;
use trivet_base::types::Reason;
use trivet_client::{Client, Table};

use crate::harness::eventually;
use crate::security::Secured;

/// Gets that are sent at the same time.
const GETS: usize = 40;

/// The value of a key, or the reason of the refusal.
type Seen = Result<Option<Vec<u8>>, Reason>;

async fn get(table: &Table, key: String) -> Seen {
    table.get(key).await.map(|answer| answer.body.map(|found| found.value.to_vec())).map_err(|error| error.reason)
}

/// The sum of all metrics of node 1 whose lines begin with `name`.
async fn metric(cluster: &Secured, token: &str, name: &str) -> usize {
    let (_, text) = cluster.http(true, "GET /metrics", &format!("authorization: Bearer {token}\r\n"), "").await;
    text.lines().filter_map(|line| line.strip_prefix(name)?.rsplit(' ').next()?.parse::<usize>().ok()).sum()
}

/// Starts a node with the table `t`. Returns an administrator's token and client too.
async fn start() -> (Secured, String, Client) {
    let cluster = Secured::of(1);
    cluster.admin("table create t --range");
    let token = cluster.token("owner", "admin");
    let client = cluster.client(&token).await;
    (cluster, token, client)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn batched_gets_count_like_other_gets() {
    let (cluster, token, client) = start().await;
    let (table, sent) = (client.table("t"), Cell::new(0));
    eventually("the node batches gets", || async {
        for _ in 0..2 {
            let seen = join_all((0..GETS).map(|number| get(&table, number.to_string()))).await;
            assert_eq!(seen, vec![Ok(None); GETS]);
            sent.set(sent.get() + GETS);
        }
        let batched = metric(&cluster, &token, "trivet_door_batched_gets_total").await;
        if batched >= GETS { Ok(()) } else { Err(batched) }
    })
    .await;
    for name in ["trivet_shard_gate_reads_sum", "trivet_door_requests_total{kind=\"read\"}"] {
        assert!(metric(&cluster, &token, name).await >= sent.get(), "{name}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rights_rules_and_expiries_hold_for_each_get_of_a_message() {
    let (cluster, _, owner) = start().await;
    cluster.admin("role create europe --table t --prefix eu/ --allow read");
    crate::rules::apply(&owner, "[blocked]\nmatch = { table = 't', user = 'eve' }\nrefuse = true").await;
    let (owned, table) = (owner.table("t"), cluster.client(&cluster.token("shop", "europe")).await.table("t"));
    let (blocked, large) = (table.on_behalf_of("eve"), vec![7; 100_000]);
    owned.put("us/secret", "secret").await.expect("written");
    owned.put("eu/large", large.clone()).await.expect("written");
    eventually("the node follows the rule", || async { get(&blocked, "eu/small".into()).await.err().ok_or("not yet") })
        .await;
    for round in 0..10_u8 {
        owned.put("eu/small", vec![round]).await.expect("written");
        let ttl = std::time::Duration::from_millis(1);
        owned.put_ttl("eu/expired", "old", ttl).await.expect("written");
        eventually("the value expires", || async {
            if get(&table, "eu/expired".into()).await == Ok(None) { Ok(()) } else { Err("not yet") }
        })
        .await;
        let cases: [(&Table, &str, Seen); 6] = [
            (&table, "eu/small", Ok(Some(vec![round]))),
            (&table, "us/secret", Err(Reason::PermissionDenied)),
            (&blocked, "eu/small", Err(Reason::RefusedByRule)),
            (&table, "eu/large", Ok(Some(large.clone()))),
            (&table, "eu/expired", Ok(None)),
            (&table, "eu/absent", Ok(None)),
        ];
        let seen = join_all(cases.iter().map(|(table, key, _)| get(table, (*key).to_owned()))).await;
        assert_eq!(seen, cases.map(|(_, _, expected)| expected));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cached_rows_follow_a_rename_and_end_with_a_truncation() {
    let (cluster, _, client) = start().await;
    // The first round fills the cache and confirms the leader, so that the second one is batched.
    let all_return = async |name: &str, expected: Seen| {
        let table = client.table(name);
        for _ in 0..2 {
            let seen = join_all((0..GETS).map(|number| get(&table, number.to_string()))).await;
            assert_eq!(seen, vec![expected.clone(); GETS], "table {name}");
        }
    };
    for number in 0..GETS {
        client.table("t").put(number.to_string(), "v").await.expect("written");
    }
    all_return("t", Ok(Some(b"v".to_vec()))).await;
    cluster.admin("table rename t u");
    cluster.admin("table create t --range");
    all_return("u", Ok(Some(b"v".to_vec()))).await;
    all_return("t", Ok(None)).await;
    cluster.admin("table truncate u --yes");
    all_return("u", Ok(None)).await;
}

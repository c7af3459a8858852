//! Quotas of stored bytes, against a model that adds up the rows of each table.

use std::collections::BTreeSet;
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use trivet_base::types::{Action, ProblemCode, Reason, Test, Transaction};
use trivet_client::{Caching, Client};

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, eventually, rounds};
use crate::monitoring::reported;
use crate::rules::{apply, client};

/// Three rows fit, with their keys.
const RULE: &str = "[team]\nmatch = { table = ['a_*', 'queue.a_*'] }\nquota = '35kB'";
const ROW_BYTES: u64 = 10_000;

fn run(cluster: &Cluster, line: &str) -> Finished {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>())
}

/// Writes these keys in one transaction, which a quota admits or refuses whole.
async fn fill(client: &Client, table: &str, keys: &[u32]) -> Result<(), Reason> {
    let put = || Action::Put { value: vec![b'x'; ROW_BYTES as usize].into(), ttl_ms: None };
    let transaction = keys.iter().fold(Transaction::default(), |all, key| all.then(table, key.to_string(), put()));
    client.commit(transaction).await.map(drop).map_err(|error| error.reason)
}

/// Waits until every node knows that the quota counts this many rows.
async fn wait_for_rows(cluster: &Cluster, rows: usize) {
    for endpoint in cluster.endpoints() {
        eventually(&format!("the quota counts {rows} rows"), || async {
            let listed = run(cluster, &format!("rule list -o json --endpoints {endpoint}"));
            let used = (listed.code == 0).then(|| listed.json()["team"]["used_bytes"].as_u64()).flatten();
            if used.map(|bytes| bytes / ROW_BYTES) == Some(rows as u64) { Ok(()) } else { Err(used) }
        })
        .await;
    }
    // A node activates its rules before it reports its health.
    cluster.healthy().await;
}

/// Waits until the quota refuses a write to a table.
async fn wait_for_refusal(client: &Client, table: &str) {
    eventually("the quota refuses a write", || async {
        match client.table(table).put("probe", "").await {
            Err(error) if error.reason == Reason::RefusedByRule => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn full_tables_refuse_new_bytes_but_allow_deletions_and_the_work_on_jobs() {
    let cluster = Cluster::with_table(1).await;
    cluster.create_hash_table("a_one", 1).await;
    let client = client(&cluster).await;
    run(&cluster, "queue put a_mail first hello").ok();
    fill(&client, "a_one", &[0, 1, 2, 3]).await.expect("written");
    apply(&client, RULE).await;
    wait_for_rows(&cluster, 4).await;

    // A repeated definition keeps the measurement.
    apply(&client, RULE).await;
    for line in ["put a_one k v", "incr a_one n 1", "queue put a_mail second hello"] {
        let refused = run(&cluster, line);
        assert!(refused.code == 7 && refused.said().contains("raise its `quota`"), "{line}: {refused:?}");
    }
    run(&cluster, "put t k v").ok();
    assert!(run(&cluster, "queue work a_mail --until-empty -- cat").ok().contains("hello"));

    run(&cluster, "del a_one 0").ok();
    wait_for_rows(&cluster, 3).await;
    run(&cluster, "put a_one k v").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_quota_follows_writes_renames_splits_and_crashes() {
    let mut cluster = Cluster::of(3).await;
    let mut tables = ["a_one", "a_two"].map(|name| (name.to_owned(), BTreeSet::<u32>::new()));
    for (name, _) in &tables {
        cluster.create_hash_table(name, 2).await;
    }
    let client = client(&cluster).await;
    apply(&client, RULE).await;

    let mut random = StdRng::seed_from_u64(1);
    for step in 0..rounds(1) * 14 {
        let counted = tables.iter().filter(|(name, _)| name.starts_with("a_")).map(|(_, keys)| keys.len()).sum();
        wait_for_rows(&cluster, counted).await;

        let (name, keys) = &mut tables[random.random_range(0..2_usize)];
        match step % 7 {
            2 => cluster.crash(random.random_range(1..=3)),
            4 => {
                let shard = client.admin().table(name).await.expect("described").shards[0].id;
                let point = trivet_wire::admin::SplitPoint::Middle;
                client.admin().within(HEALTHY_WITHIN).split_shard(shard, point, false).await.expect("split");
                let key = keys.pop_first().unwrap_or_default();
                client.table(&**name).within(HEALTHY_WITHIN).delete(key.to_string()).await.expect("deleted");
            }
            5 => {
                let other = format!("{}{}", if name.starts_with('a') { 'b' } else { 'a' }, &name[1..]);
                run(&cluster, &format!("table rename {name} {other} --deadline 60s --yes")).ok();
                *name = other;
            }
            _ => {
                let new = [random.random_range(0..3), random.random_range(3..6), random.random_range(6..9)];
                let expected = if counted > 3 && name.starts_with('a') { Err(Reason::RefusedByRule) } else { Ok(()) };
                assert_eq!(fill(&client, name, &new).await, expected, "step {step}");
                keys.extend(expected.map(|()| new).into_iter().flatten());
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_quota_warns_first_and_a_full_one_gets_no_new_queue_or_view_but_serves_cache_misses() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("a_one", 1).await;
    let client = client(&cluster).await;
    apply(&client, RULE).await;
    fill(&client, "a_one", &[0, 1, 2]).await.expect("written");
    let page = reported(&cluster, ProblemCode::QuotaFills).await;
    assert!(page.contains("trivet_quota_bytes{rule=\"team\"} 35000"), "{page}");
    assert!(page.contains("trivet_quota_used_bytes{rule=\"team\"} 30"), "{page}");

    // The quota fills between the claim of a key and the write of its value.
    let cache = client.table("a_one");
    let caching = || Caching { load_timeout: HEALTHY_WITHIN, ..Caching::new(Duration::from_secs(60)) };
    let filler = client.clone();
    let loader = async move {
        fill(&filler, "a_one", &[3]).await.expect("written");
        wait_for_refusal(&filler, "a_one").await;
        std::io::Result::Ok(Some("first".into()))
    };
    let loaded = cache.get_or_load("k", caching(), loader).await.expect("loaded");
    assert_eq!(loaded.value, Some("first".into()));
    assert_eq!(cache.get("k").await.expect("read").body, None, "no claim makes other clients wait");

    let loader = || async { std::io::Result::Ok(Some("second".into())) };
    assert_eq!(cache.get_or_load("k", caching(), loader()).await.expect("loaded").value, Some("second".into()));
    reported(&cluster, ProblemCode::QuotaFull).await;
    assert!(run(&cluster, "cluster status").ok().contains("the rule 'team'"));

    let view = cluster.root().join("view.toml");
    let definition = "name = 'a_copy'\nkind = 'rekeyed'\n[[sources]]\ntable = 'a_one'\npartition_by = 'user'";
    std::fs::write(&view, definition).expect("written");
    for line in ["queue put a_new first hello".to_owned(), format!("view create {}", view.display())] {
        let refused = run(&cluster, &line);
        assert!(refused.code == 7 && refused.said().contains("raise its `quota`"), "{line}: {refused:?}");
    }
    std::fs::write(&view, definition.replace("a_copy", "a_taken")).expect("written");
    cluster.create_hash_table("a_taken", 1).await;
    let repeated = run(&cluster, &format!("view create {}", view.display()));
    assert!(repeated.said().contains("TABLE_EXISTS"), "{repeated:?}");

    for table in ["queue.a_new", "a_copy"] {
        assert_eq!(client.admin().table(table).await.map(drop).map_err(|it| it.reason), Err(Reason::UnknownTable));
    }

    // The refusal of another rule stays an error.
    cluster.create_hash_table("frozen", 1).await;
    apply(&client, "freeze = { match = { table = 'frozen', verb = 'write' }, refuse = true }").await;
    wait_for_refusal(&client, "frozen").await;
    client.table("frozen").get_or_load("k", caching(), loader()).await.expect_err("refused");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn above_a_quota_orders_are_paid_refunded_cancelled_timed_out_and_archived() {
    let cluster = Cluster::of(1).await;
    let client = client(&cluster).await;
    run(&cluster, "order setup --checkout --products --deadline 60s").ok();
    run(&cluster, "incr product_stock tea 3").ok();
    let checkout = |rest: &str| run(&cluster, &format!("order checkout --user ana --amount 5 --item tea --key {rest}"));
    let [paid, cancelled, unpaid] =
        ["a", "b", "c --pay-within 1s"].map(|rest| checkout(rest).ok().split(' ').nth(1).expect("an id").to_owned());

    apply(&client, "shop = { match = { table = '*' }, quota = '1kB' }").await;
    wait_for_refusal(&client, "product_base").await;
    assert_eq!(checkout("d").code, 7);

    for line in [
        format!("transition {paid} paid --who till"),
        format!("update {paid} --refund 1 --who till"),
        format!("transition {cancelled} cancelled --who ana"),
    ] {
        run(&cluster, &format!("order {line}")).ok();
    }
    eventually("the timeout cancels the unpaid order", || async {
        run(&cluster, "order expire --once").ok();
        Some(run(&cluster, &format!("order get {unpaid}")).ok()).filter(|order| order.contains("cancelled")).ok_or(())
    })
    .await;
    assert_eq!(run(&cluster, "get product_stock tea").ok().trim(), "2");

    run(&cluster, "order archive --older-than 0s").ok();
    for id in [cancelled, unpaid] {
        assert!(client.table("orders_archive").get(id).await.expect("read").body.is_some());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn writes_in_the_form_of_begun_work_cannot_grow_a_table_without_bound() {
    let cluster = Cluster::of(1).await;
    let client = client(&cluster).await;
    cluster.create_hash_table("queue.a_mail", 1).await;
    let anchor = client.table("queue.a_mail").put("anchor", vec![b'x'; 40_000]).await.expect("written").body;
    apply(&client, RULE).await;
    wait_for_refusal(&client, "queue.a_mail").await;

    let disguised = |key: u32| {
        let put = Action::Put { value: vec![b'x'; 300_000].into(), ttl_ms: None };
        let transaction = Transaction::default().when("queue.a_mail", "anchor", Test::Version(anchor.timestamp));
        client.commit(transaction.then("queue.a_mail", key.to_string(), put))
    };
    for key in 0..4 {
        assert!(disguised(key).await.expect("within the allowance").body.applied);
    }
    eventually("the allowance is spent", || async {
        disguised(0).await.err().filter(|error| error.is_over_quota()).ok_or("admitted")
    })
    .await;

    client.table("queue.a_mail").delete("1").await.expect("deleted");
    eventually("a deletion renews the allowance", || disguised(0)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn a_quota_of_history_stops_rewrites_until_the_history_is_shortened() {
    let cluster = Cluster::of(1).await;
    let client = client(&cluster).await;
    run(&cluster, "table create a_feed --hash --history 30d").ok();
    apply(&client, RULE).await;
    apply(&client, "old = { match = { table = 'a_*' }, history_quota = '50kB' }").await;
    for _ in 0..6 {
        fill(&client, "a_feed", &[0]).await.expect("written");
    }

    wait_for_refusal(&client, "a_feed").await;
    wait_for_rows(&cluster, 1).await;
    let refused = run(&cluster, "put a_feed 0 new");
    assert!(refused.code == 7 && refused.said().contains("raise its `history_quota`"), "{refused:?}");
    assert!(run(&cluster, "rule list").ok().contains("history quota: 4"));

    run(&cluster, "table alter a_feed --history 1s --yes").ok();
    eventually("the table accepts writes again", || fill(&client, "a_feed", &[0])).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice partial"]
async fn the_table_that_a_restore_has_replaced_does_not_fill_the_quota() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("a_one", 1).await;
    let client = client(&cluster).await;
    fill(&client, "a_one", &[0, 1]).await.expect("written");
    apply(&client, RULE).await;
    wait_for_rows(&cluster, 2).await;

    let place = cluster.root().join("backups");
    run(&cluster, &format!("backup {}", place.display())).ok();
    run(&cluster, &format!("restore {} --replace", place.display())).ok();
    fill(&client, "a_one", &[2]).await.expect("written");
    wait_for_rows(&cluster, 3).await;
    run(&cluster, "put a_one k v").ok();
}

//! Quotas of stored bytes, against a model that adds up the rows of each table.

use std::collections::BTreeSet;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use trivet::client::Client;
use trivet::types::{Action, Reason, Transaction};

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, eventually, rounds};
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
                let point = trivet::wire::admin::SplitPoint::Middle;
                client.admin().within(HEALTHY_WITHIN).split_shard(shard, point, false).await.expect("split");
                let key = keys.pop_first().unwrap_or_default();
                client.table(&**name).within(HEALTHY_WITHIN).delete(key.to_string()).await.expect("deleted");
            }
            5 => {
                let other = format!("{}{}", if name.starts_with('a') { 'b' } else { 'a' }, &name[1..]);
                run(&cluster, &format!("table rename {name} {other} --deadline 60s")).ok();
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

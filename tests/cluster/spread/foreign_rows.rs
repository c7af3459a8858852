//! Foreign rows wait for their permits without holding up other work.

use std::time::Duration;

use trivet_base::types::{NodeId, ShardId};

use super::{create_table_with_view, create_view, hosts_of, listed, name_in, row_of, shards_in_order};
use crate::harness::{Cluster, eventually};
use crate::load::connect;
use crate::shoppers::await_local_views;

/// Three nodes. The shards of `t` have one replica each, on these nodes. The view `by_user` lies on node 1.
async fn with_shards_on(nodes: &[u64]) -> Cluster {
    let cluster = Cluster::relaxed(3).await;
    let client = connect(&cluster).await;
    cluster.trivet(&["cluster", "pause"]).ok();
    let shards = nodes.len().to_string();
    cluster.trivet(&["table", "create", "t", "--hash", "--shards", &shards, "--replication", "1"]).ok();
    create_view(&cluster, "name = 'by_user'\nkind = 'rekeyed'\n[[sources]]\ntable = 't'\npartition_by = 'user'");

    let sources = shards_in_order(&cluster, "t").await.into_iter().zip(nodes.iter().copied());
    for (shard, to) in sources.chain(cluster.shards("by_user").await.into_iter().map(|shard| (shard, 1))) {
        let hosts = hosts_of(&shard);
        let Some(&from) = hosts.first().filter(|_| !hosts.contains(&to)) else { continue };
        client.admin().move_shard(ShardId(shard.id), NodeId(from), NodeId(to), false).await.expect("the move begins");
        eventually("the replica has moved", || async {
            let details = client.admin().shard(ShardId(shard.id)).await.map_err(|error| error.to_string())?;
            if details.settled == Some(true) { Ok(()) } else { Err(format!("{details:?}")) }
        })
        .await;
    }
    cluster
}

/// Gives `t` its owner, and kills the node of its third shard.
async fn with_third_home_down() -> Cluster {
    let mut cluster = with_shards_on(&[1, 2, 3]).await;
    cluster.trivet(&["table", "alter", "t", "--owner", "user"]).ok();
    await_local_views(&cluster, "t", &["by_user"]).await;
    cluster.kill(3);
    cluster
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn rows_expire_behind_a_foreign_row_whose_owner_is_down() {
    /// Long enough to set the owner and to kill a node.
    const FOREIGN_TTL: Duration = Duration::from_secs(12);

    let mut cluster = with_shards_on(&[1, 3]).await;
    let client = connect(&cluster).await;

    // The row is older than the owner, so it has no permit.
    let [healthy, stranded] = [0, 1].map(|shard| name_in("user", shard, 2));
    let ttl = format!("{}s", FOREIGN_TTL.as_secs());
    cluster.trivet(&["put", "t", &name_in("foreign", 0, 2), &row_of(&stranded), "--ttl", &ttl]).ok();
    cluster.trivet(&["put", "t", &format!("{{{healthy}}}:1"), &row_of(&healthy), "--ttl", &ttl]).ok();
    cluster.trivet(&["table", "alter", "t", "--owner", "user"]).ok();
    cluster.kill(3);

    let has_expired = async |user: &str| match listed(&client, user).await {
        Ok(0) => Ok(()),
        other => Err(format!("{other:?}")),
    };
    eventually("the row of the healthy owner expires", || has_expired(&healthy)).await;

    cluster.start(3);
    eventually("the foreign row expires", || has_expired(&stranded)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_transaction_in_two_phases_gets_the_permits_of_many_shards_within_its_attempt() {
    const SHARDS: usize = 6;
    const TRANSACTIONS: usize = SHARDS - 1;

    let cluster = Cluster::relaxed(1).await;
    cluster.trivet(&["cluster", "settings", "set", "carriers.gather_after_ms=0"]).ok();
    create_table_with_view(&cluster, SHARDS as u32).await;
    cluster.trivet(&["table", "alter", "t", "--owner", "user"]).ok();
    await_local_views(&cluster, "t", &["by_user"]).await;

    // In each transaction, every shard needs a permit from another home.
    let file = cluster.root().join("transaction.jsonl");
    for round in 1..=TRANSACTIONS {
        let put = |shard: usize| {
            let row = row_of(&name_in("user", (shard + round) % SHARDS, SHARDS));
            serde_json::json!({"table": "t", "put": name_in(&round.to_string(), shard, SHARDS), "value": row})
                .to_string()
        };
        std::fs::write(&file, Vec::from_iter((0..SHARDS).map(put)).join("\n")).expect("written");
        cluster.trivet(&["transact", &file.to_string_lossy()]).ok();
    }

    // On a slow machine, a wait for permits can end an attempt.
    let repeats = cluster.metric(1, "trivet_transaction_conflicts_total").await;
    assert!(repeats < TRANSACTIONS as f64, "{repeats} attempts were repeated");
    assert_eq!(listed(&connect(&cluster).await, &name_in("user", 0, SHARDS)).await, Ok(TRANSACTIONS));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_transaction_does_not_keep_its_locks_while_the_home_of_a_foreign_row_is_down() {
    /// Attempts that wait for the permit take half of the remaining time each, so a call has far fewer.
    const ATTEMPTS_MIN: f64 = 20.0;
    const REPEATS: &str = "trivet_transaction_conflicts_total";

    let cluster = with_third_home_down().await;
    let healthy = name_in("user", 0, 3);
    let stranded = name_in("user", 2, 3);
    let at_home = serde_json::json!({"table": "t", "put": format!("{{{healthy}}}:1"), "value": row_of(&healthy)});
    let foreign = serde_json::json!({"table": "t", "put": name_in("foreign", 1, 3), "value": row_of(&stranded)});

    // The node of the first key coordinates. So the permit is missing in a Prepare, and then in a Decide.
    let file = cluster.root().join("transaction.jsonl");
    for (coordinator, lines) in [(1, format!("{at_home}\n{foreign}")), (2, format!("{foreign}\n{at_home}"))] {
        std::fs::write(&file, lines).expect("written");
        eventually("the attempts end without waiting", || async {
            let before = cluster.metric(coordinator, REPEATS).await;
            let call = cluster.trivet(&["transact", &file.to_string_lossy(), "--deadline", "2s"]);
            assert_ne!(call.code, 0, "the transaction needs the lost shard");

            let attempts = cluster.metric(coordinator, REPEATS).await - before;
            if attempts >= ATTEMPTS_MIN { Ok(()) } else { Err(attempts) }
        })
        .await;
    }
    assert_eq!(listed(&connect(&cluster).await, &healthy).await, Ok(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn an_owner_is_not_removed_while_a_shard_is_down() {
    let mut cluster = with_third_home_down().await;
    let client = connect(&cluster).await;
    let healthy = name_in("user", 0, 3);
    cluster.trivet(&["put", "t", &format!("{{{healthy}}}:1"), &row_of(&healthy)]).ok();

    eventually("the other nodes miss node 3", || async {
        let rehearsal = cluster.trivet(&["table", "alter", "t", "--no-owner", "--dry-run", "--deadline", "1s"]);
        if rehearsal.code == 0 { Err(rehearsal.out) } else { Ok(()) }
    })
    .await;
    let refused = cluster.trivet(&["table", "alter", "t", "--no-owner"]);
    assert!(refused.code == 1 && refused.err.contains("of table t has no majority"), "{}", refused.err);
    assert_eq!(listed(&client, &healthy).await, Ok(1));

    cluster.start(3);
    cluster.healthy().await;
    eventually("the catalog's leader sees node 3", || async {
        let altered = cluster.trivet(&["table", "alter", "t", "--no-owner"]);
        if altered.code == 0 { Ok(()) } else { Err(altered.err) }
    })
    .await;
    assert_eq!(listed(&client, &healthy).await, Ok(1));
}

//! The work of a list and of a write does not grow with the number of shards.

use std::time::Duration;

use trivet_client::Client;

use super::{ASKED_SHARDS, LOCAL_READS, NOTICES, create_table_with_view, listed, name_in, row_of};
use crate::harness::{Cluster, eventually};
use crate::load::connect;
use crate::shoppers::{await_local_views, counted};

/// Checks the length of a fresh list. Returns the number of source shards that it has asked.
async fn asked_shards(cluster: &Cluster, client: &Client, user: &str, rows: usize) -> u64 {
    let before = counted(cluster, ASKED_SHARDS).await;
    assert_eq!(listed(client, user).await, Ok(rows), "{user}");
    counted(cluster, ASKED_SHARDS).await - before
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_fresh_list_without_notices_asks_one_shard() {
    const SHARDS: usize = 8;
    let cluster = Cluster::relaxed(1).await;
    create_table_with_view(&cluster, SHARDS as u32).await;
    // A read is repeated if its shard joins a carrier meanwhile.
    for table in ["t", "by_user"] {
        cluster.gathered(table).await;
    }
    let client = connect(&cluster).await;
    let table = client.table("t");
    let users: Vec<String> = (0..SHARDS).map(|index| name_in("user", index, SHARDS)).collect();
    assert_eq!(asked_shards(&cluster, &client, &users[0], 0).await, SHARDS as u64);

    cluster.trivet(&["table", "alter", "t", "--owner", "user"]).ok();
    await_local_views(&cluster, "t", &["by_user"]).await;
    for user in &users {
        table.put(format!("{{{user}}}:1"), row_of(user)).await.expect("written");
        assert_eq!(asked_shards(&cluster, &client, user, 1).await, 1);
    }
    assert_eq!(counted(&cluster, LOCAL_READS).await, SHARDS as u64);
    assert_eq!(counted(&cluster, NOTICES).await, 0, "all rows are at home");

    table.put(name_in("foreign", 1, SHARDS), row_of(&users[0])).await.expect("written");
    assert!(counted(&cluster, NOTICES).await > 0);
    eventually("the notice is removed", || async {
        let asked = asked_shards(&cluster, &client, &users[0], 2).await;
        if asked == 1 { Ok(()) } else { Err(asked) }
    })
    .await;

    cluster.trivet(&["table", "alter", "t", "--no-owner"]).ok();
    eventually("lists ask all shards again", || async {
        let asked = asked_shards(&cluster, &client, &users[0], 2).await;
        if asked == SHARDS as u64 { Ok(()) } else { Err(asked) }
    })
    .await;
}

/// The view updates that the workers of these nodes have sent.
async fn view_updates(cluster: &Cluster, nodes: &[u64]) -> usize {
    let mut sum = 0.0;
    for &node in nodes {
        sum += cluster.metric(node, "trivet_view_intakes_total").await;
        sum += cluster.metric(node, "trivet_view_intakes_refused_total").await;
    }
    sum as usize
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_write_causes_at_most_two_view_updates_also_under_kills() {
    const SHARDS: usize = 16;
    /// No event shows that an update will never come. This is longer than any period of a worker.
    const OBSERVED_FOR: Duration = Duration::from_secs(7);

    let mut cluster = Cluster::relaxed(3).await;
    create_table_with_view(&cluster, SHARDS as u32).await;
    for table in ["t", "by_user"] {
        cluster.gathered(table).await;
    }
    let client = connect(&cluster).await;
    let users: Vec<String> = (0..SHARDS).rev().map(|index| name_in("user", index, SHARDS)).collect();
    let write_to_each_shard = async |prefix: &str| {
        for (index, user) in users.iter().enumerate() {
            client.table("t").put(name_in(prefix, index, SHARDS), row_of(user)).await.expect("written");
        }
    };
    let assert_lists = async |rows: usize| {
        for user in &users {
            assert_eq!(eventually("the view answers", || listed(&client, user)).await, rows, "{user}");
        }
    };
    assert_lists(0).await;

    let mut nodes = cluster.ids();
    let before = view_updates(&cluster, &nodes).await;
    write_to_each_shard("calm").await;
    assert_lists(1).await;
    tokio::time::sleep(OBSERVED_FOR).await;
    let updates = view_updates(&cluster, &nodes).await - before;
    assert!((SHARDS..=2 * SHARDS).contains(&updates), "{updates} updates for {SHARDS} writes");

    // The next leader finds changes both before and after the last delivery mark.
    let (leader, _) = cluster.leader("t", "any").await;
    nodes.retain(|&node| node != leader);
    let before = view_updates(&cluster, &nodes).await;
    write_to_each_shard("unmarked").await;
    cluster.kill(leader);
    assert_lists(2).await;
    write_to_each_shard("later").await;
    assert_lists(3).await;
    tokio::time::sleep(OBSERVED_FOR).await;
    let updates = view_updates(&cluster, &nodes).await - before;
    assert!((SHARDS..=4 * SHARDS).contains(&updates), "{updates} updates for {} writes", 2 * SHARDS);

    cluster.trivet(&["view", "verify", "by_user"]).ok();
}

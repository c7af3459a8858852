//! A recovery from a lost quorum can drop the notices of a shard, while other shards keep their permits.

use super::{LOCAL_READS, NOTICES, create_table_with_view, listed, name_in, place, row_of};
use crate::harness::{Cluster, eventually};
use crate::load::connect;
use crate::recovery::recover;
use crate::shoppers::{await_local_views, counted};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn an_owner_survives_a_recovery_that_loses_a_notice() {
    const LOSING: [u64; 3] = [1, 2, 3];
    const KEEPING: [u64; 3] = [3, 4, 5];
    let mut cluster = Cluster::relaxed(5).await;
    cluster.trivet(&["cluster", "pause"]).ok();
    create_table_with_view(&cluster, 2).await;
    place(&cluster, "t", &[LOSING, KEEPING]).await;
    place(&cluster, "by_user", &[KEEPING, KEEPING]).await;
    cluster.trivet(&["table", "alter", "t", "--owner", "user"]).ok();
    await_local_views(&cluster, "t", &["by_user"]).await;
    cluster.checksums_equal("t").await;

    // The only survivor of the user's home shard misses the notice.
    cluster.kill(1);
    let user = name_in("user", 0, 2);
    let client = connect(&cluster).await;
    client.table("t").put(name_in("before", 1, 2), row_of(&user)).await.expect("written");
    (2..=5).for_each(|id| cluster.kill(id));
    recover(&mut cluster, &[1, 4, 5], "2,3");

    // A view may refuse reads for a while, but its first answer must be right.
    assert_eq!(eventually("the view answers", || listed(&client, &user)).await, 1);
    await_local_views(&cluster, "t", &["by_user"]).await;

    let local_reads = counted(&cluster, LOCAL_READS).await;
    client.table("t").put(name_in("after", 1, 2), row_of(&user)).await.expect("written");

    // While the recovered shard gets its replicas back, a read may ask all shards.
    eventually("a read is local", || async {
        assert_eq!(listed(&client, &user).await, Ok(2));
        (counted(&cluster, LOCAL_READS).await > local_reads).then_some(()).ok_or(())
    })
    .await;
    assert!(counted(&cluster, NOTICES).await > 0, "the permit has outlived its notice");
    cluster.trivet(&["view", "verify", "by_user"]).ok();
}

//! Promotions in a pair of which one cluster is recovered from a lost quorum.

mod long {
    use trivet_base::types::LINKS_TABLE;

    use crate::harness::Cluster;
    use crate::mirror::pair::Pair;
    use crate::mirror::takeovers::{promote, wait_for_row};

    async fn mirrored(east_nodes: u64, west_nodes: u64) -> Pair {
        let pair = Pair::on(Cluster::unstarted(east_nodes), Cluster::unstarted(west_nodes)).await;
        pair.east.run("table create t --hash --shards 1").ok();
        pair.mirror();
        pair
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn an_old_primary_that_has_lost_its_fence_is_fenced_again() {
        let Pair { mut east, west } = mirrored(3, 1).await;
        east.stop_runner();
        east.cluster.checksums_equal("system").await;
        east.cluster.kill(1);
        promote(&west).await;
        wait_for_row(&west, "the old primary is fenced", |row| !row.peer_may_write).await;
        east.recover();
        east.shows("it is fenced again", |status| status["role"] == "fenced").await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn a_promotion_warns_if_the_mirror_was_recovered_after_its_cut() {
        let Pair { east: _east, mut west } = mirrored(1, 3).await;
        west.stop_runner();
        west.cluster.checksums_equal(LINKS_TABLE).await;
        west.recover();
        west.shows("it answers", |status| status["role"] == "mirror").await;
        let warnings = promote(&west).await.warnings;
        assert!(warnings.iter().any(|warning| warning.contains("lost quorum")), "{warnings:?}");
    }
}

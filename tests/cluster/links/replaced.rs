//! Links whose target or cluster is not the one that they began with.

use super::site::{FILES, Site};
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, wait};

/// The runner must stop the last link within the few seconds for which `link create` waits.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_link_continues_neither_a_lost_archive_nor_that_of_a_dropped_link() {
    let site = Site::small().await;
    site.run("put t a 1").ok();
    site.create(FILES).ok();
    site.wait("files").ok();
    site.run("link pause files").ok();
    std::fs::remove_dir_all(site.cluster.root().join("out/files/manifests")).expect("removed");
    site.run("link resume files").ok();
    site.described("files", "the link reports the loss", |link| link["error"].to_string().contains("has lost")).await;
    site.fails("link wait files --timeout 100ms", 4, "has not delivered");
    site.run("link sweep files").ok();
    site.wait("files").ok();

    site.run("link drop files --yes").ok();
    site.fails("link create links.toml", 1, "another `to.path`");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_runner_exits_when_another_cluster_has_its_endpoints() {
    let mut cluster = Cluster::of(1).await;
    let file = cluster.root().join("connections.toml");
    std::fs::write(&file, "").expect("written");
    let runner = cluster.spawn(&["link", "run", "--name", "old", "--connections", file.to_str().expect("UTF-8")]);
    eventually("the runner has connected", || async {
        let offer = cluster.trivet(&["get", "trivet.links", "{runners}/old"]);
        if offer.code == 0 { Ok(()) } else { Err(offer) }
    })
    .await;
    cluster.kill(1);
    std::fs::remove_dir_all(&cluster.node(1).directory).expect("removed");
    cluster.start(1);
    let ended = wait(runner, HEALTHY_WITHIN);
    assert!(ended.code == 1 && ended.said().contains("another"), "{ended:?}");
}

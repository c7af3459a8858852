//! What operators have made of a cluster and its nodes: mirrors, fences, evacuations and the preferred zone.

use super::browser::Browser;
use super::{open, start_all};
use crate::harness::Cluster;
use crate::link_nodes::run;
use crate::mirror::pair::Pair;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_first_screen_names_the_cluster_with_its_role_and_lag() {
    let Some(browser) = Browser::start().await else { return };
    let Pair { east, west } = Pair::mirrored(1).await;
    for (region, role) in [(&west, "Mirror"), (&east, "Primary")] {
        let id = region.client.admin().status().await.expect("a status").cluster;
        open(&browser, &region.cluster, 1).await;
        browser.shows(".identity", &format!("Cluster {id}")).await;
        browser.shows(".identity .badge", role).await;
        browser.shows(".identity .lag", "s behind").await;
        browser.check(role).await;
    }

    east.run("mirror fence --yes").ok();
    browser.shows("h1", "This cluster is fenced").await;
    browser.shows(".events", "This cluster is now fenced").await;
    browser.check("Fenced").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_map_marks_evacuated_nodes_and_the_preferred_zone() {
    let Some(browser) = Browser::start().await else { return };
    let mut cluster = Cluster::of_nodes(3, |node| node.settings = vec![format!("zone=z{}", node.id)]);
    start_all(&mut cluster).await;
    cluster.create_hash_table("carts", 6).await;
    run(&cluster, "zone prefer z1").ok();
    run(&cluster, "zone evacuate z3").ok();

    open(&browser, &cluster, 1).await;
    browser.visit("map").await;
    browser.until(".node .badge", "the marks", |shown| shown == ["Up", "Preferred zone", "Up", "Evacuated"]).await;
    browser.shows(".notice", "Zone z1 is preferred").await;
    browser.check("evacuated-map").await;
}

//! The page of the links.

use super::browser::Browser;
use super::{is_positive, open, start_all};
use crate::harness::Cluster;
use crate::link_nodes::{assert_delivers, create_link, prepare, run};
use crate::links::commands::{create_source, troubled};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_console_shows_a_link_and_its_error() {
    let Some(browser) = Browser::start().await else { return };
    let mut cluster = Cluster::unstarted(1);
    prepare(&mut cluster, &[1]);
    start_all(&mut cluster).await;
    open(&browser, &cluster, 1).await;
    browser.visit("links").await;
    browser.shows(".card", "trivet link create").await;
    browser.check("no-links").await;

    let trivet = |line: &str| run(&cluster, line);
    create_link(&cluster, trivet).await;
    assert_delivers(&cluster, trivet, "first");
    let cells = ["out", "Following", "t", "archive", "node-1", "1", "0"];
    browser.until("td:not([data-name=Lag])", "the link", |shown| shown == cells).await;
    browser.until("[data-name=Lag]", "a lag", |shown| is_positive(&shown.concat())).await;

    // A file in place of the folder makes the next write fail.
    let folder = cluster.root().join("archive/out/records");
    std::fs::remove_dir_all(&folder).expect("removed");
    std::fs::write(&folder, "").expect("written");
    trivet("put t second 2").ok();
    browser.shows("[data-name=State]", "Retrying").await;
    browser.shows(".notice.warn", "out: ").await;
    browser.check("links").await;

    let id = create_source(&cluster, trivet).await;
    trivet(&format!("put trivet.links {{{id}}}/status {}", troubled())).ok();
    browser.until("[data-name=From]", "both sources", |shown| shown == ["db0,db1/shop.t{0..3}", "t"]).await;
    let notes = ["1 difference", "of log for it", "repaired 3 rows"];
    browser.until(".notice", "all notes", |shown| notes.iter().all(|note| shown.concat().contains(note))).await;
    browser.check("source-link").await;
}

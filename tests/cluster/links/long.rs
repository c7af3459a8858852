//! The tests of links that wait for long: further seeds, and history that is trimmed.

use rustix::process::Signal;

use super::faults::run_seed;
use super::records::{Record, sweeps};
use super::site::{FILES, HOOK, LINKS, Site};
use crate::harness::{Cluster, Shim, eventually, rounds};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long"]
async fn a_webhook_and_files_get_every_version_with_more_seeds() {
    for seed in 1..=rounds(6) {
        run_seed(seed.into()).await;
    }
}

/// Restarts the node and the runner with a later time. A running node would follow its clock only after a minute.
async fn restart_at(site: &mut Site, shim: &Shim, hours: i64) {
    site.end_runner("first", Signal::TERM);
    site.cluster.stop(1);
    shim.shift_clock(hours);
    site.cluster.start(1);
    site.cluster.healthy().await;
    site.start_runner("first").await;
}

/// Writes twice to the key `a`, and returns the first version.
fn overwrite(site: &Site, table: &str) -> String {
    let [first, _] = [1, 2].map(|value| site.run(&format!("put {table} a {value} -o json")).json());
    first["version"].as_str().expect("a version").to_owned()
}

async fn trimmed(site: &Site, table: &str, version: &str) {
    eventually("the history is trimmed", || async {
        let read = site.run(&format!("watch {table} --after {version} --limit 1"));
        if read.err.contains("CURSOR_TRIMMED") { Ok(()) } else { Err(read) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_paused_link_keeps_the_history_of_its_table_for_a_day() {
    let mut cluster = Cluster::unstarted(1);
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    cluster.start(1);
    cluster.healthy().await;
    let mut site = Site::on(cluster, 1).await;
    site.run("table alter t --history 1s --yes").ok();
    site.run("table create unlinked --hash --history 1s").ok();
    site.run("put t b 1").ok();
    site.create(&format!("{HOOK}{FILES}")).ok();
    for link in LINKS {
        site.wait(link).ok();
        site.run(&format!("link pause {link}")).ok();
    }
    site.run("del t b").ok();
    let (held, free) = (overwrite(&site, "t"), overwrite(&site, "unlinked"));

    restart_at(&mut site, &shim, 23).await;
    trimmed(&site, "unlinked", &free).await;
    site.run("link resume hook").ok();
    site.wait("hook").ok();
    let records = site.records("hook");
    assert!(records.iter().filter_map(Record::row).any(|row| row.timestamp.to_string() == held), "{records:?}");
    assert_eq!((site.shown("hook").as_str(), sweeps(&records).len()), ("a=2", 1));

    restart_at(&mut site, &shim, 25).await;
    // The day counts back from the newest version of the shard.
    site.run("put t c 0").ok();
    trimmed(&site, "t", &held).await;
    // The command may return before or after the link has stopped.
    site.run("link resume files");
    let stopped = site.described("files", "the link stops", |found| found["state"] == "stopped").await;
    assert!(stopped["error"].to_string().contains("link sweep"), "{stopped}");
    assert_eq!(site.shown("files"), "b=1");
    site.run("link sweep files").ok();
    site.run("put t c 3").ok();
    for link in LINKS {
        site.wait(link).ok();
        assert_eq!(site.shown(link), "a=2 c=3", "{link}");
    }
}

//! The memory of a runner.

use rustix::process::Signal;

use super::servers::{Engine, Server};
use super::site::Site;
use crate::harness::Cluster;

/// The documents have 256 MiB together, and the log of their updates less than one.
const ROWS: u64 = 2_048;
const ROW_BYTES: u64 = 128 << 10;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn small_updates_of_large_rows_do_not_keep_all_their_documents_in_memory() {
    let (server, cluster) = tokio::join!(Server::start(Engine::Postgres), Cluster::of(1));
    let Some(server) = server else { return };
    cluster.create_hash_table("t", 1).await;
    let mut site = Site::with(cluster, &server.connection("db", &["t"])).await;

    server
        .sql("CREATE TABLE t (id int PRIMARY KEY, n int, big text); ALTER TABLE t ALTER big SET STORAGE EXTERNAL")
        .await;
    server
        .sql(&format!("INSERT INTO t SELECT id, 0, repeat('x', {ROW_BYTES}) FROM generate_series(1, {ROWS}) id"))
        .await;
    site.create("[links.t]\nfrom = { connections = ['db'], tables = 'shop.t' }\nto = { table = 't', key = '{id}' }")
        .ok();
    site.wait("t").ok();

    site.end_runner("first", Signal::TERM);
    site.start_runner("second").await;
    site.wait("t").ok();
    let before = site.peak_bytes("second");

    server.sql("UPDATE t SET n = 1").await;
    site.wait("t").ok();
    let growth = site.peak_bytes("second") - before;
    assert!(growth < ROWS * ROW_BYTES / 2, "the runner has grown by {} MiB", growth >> 20);
    assert!(site.run(&format!("get t {ROWS}")).ok().contains(r#""n":1,"big":"xxx"#));
}

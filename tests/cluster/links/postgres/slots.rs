//! The life of a replication slot, and the ways to lose its log.

use rustix::process::Signal;

use super::{Fixture, eventually};

/// Writes about 1 MiB of log that belongs to no table.
const NOISE: &str = "SELECT pg_logical_emit_message(true, 'noise', repeat('x', 1 << 20));";

impl Fixture {
    /// Resumes the link, expects it to stop with these words, and repairs it.
    async fn needs_sweep(&self, words: &str) {
        self.site.run("link resume t");
        assert_eq!(self.reports("t", words).await, "stopped");
        self.site.run("link sweep t").ok();
        self.assert_equal("t", &["t"]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_slot_advances_warns_and_is_removed() {
    let Some(it) = Fixture::linked_with(&["max_slot_wal_keep_size=8MB"], "").await else { return };
    let noise = it.server.value(NOISE).await;
    it.until(&format!("SELECT confirmed_flush_lsn > '{noise}' FROM pg_replication_slots")).await;
    eventually("the link proves its age without a write", || async {
        let before = it.server.value("SELECT pg_current_wal_insert_lsn()").await;
        it.site.wait("t").ok();
        (it.server.value("SELECT pg_current_wal_insert_lsn()").await == before).then_some(()).ok_or(before)
    })
    .await;

    it.pause().await;
    it.server.sql(&format!("INSERT INTO t VALUES (2); {}", NOISE.repeat(4))).await;
    it.site.has_problems(&["LINK_RETAINS_LOG"]).await;
    it.server.sql(&NOISE.repeat(8)).await;
    it.until("CHECKPOINT; SELECT wal_status = 'lost' FROM pg_replication_slots").await;
    it.needs_sweep("has lost its log").await;

    let slot = it.server.value("SELECT slot_name FROM pg_replication_slots").await;
    assert!(it.site.run("link drop t --yes").said().contains(&slot));
    it.until("SELECT count(*) = 0 FROM pg_replication_slots").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_gap_in_the_log_stops_the_link() {
    let Some(it) = Fixture::linked().await else { return };
    let slot = it.server.value("SELECT slot_name FROM pg_replication_slots").await;
    it.pause().await;
    it.server.sql(&format!("SELECT pg_drop_replication_slot('{slot}'); INSERT INTO t VALUES (2)")).await;
    it.site.run("link resume t");
    assert_eq!(it.reports("t", "is missing").await, "stopped");
    it.server.sql(&format!("SELECT pg_create_logical_replication_slot('{slot}', 'pgoutput')")).await;
    it.needs_sweep("is ahead of the link").await;

    it.pause().await;
    it.server.sql("DROP PUBLICATION trivet; INSERT INTO t VALUES (3); CREATE PUBLICATION trivet FOR TABLE t").await;
    if it.version().await < 18 {
        return it.needs_sweep("the publication was missing").await;
    }
    // This server skips the change without an error, but the new publication causes a copy.
    it.site.run("link resume t").ok();
    it.assert_equal("t", &["t"]).await;
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_follows_a_promotion_but_no_other_server() {
        let Some(mut it) = Fixture::linked().await else { return };
        it.pause().await;
        it.server.sql("INSERT INTO t VALUES (2)").await;
        let data = it.server.directory().join("data");
        std::fs::write(data.join("standby.signal"), "").expect("written");
        it.server.restart().await;
        it.site.run("link resume t");
        it.reports("t", "is a standby").await;
        it.server.sql("SELECT pg_promote()").await;
        it.server.sql("INSERT INTO t VALUES (3)").await;
        it.assert_equal("t", &["t"]).await;

        it.pause().await;
        it.server.kill();
        std::fs::remove_dir_all(data).expect("removed");
        it.server.options.fresh = true;
        it.server.restart().await;
        it.define("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (9)").await;
        it.needs_sweep("another server").await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_successor_takes_the_slot_inside_a_transaction_and_keeps_it() {
        let Some(mut it) = Fixture::linked().await else { return };
        it.site.start_runner("second").await;
        it.server.sql("INSERT INTO t SELECT n, repeat('x', 2000) FROM generate_series(2, 20000) n").await;
        let has_begun = || async { (it.site.run("get t db/shop.t/2").code == 0).then_some(()).ok_or(()) };
        eventually("the first rows arrive", has_begun).await;
        it.site.signal("first", Signal::STOP);
        it.assert_equal("t", &["t"]).await;
        let holder = it.server.value("SELECT active_pid FROM pg_replication_slots").await;
        it.site.signal("first", Signal::CONT);
        it.server.sql("DELETE FROM t WHERE id = 1").await;
        it.site.wait("t").ok();
        assert_eq!(it.server.value("SELECT active_pid FROM pg_replication_slots").await, holder);
    }
}

//! The life of a replication slot, and the ways to lose its log.

use rustix::process::Signal;

use super::{Fixture, definition, eventually};

/// Writes about 1 MiB of log that belongs to no table.
const NOISE: &str = "SELECT pg_logical_emit_message(true, 'noise', repeat('x', 1 << 20));";

impl Fixture {
    /// Resumes the link, expects it to stop with these words, and repairs it.
    pub async fn needs_sweep(&self, words: &str) {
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
    assert_eq!(it.reports("t", "has lost its log").await, "paused");
    it.site.has_problems(&["LINK_STOPPED"]).await;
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
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn standbys_may_synchronise_a_new_slot_and_an_existing_one() {
    let Some(it) = Fixture::on(Some(18), &["t"]).await else { return };
    it.server.sql("CREATE TABLE t (id int PRIMARY KEY)").await;
    it.site.create(&definition("t", "t")).ok();
    it.assert_equal("t", &["t"]).await;
    assert_eq!(it.server.value("SELECT failover FROM pg_replication_slots").await, "t");

    // A copy of a slot does not fail over.
    it.pause().await;
    let slot = it.server.value("SELECT slot_name FROM pg_replication_slots").await;
    for (from, to) in [(slot.as_str(), "spare"), ("spare", slot.as_str())] {
        let copy =
            format!("SELECT pg_copy_logical_replication_slot('{from}', '{to}'), pg_drop_replication_slot('{from}')");
        it.server.sql(&copy).await;
    }
    assert_eq!(it.server.value("SELECT failover FROM pg_replication_slots").await, "f");
    it.site.run("link resume t").ok();
    it.server.sql("INSERT INTO t VALUES (1)").await;
    it.assert_equal("t", &["t"]).await;
    assert_eq!(it.server.value("SELECT failover FROM pg_replication_slots").await, "t");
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
        it.server.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (9)").await;
        it.needs_sweep("another server").await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_link_waits_while_its_address_leads_to_a_standby_that_was_promoted_too_early() {
        let Some(mut it) = Fixture::linked().await else { return };
        let [data, standby, primary] = ["data", "standby", "primary"].map(|name| it.server.directory().join(name));
        it.server.kill();
        assert!(std::process::Command::new("cp").arg("-a").args([&data, &standby]).status().expect("cp").success());
        std::fs::write(standby.join("standby.signal"), "").expect("written");
        it.server.restart().await;
        it.server.sql("INSERT INTO t VALUES (2)").await;
        it.assert_equal("t", &["t"]).await;

        it.server.kill();
        std::fs::rename(&data, &primary).and_then(|()| std::fs::rename(&standby, &data)).expect("renamed");
        it.server.restart().await;
        it.server.sql("SELECT pg_promote()").await;
        assert_ne!(it.reports("t", "for another primary").await, "stopped");

        it.server.kill();
        std::fs::rename(&data, &standby).and_then(|()| std::fs::rename(&primary, &data)).expect("renamed");
        it.server.restart().await;
        it.server.sql("INSERT INTO t VALUES (3)").await;
        it.assert_equal("t", &["t"]).await;
        assert_eq!(it.copies(), 1);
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
        // The successor opens a new session once it has caught up.
        it.server.sql("DELETE FROM t WHERE id = 2").await;
        it.site.wait("t").ok();
        let holder = it.server.value("SELECT active_pid FROM pg_replication_slots").await;
        it.site.signal("first", Signal::CONT);
        it.server.sql("DELETE FROM t WHERE id = 1").await;
        it.site.wait("t").ok();
        assert_eq!(it.server.value("SELECT active_pid FROM pg_replication_slots").await, holder);
    }
}

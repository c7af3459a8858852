//! Transactions that the log and the snapshots of the server see at different times.

use super::{Fixture, eventually};

const WAITS: &str = "the sweep waits for a transaction";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn sweeps_wait_for_a_commit_that_waits_for_a_standby() {
    let settings = ["synchronous_standby_names=absent", "synchronous_commit=off", "wal_writer_delay=10s"];
    let Some(it) = Fixture::linked_with(&settings, "from.sweep_every = '1s'").await else { return };
    it.pause().await;
    it.server.sql("ALTER ROLE trivet SET synchronous_commit = on").await;
    it.site.run("link resume t").ok();
    // This commit is visible but not durable, so the link needs a marker, which must not wait for the standby.
    it.server.sql("INSERT INTO t VALUES (2)").await;
    it.assert_equal("t", &["t"]).await;

    let mut session = it.server.session().await;
    let commit =
        tokio::spawn(
            async move { session.sql("SET synchronous_commit = on; UPDATE t SET v = 'b' WHERE id = 1").await },
        );
    let has_update = || async { it.documents("t").await["db/shop.t/1"].contains("\"b\"").then_some(()).ok_or(()) };
    eventually("the link applies the update", has_update).await;
    assert_eq!(it.server.value("SELECT v FROM t WHERE id = 1").await, "a");
    let (site, server) = (&it.site, &it.server);
    let is_waiting = |link: &serde_json::Value| link["warnings"].to_string().contains(WAITS);
    site.described("t", "the regular repair waits", is_waiting).await;

    // After a start, the link has not decoded the commit.
    it.pause().await;
    site.run("link resume t").ok();
    site.run("link verify t --timeout 1s");
    it.reports("t", WAITS).await;
    server.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'").await;
    commit.await.expect("the commit ends");
    assert_eq!(site.run("link verify t -o json").json()["mismatches"], 0);
    assert_eq!(has_update().await, Ok(()));
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn a_sweep_waits_for_writes_from_before_the_publication() {
        let Some(it) = Fixture::linked().await else { return };
        it.pause().await;
        it.server.sql("ALTER PUBLICATION trivet SET (publish = 'delete')").await;
        let mut open = it.server.session().await;
        open.sql("BEGIN; INSERT INTO t VALUES (2)").await;
        it.server.sql("ALTER PUBLICATION trivet SET (publish = 'insert, update, delete, truncate')").await;
        it.site.run("link resume t").ok();
        it.reports("t", WAITS).await;
        open.sql("COMMIT").await;
        it.assert_equal("t", &["t"]).await;
    }
}

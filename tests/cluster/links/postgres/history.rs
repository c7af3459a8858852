//! Servers that start from a copy of the disk: restored ones, and standbys.

use std::path::Path;
use std::process::Command;

use super::{Engine, Fixture, Options, Server, definition, eventually, on_each_version};

/// Advances the log without a change of a row.
const NOISE: &str = "SELECT pg_switch_wal(); CREATE TABLE noise (); DROP TABLE noise; SELECT pg_switch_wal()";

async fn linked(version: Option<u32>) -> Option<Fixture> {
    let it = Fixture::on(version, &["t"]).await?;
    it.server.sql("CREATE TABLE t (id int PRIMARY KEY)").await;
    it.site.create(&definition("t", "t")).ok();
    it.assert_equal("t", &["t"]).await;
    Some(it)
}

fn replace_directory(from: &Path, to: &Path) {
    if to.exists() {
        std::fs::remove_dir_all(to).expect("removed");
    }
    assert!(Command::new("cp").arg("-a").args([from, to]).status().expect("cp").success());
}

impl Fixture {
    /// Crashes the server, copies a folder within its directory, and starts it again.
    async fn copy_disk(&mut self, from: &str, to: &str) {
        self.server.kill();
        replace_directory(&self.server.directory().join(from), &self.server.directory().join(to));
        self.server.restart().await;
    }

    /// Pauses the link, and restores the snapshot. The server then inserts a row, and passes its former position.
    async fn restore_and_insert(&mut self, id: u32) {
        self.pause().await;
        let former_end = self.server.value("SELECT pg_current_wal_insert_lsn()").await;
        self.copy_disk("snapshot", "data").await;
        self.server.sql(&format!("INSERT INTO t VALUES ({id})")).await;
        while self.server.value(&format!("SELECT pg_current_wal_insert_lsn() > '{former_end}'")).await != "t" {
            self.server.sql(NOISE).await;
        }
    }
}

mod long {
    use super::*;

    on_each_version!(a_link_distinguishes_a_restored_disk_from_a_crash);
    async fn a_link_distinguishes_a_restored_disk_from_a_crash(version: Option<u32>) {
        let Some(mut it) = linked(version).await else { return };
        it.server.sql("INSERT INTO t VALUES (1)").await;
        it.assert_equal("t", &["t"]).await;
        it.copy_disk("data", "snapshot").await;
        it.server.sql("INSERT INTO t VALUES (2)").await;
        it.assert_equal("t", &["t"]).await;
        assert_eq!(it.copies(), 1, "a crash needs no copy");

        it.restore_and_insert(3).await;
        it.needs_sweep("was restored").await;

        // The snapshot has an earlier slot of the same name, and only a copy has brought the lost row. The link is in
        // doubt, unless it has received one of its markers since.
        it.restore_and_insert(4).await;
        it.site.run("link resume t");
        if it.site.wait("t").code != 0 {
            it.needs_sweep("was restored").await;
        }
        it.assert_equal("t", &["t"]).await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice versions"]
    async fn a_link_follows_a_switchover_with_a_synchronised_slot() {
        let Some(mut it) = linked(Some(18)).await else { return };
        let options = Options { version: Some(18), ..Options::default() };
        let mut standby = Server::start_with(Engine::Postgres, options).await.expect("the primary has this version");
        standby.kill();
        it.server.sql("SELECT pg_create_physical_replication_slot('standby', true)").await;
        it.server.options.settings.push("synchronized_standby_slots=standby".into());
        it.copy_disk("data", "snapshot").await;

        it.site.described("t", "a warning", |link| link.to_string().contains("uses the slot standby")).await;

        let data = standby.directory().join("data");
        replace_directory(&it.server.directory().join("snapshot"), &data);
        std::fs::remove_dir_all(data.join("pg_replslot")).expect("removed");
        std::fs::create_dir(data.join("pg_replslot")).expect("created");
        std::fs::write(data.join("standby.signal"), "").expect("written");
        std::fs::write(standby.directory().join("password"), it.server.password()).expect("written");
        let primary = format!("host={} port={} user=root dbname=shop", it.server.directory().display(), it.server.port);
        let settings = ["primary_slot_name=standby", "hot_standby_feedback=on", "sync_replication_slots=on"];
        standby.options.settings = settings.map(String::from).into();
        standby.options.settings.push(format!("primary_conninfo={primary}"));
        standby.restart().await;

        // The standby keeps the slot once that has passed the standby's own start, which needs such records.
        eventually("the standby has the slot", || async {
            it.server.sql("SELECT pg_log_standby_snapshot()").await;
            let slots = standby.query("SELECT synced AND NOT temporary FROM pg_replication_slots").await;
            if slots == [["t"]] { Ok(()) } else { Err(slots) }
        })
        .await;
        it.server.sql("INSERT INTO t VALUES (1), (2)").await;
        it.assert_equal("t", &["t"]).await;

        // Only the new primary can send this change of the former one.
        it.pause().await;
        it.server.sql("DELETE FROM t WHERE id = 1").await;
        let former = std::mem::replace(&mut it.server, standby);
        it.until("SELECT array_agg(id) = '{2}' FROM t").await;
        drop(former);
        it.site.run("link resume t");

        it.server.sql("SELECT pg_promote()").await;
        it.server.sql("INSERT INTO t VALUES (3)").await;
        it.site.write("connections.toml", &it.server.connection("db", &["t"]));
        it.assert_equal("t", &["t"]).await;
        assert_eq!(it.copies(), 1);
    }
}

//! Large values, which the log omits from an update that leaves them unchanged.

use std::sync::atomic::{AtomicBool, Ordering};

use super::{Fixture, on_each_version};

/// In both tables, the server stores `big` outside the row. In `b`, it does the same with the key.
const TABLES: &str = "
    CREATE TABLE a (id int PRIMARY KEY, n int DEFAULT 0, big text, doc jsonb) PARTITION BY HASH (id);
    CREATE TABLE a0 PARTITION OF a FOR VALUES WITH (MODULUS 2, REMAINDER 0);
    CREATE TABLE a1 PARTITION OF a FOR VALUES WITH (MODULUS 2, REMAINDER 1);
    CREATE TABLE b (id text PRIMARY KEY, n int DEFAULT 0, big text, fixed text DEFAULT repeat('x', 1500));
    ALTER TABLE a ALTER big SET STORAGE EXTERNAL, ALTER doc SET STORAGE EXTERNAL;
    ALTER TABLE b ALTER id SET STORAGE EXTERNAL, ALTER big SET STORAGE EXTERNAL, ALTER fixed SET STORAGE PLAIN;
    INSERT INTO a SELECT n, 0, repeat(md5(n::text), 100), to_jsonb(repeat('é', 1500)) FROM generate_series(1, 100) n;
    INSERT INTO b SELECT repeat(md5(n::text), 20), 0, repeat(md5(n::text), 100) FROM generate_series(1, 2) n";

const LINK: &str = "[links.a]\nfrom.connections = ['db']\n\
    tables.a = { from = 'shop.a', key = '{_from}/{id}' }\ntables.b = { from = 'shop.b', key = '{_from}/{id}' }\n";

/// Changes small values, one of two large values, and keys.
fn updates(round: u32) -> String {
    let chosen = format!("abs(id) % 50 = {}", round % 50);
    format!(
        "UPDATE a SET n = n + 1 WHERE {chosen}; UPDATE a SET id = -id WHERE {chosen} AND abs(id) < 30;
         UPDATE a SET big = reverse(big) WHERE {chosen} AND abs(id) < 60; UPDATE a SET n = n + 1 WHERE {chosen};
         UPDATE b SET n = n + 1; UPDATE b SET id = reverse(id) WHERE id = (SELECT min(id) FROM b) AND n % 4 = 0"
    )
}

on_each_version!(unchanged_large_values_survive_updates_during_and_after_the_copy);
async fn unchanged_large_values_survive_updates_during_and_after_the_copy(version: Option<u32>) {
    let Some(it) = Fixture::on(version, &["a", "b"]).await else { return };
    it.server.sql(TABLES).await;
    let (mut session, is_copied) = (it.server.session().await, AtomicBool::new(false));
    let runtime = tokio::runtime::Handle::current();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            for round in (0..50).take_while(|_| !is_copied.load(Ordering::Relaxed)) {
                runtime.block_on(session.sql(&format!("{}; SELECT pg_sleep(0.2)", updates(round))));
            }
        });
        let results = [it.site.create(LINK), it.site.wait("a")];
        is_copied.store(true, Ordering::Relaxed);
        results.into_iter().for_each(|result| drop(result.ok()));
    });
    it.assert_equal("a", &["a"]).await;
    it.assert_has("b", &["b"]).await;

    it.server.sql(&(1..=4).map(|round| updates(round) + ";").collect::<String>()).await;
    it.assert_equal("a", &["a"]).await;
    it.assert_has("b", &["b"]).await;
    assert_eq!(it.copies(), 2);

    // The stored documents have the values, so the link reads no row for these updates.
    let mut locking = it.server.session().await;
    it.site.run("link pause a").ok();
    it.server.sql("UPDATE a SET n = -1 WHERE id < 20; UPDATE b SET n = -1").await;
    locking.sql("BEGIN; LOCK a, b").await;
    it.site.run("link resume a").ok();
    it.site.wait("a").ok();
    locking.sql("COMMIT").await;
    it.assert_has("a", &["a"]).await;
    it.assert_has("b", &["b"]).await;
}

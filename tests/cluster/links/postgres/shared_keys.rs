//! Rows whose keys differ only in where a number begins.

use super::{Fixture, definition};

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice databases"]
    async fn two_rows_with_one_key_stop_the_link_until_it_has_another_separator() {
        let Some(it) = Fixture::on(None, &["logged", "copied"]).await else { return };
        let with_key = |link: &str, key: &str| definition(link, "t").replace("{_from}/{id}", key);
        it.server
            .sql("CREATE TABLE t (a text, b int, v int, PRIMARY KEY (a, b)); INSERT INTO t VALUES ('x-', 1)")
            .await;
        it.site.create(&with_key("logged", "{a}-{b}")).ok();
        it.site.wait("logged").ok();

        it.server.sql("INSERT INTO t VALUES ('y', -1); UPDATE t SET v = 1").await;
        it.site.wait("logged").ok();
        assert_eq!(Vec::from_iter(it.documents("logged").await.into_keys()), ["x--1", "y--1"]);

        it.server.sql("INSERT INTO t VALUES ('x', -1)").await;
        // The command fails if it already sees the stop.
        it.site.create(&with_key("copied", "{a}-{b}"));
        for link in ["logged", "copied"] {
            assert_eq!(it.reports(link, "both get the key 'x--1'").await, "stopped");

            it.site.write("altered.toml", &with_key(link, "{a}/{b}"));
            it.site.run("link alter altered.toml").ok();
            it.site.wait(link).ok();
            assert_eq!(Vec::from_iter(it.documents(link).await.into_keys()), ["x-/1", "x/-1", "y/-1"]);
        }
    }
}

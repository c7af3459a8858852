//! The types, the checks and the traps of PostgreSQL as a source.

mod advice;
mod checks;
mod collations;
mod encodings;
mod history;
mod large;
mod routine;
mod schemas;
mod shared_keys;
mod slots;
mod types;
mod visibility;

use std::collections::BTreeMap;

use serde_json::Value;
use trivet_base::types::ScanBounds;

use super::servers::{Engine, Options, Server};
use super::site::Site;
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::load::connect;

/// Runs a test with the version of the system, and with the oldest and the newest one.
macro_rules! on_each_version {
    ($test:ident) => {
        mod $test {
            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "slice databases"]
            async fn installed() {
                super::$test(None).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "slice versions"]
            async fn version_14() {
                super::$test(Some(14)).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "slice versions"]
            async fn version_18() {
                super::$test(Some(18)).await;
            }
        }
    };
}
use on_each_version;

/// A node, a runner, and a server behind the connection `db`. Each link has the name of its table in Trivet.
struct Fixture {
    site: Site,
    server: Server,
}

/// A link that builds its keys from the column `id`.
fn definition(link: &str, tables: &str) -> String {
    format!(
        "[links.{link}]\nfrom.connections = ['db']\nfrom.tables = 'shop.{tables}'\n\
         to.table = '{link}'\nto.key = '{{_from}}/{{id}}'\n"
    )
}

impl Fixture {
    async fn start(links: &[&str], options: Options) -> Option<Fixture> {
        let (server, cluster) = tokio::join!(Server::start_with(Engine::Postgres, options), Cluster::of(1));
        let server = server?;
        futures::future::join_all(links.iter().map(|link| cluster.create_hash_table(link, 1))).await;
        Some(Fixture { site: Site::with(cluster, &server.connection("db", links)).await, server })
    }

    async fn on(version: Option<u32>, links: &[&str]) -> Option<Fixture> {
        Fixture::start(links, Options { version, ..Options::default() }).await
    }

    /// Links the table `t`, which has one row.
    async fn linked() -> Option<Fixture> {
        Fixture::linked_with(&[], "").await
    }

    /// The same with settings of the server, and further lines of the definition.
    async fn linked_with(settings: &[&str], lines: &str) -> Option<Fixture> {
        let settings = settings.iter().map(ToString::to_string).collect();
        let fixture = Fixture::start(&["t"], Options { settings, ..Options::default() }).await?;
        fixture.server.sql("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a')").await;
        fixture.site.create(&(definition("t", "t") + lines)).ok();
        fixture.assert_equal("t", &["t"]).await;
        Some(fixture)
    }

    /// Replaces the publication of all tables by one with this clause.
    async fn new_publication(&self, tables: &str) {
        let generated = if self.version().await < 18 { "" } else { ", publish_generated_columns = stored" };
        let create = format!("CREATE PUBLICATION trivet {tables} WITH (publish_via_partition_root{generated})");
        self.server.sql(&format!("DROP PUBLICATION IF EXISTS trivet; {create}")).await;
    }

    /// How often the link has begun to copy a table.
    fn copies(&self) -> usize {
        self.site.log().matches("the link copies a table").count()
    }

    /// The major version of the server.
    async fn version(&self) -> u32 {
        self.server.value("SELECT current_setting('server_version_num')::int / 10000").await.parse().expect("a number")
    }

    /// Waits until a query returns true.
    async fn until(&self, query: &str) {
        eventually(query, || async {
            let rows = self.server.query(query).await;
            if rows == [["t"]] { Ok(()) } else { Err(rows) }
        })
        .await;
    }

    async fn documents(&self, link: &str) -> BTreeMap<String, String> {
        let table = connect(&self.site.cluster).await.table(link).within(HEALTHY_WITHIN);
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("UTF-8");
        let rows = table.scan(ScanBounds::All).collect().await.expect("scanned");
        rows.iter().filter_map(|row| Some((text(&row.key), text(row.value.as_ref()?)))).collect()
    }

    /// Runs `link wait`, and compares the documents with the server's own JSON.
    async fn assert_equal(&self, link: &str, tables: &[impl AsRef<str>]) {
        self.site.wait(link).ok();
        self.assert_has(link, tables).await;
    }

    /// Compares the documents of a table of Trivet with the server's own JSON, without the columns that the log lacks,
    /// and without `w`, which migrations add.
    async fn assert_has(&self, target: &str, tables: &[impl AsRef<str>]) {
        let (mut found, mut session) = (self.documents(target).await, self.server.session().await);
        let omitted = if self.version().await < 18 { "{generated,secret,w}" } else { "{virtual,secret,w}" };
        let parse = |json: &str| serde_json::from_str::<Value>(json).expect("JSON");
        for table in tables.iter().map(AsRef::as_ref) {
            let document =
                format!("to_jsonb(r) - '{omitted}'::text[] || jsonb_build_object('_from', 'db/shop.{table}')");
            for row in session.query(&format!("SELECT 'db/shop.{table}/' || id, {document} FROM {table} r")).await {
                assert_eq!(found.remove(&row[0]).as_deref().map(parse), Some(parse(&row[1])), "{}", row[0]);
            }
        }
        assert_eq!(found, BTreeMap::new(), "extra rows");
    }

    /// Waits until the error of a link has these words, and returns its state.
    async fn reports(&self, link: &str, words: &str) -> Value {
        self.site.described(link, words, |it| it["error"].to_string().contains(words)).await["state"].clone()
    }

    /// Pauses the link `t`, and waits until its slot is free.
    async fn pause(&self) {
        self.site.run("link pause t").ok();
        self.until("SELECT NOT active FROM pg_replication_slots WHERE slot_type = 'logical'").await;
    }
}

//! A node, a runner, and a server behind the connection `db`. Each link has the name of its table in Trivet.

use std::collections::BTreeMap;

use trivet_base::types::ScanBounds;

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::links::servers::{Engine, Options, Server};
use crate::links::site::Site;
use crate::load::connect;

pub struct Fixture {
    pub site: Site,
    pub server: Server,
}

pub fn definition(link: &str, tables: &str, key: &str) -> String {
    format!(
        "[links.{link}]\nfrom.connections = ['db']\nfrom.tables = '{tables}'\nto.table = '{link}'\nto.key = '{key}'\n"
    )
}

impl Server {
    /// Makes this server a replica. It does not log in as the link does.
    pub async fn replicate(&self, primary: &Server) {
        primary.sql("SET sql_log_bin = 0; GRANT REPLICATION SLAVE ON *.* TO writer").await;
        let (port, password) = (primary.port, primary.password());
        let login = format!(
            "SOURCE_HOST = '127.0.0.1', SOURCE_PORT = {port}, SOURCE_USER = 'writer', SOURCE_PASSWORD = '{password}'"
        );
        let change = match self.engine {
            Engine::Mysql => {
                format!("CHANGE REPLICATION SOURCE TO {login}, SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1")
            }
            _ => format!("CHANGE MASTER TO {}, MASTER_USE_GTID = slave_pos", login.replace("SOURCE", "MASTER")),
        };
        self.sql(&format!("{change}; START REPLICA")).await;
    }

    /// Waits until this replica has all transactions of its primary.
    pub async fn catch_up(&self, primary: &Server) {
        let (end, wait) = match self.engine {
            Engine::Mysql => ("gtid_executed", "WAIT_FOR_EXECUTED_GTID_SET"),
            _ => ("gtid_binlog_pos", "MASTER_GTID_WAIT"),
        };
        let end = primary.value(&format!("SELECT @@global.{end}")).await;
        assert_eq!(self.value(&format!("SELECT {wait}('{end}', {})", HEALTHY_WITHIN.as_secs())).await, "0");
    }
}

impl Fixture {
    pub async fn start(engine: Engine, links: &[&str], settings: &[&str], tls: bool) -> Option<Fixture> {
        let options =
            Options { settings: settings.iter().map(ToString::to_string).collect(), tls, ..Options::default() };
        let (server, cluster) = tokio::join!(Server::start_with(engine, options), Cluster::of(1));
        let server = server?;
        let shards = if links.len() > 2 { 1 } else { 2 };
        futures::future::join_all(links.iter().map(|link| cluster.create_hash_table(link, shards))).await;
        Some(Fixture { site: Site::with(cluster, &server.connection("db", links)).await, server })
    }

    /// Links the table `t`, while the server has no GTID yet.
    pub async fn linked(engine: Engine) -> Option<Fixture> {
        let fixture = Fixture::start(engine, &["t"], &[], false).await?;
        Fixture::create_tables(&fixture.server).await;
        fixture.site.create(&(definition("t", "shop.t", "{id}") + "to.exclude = ['hidden']")).ok();
        fixture.assert_equal().await;
        Some(fixture)
    }

    pub async fn create_tables(server: &Server) {
        let tables = "SET sql_log_bin = 0; CREATE TABLE t (id INT PRIMARY KEY, v TEXT, hidden LONGBLOB);
            INSERT INTO t (id, v) VALUES (1, 'a'); CREATE TABLE plain (n INT) ENGINE = MyISAM";
        server.sql(tables).await;
    }

    /// Starts a further server with the same tables.
    pub async fn spare(&self) -> Server {
        let options = Options { settings: vec!["log_slave_updates=ON".into()], ..Options::default() };
        let spare = Server::start_with(self.server.engine, options).await.expect("the engine is installed");
        Fixture::create_tables(&spare).await;
        spare
    }

    /// Points the connection to another server, and returns the former one.
    pub async fn switch_to(&mut self, server: Server) -> Server {
        let former = std::mem::replace(&mut self.server, server);
        let marker = format!("port{}", self.server.port);
        self.site.write("connections.toml", &["db", &marker].map(|name| self.server.connection(name, &["t"])).concat());
        self.site.offers("first", &marker).await;
        former
    }

    /// Purges the whole log.
    pub async fn purge(&self) {
        self.server.sql("FLUSH BINARY LOGS").await;
        self.purge_closed_files().await;
    }

    pub async fn purge_closed_files(&self) {
        eventually("the server purges its log", || async {
            let files = self.server.query("FLUSH LOCAL ENGINE LOGS; SHOW BINARY LOGS").await;
            self.server.sql(&format!("PURGE BINARY LOGS TO '{}'", files[files.len() - 1][0])).await;
            if files.len() == 1 { Ok(()) } else { Err(files) }
        })
        .await;
    }

    pub fn is_mysql(&self) -> bool {
        self.server.engine == Engine::Mysql
    }

    pub fn choose<T>(&self, mariadb: T, mysql: T) -> T {
        if self.is_mysql() { mysql } else { mariadb }
    }

    /// Compresses the log for new sessions.
    pub async fn compress(&self) {
        let mariadb = "SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10";
        self.server.sql(self.choose(mariadb, "SET GLOBAL binlog_transaction_compression = ON")).await;
    }

    pub async fn documents(&self, link: &str) -> BTreeMap<String, String> {
        let table = connect(&self.site.cluster).await.table(link).within(HEALTHY_WITHIN);
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("UTF-8");
        let rows = table.scan(ScanBounds::All).collect().await.expect("scanned");
        rows.iter().filter_map(|row| Some((text(&row.key), text(row.value.as_ref()?)))).collect()
    }

    /// Runs `link wait`, and compares `t` on both sides. Rows with negative ids are not logged, and must be absent.
    pub async fn assert_equal(&self) {
        self.site.wait("t").ok();
        let mut found = self.documents("t").await;
        for row in self.server.query("SELECT id, v FROM t WHERE id > 0").await {
            let expected = format!(r#"{{"id":{},"v":"{}","_from":"db/shop.t"}}"#, row[0], row[1]);
            assert_eq!(found.remove(&row[0]), Some(expected));
        }
        assert_eq!(found, BTreeMap::new(), "extra rows");
    }

    /// Runs statements, and compares.
    pub async fn follows(&self, statements: &str) {
        println!("{statements}");
        self.server.sql(statements).await;
        self.assert_equal().await;
    }

    /// Waits until the link `t` has stopped with these words.
    pub async fn stops(&self, words: &str) {
        self.site.described("t", words, |it| it["state"] == "stopped" && it["error"].to_string().contains(words)).await;
    }

    /// Waits until the link `t` shows these words, although it has not stopped.
    pub async fn waits(&self, words: &str) {
        self.site.described("t", words, |it| it["state"] != "stopped" && it["error"].to_string().contains(words)).await;
    }

    pub async fn stops_until_sweep(&self, words: &str) {
        self.stops(words).await;
        self.site.run("link sweep t").ok();
        self.assert_equal().await;
    }

    /// Pauses the link `t`, and waits until the server has closed its connections.
    pub async fn pause(&self) {
        self.site.run("link pause t").ok();
        eventually("the link has no connection", || async {
            let open =
                self.server.query("SELECT COMMAND, ID FROM information_schema.PROCESSLIST WHERE USER = 'trivet'").await;
            if open.iter().all(|row| row[0].starts_with("Binlog")) {
                for row in &open {
                    let _ = self.server.session().await.try_query(&format!("KILL {}", row[1])).await;
                }
            }
            if open.is_empty() { Ok(()) } else { Err(open) }
        })
        .await;
    }

    /// The command can end before or after the stop, so its exit code varies.
    pub async fn refuses_to_resume(&self, words: &str) {
        self.site.run("link resume t");
        self.stops_until_sweep(words).await;
    }

    pub fn resume(&self) {
        self.site.run("link resume t").ok();
    }
}

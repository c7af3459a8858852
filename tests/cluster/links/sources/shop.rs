//! A cluster with two servers of each engine, and the links between them.

use std::collections::BTreeMap;

use futures::future::{join, join_all};
use serde_json::{Value, json};
use tokio::runtime::Handle;
use trivet_base::types::ScanBounds;
use trivet_client::{Client, Table};

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN};
use crate::links::servers::{Engine, Server};
use crate::links::site::{Site, in_parallel};
use crate::load::connect;

/// A part of the values of bad rows, which no output may repeat.
pub const PRIVATE: &str = "private-note";

/// Runs futures on threads of their own, because commands block.
pub fn together(futures: impl IntoIterator<Item = impl Future<Output = ()> + Send>) {
    let runtime = Handle::current();
    tokio::task::block_in_place(|| in_parallel(futures, |future| runtime.block_on(future)));
}

/// The name of a connection, a link or a table for an engine.
fn named(engine: Engine, name: impl std::fmt::Display) -> String {
    format!("{engine:?}_{name}").to_lowercase()
}

pub struct Shop {
    pub site: Site,
    pub servers: Vec<[Server; 2]>,
    client: Client,
}

impl Shop {
    /// Starts the installed engines, and creates the tables of these cases. `None` if no engine is installed.
    pub async fn start(nodes: u64, engines: &[Engine], cases: &[&str]) -> Option<Shop> {
        let pairs = join_all(engines.iter().map(|&engine| join(Server::start(engine), Server::start(engine))));
        let (pairs, cluster) = join(pairs, Cluster::of(nodes)).await;
        let servers: Vec<[Server; 2]> = pairs.into_iter().filter_map(|(one, other)| Some([one?, other?])).collect();
        if servers.is_empty() {
            return None;
        }
        let mut connections = String::new();
        for (index, server) in servers.iter().flat_map(|pair| pair.iter().enumerate()) {
            let tables: Vec<String> = cases.iter().map(|case| named(server.engine, case)).collect();
            let tables: Vec<&str> = tables.iter().map(String::as_str).collect();
            connections += &server.connection(&named(server.engine, index), &tables);
        }
        let client = connect(&cluster).await;
        let shop = Shop { site: Site::with(cluster, &connections).await, servers, client };
        join_all(cases.iter().flat_map(|case| shop.cases(case)).map(Case::create_tables)).await;
        Some(shop)
    }

    /// The case with this name, for each engine.
    pub fn cases(&self, name: &str) -> Vec<Case<'_>> {
        let (site, client) = (&self.site, &self.client);
        self.servers
            .iter()
            .map(|servers| Case { site, client, servers, name: named(servers[0].engine, name) })
            .collect()
    }

    /// No output so far has a password, the address of a server, or the value of a bad row.
    pub fn assert_hides_secrets(&self, case: &str) {
        let of_server = |server: &Server| [server.password(), format!("127.0.0.1:{}", server.port)];
        let secrets: Vec<String> = self.servers.iter().flatten().flat_map(of_server).collect();
        let secrets: Vec<&str> = secrets.iter().map(String::as_str).chain([PRIVATE]).collect();
        self.site.assert_hidden_by(&self.cases(case)[0].name, &secrets);
    }
}

/// A link and its table, which have the same name. `@` stands for that name in statements and commands.
///
/// Both servers have the tables `@_0` and `@_1`. On PostgreSQL, the second one is partitioned.
pub struct Case<'a> {
    pub site: &'a Site,
    pub client: &'a Client,
    pub servers: &'a [Server; 2],
    pub name: String,
}

impl Case<'_> {
    pub fn is_postgres(&self) -> bool {
        self.servers[0].engine == Engine::Postgres
    }

    async fn create_tables(self) {
        let columns = "id BIGINT PRIMARY KEY, region VARCHAR(9) DEFAULT 'eu', n BIGINT DEFAULT 0, note";
        let statements = match self.is_postgres() {
            false => format!("CREATE TABLE @_0 ({columns} LONGTEXT); CREATE TABLE @_1 LIKE @_0"),
            true => format!(
                "CREATE TABLE @_0 ({columns} TEXT); CREATE TABLE @_1 ({columns} TEXT) PARTITION BY HASH (id);
                 CREATE TABLE @_a PARTITION OF @_1 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
                 CREATE TABLE @_b PARTITION OF @_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
                 CREATE PUBLICATION @ FOR TABLE @_0, @_1 WITH (publish_via_partition_root = true); {}",
                ["0", "1", "a", "b"].map(|table| format!("ALTER TABLE @_{table} REPLICA IDENTITY FULL;")).concat()
            ),
        };
        join(self.sql(0, &statements), self.sql(1, &statements)).await;
        self.site.cluster.create_hash_table(&self.name, 2).await;
    }

    pub fn table(&self) -> Table {
        self.client.table(self.name.as_str()).within(HEALTHY_WITHIN)
    }

    pub async fn sql(&self, server: usize, statements: &str) {
        self.servers[server].sql(&statements.replace('@', &self.name)).await;
    }

    pub fn run(&self, line: &str) -> Finished {
        self.site.run(&line.replace('@', &self.name))
    }

    #[track_caller]
    pub fn fails(&self, line: &str, code: i32, words: &str) {
        self.site.fails(&line.replace('@', &self.name), code, &words.replace('@', &self.name));
    }

    /// The definition of the link. Further lines can be appended.
    pub fn definition(&self) -> String {
        let (name, connections) = (&self.name, [0, 1].map(|index| named(self.servers[0].engine, index)));
        let publication = if self.is_postgres() { format!("from.publication = '{name}'") } else { String::new() };
        format!(
            "[links.{name}]\nfrom.connections = {connections:?}\nfrom.tables = 'shop.{name}_{{0..1}}'\n{publication}\n\
             to = {{ table = '{name}', key = '{{region}}-{{id}}' }}\n"
        )
    }

    /// Creates the link with further settings, and checks its first copy.
    pub async fn link(&self, settings: &str) {
        self.site.create(&(self.definition() + settings)).ok();
        self.assert_equal().await;
    }

    /// The documents of the table.
    pub async fn documents(&self) -> BTreeMap<String, Value> {
        let rows = self.table().scan(ScanBounds::All).collect().await.expect("scanned").into_iter();
        let parse = |value: &[u8]| serde_json::from_slice(value).expect("a document");
        rows.map(|row| (row.key.escape_ascii().to_string(), parse(&row.value.expect("a value")))).collect()
    }

    /// The keys of the table, separated by spaces.
    pub async fn keys(&self) -> String {
        self.documents().await.into_keys().collect::<Vec<_>>().join(" ")
    }

    /// The documents that the servers have for each key, by plain queries.
    async fn expected(&self) -> BTreeMap<String, Vec<Value>> {
        let mut expected = BTreeMap::<_, Vec<_>>::new();
        for (index, table) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
            let (server, table) = (&self.servers[index], format!("shop.{}_{table}", self.name));
            let from = format!("{}/{table}", named(server.engine, index));
            for row in server.query(&format!("SELECT id, n, region, note FROM {table}")).await {
                let [id, n] = [0, 1].map(|column| row[column].parse::<i64>().expect("a number"));
                let (region, note) = (&row[2], Some(&row[3]).filter(|note| *note != "NULL"));
                let document = json!({ "id": id, "region": region, "n": n, "note": note, "_from": from });
                expected.entry(format!("{region}-{id}")).or_default().push(document);
            }
        }
        expected
    }

    /// Runs `link wait`, and compares the table with the servers. Of colliding rows, a document must show one, and name
    /// the tables of the others.
    pub async fn assert_equal(&self) {
        self.site.wait(&self.name).ok();
        let (name, mut found) = (&self.name, self.documents().await);
        for (key, rows) in self.expected().await {
            let mut document = found.remove(&key).unwrap_or_else(|| panic!("{name} lacks {rows:?}"));
            let also = document.as_object_mut().expect("an object").remove("_also").unwrap_or(json!([]));
            assert!(rows.contains(&document), "{name} has {document} instead of {rows:?}");
            let mut also: Vec<&Value> = also.as_array().expect("a list").iter().collect();
            also.sort_by_key(|from| from.as_str());
            let others: Vec<&Value> = rows.iter().filter(|row| **row != document).map(|row| &row["_from"]).collect();
            assert_eq!(also, others, "the other tables of {document}");
        }
        assert_eq!(found.first_key_value(), None, "{name} has {} extra rows", found.len());
    }

    /// Runs `link verify`, which must count these missing, extra and different rows. Returns its result.
    #[track_caller]
    pub fn assert_verified(&self, expected: [u64; 3]) -> Value {
        let verified = self.run("link verify @ --timeout 60s -o json");
        assert_eq!(verified.code, if expected == [0; 3] { 0 } else { 6 }, "{verified:?}");
        let found = verified.json_whatever()["verification"].take();
        assert_eq!(["missing", "extra", "different"].map(|kind| found[kind].clone()), expected, "{found}");
        found
    }
}

//! One link for several tables: it changes in place, and handles an administrator's routine work.

use serde_json::Value;
use trivet_base::types::{FedRange, Feed};

use crate::harness::{Cluster, eventually};
use crate::links::servers::{Engine, Server};
use crate::links::site::Site;
use crate::load::connect;

const ORDERS: &str = "tables.orders = { from = 'shop.orders', key = '{id}', exclude = ['card'] }\n";
const ITEMS: &str = "tables.items = { from = 'shop.items', key = '{id}' }\n";

struct Schema {
    site: Site,
    server: Server,
}

impl Schema {
    async fn start(engine: Engine) -> Option<Schema> {
        let (server, cluster) = futures::join!(Server::start(engine), Cluster::of(1));
        let server = server?;
        let site = Site::with(cluster, &server.connection("db", &["orders", "items"])).await;
        for table in ["orders", "items"] {
            site.cluster.create_hash_table(table, 1).await;
        }

        let schema = Schema { site, server };
        schema.create("orders", "card VARCHAR(20), total INT").await;
        schema.create("items", "note VARCHAR(20)").await;
        Some(schema)
    }

    async fn create(&self, table: &str, columns: &str) {
        self.server.sql(&format!("CREATE TABLE {table} (id INT PRIMARY KEY, {columns})")).await;
        if self.server.engine == Engine::Postgres {
            let is_published = format!("SELECT count(*) FROM pg_publication_tables WHERE tablename = '{table}'");
            if self.server.value(&is_published).await == "0" {
                self.server.sql(&format!("ALTER PUBLICATION trivet ADD TABLE {table}")).await;
            }
        }
    }

    /// Runs a command with the definition of the link, and waits for the link. Returns the output of the command.
    fn define(&self, command: &str, tables: &str) -> String {
        self.site.write("shop.toml", &format!("[links.shop]\nfrom.connections = ['db']\n{tables}"));
        let printed = self.site.run(&format!("{command} shop.toml")).ok();
        self.site.wait("shop").ok();
        printed
    }

    async fn change(&self, statements: &str) {
        self.server.sql(statements).await;
        self.site.wait("shop").ok();
    }

    /// A field of all documents of a table, sorted.
    fn fields(&self, table: &str, field: &str) -> String {
        let scanned = self.site.run(&format!("scan {table} -o json")).ok();
        let of_row = |line: &str| {
            let row: Value = serde_json::from_str(line).expect("a row");
            let document: Value = serde_json::from_str(row["value"].as_str()?).expect("a document");
            Some(document[field].to_string())
        };
        let mut fields: Vec<String> = scanned.lines().filter_map(of_row).collect();
        fields.sort();
        fields.join(" ")
    }

    async fn streams(&self) -> String {
        let query = match self.server.engine {
            Engine::Postgres => "SELECT count(*) FROM pg_replication_slots",
            _ => "SELECT COUNT(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'",
        };
        self.server.value(query).await
    }
}

async fn tables_join_and_leave_one_stream(engine: Engine) {
    let Some(schema) = Schema::start(engine).await else { return };
    let site = &schema.site;
    schema.server.sql("INSERT INTO orders VALUES (1, 'private', 10); INSERT INTO items VALUES (1, 'a')").await;
    schema.define("link create", &format!("{ORDERS}{ITEMS}"));
    assert_eq!(schema.streams().await, "1");
    site.fails("put orders 2 {}", 7, "READ_ONLY_TABLE");
    site.fails("table drop orders --yes", 1, "TABLE_IN_USE");

    // A table that has left misses changes, and gets them when it joins again.
    let id = site.describe("shop")["id"].clone();
    site.write("less.toml", &format!("[links.shop]\nfrom.connections = ['db']\n{ORDERS}"));
    site.fails("apply less.toml", 2, "no link feeds items any more");
    schema.define("link alter", ORDERS);
    schema.change("UPDATE orders SET total = 11; DELETE FROM items; INSERT INTO items VALUES (2, 'b')").await;
    assert_eq!((schema.fields("orders", "total"), schema.fields("items", "id")), ("11".into(), "1".into()));
    let plan = schema.define("apply", &format!("{ORDERS}{ITEMS}"));
    assert!(plan.contains("+ tables.items = ") && !plan.contains("shop.orders"), "{plan}");
    assert_eq!(schema.fields("items", "id"), "2");
    assert_eq!(site.describe("shop")["id"], id);
    site.run("link verify shop --timeout 60s").ok();

    schema.change("ALTER TABLE orders RENAME COLUMN card TO pan; UPDATE orders SET total = 12").await;
    assert!(!site.run("history orders 1").ok().contains("private"));
    assert!(site.run("link describe shop").ok().contains("omit the column 'pan'"));

    schema.define("link alter --yes", &(ORDERS.replace("'card'", "'pan', 'total'") + ITEMS));
    assert_eq!(["total", "pan"].map(|field| schema.fields("orders", field)), ["null", "null"]);

    schema.define("link alter", &ITEMS.replace("{id}", "item-{id}"));
    assert!(site.run("scan items").ok().contains("item-2"));
    assert_eq!(schema.fields("items", "id"), "2");
    site.run("put orders 2 {}").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn tables_of_mariadb_join_and_leave_one_stream() {
    tables_join_and_leave_one_stream(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn tables_of_postgres_join_and_leave_one_slot() {
    tables_join_and_leave_one_stream(Engine::Postgres).await;
}

async fn no_column_arrives_by_itself(engine: Engine) {
    let Some(schema) = Schema::start(engine).await else { return };
    let site = &schema.site;
    let fields = || ["card", "total", "password", "note"].map(|field| schema.fields("orders", field)).join(" ");
    let copies = || site.log().matches("the link copies a table").count();
    let refuses = |option: &str, tables: &str, code, words| {
        site.write("shop.toml", &format!("[links.shop]\nfrom.connections = ['db']\n{tables}"));
        site.fails(&format!("{option} shop.toml"), code, words);
    };
    schema.server.sql("ALTER TABLE orders ADD password INT; INSERT INTO orders VALUES (1, 'private', 10, 4711)").await;
    schema.define("link create", ORDERS);

    // One column comes while the link runs, and one during a pause.
    schema.change("ALTER TABLE orders ADD note INT DEFAULT 5; UPDATE orders SET total = 11").await;
    site.run("link pause shop").ok();
    schema.server.sql("UPDATE orders SET total = 12; ALTER TABLE orders ADD tax INT; UPDATE orders SET tax = 2").await;
    site.run("link resume shop").ok();
    site.wait("shop").ok();
    assert_eq!((fields(), copies()), ("null 12 null null".into(), 1));
    site.described("shop", "the warning", |link| link["warnings"].to_string().contains("'note', 'password', 'tax'"))
        .await;

    let misspelt = ORDERS.replace("card", "crad");
    refuses("link alter", &misspelt, 2, "no longer excludes the column 'card'");
    refuses("apply", &misspelt, 2, "--yes");
    refuses("link alter --yes", &misspelt, 1, "no table has the column 'crad'");
    let listing = |columns: &str| ORDERS.replace("exclude = ['card']", &format!("include = [{columns}]"));
    refuses("link alter", &listing("'totl'"), 1, "no table has the column 'totl'");
    assert!(!site.run("history orders 1").ok().contains("private"));

    schema.define("link alter", &listing("'total', 'note', 'password'"));
    assert_eq!(fields(), "null 12 4711 5");
    refuses("link alter", ORDERS, 2, "the columns that `include` has kept out");

    // A name that has matched once stops no later start.
    schema.change("ALTER TABLE orders DROP note").await;
    site.run("link sweep shop").ok();
    site.wait("shop").ok();
    assert_eq!(fields(), "null 12 4711 null");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn no_column_of_mariadb_arrives_by_itself() {
    no_column_arrives_by_itself(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn no_column_of_postgres_arrives_by_itself() {
    no_column_arrives_by_itself(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_link_that_has_saved_no_choice_keeps_its_columns_without_a_copy() {
    let Some(schema) = Schema::start(Engine::Mariadb).await else { return };
    let site = &schema.site;
    schema.server.sql("ALTER TABLE items ADD password INT; INSERT INTO items VALUES (1, 'a', 4711)").await;
    schema.define("link create", &ITEMS.replace(" }", ", include = ['note', 'password'] }"));

    // The link gets the definition and the row that a runner of 0.6.0 would have for these documents.
    let client = connect(&site.cluster).await;
    let link = client.admin().links().await.expect("listed")[0].row.id;
    site.run("link pause shop").ok();
    site.write("shop.toml", &format!("[links.shop]\nfrom.connections = ['db']\n{ITEMS}"));
    site.run("link alter --yes shop.toml").ok();
    let Schema { mut site, server } = schema;
    site.end_runner("first", rustix::process::Signal::TERM);
    let rows = client.table("trivet.links");
    let saved = rows.get(link.key("tables")).await.expect("read").body.expect("saved").value;
    let mut saved: Value = serde_json::from_slice(&saved).expect("JSON");
    saved["items"].as_object_mut().expect("a table").remove("choice").expect("a choice");
    rows.put(link.key("tables"), saved.to_string()).await.expect("written");
    site.start_runner("second").await;

    let schema = Schema { site, server };
    schema.site.run("link resume shop").ok();
    schema.change("UPDATE items SET password = 4712").await;
    schema.change("ALTER TABLE items ADD tax INT DEFAULT 2; UPDATE items SET note = 'b'").await;
    assert_eq!(["password", "tax"].map(|field| schema.fields("items", field)), ["4712", "null"]);
    assert_eq!(schema.site.log().matches("the link copies a table").count(), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn monthly_tables_come_and_go_and_a_missing_table_ages_only_itself() {
    let Some(schema) = Schema::start(Engine::Mariadb).await else { return };
    let site = &schema.site;
    let months =
        |last: u32| format!("tables.items = {{ from = 'shop.items_{{01..{last:02}}}', key = '{{id}}' }}\n{ORDERS}");
    for month in [1, 3] {
        schema.create(&format!("items_0{month}"), "note TEXT").await;
        schema.server.sql(&format!("INSERT INTO items_0{month} (id) VALUES ({month})")).await;
    }
    schema.define("link create", &months(2));
    assert!(site.run("link describe shop").ok().contains("no connection has shop.items_02"));

    schema.change("CREATE TABLE items_02 LIKE items_01; INSERT INTO items_02 (id) VALUES (2)").await;
    schema.define("link alter", &months(3));
    assert_eq!(schema.fields("items", "id"), "1 2 3");

    schema.server.sql("DROP TABLE items_01; INSERT INTO orders (id) VALUES (7)").await;
    let waiting = site.described("shop", "the link waits", |link| link["error"].is_string()).await;
    assert_eq!(waiting["copies"].as_array().map(Vec::len), Some(1), "{waiting}");
    assert_eq!(waiting["copies"][0]["table"], "items");
    eventually("the other table stays fresh", || async {
        let read = site.run("get orders 7 --max-source-age 3s");
        if read.code == 0 { Ok(()) } else { Err(read) }
    })
    .await;

    site.wait("shop").ok();
    assert_eq!(schema.fields("items", "id"), "2 3");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_copy_asks_before_it_deletes_most_rows_that_the_source_still_has() {
    let Some(schema) = Schema::start(Engine::Mariadb).await else { return };
    let site = &schema.site;
    let count = || site.run("scan items --count").ok();
    schema.server.sql("INSERT INTO items SELECT seq, 'a' FROM seq_1_to_30; ALTER TABLE items ADD big LONGTEXT").await;
    schema.define("link create", &ITEMS.replace("{id}", "{id}/{note}"));

    // Every row gets a document that is too large.
    let spoil = async || {
        schema.server.sql("ALTER TABLE items DROP IF EXISTS big").await;
        site.wait("shop").ok();
        schema.server.sql("ALTER TABLE items ADD big LONGTEXT AS (REPEAT('\\\\', 600000)) VIRTUAL").await;
        site.fails("link wait shop --timeout 60s", 1, "would delete most rows of items");
        assert_eq!(site.describe("shop")["cause"], "would_delete_rows");
        assert!(count().trim().parse::<u32>().expect("a number") > 20, "at most nine rows go before the question");
    };
    spoil().await;
    schema.server.sql("ALTER TABLE items DROP big").await;
    site.run("link resume shop").ok();
    site.wait("shop").ok();

    spoil().await;
    site.run("link sweep shop").ok();
    site.fails("link wait shop --timeout 60s", 6, "30 dead letters");
    assert_eq!(count(), "0\n");
    site.fails("link bad shop --dismiss", 0, "items 1/a");
    site.wait("shop").ok();

    // Rows that the source has lost go without a question.
    schema.change("ALTER TABLE items DROP big").await;
    assert_eq!(count(), "30\n");
    schema.change("TRUNCATE items").await;
    assert_eq!(count(), "0\n");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_table_that_returns_from_further_ahead_repeats_no_change() {
    let Some(schema) = Schema::start(Engine::Mariadb).await else { return };
    let site = &schema.site;
    schema.define("link create", &format!("{ORDERS}{ITEMS}"));

    let client = connect(&site.cluster).await;
    let orders = client.table("orders");
    let link = client.admin().links().await.expect("listed")[0].row.id;
    let pause_and_claim = async || {
        site.run("link pause shop").ok();
        let token = client.snapshot(&[]).await.expect("a snapshot").0;
        (token, orders.claim(link, token).await.expect("claimed").ranges.remove(0))
    };
    let (_, early) = pause_and_claim().await;
    site.run("link resume shop").ok();
    schema.change("INSERT INTO items VALUES (1, 'a')").await;
    schema.change("UPDATE items SET note = 'b'").await;
    site.write("less.toml", &format!("[links.shop]\nfrom.connections = ['db']\n{ORDERS}"));
    site.fails("apply less.toml", 2, "no link feeds items any more");
    schema.define("link alter", ORDERS);

    // The remaining table gets the position that it would have if all its feeds since had failed.
    let (token, FedRange { start, end, position }) = pause_and_claim().await;
    let feed = Feed { link, token, start, end, from: position, to: early.position, ..Feed::default() };
    assert!(orders.feed(feed).await.expect("fed").applied);

    site.write("shop.toml", &format!("[links.shop]\nfrom.connections = ['db']\n{ORDERS}{ITEMS}"));
    site.run("link alter shop.toml").ok();
    site.run("link resume shop").ok();
    site.wait("shop").ok();
    let versions = client.table("items").history("1", None, 10).await.expect("a history").body.rows;
    assert_eq!(versions.len(), 2, "{versions:?}");
}

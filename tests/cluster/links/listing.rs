//! `link check --schema`, which prints the definition of a link for all tables of a schema.

use super::servers::{Engine, Server};
use super::site::Site;
use crate::harness::Cluster;

const LINKED: [&str; 6] = ["items", "labels", "notes", "orders", "payments", "tags"];
const TABLES: &str = "CREATE TABLE orders (id INT PRIMARY KEY, code VARCHAR(8) NOT NULL UNIQUE);
    CREATE TABLE items (id INT PRIMARY KEY, order_id INT NOT NULL,
        FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE);
    CREATE TABLE tags (other_id INT NOT NULL, order_id INT, tag VARCHAR(8), PRIMARY KEY (tag, order_id),
        FOREIGN KEY (other_id) REFERENCES orders (id) ON DELETE CASCADE,
        FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE);
    CREATE TABLE notes (id INT PRIMARY KEY, optional INT, kept INT NOT NULL,
        FOREIGN KEY (optional) REFERENCES orders (id) ON DELETE CASCADE,
        FOREIGN KEY (kept) REFERENCES orders (id) ON UPDATE CASCADE);
    CREATE TABLE labels (id INT PRIMARY KEY, code VARCHAR(8) NOT NULL,
        FOREIGN KEY (code) REFERENCES orders (code) ON DELETE CASCADE);
    CREATE TABLE keyless (id INT); CREATE TABLE _migrations (id INT PRIMARY KEY); CREATE VIEW seen AS SELECT 1 AS id;
    CREATE TABLE payments (id INT, bucket INT, PRIMARY KEY (bucket, id)) PARTITION BY HASH (bucket)";
const PARTITION: &str = "CREATE TABLE payments_0 PARTITION OF payments FOR VALUES WITH (MODULUS 1, REMAINDER 0)";
const ROWS: &str = "INSERT INTO orders VALUES (1, 'a'), (2, 'b'); INSERT INTO items VALUES (10, 1), (20, 2)";

async fn links_all_tables(engine: Engine) {
    let Some(server) = Server::start(engine).await else { return };
    let is_postgres = engine == Engine::Postgres;
    server.sql(TABLES).await;
    if is_postgres {
        server.sql(PARTITION).await;
    }
    server.sql(ROWS).await;
    let site = Site::with(Cluster::of(1).await, &server.connection("db", &LINKED)).await;

    let print = |place: &str| format!("link check --connections connections.toml --schema {place}");
    site.fails(&print("db"), 2, "CONNECTION/SCHEMA");
    site.fails(&print("other/shop"), 1, "no connection 'other'");
    site.fails(&print("web/shop"), 1, "has no schemas");
    site.fails(&print("db/absent"), 1, if is_postgres { "has no table" } else { "GRANT SELECT ON `absent`.*" });

    let file = site.run(&print("db/shop")).ok();
    assert_eq!(site.run(&print("db/shop -o json")).json()["file"], file);
    let (items, tags) =
        if is_postgres { ("{id}", "{tag}/{order_id}") } else { ("{{{order_id}}}/{id}", "{{{order_id}}}/{tag}") };
    let keys = [items, "{id}", "{id}", "{id}", "{bucket}/{id}", tags];
    let entry = |(name, key)| format!("tables.{name} = {{ from = \"shop.{name}\", key = \"{key}\" }}");
    let entries: Vec<&str> = file.lines().filter(|line| line.starts_with("tables.")).collect();
    assert_eq!(entries, Vec::from_iter(LINKED.into_iter().zip(keys).map(entry)));
    assert!(file.contains(&format!("# tables = {LINKED:?}\n")), "{file}");
    assert!(file.contains("\"keyless\" is not linked") && file.contains("\"_migrations\" is not linked"), "{file}");

    site.check(&file).ok();
    site.write("shop.toml", &file);
    site.run("apply shop.toml").ok();
    site.run("apply shop.toml --check").ok();
    site.fails("link create shop.toml", 0, "link db-shop exists already");
    site.fails("link alter shop.toml", 0, "has this definition already");
    site.wait("db-shop").ok();

    server.sql("DELETE FROM orders WHERE id = 1").await;
    site.wait("db-shop").ok();
    let (deleted, kept) = if is_postgres { ("10", "20") } else { ("{1}/10", "{2}/20") };
    assert_eq!(site.run(&format!("get items {deleted}")).code, 3);
    site.run(&format!("get items {kept}")).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_printed_file_links_all_tables_of_mariadb() {
    links_all_tables(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn a_printed_file_links_all_tables_of_mysql() {
    links_all_tables(Engine::Mysql).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_printed_file_links_all_tables_of_postgres() {
    links_all_tables(Engine::Postgres).await;
}

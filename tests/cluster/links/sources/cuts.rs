//! A view that joins the tables of a link shows whole transactions, and equals the database's own join.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use rustix::process::Signal;
use serde_json::Value;
use trivet_base::types::{ReadLevel, ScanBounds};
use trivet_client::Table;

use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::links::servers::{Admin, Engine, Server};
use crate::links::site::Site;
use crate::load::connect;

const TABLES: [&str; 4] = ["users", "products", "orders", "items"];
/// The `pieces` of an order are the sum of the quantities of its items. No user has the items of order 0.
const SCHEMA: &str = "
    CREATE TABLE users (id INT PRIMARY KEY, name TEXT);
    CREATE TABLE products (id INT PRIMARY KEY, title TEXT);
    CREATE TABLE orders (id INT PRIMARY KEY, user_id INT, pieces INT);
    CREATE TABLE items (id INT PRIMARY KEY, order_id INT, product_id INT, quantity INT, note TEXT,
        FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE ON UPDATE CASCADE,
        FOREIGN KEY (product_id) REFERENCES products (id) ON DELETE CASCADE);
    INSERT INTO users VALUES (1, 'Ana');
    INSERT INTO products VALUES (1, 'Lamp'), (2, 'Desk');
    INSERT INTO orders VALUES (0, 0, 0)";
const VIEW: &str = "name = 'pages'\nkind = 'rekeyed'\nshards = 2\n\
    [[sources]]\ntable = 'orders'\npartition_by = 'user_id'\norder_by = ['id']\n\
    fetch.user = { table = 'users', key = '{user_id}', include = ['name'] }\n\
    [sources.join.items]\ntable = 'items'\non = { order_id = 'id' }\nmany = true\norder_by = ['id']\n\
    include = ['id', 'product_id', 'quantity']\n\
    fetch.product = { table = 'products', key = '{product_id}', include = ['title'] }\n";
const JOIN: &str = "SELECT o.id, u.name, p.title, i.quantity FROM orders o JOIN users u ON u.id = o.user_id
    JOIN items i ON i.order_id = o.id JOIN products p ON p.id = i.product_id ORDER BY o.id, i.id";
/// The application keeps this many orders.
const ORDERS_KEPT: u64 = 20;
/// A large transaction has this many rows of 60 kB, which exceed the queue of the runner.
const LARGE_ROWS: u64 = 200;

/// An application and a reader.
#[derive(Default)]
struct Load {
    is_stopped: AtomicBool,
    wants_large: AtomicBool,
    /// The id of the newest order in the database, and in the view.
    written: AtomicU64,
    seen: AtomicU64,
}

impl Load {
    async fn write(&self, admin: Admin) {
        let mut session = admin.session().await.expect("a session");
        while !self.is_stopped.load(Relaxed) {
            let id = self.written.load(Relaxed) + 1;
            let expired = id.checked_sub(ORDERS_KEPT).filter(|id| *id > 0);
            session.sql(&format!("BEGIN; INSERT INTO orders VALUES ({id}, 1, 5)")).await;
            if self.wants_large.swap(false, Relaxed) {
                for row in 0..LARGE_ROWS {
                    session
                        .sql(&format!("INSERT INTO items VALUES (-{id}{row:03}, 0, 1, 0, REPEAT('x', 60000))"))
                        .await;
                }
            }
            session.sql(&format!("INSERT INTO items VALUES ({id}1, {id}, 1, 2, ''), ({id}2, {id}, 2, 3, '')")).await;
            if let Some(id) = expired {
                session.sql(&format!("DELETE FROM items WHERE order_id = {id}")).await;
                session.sql(&format!("UPDATE orders SET user_id = 0 WHERE id = {id}")).await;
            }
            session.sql("COMMIT").await;
            self.written.store(id, Relaxed);
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    async fn read(&self, view: Table) {
        while !self.is_stopped.load(Relaxed) {
            for order in orders(&view).await {
                let pieces: u64 = items(&order).iter().filter_map(|item| item["quantity"].as_u64()).sum();
                assert_eq!(order["pieces"], pieces, "a partial order: {order}");
                self.seen.fetch_max(order["id"].as_u64().expect("an id"), Relaxed);
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    async fn await_further_orders(&self) {
        let goal = self.written.load(Relaxed) + 2 * ORDERS_KEPT;
        eventually("the reader sees further orders", || async {
            let seen = self.seen.load(Relaxed);
            if seen >= goal { Ok(()) } else { Err(seen) }
        })
        .await;
    }
}

async fn orders(view: &Table) -> Vec<Value> {
    let rows = view.scan(ScanBounds::Tag("1".into())).collect().await.expect("the view answers");
    rows.into_iter().filter_map(|row| row.value).map(|value| serde_json::from_slice(&value).expect("JSON")).collect()
}

fn items(order: &Value) -> &[Value] {
    order["items"].as_array().expect("a list")
}

/// The page of the user, in the form of [`JOIN`].
async fn joined(view: &Table) -> Vec<Vec<String>> {
    let mut rows = Vec::new();
    for order in orders(view).await {
        for item in items(&order) {
            let fields = [&order["id"], &order["user"]["name"], &item["product"]["title"], &item["quantity"]];
            rows.push(fields.map(|field| field.to_string().replace('"', "")).into());
        }
    }
    rows
}

/// Links the tables, and creates the view while the link runs.
async fn link(server: &Server, cluster: Cluster) -> Site {
    server.sql(SCHEMA).await;
    let site = Site::with(cluster, &server.connection("db", &TABLES)).await;
    let mut link = "[links.shop]\nfrom.connections = ['db']\n".to_owned();
    for table in TABLES {
        site.cluster.create_hash_table(table, 2).await;
        link += &format!("tables.{table} = {{ from = 'shop.{table}', key = '{{id}}' }}\n");
    }
    site.create(&link).ok();
    site.wait("shop").ok();

    site.write("pages.toml", VIEW);
    site.run("view create pages.toml --wait").ok();
    site
}

/// Sends a large transaction, and kills the runner once the tables have some of it.
async fn interrupt_large_transaction(site: &mut Site, load: &Load, items: Table) {
    let mut changes = items.changes(ScanBounds::All).follow();
    changes.next_page().await.expect("a page");
    load.wants_large.store(true, Relaxed);
    while !changes.next_page().await.expect("a page").body.changes.iter().any(|row| row.key.starts_with(b"-")) {}

    site.end_runner("first", Signal::KILL);
    site.run("lookup pages 1").ok();
    site.start_runner("second").await;
}

async fn pages_are_whole_and_equal_the_join(engine: Engine) {
    let (server, cluster) = futures::join!(Server::start(engine), Cluster::of(1));
    let Some(mut server) = server else { return };
    let mut site = link(&server, cluster).await;
    let client = connect(&site.cluster).await;
    let view = client.table("pages").within(HEALTHY_WITHIN).at(ReadLevel::Linearizable);

    let load = Load::default();
    let disturb = async {
        load.await_further_orders().await;
        interrupt_large_transaction(&mut site, &load, client.table("items").within(HEALTHY_WITHIN)).await;
        load.await_further_orders().await;
        load.is_stopped.store(true, Relaxed);
    };
    futures::join!(load.write(server.admin()), load.read(view.at(ReadLevel::Any)), disturb);

    for statements in [
        "UPDATE users SET name = 'Eva'; UPDATE products SET title = 'Table' WHERE id = 2",
        "DELETE FROM orders WHERE id % 3 = 0",
        "UPDATE orders SET id = -id WHERE id % 3 = 1",
        "DELETE FROM products WHERE id = 1",
    ] {
        server.sql(statements).await;
        site.wait("shop").ok();
        assert_eq!(joined(&view).await, server.query(JOIN).await, "{statements}");
    }

    let expected = server.query(JOIN).await;
    server.kill();
    site.run("link pause shop").ok();
    site.run("view rebuild pages --wait").ok();
    assert_eq!(joined(&view).await, expected);

    server.restart().await;
    site.run("link drop shop --yes").ok();
    site.run(r#"put users 1 {"name":"Ida"}"#).ok();
    assert_eq!(orders(&view).await[0]["user"]["name"], "Ida");
    site.run("view verify pages").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_join_over_mariadb_shows_whole_transactions() {
    pages_are_whole_and_equal_the_join(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_join_over_postgres_shows_whole_transactions() {
    pages_are_whole_and_equal_the_join(Engine::Postgres).await;
}

//! `link check --schema`, which derives a file for `trivet apply` from a schema, from some tables, or from views.

use super::servers::{Engine, Options, Server};
use super::site::Site;
use crate::harness::{Cluster, Finished, eventually};

const LINKED: [&str; 6] = ["items", "labels", "notes", "orders", "payments", "tags"];
const TABLES: &str = "CREATE TABLE orders (id INT PRIMARY KEY, code VARCHAR(8) NOT NULL UNIQUE, guest_token TEXT);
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
    CREATE TABLE django_session (session_key VARCHAR(40) PRIMARY KEY, session_data TEXT);
    CREATE TABLE keyless (id INT); CREATE TABLE _migrations (id INT PRIMARY KEY); CREATE VIEW seen AS SELECT 1 AS id;
    CREATE TABLE payments (id INT, bucket INT, PRIMARY KEY (bucket, id)) PARTITION BY HASH (bucket)";
const PARTITION: &str = "CREATE TABLE payments_0 PARTITION OF payments FOR VALUES WITH (MODULUS 1, REMAINDER 0)";
const ROWS: &str = "INSERT INTO orders VALUES (1, 'a', 'x'), (2, 'b', 'y'); INSERT INTO items VALUES (10, 1), (20, 2)";

const SHOP_TABLES: [&str; 5] = ["categories", "items", "orders", "products", "users"];
const SHOP: &str = "CREATE TABLE categories (id INT PRIMARY KEY); CREATE TABLE users (id INT PRIMARY KEY, name TEXT);
    CREATE TABLE products (id INT PRIMARY KEY, category_id INT NOT NULL, title TEXT, cost INT,
        FOREIGN KEY (category_id) REFERENCES categories (id) ON DELETE CASCADE);
    CREATE TABLE orders (id INT PRIMARY KEY, user_id INT NOT NULL, note TEXT,
        FOREIGN KEY (user_id) REFERENCES users (id) ON DELETE CASCADE);
    CREATE TABLE items (id INT PRIMARY KEY, order_id INT, product_id INT);
    INSERT INTO categories VALUES (3); INSERT INTO users VALUES (9, 'Ana'); INSERT INTO products VALUES (5, 3, 'Lamp', 4);
    INSERT INTO orders VALUES (1, 9, 'a'), (2, 9, 'b'); INSERT INTO items VALUES (1, 1, 5), (2, 2, 5)";
const MINE: &str = "name = 'mine'
    kind = 'rekeyed'
    [[sources]]
    table = 'orders'
    partition_by = 'user_id'
    order_by = ['-id']
    include = ['items']
    [sources.join.items]
    table = 'items'
    on = { order_id = 'id' }
    many = true
    include = ['product_id']
    fetch.product = { table = 'products', key = '{product_id}', include = ['title'] }";
const WHOLE_ORDER: &str = r#"{"items":[{"product_id":5,"product":{"title":"Lamp"}}]}"#;

const CHECK: &str = "link check --connections connections.toml";
/// Further tables, so that a schema exceeds 64 tables.
const FILLERS: usize = 62;

/// A database with [`SHOP`], and a cluster whose runner allows its tables and `further` ones.
async fn shop(engine: Engine, further: &[String]) -> Option<(Server, Site)> {
    let server = Server::start(engine).await?;
    server.sql(SHOP).await;
    let allowed: Vec<&str> = SHOP_TABLES.into_iter().chain(further.iter().map(String::as_str)).collect();
    let site = Site::with(Cluster::of(1).await, &server.connection("db", &allowed)).await;
    site.write("mine.toml", MINE);
    Some((server, site))
}

/// Derives `shop.toml` with these further arguments, and returns it.
#[track_caller]
fn derive(site: &Site, arguments: &str) -> String {
    let file = site.run(format!("{CHECK} --schema db/shop {arguments}").trim_end()).ok();
    site.write("shop.toml", &file);
    file
}

fn entries(file: &str) -> Vec<&str> {
    file.lines().filter(|line| line.starts_with("tables.")).collect()
}

fn entry(name: &str, key: &str, columns: &str) -> String {
    let include: Vec<&str> = columns.split(' ').collect();
    format!("tables.{name} = {{ from = \"shop.{name}\", key = \"{key}\", include = {include:?} }}")
}

/// Counts the orders of user 9 in a lookup that must show only whole ones.
#[track_caller]
fn whole_orders(site: &Site) -> usize {
    let page = site.run("lookup mine 9 --full").ok();
    assert_eq!(page.matches("\"items\"").count(), page.matches(WHOLE_ORDER).count(), "{page}");
    page.matches(WHOLE_ORDER).count()
}

async fn links_all_tables(engine: Engine) {
    let Some(server) = Server::start(engine).await else { return };
    let is_postgres = engine == Engine::Postgres;
    server.sql(TABLES).await;
    if is_postgres {
        server.sql(PARTITION).await;
    }
    server.sql(ROWS).await;
    let site = Site::with(Cluster::of(1).await, &server.connection("db", &LINKED)).await;

    let print = |place: &str| format!("{CHECK} --schema {place}");
    site.fails(&print("db"), 2, "CONNECTION/SCHEMA");
    site.fails(&print("other/shop"), 1, "no connection 'other'");
    site.fails(&print("web/shop"), 1, "has no schemas");
    site.fails(&print("db/absent"), 1, if is_postgres { "has no table" } else { "GRANT SELECT ON `absent`.*" });
    site.fails(&print("db/shop --tables orders,itmes"), 1, "did you mean \"items\"?");

    let file = derive(&site, "");
    assert_eq!(site.run(&print("db/shop -o json")).json()["file"], file);
    let expected = [
        entry("items", "{id}", "id order_id"),
        entry("labels", "{id}", "id code"),
        entry("notes", "{id}", "id optional kept"),
        entry("orders", "{id}", "id code"),
        entry("payments", "{bucket}/{id}", "id bucket"),
        entry("tags", "{tag}/{order_id}", "other_id order_id tag"),
    ];
    assert_eq!(entries(&file), expected);
    assert!(file.contains(&format!("# tables = {LINKED:?}\n")) && file.contains("[\"guest_token\"]"), "{file}");
    for omitted in ["keyless", "_migrations", "django_session"] {
        assert!(file.contains(&format!("\"{omitted}\" is not linked")), "{file}");
    }

    site.write("bare.toml", &server.connection("db", &[]));
    let bare = site.run("link check --connections bare.toml --schema db/shop --tables orders");
    assert!(bare.err.contains("tables = [\"orders\"]"), "{bare:?}");
    assert_eq!(entries(&bare.ok()), [entry("orders", "{id}", "id code")]);

    site.check(&file).ok();
    site.run("apply shop.toml").ok();
    site.run("apply shop.toml --check").ok();
    site.fails("link create shop.toml", 0, "link db-shop exists already");
    site.fails("link alter shop.toml", 0, "has this definition already");
    site.wait("db-shop").ok();

    server.sql("DELETE FROM orders WHERE id = 1").await;
    site.wait("db-shop").ok();
    assert_eq!(site.run("get items 10").code, 3);
    site.run("get items 20").ok();
    assert!(!site.run("get orders 2").ok().contains("guest_token"));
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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_file_from_a_view_serves_after_one_apply_and_its_fetch_finds_a_child_by_its_id() {
    let Some((_server, site)) = shop(Engine::Mariadb, &[]).await else { return };
    site.write("wrong.toml", &MINE.replace("'title'", "'titel'"));
    site.fails(&format!("{CHECK} --schema db/shop wrong.toml"), 1, "no column \"titel\": did you mean \"title\"?");
    site.write("wrong.toml", &MINE.replace("'{product_id}'", "'p:{product_id}'"));
    site.fails(&format!("{CHECK} --schema db/shop wrong.toml"), 0, "does not fit the primary key");
    site.fails(&format!("{CHECK} --schema db/shop mine.toml wrong.toml"), 1, "the view mine occurs twice");

    let file = derive(&site, "mine.toml");
    let expected = [
        entry("items", "{id}", "id order_id product_id"),
        entry("orders", "{id}", "id user_id"),
        entry("products", "{id}", "id category_id title"),
    ];
    assert_eq!(entries(&file), expected);
    assert_eq!(derive(&site, "shop.toml"), file);
    site.fails("link create shop.toml", 1, "use `trivet apply`");

    site.run("apply shop.toml --wait 60s").ok();
    assert_eq!(whole_orders(&site), 2);
    site.fails("apply shop.toml --wait 60s", 0, "the cluster matches the file");

    // A file for other tables replaces the same link.
    derive(&site, "--tables users");
    site.fails("apply shop.toml", 2, "the view mine loses the changes of");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_derived_view_gives_up_a_column_and_follows_a_rename() {
    let Some((server, site)) = shop(Engine::Postgres, &[]).await else { return };
    site.write("noted.toml", &MINE.replace("['items']", "['items', 'note']"));
    derive(&site, "noted.toml");
    site.run("apply shop.toml --wait 60s").ok();

    derive(&site, "mine.toml");
    site.run("apply shop.toml --wait 60s").ok();
    assert_eq!(whole_orders(&site), 2);
    eventually("the column leaves the table", || async {
        let order = site.run("get orders 1").ok();
        if order.contains("note") { Err(order) } else { Ok(()) }
    })
    .await;

    server.sql("ALTER TABLE orders RENAME user_id TO buyer_id").await;
    site.described("db-shop", "the table waits", |link| link["copies"].to_string().contains("has lost")).await;
    site.write("mine.toml", &MINE.replace("user_id", "buyer_id"));
    derive(&site, "mine.toml");
    site.fails("apply shop.toml --wait 60s", 1, "run `trivet view drop mine`");
    assert_eq!(whole_orders(&site), 2);

    site.run("view drop mine").ok();
    site.run("apply shop.toml --wait 60s").ok();
    assert_eq!(whole_orders(&site), 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn apply_creates_no_view_while_its_link_has_not_copied_the_tables() {
    let Some((mut server, site)) = shop(Engine::Postgres, &[]).await else { return };
    derive(&site, "mine.toml");

    server.kill();
    site.fails("apply shop.toml --wait 2s", 4, "steps done: 4 of 5");
    site.fails("view describe mine", 3, "mine");

    server.restart().await;
    site.fails("apply shop.toml --wait 60s", 0, "1 step done");
    assert_eq!(whole_orders(&site), 2);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn an_order_stays_when_its_parent_column_becomes_null() {
    let Some((server, site)) = shop(Engine::Mariadb, &[]).await else { return };
    derive(&site, "--tables users,orders");
    site.run("apply shop.toml --wait 60s").ok();

    server.sql("ALTER TABLE orders MODIFY user_id INT NULL; UPDATE orders SET user_id = NULL WHERE id = 1").await;
    server.sql("INSERT INTO orders VALUES (3, NULL, 'c')").await;
    site.wait("db-shop").ok();
    assert_eq!(site.run("export orders").ok().lines().count(), 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_large_schema_has_one_link_that_keeps_orders_whole_and_takes_a_new_table() {
    // The names lie between `items` and `orders`, and the last one is that of the new table.
    let further: Vec<String> = (0..=FILLERS).rev().map(|number| format!("m{number:02}")).collect();
    let Some((server, site)) = shop(Engine::Mariadb, &further).await else { return };
    let create = |name: &String| format!("CREATE TABLE {name} (id INT PRIMARY KEY);");
    server.sql(&further[..FILLERS].iter().map(create).collect::<String>()).await;

    assert_eq!(derive(&site, "").matches("[links.").count(), 1);
    site.run("apply shop.toml --wait 120s").ok();
    assert!(!site.run("view create mine.toml --wait 60s").said().contains("different links"));

    for id in 3..30 {
        let order = format!("INSERT INTO orders VALUES ({id}, 9, ''); INSERT INTO items VALUES ({id}, {id}, 5)");
        server.sql(&format!("BEGIN; {order}; COMMIT")).await;
        assert!(whole_orders(&site) >= 2);
    }

    let id = site.describe("db-shop")["id"].clone();
    server.sql(&format!("{} INSERT INTO m00 VALUES (7)", create(&further[FILLERS]))).await;
    derive(&site, "");
    site.fails("apply shop.toml --wait 120s", 0, "copies the rows of m00\n");
    site.run("get m00 7").ok();
    assert_eq!(site.describe("db-shop")["id"], id);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn a_view_across_two_links_gets_a_warning_and_the_advice_merges_them() {
    let Some((_server, site)) = shop(Engine::Mariadb, &[]).await else { return };
    let divided = "[tables.items]\n[tables.orders]\n[tables.products]
        [links.db-shop]
        from.connections = ['db']
        tables.items = { from = 'shop.items', key = '{id}' }
        tables.products = { from = 'shop.products', key = '{{{category_id}}}/{id}' }
        [links.db-shop-2]
        from.connections = ['db']
        tables.orders = { from = 'shop.orders', key = '{id}' }";
    let file = derive(&site, "mine.toml");
    let (_, view) = file.split_at(file.find("[views.mine]").expect("the view"));
    site.write("divided.toml", divided);
    site.write("with-view.toml", &format!("{divided}\n{view}"));

    let warning = "different links (db-shop feeds items, products; db-shop-2 feeds orders)";
    site.fails("apply with-view.toml --dry-run", 0, warning);
    site.run("apply divided.toml --wait 60s").ok();
    for line in ["view create mine.toml --dry-run", "view create mine.toml --wait 60s", "view describe mine"] {
        site.fails(line, 0, warning);
    }

    site.fails("apply shop.toml --yes", 1, "To merge them, run `trivet link check`");
    site.run("apply divided.toml --check").ok();
    site.run("link drop db-shop-2 --yes").ok();
    site.fails("apply shop.toml", 2, "products gets other keys");
    assert!(!site.run("apply shop.toml --yes --wait 60s").said().contains("different links"));
    eventually("the fetch finds the new keys", || async {
        let page = site.run("lookup mine 9 --full").ok();
        if page.matches(WHOLE_ORDER).count() == 2 { Ok(()) } else { Err(page) }
    })
    .await;
}

/// Runs `link check --sql` on `shop.toml`, and then its script. Returns the statements too.
async fn run_script(server: &Server, site: &Site) -> (Finished, Vec<String>) {
    let finished = site.run(&format!("{CHECK} shop.toml --sql db"));
    let statements: Vec<String> = finished.out.lines().filter(|it| !it.starts_with("-- ")).map(String::from).collect();
    let mut session = server.session().await;
    for statement in &statements {
        session.sql(statement).await;
    }
    (finished, statements)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn one_script_prepares_postgres_for_two_links_with_one_publication() {
    let Some((server, site)) = shop(Engine::Postgres, &[]).await else { return };
    server.sql("DROP PUBLICATION trivet; REVOKE ALL ON ALL TABLES IN SCHEMA shop FROM trivet").await;
    server.sql("ALTER ROLE trivet NOREPLICATION").await;
    let second = "\n[links.second]\nfrom.connections = ['db']\ntables.users = { from = 'shop.users', key = '{id}' }";
    site.write("shop.toml", &(derive(&site, "mine.toml") + second));
    site.fails(&format!("{CHECK} shop.toml --sql web"), 1, "no link of the file reads tables from it");

    let (finished, statements) = run_script(&server, &site).await;
    assert!(finished.code == 0 && finished.err.contains("the publication is missing"), "{finished:?}");
    let expected = [
        "ALTER ROLE trivet REPLICATION;",
        "GRANT SELECT ON shop.items, shop.orders, shop.products TO trivet;",
        "CREATE PUBLICATION \"trivet\" WITH (publish_via_partition_root = true);",
        "ALTER PUBLICATION \"trivet\" ADD TABLE shop.items, shop.orders, shop.products;",
        "GRANT SELECT ON shop.users TO trivet;",
        "ALTER PUBLICATION \"trivet\" ADD TABLE shop.users;",
    ];
    assert_eq!(statements, expected);
    site.run(&format!("{CHECK} shop.toml")).ok();
    assert_eq!(run_script(&server, &site).await.0.ok(), "-- the server needs no statement\n");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn the_script_for_mysql_leaves_the_steps_for_gtids_to_a_person() {
    let settings = ["binlog_row_metadata=MINIMAL", "gtid_mode=OFF", "enforce_gtid_consistency=OFF"];
    let options = Options { settings: settings.map(String::from).into(), ..Options::default() };
    let Some(server) = Server::start_with(Engine::Mysql, options).await else { return };
    server.sql(SHOP).await;
    let site = Site::with(Cluster::of(1).await, &server.connection("db", &SHOP_TABLES)).await;
    derive(&site, "");
    server.sql("REVOKE REPLICATION SLAVE ON *.* FROM trivet; REVOKE SELECT ON shop.* FROM trivet").await;
    server.sql("GRANT SELECT ON shop.users TO trivet").await;

    let (finished, statements) = run_script(&server, &site).await;
    assert!(finished.code == 1 && finished.err.contains("not in the script: GTIDs are off"), "{finished:?}");
    let starts = ["SET PERSIST binlog_row_metadata", "GRANT REPLICATION SLAVE", "GRANT SELECT ON `shop`.*"];
    assert_eq!(statements.len(), starts.len(), "{finished:?}");
    assert!(statements.iter().zip(starts).all(|(statement, start)| statement.starts_with(start)), "{finished:?}");
    assert_eq!(run_script(&server, &site).await.1, Vec::<String>::new());
}

//! A view with joins and fetches goes through each command that handles the definition of a view.

use serde_json::{Value, json};

use crate::harness::{Cluster, eventually};
use crate::mirror::pair::{Pair, Region};
use crate::security::Secured;

const TABLES: [&str; 4] = ["orders", "lines", "users", "products"];
const ROWS: [&str; 6] = [
    r#"orders 7 {"id":7,"user_id":42}"#,
    r#"orders 8 {"id":8,"user_id":43}"#,
    r#"lines a {"order_id":7,"product_id":1}"#,
    r#"lines b {"order_id":7,"product_id":2}"#,
    r#"users 42 {"name":"Ana"}"#,
    r#"products 1 {"title":"Lamp"}"#,
];
/// The joins are not in the order of their names.
const VIEW: &str = r#"
name = "v"
kind = "rekeyed"
shards = 2
[[sources]]
table = "orders"
partition_by = "user_id"
[sources.join.user]
table = "users"
on = { "$key" = "user_id" }
[sources.join.lines]
table = "lines"
on = { order_id = "id" }
many = true
include = ["product_id"]
fetch.product = { table = "products", key = "{product_id}", include = ["title"] }
"#;
const GROUPS: &str = r#"
name = "sellers"
kind = "aggregate"
shards = 1
order_by = ["-buyers"]
aggregates = { buyers = "count_distinct(order.user_id)" }
[[sources]]
table = "lines"
join.order = { table = "orders", on = { id = "order_id" } }
partition_by = []
group_by = ["product_id"]
"#;

fn order(name: &str, title: &str) -> Value {
    let lines = json!([{"product_id": 1, "product": {"title": title}}, {"product_id": 2, "product": null}]);
    json!({"id": 7, "user_id": 42, "user": {"name": name}, "lines": lines})
}

/// The commands that create and fill the tables.
fn setup() -> impl Iterator<Item = String> {
    let tables = TABLES.iter().map(|table| format!("table create {table} --hash --shards 1"));
    tables.chain(ROWS.iter().map(|row| format!("put {row}")))
}

fn create_shop(region: &Region) {
    region.write("v.toml", VIEW);
    for line in setup().chain(["view create v.toml --wait".to_owned()]) {
        region.run(&line).ok();
    }
}

async fn shop() -> Region {
    let region = Region::new("shop", Cluster::unstarted(1)).await;
    create_shop(&region);
    region
}

/// Changes a joined and a fetched row.
fn edit(region: &Region, name: &str, title: &str) {
    region.run(&format!("put users 42 {}", json!({"name": name}))).ok();
    region.run(&format!("put products 1 {}", json!({"title": title}))).ok();
}

fn value_of(row: &Value) -> Value {
    row["value"].as_str().map_or_else(|| row["value"].clone(), |text| serde_json::from_str(text).expect("JSON"))
}

/// Waits until the export of a view has both orders, one of them with this name and title.
async fn shows(region: &Region, view: &str, name: &str, title: &str) {
    eventually(&format!("{view} shows {name} and {title}"), || async {
        let said = region.run(&format!("export {view}"));
        let rows = Vec::from_iter(said.out.lines().map(|line| value_of(&serde_json::from_str(line).expect("JSON"))));
        if rows.len() == 2 && rows.contains(&order(name, title)) { Ok(()) } else { Err(said) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_joined_view_follows_splits_renames_and_restores() {
    let shop = shop().await;
    for table in TABLES {
        shop.fails(&format!("table drop {table} --yes"), 1, "drop v first");
        shop.fails(&format!("table truncate {table} --yes"), 1, "drop v first");
    }
    let whole = shop.run("backup place");
    assert!(whole.code == 0 && !whole.said().contains("lacks tables"), "{}", whole.said());
    let part = shop.run("backup part --table v --table orders");
    let advice = "add --table lines --table products --table users";
    assert!(part.code == 0 && part.said().contains(advice), "{}", part.said());

    for table in ["v", "users", "products"] {
        for shard in shop.cluster.shards(table).await {
            shop.run(&format!("shard split {}", shard.id)).ok();
        }
    }
    edit(&shop, "Bo", "Desk");
    shows(&shop, "v", "Bo", "Desk").await;

    shop.run("restore place --table products=old_products --table v=old").ok();
    shows(&shop, "old", "Bo", "Lamp").await;
    shop.run("restore place --table users --replace").ok();
    shows(&shop, "v", "Ana", "Desk").await;

    for line in ["table rename products wares --yes", "table rename users people --yes", "table rename v w --yes"] {
        shop.run(line).ok();
    }
    shop.run(r#"put people 42 {"name":"Cy"}"#).ok();
    shows(&shop, "w", "Cy", "Desk").await;
    shop.run("view rebuild w --wait").ok();
    shows(&shop, "w", "Cy", "Desk").await;
    shop.run("view verify w").ok();
    assert_eq!(shop.run("scan w --count").ok().trim(), "2");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_joined_view_is_previewed_described_and_replaced() {
    let shop = shop().await;
    let planned = shop.run("view create v.toml --replace --dry-run -o json").json();
    let rows = planned["preview"]["rows"].as_array().expect("rows");
    assert!(rows.iter().any(|row| value_of(row) == order("Ana", "Lamp")), "{planned}");
    assert_eq!(planned["warnings"].as_array().map(Vec::len), Some(1), "{planned}");
    shop.fails("view create v.toml --replace --dry-run", 0, r#"use a fetch with key = "{user_id}" instead"#);
    shop.fails("view create v.toml --replace --dry-run", 0, "join.user: 1 of 2 sampled documents unmatched");
    shop.fails("watch v --limit 0", 0, "lack its fetched fields");

    shop.write("wrong.toml", &VIEW.replace("order_id", "orderid"));
    shop.fails("view create wrong.toml --replace", 2, "loses the fields of join.lines");
    shop.fails("view create wrong.toml --replace --yes --wait", 0, "did you mean order_id?");
    shop.fails("view describe v", 0, "did you mean order_id?");

    shop.write("v.toml", &VIEW.replace(r#"partition_by = "user_id""#, r#"partition_by = "user.name""#));
    shop.fails("view create v.toml --replace --wait", 0, "1 of its 2 sampled documents of orders would be bad");
    shop.fails("view describe v", 0, "1 of orders: the field user.name is missing or empty (for example 8)");
    shop.run(r#"put users 43 {"name":"Bo"}"#).ok();
    shows(&shop, "v", "Ana", "Lamp").await;
    eventually("both joined documents belong to the view", || async {
        let view = shop.run("view describe v -o json").json();
        let is_clean = view["warnings"] == json!([]) && view["documents"]["complete"] == true;
        if is_clean && view["documents"]["belonging"] == 2 { Ok(()) } else { Err(view) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn joined_views_are_exported_and_applied() {
    let shop = shop().await;
    shop.write("sellers.toml", GROUPS);
    shop.run("view create sellers.toml --wait").ok();
    let exported = shop.run("apply --export").ok();
    for file in [exported.clone(), exported.replace("whole_transactions = true\n", "")] {
        shop.write("all.toml", &file);
        shop.run("apply all.toml --check").ok();
    }
    shop.write("other.toml", &exported.replace("-buyers", "buyers"));
    shop.fails("apply other.toml", 0, r#"+ order_by = ["buyers"]"#);

    let copy = Region::new("copy", Cluster::unstarted(1)).await;
    copy.write("all.toml", &exported);
    copy.fails("apply all.toml", 0, "reads all rows of orders, users, lines\n");
    for row in ROWS {
        copy.run(&format!("put {row}")).ok();
    }
    shows(&copy, "v", "Ana", "Lamp").await;
    assert_eq!(copy.run("apply --export").ok(), exported);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_mirror_builds_a_joined_view_and_keeps_it_after_a_switch() {
    let Pair { east, west } = Pair::mirrored(1).await;
    create_shop(&east);
    shows(&west, "v", "Ana", "Lamp").await;

    east.run("table rename lines items --yes").ok();
    edit(&east, "Bo", "Desk");
    shows(&west, "v", "Bo", "Desk").await;
    west.run("mirror verify").ok();

    west.switch().await;
    edit(&west, "Cy", "Sofa");
    for region in [&west, &east] {
        shows(region, "v", "Cy", "Sofa").await;
        region.run("view verify v").ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_joined_view_needs_the_right_to_read_each_of_its_tables() {
    let cluster = Secured::of(1);
    cluster.write("v.toml", VIEW);
    for line in setup().chain(["put orders private-key {}", "view create v.toml --wait"].map(str::to_owned)) {
        cluster.admin(&line);
    }
    assert!(cluster.admin("view describe v").contains("private-key"));
    cluster.admin("role create owner --table v* --allow read,schema");
    for table in TABLES {
        cluster.admin(&format!("role create {table} --table {table} --allow read"));
    }

    for lacking in ["users", "products"] {
        let readable = Vec::from_iter(TABLES.into_iter().filter(|table| *table != lacking));
        cluster.token(lacking, &format!("owner,{}", readable.join(",")));
        let view = format!("--ca ca/ca.crt --token-file {lacking} view");

        for verb in ["create v.toml", "create v.toml --replace", "create v.toml --dry-run", "rebuild v", "verify v"] {
            let refused = cluster.run(&format!("{view} {verb}"));
            assert!(refused.code != 0 && refused.err.contains("PERMISSION_DENIED"), "{verb}: {refused:?}");
            assert!(refused.err.contains(lacking), "{verb}: {refused:?}");
        }
        assert!(!cluster.run(&format!("{view} describe v -o json")).ok().contains("private-key"));
    }

    cluster.token("reader", "owner");
    assert!(cluster.run("--ca ca/ca.crt --token-file reader lookup v 42 -o json").ok().contains("Lamp"));
}
